// A service of a Compose file as one of the cluster.
#include <algorithm>
#include <cctype>
#include <set>

#include "cli/flags.h"
#include "cli/ip_ranges.h"
#include "compose/map_reader.h"
#include "compose/ports.h"
#include "compose/stack.h"
#include "gotext/gotext.h"
#include "output/words.h"
#include "privileges/labels.h"
#include "services/service_flags.h"

namespace swarm::ctl::compose {
namespace {

using config::Entry;
using config::Node;
using Kind = Node::Kind;

// The parsers of flags put advice on a second line. Errors about a file have one line.
std::string InOneLine(const Status& error) { return Join(Split(error.message(), '\n'), "; "); }

// A hand-over from the text of a key to a function that reads such texts.
template <class Fn>
Status With(MapReader* map, std::string_view key, Fn fn) {
  std::string text;
  SWARM_RETURN_IF_ERROR(map->Text(key, &text));
  if (text.empty()) return Status::Ok();
  const Status status = fn(text);
  if (status.ok()) return status;
  return Wrong(*map->Get(key), map->what() + "." + std::string(key) + ": " + InOneLine(status));
}

Status ReadTime(MapReader* map, std::string_view key,
                const std::function<google::protobuf::Duration*()>& out) {
  return With(map, key, [&out](const std::string& text) -> Status {
    SWARM_ASSIGN_OR_RETURN(const Duration time, gotext::ParseDuration(text));
    SetDuration(time, out());
    return Status::Ok();
  });
}

Status ReadBytes(MapReader* map, std::string_view key,
                 const std::function<void(std::int64_t)>& set) {
  return With(map, key, [&set](const std::string& text) -> Status {
    SWARM_ASSIGN_OR_RETURN(const std::int64_t bytes, ParseMemory(text));
    set(bytes);
    return Status::Ok();
  });
}

Status ReadCpus(MapReader* map, std::string_view key,
                const std::function<void(std::int64_t)>& set) {
  return With(map, key, [&set](const std::string& text) -> Status {
    SWARM_ASSIGN_OR_RETURN(const std::int64_t nanos, ParseNanoCpus(text));
    set(nanos);
    return Status::Ok();
  });
}

template <class Texts>
Status ReadList(MapReader* map, std::string_view key, Texts* out) {
  std::vector<std::string> list;
  SWARM_RETURN_IF_ERROR(map->Texts(key, &list));
  for (std::string& text : list) *out->Add() = std::move(text);
  return Status::Ok();
}

// A text is split as a shell does it; a list is taken as it is.
template <class Texts>
Status ReadCommand(MapReader* map, std::string_view key, Texts* out) {
  const Node* node = map->Get(key);
  if (!node || node->kind != Kind::kScalar) return ReadList(map, key, out);
  auto words = SplitCommand(node->scalar);
  if (!words.ok()) return Wrong(*node, words.status().message());
  for (std::string& word : *words) *out->Add() = std::move(word);
  return Status::Ok();
}

template <class Enum>
Status ReadWord(MapReader* map, std::string_view key,
                const std::vector<std::pair<std::string, Enum>>& words,
                const std::function<void(Enum)>& set) {
  return With(map, key, [&](const std::string& text) -> Status {
    std::vector<std::string> known;
    for (const auto& [word, value] : words) {
      if (word == text) {
        set(value);
        return Status::Ok();
      }
      known.push_back(word);
    }
    return {Code::kInvalidArgument, "\"" + text + "\" is none of " + Join(known, ", ")};
  });
}

class ServiceReader {
 public:
  ServiceReader(const std::string& key, const Node& root, const std::string& scope,
                std::vector<std::string>* warnings)
      : key_(key), root_(root), scope_(scope), warnings_(warnings) {}

  Result<StackService> Read(const Node& service) {
    MapReader map(&service, "services." + key_);
    spec_.mutable_annotations()->set_name(scope_ + "_" + key_);
    SWARM_RETURN_IF_ERROR(ReadProcess(&map));
    SWARM_RETURN_IF_ERROR(ReadSurroundings(&map));
    SWARM_RETURN_IF_ERROR(ReadHealth(map.Get("healthcheck")));
    SWARM_RETURN_IF_ERROR(ReadLimits(&map));
    SWARM_RETURN_IF_ERROR(ReadRestart(&map));
    SWARM_RETURN_IF_ERROR(ReadDeploy(map.Get("deploy")));
    SWARM_RETURN_IF_ERROR(ReadNetworks(&map));
    SWARM_RETURN_IF_ERROR(ReadVolumes(&map));
    SWARM_RETURN_IF_ERROR(ReadFiles(&map));
    SWARM_RETURN_IF_ERROR(ReadPrivileges(&map));
    SWARM_RETURN_IF_ERROR(ReadNeeds(&map));
    for (const char* known : {"profiles", "expose"}) (void)map.Get(known);
    SWARM_RETURN_IF_ERROR(map.Finish({"annotations",
                                      "attach",
                                      "blkio_config",
                                      "build",
                                      "cgroup",
                                      "cgroup_parent",
                                      "container_name",
                                      "cpu_count",
                                      "cpu_percent",
                                      "cpu_period",
                                      "cpu_quota",
                                      "cpu_rt_period",
                                      "cpu_rt_runtime",
                                      "cpu_shares",
                                      "cpuset",
                                      "credential_spec",
                                      "develop",
                                      "device_cgroup_rules",
                                      "domainname",
                                      "external_links",
                                      "ipc",
                                      "links",
                                      "mac_address",
                                      "network_mode",
                                      "oom_kill_disable",
                                      "pid",
                                      "post_start",
                                      "pre_stop",
                                      "pull_policy",
                                      "runtime",
                                      "security_opt",
                                      "shm_size",
                                      "storage_opt",
                                      "userns_mode",
                                      "uts",
                                      "volumes_from"},
                                     warnings_));
    Label(&container(), kNamespace, scope_);
    LabelService(kNamespace, scope_);
    LabelService("com.docker.stack.image", container().image());
    if (!spec_.has_replicated() && !spec_.has_global() && !spec_.has_replicated_job() &&
        !spec_.has_global_job()) {
      spec_.mutable_replicated()->set_replicas(1);
    }
    *out_.spec.mutable_task() = spec_.task();
    // There as from Docker's client, even if nothing is in them: managers compare what they have
    // with what comes, and restart tasks if it differs.
    (void)spec_.mutable_endpoint();
    (void)spec_.mutable_task()->mutable_resources();
    (void)spec_.mutable_task()->mutable_placement();
    (void)container().mutable_privileges();
    out_.spec = spec_;
    return out_;
  }

 private:
  pb::ContainerSpec& container() { return *spec_.mutable_task()->mutable_container(); }
  template <class Object>
  static void Label(Object* object, const std::string& key, const std::string& value) {
    (*object->mutable_labels())[key] = value;
  }
  void LabelService(const std::string& key, const std::string& value) {
    Label(spec_.mutable_annotations(), key, value);
  }

  Status ReadProcess(MapReader* map) {
    pb::ContainerSpec& c = container();
    SWARM_RETURN_IF_ERROR(map->Text("image", c.mutable_image()));
    if (c.image().empty()) {
      const Node* build = map->Get("build");
      const std::string why = map->what() + " has no image";
      return build ? Wrong(*build, why + ", and a swarm builds none: build it, push it, name it")
                   : Status(Code::kInvalidArgument, why);
    }
    SWARM_RETURN_IF_ERROR(ReadCommand(map, "entrypoint", c.mutable_command()));
    SWARM_RETURN_IF_ERROR(ReadCommand(map, "command", c.mutable_args()));
    std::map<std::string, std::string> environment;
    SWARM_RETURN_IF_ERROR(map->Pairs("environment", &environment));
    for (const auto& [name, value] : environment) {
      std::string* entry = c.add_env();
      entry->append(name).append("=").append(value);
    }
    SWARM_RETURN_IF_ERROR(map->Text("working_dir", c.mutable_dir()));
    SWARM_RETURN_IF_ERROR(map->Text("user", c.mutable_user()));
    SWARM_RETURN_IF_ERROR(ReadList(map, "group_add", c.mutable_groups()));
    bool tty = false;
    bool standard_input = false;
    bool read_only = false;
    SWARM_RETURN_IF_ERROR(map->Bool("tty", &tty));
    SWARM_RETURN_IF_ERROR(map->Bool("stdin_open", &standard_input));
    SWARM_RETURN_IF_ERROR(map->Bool("read_only", &read_only));
    c.set_tty(tty);
    c.set_open_stdin(standard_input);
    c.set_read_only(read_only);
    if (map->Get("init")) {
      bool init = false;
      SWARM_RETURN_IF_ERROR(map->Bool("init", &init));
      c.mutable_init()->set_value(init);
    }
    SWARM_RETURN_IF_ERROR(map->Text("stop_signal", c.mutable_stop_signal()));
    SWARM_RETURN_IF_ERROR(
        ReadTime(map, "stop_grace_period", [&c] { return c.mutable_stop_grace_period(); }));
    SWARM_RETURN_IF_ERROR(map->Pairs("labels", c.mutable_labels()));
    if (const Node* logging = map->Get("logging")) {
      MapReader log(logging, map->what() + ".logging");
      pb::Driver* driver = spec_.mutable_task()->mutable_log_driver();
      SWARM_RETURN_IF_ERROR(log.Text("driver", driver->mutable_name()));
      SWARM_RETURN_IF_ERROR(log.Pairs("options", driver->mutable_options()));
      SWARM_RETURN_IF_ERROR(log.Finish({}, warnings_));
    }
    return ReadWord<pb::ContainerSpec::Isolation>(
        map, "isolation",
        {{"default", pb::ContainerSpec::ISOLATION_DEFAULT},
         {"process", pb::ContainerSpec::ISOLATION_PROCESS},
         {"hyperv", pb::ContainerSpec::ISOLATION_HYPERV}},
        [&c](auto value) { c.set_isolation(value); });
  }

  Status ReadSurroundings(MapReader* map) {
    pb::ContainerSpec& c = container();
    SWARM_RETURN_IF_ERROR(map->Text("hostname", c.mutable_hostname()));
    if (const Node* hosts = map->Get("extra_hosts")) {
      const auto add = [&c](const std::string& name, std::string address) {
        if (address.starts_with('[') && address.ends_with(']')) {
          address = address.substr(1, address.size() - 2);
        }
        c.add_hosts(address + " " + name);
      };
      for (const Entry& entry : hosts->entries) add(entry.key, entry.value.scalar);
      for (const Node& item : hosts->items) {
        const std::size_t at = item.scalar.find_first_of(":=");
        if (at == std::string::npos) return Wrong(item, "a host is written as name:address");
        add(item.scalar.substr(0, at), item.scalar.substr(at + 1));
      }
    }
    SWARM_RETURN_IF_ERROR(
        ReadNames(map, "dns", [](auto* dns) { return dns->mutable_nameservers(); }));
    SWARM_RETURN_IF_ERROR(
        ReadNames(map, "dns_search", [](auto* dns) { return dns->mutable_search(); }));
    SWARM_RETURN_IF_ERROR(
        ReadNames(map, "dns_opt", [](auto* dns) { return dns->mutable_options(); }));
    SWARM_RETURN_IF_ERROR(ReadCapabilities(map));
    SWARM_RETURN_IF_ERROR(map->Pairs("sysctls", c.mutable_sysctls()));
    const Node* limits = map->Get("ulimits");
    for (const Entry& entry : limits ? limits->entries : std::vector<Entry>()) {
      std::string text = entry.value.scalar;
      if (entry.value.kind == Kind::kMap) {
        MapReader both(&entry.value, map->what() + ".ulimits." + entry.key);
        std::string hard;
        SWARM_RETURN_IF_ERROR(both.Text("soft", &text));
        SWARM_RETURN_IF_ERROR(both.Text("hard", &hard));
        SWARM_RETURN_IF_ERROR(both.Finish({}, warnings_));
        text += ":" + hard;
      }
      auto limit = ParseUlimit(entry.key + "=" + text);
      if (!limit.ok()) return Wrong(entry.value, limit.status().message());
      *c.add_ulimits() = *limit;
    }
    return Status::Ok();
  }

  // With their whole names and in order; one that is added is not dropped.
  Status ReadCapabilities(MapReader* map) {
    constexpr const char* kAll = "ALL";
    const auto read = [map](std::string_view key) -> Result<std::set<std::string>> {
      std::vector<std::string> names;
      SWARM_RETURN_IF_ERROR(map->Texts(key, &names));
      std::set<std::string> out;
      for (const std::string& name : names) {
        const std::string upper = ToUpper(name);
        if (upper == kAll) return std::set<std::string>{kAll};
        out.insert(upper.starts_with("CAP_") ? upper : "CAP_" + upper);
      }
      return out;
    };
    SWARM_ASSIGN_OR_RETURN(const auto added, read("cap_add"));
    SWARM_ASSIGN_OR_RETURN(const auto dropped, read("cap_drop"));
    for (const std::string& name : added) container().add_capability_add(name);
    for (const std::string& name : dropped) {
      if (!added.contains(name)) container().add_capability_drop(name);
    }
    return Status::Ok();
  }

  template <class Part>
  Status ReadNames(MapReader* map, std::string_view key, Part part) {
    if (!map->Get(key)) return Status::Ok();
    return ReadList(map, key, part(container().mutable_dns_config()));
  }

  Status ReadHealth(const Node* check) {
    if (!check) return Status::Ok();
    MapReader map(check, "services." + key_ + ".healthcheck");
    auto* health = container().mutable_healthcheck();
    bool disable = false;
    SWARM_RETURN_IF_ERROR(map.Bool("disable", &disable));
    const Node* test = map.Get("test");
    if (disable) {
      health->add_test("NONE");
    } else if (test && test->kind == Kind::kScalar) {
      health->add_test("CMD-SHELL");
      health->add_test(test->scalar);
    } else {
      SWARM_RETURN_IF_ERROR(ReadList(&map, "test", health->mutable_test()));
    }
    SWARM_RETURN_IF_ERROR(ReadTime(&map, "interval", [=] { return health->mutable_interval(); }));
    SWARM_RETURN_IF_ERROR(ReadTime(&map, "timeout", [=] { return health->mutable_timeout(); }));
    SWARM_RETURN_IF_ERROR(
        ReadTime(&map, "start_period", [=] { return health->mutable_start_period(); }));
    SWARM_RETURN_IF_ERROR(
        ReadTime(&map, "start_interval", [=] { return health->mutable_start_interval(); }));
    std::int32_t retries = 0;
    SWARM_RETURN_IF_ERROR(map.Whole("retries", &retries));
    health->set_retries(retries);
    return map.Finish({}, warnings_);
  }

  // The keys from before deploy.resources. What stands there counts more.
  Status ReadLimits(MapReader* map) {
    const auto limits = [this] {
      return spec_.mutable_task()->mutable_resources()->mutable_limits();
    };
    const auto reserved = [this] {
      return spec_.mutable_task()->mutable_resources()->mutable_reservations();
    };
    SWARM_RETURN_IF_ERROR(
        ReadBytes(map, "mem_limit", [&](auto n) { limits()->set_memory_bytes(n); }));
    SWARM_RETURN_IF_ERROR(
        ReadBytes(map, "mem_reservation", [&](auto n) { reserved()->set_memory_bytes(n); }));
    SWARM_RETURN_IF_ERROR(ReadCpus(map, "cpus", [&](auto n) { limits()->set_nano_cpus(n); }));
    std::int64_t number = 0;
    SWARM_RETURN_IF_ERROR(map->Whole("pids_limit", &number));
    container().set_pidslimit(std::max<std::int64_t>(number, 0));
    number = 0;
    SWARM_RETURN_IF_ERROR(map->Whole("oom_score_adj", &number));
    container().set_oom_score_adj(number);
    if (map->Get("mem_swappiness")) {
      SWARM_RETURN_IF_ERROR(map->Whole("mem_swappiness", &number));
      spec_.mutable_task()->mutable_resources()->mutable_memory_swappiness()->set_value(number);
    }
    // In Compose files it is memory and swap together.
    const std::int64_t memory = spec_.task().resources().limits().memory_bytes();
    return ReadBytes(map, "memswap_limit", [this, memory](std::int64_t total) {
      spec_.mutable_task()->mutable_resources()->mutable_swap_bytes()->set_value(
          std::max<std::int64_t>(total - memory, 0));
    });
  }

  Status ReadRestart(MapReader* map) {
    std::string text;
    SWARM_RETURN_IF_ERROR(map->Text("restart", &text));
    if (text.empty()) return Status::Ok();
    auto* policy = spec_.mutable_task()->mutable_restart();
    const std::size_t colon = text.find(':');
    const std::string word = text.substr(0, colon);
    if (word == "no") {
      policy->set_condition(pb::RestartPolicy::NONE);
    } else if (word == "always" || word == "unless-stopped") {
      policy->set_condition(pb::RestartPolicy::ANY);
    } else if (word == "on-failure") {
      policy->set_condition(pb::RestartPolicy::ON_FAILURE);
      if (colon != text.npos) {
        const auto most = ParseUint(text.substr(colon + 1), 10, 64);
        if (!most.ok()) return Wrong(*map->Get("restart"), "no number of attempts: " + text);
        policy->set_max_attempts(*most);
      }
    } else {
      return Wrong(*map->Get("restart"),
                   "restart is no, always, unless-stopped or on-failure, not " + text);
    }
    return Status::Ok();
  }

  Status ReadDeploy(const Node* deploy) {
    if (!deploy) return Status::Ok();
    const std::string what = "services." + key_ + ".deploy";
    MapReader map(deploy, what);
    SWARM_RETURN_IF_ERROR(map.Pairs("labels", spec_.mutable_annotations()->mutable_labels()));
    SWARM_RETURN_IF_ERROR(ReadMode(&map));
    SWARM_RETURN_IF_ERROR(ReadUpdate(map.Get("update_config"), what + ".update_config",
                                     [this] { return spec_.mutable_update(); }));
    SWARM_RETURN_IF_ERROR(ReadUpdate(map.Get("rollback_config"), what + ".rollback_config",
                                     [this] { return spec_.mutable_rollback(); }));
    if (const Node* restart = map.Get("restart_policy")) {
      MapReader policy(restart, what + ".restart_policy");
      auto* out = spec_.mutable_task()->mutable_restart();
      out->Clear();
      out->set_condition(pb::RestartPolicy::ANY);
      SWARM_RETURN_IF_ERROR(ReadWord<pb::RestartPolicy::RestartCondition>(
          &policy, "condition",
          {{"none", pb::RestartPolicy::NONE},
           {"on-failure", pb::RestartPolicy::ON_FAILURE},
           {"any", pb::RestartPolicy::ANY}},
          [=](auto value) { out->set_condition(value); }));
      SWARM_RETURN_IF_ERROR(ReadTime(&policy, "delay", [=] { return out->mutable_delay(); }));
      SWARM_RETURN_IF_ERROR(ReadTime(&policy, "window", [=] { return out->mutable_window(); }));
      std::uint64_t attempts = 0;
      SWARM_RETURN_IF_ERROR(policy.Whole("max_attempts", &attempts));
      out->set_max_attempts(attempts);
      SWARM_RETURN_IF_ERROR(policy.Finish({}, warnings_));
    }
    SWARM_RETURN_IF_ERROR(ReadPlacement(map.Get("placement")));
    SWARM_RETURN_IF_ERROR(ReadResources(map.Get("resources")));
    SWARM_RETURN_IF_ERROR(ReadWord<pb::EndpointSpec::ResolutionMode>(
        &map, "endpoint_mode", {{"vip", pb::EndpointSpec::VIP}, {"dnsrr", pb::EndpointSpec::DNSRR}},
        [this](auto value) { spec_.mutable_endpoint()->set_mode(value); }));
    return map.Finish({}, warnings_);
  }

  Status ReadMode(MapReader* deploy) {
    std::uint64_t replicas = 1;
    const bool counted = deploy->Get("replicas") != nullptr;
    SWARM_RETURN_IF_ERROR(deploy->Whole("replicas", &replicas));
    std::string mode = "replicated";
    SWARM_RETURN_IF_ERROR(deploy->Text("mode", &mode));
    if (counted && mode.starts_with("global")) {
      return Wrong(*deploy->Get("replicas"), "a global service runs once on each node");
    }
    if (mode == "global") {
      spec_.mutable_global();
    } else if (mode == "global-job") {
      spec_.mutable_global_job();
    } else if (mode == "replicated-job") {
      spec_.mutable_replicated_job()->set_max_concurrent(replicas);
      spec_.mutable_replicated_job()->set_total_completions(replicas);
    } else if (mode == "replicated") {
      spec_.mutable_replicated()->set_replicas(replicas);
    } else {
      return Wrong(*deploy->Get("mode"),
                   "mode is replicated, global, replicated-job or global-job, not " + mode);
    }
    return Status::Ok();
  }

  Status ReadUpdate(const Node* node, const std::string& what,
                    const std::function<pb::UpdateConfig*()>& make) {
    if (!node) return Status::Ok();
    MapReader map(node, what);
    pb::UpdateConfig* out = make();
    std::uint64_t parallelism = 1;
    SWARM_RETURN_IF_ERROR(map.Whole("parallelism", &parallelism));
    out->set_parallelism(parallelism);
    SWARM_RETURN_IF_ERROR(ReadTime(&map, "delay", [=] { return out->mutable_delay(); }));
    SWARM_RETURN_IF_ERROR(ReadTime(&map, "monitor", [=] { return out->mutable_monitor(); }));
    SWARM_RETURN_IF_ERROR(ReadWord<pb::UpdateConfig::FailureAction>(
        &map, "failure_action",
        {{"pause", pb::UpdateConfig::PAUSE},
         {"continue", pb::UpdateConfig::CONTINUE},
         {"rollback", pb::UpdateConfig::ROLLBACK}},
        [=](auto value) { out->set_failure_action(value); }));
    SWARM_RETURN_IF_ERROR(
        ReadWord<pb::UpdateConfig::UpdateOrder>(&map, "order",
                                                {{"stop-first", pb::UpdateConfig::STOP_FIRST},
                                                 {"start-first", pb::UpdateConfig::START_FIRST}},
                                                [=](auto value) { out->set_order(value); }));
    SWARM_RETURN_IF_ERROR(With(&map, "max_failure_ratio", [=](const std::string& text) -> Status {
      char* end = nullptr;
      const float ratio = std::strtof(text.c_str(), &end);
      if (*end != '\0' || !(ratio >= 0 && ratio <= 1)) {
        return {Code::kInvalidArgument, "\"" + text + "\" is no number from 0 to 1"};
      }
      out->set_max_failure_ratio(ratio);
      return Status::Ok();
    }));
    return map.Finish({}, warnings_);
  }

  Status ReadPlacement(const Node* node) {
    if (!node) return Status::Ok();
    MapReader map(node, "services." + key_ + ".deploy.placement");
    auto* placement = spec_.mutable_task()->mutable_placement();
    SWARM_RETURN_IF_ERROR(ReadList(&map, "constraints", placement->mutable_constraints()));
    if (const Node* preferences = map.Get("preferences")) {
      for (const Node& item : preferences->items) {
        const Node* spread = item.Find("spread");
        if (!spread) return Wrong(item, "a preference is written as spread: node.labels.zone");
        placement->add_preferences()->mutable_spread()->set_spread_descriptor(spread->scalar);
      }
    }
    std::uint64_t most = 0;
    SWARM_RETURN_IF_ERROR(map.Whole("max_replicas_per_node", &most));
    placement->set_max_replicas(most);
    return map.Finish({}, warnings_);
  }

  Status ReadResources(const Node* node) {
    if (!node) return Status::Ok();
    const std::string what = "services." + key_ + ".deploy.resources";
    MapReader map(node, what);
    if (const Node* given = map.Get("limits")) {
      MapReader limits(given, what + ".limits");
      auto* out = spec_.mutable_task()->mutable_resources()->mutable_limits();
      SWARM_RETURN_IF_ERROR(ReadCpus(&limits, "cpus", [=](auto n) { out->set_nano_cpus(n); }));
      SWARM_RETURN_IF_ERROR(
          ReadBytes(&limits, "memory", [=](auto n) { out->set_memory_bytes(n); }));
      std::int64_t pids = container().pidslimit();
      SWARM_RETURN_IF_ERROR(limits.Whole("pids", &pids));
      container().set_pidslimit(pids);
      SWARM_RETURN_IF_ERROR(limits.Finish({}, warnings_));
    }
    if (const Node* given = map.Get("reservations")) {
      MapReader reserved(given, what + ".reservations");
      auto* out = spec_.mutable_task()->mutable_resources()->mutable_reservations();
      SWARM_RETURN_IF_ERROR(ReadCpus(&reserved, "cpus", [=](auto n) { out->set_nano_cpus(n); }));
      SWARM_RETURN_IF_ERROR(
          ReadBytes(&reserved, "memory", [=](auto n) { out->set_memory_bytes(n); }));
      if (const Node* generic = reserved.Get("generic_resources")) {
        for (const Node& item : generic->items) {
          MapReader kind(item.Find("discrete_resource_spec"), what + ".generic_resources");
          auto* resource = out->add_generic()->mutable_discrete_resource_spec();
          std::int64_t value = 0;
          SWARM_RETURN_IF_ERROR(kind.Text("kind", resource->mutable_kind()));
          SWARM_RETURN_IF_ERROR(kind.Whole("value", &value));
          resource->set_value(value);
          if (resource->kind().empty()) {
            return Wrong(item, "it is written as discrete_resource_spec: {kind: gpu, value: 2}");
          }
        }
      }
      SWARM_RETURN_IF_ERROR(ReadGpus(reserved.Get("devices")));
      SWARM_RETURN_IF_ERROR(reserved.Finish({}, warnings_));
    }
    return map.Finish({}, warnings_);
  }

  // Devices that are reserved by what they can do; the cluster knows GPUs.
  Status ReadGpus(const Node* devices) {
    if (!devices) return Status::Ok();
    for (const Node& item : devices->items) {
      MapReader map(&item, "services." + key_ + ".deploy.resources.reservations.devices");
      std::vector<std::string> capabilities;
      std::vector<std::string> ids;
      std::string count = "all";
      SWARM_RETURN_IF_ERROR(map.Texts("capabilities", &capabilities));
      SWARM_RETURN_IF_ERROR(map.Texts("device_ids", &ids));
      SWARM_RETURN_IF_ERROR(map.Text("count", &count));
      SWARM_RETURN_IF_ERROR(map.Finish({"driver", "options"}, warnings_));
      const bool gpu =
          std::find(capabilities.begin(), capabilities.end(), "gpu") != capabilities.end();
      if (!gpu) return Wrong(item, "only devices with the capability gpu can be reserved");
      LabelService(std::string(privileges::kGpusLabel),
                   ids.empty() ? count : "device=" + Join(ids, ","));
    }
    return Status::Ok();
  }

  Status ReadNetworks(MapReader* map) {
    if (const Node* ports = map->Get("ports")) {
      SWARM_ASSIGN_OR_RETURN(Ports read, ReadPorts(*ports, map->what() + ".ports", warnings_));
      for (pb::PortConfig& port : read.all) *spec_.mutable_endpoint()->add_ports() = port;
      if (!read.address.empty()) {
        LabelService(std::string(privileges::kPublishAddressLabel), read.address);
      }
    }
    const Node* networks = map->Get("networks");
    if (!networks || networks->entries.empty()) {
      auto* use = spec_.mutable_task()->add_networks();
      use->set_target("default");
      use->add_aliases(key_);
      return Status::Ok();
    }
    for (const Entry& entry : networks->entries) {
      MapReader one(&entry.value, map->what() + ".networks." + entry.key);
      auto* use = spec_.mutable_task()->add_networks();
      use->set_target(entry.key);
      SWARM_RETURN_IF_ERROR(ReadList(&one, "aliases", use->mutable_aliases()));
      use->add_aliases(key_);
      SWARM_RETURN_IF_ERROR(one.Pairs("driver_opts", use->mutable_driver_attachment_opts()));
      SWARM_RETURN_IF_ERROR(
          one.Finish({"gw_priority", "interface_name", "ipv4_address", "ipv6_address",
                      "link_local_ips", "mac_address", "priority"},
                     warnings_));
    }
    return Status::Ok();
  }

  Status ReadVolumes(MapReader* map) {
    if (const Node* volumes = map->Get("volumes")) {
      for (const Node& item : volumes->items) {
        SWARM_ASSIGN_OR_RETURN(pb::Mount mount, ReadMount(item));
        SWARM_RETURN_IF_ERROR(NameVolume(item, &mount));
        auto* mounts = container().mutable_mounts();
        // Of two files that mount something at one place, the later one counts.
        mounts->erase(
            std::remove_if(mounts->begin(), mounts->end(),
                           [&](const pb::Mount& m) { return m.target() == mount.target(); }),
            mounts->end());
        *mounts->Add() = std::move(mount);
      }
    }
    std::vector<std::string> temporary;
    SWARM_RETURN_IF_ERROR(map->Texts("tmpfs", &temporary));
    for (const std::string& text : temporary) {
      auto mount = ParseTmpfs(text);
      if (!mount.ok()) return Wrong(*map->Get("tmpfs"), InOneLine(mount.status()));
      *container().add_mounts() = *std::move(mount);
    }
    return Status::Ok();
  }

  // "data:/var/lib/data:ro", or a map.
  Result<pb::Mount> ReadMount(const Node& item) {
    pb::Mount out;
    if (item.kind == Kind::kMap) return ReadLongMount(item);
    std::vector<std::string> parts;
    std::string rest = item.scalar;
    for (std::size_t colon = 0; colon != rest.npos;) {
      colon = rest.find(':');
      parts.push_back(rest.substr(0, colon));
      if (colon != rest.npos) rest.erase(0, colon + 1);
    }
    if (parts.size() > 3)
      return Wrong(item, Describe(item) + " is not of the form source:target:ro");
    out.set_target(parts.size() == 1 ? parts[0] : parts[1]);
    if (parts.size() > 1) out.set_source(parts[0]);
    out.set_type(out.source().starts_with('/') ? pb::Mount::BIND : pb::Mount::VOLUME);
    if (!out.target().starts_with('/')) {
      return Wrong(item, "the place in the container must be absolute: " + out.target());
    }
    std::string options = parts.size() == 3 ? parts[2] : "";
    while (!options.empty()) {
      const std::size_t comma = options.find(',');
      const std::string word = options.substr(0, comma);
      options.erase(0, comma == options.npos ? comma : comma + 1);
      if (word == "ro") {
        out.set_readonly(true);
      } else if (word == "nocopy") {
        out.mutable_volume_options()->set_nocopy(true);
      } else if (pb::Mount::BindOptions::Propagation value{};
                 pb::Mount::BindOptions::Propagation_Parse(ToUpper(word), &value)) {
        out.mutable_bind_options()->set_propagation(value);
      } else if (word != "rw" && word != "z" && word != "Z") {
        return Wrong(item, "unknown option " + word);
      }
    }
    return out;
  }

  Result<pb::Mount> ReadLongMount(const Node& item) {
    const std::string what = "services." + key_ + ".volumes";
    MapReader map(&item, what);
    pb::Mount out;
    out.set_type(pb::Mount::VOLUME);
    SWARM_RETURN_IF_ERROR(ReadWord<pb::Mount::Type>(&map, "type",
                                                    {{"volume", pb::Mount::VOLUME},
                                                     {"bind", pb::Mount::BIND},
                                                     {"tmpfs", pb::Mount::TMPFS},
                                                     {"npipe", pb::Mount::NPIPE},
                                                     {"cluster", pb::Mount::CLUSTER}},
                                                    [&](auto value) { out.set_type(value); }));
    SWARM_RETURN_IF_ERROR(map.Text("source", out.mutable_source()));
    SWARM_RETURN_IF_ERROR(map.Text("target", out.mutable_target()));
    bool read_only = false;
    SWARM_RETURN_IF_ERROR(map.Bool("read_only", &read_only));
    out.set_readonly(read_only);
    if (const Node* given = map.Get("bind")) {
      MapReader bind(given, what + ".bind");
      std::string propagation;
      bool create = false;
      SWARM_RETURN_IF_ERROR(bind.Text("propagation", &propagation));
      SWARM_RETURN_IF_ERROR(bind.Bool("create_host_path", &create));
      pb::Mount::BindOptions::Propagation value{};
      if (!propagation.empty() &&
          !pb::Mount::BindOptions::Propagation_Parse(ToUpper(propagation), &value)) {
        return Wrong(*given, "unknown propagation " + propagation);
      }
      out.mutable_bind_options()->set_propagation(value);
      out.mutable_bind_options()->set_createmountpoint(create);
      SWARM_RETURN_IF_ERROR(bind.Finish({"selinux", "recursive"}, warnings_));
    }
    if (const Node* given = map.Get("volume")) {
      MapReader volume(given, what + ".volume");
      bool nocopy = false;
      SWARM_RETURN_IF_ERROR(volume.Bool("nocopy", &nocopy));
      out.mutable_volume_options()->set_nocopy(nocopy);
      SWARM_RETURN_IF_ERROR(
          volume.Text("subpath", out.mutable_volume_options()->mutable_subpath()));
      SWARM_RETURN_IF_ERROR(volume.Finish({"labels"}, warnings_));
    }
    if (const Node* given = map.Get("tmpfs")) {
      MapReader tmpfs(given, what + ".tmpfs");
      std::uint32_t mode = 0;
      SWARM_RETURN_IF_ERROR(ReadBytes(
          &tmpfs, "size", [&](auto n) { out.mutable_tmpfs_options()->set_size_bytes(n); }));
      SWARM_RETURN_IF_ERROR(tmpfs.Whole("mode", &mode));
      out.mutable_tmpfs_options()->set_mode(mode);
      SWARM_RETURN_IF_ERROR(tmpfs.Finish({}, warnings_));
    }
    SWARM_RETURN_IF_ERROR(map.Finish({"consistency"}, warnings_));
    if (out.target().empty()) return Wrong(item, what + " needs a target");
    return out;
  }

  // Volumes belong to the stack unless the file says otherwise.
  Status NameVolume(const Node& item, pb::Mount* mount) {
    const bool named = !mount->source().empty() &&
                       (mount->type() == pb::Mount::VOLUME || mount->type() == pb::Mount::CLUSTER);
    if (!named) return Status::Ok();
    const std::string key = mount->source();
    const Node* volumes = root_.Find("volumes");
    const Node* given = volumes ? volumes->Find(key) : nullptr;
    if (!given) return Wrong(item, "volume " + key + " is not defined under volumes");
    MapReader map(given, "volumes." + key);
    bool external = false;
    std::string name;
    if (const Node* outside = map.Get("external"); outside && outside->kind == Kind::kMap) {
      external = true;
      if (const Node* inside = outside->Find("name")) name = inside->scalar;
    } else {
      SWARM_RETURN_IF_ERROR(map.Bool("external", &external));
    }
    SWARM_RETURN_IF_ERROR(map.Text("name", &name));
    mount->set_source(!name.empty() ? name : external ? key : scope_ + "_" + key);
    if (external) return Status::Ok();
    auto* options = mount->mutable_volume_options();
    SWARM_RETURN_IF_ERROR(map.Pairs("labels", options->mutable_labels()));
    (*options->mutable_labels())[kNamespace] = scope_;
    if (map.Get("driver") || map.Get("driver_opts")) {
      pb::Driver* driver = options->mutable_driver_config();
      SWARM_RETURN_IF_ERROR(map.Text("driver", driver->mutable_name()));
      SWARM_RETURN_IF_ERROR(map.Pairs("driver_opts", driver->mutable_options()));
    }
    return map.Finish({"x-cluster-spec"}, warnings_);
  }

  // Secrets and configs, by their keys for now.
  Status ReadFiles(MapReader* map) {
    const auto read = [&](const std::string& kind, auto add) -> Status {
      const Node* uses = map->Get(kind);
      for (const Node& item : uses ? uses->items : std::vector<Node>()) {
        pb::FileTarget file;
        std::string source = item.scalar;
        file.set_uid("0");
        file.set_gid("0");
        file.set_mode(0444);
        if (item.kind == Kind::kMap) {
          MapReader one(&item, map->what() + "." + kind);
          SWARM_RETURN_IF_ERROR(one.Text("source", &source));
          SWARM_RETURN_IF_ERROR(one.Text("target", file.mutable_name()));
          SWARM_RETURN_IF_ERROR(one.Text("uid", file.mutable_uid()));
          SWARM_RETURN_IF_ERROR(one.Text("gid", file.mutable_gid()));
          SWARM_RETURN_IF_ERROR(With(&one, "mode", [&file](const std::string& text) -> Status {
            // YAML has made no number of it, so that 0440 is what it looks like.
            SWARM_ASSIGN_OR_RETURN(const std::uint64_t mode, ParseUint(text, 8, 32));
            file.set_mode(static_cast<std::uint32_t>(mode));
            return Status::Ok();
          }));
          SWARM_RETURN_IF_ERROR(one.Finish({}, warnings_));
        }
        if (source.empty()) return Wrong(item, "it has no source");
        if (file.name().empty()) file.set_name(source);
        add(source, file);
      }
      return Status::Ok();
    };
    SWARM_RETURN_IF_ERROR(
        read("secrets", [this](const std::string& key, const pb::FileTarget& file) {
          auto* use = container().add_secrets();
          use->set_secret_name(key);
          *use->mutable_file() = file;
        }));
    return read("configs", [this](const std::string& key, const pb::FileTarget& file) {
      auto* use = container().add_configs();
      use->set_config_name(key);
      *use->mutable_file() = file;
    });
  }

  // What only an admission policy can allow is asked for by labels.
  Status ReadPrivileges(MapReader* map) {
    bool privileged = false;
    SWARM_RETURN_IF_ERROR(map->Bool("privileged", &privileged));
    if (privileged) LabelService(std::string(privileges::kPrivilegedLabel), "true");
    std::vector<std::string> devices;
    if (const Node* given = map->Get("devices")) {
      for (const Node& item : given->items) {
        MapReader one(&item, map->what() + ".devices");
        std::string text = item.scalar;
        std::string target;
        std::string permissions;
        if (item.kind == Kind::kMap) {
          SWARM_RETURN_IF_ERROR(one.Text("source", &text));
          SWARM_RETURN_IF_ERROR(one.Text("target", &target));
          SWARM_RETURN_IF_ERROR(one.Text("permissions", &permissions));
          SWARM_RETURN_IF_ERROR(one.Finish({}, warnings_));
          if (!target.empty()) text += ":" + target;
          if (!permissions.empty()) text += ":" + permissions;
        }
        devices.push_back(std::move(text));
      }
    }
    if (!devices.empty()) {
      LabelService(std::string(privileges::kDevicesLabel), Join(devices, ","));
    }
    const Node* gpus = map->Get("gpus");
    if (!gpus) return Status::Ok();
    if (gpus->kind == Kind::kScalar) {
      LabelService(std::string(privileges::kGpusLabel), gpus->scalar);
      return Status::Ok();
    }
    return Wrong(*gpus, "gpus is all or a number; reserve certain ones under deploy.resources");
  }

  Status ReadNeeds(MapReader* map) {
    const Node* needs = map->Get("depends_on");
    for (const Entry& entry : needs ? needs->entries : std::vector<Entry>()) {
      MapReader one(&entry.value, map->what() + ".depends_on." + entry.key);
      std::string condition = "service_started";
      SWARM_RETURN_IF_ERROR(ReadWord<int>(
          &one, "condition",
          {{"service_started", 0}, {"service_healthy", 1}, {"service_completed_successfully", 2}},
          [](int) {}));
      SWARM_RETURN_IF_ERROR(one.Text("condition", &condition));
      SWARM_RETURN_IF_ERROR(one.Finish({"restart", "required"}, warnings_));
      out_.needs[entry.key] = condition;
    }
    return Status::Ok();
  }

  const std::string key_;
  const Node& root_;
  const std::string scope_;
  std::vector<std::string>* const warnings_;
  pb::ServiceSpec spec_;
  StackService out_;
};

}  // namespace

Result<std::vector<std::string>> SplitCommand(const std::string& text) {
  std::vector<std::string> out;
  std::string word;
  bool begun = false;
  char quote = '\0';
  for (std::size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    if (quote == '\0' && std::isspace(static_cast<unsigned char>(c)) != 0) {
      if (begun) out.push_back(std::exchange(word, ""));
      begun = false;
      continue;
    }
    begun = true;
    if (quote == '\0' && (c == '"' || c == '\'')) {
      quote = c;
    } else if (c == quote) {
      quote = '\0';
    } else if (c == '\\' && quote != '\'' && i + 1 < text.size()) {
      word += text[++i];
    } else {
      word += c;
    }
  }
  if (quote != '\0') {
    return Status(Code::kInvalidArgument, "a quote is never closed in the command: " + text);
  }
  if (begun) out.push_back(std::move(word));
  return out;
}

Result<StackService> ToService(const Node& service, const std::string& key, const Node& root,
                               const std::string& scope, std::vector<std::string>* warnings) {
  return ServiceReader(key, root, scope, warnings).Read(service);
}

}  // namespace swarm::ctl::compose
