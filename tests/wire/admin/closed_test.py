"""What the HTTP port gives to strangers and to other machines, while its keys are unset."""
import sys

from tests.upgrade.releases import LEVEL, PREVIOUS, await_level
from tests.wire.admin.served import Served, make_token
from tests.wire.auth.guarded import user
from tests.wire.harness import OWN, folder, main
from tools.testbed import Configured, ask, check, ctl, equal, run, until, write_file
from tools.testbed.network import Network

PATHS = ("/metrics", "/livez", "/readyz", "/", "/nothing", "/api/openapi.json", "/api/tenants",
         "/api/")
UNSET = {"admin": True, "data": True, "env": {"admin.public_metrics": None}}
OPEN = 'bind = "0.0.0.0"\n'


def give_queue(broker, tenant):
    ctl(broker.data, "declare", f"jobs-of-{tenant}", "--tenant", tenant)
    until(lambda: f"jobs-of-{tenant}".encode() in broker.raw("GET", "/metrics", broker.token)[2],
          "the queue's metrics")


def seen_by_strangers(broker):
    return "".join(str(broker.raw("GET", path)) for path in PATHS)


@OWN
def test_no_path_names_one_of_two_tenants_without_a_token():
    with Served() as broker:
        for tenant in ("bakery", "foundry"):
            ctl(broker.data, "tenant", "add", tenant)
            give_queue(broker, tenant)
        seen = seen_by_strangers(broker)
        check("bakery" not in seen and "foundry" not in seen, "a tenant's name is shown")
        equal([broker.http(path)[0] for path in PATHS[:3]], [401, 200, 200])
    with Served("[tenant.bakery]\n[tenant.foundry]\n", admin="public_metrics = true\n") as broker:
        give_queue(broker, "bakery")
        check("jobs-of-bakery" in seen_by_strangers(broker), "public metrics")


@OWN
def test_one_tenant_is_scraped_without_a_token():
    """Also beside the tenant of the operators, and if it is not `default`."""
    with Served("[tenant.ops]\n", admin='tenant = "ops"\n') as broker:
        for tenant in ("default", "ops"):
            give_queue(broker, tenant)
        check("jobs-of-default" in broker.metrics_page(), "the queue")
    with Configured("[[listener]]\nport = 0\n" + user("home/bob"), **UNSET) as broker:
        broker.client("bob", user_name="home/bob", password="sesame")
        until(lambda: 'tenant="home"' in broker.metrics_page(), "the tenant")
    with Served(admin="public_metrics = false\n") as broker:
        equal(broker.http("/metrics")[0], 401, "the status, if the key is false")


@OWN
def test_a_file_with_tokens_for_plain_http_needs_a_choice():
    tokens = f'tokens = ["{make_token("ops", "operate")[1]}"]\n'
    logins = 'login_issuer = "a"\nlogin_audience = "b"\nlogin_jwks_url = "https://localhost/k"\n'
    with folder() as place:
        for keys, starts in (("", True), (tokens, False), (logins, False),
                             (tokens + "trusted_network = true\n", True),
                             (tokens + "trusted_network = false\n", True)):
            write_file(f"{place}/skald.toml", f"[admin]\nport = 9883\n{OPEN}{keys}")
            code, _, error = run("node", "--check", "--config", f"{place}/skald.toml")
            equal((code == 0, "`trusted_network = true`" in error), (starts, not starts), error)


def status_at(broker, host, path, token=None):
    link = broker.link(host)
    try:
        link.request("GET", path, headers={"Authorization": f"Bearer {token}"} if token else {})
        answer = link.getresponse()
        check(answer.status != 403 or b"trusted_network" in answer.read(), "it names the key")
        return answer.status
    finally:
        link.close()


def open_node(keys="", rest=""):
    """Returns a node with a stored token, and that token."""
    broker = Configured(f"[[listener]]\nport = 0\n[admin]\n{OPEN}{keys}{rest}", **UNSET)
    until(lambda: broker.http("/readyz")[0] == 200, "the node is ready")
    return broker, ask(broker.data, "token", "add", "ops")["secrets"][0]["secret"]


@OWN
def test_tokens_from_other_machines_need_a_trusted_network():
    """In a namespace of its own, whose address looks like that of a client from elsewhere."""
    with Network(1) as network, network.hosts[0].entered():
        far = network.hosts[0].address
        for keys, status in (("", 403), ("trusted_network = true\n", 200)):
            broker, token = open_node("public_metrics = false\n" + keys)
            with broker:
                for path in ("/api/clients", "/metrics"):
                    equal(status_at(broker, "127.0.0.1", path, token), 200, f"{path} from here")
                    equal(status_at(broker, far, path, token), status, f"{path} from afar")
                for path in ("/livez", "/readyz"):
                    equal(status_at(broker, far, path), 200, path)


@OWN
def test_both_close_only_with_the_raise():
    with Network(1) as network, network.hosts[0].entered():
        far = network.hosts[0].address
        broker, token = open_node(rest=f"[node]\nfounding_level = {PREVIOUS}\n")
        with broker:
            def statuses():
                return broker.http("/metrics")[0], status_at(broker, far, "/api/clients", token)
            ctl(broker.data, "tenant", "add", "bakery")
            equal(statuses(), (200, 200), "before the raise")
            plan = ctl(broker.data, "level", str(LEVEL), "--dry-run")
            check("public_metrics" in plan and "trusted_network" in plan, plan)
            ctl(broker.data, "level", str(LEVEL))
            await_level(broker.data, LEVEL)
            until(lambda: statuses() == (401, 403), "both are closed")


if __name__ == "__main__":
    sys.exit(main(globals()))
