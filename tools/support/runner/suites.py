"""The suites of a build, as CTest knows them."""
import json
import subprocess
from dataclasses import dataclass

KNOWN_PROPERTIES = {"COST", "ENVIRONMENT", "LABELS", "RUN_SERIAL", "SKIP_RETURN_CODE", "TIMEOUT",
                    "WORKING_DIRECTORY"}
# CTest's, in seconds.
DEFAULT_TIMEOUT = 1500


@dataclass(frozen=True)
class Suite:
    name: str
    command: list[str]
    directory: str
    environment: dict[str, str]
    labels: frozenset[str]
    timeout: float
    serial: bool
    cost: float
    # Why it cannot be run, if so.
    defect: str

    @property
    def reports_cases(self) -> bool:
        return any(word.startswith("--gtest_") for word in self.command)


def read_suites(preset: str) -> list[Suite]:
    listing = subprocess.run(["ctest", "--test-dir", f"build/{preset}", "--show-only=json-v1"],
                             capture_output=True, text=True, check=True).stdout
    suites = []
    for test in json.loads(listing)["tests"]:
        properties = {each["name"]: each["value"] for each in test.get("properties", [])}
        defect = ""
        if "command" not in test:
            defect = "its program is missing"
        elif unknown := properties.keys() - KNOWN_PROPERTIES:
            defect = f"tools/support/runner does not know the property {', '.join(sorted(unknown))}"
        suites.append(Suite(
            name=test["name"],
            command=test.get("command", []),
            directory=properties.get("WORKING_DIRECTORY", "."),
            environment=dict(pair.split("=", 1) for pair in properties.get("ENVIRONMENT", []) if pair),
            labels=frozenset(properties.get("LABELS", [])),
            timeout=properties.get("TIMEOUT") or DEFAULT_TIMEOUT,
            serial=properties.get("RUN_SERIAL", False),
            cost=properties.get("COST", 0),
            defect=defect))
    return suites
