"""A cluster with a small image, whose machines can lose their power."""
import json
import subprocess
from pathlib import Path

from image_archives import image_archive
from namespace_cluster import BIN, NamespaceCluster


def service(script, **more):
    deploy = {"restart_policy": {"delay": "300ms"}, **more.pop("deploy", {})}
    return {"image": "box:1", "command": ["sh", "-c", script], "stop_signal": "SIGKILL", "deploy": deploy,
            **more}


class IncidentRig(NamespaceCluster):
    manager = 1

    def attempt(self, *arguments, at=None, **more):
        return super().attempt(*arguments, at=at or self.manager, **more)

    def load(self, name="box:1"):
        archive = image_archive(name, {"Env": ["A=" + name]}, [("bin/sh", "/busybox")])
        self.ctl("image", "load", "-", data=archive)

    def deploy(self, stack, services, *flags):
        file = {"services": services, "volumes": {"data": {}}}
        Path("compose.yaml").write_text(json.dumps(file).replace("$", "$$"))
        return self.ctl("stack", "deploy", stack, "--resolve-image", "never", "--wait=false", *flags)

    def grant(self, name, stack, *flags):
        self.ctl("access", "grant", name, "--role", "deployer", "--stack", stack, "--out", name, *flags)

    def as_team(self, folder, *words, at=None):
        return subprocess.run([BIN / "swarmctl", "-s", f"tcp://10.77.0.{at or self.manager}:4242",
                               "--credentials", folder, *words], capture_output=True, text=True, input="x")
