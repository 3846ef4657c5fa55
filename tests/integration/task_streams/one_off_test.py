#!/usr/bin/python3
"""Tries `swarmctl run` with three managers, a worker with the executor oci and one with a Docker Engine."""
import fcntl
import json
import os
import pty
import random
import re
import select
import signal
import struct
import subprocess
import termios
from hashlib import sha256
from pathlib import Path

from image_archives import image_archive
from namespace_cluster import BIN, NamespaceCluster, main, until

WORKERS = {"oci": 4, "docker": 5}
PROJECT = """
services:
  %(name)s:
    image: box:1
    command: [sh, -c, 'echo own > /slot/row; echo kept > /data/row; trap exit TERM; sleep 900 & wait']
    environment: {WHO: '{{.Service.Name}}.{{.Task.Slot}}', A: old, T: '{{"{{"}}.Text}}'}
    secrets: [key]
    volumes: [%(name)s:/data]
    ports: ['808%(node)d:80']
    healthcheck: {test: [CMD, /busybox, sh, -c, 'test -z "$$RUN"'], interval: 1s, retries: 1}
    labels: {traefik.enable: 'true'}
    deploy:
      labels: {traefik.enable: 'true'}
      placement: {constraints: [node.labels.%(name)s == 1]}
secrets: {key: {file: key}}
volumes: {%(name)s: {}}
"""


def image():
    """It has one file, and an entrypoint without which no command is found."""
    return image_archive("box:1", {"Entrypoint": ["/busybox"], "Cmd": ["echo", "default"],
                                   "Volumes": {"/slot": {}}})


def runs(marker):
    """Whether a container has such a process."""
    return subprocess.run(["pgrep", "-f", f"^(/busybox )?{marker}"], capture_output=True).returncode == 0


class OneOffTest(NamespaceCluster):
    def executor_of(self, number):
        if number != WORKERS["docker"]:
            return super().executor_of(number)
        self.start(number, "engine", "dockerd", "--data-root", self.home / "engine",
                   "--cgroup-parent", f"/{self.home.name}-{number}")
        until(lambda: subprocess.run(["docker", "version"], capture_output=True).returncode == 0)
        return "use: docker, pull: missing"

    def background(self, service, script, *flags):
        words = self.words("run", *flags, service, "--", "sh", "-c", "echo begun; " + script)
        client = subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                                  stderr=subprocess.DEVNULL)
        self.enterContext(client)
        self.addCleanup(client.kill)
        self.assertEqual(client.stdout.readline(), b"begun\n")
        return client

    def jobs(self, service):
        listed = self.attempt("service", "ls", "--format", "json")
        if listed.returncode != 0:
            return [None]
        return [job["spec"] for job in json.loads(listed.stdout)
                if job["spec"]["annotations"].get("labels", {}).get("swarm.run-of") == service]

    def setUp(self):
        self.make_cluster(5)
        self.ctl("image", "load", "-", data=image())
        Path("key").write_text("secret\n")
        for name, number in WORKERS.items():
            self.ctl("node", "update", f"n{number}", "--label-add", f"{name}=1")
            Path(f"{name}.yaml").write_text(PROJECT % {"name": name, "node": number})
            self.ctl("stack", "deploy", "-c", f"{name}.yaml", "shop", "--wait", "--resolve-image", "never")
        # From now on only their data says where these services belong.
        for name in WORKERS:
            for number in (2, 3):
                self.ctl("node", "update", f"n{number}", "--label-add", f"{name}=1")

    def try_settings(self, service):
        script = ("cat /run/secrets/key /data/row; ls /slot; echo $WHO $A $T $PWD; "
                  f"nslookup -type=a {service} > /dev/null || echo no name; ")
        done = self.attempt("run", "-e", "A={{{b}}", "-e", "RUN=1", "-w", "/data", service, "--", "sh", "-c",
                            script + "sleep 3; echo err >&2; exit 7")
        self.assertEqual((done.returncode, done.stdout.decode(), done.stderr[-5:]),
                         (7, f"secret\nkept\n{service}.1 {{{{{{b}}}} {{{{.Text}}}} /data\n", b"\nerr\n"))
        self.assertIn(b"does not see the service's data in /slot", done.stderr)
        self.assertEqual(self.ctl("run", "-u", "33", service, "id", "-u"), "33\n")
        self.assertEqual(self.ctl("run", "--entrypoint", "", service, "/busybox", "echo", "a"), "a\n")
        self.assertIn("BusyBox v", self.ctl("run", "--entrypoint", "/busybox", service, "--", "--help"))
        missing = self.attempt("run", "--entrypoint", "/absent", service)
        self.assertNotEqual(missing.returncode, 0)
        self.assertIn(b"/absent", missing.stderr)
        self.assertEqual(self.jobs(service), [])

    def try_pipes(self, service):
        data = random.Random(1).randbytes(20 << 20)
        done = self.attempt("run", service, "cat", data=data)
        self.assertEqual((done.returncode, sha256(done.stdout).digest()), (0, sha256(data).digest()))
        self.assertEqual(self.ctl("run", "--interactive=false", service, "cat", data=b"not asked for"), "")
        self.ctl("run", service, "true", data=data)
        # The job is removed before this client has read its output.
        late = self.background(service, "head -c 600000 /dev/zero; exit 9")
        until(lambda: not self.jobs(service))
        self.assertEqual((len(late.stdout.read()), late.wait()), (600000, 9))

    def try_terminal(self, service):
        pid, terminal = pty.fork()
        if pid == 0:
            fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack("4H", 31, 101, 0, 0))
            os.execv(BIN / "swarmctl", self.words("run", service, "sh"))
        for keys, answer in [(b"", b"# "), (b"stty size\r", b"31 101"),
                             (b"sh -c 'expr 6 \\* 7; cat'\r", b"42"), (b"\x03", b"# ")]:
            os.write(terminal, keys)
            seen = b""
            while answer not in seen:
                self.assertTrue(select.select([terminal], [], [], 120)[0], seen)
                seen += os.read(terminal, 4096)
        os.write(terminal, b"exit 5\r")
        self.assertEqual(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]), 5)
        os.close(terminal)

    def try_interrupt(self, service):
        client = self.background(service, "trap 'echo stopped; exit 3' INT; echo ready; sleep 700 & wait")
        client.stdout.readline()
        [job] = self.jobs(service)
        self.assertNotRegex(json.dumps(job), r'traefik|"ports": \[\{|"aliases": \["')
        name = job["annotations"]["name"]
        self.assertIn("does not wait", self.ctl("exec", name, "(attach)", code=255))
        client.send_signal(signal.SIGINT)
        self.assertEqual((client.stdout.read(), client.wait()), (b"stopped\n", 3))
        self.assertEqual(self.jobs(service), [])
        until(lambda: re.search(f"CreateService.*{name}", self.ctl("audit")))

    def try_detached(self, service):
        self.ctl("exec", "-d", service, "--", "/busybox", "sh", "-c",
                 "head -c 9000000 /dev/zero; echo late > /data/late")
        until(lambda: self.attempt("exec", service, "/busybox", "cat", "/data/late").stdout == b"late\n")
        job = self.ctl("run", "-d", service, "--", "sh", "-c", "echo begun; sleep 705").strip()
        until(lambda: runs("sleep 705") and self.ctl("service", "logs", "--raw", job) == "begun\n")
        self.ctl("service", "rm", job)
        until(lambda: not runs("sleep 705"))

    def try_killed_client(self, service):
        client = self.background(service, "sleep 701 & cat; echo complete > /data/row")
        until(lambda: runs("sleep 701"))
        client.kill()
        until(lambda: not runs("sleep 701"))
        self.assertEqual(self.ctl("run", service, "cat", "/data/row"), "kept\n")

    def try_killed_worker(self, service, number):
        client = self.background(service, "echo once >> /data/count; sleep 702")
        until(lambda: runs("sleep 702"))
        self.nodes[number].kill()
        self.assertEqual(client.wait(), 255)
        self.nodes[number].wait()
        self.start_node(number)
        until(lambda: not runs("sleep 702"))
        self.assertEqual(until(lambda: self.attempt("run", service, "cat", "/data/count").stdout), b"once\n")

    def try_services_that_do_not_run(self):
        self.ctl("service", "scale", "shop_oci=0", "--wait")
        self.assertEqual(self.ctl("run", "shop_oci", "cat", "/data/row"), "kept\n")
        self.ctl("service", "create", "--name", "bound", "--constraint", "node.hostname==n4", "--wait",
                 "--mount", f"type=bind,source={self.home},target=/home,ro", "box:1", "sleep", "900")
        self.ctl("service", "create", "--name", "writer", "--constraint", "node.hostname==n4", "--wait",
                 "--mount", f"type=bind,source={self.home},target=/home", "box:1", "sleep", "900")
        until(lambda: self.attempt("volume", "inspect", self.home).returncode == 0)
        self.ctl("node", "drain", "n4")
        self.assertIn("is on node n4, which does not", self.ctl("run", "writer", "true", code=255))
        self.assertIn("mounts folders of node n4", self.ctl("run", "bound", "true", code=255))
        self.ctl("service", "rm", "bound", "writer")
        self.assertIn("is on node n4, which does not", self.ctl("run", "shop_oci", "true", code=255))
        self.ctl("node", "activate", "n4")
        self.ctl("service", "create", "--name", "crash", "box:1", "false")
        self.assertEqual(self.ctl("run", "crash", "echo", "fine"), "fine\n")
        self.ctl("run", "crash", code=1)
        self.assertIn("absolute", self.ctl("run", "-w", "relative", "crash", "true", code=255))
        self.ctl("service", "rm", "crash")
        self.assertIn("not found", self.ctl("run", "crash", code=255))

    def try_held_start(self):
        self.ctl("service", "update", "shop_oci", "--label", "swarm.volumes=exclusive", "--replicas", "1",
                 "--wait")
        client = subprocess.Popen(self.words("run", "shop_oci"), stderr=subprocess.PIPE, text=True)
        self.enterContext(client)
        self.addCleanup(client.kill)
        self.assertTrue(any("no command was given" in line for line in client.stderr))
        client.send_signal(signal.SIGINT)
        self.assertEqual((client.wait(), self.jobs("shop_oci")), (130, []))
        self.ctl("service", "scale", "shop_oci=0", "--wait")

    def try_deployer(self):
        self.ctl("access", "grant", "ci", "--role", "deployer", "--stack", "shop", "--out", "ci")
        deployer = ["-s", "tcp://10.77.0.2", "--credentials", "ci", "run"]
        self.assertEqual(self.ctl(*deployer, "shop_oci", "--", "sh", "-c", "cat /data/row; echo $A"),
                         "kept\nold\n")
        self.ctl("service", "update", "shop_oci", "--cap-add", "SYS_ADMIN")
        self.assertIn("SYS_ADMIN", self.ctl(*deployer, "shop_oci", "true", code=255))
        self.ctl("service", "update", "shop_oci", "--cap-drop", "SYS_ADMIN")

    def try_killed_leader(self):
        self.ctl("run", "shop_oci", "true")
        self.assertRegex(self.ctl("node", "ls"), r"n1 .*(\*|LEADER)")
        client = self.background("shop_oci", "sleep 703")
        client.send_signal(signal.SIGSTOP)
        self.nodes[1].kill()
        client.kill()
        until(lambda: not runs("sleep 703") and not self.jobs("shop_oci"))

    def test_runs(self):
        # As if its client had been killed before it attached.
        self.ctl("service", "create", "--name", "left", "--mode", "replicated-job",
                 "--label", "swarm.run-of=gone", "--constraint", "node.hostname==n3", "box:1", "sleep", "704")
        for name, number in WORKERS.items():
            for step in (self.try_settings, self.try_pipes, self.try_terminal, self.try_interrupt,
                         self.try_detached, self.try_killed_client):
                with self.subTest(executor=name, step=step.__name__):
                    self.assertFalse(runs("sleep 704"))
                    step("shop_" + name)
            with self.subTest(executor=name, step="try_killed_worker"):
                self.try_killed_worker("shop_" + name, number)
        until(lambda: not self.jobs("gone"))
        for step in (self.try_services_that_do_not_run, self.try_deployer, self.try_held_start,
                     self.try_killed_leader):
            with self.subTest(step=step.__name__):
                step()
        copies = json.loads(self.ctl("volume", "ls", "--local", "--format", "json"))
        self.assertEqual(len(copies), 4, copies)
        self.assertNotIn("-run-", json.dumps([copy.get("claims") for copy in copies]))


if __name__ == "__main__":
    main("dockerd")
