"""The differences that are no faults: one rule for each key on the page of differences.

A rule counts only while the page has a row with its key, and comparison_test.py demands a rule for
each key. Keep a rule as narrow as its row: whatever it accepts, nobody will see again.
"""
import os
import re

from tools.testbed import ROOT

PAGE = os.path.join(ROOT, "docs/reference/mosquitto-differences.md")
RULES = {}  # key: function(difference, record)
ABOUT_COPIES = ("missing", "extra", "changed")


def keys_of_page():
    """The last cell of a row is its key, if `./dev compare` can meet that difference."""
    with open(PAGE, encoding="utf-8") as file:
        return re.findall(r"\| `([a-z0-9-]+)` \|$", file.read(), re.M)


def accept(differences, record, keys):
    """Sets the row of each difference that one of these keys accepts."""
    for one in differences:
        one.row = next((key for key in keys if RULES[key](one, record)), "")
    return differences


def rule(function):
    RULES[function.__name__.replace("_", "-")] = function
    return function


def _state_writes(difference, record):
    """If the difference is about a retained value: the writes that may have left it there, as one
    list for each step."""
    step, topic = difference.step, difference.topic
    steps = []
    if difference.kind in ("kept", "last"):
        steps = [record.last_writes(topic, step)]
    elif difference.kind in ABOUT_COPIES and difference.view.is_stored(difference.message):
        steps = [record.last_writes(topic, step - 1), record.writes(topic, step, step)]
    return [writes for writes in steps if writes]


def _came_late(difference, record, is_late):
    """A publication for which `is_late` holds took effect after one of its client's next
    connection: it arrived later, or it stayed as the retained value."""
    def passed(early, late):
        return early.client == late.client and early.connection < late.connection and is_late(early)
    if difference.kind == "order":
        return passed(*(record.by_name[one.name]
                        for one in (difference.overtaken, difference.overtaker)))
    return difference.kind != "last" and any(
        passed(one, writes[-1]) for writes in _state_writes(difference, record) for one in writes)


def _about_will(difference, record, kind, is_meant):
    """The difference is of that kind and about such a will, or about the value that it leaves."""
    if difference.kind == kind and not difference.view.is_stored(difference.message):
        wills = [record.by_name.get(difference.message.name)]
    else:
        wills = [writes[-1] for writes in _state_writes(difference, record)]
    return any(one and is_meant(one, record.clients[one.client]) for one in wills)


def _overlaps(view, topic):
    return len({one.line.topic for one in view.filters(topic)}) > 1


# -- retained messages

@rule
def retained_order(difference, _record):
    return difference.kind == "retained-order"


@rule
def repeated_value(difference, record):
    if difference.kind != "extra" or difference.view.is_stored(difference.message):
        return False
    view, usual = difference.view, len(difference.theirs)
    writes = record.writes(difference.topic, view.first - 1, difference.step)
    if len({one.source for one in writes}) < 2 or not view.filters(difference.topic):
        return False
    firsts_agree = _overlaps(view, difference.topic) or all(
        their[:5] == our[:5] for their, our in zip(difference.theirs, difference.ours))
    return (firsts_agree and all(one.qos == 0 for one in difference.ours[usual:])
            and difference.message.name in {one.name for one in writes})


@rule
def one_answer(difference, _record):
    if difference.kind != "changed" or not 0 < len(difference.ours) < len(difference.theirs):
        return False
    view = difference.view
    filters = [one.line.topic for one in view.filters(difference.topic) if one.step == view.step]
    return (difference.message.retain and
            len(difference.theirs) - len(difference.ours) <= len(filters) - len(set(filters)))


@rule
def retained_ahead(difference, record):
    if difference.kind != "order" or difference.overtaker.topic != difference.topic:
        return False
    view, late = difference.view, difference.overtaken
    return (difference.overtaker.retain and view.races(late.topic, view.first)
            and not view.is_stored(late) and len(view.filters(late.topic)) > 1
            and view.is_foreign(record.by_name[late.name], view.connection))


@rule
def own_retained(difference, record):
    if len(difference.ours) >= len(difference.theirs) or not difference.message.retain:
        return False
    view, topic = difference.view, difference.topic
    writes = record.last_writes(topic, view.step - 1) + record.writes(topic, view.step, view.step)
    return (any(one.client == view.name for one in writes) and any(
        one.step == view.step and view.option(one, "no_local") for one in view.filters(topic)))


@rule
def live_between(difference, record):
    if difference.kind != "order" or not difference.view.persistent:
        return False
    view, first, second = difference.view, difference.overtaker, difference.overtaken
    return (view.is_stored(second) and second.qos > 0 and not view.is_stored(first)
            and view.is_foreign(record.by_name[first.name], view.connection))


@rule
def short_writer(difference, record):
    return record.cluster and _came_late(difference, record,
                                         lambda one: one.qos == 0 and not one.will)


# -- wills

@rule
def will_waits(difference, record):
    return _about_will(difference, record, "missing", lambda will, client: (
        will.will == "restart"
        and (client.persistent or (will.retain and client.declared.get("id") != "empty"))))


@rule
def will_of_an_old_id(difference, record):
    """The will comes 30 s late, and the stored value follows. It must not stay."""
    topic, step, view = difference.topic, difference.step, difference.view
    wills = [one for one in record.writes(topic, 0, step) if one.will == "restart"
             and record.clients[one.client].declared.get("id") == "new"]
    if not wills:
        return False
    names, last = {one.name for one in wills}, record.last_writes(topic, step)
    if difference.kind == "order":
        return difference.overtaken.name in names
    if difference.kind == "extra" and not (view.is_stored(difference.message) and any(
            one.step == step for one in view.changes(topic))):
        return difference.message.name in names or (
            difference.ours[-1].qos == 0 and difference.message.name in {one.name for one in last})
    # Only a client that connected after the will's can outdate it.
    return last[-1].client != wills[0].client and bool(_state_writes(difference, record))


@rule
def late_will(difference, record):
    return _came_late(difference, record, lambda one: (
        one.will == "drop" and record.clients[one.client].declared.get("id")))


@rule
def takeover_will(difference, record):
    return _about_will(difference, record, "extra",
                       lambda will, client: will.will == "takeover" and client.persistent)


# -- order and copies

@rule
def qos0_first(difference, _record):
    if difference.kind != "order" or not difference.overtaker.qos == 0 < difference.overtaken.qos:
        return False
    view = difference.view
    return view.persistent or (view.can_fill_window and not view.is_stored(difference.overtaken))


@rule
def mosquitto_qos0_first(difference, _record):
    return (difference.kind == "their-order"
            and difference.overtaker.qos == 0 < difference.overtaken.qos)


@rule
def ack_order(difference, _record):
    return difference.kind == "answer-order"


@rule
def overlapping_filters(difference, _record):
    return (difference.kind in ("extra", "changed") and _overlaps(difference.view, difference.topic)
            and not difference.view.is_stored(difference.message)
            and 0 < len(difference.ours) <= max(1, len(difference.theirs)))
