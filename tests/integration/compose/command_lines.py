"""The command lines of compose_commands_test.py: a script as READMEs give it, and generated sequences."""
import random
import re

VERBS = ("up down ps logs exec run start stop restart kill pull build config ls cp port images top rm version"
         .split())
# Stands for somebody who pushes another image under the same tag.
MOVE_TAG = ": the tag box:1 moves"
SCRIPT = f"""
docker compose version
docker compose version --format json
docker compose config -q
docker compose config --services
docker compose --profile debug config --format json
docker compose -f missing.yaml config
docker compose ps
docker compose down
docker compose pull
docker compose build
docker compose run --rm --no-deps web cat /code
docker compose run --rm migrate
docker compose --dry-run up -d worker
docker compose up -d
docker compose up -d
docker compose up -d nosuch
docker compose ps
docker compose ps -a --format json
docker compose ps -q web
docker compose ps --format '{{{{.Service}}}} {{{{.State}}}}'
docker compose ls
docker compose ls --format json
docker compose images
docker compose images --format json web
docker compose top web
docker compose port web 80
docker compose port web 81
docker compose logs web worker
docker compose logs --no-log-prefix --tail 1 -t db
ctrl_c_after 'web is ready' docker compose logs -f web
docker compose exec web cat /code
docker compose exec web sh -c 'echo out; echo program: err >&2; exit 7'
docker compose exec -e A=b -u 1000 -w /tmp web sh -c 'echo $A $(id -u) $PWD'
docker compose exec web nosuch
echo first > dump.sql; docker compose exec -T db sh -c 'cat >> /data/rows' < dump.sql
echo second | docker compose exec db tee -a /data/rows
script -qec "docker compose exec db sh -c 'test -t 0 && echo terminal'" /dev/null | grep -o terminal
docker compose cp db:/data/rows copy.sql && cat copy.sql
docker compose cp web web:/tmp/ && docker compose exec web ls /tmp/web
docker compose run --rm -e A=b web sh -c 'echo $A $GREETING; echo program: err >&2; exit 5'
echo piped | docker compose run --rm -T --no-deps --entrypoint cat worker
echo GREETING=hi > .env; docker compose run --rm --no-deps web sh -c 'echo $GREETING'
docker compose run --rm --no-deps web nosuch
docker compose restart web
docker compose up -d --wait
echo two > web/code; docker compose up -d
docker compose run --rm --no-deps web cat /code
docker compose run --rm --build --no-deps web cat /code
docker compose up -d --build web
docker compose up -d --force-recreate --no-deps worker
docker compose up -d --scale worker=2
docker compose exec --index 2 worker sh -c 'echo $SERVICE'
docker compose kill -s SIGHUP worker
{MOVE_TAG}
docker compose up -d
docker compose pull -q worker
docker compose up -d
docker compose stop worker
docker compose exec worker true
docker compose ps --services --status running
docker compose start worker
docker compose kill worker
docker compose ps -a worker
docker compose rm -f worker
docker compose --profile debug up -d
docker compose --profile debug rm -sf admin
docker compose -f compose.yaml -f extra.yaml up -d
docker compose up -d
docker compose run --rm --no-deps worker true
docker compose up -d --remove-orphans
docker compose up --exit-code-from tests tests
docker compose stop
docker compose ls -a
docker compose start
cd /; docker compose -p shop ps --services
docker compose restart
docker compose --dry-run down -v
docker compose --profile '*' down
ctrl_c_after 'web is ready' docker compose up
docker compose down -v --remove-orphans
""".strip().splitlines()

SERVERS = ["db", "web", "worker"]
# In each form, {one} is a server, and {some} are up to two. [Words in brackets] may be left out.
FORMS = {
    "up": ["up -d [--build] [--remove-orphans] {some}", "up -d [--force-recreate] [--no-deps] {one}",
           "up --wait [--no-recreate]", "up -d --scale worker=2", "up -d --pull always {some}",
           "--profile debug up -d", "-f compose.yaml -f extra.yaml up -d"],
    "down": ["[--profile debug] down [-v] [--remove-orphans]", "down worker"],
    "ps": ["ps [-a] --format json {some}", "ps --services [--status running]", "ps [-a] [-q] {some}"],
    "logs": ["logs [--no-log-prefix] --tail 1 db", "logs [-t] {one}"],
    "exec": ["exec [-T] {one} cat /version", "exec db sh -c 'echo row{number} >> /data/rows'"],
    # Without --build, only our `run` would build, and so could run other code than Compose's.
    "run": ["run --rm [--no-deps] --build web sh -c 'echo $GREETING; cat /code; exit {number}'",
            "run --rm [--no-deps] worker cat /version"],
    "start": ["start {some}"],
    "stop": ["stop [-t 30] {some}"],
    "restart": ["restart [--no-deps] {some}"],
    "kill": ["kill [-s SIGHUP] {some}"],
    "pull": ["pull [-q] {some}"],
    "build": ["build [-q] [web]"],
    "config": ["[--profile debug] config --services", "config --volumes", "config --format json {some}"],
    "ls": ["ls [-a] [-q]", "ls [-a] --format json"],
    "cp": ["cp {one}:/version copy && cat copy"],
    "port": ["port web 80"],
    "images": ["images [-q] {some}"],
    "top": ["top web", "top worker"],
    "rm": ["rm -f [-s] {some}"],
    "version": ["version [--short]"],
}
EDITS = ["echo GREETING=hello{number} > .env", "echo code{number} > web/code", MOVE_TAG]


def verb_of(line):
    """Returns the first command of Compose in the line, or None."""
    return next((word for word in line.partition("docker compose")[2].split() if word in VERBS), None)


def generate(seed):
    """Returns lines with every verb, and with enough of `up` that most of them find something to act on."""
    dice = random.Random(seed)
    forms = ["docker compose " + dice.choice(FORMS[verb]) for verb in VERBS + ["up"] * 7] + EDITS
    dice.shuffle(forms)
    lines = []
    for number, form in enumerate(["docker compose up -d --build --pull always", *forms], 1):
        form = re.sub(r"\[(.*?)\]", lambda words: dice.choice(["", words[1]]), form)
        some = " ".join(dice.sample(SERVERS, dice.choice([0, 0, 1, 2])))
        lines.append(" ".join(form.format(one=dice.choice(SERVERS), some=some, number=number).split()))
    return [*lines, "docker compose --profile '*' down -v --remove-orphans"]
