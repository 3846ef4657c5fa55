#!/usr/bin/env python3
"""Tests the parts of bench/against-peers that need no peer and no root."""
import contextlib
import http.server
import io
import json
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path
from xml.etree import ElementTree

ROOT = Path(__file__).resolve().parents[3]
sys.dont_write_bytecode = True
sys.path.insert(0, str(ROOT / "bench/programs/against-peers"))

import nomad  # noqa: E402
from client import CallFailed, Connections, Reply, call, encode  # noqa: E402
from options import parse, trials  # noqa: E402
from plot import BAR_WIDTH, plot  # noqa: E402
from results import Cell, Results, number  # noqa: E402
from rows import ROWS, Sizes  # noqa: E402
from table import table  # noqa: E402

SVG = "{http://www.w3.org/2000/svg}"


def cell(name, *values, failure=""):
    return Cell([{name: value} for value in values], failure)


RESULTS = Results(Sizes(tasks=1000), {"swarmd": "0.2.0", "docker": "28.5+dfsg", "nomad": "<1>"}, {
    "create": {"swarmd": cell("rate", 9000, 4000, 6000), "docker": cell("rate", 1000, 2000),
               "nomad": cell("rate", 700, failure="a | b")},
    "list": {"swarmd": cell("milliseconds", 2.5), "docker": cell("milliseconds", 50)}})


class ReportTest(unittest.TestCase):
    def test_numbers_have_three_digits(self):
        self.assertEqual([number(value) for value in (0, 2, 0.0194, 0.9996, 1.234, 12.34, 99.96, 12345.6)],
                         ["0", "2", "0.019", "1.00", "1.23", "12.3", "100", "12,346"])

    def test_the_table_has_medians_ranges_factors_and_reasons(self):
        self.assertEqual(table(RESULTS).splitlines()[:4], [
            "| work | rounds | swarmd | Docker 28.5 | Nomad <1> |",
            "|---|---|---|---|---|",
            "| create services with one task, 64 clients | 3 | 6,000 a second (4,000 to 9,000) "
            "| 1,500 a second (1,000 to 2,000), 4.0× | no result: a \\| b |",
            "| list 1,000 tasks | 1 | 2.50 ms | 50 ms, 20.0× |  |"])

    def test_bars_are_to_scale_and_a_failure_has_none(self):
        picture = ElementTree.fromstring(plot(RESULTS))
        lengths = [float(bar.get("width")) / BAR_WIDTH for bar in picture.findall(SVG + "rect")[1:]]
        self.assertEqual([round(length, 2) for length in lengths], [0.67, 0.17, 0.05, 1])
        texts = [text.text for text in picture.findall(SVG + "text")]
        self.assertEqual(texts[texts.index("Nomad <1>") + 1], "no result")

    def test_both_executors_share_a_panel(self):
        results = Results(Sizes(), {}, {
            "containers": {"swarmd": cell("seconds", 1), "docker": cell("seconds", 7)},
            "containers-docker": {"swarmd": cell("seconds", 6)}})
        texts = [text.text for text in ElementTree.fromstring(plot(results)).findall(SVG + "text")]
        self.assertEqual(texts[2:-1], ["swarmd, oci", "1", "swarmd, docker", "6", "Docker", "7"])

    def test_every_row_can_be_shown(self):
        results = Results(Sizes(), {}, {
            name: dict.fromkeys(row.contenders, Cell([{figure.name: 1 for figure in row.figures}]))
            for name, row in ROWS.items()})
        self.assertEqual(table(results).count("\n| "), sum(len(row.figures) for row in ROWS.values()))
        self.assertEqual(plot(results).count(" is better"), 14)

    def test_the_command_shows_a_stored_run(self):
        folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        command = [ROOT / "bench/against-peers", "--show", "--json", folder / "a", "--svg", folder / "b"]
        (folder / "a").write_text(RESULTS.to_json())
        self.assertEqual(subprocess.check_output(command, text=True), table(RESULTS) + "\n")
        self.assertEqual((folder / "b").read_text(), plot(RESULTS))
        (folder / "a").write_text("{}")
        refused = subprocess.run(command, capture_output=True, text=True)
        self.assertEqual(refused.returncode, 1)
        self.assertIn("does not hold the figures of a run", refused.stderr)


class OptionsTest(unittest.TestCase):
    def test_contenders_take_turns_in_the_rows_that_they_have(self):
        options = parse("--rows stop list --only nomad swarmd --rounds 2".split())
        self.assertEqual(list(trials(options)),
                         [("list", "swarmd"), ("list", "nomad"), ("stop", "swarmd")] * 2)

    def test_a_second_build_takes_part_only_if_it_is_named(self):
        self.assertEqual(list(trials(parse("--rows stop".split()))), [("stop", "swarmd")] * 3)
        self.assertEqual(list(trials(parse("--rows stop --before old".split()))),
                         [("stop", "swarmd"), ("stop", "before")] * 3)

    def test_wrong_options_are_refused(self):
        for arguments, message in {"--rounds 0": "above 0", "--tasks x": "above 0",
                                   "--only before": "need each other",
                                   "--only swarmd --before old": "need each other",
                                   "--rows list --only crun": "none of these contenders",
                                   "--svg /no/such/file": "make its folder"}.items():
            with self.subTest(arguments), contextlib.redirect_stderr(io.StringIO()) as errors:
                self.assertRaises(SystemExit, parse, arguments.split())
                self.assertIn(message, errors.getvalue())


class Echo(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        self.server.calls.append((self.client_address, json.loads(body)))
        if self.path == "/close":
            self.close_connection = True
            return
        self.wfile.write(b"HTTP/1.1 %s X\r\nContent-Length: %d\r\n\r\n%s"
                         % (self.path[1:].encode(), len(body), body))


class ClientTest(unittest.TestCase):
    def serve(self):
        server = self.enterContext(http.server.ThreadingHTTPServer(("127.0.0.1", 0), Echo))
        server.calls = []
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.shutdown)
        return server

    def test_a_reply_is_complete_with_its_last_byte(self):
        for data, body in {
                b"HTTP/1.1 201 Created\r\ncontent-LENGTH: 4\r\nA: b\r\n\r\n\r\n\r\n": b"\r\n\r\n",
                b"HTTP/1.1 204 No Content\r\n\r\n": b"",
                b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n"
                b"a\r\n12345\r\n0\r\n\r\n1\r\nx\r\n0\r\n\r\n": b"12345\r\n0\r\nx"}.items():
            for size in (1, 7, len(data)):
                with self.subTest(data=data, size=size):
                    reply = Reply()
                    complete = [reply.add(data[at:at + size]) for at in range(0, len(data), size)]
                    self.assertEqual(complete.index(True), len(complete) - 1)
                    self.assertEqual(reply.body(), body)

    def test_each_client_keeps_one_connection(self):
        server = self.serve()
        with Connections(server.server_address) as connections:
            connections.call_all([encode("POST", "/201", index) for index in range(40)], 4)
        self.assertEqual(sorted(body for _, body in server.calls), list(range(40)))
        self.assertEqual(len({client for client, _ in server.calls}), 4)

    def test_a_failed_call_is_not_counted_as_done(self):
        address = self.serve().server_address
        self.assertEqual(call(address, "POST", "/200", [1]), [1])
        self.assertRaisesRegex(CallFailed, 'status 409: "taken"', call, address, "POST", "/409", "taken")
        self.assertRaisesRegex(CallFailed, "closed", call, address, "POST", "/close", 1)


class NomadTest(unittest.TestCase):
    def test_it_asks_no_other_host(self):
        settings = nomad.configuration(Path("a"), "10.212.0.1", {"client": nomad.client("docker")})
        self.assertTrue(settings["disable_update_check"])
        self.assertEqual(settings["consul"],
                         {"auto_advertise": False, "server_auto_join": False, "client_auto_join": False})
        self.assertFalse(settings["vault"]["enabled"])
        # An empty list would allow all.
        self.assertIn("cpu", allowed := settings["client"]["options"]["fingerprint.allowlist"])
        self.assertNotRegex(allowed, "env_|consul|vault")


if __name__ == "__main__":
    unittest.main()
