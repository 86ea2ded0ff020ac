"""Deeply nested input gets a refusal from every parser, and overflows no stack."""
import base64
import json

from tests.wire.admin.served import Served, operations, parameters_of
from tests.wire.harness import OWN, main, slow
from tests.wire.nodes import run_config
from tools.testbed import check, ctl, equal, run, write_file
from tools.testbed.packets import varint

TOO_DEEP = "is nested more than 32 levels deep"
KEY = "a." * 200_000 + "a"
DEEP_TOML = {
    "dotted key": f"{KEY} = 1",
    "quoted parts": "\"a\".'a'." * 80_000 + "a = 1",
    "spaces": "a . " * 200_000 + "a = 1",
    "table": f"[{KEY}]",
    "array of tables": f"[[{KEY}]]",
    "after a comma": f"a = {{b = 1, {KEY} = 1}}",
    "in an array": f"a = [\n[1],\n{{{KEY} = 1}}]",
    "keys that add up": "a = " + ("{" + "a." * 20 + "a = ") * 200 + "1" + "}" * 200,
    "arrays": "a = " + "[" * 200_000,
    "after strings": f"b = ['\\', \"\\\"\", '''a'''', \"#\"] # \"\n{KEY} = 1",
}


def field(number, *parts):
    """A field of protobuf that holds text or a message."""
    body = b"".join(one.encode() if isinstance(one, str) else one for one in parts)
    return varint(number << 3 | 2) + varint(len(body)) + body


def member(name, number, kind):
    """A FieldDescriptorProto: an optional field that holds the message `kind`."""
    return field(1, name) + b"\x18" + varint(number) + b"\x20\x01\x28\x0b" + field(6, kind)


def descriptor_set(*parts):
    return base64.b64encode(field(1, field(1, "a.proto"), *parts)).decode()


def nested(number, levels):
    body = b""
    for _ in range(levels):
        body = field(number, body)
    return body


def option_in_text(text):
    """A descriptor set whose file has an option that protoc has not compiled."""
    options = field(1, "FileOptions") + field(5, b"\x08" + varint(1000) + b"\x10" + varint(2000))
    name = field(2, field(1, "o"), b"\x10\x01")
    return descriptor_set(
        field(2, "google.protobuf"), field(4, options),
        field(4, field(1, "M"), field(2, member("m", 1, "M"))),
        field(7, member("o", 1000, "M"), field(2, "FileOptions")),
        field(8, field(999, name, field(8, text))))


def merged_sums(selects):
    """SQLite merges these subqueries into one expression of 900 levels for each."""
    steps = "".join(f", t{n + 1} AS (SELECT x{'+1' * 900} AS x FROM t{n})" for n in range(selects))
    return f"WITH t0 AS (SELECT qos AS x FROM messages){steps} SELECT x FROM t{selects}"


def rule(**keys):
    keys = {"name": "r", "type": "mqtt", "filter": "a",
            "select": "SELECT 'b' AS topic, payload FROM messages", **keys}
    return "[[sink]]\n" + "".join(f"{key} = {json.dumps(value)}\n" for key, value in keys.items())


def deep_files():
    """(name, text, words of the refusal)"""
    for name, text in DEEP_TOML.items():
        yield name, text, TOO_DEEP
    # To find more mistakes, Skald blanks the wrong line. That turns the string into a key.
    yield "behind a mistake", f'x = y = """\n{KEY} = 1\n# """', "in: x = y"
    yield "sums in SQL", rule(select=merged_sums(35)), "more than 10000 words and operators"
    yield "brackets in SQL", rule(select="SELECT " + "(" * 9000), "select: "
    yield "option of protobuf", rule(descriptor_set=option_in_text("m{" * 44_000)), "protoc"
    yield ("package of protobuf", rule(descriptor_set=descriptor_set(field(2, KEY[-88_001:]))),
           "descriptor_set")
    yield ("types of protobuf", rule(descriptor_set=descriptor_set(field(4, nested(3, 20_000)))),
           "descriptor_set")


@slow
@OWN
def test_every_way_in_refuses_a_deep_file():
    with Served(env={"node.watch_files": "false"}) as broker:
        path = broker.path("deep.toml")
        for name, text, words in deep_files():
            write_file(path, text)
            write_file(broker.config, text)
            for command in (("node", "--check", "--config", path),
                            ("ctl", "--data", broker.data, "reload"),
                            ("ctl", "--data", broker.data, "diff", path),
                            ("ctl", "--data", broker.data, "apply", path)):
                code, _, error = run(*command)
                check(code > 0 and words in error, f"{name}, {command}: {code} {error[:300]}")
            answer = json.dumps(broker.command("diff", toml=text)[1])
            check(words in answer, f"{name}, by HTTP: {answer[:300]}")


@OWN
def test_only_levels_count():
    dots = ".[{" * 40
    text = (f"# {dots}\n[auth]\nhttp_url = 'http://127.0.0.1:1/'\n"
            f"http_headers = [\"A: {dots}\", 'B: {dots}', \"\"\"C: {dots}\"\"\"] # {dots}\n"
            + "".join(f"[tenant.t{n}]\n" for n in range(40)))
    code, _, error, _ = run_config(text, "--check")
    equal(code, 0, error)
    for text, is_refused in (("a." * 32 + "a = 1", False), ("a." * 33 + "a = 1", True),
                             ("a = [" + "1.5, [2.5], {b.c = 1}, " * 40 + "]", False),
                             ("".join(f"a.b{n} = 1.5\n" for n in range(40)), False)):
        equal(TOO_DEEP in run_config(text, "--check")[2], is_refused, text)
    # The environment does not pass through the parser.
    code, _, error = run("node", "--check", env={"SKALD_A" + "__A" * 40_000: "1"})
    check(code in (0, 1) and "SKALD_A__A" in error, f"{code} {error[:300]}")


@slow
@OWN
def test_a_rule_refuses_a_deep_payload():
    types = descriptor_set(field(4, field(1, "M"), field(2, member("m", 1, "M"))))
    path = "'$' || replace(printf('%.*c', 400000, 'x'), 'x', payload)"
    select = "SELECT 'b' AS topic, protobuf(payload, 'M') AS payload FROM messages"
    with Served(rule(descriptor_set=types, select=select)) as broker:
        def result(payload, *arguments):
            return "".join(run("ctl", "--data", broker.data, "sink", "test", *arguments, "--topic",
                               "a", "--hex", "--payload", payload.hex())[1:])

        check("nested too deeply" in (said := result(nested(1, 7000), "r")), said)
        for value, payload, words in (
                (f"json_set('{{}}', {path}, 1)", b".a", "over 4096 bytes"),
                (f"JSON_INSERT('{{}}', '$.b', 1, {path}, 1)", b".a", "over 4096 bytes"),
                ("json(payload)", b"[" * 30_000, "malformed JSON"),
                ("payload_json", b"[" * 15_000 + b"]" * 15_000, '{"x":null}'),
                ("cbor(payload)", b"\x81" * 30_000, "nested too deeply"),
                # The functions that stand in for SQLite's give the same results.
                ("json_set(payload_json, '$.a', json('[1]'), '$.' || topic || 'b.c', '[1]')",
                 b'{"a": 0}', '{"x":{"a":[1],"ab":{"c":"[1]"}}}'),
                ("json_insert(payload, '$.a', 1, '$.b', payload_json, '$.c', NULL, '$.d', 1.5)",
                 b'{"a": 0}', '{"x":{"a":0,"b":{"a": 0},"c":null,"d":1.5}}'),
                ("json_set(payload_json, '$.a', 1)", b"no", '{"x":null}'),
                ("json_set(payload, '$.a', 1)", b"no", "malformed JSON"),
                ("json_set('{}', '$.a')", b"x", "odd number of arguments")):
            said = result(payload, "--select", f"SELECT {value} AS x FROM messages")
            check(words in said, f"{value}: {said[:300]}")
        equal(ctl(broker.data, "sink", "test", "--topic", "a", "--select", merged_sums(10)),
              '{"x":9001}\n')


@slow
@OWN
def test_the_api_survives_deep_json_and_topics():
    with Served() as broker:
        document = json.loads(broker.raw("GET", "/api/openapi.json", broker.token)[2])
        equal(broker.raw("POST", "/api/publish", broker.token, "[" * 100_000)[0], 400)
        tried = 0
        for name, method, sample in operations(document):
            deep = "a/" * (1500 if method == "GET" else 30_000) + "a"  # a query has 8 KiB
            for key in {"topic", "filter"} & parameters_of(document, name).keys():
                if name != "messages":  # its answer has no end
                    given = {**sample, key: deep}
                    status, answer = broker.call(method, name, broker.token, **given)
                    check(status < 500, f"{name} {key}: {status} {answer}")
                    tried += 1
        check(tried > 20, f"only {tried} parameters")
        check(broker.answers(200), "the node serves")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
