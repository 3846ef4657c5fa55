"""The rules for the shop. Each rule reads the history at the end of a period, and yields its violations.
No rule believes the product."""
from collections.abc import Callable, Iterator

from history import History, Task

Rule = Callable[[History], Iterator[str]]
RULES: dict[str, Rule] = {}
# The manual promises that `status` reports a broken path within this time.
NOTICED_SECONDS = 30


def rule(function: Rule) -> Rule:
    RULES[function.__name__.replace("_", "-")] = function
    return function


def same_slot(a: Task, b: Task) -> bool:
    return (a.service, a.slot) == (b.service, b.slot)


def restarts(history: History) -> Iterator[tuple[Task, list[Task]]]:
    """Yields each new task of a service that nobody has changed, with the tasks that its slot had before."""
    for service in {"web", "db"} - history.now.changed:
        for task in history.now.tasks(service, "starts", "answers"):
            yield task, [old for old in history.before.running if same_slot(old, task)]


@rule
def same_definition(history: History) -> Iterator[str]:
    """Only a release changes the definition of a slot, also while an update is paused."""
    served = {task.definition for task in history.tasks("web", "serves")}
    # A version that keeps crashing often has no container.
    broken = [task for period in history.periods[:-1] for task in period.tasks("web", "starts")
              if task.definition not in served]
    for task, earlier in restarts(history):
        known = {old.definition for old in earlier + broken if same_slot(old, task)}
        if known and task.definition not in known:
            yield f"nobody has changed the service, but {task} has started in place of {sorted(known)}"
    if "web" not in history.now.changed:
        serving = {(task.slot, task.definition) for task in history.serving(history.now)}
        for old in history.serving(history.before):
            if (old.slot, old.definition) not in serving:
                yield f"nobody has changed the service, but no task serves in place of {old}"


@rule
def same_image(history: History) -> Iterator[str]:
    """All tasks of a release run one image: its replicas, their restarts, and those after a rollback."""
    first: dict[str, Task] = {}
    for task in history.tasks("web", "starts", "answers"):
        if first.setdefault(task.definition, task).image != task.image:
            yield f"{task} has another image than {first[task.definition]}"


@rule
def requested_image(history: History) -> Iterator[str]:
    """A release follows a moved tag if the operator asks for that, and only then."""
    for task in history.now.tasks("web", "starts", "answers"):
        if task.image not in history.images[task.definition]:
            yield f"{task} should have the image {' or '.join(sorted(history.images[task.definition]))}"


@rule
def same_hostname(history: History) -> Iterator[str]:
    """A slot keeps its hostname through restarts. The database has data, so releases keep its name too."""
    pairs = [(task, [old for old in earlier if old.definition == task.definition])
             for task, earlier in restarts(history)]
    if not history.now.may_replace_all:
        pairs += [(task, [old for old in history.before.running if same_slot(old, task)])
                  for task in history.now.tasks("db", "starts")]
    for task, earlier in pairs:
        if earlier and task.hostname not in {old.hostname for old in earlier}:
            yield f"{task} has the hostname {task.hostname}, but its slot had {earlier[0].hostname}"


@rule
def parallelism(history: History) -> Iterator[str]:
    """Only a stop-first update stops a task before its successor serves, and only in as many slots as its
    parallelism allows. A slot stays out of service until a new task serves in it."""
    now, serving = history.now, set(history.serving(history.before))
    if now.may_replace_all:
        return
    slots = history.before.slots & now.slots
    was_out = slots - {task.slot for task in serving}
    most = max((each.parallelism for each in now.releases), default=0)
    # A task that has only just begun to listen may not be known as healthy yet, so stopping it costs nothing.
    out, proven = set(was_out), set(serving)
    for kind, task in now.events:
        if task.service != "web" or task.slot not in slots:
            continue
        if kind == "serves":
            serving.add(task)
            out.discard(task.slot)
        elif kind == "answers":
            proven.add(task)
        elif kind == "stops":
            # A fault may end a successor just when its predecessor has been told to stop.
            if task.node not in now.may_end or task in history.before.running:
                serving.discard(task)
            is_replaced = any(same_slot(task, other) for other in serving - {task})
            if task in proven and not is_replaced and task.node not in now.may_end:
                out.add(task.slot)
                # An update replaces the tasks of an unreachable node in either order.
                limit = most if task.node in now.disturbed else now.stop_first_parallelism()
                if len(out) > limit:
                    yield (f"{task} was stopped, so the slots {sorted(out)} were out of service; "
                           f"at most {limit} may be")
    is_out = slots - {task.slot for task in history.serving(now)}
    if now.releases and is_out - was_out and len(is_out) > most:
        yield f"the release has left the slots {sorted(is_out)} out of service; at most {most} may be"


@rule
def whole_migration(history: History) -> Iterator[str]:
    """No release or rollback stops a migration, starts a second one beside it, or restarts its database."""
    now, running = history.now, set[Task]()
    for kind, task in now.events:
        if task.service == "migrate" and kind == "starts":
            if running:
                yield f"{task} has started beside {min(running)}"
            # The managers replace the task of an unreachable node, and a drain stops it.
            if task.node not in now.may_end | (now.disturbed & now.may_fail):
                running.add(task)
        elif task.service == "migrate" and kind == "ends":
            running.discard(task)
        elif task.service == "db" and kind == "stops" and running and task.node not in now.may_end:
            yield f"{task} was stopped while {min(running)} used it"
    for task in running:
        yield f"{task} was stopped before its end"


@rule
def no_needless_restart(history: History) -> Iterator[str]:
    """A database keeps its process through an outage, and a job that must not restart runs once."""
    now = history.now
    for service in {"db", "store"} - now.changed:
        for task in now.tasks(service, "starts", "stops"):
            if task.node not in now.may_end:
                yield f"{task} was stopped or started, although its machine and its service are as they were"
    if "job" not in now.changed and not now.may_end:
        for task in now.tasks("job", "starts"):
            yield f"{task} runs the job a second time"


def was_without_replica(history: History) -> bool:
    """Whether, at some time, no replica served on a node whose tasks had to go on."""
    now = history.now
    serving = {task for task in history.serving(history.before) if task.node not in now.may_end}
    # Tasks lose their traffic before their stop signal, and not all wait equally long for it. So if an update
    # may stop all replicas at once, one successor can be up before the last signal.
    if len(serving) <= now.stop_first_parallelism() and serving <= set(now.tasks("web", "stops")):
        return True
    stopped = set()
    for kind, task in now.events:
        if not serving:
            break
        if kind == "stops":
            stopped.add(task)
        elif task.service == "web" and task.node not in now.may_end:
            # After a restart, a task listens some time before it gets requests.
            if kind == "answers" or (kind == "serves" and not now.may_end):
                serving.add(task)
        serving -= stopped
    return not serving


@rule
def no_failed_request(history: History) -> Iterator[str]:
    """Every node answers every visitor, unless a step has allowed an interruption or no replica is left.
    An order needs the database and the nodes on the way too."""
    now = history.now
    failed = [each for each in now.failed_visits if each[0] not in now.may_fail]
    if not now.may_fail and not now.may_end and "db" not in now.changed:
        failed += now.failed_orders
    if failed and not now.may_replace_all and not was_without_replica(history):
        yield f"{len(failed)} requests have failed, the first at {failed[0][0]}: {failed[0][1]}"


@rule
def password_holds(history: History) -> Iterator[str]:
    """No node ever serves the content of a release with a password without that password. The rule does not
    depend on timing, because the content exists only in that release."""
    for node, page in history.now.open_pages.copy():
        if page == "private":
            yield f"{node} has served the private page without the password"


@rule
def failure_is_reported(history: History) -> Iterator[str]:
    """If a visitor has failed for half a minute, `status` does not say that all is well."""
    for verdict in history.now.verdicts:
        if verdict.says_no_problems and verdict.failing_seconds >= NOTICED_SECONDS:
            yield (f"{verdict.failing_visitor} had failed for {verdict.failing_seconds:.0f} s, "
                   "and status saw no problem")


@rule
def no_false_outage(history: History) -> Iterator[str]:
    """`status` never says OUTAGE about a service that has served throughout, and without delay."""
    now = history.now
    served = {"web": not (now.failed_visits or "visits" in now.delayed or was_without_replica(history)),
              "db": not (now.failed_orders or "orders" in now.delayed
                         or now.tasks("db", "starts", "stops", "ends"))}
    for verdict in [] if now.may_replace_all else now.verdicts:
        for service, text in verdict.outages.items():
            if served.get(service):
                yield f"{service} has served throughout, but status said: {text}"
