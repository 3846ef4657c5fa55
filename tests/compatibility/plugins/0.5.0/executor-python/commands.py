"""Runs further commands in a task, for health checks and for `swarmctl exec`."""
import asyncio
import contextlib
import fcntl
import json
import os
import struct
import sys
import termios
from pathlib import Path
from typing import Any, Awaitable, Callable

import grpc  # type: ignore
import swarm_executor_pb2 as pb  # type: ignore

ISOLATION = Path(__file__).with_name("isolation.py")


async def ready(descriptor: int, to_write: bool = False) -> None:
    loop, event = asyncio.get_running_loop(), asyncio.Event()
    (loop.add_writer if to_write else loop.add_reader)(descriptor, event.set)
    try:
        await event.wait()
    finally:
        (loop.remove_writer if to_write else loop.remove_reader)(descriptor)


def resize(terminal: int, size: pb.TerminalSize) -> None:
    fcntl.ioctl(terminal, termios.TIOCSWINSZ, struct.pack("4H", size.rows, size.columns, 0, 0))


async def feed(descriptor: int, context: Any) -> None:
    """Passes on the requests of an Exec. A command need not read its input."""
    with contextlib.suppress(OSError):
        while context and (request := await context.read()) is not grpc.aio.EOF:
            if request.HasField("resize"):
                resize(descriptor, request.resize)
            data = request.data
            while data:
                await ready(descriptor, to_write=True)
                data = data[os.write(descriptor, data):]


async def run(folder: Path, start: pb.ExecStart, write: Callable[[pb.ExecOutput], Awaitable[None]],
              task_runs: Callable[[], bool], context: Any = None) -> int:
    """Returns the exit code. The command ends with the task, or when the call is cancelled."""
    terminal = start.HasField("terminal")
    if terminal:
        master, slave = os.openpty()
        resize(master, start.terminal)
        ours, theirs = [os.dup(master), master], [slave] * 3
    else:
        pipes = [os.pipe()[::-1], os.pipe(), os.pipe()]
        ours, theirs = [pipe[0] for pipe in pipes], [pipe[1] for pipe in pipes]
    writing = asyncio.Lock()

    async def copy(descriptor: int) -> None:
        await ready(descriptor)
        with contextlib.suppress(OSError):  # A terminal ends with EIO.
            while data := os.read(descriptor, 65536):
                async with writing:
                    await write(pb.ExecOutput(data=data, standard_error=descriptor != ours[1]))
                await ready(descriptor)

    def kill() -> None:
        with contextlib.suppress(ProcessLookupError):
            os.killpg(process.pid, 9)
        if process.returncode is None:
            process.kill()

    command = json.dumps({"args": list(start.command), "env": dict(start.environment),
                          "user": start.user, "cwd": start.working_dir})
    with contextlib.ExitStack() as at_end:
        files = [at_end.enter_context(open(descriptor, "rb", 0)) for descriptor in ours]
        try:
            process = await asyncio.create_subprocess_exec(
                sys.executable, "-IS", ISOLATION, cwd=folder, env={"COMMAND": command},
                stdin=theirs[0], stdout=theirs[1], stderr=theirs[2])
        finally:
            for descriptor in set(theirs):
                os.close(descriptor)
        for descriptor in ours:
            os.set_blocking(descriptor, False)
        feeding = asyncio.create_task(feed(ours[0], context))
        feeding.add_done_callback(lambda _: files[0].close())
        copies = [asyncio.create_task(copy(descriptor)) for descriptor in ours[1:]]
        ended = asyncio.create_task(process.wait())
        try:
            while not (await asyncio.wait([ended], timeout=0.1))[0] and task_runs():
                pass
            kill()  # What it has left in the background would keep its outputs open.
            await asyncio.gather(*copies)
            await ended
        finally:
            if not ended.done():
                kill()
            for job in [feeding, *copies]:
                job.cancel()
            await asyncio.wait([feeding, *copies])
    code = ended.result()
    return code if code >= 0 else 128 - code
