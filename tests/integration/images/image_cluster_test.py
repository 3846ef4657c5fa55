#!/usr/bin/python3
"""Loads, shares and removes images in a cluster of real nodes with the executor oci."""
import hashlib
import http.server
import io
import json
import os
import platform
import random
import shutil
import subprocess
import sys
import tarfile
import tempfile
import threading
import time
import unittest
from pathlib import Path

import docker

BIN = Path(os.environ["SWARM_BUILD_DIR"]) / "bin"
ARCHITECTURE = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine())
OCI = "application/vnd.oci.image."


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def tar(files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(data), 0o755
            archive.addfile(entry, io.BytesIO(data))
    return out.getvalue()


class Image:
    """Its containers print `version` and wait. One layer is larger than any message."""

    def __init__(self, version, architecture=ARCHITECTURE):
        filler = random.Random(1).randbytes(5 << 20)
        self.layers = [tar({"busybox": Path("/bin/busybox").read_bytes()}),
                       tar({"version": version.encode() + b"\n", "filler": filler})]
        script = "/busybox cat /version; trap exit TERM; /busybox sleep 300 & wait"
        self.config = json.dumps({
            "architecture": architecture, "os": "linux", "created": "2024-01-02T03:04:05Z",
            "config": {"Cmd": ["/busybox", "sh", "-c", script]},
            "rootfs": {"type": "layers", "diff_ids": [digest(layer) for layer in self.layers]}}).encode()
        self.id = digest(self.config)

    def saved(self, name):
        layers = {f"{i}/layer.tar": layer for i, layer in enumerate(self.layers)}
        manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": list(layers)}]
        return tar({**layers, "config.json": self.config, "manifest.json": json.dumps(manifest).encode()})

    def served(self, repository):
        def describe(kind, data):
            return {"mediaType": OCI + kind, "digest": digest(data), "size": len(data)}
        manifest = json.dumps({
            "schemaVersion": 2, "mediaType": OCI + "manifest.v1+json",
            "config": describe("config.v1+json", self.config),
            "layers": [describe("layer.v1.tar", layer) for layer in self.layers]}).encode()
        paths = {f"blobs/{digest(blob)}": blob for blob in [self.config, *self.layers]}
        paths.update({"manifests/latest": manifest, f"manifests/{digest(manifest)}": manifest})
        return {f"/v2/{repository}/{path}": data for path, data in paths.items()}


class Registry(http.server.BaseHTTPRequestHandler):
    def do_HEAD(self):
        data = self.server.paths.get(self.path, b"")
        self.send_response(200 if data else self.server.refusal)
        self.send_header("Content-Type", OCI + "manifest.v1+json")
        self.send_header("Content-Length", len(data))
        self.send_header("Docker-Content-Digest", digest(data))
        self.end_headers()
        return data

    def do_GET(self):
        self.wfile.write(self.do_HEAD())

    def log_message(self, *arguments):
        pass


def until(condition, what, limit=60):
    end = time.monotonic() + limit
    while not (result := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"waited in vain for {what}")
        time.sleep(0.1)
    return result


class Node:
    """The nodes share a host, so they have no overlay networks, and their web views have free ports."""

    def __init__(self, folder, name, number, architecture, *flags):
        self.name, self.address, self.log = name, f"127.0.0.{number}:4242", folder / f"{name}.log"
        self.socket, self.state = folder / f"{name}.sock", folder / name
        self.config = folder / f"{name}.yaml"
        images = {"use": "images", **({"platform": f"linux/{architecture}"} if architecture else {})}
        self.config.write_text(json.dumps({"version": 3, "plugins": {
            "network": {"use": "none"},
            "control": [{"use": "defaults"}, {"use": "webview", "listen": "127.0.0.1:0"}],
            "components": [{"use": "defaults"}, images]}}))
        self.start(*flags)

    def start(self, *flags):
        with open(self.log, "w") as log:
            self.process = subprocess.Popen(
                [BIN / "swarmd", "-c", self.config, "-d", self.state, "--hostname", self.name,
                 "--executor", "oci", "--listen-remote-api", self.address,
                 "--listen-control-api", self.socket, *flags],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def await_ready(self):
        until(lambda: "node is ready" in self.log.read_text() or self.process.poll() is not None, self.name)
        assert self.process.poll() is None, self.log.read_text()

    def stop(self):
        self.process.terminate()
        self.process.wait()

    def run(self, *arguments, data=b""):
        return subprocess.run([BIN / "swarmctl", "-s", self.socket, *arguments], input=data,
                              capture_output=True, timeout=120)

    def ctl(self, *arguments, data=b""):
        done = self.run(*arguments, data=data)
        assert done.returncode == 0, (arguments, done.stderr.decode())
        return done.stdout.decode()

    def json(self, *arguments):
        return json.loads(self.ctl(*arguments, "--format", "json"))

    def docker(self):
        return docker.APIClient(f"unix://{self.state}-docker.sock", version="1.41", timeout=120)

    def holders(self):
        rows = self.ctl("image", "ls", "--format", "{{.Name}} {{.Nodes}}").splitlines()
        return dict(row.split(" ", 1) for row in rows)


class ImageClusterTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp(prefix="images."))
        self.addCleanup(shutil.rmtree, self.folder)
        self.nodes = []
        self.addCleanup(self.end_nodes)
        self.first = self.add("m1")
        if "cannot run containers" in self.first.log.read_text():
            self.skipTest("this machine forbids containers")

    def add(self, name, architecture=None):
        flags = []
        if self.nodes:
            tokens = self.first.json("cluster", "inspect", "default")["root_ca"]["join_tokens"]
            flags = ["--join-addr", self.first.address,
                     "--join-token", tokens["manager" if name.startswith("m") else "worker"]]
        self.nodes.append(Node(self.folder, name, len(self.nodes) + 1, architecture, *flags))
        if not flags:
            self.nodes[-1].ctl("init")
        self.nodes[-1].await_ready()
        return self.nodes[-1]

    def end_nodes(self):
        """Containers outlive their nodes, so the services go first."""
        try:
            manager = next(node for node in self.nodes if node.process.poll() is None)
            for service in manager.ctl("service", "ls", "-q").split():
                manager.ctl("service", "rm", service)
            until(lambda: not manager.json("task", "ls", "-a"), "the end of all tasks")
        finally:
            for node in self.nodes:
                node.stop()

    def serve(self, image):
        registry = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Registry)
        registry.paths, registry.refusal = image.served("team/app"), 404
        threading.Thread(target=registry.serve_forever, daemon=True).start()
        self.addCleanup(registry.server_close)
        self.addCleanup(registry.shutdown)
        return registry, f"127.0.0.1:{registry.server_port}/team/app:latest"

    def expect_output(self, manager, service, image, node, version):
        manager.ctl("service", "create", "--name", service, "--image", image,
                    "--constraint", f"node.hostname=={node.name}")
        try:
            until(lambda: version in manager.run("service", "logs", service).stdout.decode(), version)
        except AssertionError:
            self.fail(manager.ctl("service", "ps", service, "-a", "--no-trunc") + node.log.read_text())

    def test_loaded_images_run_everywhere_and_outlast_the_manager_that_loaded_them(self):
        second, third, worker = self.add("m2"), self.add("m3"), self.add("w1")
        old, new = Image("first-version"), Image("second-version")
        self.assertEqual(second.ctl("image", "load", "-", data=old.saved("app:1")), "Loaded image: app:1\n")
        self.expect_output(second, "one", "app:1", worker, "first-version")
        until(lambda: third.holders() == {"app:1": "m1,m2,m3,w1"}, "all copies")

        (self.folder / "new.tar").write_bytes(new.saved("other:1"))
        self.first.ctl("image", "load", "--name", "app:1", self.folder / "new.tar")
        self.first.process.kill()
        until(lambda: second.run("--timeout", "2s", "service", "ls").returncode == 0, "a new leader")
        self.expect_output(second, "two", "app:1", worker, "second-version")
        self.assertIn(new.id, second.ctl("image", "ls", "-q"))

        self.assertIn(b"is used by service", second.run("image", "rm", "app:1").stderr)
        self.assertIn("Untagged: app:1", second.ctl("image", "rm", "--force", "app:1"))
        until(lambda: "app:1" not in second.holders(), "the removal")
        self.first.process.wait()
        self.first.start()
        self.first.await_ready()
        self.first.ctl("image", "load", "-", data=old.saved("marker:1"))
        until(lambda: "app:1" not in second.holders(), "the removal from the manager that was away")

    def test_each_node_gets_its_platform_from_the_copy_of_another_manager(self):
        second, worker = self.add("m2", "riscv64"), self.add("w1", "s390x")
        second.ctl("image", "load", "-", data=Image("for-others", "s390x").saved("app:1"))
        said = second.run("image", "load", "-", data=Image("for-us").saved("app:1")).stderr
        self.assertIn(b"keeps linux/s390x from an earlier load", said)
        self.first.ctl("node", "demote", "m2")
        until(lambda: b"it is a worker" in second.run("--timeout", "2s", "image", "ls").stderr,
              "the demotion")
        second.stop()
        self.first.ctl("image", "prune")
        self.expect_output(self.first, "one", "app:1", worker, "for-others")
        self.expect_output(self.first, "two", "app:1", self.first, "for-us")
        said = self.first.run("image", "load", "-", data=Image("newer").saved("app:1")).stderr
        self.assertIn(b"lacks linux/s390x", said)

    def test_nodes_get_the_next_image_before_the_update_reaches_them(self):
        self.add("w1"), self.add("w2")
        for version in "12":
            self.first.ctl("image", "load", "-", data=Image(version).saved(f"app:{version}"))
        self.first.ctl("service", "create", "--name", "web", "--image", "app:1", "--mode", "global",
                       "--constraint", "node.role==worker", "--update-delay", "1h", "--wait")
        self.first.ctl("service", "update", "web", "--image", "app:2")
        until(lambda: self.first.holders()["app:2"] == "m1,w1,w2", "the image on both workers")
        self.assertLessEqual(self.first.ctl("service", "ps", "web").count("app:2"), 1)

    def test_pulled_images_run_without_their_registry_and_their_node(self):
        registry, name = self.serve(Image("pulled-version"))
        puller, other = self.add("w1"), self.add("w2")
        self.expect_output(self.first, "one", name, puller, "pulled-version")
        until(lambda: self.first.holders() == {name: "m1,w1"}, "the manager's copy")
        registry.paths, registry.refusal = {}, 403
        self.first.ctl("service", "rm", "one")
        until(lambda: not self.first.json("task", "ls", "-a"), "the end of the task")
        puller.stop()
        self.first.stop()
        self.first.start()
        self.first.await_ready()
        self.expect_output(self.first, "two", name, other, "pulled-version")

    def test_a_deployment_moves_a_tag_only_for_services_without_data(self):
        registry, name = self.serve(Image("v1"))
        common = {"image": name, "network_mode": "none", "restart": "always",
                  "deploy": {"update_config": {"monitor": "1ms"}}}
        file = self.folder / "compose.yaml"
        services = {"web": common, "db": {**common, "volumes": ["/data"]}}

        def deploy(*flags):
            file.write_text(json.dumps({"services": services}))
            self.first.ctl("stack", "deploy", "s", "-c", file, *flags)
            return [self.first.ctl("exec", f"s_{key}", "--", "/busybox", "cat", "/version").strip()
                    for key in services]
        deploy()
        registry.paths.update(Image("v2").served("team/app"))
        self.first.ctl("service", "restart", "--wait", "s_web", "s_db")
        self.assertEqual(deploy(), ["v1", "v1"])
        self.assertEqual(deploy("--pull", "always"), ["v2", "v2"])
        registry.paths.update(Image("v3").served("team/app"))
        del services["db"]
        self.assertEqual(deploy("--pull", "missing"), ["v2"])
        self.assertEqual(deploy(), ["v3"])

    def test_dockers_client_pulls_tags_and_removes(self):
        worker, old, new = self.add("w1"), Image("first-version"), Image("second-version")
        registry, name = self.serve(old)
        manager, own = self.enterContext(self.first.docker()), self.enterContext(worker.docker())

        def refused(text, call, *arguments, **options):
            self.assertRaisesRegex(docker.errors.APIError, text, call, *arguments, **options)
        self.assertIn("Downloaded newer", manager.pull(name))
        self.assertIn("up to date", manager.pull(name))
        self.assertIn("not for linux/s390x", manager.pull(name, platform="linux/s390x"))
        self.assertEqual(own.images(), [])
        manager.tag(name, "app", "1")
        self.expect_output(self.first, "one", "app:1", worker, "first-version")
        refused("cannot be forced", own.remove_image, old.id, force=True)
        refused("used by service one", manager.remove_image, old.id, force=True)

        registry.paths = new.served("team/app")
        manager.pull(name)
        self.assertEqual(manager.inspect_image(name)["Id"], new.id)
        self.assertEqual(manager.df()["LayersSize"], sum(map(len, {*old.layers, *new.layers})))
        self.assertEqual(manager.prune_images({"dangling": False})["ImagesDeleted"],
                         [{"Untagged": name}, {"Deleted": new.id}])
        manager.tag("app:1", name)
        refused("docker rmi --force", manager.pull, name)
        refused("was loaded", manager.inspect_distribution, name)
        manager.remove_image(name, force=True)
        self.assertIn("Descriptor", manager.inspect_distribution(name))
        self.assertIn("Downloaded newer", manager.pull(name))

        self.first.stop()
        try:
            self.assertIn("Downloaded newer", own.pull(name))
            registry.paths = {}
            refused("404", own.pull, name)
            own.tag(name, "mine", "1")
            saved = b"".join(own.get_image("mine:1"))
            self.assertIn({"Deleted": new.id}, own.remove_image(new.id, force=True))
            refused("archive", lambda: list(own.load_image(saved[:100_000])))
            self.assertIn({"stream": "Loaded image: mine:1\n"}, list(own.load_image(saved)))
            self.assertEqual(own.images(filters={"reference": "mine"}, quiet=True), [new.id])
        finally:
            self.first.start()
            self.first.await_ready()

    def test_commands_on_one_node(self):
        worker, image = self.add("w1"), Image("unused")
        for data in [b"", b"no archive", image.saved("app:1")[:100_000]]:
            refused = self.first.run("image", "load", "-", data=data)
            self.assertNotEqual(refused.returncode, 0)
            self.assertIn(b"archive", refused.stderr)
        self.assertIn(b"no such file", self.first.run("image", "load", self.folder / "none").stderr)
        self.assertIn(b"Bad Name", self.first.run("image", "load", "--name", "Bad Name", "-",
                                                  data=image.saved("app:1")).stderr)
        self.assertEqual(self.first.json("image", "ls"), [])
        self.assertIn(b"not found", self.first.run("image", "rm", "app:1").stderr)

        local = worker.run("image", "load", "-", data=image.saved("local:1"))
        self.assertIn(b"only tasks on this node", local.stderr)
        self.first.ctl("image", "load", "-", data=image.saved("app:1"))
        self.assertEqual([(row["name"], row["id"], row["loaded"]) for row in self.first.json("image", "ls")],
                         [(f"docker.io/library/{name}:1", image.id, True) for name in ["app", "local"]])
        self.assertEqual(self.first.ctl("image", "prune"), "Total reclaimed space: 0 B\n")
        self.assertIn(f"Deleted: {image.id}", self.first.ctl("image", "prune", "--all"))
        until(lambda: not self.first.holders(), "an empty list")


if __name__ == "__main__":
    if os.geteuid() != 0 or not shutil.which("crun") or not os.path.exists("/bin/busybox"):
        print("skipped: containers need root, crun and a static /bin/busybox")
        sys.exit(77)
    result = unittest.main(exit=False).result
    if result.skipped:
        print("skipped: " + result.skipped[0][1])
    sys.exit(1 if not result.wasSuccessful() else 77 if result.skipped else 0)
