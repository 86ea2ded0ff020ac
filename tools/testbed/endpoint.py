"""The HTTP port of a node."""
import json
import urllib.parse

from .checks import equal


class Endpoint:
    trust = None  # an SSL context, with which this speaks HTTPS
    timeout = 20

    def __init__(self, port, timeout=timeout):
        self.admin, self.timeout = port, timeout

    def link(self, host="127.0.0.1"):
        import http.client  # late, because it loads ssl and email, which most tests do not need
        if self.trust:
            return http.client.HTTPSConnection(host, self.admin, timeout=self.timeout,
                                               context=self.trust)
        return http.client.HTTPConnection(host, self.admin, timeout=self.timeout)

    def url(self):
        return f"{'https' if self.trust else 'http'}://127.0.0.1:{self.admin}/"

    def raw(self, method, path, token=None, body=None, **headers):
        """Status, headers and bytes."""
        link = self.link()
        try:
            if token is not None:
                headers["Authorization"] = f"Bearer {token}"
            link.request(method, path, body, {k.replace("_", "-"): v for k, v in headers.items()})
            answer = link.getresponse()
            return answer.status, dict(answer.getheaders()), answer.read()
        finally:
            link.close()

    def call(self, method, operation, /, token=None, **parameters):
        """Status and JSON. A GET has the parameters in its query, a POST in its body."""
        path, body, headers = f"/api/{operation}", None, {}
        if method == "GET":
            path += "?" + urllib.parse.urlencode(parameters)
        else:
            body, headers = json.dumps(parameters), {"Content_Type": "application/json"}
        status, _, text = self.raw(method, path, token, body, **headers)
        return status, json.loads(text)

    def document(self):
        return json.loads(self.raw("GET", "/api/openapi.json")[2])

    def http(self, path, method="GET"):
        """Status and text."""
        status, _, body = self.raw(method, path)
        return status, body.decode()

    def metrics_page(self):
        status, text = self.http("/metrics")
        equal(status, 200, "the status of /metrics")
        return text

    def samples(self, prefix):
        """The values of the metrics whose lines begin so."""
        return [float(line.split()[-1]) for line in self.metrics_page().splitlines()
                if line.startswith(prefix)]
