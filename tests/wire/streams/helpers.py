"""Declares streams, and looks at them."""
from tools.testbed import ask
from tools.testbed.packets import prop

ALL = "$replay/past/earliest/s/#"
KEPT = prop(0x11, 3600)


def table(more="", name="past"):
    return f"[[stream]]\nname = '{name}'\nfilter = 's/#'\n{more}\n"


def described(data, *more):
    return ask(data, "streams", *more)["streams"][0]
