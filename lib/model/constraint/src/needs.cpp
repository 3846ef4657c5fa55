#include "constraint/needs.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "base/status_text.h"
#include "base/strings.h"
#include "domains/label.h"
#include "peers/peers.h"
#include "privileges/allowance.h"
#include "privileges/labels.h"
#include "privileges/network_mode.h"
#include "swarm/placement.h"

namespace swarm::constraint {
namespace {

// Names are truncated, because they come from users and every waiting task stores the advice.
constexpr std::size_t kLongestName = 100;

using LabelMap = google::protobuf::Map<std::string, std::string>;

// Returns null if the label is absent. Searches linearly, because the maps are small and a lookup
// by key would allocate.
const std::string* FindLabel(const LabelMap& labels, std::string_view key) {
  for (const auto& [name, value] : labels) {
    if (name == key) return &value;
  }
  return nullptr;
}

bool HasLabel(const LabelMap& labels, std::string_view key, std::string_view value) {
  const std::string* found = FindLabel(labels, key);
  return found != nullptr && *found == value;
}

bool ListContains(std::string_view list, std::string_view name) {
  for (;;) {
    const std::size_t comma = list.find(',');
    if (list.substr(0, comma) == name) return true;
    if (comma == std::string_view::npos) return false;
    list.remove_prefix(comma + 1);
  }
}

std::string ShownName(std::string_view name) {
  return name.size() <= kLongestName ? std::string(name) : "with a very long name";
}

// Returns patterns of the permissions that the executor allows, or nothing if the node does not
// say. `executor` is empty for the first of the node's `executors`, which is its default.
std::optional<std::vector<std::string>> AllowedBy(const LabelMap& labels,
                                                  const std::string& executors,
                                                  const std::string& executor) {
  const std::string name = executor.empty() ? executors.substr(0, executors.find(',')) : executor;
  const std::string* list = FindLabel(labels, privileges::kAllowedByLabel + ("." + name));
  if (list == nullptr) return std::nullopt;
  return base::Split(*list, ',');
}

}  // namespace

bool IgnoresImages(const pb::Node& node) {
  const pb::EngineDescription& engine = node.description().engine();
  return engine.engine_version() == "process" ||
         HasLabel(engine.labels(), "swarm.images", "ignored");
}

ExecutorNeed::ExecutorNeed(const pb::TaskSpec& spec, const pb::Annotations* service) {
  const pb::ContainerSpec& container = spec.container();
  // A service's label overrides a container's label.
  const auto label = [&](std::string_view key) {
    const std::string* found = service != nullptr ? FindLabel(service->labels(), key) : nullptr;
    if (found == nullptr) found = FindLabel(container.labels(), key);
    return found != nullptr ? std::string_view(*found) : std::string_view();
  };
  name_ = label(kExecutorLabel);
  // A task with one of the following labels needs a node that runs swarmd. A Docker Engine worker
  // would ignore the labels, and might, for example, open a port on every address.
  const std::string_view privileged = label(privileges::kPrivilegedLabel);
  no_network_ = privileges::HasNoNetwork(spec);
  if (const std::string_view value = label(domains::kLabel); !value.empty()) {
    const auto routes = domains::Parse(value);
    has_domain_ = routes.ok() && !routes->empty();
  }
  needs_swarmd_ = no_network_ || has_domain_ || (!privileged.empty() && privileged != "false") ||
                  !label(privileges::kDevicesLabel).empty() ||
                  !label(privileges::kGpusLabel).empty() ||
                  !label(privileges::kPublishAddressLabel).empty() ||
                  !label(privileges::kDockerSocketLabel).empty();
  if (needs_swarmd_) {
    pb::ServiceSpec asking;
    for (const auto key :
         {privileges::kPrivilegedLabel, privileges::kDevicesLabel, privileges::kGpusLabel}) {
      if (!label(key).empty())
        (*asking.mutable_annotations()->mutable_labels())[std::string(key)] = label(key);
    }
    // If a label cannot be read, the node rejects the task and says why.
    if (const auto labelled = privileges::ReadLabels(asking); labelled.ok()) {
      for (const privileges::Asked& asked : privileges::AskedOfNode(*labelled))
        permissions_.push_back(asked.ToString());
    }
  }
  has_command_ = !container.command().empty() || !container.args().empty();
  needs_images_ = spec.has_container() && name_.empty();
}

ExecutorNeed::Lack ExecutorNeed::LackOn(const pb::Node& node) const {
  if (needs_images_ && IgnoresImages(node)) return Lack::kImages;
  if (!is_particular() || !node.description().has_engine()) return Lack::kNone;
  if ((no_network_ || has_domain_) && peers::IsDockerEngine(node.description()))
    return Lack::kExecutor;
  const pb::EngineDescription& engine = node.description().engine();
  const std::string* listed = FindLabel(engine.labels(), kExecutorsLabel);
  // Docker Engines do not list their executors.
  const bool has = listed != nullptr
                       ? name_.empty() || ListContains(*listed, name_)
                       : !needs_swarmd_ && (name_ == "docker" || name_ == engine.engine_version());
  if (!has) return Lack::kExecutor;
  if (!needs_permission() || listed == nullptr) return Lack::kNone;
  const auto patterns = AllowedBy(engine.labels(), *listed, name_);
  const auto is_allowed = [&patterns](const std::string& permission) {
    return std::ranges::any_of(*patterns, [&permission](const std::string& pattern) {
      return privileges::Fits(pattern, permission);
    });
  };
  return !patterns || std::ranges::all_of(permissions_, is_allowed) ? Lack::kNone
                                                                    : Lack::kPermission;
}

std::string ExecutorNeed::Advice(Lack lack) const {
  if (lack == Lack::kNone) return "";
  if (lack == Lack::kPermission) {
    constexpr std::size_t kLongestAdvice = 600;
    return "a node that allows its privileges (" +
           base::StatusText(privileges::HowToAllow(permissions_), kLongestAdvice) + ")";
  }
  if (lack == Lack::kImages) {
    return std::string(
               "a default executor that runs images (on an upgraded node, remove the file "
               "default-executor from its state folder and restart swarmd; otherwise change "
               "plugins.executor in its YAML file. To run as a process, the service needs ") +
           (has_command_ ? "" : "a command and ") +
           "the label swarm.executor=process, or the name of the node's external executor. In a "
           "stack, put the label into the Compose file)";
  }
  if (no_network_ || has_domain_) {
    return "a node that runs swarmd" + (name_.empty() ? "" : " with executor " + ShownName(name_)) +
           (no_network_ ? " (Docker Engines would ignore swarm.network-mode=none)"
                        : " (on Docker Engines, requests for its domain would not reach the task)");
  }
  if (name_.empty()) {
    return "a node that runs swarmd (Docker Engines would ignore the service's privileges, "
           "devices, publish address or limit on Docker's socket)";
  }
  return "executor " + ShownName(name_) +
         " (add it to plugins.executor in the node's YAML file, or change the label "
         "swarm.executor)";
}

bool AwaitsDefaultExecutor(const Task& task) {
  return task.status.state == pb::ASSIGNED && task.spec &&
         ExecutorNeed(*task.spec, task.service_annotations.get()).needs_images();
}

std::string DriverOf(const pb::Network& network) {
  if (!network.driver_state().name().empty()) return network.driver_state().name();
  // The allocator has not set the driver yet, so derive it from the specification.
  const std::string& driver = network.spec().driver_config().name();
  if (driver == "cni") return driver + "/" + network.spec().annotations().name();
  return driver.empty() ? "overlay" : driver;
}

bool UsesIngress(const pb::ServiceSpec& spec) {
  return !domains::RoutesOf(spec).empty() ||
         std::ranges::any_of(spec.endpoint().ports(), [](const pb::PortConfig& port) {
           return port.publish_mode() == pb::PortConfig::INGRESS;
         });
}

std::string PluginAdvice(std::string_view type, std::string_view name) {
  const std::string driver = " driver " + ShownName(name);
  if (type == "Volume") {
    return "volume" + driver + " (install it in the node's Docker Engine, or use the driver local)";
  }
  if (type == "Log") {
    return "log" + driver + " (install it in the node's Docker Engine, or use json-file)";
  }
  if (name == "overlay") {
    return "network driver overlay (set \"network: {use: overlay}\" under plugins in the node's "
           "YAML file; if it is set, the node's log says why it is off. Engines added by address "
           "cannot have it: use the network bridge, and ports with mode: host)";
  }
  if (name.starts_with("cni/")) {
    return "network" + driver +
           " (set \"network: {use: cni}\" under plugins in the node's YAML file, and give the "
           "node a CNI configuration of that name)";
  }
  return "network" + driver + " (the node's default executor must provide it)";
}

}  // namespace swarm::constraint
