"""Clients for Python and TypeScript that are generated from a node's OpenAPI document."""
import glob
import importlib
import io
import json
import os
import pathlib
import shutil
import subprocess
import types

from tests.wire.clients.stock import BUILT
from tests.wire.harness import import_from
from tools.testbed import check, equal

TOOLS, NODE_TOOLS = os.path.join(BUILT, "openapi"), os.path.join(BUILT, "openapi-ts")


def run_tool(place, *words, **more):
    path = f"{TOOLS}/bin:{NODE_TOOLS}/node_modules/.bin:{os.environ['PATH']}"
    done = subprocess.run(words, cwd=place, capture_output=True, text=True, check=False,
                          env={**os.environ, "PATH": path, **more})
    equal(done.returncode, 0, f"{words[0]}: {done.stdout[-20000:]}{done.stderr}")
    return done.stdout


class Generated:
    """Notes which operations it has called. Parameters have the names that Python gives them."""

    def __init__(self, place, document):
        self.place, self.document, self.called = pathlib.Path(place), document, set()
        (self.place / "openapi.json").write_text(json.dumps(document), "ascii")

    def command(self, name, /, **parameters):
        done = self.call(name, **parameters)
        check(done.text if hasattr(done, "text") else None, f"{name}: {done}")

    def refused(self, name, /, **parameters):
        equal(self.call(name, **parameters).error.code, "refused", name)


def unknown(model):
    """Names of members that the document does not have."""
    if isinstance(model, list):
        return [name for one in model for name in unknown(one)]
    found = list(getattr(model, "additional_properties", ()))
    for field in getattr(model, "__attrs_attrs__", ()):
        found += unknown(getattr(model, field.name))
    return found


class Python(Generated):
    """By openapi-python-client. Its warnings are faults of the document."""

    def __init__(self, place, document, url, token):
        super().__init__(place, document)
        (self.place / "config.json").write_text('{"literal_enums": true}', "ascii")
        run_tool(place, "openapi-python-client", "generate", "--path", "openapi.json", "--meta",
                 "none", "--output-path", "made", "--config", "config.json", "--fail-on-warning")
        import_from(place, "made")
        self.models = importlib.import_module("made.models")
        self.client = importlib.import_module("made").AuthenticatedClient(
            url, token, raise_on_unexpected_status=True, timeout=20)
        self.operations = {}
        for path in glob.glob(os.path.join(place, "made", "api", "*", "[a-z]*.py")):
            folder, name = path[:-3].split(os.sep)[-2:]
            self.operations[name] = importlib.import_module(f"made.api.{folder}.{name}")

    def call(self, name, /, **parameters):
        """The answer. The client refuses one that lacks a member, or has an undeclared word."""
        self.called.add(name)
        title = name.title().replace("_", "")
        if "messages" in parameters:
            parameters["messages"] = [self.models.Message(**one) for one in parameters["messages"]]
        body = getattr(self.models, f"{title}Body", getattr(self.models, f"{title}JsonBody", None))
        if body:
            parameters = {"body": body(**parameters)}
        answer = self.operations[name].sync(client=self.client, **parameters)
        equal(unknown(answer), [], f"{name}: not in the document")
        return answer

    def publish_bytes(self, payload, **parameters):
        body = importlib.import_module("made.types").File(io.BytesIO(payload))
        return self.operations["publish"].sync(client=self.client, body=body, **parameters)

    def first_line(self, name, **parameters):
        """Of a stream, which sync() would read to its end."""
        self.called.add(name)
        request = self.operations[name]._get_kwargs(**parameters)
        with self.client.get_httpx_client().stream(**request) as stream:
            equal(stream.status_code, 200, name)
            return next(stream.iter_lines())


class TypeScript(Generated):
    """By openapi-typescript, with openapi-fetch. It writes each call and its real answer into a
    source file, whose types check_types() has the compiler check."""

    def __init__(self, place, document, url, token):
        super().__init__(place, document)
        os.symlink(os.path.join(NODE_TOOLS, "node_modules"), self.place / "node_modules")
        shutil.copy(pathlib.Path(__file__).parents[1] / "clients/openapi/relay.js",
                    self.place / "relay.mjs")
        run_tool(place, "openapi-typescript", "openapi.json", "-o", "skald.d.ts",
                 "--default-non-nullable=false")
        self.lines = {}  # as an ordered set
        self.relay = subprocess.Popen(["node", "relay.mjs", url, token], cwd=place, text=True,
                                      stdin=subprocess.PIPE, stdout=subprocess.PIPE)

    def __enter__(self):
        return self

    def __exit__(self, *error):
        self.relay.kill()
        self.relay.__exit__(*error)

    def call(self, name, parse_as="json", /, **parameters):
        self.called.add(name)
        path = "/api/" + name.replace("_", "-")
        (method,) = map(str.upper, self.document["paths"][path])
        given = {key.removesuffix("_").removesuffix("_query"): one
                 for key, one in parameters.items()}
        options = {"parseAs": parse_as, **({"body": given} if method == "POST" else
                                           {"params": {"query": given}} if given else {})}
        print(json.dumps({"method": method, "path": path, "options": options}),
              file=self.relay.stdin, flush=True)
        line = self.relay.stdout.readline()
        status, answer = json.loads(line)
        result = f'await api.{method}("{path}", {json.dumps(options)})'
        if parse_as == "json":
            result = f"is(({result}).{'data' if status == 200 else 'error'}!)({json.dumps(answer)})"
        self.lines[result + ";\n"] = None
        return json.loads(line, object_hook=lambda one: types.SimpleNamespace(**one))[1]

    def first_line(self, name, **parameters):
        return self.call(name, "stream", **parameters)

    def check_types(self):
        (self.place / "calls.mts").write_text(
            'import createClient from "openapi-fetch";\nimport type {paths} from "./skald";\n'
            "const api = createClient<paths>();\nconst is = <T,>(declared: T) => (real: T) => {};\n"
            '// @ts-expect-error\napi.POST("/api/log", {body: {level: "loud"}});\n'
            '// @ts-expect-error\nis((await api.GET("/api/export")).data!)({toml: 1});\n'
            + "".join(self.lines), "ascii")
        run_tool(self.place, "tsc", "--strict", "--noEmit", "--target", "es2022", "--module",
                 "esnext", "--moduleResolution", "bundler", "calls.mts")
