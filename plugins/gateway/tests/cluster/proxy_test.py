#!/usr/bin/python3
"""Domains with the local authority, on three managers and a worker."""
import hashlib
import json
import os
import re
import signal
import socket
import subprocess
from contextlib import closing
from pathlib import Path

from gateway_rig import GatewayRig, connect, curl, get, make_certificate, name_at, service
from namespace_cluster import HUB, main, until

SHOP = "shop.example.com"
ROOTS = "local.pem"
WORKER = 4


def listens(node, port):
    with socket.socket() as client:
        return client.connect_ex((f"10.77.0.{node}", port)) == 0


class ProxyTest(GatewayRig):
    def assert_ports_become_free(self, nodes):
        for node in nodes:
            until(lambda: not listens(node, 80) and not listens(node, 443) and not self.proxy_of(node))

    def try_first_domain_with_a_taken_port(self):
        self.assertFalse(any(listens(node, 80) or self.proxy_of(node) for node in self.nodes))
        squatter = self.start(WORKER, "squatter", "busybox", "httpd", "-f", "-p", "443")
        until(lambda: listens(WORKER, 443))
        said = self.deploy("shop", {"web": service("one", f"{SHOP}:8000", replicas=2),
                                    "api": service("api", f"{SHOP}:8000/api")})
        self.assertIn(f"https://{SHOP}/api", said)
        self.save_local_root()
        self.await_name("one", SHOP, ROOTS, nodes=[1, 2, 3])
        until(lambda: re.search("n4.*port 443 is in use by another program", self.listed()))
        until(lambda: "gateway-failed" in self.ctl("node", "ls"))
        squatter.kill()
        self.await_name("one", SHOP, ROOTS)
        until(lambda: "gateway-failed" not in self.ctl("node", "ls") and "in use" not in self.listed())
        for node in self.nodes:
            self.assertNotRegex(Path(f"/proc/{self.proxy_of(node)}/status").read_text(), r"[UG]id:.*\b0\b")
            sizes = {file.name: file.stat().st_size for file in Path(f"n{node}/gateway").iterdir()}
            self.assertEqual(sizes, {"admin.sock": 0, "watchdog": 0})

    def try_routes(self):
        self.await_name("api", SHOP, ROOTS, "/api")
        for path, name in {"/api/": "api", "/api/a?b": "api", "/api?b": "api", "/apiary": "one"}.items():
            answer = get(WORKER, SHOP, ROOTS, path)
            self.assertEqual((answer["name"], answer["path"]), (name, path))
        self.assertEqual(get(1, SHOP, ROOTS, headers={"Host": "Shop.Example.COM.:443"})["name"], "one")
        for host in ("other.example.com", ":account", ":fingerprint"):
            self.assertIn(get(1, SHOP, ROOTS, headers={"Host": host})["status"], (400, 404))
        self.assertIn("404", curl(1, "other.example.com", "-k", "https://other.example.com").stdout)
        moved = curl(WORKER, SHOP, "-w", "%{http_code} %{redirect_url}", f"http://{SHOP}/a?b=c")
        self.assertEqual(moved.stdout, f"308 https://{SHOP}/a?b=c")

    def try_protocols(self):
        forged = dict.fromkeys(("X-Forwarded-For", "X-Forwarded-Port", "X-Real-IP", "Forwarded"), "192.0.2.1")
        headers = get(WORKER, SHOP, ROOTS, headers=forged)["headers"]
        self.assertEqual(sorted(pair for pair in headers if re.match("x-|forwarded", pair[0])),
                         [["x-forwarded-for", HUB], ["x-forwarded-host", SHOP],
                          ["x-forwarded-proto", "https"], ["x-real-ip", HUB]])
        upload = os.urandom(1 << 20) * 100
        Path("upload").write_bytes(upload)
        sent = curl(WORKER, SHOP, "--cacert", ROOTS, "-X", "POST", "-T", "upload", "-w", "\n%{http_version}",
                    f"https://{SHOP}/file").stdout.split("\n")
        self.assertEqual((json.loads(sent[0])["digest"], sent[1]), (hashlib.sha256(upload).hexdigest(), "2"))
        with closing(connect(WORKER, SHOP, ROOTS)) as connection:
            connection.request("GET", "/stream")
            self.assertEqual(connection.getresponse().readline(), b"first\n")
        with connect(WORKER, SHOP, ROOTS).sock as websocket:
            websocket.sendall(f"GET / HTTP/1.1\r\nHost: {SHOP}\r\nUpgrade: websocket\r\n"
                              "Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\n"
                              f"Sec-WebSocket-Key: {'A' * 22}==\r\n\r\n".encode())
            self.assertIn(b" 101 ", websocket.recv(4096))
            websocket.sendall(b"\x81\x02hi")
            self.assertEqual(websocket.recv(4096), b"\x81\x02hi")

    def try_changes_under_load(self):
        proxies = [self.proxy_of(node) for node in self.nodes]
        with self.steady_requests(SHOP, ROOTS) as names:
            self.ctl("service", "update", "shop_web", "--env", "NAME=two", "--wait")
            until(lambda: "two" in names)
            tasks = self.ctl("service", "ps", "shop_web", "--quiet")
            self.ctl("service", "update", "shop_web", "--label-add",
                     f"swarm.domain={SHOP}:8000,www.{SHOP}:8000", "--wait")
            self.await_name("two", f"www.{SHOP}", ROOTS)
            self.assertEqual(self.ctl("service", "ps", "shop_web", "--quiet"), tasks)
            for node, ending in ((1, signal.SIGTERM), (WORKER, signal.SIGKILL)):
                self.stop_node(node, ending)
                self.start_node(node, "--listen-metrics", f"10.77.0.{node}:9323")
            until(lambda: self.attempt("service", "update", "shop_web", "--label-add",
                                       f"swarm.domain={SHOP}:8000,new.{SHOP}:8000").returncode == 0)
            self.await_name("two", f"new.{SHOP}", ROOTS)
        self.assertEqual([self.proxy_of(node) for node in self.nodes], proxies)
        self.assertIsNone(get(WORKER, f"www.{SHOP}", ROOTS))

    def try_service_without_tasks(self):
        self.ctl("service", "scale", "shop_api=0", "--wait")
        unavailable = {"status": 503, "text": "503 Service Unavailable\n"}
        until(lambda: get(WORKER, SHOP, ROOTS, "/api") == unavailable)

        def metric(name):
            page = curl(WORKER, "node", "http://node:9323/metrics").stdout
            found = re.search(rf'^swarm_gateway_{name}_total{{domain="{SHOP}"}} (\d+)', page, re.M)
            return int(found[1]) if found else 0
        until(lambda: metric("requests") > metric("errors") > 0)

    def try_killed_proxy(self):
        killed = self.proxy_of(WORKER)
        os.kill(killed, signal.SIGKILL)
        until(lambda: self.proxy_of(WORKER) not in (killed, None))
        self.await_name("two", SHOP, ROOTS)

    def try_own_certificate(self):
        make_certificate("own", f"DNS:*.{SHOP}")
        self.ctl("secret", "create", "--label", "swarm.certificate=true", "own", "-",
                 data=Path("own.pem").read_bytes() + Path("own.key").read_bytes())
        self.await_name("two", f"new.{SHOP}", "own.pem")
        self.assertEqual(name_at(WORKER, SHOP, ROOTS), "two")
        self.ctl("secret", "rm", "own")
        self.await_name("two", f"new.{SHOP}", ROOTS)

    def try_deployer(self):
        self.ctl("access", "grant", "ci", "--role", "deployer", "--stack", "team", "--out", "ci",
                 "--allow", "domain:team.test")
        make_certificate("team", "DNS:team.test")
        Path("both.pem").write_text(Path("team.pem").read_text() + Path("team.key").read_text())

        def deploy(domain):
            Path("team.yaml").write_text(json.dumps({
                "services": {"web": {"image": "box:1", "command": "/busybox httpd -f", "secrets": ["tls"],
                                     "stop_grace_period": "0s", "labels": {"swarm.domain": f"{domain}:80"}}},
                "secrets": {"tls": {"file": "both.pem", "labels": {"swarm.certificate": "true"}}}}))
            return as_deployer("stack", "deploy", "-c", "team.yaml", "team", "--wait")

        def as_deployer(*arguments):
            done = self.attempt("-s", "tcp://10.77.0.3", "--credentials", "ci", *arguments)
            return (done.stdout + done.stderr).decode()
        self.assertIn("domain:theirs.test", deploy("theirs.test"))
        self.assertIn("https://team.test", deploy("team.test"))
        until(lambda: "<HTML>" in (get(WORKER, "team.test", "team.pem") or {}).get("text", ""))
        self.assertIn("team.test", listed := as_deployer("gateway", "ls"))
        self.assertNotIn(SHOP, listed)
        self.ctl("stack", "rm", "team")

    def try_dockers_client(self):
        def create(domain):
            return subprocess.run(
                ["docker", "-H", "unix:///run/n2-docker.sock", "service", "create", "--detach",
                 "--no-resolve-image", "--name", "other", "--label", f"swarm.domain={domain}",
                 "box:1", "/busybox", "httpd", "-f", "-p", "80"], capture_output=True, text=True)
        self.assertIn("shop_web", create(f"{SHOP}:80").stderr)
        self.assertIn("swarm.domain", create("a.test:80\n  bind :81").stderr)
        self.assertEqual(create("other.test:80").returncode, 0)
        until(lambda: "<HTML>" in (get(WORKER, "other.test", ROOTS) or {}).get("text", ""))
        self.ctl("service", "rm", "other")

    def try_constraints(self):
        self.ctl("gateway", "nodes", "--constraint", "node.role==manager")
        self.assert_ports_become_free([WORKER])
        self.await_name("two", SHOP, ROOTS, nodes=[1, 2, 3])
        self.ctl("gateway", "nodes", "--all")
        self.await_name("two", SHOP, ROOTS)

    def try_ends(self):
        self.ctl("leave", at=WORKER)
        self.assert_ports_become_free([WORKER])
        self.ctl("stack", "rm", "shop")
        self.assert_ports_become_free(self.nodes)

    def test_domains(self):
        self.make_cluster(WORKER)
        self.try_first_domain_with_a_taken_port()
        self.try_routes()
        self.try_protocols()
        self.try_changes_under_load()
        self.try_service_without_tasks()
        self.try_killed_proxy()
        self.try_own_certificate()
        self.try_deployer()
        self.try_dockers_client()
        self.try_constraints()
        self.try_ends()


if __name__ == "__main__":
    main("haproxy", "docker")
