#include "stacks/older_leaders.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "output/words.h"
#include "project/labels.h"
#include "service_data/labels.h"
#include "stacks/data_plan.h"
#include "volumes/labels.h"
#include "volumes/ties.h"

namespace swarm::ctl {
namespace {

// Returns the volumes for which all tasks of the service share one copy.
std::set<std::string> SingleCopyVolumes(const pb::ServiceSpec& spec) {
  if (volumes::IsPerNode(spec) || service_data::IsDisposable(spec)) return {};
  std::set<std::string> out;
  for (const pb::Mount& mount : spec.task().container().mounts()) {
    const pb::Driver& driver = mount.volume_options().driver_config();
    const bool local = volumes::IsOnLocalDisk(driver.name(), driver.options());
    if (mount.type() == pb::Mount::VOLUME && local && !mount.source().empty() &&
        !mount.source().contains("{{")) {
      out.insert(mount.source());
    }
  }
  return out;
}

struct VolumeGroup {
  std::vector<std::size_t> services;
  std::set<std::string> volumes;
};

// Groups the services that share volumes, directly or through other services. `mounted` has the
// volumes of each service. Groups with only one service are left out.
std::vector<VolumeGroup> GroupByVolumes(const std::vector<std::set<std::string>>& mounted) {
  std::map<std::string, std::vector<std::size_t>> users;
  for (std::size_t i = 0; i < mounted.size(); ++i) {
    for (const std::string& volume : mounted[i]) users[volume].push_back(i);
  }
  std::vector<VolumeGroup> out;
  std::set<std::size_t> grouped;
  for (std::size_t first = 0; first < mounted.size(); ++first) {
    if (!grouped.insert(first).second) continue;
    VolumeGroup group{{first}, {}};
    for (std::size_t next = 0; next < group.services.size(); ++next) {
      for (const std::string& volume : mounted[group.services[next]]) {
        if (!group.volumes.insert(volume).second) continue;
        for (const std::size_t user : users[volume]) {
          if (grouped.insert(user).second) group.services.push_back(user);
        }
      }
    }
    if (group.services.size() > 1) out.push_back(std::move(group));
  }
  return out;
}

// Returns the step and all its direct and indirect dependencies.
std::set<std::size_t> StepsUpTo(std::size_t last, const Plan& plan) {
  std::set<std::size_t> out = {last};
  for (std::vector<std::size_t> open = {last}; !open.empty();) {
    const ServiceStep& step = plan.services[open.back()];
    open.pop_back();
    for (const ServiceStep::Need& need : step.needs) {
      if (out.insert(need.step).second) open.push_back(need.step);
    }
  }
  return out;
}

}  // namespace

Status CheckLeaderSupportsFlags(Invocation& run, const MountFacts& facts,
                                const std::string& stack) {
  if (!run.flags.Bool("together")) return Status::Ok();
  if (facts.has_data_rules && LeaderKnowsLabel(run.client, project::kNodeLabel))
    return Status::Ok();
  return {Code::kFailedPrecondition,
          "stack " + Escaped(stack) +
              " was not changed, because --together needs managers of release 0.5.0 or later, and "
              "defaults 3\nhint: upgrade the managers, and see `swarmctl cluster update default "
              "--defaults 3 --dry-run`"};
}

void LabelNearVolumes(const MountFacts& facts, const pb::ListServicesResponse& stored,
                      convert::Stack* stack) {
  constexpr std::size_t kMostNames = 32;
  if (!facts.keeps_data) return;
  std::vector<std::set<std::string>> mounted;
  mounted.reserve(stack->services.size());
  for (const auto& [key, service] : stack->services)
    mounted.push_back(SingleCopyVolumes(service.spec));
  for (const VolumeGroup& group : GroupByVolumes(mounted)) {
    for (const std::size_t index : group.services) {
      std::vector<std::string> others;
      for (const std::string& volume : group.volumes) {
        if (!mounted[index].contains(volume)) others.push_back(volume);
        if (others.size() == kMostNames) break;
      }
      pb::Annotations& service = *stack->services[index].second.spec.mutable_annotations();
      const std::string label(volumes::kNearLabel);
      const auto had_label = [&](const pb::Service& old) {
        return NameOf(old) == service.name() && old.spec().annotations().labels().contains(label);
      };
      if (others.empty() ||
          (facts.has_data_rules && std::ranges::none_of(stored.services(), had_label)))
        continue;
      // A label that the file sets is not overwritten.
      service.mutable_labels()->insert({label, Join(others, ",")});
    }
  }
}

void OrderVolumeUsers(const MountFacts& facts, const ClusterState& state, Plan* plan) {
  if (!facts.keeps_data || facts.has_data_rules) return;
  std::vector<ServiceStep>& steps = plan->services;
  std::vector<std::set<std::string>> mounted;
  mounted.reserve(steps.size());
  for (const ServiceStep& step : steps) mounted.push_back(SingleCopyVolumes(step.spec));
  for (const VolumeGroup& group : GroupByVolumes(mounted)) {
    // For each new service: the number of nodes that may run it, and the index of its step.
    std::set<std::pair<std::ptrdiff_t, std::size_t>> by_node_count;
    for (const std::size_t index : group.services) {
      if (steps[index].action != Action::kCreate) continue;
      const auto nodes = std::ranges::count_if(state.facts.nodes, [&](const pb::Node& node) {
        return MayRunOn(steps[index].spec, node);
      });
      if (nodes > 0) by_node_count.emplace(nodes, index);
    }
    if (by_node_count.empty()) continue;
    const auto [fewest, first] = *by_node_count.begin();
    const std::set<std::size_t> before = StepsUpTo(first, *plan);
    for (const auto& [nodes, index] : by_node_count) {
      if (nodes > fewest && !before.contains(index))
        steps[index].needs.push_back({first, false, false});
    }
  }
}

}  // namespace swarm::ctl
