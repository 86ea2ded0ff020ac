"""The HTTP API of a node: who may ask what, what it answers, what hostile peers can do to it.
https_test.py has the same over TLS."""
from tests.wire.admin.hostile_peers import REQUESTS, besiege
from tests.wire.admin.served import Served, Stream, operations, parameters_of, referred, send
from tests.wire.harness import MB, OWN, Bystander, main, measured, memory, slow
from tools.testbed import check, equal, until
from tools.testbed.packets import puback, publish

EVERYTHING = {"publish", "client", "clients", "queue", "route", "retained", "status"}


def fits(document, schema, value, where):
    """A check of the few words of JSON Schema that the document uses."""
    if "oneOf" in schema:  # the second answer is for a dry run
        schema = schema["oneOf"][{bool: 1, str: 2}.get(type(value), 0)]
    schema = referred(document, schema)
    check(value in schema.get("enum", [value]), f"{where}: {value!r} is not in its enum")
    if value is None:
        check(schema.get("nullable"), f"{where}: null")
        return
    kinds = {"object": dict, "array": list, "string": str, "boolean": bool, "integer": int}
    check(isinstance(value, kinds[schema["type"]]), f"{where}: {value!r} is no {schema['type']}")
    if schema["type"] == "object":
        equal(sorted(value), sorted(schema["properties"]), where)
        for name, member in value.items():
            fits(document, schema["properties"][name], member, f"{where}.{name}")
    for item in value if schema["type"] == "array" else ():
        fits(document, schema["items"], item, where + "[]")


@OWN
def test_each_operation_wants_a_token_of_its_role():
    with Served() as broker:
        document = broker.document()
        seen = set()
        equal(broker.command("stream-add", name="all", filter="#")[0], 200, "for history")
        for name, method, parameters in operations(document):
            seen.add(name)
            equal(broker.call(method, name, **parameters)[0], 401, f"{name} without a token")
            wrong = broker.call(method, name, "skald_" + "0" * 64, **parameters)
            equal((wrong[0], wrong[1]["error"]["code"]), (401, "unauthorized"), f"{name}, wrong")
            if name == "messages":
                continue  # a stream: see below
            for lower in (broker.reader_token, broker.watcher_token):
                status, answer = broker.call(method, name, lower, **parameters)
                read = 409 if name == "may-stop" else 200  # a node alone may not
                if name in ("history", "chart") and lower == broker.reader_token:
                    read = 403  # it shows payloads
                equal(status, read if method == "GET" or name == "diff" else 403,
                      f"{name}, a lower role: {answer}")
            status, answer = broker.call(method, name, broker.token, **parameters)
            check(status in (200, 409), f"{name} with the role operate: {status} {answer}")
            if status == 409:  # the node understands, and says why it does not do it
                check(answer["error"]["message"], name)
                continue
            about = document["paths"]["/api/" + name][method.lower()]
            fits(document, about["responses"]["200"]["content"]["application/json"]["schema"],
                 answer, name)
        check(seen >= EVERYTHING, f"operations: {seen}")


@OWN
def test_the_openapi_document_is_complete():
    """openapi_test.py has more, for which a generator of clients must be there."""
    with Served() as broker:
        document = broker.document()
        equal(document["openapi"][:2], "3.", "version")
        for name, record in document["components"]["schemas"].items():
            for key, field in record["properties"].items():
                check(field.get("description"), f"{name}::{key} needs a comment in its header")
        for name, method, required in operations(document):
            about = document["paths"]["/api/" + name][method.lower()]
            check(about["summary"] and {"name": about["tags"][0]} in document["tags"], name)
            for key, schema in parameters_of(document, name).items():
                check(schema.get("description"), f"{name}: {key} needs a line of help")
                if key in required and schema["type"] == "string":
                    check(schema.keys() & {"example", "enum"}, f'{name}: {key} needs "such as"')
                if key.split("_")[-1] in ("s", "ms", "bytes", "rate"):
                    equal(schema["type"], "integer", f"{name}: {key}")


@OWN
def test_a_command_and_a_question():
    """tests/scripts/api has more."""
    with Served() as broker:
        reader = broker.subscriber(("home/#", 1))
        status, _, _ = broker.raw("POST", "/api/publish?topic=home/bytes&qos=0", broker.token,
                                  b"\0\xff", Content_Type="application/octet-stream")
        equal(status, 200, "bytes")
        check(reader.receive().endswith(b"\0\xff"), "the bytes")
        until(lambda: broker.ask("stats")["nodes"][0]["clients"] >= 1, "stats of this second")
        check(broker.ask("stats")["nodes"][0]["memory_bytes"] > MB, "memory")
        broker.wait_for_log('audit: publish .* by the token "ops"')


@OWN
def test_messages_are_followed_live():
    with Served() as broker:
        publisher = broker.client("publisher")
        stream = Stream(broker, "home/#")
        equal(stream.status, 200)
        until(lambda: broker.ask("route", topic="home/a")["receivers"], "it has subscribed")
        publisher.exchange(publish("home/a", b"one", 1, 1), puback(1))
        kind, message = stream.event()
        equal((kind, message["topic"], message["payload"]), ("", "home/a", "one"))
        for _ in range(1000):
            publisher.send(publish("home/b", b"x"))
        told, left_out = 0, 0
        while told + left_out < 1000:
            kind, data = stream.event()
            if kind == "left_out":
                left_out += data
            else:
                told += 1
        check(left_out > 500, f"a flood is counted, not told: {left_out}")
        others = [Stream(broker, "a") for _ in range(7)]
        one_more = Stream(broker, "a")
        equal(one_more.status, 503, "the ninth")
        for one in (stream, one_more, *others):
            one.close()
        until(lambda: not broker.ask("route", topic="home/a")["receivers"], "it has gone")
        equal(broker.call("GET", "messages", broker.token, filter="a/#/b")[0], 400)


@OWN
def test_requests_that_are_none():
    """Each gets an error or a closed connection, at once, and the next one is served."""
    with Served() as broker:
        bystander = Bystander(broker)
        operator = f"Authorization: Bearer {broker.token}\r\n".encode()
        post = b"POST /api/publish HTTP/1.1\r\nHost: x\r\nConnection: close\r\n" + operator
        for what, data, status in (
                ("a long head", b"GET / HTTP/1.1\r\nA: " + b"a" * 20_000, b"431"),
                ("many headers", b"GET / HTTP/1.1\r\n" + b"A: b\r\n" * 5000, b"431"),
                ("a body above the limit", post + b"Content-Length: 99999999\r\n\r\n", b"413"),
                ("a chunk above the limit", post + b"Transfer-Encoding: chunked\r\n\r\nfffffff\r\n"
                 + b"x" * 1_200_000, b"413"),
                ("a negative length", post + b"Content-Length: -1\r\n\r\n", b"400"),
                ("two lengths", post + b"Content-Length: 1\r\nContent-Length: 2\r\n\r\nab", b"400"),
                ("no chunks", post + b"Transfer-Encoding: chunked\r\n\r\nzz\r\n", b"400"),
                ("no HTTP", b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03\r\n\r\n", b"400"),
                ("a body of garbage", post + b"Content-Length: 4\r\n\r\n\xff\xfe{}", b"400"),
                ("deep JSON", post + b"Content-Length: 100000\r\n\r\n" + b"[" * 100_000, b"400"),
                ("a path of bytes", b"GET /api/\xff\x01 HTTP/1.1\r\n" + operator + b"\r\n", None)):
            got = send(broker.admin, data)
            check(status is None or got.startswith(b"HTTP/1.1 " + status), f"{what}: {got[:80]}")
            equal(broker.raw("GET", "/livez")[0], 200, f"after {what}")
        bystander.well("a client beside broken requests")


@slow
@OWN
@memory(64)
@measured
def test_a_flood_of_strangers_keeps_no_operator_out():
    with Served() as broker:
        besiege(broker, REQUESTS)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
