#!/usr/bin/python3
"""Certificates from pebble for three managers: an order, a leader's death during one, and renewals."""
import json
import signal
import socket
import threading
from contextlib import closing

from gateway_rig import DIRECTORY, GatewayRig, connect, curl, service
from namespace_cluster import HUB, main, until

SHOP, BLOG, LOST = "shop.example.com", "blog.example.com", "lost.example.com"
ROOTS = "acme.pem"
LIFETIME = 90  # seconds


class HeldChallenges:
    """Takes the authority's requests at the test's own address, and passes them on once a node is named."""

    def __init__(self):
        self.asked, self.released, self.node = threading.Event(), threading.Event(), None
        self.server = socket.create_server((HUB, 80))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            with self.server.accept()[0] as client:
                request = client.recv(4096)
                self.asked.set()
                self.released.wait()
                with socket.create_connection((f"10.77.0.{self.node}", 80)) as node:
                    node.sendall(request)
                    client.sendall(node.recv(4096))

    def release(self, node):
        self.node = node
        self.released.set()


def serial(node, host):
    with closing(connect(node, host, ROOTS)) as connection:
        return connection.sock.getpeercert()["serialNumber"]


class AuthorityTest(GatewayRig):
    def assert_curl_verifies(self, name, host, nodes):
        self.await_name(name, host, ROOTS, nodes=nodes)
        for node in nodes:
            done = curl(node, host, "--cacert", ROOTS, f"https://{host}/")
            self.assertEqual((done.stderr, json.loads(done.stdout)["name"]), ("", name))

    def test_orders(self):
        self.make_cluster(3)
        self.start_pebble(LIFETIME, {SHOP: "10.77.0.3", BLOG: HUB, LOST: "127.0.0.1"})
        held = HeldChallenges()
        said = self.ctl("gateway", "enable", "--email", "a@example.com", "--acme", DIRECTORY,
                        "--acme-ca", "pebble.pem")
        self.assertIn("Do%20what%20thou%20wilt", said)  # pebble's terms

        self.deploy("shop", {"web": service("shop", f"{SHOP}:8000", replicas=2)})
        self.assert_curl_verifies("shop", SHOP, [1, 2, 3])
        first, = {serial(node, SHOP) for node in self.nodes}
        self.assertEqual(self.orders(), 1)

        with self.steady_requests(SHOP, ROOTS):
            self.ctl("service", "update", "shop_web", "--label-add", f"swarm.domain={SHOP}:8000,{BLOG}:8000")
            self.assertTrue(held.asked.wait(120))
            leader, = (int(node["description"]["hostname"][1:])
                       for node in json.loads(self.ctl("node", "ls", "--format", "json"))
                       if node["manager_status"].get("leader"))
            self.stop_node(leader, signal.SIGKILL)
            others = [node for node in self.nodes if node != leader]
            held.release(others[0])
            self.start_node(leader)
            self.assert_curl_verifies("shop", BLOG, [1, 2, 3])

            # Each look verifies the certificate, so none has expired in between.
            for node in self.nodes:
                until(lambda: serial(node, SHOP) != first)

        self.ctl("service", "update", "shop_web", "--label-add", f"swarm.domain={SHOP}:8000,{LOST}:8000")
        until(lambda: "port 80" in self.listed())
        self.ctl("access", "grant", "shop", "--role", "deployer", "--stack", "shop", "--out", "grant")
        until(lambda: LOST in self.ctl("-s", "tcp://10.77.0.2", "--credentials", "grant", "problem", "ls"))

        challenge = f"http://{SHOP}/.well-known/acme-challenge/token"
        self.assertRegex(curl(1, SHOP, challenge).stdout, r"^token\.")
        self.ctl("service", "update", "shop_web", "--label-add", "swarm.domain.own-challenges=true")
        # An authority follows the redirect to HTTPS, with any certificate.
        until(lambda: '"shop"' in curl(1, SHOP, "-kL", challenge).stdout)


if __name__ == "__main__":
    main("haproxy", "pebble")
