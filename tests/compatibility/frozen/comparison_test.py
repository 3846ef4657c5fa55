#!/usr/bin/env python3
"""What counts as an addition, and what as a change."""
import tempfile
import unittest
from pathlib import Path

from comparison import broken, report
from json_outputs import fields
from tables import proto_files


class ComparisonTest(unittest.TestCase):
    def test_an_addition_passes_and_a_removal_or_change_fails(self):
        frozen = {"a: int", "b: int", "b: alias c"}
        self.assertEqual(report(frozen, frozen | {"b: alias d", "e: int"}), [])
        self.assertEqual(report(frozen, {"b: bool", "b: alias c", "e: int"}),
                         ["- a: int", "- b: int\n+ b: bool"])

    def test_a_range_may_only_grow(self):
        frozen = "keep: from 3 to 50"
        self.assertEqual(broken({frozen}, {"keep: from -1 to 100"}), [])
        for now in ("keep: from 4 to 100", "keep: from 0 to 9", "other: from 0 to 100"):
            self.assertEqual(broken({frozen}, {now}), [frozen])

    def test_a_null_may_get_a_value_but_not_go(self):
        self.assertEqual(broken({"a: null", "b: null"}, {"a: list"}), ["b: null"])

    def test_json_counts_by_names_and_types(self):
        value = [{"a": "1", "Labels": {"x": "y"}}, {"b": [1, 0.5], "c": None, "d": True}]
        self.assertEqual(set(fields(value, "")),
                         {": list", "[]: object", "[].a: string", "[].Labels: object", "[].b: list",
                          "[].b[]: number", "[].c: null", "[].d: bool"})

    def test_a_new_proto_file_is_found_anywhere_in_the_product(self):
        top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name in ("plugins/new/proto/v1/a", "lib/b", "build/c", "sdk/templates/d", "lib/tests/e"):
            (top / name).parent.mkdir(parents=True, exist_ok=True)
            (top / f"{name}.proto").touch()
        self.assertEqual(proto_files(top), {top / "plugins/new/proto": [top / "plugins/new/proto/v1/a.proto"],
                                            top / "lib": [top / "lib/b.proto"]})


if __name__ == "__main__":
    unittest.main()
