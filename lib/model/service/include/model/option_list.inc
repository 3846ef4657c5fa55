// Every option: SWARM_OPTION(name, type, fields of option::Declaration). Validation, warnings,
// rights, the descriptions of changes and docs/reference/labels.md follow from these declarations.
// model/options.h and options.cpp include this file.

// How tasks run
SWARM_OPTION(kExecutor, std::string_view, .key = "swarm.executor", .places = kService | kContainer,
    .replaces_tasks = true, .inherited = true, .may_be_empty = true, .example = "`process`",
    .sentence = "The tasks run with this [executor](orchestration.md#choose-an-executor), on "
                "nodes that have it.")
SWARM_OPTION(kPrivileged, bool, .key = "swarm.privileged", .places = kService | kContainer,
    .replaces_tasks = true, .inherited = true, .by_default = "false",
    .derived = {.compose_key = "privileged"},
    .sentence = "The containers are [privileged](privileges.md), if the managers and the node "
                "allow it.")
SWARM_OPTION(kDevices, std::string_view, .key = "swarm.devices", .places = kService | kContainer,
    .replaces_tasks = true, .inherited = true, .may_be_empty = true,
    .derived = {.compose_key = "devices"}, .example = "`/dev/net/tun`",
    .sentence = "The containers get these [devices](privileges.md).")
SWARM_OPTION(kGpus, std::string_view, .key = "swarm.gpus", .places = kService | kContainer,
    .replaces_tasks = true, .inherited = true, .may_be_empty = true,
    .derived = {.compose_key = "gpus"}, .example = "`all`, `2`",
    .sentence = "The containers get these [GPUs](privileges.md).")
// The members are in lib/policy/privileges/include/privileges/container_keys.h.
SWARM_OPTION(kContainerKey, std::string_view, .key = "swarm.container.",
    .places = kService | kContainer, .replaces_tasks = true, .inherited = true,
    .executors = "oci docker", .may_be_empty = true, .derived = {.compose_key = "{}"},
    .example = "`swarm.container.pid=host`",
    .sentence = "The containers get this [key of Compose](privileges.md#labels).")
SWARM_OPTION(kDockerSocket, std::string_view, .key = "swarm.docker-socket",
    .places = kService | kContainer, .replaces_tasks = true, .inherited = true,
    .may_be_empty = true, .example = "`viewer`",
    .sentence = "The mount of [Docker's socket](privileges.md#dockers-socket-in-a-container) "
                "allows only reading.")
SWARM_OPTION(kPublishAddress, std::string_view, .key = "swarm.publish-address",
    .places = kService | kContainer, .replaces_tasks = true, .may_be_empty = true,
    .derived = {.compose_key = "ports.host_ip"},
    .example = "an IP address, or `8080=127.0.0.1,53/udp=10.0.0.1`",
    .sentence = "Ports in mode `host` are open only [at these "
                "addresses](networks.md#ports-at-certain-addresses).")
SWARM_OPTION(kNetworkMode, std::string_view, .key = "swarm.network-mode", .places = kContainer,
    .inherited = true, .may_be_empty = true, .derived = {.compose_key = "network_mode"},
    .example = "`none`",
    .sentence = "The tasks have [only a loopback "
                "interface](networks.md#containers-without-networks).")
SWARM_OPTION(kContainerName, std::string_view, .key = "swarm.container-name", .places = kContainer,
    .derived = {.compose_key = "container_name"}, .example = "`mqtt`",
    .sentence = "Docker's socket on the task's node finds the container by this name.")
SWARM_OPTION(kExpose, std::string_view, .key = "swarm.expose", .places = kContainer,
    .derived = {.compose_key = "expose"}, .example = "`80,53/udp,9000-9010`",
    .sentence = "Docker's socket lists these ports as exposed.")
SWARM_OPTION(kGatewayNetwork, std::string_view, .key = "swarm.gateway-network",
    .places = kContainer, .inherited = true, .executors = "any",
    .derived = {.compose_key = "networks", .when_set = "the default route leads through {}",
    .when_removed = "no gw_priority"}, .example = "a network's name",
    .sentence = "The default route leads through this network.")
// See model/namespaces.h.
SWARM_OPTION(kShares, std::string_view, .key = "swarm.shares", .places = kService | kContainer,
    .replaces_tasks = true, .executors = "oci docker", .derived = {.compose_key = "sidecars",
    .when_set = "may join its namespaces ({})", .when_removed = "none"},
    .example = "`network,pid,ipc`",
    .sentence = "Services of its stack may join [these namespaces](networks.md#sidecars).")
SWARM_OPTION(kJoinNetwork, std::string_view, .key = "swarm.join.network",
    .places = kService | kContainer, .replaces_tasks = true, .inherited = true,
    .executors = "oci docker", .derived = {.compose_key = "network_mode"},
    .example = "`service:vpn`", .sentence = "The tasks have that service's network.")
SWARM_OPTION(kJoinPid, std::string_view, .key = "swarm.join.pid", .places = kService | kContainer,
    .replaces_tasks = true, .inherited = true, .executors = "oci docker",
    .derived = {.compose_key = "pid"}, .example = "`service:app`",
    .sentence = "The tasks see that service's processes.")
SWARM_OPTION(kJoinIpc, std::string_view, .key = "swarm.join.ipc", .places = kService | kContainer,
    .replaces_tasks = true, .inherited = true, .executors = "oci docker",
    .derived = {.compose_key = "ipc"}, .example = "`service:app`",
    .sentence = "The tasks have that service's shared memory.")
// A label, unlike a restart policy, can change without replacing the running tasks.
SWARM_OPTION(kMayComplete, bool, .key = "swarm.may-complete", .by_default = "false",
    .derived = {.compose_key = "restart",
    .when_set = "a task that exits with code 0 is not restarted",
    .when_removed = "the restart policy also applies to exit code 0"},
    .sentence = "A task that exits with 0 [is done](stacks.md#services-that-exit), whatever the "
                "restart policy says.")
SWARM_OPTION(kRunOnce, bool, .key = "swarm.run-once", .by_default = "false",
    .derived = {.compose_key = "restart", .when_set = "a task that fails is not restarted",
    .when_removed = "a task that fails is restarted"},
    .sentence = "A task that exits with an error [stays stopped](stacks.md#services-that-exit).")
SWARM_OPTION(kMayStartUnhealthy, bool, .key = "swarm.may-start-unhealthy", .by_default = "false",
    .derived = {.compose_key = "healthcheck",
    .when_set = "a failing check stops no task that is still starting or cannot be replaced",
    .when_removed = "a failing check stops any task"},
    .sentence = "An [unhealthy task](orchestration.md#health-checks) keeps running if it was never "
                "healthy, or may not be replaced.")
SWARM_OPTION(kAwaitPorts, bool, .key = "swarm.await-ports", .by_default = "false",
    .derived = {.compose_key = "ports",
    .when_set = "a new task gets requests once it accepts connections",
    .when_removed = "a new task gets requests once it is healthy or has started"},
    .sentence = "A new task [takes over](orchestration.md#rolling-updates) once it listens.")
SWARM_OPTION(kStopFirstWithData, bool, .key = "swarm.stop-first-with-data", .by_default = "false",
    .derived = {.hidden = true},
    .sentence = "A task that writes data [stops first](orchestration.md#rolling-updates), whatever "
                "the update order says.")
SWARM_OPTION(kCheckPorts, bool, .key = "swarm.check-ports", .replaces_tasks = true,
    .by_default = "true",
    .sentence = "Nodes [check the ports of its "
                "domains](domains.md#when-a-domain-does-not-answer).")
// model/hooks.h says where the commands are.
SWARM_OPTION(kPostStart, std::uint64_t, .key = "swarm.post-start", .places = kContainer,
    .written = true, .inherited = true, .executors = "oci docker", .least = 1, .most = 100,
    .derived = {.compose_key = "post_start"},
    .sentence = "the number of its [`post_start` hooks](stacks.md#hooks)")
SWARM_OPTION(kPreStop, std::uint64_t, .key = "swarm.pre-stop", .places = kContainer,
    .written = true, .executors = "oci docker", .least = 1, .most = 100,
    .derived = {.compose_key = "pre_stop"},
    .sentence = "the number of its [`pre_stop` hooks](stacks.md#hooks)")
SWARM_OPTION(kPrivilegedHooks, bool, .key = "swarm.privileged-hooks", .places = kContainer,
    .inherited = true, .executors = "oci docker", .by_default = "false",
    .derived = {.compose_key = "privileged hooks"},
    .sentence = "[Hooks](stacks.md#hooks) may be privileged, if the managers and the node allow "
                "privileged containers.")
// The node lends only the volumes of the task's own stack.
SWARM_OPTION(kVolumesFrom, std::string_view, .key = "swarm.volumes-from", .places = kContainer,
    .inherited = true, .executors = "oci docker", .derived = {.compose_key = "volumes_from"},
    .example = "`shop_db:ro,shop_web`",
    .sentence = "The tasks mount the anonymous volumes of [these services of their "
                "stack](stacks.md#volumes-of-another-service).")
// Any node may run the step: one that ignores this keeps no anonymous volumes for the service.
SWARM_OPTION(kStepOf, std::string_view, .key = "swarm.step-of", .places = kContainer,
    .derived = {.compose_key = "pre_start",
    .when_set = "the step mounts its service's anonymous volumes",
    .when_removed = "the step no longer mounts its service's anonymous volumes"},
    .example = "`shop_web`",
    .sentence = "The job is a [step](stacks.md#steps-before-a-service-starts) of that service.")
SWARM_OPTION(kLendsVolumes, bool, .key = "swarm.lends-volumes", .places = kContainer,
    .written = true, .executors = "oci docker", .by_default = "false",
    .sentence = "marks a job whose anonymous volumes are kept for `volumes_from`")
SWARM_OPTION(kRestartsWith, std::string_view, .key = "swarm.restarts-with",
    .derived = {.compose_key = "depends_on.restart"}, .example = "`shop_db,shop_cache`",
    .sentence = "`service restart` of one of these services [restarts it too](stacks.md#order).")
SWARM_OPTION(kPull, bool, .key = "swarm.pull", .inherited = true, .by_default = "true",
    .derived = {.compose_key = "pull_policy", .when_set = "no registry is asked for its tag",
    .when_removed = "its tag may be pulled"},
    .sentence = "Nodes may [ask a registry](images.md#how-image-names-are-resolved) for the "
                "image's tag.")

// Domains
SWARM_OPTION(kDomain, std::string_view, .key = "swarm.domain", .places = kService | kContainer,
    .plugin = "gateway", .may_be_empty = true,
    .example = "`shop.example.com:8000,shop.example.com:9000/api`",
    .sentence = "That port of the tasks is served at [the domain](domains.md#the-label) with "
                "HTTPS.")
SWARM_OPTION(kDomainPassword, std::string_view, .key = "swarm.domain.password",
    .places = kService | kContainer, .plugin = "gateway", .example = "a secret's name",
    .sentence = "Visitors need [a login](domains.md#passwords-redirects-and-more) from this "
                "secret.")
SWARM_OPTION(kDomainAllow, std::string_view, .key = "swarm.domain.allow",
    .places = kService | kContainer, .plugin = "gateway", .example = "`10.0.0.0/8`",
    .sentence = "Only these addresses may visit.")
SWARM_OPTION(kDomainProtect, std::string_view, .key = "swarm.domain.protect",
    .places = kService | kContainer, .plugin = "gateway", .example = "`/admin`",
    .sentence = "Only these paths are protected.")
SWARM_OPTION(kDomainRateLimit, std::string_view, .key = "swarm.domain.rate-limit",
    .places = kService | kContainer, .plugin = "gateway", .example = "`20/s`",
    .sentence = "Each visitor may send this many requests.")
SWARM_OPTION(kDomainRedirect, std::string_view, .key = "swarm.domain.redirect",
    .places = kService | kContainer, .plugin = "gateway",
    .example = "`www.example.com=example.com`",
    .sentence = "The first address redirects to the second.")
SWARM_OPTION(kDomainHeader, std::string_view, .key = "swarm.domain.header.",
    .places = kService | kContainer, .plugin = "gateway", .may_be_empty = true, .example = "any",
    .sentence = "Responses get this header.")
SWARM_OPTION(kDomainStripPrefix, bool, .key = "swarm.domain.strip-prefix",
    .places = kService | kContainer, .plugin = "gateway", .by_default = "false",
    .sentence = "Requests lose the domain's path.")
SWARM_OPTION(kDomainCompress, bool, .key = "swarm.domain.compress", .places = kService | kContainer,
    .plugin = "gateway", .by_default = "false",
    .sentence = "Responses are compressed.")
SWARM_OPTION(kDomainSticky, bool, .key = "swarm.domain.sticky", .places = kService | kContainer,
    .plugin = "gateway", .by_default = "false",
    .sentence = "A visitor stays with one task.")
SWARM_OPTION(kDomainGrpc, bool, .key = "swarm.domain.grpc", .places = kService | kContainer,
    .plugin = "gateway", .by_default = "false",
    .sentence = "The tasks speak gRPC.")
SWARM_OPTION(kDomainOwnChallenges, bool, .key = "swarm.domain.own-challenges",
    .places = kService | kContainer, .plugin = "gateway", .by_default = "false",
    .sentence = "The tasks answer their own ACME challenges.")

// Data
SWARM_OPTION(kVolumes, DataPolicy, .key = "swarm.volumes", .plugin = "local-volumes",
    .choices = "exclusive shared disposable",
    .sentence = "The service's [data](volumes.md#the-three-rules) has one writer, may have "
                "several, or may be lost.")
SWARM_OPTION(kVolumesNear, std::string_view, .key = "swarm.volumes.near", .plugin = "local-volumes",
    .example = "`shop_data,shop_media`",
    .sentence = "Its new volumes are created on the node that has these volumes.")
SWARM_OPTION(kMachine, std::string_view, .key = "swarm.machine", .plugin = "local-volumes",
    .may_be_empty = true, .example = "a hostname, or empty",
    .sentence = "The service runs on that node, unless its data is elsewhere. It also chooses "
                "[its project's node](stacks.md#where-services-run).")
SWARM_OPTION(kProjectNode, std::string_view, .key = "swarm.project-node", .plugin = "local-volumes",
    .may_be_empty = true, .derived = {.compose_key = "placement",
    .when_set = "on the project's node {}", .when_removed = "no longer tied to the project's node"},
    .example = "a hostname, or empty",
    .sentence = "The service runs on [its project's node](stacks.md#where-services-run). `stack "
                "deploy` sets the label to the node on which the project was first deployed.")
SWARM_OPTION(kBackup, bool, .key = "swarm.backup", .plugin = "backup",
    .sentence = "Its data is [backed up](backup.md#labels).")
SWARM_OPTION(kBackupSchedule, std::string_view, .key = "swarm.backup.schedule", .plugin = "backup",
    .example = "`0 * * * *`",
    .sentence = "Backups begin at these times.")
SWARM_OPTION(kBackupKeep, std::string_view, .key = "swarm.backup.keep", .plugin = "backup",
    .example = "`daily=7`",
    .sentence = "This many backups are kept.")
SWARM_OPTION(kBackupMaxPause, Duration, .key = "swarm.backup.max-pause", .plugin = "backup",
    .most = 600, .by_default = "10s", .example = "`30s`",
    .sentence = "A backup or `volume export` pauses the tasks at most this long.")
// The command runs in the live task.
SWARM_OPTION(kBackupDump, std::string_view, .key = "swarm.backup.dump", .plugin = "backup",
    .needs = Needs::kExecPermission, .example = "a command",
    .sentence = "A backup saves this command's output.")
SWARM_OPTION(kBackupDumpPath, std::string_view, .key = "swarm.backup.dump-path", .plugin = "backup",
    .example = "a path",
    .sentence = "The dump stands for the volume at this path.")
SWARM_OPTION(kBackupCheck, std::string_view, .key = "swarm.backup.check", .plugin = "backup",
    .example = "a command",
    .sentence = "This command tests a restored copy.")
SWARM_OPTION(kBackupCheckTimeout, Duration, .key = "swarm.backup.check-timeout", .plugin = "backup",
    .most = 3600, .by_default = "2m", .example = "`10m`",
    .sentence = "The test may take this long.")

// Automation
SWARM_OPTION(kSchedule, std::string_view, .key = "swarm.schedule", .plugin = "schedules",
    .example = "`30 3 * * mon-fri`, `@daily`",
    .sentence = "A job runs, or a service is restarted, at these times.")
SWARM_OPTION(kScheduleZone, std::string_view, .key = "swarm.schedule.zone", .plugin = "schedules",
    .example = "`America/New_York`",
    .sentence = "The schedule is in this time zone.")
SWARM_OPTION(kScheduleOverlap, Overlap, .key = "swarm.schedule.overlap", .plugin = "schedules",
    .choices = "skip queue replace", .by_default = "skip",
    .sentence = "This happens if the previous run has not finished.")
SWARM_OPTION(kScheduleMissed, Missed, .key = "swarm.schedule.missed", .plugin = "schedules",
    .choices = "skip once",
    .sentence = "This happens to runs that were missed without a leader.")
SWARM_OPTION(kScheduleOnDeploy, bool, .key = "swarm.schedule.on-deploy", .plugin = "schedules",
    .by_default = "false",
    .sentence = "A job also runs when it is created or changed.")
SWARM_OPTION(kRebalance, bool, .key = "swarm.rebalance", .plugin = "rebalancer",
    .sentence = "Tasks may be moved to even out the nodes.")
SWARM_OPTION(kAutoscaleMin, std::uint64_t, .key = "swarm.autoscale.min", .plugin = "autoscaler",
    .most = 100'000, .example = "`2`",
    .sentence = "The service keeps at least this many replicas.")
SWARM_OPTION(kAutoscaleMax, std::uint64_t, .key = "swarm.autoscale.max", .plugin = "autoscaler",
    .least = 1, .most = 100'000, .example = "`10`",
    .sentence = "The service gets at most this many replicas.")
SWARM_OPTION(kAutoscaleCpu, std::string_view, .key = "swarm.autoscale.cpu", .plugin = "autoscaler",
    .example = "`0.5`, `70%`",
    .sentence = "Each task should use this many CPUs.")
SWARM_OPTION(kAutoscaleMemory, std::string_view, .key = "swarm.autoscale.memory",
    .plugin = "autoscaler", .example = "`400MiB`, `80%`",
    .sentence = "Each task should use this much memory.")
// A query could read metrics that the deployer may not see.
SWARM_OPTION(kAutoscaleQuery, std::string_view, .key = "swarm.autoscale.query",
    .plugin = "autoscaler", .needs = Needs::kLabelPermission, .example = "a Prometheus query",
    .sentence = "This query measures the load.")
SWARM_OPTION(kAutoscaleTarget, double, .key = "swarm.autoscale.target", .plugin = "autoscaler",
    .example = "`2.5`",
    .sentence = "One replica can handle this load.")
SWARM_OPTION(kAutoscaleCooldown, Duration, .key = "swarm.autoscale.cooldown",
    .plugin = "autoscaler", .most = 86'400, .example = "`10m`",
    .sentence = "The load must stay low this long before scaling down.")
SWARM_OPTION(kImageUpdates, bool, .key = "swarm.image-updates", .plugin = "image-updates",
    .by_default = "false",
    .sentence = "The service [follows its tag](images.md#automatic-image-updates) in the "
                "registry.")

// Other objects
SWARM_OPTION(kCertificate, std::string_view, .key = "swarm.certificate", .places = kPayload,
    .may_be_empty = true, .example = "any",
    .sentence = "The secret is [a certificate for domains](certificates.md#your-own-certificate).")
SWARM_OPTION(kEngineHost, bool, .key = "swarm.engine-host", .places = kNode,
    .plugin = "engine-pool", .by_default = "false",
    .sentence = "The worker may [host "
                "engines](../../plugins/engine-pool/README.md#workers-as-hosts) that are known by"
                " their addresses.")
SWARM_OPTION(kDrain, Drain, .key = "swarm.drain", .places = kNode, .choices = "force",
    .sentence = "The node's [drain](orchestration.md#drains) waits for no replacement. `node "
                "drain --force` sets the label until the drain ends.")
SWARM_OPTION(kReplaceMachine, std::string_view, .key = "swarm.replace-machine", .places = kNode,
    .example = "`OLD/NEW`",
    .sentence = "Of two [cloned machines](../../plugins/dispatcher/README.md#cloned-machines), "
                "the refused machine at the address NEW replaces the machine at OLD.")
SWARM_OPTION(kEncrypt, bool, .key = "swarm.encrypt", .places = kCluster,
    .sentence = "All [traffic between nodes is encrypted](networks.md#encryption). `cluster "
                "update --encrypt` sets the label.")
SWARM_OPTION(kSilenceTimeout, Duration, .key = "swarm.silence-timeout", .places = kCluster,
    .most = 86'400, .example = "`0s` to `24h`",
    .sentence = "A machine may be [unreachable](outages.md#when-a-node-is-down) this long. "
                "`cluster update --silence-timeout` sets the label.")

// Written by swarmd and swarmctl
SWARM_OPTION(kDefinedIn, std::string_view, .key = "swarm.defined-in", .written = true,
    .derived = {.hidden = true}, .sentence = "the Compose file that defines the service")
SWARM_OPTION(kProjectName, std::string_view, .key = "swarm.project-name", .written = true,
    .derived = {.hidden = true},
    .sentence = "the project's name, if the stack has the files' `name` instead")
SWARM_OPTION(kVariables, std::string_view, .key = "swarm.variables", .written = true,
    .derived = {.hidden = true},
    .sentence = "the variables and env files that gave it values")
SWARM_OPTION(kRunOf, std::string_view, .key = "swarm.run-of", .written = true, .may_be_empty = true,
    .sentence = "the service from which `swarmctl run` created the job")
SWARM_OPTION(kRunDetached, bool, .key = "swarm.run-detached", .written = true, .executors = "any",
    .by_default = "false", .sentence = "marks a job of `swarmctl run --detach`")
SWARM_OPTION(kStopped, bool, .key = "swarm.stopped", .written = true, .by_default = "false",
    .derived = {.compose_key = "state", .when_set = "stopped", .when_removed = "it is started"},
    .sentence = "marks a service that is [stopped](orchestration.md#stop-and-start)")
SWARM_OPTION(kPreStart, std::string_view, .key = "swarm.pre-start", .places = kContainer,
    .written = true,
    .sentence = "a number that a deployment raises to run the [`pre_start` "
                "steps](stacks.md#steps-before-a-service-starts) again")
SWARM_OPTION(kExecutorMigrated, std::string_view, .key = "swarm.executor.migrated", .written = true,
    .may_be_empty = true,
    .sentence = "marks a `swarm.executor` that [the migration](compatibility.md#data) has "
                "written, so that deployments keep it")
SWARM_OPTION(kImageRenewal, std::string_view, .key = "swarm.image-renewal", .written = true,
    .derived = {.hidden = true},
    .sentence = "when the service last asked for [its tag's newest "
                "image](images.md#how-image-names-are-resolved), and from where")
SWARM_OPTION(kImageUpdatesTried, std::string_view, .key = "swarm.image-updates.tried",
    .written = true,
    .sentence = "the digest that [image updates](images.md#automatic-image-updates) skip")
SWARM_OPTION(kProjectPath, std::string_view, .key = "swarm.mount:", .written = true,
    .sentence = "where a [path of the project](stacks.md#data-stays-where-it-is) is stored")
SWARM_OPTION(kCopy, std::string_view, .key = "swarm.copy:", .places = kContainer, .written = true,
    .inherited = true, .executors = "oci docker", .derived = {.compose_key = "volumes", .hidden = true},
    .sentence = "the image with the [copied files](stacks.md#copied-files) of the mount at that "
                "path")
SWARM_OPTION(kRemounts, std::string_view, .key = "swarm.remounts", .places = kContainer,
    .written = true, .derived = {.compose_key = "volumes",
    .when_set = "a mounted file or folder was replaced on the node"},
    .sentence = "a number that a deployment raises if the source of a [live "
                "mount](stacks.md#mounts-of-a-project) was replaced")
SWARM_OPTION(kProjectFile, std::string_view, .key = "swarm.project-file", .places = kPayload,
    .written = true, .may_be_empty = true,
    .sentence = "the [project file](stacks.md#copied-files) that it contains")
SWARM_OPTION(kVersionOf, std::string_view, .key = "swarm.version-of", .places = kPayload,
    .written = true, .may_be_empty = true,
    .sentence = "its name in the stack")
// Plans ignore the alias with the service's key, so they would miss this change without a label.
SWARM_OPTION(kWithoutAlias, std::string_view, .key = "swarm.without-alias", .places = kContainer,
    .written = true, .derived = {.compose_key = "networks.use_service_name_alias",
    .when_set = "false on {}", .when_removed = "true"},
    .sentence = "the networks on which the service's key is no alias")
SWARM_OPTION(kNetworkOf, std::string_view, .key = "swarm.network-of", .places = kNetwork,
    .written = true,
    .sentence = "the name that it takes when its stack's services move to it")
SWARM_OPTION(kEngineNetwork, std::string_view, .key = "swarm.engine-network", .places = kNetwork,
    .written = true,
    .sentence = "the node whose Docker Engine has the network")
SWARM_OPTION(kVersionReplaced, bool, .key = "swarm.version-replaced", .places = kPayload,
    .written = true, .by_default = "false",
    .sentence = "`secret update` or `config update` has replaced it")
SWARM_OPTION(kVersionDeployed, std::string_view, .key = "swarm.version-deployed",
    .places = kPayload, .written = true,
    .sentence = "when it was last deployed")
