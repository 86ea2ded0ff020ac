"""What these tests need of their machine: programs, and namespaces that end with the test."""
import glob
import os
import shlex
import shutil
import subprocess
import sys
import tempfile
import traceback

from tools.testbed import ROOT, Skip, check

HOME = f"{ROOT}/build-deploy"
PACKAGES = ["kubernetes-helm", "kubernetes-server", "kubernetes-node", "kubernetes-client", "etcd",
            "coredns", "docker-compose"]
# Debian's packages, and a program of each.
UNPACKED = {"docker-registry": "docker-registry", "containerd": "containerd", "runc": "runc",
            "containernetworking-plugins": "host-local"}
UNSHARE = ["unshare", "--net", "--pid", "--uts", "--ipc", "--mount-proc", "--kill-child"]


def attempt(*command, **options):
    return subprocess.run(command, capture_output=True, text=True, check=False, **options)


def run(*command, **options):
    done = attempt(*command, **options)
    check(done.returncode == 0, f"{shlex.join(command)}: {done.stdout}{done.stderr}")
    return done.stdout


def write(path, content):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "wb") as file:
        file.write(content.encode() if isinstance(content, str) else content)
    return path


def read(path):
    with open(path, encoding="utf-8", errors="replace") as file:
        return file.read()


def certificate(stem, name):
    """Makes STEM.crt, which signs itself, and STEM.key. `name`: "IP:..." or "DNS:..."."""
    run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
        "-subj", f"/CN={os.path.basename(stem)}", "-addext", f"subjectAltName={name}",
        "-out", f"{stem}.crt", "-keyout", f"{stem}.key")
    return {"tls.crt": read(f"{stem}.crt"), "tls.key": read(f"{stem}.key")}


def unpack_programs(name, to):
    """Takes them out of a Debian package. Installing it would change the machine."""
    with tempfile.TemporaryDirectory() as folder:
        run("apt-get", "download", name, cwd=folder)
        run("dpkg-deb", "-x", os.listdir(folder)[0], "root", cwd=folder)
        for place in ("*bin", "cni"):
            for program in glob.glob(f"{folder}/root/**/{place}/*", recursive=True):
                if os.path.isfile(program):
                    shutil.copy(program, to)


def isolated(test):
    """Starts this program again with a network, mounts and processes of its own, and there calls
    test(folder). The folder stays if the test fails."""
    if folder := os.environ.get("DEPLOY_TEST_FOLDER"):
        code = 0
        try:
            test(folder)
        except Skip as why:
            print(f"skipped: {why}")
        except Exception:
            traceback.print_exc()
            code = 1
        os._exit(code)  # the kernel ends all that the test has started
    if os.geteuid() != 0:
        raise SystemExit("this test makes namespaces, so it takes root")
    if refusal := attempt(*UNSHARE, "true").stderr:
        print(f"skipped: this machine allows no namespaces: {refusal.strip()}")
        return
    if not os.path.exists(f"{HOME}/bin/kubelet"):
        if not shutil.which("micromamba"):
            raise SystemExit(f"micromamba is needed to install {', '.join(PACKAGES)}")
        run("micromamba", "create", "-y", "-q", "-p", HOME, "-c", "conda-forge", *PACKAGES)
    for package, program in UNPACKED.items():
        if not os.path.exists(f"{HOME}/bin/{program}"):
            unpack_programs(package, f"{HOME}/bin")
    folder = tempfile.mkdtemp(prefix="skald-deploy-")
    # The shell is the first process, and collects the orphans.
    code = subprocess.call(
        ["setpriv", "--pdeathsig", "KILL", *UNSHARE,
         "bash", "-c", '"$@"; exit', "-", sys.executable, "-u", *sys.orig_argv[1:]],
        env={"PATH": f"{HOME}/bin:{os.environ['PATH']}", "HOME": folder, "PYTHONPATH": ROOT,
             "DEPLOY_TEST_FOLDER": folder})
    if code != 0:
        raise SystemExit(f"failed; the logs are in {folder}/logs")
    shutil.rmtree(folder)
