"""Users and roles that mosquitto_ctrl has made have the same rights after `skald import`."""
import getpass
import glob
import os
import subprocess

from tests.wire.harness import OWN, Skip, folder, have, main, memory
from tools.testbed import Client, Node, Server, check, equal, free_ports, skald
from tools.testbed.packets import connect, publish, subscribe, unsubscribe

USERS = ("ann", "bob", "eve", "joe", "off", "bound", "writer")
SETUP = """createRole all
addRoleACL all publishClientSend # allow
addRoleACL all subscribePattern # allow
addClientRole writer all
createRole home
addRoleACL home publishClientSend home/# allow 1
addRoleACL home publishClientSend home/door/# deny 2
addRoleACL home publishClientSend home/door/bell allow 3
addRoleACL home subscribePattern home/# allow 1
addRoleACL home subscribePattern home/door/# deny 2
addRoleACL home subscribeLiteral home/door/+ allow
addRoleACL home subscribeLiteral home/+ deny
addRoleACL home publishClientReceive home/door/lock deny
createRole none
addRoleACL none publishClientSend # deny
addRoleACL none subscribePattern # deny
createRole empty
createGroup family
createGroup guests
addGroupRole family all 1
addGroupRole family home 2
addGroupRole guests none
addClientRole ann home
addGroupClient guests ann
addGroupClient family bob 2
addGroupClient guests bob 1
addGroupClient family eve 1
addGroupClient guests eve 2
addClientRole joe empty
disableClient off
createGroup strangers
addGroupRole strangers home
setAnonymousGroup strangers
setClientId bound other"""
SHARES = """
addRoleACL home subscribePattern $share/+/home/# allow 0
addRoleACL home subscribePattern $share/h/# deny 1
addRoleACL home subscribeLiteral $share/h/home/+ allow
addRoleACL home publishClientReceive $share/g/# deny
createRole worker
addRoleACL worker subscribePattern $share/# allow 1
addRoleACL worker subscribePattern +/h/# deny 2
addClientRole joe worker"""
TOPICS = ("home/a", "home/door/lock", "home/door/bell", "shop/a")
FILTERS = (*TOPICS, "#", "home/#", "home/+", "home/door/+", "home/door/#", "+/a", "$SYS/none")
# Unlike Mosquitto, Skald refuses a member that could receive nothing, and groups on $SYS.
SHARED = [f"$share/{group}/{one}" for group in "gh" for one in FILTERS
          if one not in ("home/door/lock", "$SYS/none")]


def rights(port, name, filters):
    """The topics that the user may publish, subscribe to and receive; None: it is kept out."""
    client, writer = Client(port), Client(port)
    if client.ask(connect(name or "guest", user_name=name, password=name and "sesame")).reason != 0:
        return None
    writer.ask(connect("w", user_name="writer", password="sesame"))
    sends = [one for one in TOPICS if (client.ask(publish(one, "x", 1, 1)).reason or 0) < 0x80]
    granted = [one for one in filters if client.ask(subscribe(1, one)).data[-1] < 0x80]
    got = set()
    if filters is SHARED and granted:
        # Groups do not keep the order among each other, so only one stays.
        for one in set(granted) - {"$share/g/home/#"}:
            equal(client.ask(unsubscribe(1, one)).data[-1], 0, "UNSUBACK")
    if {"home/#", "$share/g/home/#"} & set(granted):
        for topic in (*TOPICS, "home/end"):
            writer.ask(publish(topic, topic, 1, 1))
        got = set(iter(lambda: client.next().payload, b"home/end"))
        if filters is SHARED:  # otherwise this member could take the next user's messages
            equal(client.ask(unsubscribe(1, "$share/g/home/#")).data[-1], 0, "UNSUBACK")
    return sends, granted, got


def compare(setup, filters):
    plugins = glob.glob("/usr/lib/*/mosquitto_dynamic_security.so")
    if not plugins:
        raise Skip("the dynamic security plug-in is not installed")
    with folder() as place:
        port = free_ports(1)[0]
        path, config, data = (os.path.join(place, one) for one in ("users.json", "conf", "data"))

        def ctrl(*words):
            subprocess.run([have("mosquitto_ctrl"), *words], check=True, capture_output=True,
                           stdin=subprocess.DEVNULL, timeout=30)
        ctrl("dynsec", "init", path, "admin", "sesame")
        with open(config, "w", encoding="utf-8") as file:
            file.write(f"user {getpass.getuser()}\nlistener {port} 127.0.0.1\n"
                       "allow_anonymous true\n"
                       f"plugin {plugins[0]}\nplugin_opt_config_file {path}\n")
        with Server([have("mosquitto"), "-c", config], port) as old:
            old.wait_until_it_listens()
            for line in [f"createClient {name} -p sesame" for name in USERS] + setup.split("\n"):
                ctrl("-h", "127.0.0.1", "-p", str(port), "-u", "admin", "-P", "sesame", "dynsec",
                     *line.split())
            before = {name: rights(port, name, filters)
                      for name in (*USERS, "admin", "nobody", None)}
        check(len(set(map(str, before.values()))) >= 6, f"too few differences: {before}")
        check(before[None][1], "anonymous clients may subscribe")
        env = {"mqtt.allow_anonymous": "true", "auth.anonymous_role": "mosquitto-anonymous"}
        with Node(arguments=("--port", "0", "--data", data), env=env) as node:
            done = skald("import", path, "--data", data)
            check("Imported: 8 users" in done.stderr, done.stderr)
            for name, wanted in before.items():
                equal(rights(node.port, name, filters), wanted, name)


@OWN
@memory(200)
def test_the_same_rights_as_in_mosquitto():
    compare(SETUP, FILTERS)


@OWN
@memory(200)
def test_the_same_shared_subscriptions_as_in_mosquitto():
    compare(SETUP + SHARES, SHARED)


if __name__ == "__main__":
    raise SystemExit(main(globals()))
