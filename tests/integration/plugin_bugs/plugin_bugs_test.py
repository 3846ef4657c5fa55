#!/usr/bin/python3
"""A plugin's bug stays in that plugin. mishap_plugin.cpp has the bugs."""
import itertools
import json
import os
import re
import shutil
import socket
import subprocess
import time
from pathlib import Path

from namespace_cluster import BIN, NamespaceCluster, main, shell, until

# The places that a new instance reaches by itself, and those that a user's command leads to.
AT_START = ["creation", "start", "labels"]
AT_WORK = ["component", "transaction", "reply", "handler", "stream", "filter", "admission", "check",
           "ranking", "placement", "judge"]
COMPONENTS = ["orchestrator", "allocator", "rolemanager", "access", "audit"]


class Rig(NamespaceCluster):
    folder = "optional_plugins"
    plugin = "mishap"
    names = (f"s{number}" for number in itertools.count())

    def start_node(self, number, *flags):
        scheduler = {"use": "scheduler", "strategy": "emptiest" if self.plugin == "mishap" else "spread"}
        components = [{"use": name} for name in [*COMPONENTS, self.plugin]] + [scheduler]
        Path(f"n{number}.yaml").write_text(json.dumps({"version": 3, "plugins": {
            "path": ["mine"], "executor": [{"use": "sim"}], "network": {"use": "none"},
            "components": components}}))
        super().start_node(number, *flags)

    def make_cluster(self, size):
        shutil.copytree(BIN.parent / self.folder, "mine")
        super().make_cluster(size)
        self.create("kept", "--wait")

    def attempt(self, *arguments, at=None, **more):
        living = (number for number, node in self.nodes.items() if node.poll() is None)
        return super().attempt(*arguments, at=at or next(living, 1), **more)

    def create(self, name, *flags):
        return self.attempt("service", "create", "--name", name, "--image", "any", *flags)

    def has_service(self, name):
        return name in self.ctl("service", "ls").split()

    def status(self):
        return self.attempt("status").stdout.decode()

    def log(self, number=1):
        return Path(f"n{number}.log").read_text()

    def restart(self, number, *flags):
        if self.nodes[number].poll() is None:
            self.nodes[number].kill()
        self.nodes[number].wait()
        Path(f"/run/n{number}.sock").unlink(missing_ok=True)
        self.start_node(number, *flags)

    def plant(self, place, bug):
        Path("next").write_text(f"{place} {bug}")
        Path("next").rename("bug")

    def provoke(self, place):
        """Returns the process of a command that leads the leader to this place. It may hang."""
        name = {"transaction": "by-transaction", "reply": "by-call"}.get(place, next(self.names))
        words = {"handler": ["notify", "ls"], "stream": ["service", "logs", "kept"],
                 "filter": ["secret", "ls"], "check": ["status"]}.get(
                     place, ["service", "create", "--name", name, "--image", "any"])
        client = subprocess.Popen(self.words(*words, at=1), stdin=subprocess.DEVNULL, text=True,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.enterContext(client)
        self.addCleanup(client.kill)
        return name, client

    def await_problem(self, text):
        try:
            until(lambda: re.search("has a failing plugin: The plugin mishap " + text,
                                    " ".join(self.status().split())))
        except AssertionError:
            self.fail(f"status does not say {text!r}:\n{self.status()}")

    def await_leader(self):
        until(lambda: self.attempt("service", "ls").returncode == 0)

    def check_guards(self, place, name, client):
        """What the plugin should have checked is refused, and its transaction writes nothing."""
        if place == "handler":
            self.assertIn("the plugin mishap", client.communicate(timeout=120)[0])
        elif place in ("admission", "filter"):
            self.assertIn("cannot be checked, because the plugin mishap", client.communicate(timeout=120)[0])
            self.assertFalse(self.has_service(name))
        elif place == "transaction":
            self.assertTrue(self.has_service(name))
        elif place in ("placement", "judge"):
            until(lambda: re.search("no suitable node.*mishap", self.ctl("service", "ps", name)))

    def try_bug(self, place, bug):
        """Afterwards each node is restarted, which ends the problem and the backoff."""
        until(lambda: self.attempt("secret", "ls").returncode == 0 and "mishap" not in self.status())
        self.plant(place, bug)
        begin = time.monotonic()
        name, client = (self.restart(1), None) if place in AT_START else self.provoke(place)
        self.await_problem(f"has thrown std::runtime_error: a bug in {place}" if bug == "throws" else
                           "(is blocked|has not stopped)")
        print(f"{place} {bug}: named after {time.monotonic() - begin:.1f} s", flush=True)
        self.check_guards(place, name, client)
        # The cluster still takes writes, and has all its managers.
        until(lambda: self.attempt("node", "update", "n1", "--label-add", f"{place}={bug}").returncode == 0)
        self.assertEqual([node.poll() for node in self.nodes.values()], [None] * len(self.nodes))
        Path("bug").unlink()
        until(lambda: self.create(next(self.names)).returncode == 0)
        if place == "transaction":
            until(lambda: not self.has_service(name))
        if bug == "throws" or place in AT_START:
            for number in self.nodes:
                self.restart(number)
        self.await_leader()


class ExceptionsTest(Rig):
    def test(self):
        self.make_cluster(1)
        for name in "by-transaction", "by-call":
            self.create(name)
            until(lambda: re.search("automation:mishap +RemoveService", self.ctl("service", "history", name)))
        # The same bytes, as after `cp`, which truncates the file first.
        shutil.copyfile(BIN.parent / self.folder / "libswarm_mishap.so", "mine/libswarm_mishap.so")
        for place in "transaction", "visitor", "filter", "admission", "start":
            self.try_bug(place, "throws")

        self.plant("check", "crashes")
        self.restart(1, "--safe-mode")
        until(lambda: "keeps your own plugins off" in " ".join(self.status().split()))
        self.assertIn("mishap does not run in safe mode", self.create("unchecked").stderr.decode())
        self.assertIn("mishap does not run in safe mode", self.ctl("secret", "ls", code=255))
        self.ctl("service", "rm", "kept")


class OnOneCore(Rig):
    def make_cluster(self, size):
        os.sched_setaffinity(0, {min(os.sched_getaffinity(0))})
        super().make_cluster(size)

    def try_everywhere(self, bug):
        self.make_cluster(3)
        for place in AT_WORK + AT_START:
            self.try_bug(place, bug)

        self.plant("duty", bug)
        self.add_node(4)
        self.await_problem("(has thrown|is blocked)")
        self.assertRegex(self.ctl("node", "ls"), "n4 .*READY")

        self.plant("stop", bug)
        self.nodes[1].terminate()
        self.assertEqual(self.nodes[1].wait(120), 0)
        last_fault = re.findall(".*(?:a bug in stop|not stopped in time).*", self.log())[-1]
        self.assertNotIn("started again", last_fault)


class ThrowsTest(OnOneCore):
    def test(self):
        self.try_everywhere("throws")


class BlocksTest(OnOneCore):
    def test(self):
        self.try_everywhere("blocks")


class SpinsTest(OnOneCore):
    def test(self):
        self.try_everywhere("spins")


class CrashesTest(OnOneCore):
    def await_crash(self, number, cause):
        self.assertLess(self.nodes[number].wait(120), 0)
        *_, frame, last = self.log(number).splitlines()
        self.assertIn("backtrace: ", frame)
        self.assertIn(f"swarmd has crashed in the plugin mishap: {cause}", last)

    def test(self):
        self.make_cluster(1)
        rarer = [("handler", "overflows"), ("admission", "terminates")]
        for place, bug in [(place, "crashes") for place in AT_WORK + AT_START] + rarer:
            self.plant(place, bug)
            self.restart(1) if place in AT_START else self.provoke(place)
            self.await_crash(1, "exception std::runtime_error" if bug == "terminates" else "SIGSEGV")
            Path("bug").unlink()
            if bug != "crashes":
                self.restart(1)
                self.await_problem("has crashed swarmd")
            Path("n1/optional-plugins/mishap.crashes").unlink()
            self.restart(1)
            until(lambda: self.attempt("secret", "ls").returncode == 0)

        # Each leader crashes, and is started again as systemd would do it.
        for number in 2, 3:
            self.add_node(number)
        self.plant("component", "crashes")
        self.provoke("component")

        def leader_runs_without_it():
            for number, node in list(self.nodes.items()):
                if node.poll() is not None:
                    self.restart(number)
            return "is disabled, because it has crashed swarmd twice" in self.create("x").stderr.decode()
        until(leader_runs_without_it)
        self.await_problem("is disabled, because")
        self.assertIn("cannot be checked", self.ctl("secret", "ls", at=self.left_out()[0], code=255))
        self.ctl("service", "rm", "kept")

        Path("bug").unlink()
        first, *others = self.left_out()
        Path(re.search(r"or delete (\S+),", self.log(first))[1]).unlink()
        self.restart(first)
        until(lambda: self.attempt("secret", "ls", at=first).returncode == 0)
        # A corrected build is tried again by itself.
        until(lambda: time.time() > max(os.stat(f).st_mtime for f in Path().glob("n?/*/*.crashes")) + 1
              if others else True)
        shutil.copyfile(BIN.parent / self.folder / "libswarm_mishap.so", "mine/libswarm_mishap.so")
        for number in others:
            self.restart(number)
        until(lambda: self.create(next(self.names)).returncode == 0 and "mishap" not in self.status())

    def left_out(self):
        return [number for number in self.nodes if "is disabled, because" in self.log(number)]


class AbsentTest(Rig):
    """What the user is told while a node runs without the plugin."""

    def await_listed(self, text):
        until(lambda: text in self.attempt("plugin", "ls", "--cluster").stderr.decode())

    def crash_on_a_full_disk(self):
        self.assertNotEqual(subprocess.run(["cp", "/dev/zero", "n1/filler"]).returncode, 0)
        self.plant("creation", "crashes")
        for _ in range(2):
            self.restart(1)
            self.assertLess(self.nodes[1].wait(120), 0)
        self.assertEqual(shutil.disk_usage("n1").free, 0)
        self.restart(1)
        until(lambda: "The plugin mishap is disabled" in self.log())
        for name in "n1/filler", "bug":
            Path(name).unlink()
        self.await_listed("node n1: The plugin mishap is disabled")
        Path("n1/optional-plugins/mishap.crashes").unlink()
        self.restart(1)

    def use_safe_mode(self):
        self.add_node(4)
        self.restart(4, "--safe-mode")
        self.await_problem("does not run in safe mode")
        self.kill_node(4)
        self.restart(1)
        until(lambda: "n4 has not reported" in self.status())
        self.restart(1, "--safe-mode")
        until(lambda: "is in safe mode" in self.status())
        self.assertNotRegex(self.status(), "has not reported|is down")

    def type_a_command(self):
        """A copy of a shipped plugin counts as the user's, and has commands."""
        self.plugin = "notify"
        shutil.copy(BIN.parent / "plugins/libswarm_notify.so", "mine")
        crashes = Path("n1/optional-plugins/notify.crashes")
        crashes.write_text(f"{int(time.time()) + 1}\n" * 2)
        self.restart(1)
        self.await_leader()
        self.assertIn("the plugin notify is disabled", self.ctl("notify", "ls", code=255))
        crashes.unlink()
        self.restart(1)
        until(lambda: self.attempt("notify", "ls").returncode == 0)

    def test(self):
        shell("mkdir n1; mount -t tmpfs -o size=200m,mode=700 tmpfs n1")
        self.make_cluster(1)
        self.crash_on_a_full_disk()
        self.use_safe_mode()
        self.type_a_command()


class LastingTest(OnOneCore):
    """The component never returns."""

    def test(self):
        self.make_cluster(3)
        self.plant("component", "hangs")
        self.provoke("component")
        self.await_problem("is blocked in its thread tidy")
        Path("bug").unlink()
        until(lambda: self.create("later", "--wait").returncode == 0)
        self.assertIn("was blocked in its thread tidy for a minute", self.log())

        self.plant("component", "hangs")
        self.provoke("component")
        self.await_problem("is blocked in its thread tidy")
        self.nodes[1].terminate()
        self.assertEqual(self.nodes[1].wait(120), 0)
        self.await_problem("is blocked in its thread tidy")
        self.ctl("service", "rm", "kept")


class EssentialTest(OnOneCore):
    """The node cannot run without this build of the plugin."""
    folder = "essential_plugins"

    def test(self):
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as systemd:
            systemd.bind("notify")
            os.environ["NOTIFY_SOCKET"] = str(Path("notify").resolve())
            self.make_cluster(1)
            self.assertEqual(systemd.recv(100), b"WATCHDOG_USEC=120000000")
            self.assertEqual(systemd.recv(100), b"WATCHDOG=1")
        self.plant("component", "throws")
        self.provoke("component")
        self.assertLess(self.nodes[1].wait(120), 0)
        self.assertIn("crashed in the plugin mishap: exception std::runtime_error: a bug in component",
                      self.log().splitlines()[-1])

        self.plant("component", "hangs")
        for end in self.nodes[1].poll, lambda: self.nodes[1].terminate():
            self.restart(1)
            self.await_problem("is blocked in its loop tidy")
            end()
            self.assertEqual(self.nodes[1].wait(120), 3)
            self.assertIn("blocked in its loop tidy. The node cannot run", self.log().splitlines()[-1])

        self.plant("start", "hangs")
        self.restart(1)
        until(lambda: "The plugin mishap is blocked while it starts or stops" in self.log())
        self.nodes[1].terminate()
        self.assertEqual(self.nodes[1].wait(120), 3)


if __name__ == "__main__":
    main()
