#include "task_rules.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "conditions/task_notes.h"
#include "conditions/task_status.h"
#include "constraint/availability.h"
#include "model/service.h"
#include "service/up_to_date.h"
#include "slots/standbys.h"

namespace swarm::orchestrator {
namespace {

using google::protobuf::util::MessageDifferencer;

// `wanted` is a part of `owner`, which never changes, so it needs no copy.
template <class T, class Owner>
std::shared_ptr<const T> Share(const Owner& owner, const T& wanted,
                               const std::shared_ptr<const T>& last) {
  if (last && MessageDifferencer::Equals(wanted, *last)) return last;
  return {owner, &wanted};
}

const pb::Driver* LogDriverOf(const pb::TaskSpec& spec, const pb::Cluster* cluster) {
  if (spec.has_log_driver()) return &spec.log_driver();
  const bool has_default = cluster && cluster->spec().task_defaults().has_log_driver();
  return has_default ? &cluster->spec().task_defaults().log_driver() : nullptr;
}

bool HasDriver(const TaskExtras& extras, const pb::Driver* driver) {
  if (!driver || !extras.log_driver) return !driver && !extras.log_driver;
  return MessageDifferencer::Equals(*driver, *extras.log_driver);
}

std::shared_ptr<const TaskExtras> ExtrasFor(const pb::Service& service, const pb::Cluster* cluster,
                                            const std::shared_ptr<const TaskExtras>& last) {
  const pb::Driver* driver = LogDriverOf(service.spec().task(), cluster);
  const bool job = IsJob(ModeOf(service));
  if (!driver && !job) return nullptr;
  const std::uint64_t iteration = job ? service.job_status().job_iteration().index() : 0;
  if (last && HasDriver(*last, driver) && last->job_iteration == iteration) return last;
  auto extras = std::make_shared<TaskExtras>();
  if (driver) extras->log_driver = std::make_shared<const pb::Driver>(*driver);
  extras->has_job_iteration = job;
  extras->job_iteration = iteration;
  return extras;
}

}  // namespace

Mode ModeOf(const pb::Service& service) {
  if (service.spec().has_replicated()) return Mode::kReplicated;
  if (service.spec().has_global()) return Mode::kGlobal;
  if (service.spec().has_replicated_job()) return Mode::kReplicatedJob;
  if (service.spec().has_global_job()) return Mode::kGlobalJob;
  return Mode::kOther;
}

pb::TaskState ServingState(const Task& task) {
  return conditions::AwaitsPort(task.status.state, task.status.message) ? pb::STARTING
                                                                        : task.status.state;
}

bool IsUpdateUnfinished(const pb::Service& service) {
  switch (service.update_status().state()) {
    case pb::UpdateStatus::UPDATING:
    case pb::UpdateStatus::PAUSED:
    case pb::UpdateStatus::ROLLBACK_STARTED:
    case pb::UpdateStatus::ROLLBACK_PAUSED:
      return true;
    default:
      return false;
  }
}

bool HasDoneItsWork(const pb::Service& service, const Task& task) {
  return task.status.state == pb::COMPLETE &&
         !model::Service(service.spec(), *task.spec).restart().Follows(pb::COMPLETE);
}

SlotKey SlotOf(const Task& task) {
  return task.slot != 0 ? SlotKey{task.slot, ""} : SlotKey{0, task.node_id};
}

SlotKey SlotOf(const Task& task, Mode mode) {
  return mode == Mode::kReplicatedJob ? SlotKey{task.slot, ""} : SlotOf(task);
}

void FindInSlot(const Reader& reader, const std::string& service_id, const SlotKey& slot,
                Function<bool(const TaskPtr&)> visit) {
  const By by = slot.node_id.empty() ? By::Slot(service_id, slot.number) : By::Node(slot.node_id);
  (void)reader.FindTasks(by, [&](const TaskPtr& task) {
    return task->service_id != service_id || slots::IsStandby(*task) || visit(task);
  });
}

bool IsInvalid(const pb::Node* node) {
  return !node || node->status().state() == pb::NodeStatus::DOWN ||
         node->spec().availability() == pb::NodeSpec::DRAIN;
}

bool IsLost(const Task& task, const Reader& reader) {
  if (task.node_id.empty()) return false;
  const NodePtr node = reader.Get<pb::Node>(task.node_id);
  return IsInvalid(node.get()) || constraint::IsStranded(task, *node);
}

bool IsKept(const Task& task, const Reader& reader) {
  const pb::TaskState state = task.status.state;
  // Its node may have started it without the chance to say so.
  const bool runs_once = state < pb::STARTING && task.desired_state > pb::READY &&
                         model::RestartOf(*task.spec).never();
  if (!IsWanted(task) || state < (runs_once ? pb::ASSIGNED : pb::STARTING) || IsTerminal(state) ||
      slots::IsStandby(task))
    return false;
  const NodePtr node = reader.Get<pb::Node>(task.node_id);
  return node && slots::KeepsTasks(*node) && node->spec().availability() != pb::NodeSpec::DRAIN;
}

bool AnyServes(const Slot& tasks, const Reader& reader) {
  return std::ranges::any_of(
      tasks, [&reader](const TaskPtr& task) { return Serves(*task) && !IsKept(*task, reader); });
}

bool IsUpToDate(const pb::Service& service, const Task& task, const Reader& reader) {
  if (services::IsOfCurrentVersion(service, task)) return true;
  const auto node = task.node_id.empty() ? nullptr : reader.Get<pb::Node>(task.node_id);
  return services::IsUpToDate(service, task, node.get());
}

bool UpToDate::operator()(const Task& task, const View& view) {
  constexpr std::size_t kMostAnswers = 256;
  if (services::IsOfCurrentVersion(*service_, task)) return true;
  if (answers_.size() >= kMostAnswers) answers_.clear();
  const auto [known, missing] =
      answers_.try_emplace(Key(task.spec, task.endpoint, task.service_annotations,
                               task.desired_state, task.status.state),
                           Answer::kYes);
  if (missing && !services::IsUpToDate(*service_, task, nullptr)) {
    // Only a task with another placement may be up to date because of its node.
    const bool same =
        MessageDifferencer::Equals(service_->spec().task().placement(), task.spec->placement());
    known->second = same ? Answer::kNo : Answer::kAskNode;
  }
  if (known->second == Answer::kAskNode) return IsUpToDate(*service_, task, view);
  return known->second == Answer::kYes;
}

TaskPtr LastOf(const pb::Service& service, const Slot& tasks, const View& view) {
  TaskPtr made;
  TaskPtr heard_of;
  for (const TaskPtr& task : tasks) {
    if (slots::WasStandby(*task)) continue;
    if (!made || std::tuple(made->created_at, TaskTimestamp(*made)) <
                     std::tuple(task->created_at, TaskTimestamp(*task))) {
      made = task;
    }
    if (!heard_of || TaskTimestamp(*heard_of) < TaskTimestamp(*task)) heard_of = task;
  }
  if (made == heard_of) return made;
  return !IsUpToDate(service, *made, view) && IsUpToDate(service, *heard_of, view) ? heard_of
                                                                                   : made;
}

SharedPartsPtr PartsCache::For(const ServicePtr& service, const ClusterPtr& cluster) {
  Entry& entry = entries_[service->id()];
  if (entry.service == service && entry.cluster == cluster) return entry.parts;
  const SharedParts* last = entry.parts.get();
  const pb::ServiceSpec& spec = service->spec();
  auto parts = std::make_shared<SharedParts>();
  parts->spec = Share(service, spec.task(), last ? last->spec : nullptr);
  parts->annotations = Share(service, spec.annotations(), last ? last->annotations : nullptr);
  // The allocator fills in ports and addresses.
  const auto endpoint = std::make_shared<pb::Endpoint>();
  if (spec.has_endpoint()) *endpoint->mutable_spec() = spec.endpoint();
  parts->endpoint = Share(endpoint, *endpoint, last ? last->endpoint : nullptr);
  parts->extras = ExtrasFor(*service, cluster.get(), last ? last->extras : nullptr);
  parts->has_spec_version = service->has_spec_version();
  parts->spec_version = service->spec_version().index();
  entry = {service, cluster, std::move(parts)};
  return entry.parts;
}

std::shared_ptr<Task> NewTask(const SharedParts& parts, std::string id, std::string service_id,
                              const SlotKey& slot, bool held, TaskTime now) {
  auto task = std::make_shared<Task>();
  task->id = std::move(id);
  task->spec = parts.spec;
  task->spec_version = parts.spec_version;
  task->has_spec_version = parts.has_spec_version;
  task->service_id = std::move(service_id);
  task->slot = slot.number;
  task->node_id = slot.node_id;
  task->service_annotations = parts.annotations;
  task->status.state = pb::NEW;
  task->status.message = "created";
  task->status.timestamp = now;
  task->endpoint = parts.endpoint;
  task->extras = parts.extras;
  task->desired_state = held ? pb::READY : IsOfJob(*task) ? pb::COMPLETE : pb::RUNNING;
  return task;
}

Status RaiseDesired(Transaction& tx, std::string_view task_id, pb::TaskState desired) {
  const TaskPtr task = tx.GetTask(task_id);
  if (!task || task->desired_state >= desired) return Status::Ok();
  auto changed = std::make_shared<Task>(*task);
  changed->desired_state = desired;
  return tx.UpdateTask(std::move(changed));
}

Status PromoteStandby(Transaction& tx, const std::string& standby_id) {
  const TaskPtr standby = tx.GetTask(standby_id);
  if (!standby || !slots::IsStandby(*standby)) return Status::Ok();
  auto task = std::make_shared<Task>(*standby);
  conditions::Set(conditions::SlotNote::kStandbyFor, "", task.get());
  SWARM_RETURN_IF_ERROR(RaiseDesired(tx, slots::KeptTaskOf(*standby), pb::SHUTDOWN));
  return tx.UpdateTask(std::move(task));
}

ClusterPtr FindCluster(const Reader& reader) {
  ClusterPtr out;
  (void)reader.ForEach<pb::Cluster>(By::All(),
                                    [&out](const std::shared_ptr<const pb::Cluster>& cluster) {
                                      out = cluster;
                                      return false;
                                    });
  return out;
}

}  // namespace swarm::orchestrator
