"""Ports that tests reserve: only the server that names one gets it."""
import socket
import unittest

from tools.testbed import free_ports


class Ports(unittest.TestCase):
    def test_no_port_is_given_twice(self):
        # Among so many ports that were released again, Linux repeats more than ten.
        ports = [free_ports(1)[0] for _ in range(500)]
        self.assertEqual(len(set(ports)), len(ports))
        for _ in range(500):
            with socket.create_server(("127.0.0.1", 0)) as other:
                self.assertNotIn(other.getsockname()[1], ports)

    def test_a_server_comes_and_goes(self):
        address = ("127.0.0.1", free_ports(1)[0])
        for _ in range(2):
            self.assertRaises(ConnectionRefusedError, socket.create_connection, address)
            with socket.create_server(address):
                socket.create_connection(address).close()


if __name__ == "__main__":
    unittest.main()
