#!/usr/bin/python3
"""The labels under swarm.domain., trusted proxies and the log of requests, on two nodes."""
import json
import subprocess
from pathlib import Path

from gateway_rig import GatewayRig, curl, get, service
from namespace_cluster import HUB, main, until

ROOTS = "local.pem"
LOGIN = "ann:pä ss:%[src]"
POLICY = "default-src 'self'; %[src] \"a\" \\n #"


def fetch(address, *flags, node=1):
    """Returns the headers and the body."""
    host, _, path = address.partition("/")
    return curl(node, host, "-ki", "--request-target", f"/{path}", *flags, f"https://{host}").stdout


def status(address, *flags, node=1):
    return fetch(address, "-o", "/dev/null", "-w", "%{http_code}", *flags, node=node)


class LabelsTest(GatewayRig):
    def label(self, name, *labels, **more):
        flags = [f"--label-add=swarm.domain.{label}" for label in labels]
        return self.ctl("service", "update", f"shop_{name}", *flags, **more)

    def deploy_sites(self):
        Path("users").write_text(f"\ufeff# staff\r\n{LOGIN}\r\n")
        self.deploy("shop", {
            "web": {"secrets": ["users"], **service("web", "shop.test:8000,www.shop.test:8000", rules={
                "password": "users", "protect": "/admin", "compress": "true",
                "redirect": "www.shop.test=shop.test, shop.test/old=shop.test/new",
                "header.Content-Security-Policy": POLICY, "header.Server": ""})},
            "api": service("api", "shop.test:8000/api,only.any.test:8000/a", rules={"strip-prefix": "true"}),
            "any": service("any", "*.any.test:8000", replicas=2, rules={"sticky": "true"})}, ["users"])
        self.save_local_root()
        self.await_name("web", "shop.test", ROOTS)
        self.await_name("api", "shop.test", ROOTS, "/api")
        self.await_name("any", "one.any.test", ROOTS)

    def try_password(self):
        self.assertEqual(status("shop.test/admin/users", "-u", LOGIN), "200")
        self.assertEqual(status("shop.test/admin", "-u", "ann:other"), "401")
        self.assertIn("www-authenticate: Basic", fetch("shop.test/admin"))
        for path in ("Admin", "/admin", "%61dmin", "a/../admin", "./admin", "a/%2e%2e/admin", "admin;a",
                     "admin%2fa", "admin\\a", "%2561dmin", "admin.", "admin%20", "admin%00", "a/..;/admin",
                     "admin#a", "admin?a", "api/../admin", ";a/admin", "%u0061dmin", "Admin.json",
                     "admin%2ejson", ".../admin", "a/%252e%252e/admin", "%252561dmin", "admin%2500",
                     ";%252fa/admin"):
            self.assertIn(status(f"shop.test/{path}", "--http1.1"), ("400", "401"), path)
        self.assertEqual(status("shop.test/admin", "--http1.1", "-H", "Host: shop.test/a"), "400")
        for path in ("administrator", "a%20b/C.txt", "a//b", "a/admin", "?a=/../%00", "100%25",
                     "search/50%25de", "wiki/...", "go/http%253A%252F%252Fa", "a/100%2510",
                     "admin-guide.pdf"):
            self.assertEqual(status(f"shop.test/{path}"), "200", path)
        for path in "admin.json", "admin.php/users":
            self.assertEqual([status(f"shop.test/{path}", *flags) for flags in ([], ["-u", LOGIN])],
                             ["401", "200"])
        self.assertRegex(self.listed(), r"shop.test +shop_web .* password /admin")
        forged = dict.fromkeys(("X_Forwarded_For", "X-Forwarded_Host", "x_real-IP", "X_Original_URL"), "evil")
        answer = get(1, "shop.test", ROOTS, headers={**forged, "X_Own": "evil"})
        self.assertEqual([name for name, value in answer["headers"] if value == "evil"], ["x_own"])

    def try_rewrites(self):
        self.assertIn("location: https://shop.test/a?b=c\n", fetch("www.shop.test/a?b=c"))
        self.assertIn("location: https://shop.test/new/a\n", fetch("shop.test/old/a"))
        for path, rest in {"/api": "/", "/api/a|b?c": "/a|b?c", "/api?b": "/?b"}.items():
            answer = get(2, "shop.test", ROOTS, path)
            self.assertEqual((answer["path"], dict(answer["headers"])["x-forwarded-prefix"]), (rest, "/api"))
        page = fetch("shop.test", "--compressed")
        self.assertIn(f"content-security-policy: {POLICY}\n", page)
        self.assertIn("content-encoding: gzip", page)
        self.assertNotIn("server:", page)
        self.assertRegex(fetch("shop.test/api", "--compressed"), r"server: test\ncontent-length: \d+\n\n")
        self.assertEqual({status(host) for host in ("any.test", "a.b.any.test", "only.any.test")}, {"404"})

    def try_sticky(self):
        def task(node):
            page = fetch("one.any.test", "-b", "cookies", "-c", "cookies", node=node)
            return json.loads(page.split("\n\n")[1])["task"]
        until(lambda: all("set-cookie" in fetch("one.any.test", node=node) for node in self.nodes))
        self.assertEqual(len({task(node) for node in [1, 1, 2] * 5}), 1)
        self.assertIn("set-cookie", fetch("one.any.test", "-b", "swarm-task=9.9"))
        own = Path("cookies").read_text().split()[-1]
        self.assertNotIn("set-cookie", fetch("one.any.test", "-b", f"a=b; swarm-task={own}; swarm-task=9.9"))

    def try_addresses(self):
        def through_proxy(clients, *flags):
            return status("shop.test/api", "-H", f"X-Forwarded-For: {clients}", *flags)
        # No proxy that has missed the new rule may reach the service, so the task is replaced.
        task = get(1, "shop.test", ROOTS, "/api")["task"]
        self.ctl("service", "update", "shop_api", "--wait",
                 f"--label-add=swarm.domain.allow=192.0.2.64/27, 2001:db8::/32, {HUB}/31, 0.0.0.0/8")
        self.await_name("api", "shop.test", ROOTS, "/api")
        self.assertNotEqual(get(1, "shop.test", ROOTS, "/api")["task"], task)
        self.ctl("gateway", "trust", HUB, "203.0.113.0/24")
        until(lambda: through_proxy("192.0.2.96") == "403")
        for clients, expected in {"192.0.2.95": "200", "192.0.2.96": "403", "2001:db8::1": "200",
                                  "::ffff:192.0.2.66": "200",
                                  "32.1.13.184": "403", "192.0.2.64, 203.0.113.1": "200",
                                  "192.0.2.64, 198.51.100.1": "403", "192.0.2.64, unknown": "403",
                                  "192.0.2.64:80": "200", "[2001:db8::1]:4711": "200",
                                  "[2001:db9::1]:1": "403",
                                  '"[2001:db8::1%eth0]"': "200", "[::ffff:192.0.2.66]:1": "200",
                                  "192.0.2.64x": "403", "192.0.2.320": "403", "2001:db8::1::": "403",
                                  "_hidden, 203.0.113.1": "403", ",".join([HUB] * 5): "403"}.items():
            self.assertEqual(through_proxy(clients), expected, clients)
        self.assertIn('"web"', curl(1, "shop.test", "-H", "X-Forwarded-Proto: https", "shop.test").stdout)
        self.label("api", "rate-limit=3/m")
        until(lambda: through_proxy("192.0.2.64") == "429")
        self.assertEqual([through_proxy("192.0.2.65") for _ in range(4)], ["200"] * 3 + ["429"])

    def try_tunnel(self):
        """Two tasks on one node name the same client, but only one of them is trusted."""
        def admitted(name):
            request = ("GET /api HTTP/1.0\r\nHost: shop.test\r\nX-Forwarded-Proto: https\r\n"
                       "X-Forwarded-For: 192.0.2.70\r\n\r\n")
            script = ("import socket; s = socket.create_connection(('10.77.0.1', 80), 60); "
                      f"s.sendall({request.encode()}); print(s.recv(12))")
            return " 200" in self.ctl("exec", name, "--", "/usr/bin/python3", "-S", "-c", script)
        task = {"image": "box:1", "command": "/busybox sleep 9999", "volumes": ["/usr:/usr:ro"],
                "stop_grace_period": "0s", "deploy": {"placement": {"constraints": ["node.hostname==n1"]}}}
        self.deploy("edge", {"tunnel": task, "other": task})
        self.assertIn("no service named tunel", self.ctl("gateway", "trust", "--service", "tunel", code=255))
        self.assertIn(b"--service", self.attempt("gateway", "trust", "10.77.0.0/24").stderr)
        self.ctl("gateway", "trust", "--service", "edge_tunnel")
        until(lambda: admitted("edge_tunnel") and not admitted("edge_other"))

    def try_end_of_protection(self):
        done = self.attempt("service", "update", "shop_api", "--label-rm", "swarm.domain.allow")
        self.assertIn("no longer checks client addresses, and is open to everybody", done.stderr.decode())

    def try_log(self):
        with subprocess.Popen(self.words("gateway", "logs", "-f", "--failed", "shop.test"), text=True,
                              stdout=subprocess.PIPE) as follower:
            try:
                self.assertTrue(any("above swarm.domain.rate-limit" in line for line in follower.stdout))
                status("shop.test/admin/late?token=secret", node=2)
                self.assertRegex(next(line for line in follower.stdout if "late" in line),
                                 rf" n2 {HUB} GET shop.test/admin/late 401 .*password is missing")
            finally:
                follower.kill()
        self.ctl("service", "scale", "shop_any=0", "--wait")
        until(lambda: status("one.any.test") == "503")
        until(lambda: "no task accepts" in self.ctl("gateway", "logs", "*.any.test"))
        for stack, sees in (("shop", True), ("other", False)):
            self.ctl("access", "grant", stack, "--role", "deployer", "--stack", stack, "--out", stack)
            lines = self.ctl("-s", "tcp://10.77.0.2", "--credentials", stack, "gateway", "logs")
            self.assertEqual(bool(lines), sees)

    def try_replacement(self):
        """A new name of a header needs a new process. The earlier one finishes what it has begun."""
        before = self.proxy_of(1)
        words = ["curl", "-sSkN", "--noproxy", "*", "--connect-to", "::10.77.0.1:", "--fail-early", "-f"]
        stream = subprocess.Popen([*words, "https://shop.test/stream"], stdout=subprocess.PIPE)
        self.assertEqual(stream.stdout.readline(), b"first\n")
        clients = [subprocess.Popen([*words, *flags, "--rate", "100/s", "-d", "row", "-o", "/dev/null",
                                     "https://shop.test/[1-99999]"])
                   for flags in (["--http2"], ["--http1.1"], ["--http1.0"])]
        for name in "abc":
            self.label("web", f"header.x-{name}=1")
            until(lambda: f"x-{name}: 1" in fetch("shop.test"))
        self.assertNotEqual(self.proxy_of(1), before)
        self.assertIn("swarm.domain.rate-limit", self.ctl("gateway", "logs", "--failed", "--tail", "1000"))
        for client in (stream, *clients):
            self.assertIsNone(client.poll(), client.args)
            client.kill()

    def try_balancer(self):
        self.ctl("gateway", "trust", HUB, "--proxy-protocol")
        until(lambda: status("10.77.0.1/.well-known/swarm/health", "--haproxy-protocol") == "200")

    def test(self):
        self.make_cluster(2)
        self.deploy_sites()
        self.assertIn("20/s", self.label("api", "rate-limit=fast", code=255))
        self.try_password()
        self.try_rewrites()
        self.try_sticky()
        self.try_addresses()
        self.try_log()
        self.try_tunnel()
        self.try_end_of_protection()
        self.try_replacement()
        self.try_balancer()


if __name__ == "__main__":
    main("haproxy")
