"""A large image of this machine's files, a registry, and bare tar as the floor for unpacking."""
import gzip
import hashlib
import json
import os
import platform
import subprocess
import urllib.request
from collections.abc import Iterable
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
    (FOLDER / "config.json").write_bytes(config_of(ids))


def config_of(layer_ids: list[str]) -> bytes:
    architecture = {"x86_64": "amd64", "aarch64": "arm64"}.get(platform.machine(), platform.machine())
    return json.dumps({"architecture": architecture, "os": "linux", "config": {},
                       "rootfs": {"type": "layers", "diff_ids": layer_ids}}).encode()


def start_registry(host: Host) -> None:
    """Starts Debian's registry on the host. Those of all hosts share their files."""
    (host.folder / "registry.yaml").write_text(json.dumps({
        "version": 0.1, "storage": {"filesystem": {"rootdirectory": str(host.folder.parent / "registry")}},
        "http": {"addr": f":{REGISTRY_PORT}"}}))
    host.start("registry", "docker-registry", "serve", host.folder / "registry.yaml")
    wait_until(lambda: call((host.address, REGISTRY_PORT), "GET", "/v2/") is not None, starting=True)


def push_large_image(host: Host) -> None:
    push_image(host, "large", 1, (FOLDER / "config.json").read_bytes(), map(Path.read_bytes, layers()))


def push_application(host: Host, version: int, megabytes: int) -> str:
    """Pushes busybox below a new layer of random bytes, and returns the image's name."""
    (host.folder / "code").write_bytes(os.urandom(megabytes * 10**6))
    archives = [subprocess.check_output(["tar", "-xOf", host.image, "layer.tar"]),
                subprocess.check_output(["tar", "-C", host.folder, "-c", "code"])]
    push_image(host, "app", version, config_of(list(map(digest, archives))),
               (gzip.compress(archive, 1, mtime=0) for archive in archives))
    return f"127.0.0.1:{REGISTRY_PORT}/app:{version}"


def push_image(host: Host, name: str, tag: int, config: bytes, compressed_layers: Iterable[bytes]) -> None:
    repository = f"http://{host.address}:{REGISTRY_PORT}/v2/{name}"

    def send(method: str, url: str, content: bytes, kind: str = "application/octet-stream") -> str:
        request = urllib.request.Request(url, content, {"Content-Type": kind}, method=method)
        with urllib.request.urlopen(request) as reply:
            return str(reply.headers["Location"])

    def push(content: bytes, kind: str) -> dict[str, Any]:
        send("PUT", send("POST", f"{repository}/blobs/uploads/", b"") + f"&digest={digest(content)}", content)
        return {"mediaType": f"{TYPES}.{kind}", "digest": digest(content), "size": len(content)}

    kind = f"{TYPES}.manifest.v1+json"
    manifest = {"schemaVersion": 2, "mediaType": kind,
                "config": push(config, "config.v1+json"),
                "layers": [push(layer, "layer.v1.tar+gzip") for layer in compressed_layers]}
    send("PUT", f"{repository}/manifests/{tag}", json.dumps(manifest).encode(), kind)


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
