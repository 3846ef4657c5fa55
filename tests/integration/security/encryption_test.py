#!/usr/bin/python3
"""`swarmctl cluster update --encrypt`, judged by a capture. It needs a kernel with ESP."""
import json
import re
import socket
import statistics
import subprocess
import threading
import time
from pathlib import Path

from namespace_cluster import main, shell, until
from wire_rig import Capture, WireRig

ESP = 50


class Visitor(threading.Thread):
    """Asks for the page through a node's published port, and notes the longest time without it."""

    def __init__(self, number):
        super().__init__(daemon=True)
        self.number, self.answers, self.done = number, [time.monotonic()], threading.Event()
        self.start()

    def run(self):
        while not self.done.wait(0.1):
            try:
                with socket.create_connection((f"10.77.0.{self.number}", 8080), 2) as connection:
                    connection.sendall(b"GET /?MARK-port HTTP/1.0\r\n\r\n")
                    if len(connection.makefile("rb").read()) > 20000:
                        self.answers.append(time.monotonic())
            except OSError:
                pass

    def longest_gap(self):
        count = len(self.answers)
        until(lambda: len(self.answers) > count + 3)
        answers, self.answers = self.answers, self.answers[-1:]
        return max(later - earlier for earlier, later in zip(answers, answers[1:]))


class CaptureTest(WireRig):
    def start_node(self, number, *flags):
        file = Path(f"n{number}.yaml")
        if "keymanager" not in (text := file.read_text()):
            file.write_text(text.replace(
                "plugins: {", "plugins: {components: [{use: defaults}, {use: keymanager, rotation: 30s}], "))
        super().start_node(number, *flags)

    def leader(self):
        nodes = json.loads(self.ctl("node", "ls", "--format", "json"))
        return next(int(node["description"]["hostname"][1:]) for node in nodes
                    if (node.get("manager_status") or {}).get("leader"))

    def sending_indexes(self):
        return set(re.findall(rb"spi (\w+)", subprocess.check_output([*self.on(2), "ip", "xfrm", "policy"])))

    def check(self, step, *numbers):
        gap = self.visitor.longest_gap()
        self.await_all_ways(*numbers)
        self.capture.catch_up()
        print(f"{step}: longest gap {gap:.1f} s, {self.capture.ports[17, 4789]} tunnel packets so far,",
              f"{self.capture.fragments} fragments, readable: {sorted(self.capture.marks)}", flush=True)
        self.assertEqual(self.capture.marks, set(), step)
        self.assertNotIn(ESP, [protocol for protocol, _ in self.capture.ports])

    def switch(self, flag, *numbers):
        self.ctl("cluster", "update", flag)
        until(lambda: all(self.has_policies(number) == (flag == "--encrypt") for number in numbers))

    def test(self):
        self.make_cluster(2)
        self.add_host(3)
        self.capture = Capture()
        self.deploy_site()
        self.await_all_ways(2)
        self.assertEqual(self.capture.catch_up().marks,
                         {"MARK-page", "MARK-name", "MARK-port", "MARK-domain"})
        tasks = self.pid_of("sleep", "99999"), self.pid_of("httpd", "-f", "-h", "/")

        self.visitor = Visitor(2)
        self.switch("--encrypt", 1, 2)
        self.capture.reset()
        self.check("switched on", 2)

        self.join(3, "10.77.0.1", "manager")
        self.check("a node has joined", 2, 3)

        before = self.sending_indexes()
        until(lambda: not before & self.sending_indexes())
        self.check("keys have rotated", 2, 3)

        self.kill_node(2)
        until(self.by_name)
        self.start_node(2)
        self.ctl("ready", at=2)
        self.check("swarmd has restarted", 2, 3)

        # Without swarmd, nothing restores the rules.
        self.kill_node(2)
        subprocess.run([*self.on(2), "nft", "flush ruleset"], check=True)
        self.assertFalse(self.by_name())
        self.start_node(2)
        self.check("a firewall was reloaded while swarmd was stopped", 2, 3)

        self.cut_power(3)
        shell("ip netns exec h3 nft flush ruleset; ip -n h3 xfrm state flush; ip -n h3 xfrm policy flush")
        self.restore_power(3)
        self.check("a machine has rebooted", 2, 3)
        self.assertEqual(self.capture.fragments, 0)

        self.switch("--encrypt=false", 1, 2, 3)
        self.await_all_ways(2, 3)
        self.assertIn("MARK-name", self.capture.catch_up().marks)

        leader = self.leader()
        self.ctl("cluster", "update", "--encrypt")
        self.kill_node(leader)
        self.start_node(leader)
        until(lambda: all(self.has_policies(number) for number in (1, 2, 3)))
        self.capture.reset()
        self.check("the leader was killed while switching on", 2, 3)
        self.assertEqual((self.pid_of("sleep", "99999"), self.pid_of("httpd", "-f", "-h", "/")), tasks)


class NatTest(WireRig):
    """n2 is behind a one-to-one NAT that passes only TCP and UDP."""
    init_flags = ("--encrypt",)

    def test(self):
        self.make_cluster(1)
        self.add_host(2)
        shell("""ip link set v2 nomaster; ip addr add 192.168.2.1/24 dev v2; ip addr add 10.77.0.2/32 dev hub
            ip -n h2 addr flush dev eth0; ip -n h2 addr add 192.168.2.2/24 dev eth0
            ip -n h2 route add default via 192.168.2.1; echo 1 > /proc/sys/net/ipv4/ip_forward
            nft 'table ip cloud {
                chain in { type nat hook prerouting priority dstnat; ip daddr 10.77.0.2 dnat to 192.168.2.2; }
                chain out { type nat hook postrouting priority srcnat; iif v2 snat to 10.77.0.2; }
                chain pass { type filter hook forward priority filter; meta l4proto != { tcp, udp } drop; }
            }'""")
        capture = Capture()
        self.join(2, "10.77.0.1")
        self.deploy_site()
        until(self.by_name)
        self.assertEqual(capture.catch_up().marks, set())
        self.await_no_problems()


class Ipv6Test(WireRig):
    init_flags = ("--encrypt", "--advertise-addr", "fd77::1", "--listen-addr", "[::]:4242")

    def add_host(self, number):
        super().add_host(number)
        shell(f"ip -n h{number} addr add fd77::{number}/64 dev eth0 nodad")

    def test(self):
        self.make_cluster(1)
        self.add_host(2)
        self.join(2, "[fd77::1]:4242")
        self.deploy_site()
        # The policy that blocks unencrypted packets exists, so the page can only have come through IPsec.
        self.await_all_ways(2)
        self.assertTrue(self.has_policies(1) and self.has_policies(2))
        self.await_no_problems()


RECEIVE = """
import socket
server, buffer = socket.create_server(("", 5001)), bytearray(1 << 20)
while connection := server.accept()[0]:
    while connection.recv_into(buffer):
        pass
    connection.close()
"""
SEND = """
import socket, sys, time
connection, data, count = socket.create_connection((sys.argv[1], 5001)), bytes(1 << 16), 0
begin = time.monotonic()
while time.monotonic() < begin + 3:
    connection.sendall(data)
    count += len(data)
connection.shutdown(socket.SHUT_WR)
connection.recv(1)
print(count * 8e-6 / (time.monotonic() - begin))
"""


class ThroughputTest(WireRig):
    """Compares two tasks with two namespaces behind a VXLAN tunnel that was made by hand."""

    def make_reference(self):
        for own, other in (8, 9), (9, 8):
            shell(f"""ip netns add h{own}; ip netns add t{own}; ip="ip -n h{own}"
                ip link add v{own} type veth peer name eth0 netns h{own}; ip link set v{own} master hub up
                $ip addr add 10.77.0.{own}/24 dev eth0; $ip link set eth0 up; $ip link add b0 up type bridge
                $ip link add x0 up master b0 type vxlan id 1 dstport 4789 remote 10.77.0.{other}
                $ip link add t0 up master b0 type veth peer name eth0 netns t{own}
                ip -n t{own} addr add 10.9.0.{own}/24 dev eth0; ip -n t{own} link set eth0 mtu 1424 up""")

    def encrypt_reference(self):
        for own, other in (8, 9), (9, 8):
            shell(f"""for host in h8 h9; do ip -n $host xfrm state add src 10.77.0.{own} dst 10.77.0.{other} \
                    proto esp spi 0x100{own} aead 'rfc4106(gcm(aes))' 0x{str(own) * 40} 64; done
                ip -n h{own} xfrm policy add dst 10.77.0.{other} dir out tmpl proto esp""")

    def measure(self, ways):
        """The ways take turns, so that other load slows all of them."""
        def once(prefix, address):
            done = subprocess.run([*prefix, "/usr/bin/python3", "-Sc", SEND, address], capture_output=True)
            return done.returncode == 0 and float(done.stdout)
        rounds = [[until(lambda: once(*way)) for way in ways.values()] for _ in range(5)]
        medians = dict(zip(ways, map(statistics.median, zip(*rounds))))
        print({name: f"{rate:.0f} Mbit/s" for name, rate in medians.items()}, flush=True)
        return medians

    def test(self):
        self.make_cluster(1)
        self.add_worker(2)
        self.deploy_site()
        self.make_reference()
        in_web = ["nsenter", "--target", self.pid_of("httpd", "-f", "-h", "/"), "--net"]
        web = re.search(r"inet (10\.[\d.]+)", subprocess.check_output([*in_web, "ip", "addr"], text=True))[1]
        for prefix in in_web, ["nsenter", "--net=/run/netns/t9"], self.on(9):
            subprocess.Popen([*prefix, "/usr/bin/python3", "-Sc", RECEIVE])
        ways = {"tasks": (self.in_client(), web),
                "VXLAN by hand": (["nsenter", "--net=/run/netns/t8"], "10.9.0.9"),
                "hosts": (self.on(8), "10.77.0.9")}
        self.measure(ways)
        self.ctl("cluster", "update", "--encrypt")
        until(lambda: self.has_policies(1) and self.has_policies(2))
        self.encrypt_reference()
        encrypted = self.measure(ways)
        # The emulator's speed varies too much for a narrower limit.
        self.assertGreater(encrypted["tasks"], encrypted["VXLAN by hand"] / 2)


if __name__ == "__main__":
    main("crun", "haproxy", "curl", "nft")
