"""Taking away never gives (P11), for logins by JSON Web Token and over TLS, and the log lines of
denials. The rules themselves are in tests/scripts/access: taking_away.txt and roles.txt.
Commands go to the first node, and clients to the last."""
import time

from tests.wire.auth.fleet import Fleet
from tests.wire.auth.guarded import subscribes, user
from tests.wire.harness import main, on_one_and_three, slow
from tests.wire.messages import leave, quiet
from tools.testbed import equal, until
from tools.testbed.packets import NOT_AUTHORIZED, puback, publish


def may_publish(client, *topics):
    return [client.ask(publish(one, "x", 1, 1)).data != puback(1, NOT_AUTHORIZED) for one in topics]


def a_user_that_leaves_the_files_stays_out(fleet):
    fleet.set_auth("")
    equal([fleet.reason("kim"), fleet.reason("ann")], [NOT_AUTHORIZED, 0])
    fleet.node.wait_for_log("so default/kim is refused")


def a_deleted_user_stays_out(fleet):
    fleet.add("joe", "allow all own/#")
    watcher = fleet.node.subscriber("#", **fleet.login("watcher"))
    will = ("own/will", b"gone", 0, False, b"")
    clients = [fleet.certified("joe"), fleet.node.client(**fleet.login("joe")),
               fleet.node.client(will=will, **fleet.login("joe", acl={"all": ["#"]}))]
    fleet.ctl("user delete joe")
    for client in clients:
        client.expect_end(NOT_AUTHORIZED)
    fleet.certified("joe", NOT_AUTHORIZED)
    equal(fleet.reason("joe"), NOT_AUTHORIZED)
    quiet(watcher)  # no will
    leave(watcher)
    fleet.ctl("user delete joe --forget")
    equal(fleet.reason("joe"), 0)


def a_deleted_tenant_stays_out(fleet):
    for words in ("add", "disable", "delete"):
        fleet.ctl(f"tenant {words} shop --yes")
    equal(fleet.reason("bob", tenant="shop"), NOT_AUTHORIZED)
    fleet.ctl("tenant add shop")
    equal(fleet.reason("bob", tenant="shop"), NOT_AUTHORIZED, "a token of unknown age")
    bob = fleet.node.client(**fleet.login("bob", tenant="shop", iat=time.time()))
    fleet.ctl("tenant delete shop --yes")
    bob.expect_end(NOT_AUTHORIZED)


def denials_are_logged(fleet):
    fleet.add("bob", "deny publish secret/#", "allow all own/#")
    noisy, bob = (fleet.node.client(name, 4, **fleet.login("bob")) for name in ("noisy", "b"))
    noisy.send(*[publish(f"flood/{number}", version=4) for number in range(3000)])
    quiet(noisy)
    bob.send(*[publish("secret/a", version=4)] * 170)
    subscribes(bob, "other", 0x80)
    fleet.node.wait_for_log("SUB_ACTION_DISALLOW.*client_id=b .*other.*no rule in the role bob")
    equal(len(fleet.node.logged("client_id=b .*secret/a.*role bob: deny publish secret/#")), 1)
    equal(len(fleet.node.logged("flood/")), 8)


def the_last_role_leaves_no_rights(fleet):
    fleet.add("eve", "allow all own/#")
    fleet.ctl("user change eve --roles -")
    eve = fleet.node.client(**fleet.login("eve"))
    equal(may_publish(eve, "own/a", "a"), [False, False])
    subscribes(eve, "#", NOT_AUTHORIZED)


def the_role_of_tokens_goes_before_the_default_role(fleet):
    other = fleet.node.client(**fleet.login("other"))
    for auth, wanted in (("", False), ('token_role = "all"', True)):
        fleet.set_auth(f'default_role = "none"\n{auth}')
        equal(may_publish(other, "a"), [wanted])
    until(lambda: "role_mistake" not in fleet.ctl("status"), "no warning", 60)


@slow
@on_one_and_three
def test_a_valid_token_does_not_bring_back_what_was_taken_away(count):
    """The parts share one start of the nodes. Each has names of its own."""
    with Fleet(count, user("kim", rules='publish = ["own/#"]') + user("ann")) as fleet:
        a_user_that_leaves_the_files_stays_out(fleet)
        a_deleted_user_stays_out(fleet)
        a_deleted_tenant_stays_out(fleet)
        denials_are_logged(fleet)
        the_last_role_leaves_no_rights(fleet)
        the_role_of_tokens_goes_before_the_default_role(fleet)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
