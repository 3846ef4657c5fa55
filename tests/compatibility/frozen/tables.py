"""What the programs and the .proto files say of themselves, without a running node."""
import re
import subprocess
import tempfile
from pathlib import Path

from sample_node import BUILD, SOURCE


def output(program, *arguments):
    """Without the caller's variables, which would change the defaults that the help shows."""
    if not (BUILD / program).exists():
        raise RuntimeError(f"{BUILD / program} is not built: run ./test 'frozen_*'")
    return subprocess.check_output([BUILD / program, *arguments], text=True, env={})


def describe(*arguments):
    return {line.rstrip() for line in output("tests/describe_interfaces", *arguments).splitlines()}


def proto_files(top):
    """All .proto files of the product, by the folder from which they are imported."""
    found = {}
    for part in top.iterdir():
        if part.name.startswith(".") or part.name == "build" or (part / "CMakeCache.txt").exists():
            continue
        for file in sorted(part.rglob("*.proto")):
            folders = file.relative_to(top).parents
            if not {"tests", "templates"} & {folder.name for folder in folders}:
                root = next((folder for folder in folders if folder.name == "proto"), folders[0])
                found.setdefault(top / root, []).append(file)
    return found


def describe_protocols(*arguments):
    found = proto_files(SOURCE)
    with tempfile.TemporaryDirectory() as folder:
        sets = [Path(folder, str(number)) for number in range(len(found))]
        for out, (root, files) in zip(sets, found.items()):
            imports = [f"--proto_path={one}" for one in dict.fromkeys([root, *found])]
            subprocess.run(["protoc", "--include_imports", f"-o{out}", *imports, *files], check=True)
        return describe(*arguments, *sets)


def flags_in(command, text):
    """The flags of a help text. Their defaults are those of YAML keys, unless it says `default`."""
    for short, name, value, rest in re.findall(r"(?m)^ {2,6}(?:(-\w), ?)?(--[\w-]+)(?: (\w+))?(.*)", text):
        default = re.search(r"\((default .*)\)$", rest)
        yield f"{command} {name}: {value.lower() or 'bool'}" + (f", {default[1]}" if default else "")
        if short:
            yield f"{command} {name}: alias {short}"


def commands_of_swarmd(*words):
    command, text = " ".join(["swarmd", *words]), output("bin/swarmd", *words, "--help")
    yield f"{command}: command"
    yield from flags_in(command, text)
    for block in re.findall(r"(?mi)^subcommands:\n((?: .*\n)+)", text):
        for child in re.findall(r"(?m)^  (\w+)", block):
            yield from commands_of_swarmd(*words, child)


def commands():
    return {*describe("commands"), *flags_in("swarmctl", output("bin/swarmctl", "--help")),
            *commands_of_swarmd()}
