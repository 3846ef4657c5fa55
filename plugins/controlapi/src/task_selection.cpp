#include "task_selection.h"

#include <algorithm>
#include <string>
#include <utility>

#include "filters.h"
#include "service/up_to_date.h"

namespace swarm::controlapi {
namespace {

bool MatchesItsService(const Reader& view, const Task& task) {
  const auto service = view.Get<pb::Service>(task.service_id);
  if (!service) return false;
  return services::IsUpToDate(*service, task, view.Get<pb::Node>(task.node_id).get());
}

}  // namespace

TaskSelection::TaskSelection(const View& view, const pb::ListTasksRequest& request)
    : view_(view),
      filters_(request.filters()),
      services_(filters_.service_ids().begin(), filters_.service_ids().end()),
      nodes_(filters_.node_ids().begin(), filters_.node_ids().end()) {}

Status TaskSelection::ForCandidates(Function<bool(const TaskPtr&)> visit) const {
  const auto& f = filters_;
  Query query;
  query.Or(f.names(), By::Name)
      .Or(f.name_prefixes(), By::NamePrefix)
      .Or(f.id_prefixes(), By::IdPrefix)
      .Or(f.service_ids(), By::Service)
      .Or(f.node_ids(), By::Node);
  // Skip the runtime index for containers: Docker's clients always ask for them, and nearly every
  // task is a container.
  if (std::ranges::count(f.runtimes(), "container") == 0) query.Or(f.runtimes(), By::Runtime);
  query.OrEnum<pb::TaskState>(f.desired_states(), By::DesiredState);
  return ListError(view_.FindTasks(query.Done(), std::move(visit)));
}

bool TaskSelection::Fits(const Task& task) const {
  const auto& f = filters_;
  if (!f.names().empty() || !f.name_prefixes().empty()) {
    const std::string name = TaskName(task);
    if (!FitsAny(f.names(), name) || !FitsPrefix(f.name_prefixes(), name)) return false;
  }
  return FitsPrefix(f.id_prefixes(), task.id) &&
         (f.labels().empty() || FitsLabels(f.labels(), task.service_annotations->labels())) &&
         (services_.empty() || services_.contains(task.service_id)) &&
         (nodes_.empty() || nodes_.contains(task.node_id)) &&
         (f.runtimes().empty() || FitsAny(f.runtimes(), RuntimeName(*task.spec))) &&
         FitsEnum(f.desired_states(), task.desired_state) &&
         (!f.up_to_date() || MatchesItsService(view_, task));
}

}  // namespace swarm::controlapi
