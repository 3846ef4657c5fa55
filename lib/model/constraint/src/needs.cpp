#include "constraint/needs.h"

#include <fmt/core.h>

#include <algorithm>
#include <cstddef>
#include <optional>
#include <ranges>

#include "base/status_text.h"
#include "base/strings.h"
#include "conditions/node_report.h"
#include "domains/label.h"
#include "model/service.h"
#include "peers/peers.h"
#include "privileges/allowance.h"
#include "privileges/labels.h"

namespace swarm::constraint {
namespace {

// Names are truncated, because they come from users and every waiting task stores the advice.
constexpr std::size_t kLongestName = 100;

std::string ShownName(std::string_view name) {
  return name.size() <= kLongestName ? std::string(name) : "with a very long name";
}

// A node that reports no patterns decides for itself.
bool CoversAll(const std::optional<std::vector<std::string>>& patterns,
               const std::vector<std::string>& wanted) {
  return !patterns || std::ranges::all_of(wanted, [&patterns](const std::string& one) {
    return std::ranges::any_of(
        *patterns, [&one](const std::string& pattern) { return privileges::Fits(pattern, one); });
  });
}

std::string AdviceForFeatures(const std::vector<model::Feature>& features,
                              const std::string& named_executor) {
  constexpr std::size_t kMostShown = 5;
  std::vector<std::string> names;
  std::string executors = named_executor.empty() ? "" : ShownName(named_executor);
  for (const model::Feature& feature : features) {
    const std::string key = feature.ComposeKey();
    const std::string name = ShownName(key.empty() ? feature.label : key);
    const std::string able = base::Join(base::Split(feature.option->executors, ' '), " or ");
    if (!named_executor.empty() && !feature.option->WorksWith(named_executor)) {
      return fmt::format("an executor that supports {0} (use {1} in place of {2}, or remove {0})",
                         name, able, ShownName(named_executor));
    }
    if (executors.empty() && able != "any") executors = able;
    if (names.size() < kMostShown && !std::ranges::contains(names, name)) names.push_back(name);
  }
  return "a node that supports " + base::Join(names, ", ") + " (it needs this release of swarmd" +
         (executors.empty() ? "" : " with the executor " + executors) +
         "; Docker Engines and earlier releases would ignore that)";
}

}  // namespace

bool IgnoresImages(const pb::Node& node) {
  return node.description().engine().engine_version() == "process" ||
         conditions::Has(node.description(), conditions::Ability::kIgnoresImages);
}

ExecutorNeed::ExecutorNeed(const pb::TaskSpec& spec, const pb::Annotations* service) {
  const pb::ContainerSpec& container = spec.container();
  const model::Workload workload(
      service != nullptr ? *service : pb::Annotations::default_instance(), spec, /*is_job=*/false);
  const auto label = [&workload](const option::Declaration& wanted) {
    const std::string* text = workload.TextOf(wanted);
    return text != nullptr ? std::string_view(*text) : std::string_view();
  };
  name_ = label(option::kExecutor);
  // A task with one of the following labels needs a node that runs swarmd. A Docker Engine worker
  // would ignore the labels, and might, for example, open a port on every address.
  const std::string_view privileged = label(option::kPrivileged);
  no_network_ = workload.HasNoNetwork();
  if (const std::string_view value = label(option::kDomain); !value.empty()) {
    const auto routes = domains::Parse(value);
    has_domain_ = routes.ok() && !routes->empty();
  }
  features_ = workload.Features();
  needs_swarmd_ = !features_.empty() || no_network_ || has_domain_ ||
                  (!privileged.empty() && privileged != "false") ||
                  !label(option::kDevices).empty() || !label(option::kGpus).empty() ||
                  !label(option::kPublishAddress).empty() || !label(option::kDockerSocket).empty();
  // If a label cannot be read, the node rejects the task and says why.
  if (const auto labelled =
          needs_swarmd_ ? privileges::ReadLabels(workload) : privileges::Labelled();
      labelled.ok()) {
    for (const privileges::Asked& asked : privileges::AskedOfNode(*labelled))
      permissions_.push_back(asked.ToString());
    offers_ = labelled->keys.NeededOffers();
  }
  has_command_ = !container.command().empty() || !container.args().empty();
  needs_images_ = spec.has_container() && name_.empty();
}

const model::Feature* ExecutorNeed::IgnoredOn(const pb::Node& node) const {
  if (features_.empty()) return nullptr;
  const pb::NodeDescription& own = node.description();
  // The administrator of a Docker Engine can give it any label.
  if (peers::IsDockerEngine(own)) return &features_.front();
  std::string executor(name_.empty() ? conditions::DefaultExecutorOf(own) : name_);
  if (const auto offers = conditions::OffersOf(own, name_);
      offers && !offers->empty() && offers->front().starts_with(privileges::kOffersExecutor)) {
    executor = offers->front().substr(privileges::kOffersExecutor.size());
  }
  auto known = std::views::split(conditions::ValueOf(own, conditions::NodeFact::kFeatures), ',');
  for (const model::Feature& feature : features_) {
    const auto is_it = [&](auto key) { return std::string_view(key) == feature.option->key; };
    if (!feature.option->WorksWith(executor) || std::ranges::none_of(known, is_it)) return &feature;
  }
  return nullptr;
}

ExecutorNeed::Lack ExecutorNeed::LackOn(const pb::Node& node) const {
  if (needs_images_ && IgnoresImages(node)) return Lack::kImages;
  if (IgnoredOn(node) != nullptr) return Lack::kExecutor;
  if (!is_particular() || !node.description().has_engine()) return Lack::kNone;
  if ((no_network_ || has_domain_) && peers::IsDockerEngine(node.description()))
    return Lack::kExecutor;
  const pb::EngineDescription& engine = node.description().engine();
  const bool lists = conditions::Has(node.description(), conditions::NodeFact::kExecutors);
  // Docker Engines do not list their executors.
  const bool has = lists
                       ? name_.empty() || conditions::ListsExecutor(node.description(), name_)
                       : !needs_swarmd_ && (name_ == "docker" || name_ == engine.engine_version());
  if (!has) return Lack::kExecutor;
  if (!offers_.empty() && !CoversAll(conditions::OffersOf(node.description(), name_), offers_))
    return Lack::kExecutor;
  if (!needs_permission() || !lists) return Lack::kNone;
  return CoversAll(conditions::AllowanceOf(node.description(), name_), permissions_)
             ? Lack::kNone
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
  if (!offers_.empty()) {
    std::string advice = "a node with this release of swarmd and the executor oci or docker";
    for (const std::string& offer : offers_) advice += ". " + privileges::HowToOffer(offer);
    return advice;
  }
  if (!features_.empty()) return AdviceForFeatures(features_, name_);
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
