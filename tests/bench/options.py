"""For the OPTIONS of a benchmark, which the runner (__main__.py) parses."""
import argparse
import os


class BadOptions(Exception):
    """The runner prints the reason below the usage, and exits with 2."""


def option(name, default=None, text=None, **more):
    """A number as the default gives the type, unless `more` names one. False makes a flag."""
    if default is False:
        more["action"] = "store_true"
    elif isinstance(default, (int, float)):
        more.setdefault("type", type(default))
    return name, {"default": default, "help": text, **more}


def executable(path):
    if not os.access(path, os.X_OK):
        raise argparse.ArgumentTypeError(f"{path} is no program")
    return os.path.abspath(path)


def old_build(text=None, metavar="OLD_BINARY"):
    return option("--against", None, text, type=executable, metavar=metavar)
