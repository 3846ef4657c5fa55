#!/usr/bin/env python3
"""An admission server. Run `server.py HOST PORT`, then `swarmctl admission add rules http://HOST:PORT`."""
import json
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any


def review(request: dict[str, Any]) -> dict[str, Any]:
    service, current = request["service"], request["current"]
    # A service from before the rule must still be scaled and stopped.
    new_image = current is None or current["image"] != service["image"]
    if new_image and service["image"]["tag"] == "latest":
        return {"allowed": False, "reason": "the tag latest is not allowed; name a version"}
    warnings = [] if "team" in service["labels"] else ["it has no label team"]
    return {"allowed": True, "warnings": warnings}


class Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        answer = json.dumps(review(request)).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(answer)))
        self.end_headers()
        self.wfile.write(answer)


if __name__ == "__main__":
    ThreadingHTTPServer.request_queue_size = 16  # as many as the leader asks at once
    ThreadingHTTPServer((sys.argv[1], int(sys.argv[2])), Handler).serve_forever()
