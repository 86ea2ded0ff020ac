# The documentation site: ./dev docs builds and serves it.
site_name: Skald
site_description: A distributed, multi-tenant MQTT broker
site_url: !ENV [DOCS_URL, "http://127.0.0.1:8000/"]
site_dir: build-docs/site
strict: true
validation: {omitted_files: warn, absolute_links: warn, unrecognized_links: warn, anchors: warn}
hooks: [tools/site/hooks.py]

theme:
  name: material
  custom_dir: tools/site/theme
  font: false  # the site loads nothing from other hosts
  icon: {logo: material/access-point}
  palette: {primary: blue grey, accent: teal}
  features: [navigation.tabs, navigation.sections, navigation.footer, content.code.copy, search.highlight]

plugins:
  - search:
      separator: '[\s\-,:!=\[\]()"`/_?]+|\.(?!\d)|&[lg]t;'
      pipeline: [stemmer, trimmer]  # lunr's stop words include "will", "not" and "all"
      fields: {title: {boost: 2}}

markdown_extensions:
  - pymdownx.highlight
  - pymdownx.superfences
  - toc:
      permalink: true
      slugify: !!python/object/apply:pymdownx.slugs.slugify {kwds: {case: lower}}  # as GitHub does

nav:
  - Start:
      - README.md
      - guides/overview.md
      - guides/install.md
      - guides/first-client.md
      - guides/first-cluster.md
      - guides/settings.md
      - reference/comparison.md
      - Skald at a glance: repository/README.md
  - Build:
      - Applications:
          - guides/applications.md
          - guides/presence.md
          - guides/commands.md
          - guides/queues.md
          - guides/streams.md
      - Integrations:
          - guides/sinks.md
          - guides/time-series.md
          - guides/rules.md
          - guides/sparkplug.md
          - guides/bridges.md
  - Secure:
      - guides/users.md
      - guides/tls.md
      - guides/logins.md
      - guides/databases.md
      - guides/tenants.md
      - guides/listener-topics.md
      - guides/node-certificates.md
      - repository/SECURITY.md
  - Operate:
      - Deploy:
          - guides/operations.md
          - guides/containers.md
          - guides/proxies.md
          - guides/distance.md
          - guides/clocks.md
          - guides/set-up.md
      - Maintain:
          - guides/monitoring.md
          - guides/backup.md
          - guides/maintenance.md
          - guides/upgrades.md
          - guides/replace-nodes.md
          - guides/cleaning-up.md
          - guides/erasure.md
      - Fix:
          - guides/troubleshooting.md
          - guides/room.md
          - guides/recovery.md
  - Migrate:
      - guides/mosquitto.md
      - reference/mosquitto-options.md
      - reference/mosquitto-differences.md
      - guides/emqx.md
      - guides/aws.md
      - guides/bifromq.md
  - Reference:
      - Interfaces:
          - reference/configuration.md
          - reference/console.md
          - reference/api.md
          - reference/problems.md
          - reference/metrics.md
          - reference/log.md
      - Behaviour:
          - reference/guarantees.md
          - reference/clients.md
          - reference/limits.md
          - reference/waits.md
          - reference/principles.md
          - known-gaps.md
          - repository/CHANGELOG.md
      - Measurements:
          - reference/sizing.md
          - reference/benchmarks.md
  - Internals:
      - Overview:
          - repository/ARCHITECTURE.md
          - internals/design.md
          - internals/code-map.md
          - internals/bounds.md
      - MQTT:
          - internals/sessions.md
          - internals/owners.md
          - internals/publish.md
          - internals/delivery.md
          - internals/inboxes.md
          - internals/queues.md
          - internals/streams.md
          - internals/components.md
      - Replication:
          - internals/stores.md
          - internals/ranges.md
          - internals/cluster.md
          - internals/clocks.md
          - internals/problems.md
          - internals/damage.md
          - internals/set-up.md
          - internals/plans.md
          - internals/erasure.md
      - Changing the code:
          - repository/CONTRIBUTING.md
          - internals/development.md
          - internals/releases.md
          - internals/containers.md
          - internals/proof.md
