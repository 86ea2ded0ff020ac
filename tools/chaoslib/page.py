"""The report of a run: one HTML page that needs nothing else.

    python3 -m tools.chaoslib.page RECORD.json PAGE.html     makes it again from a kept record
"""

import html
import json
import os
import sys

from . import timeline
from .stories import PROMISES

STYLE = """
:root { --paper:#fff; --ink:#1d2430; --soft:#5d6778; --line:#d9dee7; --panel:#f5f7fa;
  --pause:#e9edf4; --good:#1a7f4b; --good-bg:#e3f4ea; --bad:#b3261e; --bad-bg:#fbe6e4;
  --served:#bfe3cd;
  --trouble:#c3cad5; --waited:#f0c419; --fault:#5b6b86; --load:#7aa2e3;
  --n0:#2f6fd0; --n1:#e2792b; --n2:#7b4fb5; --n3:#1c9a94; --n4:#b8932a; --n5:#c2527f; }
@media (prefers-color-scheme: dark) { :root { --paper:#14181f; --ink:#e6eaf1; --soft:#9aa5b6;
  --line:#303846; --panel:#1c222c; --good:#6bd49a; --good-bg:#17362a; --bad:#ff8f85;
  --bad-bg:#45201d; --served:#27553c; --trouble:#4b5565; --waited:#f5d547; --fault:#8b9cb8;
  --load:#4670b5; --pause:#232a36; --n0:#6ea0ee; --n1:#f0985a;
  --n2:#ab86de; --n3:#4cc4be; --n4:#d6b755; --n5:#e083a8; } }
* { box-sizing:border-box; }
body { margin:0 auto; max-width:1180px; padding:24px; background:var(--paper); color:var(--ink);
  font:15px/1.5 system-ui, sans-serif; }
h1 { font-size:26px; line-height:1.2; margin:0 0 6px; }
h2 { font-size:18px; margin:34px 0 8px; }
p { margin:0 0 10px; max-width:80ch; }
.soft, small { color:var(--soft); }
.verdict { padding:18px 22px; border-radius:10px; border-left:6px solid; }
.verdict.good { background:var(--good-bg); border-color:var(--good); }
.verdict.bad { background:var(--bad-bg); border-color:var(--bad); }
.verdict.good h1 { color:var(--good); } .verdict.bad h1 { color:var(--bad); }
.verdict p { margin:0; max-width:none; }
.tiles { display:flex; flex-wrap:wrap; gap:12px; margin:16px 0 0; }
.tile { flex:1 1 150px; background:var(--panel); border-radius:10px; padding:12px 16px; }
.tile b { display:block; font-size:24px; line-height:1.25; font-variant-numeric:tabular-nums; }
table { border-collapse:collapse; width:100%; }
th, td { text-align:left; padding:6px 10px; border-bottom:1px solid var(--line);
  vertical-align:top; }
th { color:var(--soft); font-weight:600; }
.number { text-align:right; font-variant-numeric:tabular-nums; white-space:nowrap; }
.bad-text { color:var(--bad); font-weight:600; } .good-text { color:var(--good); }
.story { background:var(--panel); border-radius:10px; padding:16px 20px; margin:12px 0; }
.story h3 { margin:0 0 2px; font-size:16px; }
.story table { margin:10px 0; } .story td { border:0; padding:2px 10px 2px 0; }
.story .fault td { color:var(--bad); } .story .broker td { color:var(--soft); }
.story .end td { font-weight:600; color:var(--bad); padding-top:8px; }
pre { background:var(--panel); border-radius:8px; padding:12px 16px; overflow-x:auto;
  white-space:pre-wrap; font-size:13px; }
.scroll { overflow-x:auto; } svg { min-width:760px; width:100%; height:auto; display:block; }
svg text { fill:var(--ink); font:12px system-ui, sans-serif; } svg .soft { fill:var(--soft); }
.legend { display:flex; flex-wrap:wrap; gap:4px 18px; margin:8px 0; font-size:13px; }
.legend i { display:inline-block; width:14px; height:10px; border-radius:2px; margin-right:6px; }
"""

ESCAPE = html.escape


def count(number):
    return "{:,}".format(number)


def some(number, word):
    return "%s %s%s" % (count(number), word, "" if number == 1 else "s")


def lasted(seconds):
    return "%.0f seconds" % seconds if seconds < 100 else "%.0f minutes" % (seconds / 60)


def tally(data):
    """Of the checker: (violations of promises, violations of what is not promised)."""
    broken = excused = 0
    for name, one in (data["checker"] or {"invariants": {}})["invariants"].items():
        if name in data["not_promised"]:
            excused += one["violations"]
        else:
            broken += one["violations"]
    return broken, excused


def verdict(data):
    broken, excused = tally(data)
    bad = broken + len(data["problems"])
    if bad:
        title = "A promise was broken" if bad == 1 else "Promises were broken %s times" % count(bad)
    elif data["too_little"] or not data["checker"]:
        title = "This run proves nothing: too little was done"
    else:
        title = "All promises held"
    text = "%s, on %s. For %s, clients did %s operations while %s befell it." % (
        data["title"], data["date"], lasted(data["seconds"]), count(data["acked"]),
        some(len(data["faults"]), "fault"))
    kind = "good" if title == "All promises held" else "bad"
    if excused:
        title += ", but not all is promised" if kind == "good" else ""
        text += (" %s it lost, doubled or forgot something that it does not promise to keep."
                 % ("Once" if excused == 1 else count(excused) + " times"))
    missing = "".join("<p>%s</p>" % ESCAPE(line) for line in data["too_little"] + data["remarks"])
    return '<div class="verdict %s"><h1>%s</h1><p>%s</p>%s</div>' % (
        kind, ESCAPE(title), ESCAPE(text), missing)


def tiles(data):
    broken, _ = tally(data)
    longest = data["longest_wait"]
    delivered = data["counts"].get("deliveries", 0)
    values = (
        (count(data["acked"]), "operations acknowledged"),
        (count(delivered), "messages delivered and compared"),
        (count(len(data["faults"])), "faults"),
        ("%.1f s" % longest[0] if longest[0] else "under 0.5 s",
         "longest wait of a client whose node was well"),
        (count(broken + len(data["problems"])), "times a promise was broken"))
    return '<div class="tiles">%s</div>' % "".join(
        '<div class="tile"><b>%s</b>%s</div>' % one for one in values)


def stories(data):
    if not data["stories"] and not data["problems"]:
        return ""
    out = ["<h2>What went wrong</h2><p>One example of each kind, the shortest.</p>"]
    for problem in data["problems"]:
        out.append('<div class="story"><h3>%s</h3><small>%s after the start</small>' % (
            ESCAPE(problem["text"]), timeline.clock(problem["at"])))
        if problem["lines"]:
            out.append("<pre>%s</pre>" % ESCAPE("\n".join(problem["lines"])))
        out.append("</div>")
    for number, story in enumerate(data["stories"], 1):
        excuse = data["not_promised"].get(story["invariant"])
        rows = "".join(
            '<tr class="%s"><td class="number">%s</td><td>%s</td></tr>' % (
                line["who"], timeline.precise(line["at"]), ESCAPE(line["text"]))
            for line in story["lines"])
        rows += '<tr class="end"><td></td><td>%s</td></tr>' % ESCAPE(story["end"])
        others = ("<small>%s got the message, too.</small>" % some(story["others"], "other client")
                  if story["others"] else "")
        state = "not promised: " + excuse if excuse else "this promise was broken:"
        out.append('<div class="story" id="story%d"><small>%s, %s</small><h3>%s. %s</h3>'
                   "<table>%s</table>%s</div>" % (number, story["invariant"], ESCAPE(state), number,
                                                  ESCAPE(story["promise"]), rows, others))
    return "".join(out)


def promises(data):
    if not data["checker"]:
        return "<p>The history was not checked.</p>"
    rows = []
    for name, one in data["checker"]["invariants"].items():
        if not one["judged"] and not one["violations"]:
            continue
        excuse = data["not_promised"].get(name)
        state = "held"
        if one["violations"]:
            state = ("not kept %s; not promised: " + excuse if excuse else "broken %s") % (
                "once" if one["violations"] == 1 else count(one["violations"]) + " times")
        style = "good-text" if not one["violations"] else "soft" if excuse else "bad-text"
        rows.append('<tr><td>%s</td><td>%s</td><td class="number">%s</td><td class="number">%s</td>'
                    '<td class="%s">%s</td></tr>' % (
                        name, ESCAPE(PROMISES[name]), count(one["judged"]), count(one["excused"]),
                        style, ESCAPE(state)))
    return ("<h2>What was promised, and checked</h2><table><tr><th></th><th>promise</th>"
            '<th class="number">checked</th><th class="number">excused</th><th>result</th></tr>%s'
            "</table><small>Excused: the promise did not apply, for example because the session "
            "had ended.</small>" % "".join(rows))


def faults(data):
    kinds = {}
    for fault in data["faults"]:
        kinds.setdefault(fault["kind"], []).append(fault)
    rows = "".join(
        '<tr><td>%s</td><td class="number">%d</td><td>%s</td></tr>' % (
            kind, len(found), ESCAPE(found[0]["text"]))
        for kind, found in sorted(kinds.items(), key=lambda one: -len(one[1])))
    return ('<h2>What befell it</h2><table><tr><th>fault</th><th class="number">times</th>'
            "<th>for example</th></tr>%s</table>" % rows)


def page(data):
    title = "Chaos report: " + data["title"]
    again = ("<h2>Do it again</h2><p>The seed decides the faults and the load; moments differ a "
             "little, because the processes are real.</p><pre>%s</pre>" % ESCAPE(data["command"]))
    return ("<!doctype html><html lang=\"en\"><meta charset=\"utf-8\">"
            "<meta name=\"viewport\" content=\"width=device-width\"><title>%s</title>"
            "<style>%s</style><body>%s%s%s%s%s%s%s</body></html>\n" % (
                ESCAPE(title), STYLE, verdict(data), tiles(data), timeline.section(data),
                stories(data), promises(data), faults(data), again))


def write(data, path):
    os.makedirs(os.path.dirname(os.path.abspath(path)), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(page(data))


if __name__ == "__main__":
    with open(sys.argv[1], encoding="utf-8") as kept:
        write(json.load(kept), sys.argv[2])
