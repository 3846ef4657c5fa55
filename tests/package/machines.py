"""Machines for tests: each has processes, files, a name and a network address of its own. All of it ends
with the test."""
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time

HERE = os.path.dirname(os.path.realpath(__file__))
SOURCE = os.path.dirname(os.path.dirname(HERE))


def run(*words, timeout=60, **options):
    return subprocess.run(words, check=True, capture_output=True, text=True, timeout=timeout, **options).stdout


def eventually(what, condition, limit=90):
    end = time.monotonic() + limit
    while not condition():
        if time.monotonic() > end:
            raise RuntimeError("not in time: " + what)
        time.sleep(0.1)


class Machine:
    """On the bridge of the test. `words`: the first process; it sets the name, and makes the file `booted`."""

    def __init__(self, name, address, words, log, booted=None):
        self.name = name
        self.process = subprocess.Popen(
            ["unshare", "--net", "--mount", "--uts", "--pid", "--fork", "--kill-child", *words],
            stdin=subprocess.DEVNULL, stdout=open(log, "a"), stderr=subprocess.STDOUT)
        try:
            # Nobody may enter before the first process is there. Whoever did would become the first one, and the
            # machine would end with them.
            eventually(name + " has its first process", self.first_process)
            self.pid = self.first_process()
            eventually(name + " has its name", lambda: self.finish("hostname").stdout.strip() == name and (
                not booted or os.path.exists(booted)))
        except RuntimeError as error:
            raise RuntimeError("%s\n%s" % (error, run("tail", "-n", "30", log))) from None
        run("ip", "link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", self.pid)
        run("ip", "link", "set", name, "master", "bridge", "up")
        for words in ("link set lo up", "address add %s/24 dev eth0" % address, "link set eth0 up"):
            run("nsenter", "--target", self.pid, "--net", "ip", *words.split())

    def first_process(self):
        """Its id as this test sees it; empty if there is none."""
        return subprocess.run(["pgrep", "--parent", str(self.process.pid)], capture_output=True, text=True).stdout.strip()

    def finish(self, command, timeout=120, **environment):
        """Types a command; what came of it."""
        return subprocess.run(
            ["nsenter", "--target", self.pid, "--net", "--mount", "--uts", "--pid", "bash", "-c", command],
            capture_output=True, text=True, timeout=timeout, stdin=subprocess.DEVNULL, env={**os.environ, **environment})

    def type(self, command, **options):
        """Types a command that has to succeed; its output."""
        done = self.finish(command, **options)
        if done.returncode != 0:
            raise RuntimeError("%s# %s\n%s%s" % (self.name, command, done.stdout, done.stderr))
        return done.stdout

    def end(self):
        os.kill(int(self.pid), signal.SIGKILL)
        self.process.wait()
        # Its name is free again at once.
        subprocess.run(["ip", "link", "delete", self.name], capture_output=True)


def main(inside, usage, arguments, prepare=lambda *_: None):
    """Runs `inside(FOLDER, ARGUMENT ...)` where machines can be made, and ends with what it returns; before that
    `prepare` with the same arguments."""
    if sys.argv[1:2] == ["--inside"]:
        run("ip", "link", "add", "bridge", "type", "bridge")
        run("ip", "address", "add", "10.0.0.100/24", "dev", "bridge")
        run("ip", "link", "set", "bridge", "up")
        sys.exit(inside(*sys.argv[2:]))
    if len(sys.argv) != arguments + 1:
        sys.exit(usage)
    if os.geteuid() != 0 or not shutil.which("ip"):
        print("skipped: needs root and the program ip")
        sys.exit(77)
    with tempfile.TemporaryDirectory(prefix="swarm-") as folder:
        prepare(folder, *map(os.path.realpath, sys.argv[1:]))
        # bash waits for whatever loses its parent.
        code = subprocess.run(
            ["unshare", "--mount", "--pid", "--net", "--ipc", "--fork", "--kill-child", "--propagation", "private",
             "--mount-proc", "bash", "-c", '"$@" & wait $!', "bash", sys.executable, os.path.realpath(sys.argv[0]),
             "--inside", folder, *map(os.path.realpath, sys.argv[1:])]).returncode
        # Those of its machines and containers.
        subprocess.run(["find", "/sys/fs/cgroup", "-depth", "-type", "d", "-path", "*/%s*" % os.path.basename(folder),
                        "-exec", "rmdir", "{}", "+"], capture_output=True)
    sys.exit(code)
