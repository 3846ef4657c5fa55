"""Machines for tests: each has processes, files, a name and a network address of its own. All of it ends
with the test."""
import contextlib
import os
import signal
import subprocess
import sys
import tempfile
import time
import zlib

HERE = os.path.dirname(os.path.realpath(__file__))
SOURCE = os.path.dirname(os.path.dirname(HERE))
# The test's own address.
BRIDGE = "10.0.0.100"


def run(*words, timeout=60, **options):
    return subprocess.run(words, check=True, capture_output=True, text=True, timeout=timeout,
                          **options).stdout


def eventually(what, condition, limit=90, pause=0.1):
    end = time.monotonic() + limit
    while not condition():
        if time.monotonic() > end:
            raise RuntimeError("not in time: " + what)
        time.sleep(pause)


def hardware_address(name):
    """It is the same after a reboot, so the neighbours' ARP caches stay valid."""
    return "02:00:" + zlib.crc32(name.encode()).to_bytes(4, "big").hex(":")


class Machine:
    """On the bridge of the test. `words`: the first process, which sets the name and makes `booted`."""
    shell = "bash"

    def __init__(self, name, address, words, log, booted=None):
        self.name, self.address = name, address
        self.process = subprocess.Popen(
            ["unshare", "--net", "--mount", "--uts", "--pid", "--fork", "--kill-child", *words],
            stdin=subprocess.DEVNULL, stdout=open(log, "a"), stderr=subprocess.STDOUT)
        try:
            # Nobody may enter before the first process is there. Whoever did would become the first one,
            # and the machine would end with them.
            eventually(name + " has its first process", self.first_process)
            self.pid = self.first_process()
            eventually(name + " has its name", lambda: self.finish("hostname").stdout.strip() == name and (
                not booted or os.path.exists(booted)))
        except RuntimeError as error:
            raise RuntimeError("%s\n%s" % (error, run("tail", "-n", "30", log))) from None
        run("ip", "link", "add", name, "type", "veth", "peer", "name", "eth0", "address",
            hardware_address(name), "netns", self.pid)
        run("ip", "link", "set", name, "master", "bridge", "up")
        for words in ("link set lo up", "address add %s/24 dev eth0" % address, "link set eth0 up"):
            run("nsenter", "--target", self.pid, "--net", "ip", *words.split())

    def first_process(self):
        """Its id as this test sees it; empty if there is none."""
        return subprocess.run(["pgrep", "--parent", str(self.process.pid)], capture_output=True,
                              text=True).stdout.strip()

    def finish(self, command, timeout=300, typed="", **environment):
        """Types a command, and `typed` as its input; what came of it."""
        return subprocess.run(
            ["nsenter", "--target", self.pid, "--net", "--mount", "--uts", "--pid", self.shell, "-c",
             command],
            capture_output=True, text=True, timeout=timeout, input=typed, env={**os.environ, **environment})

    def type(self, command, **options):
        """Types a command that has to succeed; its output."""
        done = self.finish(command, **options)
        if done.returncode != 0:
            raise RuntimeError("%s# %s\n%s%s" % (self.name, command, done.stdout, done.stderr))
        return done.stdout

    def end(self):
        os.kill(int(self.pid), signal.SIGKILL)
        self.await_end()

    def await_end(self):
        self.process.wait(300)
        # Its name is free again at once.
        subprocess.run(["ip", "link", "delete", self.name], capture_output=True)


def traces(pid, shell):
    """Links, rules, network settings, mounts, control groups and processes, a line for each. `pid`: a process
    in the machine's network; `shell` runs a command on the machine."""
    def network(*words):
        return run("nsenter", "--target", str(pid), "--net", *words).splitlines()

    settings = network("sysctl", "--ignore", "--all", "--pattern", r"^net\.(ipv[46]\.(ip_|conf\.)|bridge)")
    kinds = {
        "link": [line.split()[0] for line in network("ip", "-brief", "link")],
        "route": network("ip", "-4", "route", "show", "table", "all") + network("ip", "rule"),
        "rule": network("nft", "list", "ruleset"),
        "setting": settings,
        "mount": shell("cut -d ' ' -f 5 /proc/self/mountinfo").splitlines(),
        "cgroup": shell("find /sys/fs/cgroup -type d").splitlines(),
        # Without those that have ended, and without the shell that asks.
        "process": shell("for p in /proc/[0-9]*; do [ $p = /proc/$$ ] || [ ! -e $p/exe ] ||"
                         " { read -r name < $p/comm && echo $name ${p#/proc/}; }; done; true").splitlines()}
    return {kind + " " + line.strip() for kind, lines in kinds.items() for line in lines}


def changed(before, now):
    """The traces that differ. The kernel removes the links of a namespace a moment after its last process."""
    with contextlib.suppress(RuntimeError):
        eventually("links go", lambda: all(line in before for line in now() if line.startswith("link")), 15)
    return sorted(now() ^ before)


def check(condition, failure):
    if not condition:
        raise RuntimeError(failure)


def skip(reason):
    print("skipped: " + reason)
    sys.exit(77)


def bind_text(folder, path, text):
    """From now on, this test finds the text in that file."""
    with tempfile.NamedTemporaryFile("w", dir=folder, delete=False) as file:
        file.write(text)
    os.chmod(file.name, 0o644)
    run("mount", "--bind", file.name, path)


def hide(path):
    """From now on, this test finds that folder empty."""
    run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", path)


@contextlib.contextmanager
def running(*words):
    """Runs a server during the block, and prints the end of its log if the block fails."""
    with tempfile.NamedTemporaryFile("a") as log:
        server = subprocess.Popen(words, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        try:
            yield server
        except Exception:
            print("== %s\n%s" % (" ".join(words), run("tail", "-n", "40", log.name)))
            raise
        finally:
            server.terminate()
            server.wait(60)


def output(*words):
    """Returns what a command prints, also if it fails."""
    return subprocess.run(words, capture_output=True, text=True, timeout=60).stdout


def page(address):
    """Returns the page at an HTTP address, or an empty text."""
    return output("timeout", "5", "busybox", "wget", "-q", "-O", "-", address)


def main(inside, usage, arguments, prepare=lambda *_: None, own_groups=False):
    """Runs `inside(FOLDER, ARGUMENT ...)` where machines can be made, and ends with what it returns. There
    is no way out of that network, so `prepare` runs before, with the same arguments. `arguments` lists how
    many of them there may be."""
    if sys.argv[1:2] == ["--inside"]:
        sys.stdout.reconfigure(line_buffering=True)
        for words in ("link set lo up", "link add bridge address %s type bridge" % hardware_address("bridge"),
                      "address add %s/24 dev bridge" % BRIDGE, "link set bridge up"):
            run("ip", *words.split())
        bind_text(sys.argv[2], "/etc/resolv.conf", "nameserver 127.0.0.1\n")
        sys.exit(inside(*sys.argv[2:]))
    if len(sys.argv) - 1 not in arguments:
        sys.exit(usage)
    if os.geteuid() != 0:
        skip("needs root")
    if subprocess.run(["unshare", "--mount", "--pid", "--net", "--fork", "true"],
                      capture_output=True).returncode:
        skip("this process lacks the right to make namespaces")
    words = [os.path.realpath(word) if os.path.exists(word) else word for word in sys.argv[1:]]
    environment = {name: value for name, value in os.environ.items() if not name.lower().endswith("_proxy")}
    with tempfile.TemporaryDirectory(prefix="swarm-") as folder:
        prepare(folder, *words)
        through = [HERE + "/own-groups", os.path.basename(folder)] if own_groups else []
        # bash waits for whatever loses its parent.
        command = ["unshare", "--mount", "--pid", "--net", "--ipc", "--fork", "--kill-child", "--propagation",
                   "private", "--mount-proc", *through, "bash", "-c", '"$@" & wait $!', "bash",
                   sys.executable, "-B", os.path.realpath(sys.argv[0]), "--inside", folder, *words]
        try:
            code = subprocess.run(command, env=environment).returncode
        finally:
            # Those of its machines and containers.
            groups = "*/%s*" % os.path.basename(folder)
            subprocess.run(["find", "/sys/fs/cgroup", "-depth", "-type", "d", "-path", groups,
                            "-exec", "rmdir", "{}", "+"], capture_output=True)
    sys.exit(code)
