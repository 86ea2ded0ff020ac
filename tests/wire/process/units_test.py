"""Durations and sizes with units, and commands that people type from habit."""
from tests.wire.admin.api_site import Site
from tests.wire.harness import OWN, main
from tools.testbed import check, equal, run


@OWN
def test_a_key_takes_only_units_of_its_kind():
    def load(value):
        return run("node", "--print-config", env={"SKALD_BACKUP__INTERVAL_S": value})
    check("interval_s = 172800" in load("2d")[1], "days")
    for wrong in ("2GiB", "1500ms", "32d", "-1d", "1.5h", "d", "9223372036854775807d"):
        code, _, error = load(wrong)
        check(code == 1 and "interval_s" in error, wrong)


@OWN
def test_files_commands_and_the_api_take_units():
    with Site(1, "[mqtt]\nmax_packet_size = '1MiB'\n"
                 "[tenant.default]\nMaxSessionExpirySeconds = '30d'\n") as site:
        site.ctl("limit", "default", "TotalQueueBytes", "2GiB")
        site.ctl("limit", "default", "MaxUserPayloadBytes", "2GiB", fails=True)
        limits = {one["name"]: one["value"] for one in site.ask("limits")["limits"]}
        equal((limits["MaxSessionExpirySeconds"], limits["TotalQueueBytes"]), (2592000, 2 << 30))
        site.ctl("declare", "a", "a", "--max-age-s", "2h", "--max-bytes", "3MB")
        equal(site.api.answer("POST", "declare", site.tokens["operate"], name="b", filter="b",
                              max_age_s="2h", max_bytes="3MB")[0], 200)
        equal([(one["max_age_s"], one["max_bytes"]) for one in site.ask("queues")["queues"]],
              [(7200, 3_000_000)] * 2)


@OWN
def test_a_noun_with_list_is_its_plural():
    with Site(1) as site:
        for noun in "user stream role tenant token queue sink bridge ban".split():
            equal(site.ctl("--json", noun, "list"), site.ctl("--json", noun + "s"))
        reader = site.node.subscriber("user")
        site.ctl("publish", "user", "list")
        equal(reader.next().payload, b"list")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
