"""What `./dev bench` measures, and what must hold: the table of gates in one place."""
import dataclasses

# Node CPU for a delivery relative to Mosquitto's; at full speed half of each is the aim.


@dataclasses.dataclass(frozen=True)
class Scenario:
    name: str
    arguments: tuple          # of `skald bench`
    gate: float | None        # CPU for a delivery, Skald over Mosquitto; None: told only
    latency_gate: float | None = None  # p50 and p99, Skald over Mosquitto
    setup: str | None = None  # CPU until all are ready, for each of these, in place of traffic
    disk: bool = False        # both brokers keep what they must in a folder

    def cpu(self, run):
        """CPU seconds of the broker for 100,000 operations."""
        if self.setup is None:
            return run["broker_cpu_s_per_100k"]
        return 1e5 * run["setup_cpu_s"] / run[self.setup]

    def rate(self, run):
        """Operations a second."""
        if self.setup is None:
            return run["delivered_per_s"] or run["acked_per_s"]
        return run[self.setup] / run["connect_s"]


PUBLISHERS = ("--publishers", "50", "--size", "64")

FLEET = ("--topics", "200000", "--topic", "fleet/%t/state", *PUBLISHERS)
OTHER_FILTERS = ("--more-filters", "200000", "--more-filter", "fleet/%t/set")
# From several addresses: from one, the kernel searches long for a free port once half are taken.
SOURCES = "127.0.0.1,127.0.0.2,127.0.0.3,127.0.0.4"
COME_AND_GO = ("-m", "200", "--reconnects", "99", "--source", SOURCES)

SCENARIOS = (
    Scenario("fan-in QoS 0", ("fanin", "--qos", "0", *PUBLISHERS), 0.09),
    Scenario("one-to-one QoS 0", ("pair", "--qos", "0", *PUBLISHERS), 0.10),
    Scenario("one-to-one QoS 1", ("pair", "--qos", "1", *PUBLISHERS), 0.13),
    Scenario("one-to-one QoS 1 v5", ("pair", "--qos", "1", "-V", "5", *PUBLISHERS), 0.15),
    Scenario("one-to-one QoS 2", ("pair", "--qos", "2", *PUBLISHERS), 0.08),
    Scenario("fan-out 1:100 QoS 0", ("fanout", "--qos", "0", "-n", "1", "-m", "100"), 0.06),
    Scenario("fan-out 1:100 QoS 1", ("fanout", "--qos", "1", "-n", "1", "-m", "100"), 0.15),
    Scenario("shared group of 4 QoS 1", ("shared", "--qos", "1", "-m", "4", *PUBLISHERS), 0.2),
    # A fleet: every device has topics and filters of its own, comes and goes, and retains state.
    Scenario("200,000 topics", ("fanin", *FLEET), 0.12),
    Scenario("  beside 200,000 filters", ("fanin", *FLEET, *OTHER_FILTERS), 0.14),
    Scenario("SUBSCRIBE", ("conn", "-m", "50", *OTHER_FILTERS), 0.6, setup="more_filters"),
    Scenario("connect and disconnect", ("conn", *COME_AND_GO), 0.9, setup="connects"),
    Scenario("  with a data directory", ("conn", *COME_AND_GO), 1.0, setup="connects", disk=True),
    Scenario("store retained QoS 1", ("pub", "--qos", "1", "--retain", *FLEET), 0.35),
    Scenario("paced 5000/s QoS 1", ("pair", "--qos", "1", "--rate", "5000", *PUBLISHERS), 1.1, 1.2),
)

# Sessions that outlive their connections. Only `--against` runs them: Mosquitto keeps its own in
# memory.
KEPT = (
    Scenario("kept sessions QoS 1", ("pair", "--qos", "1", "-V", "5", "--clean-start", "false",
                                     "--session-expiry", "3600", *PUBLISHERS), None),
)

# Two loops are told beside one for these.
TWO_LOOPS = ("one-to-one QoS 0", "one-to-one QoS 1", "fan-out 1:100 QoS 0")

CONNECTIONS = 18_000
RESERVED_FILES = 500            # of the limit, for the broker's own
BYTES_PER_CONNECTION = 3 * 1024
IDLE_SECONDS = 10
IDLE_SHARE = 0.01               # of a core, without traffic
SLOW_RATE = 100                 # messages/s
SLOW_SHARE = 0.03               # of a core at SLOW_RATE
