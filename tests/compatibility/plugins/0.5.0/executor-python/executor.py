#!/usr/bin/python3
"""An executor for swarmd that runs tasks as processes. swarm_executor.proto describes the calls.

Each task has a folder and a supervisor.py, which locks the folder for as long as the task runs. This
program keeps nothing in memory, so the next one can take over at any moment.

With --images, a task has its image as its root. Otherwise it sees the files of the machine."""
import asyncio
import collections
import contextlib
import fcntl
import json
import os
import shutil
import subprocess
import sys
from pathlib import Path
from typing import Any, AsyncIterator, Iterator

import commands
import grpc  # type: ignore
import swarm_executor_pb2 as pb  # type: ignore

VERSION = "1"
STATE = Path(os.environ["SWARM_EXECUTOR_STATE"])
SUPERVISOR = Path(__file__).with_name("supervisor.py")


@contextlib.contextmanager
def try_lock(folder: Path) -> Iterator[int | None]:
    """Yields a descriptor that holds the folder's lock, or None if a supervisor has it."""
    descriptor = os.open(folder, os.O_RDONLY)
    locked = None
    with contextlib.suppress(BlockingIOError):
        fcntl.flock(descriptor, fcntl.LOCK_EX | fcntl.LOCK_NB)
        locked = descriptor
    try:
        yield locked
    finally:
        os.close(descriptor)


def runs(folder: Path) -> bool:
    with contextlib.suppress(FileNotFoundError), try_lock(folder) as lock:
        return lock is None
    return False


def status(folder: Path) -> pb.TaskStatus:
    # A supervisor that has gone without writing an exit code was killed, as by a reboot.
    ended = {} if runs(folder) else {"exit_code": 255}
    return pb.TaskStatus(id=folder.name, **(ended | json.loads((folder / "status").read_text())))


async def find(task_id: str, context: grpc.aio.ServicerContext) -> Path:
    if not (STATE / task_id / "status").exists():
        await context.abort(grpc.StatusCode.NOT_FOUND, f"no task {task_id}")
    return STATE / task_id


async def find_running(task_id: str, context: grpc.aio.ServicerContext) -> Path:
    if not runs(await find(task_id, context)):
        await context.abort(grpc.StatusCode.FAILED_PRECONDITION, "the task does not run")
    return STATE / task_id


def plan_of(task: pb.Task) -> dict[str, Any]:
    """What supervisor.py and isolation.py need to know."""
    binds = [(volume.path, volume.target, volume.read_only) for volume in task.volumes]
    if task.HasField("network"):
        binds += [(task.network.resolv_conf_path, "/etc/resolv.conf", False),
                  (task.network.hosts_path, "/etc/hosts", False)]
    return {"args": [*task.command, *task.args], "cwd": task.working_dir or "/", "user": task.user,
            "env": {"PATH": os.environ.get("PATH", os.defpath), **task.environment},
            "network": task.network.namespace_path, "hostname": task.hostname,
            "root": task.root, "binds": binds}


class Executor:
    async def Describe(self, request: pb.DescribeRequest, context: Any) -> pb.Description:
        # Name the optional fields of Task that you apply. swarmd rejects tasks that need others.
        description = pb.Description(protocol=1, version=VERSION, fields=[], calls=["CheckHealth", "Exec"])
        if os.geteuid() == 0:
            description.fields.extend(["network", "hostname", "volumes", "user"])
        if "--images" in sys.argv:
            description.fields.append("root")
        return description

    async def List(self, request: pb.ListRequest, context: Any) -> pb.TaskList:
        return pb.TaskList(tasks=[status(file.parent) for file in STATE.glob("*/status")])

    async def Start(self, task: pb.Task, context: Any) -> pb.TaskStatus:
        folder = STATE / task.id
        folder.mkdir(exist_ok=True)
        with try_lock(folder) as lock:
            if lock is not None and not (folder / "status").exists():
                (folder / "task").write_text(json.dumps(plan_of(task)))
                with open(folder / "error", "w") as error:
                    subprocess.run(["setsid", "--fork", sys.executable, "-BES", SUPERVISOR], cwd=folder,
                                   pass_fds=[lock], stdin=subprocess.DEVNULL, stdout=error, stderr=error)
        while runs(folder) and not (folder / "status").exists():
            await asyncio.sleep(0.01)
        if not (folder / "status").exists():
            why = (folder / "error").read_text().strip()
            await context.abort(grpc.StatusCode.ABORTED if why else grpc.StatusCode.UNAVAILABLE, why)
        return status(folder)

    async def Wait(self, request: pb.TaskRequest, context: Any) -> pb.TaskStatus:
        while runs(await find(request.id, context)):
            await asyncio.sleep(0.1)
        return status(STATE / request.id)

    async def Signal(self, request: pb.SignalRequest, context: Any) -> pb.Empty:
        task = status(await find(request.id, context))
        if not task.HasField("exit_code"):
            with contextlib.suppress(ProcessLookupError):
                os.kill(task.pid, request.signal)
        return pb.Empty()

    async def Remove(self, request: pb.TaskRequest, context: Any) -> pb.Empty:
        while runs(STATE / request.id):
            if (STATE / request.id / "status").exists():
                await self.Signal(pb.SignalRequest(id=request.id, signal=9), context)
            await asyncio.sleep(0.01)
        shutil.rmtree(STATE / request.id, ignore_errors=True)
        return pb.Empty()

    async def Logs(self, request: pb.LogsRequest, context: Any) -> AsyncIterator[pb.LogLine]:
        folder = await find(request.id, context)
        with open(folder / "log", "rb") as log:
            if request.HasField("tail"):
                last = await asyncio.to_thread(lambda: collections.deque(log, request.tail))
                log.seek(-sum(map(len, last)), os.SEEK_CUR)
            more = True
            while more:
                more = request.follow and runs(folder)
                while (record := log.readline()).endswith(b"\n"):
                    time, is_error, text = json.loads(record)
                    if time >= request.since:
                        yield pb.LogLine(time=time, standard_error=is_error, data=text.encode("latin-1"))
                    await asyncio.sleep(0)  # The health probe must get its turn.
                log.seek(-len(record), os.SEEK_CUR)
                await asyncio.sleep(0.1 if more else 0)

    async def CheckHealth(self, request: pb.HealthRequest, context: Any) -> pb.HealthResult:
        folder, result = await find_running(request.id, context), pb.HealthResult()

        async def keep(output: pb.ExecOutput) -> None:
            result.output = (result.output + output.data)[:4096]

        start = pb.ExecStart(command=request.command)
        result.exit_code = await commands.run(folder, start, keep, lambda: runs(folder))
        return result

    async def Exec(self, requests: Any, context: Any) -> None:
        start = (await context.read()).start
        folder = await find_running(start.id, context)
        code = await commands.run(folder, start, context.write, lambda: runs(folder), context)
        await context.write(pb.ExecOutput(exit_code=code))


async def serve(executor: Executor) -> None:
    """Serves the methods that `executor` has. swarmd gets UNIMPLEMENTED for the others."""
    service = pb.DESCRIPTOR.services_by_name["Executor"]
    streams = {"Logs": grpc.unary_stream_rpc_method_handler, "Exec": grpc.stream_stream_rpc_method_handler}
    handlers = {
        method.name: streams.get(method.name, grpc.unary_unary_rpc_method_handler)(
            getattr(executor, method.name), getattr(pb, method.input_type.name).FromString,
            lambda answer: answer.SerializeToString())
        for method in service.methods if hasattr(executor, method.name)}
    server = grpc.aio.server(handlers=[grpc.method_handlers_generic_handler(service.full_name, handlers)])
    server.add_insecure_port("unix:" + os.environ["SWARM_EXECUTOR_SOCKET"])
    await server.start()
    await server.wait_for_termination()


if __name__ == "__main__":
    asyncio.run(serve(Executor()))
