"""`skald ctl --url`: the output of the socket, with the rights of the token."""
import os

from tests.wire.admin.api_site import Site, remote
from tests.wire.harness import OWN, folder, main
from tools.testbed import check, equal, until


@OWN
def test_the_output_is_that_of_the_socket():
    with Site(1) as site:
        reader = site.node.subscriber("a")
        remote(site, "operate", "publish", "a", b"%41&+=\xff", "--user-property", "k=v&")
        equal(reader.next().payload, b"%41&+=\xff")
        remote(site, "operate", "role", "set", "meter", "allow publish +/%u", "deny all #", "--yes")
        remote(site, "operate", "declare", "jobs", "jobs/#")
        for words in (["roles"], ["--json", "roles"], ["listeners"]):
            equal(remote(site, "read", *words), site.ctl(*words))
        # The last use of a token can be noted between the two.
        until(lambda: remote(site, "read", "tokens") == site.ctl("tokens"), "the same tokens")
        equal(remote(site, "operate", "log", "x", fails=True), site.ctl("log", "x", fails=True))
        check("--data" in remote(site, "operate", "rebalance", fails=True), "not in the API")
        check("does not know" in remote(site, "wrong", "status", fails=True), "a wrong token")
        check("SKALD_TOKEN" in remote(site, "", "status", fails=True), "no token")
        remote(site, "wrong", "--data", site.data(0), "status")


@OWN
def test_each_token_keeps_its_rights():
    with folder() as place, Site(1) as site:
        site.ctl("publish", "a", "hidden", "--retain", "--qos", "1")
        until(lambda: "hidden" in remote(site, "watch", "retained", "#"), "the payload")
        check("hidden" not in remote(site, "read", "retained", "#"), "no payload")
        check("needs operate" in remote(site, "watch", "reload", fails=True), "the role")
        site.ctl("tenant", "add", "shop")
        shop = site.add("token", "shop", "--role", "operate", "--tenant", "shop")
        sender = site.add("token", "sender", "--role", "publish", "--topics", "in/#")
        remote(site, shop, "declare", "jobs", "jobs/#")
        check("hidden" not in remote(site, shop, "retained", "#"), "another tenant's payload")
        for words in (["status"], ["nodes"], ["publish", "a", "b", "--tenant", "default"]):
            check("confined" in remote(site, shop, *words, fails=True), str(words))
        remote(site, sender, "publish", "in/1", "x")
        remote(site, sender, "publish", "out/1", "x", fails=True)
        for token in ("read", "watch", shop, sender):
            check("the token" in remote(site, token, "backup", f"{place}/b", fails=True), token)
        equal(os.listdir(place), [])
        remote(site, "operate", "backup", f"{place}/b")
        check("1 retained" in site.ctl("verify", f"{place}/b"), "the backup")


@OWN
def test_the_token_of_a_tenant_takes_printed_names_and_learns_nothing():
    with Site(1) as site:
        for tenant in ("acme", "farm"):
            site.ctl("tenant", "add", tenant)
            user = f"{tenant}/bob"
            site.node.client("meter", user_name=user, password=site.add("user", user))
        token = site.add("token", "eve", "--role", "operate", "--tenant", "acme")
        check("acme/meter" in remote(site, token, "client", "acme/meter"), "its own client")
        for name in ("farm/meter", "nobody/meter"):
            equal(remote(site, token, "client", name), "There is no such client.\n")


if __name__ == "__main__":
    raise SystemExit(main(globals()))
