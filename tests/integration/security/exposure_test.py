#!/usr/bin/python3
"""Measures each row of the table "What is open, and what is encrypted" in SECURITY.md."""
import re
import socket
import subprocess
import sys
from pathlib import Path

from namespace_cluster import HUB, main, shell, until
from wire_rig import Capture, WireRig

PAGE = Path(__file__).resolve().parents[3] / "SECURITY.md"
TCP, UDP = 6, 17
PYTHON = "/usr/bin/python3", "-Sc"
SEND = ("import socket, sys, contextlib\nwith contextlib.suppress(PermissionError):\n"
        "    out = socket.socket(2, 2); out.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)\n"
        "    out.sendto(sys.argv[1].encode(), (sys.argv[2], 4789))")
# It stands for a provider's metadata service, which is link-local too.
LINK_LOCAL = "169.254.200.1"


def documented_rows():
    section = PAGE.read_text().partition("## What is open, and what is encrypted")[2].partition("\n## ")[0]
    lines = [line.strip("| ").split(" | ") for line in section.splitlines() if line.startswith("| ")]
    return {cells[0]: [re.match(r"[\w -]+", cell)[0].strip() for cell in cells[1:]] for cells in lines[1:]}


class Exposure(WireRig):
    def accepts(self, port, prefix=(), address="10.77.0.1"):
        connect = f"import socket; socket.create_connection(('{address}', {port}), 30)"
        return subprocess.run([*prefix, *PYTHON, connect], capture_output=True).returncode == 0

    def tcp_open_to(self, port):
        if self.accepts(port):
            return "everybody"
        return "the machine itself" if self.accepts(port, self.on(1), "127.0.0.1") else "nobody"

    def tunnel_senders(self):
        """Returns whose datagrams pass the rules of n1. They are plain words, and no VXLAN."""
        senders = {"strangers": ((), "10.77.0.1"), "tasks": (self.in_client(), "10.77.0.1"),
                   "broadcasts": ((), "10.77.0.255"),
                   "elsewhere": (self.on(2), "10.78.0.1"), "members": (self.on(2), "10.77.0.1")}
        rules = "".join(f"udp dport 4789 @th,64,32 0x{name[:4].encode().hex()} counter comment {name}\n"
                        for name in senders)
        subprocess.run([*self.on(1), "nft", "-f-"], check=True, text=True, input=(
            "add table ip count\ndelete table ip count\n"
            f"table ip count {{ chain c {{ type filter hook input priority 1000\n{rules} }}\n}}\n"))
        for name, (prefix, address) in senders.items():
            subprocess.run([*prefix, *PYTHON, SEND, name + " say hello", address], check=True)

        def arrived():
            listing = subprocess.check_output([*self.on(1), "nft", "list table ip count"], text=True)
            return re.findall(r'packets [1-9]\d* bytes \d+ comment "(\w+)"', listing)
        until(lambda: "members" in arrived())
        return " and ".join(arrived())

    def outside_open_to(self):
        with socket.create_server((LINK_LOCAL, 0)) as server:
            port = server.getsockname()[1]
            return "tasks" if self.accepts(port, self.in_client(), LINK_LOCAL) else "nobody"

    def secrecy(self, mark, *ports):
        until(lambda: all(self.capture.ports[port] for port in ports))
        return "unencrypted" if mark in self.capture.marks else "encrypted"

    def check_table(self, column):
        self.make_cluster(1)
        self.capture = Capture()
        self.add_worker(2)
        # A second network, on which n2 uses the address of its data path.
        shell(f"""ip addr add {LINK_LOCAL}/32 dev hub
                  ip -n h1 link add eth1 type veth peer name eth1 netns h2
                  ip -n h1 addr add 10.78.0.1/24 dev eth1
                  ip -n h1 link set eth1 up; ip -n h2 link set eth1 up
                  ip -n h2 route add 10.78.0.1 dev eth1 src 10.77.0.2
                  ip -n h2 neighbour add 10.78.0.1 dev eth1 lladdr $(
                      ip netns exec h1 cat /sys/class/net/eth1/address)
                  ip netns exec h1 sh -c 'for f in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 0 > $f; done'
              """)
        self.deploy_site()
        Path("private.yaml").write_text("{services: {web: {image: 'box:1', ports: ['81:80']}},"
                                        " networks: {default: {driver_opts: {encrypted: ''}}}}")
        plan = self.attempt("stack", "deploy", "-c", "private.yaml", "private", "--dry-run")
        self.assertIn(b"private_web", plan.stdout)
        self.assertEqual(b"ingress, which is not encrypted" in plan.stderr, not self.init_flags)
        self.await_all_ways(2)
        self.capture.catch_up()
        tunnel = (UDP, 4789)
        measured = {
            "TCP 4242, on managers": [self.tcp_open_to(4242), self.secrecy("MARK-variable", (TCP, 4242))],
            "TCP and UDP 7946": [self.tcp_open_to(7946),
                                 self.secrecy("MARK-service", (TCP, 7946), (UDP, 7946))],
            "UDP 4789": [self.tunnel_senders(), self.secrecy("MARK-name", tunnel)],
            "published ports": [self.tcp_open_to(8080), self.secrecy("MARK-port", tunnel)],
            "TCP 80 and 443, with a domain": [self.tcp_open_to(80), self.secrecy("MARK-domain", tunnel)],
            "TCP 4246, the web view": [self.tcp_open_to(4246), "-"],
            "the machine's networks, and a provider's metadata service": [self.outside_open_to(), "-"],
        }
        self.assertEqual(measured,
                         {name: [cells[0], cells[column]] for name, cells in documented_rows().items()})
        self.assertEqual(self.tcp_open_to(443), "everybody")

        # A reloaded firewall removes all tables.
        subprocess.run([*self.on(1), "nft", "flush ruleset"], check=True)
        until(lambda: b"_tunnels" in subprocess.check_output([*self.on(1), "nft", "list tables"]))
        self.assertEqual(self.tunnel_senders(), "members")
        self.kill_node(1)
        self.assertEqual(self.tunnel_senders(), "members")
        # The worker restarts while no manager runs.
        self.restart_node(2)
        until(self.by_name)
        self.start_node(1)


class DefaultTest(Exposure):
    def test(self):
        self.check_table(1)
        self.configure(1, {"network": {"use": "overlay", "trusted_sources": [HUB]}})
        until(lambda: self.tunnel_senders() == "strangers and broadcasts and members")


class EncryptedTest(Exposure):
    init_flags = ("--encrypt",)

    def test(self):
        self.check_table(2)


class RefusalTest(WireRig):
    """The managers have no overlay networks, so the cluster can have the setting on any kernel."""
    init_flags = ("--encrypt",)

    def start_node(self, number, *flags):
        if number <= 2:
            Path(f"n{number}.yaml").write_text(
                "{version: 3, plugins: {executor: [{use: process}], network: {use: none}}}")
        super().start_node(number, *flags)

    def test(self):
        self.make_cluster(1)
        for number in (2, 3):
            self.add_host(number)
        self.join(2, "10.77.0.1", "manager")
        token = self.ctl("node", "join-command", "manager", "--quiet").strip()

        self.start(3, "engine", "dockerd", "--data-root", self.home / "engine", "--iptables=false",
                   "--bridge=none", "--cgroup-parent", f"/{self.home.name}-3")
        until(lambda: subprocess.run(["docker", "version"], capture_output=True).returncode == 0)
        # The follower forwards the request to the leader.
        joined = subprocess.run(["docker", "swarm", "join", "--token", token, "10.77.0.2:4242"],
                                capture_output=True, text=True)
        self.assertIn("its managers must run swarmd", joined.stderr)
        self.assertEqual(len(self.ctl("node", "ls", "--quiet").split()), 2)

        token = self.ctl("node", "join-command", "worker", "--quiet").strip()
        joined = self.attempt("join", "10.77.0.2", token, at=3)
        add_state = ("ip xfrm state add src 192.0.2.1 dst 192.0.2.2 proto esp spi 256 "
                     f"aead rfc4106(gcm(aes)) 0x{'1' * 40} 64")
        if subprocess.run(add_state.split(), capture_output=True).returncode == 0:
            return self.assertEqual(joined.returncode, 0, joined.stderr)
        print(joined.stderr.decode())
        self.assertNotEqual(joined.returncode, 0)
        self.assertRegex(joined.stderr, b"node n3 cannot encrypt its overlay traffic: .*CONFIG_INET_ESP")
        self.assertIn("cannot encrypt", self.ctl("node", "promote", "n3", code=255))
        self.ctl("leave", "--force", at=3)


if __name__ == "__main__":
    main("crun", "haproxy", "curl", "nft", *["dockerd"] * ("RefusalTest" in sys.argv))
