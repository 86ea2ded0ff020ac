"""The runner of scripts fails for a wrong expectation, and explains the usual mistakes."""
import pathlib
import subprocess
import sys
import tempfile
import unittest

RUNNER = sys.argv.pop(1)
START = "case a\nstart\nconnect b\n    b <- CONNACK\n"
MISTAKES = [
    (START + "ping b\n", "expected: nothing"),
    (START + "ping b\n    b <- PINGRESP\n    b <- PINGRESP\n", "got:"),
    (START + "publish b t x --qos 1 &\n", "b <- PUBACK"),
    (START + "later 10s ping b\n", "ends before a command behind `later` is due"),
    (START + "drop b\nping b\n", "has dropped its connection"),
    (START + "subscribe b t # note\n", "a comment needs its own line"),
    (START + 'publish b t {"a":1}\n', "put JSON in single quotes"),
    (START + 'publish b t "\\t"\n', "double quotes know"),
    (START + "connect c --version 3.1.1 --will w --will-delay 9\n", "--will-delay needs MQTT 5"),
    (START + "pnig b\n", "unknown command `pnig`"),
    (START + "ping\tb\n", "use spaces"),
    (START + START, "another case has this name"),
    (START.replace("\n", "\r\n"), "not with CR LF"),
    ("", "has no case")]


def run(text, *options):
    """The exit code, the output, and the file afterwards."""
    with tempfile.TemporaryDirectory() as folder:
        file = pathlib.Path(folder, "a.txt")
        file.write_bytes(text.encode())
        done = subprocess.run([RUNNER, *options, file], capture_output=True, text=True)
        return done.returncode, done.stdout, file.read_text()


class Runner(unittest.TestCase):
    def test_each_mistake_fails_and_is_explained(self):
        for text, reason in MISTAKES:
            code, output, _ = run(text)
            self.assertEqual(code, 1, text)
            self.assertIn(reason, output)

    def test_rewrite_fills_in_the_output(self):
        self.assertEqual(run("case a\nstart\nconnect b\n", "--rewrite")[::2], (0, START))

    def test_rewrite_keeps_a_command_that_is_indented(self):
        text = START + "    ping b\n"
        self.assertEqual(run(text, "--rewrite")[::2], (1, text))


unittest.main()
