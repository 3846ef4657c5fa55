#!/usr/bin/python3
"""Stopping, starting, signalling and removing the services of a Compose project, on real nodes."""
import json
import time
from pathlib import Path

from lifecycle_test import OnDocker, Rig
from namespace_cluster import main, until


def noting(key, **more):
    """It writes its start, its stop and each SIGHUP into a shared file."""
    script = (f"trap 'echo stop {key} >> /log/all; exit' TERM; trap 'echo hup {key} >> /log/all' HUP; "
              f"echo start {key} >> /log/all; echo up; while :; do sleep 999 & wait; done")
    return {"image": "box:1", "command": ["sh", "-c", script], "restart": "always", "volumes": ["log:/log"],
            **more}


def once(text):
    return ["sh", "-c", f"echo {text} >> /log/all"]


SERVICES = {
    "db": noting("db", image="notes:1", healthcheck={
        "test": ["CMD", "/busybox", "grep", "start db", "/log/all"], "interval": "1s"}),
    "migrate": {"image": "box:1", "command": once("migrate"), "volumes": ["log:/log"],
                "depends_on": {"db": {"condition": "service_healthy"}}},
    "web": noting("web", pre_start=[{"command": once("step")}], depends_on={
        "db": {"condition": "service_started", "restart": True},
        "migrate": {"condition": "service_completed_successfully"}}),
    # As process 1, sleep ignores SIGTERM.
    "deaf": {"image": "box:1", "command": ["/busybox", "sleep", "999"], "stop_grace_period": "1m",
             "restart": "always", "deploy": {"mode": "global"}},
    "reader": {**noting("reader"), "profiles": ["tools"], "configs": ["own", "shop_typed"]}}


class StopTest(Rig):
    def compose(self, line, **options):
        return self.ctl("compose", *line.split(), **options)

    def refusal(self, line):
        done = self.attempt("compose", *line.split())
        self.assertNotEqual(done.returncode, 0)
        return done.stderr.decode()

    def states(self):
        rows = map(json.loads, self.compose("-p shop ps -a --format json").splitlines())
        return sorted({"{Service} {State}".format(**row) for row in rows})

    def releases(self):
        return len(json.loads(self.ctl("stack", "history", "shop", "--format", "json")))

    def news(self):
        lines = self.inside("reader", "cat /log/all").splitlines()
        seen, self.seen = self.seen, len(lines)
        return lines[seen:]

    def await_news(self, *expected):
        lines = []
        until(lambda: lines.extend(self.news()) or len(lines) >= len(expected))
        self.assertEqual(tuple(lines), expected)

    def quickly(self, line):
        began = time.monotonic()
        self.compose(line)
        self.assertLess(time.monotonic() - began, 45, "the grace period has not been replaced")

    def stop_and_start(self):
        history = self.releases()
        identity = self.inside("db", "echo kept > /data/row; hostname")
        self.compose("--dry-run stop")
        self.assertIn("web running", self.states())
        self.quickly("stop -t 1")
        self.assertEqual(self.news(), ["stop web", "stop db"])
        self.assertEqual(self.states(),
                         ["db exited", "deaf exited", "migrate exited", "reader running", "web exited"])
        self.assertEqual(self.compose("logs --no-log-prefix db"), "up\n")
        self.assertRegex(self.ctl("status"), "(No problems|nothing wrong). Services: 1 running, 5 stopped")
        self.assertIn("0/1 stopped", self.ctl("service", "ls"))
        self.ctl("volume", "prune", "--all", "--force")
        self.compose("-p shop start web deaf")
        self.await_news("start db", "migrate", "step", "start web")
        self.assertEqual(self.inside("db", "cat /data/row; hostname"), "kept\n" + identity)
        self.assertEqual(self.releases(), history)

    def restart_and_signal(self):
        self.compose("restart db")
        self.await_news("stop db", "start db", "stop web", "start web")
        self.quickly("restart -t 0 deaf")
        self.compose("kill -s HUP web")
        self.await_news("hup web")
        self.compose("kill -s TERM web")
        self.await_news("stop web")
        self.compose("kill deaf")
        until(lambda: "swarm.stopped" in self.ctl("service", "inspect", "shop_web", "--format", "json"))
        rows = self.compose("ps -a --format json deaf").splitlines()
        self.assertEqual([json.loads(row)["ExitCode"] for row in rows], [137, 137])
        self.compose("up -d --wait")
        self.assertLessEqual({"deaf running", "web running"}, set(self.states()))

    def remove(self):
        self.compose("stop web")
        self.assertIn("shop-web-1", self.compose("rm web", data=b"n\n"))
        self.assertIn("web exited", self.states())
        self.compose("rm web", data=b"y\n")
        self.assertNotIn("shop_web", self.ctl("service", "ls"))
        self.quickly("down -v -t 0")
        self.assertEqual(self.states(), ["reader running"])
        self.assertEqual(self.ctl("volume", "ls", "--local", "-q"), "shop_log\n")
        self.compose("--profile tools down")
        self.assertNotIn("shop", self.ctl("network", "ls"))
        self.assertEqual(self.ctl("config", "ls", "--format", "{{.Name}}"), "shop_typed\n")
        self.compose("down -v --rmi all")
        self.assertEqual(self.ctl("volume", "ls", "--local", "-q"), "")
        until(lambda: "box" not in self.ctl("image", "ls"))
        self.ctl("stack", "rm", "shop")

    def test(self):
        self.renew_files_and_volumes()
        project = {"name": "shop", "services": SERVICES, "volumes": {"log": {}},
                   "configs": {"own": {"content": "text"}, "shop_typed": {"external": True}}}
        self.ctl("config", "create", "shop_typed", "--label", "com.docker.stack.namespace=shop", data=b"text")
        Path("compose.yaml").write_text(json.dumps(project))
        self.compose("--profile tools up -d --wait")
        self.seen = 0
        self.news()
        self.stop_and_start()
        self.restart_and_signal()
        self.remove()

    def renew_files_and_volumes(self):
        app = {"image": "box:1", "command": ["/busybox", "sleep", "999"], "stop_grace_period": "0s",
               "restart": "always", "volumes": ["/data"], "secrets": ["key"], "configs": ["text"],
               "pre_start": [{"command": ["sh", "-c", "echo step >> /data/steps"]}]}
        project = {"name": "shop", "services": {"app": app}, "secrets": {"key": {"file": "key"}},
                   "configs": {"text": {"file": "text"}}}
        Path("compose.yaml").write_text(json.dumps(project))
        for name in ("key", "text"):
            Path(name).write_text("old")
        self.compose("up -d")
        for name in ("key", "text"):
            Path(name).write_text("new")
            self.assertIn("compose up -d app", self.refusal("restart app"))
            self.compose("up -d app")
        self.compose("restart app")
        self.assertEqual(self.inside("app", "echo old > /data/old; cat /run/secrets/key /text"), "newnew")
        self.assertIn("rm -sf app", self.refusal("up -d -V"))
        self.compose("rm -sf app")
        self.compose("up -d")
        self.assertEqual(self.inside("app", "cat /data/*"), "step\n")
        self.compose("down -v")


class DockerStopTest(OnDocker, StopTest):
    pass


if __name__ == "__main__":
    main("dockerd")
