"""A tenant or user whose name was used before gets nothing of its predecessor. The rules for a
node that misses the deletion are in tests/scripts/operators/reused_names.txt."""
import json
import pathlib
import re
import time

from tests.wire.admin.api_site import Site
from tests.wire.admin.neighbours import CONFINED, PRIVATE, attempt, populate
from tests.wire.admin.persons import ISSUER, claims
from tests.wire.admin.served import Stream, operations
from tests.wire.auth.fleet import Fleet
from tests.wire.auth.service import Service
from tests.wire.auth.stored_users import reason
from tests.wire.auth.tokens import SECRET, token
from tests.wire.harness import OWN, folder, main, on_one_and_three, slow
from tests.wire.listeners.transports import TLS, TlsClient
from tests.wire.messages import leave
from tools.testbed import check, equal, run, until
from tools.testbed.packets import NOT_AUTHORIZED, prop, publish

TENANTS = USED, FRESH = "twice", "fresh"
# These count or sample the traffic of the last seconds, so they are compared before there is any.
SAMPLED = {"meters", "usage", "busiest", "topics", "latest", "problems", "limits", "trace"}


def operator_of(site, tenant):
    return site.add("token", tenant, "--role", "operate", "--tenant", tenant)


def use_everything(site, tenant):
    """Leaves PRIVATE in all that a node remembers. Returns the tenant's token."""
    here = populate(site, tenant, PRIVATE)
    own = operator_of(site, tenant)

    def call(method, name, **parameters):
        status, answer = site.api.answer(method, name, own, **parameters)
        equal(status, 200, f"{name}: {answer}")
        return answer
    call("GET", "trace")
    site.ctl("role", "set", "mute", "deny all #")
    site.ctl("limit", tenant, "presence", "state")
    site.ctl("mute", "limit_reached", "--tenant", tenant, PRIVATE)
    login = {"user_name": f"{tenant}/{PRIVATE}-2",
             "password": site.add("user", f"{tenant}/{PRIVATE}-2", "--roles", "mute")}
    denied = site.node.client(f"{PRIVATE}-2", **login)
    until(lambda: denied.ask(publish(PRIVATE, b"x", 1, 1)) and call("GET", "problems")["problems"],
          "a problem")
    check(reason(site.node, login["user_name"], "wrong", "away"), "a refusal in a story")
    login = {"user_name": f"{tenant}/imported", "password": site.add("user", f"{tenant}/imported")}
    site.node.client("will", will=(PRIVATE, PRIVATE.encode(), 1, True, b""), **login)
    leave(site.node.client("brief", properties=prop(0x11, 1), **login))
    for topic in (f"news/{PRIVATE}", f"$delayed/3600/news/{PRIVATE}"):
        equal(here.ask(publish(topic, json.dumps({PRIVATE: 1}), 1, 1)).type, 4)
    call("POST", "send", client="away", topic=PRIVATE, id="a", payload=PRIVATE)
    call("POST", "send-many", prefix="a", topic=PRIVATE, id="b")
    until(lambda: counters_of(site, login)["clients/expired"] == b"1", "the values of $SYS")
    call("GET", "trace")
    equal(here.ask(publish(PRIVATE, b"x", 1, 1)).type, 4)
    return own


def counters_of(site, login):
    """Those values of $SYS to which their reader adds nothing."""
    names = ("clients/expired", "publish/messages/received", "publish/messages/dropped")
    reader = site.node.subscriber(*(f"$SYS/broker/{name}" for name in names), **login)
    found = {}
    while len(found) < len(names):
        one = reader.next()
        found[one.topic.removeprefix("$SYS/broker/")] = one.payload
    reader.close()
    return found


def delete(site, tenant, *options):
    for user in site.ask("users", prefix=f"{tenant}/")["users"]:
        site.ctl("user", "delete", user["name"], "--yes")
    site.ctl("tenant", "delete", tenant, "--yes", *options)


def plain(text, tenant):
    """Without the tenant's name, and without what differs between any two calls."""
    varying = r"\w*_ms|\w*age_s|rewrite_in_s|secret|next|last|port|address|loop|time"
    offsets = r"\w*offset|appended"  # they go on in a stream of the same name (gap 119)
    text = re.sub(rf'"({varying}|{offsets})": ("[^"]*"|\d+)', "", text.replace(tenant, "TENANT"))
    return re.sub(r"\d{4}-\d\d-\d\d[ T][\d:.]+|auto-[\w-]+|[\da-f]{8}-[\da-f-]{27}", "", text)


def differences(site, tokens, requests):
    found = []
    for name, method, parameters in requests:
        used, fresh = (plain(str(attempt(site, method, name, tokens[one], parameters)), one)
                       for one in TENANTS)
        if used != fresh:
            found.append(f"{name} {parameters}:\n  {used}\n  {fresh}")
    return found


@slow
@OWN
def test_every_answer_equals_that_of_a_tenant_with_a_fresh_name():
    for count, options in ((1, ()), (1, ("--forget",)), (3, ())):
        with Site(count, 'sys_interval_s = 1\n[auth]\ndefault_role = "all"\n') as site:
            old = use_everything(site, USED)
            delete(site, USED, *options)
            for tenant in TENANTS:
                site.ctl("tenant", "add", tenant)
            tokens = {tenant: operator_of(site, tenant) for tenant in TENANTS}
            equal(site.api.call("GET", "clients", old)[0], 401)
            until(lambda: not site.ask("usage", tenant=USED)["tenants"], "the next round of stats")
            every = {name: (name, method, CONFINED.get(name, sample))
                     for name, method, sample in operations(site.api.document())}
            questions = [one for one in every.values() if one[1] == "GET"] + [
                ("users", "GET", {"deleted": "true"}), ("clients", "GET", {"offline": "true"}),
                ("may", "GET", {"name": "locked", "action": "publish", "topic": "a"})]
            questions.sort(key=lambda one: one[0] == "messages")  # its client counts in `meters`
            equal("\n".join(differences(site, tokens, questions)), "", "before any use")
            equal(*(counters_of(site, {"user_name": f"{one}/sys",
                                       "password": site.add("user", f"{one}/sys")})
                    for one in TENANTS), "$SYS")
            check("no such mute" in site.ctl("unmute", "limit_reached", fails=True), "its mute")
            commands = [("user-import", "POST", {"lines": '{"name": "locked"}'}),
                        ("user-delete", "POST", {"name": "locked", "forget": True})]
            equal("\n".join(differences(site, tokens, commands)), "", "the name of an old user")
            for tenant in TENANTS:
                populate(site, tenant, "mine", exists=True)
            later = [every[name] for name in CONFINED if name not in SAMPLED]
            equal("\n".join(differences(site, tokens, later)), "", "in use")
            for name in SAMPLED:  # this looks for the marker
                attempt(site, "GET", name, tokens[USED], CONFINED[name])


@OWN
def test_the_signed_token_of_an_earlier_operator_is_refused():
    with folder() as place:
        key = pathlib.Path(place, "key")
        key.write_text(SECRET, encoding="ascii")
        with Site(1, ISSUER + f'login_key_file = "{key}"\n') as site:
            def signed(**more):
                return token(**claims(**{"tenant": USED, "iat": int(time.time()), **more}))

            def status(one):
                return site.api.call("GET", "retained", one)[0]
            site.ctl("tenant", "add", USED)
            for options in ((), ("--forget",)):
                used, unused = signed(), signed(sub="unused")
                watch = Stream(site.api, "#", used)
                equal((watch.status, status(used)), (200, 200))
                site.ctl("tenant", "delete", USED, "--yes", *options)
                site.ctl("tenant", "add", USED)
                site.ctl("publish", "a", PRIVATE, "--retain", "--tenant", USED)
                equal([status(one) for one in (used, unused, signed(iat="absent"), signed(),
                                               signed(iat="absent", tenant="absent"))],
                      [401, 401, 401, 200, 200])
                check(PRIVATE.encode() not in watch.answer.read(), "the open stream")


@slow
@on_one_and_three
def test_what_was_signed_for_an_earlier_tenant_or_user_admits_no_device(count):
    with Fleet(count, "") as fleet:
        def papers(tenant, user):
            return (token(sub=user, tenant=tenant, iat=int(time.time())),
                    token(sub=user, tenant=tenant), fleet.authority.sign(f"{tenant}\\/{user}",
                                                                         file=str(time.time())))

        def admitted(dated, undated, certificate):
            link = TlsClient(fleet.node.ports[TLS], fleet.authority, own=certificate)
            fleet.node.clients.append(link)
            return [one != NOT_AUTHORIZED for one in (
                reason(fleet.node, "", dated), reason(fleet.node, "", undated), link.login(""))]
        for noun, name, tenant, forgotten in (("tenant", USED, USED, [False, True, True]),
                                              ("user", "default/joe", "default", [True] * 3)):
            fleet.ctl(f"{noun} add {name}")
            old = papers(tenant, "joe")
            equal(admitted(*old), [True] * 3, noun)
            fleet.ctl(f"{noun} delete {name} --yes")
            fleet.ctl(f"{noun} add {name}")
            equal(admitted(*old), [False] * 3, f"the earlier {noun}")
            until(lambda one=tenant: admitted(*papers(one, "joe")) == [True, False, True],
                  "new ones, from the second after the deletion")
            fleet.ctl(f"{noun} delete {name} --forget --yes")
            equal(admitted(*old), forgotten, f"the forgotten {noun}")


@OWN
def test_skald_cert_makes_a_certificate_that_a_used_name_accepts_at_once():
    with Fleet(1, "") as fleet:
        place = pathlib.Path(fleet.folder.name, "made", "clients")

        def make(user):
            equal(run("cert", "--dir", str(place.parent), "--device", user)[0], 0)
            return tuple(str(place / f"{user}.{ending}".replace("/", "_"))
                         for ending in ("pem", "key"))

        def login(certificate):
            link = TlsClient(fleet.node.ports[TLS], fleet.authority, own=certificate)
            fleet.node.clients.append(link)
            return link.login("")
        old = make(f"{USED}/old")
        with open(fleet.authority.file, "ab") as trusted:
            trusted.write((place / "authority.pem").read_bytes())
        fleet.ctl("reload")
        for noun, name, user in (("user", "joe", "joe"), ("tenant", USED, f"{USED}/new")):
            check("stay refused" not in fleet.ctl(f"{noun} add {name}"), "a fresh name")
            fleet.ctl(f"{noun} delete {name} --yes")
            check("stay refused" in fleet.ctl(f"{noun} add {name}"), f"the warning of {noun} add")
            equal(login(make(user)), 0, noun)
        equal(login(old), NOT_AUTHORIZED)
        fleet.node.wait_for_log("the tenant was deleted and added again")


@OWN
def test_a_cached_answer_of_the_login_service_ends_with_its_tenant():
    with Service(None) as service:
        service.answers["/login"] = lambda _: {"result": "allow", "client_attrs": {"tenant": USED}}
        with Site(1, f'[auth]\nhttp_url = "{service.url}/login"\nhttp_remember_s = 3600\n') as site:
            site.ctl("tenant", "add", USED)
            equal(reason(site.node, "joe", "x", "till"), 0)
            service.answers["/login"] = lambda _: {"result": "deny"}
            equal(reason(site.node, "joe", "x", "till"), 0, "from the cache")
            site.ctl("tenant", "delete", USED, "--yes")
            site.ctl("tenant", "add", USED)
            check(reason(site.node, "joe", "x", "till"), "the service is asked again")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
