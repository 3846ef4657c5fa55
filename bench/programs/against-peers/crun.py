"""The floor: crun's sample configuration on overlayfs, without seccomp, output or a network."""
import concurrent.futures
import json
import subprocess

from hosts import COMMAND, Hosts, run


class Crun:
    def __init__(self, hosts: Hosts) -> None:
        self.work = hosts.work
        run("crun", "spec", "--bundle", self.work)
        self.config = json.loads((self.work / "config.json").read_text())
        self.config["process"].update(args=COMMAND, terminal=False)

    def version(self) -> str:
        return run("crun", "--version").split()[2]

    def start_with_image(self) -> None:
        (self.work / "image").mkdir()
        run("tar", "-C", self.work, "-xf", self.work / "image.tar", "layer.tar")
        run("tar", "-C", self.work / "image", "-xf", self.work / "layer.tar")

    def run_container(self, name: str) -> None:
        bundle = self.work / name
        for folder in ("rootfs", "upper", "work"):
            (bundle / folder).mkdir(parents=True)
        section = {**self.config["linux"], "cgroupsPath": f"/{self.work.name}/{name}"}
        (bundle / "config.json").write_text(json.dumps({**self.config, "linux": section}))
        layers = f"lowerdir={self.work}/image,upperdir={bundle}/upper,workdir={bundle}/work"
        run("mount", "-t", "overlay", "-o", layers, "overlay", bundle / "rootfs")
        subprocess.run(["crun", "run", "--detach", "--bundle", bundle, name], check=True,
                       stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)

    def run_containers(self, name: str, count: int) -> None:
        with concurrent.futures.ThreadPoolExecutor(16) as pool:
            list(pool.map(self.run_container, [f"{name}-{number}" for number in range(count)]))
