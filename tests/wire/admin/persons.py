"""The settings and claims for operators who log in by a signed token."""
import time

ISSUER = 'login_issuer = "company"\nlogin_audience = "skald"\n'


def claims(**changes):
    wanted = {"iss": "company", "aud": "skald", "sub": "kim", "role": "operate",
              "exp": int(time.time()) + 600, **changes}
    return {name: value for name, value in wanted.items() if value != "absent"}
