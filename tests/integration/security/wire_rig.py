"""A cluster with a small site, and a capture of everything that its nodes send to each other."""
import collections
import itertools
import mmap
import os
import select
import socket
import struct
import subprocess
import sys
import threading
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "incidents"))

from incident_rig import service  # noqa: E402
from namespace_cluster import until  # noqa: E402
from problem_rig import ProblemRig, pinned_to  # noqa: E402

# The page is larger than a packet, so a wrong MTU shows.
SERVE = "yes MARK-page | head -c 20000 > /index.html; exec httpd -f -h /"
ETH_P_ALL, SOL_PACKET, TPACKET_V3 = 3, 263, 2
PACKET_RX_RING, PACKET_STATISTICS, PACKET_VERSION = 5, 6, 10
BLOCK, BLOCKS = 1 << 17, 1024


class Capture:
    """Reads the hub's interfaces. `marks` has the words MARK-... that were readable between two nodes."""
    WORDS = [b"MARK-" + word for word in (b"page", b"name", b"port", b"domain", b"variable", b"service")]

    def __init__(self):
        self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_ALL))
        # A ring gets a copy of each packet at once. recv() would read memory that the packet still
        # shares with the receiving node, which decrypts it in place.
        self.socket.setsockopt(SOL_PACKET, PACKET_VERSION, TPACKET_V3)
        self.socket.setsockopt(SOL_PACKET, PACKET_RX_RING,
                               struct.pack("7I", BLOCK, BLOCKS, BLOCK, BLOCKS, 100, 0, 0))
        self.count_new_drops()  # Packets that came before the ring do not count.
        self.marks, self.ports, self.fragments, self.fences = set(), collections.Counter(), 0, set()
        threading.Thread(target=self.read, daemon=True).start()

    def count_new_drops(self):
        return struct.unpack("3I", self.socket.getsockopt(SOL_PACKET, PACKET_STATISTICS, 12))[1]

    def packets(self):
        """The offsets are those of tpacket_block_desc, tpacket3_hdr and sockaddr_ll."""
        ring = mmap.mmap(self.socket.fileno(), BLOCK * BLOCKS)
        for block in itertools.cycle(range(0, len(ring), BLOCK)):
            while not ring[block + 8] & 1:
                select.select([self.socket], [], [])
            count, offset = struct.unpack_from("II", ring, block + 12)
            for _ in range(count):
                at = block + offset
                step, size, start = struct.unpack_from("I8xI10xH", ring, at)
                yield ring[at + start:at + start + size], *struct.unpack_from("!H6xB", ring, at + 50)
                offset += step
            struct.pack_into("I", ring, block + 8, 0)

    def read(self):
        for packet, protocol, kind in self.packets():
            if protocol != 0x800 or kind == socket.PACKET_OUTGOING:
                continue
            if packet[12] == 127:
                self.fences.add(packet[28:])
            elif 254 not in (packet[15], packet[19]):
                self.marks |= {word.decode() for word in self.WORDS if word in packet}
                self.ports[packet[9], int.from_bytes(packet[22:24], "big")] += 1
                self.fragments += bool(packet[6] & 0x20)

    def catch_up(self):
        """Returns when all packets up to now are read."""
        fence = os.urandom(8)
        with socket.socket(type=socket.SOCK_DGRAM) as sender:
            sender.sendto(fence, ("127.0.0.1", 9))
        until(lambda: fence in self.fences)
        assert self.count_new_drops() == 0, "the capture has missed packets"
        return self

    def reset(self):
        self.catch_up()
        self.marks, self.ports, self.fragments = set(), collections.Counter(), 0


class WireRig(ProblemRig):
    """The site runs on n1, and a client on n2."""

    init_flags: tuple[str, ...] = ()

    def add_node(self, number):
        if number > 1:
            return super().add_node(number)
        self.add_host(1)
        self.ctl("init", *self.init_flags)

    def join(self, number, manager, role="worker"):
        self.ctl("join", manager, self.ctl("node", "join-command", role, "--quiet").strip(), at=number)

    def deploy_site(self):
        web = service(SERVE, ports=["8080:80"],
                      deploy={"labels": {"swarm.domain": "shop.test:80"}, **pinned_to("n1")})
        client = service("exec sleep 99999", environment={"A": "MARK-variable"}, deploy=pinned_to("n2"))
        self.deploy("shop", {"web": web, "MARK-service": client}, "--wait", "--timeout", "170s")

    def pid_of(self, *words):
        def find():
            for file in Path("/proc").glob("[0-9]*/cmdline"):
                try:
                    if file.read_bytes().split(b"\0")[:-1] == [word.encode() for word in words]:
                        return file.parent.name
                except OSError:
                    pass
        return until(find)

    def in_client(self):
        """Returns the words that run a command in the client's network namespace."""
        return ["nsenter", "--target", self.pid_of("sleep", "99999"), "--net"]

    def on(self, number):
        return ["nsenter", f"--net=/run/netns/h{number}"]

    def fetch(self, *command):
        done = subprocess.run(command, capture_output=True, timeout=120)
        return done.returncode == 0 and len(done.stdout) == 20000

    def by_name(self):
        return self.fetch(*self.in_client(), "--mount", "--root", "/busybox", "timeout", "20", "/busybox",
                          "wget", "-qO-", "http://web/?MARK-name")

    def from_outside(self, number, url):
        return self.fetch("curl", "-skm20", "--noproxy", "*", "--connect-to", f"::10.77.0.{number}:", url)

    def by_port(self, number=2):
        return self.from_outside(number, "http://any:8080/?MARK-port")

    def by_domain(self, number=2):
        return self.from_outside(number, "https://shop.test/?MARK-domain")

    def await_all_ways(self, *numbers):
        until(self.by_name)
        for number in numbers:
            until(lambda: self.by_port(number))
            until(lambda: self.by_domain(number))

    def has_policies(self, number):
        return b"action block" in subprocess.check_output([*self.on(number), "ip", "xfrm", "policy"])
