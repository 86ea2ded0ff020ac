# Alert rules for Prometheus. They expect the scrape job to be called "skald".
# Skald finds its problems itself (docs/reference/problems.md), and each node has those of the whole
# cluster. The last rule is for a node that cannot tell.
groups:
  - name: skald
    interval: 15s  # a problem may last only 30 s
    rules:
      - alert: SkaldError
        expr: max without (instance, pod) (skald_problem{severity="error"}) > 0
        labels: {severity: critical}
        annotations:
          summary: "Skald has the error {{ $labels.kind }}"
          description: "`skald ctl problems` and the page name its subject, and say what to do."
      - alert: SkaldWarning
        expr: max without (instance, pod) (max_over_time(skald_problem{severity="warning"}[5m])) > 0
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: "Skald has the warning {{ $labels.kind }}"
          description: "`skald ctl problems` and the page name its subject, and say what to do."
      - alert: SkaldNodeDown
        expr: up{job="skald"} == 0
        for: 1m
        labels: {severity: critical}
        annotations:
          summary: "{{ $labels.instance }} does not answer"
          description: "Look at the log of the node and at its service manager."
