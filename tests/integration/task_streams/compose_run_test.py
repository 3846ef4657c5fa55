#!/usr/bin/python3
"""Tries `swarmctl compose` exec, run and cp on two nodes: as root on a node, and with a grant from afar."""
import io
import json
import os
import random
import signal
import subprocess
import tarfile
import urllib.request
from contextlib import suppress
from hashlib import sha256
from pathlib import Path

from image_archives import image_archive
from namespace_cluster import BIN, NamespaceCluster, main, until

PROJECT = """
x-box: &box {image: 'box:1', command: [/busybox, sleep, '900'], stop_signal: SIGKILL, restart: always}
services:
  db:
    <<: *box
    command: [/busybox, sh, -c, 'sleep 1; touch /ready; sleep 900']
    healthcheck: {test: [CMD, /busybox, ls, /ready], interval: 1s, retries: 60}
    volumes: [db:/db]
  seed: {image: 'box:1', command: [/busybox, sh, -c, 'sleep 1; echo seeded >> /db/seed'], volumes: [db:/db]}
  web:
    <<: *box
    environment: {VERSION: '%s'}
    secrets: [key]
    volumes: [data:/data, ./certs:/certs, ./code:/code, 'db:/db:ro']
    depends_on: {db: {condition: service_healthy}, seed: {condition: service_completed_successfully}}
  sick: {<<: *box, profiles: [tools], healthcheck: {test: [CMD, /busybox, 'false'], interval: 1s, retries: 1}}
  tool: {<<: *box, profiles: [tools], depends_on: {sick: {condition: service_healthy}}}
  pool: {<<: *box, scale: 2}
secrets: {key: {file: key}}
volumes: {data: {}, db: {}}
"""


class ComposeRunTest(NamespaceCluster):
    def line(self, *arguments):
        return [BIN / "swarmctl", *self.connection, *arguments]

    def compose(self, *arguments, code=0, data=b""):
        done = subprocess.run(self.line("compose", *arguments), cwd=self.project, input=data,
                              capture_output=True, timeout=180)
        self.assertEqual(done.returncode, code, done.stderr.decode())
        self.said = done.stderr.decode()
        return done.stdout.decode()

    def sh(self, words, script, **more):
        return self.compose(*words.split(), "/busybox", "sh", "-c", script, **more)

    def services(self):
        listed = json.loads(self.ctl("service", "ls", "--format", "json"))
        versions = {one["spec"]["annotations"]["name"]: one.get("spec_version") for one in listed}
        return {name: at for name, at in versions.items() if name.startswith(self.project.name + "_")}

    def write(self, version):
        (self.project / "code").mkdir(parents=True, exist_ok=True)
        (self.project / "compose.yaml").write_text(PROJECT % version)
        (self.project / "key").write_text(f"key{version}\n")
        (self.project / "code/app").write_text(f"code{version}\n")

    def try_before_the_first_deployment(self):
        self.write(1)
        self.compose("--dry-run", "run", "web", "/busybox", "true")
        self.assertEqual(self.services(), {})
        self.sh("run --rm --no-deps web", "echo row > /data/row; echo cert > /certs/cert")
        self.assertEqual(self.services(), {})
        self.assertEqual(self.sh("run --rm web", "cat /db/seed /data/row"), "seeded\nrow\n")
        self.assertEqual(set(self.services()), {f"{self.project.name}_{key}" for key in ("db", "seed")})
        self.compose("up", "-d", "--wait", "--no-deps", "web", "pool")
        self.assertEqual(self.sh("exec web", "cat /data/row /certs/cert"), "row\ncert\n")

    def try_edited_files(self):
        def deployed():
            releases = json.loads(self.ctl("stack", "history", self.project.name, "--format", "json"))
            return self.services(), len(releases)

        before = deployed()
        self.write(2)
        script = "echo $VERSION; cat /run/secrets/key /code/app /data/row /certs/cert"
        self.assertEqual(self.sh("run --no-deps web", script), "2\nkey2\ncode2\nrow\ncert\n")
        self.assertEqual(deployed(), before)
        # On a node, the folder is a bind mount.
        code = "code1" if "--credentials" in self.connection else "code2"
        until(lambda: self.sh("exec web", script) == f"1\nkey1\n{code}\nrow\ncert\n")
        self.compose("up", "-d", "--wait", "--no-deps", "web")
        self.assertEqual(self.sh("exec web", script), "2\nkey2\ncode2\nrow\ncert\n")

    def try_exec(self):
        dump = random.Random(1).randbytes(8 << 20)
        for flags in ("", "-T", "-it"):
            self.assertEqual(self.sh(f"exec {flags} db", "sha256sum", data=dump),
                             sha256(dump).hexdigest() + "  -\n")
        self.sh("exec db", "exit 7", data=dump, code=7)
        self.assertEqual(self.sh("exec -e A=b -u 33 -w /db db", "echo $A $PWD; id -u"), "b /db\n33\n")
        self.compose("exec", "db", "absent", code=127)
        self.sh("exec --index 3 pool", "true", code=1)
        self.assertIn('service "pool" is not running container #3', self.said)
        self.sh("exec --privileged db", "true", code=1)

    def try_cp(self):
        note = self.project / "note"
        note.write_text("note\n")
        os.chown(note, 33, 33)
        self.compose("cp", "note", "pool:/all")
        self.compose("cp", "--index", "2", "note", "pool:/second")
        archive = io.BytesIO()
        with tarfile.open(fileobj=archive, mode="w") as tar:
            tar.add(note, "packed")
        self.compose("cp", "-", "pool:/", data=archive.getvalue())
        script = "stat -c '%n %u' /all /packed /second; true"
        self.assertEqual(self.sh("exec --index 1 pool", script), "/all 33\n/packed 33\n")
        self.assertEqual(self.sh("exec --index 2 pool", script), "/all 33\n/packed 33\n/second 33\n")
        self.compose("cp", "web:/data/row", "row")
        self.assertEqual((self.project / "row").read_text(), "row\n")

    def try_flags(self):
        (self.project / "more.env").write_text("A=file\nB=file\n")
        self.assertEqual(self.compose("run", "--entrypoint", "/busybox sh -c 'echo $A $B $0'", "-e", "B=flag",
                                      "--env-from-file", "more.env", "pool", "--word"), "file flag --word\n")
        self.sh("run -v ./out:/out -v data:/data:ro pool", "cp /data/row /out/")
        self.assertEqual((self.project / "out/row").read_text(), "row\n")
        self.sh("run --cap-drop chown pool", "chown 1 /busybox", code=1)
        self.compose("run", "-d", "--name", "once", "-p", "8090:80", "--use-aliases", "--no-deps", "web",
                     "/busybox", "httpd", "-f", "-h", "/data")

        def page():
            with suppress(OSError):
                return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                    "http://10.77.0.2:8090/row", timeout=5).read()
        self.assertEqual(until(page), b"row\n")
        self.compose("cp", "--all", "note", "web:/")
        self.assertIn(" once Copied", self.said)
        self.ctl("service", "rm", "near_run-once")
        self.sh("run tool", "true", code=1)
        self.assertIn("dependency failed to start: service near_sick", self.said)
        self.compose("stop", "pool")
        self.assertEqual(self.sh("run pool", "echo runs"), "runs\n")

    def try_override(self):
        override = self.project / "compose.override.yaml"
        override.write_text("services: {db: {environment: {MARK: new}},"
                            " pool: {depends_on: [db], ports: ['8091:80']}}")
        self.sh("run pool", "true")
        self.assertEqual(self.sh("exec db", "echo $MARK"), "new\n")
        self.compose("up", "-d", "pool")
        self.sh("run --service-ports pool", "true", code=1)
        self.assertIn("already in use", self.said)
        self.compose("stop", "pool")
        self.sh("run -d --name borrower --service-ports pool", "sleep 900")
        self.compose("start", "pool", code=1)
        self.assertIn("already in use", self.said)
        self.ctl("service", "rm", "near_run-borrower")
        self.compose("start", "pool")

    def try_interrupts(self):
        script = "trap 'echo interrupted' INT; echo ready; while :; do sleep 900 & wait; done"
        before = self.services()
        with subprocess.Popen(self.line("compose", "run", "pool", "/busybox", "sh", "-c", script),
                              cwd=self.project, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE) as client:
            for line in (b"ready\n", b"interrupted\n"):
                self.assertEqual(client.stdout.readline(), line)
                client.send_signal(signal.SIGINT)
            self.assertEqual(client.wait(), 130)
        self.assertEqual(self.services(), before)

    def try_down_after_a_killed_client(self):
        line = self.line("compose", "run", "--rm", "pool", "/busybox", "sh", "-c", "echo ready; sleep 900")
        with subprocess.Popen(line, cwd=self.project, stdin=subprocess.DEVNULL,
                              stdout=subprocess.PIPE) as client:
            self.assertEqual(client.stdout.readline(), b"ready\n")
            client.kill()
        until(lambda: "-run-" not in self.compose("ps", "--all", "--status", "running"))
        self.compose("--profile", "tools", "down")
        self.assertNotIn("still in use", self.said)
        self.assertEqual([name for name in self.services() if "-run-" in name], [])

    def test_commands(self):
        self.make_cluster(2)
        self.ctl("image", "load", "-", data=image_archive("box:1", {}))
        self.ctl("access", "grant", "ci", "--role", "deployer", "--stack", "far", "--out", "ci")
        shared = [self.try_before_the_first_deployment, self.try_edited_files, self.try_exec, self.try_cp,
                  self.try_interrupts]
        for name, self.connection, steps in [
                ("near", ["-s", "/run/n2.sock"], [*shared, self.try_flags, self.try_override,
                                                  self.try_down_after_a_killed_client]),
                ("far", ["-s", "tcp://10.77.0.1", "--credentials", self.home / "ci"], shared)]:
            self.project = Path(self.home, name)
            for step in steps:
                with self.subTest(project=name, step=step.__name__):
                    step()


if __name__ == "__main__":
    main()
