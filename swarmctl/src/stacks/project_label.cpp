#include "stacks/project_label.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "manager/resolve.h"
#include "model/service.h"
#include "privileges/publish_addresses.h"
#include "stacks/cluster_state.h"
#include "stacks/local_node.h"

namespace swarm::ctl {
namespace {

// Returns the hostname of the node on which swarmctl runs. Returns "" if swarmctl runs on no node,
// or if that node accepts no tasks.
Result<std::string> OwnHostname(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const LocalNode here, FindLocalNode(run));
  if (here.id.empty()) return std::string();
  SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(run.client, here.id));
  return node.spec().availability() == pb::NodeSpec::ACTIVE ? node.description().hostname() : "";
}

}  // namespace

bool AsksForCluster(const convert::Stack& stack, const std::string& key) {
  const auto& service =
      std::ranges::find(stack.services, key, [](const auto& one) { return one.first; })->second;
  if (!service.pre_start_of.empty() && service.pre_start_of != key)
    return AsksForCluster(stack, service.pre_start_of);
  constexpr const char* kKeys[] = {"scale", "deploy.replicas", "deploy.mode", "deploy.placement"};
  return std::ranges::any_of(stack.services, [&](const auto& one) {
    return (one.first == key || service.lenders.contains(one.first)) &&
           std::ranges::any_of(kKeys,
                               [&](auto name) { return one.second.key_places.contains(name); });
  });
}

bool IsOnProjectsNode(const MountFacts& facts, const convert::Stack& stack) {
  if (!facts.nodes.contains(facts.here.id)) return false;
  if (facts.nodes.size() == 1) return true;
  if (!facts.has_data_rules()) return false;
  // The order is that of the leader's rules: the data, swarm.machine, and the first deployment.
  std::set<std::string> data;
  std::optional<std::string_view> machine;
  for (const auto& [key, service] : stack.services) {
    if (AsksForCluster(stack, key)) continue;
    if (!machine) machine = model::Of(service.spec).Get(option::kMachine);
    for (const model::Mount& mount : model::Of(service.spec).Mounts()) data.insert(mount.source());
  }
  std::set<std::string> nodes;
  for (const swarmd::v1::LocalVolume& copy : facts.volumes) {
    if (copy.state() != swarmd::v1::LocalVolume::SET_ASIDE &&
        (copy.stack() == stack.name || data.contains(copy.volume().name())))
      nodes.insert(copy.node_id());
  }
  if (!nodes.empty()) return nodes == std::set{facts.here.id};
  bool is_new = true;
  for (const auto& [name, service] : facts.services) {
    if (model::StackOf(service) != stack.name) continue;
    is_new = false;
    if (!machine) machine = model::Of(service).Get(option::kProjectNode);
  }
  return machine ? *machine == facts.Hostname(facts.here.id) : is_new;
}

Status LabelProjectNode(Invocation& run, const MountFacts& facts,
                        const pb::ListServicesResponse& stored, convert::Stack* stack) {
  const bool together = run.flags.Bool("together");
  std::map<std::string, pb::ServiceSpec> before;
  std::optional<std::string> machine;
  bool is_project = false;
  for (const pb::Service& service : stored.services()) {
    before[NameOf(service)] = service.spec();
    const auto label = model::Of(service).Get(option::kProjectNode);
    is_project = is_project || label;
    if (!machine) machine = label ? label : model::Of(service).Get(option::kMachine);
  }
  for (auto& [key, service] : stack->services) {
    const bool is_new = !before.contains(service.spec.annotations().name());
    const pb::ServiceSpec& old = before[service.spec.annotations().name()];
    const auto project_node = model::Of(old).Get(option::kProjectNode);
    // In a stack whose stored services have the label swarm.project-node, a service with several
    // replicas was left unlabelled only because of those replicas. It gets the label once the file
    // no longer asks for several replicas.
    const bool was_spread = is_project && old.replicated().replicas() > 1;
    const bool joins = facts.has_data_rules() && (is_new || together || was_spread);
    const bool in_project = !AsksForCluster(*stack, key) && (joins || project_node);
    // A port at 127.0.0.1 means this machine, even with `replicas: 1` or in an older stack.
    const bool has_port = privileges::ServesAtLoopback(service.spec);
    const bool needs_machine = facts.has_data_rules() && !in_project && has_port &&
                               (!privileges::ServesAtLoopback(old) || project_node);
    if (!machine && (in_project || needs_machine)) {
      SWARM_ASSIGN_OR_RETURN(machine, OwnHostname(run));
    }
    // A label that the file sets is not overwritten.
    const auto set_if_absent = [&spec = service.spec](const option::Declaration& wanted,
                                                      std::string_view value) {
      if (!model::Of(spec).Has(wanted))
        wanted.Set(spec.mutable_annotations()->mutable_labels(), value);
    };
    if (in_project) set_if_absent(option::kProjectNode, project_node.value_or(*machine));
    // The label swarm.machine goes when the file drops it, like any label. It stays only where no
    // file gave it: for a port at 127.0.0.1, and in a stack from before projects had a node.
    const auto chosen = model::Of(old).Get(option::kMachine);
    const bool is_plain = !service.key_places.contains("deploy") && !AsksForCluster(*stack, key);
    const bool keeps = chosen && !in_project && (has_port || is_plain);
    if (keeps || needs_machine)
      set_if_absent(option::kMachine, keeps ? *chosen : std::string_view(*machine));
  }
  return Status::Ok();
}

}  // namespace swarm::ctl
