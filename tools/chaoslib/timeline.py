"""The timeline of a report, as SVG: load, faults, waits of clients and leaders over one axis."""

import html

WIDTH = 1130
LEFT = 140
RIGHT = 24
ROW = 20
STEPS = (5, 10, 15, 30, 60, 120, 300, 600)
ORDER = ("kill", "outage", "standstill", "power loss", "restart", "partition", "delay", "loss",
         "transfer", "split", "descriptors", "memory", "disk", "clock", "replace", "slow readers",
         "overload", "damage", "problem", "died")
LEGEND = (("--load", "operations acknowledged each second"),
          ("--pause", "no load, until everything is delivered"),
          ("--fault", "a fault, from its begin until it is over"),
          ("--served", "clients of the node are answered"),
          ("--trouble", "the node itself was in trouble"),
          ("--waited", "a client waited for over 0.5 s, though its node was well"))


def clock(seconds):
    return "%d:%02d" % (seconds // 60, seconds % 60)


def precise(seconds):
    return "" if seconds is None else "%d:%06.3f" % (seconds // 60, seconds % 60)


class Drawing:
    def __init__(self, seconds):
        self.seconds = max(seconds, 1)
        self.y = 22
        self.parts = []

    def x(self, seconds):
        share = min(max(seconds, 0), self.seconds) / self.seconds
        return round(LEFT + share * (WIDTH - LEFT - RIGHT), 1)

    def bar(self, since, until, color, title, y, height, least=2.0):
        x = self.x(since)
        self.parts.append(
            '<rect x="%s" y="%s" width="%.1f" height="%s" rx="1.5" fill="var(%s)"><title>%s</title>'
            "</rect>" % (x, y, max(self.x(until) - x, least), height, color, html.escape(title)))

    def label(self, text, y, style=""):
        self.parts.append('<text x="%d" y="%s" text-anchor="end" class="%s">%s</text>' % (
            LEFT - 10, y, style, html.escape(text)))

    def heading(self, text):
        self.y += 12
        self.parts.append('<text x="0" y="%d" class="soft" font-weight="600">%s</text>' % (
            self.y + 4, html.escape(text)))
        self.y += 10


def axis(drawing):
    step = next((s for s in STEPS if drawing.seconds / s <= 14), STEPS[-1] * 2)
    lines = []
    for at in range(0, int(drawing.seconds) + 1, step):
        x = drawing.x(at)
        lines.append('<line x1="%s" x2="%s" y1="18" y2="%d" stroke="var(--line)"/>'
                     '<text x="%s" y="12" text-anchor="middle" class="soft">%s</text>' % (
                         x, x, drawing.y, x, clock(at)))
    return "".join(lines)


def load(drawing, samples):
    height = 56
    rates = [(a[0], (b[1] - a[1]) / max(b[0] - a[0], 0.1)) for a, b in zip(samples, samples[1:])]
    if not rates:
        return
    top = max(rate for _, rate in rates) or 1
    base = drawing.y + height
    points = " ".join("%s,%.1f" % (drawing.x(at), base - rate / top * height) for at, rate in rates)
    drawing.parts.append('<polygon points="%s,%s %s %s,%s" fill="var(--load)"/>' % (
        drawing.x(rates[0][0]), base, points, drawing.x(rates[-1][0]), base))
    drawing.label("operations", drawing.y + height - 22)
    drawing.label("up to %d a second" % top, drawing.y + height - 7, "soft")
    drawing.y = base + 6


def faults(drawing, data):
    kinds = {fault["kind"] for fault in data["faults"]}
    for kind in [kind for kind in ORDER if kind in kinds]:
        drawing.label(kind, drawing.y + 13)
        for fault in data["faults"]:
            if fault["kind"] == kind:
                color = "--bad" if kind == "died" else "--fault"
                drawing.bar(fault["from"], fault["to"] or data["seconds"], color,
                            "%s: %s" % (clock(fault["from"]), fault["text"]), drawing.y + 3,
                            ROW - 7, 3)
        drawing.y += ROW


def nodes(drawing, data):
    for number, name in enumerate(data["nodes"]):
        drawing.label(name, drawing.y + 13)
        drawing.bar(data["samples"][0][0] if data["samples"] else 0, data["seconds"], "--served",
                    "clients are answered", drawing.y + 2, ROW - 5)
        for fault in data["faults"]:
            if number in fault["nodes"]:
                drawing.bar(fault["from"], fault["to"] or data["seconds"], "--trouble",
                            fault["text"], drawing.y + 2, ROW - 5)
        for since, until in data["untroubled_waits"][number]:
            drawing.bar(since, until, "--waited", "%s: a client waited for %.1f s" % (
                clock(since), until - since), drawing.y + 2, ROW - 5)
        drawing.y += ROW


def leaders(drawing, data):
    known = data["leaders"]
    names = sorted({name for _, of in known for name in of})
    for name in names:
        since = begin = None
        for at, of in known + [[data["seconds"], {}]]:
            if begin is None or of.get(name) != since or at == data["seconds"]:
                if since is not None:
                    drawing.bar(begin, at, "--n%d" % (since % 6), "%s is led by %s" % (
                        name, data["nodes"][since]), drawing.y, 5, 1)
                since, begin = of.get(name), at
        drawing.y += 7
    drawing.label("who leads", drawing.y - 4 * len(names) + 2)
    drawing.label("%d ranges" % len(names), drawing.y - 4 * len(names) + 17, "soft")
    drawing.y += 4


def marks(drawing, data):
    """A red line for each story, where its promise was broken. Numbers stand beside each other."""
    broken = [(story["lines"][-1]["at"], number) for number, story in enumerate(data["stories"], 1)
              if story["lines"] and story["invariant"] not in data["not_promised"]]
    out = []
    free = 0.0  # from here on
    for at, number in sorted(broken):
        x = drawing.x(at)
        place = max(x, free)
        free = place + 20
        out.append('<a href="#story%d"><line x1="%s" x2="%s" y1="18" y2="%d" stroke="var(--bad)" '
                   'stroke-width="2"/><circle cx="%s" cy="%d" r="9" fill="var(--bad)"/><text x="%s"'
                   ' y="%d" text-anchor="middle" style="fill:var(--paper);font-weight:700">%d'
                   "</text></a>" % (number, x, x, drawing.y, place, drawing.y + 8, place,
                                    drawing.y + 12, number))
    return "".join(out)


def section(data):
    drawing = Drawing(data["seconds"])
    for since, until in data["pauses"]:
        drawing.bar(since, until, "--pause", "no load, until everything is delivered and read",
                    drawing.y, 56)
    load(drawing, data["samples"])
    drawing.heading("faults")
    faults(drawing, data)
    drawing.heading("clients of each node")
    nodes(drawing, data)
    legend = list(LEGEND)
    if data["leaders"]:
        drawing.heading("leaders")
        leaders(drawing, data)
        legend += [("--n%d" % (n % 6), "led by " + name) for n, name in enumerate(data["nodes"])]
    if data["stories"]:
        legend.append(("--bad", "a promise was broken: see below"))
    height = drawing.y + 22
    svg = '<svg viewBox="0 0 %d %d" role="img" aria-label="timeline">%s%s%s</svg>' % (
        WIDTH, height, axis(drawing), "".join(drawing.parts), marks(drawing, data))
    names = "".join('<span><i style="background:var(%s)"></i>%s</span>' % one for one in legend)
    return ("<h2>Minute by minute</h2><div class=\"legend\">%s</div><div class=\"scroll\">%s</div>"
            "<small>Point at a bar to read what it was.</small>" % (names, svg))
