"""Python's library, and the stock client in a terminal, against the container in the first argument."""
import fcntl
import io
import os
import pty
import signal
import socket
import struct
import subprocess
import sys
import tarfile
import termios

import docker

client = docker.from_env(version="auto")
container = client.containers.get(sys.argv[1])
assert container.status == "running", container.attrs
assert container in client.containers.list(filters={"label": "com.docker.swarm.task.id", "node": "n2"})
assert next(container.logs(stderr=False, stream=True, follow=True)) == b"started\n"
assert container.exec_run(["sh", "-c", "exit 7"]).exit_code == 7
sample = next(container.stats(decode=True))
assert sample["memory_stats"]["usage"] > 0 and sample["pids_stats"]["current"] > 0, sample
assert sample["cpu_stats"]["system_cpu_usage"] > sample["precpu_stats"]["system_cpu_usage"], sample

chunks, stat = container.get_archive("/bin/busybox")
with tarfile.open(fileobj=io.BytesIO(b"".join(chunks))) as archive:
    assert archive.getmember("busybox").size == stat["size"] == os.path.getsize("/bin/busybox")

# The command still answers after the end of its input.
exec_id = client.api.exec_create(container.id, ["busybox", "wc", "-c"], stdin=True)["Id"]
connection = client.api.exec_start(exec_id, socket=True)._sock
assert client.api.exec_inspect(exec_id)["Running"]
connection.sendall(b"12345")
connection.shutdown(socket.SHUT_WR)
assert connection.makefile("rb").read() == b"\1\0\0\0\0\0\0\x025\n"
assert client.api.exec_inspect(exec_id)["ExitCode"] == 0


def resize(rows, columns):
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("HHHH", rows, columns, 0, 0))


def await_size(size):
    """Each line of input makes the command print the size of its terminal."""
    seen = b""
    while size not in seen:
        os.write(terminal, b"\r")
        seen += os.read(terminal, 4096)


terminal, side = pty.openpty()
resize(31, 97)
script = 'while read line && [ -z "$line" ]; do busybox stty size; done; exit 5'
shell = subprocess.Popen(["docker", "exec", "-it", container.id, "sh", "-c", script],
                         stdin=side, stdout=side, stderr=side)
os.close(side)
await_size(b"31 97")
resize(42, 120)
shell.send_signal(signal.SIGWINCH)
await_size(b"42 120")
os.write(terminal, b"end\r")
try:
    while os.read(terminal, 4096):
        pass
except OSError as error:  # A terminal ends like this.
    assert error.errno == 5, error
assert shell.wait() == 5
