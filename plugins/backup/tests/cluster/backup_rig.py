"""A cluster with a ledger in two volumes, and the servers to which it can be saved."""
import contextlib
import json
import os
import re
import socket
import subprocess
from pathlib import Path

from image_archives import image_archive
from namespace_cluster import HUB, NamespaceCluster, until

TOOLS = Path(__file__).resolve().parents[4] / "tools/fetch"
SECRET = "storage-secret-1"
# At any instant, /a/log has as many bytes as /b/log, or one more.
LEDGER = ("cp /a/log /b/log; while :; do echo >> /a/log; echo >> /b/log; sleep 0.03; done & "
          "httpd -h /a; wait")
BALANCED = "d=$(($(wc -c < /a/log) - $(wc -c < /b/log))); [ $d -ge 0 -a $d -le 1 ]"


def service(script, volumes=(), labels=None, node=None, **more):
    deploy = {"labels": labels or {}, **more.pop("deploy", {})}
    if node:
        deploy["placement"] = {"constraints": [f"node.hostname==n{node}"]}
    return {"image": "box:1", "command": ["sh", "-c", script], "volumes": list(volumes), "deploy": deploy,
            "stop_signal": "SIGKILL", "restart": "always", **more}


def ledger(**labels):
    return service(LEDGER, ["a:/a", "b:/b"], labels)


def fetched(*tool):
    return Path(subprocess.check_output([TOOLS / tool[0], *tool[1:], "--where"], text=True).strip())


def listens(port):
    with socket.socket() as probe:
        return probe.connect_ex((HUB, port)) == 0


def processes(text):
    """Those of the test's own namespace whose command lines have the text."""
    found = []
    for file in Path("/proc").glob("[0-9]*/cmdline"):
        with contextlib.suppress(OSError):
            found += [int(file.parent.name)] if text.encode() in file.read_bytes() else []
    return found


class BackupRig(NamespaceCluster):
    manager = 1

    def make_cluster(self, size):
        for name in [name for name in os.environ if name.lower().endswith("_proxy")]:
            del os.environ[name]
        super().make_cluster(size)
        self.load_image()

    def attempt(self, *arguments, at=None, **more):
        return super().attempt(*arguments, at=at or self.manager, **more)

    def load_image(self, content="1", name="box:1"):
        links = [("bin/sh", "/busybox"), ("bin/busybox", "/busybox"), ("lib", "usr/lib"),
                 ("lib64", "usr/lib64")]
        self.ctl("image", "load", "-", data=image_archive(name, {"Env": [f"CONTENT={content}"]}, links))

    def deploy(self, services, stack="shop", **more):
        sources = {mount.split(":")[0] for one in services.values() for mount in one["volumes"]}
        file = {"services": services, "volumes": {name: {} for name in sources if name.isalpha()}, **more}
        Path(f"{stack}.json").write_text(json.dumps(file).replace("$", "$$"))
        self.ctl("stack", "deploy", "-c", f"{stack}.json", "--resolve-image", "never", stack, "--wait")

    def inside(self, script, name="shop_ledger"):
        """Waits until the service has a task."""
        def attempt():
            done = self.attempt("exec", name, "--", "sh", "-ec", script)
            return done.returncode == 0 and done
        return until(attempt).stdout.decode().strip()

    def listed(self, *words):
        return json.loads(until(lambda: self.attempt(*words, "--format", "json").stdout))

    def coverage(self):
        return {item["name"]: item for item in self.listed("backup", "ls")}

    def volumes(self):
        return {copy["volume"]["name"]: copy for copy in self.listed("volume", "ls", "--local")}

    def folder_of(self, volume):
        return Path(self.volumes()[volume]["volume"]["path"])

    def leader(self):
        pattern = re.compile(rb" n(\d) .*REACHABLE \*")
        return int(until(lambda: pattern.search(self.attempt("node", "ls").stdout))[1])

    def frozen(self):
        groups = [group for root in ("freezer/", "") for group in
                  Path("/sys/fs/cgroup").glob(f"{root}{self.home.name}-*/*/*freeze*")]
        with contextlib.suppress(OSError):
            return any(file.read_text() in ("FROZEN\n", "1\n") for file in groups)

    def restic(self, *words):
        return ["restic", "--no-cache", "-r", self.home / "store/repo", "-p", "swarm-backup.key", *words]

    def serve(self, name, port, *command):
        with open(f"{name}.log", "a") as log:
            self.server = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=log, stderr=log)
        until(lambda: listens(port))

    def serve_rest(self):
        self.serve("rest", 8000, fetched("unpacked", "backups") / "usr/bin/rclone", "serve", "restic",
                   "--addr", f"{HUB}:8000", "--user", "ops", "--pass", SECRET, self.home / "store")
        os.environ.update(RESTIC_REST_USERNAME="ops", RESTIC_REST_PASSWORD=SECRET)
        return f"rest:http://{HUB}:8000/repo"

    def expect_no_credentials(self):
        texts = [self.ctl("audit", "--format", "json"), self.ctl("backup", "ls"),
                 *(log.read_text() for log in self.home.glob("n?.log"))]
        for credential in (SECRET, Path("swarm-backup.key").read_text().strip()):
            self.assertFalse([text for text in texts if credential in text])
