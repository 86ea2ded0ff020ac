"""What a tenant has the broker add to messages: their publisher, and the time."""
import sys
import time

from tests.wire.admin.monitored import hashed
from tests.wire.harness import OWN, main
from tests.wire.nodes import node1
from tools.testbed import check, equal
from tools.testbed.packets import prop, publish, user


@OWN
def test_the_publisher_is_named_and_cannot_be_forged():
    with node1('[mqtt]\nallow_anonymous = true\n[tenant.default]\npublisher_properties = true\n'
               f'[[user]]\nname = "ann"\npassword = "{hashed()}"\n') as broker:
        def expect(*wanted):
            got = reader.next()
            pairs = [(name.decode(), value.decode()) for name, value in got.properties[0x26]]
            [stamp] = [value for name, value in pairs if name == "$timestamp"]
            check(abs(int(stamp) / 1000 - time.time()) < 600, stamp)
            equal(tuple(one for one in pairs if one[0] != "$timestamp"), wanted)
            return got
        reader = broker.subscriber("a")
        broker.client("old", 4, user_name="ann", password="sesame").send(publish("a", version=4))
        expect(("$clientid", "old"), ("$client_username", "ann"))
        forged = (user("$clientid", "x") + user("k", "v") + prop(0x03, "$clientid")
                  + user("$client_username", "ann") + user("$timestamp", "1"))
        guest = broker.client("guest", will=("a", "gone", 1, False, forged))
        guest.send(publish("a", "1", properties=forged),
                   publish("a", "2", retain=True, properties=forged))
        guest.close()
        for payload in (b"1", b"2", b"gone"):
            got = expect(("k", "v"), ("$clientid", "guest"))
            equal((got.payload, got.properties[0x03]), (payload, b"$clientid"))


if __name__ == "__main__":
    sys.exit(main(globals()))
