"""An image of this machine's files, a registry for it, and bare tar as the floor for unpacking it."""
import hashlib
import json
import platform
import subprocess
import urllib.request
from pathlib import Path
from typing import Any

from client import call
from hosts import ROOT, Host, Hosts, run, wait_until

FOLDER = ROOT / "build/peers-image"
# Many small files, and some large programs. The packages of tools/setup have them.
CONTENTS = ("usr/include/boost", "usr/lib/python3.*", "usr/lib/gcc")
REGISTRY_PORT = 5000
# Neither contender asks for TLS on loopback.
LARGE_IMAGE = f"127.0.0.1:{REGISTRY_PORT}/large:1"
TYPES = "application/vnd.oci.image"


def digest(content: bytes) -> str:
    return "sha256:" + hashlib.sha256(content).hexdigest()


def layers() -> list[Path]:
    return sorted(FOLDER.glob("*.tar.gz"))


def make_large_image(small_image: bytes) -> None:
    """Does nothing if an earlier run has made it."""
    if (FOLDER / "config.json").exists():
        return
    FOLDER.mkdir(parents=True, exist_ok=True)
    commands = [["tar", "-xO", "layer.tar"]] + [
        ["tar", "-C", "/", "-c", *(str(path.relative_to("/")) for path in Path("/").glob(pattern))]
        for pattern in CONTENTS]
    ids = []
    for number, command in enumerate(commands):
        archive = subprocess.run(command, input=small_image, stdout=subprocess.PIPE, check=True).stdout
        ids.append(digest(archive))
        with (FOLDER / f"{number}.tar.gz").open("wb") as file:
            subprocess.run(["gzip"], input=archive, stdout=file, check=True)
    architecture = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine())
    (FOLDER / "config.json").write_text(json.dumps({
        "architecture": architecture, "os": "linux", "config": {},
        "rootfs": {"type": "layers", "diff_ids": ids}}))


def serve_large_image(host: Host) -> None:
    """Starts Debian's registry on the host, and pushes the image."""
    (host.folder / "registry.yaml").write_text(json.dumps({
        "version": 0.1, "storage": {"filesystem": {"rootdirectory": str(host.folder / "registry")}},
        "http": {"addr": f":{REGISTRY_PORT}"}}))
    host.start("registry", "docker-registry", "serve", host.folder / "registry.yaml")
    wait_until(lambda: call((host.address, REGISTRY_PORT), "GET", "/v2/") is not None, starting=True)
    repository = f"http://{host.address}:{REGISTRY_PORT}/v2/large"

    def send(method: str, url: str, content: bytes, kind: str = "application/octet-stream") -> str:
        request = urllib.request.Request(url, content, {"Content-Type": kind}, method=method)
        with urllib.request.urlopen(request) as reply:
            return str(reply.headers["Location"])

    def push(file: Path, kind: str) -> dict[str, Any]:
        content = file.read_bytes()
        send("PUT", send("POST", f"{repository}/blobs/uploads/", b"") + f"&digest={digest(content)}", content)
        return {"mediaType": f"{TYPES}.{kind}", "digest": digest(content), "size": len(content)}

    kind = f"{TYPES}.manifest.v1+json"
    manifest = {"schemaVersion": 2, "mediaType": kind,
                "config": push(FOLDER / "config.json", "config.v1+json"),
                "layers": [push(layer, "layer.v1.tar+gzip") for layer in layers()]}
    send("PUT", f"{repository}/manifests/1", json.dumps(manifest).encode(), kind)


class Tar:
    """Unpacks all layers at once from files, checks no digest, and syncs."""

    def __init__(self, hosts: Hosts) -> None:
        self.work = hosts.work

    def version(self) -> str:
        return run("tar", "--version").split()[3]

    def start_with_registry(self) -> None:
        for layer in layers():
            layer.read_bytes()
            (self.work / layer.stem).mkdir()

    def run_large_image(self) -> None:
        programs = [subprocess.Popen(["tar", "-C", self.work / layer.stem, "-xzf", layer])
                    for layer in layers()]
        if any([program.wait() for program in programs]):
            raise OSError("tar has failed")
        run("sync", "--file-system", self.work)
