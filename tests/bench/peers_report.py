"""The figures of `./dev bench peers` as tables and as a plot, which it writes into documents.

`python3 -m tests.bench.peers_report` measures nothing. It copies the headline figures from the
page of benchmarks into the README."""
import collections
import os
import re
import textwrap

from tools.testbed import ROOT, check, read_file, write_file

README = os.path.join(ROOT, "README.md")
DETAILS = os.path.join(ROOT, "docs/reference/benchmarks.md")
PLOT = os.path.join(ROOT, "docs/reference/peers.svg")
BLOCK = re.compile(r"(?<=<!-- peers -->\n).*?(?=<!-- /peers -->)", re.S)
SYNCED_PEERS = ("nats", "rabbitmq")
COUNTS = {"missing": "acknowledged, but missing", "unacked": "never acknowledged",
          "duplicates": "duplicates", "wrong": "damaged, or at the wrong session",
          "reconnects": "attempts to reconnect"}

# `figure`: its key among the results of a scene. It is shown times `factor`.
Row = collections.namedtuple("Row", "title scene figure factor", defaults=(1,))
# The rows of the README: their title and unit, and the table and row of the page that they repeat.
TELEMETRY = "300 devices to one session, 1,000 a second"
HEADLINES = [
    ("CPU for a message at 1,000 a second", " us", "CPU for a message, us", TELEMETRY),
    ("median delay at that rate", " ms", "median delay, ms", TELEMETRY),
    ("messages a second at full speed", "", "messages a second",
     "50 devices to one session, full speed"),
    ("idle CPU", " %", "idle", "CPU, % of a core"),
    ("idle memory", " MB", "idle", "memory, MB"),
    ("acked messages lost at a kill", "", "a node is killed", "acknowledged, but missing"),
    ("longest delay at a kill", " s", "a node is killed", "longest delay of a delivery, s"),
]


def number(value):
    """Two digits, or all that are before the point."""
    return f"{value:,.0f}" if value >= 9.95 or value == int(value) else f"{value:#.2g}"


def table(head, rows):
    return "".join(f"| {' | '.join(cells)} |\n" if cells else "|---" * len(head) + "|\n"
                   for cells in (head, None, *rows))


def conditions(version, cores, cpuinfo):
    """The sentence above the tables. On Arm, /proc/cpuinfo may have only the numbers of a model."""
    fields = {name: " ".join(value.split())
              for name, value in re.findall(r"(?m)^(\w[\w ]*?)\s*:[ \t]*(\S.*)", cpuinfo)}
    numbers = [f"{name} {fields[name]}" for name in ("CPU implementer", "CPU part")
               if name in fields]
    model = fields.get("model name") or ", ".join(numbers) or "not recorded"
    return f"Measured with Skald {version}. Cores: {cores}. Processor: {model}."


def block_of(path):
    """The generated part of a page."""
    blocks = BLOCK.findall(read_file(path))
    check(len(blocks) == 1, f"{path} has no place for the figures")
    return blocks[0].strip() + "\n"


def write_block(path, block):
    block_of(path)
    write_file(path, BLOCK.sub(lambda _: f"\n{block}\n", read_file(path)))


def headlines(details):
    """The block of the README, from that of the page: its conditions, and the brokers that sync."""
    measured, *tables = details.strip().split("\n\n")
    cells = {}
    for text in tables:
        head, _, *rows = (line[2:-2].split(" | ")[:2 + len(SYNCED_PEERS)]
                          for line in text.splitlines())
        cells.update({(head[0], row[0]): row[1:] for row in rows})
    rows = [[title, *(re.sub(r"[\d,.]+", rf"\g<0>{unit}", cell) for cell in cells[source, row])]
            for title, unit, source, row in HEADLINES]
    return f"{table(['', *head[1:]], rows)}\n{measured}\n"


def update_readme():
    write_block(README, headlines(block_of(DETAILS)))


class Report:
    """`found[scene][broker]` has the figures. `titles` has those of the brokers."""

    def __init__(self, found, titles, loads):
        self.found, self.titles = dict(found), titles
        self.loads = {name: load for name, load in loads.items() if name in found}
        if self.loads:
            self.found["loads"] = {
                key: {"memory": max(found[name][key]["memory"] for name in self.loads),
                      **{count: sum(found[name][key][count] for name in self.loads)
                         for count in ("sent", *COUNTS)}} for key in titles}

    def shown(self, row, broker):
        return number(self.found[row.scene][broker][row.figure] * row.factor)

    def loses(self, row):
        """Whether a peer that syncs has a better figure than Skald, as they are shown."""
        sign = -1 if row.figure == "rate" else 1
        values = {key: sign * float(self.shown(row, key).replace(",", "")) for key in self.titles}
        return "skald" in values and row.figure not in ("sent", "clients") and any(
            values[key] < values["skald"] for key in SYNCED_PEERS if key in values)

    def table_of(self, title, rows):
        def cell(row, broker):
            text = self.shown(row, broker)
            return f"**{text}**" if broker == "skald" and self.loses(row) else text
        return table([title, *self.titles.values()],
                     [[row.title, *(cell(row, key) for key in self.titles)] for row in rows])

    def sections(self):
        def of_loads(figure, factor, wanted=lambda load: True):
            return [Row(load.title, name, figure, factor) for name, load in self.loads.items()
                    if wanted(load)]

        def counts(scene):
            return [Row("messages sent", scene, "sent"),
                    *(Row(title, scene, count) for count, title in COUNTS.items())]
        yield "CPU for a message, us", of_loads("cpu", 1e6)
        yield "messages a second", of_loads("rate", 1, lambda load: load.window)
        yield "median delay, ms", of_loads("p50", 1e3)
        yield "p99 of the delay, ms", of_loads("p99", 1e3)
        yield "all loads together", [*counts("loads"), Row("most memory, MB", "loads", "memory")]
        yield "CPU of the clients, % of a core", of_loads("clients", 100, lambda load: load.window)
        yield "idle", [Row("CPU, % of a core", "idle", "cores", 100),
                       Row("memory, MB", "idle", "memory")]
        yield "a node is killed", [
            *counts("kill"),
            Row("longest wait for an ack: clients of the other nodes, s", "kill", "others_wait"),
            Row("the same for clients of the killed node, s", "kill", "moved_wait"),
            Row("longest delay of a delivery, s", "kill", "delivery_wait")]

    def details(self):
        return "\n".join(self.table_of(title, present)
                         for title, rows in self.sections()
                         if (present := [row for row in rows if row.scene in self.found]))

    def plot(self):
        """A column of bars for each load, each with a scale of its own."""
        left, column, top, line = 150, 138, 74, 20
        width, height = left + column * len(self.loads), top + line * len(self.titles) + 6
        parts = [f'<svg xmlns="http://www.w3.org/2000/svg" width="{width}" height="{height}" '
                 f'viewBox="0 0 {width} {height}" font-family="sans-serif" font-size="11">',
                 f'<rect width="{width}" height="{height}" fill="white"/>']

        def text(x, y, words, more=""):
            parts.append(f'<text x="{x:.0f}" y="{y}" fill="#222"{more}>{words}</text>')
        text(8, 18, "CPU for a message, in microseconds, summed over three nodes. Less is better; "
             "each column has its own scale.", ' font-weight="bold"')
        for place, title in enumerate(self.titles.values()):
            text(8, top + line * place + 11, title)
        for index, (name, load) in enumerate(self.loads.items()):
            x, costs = left + column * index, {key: self.found[name][key]["cpu"] * 1e6
                                               for key in self.titles}
            for place, words in enumerate(textwrap.wrap(load.title, 20)):
                text(x, 40 + 13 * place, words)
            for place, (key, cost) in enumerate(costs.items()):
                y, length = top + line * place, (column - 50) * cost / max(costs.values())
                colour = "#1f6fb2" if key == "skald" else "#777" if key in SYNCED_PEERS else "#ccc"
                parts.append(f'<rect x="{x}" y="{y}" width="{length:.1f}" height="14" '
                             f'fill="{colour}"/>')
                text(x + length + 4, y + 11, number(cost))
        return "\n".join([*parts, "</svg>\n"])

    def write(self, measured):
        write_file(PLOT, self.plot())
        write_block(DETAILS, f"{measured}\n\n{self.details()}")
        update_readme()


if __name__ == "__main__":
    update_readme()
