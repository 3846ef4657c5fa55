#!/usr/bin/env python3
"""Shows each rule for the shop a history that keeps it, and planted histories that break it."""
import sys
import unittest
from typing import Any

sys.dont_write_bytecode = True
from history import Definition, Event, History, Period, Task, Verdict  # noqa: E402
from rules import RULES  # noqa: E402

ONE, TWO = (Task("web", slot, "old" + slot, "n" + slot, "1", "1", "host" + slot) for slot in "12")
DB = Task("db", "1", "db", "n2", "1", "loaded", "db-host")
MIGRATION = Task("migrate", "0", "migration", "n1", "2", "loaded", "migration-host")
RELEASE: dict[str, Any] = {"changed": {"web"}, "releases": [Definition()]}
REBOOT: dict[str, Any] = {"may_end": {"n1", "n2"}}


def successor(task: Task, **changes: str) -> Task:
    return task._replace(id=task.id + "+", **changes)


def comes(task: Task) -> list[Event]:
    return [Event(kind, task) for kind in ("starts", "serves", "answers")]


def starts(task: Task) -> list[Event]:
    return [Event("starts", task)]


def stops(task: Task) -> list[Event]:
    return [Event("stops", task)]


NEW_ONE, NEW_TWO = (successor(task, definition="2", hostname="new") for task in (ONE, TWO))


def broken(*periods: tuple[list[Event], dict[str, Any]]) -> set[str]:
    """The rules that the last period breaks. Before the first one, two replicas and the database run."""
    history, running = History(), list[Task]()
    history.images = {"1": {"1"}, "2": {"1"}, "3": {"2"}}
    for events, facts in [(comes(ONE) + comes(TWO) + starts(DB), dict[str, Any]()), *periods]:
        running = running + [task for kind, task in events if kind == "starts"]
        running = [task for task in running if Event("stops", task) not in events]
        history.periods.append(Period(events, running=running, slots={"1", "2"}, **facts))
    return {name for name, rule in RULES.items() if any(rule(history))}


class RulesTest(unittest.TestCase):
    def test_a_restart_is_the_same_task_again(self) -> None:
        cases: list[tuple[dict[str, str], set[str]]] = [
            ({}, set()), ({"definition": "2"}, {"same-definition"}), ({"hostname": "new"}, {"same-hostname"}),
            ({"image": "2"}, {"same-image", "requested-image"})]
        for changes, rules in cases:
            self.assertEqual(broken((stops(ONE) + comes(successor(ONE, **changes)), REBOOT)), rules)

    def test_status_reports_a_lasting_failure(self) -> None:
        cases = (29, True, set[str]()), (30, False, set[str]()), (30, True, {"failure-is-reported"})
        for seconds, is_calm, rules in cases:
            verdict = Verdict(seconds, "the visits at n1", is_calm, {})
            self.assertEqual(broken(([], {"verdicts": [verdict]})), rules)

    def test_only_the_earlier_page_is_served_without_the_password(self) -> None:
        self.assertEqual(broken(([], {"open_pages": {("n2", "public")}})), set())
        self.assertEqual(broken(([], {"open_pages": {("n2", "private")}})), {"password-holds"})

    def test_a_service_that_serves_has_no_outage(self) -> None:
        verdicts = [Verdict(0, "", False, {"db": "Service shop_db is failing"})]
        self.assertEqual(broken(([], {"verdicts": verdicts})), {"no-false-outage"})
        failing = {"failed_orders": [("n1", "503")], "may_fail": {"n1"}}
        self.assertEqual(broken(([], {"verdicts": verdicts, **failing})), set())
        self.assertEqual(broken(([], {"verdicts": verdicts, "delayed": {"orders"}})), set())

    def test_a_paused_update_keeps_the_definition_of_each_slot(self) -> None:
        paused = stops(ONE) + starts(NEW_ONE) + stops(NEW_ONE), RELEASE
        reboot = stops(TWO) + starts(successor(NEW_ONE))
        self.assertEqual(broken(paused, (reboot + comes(successor(TWO)), REBOOT)), set())
        self.assertEqual(broken(paused, (reboot + starts(NEW_TWO), REBOOT)), {"same-definition"})
        self.assertEqual(broken(paused, (reboot, REBOOT)), {"same-definition"})

    def test_a_release_has_the_image_that_was_asked_for(self) -> None:
        for definition, image, rules in ("2", "2", {"requested-image"}), ("3", "1", {"requested-image"}), (
                "3", "2", set()):
            task = successor(ONE, definition=definition, image=image)
            self.assertEqual(broken((comes(task) + stops(ONE), RELEASE)), rules)

    def test_a_rollback_returns_to_the_earlier_image(self) -> None:
        newer = successor(ONE, definition="3", image="2")
        back = successor(newer, definition="1")
        self.assertIn("same-image", broken((stops(ONE) + comes(newer), RELEASE),
                                           (stops(newer) + comes(back), RELEASE)))

    def test_only_a_slot_with_data_keeps_its_hostname_through_a_release(self) -> None:
        self.assertEqual(broken((stops(ONE) + comes(NEW_ONE), RELEASE)), set())
        events = stops(DB) + starts(successor(DB, definition="2", hostname="new"))
        self.assertEqual(broken((events, {"changed": {"db"}})), {"same-hostname"})

    def test_a_slot_is_busy_until_its_new_task_serves(self) -> None:
        self.assertEqual(broken((stops(ONE) + comes(NEW_ONE) + stops(TWO) + comes(NEW_TWO), RELEASE)), set())
        together = stops(ONE) + starts(NEW_ONE) + stops(TWO) + comes(NEW_ONE)[1:] + comes(NEW_TWO)
        self.assertEqual(broken((together, RELEASE)), {"parallelism"})
        self.assertEqual(broken((together, RELEASE | {"releases": [Definition(parallelism=2)]})), set())

    def test_a_slot_stays_busy_for_the_next_release(self) -> None:
        stuck = stops(ONE) + starts(NEW_ONE), RELEASE
        self.assertEqual(broken(stuck, (stops(TWO) + comes(NEW_TWO), RELEASE)), {"parallelism"})

    def test_a_reboot_during_a_release_does_not_spread_a_broken_version(self) -> None:
        events = stops(ONE) + starts(NEW_ONE) + stops(TWO) + starts(NEW_TWO)
        self.assertEqual(broken((events, RELEASE | REBOOT)), {"parallelism"})

    def test_otherwise_no_task_stops_before_its_successor_serves(self) -> None:
        for facts in dict[str, Any](), RELEASE | {"releases": [Definition(order="start-first")]}:
            self.assertEqual(broken((comes(successor(ONE)) + stops(ONE), facts)), set())
            self.assertEqual(broken((stops(ONE) + comes(successor(ONE)), facts)), {"parallelism"})

    def test_a_fault_may_end_a_successor_that_has_served(self) -> None:
        new = NEW_ONE._replace(node="n3")
        facts = RELEASE | {"releases": [Definition(order="start-first")], "may_end": {"n3"}}
        self.assertEqual(broken((comes(new) + stops(new) + stops(ONE) + comes(successor(new)), facts)), set())

    def test_a_migration_runs_alone_to_its_end_with_its_database(self) -> None:
        begins, ends, changed = starts(MIGRATION), [Event("ends", MIGRATION)], {"changed": {"db"}}
        restart, second = stops(DB) + starts(successor(DB)), successor(MIGRATION)
        self.assertEqual(broken((begins + ends + restart, changed)), set())
        self.assertEqual(broken((begins + stops(MIGRATION), REBOOT)), set())
        for events in (begins + stops(MIGRATION), begins + restart + ends,
                       begins + starts(second) + ends + [Event("ends", second)]):
            self.assertEqual(broken((events, changed)), {"whole-migration"})

    def test_an_outage_restarts_no_database_and_no_job(self) -> None:
        for events in stops(DB) + starts(successor(DB)), starts(MIGRATION._replace(service="job")):
            self.assertEqual(broken((events, {"disturbed": {"n2"}})), {"no-needless-restart"})
            self.assertEqual(broken((events, REBOOT)), set())

    def test_a_request_fails_only_where_that_is_allowed(self) -> None:
        failed = {"failed_visits": [("n1", "refused")]}
        self.assertEqual(broken(([], failed | {"may_fail": {"n2"}})), {"no-failed-request"})
        self.assertEqual(broken(([], {"failed_orders": [("n1", "refused")]})), {"no-failed-request"})
        self.assertEqual(broken(([], failed | {"may_fail": {"n1"}})), set())
        both = stops(ONE) + stops(TWO) + comes(NEW_ONE) + comes(NEW_TWO)
        self.assertEqual(broken((both, failed | RELEASE | {"releases": [Definition(parallelism=2)]})), set())

    def test_only_an_update_of_all_replicas_at_once_excuses_a_request_between_their_signals(self) -> None:
        failed = RELEASE | {"failed_visits": [("n1", "refused")]}
        at_once = failed | {"releases": [Definition(parallelism=2)]}
        in_turn = stops(TWO) + comes(NEW_TWO) + stops(ONE) + comes(NEW_ONE)
        self.assertEqual(broken((in_turn, at_once)), set())
        self.assertEqual(broken((in_turn, failed)), {"no-failed-request"})
        self.assertEqual(broken((stops(TWO) + comes(NEW_TWO), at_once)), {"no-failed-request"})


if __name__ == "__main__":
    unittest.main()
