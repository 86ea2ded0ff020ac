"""An HTTP service that decides about logins and rights."""
import http.server
import json
import threading


class Service:
    """What a platform runs: `logins` and `rights` are functions from the question to the answer: a
    value for JSON, a number for a status, None for silence."""

    def __init__(self, logins, rights=None):
        self.questions, self.answers = [], {"/login": logins, "/rights": rights}
        self.stopping = threading.Event()
        service = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def do_GET(self):
                self.serve(None)

            def do_POST(self):
                self.serve(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))

            def serve(self, body):
                service.questions.append((self.path, body, dict(self.headers)))
                answer = service.answers[self.path](body)
                if answer is None:
                    service.stopping.wait(30)
                    self.close_connection = True
                    return
                data = b"" if isinstance(answer, int) else json.dumps(answer).encode()
                self.send_response(answer if isinstance(answer, int) else 200)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

            def log_message(self, *_):
                pass

        class Server(http.server.ThreadingHTTPServer):
            request_queue_size = 128

        self.server = Server(("127.0.0.1", 0), Handler)
        self.server.daemon_threads = True
        self.url = f"http://127.0.0.1:{self.server.server_address[1]}"
        # shutdown() waits for the next poll.
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def config(self, extra=""):
        lines = [f'[auth]\nhttp_url = "{self.url}/login"\nmax_failures_address = 0']
        if self.answers["/rights"]:
            lines.append(f'http_rights_url = "{self.url}/rights"')
        return "\n".join(lines) + "\n" + extra

    def asked(self, path):
        return [body for asked, body, _ in self.questions if asked == path]

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stopping.set()
        self.server.shutdown()
        self.server.server_close()
