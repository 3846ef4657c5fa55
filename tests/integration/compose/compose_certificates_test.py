#!/usr/bin/env python3
"""nginx mounts a folder read-only, in which a service of an inactive profile renews certificates. Each
renewal must reach the visitors, through an update, a crash and a reboot, with the executors `oci` and
`docker`.

usage: compose_certificates_test.py BUILD      exit code 77: not possible on this machine
"""
import os
import shutil
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "package"))
import built  # noqa: E402
import debian  # noqa: E402
import machines  # noqa: E402
import two_nodes  # noqa: E402
from compose_life_test import Host  # noqa: E402
from machines import check, run  # noqa: E402

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
from image_archives import image_archive  # noqa: E402


class Life(built.Cluster):
    def __init__(self, host):
        self.host, self.nodes, self.cut_off = host, {host.name: host}, None
        self.release, self.page, self.renewals, self.task = 1, "first", 0, None

    def in_project(self, script):
        return self.type("cd %s; export RELEASE=%d; %s" % (self.host.name, self.release, script))

    def expect_newest(self):
        two_nodes.await_text("nginx has the newest certificate", lambda: machines.output(
            "curl", "--silent", "--insecure", "--max-time", "20", "--write-out", " %{certs}",
            "https://%s:8443" % self.host.address), r"%s .*CN ?= ?v%d\n.*" % (self.page, self.renewals))

    def renew(self):
        self.renewals += 1
        self.in_project("swarmctl run --stack site certbot v%d" % self.renewals)

    def renew_under_a_new_task(self):
        self.task = self.running("site_proxy", instead_of=self.task)[0]
        self.expect_newest()
        self.renew()
        self.type("swarmctl exec site_proxy nginx -c /etc/site.conf -s reload")
        self.expect_newest()
        self.deploy()
        check(self.running("site_proxy")[0] == self.task, "a renewal has replaced the task")

    def deploy(self):
        self.in_project("swarmctl stack deploy site --resolve-image never")

    def first_start(self):
        self.host.start()
        self.type("swarmctl init; swarmctl image load image.tar")
        self.deploy()
        self.renew_under_a_new_task()

    def update(self):
        self.release += 1
        self.deploy()
        self.renew_under_a_new_task()

    def git_pull(self):
        """Like git, sed puts another file in the place of the old one."""
        self.page = "second"
        self.in_project("sed -i s/first/second/ site.conf")
        self.deploy()
        self.renew_under_a_new_task()

    def crash(self):
        self.renew()
        self.type("kill -KILL $(lsns --type pid --noheadings --output PID | grep -vw 1)")
        self.renew_under_a_new_task()

    def reboot(self):
        self.renew()
        self.host.reboot()
        self.renew_under_a_new_task()


def main(folder, build):
    for number, name in enumerate(("oci", "docker"), 1):
        print("== " + name)
        project = shutil.copytree(two_nodes.HERE / "certificates", Path(folder, "shared", name))
        # nginx does not start without a certificate.
        script = (project / "renew").read_text().replace("/certs", str(project / "certs"))
        run("sh", "-c", script, "-", "v0")
        life = Life(Host(name, "10.0.0.%d" % number, folder, build))
        if life.play(life.first_start, life.update, life.git_pull, life.crash, life.reboot):
            return 1
        life.host.end()
    return 0


def prepare(folder, _):
    os.mkdir(folder + "/shared")
    layer = Path(folder, "layer.tar.gz")
    run("tar", "-C", debian.output_of("debian-root", "bookworm", "nginx,openssl"), "--numeric-owner",
        "--exclude=./dev/*", "--exclude=./usr/share", "-I", "gzip -1", "-cf", layer, ".", timeout=600)
    Path(folder, "shared/image.tar").write_bytes(
        image_archive("debian:nginx", {"Env": ["PATH=/usr/sbin:/usr/bin"]}, below=[layer]))


if __name__ == "__main__":
    machines.main(main, __doc__, [1], prepare)
