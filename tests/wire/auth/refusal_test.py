"""Clients that are not let in. A trouble that passes by itself is never told, because stock clients
take every CONNACK error for final; limits of the node, which stay, are told."""
import select
import sys

from tests.wire.auth.guarded import Guarded, passwd, user
from tests.wire.clients.stock import Subscriber
from tests.wire.harness import OWN, main, slow
from tools.testbed import check, equal
from tools.testbed.packets import BAD_PASSWORD, QUOTA, connect, prop
from tools.testbed.packets import user as user_property


# -- what passes by itself

@OWN
def test_mosquitto_sub_comes_in_beside_a_neighbour_who_guesses():
    """Its address is refused unheard for a second. Any code would end the program."""
    for version in ("mqttv311", "mqttv5"):
        with Guarded("[auth]\nmax_failures_address = 4\n" + user("bob")) as broker:
            for number in range(4):
                broker.refused(BAD_PASSWORD, "mallory", f"wrong{number}")
            with Subscriber(broker, "-V", version, "-u", "bob", "-P", "sesame", "-t", "t") as one:
                equal(one.subscribed().grants, ["0"])


@slow
@OWN
def test_many_with_passwords_of_their_own_and_a_short_timeout():
    """60 comparisons take 2 s and more: whoever waits for them is let in, or closed and let in when
    it comes back. Nobody is told off."""
    names = [f"u{number}" for number in range(60)]
    config = "[mqtt]\nconnect_timeout_ms = 500\n[auth]\nhash_threads = 1\n"
    code, out, _ = passwd("u", password="sesame")
    equal(code, 0)
    with Guarded(config + "".join(out.replace('"u"', f'"{name}"') for name in names)) as broker:
        rounds = 0
        while names:
            clients = [broker.knock(name, client=name) for name in names]
            answers = [client.receive(30) for client in clients]
            for answer in answers:
                check(answer is None or answer[3] == 0, f"{answer} tells a client off")
            names = [name for name, answer in zip(names, answers) if answer is None]
            rounds += 1
            check(rounds < 10, f"{len(names)} are still out")


@slow
@OWN
def test_a_client_that_has_waited_in_vain_for_a_place_is_logged():
    """tests/scripts/access/tenant_limits.txt has the wait itself."""
    with Guarded(user("red/u") + "[tenant.red]\nTotalConnections = 1\n") as broker:
        broker.user("red/u", "first")
        broker.knock("red/u", client="next").expect_end()
        broker.wait_for_log("OUT_OF_TENANT_RESOURCE.*next.*connections")
        broker.wait_for_log("Client next .* disconnected: quota exceeded. .too many connections")


@slow
@OWN
def test_clients_that_wait_while_the_node_stops_are_not_told():
    """A code would end mosquitto_sub and MQTT.js; the next node would not see them again."""
    code, out, _ = passwd("bob", "--memory", "16384", "--passes", "60", password="sesame")
    equal(code, 0)
    config = "[mqtt]\nconnect_timeout_ms = 60000\n[auth]\nhash_threads = 1\nremember_logins_s = 0\n"
    with Guarded(config + out) as broker:
        clients = [broker.knock("bob", version=version, client=f"c{number}")
                   for number, version in enumerate((3, 4, 5) * 5)]
        # They arrive through two loops, so any of them may be verified first.
        answered, _, _ = select.select([client.socket for client in clients], [], [], 60)
        clients.sort(key=lambda client: client.socket not in answered)
        equal(clients[0].next().reason, 0, "the first of them is in")
        broker.process.terminate()
        answers = [client.receive() for client in clients[1:]]
        for answer in answers:
            check(answer is None or answer[3] == 0, f"{answer} tells them off")
        check(None in answers, "all were in before the node stopped")


# -- what does not

def test_a_connect_above_the_limits_of_the_node_is_told(broker):
    """0x97 and 0x95 for v5; 3.x has no code for it. The next try would not be another one."""
    cases = [(connect("a", 5, properties=user_property("", "") * 1025), 5, QUOTA),
             (connect("a", 5, will=("t", "", 0, False, user_property("", "") * 1025)), 5, QUOTA),
             (connect("a", 5, user_name="x" * 60_000, password="y" * 60_000,
                      will=("t", "z" * 60_000, 0, False, prop(0x09, "c" * 60_000)),
                      properties=user_property("k" * 30_000, "v" * 30_000)), 5, 0x95)]
    for packet, version, reason in cases:
        client = broker.socket(version)
        client.send(packet)
        client.expect_end(reason)
    for version, reason in ((5, 0x95), (4, None), (3, None)):
        head = connect("a", version)[2:]
        client = broker.socket(version)
        client.send(b"\x10\x80\x80\x80\x08")  # 16 MB and more are to come, in pieces
        client.send(head)
        client.expect_end(reason)


if __name__ == "__main__":
    sys.exit(main(globals()))
