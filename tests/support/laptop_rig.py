"""Three real managers behind a real sshd, in namespaces of their own."""
import os
import re
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

BIN = Path(os.environ["SWARM_BUILD_DIR"]) / "bin"
SERVER = "192.0.2.1"  # where the managers' host is after move_to_another_host
UNPACKED = Path(__file__).resolve().parents[2] / "tools/fetch/unpacked"


def until(condition):
    end = time.monotonic() + 90
    while not (result := condition()):
        assert time.monotonic() < end, "waited in vain"
        time.sleep(0.1)
    return result


class LaptopRig(unittest.TestCase):
    plugins = "control: [{use: defaults}, {use: webview, listen: '127.0.0.1:0'}]"  # of each new manager
    on_client = ()  # what starts a program on the host of swarmctl

    def start(self, name, *command):
        log = self.home / f"{name}.log"
        with open(log, "w") as output:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output, stderr=output,
                                       env=self.env)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)
        return process, log

    def await_line(self, process, log, text):
        until(lambda: text in log.read_text() or process.poll() is not None)
        self.assertIn(text, log.read_text())

    def start_sshd(self):
        root = Path(subprocess.check_output([UNPACKED, "sshd", "--where"], text=True).strip())
        # Both programs take the home folder from here, so no key of the machine's user is read.
        (self.home / "passwd").write_text(
            f"root:*:0:0::{self.home}:/bin/sh\nsshd:*:99:99::/run/sshd:/bin/false\n")
        subprocess.run(["mount", "--bind", self.home / "passwd", "/etc/passwd"], check=True)
        subprocess.run(["mount", "-t", "tmpfs", "tmpfs", "/run"], check=True)
        os.mkdir("/run/sshd", 0o755)
        key = self.home / ".ssh/id_ed25519"
        key.parent.mkdir()
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", key], check=True)
        (key.parent / "known_hosts").write_text(f"127.0.0.*,{SERVER} " + key.with_suffix(".pub").read_text())
        options = [f"-oAuthorizedKeysFile={key}.pub", "-oStrictModes=no", "-oPasswordAuthentication=no"]
        for part in root.glob("usr/lib/openssh/sshd-*"):
            options.append(f"-o{part.name.replace('-', '')}Path={part}")
        sshd = self.start("sshd", root / "usr/sbin/sshd", "-De", "-f", "/dev/null", "-h", key, *options)
        self.await_line(*sshd, "Server listening")

    def start_manager(self, number, *flags):
        """Without flags, the manager creates a cluster. The managers share a host, so they have no overlay
        networks."""
        (self.home / "swarmd.yaml").write_text(
            "{version: 3, plugins: {executor: [{use: process}], network: {use: none}, " + self.plugins + "}}")
        socket = "/run/swarmd.sock" if number == 1 else f"/run/m{number}.sock"
        process, log = self.start(f"m{number}", BIN / "swarmd", "-d", self.home / f"m{number}", "--hostname",
                                  f"m{number}", "--listen-remote-api", f"127.0.0.{number}:4242",
                                  "--listen-control-api", socket, "-c", self.home / "swarmd.yaml", *flags)
        if not flags:
            subprocess.run([BIN / "swarmctl", "-s", socket, "init"], capture_output=True, check=True)
        self.await_line(process, log, "node is ready")
        return process

    def move_to_another_host(self):
        """From now on swarmctl has its own network and its own /run, so it reaches only sshd."""
        host, log = self.start("host", "unshare", "--net", "--mount", "sh", "-c",
                               "mount -t tmpfs tmpfs /run && echo ready && exec sleep infinity")
        self.await_line(host, log, "ready")
        self.on_client = ("nsenter", "--target", str(host.pid), "--net", "--mount", f"--wdns={self.home}")
        subprocess.run(["ip", "link", "add", "eth0", "type", "veth", "peer", "name", "eth0",
                        "netns", str(host.pid)], check=True)
        for on_host, address in (((), SERVER), (self.on_client, "192.0.2.2")):
            subprocess.run([*on_host, "ip", "-batch", "-"], text=True, check=True,
                           input=f"addr add {address}/24 dev eth0\nlink set eth0 up\nlink set lo up\n")

    def ctl(self, *arguments, code=0, **variables):
        def reach_a_leader():
            done = subprocess.run([*self.on_client, BIN / "swarmctl", *arguments],
                                  env={**self.env, **variables}, cwd=self.home, stdin=subprocess.DEVNULL,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=180)
            unanswered = "Error: (no manager answers:|The swarm does not have a leader.\nhint)"
            return not re.search(unanswered, done.stdout) and done
        done = until(reach_a_leader)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        self.env = {"PATH": os.environ["PATH"], "HOME": str(self.home), "XDG_RUNTIME_DIR": "/run"}
        self.start_sshd()
        self.first = self.start_manager(1)
        token = re.search(r"SWMTKN\S+", self.ctl("node", "join-command", "manager"))[0]
        for number in (2, 3):
            self.start_manager(number, "--join-addr", "127.0.0.1:4242", "--join-token", token)
        until(lambda: self.ctl("node", "ls").count(" REACHABLE") == 3)


def main():
    if os.getpid() == 1 and sys.argv[1:] == ["--inside"]:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        unittest.main(argv=sys.argv[:1])
    alone = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if subprocess.run([*alone, "true"], capture_output=True).returncode != 0:
        print("skipped: namespaces need root")
        sys.exit(77)
    os.execvp("unshare", [*alone, sys.argv[0], "--inside"])
