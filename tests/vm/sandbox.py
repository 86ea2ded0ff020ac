"""Cases of package.py: features that the unit's sandbox could break."""
import re

from tools.testbed import check

from .service import wait

TARGET = """listen target
  mode http
  bind :8443 ssl crt /etc/skald/guest.pem
  log stdout format raw daemon
  option httplog
  http-request return status 200
"""
FEATURES = """
[[listener]]
port = 443
protocol = "tls"
certificate_file = "/etc/skald/guest.pem"
key_file = "/etc/skald/guest.pem.key"
[backup]
directory = "/var/backups/skald"
command = 'gzip <"$1" >/tmp/a && curl -fsS --cacert /etc/skald/guest.pem https://guest:8443/backup'
[[bridge]]
name = "bridge"
addresses = ["guest:1884"]
topics = ["out/# out 1"]
[[sink]]
name = "http"
filter = "out/#"
type = "http"
url = "https://guest:8443/sink"
ca_file = "/etc/skald/guest.pem"
[[sink]]
name = "postgresql"
filter = "out/#"
type = "postgresql"
url = "postgresql://nobody@guest:1/none"
[[sink]]
name = "kafka"
filter = "out/#"
type = "kafka"
url = "kafka://guest:1"
topic = "none"
"""
CLUSTER = """[cluster]
env = "Prod"
port = 788{number}
time_scale = 4
seed_endpoints = ["guest:7881", "guest:7882", "guest:7883"]
certificate_file = "/etc/skald/nodes/node{number}.pem"
key_file = "/etc/skald/nodes/node{number}.key"
authority_file = "/etc/skald/nodes/authority.pem"
"""
SHARE = "chown -R root:skald /etc/skald; chmod -R g+rX /etc/skald"


def features(service, _):
    machine = service.machine
    machine.write("/etc/target.cfg", TARGET)
    machine.run(f"""cd /etc/skald
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=guest \
          -addext subjectAltName=DNS:guest -keyout guest.pem.key -out guest.pem
        {SHARE}
        systemd-run -u https haproxy -f /etc/target.cfg
        systemd-run -u far -p Type=notify skald node --port 1884 --data /srv/far""")
    # From here on, a forbidden system call kills the node, so none goes unnoticed.
    service.override("SystemCallErrorNumber=")
    machine.follow("ReadWritePaths=")
    service.configure(FEATURES)
    service.restart()
    service.ctl("publish", "out/bridged", "a", "--qos", "1", "--retain")
    for line in ("POST /sink", "GET /backup", "the command has succeeded"):
        wait(lambda line=line: line in machine.journal(), line)
    wait(lambda: "out/bridged" in machine.run("skald ctl --data /srv/far retained '#'"),
         "the bridge delivers")
    for sink in ("postgresql", "kafka"):  # the guest has no such servers
        tried = machine.attempt(f"skald ctl sink test {sink}")[1]
        check("Connection refused" in tried, tried)
    machine.run("openssl s_client -verify_return_error -CAfile /etc/skald/guest.pem guest:443")
    for name in ("process_resident_memory_bytes", "process_open_fds"):  # they come from /proc
        check(service.metric(name) > 0, name)
    service.check_sound()
    service.configure()
    machine.run("systemctl stop https far")


def rebuild(service, _):
    """Two nodes join, outside the unit. Then the unit's node is damaged, and heals."""
    machine = service.machine
    machine.run(f"skald cert --dir /etc/skald/nodes --env Prod node1 node2 node3; {SHARE}")
    service.configure(CLUSTER.format(number=1))
    machine.follow("systemctl restart --no-block")
    for number in (2, 3):
        machine.write(f"/srv/{number}.toml",
                      f'[node]\nname = "node{number}"\n' + CLUSTER.format(number=number))
        machine.run(f"systemd-run skald node --config /srv/{number}.toml --data /srv/{number} "
                    "--port 0")
    wait(lambda: service.show("SubState") == "running" and service.api("status")["may_fail"],
         "three nodes have the data")
    pid, before = service.show("MainPID"), service.api("status")["self"]
    machine.run("""for file in $(find /var/lib/skald -name '*.ldb'); do
        echo damage | dd of=$file bs=1 seek=20 conv=notrunc,fsync; done
        skald ctl scrub --no-wait""")
    wait(lambda: re.search(rf"(?s)empties its data.*skald\[{pid}\][^\n]*listens on",
                           machine.journal()), "the same process serves again")
    wait(lambda: machine.attempt("skald ctl health")[0], "the node is ready")
    check(service.api("status")["self"] != before, "the node has kept its id")
