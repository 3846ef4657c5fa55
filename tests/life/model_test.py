#!/usr/bin/env python3
"""The rules for data and the sequences, without a cluster."""
import collections
import json
import sys
import types
import unittest
from pathlib import Path

sys.dont_write_bytecode = True
sys.path += [str(Path(__file__).resolve().parents[1] / name) for name in ("package", "support")]
import steps  # noqa: E402
from data_rules import NEVER_EMPTY, NOTHING_DELETED, ONE_WRITER, Model, Violation  # noqa: E402
from project import Project  # noqa: E402
from rows import Writer, spans_of  # noqa: E402
from sequences import Generator, cluster_of  # noqa: E402
from shrinking import shrink  # noqa: E402

FIRST = Writer("1", "id", "shop_a", "1", "a", "uploads", "stop-first", "volume", "shop_data")


def task(number, **changes):
    return FIRST._replace(task=str(number), **changes)


def disks(*files):
    """Each file is given as the writer of each of its rows. Tasks begin in the order of their numbers."""
    return {f"n{number}": spans_of("".join(
        f"{rows[:index + 1].count(writer)} {writer.task} {' '.join(writer)} .\n"
        for index, writer in enumerate(rows))) for number, rows in enumerate(files)}


class RulesTest(unittest.TestCase):
    def setUp(self):
        self.model = Model(collections.Counter())

    def broken(self, *states, plan=None):
        """The rule that these states of the disks break, in this order."""
        try:
            for files in states:
                self.model.check(files, plan)
        except Violation as violation:
            return violation.rule
        finally:
            self.setUp()

    def test_a_successor_finds_the_rows_of_each_kind_of_data(self):
        for kind in "volume", "folder", "project", "image":
            old, new = task(1, kind=kind), task(2, kind=kind)
            self.assertIsNone(self.broken(disks([old, new])))
            self.assertEqual(self.broken(disks([old], [new])), NEVER_EMPTY)

    def test_a_stale_copy_is_wrong_for_a_volume_and_may_be_a_share_for_a_folder(self):
        for kind, rule in ("volume", NEVER_EMPTY), ("folder", None):
            a, b, c = (task(number, kind=kind) for number in (1, 2, 3))
            self.assertEqual(self.broken(disks([a, b], [a, c])), rule)

    def test_a_new_replica_shares_only_a_volume(self):
        for kind, rule in ("volume", NEVER_EMPTY), ("folder", None), ("image", None):
            self.assertEqual(self.broken(disks([task(1, kind=kind)], [task(2, kind=kind, slot="2")])), rule)

    def test_a_plan_names_the_data_that_stays_behind(self):
        files = disks([FIRST], [task(2, source="shop_other")])
        self.assertEqual(self.broken(files, plan="updated"), NEVER_EMPTY)
        self.assertIsNone(self.broken(files, plan="shop_data stays"))
        self.assertIsNone(self.broken(files))

    def test_a_plan_warns_of_another_part_of_the_same_volume(self):
        files = disks([FIRST], [task(2, part="two")])
        self.assertEqual(self.broken(files, plan="Warning: nodes keep shop_data"), NEVER_EMPTY)
        self.assertIsNone(self.broken(files, plan="Warning: the files of shop_data stay behind"))

    def test_a_constraint_excuses_a_separate_copy_only_after_a_warning_and_for_another_slot(self):
        warning = "Warning: it starts empty, without shop_data"
        for plan, service, rule in (("Note: shares shop_data", "other", NEVER_EMPTY),
                                    (warning, "other", None), (warning, "id", NEVER_EMPTY)):
            self.model.note_constraint("shop_data", plan)
            self.assertEqual(self.broken(disks([FIRST], [task(2, service_id=service)])), rule)

    def test_a_reader_keeps_its_files_and_a_service_without_data_does_not_wait(self):
        self.model.check_eviction([True], [])
        self.assertRaisesRegex(Violation, "empty folder", self.model.check_eviction, [False], [])
        self.assertRaisesRegex(Violation, "stay down", self.model.check_eviction, [True], ["idle"])

    def test_only_sharing_that_the_file_asks_for_is_allowed(self):
        for changes, rule in (({}, ONE_WRITER), ({"service_id": "renamed"}, ONE_WRITER),
                              ({"slot": "2"}, None), ({"update_order": "start-first"}, None),
                              ({"service_id": "other", "application": "d"}, None)):
            self.assertEqual(self.broken(disks([FIRST, task(2, **changes), FIRST])), rule, changes)
            old, new = task(1, role="database"), task(2, role="database", **changes)
            self.assertEqual(self.broken(disks([old, new, old])), ONE_WRITER, changes)

    def test_rows_may_move_but_not_vanish(self):
        before = disks([FIRST, FIRST])
        self.assertIsNone(self.broken(before, disks([], [FIRST, FIRST])))
        self.assertEqual(self.broken(before, disks([FIRST])), NOTHING_DELETED)
        self.assertEqual(self.broken(before, disks()), NOTHING_DELETED)

    def test_a_gap_a_torn_row_and_an_unfinished_row_do_not_count(self):
        words = " ".join(FIRST)
        self.assertEqual(spans_of(f"1 0 {words} .\n2 0 1\n3 0 {words} .\n4 0")[FIRST].count, 1)

    def test_prune_deletes_only_what_no_release_needs(self):
        self.model.check(disks([FIRST]))
        self.assertRaises(Violation, self.model.after_prune, disks(), {"shop_data"})
        self.model.after_prune(disks(), set())
        self.assertIsNone(self.broken(disks([task(2)])))

    def test_data_that_the_user_has_deleted_is_still_expected(self):
        self.model.check(disks([FIRST]))
        self.model.after_own_deletion(disks())
        self.assertEqual(self.broken(disks([task(2)])), NEVER_EMPTY)


def generate(seed, count):
    return Generator(seed, cluster_of(seed)).sequence(count)


class SequencesTest(unittest.TestCase):
    def test_seeds_repeat_and_reach_every_step(self):
        self.assertEqual(generate(7, 20), generate(7, 20))
        texts = [text for seed in range(300) for text in generate(seed, 20)]
        texts += Generator(1, "mmmw").every_fault()
        names = {part.step.name for text in texts for part in steps.parse(text)}
        self.assertLessEqual({name for name, step in steps.STEPS.items() if step.weight}, names)

    def test_any_part_of_a_sequence_gives_a_file_that_declares_its_volumes(self):
        for seed in range(100):
            project = Project()
            life = types.SimpleNamespace(user=types.SimpleNamespace(project=project))
            for (step, words), *_ in map(steps.parse, generate(seed, 80)[seed % 3:]):
                if step.kind is steps.Kind.EDIT:
                    step.function(life, *words)
            file = json.loads(project.text())
            sources = {mount.split(":")[0] if isinstance(mount, str) else mount["source"]
                       for each in file["services"].values() for mount in each["volumes"]}
            self.assertEqual({source for source in sources if "/" not in source}, set(file["volumes"]))

    def test_a_wrong_step_is_refused_with_its_form(self):
        self.assertRaisesRegex(ValueError, r"scale:a\|b\|c:0\|1\|2$", steps.parse, "scale:a")
        self.assertRaisesRegex(ValueError, "there are add, ", steps.parse, "sacle")
        self.assertRaisesRegex(ValueError, "only faults can follow", steps.parse, "reboot:n1+rollback")

    def test_shrinking_keeps_only_the_steps_that_matter(self):
        played = []

        def failing_part(sequence):
            self.assertNotIn(sequence, played)
            played.append(sequence)
            return sequence[:sequence.index(17) + 1] if {2, 9, 17} <= set(sequence) else None

        self.assertEqual(shrink(list(range(24)), failing_part), [2, 9, 17])


if __name__ == "__main__":
    unittest.main()
