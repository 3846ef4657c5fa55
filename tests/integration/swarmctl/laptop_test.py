#!/usr/bin/python3
"""Works with three real managers through a real sshd, with contexts, as root and as a deployer."""
import contextlib
import os
import re
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

BIN = Path(os.environ["SWARM_BUILD_DIR"]) / "bin"
UNPACKED = Path(__file__).resolve().parents[3] / "tools/unpacked"


def until(condition):
    end = time.monotonic() + 90
    while not (result := condition()):
        assert time.monotonic() < end, "waited in vain"
        time.sleep(0.1)
    return result


def ssh_clients():
    return subprocess.run(["pgrep", "-x", "--runstates", "R,S", "ssh"], capture_output=True).stdout.split()


class LaptopTest(unittest.TestCase):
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
        (key.parent / "known_hosts").write_text("127.0.0.* " + key.with_suffix(".pub").read_text())
        options = [f"-oAuthorizedKeysFile={key}.pub", "-oStrictModes=no", "-oPasswordAuthentication=no"]
        for part in root.glob("usr/lib/openssh/sshd-*"):
            options.append(f"-o{part.name.replace('-', '')}Path={part}")
        sshd = self.start("sshd", root / "usr/sbin/sshd", "-De", "-f", "/dev/null", "-h", key, *options)
        self.await_line(*sshd, "Server listening")

    def start_manager(self, number, *flags):
        socket = "/run/swarmd.sock" if number == 1 else f"/run/m{number}.sock"
        process, log = self.start(f"m{number}", BIN / "swarmd", "-d", self.home / f"m{number}", "--hostname",
                                  f"m{number}", "--listen-remote-api", f"127.0.0.{number}:4242",
                                  "--listen-control-api", socket, *flags)
        self.await_line(process, log, "node is ready")
        return process

    def ctl(self, *arguments, code=0, **variables):
        def reach_a_leader():
            done = subprocess.run([BIN / "swarmctl", *arguments], env={**self.env, **variables},
                                  cwd=self.home, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT, text=True, timeout=180)
            return "Error: no manager answers:" not in done.stdout and done
        done = until(reach_a_leader)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def deploy(self, script, code=0):
        (self.home / "compose.yaml").write_text(
            f"services: {{web: {{image: i, network_mode: none, entrypoint: [sh, -c, '{script}'], "
            "deploy: {update_config: {monitor: 1m}, rollback_config: {monitor: 1s}, "
            "restart_policy: {delay: 5s}}}}")
        return self.ctl("stack", "deploy", "shop", "--wait", "--resolve-image", "never", code=code)

    def setUp(self):
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory(ignore_cleanup_errors=True)))
        self.env = {"PATH": os.environ["PATH"], "HOME": str(self.home)}
        self.start_sshd()
        self.first = self.start_manager(1)
        token = re.search(r"SWMTKN\S+", self.ctl("node", "join-command", "manager"))[0]
        for number in (2, 3):
            self.start_manager(number, "--join-addr", "127.0.0.1:4242", "--join-token", token)
        until(lambda: self.ctl("node", "ls").count(" REACHABLE") == 3)

    def try_addresses(self):
        self.assertIn("m3", self.ctl("-s", "ssh://root@127.0.0.1", "node", "ls"))
        self.assertRegex(self.ctl("-s", "ssh://127.0.0.1:23", "node", "ls", code=255),
                         r"(?s)Connection refused.*`ssh -p 23 127.0.0.1 true`")
        self.assertIn("group swarmd", self.ctl("-s", "ssh://127.0.0.1/run/none", "node", "ls", code=255))
        self.assertIn("no address", self.ctl("context", "create", "bad", "ssh://-v", code=255))

    def try_contexts(self):
        self.ctl("context", "create", "shop", "ssh://127.0.0.1:23", "ssh://127.0.0.1",
                 "ssh://127.0.0.2/run/m2.sock")
        self.ctl("context", "use", "shop")
        self.assertRegex(self.ctl("context", "ls"), r"shop +\* +ssh:")
        self.assertIn("ssh://", self.ctl("info"))
        self.assertNotIn("ssh://", self.ctl("info", SWARM_SOCKET="/run/m3.sock"))
        self.assertIn("one machine", self.ctl("leave", code=255))
        self.assertIn("this node has no plugin", self.ctl("plugin", "ls", "--context", "default", code=255))
        self.assertIn("no context typo", self.ctl("info", SWARM_CONTEXT="typo", code=255))

    def try_bad_release(self):
        self.assertIn("m1: drained", self.ctl("node", "drain", "m1", "--wait"))
        self.deploy("echo serving; exec sleep 600")
        self.assertIn("serving", self.ctl("stack", "logs", "shop"))
        self.assertIn("42", self.ctl("exec", "shop_web", "--", "expr", "6", "*", "7"))
        error = self.deploy("echo no key | tr a-z A-Z; exit 3", code=255)
        self.assertIn("  | NO KEY\n", error)
        self.ctl(*re.search("undo the last update with: swarmctl (.*)", error)[1].split(), "--wait")
        self.ctl("service", "update", "shop_web", "--force", "--update-monitor", "1m")
        self.assertIn("only restarted", self.ctl("service", "rollback", "shop_web", "--wait"))

    def try_deployer(self):
        self.ctl("access", "grant", "ci", "--role", "deployer", "--stack", "shop", "--out", "ci")
        self.ctl("context", "create", "ci", "ssh://127.0.0.1", "tcp://127.0.0.3", "--credentials", "ci")
        self.assertIn("serving",
                      self.ctl("-s", "ssh://127.0.0.1", "--credentials", "ci", "stack", "logs", "shop"))
        self.assertIn("deployer",
                      self.ctl("--context", "ci", "--credentials=", "node", "drain", "m2", code=255))

    def try_dying_manager(self):
        waiting = self.start("wait", BIN / "swarmctl", "service", "create", "--name", "late", "--wait",
                             "--constraint", "node.labels.go==1", "i", "sleep", "600")
        self.await_line(*waiting, "pending")
        self.first.kill()
        self.first.wait()

        def label_node():
            # The others may not have a leader yet.
            with contextlib.suppress(AssertionError):
                self.ctl("node", "update", "m2", "--label-add", "go=1")
            return "converged" in waiting[1].read_text() or waiting[0].poll() is not None
        until(label_node)
        self.assertEqual(waiting[0].wait(), 0, waiting[1].read_text())
        self.assertIn("shop_web", self.ctl("--context", "ci", "service", "ls"))

    def try_killed_client(self):
        follower = self.start("follow", BIN / "swarmctl", "stack", "logs", "-f", "shop")
        self.await_line(*follower, "serving")
        self.assertTrue(ssh_clients())
        follower[0].kill()
        until(lambda: not ssh_clients())

    def test_a_day(self):
        self.try_addresses()
        self.try_contexts()
        self.try_bad_release()
        self.try_deployer()
        self.try_dying_manager()
        self.try_killed_client()
        self.ctl("service", "rm", "late", "shop_web", "--wait")
        self.assertIn("own socket", self.ctl("context", "rm", "shop"))
        (self.home / ".config/swarmctl/contexts.json").write_text("[")
        self.assertIn("mend or delete", self.ctl("node", "ls", code=255))


if __name__ == "__main__":
    if os.getpid() == 1 and sys.argv[1:] == ["--inside"]:
        subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
        unittest.main(argv=sys.argv[:1])
    alone = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
    if subprocess.run([*alone, "true"], capture_output=True).returncode != 0:
        print("skipped: namespaces need root")
        sys.exit(77)
    os.execvp("unshare", [*alone, __file__, "--inside"])
