"""The HTTP target of tests: `python3 web_server.py PORT FILE [CERTIFICATE KEY AUTHORITY]`.

It appends each request that it takes to FILE, before it answers. A body with "status-422" gets that
status; one with "once-429" gets it the first time, with Retry-After. One with "last-one" ends its
connection, and "quote-login" is answered with the header Authorization.
"""
import base64
import http.server
import json
import re
import ssl
import sys

LOGIN = "Basic " + base64.b64encode(b"skald:open-sesame").decode()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    seen = set()

    def status_of(self, body):
        if self.headers["Authorization"] != LOGIN:
            return 401
        if self.path not in ("/in", "/write"):
            return 404
        if len(body) > 1 << 20:
            return 413
        asked = re.search(rb"(status|once)-(\d+)", body)
        if not asked or asked[0] in self.seen:
            return 200
        if asked[1] == b"once":
            self.seen.add(asked[0])
        return int(asked[2])

    def do_POST(self):
        size = int(self.headers["Content-Length"])
        body = self.rfile.read(size)
        if len(body) < size:
            return
        status = self.status_of(body)
        if status == 200:
            with open(sys.argv[2], "ab", buffering=0) as file:
                file.write(b"\n" + json.dumps([dict(self.headers), body.decode("latin1")]).encode())
        self.send_response_only(status)
        if status == 429:
            self.send_header("Retry-After", "1")
        quote = body if status != 200 and b"quote-me" in body else b""
        if b"quote-login" in body:
            quote = LOGIN.encode()
        if b"last-one" in body:
            self.send_header("Connection", "close")
        self.send_header("Content-Length", str(len(quote)))
        self.end_headers()
        self.wfile.write(quote)


if __name__ == "__main__":
    server = http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[1])), Handler)
    if sys.argv[3:]:
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=sys.argv[5])
        tls.verify_flags, tls.verify_mode = ssl.VERIFY_DEFAULT, ssl.CERT_REQUIRED
        tls.load_cert_chain(*sys.argv[3:5])
        server.socket = tls.wrap_socket(server.socket, server_side=True)
    server.serve_forever()
