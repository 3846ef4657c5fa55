"""The server in the tasks. It keeps connections open, and dies at once when it is told to stop."""
import base64
import hashlib
import json
import os
import signal
import sys
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

WEBSOCKET_GUID = "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"  # RFC 6455, 1.3


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def log_message(self, *arguments):
        pass

    def answer(self, **more):
        body = json.dumps({"name": os.environ["NAME"], "path": self.path, "task": os.uname()[1], **more,
                           "headers": [[name.lower(), value] for name, value in self.headers.items()]})
        self.wfile.write("HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nServer: test\r\n"
                         f"Content-Length: {len(body)}\r\n\r\n{body}".encode())

    def do_GET(self):
        if key := self.headers["Sec-WebSocket-Key"]:
            accept = base64.b64encode(hashlib.sha1((key + WEBSOCKET_GUID).encode()).digest()).decode()
            self.wfile.write("HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\n"
                             f"Connection: Upgrade\r\nSec-WebSocket-Accept: {accept}\r\n\r\n".encode())
            while data := self.rfile.read1():
                self.wfile.write(data)
        elif self.path == "/stream":
            self.wfile.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n6\r\nfirst\n\r\n")
            self.rfile.read()
        else:
            self.answer()

    def do_POST(self):
        left, digest = int(self.headers["Content-Length"]), hashlib.sha256()
        while left and (data := self.rfile.read(min(left, 1 << 20))):
            digest.update(data)
            left -= len(data)
        self.answer(digest=digest.hexdigest())


class Server(ThreadingHTTPServer):
    request_queue_size = 128

    def server_bind(self):
        # The base class would look the host's name up.
        self.socket.bind(self.server_address)

    def handle_error(self, request, client_address):
        pass


signal.signal(signal.SIGTERM, lambda *_: os._exit(0))
Server(("", int(sys.argv[1])), Handler).serve_forever()
