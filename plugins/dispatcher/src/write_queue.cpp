#include "write_queue.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <utility>

#include "conditions/faults.h"
#include "conditions/node_report.h"
#include "conditions/task_status.h"
#include "generation/volumes.h"
#include "swarm/placement.h"
#include "swarm/store_errors.h"
#include "swarm/times.h"

namespace swarm::dispatcher {
namespace {

using google::protobuf::util::MessageDifferencer;

// After a refused batch.
constexpr Duration kRetryInterval = std::chrono::seconds(1);

bool SameContainer(const Task& task, const pb::TaskStatus& report) {
  const TaskContainerStatus* have = task.status.container.get();
  if (!have || !report.has_container()) return !have && !report.has_container();
  return have->container_id == report.container().container_id() &&
         have->pid == report.container().pid() && have->exit_code == report.container().exit_code();
}

bool SamePorts(const Task& task, const pb::TaskStatus& report) {
  bool have = task.extras && task.extras->has_port_status;
  if (!have || !report.has_port_status()) return have == report.has_port_status();
  return MessageDifferencer::Equals(task.extras->port_status, report.port_status());
}

// `report` says nothing of an address or a description that is as it was in `older`.
void Complete(NodeReport older, NodeReport* report) {
  if (report->address.empty()) report->address = std::move(older.address);
  if (!report->description) report->description = std::move(older.description);
}

const std::string& ExecutorsOf(const pb::NodeDescription& node) {
  return conditions::ValueOf(node, conditions::NodeFact::kExecutors);
}

// An agent that starts while its default executor is unavailable knows nothing of the machine. The
// node keeps what it offered before, because its tasks would otherwise be rejected as unfit.
void ApplyDescription(const pb::NodeDescription& reported, pb::NodeDescription* stored) {
  const bool unknown = !reported.has_platform() && conditions::OutageOf(reported, "");
  if (!unknown || !stored->has_platform() || ExecutorsOf(reported) != ExecutorsOf(*stored)) {
    *stored = reported;
    return;
  }
  conditions::ClearTransient(stored);
  for (const auto& [key, value] : reported.engine().labels()) {
    (*stored->mutable_engine()->mutable_labels())[key] = value;
  }
  if (!reported.hostname().empty()) stored->set_hostname(reported.hostname());
  *stored->mutable_tls_info() = reported.tls_info();
}

// Leaves only what the orchestrator needs. False if nothing more was there.
bool ReduceToState(pb::TaskStatus* status) {
  if (conditions::ReasonOfError(status->err()) == conditions::TaskReason::kStatusTooLarge)
    return false;
  status->clear_message();
  status->clear_runtime_status();
  status->clear_port_status();
  status->set_err(conditions::TextOf(conditions::TaskReason::kStatusTooLarge));
  return true;
}

template <class Map>
void MoveSome(Map* from, std::size_t most, Map* to) {
  while (to->size() < most && !from->empty()) to->insert(from->extract(from->begin()));
}

}  // namespace

std::string CloneOf(const pb::Node& node) {
  return conditions::MessageOf(
      node.description(), {conditions::FaultKind::kCondition, std::string(conditions::kCloned)});
}

bool SameReport(const Task& task, const pb::TaskStatus& report) {
  return task.status.state == report.state() && task.status.message == report.message() &&
         task.status.err == report.err() && SameContainer(task, report) && SamePorts(task, report);
}

// One batch, taken to the store's loop, which only reads it; one object an inner step.
struct WriteQueue::Flight {
  Reports reports;
  const std::string leader_node_id;
  const TaskTime now;
  decltype(Reports::nodes)::const_iterator node = reports.nodes.begin();
  decltype(Reports::tasks)::const_iterator task = reports.tasks.begin();
  decltype(Reports::volumes)::const_iterator volume = reports.volumes.begin();

  Flight(Reports taken, std::string leader, TaskTime time)
      : reports(std::move(taken)), leader_node_id(std::move(leader)), now(time) {}

  Result<bool> Step(Transaction& tx) {
    if (node != reports.nodes.end()) {
      SWARM_RETURN_IF_ERROR(WriteNode(tx, node->first, node->second));
      ++node;
    } else if (task != reports.tasks.end()) {
      SWARM_RETURN_IF_ERROR(WriteTask(tx, task->first, task->second));
      ++task;
    } else if (volume != reports.volumes.end()) {
      SWARM_RETURN_IF_ERROR(WriteVolume(tx, volume->first, volume->second));
      ++volume;
    } else {
      return false;
    }
    return true;
  }

  static Status WriteNode(Transaction& tx, const std::string& id, const NodeReport& report) {
    auto stored = tx.Get<pb::Node>(id);
    if (!stored) return {};
    auto node = std::make_shared<pb::Node>(*stored);
    pb::NodeStatus* status = node->mutable_status();
    status->set_state(report.state);
    status->set_message(report.message);
    if (!report.address.empty()) status->set_addr(report.address);
    if (report.description) ApplyDescription(*report.description, node->mutable_description());
    if (node->has_description()) {
      conditions::Set({conditions::FaultKind::kCondition, std::string(conditions::kCloned)},
                      CloneOf(*stored), node->mutable_description());
    }
    if (MessageDifferencer::Equals(*node, *stored)) return {};
    return tx.Update(std::move(node));
  }

  // The state only rises: an older report that arrives late changes nothing.
  Status WriteTask(Transaction& tx, const std::string& id, const pb::TaskStatus& report) const {
    TaskPtr stored = tx.GetTask(id);
    if (!stored || stored->status.state > report.state() || SameReport(*stored, report)) return {};
    auto task = std::make_shared<Task>(*stored);
    task->status = StatusFromProto(report);
    task->status.applied_by = leader_node_id;
    task->status.applied_at = now;
    if (!SamePorts(*stored, report)) {
      auto extras = task->extras ? std::make_shared<TaskExtras>(*task->extras)
                                 : std::make_shared<TaskExtras>();
      extras->port_status = report.port_status();
      extras->has_port_status = report.has_port_status();
      task->extras = std::move(extras);
    }
    return tx.UpdateTask(std::move(task));
  }

  Status WriteVolume(Transaction& tx, const std::string& id,
                     const std::unordered_set<std::string>& nodes) const {
    auto stored = tx.Get<pb::Volume>(id);
    if (!stored || !generation::CheckVolumesMayChange(tx, leader_node_id).ok()) return {};
    auto volume = std::make_shared<pb::Volume>(*stored);
    bool changed = false;
    for (auto& status : *volume->mutable_publish_status()) {
      // Another state means that the report is old: the node may have the volume again.
      if (status.state() != pb::VolumePublishStatus::PENDING_NODE_UNPUBLISH ||
          !nodes.contains(status.node_id())) {
        continue;
      }
      status.set_state(pb::VolumePublishStatus::PENDING_UNPUBLISH);
      changed = true;
    }
    return changed ? tx.Update(std::move(volume)) : Status::Ok();
  }
};

WriteQueue::Reports WriteQueue::Reports::Take(std::size_t most) {
  if (size() <= most) return std::exchange(*this, {});
  Reports some;
  MoveSome(&nodes, most, &some.nodes);
  for (; some.size() < most && !task_order.empty(); task_order.pop_front()) {
    some.tasks.insert(tasks.extract(task_order.front()));
  }
  MoveSome(&volumes, most - some.size(), &some.volumes);
  return some;
}

void WriteQueue::Reports::PutBack(Reports older) {
  for (auto& [id, report] : older.nodes) {
    auto [slot, absent] = nodes.try_emplace(id, std::move(report));
    if (!absent) Complete(std::move(report), &slot->second);
  }
  for (auto& [id, status] : older.tasks) {
    auto [slot, absent] = tasks.try_emplace(id, std::move(status));
    if (absent) task_order.push_front(id);
    if (!absent && status.state() > slot->second.state()) slot->second = std::move(status);
  }
  for (auto& [id, node_ids] : older.volumes) volumes[id].merge(node_ids);
}

WriteQueue::WriteQueue(Parts parts) : parts_(std::move(parts)), most_(parts_.batch_size) {}

bool WriteQueue::HasTask(const std::string& task_id) const {
  return pending_.tasks.contains(task_id) || (flight_ && flight_->reports.tasks.contains(task_id));
}

bool WriteQueue::HasNode(const std::string& node_id) const {
  return pending_.nodes.contains(node_id) || (flight_ && flight_->reports.nodes.contains(node_id));
}

std::size_t WriteQueue::task_count() const {
  return pending_.tasks.size() + (flight_ ? flight_->reports.tasks.size() : 0);
}

void WriteQueue::ReportNode(const std::string& node_id, NodeReport report, Durable done) {
  if (stopped_) return;
  NodeReport& slot = pending_.nodes[node_id];
  Complete(std::move(slot), &report);
  slot = std::move(report);
  if (done) waiting_[node_id].push_back(std::move(done));
  Schedule();
}

void WriteQueue::ReportTask(const std::string& task_id, pb::TaskStatus status) {
  if (stopped_) return;
  auto [slot, fresh] = pending_.tasks.try_emplace(task_id, std::move(status));
  if (fresh) pending_.task_order.push_back(task_id);
  if (!fresh && status.state() >= slot->second.state()) slot->second = std::move(status);
  Schedule();
}

void WriteQueue::ReportUnpublished(const std::string& volume_id, const std::string& node_id) {
  if (stopped_) return;
  pending_.volumes[volume_id].insert(node_id);
  Schedule();
}

void WriteQueue::SetPaused(bool paused) {
  paused_ = paused;
  Schedule();
}

void WriteQueue::Schedule() {
  if (paused_ || flight_ || timer_ || pending_.size() == 0) return;
  const Duration interval = refused_ && !too_large_ ? kRetryInterval : parts_.interval;
  Duration wait{};
  const bool full = !refused_ && pending_.size() >= parts_.batch_size;
  if (last_flush_ && !full) wait = *last_flush_ + interval - parts_.clock.SteadyNow();
  if (wait <= Duration::zero()) return Flush();
  timer_ = parts_.loop.After(wait, [this] {
    auto fired = std::move(timer_);
    Flush();
  });
}

void WriteQueue::Flush() {
  flight_ = std::make_shared<Flight>(pending_.Take(most_), parts_.leader_node_id,
                                     ToTaskTime(parts_.clock.Now()));
  for (const auto& [node_id, report] : flight_->reports.nodes) {
    waiting_in_flight_.insert(waiting_.extract(node_id));
  }
  last_flush_ = parts_.clock.SteadyNow();
  parts_.writer->Batch([flight = flight_](Transaction& tx) { return flight->Step(tx); },
                       Bind(parts_.weak_loop, weak_from_this(),
                            [this](const Result<Index>& result) { OnFlushed(result.status()); }));
}

void WriteQueue::OnFlushed(const Status& status) {
  if (stopped_) return;
  auto flight = std::exchange(flight_, nullptr);
  auto waiting = std::exchange(waiting_in_flight_, {});
  if (status.ok()) {
    most_ = parts_.batch_size;
    if (std::exchange(refused_, false)) parts_.log.Info("Node reports are being stored again");
  } else {
    for (const auto& [node_id, done] : waiting) flight->reports.nodes.erase(node_id);
    Keep(std::move(flight->reports), status);
  }
  for (auto& [node_id, calls] : waiting) {
    for (Durable& done : calls) done(status);
  }
  Schedule();
}

void WriteQueue::Keep(Reports refused, const Status& why) {
  if (!std::exchange(refused_, true)) {
    parts_.log.Warn("Cannot store node reports; retrying", {{"error", why.ToString()}});
  }
  const bool for_now = why.code() == Code::kResourceExhausted || why.code() == Code::kUnavailable;
  too_large_ = why.cause() == Cause::kTooLarge;
  if (too_large_ && refused.size() == 1 && !refused.tasks.empty() &&
      ReduceToState(&refused.tasks.begin()->second)) {
    most_ = parts_.batch_size;
    return pending_.PutBack(std::move(refused));
  }
  if (!for_now && refused.size() <= 1) {
    most_ = parts_.batch_size;
    if (refused.size() == 0) return;
    const std::string& id = !refused.nodes.empty()   ? refused.nodes.begin()->first
                            : !refused.tasks.empty() ? refused.tasks.begin()->first
                                                     : refused.volumes.begin()->first;
    parts_.log.Error("A report cannot be written and is dropped",
                     {{"object", id}, {"error", why.ToString()}});
    return;
  }
  // Smaller and smaller batches, until the report that is at fault is alone.
  if (!for_now) most_ = std::max<std::size_t>(refused.size() / 2, 1);
  pending_.PutBack(std::move(refused));
}

void WriteQueue::Stop(const Status& why) {
  if (std::exchange(stopped_, true)) return;
  timer_.reset();
  pending_ = {};
  for (auto* waiting : {&waiting_in_flight_, &waiting_}) {
    for (auto& [node_id, calls] : std::exchange(*waiting, {})) {
      for (Durable& done : calls) done(why);
    }
  }
}

}  // namespace swarm::dispatcher
