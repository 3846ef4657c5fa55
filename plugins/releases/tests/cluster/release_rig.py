"""Three managers, and a site whose migration waits until the test lets it end."""
import json
import re
import subprocess
from pathlib import Path

from image_archives import image_archive
from namespace_cluster import NamespaceCluster, until

# It says its version, and ends at once on SIGTERM.
SERVER = "mkdir -p /www; echo $$V > /www/index.html; trap exit TERM; httpd -f -h /www -p %s & wait"


def shell_service(script, **more):
    return {"image": "box:1", "command": ["/busybox", "sh", "-c", script], **more}


class ReleaseRig(NamespaceCluster):
    def setUp(self):
        self.make_cluster(3)
        self.load_image()
        Path("gate").mkdir()
        self.clients = 0

    def load_image(self, content="1"):
        links = [(name, f"usr/{name}") for name in ("lib", "lib64")]
        self.ctl("image", "load", "-", data=image_archive("box:1", {"Env": [f"CONTENT={content}"]}, links))

    def write(self, name, services):
        Path(f"{name}.json").write_text(json.dumps({"services": services}))
        return ["stack", "deploy", "-c", f"{name}.json", "--resolve-image", "never", "--wait=false"]

    def site(self, version, fault="", held=False):
        """Returns the command that deploys it."""
        if not held:
            self.open_gate(version)
        common = {"environment": {"V": str(version)}}
        quick = {"update_config": {"monitor": "2s"}}
        migration = ("echo began $$V >> /gate/log; until [ -e /gate/$$V ]; do sleep 0.1; done; "
                     "echo ended $$V >> /gate/log")
        server = {"": SERVER % 80, "loopback": SERVER % "127.0.0.1:80", "crash": "echo broken; exit 3"}[fault]
        return [*self.write(version, {
            "worker": shell_service(SERVER % 80, **common, deploy=quick),
            "migrate": shell_service(migration, **common, volumes=[f"{self.home}/gate:/gate"],
                                     deploy={"labels": {"swarm.volumes": "disposable"}}),
            "web": shell_service(server, **common,
                                 deploy={**quick, "labels": {"swarm.domain": "shop.test:80"}},
                                 depends_on={"migrate": {"condition": "service_completed_successfully"}}),
        }), "shop"]

    @staticmethod
    def open_gate(version):
        Path(f"gate/{version}").touch()

    @staticmethod
    def migrations():
        return Path("gate/log").read_text().splitlines()

    def begin(self, *words, at=2):
        """Returns the process, and a function for what it has printed."""
        self.clients += 1
        name = f"client{self.clients}"
        return self.start(at, name, *self.words(*words, at=at)), Path(f"{name}.log").read_text

    def read(self, *words):
        """Also during an election."""
        return until(lambda: self.attempt(*words).stdout).decode()

    def history(self):
        return json.loads(self.read("stack", "history", "shop", "--format", "json"))

    def versions(self):
        return {re.search(r"\bV=(\d+)", self.read("service", "inspect", name))[1]
                for name in ("shop_worker", "shop_web")}

    @staticmethod
    def answer(node=2):
        words = ["curl", "-sfk", "-m", "20", "--noproxy", "*", "--connect-to", f"shop.test::10.77.0.{node}:"]
        return subprocess.run([*words, "https://shop.test"], capture_output=True, text=True).stdout.strip()

    def kill_leader(self):
        leader = int(until(lambda: re.search(r" n(\d) .*REACHABLE \*", self.read("node", "ls")))[1])
        self.nodes[leader].kill()
        self.nodes[leader].wait()
        Path(f"/run/n{leader}.sock").unlink()
        self.start_node(leader)
