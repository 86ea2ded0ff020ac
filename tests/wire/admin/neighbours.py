"""Tenants that have one thing of each kind, and the operations that their tokens may use."""
import json

from tests.wire.admin.served import Stream
from tests.wire.messages import leave
from tools.testbed import check
from tools.testbed.packets import prop, puback, publish, suback, subscribe

PRIVATE = "private"  # marks the names and payloads of the other tenants
# The operations that a tenant's token may use, with parameters that succeed in this order. All
# others must be forbidden.
CONFINED = {
    "latest": {}, "chart": {"filter": "news/#"}, "keys": {"kind": "queue"},
    "clients": {}, "client": {"id": "away"}, "queue": {"id": "away"}, "trace": {},
    "route": {"topic": "news/a"}, "retained": {}, "messages": {"filter": "#"}, "queues": {},
    "peek": {"name": "jobs"}, "users": {}, "bans": {}, "tenants": {}, "limits": {},
    "streams": {}, "history": {"filter": "news/#"}, "stream-add": {"name": "new", "filter": "x"},
    "stream-set": {"name": "jobs", "max_age_s": "3600"}, "stream-purge": {"name": "jobs"},
    "stream-delete": {"name": "jobs"},
    "busiest": {"last": "1h"}, "topics": {}, "problems": {}, "explain": {}, "meters": {},
    "denials": {}, "usage": {}, "may": {"name": "bob", "action": "publish", "topic": "a"},
    "send": {"client": "away", "topic": "news/a", "id": "a"}, "receipt": {"client": "away"},
    "cancel": {"client": "away", "id": "a"},
    "send-many": {"prefix": "a", "topic": "news/a", "id": "b"}, "receipts": {"id": "b"},
    "cancel-all": {"id": "b"},
    "publish": {"topic": "news/a", "payload": "x", "retain": True},
    "publish-batch": {"messages": [{"topic": "news/b", "retain": True, "payload": "x"}]},
    "subscribe": {"id": "away", "filter": "more"},
    "unsubscribe": {"id": "away", "filter": "news/#"},
    "declare": {"name": "jobs", "max_age_s": 3600, "dead_letters": "mine"},
    "queue-set": {"name": "jobs", "prefetch": 5},
    "drop": {"name": "jobs", "number": 1}, "reject": {"name": "jobs", "number": 2},
    "retry": {"name": "mine", "number": 1}, "requeue": {"name": "jobs"},
    "purge": {"name": "jobs"}, "undeclare": {"name": "jobs"},
    "disconnect": {"id": "here"}, "end": {"id": "away"}, "kick": {"kind": "user", "name": "bob"},
    "end-sessions": {"offline": "0s"}, "clear": {"filter": "#"},
    "ban": {"kind": "user", "name": "bob"}, "unban": {"kind": "user", "name": "banned"},
    "user-add": {"name": "new"}, "user-change": {"name": "bob", "client_id": "x"},
    "user-disable": {"name": "bob"}, "user-enable": {"name": "locked"},
    "user-adopt": {"name": "bob"}, "user-disown": {"name": "b", "prefix": True},
    "user-import": {"lines": "imported", "generate": True}, "user-delete": {"name": "bob"},
    "erase": {"clients": ["away"], "filters": ["#"]},
}


def populate(site, tenant, mark, exists=False):
    """All tenants have the same names, and some with their `mark`. Returns a connected client."""
    if tenant != "default" and not exists:
        site.ctl("tenant", "add", tenant)
    login = {"user_name": f"{tenant}/bob", "password": site.add("user", f"{tenant}/bob")}
    for name in ("locked", mark):
        site.add("user", f"{tenant}/{name}")
    site.ctl("user", "disable", f"{tenant}/locked")
    site.ctl("ban", "user", f"{tenant}/banned", "--reason", mark)
    site.ctl("limit", tenant, "TotalConnections", "50")
    for name in ("jobs", mark):
        site.ctl("declare", name, "news/#", "--tenant", tenant)
        site.ctl("stream", "add", name, "news/#", "--tenant", tenant)
    for name in ("away", mark):
        away = site.node.client(name, properties=prop(0x11, 3600), **login)
        away.subscribe(("news/#", 1), (mark, 1))
        leave(away)
    here = site.node.client("here", **login)
    here.exchange(publish("news/a", mark.encode(), 1, 1, retain=True), puback(1))
    here.exchange(subscribe(1, f"$queue/no-{mark}"), suback(1, 0x8F))
    return here


def state_of(site, tenant):
    def rows(operation, field, **parameters):
        return [{key: value for key, value in row.items()
                 if key not in ("silent_ms", "oldest_age_s", "node", "used", "counted", "since_ms",
                                "used_ms")}
                for row in site.ask(operation, **parameters)[field]]
    return [*(rows(name, name, tenant=tenant) for name in ("clients", "queues", "limits")),
            [(one["name"], one["messages"], one["max_age_s"])
             for one in rows("streams", "streams", tenant=tenant)],
            rows("retained", "messages", tenant=tenant),
            rows("client", "subscriptions", tenant=tenant, id="away"),
            rows("users", "users", prefix=f"{tenant}/"),
            [ban for ban in rows("bans", "bans") if ban["tenant"] != "shop"],
            *(rows(name, name) for name in ("roles", "tenants", "tokens"))]


def attempt(site, method, name, token, parameters):
    """Status and text. A stream has no text."""
    if name == "messages":
        more = dict(parameters)
        stream = Stream(site.api, more.pop("filter"), token, **more)
        stream.close()
        return stream.status, ""
    status, answer = site.api.answer(method, name, token, **parameters)
    check(PRIVATE not in json.dumps(answer), f"{name} {parameters}: {answer}")
    return status, json.dumps(answer)
