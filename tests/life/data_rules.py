"""The three rules for data. They are judged by the rows on the disks, and never by the product's answers."""
import itertools

from history import Violation

RULES = ("never-empty", "one-writer", "nothing-deleted", "no-needless-wait")
NEVER_EMPTY, ONE_WRITER, NOTHING_DELETED, NO_NEEDLESS_WAIT = RULES


def in_same_slot(a, b):
    return (a.service_id, a.slot) == (b.service_id, b.slot)


def name_same_data(a, b):
    return (a.kind, a.source, a.part) == (b.kind, b.source, b.part)


def warns(plan, source, words):
    return any(line.startswith("Warning") and source in line and words in line for line in plan.splitlines())


def may_overlap(a, b):
    if "database" in (a.role, b.role):
        return False
    if in_same_slot(a, b):
        return "start-first" in (a.update_order, b.update_order)
    # The same application in another service has taken the place of the first one.
    return a.service_id == b.service_id or a.application != b.application


class Model:
    """In all functions, `files` has the result of `spans_of` for each file of rows, by its place."""

    def __init__(self, counters, rules=RULES):
        self.counters, self.rules = counters, rules
        # The writers whose data a later task can expect, the oldest first.
        self.history = []
        # How many rows of each writer have to be on some disk.
        self.counts = {}
        # The services that Docker's client has deployed without --prune.
        self.unannounced = set()
        # The pairs of services of which the manual says that no rule can tell them from sharing.
        self.uncovered = set()
        # The data of which a constraint may have given a service a separate copy.
        self.separated = set()

    def note_constraint(self, source, plan):
        """A service with a constraint mounts `source`. `plan` is None if the user could not see one."""
        if plan is None or warns(plan, source, "starts empty") or warns(plan, source, "separate files"):
            self.separated.add(source)

    def check_eviction(self, content, waiting):
        """`content`: whether each running reader sees its file. `waiting`: the services without data that
        have stayed down although another node could run them."""
        self.require(NEVER_EMPTY, all(content), "a reader has got an empty folder in place of its files")
        self.counters["needless waits"] += len(waiting)
        self.require(NO_NEEDLESS_WAIT, not waiting, f"the services {waiting} have no data, and stay down")

    def looks_like_sharing(self, a, b):
        """A rename that changes the variables too, of which no client has told the leader."""
        pair = frozenset((a.service_id, b.service_id))
        is_untold = a.service.split("_")[0] != b.service.split("_")[0] or b.service in self.unannounced
        variables = {(one.update_order, one.kind, one.source, one.version) for one in (a, b)}
        if is_untold and len(pair) == len(variables) == 2 and "database" not in (a.role, b.role):
            self.counters["renames that look like sharing"] += pair not in self.uncovered
            self.uncovered.add(pair)
        return pair in self.uncovered

    def require(self, rule, condition, text):
        if not condition and rule in self.rules:
            raise Violation(rule, text)

    def check(self, files, plan=None):
        """`plan`: what swarmctl has printed for a deployment since the last check."""
        for writer in self.lost(files):
            self.require(NOTHING_DELETED, False,
                         f"rows of {writer} in {writer.kind} {writer.source} are on no disk")
        for place, spans in files.items():
            for (a, earlier), (b, later) in itertools.combinations(spans.items(), 2):
                overlaps = earlier.last_line > later.first_line
                self.require(ONE_WRITER, not overlaps or may_overlap(a, b) or self.looks_like_sharing(a, b),
                             f"{a} and {b} have written to {place} at the same time")
        for _, writer, place in sorted((span.began, writer, place) for place, spans in files.items()
                                       for writer, span in spans.items()):
            if writer not in self.counts:
                self.check_start(writer, place, files[place], plan)
                self.history.append(writer)
            self.counts[writer] = max(self.counts.get(writer, 0), files[place][writer].count)

    def lost(self, files):
        return [writer for writer, count in self.counts.items() if count and
                not any(writer in spans and spans[writer].count >= count for spans in files.values())]

    def after_prune(self, files, needed):
        """`needed`: the names of the volumes that kept releases mount. The others may start empty again."""
        for writer in self.lost(files):
            self.require(NOTHING_DELETED, writer.source not in needed and writer.kind != "folder",
                         f"volume prune has deleted {writer.kind} {writer.source}, which is still needed")
            self.counts[writer] = 0
            self.history.remove(writer)
        # The files on a device outlive their volume, but nothing leads to their node any more.
        self.history = [one for one in self.history if "/" not in one.part or one.source in needed]

    def after_own_deletion(self, files):
        """The user has deleted files. That is no permission to start without them."""
        self.counts.update(dict.fromkeys(self.lost(files), 0))

    def last(self, condition):
        return next(filter(condition, reversed(self.history)), None)

    def predecessor(self, writer):
        """The last writer whose data this one has to find."""
        if writer.source in self.separated:
            return self.last(lambda other: name_same_data(writer, other) and in_same_slot(writer, other))
        if writer.kind == "volume":
            return self.last(lambda other: name_same_data(writer, other))
        if writer.kind == "folder":
            return self.last(lambda other: name_same_data(writer, other) and
                             (other.application, other.slot) == (writer.application, writer.slot))
        # These kinds mean the same data only for as long as the service mounts them.
        former = self.last(lambda other: in_same_slot(writer, other))
        return former if former and name_same_data(writer, former) else None

    def check_start(self, writer, place, spans, plan):
        is_empty = spans[writer].first_line == 0
        if expected := self.predecessor(writer):
            # A folder that has files on another node may be a share.
            self.require(NEVER_EMPTY, expected in spans or (writer.kind == "folder" and not is_empty),
                         f"{writer} has started on {place} without the rows of {expected}")
            self.counters["starts with data"] += expected in spans
        elif is_empty and plan is not None and (former := self.last(lambda old: in_same_slot(writer, old))):
            # The slot may have waited through a deployment in which another replica got other data.
            latest = self.last(lambda old: old.service_id == writer.service_id and
                               not name_same_data(old, writer)) or former
            # Any plan may name a volume that the service still mounts.
            is_told = any(warns(plan, old.source, "stay") if old.source == writer.source else
                          old.source in plan for old in (former, latest))
            self.require(NEVER_EMPTY, is_told,
                         f"{writer} has started empty, and the deployment did not name {former.source}")
