"""The Docker Engine of tools/newer-engine."""
from client import call
from contender import Server
from hosts import ROOT, Host, run, wait_until


def start_engine(host: Host, *settings: str, pulls: bool = False) -> Server:
    """`settings` are variables for tests/support/own-root. The engine may not answer yet."""
    folder = host.folder / "engine"
    folder.mkdir()
    programs = run(ROOT / "tools/newer-engine", "--where")
    run("env", *settings, ROOT / "tests/support/own-root", programs, folder)
    api = str(folder / "docker.sock")
    # Health checks need a folder for temporary files. With the other variable, its swarm takes the
    # engine's image and asks no registry.
    return Server(api, host.start(
        "engine", "env", f"TMPDIR={folder}", f"DOCKER_SERVICE_PREFER_OFFLINE_IMAGE={int(not pulls)}",
        "nsenter", f"--mount={folder}/own/mnt", "dockerd",
        "--data-root", folder / "data", "--exec-root", folder / "exec",
        "--pidfile", folder / "pid", "--host", "unix://" + api, "--cgroup-parent", "/" + host.cgroup))


def load_image(host: Host, engine: Server) -> None:
    wait_until(lambda: call(engine.api, "GET", "/version"), starting=True)
    call(engine.api, "POST", "/images/load?quiet=1", host.image.read_bytes())
