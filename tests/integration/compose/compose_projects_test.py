#!/usr/bin/env python3
"""Runs the projects of the folder `projects` under `docker compose up` and, unchanged, on two default nodes.
The engine and both nodes must give the same answers.

usage: compose_projects_test.py BUILD      exit code 77: not possible on this machine
"""
import base64
import gzip
import io
import json
import os
import re
import shutil
import sys
import tarfile
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "package"))
import built  # noqa: E402
import debian  # noqa: E402
import machines  # noqa: E402
import registry  # noqa: E402
import two_nodes  # noqa: E402
from machines import check, eventually, run  # noqa: E402

PORTS = {"guestbook": 8001, "registry": 8002, "settings": 8003, "wiki": 8004, "dashboard": 8005}
LOGIN = {"Authorization": "Basic " + base64.b64encode(b"ada:example").decode()}
BLOB = "a layer\n" * 10000
DIGEST = registry.digest(BLOB.encode())
# The project, the request, and a pattern of the status and the body.
READS = [
    ("guestbook", ["GET", "/guests"], "200 guests: Ada, Grace\n"),
    ("guestbook", ["GET", "/nothing"], "404 .*"),
    ("registry", ["GET", "/v2/"], "401 .*"),
    ("registry", ["GET", "/v2/app/blobs/" + DIGEST, None, LOGIN], "200 (a layer\n){10000}"),
    # A second run of `seed` would raise the version, and one of `generate` would add a line.
    ("settings", ["POST", "/v3/kv/range", '{"key": "dGhlbWU="}'], '200 .*"version":"1","value":"ZGFyaw==".*'),
    ("wiki", ["GET", "/"], "200 Recipes\n"),
    ("wiki", ["GET", "/interfaces"], "200 lo\n"),
    ("dashboard", ["GET", "/status/"], "200 all is well for nobody\n"),
    ("dashboard", ["GET", "/host/"], "200 all is well for nobody\n"),
]


def request(machine, project, *words):
    return two_nodes.request(machine, PORTS[project], *words)


def await_answer(machine, project, words, pattern):
    return two_nodes.await_text("%s on %s answers %s" % (project, machine.name, words[1]),
                                lambda: request(machine, project, *words)[0], pattern)


def write(machine):
    await_answer(machine, "guestbook", ["GET", "/guests"], "200 guests: none\n")
    for name in ("Grace", "Ada"):
        request(machine, "guestbook", "POST", "/guests", name)
    await_answer(machine, "registry", ["GET", "/v2/", None, LOGIN], "200 {}")
    _, headers = request(machine, "registry", "POST", "/v2/app/blobs/uploads/", None, LOGIN)
    request(machine, "registry", "PUT", headers["Location"] + "&digest=" + DIGEST, BLOB, LOGIN)


def read(machine):
    return [await_answer(machine, *row) for row in READS]


def layer_of_programs(*names):
    """Programs of this machine, with their libraries."""
    paths = [shutil.which(name) for name in names]
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w", dereference=True) as archive:
        for path in {*paths, *re.findall(r"(/\S+) \(", machines.output("ldd", *paths))}:
            archive.add(path)
    return packed.getvalue()


def save_images(path, images):
    """Writes what `docker save` would. `images` has the layers by the images' names."""
    with tarfile.open(path, "w") as archive:
        def add(data, name=None):
            entry = tarfile.TarInfo(name or registry.digest(data).removeprefix("sha256:"))
            entry.size = len(data)
            if entry.name not in archive.getnames():
                archive.addfile(entry, io.BytesIO(data))
            return entry.name

        manifest = []
        for image, layers in images.items():
            names = [add(layer) for layer in layers]
            config = {"architecture": run("dpkg", "--print-architecture").strip(), "os": "linux",
                      "config": {"Env": ["PATH=/usr/lib/postgresql/15/bin:/usr/sbin:/usr/bin:/bin"]},
                      "rootfs": {"type": "layers", "diff_ids": ["sha256:" + name for name in names]}}
            manifest.append({"Config": add(json.dumps(config).encode()),
                             "RepoTags": [image], "Layers": names})
        add(json.dumps(manifest).encode(), "manifest.json")


class Projects(two_nodes.Cluster):
    def __init__(self, folder, build):
        super().__init__(folder, build)
        self.engine = built.Machine("engine", "10.0.0.9", folder, build)
        self.expected = None

    def compose_up(self):
        self.engine.type("setsid dockerd > /run/dockerd.log 2>&1 < /dev/null &")
        docker = ["docker", "-H", "unix://%s/run/docker.sock" % self.engine.folder]
        eventually("the engine answers", lambda: machines.output(*docker, "ps"), pause=1)
        run(*docker, "load", "-i", self.engine.folder + "/../shared/images.tar", timeout=300)
        for name in PORTS:
            self.engine.type("cd /srv/%s; ../docker-compose up --detach || ! ../docker-compose logs" % name,
                             DOCKER_HOST="unix:///run/docker.sock", DOCKER_CONFIG="/run/client")
        write(self.engine)
        self.expected = read(self.engine)
        self.engine.end()

    def found(self):
        super().found()
        self.type("swarmctl image load images.tar")

    def compare(self):
        for node in self.nodes.values():
            for ours, theirs in zip(read(node), self.expected):
                check(ours == theirs, "%s answers %.300r, the engine %.300r" % (node.name, ours, theirs))

    def deploy_all(self):
        two_nodes.in_parallel(self.deploy, PORTS)
        check(len({task["node_id"] for task in self.ask("task ls")}) == 1, "a project has left its node")
        write(self.nodes["m2"])
        self.compare()

    def deploy_again(self):
        for said in two_nodes.in_parallel(self.deploy, PORTS):
            check(not re.search(r"(created|updated)$|runs again", said, re.MULTILINE), said)
        self.compare()
        listed = self.type("swarmctl service ls")
        print(listed)
        check(listed.count("1/1 completed") == 3, "the services that are done are not shown so")

    def spread(self):
        """The proxies must also reach their applications on another node."""
        # Live mounts tie a service to m1, but here both machines see the projects.
        m1, = (node["id"] for node in self.ask("node ls") if node["description"]["hostname"] == "m1")
        untie = " --constraint-rm node.id==" + m1
        for words in ("guestbook_app" + untie, "registry_proxy" + untie, "dashboard_status"):
            self.type("swarmctl service update %s --constraint-add node.hostname==m2 --wait" % words)
        self.compare()

    def change_a_service_that_is_done(self):
        self.deploy("wiki", "WIKI_TITLE=Soups")
        await_answer(self.nodes["m1"], "wiki", ["GET", "/"], "200 Recipes\nSoups\n")


def main(folder, build):
    projects = Projects(folder, build)
    return projects.play(projects.found, projects.compose_up, projects.deploy_all, projects.deploy_again,
                         projects.spread, projects.change_a_service_that_is_done)


def prepare(folder, _):
    shared = two_nodes.share("projects", folder)
    os.symlink(debian.output_of("../../tools/fetch/compose") + "/docker-compose", shared / "docker-compose")
    small = Path(debian.output_of("small-layers"))
    busybox = gzip.decompress(registry.busybox_layer())
    servers = [gzip.decompress((small / (name + ".tar.gz")).read_bytes()) for name in ("nginx", "postgresql")]
    save_images(shared / "images.tar", {
        "example/servers:1": [busybox, *servers],
        "example/stores:1": [busybox, layer_of_programs("etcd", "docker-registry")]})


if __name__ == "__main__":
    machines.main(main, __doc__, [1], prepare)
