"""Certificates for tests, made by the openssl program."""
import os
import subprocess
import time

from tests.wire.clocks import wrong_clock
from tests.wire.harness import have
from tools.testbed import write_file

KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes")


class Authority:
    """Signs certificates; all files are in `place`."""

    def __init__(self, place, name="authority", above=None, days=3650):
        """`above`: the authority that signs this one; None: it is a root."""
        self.place, self.name, self.serial = place, name, 0
        signer = ("-CA", above.file, "-CAkey", above.path(f"{above.name}.key")) if above else ()
        # Python 3.13 refuses an authority that does not say what its key is for.
        self.run("req", "-x509", *KEY, "-days", str(days), "-subj", f"/CN={name}", *signer,
                 "-addext", "keyUsage=critical,keyCertSign,cRLSign",
                 "-keyout", self.path(f"{name}.key"), "-out", self.file)

    @property
    def file(self):
        return self.path(f"{self.name}.pem")

    def path(self, name):
        return os.path.join(self.place, name)

    def run(self, *arguments, ahead=0):
        clock = wrong_clock(f"{ahead:+}") if ahead else {}
        subprocess.run([have("openssl"), *arguments], check=True, capture_output=True, timeout=60,
                       env={**os.environ, **clock})

    def sign(self, name, alternative="DNS:localhost,IP:127.0.0.1", days=365, file=None,
             new_key=KEY, ahead=0):
        """(certificate, key) of a subject with this common name, valid in `ahead` seconds."""
        self.serial += 1
        file = file or f"{name}-{self.serial}"
        certificate, key, request, extensions = (self.path(f"{file}.{ending}")
                                                 for ending in ("pem", "key", "csr", "ext"))
        self.run("req", *new_key, "-subj", f"/CN={name}", "-utf8", "-keyout", key, "-out", request)
        write_file(extensions, f"subjectAltName={alternative}\nauthorityKeyIdentifier=keyid\n")
        self.run("x509", "-req", "-in", request, "-CA", self.file, "-CAkey",
                 self.path(f"{self.name}.key"), "-set_serial", str(self.serial), "-days", str(days),
                 "-extfile", extensions, "-out", certificate, ahead=ahead)
        return certificate, key

    def revoke(self, *certificates, valid=(0, 30 * 86400)):
        """The file of a revocation list that holds them. `valid`: in seconds from now."""
        database, config = self.path("index.txt"), self.path("ca.conf")
        with open(database, "w", encoding="ascii"):
            pass
        write_file(config, f"[ca]\ndefault_ca=it\n[it]\ndatabase={database}\ndefault_md=sha256\n")
        key = ("-cert", self.file, "-keyfile", self.path(f"{self.name}.key"), "-config", config)
        for certificate in certificates:
            self.run("ca", *key, "-revoke", certificate)
        start, end = (time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + one))
                      for one in valid)
        self.run("ca", *key, "-gencrl", "-crl_lastupdate", start, "-crl_nextupdate", end,
                 "-out", self.path("revoked.pem"))
        return self.path("revoked.pem")
