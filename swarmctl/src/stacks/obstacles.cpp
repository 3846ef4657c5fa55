#include "stacks/obstacles.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <map>
#include <set>
#include <utility>

#include "conditions/faults.h"
#include "constraint/constraint.h"
#include "constraint/needs.h"
#include "constraint/nodes.h"
#include "constraint/platforms.h"
#include "model/service.h"
#include "output/words.h"
#include "privileges/labels.h"
#include "privileges/publish_addresses.h"
#include "supervisor/log_driver.h"
#include "supervisor/setup.h"

namespace swarm::ctl {
namespace {

using Finding = std::optional<Obstacle>;
using Lack = constraint::ExecutorNeed::Lack;

// A service and a node, for the check of whether the node could run the service.
struct ServiceOnNode {
  const pb::ServiceSpec& spec;
  const services::ClusterFacts& cluster;
  const pb::Node& node;
  const constraint::ExecutorNeed& executor;

  const pb::ContainerSpec& container() const { return spec.task().container(); }
  const pb::EngineDescription& engine() const { return node.description().engine(); }
  bool UsesOci() const {
    return (executor.name().empty() ? engine().engine_version() : executor.name()) == "oci";
  }
  bool IsGlobal() const { return model::Of(spec).IsGlobal(); }
  std::string DriverOf(const pb::NetworkAttachmentConfig& use) const {
    const auto found = cluster.network_drivers.find(use.target());
    return found == cluster.network_drivers.end() ? "" : found->second;
  }
};

Obstacle Lacking(std::string key, const std::string& what, bool certain = true) {
  return {std::move(key), "missing: " + what, certain};
}

Obstacle UnsupportedByOci(const char* key, const std::string& what) {
  return {key, "the executor oci does not support " + what +
                   " (remove that, or use a node with the executor docker)"};
}

// Each Try function checks one requirement of the service, and returns an obstacle if the node does
// not meet it.
Finding TryConstraints(const ServiceOnNode& candidate) {
  const auto& texts = candidate.spec.task().placement().constraints();
  const auto constraints = constraint::Parse(texts);
  if (!constraints.ok() || constraint::Match(*constraints, candidate.node)) return {};
  return Lacking("deploy.placement",
                 "a node with " + Join(texts, " and ") +
                     " (change the constraints, or set a label with `swarmctl node update NODE "
                     "--label-add KEY=VALUE`)",
                 !candidate.IsGlobal());
}

Finding TryPlatform(const ServiceOnNode& candidate) {
  const pb::Placement& placement = candidate.spec.task().placement();
  if (placement.platforms().empty() || constraint::HasPlatform(placement, candidate.node))
    return {};
  const pb::Platform& first = placement.platforms(0);
  const pb::Platform& own = candidate.node.description().platform();
  return Lacking("platform",
                 absl::StrCat("a node with the platform ", first.os(), "/", first.architecture(),
                              " (use an image for ", own.os(), "/", own.architecture(), ")"),
                 !candidate.IsGlobal());
}

Finding TryExecutor(const ServiceOnNode& candidate) {
  const Lack lack = candidate.executor.LackOn(candidate.node);
  if (lack == Lack::kNone || lack == Lack::kPermission) return {};
  const std::string advice = candidate.executor.Advice(lack);
  const model::Feature* ignored = candidate.executor.IgnoredOn(candidate.node);
  if (ignored != nullptr && lack == Lack::kExecutor) return Lacking(ignored->ComposeKey(), advice);
  return Lacking(candidate.executor.name().empty() ? "image" : "deploy.labels", advice);
}

Finding TryReservations(const ServiceOnNode& candidate) {
  const pb::Resources& wanted = candidate.spec.task().resources().reservations();
  const pb::Resources& all = candidate.node.description().resources();
  const auto lacking = [](const std::string& what) {
    return Lacking("deploy.resources", "a node with " + what + " (reserve less)");
  };
  if (wanted.nano_cpus() > all.nano_cpus()) {
    return lacking(absl::StrCat(static_cast<double>(wanted.nano_cpus()) / 1e9, " CPUs"));
  }
  if (wanted.memory_bytes() > all.memory_bytes()) {
    return lacking(absl::StrCat(wanted.memory_bytes() >> 20, " MiB of memory"));
  }
  for (const pb::GenericResource& resource : wanted.generic()) {
    const auto& need = resource.discrete_resource_spec();
    std::int64_t left = need.value();
    for (const pb::GenericResource& own : all.generic()) {
      if (left <= 0) break;
      if (own.named_resource_spec().kind() == need.kind()) --left;
      if (own.discrete_resource_spec().kind() == need.kind()) {
        left -= std::max<std::int64_t>(own.discrete_resource_spec().value(), 0);
      }
    }
    if (left > 0) return lacking(absl::StrCat(need.value(), " of the resource ", need.kind()));
  }
  return {};
}

Finding TryDrivers(const ServiceOnNode& candidate) {
  if (!candidate.node.description().has_engine()) return {};
  Finding out;
  const auto need = [&](const char* key, const char* type, const std::string& name) {
    if (out || name.empty() || constraint::HasPlugin(candidate.node, type, name)) return;
    out = Lacking(key, constraint::PluginAdvice(type, name));
  };
  if (constraint::UsesIngress(candidate.spec)) need("ports", "Network", "overlay");
  for (const auto& use : candidate.spec.task().networks()) {
    need("networks", "Network", candidate.DriverOf(use));
  }
  for (const model::Mount& mount : model::Of(candidate.spec).Mounts()) {
    need("volumes", "Volume", std::string(mount.driver()));
  }
  // Check the log driver only if the engine lists its log drivers, which old engines do not.
  const std::string& log = candidate.spec.task().log_driver().name();
  const auto is_log = [](const auto& plugin) { return plugin.type() == "Log"; };
  if (log != "none" && std::ranges::any_of(candidate.engine().plugins(), is_log)) {
    need("logging", "Log", log);
  }
  return out;
}

Finding TryPermissions(const ServiceOnNode& candidate) {
  const auto asked = privileges::ReadLabels(candidate.spec);
  if (!asked.ok() || candidate.executor.LackOn(candidate.node) != Lack::kPermission) return {};
  const auto& shared = asked->keys.host_namespaces;
  const std::string key = !shared.empty() ? *shared.begin() : asked->gpus ? "gpus" : "devices";
  return Lacking(asked->privileged ? "privileged" : key,
                 candidate.executor.Advice(Lack::kPermission));
}

Finding TryOciMounts(const ServiceOnNode& candidate) {
  if (!candidate.UsesOci()) return {};
  using Kind = model::Mount::Kind;
  for (const model::Mount& mount : model::Of(candidate.spec).Mounts()) {
    if (mount.Is(Kind::kOther)) return UnsupportedByOci("volumes", "named pipes");
    if (!mount.Is(Kind::kVolume) && !mount.Is(Kind::kAnonymous)) continue;
    supervisor::PlanMount unused;
    const Status valid = supervisor::SetUpVolumeDriver(volumes::VolumeOf(mount.spec()), &unused);
    if (!valid.ok())
      return UnsupportedByOci(
          "volumes", "the driver_opts of volume " + mount.source() + ": " + valid.message());
  }
  return {};
}

Finding TryOciProcess(const ServiceOnNode& candidate) {
  if (!candidate.UsesOci()) return {};
  const pb::ContainerSpec& container = candidate.container();
  if (container.isolation() == pb::ContainerSpec::ISOLATION_HYPERV) {
    return UnsupportedByOci("isolation", "hyperv");
  }
  // Skip a template, because only the node can expand it.
  const std::string& dir = container.dir();
  if (!dir.empty() && !dir.starts_with('/') && !dir.starts_with("{{")) {
    return Obstacle{"working_dir", "the working directory must be an absolute path"};
  }
  if (!container.stop_signal().empty()) {
    const auto parsed = supervisor::ParseSignal(container.stop_signal());
    if (!parsed.ok()) return Obstacle{"stop_signal", parsed.status().message()};
  }
  for (const auto& [key, names] : {std::pair("cap_add", &container.capability_add()),
                                   std::pair("cap_drop", &container.capability_drop())}) {
    const auto parsed = supervisor::ParseCapabilities({names->begin(), names->end()});
    if (!parsed.ok()) return Obstacle{key, parsed.status().message()};
  }
  return {};
}

Finding TryOciNamespaces(const ServiceOnNode& candidate) {
  if (!candidate.UsesOci()) return {};
  const auto is_on = [&candidate](const char* driver) {
    return std::ranges::any_of(candidate.spec.task().networks(),
                               [&](const auto& use) { return candidate.DriverOf(use) == driver; });
  };
  const bool host = is_on("host");
  if (host && (is_on("overlay") || constraint::UsesIngress(candidate.spec))) {
    return Obstacle{"networks",
                    "the network host excludes other networks and ports in mode ingress"};
  }
  const Status valid = supervisor::CheckSysctls(candidate.container(), host);
  if (valid.ok()) return {};
  return Obstacle{"sysctls", valid.message()};
}

Finding TryOciOutput(const ServiceOnNode& candidate) {
  if (!candidate.UsesOci()) return {};
  supervisor::Plan unused;
  pb::Task task;
  *task.mutable_log_driver() = candidate.spec.task().log_driver();
  // Leave out the tag: it is a template that only the node can expand.
  task.mutable_log_driver()->mutable_options()->erase("tag");
  const Status valid = supervisor::SetUpLogDriver(task, {}, &unused);
  if (valid.code() == Code::kInvalidArgument) return Obstacle{"logging", valid.message()};
  // These concern only how an engine buffers logs and writes its own files.
  constexpr std::string_view kHarmless[] = {
      "cache-compress", "cache-disabled", "compress",        "env", "env-regex",
      "labels",         "labels-regex",   "max-buffer-size", "mode"};
  for (std::string_view note : unused.notes) {
    if (!note.starts_with(supervisor::kIgnoredLogOption)) continue;
    note.remove_prefix(supervisor::kIgnoredLogOption.size());
    if (!std::ranges::contains(kHarmless, note.substr(0, note.find(';'))))
      return UnsupportedByOci("logging", "the log option " + std::string(note));
  }
  return {};
}

// Maps the number and protocol of each port in mode host to its addresses. Leaves out ports that
// are open at all addresses, and services that keep no task running.
std::map<std::pair<std::uint32_t, int>, std::vector<std::string>> PortsAtAddresses(
    const pb::ServiceSpec& spec) {
  std::map<std::pair<std::uint32_t, int>, std::vector<std::string>> out;
  const auto labels = privileges::ReadLabels(spec);
  if (!labels.ok() || labels->publish_address.empty() ||
      (!spec.has_global() && spec.replicated().replicas() == 0)) {
    return out;
  }
  const auto ports = privileges::ResolveAddresses(labels->publish_address, spec.endpoint().ports());
  if (!ports.ok()) return out;
  for (const auto& [port, addresses] : *ports) {
    if (port.published_port() != 0 && !addresses.empty())
      out[{port.published_port(), port.protocol()}] = addresses;
  }
  return out;
}

std::set<const pb::Node*> NodesMatchingConstraints(const pb::ServiceSpec& spec,
                                                   const services::ClusterFacts& cluster) {
  const auto constraints = constraint::Parse(spec.task().placement().constraints());
  std::set<const pb::Node*> out;
  for (const pb::Node& node : cluster.nodes) {
    if (!constraints.ok() || constraint::Match(*constraints, node)) out.insert(&node);
  }
  return out;
}

}  // namespace

std::vector<PortClash> FindPortClashes(const std::vector<const pb::ServiceSpec*>& specs,
                                       const services::ClusterFacts& cluster) {
  std::vector<PortClash> out;
  std::map<std::pair<std::uint32_t, int>, std::pair<std::size_t, std::vector<std::string>>> first;
  for (std::size_t i = 0; i < specs.size(); ++i) {
    std::set<std::size_t> compared;  // so that a range of ports is reported once
    for (const auto& [port, addresses] : PortsAtAddresses(*specs[i])) {
      const auto& [other, other_addresses] = first.try_emplace(port, i, addresses).first->second;
      if (other == i || addresses == other_addresses || !compared.insert(other).second) continue;
      auto nodes = NodesMatchingConstraints(*specs[i], cluster);
      auto common = NodesMatchingConstraints(*specs[other], cluster);
      // `merge` leaves in its argument the nodes that both sets have.
      nodes.merge(common);
      if (common.empty() && !cluster.nodes.empty()) continue;
      out.push_back({i, other, port.first, nodes.size() == 1});
    }
  }
  return out;
}

std::optional<Obstacle> FindObstacle(const pb::ServiceSpec& spec,
                                     const services::ClusterFacts& cluster) {
  constexpr std::array kSteps = {TryConstraints,   TryPlatform,    TryExecutor,  TryReservations,
                                 TryDrivers,       TryPermissions, TryOciMounts, TryOciProcess,
                                 TryOciNamespaces, TryOciOutput};
  const constraint::ExecutorNeed executor(spec.task(), &spec.annotations());
  Finding nearest;
  std::size_t furthest = 0;
  bool all_known = true;
  for (const pb::Node& node : cluster.nodes) {
    const ServiceOnNode candidate{spec, cluster, node, executor};
    // An executor that has never answered has not reported its features yet.
    if (!node.has_description() || conditions::HasOutage(node.description())) {
      all_known = false;
      continue;
    }
    Finding found;
    std::size_t step = 0;
    while (!found && step < kSteps.size()) found = kSteps.at(step++)(candidate);
    if (!found) return {};
    if (step <= furthest) continue;
    furthest = step;
    nearest = std::move(found);
  }
  if (nearest && !all_known) nearest->certain = false;
  return nearest;
}

}  // namespace swarm::ctl
