"""A whole run: prepares each stage, runs its suites, shows the progress and adds up."""
import contextlib
import os
import re
import shutil
import subprocess
import time
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from fnmatch import fnmatchcase
from pathlib import Path

import stages
from jobs import Job
from results import SKIP_CODE, AllowedSkips, Result, judge, skip_reason
from schedule import Limits, run_jobs
from stages import Selection, Stage, Step
from suites import Suite, read_suites

RESULTS = Path("build/results")
PROGRESS_SECONDS = 30
SHOWN_LINES = 60
CAUSE_LINES = 8


@dataclass(frozen=True)
class Options:
    # Patterns; without any, all suites run.
    names: list[str]
    limits: Limits
    repeat: int
    load: bool
    build: bool


def say(text: str) -> None:
    print(text, flush=True)


def minutes(seconds: float) -> str:
    return "%d:%02d" % divmod(round(seconds), 60)


def show_end(output: str) -> None:
    for line in output.splitlines()[-SHOWN_LINES:]:
        say("    " + line[:400])


def cause(output: str) -> list[str]:
    """The first failed assertion, or else the last lines."""
    lines = output.splitlines()
    first = next((i for i, line in enumerate(lines) if line.endswith(": Failure")), -CAUSE_LINES)
    return ["    " + line[:200] for line in lines[first:][:CAUSE_LINES]]


@contextlib.contextmanager
def busy_loops(count: int) -> Iterator[None]:
    loop = ["setpriv", "--pdeathsig", "KILL", "sh", "-c", "while :; do :; done"]
    loops = [subprocess.Popen(loop) for _ in range(count)]
    try:
        yield
    finally:
        for process in loops:
            process.kill()
            process.wait()


def run_command(command: Sequence[str], log: Path) -> int:
    """Appends the output to the log, and now and then shows how far a build has come."""
    with log.open("ab") as output, subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=output,
                                                    stderr=subprocess.STDOUT) as process:
        try:
            while True:
                with contextlib.suppress(subprocess.TimeoutExpired):
                    return process.wait(PROGRESS_SECONDS)
                if counts := re.findall(r"^\[\d+/\d+\]", log.read_text(errors="replace"), re.MULTILINE):
                    say(f"   {counts[-1]}")
        finally:
            process.terminate()


class Run:
    def __init__(self, options: Options, allowed: AllowedSkips) -> None:
        self._options, self._allowed = options, allowed
        self._begun = time.monotonic()
        self._total = Result()
        self._times: list[tuple[str, float]] = []
        self._advice: list[str] = []
        # The exit code and the output of each step that was taken.
        self._steps: dict[str, tuple[int, str]] = {}
        self._unmatched = set(options.names)

    def fail(self, text: str) -> None:
        self._total.failed.append(text)

    def run(self, chosen: Sequence[Stage]) -> None:
        shutil.rmtree(RESULTS, ignore_errors=True)
        RESULTS.mkdir(parents=True)
        if not self._configure("dev"):
            return
        for suite in read_suites("dev"):
            if not suite.labels & stages.LABELS:
                self.fail(f"{suite.name}: it is in no stage; give it a label from tools/runner/stages.py")
        self._run_together([stage for stage in chosen if stage in stages.DEFAULT])
        for stage in chosen:
            if stage not in stages.DEFAULT:
                self._run_together([stage])
        for name in sorted(self._unmatched):
            self.fail(f"{name}: no such suite in the chosen stages; ./test --list shows them")

    def conclude(self) -> bool:
        """Prints the summary, and tells whether the run has passed."""
        if self._total == Result():
            self.fail("nothing has run")
        say("== times")
        for name, seconds in [*self._times, ("in all", time.monotonic() - self._begun)]:
            say(f"{minutes(seconds):>7} {name}")
        for line in self._total.skipped:
            say(f"SKIPPED {line}")
        for line in self._total.failed:
            say(f"FAILED {line}")
        for line in self._advice:
            say(line)
        say(str(self._total))
        return not self._total.failed

    def _take(self, step: Step) -> tuple[int, str]:
        if step.name not in self._steps:
            say(f"== {step.name}")
            begun, log, code = time.monotonic(), RESULTS / f"{step.name}.log", 0
            for command in step.commands:
                code = code or run_command(command, log)
            output = log.read_text(errors="replace")
            self._times.append((step.name, time.monotonic() - begun))
            self._steps[step.name] = code, output
            if code not in (0, SKIP_CODE):
                show_end("\n".join(re.findall(r"^FAILED: .*|.*\berror\b:.*", output, re.MULTILINE)) or output)
                self.fail(f"{step.name}: it ended with exit code {code}; see {log}")
        return self._steps[step.name]

    def _configure(self, preset: str) -> bool:
        if not self._options.build and Path(f"build/{preset}/CTestTestfile.cmake").exists():
            return True
        return self._take(stages.configure(preset))[0] == 0

    def _select(self, selection: Selection) -> list[Suite]:
        names = self._options.names
        suites = [suite for suite in read_suites(selection.preset) if suite.labels & selection.labels
                  and (not names or any(fnmatchcase(suite.name, name) for name in names))]
        self._unmatched -= {name for name in names for suite in suites if fnmatchcase(suite.name, name)}
        return suites

    def _prepare(self, stage: Stage) -> list[Job]:
        """The jobs of a stage. If there are none, it has noted why."""
        if not all(self._configure(selection.preset) for selection in stage.selections):
            self.fail(f"{stage.name}: the stage has no results")
            return []
        selected = [self._select(selection) for selection in stage.selections]
        for selection, suites in zip(stage.selections, selected):
            if not suites and not self._options.names:
                labels = " or ".join(sorted(selection.labels))
                self.fail(f"{stage.name}: the stage has no results: no suite has the label {labels}")
        if not any(selected):
            return []
        variables = {}
        for step in stage.steps:
            # Only the step itself can tell the value of its variable.
            if not self._options.build and not step.variable:
                continue
            code, output = self._take(step)
            if code == SKIP_CODE:
                for suite in (suite for suites in selected for suite in suites):
                    result = Result()
                    self._allowed.add(result, suite.name, "", skip_reason(output))
                    self._add(stage.name, suite, result)
                return []
            if code != 0:
                self.fail(f"{stage.name}: the stage has no results, because {step.name} has failed")
                return []
            if step.variable:
                variables[step.variable] = output.splitlines()[-1]
        # CTest names a suite's program only once it is built, so it is asked again.
        return [Job(stage.name, suite, selection.environment | variables,
                    RESULTS / stage.name / (suite.name if turn == 1 else f"{suite.name}.{turn}"))
                for selection in stage.selections for suite in self._select(selection)
                for turn in range(1, self._options.repeat + 1)]

    def _add(self, stage: str, suite: Suite, result: Result) -> None:
        self._total.passed += result.passed
        self._total.failed += [f"{stage}: {suite.name}: {line}" for line in result.failed]
        self._total.skipped += [f"{stage}: {suite.name}: {line}" for line in result.skipped]

    def _run_together(self, together: Sequence[Stage]) -> None:
        jobs = [job for stage in together for job in self._prepare(stage)]
        if not jobs:
            return
        names = list(dict.fromkeys(job.stage for job in jobs))
        say(f"== {', '.join(names)}")
        ended: list[Job] = []

        def on_end(job: Job) -> None:
            ended.append(job)
            self._record(job, f"[{len(ended):{len(str(len(jobs)))}}/{len(jobs)}]")

        with busy_loops(self._options.limits.cores if self._options.load else 0):
            run_jobs(jobs, self._options.limits, on_end)
        for name in names:
            own = [job for job in jobs if job.stage == name]
            self._times.append((name, max(job.ended for job in own) - min(job.begun for job in own)))

    def _record(self, job: Job, progress: str) -> None:
        result = judge(job, self._allowed)
        self._add(job.stage, job.suite, result)
        word = "FAILED" if result.failed else "ok" if result.passed else "skipped"
        say(f"{progress} {word:7} {minutes(job.ended - job.begun):>5}  {job.suite.name}")
        if not result.failed:
            shutil.rmtree(job.logs, ignore_errors=True)
            return
        output = job.output.read_text(errors="replace")
        show_end(output)
        command = ["./test", "--stage", job.stage, job.suite.name]
        command += ["--load"] * self._options.load + ["--soak"] * ("SWARM_SOAK" in os.environ)
        self._advice.append(f"Output and logs are in {job.folder}. To repeat it: {' '.join(command)}")
        # A CI service may keep nothing but the end of the run's output.
        self._advice += cause(output)
