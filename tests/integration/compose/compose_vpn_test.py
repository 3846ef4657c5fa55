#!/usr/bin/env python3
"""Takes OpenVPN and an application in its network through updates, crashes and a reboot, on default nodes
with the executors `oci` and `docker`. The application keeps calling a server, and only through the tunnel.

usage: compose_vpn_test.py BUILD      exit code 77: not possible on this machine
"""
import http.server
import os
import re
import subprocess
import sys
import threading
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "package"))
import built  # noqa: E402
import debian  # noqa: E402
import machines  # noqa: E402
import two_nodes  # noqa: E402
from compose_life_test import Host  # noqa: E402
from machines import check, eventually, run  # noqa: E402

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "support"))
from image_archives import image_archive  # noqa: E402

OUTSIDE, IN_TUNNEL = "198.51.100.1", "10.8.0.2"
CALLERS = []


class Outside(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        CALLERS.append(self.client_address[0])
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


class Life(built.Cluster):
    def __init__(self, host):
        self.host, self.nodes, self.cut_off = host, {host.name: host}, None
        self.releases = {"vpn": 1, "app": 1}

    def inside(self, key, script):
        return self.type("swarmctl exec vpn_%s sh -c '%s'" % (key, script))

    def look(self):
        """Returns the tasks of both services and their namespace, once they work together."""
        tasks = {key: self.running("vpn_" + key)[0] for key in self.releases}
        two_nodes.await_text("the application answers at its owner's port",
                             lambda: two_nodes.request(self.host, 8080, "GET", "/")[0],
                             "200 app %d\n" % self.releases["app"])
        calls = len(CALLERS)
        eventually("the application reaches the outside", lambda: len(CALLERS) > calls)
        check(set(CALLERS) == {IN_TUNNEL}, "calls have passed by the tunnel: %s" % set(CALLERS))
        script = "readlink /proc/self/ns/net; hostname; cat /etc/hostname /etc/hosts /etc/resolv.conf"
        owner, joiner = (self.inside(key, script + "; getent hosts vpn gateway") for key in self.releases)
        check(owner == joiner, "the owner sees\n%sand the joiner\n%s" % (owner, joiner))
        check(joiner.count("# release") == 1, "resolv.conf is not the owner's:\n" + joiner)
        return {**tasks, "namespace": owner.split()[0]}

    def expect_new(self, *keys):
        for key in set(keys) & set(self.releases):
            self.running("vpn_" + key, instead_of=self.last[key])
        before, self.last = self.last, self.look()
        new = {key for key in before if before[key] != self.last[key]}
        # The kernel may give a new namespace the number of the old one.
        check(new <= set(keys), "new: %s" % new)

    def deploy(self):
        self.type("VPN_RELEASE=%(vpn)d APP_RELEASE=%(app)d swarmctl stack deploy vpn --resolve-image never"
                  % self.releases)

    def crash(self, key):
        self.host.finish("swarmctl exec vpn_%s sh -c 'kill -KILL -1'" % key)
        self.expect_new(key)

    def first_start(self):
        self.host.start()
        self.type("swarmctl init; swarmctl image load image.tar")
        # The device needs a permission, and the refusal says which line gives it.
        refusal = self.host.finish("cd /srv; swarmctl stack deploy vpn --resolve-image never").stderr
        check(line := re.search(r"hint: (plugins: .*)", refusal), "no permission is named: " + refusal)
        self.host.type("cat >> /etc/swarmd/swarmd.yaml; systemctl restart swarmd", typed=line[1] + "\n")
        self.deploy()
        self.last = self.look()

    def update_of_the_vpn(self):
        self.releases["vpn"] += 1
        self.deploy()
        self.expect_new("vpn")

    def update_of_the_application(self):
        self.releases["app"] += 1
        self.deploy()
        self.expect_new("app")

    def crash_of_the_vpn(self):
        self.crash("vpn")

    def restart_of_swarmd(self):
        self.type("systemctl restart swarmd")
        self.expect_new()

    def crash_of_the_application(self):
        self.crash("app")

    def update_of_both(self):
        self.releases = {key: number + 1 for key, number in self.releases.items()}
        self.deploy()
        self.expect_new("vpn", "app", "namespace")

    def reboot(self):
        self.host.reboot()
        self.expect_new("vpn", "app", "namespace")

    def removal(self):
        self.type("swarmctl stack rm vpn")
        holders = "readlink /proc/[0-9]*/ns/net /proc/[0-9]*/fd/*; cat /proc/[0-9]*/mountinfo"
        eventually("the namespace is gone",
                   lambda: self.last["namespace"] not in self.host.finish(holders).stdout)


def main(folder, build):
    run("ip", "address", "add", OUTSIDE + "/32", "dev", "lo")
    server = http.server.ThreadingHTTPServer((OUTSIDE, 8000), Outside)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    root = os.path.realpath(folder + "/root")
    Path(folder, "shared/key").write_text(run("chroot", root, "openvpn", "--genkey", "secret"))
    # The mounts and the server end with the test's namespaces.
    run("mount", "--rbind", "/dev", root + "/dev")
    run("mount", "--bind", folder + "/shared", root + "/srv")
    subprocess.Popen(["chroot", root, "openvpn", "--dev", "tun", "--ifconfig", "10.8.0.1", IN_TUNNEL,
                      "--secret", "/srv/key", "--cipher", "AES-256-CBC"], stdout=subprocess.DEVNULL)
    # The server has one peer at a time.
    for number, name in enumerate(("oci", "docker"), 1):
        print("== " + name)
        life = Life(Host(name, "10.0.0.%d" % number, folder, build))
        if life.play(life.first_start, life.update_of_the_vpn, life.update_of_the_application,
                     life.crash_of_the_vpn, life.restart_of_swarmd, life.crash_of_the_vpn,
                     life.crash_of_the_application, life.update_of_both, life.reboot, life.removal):
            return 1
        life.host.end()
    return 0


def prepare(folder, _):
    if not os.path.exists("/dev/net/tun"):
        machines.skip("this machine has no /dev/net/tun")
    shared = two_nodes.share("vpn", folder)
    root = debian.output_of("debian-root", "bookworm", "busybox,iproute2,iptables,openvpn")
    os.symlink(root, folder + "/root")
    layer = Path(folder, "layer.tar.gz")
    run("tar", "-C", root, "--numeric-owner", "--exclude=./dev/*", "--exclude=./usr/share", "-I", "gzip -1",
        "-cf", layer, ".", timeout=600)
    (shared / "image.tar").write_bytes(
        image_archive("debian:vpn", {"Env": ["PATH=/usr/sbin:/usr/bin"]}, below=[layer]))


if __name__ == "__main__":
    machines.main(main, __doc__, [1], prepare)
