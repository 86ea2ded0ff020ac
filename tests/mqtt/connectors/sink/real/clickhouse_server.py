"""Stands in for the HTTP port of ClickHouse: `python3 clickhouse_server.py PORT FOLDER`.

It passes the settings, the query and the body of each POST to the real engine.
"""
import http.server
import sys
import urllib.parse

import chdb.session


class Handler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        settings = dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(self.path).query))
        query = settings.pop("query")
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        try:
            for name, value in settings.items():
                ENGINE.query(f"SET {name} = '{value}'")
            status, answer = 200, ENGINE.query(f"{query}\n{body}", "JSONCompactEachRow").bytes()
        except RuntimeError as error:
            status, answer = 400, str(error).encode()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)


if __name__ == "__main__":
    ENGINE = chdb.session.Session(sys.argv[2])
    http.server.HTTPServer(("127.0.0.1", int(sys.argv[1])), Handler).serve_forever()
