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
import summary
from jobs import Job, processor_seconds
from results import SKIP_CODE, AllowedSkips, Result, judge, skip_reason
from schedule import Limits, run_jobs
from stages import Selection, Stage, Step
from steps import StepResult, Steps
from suites import Suite, read_suites

RESULTS = Path("build/results")
SKIPS = RESULTS / "skipped.txt"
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
    """The first failed assertion of GoogleTest or Python, or else the last lines."""
    lines = output.splitlines()
    first = next((i for i, line in enumerate(lines) if line.endswith(": Failure")), -CAUSE_LINES)
    if first < 0 and (trace := re.search(r"^Traceback .*\n((?: .*\n)+)", output, re.MULTILINE)):
        frames = re.findall(r'(?m)^  File ".*?([^/]*)", line (\d+)', trace[1])
        lines, first = [" > ".join(map(":".join, frames[-4:])), *output[trace.end():].splitlines()], 0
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


class Run:
    def __init__(self, options: Options, allowed: AllowedSkips) -> None:
        self._options, self._allowed = options, allowed
        self._begun = time.monotonic()
        self._total = Result()
        self._times: list[tuple[str, float]] = []
        self._advice: list[str] = []
        self._steps = Steps(RESULTS, self._record_step)
        self._unmatched = set(options.names)

    def fail(self, text: str) -> None:
        self._total.failed.append(text)

    def run(self, chosen: Sequence[Stage]) -> None:
        shutil.rmtree(RESULTS, ignore_errors=True)
        RESULTS.mkdir(parents=True)
        try:
            self._run_stages(chosen)
        finally:
            self._steps.stop()

    def _run_stages(self, chosen: Sequence[Stage]) -> None:
        if not self._configure("dev"):
            return
        for suite in read_suites("dev"):
            if not suite.labels & stages.LABELS:
                self.fail(f"{suite.name}: it is in no stage; "
                          "give it a label from tools/support/runner/stages.py")
        self._run_together([stage for stage in chosen if stage in stages.SIDE_BY_SIDE])
        for stage in chosen:
            if stage not in stages.SIDE_BY_SIDE:
                self._run_together([stage])
        for name in sorted(self._unmatched):
            self.fail(f"{name}: no such suite in the chosen stages; ./test --list shows them")

    def conclude(self, chosen: Sequence[Stage]) -> bool:
        """Prints the summary, and tells whether the run has passed."""
        if self._total == Result():
            self.fail("nothing has run")
        say("== times")
        totals = [("in all", time.monotonic() - self._begun), ("of processor time", processor_seconds())]
        for name, seconds in self._times + totals:
            say(f"{minutes(seconds):>7} {name}")
        for line in summary.skipped(self._total.skipped, SKIPS):
            say(line)
        for line in [] if self._options.names else summary.left_out(chosen):
            say(line)
        for line in self._total.failed:
            say(f"FAILED {line}")
        for line in self._advice:
            say(line)
        say(str(self._total))
        return not self._total.failed

    def _record_step(self, step: Step, result: StepResult) -> None:
        self._times.append((step.name, result.seconds))
        if result.code not in (0, SKIP_CODE):
            errors = re.findall(r"^FAILED: .*|.*\berror\b:.*", result.output, re.MULTILINE)
            show_end("\n".join(errors) or result.output)
            self.fail(f"{step.name}: it ended with exit code {result.code}; see {result.log}")

    def _configure(self, preset: str) -> bool:
        if not self._options.build and Path(f"build/{preset}/CTestTestfile.cmake").exists():
            return True
        step = stages.configure(preset)
        self._steps.take([step])
        return self._steps.results[step].code == 0

    def _select(self, selection: Selection) -> list[Suite]:
        names = self._options.names
        suites = [suite for suite in read_suites(selection.preset) if suite.labels & selection.labels
                  and (not names or any(fnmatchcase(suite.name, name) for name in names))]
        self._unmatched -= {name for name in names for suite in suites if fnmatchcase(suite.name, name)}
        return suites

    def _has_suites(self, stage: Stage) -> bool:
        """If it has none although it should, this notes why."""
        if not all(self._configure(selection.preset) for selection in stage.selections):
            self.fail(f"{stage.name}: the stage has no results")
            return False
        selected = [self._select(selection) for selection in stage.selections]
        for selection, suites in zip(stage.selections, selected):
            if not suites and not self._options.names:
                labels = " or ".join(sorted(selection.labels))
                self.fail(f"{stage.name}: the stage has no results: no suite has the label {labels}")
        return any(selected)

    def _steps_of(self, stage: Stage) -> list[Step]:
        setup = [] if stage in stages.SHORT else [stages.SETUP]
        # Only the step itself can tell the value of its variable.
        return setup + [step for step in stage.steps if self._options.build or step.variable]

    def _jobs_of(self, stage: Stage) -> list[Job]:
        """The jobs of a stage whose steps were taken. If there are none, this notes why."""
        variables = {}
        for step in self._steps_of(stage):
            code, output = self._steps.results[step].code, self._steps.results[step].output
            if code == SKIP_CODE:
                for suite in (suite for selection in stage.selections for suite in self._select(selection)):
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
        self._total.skipped += result.skipped
        with SKIPS.open("a", encoding="utf-8") as listing:
            listing.writelines(f"{stage}: {suite.name}: {skip.text}\n" for skip in result.skipped)

    def _run_together(self, together: Sequence[Stage]) -> None:
        """The suites of each stage begin as soon as its steps have ended."""
        waiting = [stage for stage in together if self._has_suites(stage)]
        total = self._options.repeat * sum(
            len(self._select(selection)) for stage in waiting for selection in stage.selections)
        # Beside busy loops, a step at idle priority would never end.
        for stage in waiting if self._options.load else waiting[:1]:
            self._steps.take(self._steps_of(stage))
        jobs: list[Job] = []

        def arrivals() -> Iterator[list[Job]]:
            ready: list[Job] = []
            for stage in waiting:
                while not self._steps.advance(self._steps_of(stage), idle=True):
                    yield ready
                    ready = []
                if own := self._jobs_of(stage):
                    say(f"== {stage.name}")
                    ready += own
            yield ready

        def on_end(job: Job) -> None:
            jobs.append(job)
            self._record(job, f"[{len(jobs):{len(str(total))}}/{total}]")

        with busy_loops(self._options.limits.cores if self._options.load else 0):
            run_jobs(arrivals(), self._options.limits, on_end)
        for name in dict.fromkeys(job.stage for job in jobs):
            own = [job for job in jobs if job.stage == name]
            self._times.append((name, max(job.ended for job in own) - min(job.begun for job in own)))

    def _record(self, job: Job, progress: str) -> None:
        result = judge(job, self._allowed)
        self._add(job.stage, job.suite, result)
        word = "FAILED" if result.failed else "ok" if result.passed else "skipped"
        times = f"{minutes(job.ended - job.begun):>5} (processor {minutes(job.processor_seconds)})"
        say(f"{progress} {word:7} {times}  {job.suite.name}")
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
