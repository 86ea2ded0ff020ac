"""Compares the last step of a run with the same step at Mosquitto. `theirs` is always Mosquitto's.

Everything must be equal, unless timing decides it at any broker (view.py). Then the order of each
publisher and the last values must still be equal.
"""
import collections
import dataclasses

from .record import CLEARED
from .view import View


@dataclasses.dataclass
class Difference:
    """The kinds:

    missing, extra, changed   the copies `theirs` and `ours` of one message at a client
    order, their-order        `overtaker` came before `overtaken` only in Skald; only at Mosquitto
    retained-order            the retained messages for a SUBSCRIBE came in another order
    last                      a subscriber's last `value` is not the one that was kept
    kept                      the broker has kept another `value`
    answer, answer-order      a CONNACK, SUBACK or UNSUBACK differs; only their order does
    stuck                     the broker does not answer, or closes a connection
    """

    kind: str
    step: int
    view: View | None = None
    topic: str = ""
    text: str = ""
    theirs: tuple = ()
    ours: tuple = ()
    overtaker: object = None
    overtaken: object = None
    value: str = CLEARED
    row: str = ""  # the key of the row that accepts it

    @property
    def can_heal(self):
        return self.kind in ("missing", "last", "kept") or len(self.ours) < len(self.theirs)

    @property
    def message(self):
        """The delivery that it is about, if any."""
        return self.overtaken or next(iter(self.theirs + self.ours), None)

    @property
    def family(self):
        """Equal for differences that probably have one cause."""
        if (self.message.name if self.message else self.value).startswith("offline"):
            return f"{self.kind} will"
        if not self.message:
            return self.kind
        if self.view.is_stored(self.message):
            return f"{self.kind} retained" + (
                " behind another client's" * self.view.is_foreign(
                    self.view.record.by_name[self.overtaker.name], self.view.connection)
                if self.overtaker and not self.view.is_stored(self.overtaker) else "")
        return (f"{self.kind} QoS {self.message.qos}" + " to persistent" * self.view.persistent +
                " in a restart" * (self.step in self.view.record.restarts))

    def __str__(self):
        where = f"step {self.step + 1}" + (f", client {self.view.name}" if self.view else "")
        return f"{where}: {self.kind}: {self.text}"


def _shown(*copies):
    return " and ".join(f"{one.name or 'an empty message'} on {one.topic} (QoS {one.qos}, "
                        f"{'RETAIN, ' if one.retain else ''}{one.details})"
                        for one in copies) or "nothing"


def _winners(writes):
    """If several clients wrote a topic in one step, the values that can be kept. Otherwise None.
    The will and the next connection of a client race in Skald, so each source has its own."""
    if len({one.client for one in writes}) < 2:
        return None
    return {one.name for one in {one.source: one for one in writes}.values()}


def compare(theirs, ours):
    """The differences at the end of the step `ours.step`."""
    found = list(_kept_values(theirs, ours))
    for name, client in ours.clients.items():
        if ours.step in client.settled:
            view = View(ours, name)
            their, our = view.deliveries(theirs), view.deliveries(ours)
            found += [*_answers(view, theirs), *_messages(view, their, our),
                      *_order(view, their, our), *_last_values(view, theirs, their, our),
                      *_late_wills(view, our)]
    return found


def _kept_values(theirs, ours):
    step = ours.step
    for topic, value in sorted(ours.kept[step].items()):
        wanted = _winners(ours.writes(topic, step, step)) or {theirs.kept[step][topic]}
        if value not in wanted:
            yield Difference("kept", step, None, topic, value=value, text=(
                f"{topic} keeps {value or 'nothing'}; Mosquitto keeps "
                f"{theirs.kept[step][topic] or 'nothing'}"))


def _answers(view, theirs):
    their, our = ([text for step, text in record.clients[view.name].answers
                   if view.first <= step <= view.step] for record in (theirs, view.record))
    if their != our:
        kind = "answer-order" if sorted(their) == sorted(our) else "answer"
        yield Difference(kind, view.step, view, text=f"{our}; Mosquitto gives {their}")


def _messages(view, their, our):
    def depends_on_a_race(delivery):
        """A retained value that won a race in an earlier step. So could its rivals, or a clear."""
        return view.is_stored(delivery) and (delivery.name in (
            _winners(view.record.last_writes(delivery.topic, view.step - 1)) or ()))

    copies = collections.defaultdict(lambda: ([], []))
    for side, deliveries in enumerate((their, our)):
        for one in deliveries:
            name = None if depends_on_a_race(one) else one.name
            copies[one.topic, name, view.is_stored(one)][side].append(one)
    for (topic, name, _), sides in copies.items():
        theirs, ours = ([one for one in side if not view.is_optional(one)] for side in sides)
        if name is None:
            clears = CLEARED in _winners(view.record.last_writes(topic, view.step - 1))
            if clears or len(theirs) == len(ours):
                continue
        elif sorted(one[:5] for one in theirs) == sorted(one[:5] for one in ours):
            continue
        elif not theirs and len(ours) == 1 and view.may_be_late(ours[0]):
            continue
        kind = "missing" if not sides[1] else "extra" if len(ours) > len(theirs) else "changed"
        yield Difference(kind, view.step, view, topic, theirs=tuple(theirs), ours=tuple(ours),
                         text=f"got {_shown(*ours)}; at Mosquitto {_shown(*theirs)}")


def _overtakings(deliveries, group, earliest, latest):
    """Pairs (overtaker, overtaken) within each group: the first can be no older than `earliest`,
    and the second no newer than `latest`. Either is None where the rule says nothing. Each
    overtaken message is paired with the newest overtaker of each QoS."""
    newest = collections.defaultdict(dict)
    for one in deliveries:
        rivals, since, until = newest[group(one)], earliest(one), latest(one)
        if until is not None:
            yield from ((rival, one) for rank, rival in rivals.values() if rank > until)
        if since is not None and (one.qos not in rivals or since > rivals[one.qos][0]):
            rivals[one.qos] = since, one


def _places(view, deliveries):
    """Where each message came first, live and as a retained one."""
    places = {}
    for at, one in enumerate(deliveries):
        places.setdefault((one.name, view.is_stored(one)), at)
    return places


def _disorder(view, deliveries):
    """Where the first copies of messages break an order that the script has fixed."""
    known = view.record.by_name
    named = [deliveries[at] for (name, _), at in _places(view, deliveries).items() if name in known]
    live = [one for one in named if not one.retain or not any(
        change.step >= view.first for change in view.changes(one.topic))]

    def turn(one):
        return known[one.name].turn

    def step(one):
        return known[one.name].step
    yield from _overtakings(live, lambda one: known[one.name].client, turn, turn)
    yield from _overtakings(live, lambda one: None, step, lambda one: (
        None if view.record.unconfirmed(known[one.name]) else step(one)))
    raced = [one for one in named if view.races(one.topic, view.first)]
    for first, second in _overtakings(raced, lambda one: (known[one.name].client, one.topic), turn,
                                      turn):
        if known[first.name].retain or not second.retain:  # else the old value is still retained
            yield first, second

    def caused_after(one):
        """The client's own turn before which the broker cannot have had it for the client."""
        first = min((change.turn for change in view.filters(one.topic)), default=-1)
        if view.is_stored(one):
            return first
        own = not view.is_foreign(known[one.name], view.connection) and not one.retain
        return max(first + 0.5, turn(one) if own else -1)

    def asked_for(one):
        if not view.is_stored(one):
            return None
        return max((change.turn for change in view.filters(one.topic)), default=None)
    yield from _overtakings([one for one in named if one.connection == view.connection],
                            lambda one: None, caused_after, asked_for)


def _order(view, their, our):
    for kind, here, there in (("order", our, their), ("their-order", their, our)):
        place = _places(view, there)
        for pair in dict.fromkeys(_disorder(view, here)):
            first, second = (place.get((one.name, view.is_stored(one))) for one in pair)
            if None in (first, second) or first > second:
                yield Difference(kind, view.step, view, pair[1].topic, overtaker=pair[0],
                                 overtaken=pair[1],
                                 text=f"{_shown(pair[0])} came before {_shown(pair[1])}")
    stored = [[one.topic for one in side if view.is_stored(one)] for side in (their, our)]
    if stored[0] != stored[1] and sorted(stored[0]) == sorted(stored[1]):
        yield Difference("retained-order", view.step, view,
                         text=f"{stored[1][:4]}...; at Mosquitto {stored[0][:4]}...")


def _last_values(view, theirs, their, our):
    their_last, our_last = ({one.topic: one.name for one in side} for side in (their, our))
    record, step = view.record, view.step
    for topic in record.topics_of_step[step]:
        writes = record.writes(topic, step, step)
        if not writes or not view.must_end_with_kept_value(topic):
            continue
        if len({one.source for one in writes}) == 1 and not view.races(topic, step):
            continue  # the messages and their order say it all
        kept, value = record.kept[step].get(topic, writes[-1].name), our_last.get(topic, CLEARED)
        if value != kept and their_last.get(topic, CLEARED) == theirs.kept[step].get(
                topic, writes[-1].name):
            yield Difference("last", step, view, topic, value=value, text=(
                f"ends with {value or 'nothing'} on {topic}, but the broker keeps "
                f"{kept or 'nothing'}"))


def _late_wills(view, our):
    """A retained will of an earlier step must not be the last word after a newer value."""
    for topic, one in {one.topic: one for one in our}.items():
        will = view.record.by_name.get(one.name)
        if (will and will.will and will.retain and will.step < view.first
                and not any(change.step == view.step for change in view.changes(topic))
                and view.must_end_with_kept_value(topic)
                and not any(view.option(change, "no_local") for change in view.filters(topic))):
            newest = view.record.last_writes(topic, view.step)[-1]
            if newest != will:
                yield Difference("last", view.step, view, topic, value=one.name, text=(
                    f"ends with {one.name} on {topic}, although {newest.name} is newer"))
