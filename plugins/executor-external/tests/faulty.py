"""The Python template with a fault. Arguments: the template's folder, and a file that names the fault.

The file is read at each use, so a test can change or end the fault while the program runs."""
import asyncio
import contextlib
import os
import random
import signal
import socket
import sys
import threading
from pathlib import Path

sys.dont_write_bytecode = True
sys.path.insert(0, sys.argv[1])
import executor  # noqa: E402
from executor import grpc, pb  # noqa: E402

FAULT = Path(sys.argv[2])


def has(fault):
    return FAULT.exists() and FAULT.read_text() == fault


class Unreadable:
    def SerializeToString(self):
        return b"\xff" * 20


class Faulty(executor.Executor):
    async def Describe(self, request, context):
        description = await super().Describe(request, context)
        description.protocol, description.version = 2 if has("version 2") else 1, "faulty"
        if FAULT.exists() and FAULT.read_text().startswith("ignores "):
            description.fields.extend(FAULT.read_text().split()[1:])
        return description

    async def List(self, request, context):
        tasks = await super().List(request, context)
        if has("huge list"):
            tasks.tasks.add(id="x" * 5_000_000)
        if has("strange tasks"):
            tasks.tasks.extend([pb.TaskStatus(id="stranger", pid=-1), pb.TaskStatus(id="\n" * 200)])
        return tasks

    async def Prepare(self, task, context):
        if has("crash at Prepare"):
            os._exit(9)
        return pb.Empty()

    async def Start(self, task, context):
        if has("crash at Start"):
            os._exit(9)
        if FAULT.exists() and FAULT.read_text().startswith("ignores "):
            for field in FAULT.read_text().split()[1:]:
                task.ClearField(field)
        while has("slow start"):
            await asyncio.sleep(0.02)
        status = await super().Start(task, context)
        if has("crash after start"):
            FAULT.write_text("")
            os._exit(9)
        return status

    async def Wait(self, request, context):
        if has("unreadable"):
            FAULT.write_text("huge error")
            return Unreadable()
        if has("huge error"):
            FAULT.write_text("early")
            await context.abort(grpc.StatusCode.INTERNAL, "x" * 100_000)
        if has("early"):
            FAULT.write_text("")
            return pb.TaskStatus(id="another", pid=1)
        if has("forgetful"):
            await context.abort(grpc.StatusCode.NOT_FOUND, "")
        status = await super().Wait(request, context)
        if has("wrong exit code"):
            status.exit_code = 0
        if has("misses a reboot") and status.exit_code == 255:
            status.ClearField("exit_code")
        return status

    async def Signal(self, request, context):
        if has("signals the group"):
            with contextlib.suppress(ProcessLookupError):
                os.killpg(executor.status(await executor.find(request.id, context)).pid, request.signal)
            return pb.Empty()
        return await super().Signal(request, context)

    async def CheckHealth(self, request, context):
        if has("crash at CheckHealth"):
            FAULT.write_text("")
            os._exit(9)
        return pb.HealthResult() if has("always healthy") else await super().CheckHealth(request, context)

    async def Logs(self, request, context):
        while has("endless logs"):
            yield pb.LogLine(time=random.randrange(1, 1000), data=b"x" * 100_000)
        if has("no tail"):
            request.ClearField("tail")
        async for line in super().Logs(request, context):
            yield line

    async def Usage(self, request, context):
        await executor.find(request.id, context)
        return pb.TaskUsage(cpu_nanos=1, memory_bytes=2, processes=3)


def serve_garbage():
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(os.environ["SWARM_EXECUTOR_SOCKET"])
        listener.listen()
        while True:
            with listener.accept()[0] as connection:
                connection.sendall(random.Random(1).randbytes(1000))


def write_endlessly():
    while True:
        os.write(1, b"\xff\x1b[2J" * 1000 + b"\nline\n" * 1000)


if has("exit"):
    sys.exit("the database is away")
if has("garbage"):
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    serve_garbage()
if has("endless output"):
    threading.Thread(target=write_endlessly, daemon=True).start()
asyncio.run(executor.serve(Faulty()))
