"""One run of one suite: its process, its output and its logs."""
import contextlib
import enum
import os
import shutil
import signal
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from suites import Suite

STOP_SIGNALS = (signal.SIGTERM, signal.SIGHUP, signal.SIGINT, signal.SIGQUIT)


@contextlib.contextmanager
def uninterrupted() -> Iterator[None]:
    """Defers an interruption until the end of the block. A signal mask would be inherited by children."""
    caught: list[int] = []
    handlers = {number: signal.signal(number, lambda got, _: caught.append(got)) for number in STOP_SIGNALS}
    try:
        yield
    finally:
        for number, handler in handlers.items():
            signal.signal(number, handler)
        if caught:
            raise KeyboardInterrupt


def processor_seconds() -> float:
    """The processor time of all children that have ended, and of those that they have waited for."""
    times = os.times()
    return times.children_user + times.children_system


class Kind(enum.Enum):
    """How a suite shares the machine."""
    ALONE = enum.auto()     # Only suites in virtual time run beside it.
    WAITS = enum.auto()     # It mostly waits, in a network namespace of its own.
    COMPUTES = enum.auto()
    VIRTUAL = enum.auto()   # It computes and has no deadlines, so it gives way to the others.


def kind_of(suite: Suite) -> Kind:
    if suite.serial:
        return Kind.ALONE
    if "waits" in suite.labels:
        return Kind.WAITS
    return Kind.VIRTUAL if suite.labels & {"simulation", "fuzz", "format", "long"} else Kind.COMPUTES


class Job:
    def __init__(self, stage: str, suite: Suite, environment: dict[str, str], folder: Path) -> None:
        self.stage, self.suite, self.folder = stage, suite, folder
        self.kind = kind_of(suite)
        self.output = folder / "output.log"
        self.report = folder / "report.xml"
        self.logs = folder / "logs"
        self.begun = self.ended = self.processor_seconds = 0.0
        self.code = 0
        # Why it has no exit code of its own, if so.
        self.error = suite.defect
        self._environment = {**suite.environment, **environment}
        self._process: subprocess.Popen[bytes] | None = None
        self._live_logs = ""

    def start(self) -> None:
        self.begun = time.monotonic()
        self.folder.mkdir(parents=True)
        self.output.touch()
        if self.error:
            return
        # Suites put hard links to their logs here, so it has to be near their temporary folders.
        self._live_logs = tempfile.mkdtemp(prefix="swarm-logs-")
        # A filter or a shard in the caller's environment would leave cases out without a trace.
        environment = {name: value for name, value in os.environ.items()
                       if name not in ("GTEST_FILTER", "GTEST_TOTAL_SHARDS", "GTEST_SHARD_INDEX")}
        for name, value in self._environment.items():
            environment[name] = value.replace("{logs}", self._live_logs)
        environment.update(GTEST_OUTPUT=f"xml:{self.report.absolute()}", SWARM_TEST_LOGS=self._live_logs)
        # With a lower priority, a long simulation beside busy suites would come near its timeout.
        through = ["nice", "-n", "2"] if self.kind is Kind.VIRTUAL else []
        try:
            # The suite runs before Popen returns. If that were interrupted, nobody would end it.
            with uninterrupted(), self.output.open("wb") as output:
                self._process = subprocess.Popen(
                    through + self.suite.command, cwd=self.suite.directory, env=environment, process_group=0,
                    stdin=subprocess.DEVNULL, stdout=output, stderr=subprocess.STDOUT)
        except OSError as error:
            self.error = f"it cannot be started: {error}"

    def is_over(self) -> bool:
        # The process is not reaped here, so that its number stays that of its group.
        if not self._process or os.waitid(os.P_PID, self._process.pid, os.WEXITED | os.WNOHANG | os.WNOWAIT):
            return True
        if time.monotonic() - self.begun > self.suite.timeout:
            self.error = f"it did not end within {self.suite.timeout:.0f} s"
        return bool(self.error)

    def finish(self) -> None:
        """Ends what is left of it, such as the nodes of a suite that crashed, and collects the logs."""
        if self._process:
            os.killpg(self._process.pid, signal.SIGKILL)
            before = processor_seconds()
            self.code = self._process.wait()
            self.processor_seconds = processor_seconds() - before
            self._process = None
        if self._live_logs:
            shutil.move(self._live_logs, self.logs)
            self._live_logs = ""
        self.ended = time.monotonic()
