"""Debian's docker-registry on the bridge of a test, with TLS, and images for it."""
import base64
import gzip
import hashlib
import io
import json
import os
import ssl
import subprocess
import tarfile
import urllib.request

from machines import BRIDGE, SOURCE, eventually, run

HUB = "registry-1.docker.io"


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


def layer_of(files):
    """A layer with these texts as executable files."""
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w:gz") as archive:
        for path, text in files.items():
            entry = tarfile.TarInfo(path)
            entry.size, entry.mode = len(text.encode()), 0o755
            archive.addfile(entry, io.BytesIO(text.encode()))
    return packed.getvalue()


def busybox_layer():
    saved = subprocess.run([SOURCE + "/tools/support/busybox-image", "busybox:latest"], check=True,
                           stdout=subprocess.PIPE).stdout
    with tarfile.open(fileobj=io.BytesIO(saved)) as archive:
        return gzip.compress(archive.extractfile("layer.tar").read(), 1)


class Registry:
    """Answers under `name` to those who have `hosts_line` in /etc/hosts and trust `certificate`."""

    def __init__(self, folder, name, login=None):
        self.folder, self.login, self.blobs = os.path.join(folder, name), login, {}
        self.hosts_line = "%s %s" % (BRIDGE, name)
        self.certificate = self.folder + "/certificate"
        os.mkdir(self.folder)
        run("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes",
            "-subj", "/CN=" + name, "-addext", "subjectAltName=DNS:%s,IP:%s" % (name, BRIDGE),
            "-keyout", self.folder + "/key", "-out", self.certificate)
        settings = {"version": "0.1", "log": {"level": "warn"},
                    "storage": {"filesystem": {"rootdirectory": self.folder + "/data"}},
                    "http": {"addr": BRIDGE + ":443", "relativeurls": True,
                             "tls": {"certificate": self.certificate, "key": self.folder + "/key"}}}
        if login:
            run("htpasswd", "-Bbc", self.folder + "/users", *login.split(":"))
            settings["auth"] = {"htpasswd": {"realm": name, "path": self.folder + "/users"}}
        with open(self.folder + "/settings", "w", encoding="utf-8") as file:
            json.dump(settings, file)
        with open(self.folder + "/log", "w", encoding="utf-8") as log:
            self.process = subprocess.Popen(["docker-registry", "serve", self.folder + "/settings"],
                                            stdout=log, stderr=subprocess.STDOUT)
        self.client = urllib.request.build_opener(
            urllib.request.ProxyHandler({}),
            urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=self.certificate)))
        eventually("the registry answers", self.answers)

    def introduce_to(self, machine):
        with open(self.certificate, encoding="utf-8") as file:
            machine.type("echo %s >> /etc/hosts; cat >> /etc/ssl/certs/ca-certificates.crt" % self.hosts_line,
                         typed=file.read())

    def call(self, method, path, data=None, kind="application/octet-stream"):
        headers = {"Content-Type": kind}
        if self.login:
            headers["Authorization"] = "Basic " + base64.b64encode(self.login.encode()).decode()
        request = urllib.request.Request("https://" + BRIDGE + path, data, headers, method=method)
        with self.client.open(request, timeout=120) as answer:
            return answer.headers

    def answers(self):
        try:
            return bool(self.call("GET", "/v2/"))
        except OSError:
            return False

    def push_blob(self, repository, data, kind):
        name = digest(data)
        upload = "/v2/%s/blobs/uploads/" % repository
        if name in self.blobs:
            self.call("POST", "%s?mount=%s&from=%s" % (upload, name, self.blobs[name]))
        else:
            self.call("PUT", self.call("POST", upload)["Location"] + "&digest=" + name, data)
            self.blobs[name] = repository
        return {"mediaType": "application/vnd.oci.image." + kind, "digest": name, "size": len(data)}

    def push(self, image, layers, **config):
        repository, tag = image.split(":")
        contents = [digest(gzip.decompress(one)) for one in layers]
        described = {"architecture": run("dpkg", "--print-architecture").strip(), "os": "linux",
                     "created": "2020-01-01T00:00:00Z",
                     "config": {"Env": ["PATH=/usr/sbin:/usr/bin:/sbin:/bin"], **config},
                     # Podman builds only on an image that has a history.
                     "history": [{"created": "2020-01-01T00:00:00Z"} for _ in layers],
                     "rootfs": {"type": "layers", "diff_ids": contents}}
        manifest = {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json",
                    "config": self.push_blob(repository, json.dumps(described).encode(), "config.v1+json"),
                    "layers": [self.push_blob(repository, one, "layer.v1.tar+gzip") for one in layers]}
        self.call("PUT", "/v2/%s/manifests/%s" % (repository, tag), json.dumps(manifest).encode(),
                  manifest["mediaType"])

    def downloads(self):
        """How many blobs it has sent."""
        with open(self.folder + "/log", encoding="utf-8") as log:
            return sum('"GET /v2/' in line and "/blobs/" in line and '" 200 ' in line for line in log)

    def stop(self):
        self.process.kill()
        self.process.wait()
