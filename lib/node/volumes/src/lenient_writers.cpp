#include "volumes/lenient_writers.h"

#include <google/protobuf/struct.pb.h>

#include <algorithm>
#include <map>

#include "conditions/task_notes.h"
#include "kit/records.h"
#include "volumes/writers.h"

namespace swarm::volumes {
namespace {

// By the service's ID. Each value of a list is a key of WrittenDataOf.
constexpr kit::Records<google::protobuf::ListValue> kWriters(
    {.kind = "swarmd.lenient-writer",
     .prefix = "swarm-lenient-writer-",
     .description = "Services that may go on sharing a database with other stacks.",
     .max_count = kit::kNoLimit,
     .id_of_kind = kit::DerivedId});

bool IsStrict(const Task& task) {
  return task.extras && conditions::IsStrictWriter(task.extras->annotations);
}

}  // namespace

Status RecordLenientWriter(Transaction& tx, const std::string& service_id) {
  if (kWriters.Has(tx, service_id)) return Status::Ok();
  // The oldest task decides, so that a task that was assigned a moment ago changes nothing.
  std::map<std::string, TaskPtr> first_writers;
  SWARM_RETURN_IF_ERROR(tx.FindTasks(By::Service(service_id), [&](const TaskPtr& task) {
    // A task on which no node has reported may never have been assigned.
    if (!IsStrict(*task) && task->status.applied_by.empty()) return true;
    for (const auto& [key, data] : WrittenDataOf(task->spec->container())) {
      TaskPtr& first = first_writers[key];
      if (!first || task->created_at < first->created_at) first = task;
    }
    return true;
  }));
  google::protobuf::ListValue keys;
  for (const auto& [key, task] : first_writers) {
    if (!IsStrict(*task)) keys.add_values()->set_string_value(key);
  }
  return keys.values().empty() ? Status::Ok() : kWriters.Put(tx, service_id, keys);
}

bool IsLenientWriter(const Reader& store, const std::string& service_id,
                     const pb::ContainerSpec& container) {
  const auto keys = kWriters.Get(store, service_id);
  if (!keys) return false;
  const auto written = WrittenDataOf(container);
  return std::ranges::any_of(
      keys->values(), [&written](const auto& key) { return written.contains(key.string_value()); });
}

Status ForgetLenientWriter(Transaction& tx, const std::string& service_id) {
  return kWriters.Remove(tx, service_id);
}

}  // namespace swarm::volumes
