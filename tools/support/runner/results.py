"""Judges what a suite has left. Only what is known to have passed counts as passed."""
import re
import signal
from dataclasses import dataclass, field
from fnmatch import fnmatchcase
from pathlib import Path
from xml.etree import ElementTree

from jobs import Job

SKIP_CODE = 77


@dataclass(frozen=True)
class Skip:
    # The case and the reason.
    text: str
    reason: str
    # Whether another machine would run it.
    of_machine: bool


@dataclass
class Result:
    """Counts cases. A suite that reports no cases counts as one."""
    passed: int = 0
    failed: list[str] = field(default_factory=list)
    skipped: list[Skip] = field(default_factory=list)

    def __str__(self) -> str:
        return f"{self.passed} passed, {len(self.failed)} failed, {len(self.skipped)} skipped"


class AllowedSkips:
    def __init__(self, file: Path, in_ci: bool) -> None:
        self._file, self._in_ci = file, in_ci
        self._cases: list[tuple[str, str]] = []
        self._reasons: list[str] = []
        for number, line in enumerate(file.read_text().splitlines(), 1):
            match line.split():
                case ["case", suite, name]:
                    self._cases.append((suite, name))
                case ["machine", *words] if words:
                    self._reasons.append(" ".join(words))
                case [first, *_] if not first.startswith("#"):
                    raise ValueError(f"{file}:{number}: expected `case SUITE CASE` or `machine REASON`")

    def add(self, result: Result, suite: str, case: str, reason: str) -> None:
        """Adds a skip to the result, as a failure unless it is allowed. Without a case it is the suite's."""
        reason = " ".join(reason.split()) or "no reason is given"
        text = f"{case}: {reason}" if case else reason
        if any(fnmatchcase(suite, suites) and fnmatchcase(case, cases) for suites, cases in self._cases):
            result.skipped.append(Skip(text, reason, of_machine=False))
        elif not any(fnmatchcase(reason, pattern) for pattern in self._reasons):
            result.failed.append(f"{text} (skipped, but {self._file} does not name it)")
        elif self._in_ci:
            result.failed.append(f"{text} (skipped, but with CI=true the machine must be able to run it)")
        else:
            result.skipped.append(Skip(text, reason, of_machine=True))


def skip_reason(output: str) -> str:
    """What a program said before it ended with SKIP_CODE."""
    reasons: list[str] = re.findall(r"^skipped: (.*)", output, re.MULTILINE)
    return reasons[-1] if reasons else ""


def add_cases(result: Result, job: Job, allowed: AllowedSkips) -> None:
    # Messages may quote any bytes.
    text = re.sub("[\ufffe\uffff]", "?", job.report.read_text(encoding="utf-8", errors="replace"))
    for case in ElementTree.fromstring(text).iter("testcase"):
        name = f"{case.get('classname')}.{case.get('name')}"
        skipped = case.find("skipped")
        if case.find("failure") is not None:
            result.failed.append(name if case.get("name") else "a failure outside of its cases")
        elif skipped is not None:
            # The first line is the place in the source.
            allowed.add(result, job.suite.name, name, skipped.get("message", "").partition("\n")[2])
        elif case.get("status") != "run":
            allowed.add(result, job.suite.name, name, "it is disabled")
        elif case.get("timestamp", "").startswith(("1969", "1970")):
            # GoogleTest calls the cases completed that it never began because their environment gave up.
            result.failed.append(f"{name}: it did not run")
        else:
            result.passed += 1


def judge(job: Job, allowed: AllowedSkips) -> Result:
    result = Result()
    if job.error:
        result.failed.append(job.error)
    elif job.code == SKIP_CODE:
        allowed.add(result, job.suite.name, "", skip_reason(job.output.read_text(errors="replace")))
    else:
        if job.suite.reports_cases and job.report.exists():
            try:
                add_cases(result, job, allowed)
            except ElementTree.ParseError as error:
                result.failed.append(f"its report cannot be read: {error}")
        if job.code < 0:
            result.failed.append(f"it ended with signal {-job.code} ({signal.strsignal(-job.code)})")
        elif job.code > 0 and not result.failed:
            result.failed.append(f"it ended with exit code {job.code}")
        elif result == Result():
            if job.suite.reports_cases:
                result.failed.append("it reported no case")
            else:
                result.passed = 1
    result.failed += [f"a sanitizer reported in {file}" for file in sorted(job.logs.glob("sanitizer.*"))]
    return result
