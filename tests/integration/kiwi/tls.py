"""Certificates, made by the openssl command, and nodes that use them."""
import contextlib
import os
import shutil
import ssl
import subprocess
import tempfile

from .check import Unavailable, eventually, expect_equal
from .cluster import Cluster

BOTH_USAGES = "serverAuth,clientAuth"
PATIENT = ["--election-timeout-ms", "2000", "--request-timeout-ms", "60000"]


def openssl(*args):
    if shutil.which("openssl") is None:
        raise Unavailable("openssl is not installed")
    done = subprocess.run(["openssl", *map(str, args)], capture_output=True, text=True, check=False)
    expect_equal(done.returncode, 0, f"openssl {args}: {done.stderr}")
    return done.stdout


class Certificate:
    """Of a CA, unless it is given a `usage`. Signed by itself, unless it is given an `issuer`."""

    def __init__(self, folder, name, issuer=None, usage=None, names="IP:127.0.0.1", days=30):
        self.folder = folder
        self.cert = os.path.join(folder, name + ".crt")
        self.key = os.path.join(folder, name + ".key")
        extensions = [f"basicConstraints=critical,CA:{'FALSE' if usage else 'TRUE'}"]
        extensions += [f"extendedKeyUsage={usage}", f"subjectAltName={names}"] if usage else ["keyUsage=keyCertSign"]
        openssl("req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", days,
                "-subj", f"/CN={name}", "-keyout", self.key, "-out", self.cert,
                *(word for extension in extensions for word in ("-addext", extension)),
                *(["-CA", issuer.cert, "-CAkey", issuer.key] if issuer else []))

    def issue(self, name, usage=BOTH_USAGES, **more):
        return Certificate(self.folder, name, self, usage, **more)

    def flags(self):
        return ["--tls-cert-file", self.cert, "--tls-key-file", self.key]


class Pki:
    """A CA for nodes, one for clients and one that nobody trusts, each with a certificate that it has signed."""

    def __init__(self, folder):
        self.folder = folder
        self.peers_ca = Certificate(folder, "peers-ca")
        self.clients_ca = Certificate(folder, "clients-ca")
        self.foreign_ca = Certificate(folder, "foreign-ca")
        self.node = self.peers_ca.issue("node")
        self.client = self.clients_ca.issue("client", "clientAuth")
        self.foreign = self.foreign_ca.issue("foreign")

    def flags(self, cluster="yes"):
        return [*self.node.flags(), "--tls-ca-cert-file", self.clients_ca.cert,
                "--tls-cluster-ca-cert-file", self.peers_ca.cert, "--tls-cluster", cluster]

    def client_flags(self):
        """Of redis-cli, redis-benchmark and the subcommands."""
        return ["--tls", "--cacert", self.peers_ca.cert, "--cert", self.client.cert, "--key", self.client.key]

    def context(self, certificate):
        """Of a client that shows this certificate, or none."""
        context = ssl.create_default_context(cafile=self.peers_ca.cert)
        if certificate:
            context.load_cert_chain(certificate.cert, certificate.key)
        return context

    def cluster(self, nodes, *extra, start=True, password=None):
        """A Cluster with mutual TLS on both ports."""
        cluster = Cluster(nodes, [*self.flags(), *extra, *(["--requirepass", password] if password else [])], start)
        for node in cluster.nodes:
            node.tls, node.password = self.context(self.client), password
        return cluster


@contextlib.contextmanager
def temporary_pki():
    with tempfile.TemporaryDirectory(prefix="kiwi-pki-") as folder:
        yield Pki(folder)


def move_to(mode, node, cluster, pki, load):
    """One step of a rolling restart: the node comes back with this --tls-cluster, and all links are up again."""
    expect_equal(node.stop(), 0, f"exit code of node {node.id}")
    node.extra += pki.flags(mode)
    node.tls = load.tls[node.redis_port] = pki.context(pki.client)
    expect_equal(node.start().wait_port().info("server")["tls_cluster"], mode, "INFO")
    eventually(60.0, f"all links are up with node {node.id} at {mode}", lambda: all(
        len(other.info()["raft_connected_peers"].split()) == len(cluster.nodes) - 1 for other in cluster.nodes))
    acknowledged = load.acknowledged_count()
    eventually(60.0, "writes go on", lambda: load.acknowledged_count() > acknowledged + 20)
    applied = cluster.wait_leader().applied()
    eventually(60.0, f"node {node.id} catches up", lambda: node.applied() >= applied)


def logged(node, text):
    """How often."""
    with open(node.log_path, encoding="utf-8", errors="replace") as log:
        return log.read().count(text)
