#include "task_writes.h"

#include <utility>

#include "model/service.h"
#include "saved_hostnames.h"
#include "service/size.h"
#include "slots/hostname.h"
#include "slots/stops.h"
#include "succession.h"
#include "swarm/times.h"

namespace swarm::orchestrator {
namespace {

// The changes that the store puts into one entry of the log.
constexpr std::size_t kEntryChanges = 200;

bool SameVersion(const pb::Service& planned, const pb::Service& current) {
  const auto run = [](const pb::Service& s) { return s.job_status().job_iteration().index(); };
  if (run(planned) != run(current)) return false;
  if (model::Of(planned).IsStopped() != model::Of(current).IsStopped()) return false;
  if (planned.has_spec_version() || current.has_spec_version()) {
    return planned.spec_version().index() == current.spec_version().index();
  }
  return planned.meta().version().index() == current.meta().version().index();
}

Status Create(Transaction& tx, const Op& op, const SharedParts& parts, const pb::Service& service,
              const service_data::Catalog& data, TaskTime now) {
  auto task = NewTask(parts, op.task_id, service.id(), op.slot, false, now);
  const bool starts_again = op.last && slots::IsVacated(*op.last);
  if (!IsOfJob(*task) && (starts_again || KeepsHostnames(service.spec(), data, tx))) {
    const std::string last = op.last ? slots::HostnameToInherit(*op.last) : "";
    slots::InheritHostname(last.empty() ? SavedHostname(tx, service.id(), op.slot.number) : last,
                           task.get());
  }
  return tx.CreateTask(std::move(task));
}

Status Remove(Transaction& tx, const std::string& task_id, const pb::Service& service,
              const service_data::Catalog& data) {
  const TaskPtr task = tx.GetTask(task_id);
  if (task && ModeOf(service) == Mode::kReplicated && KeepsHostnames(service.spec(), data, tx))
    SWARM_RETURN_IF_ERROR(SaveHostname(tx, *task));
  return RaiseDesired(tx, task_id, pb::REMOVE);
}

Status Apply(Transaction& tx, const Op& op, const SharedParts& parts, const pb::Service& service,
             const service_data::Catalog& data, TaskTime now) {
  switch (op.kind) {
    case Op::Kind::kCreate:
      return Create(tx, op, parts, service, data, now);
    case Op::Kind::kRestart:
      return tx.CreateTask(RestartOf(*op.last, parts, op.task_id, op.slot, false, now, tx));
    case Op::Kind::kShutdown:
      return RaiseDesired(tx, op.task_id, pb::SHUTDOWN);
    case Op::Kind::kVacate:
      return slots::Vacate(tx, op.task_id);
    case Op::Kind::kRemove:
      return Remove(tx, op.task_id, service, data);
    case Op::Kind::kDelete: {
      const TaskPtr task = tx.GetTask(op.task_id);
      const bool on_node =
          task && task->status.state >= pb::ASSIGNED && task->status.state <= pb::RUNNING;
      if (!task || IsWanted(*task) || on_node) return Status::Ok();
      return tx.Delete(Table::kTask, op.task_id);
    }
  }
  return Status::Ok();
}

}  // namespace

void TaskWrites::Add(Plan plan) {
  struct Progress {
    Plan plan;
    std::size_t written = 0;
  };
  const auto progress = std::make_shared<Progress>(Progress{std::move(plan)});
  Batch(
      progress->plan.service->id(), progress->plan.ops.size(),
      [progress, &data = data_, now = ToTaskTime(context_.Now())](Transaction& tx) -> Result<bool> {
        const Plan& planned = progress->plan;
        const auto current = tx.Get<pb::Service>(planned.service->id());
        if (!current || !SameVersion(*planned.service, *current)) return false;
        SWARM_RETURN_IF_ERROR(
            Apply(tx, planned.ops[progress->written], *planned.parts, *current, data, now));
        return ++progress->written < planned.ops.size();
      },
      [this, progress](const Status& status) {
        Plan& planned = progress->plan;
        if (!status.ok()) {
          context_.logger().Warn(
              "cannot store the tasks of a service",
              {{"service.id", planned.service->id()}, {"error", status.ToString()}});
        }
        planned.done(status.ok() && progress->written == planned.ops.size());
      });
}

void TaskWrites::Batch(const std::string& service_id, std::size_t changes, BatchStep step,
                       Function<void(Status)> done) {
  const bool large = services::SizeOf(*context_.Read(), service_id) >= services::kLargeService;
  (large ? large_ : small_).push_back({changes, std::move(step), std::move(done), {}});
  Arm();
}

void TaskWrites::Arm() {
  if (std::exchange(armed_, true)) return;
  context_.loop().Post([this] {
    armed_ = false;
    while (!small_.empty()) Write(small_, [] {});
    if (large_.empty() || std::exchange(writing_large_, true)) return;
    Write(large_, [this] {
      writing_large_ = false;
      Arm();
    });
  });
}

void TaskWrites::Write(std::deque<Part>& queue, Function<void()> then) {
  const auto parts = std::make_shared<std::vector<Part>>();
  std::size_t changes = 0;
  do {
    changes += queue.front().changes;
    parts->push_back(std::move(queue.front()));
    queue.pop_front();
  } while (!queue.empty() && changes + queue.front().changes <= kEntryChanges);
  context_.Batch(
      [parts, next = std::size_t{0}](Transaction& tx) mutable -> Result<bool> {
        Part& part = (*parts)[next];
        const Result<bool> more = part.step(tx);
        if (more.ok() && *more) return true;
        part.status = more.status();
        return ++next < parts->size();
      },
      [parts, then = std::move(then)](const Status& status) mutable {
        for (Part& part : *parts) part.done(status.ok() ? part.status : status);
        then();
      });
}

}  // namespace swarm::orchestrator
