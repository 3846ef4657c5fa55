"""A real registry with TLS, in which the run moves the tags of the site's image."""
import gzip
import io
import json
import os
import ssl
import subprocess
import tarfile
import urllib.request
from hashlib import sha256
from pathlib import Path

from cluster import retry
from image_archives import image_archive
from machines import BRIDGE, bind_text, run

NAME, TAGS = f"{BRIDGE}:5000/web", ("latest", "stable")
MEDIA, BYTES = "application/vnd.docker.", "application/octet-stream"
TRUSTED = "/etc/ssl/certs/ca-certificates.crt"


class Registry:
    """Make it before the machines boot, so that they trust its certificate. It ends with the run."""

    def __init__(self, folder: str, logs: Path) -> None:
        self.logs, self.version = logs, 0
        run(*"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365".split(),
            "-subj", "/CN=registry", "-addext", f"subjectAltName=IP:{BRIDGE}",
            "-keyout", "registry.key", "-out", "registry.pem")
        bind_text(folder, TRUSTED, Path("registry.pem").read_text())
        os.environ["SSL_CERT_FILE"] = TRUSTED
        self.tls = ssl.create_default_context(cafile=TRUSTED)

    def start(self) -> None:
        tls = {"certificate": "registry.pem", "key": "registry.key"}
        Path("registry.yaml").write_text(json.dumps({
            "version": "0.1", "log": {"level": "error"}, "storage": {"inmemory": {}},
            "http": {"addr": f"{BRIDGE}:5000", "tls": tls}}))
        with open(self.logs / "registry.log", "a") as log:
            subprocess.Popen(["docker-registry", "serve", "registry.yaml"], stdout=log, stderr=log)
        retry(lambda: self.send("GET", f"https://{BRIDGE}:5000/v2/"))
        self.move_tags()

    def send(self, method: str, url: str, data: bytes | None = None, media: str = BYTES) -> str:
        request = urllib.request.Request(url, data, {"Content-Type": media}, method=method)
        with urllib.request.urlopen(request, context=self.tls, timeout=60) as answer:
            return str(answer.headers["Location"])

    def move_tags(self) -> None:
        """Each version of the image has its number in the variable IMAGE."""
        self.version += 1
        base = f"https://{BRIDGE}:5000/v2/web"

        def upload(data: bytes, media: str) -> dict[str, object]:
            digest = "sha256:" + sha256(data).hexdigest()
            self.send("PUT", f"{self.send('POST', base + '/blobs/uploads/')}&digest={digest}", data)
            return {"mediaType": MEDIA + media, "size": len(data), "digest": digest}

        with tarfile.open(fileobj=io.BytesIO(image_archive(NAME, {"Env": [f"IMAGE={self.version}"]}))) as tar:
            files = {entry.name: file.read() for entry in tar if (file := tar.extractfile(entry))}
        layer = gzip.compress(files["layer.tar"], 0, mtime=0)
        media = MEDIA + "distribution.manifest.v2+json"
        manifest = {"schemaVersion": 2, "mediaType": media,
                    "config": upload(files["config.json"], "container.image.v1+json"),
                    "layers": [upload(layer, "image.rootfs.diff.tar.gzip")]}
        for tag in TAGS:
            self.send("PUT", f"{base}/manifests/{tag}", json.dumps(manifest).encode(), media)
