#!/usr/bin/python3
"""Updates, exits and health checks of Compose services that say nothing about them, on real nodes."""
import contextlib
import json
import os
import threading
import urllib.request
from pathlib import Path

from image_archives import image_archive
from namespace_cluster import NamespaceCluster, main, until

# It listens only after a while. As process 1, httpd ignores SIGTERM.
PREPARE = "sleep 2; echo $V > /index.html; "
IGNORES_SIGTERM = PREPARE + "exec httpd -f -h /"
HANDLES_SIGTERM = PREPARE + "trap 'exit 0' TERM; httpd -f -h / & wait"


def service(script, **more):
    return {"image": "box:1", "command": ["sh", "-c", script], "stop_grace_period": "2s", **more}


def page(address):
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open("http://" + address, timeout=30) as reply:
            return reply.read().decode().strip()
    except OSError as error:
        return f"lost: {error}"


@contextlib.contextmanager
def visitors(addresses):
    """Yields what each address has answered so far."""
    answers, over = {address: [] for address in addresses}, threading.Event()

    def visit(address):
        while not over.wait(0.05):
            answers[address].append(page(address))

    threads = [threading.Thread(target=visit, args=[address]) for address in addresses]
    for thread in threads:
        thread.start()
    try:
        yield answers
    finally:
        over.set()
        for thread in threads:
            thread.join()


class Rig(NamespaceCluster):
    def attempt(self, *arguments, at=1, **more):
        return super().attempt(*arguments, at=at, **more)

    def setUp(self):
        self.make_cluster(1)
        self.add_node(4)
        for name, settings in ("box:1", {}), ("notes:1", {"Volumes": {"/data": {}}}):
            self.ctl("image", "load", "-", data=image_archive(name, settings, [("bin/sh", "/busybox")]))

    def deploy(self, services, *flags, code=0):
        Path("compose.yaml").write_text(json.dumps({"services": services}).replace("$", "$$"))
        return self.ctl("stack", "deploy", "shop", "--resolve-image", "never", *flags, code=code)

    def tasks(self, key, *flags):
        return json.loads(self.ctl("service", "ps", "shop_" + key, "--format", "json", *flags) or "[]")

    def inside(self, key, script):
        return self.ctl("exec", "shop_" + key, "sh", "-c", script)


class OnDocker:
    def executor_of(self, number):
        socket = f"/run/engine{number}.sock"
        self.start(number, f"engine{number}", "dockerd", "-H", "unix://" + socket, "--bridge", "none",
                   "--data-root", self.home / f"engine{number}", "--exec-root", f"/run/engine{number}",
                   "--pidfile", f"/run/engine{number}.pid", "--cgroup-parent", f"/{self.home.name}-{number}")
        until(lambda: os.path.exists(socket))
        return f"use: docker, engine: 'unix://{socket}'"


class UpdateTest(Rig):
    @staticmethod
    def project(version):
        services = {
            "polite": service(HANDLES_SIGTERM, ports=["8080:80"]),
            # Nothing listens on its second port.
            "deaf": service(IGNORES_SIGTERM, ports=["8081:80", "9229:9229"]),
            "silent": service("exec sleep 999", ports=["8082:80"]),
            "pair": service(HANDLES_SIGTERM, ports=["8083:80"], deploy={"replicas": 2}),
            # Its data lets only one task run.
            "notes": service("echo $V >> /data/log; (while :; do echo $V >> /data/log; sleep 0.1; done) & "
                             + IGNORES_SIGTERM, image="notes:1", ports=["8084:80"])}
        return {key: {**one, "environment": {"V": version}} for key, one in services.items()}

    def test(self):
        self.deploy(self.project("1"))
        addresses = [f"10.77.0.{node}:{port}" for node in (1, 4) for port in (8080, 8081, 8083)]
        until(lambda: all(page(address) == "1" for address in [*addresses, "10.77.0.1:8084"]))
        # A node reports an open port a moment after the first visitor gets through.
        until(lambda: all(task["status"]["message"] in ("started", "started; nothing listens on port 9229")
                          for key in ("polite", "deaf", "pair") for task in self.tasks(key)))
        with visitors(addresses) as answers:
            self.deploy(self.project("2"))
            until(lambda: all(seen[-1] == "2" for seen in answers.values()))
        for address, seen in answers.items():
            self.assertEqual(set(seen), {"1", "2"}, address)
        self.assertEqual(len({task["node_id"] for task in self.tasks("pair")}), 2)
        log = self.inside("notes", "cat /data/log").split()
        self.assertEqual((log, set(log)), (sorted(log), {"1", "2"}))


class StopFirstTest(Rig):
    """The clients of a service that cannot run twice wait for its new task."""

    @staticmethod
    def project(owners, joiners):
        # It closes its port a second before it exits.
        script = PREPARE + "httpd -f -h / & trap 'kill $!; sleep 1; exit 0' TERM; wait"
        idle = "trap 'exit 0' TERM; sleep 999 & wait"
        owner, joiner = {"environment": {"V": owners}}, {"environment": {"V": joiners}}
        return {"web": service(script, ports=["8080:80"], **owner),
                "shipper": service(idle, network_mode="service:web", **joiner),
                "vpn": service(idle, ports=["8081:80"], cap_add=["NET_ADMIN"], **owner),
                "app": service(script, network_mode="service:vpn", **joiner),
                "notes": service("touch /data/log; " + script, image="notes:1", ports=["8082:80"], **owner)}

    def update(self, owners, joiners):
        wanted = {f"10.77.0.{node}:{port}": version for node in (1, 4)
                  for port, version in ((8080, owners), (8081, joiners), (8082, owners))}
        with visitors(wanted) as answers:
            self.deploy(self.project(owners, joiners))
            until(lambda: all(answers[address][-1:] == [version] for address, version in wanted.items()))
        return {address: [one for one in seen if not one.isdigit()] for address, seen in answers.items()}

    def test(self):
        self.update("1", "1")
        for versions in ("2", "1"), ("2", "2"), ("3", "3"):
            lost = self.update(*versions)
            self.assertFalse(any(lost.values()), (versions, lost))
        self.ctl("stack", "rm", "shop")
        until(lambda: all("refused" in page(f"10.77.0.{node}:8080") for node in (1, 4)))


class FirstStepsTest(Rig):
    """The `pre_start` steps of a first deployment prepare the anonymous volumes of their service."""

    @staticmethod
    def staged():
        return [path for home in ("n?/*", "engine?") for path in Path().glob(home + "/volumes/shop_pre-*")]

    def test(self):
        def project(version):
            one = {"command": ["sh", "-c", "echo one >> /data/log"]}
            two = {"image": "box:1", "command": ["sh", "-c", "echo two >> /data/log; chown 7 /cache"]}
            return {key: service("exec sleep 999", image="notes:1", volumes=["/cache"], pre_start=steps,
                                 stop_signal="SIGKILL", environment={"V": version})
                    for key, steps in (("own", [one, two]), ("other", [two, one]))}

        self.deploy(project("1"))
        for key, expected in ("own", "one\ntwo\n7\n"), ("other", "two\none\n7\n"):
            self.assertEqual(self.inside(key, "cat /data/log; stat -c %u /cache"), expected)
        until(lambda: not self.staged())
        self.deploy(project("2"))
        self.assertEqual(self.inside("own", "cat /data/log").split(), ["one", "two"] * 2)
        # What the steps of a failed first deployment have written ends with the stack.
        failing = [{"command": ["sh", "-c", "touch /data/half; exit 1"]}]
        late = service("true", image="notes:1", restart="always", pre_start=failing)
        self.assertIn("failed with exit code 1", self.deploy({**project("2"), "late": late}, code=255))
        self.assertTrue(self.staged())
        self.ctl("stack", "rm", "shop")
        until(lambda: not self.staged())


class FailureTest(Rig):
    def try_stopping_task(self):
        def project(version):
            return {"web": service(IGNORES_SIGTERM, ports=["8080:80"], environment={"V": version},
                                   volumes=[f"{self.home}/out:/out"], stop_grace_period="10m")}

        self.deploy(project("1"))
        until(lambda: page("10.77.0.4:8080") == "1")
        old, = self.tasks("web")
        self.deploy(project("2"), "--detach")
        until(lambda: any(task["id"] == old["id"] and task["desired_state"] == "SHUTDOWN"
                          for task in self.tasks("web", "--all")))
        with visitors(["10.77.0.1:8080", "10.77.0.4:8080"]) as answers:
            until(lambda: all(len(seen) > 60 for seen in answers.values()))
        self.assertEqual({answer for seen in answers.values() for answer in seen}, {"1"})
        for process in Path("/proc").glob("[0-9]*"):
            with contextlib.suppress(OSError):
                if (process / "cmdline").read_bytes().startswith(b"httpd\0"):
                    os.kill(int(process.name), 9)
        until(lambda: page("10.77.0.4:8080") == "2")

    def try_crash_before_listening(self):
        self.deploy({"app": service(HANDLES_SIGTERM, ports=["8081:80"], environment={"V": "1"})})
        until(lambda: self.tasks("app")[0]["status"]["message"] == "started")
        for script in "exit 3", "sleep 3; exit 3":
            with visitors(["10.77.0.4:8081"]) as answers:
                self.deploy({"app": service(script, ports=["8081:80"])}, code=255)
            self.assertEqual(set(answers["10.77.0.4:8081"]), {"1"})

    def try_unhealthy_task_without_restart(self):
        def error():
            return self.tasks("once")[0]["status"].get("err", "")

        check = {"test": ["CMD", "/busybox", "test", "!", "-e", "/ill"], "interval": "1s", "retries": 1}
        self.deploy({"once": service("exec sleep 999", restart="no", healthcheck=check)})
        self.inside("once", "touch /ill")
        until(lambda: "unhealthy, and kept" in error())
        self.assertIn("failing", self.ctl("service", "ls", "--format", "{{.Name}} {{.State}}"))
        self.inside("once", "rm /ill")
        until(lambda: not error())
        self.assertEqual(len(self.tasks("once", "--all")), 1)

    def try_failed_one_off(self):
        limit = {"resources": {"limits": {"memory": "64M"}}}
        error = self.deploy({"seed": service("exit 3", deploy=limit)}, code=255)
        self.assertIn("does not start it again", error)
        self.assertEqual(len(self.tasks("seed", "--all")), 1)

    def test(self):
        Path("out").mkdir()
        self.try_stopping_task()
        self.try_crash_before_listening()
        self.try_unhealthy_task_without_restart()
        self.try_failed_one_off()


class DockerUpdateTest(OnDocker, UpdateTest):
    pass


class DockerStopFirstTest(OnDocker, StopFirstTest):
    pass


class DockerFirstStepsTest(OnDocker, FirstStepsTest):
    pass


class DockerFailureTest(OnDocker, FailureTest):
    pass


if __name__ == "__main__":
    main("dockerd")
