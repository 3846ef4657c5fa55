"""Makes a Compose project of several files from a seed."""
import collections
import posixpath
from random import Random

from values import Values
from yaml_text import Marked, Plain, document

KINDS = ("networks", "volumes", "secrets", "configs")
# These keys have the most rules, so they are chosen more often than the others.
COMMON_KEYS = ["environment", "env_file", "ports", "volumes", "secrets", "networks", "deploy", "build"]
RESET_INSIDE = ["environment", "labels", "annotations", "deploy", "healthcheck", "logging", "ulimits"]
# Each of these makes a service invalid.
FAULTS = {
    "text for a list": [{"volumes": "/srv:/data"}, {"ports": "80:80"}, {"networks": "default"},
                        {"secrets": "key"}, {"depends_on": "db"}, {"devices": "/dev/fuse"}],
    "map in a list": [{"environment": [{"MODE": "fast"}]}, {"labels": [{"a": "b"}]},
                      {"command": [{"a": "b"}]}],
    "list for a map": [{"deploy": ["replicas"]}, {"healthcheck": ["CMD"]}, {"ulimits": [1]},
                       {"logging": ["a"]}],
    "unknown key": [{"enviroment": {}}, {"deploy": {"replica": 1}}, {"ports": [{"target": 1, "public": 2}]}],
    "bad scalar": [{"read_only": "perhaps"}, {"deploy": {"replicas": "many"}}, {"stop_grace_period": "soon"},
                   {"shm_size": "big"}, {"healthcheck": {"interval": 10}}],
    "bad short form": [{"ports": ["80:http"]}, {"ports": ["70000:80"]}, {"ports": ["1-3:1-2"]},
                       {"ports": ["80/quic"]}, {"volumes": ["/a::ro"]}, {"extra_hosts": ["host"]}],
    "missing field": [{"volumes": [{"type": "tmpfs"}]}, {"ulimits": {"nofile": {"soft": 1}}}],
    "bad interpolation": [{"user": text} for text in ("${SET", "${}", "${1}", "${SET:=a}", "${SET }")],
    "required variable": [{"user": "${UNSET?}"}, {"user": "${EMPTY:?why}"}],
    "missing file": [{"env_file": "absent.env"}, {"label_file": ["absent"]},
                     {"extends": {"file": "absent.yaml", "service": "a"}}],
    "bad env file": [{"env_file": "quote.env"}, {"env_file": "name.env"}],
    "bad extends": [{"extends": "absent"}, {"extends": "broken"}],
    "undefined object": [{"networks": ["absent"]}, {"volumes": ["absent:/a"]}, {"secrets": ["absent"]},
                         {"configs": ["absent"]}, {"depends_on": ["absent"]}, {"depends_on": ["broken"]}],
    "contradiction": [
        {"mem_limit": "1g", "deploy": {"resources": {"limits": {"memory": "2g"}}}},
        {"cpus": 1, "deploy": {"resources": {"limits": {"cpus": 2}}}},
        {"network_mode": "host", "networks": ["default"]}, {"tmpfs": "/a", "volumes": ["/a"]},
        {"build": {"dockerfile": "a", "dockerfile_inline": "b"}},
        {"platform": "linux/arm64", "build": {"platforms": ["linux/amd64"]}},
        {"gpus": [{"count": 1, "device_ids": ["0"]}]}],
    "bad text": [{"environment": ["MODE = strict"]}, {"healthcheck": {"test": ["curl"]}},
                 {"command": "echo (a)"}, {"command": "echo 'a"}, {"pull_policy": "often"},
                 {"depends_on": {"absent": {"condition": "service_started", "required": False}}}],
    "bad YAML": [{"user": Plain("*absent")}, {"user": Plain("[a")}, {"user": "a", '"user"': "b"}],
}


class Counters(collections.Counter):
    """How often each feature was used. One that could have been chosen is there, even with zero."""

    def choose(self, random, feature, names):
        self.update({f"{feature}: {name}": 0 for name in names})
        name = random.choice(names)
        self[f"{feature}: {name}"] += 1
        return name

    def chance(self, random, feature, probability):
        taken = random.random() < probability
        self[feature] += taken
        return taken


class Scope:
    """The variables of the project, or of one that it includes."""

    def __init__(self, project, included=False):
        self.included = included
        self.project, self.random, self.count = project, project.random, project.count
        self.limits_at_top = self.random.random() < 0.25
        self.lines = []

    def variable(self, text):
        """Returns an expression whose value is `text`."""
        name = f"V{self.project.number()}"
        form = self.count.choose(self.random, "variable",
                                 ["file", "environment", "both", "default", "nested"])
        if form in ("file", "both", "nested"):
            self.lines.append(f"{name}='{'hidden' if form == 'both' else text}'\n")
        if form in ("environment", "both"):
            self.project.environment[name] = text
        if form == "default":
            return "${" + self.random.choice([f"{name}-", f"{name}:-", "EMPTY:-", "SET:+"]) + text + "}"
        if form == "nested":
            return f"${{UNSET:-${{{name}}}}}"
        return self.random.choice([f"${{{name}}}", f"${{{name}:-other}}", f"${{{name}:?}}", f"${name}"])

    def new_file(self, folder, suffix, text):
        """Returns the name of a new file, as seen from `folder`."""
        name = f"{self.random.choice(['', './', 'env/'])}f{self.project.number()}{suffix}"
        self.project.write(f"{folder}/{name}", text)
        return name

    def text(self, folder):
        return Values(self, folder, {}).env_text(["DOT_A", "DOT_B", "BETA"]) + "".join(self.lines)


class Files:
    """A command reads them in `start`, with `environment` and `options`. They are valid unless they have a
    `fault`, but swarmctl may refuse their `key`."""
    FOLDER = "work/shop"

    def __init__(self, seed):
        self.random, self.count = Random(seed), Counters()
        self.files, self.options, self.fault, self.key = {}, [], "", ""
        self.start, self.default_name = self.FOLDER, "shop"
        self.environment = {"HOME": "/home/user", "SET": "set", "EMPTY": "", "WITH_DOLLAR": "a$SET"}
        self._numbers = 0

    def number(self):
        self._numbers += 1
        return self._numbers

    def write(self, path, text):
        self.files[posixpath.normpath(path)] = text


class Project(Files):
    def __init__(self, seed):
        super().__init__(seed)
        self._main(seed)

    def _choose(self, feature, *names):
        return self.count.choose(self.random, feature, names)

    def _chance(self, feature, probability):
        return self.count.chance(self.random, feature, probability)

    def _keys(self, values, count, again=()):
        """Returns keys of a service, with some of those in `again`."""
        makers = values.service_keys()
        chosen = [key for key in again if key in makers and self.random.random() < 0.5]
        chosen += self.random.sample(list(makers), count) + self.random.sample(COMMON_KEYS, (count + 1) // 2)
        self.count.update({f"key: {key}": int(key in chosen) for key in makers})
        return {key: makers[key]() for key in dict.fromkeys(chosen)}

    def _overrides(self, values, base, first=True):
        keys = self._keys(values, 1, base)
        for key in [key for key in keys if key in base]:
            if self._chance("tag: !reset", 0.1):
                keys[key] = Marked("!reset", self.random.choice([None, [], {}]))
            elif self._chance("tag: !override", 0.15):
                keys[key] = Marked("!override", keys[key])
            # Compose misses this tag if the earlier value is a list, as it is after any merge.
            elif (first and "extends" not in base and key in RESET_INSIDE and base[key]
                  and isinstance(base[key], dict) and isinstance(keys[key], dict)
                  and self._chance("tag: inside a key", 0.7)):
                keys[key][self.random.choice(list(base[key]))] = Marked("!reset", None)
            elif key in ("deploy", "command", "entrypoint") and self._chance("key without a value", 0.2):
                keys[key] = None
        return keys

    def _derived(self, values, extends, base):
        """Returns a service that extends `base`, and whether it may get keys from anchors."""
        keys = self._overrides(values, base)
        # Along a chain, Compose loses an item that repeats one from before the previous service.
        if "extends" in base:
            keys = {key: value for key, value in keys.items() if not isinstance(value, (list, dict))}
        # In Compose, an anchor brings back a key that has !reset beside it.
        tagged = any(isinstance(value, Marked) for value in keys.values())
        return {"extends": extends, **keys}, "extends" not in base and not tagged

    def _extending(self, values, services, depth=0):
        """As _derived, with a base from `services` or from a new file."""
        if services and self._chance("extends: same file", 0.5):
            name = self.random.choice(list(services))
            return self._derived(values, self.random.choice([name, {"service": name}]), services[name])
        self.count["extends: other file"] += 1
        file = f"{self.random.choice(['', 'lib/', '../common/'])}base{self.number()}.yaml"
        path = posixpath.normpath(f"{values.folder}/{file}")
        there = Values(values.scope, posixpath.dirname(path), values.objects)
        if depth < 2 and self._chance("extends: chain", 0.3):
            base, _ = self._extending(there, {}, depth + 1)
        else:
            base = {"image": "base", **self._keys(there, 4)}
        self.write(path, document({"services": {"base": base}}, self.random))
        return self._derived(values, {"file": file, "service": "base"}, base)

    def _documents(self, scope, folder, prefix, overrides):
        """Returns a base file and the files that override it. Their paths count from `folder`."""
        objects = {kind: [f"{prefix}{kind[:3]}{i}" for i in (1, 2)] for kind in KINDS}
        values = Values(scope, folder, {**objects, "services": []})
        base = values.maybe(version="3.8")
        anchors = [f"a{self.number()}" for _ in range(self.random.randrange(3))]
        base |= {f"x-{name}": Marked(f"&{name}", self._keys(values, 2)) for name in anchors}
        base["x-labels"] = Marked("&labels", values.pairs("labels", ["shared", "team"]))
        services, value_makers, needed = {}, {}, []
        for name in [f"{prefix}{name}" for name in ("db", "api", "web", "job")[:self.random.randint(2, 4)]]:
            # A service depends only on earlier ones that are always active.
            own = value_makers[name] = Values(scope, folder, {**objects, "services": list(needed)})
            takes_anchors = True
            if self._chance("extends", 0.3):
                service, takes_anchors = self._extending(own, {other: services[other] for other in needed})
            else:
                service = {"image": own.value("nginx", "example.com/app:1.2"), **self._keys(own, 5)}
            if anchors and takes_anchors and self._chance("anchor: merge key", 0.4):
                aliases = [Plain(f"*{anchor}") for anchor in own.some(anchors)]
                service["<<"] = aliases if len(aliases) > 1 else aliases[0]
            if takes_anchors and self._chance("anchor: alias", 0.15):
                service["labels"] = Plain("*labels")
            if needed and self._chance("profiles", 0.3):
                service["profiles"] = own.some(["debug", "tools", "test"], 2)
            else:
                needed.append(name)
            services[name] = service
        base["services"] = services
        for kind in KINDS:
            base[kind] = {name: values.declaration(kind, name, True) for name in objects[kind]}
            if self._chance(f"external {kind}", 0.2):
                base[kind][objects[kind][1]] = values.one(
                    {"external": True}, {"external": True, "name": "theirs"},
                    {"external": {"name": "theirs"}})
        documents = [base]
        for index in range(overrides):
            more = {name: self._overrides(value_makers[name], services[name], index == 0)
                    for name in values.some(list(services))}
            if self._chance("override: new service", 0.2):
                more[f"{prefix}new{self.number()}"] = {
                    # Compose cannot merge this form of `gpus`, and no other file names this service.
                    "image": "new", **self._keys(values, 3), **values.maybe(gpus="all")}
            changed = {kind: {name: values.declaration(kind, name, False)}
                       for kind, (name, _) in objects.items()}
            documents.append({"services": more, **values.maybe(**changed)})
        return documents

    def _include(self, parent, depth=0):
        """Writes a project, and returns the item with which a file in the folder `parent` includes it."""
        name, scope = f"part{self.number()}", Scope(self, included=True)
        # In a nested include, Compose counts these two from the current folder.
        more = ["env_file", "project_directory"] if depth == 0 else []
        form = self._choose("include", "short", "long", "several paths", *more)
        folder = f"{parent}/{name}/root" if form == "project_directory" else f"{parent}/{name}"
        documents = self._documents(scope, folder, f"{name}-", int(form == "several paths"))
        if depth == 0 and form != "project_directory" and self._chance("include: nested", 0.2):
            documents[0]["include"] = [self._include(folder, 1)]
        paths = [f"{name}/part{i}.yaml" for i in range(len(documents))]
        for path, content in zip(paths, documents):
            self.write(f"{parent}/{path}", document(content, self.random))
        self.write(f"{folder}/{'part.env' if form == 'env_file' else '.env'}", scope.text(folder))
        return {"short": paths[0], "long": {"path": paths[0]}, "several paths": {"path": paths},
                "env_file": {"path": paths[0], "env_file": f"{name}/part.env"},
                "project_directory": {"path": paths[0], "project_directory": f"{name}/root"}}[form]

    def _break(self, content, folder, turn):
        """Adds an invalid service. The faults take turns, so that a short run has all of them."""
        faults = [(kind, keys) for kind in FAULTS for keys in FAULTS[kind]]
        self.fault, keys = faults[turn % len(faults)]
        self.count.update(["broken", f"fault: {self.fault}"])
        content["services"]["broken"] = {"image": "any", **keys}
        self.write(f"{folder}/quote.env", 'A="never closed\n')
        self.write(f"{folder}/name.env", "two words=1\n")

    def _main(self, seed):
        scope = Scope(self)
        layout = self._choose("files", "usual name", "override file", "options", "other folder",
                              "COMPOSE_FILE", "documents", "parent folder")
        folder = f"{self.FOLDER}/deploy" if layout == "other folder" else self.FOLDER
        self.default_name = posixpath.basename(folder)
        fixed = {"usual name": 0, "override file": 1, "parent folder": 1}
        overrides = fixed.get(layout, self.random.randint(1, 2))
        documents = self._documents(scope, folder, "", overrides)
        if self._chance("include", 0.3):
            documents[0]["include"] = [self._include(folder) for _ in range(self.random.randint(1, 2))]
        if self._chance("name", 0.3):
            self.random.choice(documents)["name"] = self.random.choice(["named", "My.Shop"])
        if self._chance("COMPOSE_PROJECT_NAME", 0.2):
            self.default_name = self.environment["COMPOSE_PROJECT_NAME"] = "staging"
        self.count.update({f"fault: {kind}": 0 for kind in FAULTS})
        if seed % 4 == 0:
            self._break(self.random.choice(documents), folder, seed // 4)

        texts = [document(content, self.random) for content in documents]
        if layout == "documents":
            texts = ["---\n".join(texts)]
        if layout in ("usual name", "override file", "documents", "parent folder"):
            stem = self.random.choice(["compose", "docker-compose"])
            suffix = self.random.choice(["yaml", "yml"])
            names = [f"{stem}.{suffix}", f"{stem}.override.{suffix}"]
        else:
            names = [posixpath.relpath(f"{folder}/base.yaml", self.FOLDER), "envs/prod.yaml", "local.yaml"]
            if layout == "COMPOSE_FILE":
                self.environment["COMPOSE_FILE"] = ":".join(names[:len(texts)])
            else:
                self.options += [("file", name) for name in names[:len(texts)]]
        for name, text in zip(names, texts):
            self.write(f"{self.FOLDER}/{name}", text)

        match self._choose("active profiles", "none", "option", "all", "environment", ".env"):
            case "option":
                self.options += [("profile", "debug"), ("profile", "test")]
                self.environment["COMPOSE_PROFILES"] = "tools"
            case "all":
                self.options.append(("profile", "*"))
            case "environment":
                self.environment["COMPOSE_PROFILES"] = "tools,test"
            case ".env":
                scope.lines.append("COMPOSE_PROFILES=debug\n")
        if layout == "parent folder":
            self.start = f"{self.FOLDER}/src/app"
            self.write(f"{self.start}/.env", "DOT_B=from below\n")
        if layout != "parent folder" and self._chance("other env files", 0.3):
            self.write(f"{folder}/.env", "DOT_A=not read\n")
            self.write(f"{self.FOLDER}/first.env", Scope(self).text(folder))
            self.write(f"{self.FOLDER}/envs/second.env", scope.text(folder))
            if self._chance("COMPOSE_ENV_FILES", 0.4):
                self.environment["COMPOSE_ENV_FILES"] = "first.env,envs/second.env"
            else:
                self.options += [("env-file", "first.env"), ("env-file", "envs/second.env")]
        else:
            self.write(f"{folder}/.env", scope.text(folder))
