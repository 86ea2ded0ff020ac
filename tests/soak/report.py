"""The report of a soak: one HTML page, with all plots over one axis of time."""
import collections
import html
import math
import statistics
import time

from tests.wire.harness import MB
from tools.chaoslib.page import STYLE
from tools.chaoslib.timeline import LEFT, RIGHT, ROW, WIDTH, Drawing, axis

HEIGHT = 130
POINTS = 240  # of a line
DECADES = ("1 ms", "10 ms", "0.1 s", "1 s", "10 s", "100 s")


class Plots(Drawing):
    def __init__(self, began):
        super().__init__(time.monotonic() - began)
        self.began = began

    def lines(self, title, series, summary, ticks, height_of):
        """`series`: lists of (time, value) by name. `height_of` maps a value to 0..1."""
        self.heading(title)
        base, step = self.y + HEIGHT + 10, self.seconds / POINTS
        for number, tick in enumerate(ticks):
            y = base - HEIGHT * number / (len(ticks) - 1)
            self.label(tick, y + 4, "soft")
            self.parts.append(f'<path d="M{LEFT} {y}H{WIDTH - RIGHT}" stroke="var(--line)"/>')
        for number, (name, samples) in enumerate(sorted(series.items())):
            steps = collections.defaultdict(list)
            for at, value in samples:
                steps[(at - self.began) // step].append(value)
            points = " ".join(f"{self.x(at * step)},{base - HEIGHT * height_of(summary(one)):.1f}"
                              for at, one in steps.items())
            self.parts.append(
                f'<polyline points="{points}" fill="none" stroke="var(--n{number})"/>'
                f'<text x="{400 + 80 * number}" y="{self.y - 6}" style="fill:var(--n{number})">'
                f"{name}</text>")
        self.y = base + 14

    def sizes(self, title, series, top):
        self.lines(title, series, max, [f"{top // MB * part // 4} MiB" for part in range(5)],
                   lambda size: size / top)

    def delays(self, title, series, summary):
        self.lines(title, series, summary, DECADES,
                   lambda delay: math.log10(max(delay * 1000, 1)) / (len(DECADES) - 1))

    def spans(self, title, kinds, color):
        self.heading(title)
        for kind, spans in sorted(kinds.items()):
            self.label(kind, self.y + 13)
            for begin, end, text in spans:
                self.bar(begin - self.began, end - self.began, color, text, self.y + 3, ROW - 7)
            self.y += ROW


def page(monitor, acks, deliveries, verdict):
    """`verdict`: (whether it holds, text) of each check."""
    plots = Plots(monitor.began)
    plots.sizes("memory", monitor.memory, monitor.machines.memory)
    plots.sizes("disk", monitor.disk, max(monitor.machines.disk_sizes))
    plots.delays("median wait for an ack", acks, statistics.median)
    plots.delays("longest wait for an ack, with reconnects", acks, max)
    plots.delays("median time from publish to delivery", deliveries, statistics.median)
    plots.spans("faults", monitor.faults, "--fault")
    plots.spans("problems that Skald listed", monitor.problems, "--waited")
    kind, title = (("good", "The soak has passed") if all(holds for holds, _ in verdict)
                   else ("bad", "The soak has failed"))
    checks = "".join(f'<p class="{"" if holds else "bad-text"}">{html.escape(text)}</p>'
                     for holds, text in verdict)
    events = html.escape("\n".join(monitor.said))
    return (f'<!doctype html><html lang="en"><meta charset="utf-8"><title>{title}</title>'
            f'<style>{STYLE}</style><div class="verdict {kind}"><h1>{title}</h1>{checks}</div>'
            f'<h2>Minute by minute</h2><div class="scroll"><svg viewBox="0 0 {WIDTH} {plots.y}">'
            f'{axis(plots)}{"".join(plots.parts)}</svg></div><pre>{events}</pre></html>\n')
