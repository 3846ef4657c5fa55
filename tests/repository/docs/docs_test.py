#!/usr/bin/env python3
"""Checks the Markdown files: links resolve, lists are complete, and the version is that of the build."""
import os
import re
import tempfile
import unittest
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote

ROOT = Path(__file__).resolve().parents[3]
VERSION = r"\d+\.\d+\.\d+"
PATH = r"([\w.-]+/)+([A-Za-z][\w.-]*)?|[\w-]+\.(cpp|h|md|proto|py|txt)"
GENERATED_PAGES = ("commands.md", "labels.md", "settings.md")
REFERENCE_WORDS = 58_500


def files(top: Path, suffixes: tuple[str, ...], without: tuple[str, ...] = ()) -> Iterator[Path]:
    """Walks the folders instead of asking git, so that the test also runs in an unpacked archive."""
    for folder, folders, names in os.walk(top):
        folders[:] = sorted(name for name in folders
                            if not name.startswith(".") and name not in ("build", *without))
        yield from (Path(folder, name) for name in sorted(names) if name.endswith(suffixes))


def prose(page: Path) -> Iterator[tuple[int, str]]:
    """Returns the numbered lines outside of fenced code."""
    fenced = False
    for number, line in enumerate(page.read_text(encoding="utf-8").splitlines(), 1):
        if line.lstrip().startswith("```"):
            fenced = not fenced
        elif not fenced:
            yield number, line


def anchors(page: Path) -> set[str]:
    """Returns the anchors that GitHub makes of the headings. A repeated one gets -1, -2 and so on."""
    found: set[str] = set()
    for _, line in prose(page):
        if heading := re.match(r"#{1,6} +(.*)", line):
            text = re.sub(r"\]\([^)]*\)", "", heading[1]).strip().lower()
            first = anchor = re.sub(r"[^\w -]", "", text).replace(" ", "-")
            repeats = 0
            while anchor in found:
                repeats += 1
                anchor = f"{first}-{repeats}"
            found.add(anchor)
    return found


def links(page: Path) -> Iterator[tuple[int, str]]:
    """Returns the targets of the links and images that lead to files, with their line numbers."""
    for number, line in prose(page):
        for target in re.findall(r"\]\(([^)\s]+)[^)]*\)", re.sub(r"`[^`]*`", "", line)):
            if not re.match(r"[a-z]+:", target):
                yield number, target


def broken_links(root: Path) -> list[str]:
    faults = []
    for page in files(root, (".md",)):
        for number, target in links(page):
            path, _, anchor = unquote(target).partition("#")
            file = page.parent / path if path else page
            place = f"{page.relative_to(root)}:{number}: {target}"
            if not file.exists():
                faults.append(f"{place}: no such file")
            elif anchor and file.suffix == ".md" and anchor not in anchors(file):
                faults.append(f"{place}: no such heading")
    return faults


def missing_paths(text: str) -> list[str]:
    """Returns the paths in backticks that are not in the repository. A path may be relative to any folder.
    Files that the build generates are left out, and so are paths with a placeholder such as NAME."""
    known = "".join(f"/{file.relative_to(ROOT)}/\n" for top in (ROOT, ROOT / ".ci", ROOT / ".github")
                    for file in files(top, ("",)))
    words = re.findall(r"`(?:\./)?([^`\s]+)[^`]*`", text)
    return [word for word in words
            if re.fullmatch(PATH, word) and not re.search(r"^build/|fingerprint.h|/[A-Z]+(/|$)", word)
            and f"/{word.rstrip('/')}/" not in known]


def unlinked_pages(index: Path, folder: str) -> set[str]:
    """Returns the other pages in and below the folder to which the index has no link."""
    linked = {(index.parent / target.partition("#")[0]).resolve() for _, target in links(index)}
    return {str(page.relative_to(ROOT)) for page in files(ROOT / folder, (".md",))
            if page not in linked and page != index}


def matches(pattern: str, file: str) -> list[str]:
    return re.findall(pattern, (ROOT / file).read_text(encoding="utf-8"), re.MULTILINE)


def version_of_the_build() -> str:
    return matches(rf"^project\(swarmd\s+VERSION ({VERSION})", "CMakeLists.txt")[0]


class DocsTest(unittest.TestCase):
    maxDiff = None

    def test_links_resolve(self) -> None:
        self.assertEqual(broken_links(ROOT), [])

    def test_broken_links_are_found(self) -> None:
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, "a.md").write_text("# The `a`, b\n## Twice\n## Twice\n```\n# Code\n[x](x)\n```\n")
            Path(folder, "b.md").write_text(
                "[1](a.md#the-a-b) [2](a.md#twice-1) [3](https://example.com/x) `[4](x)`\n"
                "[5](a.md#code) ![6](c.svg)\n"
                "[7](#twice)\n")
            self.assertEqual(broken_links(Path(folder)), [
                "b.md:2: a.md#code: no such heading",
                "b.md:2: c.svg: no such file",
                "b.md:3: #twice: no such heading"])

    def test_the_pages_for_contributors_name_existing_paths(self) -> None:
        tables = "\n".join(matches(r"^\|.*", "docs/architecture.md"))
        self.assertEqual(missing_paths(tables), [], "correct docs/architecture.md")
        text = "\n".join(line for _, line in prose(ROOT / "CONTRIBUTING.md"))
        self.assertEqual(missing_paths(text), [], "correct CONTRIBUTING.md")

    def test_missing_paths_are_found(self) -> None:
        self.assertEqual(missing_paths("`.ci/run` `docs/docs_test.py` `plugins/NAME/` `build/a` `executor/1` "
                                       "`tools/gone --flag` `ore/src/` `gone.h`"),
                         ["tools/gone", "ore/src/", "gone.h"])

    def test_the_readme_links_every_page_of_the_guide(self) -> None:
        self.assertEqual(unlinked_pages(ROOT / "README.md", "docs/guide"), set(), "add these to README.md")

    def test_the_index_of_the_docs_links_every_page(self) -> None:
        self.assertEqual(unlinked_pages(ROOT / "docs/README.md", "docs"), set(), "add these to the index")

    def test_the_reference_keeps_its_budget_of_words(self) -> None:
        pages = [page for folder in ("docs/reference", "docs/appendix")
                 for page in files(ROOT / folder, (".md",)) if page.name not in GENERATED_PAGES]
        words = sum(len(page.read_text(encoding="utf-8").split()) for page in pages)
        self.assertLessEqual(words, REFERENCE_WORDS, "remove a repeat before you add text")

    def test_the_changelog_begins_with_the_version_of_the_build(self) -> None:
        newest, *earlier = matches(r"^## ([^,\s]+)", "CHANGELOG.md")
        self.assertEqual(newest, version_of_the_build())
        self.assertNotIn(newest, earlier, "a release has one section")

    def test_the_readme_names_the_version_of_the_build(self) -> None:
        self.assertEqual(matches(rf"This is version ({VERSION})", "README.md"), [version_of_the_build()])

    def test_the_readme_names_the_alpha_plugins(self) -> None:
        alpha = {file.parent.name for file in ROOT.glob("plugins/*/plugin.cpp")
                 if "kAlpha" in file.read_text(encoding="utf-8")}
        sentence = "".join(matches(r"The plugins ([^.]*) are \[alpha\]", "README.md"))
        self.assertEqual(set(re.findall(r"`(.*?)`", sentence)), alpha)

    def test_the_index_lists_every_plugin(self) -> None:
        plugins = {file.parent.name for file in ROOT.glob("plugins/*/plugin.cpp")}
        index = (ROOT / "plugins/README.md").read_text(encoding="utf-8")
        self.assertIn("raft", plugins)
        self.assertEqual(plugins, set(re.findall(r"^\| \[([a-z-]+)\]\(\1/README\.md\)", index, re.MULTILINE)),
                         "plugins/README.md needs one row for each plugin")

    def test_the_maps_list_every_entry_of_tests_and_tools(self) -> None:
        for folder, groups in (("tests", ()), ("tools", ("fetch", "support"))):
            entries = {entry.name for group in ("", *groups)
                       for entry in (ROOT / folder / group).glob("[a-z]*")} - set(groups)
            cells = "".join(matches(r"^\|[^|]*", f"{folder}/README.md"))
            self.assertEqual(entries, set(re.findall(r"`([^`/]+)/?`", cells)),
                             f"{folder}/README.md needs one row for each entry of its folder")


if __name__ == "__main__":
    unittest.main()
