"""One client's part of a run since it last settled, and what timing alone may change in it."""
import functools

from .record import matches

MAX_INFLIGHT = 256  # the default of mqtt.max_inflight


class View:
    """Made at the end of a step at which the client is connected. The span is that step, and for a
    persistent session also the steps since it left. All answers follow from the script, so they
    hold for both brokers."""

    def __init__(self, record, name):
        self.record, self.name, self.own = record, name, record.clients[name]
        self.persistent, self.step = self.own.persistent, record.step
        self.connection = len(self.own.connects)
        earlier = [step for step in self.own.settled if step < self.step]
        self.first = self.step if not self.persistent else earlier[-1] + 1 if earlier else 0
        self.changes = functools.cache(self._changes)
        self.races = functools.cache(self._races)
        self.filters = functools.cache(self._filters)

    def deliveries(self, record):
        """Of either broker. A clean session that ends may miss anything, so it does not count."""
        return [one for one in record.clients[self.name].deliveries
                if self.first <= one.step <= self.step
                and (self.persistent or one.connection == self.connection)]

    @functools.cached_property
    def can_fill_window(self):
        """Skald's send window. Markers count, too: at most one from each client."""
        acknowledged = sum(one.qos > 0 for one in self.deliveries(self.record))
        return acknowledged + len(self.record.clients) > MAX_INFLIGHT

    def option(self, change, name):
        """Of MQTT 5."""
        return self.own.declared.get("mqtt") == 5 and change.line.get(name)

    def _changes(self, topic):
        """The session's SUBSCRIBEs and UNSUBSCRIBEs that concern the topic."""
        return [one for one in self.own.changes if matches(one.line.topic, topic)
                and (self.persistent or one.connection == self.connection)]

    def standing(self, topic, before_step):
        last = {one.line.topic: one for one in self.changes(topic) if one.step < before_step}
        return [one for one in last.values() if one.line.verb == "subscribe"]

    def _filters(self, topic):
        """The SUBSCRIBEs that were in force at some time of the span."""
        return self.standing(topic, self.first) + [
            one for one in self.changes(topic)
            if one.step >= self.first and one.line.verb == "subscribe"]

    def is_stored(self, delivery):
        """It answers a SUBSCRIBE, as opposed to a live message. False if that cannot be told."""
        if not delivery.retain:
            return False
        if not any(self.option(one, "as_published") for one in self.filters(delivery.topic)):
            return True
        publication = self.record.by_name.get(delivery.name)
        return bool(publication) and publication.step < self.first

    def is_foreign(self, publication, connection):
        return publication.source != (self.name, connection, "")

    def _races(self, topic, first):
        """From that step on, a change of its subscriptions raced with a publication on the topic,
        or with the end of its own connection."""
        return any((one.connection, one.step) in self.own.endings or any(
            other.step == one.step and self.is_foreign(other, one.connection)
            for other in self.record.by_topic.get(topic, ()))
            for one in self.changes(topic) if one.step >= first)

    def is_optional(self, delivery):
        """Whether it comes depends on timing, at any broker."""
        stored = self.is_stored(delivery)
        publication = None if stored else self.record.by_name.get(delivery.name)
        steps = {publication.step} if publication else {*range(self.first, self.step + 1)}
        if self.races(delivery.topic, min(self.first, *steps)):
            return True
        moves = {*self.own.connects[1:], *(ending.step for ending in self.own.endings)}
        return self.persistent and delivery.qos == 0 and not stored and bool(steps & moves)

    def may_be_late(self, delivery):
        """No marker has followed it on its way, so it can meet what the client did a step later."""
        publication = self.record.by_name.get(delivery.name)
        if not publication or self.is_stored(delivery):
            return False
        after = publication.step + 1
        if self.persistent and delivery.qos == 0 and after in self.own.connects:
            return True
        return self.record.unconfirmed(publication) and any(
            one.step == after for one in self.changes(delivery.topic))

    def must_end_with_kept_value(self, topic):
        """Its last message on the topic is the retained one, whatever the order of the writes."""
        publications = [one for one in self.record.by_topic[topic] if one.step >= self.first]
        if not all(one.retain for one in publications):
            return False
        writes_itself = any(one.client == self.name for one in publications)
        was_away = self.persistent and any(one.step >= self.first for one in self.own.endings)
        return not was_away and any(
            (one.step < self.step or not self.option(one, "retained"))
            for one in self.standing(topic, self.step + 1)) and not (
                writes_itself and any(self.option(one, "no_local") for one in self.filters(topic)))
