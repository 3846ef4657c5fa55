#!/usr/bin/python3
"""buildah's cache gives no old code for a remote context, and still spares the updates that it can."""
import os
from pathlib import Path

from image_archives import tar
from namespace_cluster import NamespaceCluster, main, until


class RemoteContextTest(NamespaceCluster):
    def deploy(self, step, code):
        dockerfile = f'FROM scratch\nCOPY busybox /\n{step}\nCMD ["/busybox", "sleep", "999"]\n'
        Path("context.tar").write_bytes(tar({"Dockerfile": dockerfile.encode(), "code": code.encode(),
                                             "busybox": Path("/bin/busybox").read_bytes()}))
        self.ctl("stack", "deploy", "shop", "--builder", "buildah", "--wait", at=1)
        self.assertEqual(self.ctl("exec", "shop_web", "--", "/busybox", "cat", "/code", at=1), code)
        return self.ctl("service", "ps", "-q", "shop_web", at=1)

    def test(self):
        self.make_cluster(1)
        Path("storage.conf").write_text(
            f'[storage]\ndriver = "vfs"\nrunroot = "/run/builds"\ngraphroot = "{self.home}/builds"\n')
        os.environ.update(CONTAINERS_STORAGE_CONF=f"{self.home}/storage.conf", BUILDAH_ISOLATION="chroot",
                          no_proxy="*", NO_PROXY="*")
        server = self.start(1, "server", "busybox", "httpd", "-f", "-p", "8000")
        until(lambda: any(":1F40 " in table.read_text()
                          for table in Path(f"/proc/{server.pid}/net").glob("tcp*")))
        Path("compose.yaml").write_text(
            "services: {web: {build: 'http://10.77.0.1:8000/context.tar', stop_signal: SIGKILL}}")
        for code in "old", "new":
            self.deploy('RUN --mount=type=bind,target=/src ["/busybox", "cp", "/src/code", "/"]', code)
        self.assertEqual(self.deploy("COPY code /", "same"), self.deploy("COPY code /", "same"))


if __name__ == "__main__":
    main("crun", "buildah", "busybox")
