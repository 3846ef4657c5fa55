"""Takes the steps of a run, each one once and one at a time, without blocking the suites that run."""
import os
import re
import signal
import subprocess
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path

from jobs import uninterrupted
from schedule import POLL_SECONDS
from stages import Step

PROGRESS_SECONDS = 30


@dataclass(frozen=True)
class StepResult:
    code: int
    output: str
    log: Path
    seconds: float


class RunningStep:
    def __init__(self, step: Step, log: Path, idle: bool) -> None:
        self._name, self._log = step.name, log
        self._commands = [("chrt", "--idle", "0") * idle + command for command in step.commands]
        self._begun = self._shown = time.monotonic()
        self._process: subprocess.Popen[bytes] | None = None
        print(f"== {step.name}", flush=True)

    def poll(self) -> StepResult | None:
        code = self._process.poll() if self._process else 0
        if code is None:
            self._show_progress()
        elif code == 0 and self._commands:
            with uninterrupted(), self._log.open("ab") as output:
                self._process = subprocess.Popen(self._commands.pop(0), stdin=subprocess.DEVNULL,
                                                 stdout=output, stderr=subprocess.STDOUT, process_group=0)
        else:
            return StepResult(code, self._output(), self._log, time.monotonic() - self._begun)
        return None

    def stop(self) -> None:
        # CMake does not pass the signal on to ninja.
        if self._process and self._process.poll() is None:
            os.killpg(self._process.pid, signal.SIGTERM)
            self._process.wait()

    def _output(self) -> str:
        return self._log.read_text(errors="replace")

    def _show_progress(self) -> None:
        if time.monotonic() - self._shown >= PROGRESS_SECONDS:
            self._shown = time.monotonic()
            if counts := re.findall(r"^\[\d+/\d+\]", self._output(), re.MULTILINE):
                print(f"   {self._name} {counts[-1]}", flush=True)


class Steps:
    def __init__(self, folder: Path, on_end: Callable[[Step, StepResult], None]) -> None:
        self.results: dict[Step, StepResult] = {}
        self._folder, self._on_end = folder, on_end
        self._running: RunningStep | None = None

    def advance(self, steps: Sequence[Step], idle: bool) -> bool:
        """True once all steps have ended, or one has not passed. Until then, call it with the same steps.
        An `idle` step gets only the processor time that nothing else wants."""
        for step in steps:
            if step not in self.results:
                self._running = self._running or RunningStep(step, self._folder / f"{step.name}.log", idle)
                if not (result := self._running.poll()):
                    return False
                self.results[step], self._running = result, None
                self._on_end(step, result)
            if self.results[step].code != 0:
                break
        return True

    def take(self, steps: Sequence[Step]) -> None:
        while not self.advance(steps, idle=False):
            time.sleep(POLL_SECONDS)

    def stop(self) -> None:
        if self._running:
            self._running.stop()
