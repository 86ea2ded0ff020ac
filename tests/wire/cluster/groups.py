"""Members of a shared subscription that work together."""
import select

from tools.testbed import PATIENCE, check
from tools.testbed.packets import Packet, puback, pubcomp, pubrec


def work(clients, count):
    """Takes and acknowledges `count` messages: (the client, the number) of each."""
    done = []
    while len(done) < count:
        ready = [one for one in clients if one.data or one.readable(0)]
        if not ready:
            check(select.select([one.socket for one in clients], [], [], 3 * PATIENCE)[0],
                  f"only {len(done)} of {count} have come")
        for one in ready:
            got = Packet(one.receive(), 5)
            if got.type == 3:
                done.append((one, int(got.payload)))
            one.send((pubcomp if got.type == 6 else pubrec if got.qos == 2 else puback)(
                got.packet_id))
    return done


def numbers(done):
    return [number for _, number in done]
