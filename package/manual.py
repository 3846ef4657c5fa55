#!/usr/bin/env python3
"""Writes a program's manual pages and shell completion from its own help.

usage: manual.py PROGRAM VERSION FOLDER

The files are FOLDER/<program>/{man,bash-completion,zsh,fish}/..., to be installed in share/. Each command
has a page of its own: swarmctl-service-create.1.
"""
import gzip
import os
import re
import subprocess
import sys

SECTIONS = {"swarmctl": 1, "swarmd": 8}
COMMANDS = (" Commands", "Subcommands")
TITLES = {"For example": "EXAMPLES", "Usage": "SYNOPSIS"}


def output(program, words):
    """What it prints when it is called by its name alone."""
    return subprocess.run([os.path.basename(program), *words], executable=program, check=True,
                          capture_output=True, text=True).stdout


def sections(help_text):
    """Pairs of a title and its lines; the first one has no title."""
    found = [("", [])]
    # On one line where the other programs use two.
    lines = re.sub(r"^Usage: ", "\nUsage:\n  ", help_text, flags=re.MULTILINE).splitlines()
    for line, following in zip(lines, lines[1:] + [""]):
        if re.match(r"\S.*:$", line) and following.startswith("  "):
            found.append((line[:-1], []))
        elif found[-1][0] == "For example" and line and line[0] != " ":
            found.append(("Arguments", [line]))  # the text goes on after the examples
        elif found[-1][0] == "Flags" and re.match(r'(?!Use ")\S', line):
            found.append(("Notes", [line]))
        else:
            found[-1][1].append(line)
    return found


def entries(title, lines):
    """What is explained, and how: "-a, --all   everything". A long name has its line to itself."""
    found = []
    # A command is one word. A flag may have several.
    name = r"[\w-]+" if title.endswith(COMMANDS) else r"\S.*? TEXT(?= \S)|\S.*?"
    text = r"\S.*" if title.endswith(COMMANDS) else r"(?<=  )\S.*|(?<=TEXT )\S.*"
    for line in lines:
        row = re.match(r" {2,6}(%s)(?: +(%s))?$" % (name, text), line)
        if row:
            found.append([row.group(1), row.group(2) or ""])
        elif line.startswith(" ") and line.strip() and found:
            found[-1][1] = (found[-1][1] + " " + line.strip()).strip()
    return found


def escaped(text):
    text = text.replace("\\", "\\e").replace("-", "\\-")
    return "\\&" + text if text.startswith((".", "'")) else text


def body(title, lines):
    if title in ("Usage", "For example", "Examples", "To get started", "Aliases"):
        return [".nf", *(escaped(line.strip()) for line in lines if line.strip()), ".fi"]
    if title in ("Description", "Arguments", "Notes"):
        return [escaped(line) if line else ".PP" for line in lines]
    return [row for name, text in entries(title, lines) for row in (".TP", "\\fB%s\\fR" % escaped(name), escaped(text))]


def page(name, section, version, parts, related):
    summary = parts[0][1][0]
    rows = ['.TH "%s" %d "" "swarmd %s"' % (name.upper(), section, version),
            ".SH NAME", escaped(name + " - " + summary)]
    description = parts[0][1][1:]
    if any(description):
        parts.insert(2, ("Description", description))
    # How to call it stands before what it does.
    for title, lines in sorted(parts[1:], key=lambda part: part[0] != "Usage"):
        rows += [".SH " + TITLES.get(title, title.upper()), *body(title, lines)]
    rows += [".SH SEE ALSO", ", ".join("\\fB%s\\fR(%d)" % (escaped(other), number) for other, number in related) + ",",
             "/usr/share/doc/swarmd/docs/README.md"]
    return re.sub(r"(\n\.PP)+(?=\n\.(?:SH|PP)|\n*$)", "", "\n".join(rows)) + "\n"


def main():
    program, version, folder = sys.argv[1:]
    name = os.path.basename(program)
    section = SECTIONS[name]
    share = os.path.join(folder, name)
    pages = os.path.join(share, "man/man%d" % section)
    completions = os.path.join(share, "bash-completion/completions")
    os.makedirs(pages, exist_ok=True)
    os.makedirs(completions, exist_ok=True)

    def write(words):
        parts = sections(output(program, [*words, "--help"]))
        commands = [command for title, lines in parts if title.endswith(COMMANDS)
                    for command, _ in entries(title, lines) if command != "help"]
        full = "-".join([name, *words])
        related = [("-".join([name, *words[:-1]]), section)] if words else \
            [(other, number) for other, number in SECTIONS.items() if other != name]
        related += [(full + "-" + command, section) for command in commands]
        with open(os.path.join(pages, "%s.%d.gz" % (full, section)), "wb") as file:
            file.write(gzip.compress(page(full, section, version, parts, related).encode(), mtime=0))
        for command in commands:
            write([*words, command])
        return parts, commands

    parts, commands = write([])
    if "completion" in commands:
        script = output(program, ["completion", "bash"])
        for shell, path in (("zsh", "zsh/vendor-completions/_%s"),
                            ("fish", "fish/vendor_completions.d/%s.fish")):
            target = os.path.join(share, path % name)
            os.makedirs(os.path.dirname(target), exist_ok=True)
            with open(target, "w") as file:
                file.write(output(program, ["completion", shell]))
    else:
        flags = re.findall(r"(?<!\S)(?:-\w,)?(--[\w-]+)", "\n".join(line for _, lines in parts for line in lines))
        script = 'complete -o default -W "%s" %s\n' % (" ".join([*commands, *flags]), name)
    with open(os.path.join(completions, name), "w") as file:
        file.write(script)


main()
