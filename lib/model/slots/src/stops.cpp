#include "slots/stops.h"

#include <algorithm>
#include <charconv>
#include <chrono>
#include <memory>
#include <utility>

#include "model/service.h"

namespace swarm::slots {

using conditions::SlotNote;

Status Vacate(Transaction& tx, const std::string& task_id) {
  const TaskPtr task = tx.GetTask(task_id);
  if (!task || task->desired_state >= pb::REMOVE || IsVacated(*task)) return Status::Ok();
  auto changed = std::make_shared<Task>(*task);
  changed->desired_state = pb::SHUTDOWN;
  conditions::Set(SlotNote::kVacated, "true", changed.get());
  return tx.UpdateTask(std::move(changed));
}

void NoteSignal(WallTime now, Task* task) {
  const auto seconds = std::chrono::ceil<std::chrono::seconds>(now.time_since_epoch());
  conditions::Set(SlotNote::kSignalledAt, std::to_string(seconds.count()), task);
}

bool EndedBySignal(const Task& task) {
  if (!task.extras || !IsTerminal(task.status.state) || IsVacated(task)) return false;
  const std::string& text = conditions::NoteOf(task, SlotNote::kSignalledAt);
  std::int64_t signalled = 0;
  if (std::from_chars(text.data(), text.data() + text.size(), signalled).ec != std::errc())
    return false;
  // The signal and the report of the exit take time too.
  const auto limit = std::chrono::ceil<std::chrono::seconds>(
      std::max<Duration>(model::Of(task).grace(), model::kDefaultGrace));
  return std::max<std::int64_t>(TaskTimestamp(task).seconds, 0) - limit.count() <= signalled;
}

Status SetStopped(Transaction& tx, const pb::Service& service, bool stopped) {
  if (model::Of(service).IsStopped() == stopped) return Status::Ok();
  auto changed = std::make_shared<pb::Service>(service);
  option::Labels* labels = changed->mutable_spec()->mutable_annotations()->mutable_labels();
  stopped ? option::kStopped.Set(labels, "true") : option::kStopped.Erase(labels);
  return tx.Update(std::move(changed));
}

}  // namespace swarm::slots
