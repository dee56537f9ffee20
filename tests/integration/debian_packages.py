"""The packages of scripts/package.sh, from installation to purge, in a fresh Debian 12 whose own systemd runs the
unit. Needs root and a Debian mirror; the root that debootstrap makes is kept in BUILD/debian-12."""
import glob
import os
import re
import shutil
import tempfile

from kiwi.check import Unavailable, eventually, expect, expect_equal, run
from kiwi.consumer import ROOT, output_of
from kiwi.debian import Debian

BUILD = os.environ.get("KIWI_BUILD_DIR") or os.path.join(ROOT, "build")
CONFIG = "/etc/kiwi/kiwi.conf"
CLI = "redis-cli -p 7379"
CERT = "/etc/kiwi/node.crt"
TLS_CLI = f"REDISCLI_AUTH=secret {CLI} --tls --cacert {CERT} --cert {CERT} --key /etc/kiwi/node.key"


def unit(debian, name):
    return debian.run(f"systemctl show kiwi --value --property {name}").strip()


def expect_reply(debian, command, reply):
    eventually(60, command, lambda: debian.run(command).strip() == reply)


def package(debian, name):
    [path] = glob.glob(f"packages/{name}_*.deb", root_dir=debian.root)
    return "/" + path


def installs_and_waits(debian):
    debian.install(package(debian, "kiwi-server"))
    expect_equal(debian.run("command -v cc gcc g++ clang", check=False), "", "compilers")
    expect_equal((unit(debian, "ActiveState"), unit(debian, "UnitFileState")), ("inactive", "disabled"), "the new unit")
    expect_equal(debian.run(f"stat -c '%U:%G %a' {CONFIG} /var/lib/kiwi"), "root:kiwi 640\nkiwi:kiwi 750\n", "modes")
    expect_equal(debian.run("systemd-analyze verify --man=no kiwi.service"), "", "objections to the unit")
    print(debian.run("systemd-analyze security --threshold=20 kiwi.service").splitlines()[-1])


def serves_as_its_own_user(debian):
    debian.run("systemctl enable --now kiwi")
    expect_equal(debian.run(f"{CLI} PING"), "PONG\n", "the reply as soon as systemctl has returned")
    expect_reply(debian, f"{CLI} SET greeting hello", "OK")
    expect_reply(debian, f"{CLI} EVAL 'return redis.call(\"GET\", KEYS[1])' 1 greeting", "hello")
    process = "/proc/" + unit(debian, "MainPID")
    expect_equal(debian.run(f"stat -c %U {process}"), "kiwi\n", "the user")
    expect(re.search(r"^Seccomp:\t2$", debian.run(f"cat {process}/status"), re.MULTILINE), "no system call filter")
    nice = {line.rsplit(")", 1)[1].split()[16] for line in debian.run(f"cat {process}/task/*/stat").splitlines()}
    expect_equal(len(nice), 2, f"priorities of the threads, {nice}")
    debian.run("kiwi-node backup --dir /var/lib/kiwi/node --to /var/backups/kiwi")


def restarts_unless_an_operator_is_needed(debian):
    debian.run(f"kill -KILL {unit(debian, 'MainPID')}")
    eventually(60, "a restart", lambda: (unit(debian, "NRestarts"), unit(debian, "ActiveState")) == ("1", "active"))
    for setting, code in (("no-such-flag = 1", "2"), ("cluster-token = other", "3")):
        debian.run(f"echo '{setting}' >>{CONFIG}; ! systemctl restart kiwi")
        expect_equal((unit(debian, "ActiveState"), unit(debian, "ExecMainStatus")), ("failed", code), setting)
        debian.run(f"sed -i '$d' {CONFIG}")


def new_certificate(debian):
    output_of("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=kiwi", "-addext",
              "subjectAltName=IP:127.0.0.1", "-keyout", "node.key", "-out", "node.crt", cwd=debian.path("/etc/kiwi"))
    debian.run("cd /etc/kiwi; tee clients-ca.crt nodes-ca.crt <node.crt; chgrp kiwi node.*; chmod 640 node.*")


def reloads_certificates(debian):
    new_certificate(debian)
    debian.run(f"sed -i -E 's/^#(tls-|http-|requirepass)/\\1/; s/PASSWORD/secret/' {CONFIG}; systemctl start kiwi")
    expect_reply(debian, f"{TLS_CLI} GET greeting", "hello")
    pid = unit(debian, "MainPID")
    new_certificate(debian)
    debian.run(f"! {TLS_CLI} PING && systemctl reload kiwi")
    expect_reply(debian, f"{TLS_CLI} GET greeting", "hello")
    expect_equal(unit(debian, "MainPID"), pid, "the process")


def upgrade_keeps_config_and_data(debian):
    """To a later version that brings another config file."""
    debian.run(f"dpkg-deb --raw-extract {package(debian, 'kiwi-server')} /later; echo '# new' >>/later{CONFIG}; "
               "sed -i '/^Version:/s/$/+1/' /later/DEBIAN/control; dpkg-deb -Znone --build /later /later.deb")
    before, pid = debian.run(f"cat {CONFIG}; stat -c '%U:%G %a' {CONFIG}"), unit(debian, "MainPID")
    debian.install("/later.deb")
    expect_equal(debian.run(f"cat {CONFIG}; stat -c '%U:%G %a' {CONFIG}"), before, "the config")
    expect(unit(debian, "MainPID") not in (pid, "0"), "the node was not restarted")
    expect_reply(debian, f"{TLS_CLI} GET greeting", "hello")
    expect_reply(debian, f"journalctl _PID={pid} | grep -o 'event=stopped.*'", "event=stopped exit_code=0")
    debian.run("systemctl stop kiwi; dpkg --install /later.deb")
    expect_equal(unit(debian, "ActiveState"), "inactive", "a stopped node after an upgrade")


def remove_and_purge_keep_data(debian):
    debian.run("systemctl start kiwi; apt-get remove -y kiwi-server")
    expect_equal(unit(debian, "ActiveState"), "inactive", "the unit after remove")
    debian.run(f"grep -q secret {CONFIG}; apt-get purge -y kiwi-server; test ! -e {CONFIG}")
    debian.install(package(debian, "kiwi-server"))
    debian.run("systemctl start kiwi")
    expect_reply(debian, f"{CLI} GET greeting", "hello")


def a_cluster_starts_one_by_one(debian):
    """Three copies of the unit, with host names and with their data in a folder of the operator's."""
    members = {i: f"host{i}:700{i}@1700{i}" for i in (1, 2, 3)}
    founders = ",".join(f"{i}={address}" for i, address in members.items())
    debian.run("echo 127.0.0.1 host1 host2 host3 >>/etc/hosts; install -d -o kiwi /srv/kiwi")
    debian.run("sed s/kiwi.conf/%i.conf/ /lib/systemd/system/kiwi.service "
               ">/etc/systemd/system/kiwi@.service; printf '[Service]\\nReadWritePaths=/srv/kiwi\\n' "
               ">>/etc/systemd/system/kiwi@.service; systemctl daemon-reload")
    for i, address in members.items():
        settings = (f"id = {i}\ndir = /srv/kiwi/{i}\naddress = {address}\ninitial-cluster = {founders}\n"
                    "election-timeout-ms = 2000")
        debian.run(f"(cat {CONFIG}; echo '{settings}') >/etc/kiwi/{i}.conf; systemctl start kiwi@{i}")
    for i in members:
        expect_reply(debian, f"redis-cli -p 700{i} SET k v", "OK")
    [leader] = [i for i in members if "raft_role:leader" in debian.run(f"redis-cli -p 700{i} INFO raft")]
    debian.run(f"systemctl stop kiwi@{leader}")
    log = eventually(60, "a graceful shutdown",
                     lambda: debian.run(f"journalctl -u kiwi@{leader} >/log; grep -q exit_code=0 /log; cat /log"))
    shutdown = log.split("event=signal")[1]
    expect("role=follower" in shutdown and "leadership_not_handed_over" not in shutdown, f"no transfer:{shutdown}")
    debian.run("systemctl stop 'kiwi@*'")


def laboratory_runs(debian):
    debian.install(package(debian, "kiwi-lab"))
    for backend in ("sim", "process"):
        debian.run(f"kiwi-fault run /usr/share/kiwi-lab/scenarios/paused_leader.scenario --backend {backend}")


def an_application_builds(debian):
    """With nothing but what the package depends on."""
    debian.install(package(debian, "libkiwi-dev"), "g++", "cmake", "make")
    shutil.copytree(os.path.join(ROOT, "examples/lock_service"), debian.path("/lock_service"))
    debian.run("cd /lock_service; cmake -B build; cmake --build build; build/lock_service data")


STEPS = [installs_and_waits, serves_as_its_own_user, restarts_unless_an_operator_is_needed, reloads_certificates,
         upgrade_keeps_config_and_data, remove_and_purge_keep_data, a_cluster_starts_one_by_one, laboratory_runs,
         an_application_builds]


def main(_):
    missing = [tool for tool in ("dh", "lintian", "debootstrap", "systemd-nspawn") if not shutil.which(tool)]
    if missing or os.geteuid() != 0:
        raise Unavailable("needs root, and " + (", ".join(missing) or "nothing else") + " (scripts/deps.sh --clients)")
    output_of(os.path.join(ROOT, "scripts/package.sh"))
    print(output_of("lintian", "--fail-on", "error", *glob.glob(f"{BUILD}/packages/*.deb")), flush=True)
    with tempfile.TemporaryDirectory(prefix="kiwi-test-", dir=os.environ.get("KIWI_TEST_DIR")) as folder, \
            Debian(os.path.join(BUILD, "debian-12"), folder) as debian:
        shutil.copytree(f"{BUILD}/packages", debian.path("/packages"))
        for step in STEPS:  # each goes on from the one before
            try:
                step(debian)
            except AssertionError:
                print(debian.run("journalctl -u 'kiwi*' -n 40", check=False))
                raise
            print(f"  ok      {step.__name__}", flush=True)


if __name__ == "__main__":
    run(main)
