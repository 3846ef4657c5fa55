"""Freezes disks for the run, and thaws them even if the run is killed. A process that waits for a frozen disk
cannot be ended, so this server is outside of the run's namespaces and process group."""
import contextlib
import fcntl
import os
import select
import socket
import subprocess
import sys

FIFREEZE, FITHAW = 0xC0045877, 0xC0045878


def start(folder):
    """The server ends with the calling process."""
    lifeline, _ = os.pipe()
    with socket.create_server(folder + "/freezer", family=socket.AF_UNIX) as listener:
        subprocess.Popen([sys.executable, __file__, str(listener.fileno())], stdin=lifeline,
                         pass_fds=[listener.fileno()], start_new_session=True)


@contextlib.contextmanager
def frozen(folder, disk):
    """Each write to the file system of the descriptor `disk` waits for the end of the block."""
    with socket.socket(socket.AF_UNIX) as connection:
        connection.connect(folder + "/freezer")
        socket.send_fds(connection, [b"."], [disk])
        if not connection.recv(1):
            raise RuntimeError("the disk was not frozen")
        yield


def serve(listener):
    while listener in select.select([listener, sys.stdin], [], [])[0]:
        with listener.accept()[0] as connection:
            disk, = socket.recv_fds(connection, 1, 1)[1]
            fcntl.ioctl(disk, FIFREEZE)
            try:
                connection.send(b".")
                select.select([connection, sys.stdin], [], [])
            finally:
                fcntl.ioctl(disk, FITHAW)
                os.close(disk)


if __name__ == "__main__":
    serve(socket.socket(fileno=int(sys.argv[1])))
