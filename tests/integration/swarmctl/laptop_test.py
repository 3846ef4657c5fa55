#!/usr/bin/python3
"""Works with three real managers through a real sshd, with contexts, as root and as a deployer."""
import contextlib
import http.client
import os
import re
import shutil
import subprocess

from laptop_rig import BIN, LaptopRig, main, until


def ssh_clients():
    found = subprocess.run(["pgrep", "-x", "--runstates", "R,S", "ssh"], capture_output=True)
    return set(found.stdout.split())


class LaptopTest(LaptopRig):
    def deploy(self, script, code=0):
        (self.home / "compose.yaml").write_text(
            f"services: {{web: {{image: i, network_mode: none, entrypoint: [sh, -c, '{script}'], "
            "labels: {swarm.executor: process}, "
            "deploy: {update_config: {monitor: 1m}, rollback_config: {monitor: 1s}, "
            "restart_policy: {delay: 5s}}}}")
        return self.ctl("stack", "deploy", "shop", "--wait", "--resolve-image", "never", code=code)

    def try_addresses(self):
        self.assertIn("m3", self.ctl("-s", "ssh://root@127.0.0.1", "node", "ls"))
        self.assertRegex(self.ctl("-s", "ssh://127.0.0.1:23", "node", "ls", code=255),
                         r"(?s)Connection refused.*`ssh -p 23 127.0.0.1 true`")
        self.assertIn("group swarmd", self.ctl("-s", "ssh://127.0.0.1/run/none", "node", "ls", code=255))
        self.assertIn("not a valid ssh address", self.ctl("context", "create", "bad", "ssh://-v", code=255))

    def logins_of_two_commands(self, host, settings):
        (self.home / ".ssh/config").write_text(f"Host {host}\n{settings}\n")
        before = (self.home / "sshd.log").read_text().count("Accepted")
        for _ in range(2):
            self.ctl("-s", "ssh://" + host, "node", "ls")
        return (self.home / "sshd.log").read_text().count("Accepted") - before

    def try_shared_connections(self):
        # The user's time replaces the minute, which a busy machine could exceed.
        self.assertEqual(self.logins_of_two_commands("127.0.0.5", "ControlPersist 1h"), 1)
        self.assertEqual(self.logins_of_two_commands("127.0.0.6", "ControlMaster no"), 2)
        self.assertEqual(self.logins_of_two_commands("127.0.0.7", "ControlPath none"), 2)
        own = "ControlMaster auto\nControlPath ~/own\nControlPersist 1h"
        self.assertEqual(self.logins_of_two_commands("127.0.0.8", own), 1)
        subprocess.run(["ssh", "-Oexit", "127.0.0.8"], check=True)
        until(lambda: not (self.home / "own").exists())
        self.assertEqual(self.logins_of_two_commands("127.0.0.8", own), 1)
        (self.home / ".ssh/config").unlink()

    def try_contexts(self):
        self.ctl("context", "create", "shop", "ssh://127.0.0.1:23", "ssh://127.0.0.1",
                 "ssh://127.0.0.2/run/m2.sock")
        self.ctl("context", "use", "shop")
        self.assertRegex(self.ctl("context", "ls"), r"shop +\* +ssh:")
        self.assertIn("ssh://", self.ctl("info"))
        self.assertNotIn("refused", self.ctl("info"), "the manager that has answered is asked first")
        self.ctl("context", "update", "shop", "ssh://127.0.0.1", "ssh://127.0.0.2/run/m2.sock")
        self.assertNotIn(":23", self.ctl("context", "ls"))
        self.assertNotIn("ssh://", self.ctl("info", SWARM_SOCKET="/run/m3.sock"))
        self.assertIn("one machine", self.ctl("leave", code=255))
        self.assertIn("this node has no plugin",
                      self.ctl("plugin", "ls", "-q", "--context", "default", code=255))
        self.assertIn("one machine", self.ctl("plugin", "ls", "-q", code=255))
        self.assertIn("Managers:", self.ctl("plugin", "ls"))
        self.assertIn("no context typo", self.ctl("info", SWARM_CONTEXT="typo", code=255))

    def try_other_cluster(self):
        other = "ssh://127.0.0.4/run/m4.sock"
        self.ctl("context", "create", "moved", other)
        former = self.start_manager(4)
        self.assertIn("m4", self.ctl("--context", "moved", "node", "ls"))
        # Completion gives up after two seconds.
        until(lambda: "m4" in self.ctl("__complete", "--context", "moved", "node", "inspect", ""))
        former.terminate()
        former.wait()
        shutil.rmtree(self.home / "m4")
        self.start_manager(4)
        self.assertIn("different cluster", self.ctl("--context", "moved", "node", "ls", code=255))
        self.assertEqual(self.ctl("__complete", "--context=moved", "node", "inspect", ""), "")
        self.assertEqual(self.ctl("__complete", "--context=typo", "node", "inspect", ""), "")
        self.ctl("context", "rm", "moved")
        self.ctl("context", "create", "moved", other)
        self.assertIn("m4", self.ctl("--context", "moved", "node", "ls"))

    def try_web_view(self):
        self.plugins = ""
        self.start_manager(5)
        web = ["-s", "ssh://127.0.0.1:23,ssh://127.0.0.5/run/m5.sock", "web"]
        self.assertRegex(self.ctl(*web), r"(?s)127.0.0.1:4246/#token=.*works only on 127.0.0.5\.")
        # On a terminal, the command keeps a tunnel open. Port 4246 is in use here, so it takes another.
        screen, terminal = os.openpty()
        with open(screen, errors="replace") as lines, subprocess.Popen(
                [BIN / "swarmctl", *web], stdin=terminal, stdout=terminal, stderr=terminal,
                env=self.env) as tunnel, contextlib.ExitStack() as at_end:
            at_end.callback(tunnel.kill)
            os.close(terminal)
            link = next(line for line in lines if line.startswith("http://"))
            address, token = link.strip().removeprefix("http://").split("/#token=")
            self.assertNotEqual(address, "127.0.0.1:4246")
            browser = at_end.enter_context(contextlib.closing(http.client.HTTPConnection(address)))
            browser.request("GET", "/api/overview", headers={"Authorization": "Bearer " + token})
            self.assertIn(b'"manager":"m5"', browser.getresponse().read())

    def try_bad_release(self):
        self.assertIn("m1: drained", self.ctl("node", "drain", "m1", "--wait"))
        self.deploy("echo serving; exec sleep 600")
        self.assertIn("serving", self.ctl("stack", "logs", "shop"))
        self.assertIn("42", self.ctl("exec", "shop_web", "--", "expr", "6", "*", "7"))
        self.assertIn("42", self.ctl("run", "--entrypoint", "expr", "shop_web", "6", "*", "7").splitlines())
        error = self.deploy("echo no key | tr a-z A-Z; exit 3", code=255)
        self.assertIn("  | NO KEY\n", error)
        self.ctl(*re.search("undo the last update with: swarmctl (.*)", error)[1].split(), "--wait")
        self.ctl("service", "update", "shop_web", "--force", "--update-monitor", "1m")
        self.assertIn("only restarted", self.ctl("service", "update", "--rollback", "shop_web", "--wait"))

    def try_deployer(self):
        self.ctl("access", "grant", "ci", "--role", "deployer", "--stack", "shop", "--out", "ci")
        self.ctl("context", "create", "ci", "ssh://127.0.0.1", "tcp://127.0.0.3", "--credentials", "ci")
        self.assertIn("serving",
                      self.ctl("-s", "ssh://127.0.0.1", "--credentials", "ci", "stack", "logs", "shop"))
        self.assertIn("deployer",
                      self.ctl("--context", "ci", "--credentials=", "node", "drain", "m2", code=255))

    def try_dying_manager(self):
        waiting = self.start("wait", BIN / "swarmctl", "service", "create", "--name", "late", "--wait",
                             "--constraint", "node.labels.go==1", "--label", "swarm.executor=process",
                             "i", "sleep", "600")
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
        (self.home / ".ssh/config").write_text("ControlMaster no\n")
        shared = ssh_clients()
        follower = self.start("follow", BIN / "swarmctl", "stack", "logs", "-f", "shop")
        self.await_line(*follower, "serving")
        self.assertTrue(ssh_clients() - shared)
        follower[0].kill()
        until(lambda: not ssh_clients() - shared)

    def test_a_day(self):
        self.try_addresses()
        self.try_shared_connections()
        self.try_contexts()
        self.try_other_cluster()
        self.try_web_view()
        self.try_bad_release()
        self.try_deployer()
        self.try_dying_manager()
        self.try_killed_client()
        self.ctl("service", "rm", "late", "shop_web", "--wait")
        self.assertIn("local socket", self.ctl("context", "rm", "shop"))
        (self.home / ".config/swarmctl/contexts.json").write_text("[")
        self.assertIn("repair or delete", self.ctl("node", "ls", code=255))


if __name__ == "__main__":
    main()
