#!/usr/bin/python3
"""Each command of docs/guide has an example in its help. help_examples_test.py runs the examples."""
import re
import shlex
import unittest
from pathlib import Path

from help_pages import all_commands, examples_of, help_of, swarmctl

ROOT = Path(__file__).resolve().parents[3]
GUIDE = "".join(page.read_text() for page in ROOT.glob("docs/guide/*.md"))
COMMANDS = all_commands()


class HelpTest(unittest.TestCase):
    def test_each_command_of_the_guide_has_an_example(self):
        guide = re.sub(r"(swarmctl \w+) rm\b", r"\1 remove", GUIDE)
        used = [command for command in COMMANDS if re.search(rf"swarmctl {command}\b", guide)]
        self.assertGreater(len(used), 50)
        self.assertEqual([command for command in used if not examples_of(command)], [],
                         "add examples to swarmctl/src/cli/examples.cpp")

    def test_each_example_is_a_valid_line_of_its_command(self):
        for command in COMMANDS:
            for example in examples_of(command):
                # Compose's commands pass on everything after the service.
                end = " (?:db|web) " if command in ("compose exec", "compose run") else " (?:--|[|<>]) "
                words = shlex.split(re.split(end, example.split("swarmctl ")[1])[0])
                self.assertEqual(swarmctl(*words, "--help").stdout, help_of(command), example)

    def test_the_first_screen_shows_where_to_begin(self):
        self.assertRegex("\n".join(help_of("").splitlines()[:8]),
                         r"swarmctl init .*\n  swarmctl compose up .*\n  swarmctl status")


if __name__ == "__main__":
    unittest.main()
