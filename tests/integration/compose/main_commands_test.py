#!/usr/bin/python3
"""The main commands of `swarmctl compose` on three managers, whose leader dies while the project is stopped.
compose_commands_test.py compares all commands with Docker Compose."""
import json
from pathlib import Path

from image_archives import image_archive
from lifecycle_test import page
from namespace_cluster import NamespaceCluster, main, until

# Each start has another text in /start.
SERVER = ("trap 'echo stops; exit' TERM; cat /proc/sys/kernel/random/uuid > /start; "
          "echo $$GREETING > /index.html; httpd -h /; echo ready; sleep 3600 & wait")
SERVICE = {"image": "box:1", "command": ["sh", "-c", SERVER],
           "healthcheck": {"test": ["CMD", "/busybox", "wget", "-qO-", "127.0.0.1"], "interval": "1s"}}
PROJECT = {"name": "shop", "volumes": {"data": {}}, "services": {
    "db": {**SERVICE, "volumes": ["data:/data"]},
    "web": {**SERVICE, "environment": ["GREETING=${GREETING}"], "ports": ["8080:80"], "depends_on": ["db"]}}}


class MainCommandsTest(NamespaceCluster):
    def compose(self, line, *more, **options):
        return self.ctl("compose", *line.split(), *more, **options)

    def states(self):
        rows = map(json.loads, self.compose("ps -a --format json").splitlines())
        return sorted("{Service} {State}".format(**row) for row in rows)

    def start_of(self, key):
        return self.compose(f"exec {key} /busybox cat /start")

    def leader(self):
        nodes = json.loads(self.attempt("node", "ls", "--format", "json").stdout or "[]")
        return next((node["description"]["hostname"] for node in nodes
                     if node.get("manager_status", {}).get("leader")), None)

    def deploy_and_change(self):
        Path(".env").write_text("GREETING=hello")
        self.assertEqual(self.compose("run --rm --no-deps web sh -c", "echo $GREETING; exit 3", code=3),
                         "hello\n")
        self.compose("up --wait")
        self.assertEqual(page("10.77.0.2:8080"), "hello")
        self.assertEqual(self.compose("port web 80"), "0.0.0.0:8080\n")
        self.compose("exec -T db sh -c", "cat > /data/rows", data=b"first\n")
        database = self.start_of("db")
        Path(".env").write_text("GREETING=hi")
        self.compose("up --wait")
        self.assertEqual((page("10.77.0.2:8080"), self.start_of("db")), ("hi", database))

    def stop_and_start_under_another_leader(self):
        self.compose("stop")
        self.assertEqual(self.leader(), "n1")
        self.kill_node(1)
        until(lambda: self.leader() in ("n2", "n3"))
        self.start_node(1)
        until(lambda: self.ctl("node", "ls").count(" READY") == 3)
        self.assertEqual(self.states(), ["db exited", "web exited"])
        self.assertIn("lost", page("10.77.0.2:8080"))
        self.assertEqual(self.compose("logs --no-log-prefix db"), "ready\nstops\n")
        self.compose("exec db sh -c true", code=1)
        self.compose("start --wait")
        self.assertEqual(self.states(), ["db running", "web running"])
        self.assertEqual(page("10.77.0.2:8080"), "hi")
        self.compose("cp db:/data/rows rows")
        self.assertEqual(Path("rows").read_text(), "first\n")

    def restart_and_remove(self):
        web, database = self.start_of("web"), self.start_of("db")
        self.compose("restart web")
        self.compose("start --wait")
        self.assertNotEqual(self.start_of("web"), web)
        self.assertEqual(self.start_of("db"), database)
        self.compose("kill web")
        self.assertEqual(self.states(), ["db running", "web exited"])
        self.compose("rm -f")
        self.assertEqual(self.states(), ["db running"])
        self.compose("down")
        self.assertEqual((self.states(), self.compose("ls -q")), ([], ""))
        self.assertIn("shop_data", self.ctl("volume", "ls"))
        self.compose("down -v")
        self.assertNotIn("shop_data", self.ctl("volume", "ls"))

    def test(self):
        self.make_cluster(3)
        self.ctl("image", "load", "-", data=image_archive("box:1", {}, [("bin/sh", "/busybox")]))
        Path("compose.yaml").write_text(json.dumps(PROJECT))
        self.deploy_and_change()
        self.stop_and_start_under_another_leader()
        self.restart_and_remove()


if __name__ == "__main__":
    main("crun", "busybox")
