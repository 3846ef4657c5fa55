#include "compose/schema.h"

#include <span>
#include <string>

namespace swarm::ctl::compose {
namespace {

// A row of the schema's table: a Key with chainable setters.
struct Row : Key {
  constexpr Row(std::string_view names, Shape form) : Key{names, form} {}

  // clang requires this template to be defined before the functions that use it.
  template <class Value>
  constexpr Row With(Value Key::* member, Value value) const {
    Row row = *this;
    row.*member = value;
    return row;
  }

  constexpr Row Path(PathKind kind = PathKind::kLocal) const { return With(&Key::path_kind, kind); }
  constexpr Row Merges(Merging how) const { return With(&Key::merging, how); }
  constexpr Row Words(std::string_view all) const { return With(&Key::words, all); }
  constexpr Row Short(std::string_view key) const { return With(&Key::short_key, key); }
  constexpr Row Like(std::string_view other) const { return With(&Key::like, other); }
  constexpr Row Only(std::string_view names) const { return With(&Key::only, names); }
  constexpr Row OrOne() const { return With(&Key::or_one, true); }
  constexpr Row Required() const { return With(&Key::required, true); }
  constexpr Row Range(std::int64_t least, std::int64_t most = Key().max) const {
    return With(&Key::min, least).With(&Key::max, most);
  }
  constexpr Row Harmless() const { return With(&Key::fate, Fate::kHarmless); }
  constexpr Row Unless(std::string_view value) const { return With(&Key::neutral, value); }
  constexpr Row Refused(std::string_view why) const {
    return With(&Key::fate, Fate::kRefused).With(&Key::reason, why);
  }
};

// The table is Compose's schema, plus two extensions that swarmctl has always accepted: `content`
// in secrets, and a single text in place of some lists.
std::span<const Row> Table() {
  using enum Shape;
  using enum Merging;
  constexpr std::int64_t kMaxInt32 = std::numeric_limits<std::int32_t>::max();
  constexpr std::string_view kDerivedMac =
      "a MAC address follows from the IPv4 address; for a constant one, set ipv4_address";
  // The keys that describe one container, without those for a service's ports, order and replicas.
  constexpr std::string_view kKeysOfContainer =
      "annotations blkio_config cap_add cap_drop cgroup cgroup_parent command configs cpu_count "
      "cpu_percent cpu_period cpu_quota cpu_rt_period cpu_rt_runtime cpu_shares cpus cpuset "
      "credential_spec device_cgroup_rules devices dns dns_opt dns_search domainname entrypoint "
      "env_file environment extra_hosts gpus group_add hostname image init ipc isolation "
      "label_file labels logging mac_address mem_limit mem_reservation mem_swappiness "
      "memswap_limit models network_mode networks oom_kill_disable oom_score_adj pid pids_limit "
      "platform privileged pull_policy pull_refresh_after read_only runtime secrets security_opt "
      "shm_size stop_grace_period stop_signal storage_opt sysctls tmpfs ulimits umask "
      "use_api_socket user userns_mode uts volumes volumes_from working_dir";
  static constexpr Row kRows[] = {
      Row("version", kText),
      Row("name", kText),
      Row("include", kMaps).Short("path"),
      Row("include.path", kTexts).Path(PathKind::kContext).OrOne().Required().Merges(kWhole),
      Row("include.env_file", kTexts).Path().OrOne().Merges(kWhole),
      Row("include.project_directory", kText).Path(),

      Row("services", kNamed),
      Row("services.annotations", kPairs),
      Row("services.attach", kBoolean).Harmless(),
      Row("services.blkio_config", kMap),
      Row("services.blkio_config.device_read_bps", kMaps),
      Row("services.blkio_config.device_read_bps.path", kText),
      Row("services.blkio_config.device_read_bps.rate", kSize),
      Row("services.blkio_config.device_read_iops", kMaps)
          .Like("services.blkio_config.device_read_bps"),
      Row("services.blkio_config.device_write_bps", kMaps)
          .Like("services.blkio_config.device_read_bps"),
      Row("services.blkio_config.device_write_iops", kMaps)
          .Like("services.blkio_config.device_read_bps"),
      Row("services.blkio_config.weight", kInteger),
      Row("services.blkio_config.weight_device", kMaps),
      Row("services.blkio_config.weight_device.path", kText),
      Row("services.blkio_config.weight_device.weight", kInteger),
      Row("services.cap_add", kTexts).OrOne(),
      Row("services.cap_drop", kTexts).OrOne(),
      Row("services.cgroup", kWord).Words("host private"),
      Row("services.cgroup_parent", kText)
          .Refused(
              "each node chooses the parent in its executor's settings; use cpus and mem_limit"),
      Row("services.command", kCommand).Merges(kWhole),
      Row("services.configs", kMaps).Short("source").Merges(kByTarget),
      Row("services.configs.source", kText).Required(),
      Row("services.configs.target", kText),
      Row("services.configs.uid", kText),
      Row("services.configs.gid", kText),
      Row("services.configs.mode", kMode),
      Row("services.container_name", kText),
      // Docker Engines act on these two only under Windows.
      Row("services.cpu_count", kInteger).Harmless(),
      Row("services.cpu_percent", kNumber).Harmless(),
      Row("services.cpu_period", kInteger),
      Row("services.cpu_quota", kInteger).Range(-1),
      Row("services.cpu_rt_period", kText),
      Row("services.cpu_rt_runtime", kText),
      Row("services.cpu_shares", kInteger),
      Row("services.cpus", kCpus),
      Row("services.cpuset", kText),
      Row("services.credential_spec", kMap).Refused("it is for Windows; remove it"),
      Row("services.credential_spec.config", kText),
      Row("services.credential_spec.file", kText),
      Row("services.credential_spec.registry", kText),
      Row("services.depends_on", kDependencies),
      Row("services.depends_on.condition", kWord)
          .Words("service_started service_healthy service_completed_successfully"),
      Row("services.depends_on.required", kBoolean),
      Row("services.depends_on.restart", kBoolean),
      Row("services.develop", kMap).Harmless(),
      Row("services.develop.watch", kMaps),
      Row("services.develop.watch.action", kWord)
          .Words("rebuild sync restart sync+restart sync+exec")
          .Required(),
      Row("services.develop.watch.exec", kMap).Like("services.post_start"),
      Row("services.develop.watch.ignore", kTexts).OrOne(),
      Row("services.develop.watch.include", kTexts).OrOne(),
      Row("services.develop.watch.initial_sync", kBoolean),
      Row("services.develop.watch.path", kText).Path().Required(),
      Row("services.develop.watch.target", kText),
      Row("services.device_cgroup_rules", kTexts),
      Row("services.devices", kDevices).Merges(kByTarget),
      Row("services.devices.source", kText).Required(),
      Row("services.devices.target", kText),
      Row("services.devices.permissions", kText),
      Row("services.dns", kTexts).OrOne(),
      Row("services.dns_opt", kTexts).OrOne(),
      Row("services.dns_search", kTexts).OrOne(),
      Row("services.domainname", kText),
      Row("services.entrypoint", kCommand).Merges(kWhole),
      Row("services.env_file", kMaps).Short("path").OrOne().Merges(kByPath),
      Row("services.env_file.path", kText).Path().Required(),
      Row("services.env_file.format", kWord).Words("raw"),
      Row("services.env_file.required", kBoolean),
      Row("services.environment", kVariables),
      Row("services.expose", kTexts),
      Row("services.extends", kMap).Short("service"),
      Row("services.extends.service", kText).Required(),
      Row("services.extends.file", kText).Path(),
      Row("services.external_links", kTexts),
      Row("services.extra_hosts", kHosts),
      Row("services.gpus", kGpus).Like("services.deploy.resources.reservations.devices"),
      Row("services.group_add", kTexts).OrOne(),
      Row("services.healthcheck", kMap),
      Row("services.healthcheck.disable", kBoolean),
      Row("services.healthcheck.interval", kDuration),
      Row("services.healthcheck.retries", kInteger).Range(0, kMaxInt32),
      Row("services.healthcheck.start_interval", kDuration),
      Row("services.healthcheck.start_period", kDuration),
      Row("services.healthcheck.test", kTest).Merges(kWhole),
      Row("services.healthcheck.timeout", kDuration),
      Row("services.hostname", kText),
      Row("services.image", kText),
      Row("services.init", kBoolean),
      Row("services.ipc", kText),
      Row("services.isolation", kText),
      Row("services.label_file", kTexts).Path().OrOne(),
      Row("services.labels", kPairs),
      Row("services.links", kTexts),
      Row("services.logging", kMap).Merges(kLogging),
      Row("services.logging.driver", kText),
      Row("services.logging.options", kOptions),
      Row("services.mac_address", kText).Refused(kDerivedMac),
      Row("services.mem_limit", kSize),
      Row("services.mem_reservation", kSize),
      Row("services.mem_swappiness", kInteger).Range(-1),
      Row("services.memswap_limit", kSize).Range(-1),
      Row("services.models", kNames).Refused("run the model as a service"),
      Row("services.models.endpoint_var", kText),
      Row("services.models.model_var", kText),
      Row("services.network_mode", kText),
      Row("services.networks", kNames),
      Row("services.networks.aliases", kTexts).OrOne(),
      Row("services.networks.driver_opts", kOptions),
      Row("services.networks.gw_priority", kNumber),
      Row("services.networks.interface_name", kText)
          .Refused("interfaces are named eth0, eth1 and so on; find one by its address"),
      Row("services.networks.ipv4_address", kText),
      Row("services.networks.ipv6_address", kText)
          .Refused("an IPv6 address ends with the IPv4 address; choose that with ipv4_address"),
      Row("services.networks.link_local_ips", kTexts)
          .Refused("a task has one address on a network; choose it with ipv4_address"),
      Row("services.networks.mac_address", kText).Refused(kDerivedMac),
      Row("services.networks.priority", kNumber).Harmless(),
      Row("services.networks.use_service_name_alias", kBoolean),
      Row("services.oom_kill_disable", kBoolean)
          .Refused("cgroup v2 cannot turn the OOM killer off; use oom_score_adj: -1000")
          .Unless("false"),
      Row("services.oom_score_adj", kInteger).Range(-1000, 1000),
      Row("services.pid", kText),
      Row("services.pids_limit", kInteger).Range(-1),
      Row("services.platform", kText),
      Row("services.ports", kPorts).Merges(kByPort),
      Row("services.ports.app_protocol", kText).Harmless(),
      Row("services.ports.host_ip", kText),
      Row("services.ports.mode", kWord).Words("host ingress"),
      Row("services.ports.name", kText),
      Row("services.ports.protocol", kText),
      Row("services.ports.published", kPort),
      Row("services.ports.target", kPort).Required(),
      Row("services.post_start", kMaps),
      Row("services.post_start.command", kCommand).Merges(kWhole).Required(),
      Row("services.post_start.environment", kPairs),
      Row("services.post_start.privileged", kBoolean),
      Row("services.post_start.user", kText),
      Row("services.post_start.working_dir", kText),
      Row("services.pre_start", kMaps).Like("services").Only(kKeysOfContainer),
      Row("services.pre_start.per_replica", kBoolean),
      Row("services.pre_stop", kMaps).Like("services.post_start"),
      Row("services.privileged", kBoolean),
      Row("services.profiles", kTexts),
      Row("services.provider", kMap)
          .Refused("a provider is not a container; run it outside of the stack"),
      Row("services.provider.options", kAnything),
      Row("services.provider.type", kText),
      Row("services.pull_policy", kText),
      Row("services.pull_refresh_after", kDuration),
      Row("services.read_only", kBoolean),
      Row("services.restart", kText),
      Row("services.runtime", kText),
      Row("services.scale", kInteger),
      Row("services.secrets", kMaps).Short("source").Merges(kBySecret).Like("services.configs"),
      Row("services.security_opt", kTexts),
      Row("services.shm_size", kSize),
      Row("services.stdin_open", kBoolean),
      Row("services.stop_grace_period", kDuration),
      Row("services.stop_signal", kText),
      Row("services.storage_opt", kOptions)
          .Refused("the nodes do not limit a container's own files; use read_only with tmpfs"),
      Row("services.sysctls", kPairs),
      Row("services.tmpfs", kTexts).OrOne().Merges(kByPrefix),
      Row("services.tty", kBoolean),
      Row("services.ulimits", kUlimits),
      Row("services.ulimits.hard", kInteger).Range(-1).Required(),
      Row("services.ulimits.soft", kInteger).Range(-1).Required(),
      Row("services.umask", kText),
      Row("services.use_api_socket", kBoolean),
      Row("services.user", kText),
      Row("services.userns_mode", kText),
      Row("services.uts", kText),
      Row("services.volumes", kMounts).Merges(kByTarget),
      Row("services.volumes.bind", kMap),
      Row("services.volumes.bind.create_host_path", kBoolean),
      Row("services.volumes.bind.propagation", kText),
      Row("services.volumes.bind.recursive", kWord).Words("enabled disabled writable readonly"),
      Row("services.volumes.bind.selinux", kWord).Words("z Z"),
      Row("services.volumes.consistency", kText).Harmless(),
      Row("services.volumes.image", kMap).Refused("copy the files into the service's image"),
      Row("services.volumes.image.subpath", kText),
      Row("services.volumes.read_only", kBoolean),
      Row("services.volumes.source", kText),
      Row("services.volumes.target", kText).Required(),
      Row("services.volumes.tmpfs", kMap),
      Row("services.volumes.tmpfs.mode", kMode),
      Row("services.volumes.tmpfs.size", kSize),
      Row("services.volumes.type", kWord).Words("bind volume tmpfs cluster npipe image"),
      Row("services.volumes.volume", kMap),
      Row("services.volumes.volume.labels", kPairs),
      Row("services.volumes.volume.nocopy", kBoolean),
      Row("services.volumes.volume.subpath", kText),
      Row("services.volumes_from", kTexts),
      Row("services.working_dir", kText),

      Row("services.build", kMap).Short("context"),
      Row("services.build.additional_contexts", kPairs).Path(PathKind::kContext),
      Row("services.build.args", kVariables),
      Row("services.build.cache_from", kTexts),
      Row("services.build.cache_to", kTexts),
      Row("services.build.context", kText).Path(PathKind::kContext),
      Row("services.build.dockerfile", kText),
      Row("services.build.dockerfile_inline", kText),
      Row("services.build.entitlements", kTexts),
      Row("services.build.extra_hosts", kHosts),
      Row("services.build.isolation", kText)
          .Refused("only Windows has it; remove it")
          .Unless("default"),
      Row("services.build.labels", kPairs),
      Row("services.build.network", kText),
      Row("services.build.no_cache", kBoolean),
      Row("services.build.no_cache_filter", kTexts).OrOne(),
      Row("services.build.platforms", kTexts),
      Row("services.build.privileged", kBoolean),
      Row("services.build.provenance", kText),
      Row("services.build.pull", kBoolean),
      Row("services.build.sbom", kText),
      Row("services.build.secrets", kMaps)
          .Short("source")
          .Merges(kBySecret)
          .Like("services.configs"),
      Row("services.build.shm_size", kSize),
      Row("services.build.ssh", kSshKeys).Path().Merges(kByPrefix),
      Row("services.build.tags", kTexts),
      Row("services.build.target", kText),
      Row("services.build.ulimits", kUlimits).Like("services.ulimits"),

      Row("services.deploy", kMap),
      Row("services.deploy.endpoint_mode", kWord).Words("vip dnsrr"),
      Row("services.deploy.labels", kPairs),
      Row("services.deploy.mode", kWord).Words("replicated global replicated-job global-job"),
      Row("services.deploy.placement", kMap),
      Row("services.deploy.placement.constraints", kTexts).OrOne(),
      Row("services.deploy.placement.max_replicas_per_node", kInteger),
      Row("services.deploy.placement.preferences", kMaps),
      Row("services.deploy.placement.preferences.spread", kText).Required(),
      Row("services.deploy.replicas", kInteger),
      Row("services.deploy.resources", kMap),
      Row("services.deploy.resources.limits", kMap),
      Row("services.deploy.resources.limits.cpus", kCpus),
      Row("services.deploy.resources.limits.memory", kSize),
      Row("services.deploy.resources.limits.pids", kInteger).Range(-1),
      Row("services.deploy.resources.reservations", kMap),
      Row("services.deploy.resources.reservations.cpus", kCpus),
      Row("services.deploy.resources.reservations.devices", kMaps),
      Row("services.deploy.resources.reservations.devices.capabilities", kTexts).OrOne(),
      Row("services.deploy.resources.reservations.devices.count", kCount).Range(-1),
      Row("services.deploy.resources.reservations.devices.device_ids", kTexts).OrOne(),
      Row("services.deploy.resources.reservations.devices.driver", kText),
      Row("services.deploy.resources.reservations.devices.options", kPairs)
          .Refused("the drivers nvidia and cdi have no options; remove them"),
      Row("services.deploy.resources.reservations.generic_resources", kMaps),
      Row("services.deploy.resources.reservations.generic_resources.discrete_resource_spec", kMap)
          .Required(),
      Row("services.deploy.resources.reservations.generic_resources.discrete_resource_spec.kind",
          kText)
          .Required(),
      Row("services.deploy.resources.reservations.generic_resources.discrete_resource_spec.value",
          kInteger),
      Row("services.deploy.resources.reservations.memory", kSize),
      Row("services.deploy.restart_policy", kMap),
      Row("services.deploy.restart_policy.condition", kWord)
          .Words("none on-failure any no always unless-stopped"),
      Row("services.deploy.restart_policy.delay", kDuration),
      Row("services.deploy.restart_policy.max_attempts", kInteger),
      Row("services.deploy.restart_policy.window", kDuration),
      Row("services.deploy.rollback_config", kMap).Like("services.deploy.update_config"),
      Row("services.deploy.update_config", kMap),
      Row("services.deploy.update_config.delay", kDuration),
      Row("services.deploy.update_config.failure_action", kWord).Words("pause continue rollback"),
      Row("services.deploy.update_config.max_failure_ratio", kNumber),
      Row("services.deploy.update_config.monitor", kDuration),
      Row("services.deploy.update_config.order", kWord).Words("stop-first start-first"),
      Row("services.deploy.update_config.parallelism", kInteger),

      Row("networks", kNamed),
      Row("networks.attachable", kBoolean),
      Row("networks.driver", kText),
      Row("networks.driver_opts", kOptions),
      Row("networks.enable_ipv4", kBoolean)
          .Refused("every network has IPv4; remove it")
          .Unless("true"),
      Row("networks.enable_ipv6", kBoolean),
      Row("networks.external", kBoolean),
      Row("networks.internal", kBoolean),
      Row("networks.ipam", kMap),
      Row("networks.ipam.config", kMaps).Merges(kBySubnet),
      Row("networks.ipam.config.aux_addresses", kOptions),
      Row("networks.ipam.config.gateway", kText),
      Row("networks.ipam.config.ip_range", kText),
      Row("networks.ipam.config.subnet", kText),
      Row("networks.ipam.driver", kText),
      Row("networks.ipam.options", kOptions),
      Row("networks.labels", kPairs),
      Row("networks.name", kText),

      Row("volumes", kNamed),
      Row("volumes.driver", kText),
      Row("volumes.driver_opts", kOptions),
      Row("volumes.external", kBoolean),
      Row("volumes.labels", kPairs),
      Row("volumes.name", kText),
      Row("volumes.x-cluster-spec", kAnything)
          .Refused("create the volume with swarmctl volume create"),

      Row("secrets", kNamed),
      Row("secrets.content", kText),
      Row("secrets.driver", kText),
      Row("secrets.driver_opts", kOptions),
      Row("secrets.environment", kText),
      Row("secrets.external", kBoolean),
      Row("secrets.file", kText).Path(),
      Row("secrets.labels", kPairs),
      Row("secrets.name", kText),
      Row("secrets.template_driver", kText),

      Row("configs", kNamed),
      Row("configs.content", kText),
      Row("configs.driver_opts", kOptions).Refused("configs have no drivers; remove it"),
      Row("configs.environment", kText),
      Row("configs.external", kBoolean),
      Row("configs.file", kText).Path(),
      Row("configs.labels", kPairs),
      Row("configs.name", kText),
      Row("configs.template_driver", kText),

      Row("jobs", kAnything)
          .Refused("write a service with deploy.mode: replicated-job, and swarm.schedule"),

      // The key `models` of a service is refused, so nothing can use these.
      Row("models", kNamed).Harmless(),
      Row("models.context_size", kInteger),
      Row("models.model", kText),
      Row("models.name", kText),
      Row("models.runtime_flags", kTexts),
  };
  return kRows;
}

void AddKeysBelow(Schema* schema) {
  const std::string only = " " + std::string(schema->only) + " ";
  for (const Row& row : Table()) {
    const std::size_t dot = row.path.rfind('.');
    const std::string_view parent = dot == row.path.npos ? "" : row.path.substr(0, dot);
    const std::string_view name = row.path.substr(dot + 1);
    const bool is_shared = !schema->like.empty() && parent == schema->like &&
                           (schema->only.empty() || only.contains(" " + std::string(name) + " "));
    if (parent != schema->path && !is_shared) continue;
    schema->keys.push_back({static_cast<const Key&>(row), name, {}});
    AddKeysBelow(&schema->keys.back());
  }
}

}  // namespace

const Schema* Schema::Find(std::string_view key) const {
  for (const Schema& candidate : keys) {
    if (candidate.name == key) return &candidate;
  }
  return nullptr;
}

const Schema& FileSchema() {
  static const Schema top = [] {
    Schema schema;
    AddKeysBelow(&schema);
    return schema;
  }();
  return top;
}

}  // namespace swarm::ctl::compose
