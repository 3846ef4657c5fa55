#!/usr/bin/env python3
"""Runs the real runner, CMake and CTest on small projects. $PLANTED_SUITE names the program that is built
from planted_suite.cpp."""
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

SOURCE = Path(__file__).resolve().parents[3]
RUNNER = SOURCE / "tools/support/runner"
NAMES = ("dev", "release", "memory")
PRESETS = {"version": 3,
           "configurePresets": [{"name": name, "generator": "Ninja", "binaryDir": "build/" + name}
                                for name in NAMES],
           "buildPresets": [{"name": name, "configurePreset": name} for name in NAMES]}


class RunnerTest(unittest.TestCase):
    def setUp(self):
        self.root = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.write("CMakePresets.json", json.dumps(PRESETS))
        self.write("CMakeLists.txt",
                   "cmake_minimum_required(VERSION 4.4)\nproject(p NONE)\nenable_testing()\n"
                   "foreach(target node_programs program_suites unit_suites memory_suites)\n"
                   "add_custom_target(${target} ALL)\nendforeach()\n")
        self.program("tools/setup", 'echo "$@" >> installed')
        self.write("tests/allowed-skips", "# A comment.\n\nmachine *needs root*\n")
        self.environment = dict(os.environ, CI="", SWARM_SOAK="", XDG_CACHE_HOME=str(self.root / "cache"))
        del self.environment["SWARM_SOAK"]
        # Three passing suites for the short run, and three that it leaves out.
        self.script("smoke_test", "true", "smoke")
        self.suite("unit_test", "Passes")
        self.script("simulation_test", "true", "simulation")
        self.script("format_test", "true", "format")
        self.script("long_test", "true", "long")
        self.suite("program_test", "Passes", "integration")

    def write(self, name, text):
        (self.root / name).parent.mkdir(parents=True, exist_ok=True)
        with open(self.root / name, "a") as file:
            file.write(text)

    def register(self, name, command, labels, properties):
        self.write("CMakeLists.txt", f"add_test(NAME {name} COMMAND {command})\n")
        self.write("CMakeLists.txt",
                   f'set_tests_properties({name} PROPERTIES LABELS "{labels}" {properties})\n')

    def suite(self, name, cases, labels="unit", properties="", through=""):
        (self.root / name).symlink_to(os.environ["PLANTED_SUITE"])
        cases = ":".join("Planted." + case for case in cases.split())
        self.register(name, f"{through} {self.root / name} --gtest_filter={cases}", labels, properties)

    def program(self, name, text):
        self.write(name, f"#!/bin/sh\ncd {self.root}\n{text}\n")
        (self.root / name).chmod(0o755)

    def script(self, name, text, labels="unit", properties=""):
        self.program(name, text)
        self.register(name, self.root / name, labels, properties)

    def start(self, *arguments):
        return subprocess.Popen([sys.executable, "-B", RUNNER, *arguments], cwd=self.root,
                                env=self.environment, text=True, errors="replace", stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT)

    def check(self, runner, total, *texts):
        """The exit code has to agree with the total."""
        output = runner.communicate()[0]
        self.assertEqual(output.splitlines()[-1], "%d passed, %d failed, %d skipped" % total, output)
        self.assertEqual(runner.returncode, 1 if total[1] else 0, output)
        for text in texts:
            self.assertIn(text, output)
        return output

    def expect(self, total, *texts, arguments=""):
        return self.check(self.start(*arguments.split()), total, *texts)

    def skips(self):
        return sorted((self.root / "build/results/skipped.txt").read_text().splitlines())

    def test_a_good_run_shows_progress_and_times(self):
        output = self.expect((3, 0, 0), "[3/3] ok")
        for name in ("build-unit", "smoke", "unit", "in all"):
            self.assertRegex(output, rf"\n +\d+:\d\d {name}\n")
        self.assertFalse((self.root / "build/results/unit/unit_test/logs").exists())

    def test_the_short_run_prepares_no_other_stage_and_names_them(self):
        self.write("CMakeLists.txt", "add_custom_target(broken COMMAND false)\n"
                                     "add_dependencies(program_suites broken)\n")
        self.expect((3, 0, 0), "./test --ci    runs programs, format, long, memory, quickstart, lint\n",
                    "./test --full  runs asan, tsan, ")
        self.assertNotIn("left out", self.expect((1, 0, 0), arguments="unit_test"))
        self.assertFalse((self.root / "installed").exists())

    def test_ci_runs_the_short_run_and_six_more_stages(self):
        self.script("first_command", "true", "quickstart")
        self.script("checked", "true", "memory")
        self.script("linter", "true", "lint")
        self.script("slow", "false", "faults")
        self.assertNotIn("./test --ci", self.expect((9, 0, 0), "./test --full", arguments="--ci"))
        self.assertEqual((self.root / "installed").read_text(), "--tests\n")

    def test_a_named_suite_need_not_be_in_the_short_run(self):
        self.expect((2, 0, 0), arguments="program_test format_test")

    def test_the_last_screen_stays_short_however_much_is_skipped(self):
        for number in range(30):
            self.script(f"skips{number}", f"echo skipped: part {number // 2} needs root; exit 77")
        output = self.expect((3, 0, 30), " 2 part ", " 18 this machine lacks something else\n")
        self.assertLess(len(output.partition("== times")[2].splitlines()), 24)
        self.assertEqual(len(self.skips()), 30)

    def test_a_deleted_program_fails(self):
        self.suite("plain", "Passes")
        self.suite("wrapped", "Passes", through="env")
        self.expect((5, 0, 0))
        (self.root / "plain").unlink()
        (self.root / "wrapped").unlink()
        self.expect((3, 2, 0), "FAILED unit: plain: its program is missing",
                    "FAILED unit: wrapped: it ended with exit code 127")

    def test_a_failure_keeps_the_logs_and_says_how_to_repeat_it(self):
        self.suite("bad", "Passes Fails", "integration")
        output = self.expect(
            (2, 1, 0), "FAILED programs: bad: Planted.Fails",
            "are in build/results/programs/bad. To repeat it: ./test --stage programs bad\n",
            arguments="--stage programs")
        self.assertIn("bytes that are no text", output.partition("To repeat it")[2])
        self.assertEqual((self.root / "build/results/programs/bad/logs/node.log").read_text(), "last words\n")
        self.expect((1, 1, 0), arguments="--stage programs bad")

    def test_the_last_screen_has_a_python_error_and_not_the_logs_after_it(self):
        self.write("fails.py", "def set_up():\n    assert False, 'no leader'\nset_up()\n")
        self.script("bad", f"python3 {self.root}/fails.py; seq 50; exit 1", "unit")
        last = self.expect((0, 1, 0), arguments="bad").partition("To repeat it")[2]
        self.assertIn("fails.py:3 > fails.py:2\n    AssertionError: no leader", last)

    def test_suites_that_end_badly_fail(self):
        self.suite("crashes", "Crashes")
        self.suite("exits", "Exits")
        self.suite("hangs", "Hangs", properties="TIMEOUT 1")
        self.suite("empty", "NoSuchCase")
        self.suite("gives_up", "Passes", properties="ENVIRONMENT PLANTED_GIVE_UP=1")
        self.suite("reports", "HasASanitizersReport")
        self.suite("inverted", "Passes", properties="WILL_FAIL ON")
        self.script("script", "exit 3")
        self.script("afterwards", '"$PLANTED_SUITE" --gtest_filter=Planted.Passes; exit 4')
        self.expect((4, 9, 0), "crashes: it ended with signal 9", "exits: it reported no case",
                    "hangs: it did not end within 1 s", "empty: it reported no case",
                    "gives_up: Planted.Passes: it did not run", "reports: a sanitizer reported in",
                    "does not know the property WILL_FAIL", "script: it ended with exit code 3",
                    "afterwards: it ended with exit code 4")
        self.assertTrue((self.root / "build/results/unit/crashes/logs/node.log").exists())

    def test_only_listed_skips_pass(self):
        self.suite("listed", "Skips")
        self.suite("other", "Skips DISABLED_IsDisabled")
        self.script("script", "echo skipped: no mood; exit 77")
        self.write("tests/allowed-skips", "case listed Planted.Sk*\n")
        self.environment["CI"] = "true"
        self.expect((3, 3, 1), " 1 they do not apply",
                    "FAILED unit: other: Planted.Skips: not today (skipped, but tests/allowed-skips",
                    "FAILED unit: other: Planted.DISABLED_IsDisabled", "FAILED unit: script: no mood")
        self.assertEqual(self.skips(), ["unit: listed: Planted.Skips: not today"])

    def test_a_missing_right_skips_but_not_in_ci(self):
        self.suite("mounts", "Passes LacksARight")
        self.script("script", "echo skipped: this needs root; exit 77")
        self.expect((4, 0, 2), " 1 mounting needs root\n", " 1 this needs root\n")
        self.assertEqual(self.skips(), ["unit: mounts: Planted.LacksARight: mounting needs root",
                                        "unit: script: this needs root"])
        self.environment["CI"] = "true"
        self.expect((4, 2, 0), "with CI=true")

    def test_a_wrong_line_in_the_list_fails(self):
        self.write("tests/allowed-skips", "case everything\n")
        self.expect((0, 1, 0), "tests/allowed-skips:4: expected")

    def test_a_stage_without_results_fails(self):
        self.expect((2, 1, 0), "FAILED packages: the stage has no results",
                    arguments="--stage unit --stage packages")

    def test_a_suite_in_no_stage_fails(self):
        self.suite("lost", "Passes", "waits")
        self.expect((3, 1, 0), "FAILED lost: it is in no stage")

    def test_a_broken_build_fails_and_runs_no_old_program(self):
        self.build_with("false")
        self.expect((1, 2, 0), "FAILED build-unit", "FAILED unit: the stage has no results")
        self.write("CMakeLists.txt", "add_dependencies(node_programs compiled)\n")
        self.expect((0, 3, 0), "FAILED build-node", "FAILED unit: the stage has no results",
                    "FAILED smoke: the stage has no results")

    def build_with(self, text):
        self.program("compiler", text)
        self.write("CMakeLists.txt", f"add_custom_target(compiled COMMAND {self.root}/compiler)\n"
                                     "add_dependencies(unit_suites compiled)\n")

    def test_programs_run_while_unit_suites_are_built_at_idle_priority(self):
        # A pipe opens only once both of its ends do.
        os.mkfifo(self.root / "pipe")
        self.build_with("chrt --pid $$ > pipe; touch built")
        self.script("meanwhile", "grep SCHED_IDLE pipe", "smoke")
        self.script("afterwards", "test -e built")
        self.expect((5, 0, 0))

    def test_an_interrupted_build_leaves_no_process(self):
        os.mkfifo(self.root / "pipe")
        # The shell must not fork once the pipe is open. It blocks signals while it does, so its child
        # could miss the only signal that ninja sends.
        self.build_with("exec sleep 600 > pipe")
        runner = self.start("unit_test")
        with open(self.root / "pipe") as pipe:
            runner.send_signal(signal.SIGTERM)
            self.check(runner, (0, 1, 0), "FAILED the run was interrupted")
            self.assertEqual(pipe.read(), "")

    def test_the_stage_memory_runs_its_suites_once_more(self):
        self.script("checked", 'test -z "$ASAN_OPTIONS"', "unit;memory")
        self.expect((4, 1, 0), "FAILED memory: checked", arguments="--memory")

    def test_a_stage_depends_on_what_it_fetches(self):
        self.suite("newer", "Passes", "newer-engine")
        self.program("tools/newer-engine", "echo skipped: fetching needs root; exit $(cat code)")
        for code, total, text in ((0, (1, 0, 0), ""), (1, (0, 2, 0), "FAILED fetch-engine"),
                                  (77, (0, 0, 1), " 1 fetching needs root")):
            (self.root / "code").write_text(str(code))
            self.expect(total, text, arguments="--stage newer-engine")

    def test_the_upgrade_is_told_where_the_earlier_release_is(self):
        self.program("tools/support/earlier-release", "echo building >&2; echo /old")
        self.script("upgrade", 'test "$SWARM_EARLIER_BUILD" = /old', "upgrade")
        self.expect((1, 0, 0), arguments="--stage upgrade")

    def test_the_linters_count_in_the_same_total(self):
        self.script("linter", "false", "lint")
        self.expect((3, 1, 0), "FAILED lint: linter", arguments="--lint")

    def test_named_suites_are_repeated_and_one_failure_counts(self):
        self.script("third_time", "echo >> turns; test $(wc -l < turns) != 3")
        self.expect((3, 1, 0), "unit/third_time.3. To repeat it: ./test --stage unit third_time --load",
                    arguments="third* --repeat 4 --load")
        self.expect((1, 1, 0), "FAILED misspelt: no such suite", arguments="unit_test misspelt")

    def test_released_flags_are_accepted_and_leave_nothing_out(self):
        self.script("soaks", 'test "$SWARM_SOAK" = 1')
        self.environment["GTEST_SHARD_INDEX"], self.environment["GTEST_TOTAL_SHARDS"] = "1", "2"
        self.expect((7, 0, 0), "--quick has no effect", "--within has no effect",
                    arguments="--soak --quick --within 1")

    def test_waiting_suites_run_together_and_serial_ones_alone(self):
        # A pipe opens only once both of its ends do. Without namespaces the runner would take turns.
        os.mkfifo(self.root / "pipe")
        self.program("bin/unshare", "true")
        self.environment["PATH"] = f"{self.root}/bin:{self.environment['PATH']}"
        self.script("writes", "echo waits >> order; echo > pipe", "integration;waits", "TIMEOUT 60")
        self.script("reads", "echo waits >> order; cat pipe", "integration;waits", "TIMEOUT 60")
        for name, cost in (("short", 1), ("long", 2)):
            self.script(name, f"echo {name} >> order; cmake -E true; echo end >> order", "integration",
                        f"RUN_SERIAL ON COST {cost}")
        self.expect((5, 0, 0), arguments="--stage programs")
        self.assertEqual((self.root / "order").read_text().split(),
                         ["long", "end", "short", "end", "waits", "waits"])

    def test_an_interrupted_run_fails_and_leaves_no_process(self):
        os.mkfifo(self.root / "pipe")
        self.script("node", "sleep 600 > pipe & wait")
        runner = self.start("node")
        with open(self.root / "pipe") as pipe:
            runner.send_signal(signal.SIGTERM)
            self.check(runner, (0, 1, 0), "FAILED the run was interrupted")
            # This returns when the suite's child has ended too.
            self.assertEqual(pipe.read(), "")

    def test_a_failed_setup_ends_with_a_total(self):
        shutil.copy(SOURCE / "test", self.root)
        self.program("tools/setup", "false")
        self.check(subprocess.Popen([self.root / "test"], text=True, stdout=subprocess.PIPE), (0, 1, 0))


if __name__ == "__main__":
    unittest.main()
