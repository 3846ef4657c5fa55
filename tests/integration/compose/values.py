"""Random values for the keys of a Compose file, in all their short and long forms.

Names, ports and targets come from small sets, so that the files of a project often speak of the same thing.
"""
from yaml_text import Plain

NAMES = ["ALPHA", "BETA", "GAMMA", "SET", "EMPTY", "UNSET", "DOT_A", "DOT_B"]
LABELS = ["team", "com.example.tier", "traefik.enable", "note"]
TEXTS = [
    "plain", "two words", "", "a=b", "grüße 日本", "it's", 'say "hi"', "a: b # c", " padded ", "null", "007",
    "true", "C:\\dir\\new", "line 1\nline 2\n", "tab\there",
    "{print $1}", "^/api/.*$", "$(date)", "$2y$10", "pa$$word", "$${SET}", "$$$SET", "$SET/x", "${SET}x",
    "$UNSET", "${DOT_A}-${DOT_B-none}", "${EMPTY-a}${EMPTY:-b}", "${UNSET:+a}${SET+b}", "${SET:?needed}",
    "${UNSET:-${EMPTY:-${SET}}}", '${UNSET:-{"a": 1}}', "${SET:-${UNSET:?never}}", "${WITH_DOLLAR}",
    "${COMPOSE_PROJECT_NAME}"]
ENV_VALUES = [
    "plain", "", "two words  ", "a # comment", "a#b", "#fff", "a=b:c", "grüße", "back\\slash\\n",
    "$2y$10", "secret$", "$$SET", "ab$cd", "${SET}/x", "$ALPHA-$BETA", "${GAMMA:-none}", "${DOT_A}",
    '"a # b" # c', '"C:\\dir\\data"', '"a\\nb\\t\\"c\\"\\\\"', '"\\$SET $SET"', '"\\0101"', '""',
    "'$SET \\n'", "'it\\'s'", '"line 1\nline 2"', "'line 1\n\nline 2'"]


class Values:
    """`scope` defines variables and writes files. `objects` has the names that a service may refer to."""

    def __init__(self, scope, folder, objects):
        self.scope, self.folder, self.objects = scope, folder, objects
        self.random, self.count = scope.random, scope.count

    def one(self, *choices):
        return self.random.choice(choices)

    def some(self, choices, most=3):
        return self.random.sample(choices, self.random.randint(1, min(most, len(choices))))

    def any_of(self, **fields):
        return {key: fields[key] for key in self.some(list(fields), len(fields))}

    def maybe(self, **fields):
        return {key: value for key, value in fields.items() if self.random.random() < 0.4}

    def form(self, feature, **forms):
        """Returns one of the forms of a key, and counts it."""
        name = self.count.choose(self.random, feature, list(forms))
        return forms[name]()

    def value(self, *choices):
        """Returns one of the choices, now and then through a variable."""
        value = self.one(*choices)
        if self.random.random() > 0.15:
            return value
        return self.scope.variable(str(value).lower() if isinstance(value, bool) else str(value))

    def boolean(self):
        return self.value(True, False, True, "true", "false", Plain("yes"), Plain("off"))

    def duration(self):
        return self.value("10s", "1m30s", "500ms", "1h", "1.5s", "1w1.5d")

    def size(self):
        return self.value("64m", "1g", "128M", "512mb", "1.5G", "65536k", "268435456")

    def path(self, name):
        return self.one("./", "./sub/../", "../", "/srv/", "~/") + name

    def pairs(self, feature, names, bare=False):
        def as_map():
            # In an included project, Compose fills in a missing value from its .env only in a list.
            scalars = [8080, -1, True, Plain("no"), 1.5] + [None] * (3 * (bare and not self.scope.included))
            return {name: self.one(*TEXTS, *scalars) for name in self.some(names)}

        def as_list():
            return [name if bare and self.random.random() < 0.2 else f"{name}={self.one(*TEXTS)}"
                    for name in self.some(names)]
        return self.form(feature, map=as_map, list=as_list)

    def text_or_list(self, feature, *choices):
        return self.form(feature, text=lambda: self.value(*choices), list=lambda: self.some(choices))

    def env_text(self, names):
        lines = []
        for name in self.some(names, 4):
            value = self.one(*ENV_VALUES)
            lines.append(self.form("env line", equals=lambda: f"{name}={value}", bare=lambda: name,
                                   export=lambda: f"export {name}={value}", colon=lambda: f"{name}: {value}",
                                   spaces=lambda: f"\n# comment\n  {name} = {value}"))
        return "".join(line + self.one("\n", "\n", "\r\n") for line in lines)

    def env_file(self):
        def written():
            return self.scope.new_file(self.folder, ".env", self.env_text(NAMES))

        def raw():
            one_line = [value for value in ENV_VALUES if "\n" not in value]
            text = "".join(f"{name}={self.one(*one_line)}\n" for name in self.some(NAMES)) + "SET\n"
            return {"path": self.scope.new_file(self.folder, ".env", text), "format": "raw"}

        def item():
            return self.form("env_file item", short=written, raw=raw,
                             long=lambda: {"path": written(), **self.maybe(required=self.one(True, False))},
                             missing=lambda: {"path": "missing.env", "required": False})
        return self.form("env_file", text=written, list=lambda: [item() for _ in range(self.one(1, 2, 3))])

    def label_file(self):
        return [self.scope.new_file(self.folder, ".labels", self.env_text(LABELS))
                for _ in range(self.one(1, 2))]

    def command(self):
        return self.form("command", empty=lambda: [],
                         text=lambda: self.one("serve --port 80", "sh -c 'echo $$HOME'", 'run "a b" ${SET}'),
                         list=lambda: self.some(TEXTS))

    def port(self, target):
        published = target + self.one(8000, 8000, 9000)
        return self.form(
            "port", number=lambda: target, target=lambda: f"{target}/{self.one('tcp', 'udp')}",
            published=lambda: f"{self.value(published)}:{target}{self.one('', '', '/udp')}",
            address=lambda: f"{self.one('127.0.0.1', '[::2]', '0.0.0.0')}:{self.one(published, '')}:{target}",
            ranges=lambda: f"{published}-{published + 1}:{target}-{target + 1}",
            range_to_one=lambda: f"{published + 2000}-{published + 2005}:{target}",
            long=lambda: {"target": self.value(target), **self.maybe(
                # Compose does not see that a number and a text are the same port.
                published=self.one(published + 500, self.value(str(published))),
                protocol=self.value("tcp", "udp"),
                mode=self.value("host", "ingress"), host_ip="127.0.0.1", name="web", app_protocol="http")})

    def mount(self, target):
        volume = self.one(*self.objects["volumes"])
        shared = {"target": target, **self.maybe(read_only=self.boolean())}
        return self.form(
            "mount", anonymous=lambda: target,
            volume=lambda: f"{volume}:{target}{self.one('', ':ro', ':rw', ':nocopy', ':ro,nocopy')}",
            bind=lambda: f"{self.value(self.path('data'), '.', '~')}:{target}"
                         + self.one("", "", ":ro", ":ro,z", ":rshared", ":Z"),
            long_volume=lambda: {"type": "volume", "source": volume, **shared,
                                 **self.maybe(volume=self.any_of(nocopy=self.boolean(), subpath="part"))},
            long_bind=lambda: {"type": "bind", "source": self.value(self.path("conf"), "conf"), **shared,
                               **self.maybe(consistency="cached", bind=self.any_of(
                                   propagation="rslave", create_host_path=self.one(True, False)))},
            tmpfs=lambda: {"type": "tmpfs", **shared, **self.maybe(tmpfs=self.any_of(
                size=self.one(self.size(), 4096), mode=self.one(Plain("01777"), Plain("0o700"), 493)))})

    def grants(self, kind):
        def long(name):
            mode = self.one(Plain("0440"), Plain("0o400"), 256, "0444", "440")
            return {"source": name, **self.maybe(target=self.one(f"/etc/{name}", f"{name}.txt"), uid="103",
                                                 gid=self.value("7"), mode=mode)}
        return [self.form(kind, short=lambda: name, long=lambda: long(name))
                for name in self.some(self.objects[kind])]

    def networks(self):
        names = self.some(self.objects["networks"] + ["default"])
        return self.form("networks", list=lambda: names, map=lambda: {
            name: self.one(None, {}, self.any_of(aliases=self.some(["db", "cache", "api"]),
                                                 driver_opts={"mtu": self.value("1400")})) for name in names})

    def depends_on(self):
        def long():
            condition = self.value("service_started", "service_healthy", "service_completed_successfully")
            return {"condition": condition,
                    **self.maybe(required=self.one(True, False), restart=self.boolean())}
        names = self.some(self.objects["services"])
        return self.form("depends_on", list=lambda: names, map=lambda: {name: long() for name in names})

    def healthcheck(self):
        test = self.form("healthcheck", text=lambda: "curl localhost:$$PORT || exit 1", none=lambda: ["NONE"],
                         list=lambda: self.one(["CMD", "check", "${SET}"], ["CMD-SHELL", "exit 0"],
                                               ["CMD", "curl", Plain("http://app/?full=1")]))
        return self.any_of(test=test, interval=self.duration(), timeout=self.duration(),
                           retries=self.value(3, 5), start_period=self.duration(),
                           start_interval=self.duration(), disable=self.boolean())

    def deploy(self):
        def rollout():
            return self.any_of(parallelism=self.value(0, 2), delay=self.duration(), monitor=self.duration(),
                               order=self.value("start-first", "stop-first"), failure_action="pause",
                               max_failure_ratio=self.value(0.5, 0.25))

        def resources():
            return self.any_of(cpus=self.value(0.5, "0.25", 2, "1.50"), memory=self.size())
        fields = dict(
            labels=self.pairs("deploy.labels", LABELS), update_config=rollout(), rollback_config=rollout(),
            endpoint_mode="vip", mode="replicated",
            placement=self.any_of(constraints=self.some(["node.role==worker", "node.labels.a == ${SET}"]),
                                  preferences=[{"spread": self.one("node.labels.zone", "node.labels.rack")}],
                                  max_replicas_per_node=self.value(1, 2)),
            restart_policy=self.any_of(condition=self.value("any", "on-failure", "unless-stopped", "no"),
                                       delay=self.duration(), max_attempts=self.value(0, 3),
                                       window=self.duration()))
        # Compose refuses a service that has these both here and at its top.
        if not self.scope.limits_at_top:
            fields.update(replicas=self.value(0, 1, 3),
                          resources=self.any_of(limits={**resources(), **self.maybe(pids=self.value(100))},
                                                reservations=resources()))
        return self.maybe(**fields)

    def ulimits(self):
        return {name: self.form("ulimit", number=lambda: self.value(1024, -1),
                                pair=lambda: {"soft": self.value(100, 200), "hard": self.value(300)})
                for name in self.some(["nofile", "nproc", "memlock"])}

    def extra_hosts(self):
        hosts = {name: self.one("10.0.0.1", "10.0.0.2", "::1") for name in self.some(["one", "two", "three"])}
        return self.form("extra_hosts", map=lambda: hosts,
                         several=lambda: {name: [address, "10.0.0.9"] for name, address in hosts.items()},
                         list=lambda: [name + self.one("=", ":") + hosts[name] for name in hosts])

    def devices(self):
        return [self.form("device", short=lambda: name + self.one("", f":{name}", ":/dev/x:r"),
                          long=lambda: {"source": name, "target": name, "permissions": "rw"})
                for name in self.some(["/dev/fuse", "/dev/net/tun"], 1)]

    def build(self):
        context = self.value(".", "./app", "app", "../other", "https://example.com/app.git#main")
        return self.form("build", text=lambda: context, map=lambda: self.maybe(
            context=context, dockerfile=self.value("Dockerfile.prod", "docker/Dockerfile"), target="final",
            # Compose does not look for these in the .env of an included project.
            args=self.pairs("build.args", ["ALPHA", "SET", "EMPTY", "UNSET"], bare=True),
            labels=self.pairs("build.labels", LABELS),
            no_cache=self.boolean(), cache_from=self.some(["app:1", "app:2"]),
            additional_contexts=self.one({"lib": "./lib"}, ["base=docker-image://alpine", "lib=../lib"])))

    def service_keys(self):
        """Returns a function for each key of a service."""
        keys = {
            "environment": lambda: self.pairs("environment", NAMES, bare=True),
            "labels": lambda: self.pairs("labels", LABELS),
            "annotations": lambda: self.pairs("annotations", LABELS),
            "sysctls": lambda: self.one({"net.core.somaxconn": self.value(1024)}, ["net.ipv4.ip_forward=1"]),
            "entrypoint": self.command,
            "ports": lambda: [self.port(target) for target in self.some([80, 90, 443])],
            "expose": lambda: self.some([3000, "4000", "5000/udp"]),
            "volumes": lambda: [self.mount(target) for target in self.some(["/data", "/etc/app", "/cache"])],
            "secrets": lambda: self.grants("secrets"),
            "configs": lambda: self.grants("configs"),
            "tmpfs": lambda: self.text_or_list("tmpfs", "/run", "/tmp:size=64m,mode=1777"),
            "dns": lambda: self.one(self.text_or_list("dns", "10.0.0.53", "10.0.1.53"), ["${EMPTY}"]),
            "dns_search": lambda: self.text_or_list("dns_search", "example.com", "example.org"),
            "dns_opt": lambda: self.some(["use-vc", "ndots:2"]),
            "cap_add": lambda: self.some(["NET_ADMIN", "SYS_TIME", "CHOWN"]),
            "cap_drop": lambda: self.some(["ALL", "MKNOD"]),
            "logging": lambda: self.any_of(driver=self.value("json-file", "syslog"), options=self.any_of(
                tag=self.one(*TEXTS), labels="team", **{"max-file": self.one(3, "5")})),
            "gpus": lambda: [{"driver": "nvidia", "count": self.one(1, "all")}],
            "stop_grace_period": self.duration,
            "shm_size": self.size,
            "stop_signal": lambda: self.value("SIGINT", "SIGUSR1"),
            "user": lambda: self.value("1000", "app:app"),
            "working_dir": lambda: self.value("/app", "/srv/my app"),
            "hostname": lambda: self.value("web", "db-1"),
            "restart": lambda: self.value("no", "always", "on-failure:3", "unless-stopped"),
            "platform": lambda: self.value("linux/amd64", "linux/arm64"),
            "x-note": lambda: {"any": [self.one(*TEXTS)]},
            **dict.fromkeys(["read_only", "init", "tty", "stdin_open", "privileged"], self.boolean),
            **{key: getattr(self, key) for key in [
                "env_file", "label_file", "command", "networks", "deploy", "healthcheck", "ulimits",
                "extra_hosts", "devices", "build"]},
        }
        if self.objects["services"]:
            keys["depends_on"] = self.depends_on
        if self.scope.limits_at_top:
            keys.update(mem_limit=self.size, mem_reservation=self.size, cpus=lambda: self.value(0.5, "1.5"),
                        scale=lambda: self.value(1, 2), pids_limit=lambda: self.value(50))
        return keys

    def declaration(self, kind, name, first):
        """Returns a network, volume, secret or config. Only the `first` file gives it its content."""
        labels = self.maybe(labels=self.pairs(f"labels of {kind}", LABELS), name=self.value(f"own-{name}"))
        if kind == "networks":
            return labels | self.maybe(
                driver="overlay", attachable=self.boolean(), internal=self.boolean(),
                driver_opts={self.one("encrypted", "mtu"): self.one("", 1400)},
                ipam={"config": [{"subnet": self.value("10.1.0.0/24", "10.2.0.0/24")}]}) or None
        if kind == "volumes":
            options = self.any_of(type="nfs", device=":/x")
            return labels | self.maybe(driver="local", driver_opts=options) or None
        if not first:
            # Compose cannot merge the labels of these if one file has a list and the other a map.
            return self.maybe(name=self.value(f"other-{name}"))
        forms = {"file": lambda: {"file": self.value(self.scope.new_file(self.folder, ".txt", "content"))}}
        # Compose refuses an included config that has `environment`.
        if kind == "secrets" or not self.scope.included:
            forms["environment"] = lambda: {"environment": self.one("SET", "WITH_DOLLAR")}
        if kind == "configs":
            forms["content"] = lambda: {"content": "text " + self.one(*TEXTS)}
        return labels | self.form(f"source of {kind}", **forms)
