"""A manager and a worker with default settings that run Compose projects, and a client outside of both."""
import http.client
import re
import shutil
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.path.insert(0, str(HERE.parents[1] / "package"))
import built  # noqa: E402
from machines import eventually, run  # noqa: E402


def request(machine, port, *words):
    """Returns the status with the body, and the headers."""
    connection = http.client.HTTPConnection(machine.address, port, timeout=20)
    try:
        connection.request(*words)
        answer = connection.getresponse()
        return "%d %s" % (answer.status, answer.read().decode()), answer.headers
    except (OSError, http.client.HTTPException) as error:
        return str(error), {}
    finally:
        connection.close()


def await_text(what, fetch, pattern, limit=90):
    """Returns the first result of `fetch` that matches the pattern."""
    texts = []

    def matches():
        texts.append(fetch())
        return re.fullmatch(pattern, texts[-1], re.DOTALL)

    try:
        eventually(what, matches, limit, pause=0.5)
    except RuntimeError as error:
        raise RuntimeError("%s: expected %.300r, got %.2000s" % (error, pattern, texts[-1])) from None
    return texts[-1]


def in_parallel(function, projects):
    with ThreadPoolExecutor(len(projects)) as pool:
        return list(pool.map(function, projects))


def share(name, folder):
    """Copies a folder of projects to where the machines see it as /srv, and returns the copy."""
    shared = shutil.copytree(HERE / name, Path(folder, "shared"))
    run("chmod", "-R", "a+rX", shared)
    return shared


class Cluster(built.Cluster):
    def __init__(self, folder, build):
        self.nodes = {"m%d" % n: built.Machine("m%d" % n, "10.0.0.%d" % n, folder, build) for n in (1, 2)}
        self.cut_off = None

    def found(self):
        for node in self.nodes.values():
            node.type("systemctl start swarmd")
        self.type("swarmctl init")
        token = re.search(r"Worker: (\S+)", self.type("swarmctl cluster inspect"))[1]
        self.nodes["m2"].type("swarmctl join 10.0.0.1:4242 " + token)
        eventually("both nodes are ready", lambda: self.type("swarmctl node ls").count("READY") == 2)

    def deploy(self, project, variables="", flags=""):
        return self.type(f"cd {project}; {variables} swarmctl stack deploy --wait --timeout 4m {flags}")
