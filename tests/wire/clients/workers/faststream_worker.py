"""FastStream as a worker (docs/reference/clients.md#workers). Arguments: port, keep-alive."""
import asyncio
import sys

from faststream import AckPolicy, FastStream
from faststream.mqtt import MQTTBroker, QoS

from tests.wire.clients.workers.handler import handle

broker = MQTTBroker(f"mqtt://127.0.0.1:{sys.argv[1]}", keepalive=int(sys.argv[2]), logger=None)


@broker.subscriber("jobs/#", shared="jobs", qos=QoS.AT_LEAST_ONCE,
                   ack_policy=AckPolicy.NACK_ON_ERROR)
def work(job: str):
    handle(job)


asyncio.run(FastStream(broker).run())
