"""The stages of a run: what each one needs first, and which suites it runs."""
import os
import shutil
from dataclasses import dataclass, field

Command = tuple[str, ...]


@dataclass(frozen=True)
class Step:
    """Something that is built or fetched, once in a run."""
    name: str
    commands: tuple[Command, ...]
    # The suites find the last line of the output in this environment variable.
    variable: str = ""


@dataclass(frozen=True)
class Selection:
    """The suites of a preset that have one of these labels."""
    preset: str
    labels: frozenset[str]
    # In a value, {logs} stands for the folder of the suite's logs.
    environment: dict[str, str] = field(default_factory=dict)


@dataclass(frozen=True)
class Stage:
    name: str
    summary: str
    steps: tuple[Step, ...]
    selections: tuple[Selection, ...]


def configure(preset: str) -> Step:
    return Step(f"configure-{preset}", (("cmake", "--preset", preset),))


def build(preset: str, *targets: str, name: str = "") -> Step:
    return Step(f"build-{name or preset}", (("cmake", "--build", "--preset", preset, "--target", *targets),))


def of_dev(*labels: str) -> tuple[Selection, ...]:
    return (Selection("dev", frozenset(labels)),)


def with_release(label: str) -> tuple[Selection, ...]:
    """Scripts that install the release build. Plugins for its packages are built with g++, as it is."""
    return (Selection("dev", frozenset([label]), {"SWARM_BUILD_DIR": os.path.abspath("build/release")}),)


def against(preset: str, environment: dict[str, str]) -> Selection:
    """Suites of the dev build that start the programs of another build."""
    folder = os.path.abspath(f"build/{preset}")
    return Selection("dev", frozenset([f"{preset}-programs"]), {"SWARM_BUILD_DIR": folder, **environment})


def sanitizer_options() -> dict[str, str]:
    symbolizer = f"external_symbolizer_path={shutil.which('addr2line')}"
    return {
        "ASAN_OPTIONS": f"{symbolizer}:detect_stack_use_after_return=1:strict_string_checks=1",
        "UBSAN_OPTIONS": f"{symbolizer}:print_stacktrace=1",
        # gRPC and its libraries are not instrumented, so what happens inside them cannot be judged.
        "TSAN_OPTIONS": f"{symbolizer}:ignore_noninstrumented_modules=1:halt_on_error=1"
                        f":suppressions={os.path.abspath('tsan.supp')}",
    }


def sanitizer_stage(preset: str, summary: str) -> Stage:
    options = sanitizer_options()
    # A suite may not notice that one of its nodes has ended with a report, so these go into files.
    to_files = {name: value + ":log_path={logs}/sanitizer" for name, value in options.items()}
    return Stage(preset, summary, (DEV, build(preset, f"{preset}_suites", "node_programs")),
                 (Selection(preset, frozenset([preset]), options), against(preset, to_files)))


# ./test has installed only the packages of the short run. Every other stage needs this first.
SETUP = Step("setup", (("tools/setup", "--tests"),))
NODE = build("dev", "node_programs", name="node")
UNIT = build("dev", "unit_suites", name="unit")
# All but the suites of the stage `unit`.
PROGRAMS = build("dev", "program_suites", name="programs")
DEV = build("dev", "all")
# As tools/packages builds it.
RELEASE = Step("build-release", (("cmake", "--preset", "release", "-DSWARM_TESTS=OFF"),
                                 ("cmake", "--build", "--preset", "release")))
CROSS = Step("build-cross", (("tools/setup", "--cross"), ("tools/sysroot",),
                             ("cmake", "--preset", "cross", "-DSWARM_TESTS=ON"),
                             *build("cross", "node_programs", "cross_suites").commands))

SHORT = (
    Stage("smoke", "one pass through the main job, with real programs", (NODE,), of_dev("smoke")),
    Stage("unit", "unit, conformance and simulation suites, seeded fuzzing, and the frozen interfaces",
          (NODE, UNIT), of_dev("unit", "conformance", "simulation", "fuzz")),
)
# The stages of a run that names suites or has --soak. Suites with real programs leave processor time
# unused, so they begin while the later stages are built.
BY_NAME = (
    Stage("programs", "each feature with real programs, and with Debian's Docker Engine", (PROGRAMS,),
          of_dev("integration", "interop", "loader")),
    Stage("format", "clang-format would change no file", (), of_dev("format")),
    *SHORT,
    Stage("long", "the longest cases of the stage unit, and more seeds of its simulations", (NODE, UNIT),
          of_dev("long")),
)
MEMORY = Stage("memory", "a few unit suites under AddressSanitizer, with the compiler of the release",
               (build("memory", "memory_suites"),),
               (Selection("memory", frozenset(["memory"]), sanitizer_options()),))
SIDE_BY_SIDE = (*BY_NAME, MEMORY)
LINT = Stage("lint", "clang-tidy, flake8, mypy, shellcheck and ESLint", (DEV,), of_dev("lint"))
QUICKSTART = Stage("quickstart", "./quickstart", (PROGRAMS,), of_dev("quickstart"))
CI = (*SIDE_BY_SIDE, QUICKSTART, LINT)
ALL = (
    *CI,
    sanitizer_stage("asan", "AddressSanitizer and UBSan, also for a real swarmd under clients"),
    sanitizer_stage("tsan", "ThreadSanitizer, also for a real swarmd under clients"),
    Stage("lint-all", "the stage lint, also on the files that are as in the last release", (DEV,),
          (Selection("dev", frozenset(["lint"]), {"SWARM_TIDY_ALL": "1"}),)),
    Stage("slow", "the slow cases of etcd, external executors, Docker Engines, cluster volumes and scale",
          (PROGRAMS,), of_dev("slow")),
    Stage("newer-engine", "a newer Docker Engine, alone and beside Debian's",
          (DEV, Step("fetch-engine", (("tools/newer-engine",),))), of_dev("newer-engine")),
    Stage("other-etcd", "the newest and the oldest etcd that Debian has",
          (DEV, Step("fetch-etcd", (("tools/fetch/other-etcd", "newest"),
                                    ("tools/fetch/other-etcd", "oldest")))),
          of_dev("other-etcd")),
    Stage("tools", "Traefik, Ansible and real applications, and the comparison with Docker Compose",
          (DEV, Step("fetch-traefik", (("tools/fetch/traefik",),)),
           Step("fetch-compose", (("tools/fetch/compose",),))),
          of_dev("tools")),
    Stage("emulated", "IPVS, ESP, SCTP, NFS and control groups v2, on Debian's kernel in a virtual machine",
          (DEV, Step("fetch-kernel", (("tools/fetch/debian-kernel",),))), of_dev("emulated")),
    Stage("release", "the programs of the release build", (DEV, RELEASE), (against("release", {}),)),
    Stage("packages", "the Debian packages and the operator's guide", (RELEASE,), with_release("package")),
    Stage("upgrade", "a cluster is upgraded from the previous release",
          (RELEASE, Step("build-earlier", (("tools/support/earlier-release",),), "SWARM_EARLIER_BUILD")),
          with_release("upgrade")),
    Stage("arm64", "the cross-built archive in a virtual machine, and some suites under qemu-user",
          (NODE, CROSS), of_dev("arm64")),
    Stage("newest-compilers", "the programs build with the compilers and libraries of Debian sid", (),
          of_dev("newest-compilers")),
    Stage("faults", "the default product under each kind of fault", (PROGRAMS,), of_dev("faults")),
    Stage("backups", "backups of real databases, in real servers, and under faults",
          (NODE, Step("fetch-servers", (("tools/fetch/seaweedfs",), ("tools/fetch/unpacked", "backups")))),
          of_dev("backups")),
    Stage("sites", "domains with a browser, Socket.IO, gRPC and the newest authority",
          (NODE, Step("fetch-pebble", (("tools/fetch/newest-pebble",),))), of_dev("sites")),
    Stage("fuzzers", "libFuzzer on every parser", (build("fuzz", "fuzzer_suites"),),
          (Selection("fuzz", frozenset(["fuzzer"])),)),
)
LABELS = frozenset(label for stage in ALL for selection in stage.selections for label in selection.labels)
