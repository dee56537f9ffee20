"""A fresh Debian 12 without a compiler, booted with its own systemd and a network of nothing but loopback."""
import os
import shutil
import signal
import subprocess

from .check import Unavailable, eventually, expect
from .consumer import output_of
from .process import Process

NAME = f"kiwi-test-{os.getpid()}"
ENVIRONMENT = {"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive", "LC_ALL": "C.UTF-8"}


def bootstrap(cache):
    """Makes the folder `cache` a Debian root, once, from the mirror that this host's apt uses."""
    if os.path.isdir(cache):
        return
    mirrors = output_of("apt-get", "indextargets", "--format", "$(REPO_URI)",
                        "Codename: bookworm", "Label: Debian").split()
    if not mirrors:
        raise Unavailable("apt knows no mirror of Debian 12")
    partial = cache + ".partial"
    shutil.rmtree(partial, ignore_errors=True)
    # A mount namespace of its own, so that an interrupted run leaves nothing mounted.
    output_of("unshare", "--mount", "debootstrap", "--variant=minbase", "--include=systemd,systemd-sysv,redis-tools",
              "bookworm", partial, mirrors[0])
    os.rename(partial, cache)


def make_cgroups():
    """Where systemd does not run the host, nobody else gives the container a cgroup of its own."""
    if os.path.isdir("/run/systemd/system"):
        return []
    with open("/proc/self/cgroup", encoding="utf-8") as file:
        own = dict(line.strip().split(":", 2)[1:] for line in file)
    mounts = {"": "unified" if os.path.isdir("/sys/fs/cgroup/unified") else "", "name=systemd": "systemd"}
    cgroups = [f"/sys/fs/cgroup/{mount}{own[name]}/{NAME}" for name, mount in mounts.items() if name in own]
    try:
        for cgroup in cgroups:
            os.mkdir(cgroup)
    except OSError as error:
        raise Unavailable(f"no cgroup for a container: {error}") from None
    return cgroups


class Debian:
    """`with Debian(cache, folder) as debian:` boots a copy of the root `cache` in `folder`."""

    def __init__(self, cache, folder):
        self.cache = cache
        self.root = os.path.join(folder, "root")
        self.log_path = os.path.join(folder, "console.log")
        self.cgroups = []
        self.container = None
        self.init = None

    def __enter__(self):
        bootstrap(self.cache)
        output_of("cp", "-a", self.cache, self.root)
        shutil.copy("/etc/resolv.conf", self.path("/etc"))
        self.apt_online("update")
        self.cgroups = make_cgroups()
        try:
            self._boot()
        except BaseException:
            self.__exit__()
            raise
        return self

    def _boot(self):
        enter = "".join(f"echo $$ >{cgroup}/cgroup.procs && " for cgroup in self.cgroups)
        self.container = Process(
            ["sh", "-c", enter + 'exec "$@"', "sh", "systemd-nspawn", "--boot", "--directory", self.root,
             "--private-network", "--register=no", "--console=pipe", "--link-journal=no", "--resolv-conf=off",
             f"--machine={NAME}", *(["--keep-unit"] if self.cgroups else [])], self.log_path)
        eventually(180, "the container has booted", lambda: not self.container.running() or self._has_booted())
        if not self.container.running():
            raise Unavailable("systemd-nspawn does not run here: " + " ".join(self.container.log_tail(3).split()))

    def _has_booted(self):
        """By name: until it has become systemd, a child of systemd-nspawn may still be in the host's root."""
        for child in output_of("pgrep", "--parent", str(self.container.pid), "--exact", "systemd").split():
            self.init = child
            return self.run("systemctl is-system-running --wait", check=False).strip() in ("running", "degraded")
        return False

    def __exit__(self, *_):
        if self.container:
            self.container.signal(signal.SIGTERM)
            self.container.wait(120)
        for cgroup in self.cgroups:
            for folder, _folders, _files in os.walk(cgroup, topdown=False):
                os.rmdir(folder)

    def path(self, inside):
        return self.root + inside

    def apt_online(self, *arguments):
        """apt-get with the host's network."""
        output_of("env", "-i", *(f"{name}={value}" for name, value in ENVIRONMENT.items()), "chroot", self.root,
                  "apt-get", "-y", "--no-install-recommends", *arguments)

    def install(self, *packages):
        self.apt_online("install", "--download-only", *packages)
        self.run("apt-get install -y --no-install-recommends -o Dpkg::Options::=--force-confold " + " ".join(packages))

    def run(self, script, check=True):
        """Runs a shell script as the container's root. Both its outputs."""
        done = subprocess.run(["nsenter", "--target", self.init, "--all", "--root", "--wd", "sh", "-ec", script],
                              env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True, timeout=900, check=False)
        expect(done.returncode == 0 or not check, f"{script} failed:\n{done.stdout[-4000:]}")
        return done.stdout
