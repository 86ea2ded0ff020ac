"""Checks the answers to the requests of greatest.py.

It runs alone: the largest set-up takes seconds of CPU, and a node that must share its cores can
miss the time that the API has for an answer.
"""

import os
import re

from tests.wire.admin.greatest import TENANT, Shop, walk
from tests.wire.admin.neighbours import PRIVATE, state_of
from tests.wire.harness import OWN, main, slow
from tools.testbed import check, equal, until


def others_of(site):
    """The state of the other tenants and of the operator, and the whole export."""
    exported = until(lambda: site.api.call("GET", "export", site.tokens["read"])[1].get("toml"),
                     "an export", 120)
    tables = [one for one in exported.split("\n\n") if f'tenant = "{TENANT}"' not in one]
    return [tables, *(state_of(site, tenant) for tenant in ("rival", "default"))], exported


@slow
@OWN
def test_each_parameter_at_its_greatest_size_leaves_all_others_alone():
    with Shop(int(os.environ.get("SKALD_THINGS", "10000"))) as site:
        before, _ = others_of(site)
        for one in walk(site):
            status, text = site.perform(one)
            what = f"{one.name} {one.key} by {one.token}: {status} {text[:300]}"
            check(status < 500 and (" of " not in one.token or PRIVATE not in text), what)
            if (one.name, one.key) == ("diff", "toml") and one.token in ("read", "watch"):
                equal(status, 413, what)  # far more than the present set-up
            elif one.beyond is None:
                check(status != 413 and f"{one.key} must have at most" not in text and
                      f"{one.key} must be at most" not in text, what)
            # Such a tenant or topic is beyond the token. A sender's own topics replace those given.
            elif status != 403 and not (one.key == "topics" and one.token.startswith("send")):
                check(re.search(f"(at most|integer from [0-9]+ to) {one.beyond}", text) and
                      (status == 413 or one.key in text), what)
        after, exported = others_of(site)
        for old, new in zip(before, after, strict=True):
            equal([one for one in new if one not in old], [one for one in old if one not in new])
        status, answer = site.api.call("POST", "diff", site.tokens["read"], toml=exported)
        equal((status, answer.get("differences", answer)), (200, []))


if __name__ == "__main__":
    raise SystemExit(main(globals()))
