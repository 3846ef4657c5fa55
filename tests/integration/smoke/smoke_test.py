#!/usr/bin/env python3
"""The main job, once: a Compose file runs in containers on three managers and a worker, gets a new release,
and is rolled back after the leader was killed."""
import json
import subprocess
import urllib.request
from pathlib import Path

import namespace_cluster
from namespace_cluster import NamespaceCluster, until

BUSYBOX_IMAGE = Path(__file__).resolve().parents[3] / "tools/support/busybox-image"
COMPOSE = r"""
services:
  web:
    image: shop:1
    command: httpd -f -p 80 -h /www
    init: true
    user: nobody
    environment: {RELEASE: "${RELEASE}"}
    ports: ["8080:80"]
    secrets: [key]
    configs: [{source: page, target: /www/cgi-bin/index.cgi, mode: 0555}]
    depends_on: {db: {condition: service_healthy}}
    deploy:
      replicas: 3
      placement: {constraints: [node.role == manager]}
      update_config: {parallelism: 0, monitor: 1s}
  db:
    image: shop:1
    command: httpd -f -p 80 -h /data
    init: true
    volumes: ["data:/data"]
    healthcheck: {test: pidof httpd, interval: 1s}
    deploy:
      placement: {constraints: [node.role == worker]}
      update_config: {monitor: 1s}
volumes: {data: {}}
secrets: {key: {file: key}}
configs:
  page:
    content: |
      #!/bin/sh
      printf 'Content-Type: text/plain\r\n\r\n'
      echo $$RELEASE $$(id -un) $$(cat /run/secrets/key) $$(wget -q -O - http://db/row)
"""


def page(number):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        return direct.open(f"http://10.77.0.{number}:8080", timeout=5).read().decode().strip()
    except OSError as error:
        return str(error)


class SmokeTest(NamespaceCluster):
    def shown(self, *arguments):
        return json.loads(self.ctl(*arguments, "--format", "json"))

    def deploy(self, release):
        Path(".env").write_text(f"RELEASE={release}\n")
        return self.ctl("stack", "deploy", "shop", "--wait", "--timeout", "2m")

    def expect_release(self, release):
        expected = f"{release} nobody hunter2 kept"
        for number in self.nodes:
            try:
                until(lambda: page(number) == expected, 60)
            except AssertionError:
                self.fail(f"n{number} answers {page(number)!r}, not {expected!r}")

    def nodes_of(self, service):
        names = {node["id"]: node["description"]["hostname"] for node in self.shown("node", "ls")}
        return sorted(names[task["node_id"]] for task in self.shown("service", "ps", service)
                      if task["desired_state"] == "RUNNING")

    def leader(self, at):
        nodes = json.loads(self.attempt("node", "ls", "--format", "json", at=at).stdout or "[]")
        return next((int(node["description"]["hostname"][1:]) for node in nodes
                     if node.get("manager_status", {}).get("leader")), None)

    def await_nodes(self):
        until(lambda: self.attempt("node", "ls").stdout.count(b"READY") == len(self.nodes))

    def test_a_stack_is_deployed_released_and_rolled_back(self):
        self.make_cluster(4)
        self.await_nodes()
        self.ctl("image", "load", "-", data=subprocess.check_output([BUSYBOX_IMAGE, "shop:1"]))
        Path("compose.yaml").write_text(COMPOSE)
        Path("key").write_text("hunter2")

        self.deploy("one")
        self.assertEqual(self.nodes_of("shop_web"), ["n1", "n2", "n3"])
        self.assertEqual(self.nodes_of("shop_db"), ["n4"])
        self.ctl("exec", "shop_db", "--", "sh", "-c", "echo kept > /data/row")
        self.expect_release("one")

        self.assertIn("service shop_db unchanged", self.deploy("two"))
        self.ctl("service", "restart", "shop_db", "--wait")
        self.expect_release("two")

        killed = until(lambda: self.leader(at=2))
        self.nodes[killed].kill()
        self.nodes[killed].wait()
        until(lambda: self.leader(at=killed % 3 + 1) not in (None, killed))
        self.start_node(killed)
        until(lambda: self.leader(at=killed))
        self.await_nodes()
        self.ctl("stack", "rollback", "shop", "--wait", "--timeout", "2m")
        self.expect_release("one")

        self.ctl("stack", "rm", "shop")
        until(lambda: subprocess.run(["pgrep", "-x", "httpd"], capture_output=True).returncode == 1)
        self.assertIn("shop_data", self.ctl("volume", "ls"))


if __name__ == "__main__":
    namespace_cluster.main()
