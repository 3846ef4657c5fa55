"""Images of busybox that stand in for those that the guide names."""
import gzip
from pathlib import Path

from image_archives import image_archive, tar

ORDERS = "/var/lib/postgresql/data/orders"
PROGRAMS = {
    "serve": 'trap exit TERM; mkdir -p "$1"; httpd -f -h "$1" & wait',
    "postgres": """[ $# = 0 ] || { echo "FATAL:  unrecognized configuration parameter"; exit 1; }
                   test -s "$POSTGRES_PASSWORD_FILE" && exec serve /empty""",
    "pg_isready": "test -d /empty",
    "psql": f"""case "$4" in
                  create*) echo "$4" | cut -d "'" -f 2 > {ORDERS};;
                  drop*) echo dropped > {ORDERS};;
                  *) cat {ORDERS};;
                esac""",
}
COMMANDS = {"nginx:alpine": ["serve", "/usr/share/nginx/html"], "postgres:15": ["postgres"],
            "wiki:1": ["serve", "/data"], "busybox:latest": ["sh"]}


def stand_in(name):
    layer = Path("programs.tar.gz")
    scripts = {f"bin/{program}": f"#!/bin/sh\n{text}\n".encode() for program, text in PROGRAMS.items()}
    layer.write_bytes(gzip.compress(tar(scripts)))
    links = [(f"bin/{program}", "/busybox") for program in ("sh", "cat", "ls", "tar")]
    return image_archive(name, {"Cmd": COMMANDS[name], "Env": ["PATH=/bin"]}, links, [layer])
