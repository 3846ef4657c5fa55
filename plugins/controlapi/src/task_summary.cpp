#include "task_summary.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <unordered_set>
#include <utility>
#include <vector>

#include "access/caller.h"
#include "service_methods.h"

namespace swarm::controlapi {
namespace {

using Summary = swarmd::v1::GetTaskSummaryResponse;

class TaskSample {
 public:
  TaskSample(const View& view, std::size_t size, Summary* out)
      : view_(view), size_(std::min(size, kMostTasks)), out_(out) {}

  void Fill(const TaskCounts& counts) {
    if (size_ == 0 || out_->services().empty()) return;
    for (const auto& service : out_->services()) {
      if (const TaskPtr task = counts.InTrouble(service.service_id())) AddSlotOf(*task);
    }
    // The smallest come first, so that the others share what they leave.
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

  // Why a task waits may be told by the one before it.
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

void AddCountsOf(const std::string& id, const View& view, const TaskCounts& counts, Summary* out) {
  if (id.empty() || counts.AllOf(id) == 0) return;
  auto* row = out->add_services();
  row->set_service_id(id);
  std::optional<std::uint64_t> iteration;
  if (const auto service = view.Get<pb::Service>(id)) {
    const auto& labels = service->spec().annotations().labels();
    const auto stack = labels.find(access::kStackLabel);
    if (stack != labels.end()) row->set_stack(stack->second);
    if (IsJobSpec(service->spec())) iteration = service->job_status().job_iteration().index();
  }
  const TaskTally tally = counts.Of(id, iteration);
  row->set_tasks(counts.AllOf(id));
  row->set_running(counts.running().OfService(id));
  if (iteration) row->set_completed(tally.completed);
  row->set_wanted(tally.wanted);
}

Summary Summarise(const swarmd::v1::GetTaskSummaryRequest& request, const View& view,
                  const TaskCounts& counts) {
  Summary out;
  const std::set<std::string> named(request.service_ids().begin(), request.service_ids().end());
  for (const std::string& id : named) AddCountsOf(id, view, counts, &out);
  if (named.empty()) {
    for (const std::string& id : counts.Services()) AddCountsOf(id, view, counts, &out);
  }
  if (request.nodes()) {
    (void)view.FindMessages(Table::kNode, By::All(), [&](const MessagePtr& node) {
      const std::string& id = static_cast<const pb::Node&>(*node).id();
      if (const std::uint64_t running = counts.running().OnNode(id); running > 0) {
        auto* row = out.add_nodes();
        row->set_node_id(id);
        row->set_running(running);
      }
      return true;
    });
  }
  TaskSample(view, request.sample_size(), &out).Fill(counts);
  return out;
}

}  // namespace

void GetTaskSummary(const Backend& backend,
                    std::shared_ptr<const swarmd::v1::GetTaskSummaryRequest> request,
                    UnaryReply reply) {
  backend.task_counts().WhenCounted([&store = backend.store(), request = std::move(request),
                                     reply = std::move(reply)](const TaskCounts& counts) mutable {
    reply(Payload::Of(Summarise(*request, *store.Read(), counts)));
  });
}

}  // namespace swarm::controlapi
