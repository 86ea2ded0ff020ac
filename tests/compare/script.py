"""A script of MQTT clients, and its form as text. README.md explains the verbs."""
import dataclasses

SWITCH = bool  # an option without a value
# verb: (how many of client and topic follow it, its options with their types or choices)
VERBS = {
    "client": (1, {"mqtt": (3, 5), "node": (0, 1, 2), "id": ("empty", "new"), "persistent": SWITCH,
                   "will": (0, 1, 2), "birth": (0, 1), "retain": SWITCH}),
    "connect": (1, {}),
    "reconnect": (1, {}),
    "disconnect": (1, {}),
    "drop": (1, {}),
    "subscribe": (2, {"qos": (0, 1, 2), "acked": SWITCH, "no_local": SWITCH, "as_published": SWITCH,
                      "retained": ("new", "never"), "identifier": int}),
    "unsubscribe": (2, {}),
    "publish": (2, {"qos": (0, 1, 2), "retain": SWITCH, "empty": SWITCH, "size": int, "count": int,
                    "every_ms": int, "properties": SWITCH, "acked": SWITCH}),
    "pause": (1, {"ms": int}),
    "throttle": (1, {"kib_per_s": int}),
    "wait": (1, {"ms": int}),
    "restart": (0, {"node": (0, 1, 2), "elsewhere": SWITCH}),
    "settle": (0, {}),
}


@dataclasses.dataclass(frozen=True)
class Line:
    verb: str
    client: str = ""
    topic: str = ""
    options: dict = dataclasses.field(default_factory=dict)

    def get(self, option, default=0):
        return self.options.get(option, default)

    def __str__(self):
        options = [key if value is True else f"{key}={value}"
                   for key, value in self.options.items()]
        return " ".join(filter(None, [self.verb, self.client, self.topic, *options]))


SETTLE = Line("settle")


def _parse_line(text):
    verb, *words = text.split()
    if verb not in VERBS or len(words) < VERBS[verb][0]:
        raise ValueError(f"not a line of a script: {text}")
    positional, known = VERBS[verb]
    options = {}
    for word in words[positional:]:
        key, equals, value = word.partition("=")
        value = int(value) if value.isdigit() else value if equals else True
        allowed = known.get(key, ())
        if not (value in allowed if isinstance(allowed, tuple) else type(value) is allowed):
            raise ValueError(f"{word} does not fit: {text}")
        options[key] = value
    return Line(verb, *words[:positional], options=options)


def parse(text):
    """The lines of a script. Raises ValueError for one that it does not understand."""
    return [_parse_line(line) for line in map(str.strip, text.splitlines())
            if line and not line.startswith("#")]


def as_text(lines):
    return "".join(f"{line}\n" for line in lines)


def declarations(lines):
    """The line `client` of each client. One that has none gets the defaults."""
    return {**{line.client: Line("client", line.client) for line in lines if line.client},
            **{line.client: line for line in lines if line.verb == "client"}}


def steps(lines):
    """The lists of actions between the lines `settle`."""
    found = [[]]
    for line in lines:
        if line.verb == "settle":
            found.append([])
        elif line.verb != "client":
            found[-1].append(line)
    return [step for step in found if step]
