#include "task_counts/spread_warning.h"

#include "constraint/eligibility.h"
#include "model/service.h"

namespace swarm::task_counts {
namespace {

// Whether the user, or the location of the service's data, has decided where the tasks run.
bool IsPlacedOnPurpose(const pb::ServiceSpec& spec, const service_data::Catalog& data,
                       const View& view) {
  const model::Service service = model::Of(spec);
  return data.HasData(spec, view) || service.Has(option::kRebalance) ||
         service.Has(option::kMachine) || !spec.task().placement().preferences().empty() ||
         !spec.task().resources().reservations().generic().empty();
}

bool HasRoom(const pb::Node& node, const pb::Resources& wanted, const View& view) {
  if (wanted.nano_cpus() <= 0 && wanted.memory_bytes() <= 0) return true;
  // Use floating point, so that sums of absurd reservations cannot overflow.
  auto cpus = static_cast<double>(wanted.nano_cpus());
  auto memory = static_cast<double>(wanted.memory_bytes());
  (void)view.FindTasks(By::Node(node.id()), [&](const TaskPtr& task) {
    if (!IsLive(*task)) return true;
    cpus += static_cast<double>(task->spec->resources().reservations().nano_cpus());
    memory += static_cast<double>(task->spec->resources().reservations().memory_bytes());
    return true;
  });
  const pb::Resources& all = node.description().resources();
  return cpus <= static_cast<double>(all.nano_cpus()) &&
         memory <= static_cast<double>(all.memory_bytes());
}

}  // namespace

std::string SpreadWarning(const Verdict& verdict, const Tally& tally,
                          const service_data::Catalog& data, const View& view) {
  const pb::Service& service = *verdict.service;
  const pb::ServiceSpec& spec = service.spec();
  if (verdict.state != State::kRunning || !spec.has_replicated() ||
      verdict.counts.running != verdict.counts.wanted || model::Of(spec).restart().never() ||
      !tally.running().SharesANode(service.id()) || IsPlacedOnPurpose(spec, data, view))
    return "";
  const constraint::Eligibility eligibility(service, view);
  std::string crowded;
  std::string vacant;
  (void)view.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    if (node.status().state() != pb::NodeStatus::READY ||
        node.spec().availability() != pb::NodeSpec::ACTIVE)
      return true;
    const std::uint64_t tasks = tally.running().OfServiceOnNode(service.id(), node.id());
    if (tasks > 1) {
      crowded = std::to_string(tasks) + " replicas share node " + node.description().hostname();
    } else if (tasks == 0 && vacant.empty() && eligibility.Allows(node) &&
               eligibility.CanRun(node) &&
               HasRoom(node, spec.task().resources().reservations(), view)) {
      vacant = node.description().hostname();
    }
    return crowded.empty() || vacant.empty();
  });
  if (crowded.empty() || vacant.empty()) return "";
  return crowded + ", and " + vacant +
         " has none: to spread them one by one, run `swarmctl service update " +
         spec.annotations().name() + " --label-add swarm.rebalance=true`";
}

}  // namespace swarm::task_counts
