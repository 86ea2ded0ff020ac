"""Who is let in and what they may do: passwords, permissions, tenants, reload. These are the
attacks, and the cases that need the log or a socket. The rules are in tests/scripts/access."""
import os
import re
import signal
import socket
import time

from tests.wire.auth.guarded import RULES, SEVEN, Guarded, gets, sends, subscribes, user
from tests.wire.harness import OWN, folder, main
from tests.wire.messages import quiet
from tools.testbed import check, equal, until
from tools.testbed.packets import (BAD_PASSWORD, NOT_AUTHORIZED, QUOTA, connect, prop, publish,
                                   unsuback, unsubscribe)


# -- who is let in

@OWN
def test_passwords_are_checked_and_never_logged():
    with Guarded(user("bob"), passwords=f"kim:{SEVEN}\n") as broker:
        broker.wait_for_log("only clients on this machine can connect")
        for version, bad, anonymous in ((5, BAD_PASSWORD, NOT_AUTHORIZED), (4, 4, 5), (3, 4, 5)):
            for name in ("bob", "kim"):
                quiet(broker.user(name, name, version))
                broker.refused(bad, name, "Sesame", version, "b")
            broker.refused(bad, "nobody", "sesame", version, "b")
            broker.refused(anonymous, None, "", version, "b")
        check(not broker.logged("sesam|Sesame|argon2"), "no secret in the log")


# -- what they may do

ACL = """topic read news/#

user bob
topic readwrite bob/#
topic deny bob/private/#

pattern write dev/%c/up
pattern read dev/%c/down
pattern readwrite u/%u/#
"""


@OWN
def test_a_user_that_only_the_acl_file_has_is_warned_of():
    """`user home/bob` is bob, whose table has the tenant apart."""
    acl = ("user home/bob\ntopic deny safe/#\nuser default/kim\ntopic deny safe/#\n"
           "user gone\ntopic deny safe/#\npattern readwrite #\n")
    table = user("bob").rstrip() + '\ntenant = "home"\n'
    with Guarded(table, passwords=f"kim:{SEVEN}\n", acl=acl) as broker:
        equal(len(broker.logged("acl:5: there is no user gone")), 1, "a warning")
        broker.reload(table, passwords=f"kim:{SEVEN}\n", acl=acl)
        equal(len(broker.logged("warn.*acl:\\d: ")), 2, "warnings")


@OWN
def test_a_client_cannot_accuse_others_in_the_log():
    """Patterns as fail2ban has them find the address that a client has, not one that it names."""
    with Guarded(user("bob")) as broker:
        names = ("x [203.0.113.9:1] disconnected: not authorised.",
                 "x\u00a0[203.0.113.9:1]\u2003disconnected:\u3000not\u00a0authorised.",
                 "New connection from 203.0.113.9:1 on port 1883.",
                 "y (203.0.113.9) from 203.0.113.9:1 as z")
        for name in names:
            broker.user("bob", name).close()
            broker.refused(BAD_PASSWORD, name, client=name)
        until(lambda: len(broker.logged("203.0.113.9.*disconnected: ")) >= len(names), "ends")
        for pattern in (r"[Cc]lient .*\s\[(\S+):\d+\]\s*disconnected", r"from\s+(\S+):\d+",
                        r"[\s\[(<]((?:\d+\.){3}\d+)"):
            found = {address for line in broker.log for address in re.findall(pattern, line)}
            equal(found - {"127.0.0.1"}, set(), f"who is found by {pattern}")


@OWN
def test_an_empty_acl_file_allows_nothing():
    with Guarded("[mqtt]\nallow_anonymous = true\n", passwords=f"bob:{SEVEN}\n",
                 acl="# nothing\n") as broker:
        for one in (broker.login(client="guest"), broker.user("bob")):
            sends(one, "a", NOT_AUTHORIZED)
            subscribes(one, "a", NOT_AUTHORIZED)
            subscribes(one, "#", NOT_AUTHORIZED)


@OWN
def test_names_do_not_widen_permissions():
    rules = 'publish = ["dev/%c/#", "%c/#", "%u/x"]\nsubscribe = ["dev/%c/#", "%c/#"]\n'
    names = ("u+", "#", "+", "a/b", "$SYS", "%c")
    config = user("bob", rules=rules) + "".join(user("t/" + name, rules=rules) for name in names)
    with Guarded(config) as broker:
        victim = broker.user("bob", "victim")
        subscribes(victim, "dev/victim/#", 0)
        sends(victim, "dev/victim/a", 0)
        gets(victim, "dev/victim/a")
        for client in ("#", "+", "victim/#", "+/#", "vic+", "$SYS", "victim/a", "/", "%c", "%u"):
            one = broker.user("bob", client)
            for topic in ("dev/victim/a", "dev/victim", "dev/x/a", "$SYS/a",
                          "victim/a", "dev//a"):
                sends(one, topic, NOT_AUTHORIZED)
            for topic in ("dev/+/#", "dev/#", "#", "+/#", "dev/victim/#", "$SYS/#", "victim/#"):
                subscribes(one, topic, NOT_AUTHORIZED)
        for number, name in enumerate(names):
            one = broker.user("t/" + name, f"c{number}")  # a client id belongs to one user
            broker.refused(NOT_AUTHORIZED, "t/" + names[number - 1], client=f"c{number}")
            sends(one, f"c{number}/../x", 0x10)  # its own
            for topic in ("bob/x", "a/b/x", "x", "u/x"):
                sends(one, topic, NOT_AUTHORIZED)
        quiet(victim)


# -- reload

@OWN
def test_a_reload_takes_rights_away_at_once():
    with Guarded(user("bob", rules=RULES) + user("all") + user("gone")) as broker:
        bob = broker.user("bob", "bob", will=("home/will", b"w", 0, False, b""))
        subscribes(bob, "home/#", 0)
        everything = broker.user("all", "all")
        subscribes(everything, "#", 0)
        gone = broker.user("gone", "gone")
        narrow = 'publish = ["news/#"]\nsubscribe = ["news/#"]\n'
        broker.reload(user("bob", rules=narrow) + user("all"))
        gone.expect_end(NOT_AUTHORIZED)
        broker.refused(BAD_PASSWORD, "gone")
        sends(bob, "home/x", NOT_AUTHORIZED)
        sends(bob, "news/x", 0)
        gets(everything, "news/x")
        sends(everything, "home/x", 0)  # to itself; bob's subscription is still there
        gets(everything, "home/x")
        quiet(bob)
        bob.reset()  # its will may not go out any more
        until(lambda: broker.logged("Client bob .* disconnected"), "the end of bob")
        quiet(everything)
        broker.reload(user("bob", "changed") + user("all"))
        broker.refused(BAD_PASSWORD, "bob", "sesame")
        quiet(broker.login("bob", "changed"))


@OWN
def test_a_broken_reload_changes_nothing():
    good = user("bob", rules=RULES)
    with Guarded(good, acl=ACL) as broker:
        bob = broker.user("bob", "bob")
        cases = [(good + user("bob"), ACL, "this user name is already used at"),
                 (good + "[[user]]\nname = 'x'\npassword = 'plain-secret'\n", ACL, "password hash"),
                 (good + "[tenant.a]\nMaximumQoS = 9\n", ACL, "MaximumQoS"),
                 (good + "[mqtt]\nmax_inflight = 1\n", ACL, "max_inflight"),
                 (good + "[[user\n", ACL, "node.toml:"),
                 (good + "[auth]\npassword = 'plain-secret'\n", ACL, "unknown key password"),
                 ("", "user x\ntopic sing a\n", "acl:2: access"),
                 (good + "[[user]]\nname = 'y'\npassword = '" + SEVEN + "'\npublish = ['a#']\n",
                  ACL, "publish a#")]
        for config, acl, words in cases:
            broker.reload(config, "old configuration is kept: .*" + words, acl=acl)
            sends(bob, "home/x", 0x10)
            quiet(broker.user("bob", "again"))
        os.unlink(broker.path("acl"))
        broker.hang_up("is kept")
        sends(bob, "home/x", 0x10)
        check(not broker.logged("plain-secret"), "no secret in the log")


@OWN
def test_the_log_level_is_reloaded():
    with Guarded(user("bob")) as broker:
        broker.write(user("bob") + '[log]\nlevel = "error"\n')
        # The environment of the harness sets the level and wins.
        broker.process.send_signal(signal.SIGHUP)
        broker.wait_for_log("reload: 1 users")
        quiet(broker.user("bob"))


# -- tenants

@OWN
def test_tenants_never_meet():
    config = "".join(user(f"{tenant}/bob") for tenant in ("red", "blue"))
    for loops in (1, 2):
        with Guarded(config, loops) as broker:
            def pair(client):
                return [broker.user(f"{t}/bob", client) for t in ("red", "blue")]
            red, blue = pair("same")
            quiet(red)  # not taken over
            for one in (red, blue):
                subscribes(one, "#", 0)
            members = pair("member")
            for one in members:
                subscribes(one, "$share/g/jobs/+", 0)
            writers = pair("writer")
            for number in range(20):
                sends(writers[0], f"t/{number}", 0, b"RED")
                sends(writers[1], f"t/{number}", 0, b"BLUE")
                sends(writers[0], f"jobs/{number}", 0, b"RED")
            sends(writers[0], "kept", 0, b"RED", retain=True)
            sends(writers[1], "kept", 0, b"BLUE", retain=True)
            for one, colour, count in ((red, b"RED", 41), (blue, b"BLUE", 21),
                                       (members[0], b"RED", 20), (members[1], b"BLUE", 0)):
                for _ in range(count):
                    equal(one.next().payload, colour)
                quiet(one)
            late = pair("late")
            for one, colour in zip(late, (b"RED", b"BLUE")):
                subscribes(one, "kept", 0)
                equal(one.next().payload, colour)
            sends(writers[0], "kept", 0, b"", retain=True)  # cleared for one tenant only
            for one in (late[0], red):
                equal(one.next().payload, b"")
            again = broker.user("blue/bob", "again")
            subscribes(again, "kept", 0)
            equal(again.next().payload, b"BLUE")
            red.exchange(unsubscribe(9, "#"), unsuback(9, 0))
            sends(writers[1], "t/x", 0, b"BLUE")
            equal(blue.next().topic, "t/x")


@OWN
def test_rates_of_a_tenant():
    config = user("red/bob") + user("slow/bob") + user("blue/bob") + """[tenant.red]
TotalInboundBytesPerSecond = 1000
TotalConnectPerSecond = 3
[tenant.slow]
MsgPubPerSec = 5
"""
    with Guarded(config) as broker:
        red, blue = broker.user("red/bob", "r"), broker.user("blue/bob", "b")
        for one in (red, blue):
            one.send(*(publish("t", b"x" * 100, 1, number) for number in range(1, 41)))
        reasons = [red.next().reason for _ in range(40)]
        check(8 <= reasons.count(0x10) <= 25, f"let through: {reasons.count(0x10)}")
        equal(set(reasons), {0x10, QUOTA})
        equal({blue.next().reason for _ in range(40)}, {0x10}, "the other tenant")
        started = time.monotonic()
        for number in range(12):  # those that are too many wait until it is their turn
            broker.user("red/bob", f"c{number}")
        check(time.monotonic() - started > 2, "12 clients at 3 a second")
        slow = broker.user("slow/bob", "s")
        started = time.monotonic()
        slow.send(*(publish("t", b"x", 1, number) for number in range(1, 11)))
        equal([slow.next().reason for _ in range(10)], [0x10] * 10)
        check(time.monotonic() - started > 0.8, "10 publishes at 5 a second")


@OWN
def test_settings_without_effect_are_told_at_the_start():
    with Guarded(user("bob") + '[tenant.acme]\nprofile = "bifromq"\n') as broker:
        broker.wait_for_log(r"\[tenant.acme\]: these settings have no effect.*ByPassPermCheckError")
        quiet(broker.user("bob"))


@OWN
def test_an_unrestricted_listener_beside_an_acl_file():
    with folder() as place:
        path = os.path.join(place, "free")
        listener = f'[[listener]]\nbind = "{path}"\nanonymous = "unrestricted"\n'
        config = "[mqtt]\nallow_anonymous = true\n" + listener
        with Guarded(config, acl="topic write up\n") as broker:
            until(lambda: os.path.exists(path), "the socket")
            guest = broker.user(None, "guest")

            def free(name, **options):
                one = broker.socket()
                one.socket.close()
                one.socket, one.early = socket.socket(socket.AF_UNIX), []
                one.socket.connect(path)
                equal(one.ask(connect(name, user_name="any", **options)).reason, 0, "CONNACK")
                return one

            persistent = {"clean": False, "properties": prop(0x11, 60)}
            away = free("away", **persistent).subscribe(("#", 1))
            away.close()
            sends(guest, "other", NOT_AUTHORIZED)
            broker.refused(NOT_AUTHORIZED, None, client="away", **persistent)
            sends(free("writer"), "other", 0)
            equal(free("away", **persistent).next().topic, "other", "a queued message")
            broker.reload('[[listener]]\nport = 0\nproxy = true\nanonymous = "unrestricted"\n',
                          "clients of other machines may do everything")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
