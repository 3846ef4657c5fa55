#!/usr/bin/env python3
"""Root runs the programs of a build in any folder, so they must not load libraries from there."""
import os
import re
import subprocess
import tempfile
import unittest
from pathlib import Path

BUILD = Path(os.environ["SWARM_BUILD_DIR"]).resolve()


class RunpathTest(unittest.TestCase):
    def test_each_runpath_names_only_the_libraries_of_the_build(self):
        for pattern in ("bin/swarm*", "lib/libswarm_*.so", "plugins/*.so"):
            files = list(BUILD.glob(pattern))
            self.assertTrue(files, pattern)
            for file in files:
                section = subprocess.check_output(["readelf", "--dynamic", file], text=True)
                for runpath in re.findall(r"\(R(?:UN)?PATH\).*\[(.*)\]", section):
                    for entry in runpath.replace("$ORIGIN", str(file.parent)).split(":"):
                        self.assertTrue(Path(entry).resolve().is_relative_to(BUILD / "lib"), (file, runpath))

    def test_a_library_in_the_current_folder_is_ignored(self):
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "libc.so.6").write_text("no library")
            for program in ("swarmd", "swarmctl"):
                run = subprocess.run([BUILD / "bin" / program, "--help"], cwd=folder, capture_output=True)
                self.assertEqual(run.returncode, 0, run.stderr)


if __name__ == "__main__":
    unittest.main()
