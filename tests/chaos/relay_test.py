"""The relay that stands between nodes in tests of real processes: does it do what it says?"""
import os
import socket
import threading
import time
import unittest

from tools.testbed.relay import Relay


class Echo:
    """Sends back what comes."""

    def __enter__(self):
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.serve, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.listener.close()

    def serve(self):
        while True:
            try:
                client, _ = self.listener.accept()
            except OSError:
                return
            threading.Thread(target=self.echo, args=(client,), daemon=True).start()

    @staticmethod
    def echo(client):
        with client:
            while data := client.recv(65536):
                client.sendall(data)


def receive(client, size):
    data = b""
    while len(data) < size:
        more = client.recv(size - len(data))
        if not more:
            break
        data += more
    return data


class RelayTest(unittest.TestCase):
    def setUp(self):
        self.echo = self.enterContext(Echo())
        self.relay = self.enterContext(Relay(self.echo.port))

    def connect(self):
        return self.enterContext(socket.create_connection(("127.0.0.1", self.relay.port), 30))

    def test_all_bytes_come_through(self):
        client = self.connect()
        sent = os.urandom(5_000_000)
        threading.Thread(target=client.sendall, args=(sent,), daemon=True).start()
        self.assertEqual(receive(client, len(sent)), sent)

    def test_each_direction_is_delayed_by_itself(self):
        client = self.connect()
        for forth, back in [(0.2, 0), (0, 0.3), (0.1, 0.1)]:
            self.relay.forth.delay_s, self.relay.back.delay_s = forth, back
            begin = time.monotonic()
            client.sendall(b"x")
            self.assertEqual(receive(client, 1), b"x")
            self.assertGreaterEqual(time.monotonic() - begin, forth + back)

    def test_what_is_lost_comes_when_it_is_sent_again(self):
        client = self.connect()
        self.relay.forth.loss = 1
        begin = time.monotonic()
        client.sendall(b"x")
        self.assertEqual(receive(client, 1), b"x")
        self.assertGreaterEqual(time.monotonic() - begin, 0.2)

    def test_what_is_held_comes_later(self):
        client = self.connect()
        client.sendall(b"a")
        self.assertEqual(receive(client, 1), b"a")
        self.relay.back.held = True
        client.sendall(b"b")
        client.settimeout(0.2)
        self.assertRaises(TimeoutError, client.recv, 1)
        client.settimeout(30)
        self.relay.back.held = False
        self.assertEqual(receive(client, 1), b"b")

    def test_a_connection_goes_on_while_another_is_being_identified(self):
        client = self.connect()
        client.sendall(b"a")
        self.assertEqual(receive(client, 1), b"a")
        asked, known = threading.Event(), threading.Event()
        self.addCleanup(known.set)

        def slow_directions(_port):
            asked.set()
            known.wait()
            return self.relay.forth, self.relay.back

        self.relay.directions = slow_directions
        stranger = self.connect()
        self.assertTrue(asked.wait(30))
        client.sendall(b"b")
        self.assertEqual(receive(client, 1), b"b")
        known.set()
        stranger.sendall(b"c")
        self.assertEqual(receive(stranger, 1), b"c")

    def test_a_cut_closes_and_new_connections_are_taken_again(self):
        client = self.connect()
        client.sendall(b"a")
        self.assertEqual(receive(client, 1), b"a")
        self.relay.cut()
        self.assertEqual(receive(client, 1), b"")
        self.relay.closed = True
        self.assertEqual(receive(self.connect(), 1), b"")
        self.relay.closed = False
        again = self.connect()
        again.sendall(b"c")
        self.assertEqual(receive(again, 1), b"c")


if __name__ == "__main__":
    unittest.main()
