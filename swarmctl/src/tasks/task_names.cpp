#include "tasks/task_names.h"

#include <algorithm>
#include <functional>
#include <utility>
#include <vector>

#include "swarmkit/v1/watch.calls.h"
#include "task_output/query.h"

namespace swarm::ctl {
namespace {

// A replica is a slot, or a node if the service is global.
std::string ReplicaKey(const std::string& service_id, const std::string& slot,
                       const std::string& node_id) {
  return service_id + "." + (slot == "0" ? node_id : slot);
}

}  // namespace

TaskNames::TaskNames(Client& client, const pb::LogSelector& selector, bool follow)
    : client_(client) {
  if (selector.service_ids().empty()) return;
  if (follow) {
    pb::WatchRequest request;
    for (const std::string& id : selector.service_ids()) {
      auto* entry = request.add_entries();
      entry->set_kind("task");
      entry->set_action(pb::WATCH_ACTION_CREATE);
      entry->add_filters()->set_service_id(id);
    }
    auto answers = client.Open(pb::Watch::kWatch, std::move(request));
    if (answers.ok()) created_.emplace(*std::move(answers));
  }
  pb::ListTasksRequest::Filters filters;
  *filters.mutable_service_ids() = selector.service_ids();
  auto tasks = ListTasks(client, filters);
  if (!tasks.ok()) return;
  NoteReplicas(*tasks);
  client.NameTasks(*std::move(tasks));
}

void TaskNames::NoteReplicas(const std::vector<pb::Task>& tasks) {
  std::vector<const pb::Task*> newest_first;
  newest_first.reserve(tasks.size());
  for (const pb::Task& task : tasks) newest_first.push_back(&task);
  std::ranges::sort(newest_first, std::greater(), [](const pb::Task* task) {
    return std::pair(task->meta().created_at().seconds(), task->meta().created_at().nanos());
  });
  for (const pb::Task* task : newest_first) {
    std::string replica =
        ReplicaKey(task->service_id(), std::to_string(task->slot()), task->node_id());
    const bool is_newest = replicas_.insert(replica).second;
    tasks_[task->id()] = {std::move(replica), !is_newest && task->status().state() > pb::RUNNING};
  }
}

TaskOfReplica TaskNames::ReplicaOf(const pb::LogContext& context) const {
  if (const auto known = tasks_.find(context.task_id()); known != tasks_.end())
    return known->second;
  const auto removed = task_output::Attached<task_output::RemovedTask>(context);
  if (!removed) return {context.task_id()};
  // The name is "web.1", or "web" if the service is global.
  const std::string& name = removed->name();
  const std::size_t dot = name.find('.');
  const std::string replica =
      ReplicaKey(context.service_id(), dot == std::string::npos ? "0" : name.substr(dot + 1),
                 context.node_id());
  return {replicas_.contains(replica) ? replica : name.substr(0, dot), true};
}

void TaskNames::CatchUp() {
  std::vector<pb::Task> fresh;
  while (created_ && created_->Wait(Duration(0))) {
    const auto next = created_->Next();
    // The manager does not support Watch, or the stream has ended.
    if (!next.ok() || !*next) {
      created_.reset();
      break;
    }
    const auto message = (*next)->As<pb::WatchMessage>();
    if (!message.ok()) continue;
    for (const auto& event : (*message)->events()) fresh.push_back(event.object().task());
  }
  if (!fresh.empty()) client_.NameTasks(std::move(fresh));
}

}  // namespace swarm::ctl
