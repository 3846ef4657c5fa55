#include "task_summary.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "cron/next_run.h"
#include "model/service.h"
#include "service_methods.h"
#include "task_counts/spread_warning.h"
#include "task_counts/tally.h"
#include "task_counts/verdict.h"

namespace swarm::controlapi {
namespace {

using Summary = swarmd::v1::GetTaskSummaryResponse;
using task_counts::Tally;

class TaskSample {
 public:
  TaskSample(const View& view, std::size_t size, Summary* out)
      : view_(view), size_(std::min(size, kMostTasks)), out_(out) {}

  void Fill(const Tally& tally) {
    if (size_ == 0 || out_->services().empty()) return;
    for (const auto& service : out_->services()) {
      const task_counts::ServiceTasks& tasks = tally.OfService(service.service_id());
      const auto& in_trouble = tasks.unplaced.empty() ? tasks.failed : tasks.unplaced;
      if (!in_trouble.empty()) AddSlotOf(**in_trouble.begin());
    }
    // Sample the smallest services first, so that the larger services share the part of the sample
    // that the small services leave unused.
    std::vector<const swarmd::v1::ServiceTaskCounts*> services;
    for (const auto& service : out_->services()) services.push_back(&service);
    std::ranges::stable_sort(services, {}, &swarmd::v1::ServiceTaskCounts::tasks);
    std::size_t left = services.size();
    for (const auto* service : services) {
      const std::size_t share = std::max<std::size_t>((size_ - taken_.size()) / left--, 1);
      AddSome(By::Service(service->service_id()), service->service_id(), share);
    }
  }

 private:
  static constexpr std::size_t kMostTasks = 10'000;
  static constexpr std::size_t kMostBytes = 8 << 20;
  static constexpr std::size_t kMostOfASlot = 16;

  bool full() const { return taken_.size() >= size_ || bytes_ >= kMostBytes; }

  // Adds the other tasks of the slot too, because a predecessor may explain why a task waits.
  void AddSlotOf(const Task& task) {
    if (const TaskPtr stored = view_.GetTask(task.id); stored && !full()) Add(*stored);
    if (task.slot != 0) {
      AddSome(By::Slot(task.service_id, task.slot), task.service_id, kMostOfASlot);
    } else if (!task.node_id.empty()) {
      AddSome(By::Node(task.node_id), task.service_id, kMostOfASlot);
    }
  }

  void AddSome(const By& tasks, const std::string& service_id, std::size_t count) {
    if (full()) return;
    (void)view_.FindTasks(tasks, [&](const TaskPtr& task) {
      if (task->service_id == service_id && Add(*task)) --count;
      return count > 0 && !full();
    });
  }

  bool Add(const Task& task) {
    if (!taken_.insert(task.id).second) return false;
    pb::Task* message = out_->add_sample();
    TaskToProto(task, message);
    bytes_ += message->ByteSizeLong();
    return true;
  }

  const View& view_;
  const std::size_t size_;
  Summary* const out_;
  std::unordered_set<std::string> taken_;
  std::size_t bytes_ = 0;
};

void SetVerdict(const task_counts::Verdict& verdict, const Tally& tally,
                const service_data::Catalog& data, const View& view,
                swarmd::v1::ServiceVerdict* out) {
  out->set_state(task_counts::StateName(verdict.state));
  out->set_reason(verdict.reason);
  out->set_warning(task_counts::SpreadWarning(verdict, tally, data, view));
  if (verdict.task) out->set_task_id(verdict.task->id);
  out->set_wanted(verdict.counts.wanted);
  out->set_completed(verdict.counts.completed);
  if (const auto next = cron::NextRun(view, *verdict.service))
    out->mutable_next_run()->set_seconds(next->time_since_epoch().count());
}

// `service` is null if it was removed. Its tasks may still exist.
void SetCounts(const pb::Service* service, const Tally& tally, swarmd::v1::ServiceTaskCounts* row) {
  std::optional<std::uint64_t> iteration;
  if (service != nullptr) {
    row->set_stack(model::StackOf(*service));
    if (model::Of(*service).IsJob()) iteration = service->job_status().job_iteration().index();
  }
  const task_counts::ServiceTasks& tasks = tally.OfService(row->service_id());
  const task_counts::StatusCounts counts = tasks.Statuses(iteration);
  row->set_tasks(tasks.all);
  row->set_running(tally.running().OfService(row->service_id()));
  if (iteration) row->set_completed(counts.completed);
  row->set_wanted(counts.wanted);
}

std::set<std::string> ServicesAskedFor(const swarmd::v1::GetTaskSummaryRequest& request,
                                       const Tally& tally, const View& view) {
  std::set<std::string> ids(request.service_ids().begin(), request.service_ids().end());
  if (!ids.empty()) return ids;
  for (std::string& id : tally.Services()) ids.insert(std::move(id));
  (void)view.ForEach<pb::Service>(By::All(), [&](const pb::Service& stored) {
    if (request.verdicts()) ids.insert(stored.id());
    return request.verdicts();
  });
  return ids;
}

Summary Summarise(const swarmd::v1::GetTaskSummaryRequest& request, const Tally& tally,
                  const service_data::Catalog& data, const View& view, WallTime now) {
  Summary out;
  for (const std::string& id : ServicesAskedFor(request, tally, view)) {
    const auto service = view.Get<pb::Service>(id);
    const bool judged = service && request.verdicts();
    if (id.empty() || (!judged && tally.OfService(id).all == 0)) continue;
    auto* row = out.add_services();
    row->set_service_id(id);
    SetCounts(service.get(), tally, row);
    if (judged)
      SetVerdict(task_counts::Judge(service, tally, view, now), tally, data, view,
                 row->mutable_verdict());
  }
  if (request.nodes()) {
    (void)view.ForEach<pb::Node>(By::All(), [&](const pb::Node& stored) {
      const std::string& id = stored.id();
      if (const std::uint64_t running = tally.running().OnNode(id); running > 0) {
        auto* row = out.add_nodes();
        row->set_node_id(id);
        row->set_running(running);
      }
    });
  }
  TaskSample(view, request.sample_size(), &out).Fill(tally);
  return out;
}

}  // namespace

void GetTaskSummary(const Backend& backend,
                    std::shared_ptr<const swarmd::v1::GetTaskSummaryRequest> request,
                    UnaryReply reply) {
  backend.monitor().WhenCounted(
      [&data = backend.data(), request = std::move(request), reply = std::move(reply)](
          const task_counts::Tally& tally, const View& view, WallTime now) mutable {
        reply(Payload::Of(Summarise(*request, tally, data, view, now)));
      });
}

}  // namespace swarm::controlapi
