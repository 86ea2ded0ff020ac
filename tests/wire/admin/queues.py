"""Declares queues, and looks at them."""
from tests.docs.page import blocks
from tools.testbed import ask, until


def table(name="jobs", more="", pattern=None):
    return f"[[queue]]\nname = '{name}'\nfilter = '{pattern or name + '/#'}'\n{more}\n"


def seen(data, name="jobs", *more):
    return ask(data, "peek", name, *more)["queue"][0]


def names(data):
    return [one["name"] for one in ask(data, "queues")["queues"]]


def until_metrics(broker, *lines):
    for line in lines:
        until(lambda: line in broker.metrics_page().splitlines(), line)


def example(language):
    return next(block.text for block in blocks("docs/guides/queues.md")
                if block.language == language)
