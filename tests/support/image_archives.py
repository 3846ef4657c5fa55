"""Small images, as `docker save` writes them."""
import gzip
import io
import json
import platform
import tarfile
from hashlib import sha256
from pathlib import Path


def tar(files, links=()):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as archive:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.size, entry.mode = len(data), 0o755
            archive.addfile(entry, io.BytesIO(data))
        for name, target in links:
            entry = tarfile.TarInfo(name)
            entry.type, entry.linkname = tarfile.SYMTYPE, target
            archive.addfile(entry)
    return out.getvalue()


def image_archive(name, settings, links=(), below=()):
    """An image with the file /busybox and these symbolic links, above the layers in these .tar.gz files."""
    layers = {f"{number}.tar": gzip.decompress(file.read_bytes()) for number, file in enumerate(below)}
    layers["layer.tar"] = tar({"busybox": Path("/bin/busybox").read_bytes()}, links)
    digests = ["sha256:" + sha256(layer).hexdigest() for layer in layers.values()]
    config = {"architecture": {"x86_64": "amd64", "aarch64": "arm64"}[platform.machine()], "os": "linux",
              "config": settings, "rootfs": {"type": "layers", "diff_ids": digests}}
    manifest = [{"Config": "config.json", "RepoTags": [name], "Layers": list(layers)}]
    return tar({**layers, "config.json": json.dumps(config).encode(),
                "manifest.json": json.dumps(manifest).encode()})
