"""The HTTP client for all contenders. It shares the processors with them, so it does little: requests are
encoded beforehand, connections stay open, and the body of a reply is decoded only on demand."""
import json
import select
import socket
import time
from typing import Any

# The path of a unix socket, or an IP address and a port.
Address = str | tuple[str, int]


class CallFailed(Exception):
    pass


def encode(method: str, path: str, body: object = None) -> bytes:
    """A body of bytes is sent as it is, any other as JSON."""
    content = body if isinstance(body, bytes) else b"" if body is None else json.dumps(body).encode()
    kind = "x-tar" if isinstance(body, bytes) else "json"
    return (f"{method} {path} HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/{kind}\r\n"
            f"Content-Length: {len(content)}\r\n\r\n").encode() + content


class Reply:
    """Collects one reply."""

    def __init__(self) -> None:
        self.status = 0
        self._data = bytearray()
        self._parts: list[tuple[int, int]] = []
        self._chunked = False
        # Where the next chunk begins, or without chunks where the reply ends.
        self._position = 0

    def add(self, data: bytes | memoryview) -> bool:
        """Returns whether the reply is complete."""
        self._data += data
        if not self.status and not self._read_head():
            return False
        while self._chunked:
            line_end = self._data.find(b"\r\n", self._position)
            if line_end < 0:
                return False
            size = int(self._data[self._position:line_end], 16)
            self._parts.append((line_end + 2, line_end + 2 + size))
            self._position = line_end + size + 4
            self._chunked = size > 0
        return len(self._data) >= self._position

    def _read_head(self) -> bool:
        end = self._data.find(b"\r\n\r\n")
        if end < 0:
            return False
        head = self._data[:end].lower()
        self.status = int(head[9:12])
        self._chunked = b"\r\ntransfer-encoding: chunked" in head
        length = int(head.partition(b"\r\ncontent-length:")[2].partition(b"\r")[0] or 0)
        self._position = end + 4 + length
        self._parts.append((end + 4, self._position))
        return True

    def body(self) -> bytes:
        return b"".join(self._data[begin:end] for begin, end in self._parts)

    def check(self) -> None:
        if self.status >= 300:
            raise CallFailed(f"status {self.status}: {self.body().decode(errors='replace').strip()}")


class Connections:
    """Any number of calls to one server, on one thread. Each call under way has a connection of its own."""

    def __init__(self, address: Address) -> None:
        self._address = address
        self._poll = select.epoll()
        self._buffer = memoryview(bytearray(1 << 20))
        self._idle: list[socket.socket] = []
        self._busy: dict[int, tuple[socket.socket, Reply, float]] = {}

    def __enter__(self) -> "Connections":
        return self

    def __exit__(self, *_: object) -> None:
        for connection in self._idle + [call[0] for call in self._busy.values()]:
            connection.close()
        self._poll.close()

    def under_way(self) -> int:
        return len(self._busy)

    def send(self, request: bytes) -> None:
        if not self._idle:
            family = socket.AF_UNIX if isinstance(self._address, str) else socket.AF_INET
            self._idle.append(socket.socket(family))
            self._idle[0].connect(self._address)
            self._poll.register(self._idle[0], select.EPOLLIN)
        connection = self._idle.pop()
        self._busy[connection.fileno()] = (connection, Reply(), time.monotonic())
        connection.sendall(request)

    def receive(self, seconds: float | None = None) -> list[tuple[Reply, float]]:
        """Waits for data once. Returns the replies that are complete, each with the time of its request."""
        complete = []
        for descriptor, _ in self._poll.poll(seconds):
            call = self._busy.get(descriptor)
            if not call or not (size := call[0].recv_into(self._buffer)):
                raise CallFailed("the server closed a connection")
            if call[1].add(self._buffer[:size]):
                del self._busy[descriptor]
                self._idle.append(call[0])
                complete.append(call[1:])
        return complete

    def call_all(self, requests: list[bytes], clients: int) -> Reply:
        """Keeps `clients` calls under way until all have succeeded. Returns the last reply."""
        waiting = requests[::-1]
        while waiting or self._busy:
            while waiting and len(self._busy) < clients:
                self.send(waiting.pop())
            for reply, _ in self.receive():
                reply.check()
        return reply


def call(address: Address, method: str, path: str, body: object = None) -> Any:
    with Connections(address) as connections:
        text = connections.call_all([encode(method, path, body)], 1).body()
    return json.loads(text) if text else None
