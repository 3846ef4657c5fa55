#!/usr/bin/python3
"""Orders at the newest pebble: with an external account binding, with late DNS, and for a wildcard."""
import base64
import socketserver
import subprocess
import threading
from pathlib import Path

import dns.message
import dns.query
import dns.rrset
import dns.tsigkeyring
import dns.update

from gateway_rig import DIRECTORY, GatewayRig, service
from namespace_cluster import HUB, main, until

KEY = base64.b64encode(b"k" * 33).decode()
HOSTS = [f"shop{number}.example.com" for number in range(50)]
LATE = "late.example.com"
records = {(f"{host}.", dns.rdatatype.A): "10.77.0.2" for host in HOSTS}


class NameServer(socketserver.BaseRequestHandler):
    """It takes signed updates, as of RFC 2136."""

    def handle(self):
        query, _ = dns.query.receive_tcp(self.request, keyring=dns.tsigkeyring.from_text({"ops": KEY}))
        response, question = dns.message.make_response(query), query.question[0]
        if isinstance(query, dns.update.UpdateMessage) and query.had_tsig:
            for change in query.update:
                records[str(change.name), change.rdtype] = None if change.deleting else str(change[0])
        elif text := records.get((str(question.name), question.rdtype)):
            response.answer.append(dns.rrset.from_text(question.name, 0, "IN", question.rdtype, text))
        dns.query.send_tcp(self.request, response)


class OrdersTest(GatewayRig):
    def serve(self, *hosts):
        self.deploy("shop", {"web": service("web", ",".join(f"{host}:8000" for host in hosts))})

    def test(self):
        self.make_cluster(2)
        socketserver.TCPServer.request_queue_size = 128
        names = socketserver.TCPServer((HUB, 53), NameServer)
        threading.Thread(target=names.serve_forever, daemon=True).start()
        tool = Path(__file__).parents[4] / "tools/fetch/newest-pebble"
        folder = subprocess.check_output([tool, "--where"], text=True)
        self.start_pebble(86400, {**dict.fromkeys(HOSTS, "10.77.0.2"), LATE: HUB},
                          [f"{folder.strip()}/pebble", "-strict", "-dnsserver", f"{HUB}:53"],
                          externalAccountBindingRequired=True, externalAccountMACKeys={"ops": KEY},
                          retryAfter={"authz": 1, "order": 1})
        enable = ["gateway", "enable", "--email=a@example.com", "--acme", DIRECTORY, "--acme-ca=pebble.pem"]
        self.assertIn("--eab-kid", self.ctl(*enable, code=255))
        Path("binding").write_text(f"{KEY}\n")
        enable += ["--eab-kid=ops", "--eab-key-file=binding"]
        self.ctl(*enable)
        self.serve(*HOSTS)
        for host in HOSTS:
            self.await_name("web", host, "acme.pem")
        self.assertEqual(self.orders(), 50)
        self.assertEqual(Path("pebble.log").read_text().count("accounts in memory"), 1)

        self.serve(LATE, "*.example.com")
        until(lambda: "DNS records" in (listed := self.listed()) and "with --dns" in listed)
        records[f"{LATE}.", dns.rdatatype.A] = "10.77.0.2"
        Path("hosts").write_text(f"10.77.0.2 {LATE}\n")
        self.await_name("web", LATE, "acme.pem")
        self.assertEqual(self.orders(), 52)

        Path("dns.env").write_text(f"AUTH_TOKEN=malformed\nDDNS_SERVER={HUB}\n")
        self.ctl(*enable, "--dns=ddns", "--dns-credentials=dns.env", "--dns-wait=0s")
        version = subprocess.check_output(["lexicon", "--version"], text=True).strip()
        until(lambda: f"The leader has {version}. If the provider needs a newer version" in self.listed())

        Path("dns.env").write_text(f"AUTH_TOKEN=hmac-sha256:ops:{KEY}\r\nDDNS_SERVER={HUB}\r\n")
        self.ctl(*enable, "--dns=ddns", "--dns-credentials=dns.env", "--dns-wait=0s")
        self.await_name("web", "any.example.com", "acme.pem")
        for text in (self.ctl("gateway", "ls", "--format", "json"), Path("n1.log").read_text()):
            self.assertNotIn(KEY, text)


if __name__ == "__main__":
    main("haproxy", "lexicon")
