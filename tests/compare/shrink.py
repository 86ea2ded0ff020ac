"""Shortens a script for as long as it still shows a difference."""
import dataclasses

from . import script
from .record import matches
from .script import SETTLE


def _tidy(lines):
    """Without empty steps, and without the declarations of clients that do nothing."""
    actions = [line for step in script.steps(lines) for line in (*step, SETTLE)][:-1]
    active = {line.client for line in actions}
    return [line for line in lines if line.verb == "client" and line.client in active] + actions


def _concerns(line, topics):
    return not line.topic or any(matches(line.topic.replace("*", "+"), topic) for topic in topics)


def _guesses(lines, difference):
    """Large cuts that usually work, the boldest first. None has the later steps."""
    *earlier, last = script.steps(lines)[:difference.step + 1]
    topics = {difference.topic, difference.overtaker and difference.overtaker.topic} - {"", None}
    clients = {"", difference.view and difference.view.name,
               *(topic.removeprefix("status/") for topic in topics)}

    def is_near(line):
        return _concerns(line, topics) and (line.client in clients or line.verb == "publish")

    def lasts(line):
        return is_near(line) and (line.verb in ("connect", "subscribe") or line.get("retain"))

    def keep(of_earlier, of_last):
        return [*(line for line in lines if line.verb == "client"),
                *(line for step in earlier for line in (*filter(of_earlier, step), SETTLE)),
                *filter(of_last, last)]
    if topics:
        yield from (keep(lasts, is_near), keep(lasts, bool), keep(is_near, is_near))
    yield keep(bool, bool)


def _simpler(line):
    """With one option less, or with half as many messages."""
    for key, value in line.options.items():
        yield {other: kept for other, kept in line.options.items() if other != key}
        if key == "count" and value > 3:
            yield {**line.options, key: value // 2}


class Shrinker:
    """`await shows(lines)` gives a difference of the same family, or None. `lines` is the shortest
    script that has shown one while `has_time()`, and `difference` is that one."""

    def __init__(self, lines, difference, shows, has_time):
        self.lines, self.difference, self.shows, self.has_time = lines, difference, shows, has_time
        self.tried = {script.as_text(lines)}

    async def run(self):
        await self._adopt_any(_guesses(self.lines, self.difference))
        before = None
        while before != self.lines:
            before = self.lines
            await self._remove_lines()
            await self._simplify_lines()

    async def _adopt_any(self, candidates):
        for candidate in map(_tidy, candidates):
            text = script.as_text(candidate)
            if text not in self.tried and self.has_time():
                self.tried.add(text)
                if found := await self.shows(candidate):
                    self.lines, self.difference = candidate, found
                    return True
        return False

    async def _remove_lines(self):
        size = len(self.lines) // 2
        while size:
            for at in reversed(range(0, len(self.lines), size)):
                await self._adopt_any([[line for index, line in enumerate(self.lines)
                                        if line.verb == "client" or not at <= index < at + size]])
            size //= 2

    async def _simplify_lines(self):
        for at in range(len(self.lines)):
            while at < len(self.lines) and await self._adopt_any(
                    [*self.lines[:at], dataclasses.replace(self.lines[at], options=options),
                     *self.lines[at + 1:]] for options in _simpler(self.lines[at])):
                pass
