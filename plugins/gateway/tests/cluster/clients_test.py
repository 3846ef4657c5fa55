#!/usr/bin/python3
"""Real clients: Chromium behind a CDN, and Socket.IO and gRPC during a rolling update."""
import os
import queue
import re
import subprocess
from pathlib import Path

import grpc
import socketio

from gateway_rig import GatewayRig, curl, make_certificate, service
from namespace_cluster import HUB, main, shell, until

CDN, VISITOR = "10.77.0.200", "10.77.0.2"


def chat(name, domain, replicas, rules):
    program = Path(__file__).with_name("chat_application.py")
    return {**service(name, domain, replicas, rules), "command": ["/usr/bin/python3", "/chat.py"],
            "volumes": ["/usr:/usr:ro", f"{program}:/chat.py:ro"], "stop_grace_period": "2m"}


class BrowserTest(GatewayRig):
    def start_cdn(self):
        """It ends TLS, and speaks plain HTTP to node 1."""
        make_certificate("cdn", "DNS:shop.test")
        Path("cdn.cfg").write_text(f"""listen cdn
            mode http
            bind {CDN}:443 ssl crt both.pem alpn h2,http/1.1
            option forwardfor
            http-request set-header X-Forwarded-Proto https
            server node 10.77.0.1:80 source {CDN}\n""")
        shell(f"ip addr add {CDN}/24 dev hub; cat cdn.pem cdn.key > both.pem; haproxy -q -D -f cdn.cfg")

    def test(self):
        self.make_cluster(2)
        self.ctl("gateway", "trust", CDN)
        Path("users").write_text("staff:word")
        web = chat("web", "shop.test:8000", 1, {"password": "users", "compress": "true"})
        self.deploy("shop", {"web": {**web, "secrets": ["users"]}}, ["users"])
        self.start_cdn()
        forged = ["-k", "-u", "staff:word", "-HX-Forwarded-For: 192.0.2.1", "-HX-Forwarded-Proto: https"]
        until(lambda: curl(1, "shop.test", *forged, "https://shop.test/me").stdout == f"None@{HUB}")
        self.assertEqual(curl(1, "shop.test", *forged, "-w", "%{http_code}", "shop.test/me").stdout, "308")
        self.assertEqual(curl(200, "shop.test", *forged, "--interface", HUB, "https://shop.test/me").stdout,
                         f"None@{HUB}")

        self.start(2, "browser", "chromium", "--headless", "--no-sandbox", "--disable-gpu",

                   "--ignore-certificate-errors", "--enable-logging=stderr", "--remote-debugging-port=0",
                   f"--host-resolver-rules=MAP shop.test {CDN}, MAP * ~NOTFOUND", "--no-proxy-server",
                   f"--user-data-dir={self.home}/profile", "https://staff:word@shop.test/")
        seen = until(lambda: re.search('"seen (.*?)"', Path("browser.log").read_text()))
        self.assertEqual(seen[1], f"ann@{VISITOR} 20000000 hello")


class SessionsTest(GatewayRig):
    def session(self, number):
        """Each is another visitor's. It begins with polling, whose requests must all reach one task."""
        client = socketio.Client()
        client.connect("https://chat.test", {"X-Forwarded-For": f"192.0.2.{number}"}, wait_timeout=60,
                       transports=["polling"] if number % 2 else None)
        self.addCleanup(client.eio.disconnect, abort=True)
        self.assertEqual(client.transport(), "polling" if number % 2 else "websocket")
        return client

    @staticmethod
    def name_of(session):
        try:
            return session.call("who", timeout=5)[0]
        except socketio.exceptions.SocketIOError:
            return None

    def test(self):
        self.make_cluster(3)
        shell("echo 10.77.0.3 chat.test calls.test > hosts; mount --bind hosts /etc/hosts")
        self.ctl("gateway", "trust", HUB)
        self.deploy("chat", {"web": chat("one", "chat.test:8000", 3, {"sticky": "true"}),
                             "calls": chat("one", "calls.test:9000", 2, {"grpc": "true"})})
        self.save_local_root()
        os.environ.update(no_proxy="chat.test,calls.test", REQUESTS_CA_BUNDLE="local.pem",
                          WEBSOCKET_CLIENT_CA_BUNDLE="local.pem")
        until(lambda: len({curl(3, "chat.test", "-k", f"-HX-Forwarded-For: 192.0.2.{n}", "-o", "/dev/null",
                                "-w", "%header{set-cookie}", "https://chat.test").stdout
                           for n in range(20)} - {""}) == 3)
        sessions = [self.session(number) for number in range(20)]
        self.assertEqual(len({session.call("who")[1] for session in sessions}), 3)
        self.ctl("service", "update", "chat_web", "--env", "NAME=two", "--wait")
        # If a POST fails, this client gives up polling without connecting again.
        sessions[1::2] = [self.session(number) for number in range(1, 20, 2)]
        for session in sessions:
            until(lambda: self.name_of(session) == "two")
        self.try_stream()

    def try_stream(self):
        roots = grpc.ssl_channel_credentials(Path("local.pem").read_bytes())
        channel = grpc.secure_channel("calls.test", roots)
        echo, requests = channel.stream_stream("/Chat/Echo"), queue.Queue()
        stream = echo(iter(requests.get, None))

        def new_call():
            requests.put(b"still ")
            self.assertEqual(next(stream), b"still one")
            return list(echo(iter([b""]), timeout=60))
        new_call()
        update = subprocess.Popen(self.words("service", "update", "chat_calls", "--env", "NAME=two", "--wait",
                                             "--update-order=start-first", "--update-parallelism=2"))
        until(lambda: all(new_call() == [b"two"] for _ in range(500)))
        requests.put(None)
        self.assertEqual((list(stream), stream.code(), update.wait(120)), ([], grpc.StatusCode.OK, 0))


if __name__ == "__main__":
    main("haproxy", "chromium")
