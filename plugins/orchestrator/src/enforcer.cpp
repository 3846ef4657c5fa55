#include "enforcer.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <unordered_map>
#include <utility>

#include "constraint/constraint.h"
#include "constraint/needs.h"
#include "constraint/nodes.h"
#include "slots/handover.h"
#include "swarm/batch.h"
#include "swarm/times.h"

namespace swarm::orchestrator {
namespace {

constexpr std::string_view kMessage = "task rejected by constraint enforcer";
constexpr std::string_view kError = "assigned node no longer meets constraints";

bool Judged(const Task& task) {
  return task.desired_state >= pb::ASSIGNED && task.desired_state <= pb::COMPLETE &&
         task.status.state < pb::COMPLETE;
}

std::vector<constraint::Constraint> ParseConstraints(const pb::TaskSpec& spec) {
  auto parsed = constraint::Parse(spec.placement().constraints());
  // What cannot be read constrains nothing: an earlier release may have stored it.
  if (!parsed.ok()) return {};
  return *std::move(parsed);
}

// Whether it serves until a task that is wanted in the same place runs.
bool BeingReplaced(const Reader& reader, const Task& task) {
  bool found = false;
  if (IsOfJob(task)) return found;
  FindInSlot(reader, task.service_id, SlotOf(task), [&](const TaskPtr& other) {
    found = other->id != task.id && IsWanted(*other);
    return !found;
  });
  return found;
}

// The constraints of tasks, read once for each service.
class Constraints {
 public:
  explicit Constraints(const Reader& reader) : reader_(reader) {}

  bool Allow(const Task& task, const pb::Node& node) {
    const Rules& rules = RulesOf(task.service_id);
    // The task's own constraints may be out of date: a change that its node still meets does not
    // replace it. But an update that is under way replaces tasks at its own pace.
    if (rules.exists && constraint::Match(rules.constraints, node)) return true;
    if (rules.exists && !rules.updating && !BeingReplaced(reader_, task)) return false;
    return constraint::Match(ParseConstraints(*task.spec), node);
  }

 private:
  struct Rules {
    bool exists = false;
    std::vector<constraint::Constraint> constraints;
    bool updating = false;
  };
  const Rules& RulesOf(const std::string& id) {
    const auto [entry, missing] = rules_.try_emplace(id);
    const auto service = missing && !id.empty() ? reader_.Get<pb::Service>(id) : nullptr;
    if (service) {
      entry->second = {true, ParseConstraints(service->spec().task()),
                       IsUpdateUnfinished(*service)};
    }
    return entry->second;
  }

  const Reader& reader_;
  std::unordered_map<std::string, Rules> rules_;  // by service
};

// What a node has left.
class Leftover {
 public:
  explicit Leftover(const pb::Resources& offered)
      : cpu_(offered.nano_cpus()), memory_(offered.memory_bytes()) {
    for (const auto& resource : offered.generic()) {
      if (resource.has_named_resource_spec()) {
        const auto& spec = resource.named_resource_spec();
        names_[spec.kind()].insert(spec.value());
      } else {
        const auto& spec = resource.discrete_resource_spec();
        counts_[spec.kind()] += spec.value();
      }
    }
  }
  // Takes what the task needs; false, and nothing is taken, when there is not enough.
  bool Take(const Task& task) {
    if (!task.spec->resources().has_reservations()) return true;
    const pb::Resources& wanted = task.spec->resources().reservations();
    if (wanted.memory_bytes() > memory_ || wanted.nano_cpus() > cpu_ || !HasAssigned(task)) {
      return false;
    }
    memory_ -= std::max<std::int64_t>(wanted.memory_bytes(), 0);
    cpu_ -= std::max<std::int64_t>(wanted.nano_cpus(), 0);
    if (task.extras) {
      for (const auto& resource : task.extras->assigned_generic_resources) TakeOne(resource);
    }
    return true;
  }

 private:
  bool HasAssigned(const Task& task) const {
    if (!task.extras) return true;
    for (const auto& resource : task.extras->assigned_generic_resources) {
      if (!Has(resource)) return false;
    }
    return true;
  }
  bool Has(const pb::GenericResource& resource) const {
    if (resource.has_named_resource_spec()) {
      const auto& spec = resource.named_resource_spec();
      const auto found = names_.find(spec.kind());
      return found != names_.end() && found->second.contains(spec.value());
    }
    const auto& spec = resource.discrete_resource_spec();
    const auto found = counts_.find(spec.kind());
    return found != counts_.end() && found->second >= spec.value();
  }
  void TakeOne(const pb::GenericResource& resource) {
    if (resource.has_named_resource_spec()) {
      const auto& spec = resource.named_resource_spec();
      names_[spec.kind()].erase(spec.value());
    } else {
      const auto& spec = resource.discrete_resource_spec();
      counts_[spec.kind()] -= spec.value();
    }
  }

  std::int64_t cpu_;
  std::int64_t memory_;
  std::map<std::string, std::int64_t> counts_;
  std::map<std::string, std::set<std::string>> names_;
};

Status RejectOne(Transaction& tx, const std::string& task_id, TaskTime now) {
  const TaskPtr task = tx.GetTask(task_id);
  if (!task || !Judged(*task)) return Status::Ok();
  auto changed = std::make_shared<Task>(*task);
  changed->status.state = pb::REJECTED;
  changed->status.message = kMessage;
  changed->status.err = kError;
  changed->status.timestamp = now;
  return tx.UpdateTask(std::move(changed));
}

}  // namespace

// Finds the wanted tasks that their nodes do not fit any more. Constraints are those of a task's
// service as it is now. Resources go to the tasks in the order in which they are shown, and only to
// those that the scheduler has assigned.
class Enforcer::Inspection {
 public:
  struct Misplaced {
    NodePtr node;
    std::vector<TaskPtr> tasks;
  };

  explicit Inspection(const Reader& reader) : reader_(reader), constraints_(reader) {}

  // Uses this state of the node instead of the reader's.
  void Add(const NodePtr& node) { nodes_.emplace(node->id(), PlaceOf(node)); }
  void Look(const TaskPtr& task) {
    if (!Judged(*task) || task->node_id.empty()) return;
    const auto [found, missing] = nodes_.try_emplace(task->node_id);
    if (missing) found->second = PlaceOf(reader_.Get<pb::Node>(task->node_id));
    Place* place = found->second.get();
    if (!place || Fits(*task, *place)) return;
    Misplaced& misplaced = misplaced_[task->node_id];
    misplaced.node = place->node;
    misplaced.tasks.push_back(task);
  }
  const std::map<std::string, Misplaced>& misplaced() const { return misplaced_; }

 private:
  struct Place {
    NodePtr node;
    bool ignores_images;
    Leftover leftover;
  };
  std::unique_ptr<Place> PlaceOf(const NodePtr& node) const {
    // A drained node's tasks are shut down anyway, and a paused one keeps what it has.
    if (!node || node->spec().availability() != pb::NodeSpec::ACTIVE) return nullptr;
    return std::make_unique<Place>(
        Place{node, constraint::IgnoresImages(*node), Leftover(node->description().resources())});
  }
  bool Fits(const Task& task, Place& place) {
    if (place.ignores_images && constraint::AwaitsDefaultExecutor(task)) return false;
    if (!constraints_.Allow(task, *place.node)) return false;
    const TaskPtr old =
        task.desired_state == pb::READY ? slots::PredecessorOf(task, reader_) : nullptr;
    const bool shares = old && slots::NeedsEndOf(task, *old);
    if (task.status.state >= pb::ASSIGNED && !shares) return place.leftover.Take(task);
    // What the scheduler has not confirmed yet takes nothing from those that run. Nor does a
    // successor that waits for their share.
    return Leftover(place.node->description().resources()).Take(task);
  }

  const Reader& reader_;
  Constraints constraints_;
  std::unordered_map<std::string, std::unique_ptr<Place>> nodes_;  // null: keeps what it has
  std::map<std::string, Misplaced> misplaced_;                     // by node
};

Enforcer::Enforcer(ComponentContext& context) : context_(context) {}
Enforcer::~Enforcer() = default;

void Enforcer::OnScanned(const TaskPtr& task, const View& view) {
  if (!scan_) scan_ = std::make_unique<Inspection>(view);
  scan_->Look(task);
}

void Enforcer::AfterScan() {
  if (scan_) Reject(*std::exchange(scan_, nullptr));
}

void Enforcer::OnNode(const Event& event, const View& view) {
  if (event.change == Change::kRemove) return;
  const auto& node = *event.As<pb::Node>();
  const auto* before = event.OldAs<pb::Node>();
  if (before && constraint::SamePlace(node, *before)) return;
  Check(event.Shared<pb::Node>(), view);
}

void Enforcer::Check(const NodePtr& node, const View& view) {
  Inspection inspection(view);
  inspection.Add(node);
  (void)view.FindTasks(By::Node(node->id()), [&inspection](const TaskPtr& task) {
    inspection.Look(task);
    return true;
  });
  Reject(inspection);
}

void Enforcer::Reject(const Inspection& inspection) {
  for (const auto& [id, misplaced] : inspection.misplaced())
    Reject(*misplaced.node, misplaced.tasks);
}

void Enforcer::Reject(const pb::Node& node, const std::vector<TaskPtr>& tasks) {
  std::vector<std::string> ids;
  for (const TaskPtr& task : tasks) ids.push_back(task->id);
  const auto stale = std::make_shared<bool>(false);
  auto reject = [stale, id = node.id(), version = node.meta().version().index(),
                 now = ToTaskTime(context_.Now())](Transaction& tx, const std::string& task_id) {
    const auto current = tx.Get<pb::Node>(id);
    if (!current) return Status::Ok();
    // The node has changed since, perhaps back: it must be judged anew.
    if (current->meta().version().index() != version) *stale = true;
    return *stale ? Status::Ok() : RejectOne(tx, task_id, now);
  };
  context_.Batch(ForEach(std::move(ids), std::move(reject)),
                 [this, stale, id = node.id()](const Status& status) {
                   if (!status.ok()) {
                     context_.logger().Warn("cannot reject tasks that no longer fit their node",
                                            {{"node.id", id}, {"error", status.ToString()}});
                   } else if (*stale) {
                     const ViewPtr view = context_.Read();
                     if (const auto node = view->Get<pb::Node>(id)) Check(node, *view);
                   }
                 });
}

}  // namespace swarm::orchestrator
