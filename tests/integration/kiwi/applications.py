"""Programs written against stock Redis libraries (../clients/), and the packages that they need."""
import filecmp
import json
import os
import select
import shutil
import signal
import subprocess
import tempfile

from .check import Unavailable, expect

CLIENTS = os.path.abspath(os.path.join(os.path.dirname(__file__), "..", "clients"))
BUILD = os.environ.get("KIWI_BUILD_DIR") or os.path.join(CLIENTS, "..", "..", "..", "build")
NODE_FOLDER = os.path.abspath(os.path.join(BUILD, "node-clients"))


def source(name):
    return os.path.join(CLIENTS, name)


def require_debian(package):
    state = subprocess.run(["dpkg-query", "-W", "-f", "${db:Status-Status}", package], capture_output=True, check=False)
    if state.stdout != b"installed":
        raise Unavailable(f"{package} is not installed: run scripts/deps.sh --clients")


def require_npm_packages():
    """Installs those of package.json below the build folder, unless they are there."""
    if not (shutil.which("node") and shutil.which("npm")):
        raise Unavailable("node or npm is not installed: run scripts/deps.sh --clients")
    installed = os.path.join(NODE_FOLDER, "installed.json")
    if os.path.exists(installed) and filecmp.cmp(installed, source("package.json"), shallow=False):
        return
    os.makedirs(NODE_FOLDER, exist_ok=True)
    shutil.copy(source("package.json"), NODE_FOLDER)
    done = subprocess.run(["npm", "install", "--no-audit", "--no-fund", "--ignore-scripts", "--silent"],
                          cwd=NODE_FOLDER, timeout=180, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False)
    if done.returncode != 0:
        raise Unavailable(f"npm install failed: {done.stdout.decode(errors='replace')[-300:]}")
    shutil.copy(source("package.json"), installed)


class Application:
    """A program that runs during a `with` block. It may answer each line of its input with a line of JSON.

    Its error output is printed if the block fails. Its children end with it.
    """

    def __init__(self, command, answers=True, **variables):
        self.name = " ".join(os.path.basename(word) for word in command)
        self.log = tempfile.TemporaryFile()
        environment = {**os.environ, "NODE_PATH": os.path.join(NODE_FOLDER, "node_modules"),
                       "PYTHONDONTWRITEBYTECODE": "1", **variables}
        self.process = subprocess.Popen(["setpriv", "--pdeathsig", "KILL", *command], cwd=CLIENTS, env=environment,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE if answers else self.log,
                                        stderr=self.log, bufsize=0, start_new_session=True)

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        try:
            os.killpg(self.process.pid, signal.SIGKILL)
        except ProcessLookupError:
            pass
        self.process.wait()
        with self.log:
            if kind is not None:
                self.log.seek(0)
                print(f"--- {self.name}\n{self.log.read()[-3000:].decode(errors='replace')}", flush=True)

    def running(self):
        return self.process.poll() is None

    def send(self, line):
        self.process.stdin.write(line.encode() + b"\n")

    def read(self, timeout=60.0):
        """The "reply" of its next answer. An "error" fails."""
        expect(select.select([self.process.stdout], [], [], timeout)[0], f"{self.name} gave no answer in {timeout} s")
        line = self.process.stdout.readline()
        expect(line, f"{self.name} ended")
        answer = json.loads(line)
        expect("error" not in answer, f"{self.name}: {answer.get('error')}")
        return answer["reply"]

    def call(self, line, timeout=60.0):
        self.send(line)
        return self.read(timeout)
