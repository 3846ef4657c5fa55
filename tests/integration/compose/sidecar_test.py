#!/usr/bin/python3
"""Services that share the network, PID and IPC namespaces of another service, on two real nodes."""
import json
import os
import subprocess
from pathlib import Path

from image_archives import image_archive
from namespace_cluster import BIN, NamespaceCluster, main, until

IDLE = "while [ ! -e /crash ]; do sleep 0.1; done; exit 1"
FACTS = {"network": "readlink /proc/self/ns/net; hostname; echo $HOSTNAME; cat /etc/hosts /etc/resolv.conf",
         "process": "readlink /proc/self/ns/pid; readlink /proc/self/ns/ipc; cat /dev/shm/note"}


def service(script, **more):
    return {"image": "box:1", "command": ["sh", "-c", script], "stop_signal": "SIGKILL",
            "deploy": {"restart_policy": {"delay": "100ms"}, "replicas": 1}, **more}


SERVICES = {
    "owner": service("hostname > /dev/shm/note; " + IDLE, ports=["8080:80"], container_name="front",
                     extra_hosts=["far.test:192.0.2.1"], ipc="shareable"),
    "web": service("echo page > /index.html; httpd -h /; " + IDLE, network_mode="container:front"),
    # It has no restart policy, and follows its owner all the same.
    "watcher": service(IDLE, pid="service:owner", ipc="service:owner", deploy={})}


class SidecarTest(NamespaceCluster):
    def attempt(self, *arguments, at=1, **more):
        return super().attempt(*arguments, at=at, **more)

    def write(self, services):
        Path("compose.yaml").write_text(json.dumps({"services": services}).replace("$", "$$"))

    def inside(self, key, script):
        return self.ctl("exec", "shop_" + key, "sh", "-c", script)

    def task(self, key, instead_of=None):
        def running():
            tasks = self.attempt("service", "ps", "shop_" + key, "--format", "json").stdout or "[]"
            return next((task for task in json.loads(tasks) if task["id"] != instead_of
                         and task["desired_state"] == task["status"]["state"] == "RUNNING"), None)

        try:
            return until(running)
        except AssertionError:
            self.fail(self.ctl("task", "ls", "--all"))

    def expect_new(self, *keys):
        """Checks that only these services have new tasks, and that all work together."""
        now = {key: self.task(key, self.tasks.get(key) if key in keys else None) for key in SERVICES}
        self.assertEqual({key for key in now if now[key]["id"] != self.tasks.get(key)}, set(keys))
        self.tasks = {key: task["id"] for key, task in now.items()}
        self.node, = {task["node_id"] for task in now.values()}
        for joiner, facts in ("web", "network"), ("watcher", "process"):
            self.assertEqual(self.inside(joiner, FACTS[facts]), self.inside("owner", FACTS[facts]))
        until(lambda: subprocess.run(["curl", "-sm2", "--noproxy", "*", "10.77.0.1:8080"],
                                     capture_output=True).stdout == b"page\n")
        for key in "web", "watcher":
            until(lambda: b"page" in self.attempt("exec", "shop_" + key, "sh", "-c", "wget -O- front").stdout)
        return self.inside("web", "readlink /proc/self/ns/net")

    def crash(self, key):
        self.attempt("exec", "shop_" + key, "sh", "-c", "touch /crash")

    def test(self):
        self.make_cluster(1)
        self.add_node(4)
        self.ctl("image", "load", "-", data=image_archive("box:1", {}, [("bin/sh", "/busybox")]))
        self.write(SERVICES)
        self.ctl("stack", "deploy", "shop", "--resolve-image", "never", "--detach")
        self.tasks = {}
        namespace = self.expect_new(*SERVICES)
        self.crash("owner")
        self.assertEqual(self.expect_new("owner", "watcher"), namespace)
        self.crash("web")
        self.assertEqual(self.expect_new("web"), namespace)
        self.assertIn(namespace, self.ctl("run", "shop_web", "sh", "-c", FACTS["network"]))

        # Another team cannot pass its service off as one of this stack.
        self.ctl("access", "grant", "team", "--role", "deployer", "--stack", "other", "--out", "team")
        for stack, allowed in ("shop", False), ("other", True):
            done = subprocess.run(
                [BIN / "swarmctl", "-s", "tcp://10.77.0.1:4242", "--credentials", "team", "service", "create",
                 "--name", stack + "_guest", "--label", "com.docker.stack.namespace=" + stack,
                 "--label", "swarm.join.network=service:owner", "box:1"], capture_output=True, text=True)
            self.assertEqual(done.returncode == 0, allowed, done.stderr)
        until(lambda: "other_owner, which has no task" in self.ctl("service", "ps", "other_guest"))

        drained = self.node
        self.ctl("node", "drain", drained)
        self.expect_new(*SERVICES)
        self.assertNotEqual(self.node, drained)


class DockerSidecarTest(SidecarTest):
    def executor_of(self, number):
        socket = f"/run/engine{number}.sock"
        self.start(number, f"engine{number}", "dockerd", "-H", "unix://" + socket, "--bridge", "none",
                   "--data-root", self.home / f"engine{number}", "--exec-root", f"/run/engine{number}",
                   "--pidfile", f"/run/engine{number}.pid", "--cgroup-parent", f"/{self.home.name}-{number}")
        until(lambda: os.path.exists(socket))
        return f"use: docker, engine: 'unix://{socket}'"


if __name__ == "__main__":
    main("curl", "dockerd")
