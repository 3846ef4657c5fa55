#!/usr/bin/python3
"""`swarmctl compose up`, `pull` and `build` on a real node."""
import json
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from image_archives import image_archive
from lifecycle_test import OnDocker
from namespace_cluster import NamespaceCluster, main, until

ON_NODE = ["nsenter", "--net=/run/netns/h1"]
SERVE = "trap exit TERM; sleep 999 & wait"


def service(script=SERVE, **more):
    return {"image": "box:1", "command": ["sh", "-c", script], **more}


def check(test):
    return {"test": ["CMD", "/busybox", *test.split()], "interval": "100ms", "retries": 2}


class Rig(NamespaceCluster):
    def attempt(self, *arguments, at=1, **more):
        return super().attempt(*arguments, at=at, **more)

    def words(self, *arguments, at=1):
        return [*ON_NODE, *super().words(*arguments, at=at)]

    def setUp(self):
        self.make_cluster(1)
        self.ctl("image", "load", "-", data=image_archive("box:1", {}, [("bin/sh", "/busybox")]))

    def write(self, folder=".", **services):
        Path(folder).mkdir(exist_ok=True)
        Path(folder, "compose.yaml").write_text(json.dumps({"name": "shop", "services": services}))

    def compose(self, line, code=0):
        done = self.attempt("compose", *line.split())
        self.assertEqual(done.returncode, code, done.stderr.decode())
        return done.stdout.decode(), done.stderr.decode()

    def up(self, flags="", code=0):
        out, err = self.compose("up -d " + flags, code)
        self.assertEqual(out, "")
        return err

    def running(self):
        """The IDs of the running tasks, by service and slot."""
        tasks = json.loads(self.ctl("stack", "ps", "shop", "--format", "json"))
        return {f"{task['service_annotations']['name'][5:]}.{task['slot']}": task["id"]
                for task in tasks if task["status"]["state"] == "RUNNING"}

    def assert_replaces(self, expected, flags=""):
        before = self.running()
        self.up(flags)
        replaced = {slot for slot, task in self.running().items() if before.get(slot) != task}
        self.assertEqual(replaced, expected)

    def inside(self, key, script):
        return self.ctl("exec", "shop_" + key, "--", "sh", "-c", script).strip()

    def services(self):
        return {one["spec"]["annotations"]["name"][5:]
                for one in json.loads(self.ctl("service", "ls", "--format", "json"))}

    def await_release(self, number):
        until(lambda: re.search(rf"(?m)^{number} .* converged", self.ctl("stack", "history", "shop")))


class UpTest(Rig):
    def test(self):
        self.try_some_services()
        self.try_stopped_and_exited()
        self.try_orphans()
        self.try_failures()
        self.try_attached()
        self.try_interrupted_migration()

    def project(self, version):
        return {"db": service(environment={"V": version}),
                "web": service(environment={"V": version}, depends_on=["db"], volumes=["/scratch"]),
                "tool": service(profiles=["debug"])}

    def try_some_services(self):
        self.write(**self.project("1"))
        self.up("--dry-run")
        self.assertEqual(self.services(), set())
        self.assertIn("Container shop-db-1 Started", self.up("db"))
        self.assertEqual(set(self.running()), {"db.1"})
        self.assert_replaces({"web.1"})
        self.assert_replaces(set(), "--wait")
        self.await_release(2)
        self.write(**self.project("2"))
        self.assert_replaces(set(), "--no-recreate")
        self.assert_replaces({"web.1"}, "--no-deps web")
        self.assertEqual([self.inside(key, "echo $V") for key in ("db", "web")], ["1", "2"])
        self.assert_replaces({"db.1"})
        self.ctl("stack", "rollback", "shop", "2", "--wait")
        self.assertEqual([self.inside(key, "echo $V") for key in ("db", "web")], ["1", "1"])
        self.write(**self.project("1"))
        self.inside("web", "echo kept > /scratch/file")
        self.assert_replaces({"web.1"}, "--force-recreate web")
        self.assertEqual(self.inside("web", "ls /scratch"), "file")
        self.assert_replaces({"web.1"}, "-V web")
        self.assertEqual(self.inside("web", "ls /scratch"), "")
        self.assert_replaces({"tool.1"}, "tool")
        self.assert_replaces({"db.2"}, "--scale db=2")
        self.assertNotIn("orphan", self.up())
        self.assertEqual(set(self.running()), {"db.1", "web.1", "tool.1"})

    def try_stopped_and_exited(self):
        self.compose("stop db")
        self.assert_replaces({"db.1"})
        count = "echo run >> /runs/log"
        Path("runs").mkdir()
        shared = {"volumes": [f"{Path.cwd()}/runs:/runs"], "labels": {"swarm.volumes": "shared"}}
        self.write(**self.project("1"), once=service(count, **shared), job=service(count, **shared),
                   after=service(depends_on={"job": {"condition": "service_completed_successfully"}}))
        self.compose("create")
        self.assertNotIn("after.1", self.running())
        self.assertFalse(Path("runs/log").exists())
        for runs in 2, 4:
            self.compose("up once job")
            self.assertEqual(Path("runs/log").read_text(), "run\n" * runs)
        self.assert_replaces({"after.1"})

    def try_orphans(self):
        self.write(db=service(), web=service())
        self.assertIn("Found orphan containers (shop_after, shop_job, shop_once, shop_tool)", self.up())
        self.up("--remove-orphans")
        self.assertEqual(self.services(), {"db", "web"})
        self.write("other", db=service())
        done = self.attempt("stack", "deploy", "-c", "other/compose.yaml", "-d")
        self.assertIn(b"keeps shop_web", done.stderr)
        self.assertEqual(self.services(), {"db", "web"})
        shutil.copy("other/compose.yaml", ".")
        self.ctl("stack", "deploy", "-d")
        self.assertEqual(self.services(), {"db"})

    def try_failures(self):
        self.write(sick=service(healthcheck=check("false")), crash=service("exit 3"), db=service(),
                   slow=service(healthcheck={**check("false"), "start_period": "1h"}),
                   broken={"image": "box:1", "command": ["/nothing"]},
                   late=service(depends_on={"sick": {"condition": "service_healthy"}}))
        self.up("slow crash")
        self.assertIn("not healthy", self.up("--wait --wait-timeout 1 slow", code=1))
        self.up("--wait crash", code=1)
        self.assertIn("cannot start", self.up("broken", code=1))
        self.assertIn("dependency failed to start", self.up("late", code=1))
        self.assertNotIn("late", self.services())
        self.compose("down -t 0")

    def try_attached(self):
        # The exits of these predecessors must neither abort the next command nor give it its code.
        self.write(db=service(), test=service())
        self.up()
        self.write(db=service("echo ready; " + SERVE), test=service("echo red; exit 7", depends_on=["db"]),
                   mute=service("echo hidden; " + SERVE, attach=False))
        out, _ = self.compose("up --exit-code-from test", code=7)
        self.assertRegex(out, r"(?s)test-1 +\| red\n.*test-1 exited with code 7")
        self.assertNotIn("hidden", out)
        self.assertEqual(self.running(), {})
        words = self.words("compose", "up", "db")
        with subprocess.Popen(words, stdout=subprocess.PIPE, text=True) as attached:
            self.assertTrue(any("| ready" in line for line in iter(attached.stdout.readline, "")))
            attached.send_signal(signal.SIGINT)
            self.assertIn("db-1 exited with code", attached.stdout.read())
        self.assertEqual(attached.returncode, 130)
        self.assertEqual(self.running(), {})

    def try_interrupted_migration(self):
        self.compose("--progress json up -d", code=1)
        self.write(migrate=service("trap 'echo deaf' TERM; echo busy; while :; do sleep 999 & wait; done",
                                   stop_grace_period="1h"),
                   app=service(depends_on={"migrate": {"condition": "service_completed_successfully"}}))
        with subprocess.Popen(self.words("compose", "up"), stdout=subprocess.PIPE, text=True) as attached:
            for word in "| busy", "| deaf":
                self.assertTrue(any(word in line for line in iter(attached.stdout.readline, "")))
                attached.send_signal(signal.SIGINT)
            attached.communicate()
        self.assertEqual(attached.returncode, 130)
        self.assertEqual(self.running(), {})
        self.assertNotIn("app", self.services())
        words = self.words("compose", "up", "-d")
        with subprocess.Popen(words, stderr=subprocess.PIPE, text=True) as detached:
            until(lambda: any(slot.startswith("migrate.") for slot in self.running()))
            for _ in range(2):
                detached.send_signal(signal.SIGINT)
            self.assertRegex(detached.stderr.read(), "Interrupted: .* continues in the background")
        self.compose("down -t 0")


class ImagesTest(Rig):
    REMOTE = "127.0.0.1:5000/app:1"

    def test(self):
        Path("storage.conf").write_text(
            f'[storage]\ndriver="vfs"\ngraphroot="{Path.cwd()}/images"\nrunroot="/run/images"\n')
        os.environ["CONTAINERS_STORAGE_CONF"] = str(Path("storage.conf").resolve())
        Path("app").mkdir()
        shutil.copy("/bin/busybox", "app/sh")
        Path("app/Dockerfile").write_text("FROM scratch\nCOPY sh /bin/sh\nCOPY version /\n")
        self.try_builds()
        self.try_builds_of_run()
        self.compose("down")
        self.try_pulls()

    def try_builds(self):
        own = {"command": ["sh", "-c", SERVE], "image": "shop-app"}
        self.write(web={**own, "build": "app"}, worker=own, db=service())
        Path("app/version").write_text("1")
        self.up()
        Path("app/version").write_text("2")
        self.assert_replaces(set())
        # The second build of "1" is no new image, but must count as the newest.
        for version in "2", "1":
            Path("app/version").write_text(version)
            before = self.running()
            self.compose("build -q")
            self.ctl("image", "prune")
            self.assertEqual(self.running(), before)
            self.assert_replaces({"web.1", "worker.1"})
            self.assertEqual(self.inside("worker", "cat /version"), version)
        Path("app/version").write_text("3")
        self.assert_replaces({"worker.1"}, "--build worker")
        self.assertEqual(self.inside("worker", "cat /version"), "3")
        self.assert_replaces({"web.1"})

    def try_builds_of_run(self):
        Path("app/version").write_text("4")
        self.assertEqual(self.compose("run --rm web sh -c cat</version")[0], "4")
        self.assert_replaces(set())
        self.compose("run --rm --build web sh -c :")
        self.assert_replaces({"web.1", "worker.1"})
        self.compose("down")
        self.ctl("image", "prune")
        self.assertNotIn("run.build-", self.ctl("image", "ls"))
        self.up("--no-build")
        self.assertEqual(self.inside("web", "cat /version"), "4")

    def publish(self, version):
        Path("app/version").write_text(version)
        for words in ["build", "-t", self.REMOTE, "app"], ["push", "--tls-verify=false", self.REMOTE]:
            command = [*ON_NODE, "buildah", *words]
            until(lambda: subprocess.run(command, capture_output=True).returncode == 0, 30)

    def try_pulls(self):
        Path("registry.yaml").write_text(json.dumps({
            "version": "0.1", "http": {"addr": "127.0.0.1:5000"},
            "storage": {"filesystem": {"rootdirectory": str(Path("registry").resolve())}}}))
        registry = self.start(1, "registry", "docker-registry", "serve", "registry.yaml")
        self.write(db=service(image=self.REMOTE, volumes=["/data"]), web=service())
        self.publish("1")
        self.assertIn(f"Image {self.REMOTE} Pulled", self.compose("pull")[1])
        self.assertEqual(self.services(), set())
        self.publish("2")
        self.up()
        self.assertEqual(self.inside("db", "cat /version"), "1")
        self.assert_replaces(set())
        before = self.running()
        self.compose("pull")
        self.assertEqual(self.compose("run --rm -T db sh -c cat</version")[0], "2")
        self.assertEqual(self.running(), before)
        self.assert_replaces({"db.1"})
        self.assertEqual(self.inside("db", "cat /version"), "2")
        self.compose("pull")
        self.assert_replaces(set())
        self.publish("3")
        self.assert_replaces({"db.1"}, "--pull always")
        self.assert_replaces(set())
        self.assertEqual(self.inside("db", "cat /version"), "3")
        self.write(db=service(image=self.REMOTE), gone=service(image=self.REMOTE + "0"))
        self.assertIn("pulling 127.0.0.1:5000/app:10 failed", self.compose("pull", code=1)[1])
        registry.kill()
        registry.wait()
        self.compose("pull db", code=1)
        self.assertIn(f"pulling {self.REMOTE} failed", self.up("--pull always db", code=1))
        self.compose("pull --ignore-pull-failures db")


class DockerUpTest(OnDocker, UpTest):
    pass


class DockerImagesTest(OnDocker, ImagesTest):
    pass


if __name__ == "__main__":
    main("dockerd", "buildah", "docker-registry")
