#include "assignment_set.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>

#include "constraint/needs.h"
#include "model/service.h"
#include "peers/peers.h"
#include "task_wire/field_writer.h"

namespace swarm::dispatcher {
namespace {

using google::protobuf::util::MessageDifferencer;

// Shared parts are nearly always the same object.
template <class M>
bool Same(const std::shared_ptr<const M>& a, const std::shared_ptr<const M>& b) {
  if (a == b) return true;
  return a && b && MessageDifferencer::Equals(*a, *b);
}

template <class M>
bool Same(const std::vector<M>& a, const std::vector<M>& b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](const M& x, const M& y) { return MessageDifferencer::Equals(x, y); });
}

// The port status belongs to the status and is left out.
bool SameExtras(const TaskExtras& a, const TaskExtras& b) {
  return MessageDifferencer::Equals(a.annotations, b.annotations) && Same(a.networks, b.networks) &&
         Same(a.assigned_generic_resources, b.assigned_generic_resources) &&
         Same(a.volumes, b.volumes) && Same(a.log_driver, b.log_driver) &&
         a.has_job_iteration == b.has_job_iteration && a.job_iteration == b.job_iteration &&
         a.unknown_fields == b.unknown_fields;
}

bool SameExtras(const std::shared_ptr<const TaskExtras>& a,
                const std::shared_ptr<const TaskExtras>& b) {
  if (a == b) return true;
  const TaskExtras none;
  return SameExtras(a ? *a : none, b ? *b : none);
}

std::shared_ptr<const pb::VolumeAssignment> MakeVolumeAssignment(
    const pb::Volume& volume, const pb::VolumePublishStatus& status) {
  auto out = std::make_shared<pb::VolumeAssignment>();
  out->set_id(volume.id());
  out->set_volume_id(volume.volume_info().volume_id());
  if (volume.spec().has_driver()) *out->mutable_driver() = volume.spec().driver();
  *out->mutable_volume_context() = volume.volume_info().volume_context();
  *out->mutable_publish_context() = status.publish_context();
  if (volume.spec().has_access_mode()) *out->mutable_access_mode() = volume.spec().access_mode();
  *out->mutable_secrets() = volume.spec().secrets();
  return out;
}

}  // namespace

bool SameForAgent(const Task& a, const Task& b) {
  return a.desired_state == b.desired_state && a.slot == b.slot &&
         a.has_spec_version == b.has_spec_version && a.spec_version == b.spec_version &&
         a.service_id == b.service_id && a.node_id == b.node_id && Same(a.spec, b.spec) &&
         Same(a.service_annotations, b.service_annotations) && Same(a.endpoint, b.endpoint) &&
         SameExtras(a.extras, b.extras);
}

void AssignmentSet::Load(const Reader& reader) {
  const auto node = reader.Get<pb::Node>(node_id_);
  takes_names_ = node && !peers::IsDockerEngine(node->description());
  // The default executor changes only with a restart, and so with a new session.
  ignores_images_ = node && constraint::IgnoresImages(*node);
  // An unknown index would be a defect of the store; a node without tasks is the safe reading.
  if (auto tasks = reader.FindTasks(By::Node(node_id_)); tasks.ok()) {
    for (const TaskPtr& task : *tasks) OnTask(reader, task);
  }
  if (reader.Count(Table::kVolume) == 0) return;
  if (auto volumes = reader.Find<pb::Volume>(By::All()); volumes.ok()) {
    for (const auto& volume : *volumes) OnVolume(reader, *volume);
  }
}

std::vector<AssignmentSet::Key> AssignmentSet::DependenciesOf(const pb::TaskSpec& spec) {
  std::vector<Key> out;
  for (const auto& reference : spec.resource_references()) {
    if (reference.resource_type() == pb::SECRET)
      out.push_back({Type::kSecret, reference.resource_id()});
    if (reference.resource_type() == pb::CONFIG)
      out.push_back({Type::kConfig, reference.resource_id()});
  }
  for (const auto& secret : spec.container().secrets())
    out.push_back({Type::kSecret, secret.secret_id()});
  for (const auto& config : spec.container().configs())
    out.push_back({Type::kConfig, config.config_id()});
  std::sort(out.begin(), out.end());
  out.erase(std::unique(out.begin(), out.end()), out.end());
  return out;
}

void AssignmentSet::Hold(const Reader& reader, const std::vector<Key>& keys) {
  for (const Key& key : keys) {
    if (users_[key]++ > 0) continue;
    Item item;
    if (key.type == Type::kSecret) {
      auto secret = reader.Get<pb::Secret>(key.id);
      // Values that a driver makes are not in the store, see WishFor.
      if (!secret || secret->spec().has_driver()) continue;
      item.content = std::move(secret);
    } else {
      auto config = reader.Get<pb::Config>(key.id);
      if (!config) continue;
      item.content = std::move(config);
    }
    changes_[key] = std::move(item);
  }
}

void AssignmentSet::Release(const std::vector<Key>& keys) {
  for (const Key& key : keys) {
    auto users = users_.find(key);
    if (users == users_.end() || --users->second > 0) continue;
    users_.erase(users);
    changes_[key] = Item{true, {}};
  }
}

void AssignmentSet::ReleaseTask(const Assigned* assigned) {
  if (!assigned->holds) return;
  assigned->holds = false;
  CountNameScopes(*assigned->task, -1);
  Release(DependenciesOf(*assigned->task->spec));
  waiting_.erase(assigned->task->id);
  if (auto own = own_values_.extract(assigned->task->id)) {
    for (const Key& key : own.mapped()) changes_[key] = Item{true, {}};
  }
}

void AssignmentSet::CountNameScopes(const Task& task, int change) {
  if (!takes_names_ || !task.extras) return;
  for (const pb::NetworkAttachment& use : task.extras->networks) {
    const NameScope scope(use.network().id(), model::Of(task).stack());
    const int count = name_scopes_[scope] += change;
    if (count == 0) name_scopes_.erase(scope);
    if (count == 0 || count == change) names_version_ = 0;
  }
}

bool AssignmentSet::NeedsNamesOf(const std::set<std::string>& network_ids) const {
  if (name_scopes_.size() <= network_ids.size()) {
    return std::ranges::any_of(
        name_scopes_, [&](const auto& scope) { return network_ids.contains(scope.first.first); });
  }
  return std::ranges::any_of(network_ids, [this](const std::string& id) {
    const auto scope = name_scopes_.lower_bound({id, ""});
    return scope != name_scopes_.end() && scope->first.first == id;
  });
}

void AssignmentSet::UpdateNames(NameDirectory& directory) {
  if (std::exchange(names_version_, directory.version()) == directory.version()) return;
  auto before = std::exchange(name_lists_, {});
  for (const auto& [scope, tasks] : name_scopes_) {
    const NameDirectory::List list = directory.Find(scope);
    if (!list || !name_lists_.emplace(list->id(), list).second) continue;
    const auto old = before.extract(list->id());
    if (old && (old.mapped() == list || old.mapped()->spec().data() == list->spec().data()))
      continue;
    changes_[{Type::kConfig, list->id()}] = Item{false, list};
  }
  for (const auto& [id, list] : before) changes_[{Type::kConfig, id}] = Item{true, {}};
}

// Each task gets a value of its own: the driver may make another one for each.
void AssignmentSet::WishFor(const Reader& reader, const TaskPtr& task) {
  for (const Key& key : DependenciesOf(*task->spec)) {
    if (key.type != Type::kSecret) continue;
    auto secret = reader.Get<pb::Secret>(key.id);
    if (!secret || !secret->spec().has_driver()) continue;
    wishes_.push_back({std::move(secret), task});
    ++waiting_[task->id];
  }
}

void AssignmentSet::Grant(const std::string& task_id, std::shared_ptr<const pb::Secret> value) {
  const auto waiting = waiting_.find(task_id);
  if (waiting == waiting_.end()) return;  // it needs nothing any more
  if (--waiting->second == 0) waiting_.erase(waiting);
  if (!value) return;
  const Key key{Type::kSecret, value->id()};
  if (value->internal()) own_values_[task_id].push_back(key);
  changes_[key] = Item{false, std::move(value)};
}

bool AssignmentSet::IsHeldBack(const Key& key, const Item& item) const {
  return key.type == Type::kTask && !item.remove && waiting_.contains(key.id);
}

bool AssignmentSet::has_changes() const {
  if (waiting_.empty()) return !changes_.empty();
  return std::ranges::any_of(
      changes_, [this](const auto& change) { return !IsHeldBack(change.first, change.second); });
}

bool AssignmentSet::OnTask(const Reader& reader, const TaskPtr& task) {
  if (task->status.state < pb::ASSIGNED) return false;
  // It would run without its image. The orchestrator rejects it, unless it is to stop: then only
  // the agent can end it.
  if (ignores_images_ && task->desired_state < pb::SHUTDOWN &&
      constraint::AwaitsDefaultExecutor(*task)) {
    return false;
  }
  const auto [found, fresh] = tasks_.insert({task});
  const Assigned& assigned = *found;
  // The agent makes the states above ASSIGNED itself, so it need not be told of them.
  bool tell = fresh || task->status.state == pb::ASSIGNED || !SameForAgent(*assigned.task, *task);
  if (IsTerminal(task->status.state)) {
    ReleaseTask(&assigned);
  } else if (fresh) {
    assigned.holds = true;
    CountNameScopes(*task, 1);
    Hold(reader, DependenciesOf(*task->spec));
    // What runs has its secrets.
    if (task->status.state < pb::RUNNING) WishFor(reader, task);
  } else if (tell && assigned.holds) {
    CountNameScopes(*task, 1);
    CountNameScopes(*assigned.task, -1);
  }
  // A task that is to stop waits for nothing.
  if (task->desired_state > pb::RUNNING) waiting_.erase(task->id);
  assigned.task = task;
  if (tell) changes_[{Type::kTask, task->id}] = Item{false, task};
  return tell;
}

bool AssignmentSet::OnTaskRemoved(const TaskPtr& task) {
  const auto found = tasks_.find({task});
  if (found == tasks_.end()) return false;
  ReleaseTask(&*found);
  tasks_.erase(found);
  changes_[{Type::kTask, task->id}] = Item{true, {}};
  return true;
}

void AssignmentSet::OnVolume(const Reader& reader, const pb::Volume& volume) {
  const pb::VolumePublishStatus* status = nullptr;
  for (const auto& candidate : volume.publish_status()) {
    if (candidate.node_id() == node_id_) status = &candidate;
  }
  auto known = volumes_.find(volume.id());
  if (!status || status->state() == pb::VolumePublishStatus::PENDING_UNPUBLISH) {
    if (known == volumes_.end()) return;
    Release(known->second.secrets);
    volumes_.erase(known);
    return;
  }
  if (known != volumes_.end() && known->second.state == status->state()) return;
  if (status->state() == pb::VolumePublishStatus::PENDING_PUBLISH) return;
  PublishedVolume& entry = volumes_[volume.id()];
  entry.state = status->state();
  Publish(reader, volume, *status, &entry);
}

void AssignmentSet::WithdrawAll() {
  for (const Assigned& assigned : std::exchange(tasks_, {})) {
    ReleaseTask(&assigned);
    changes_[{Type::kTask, assigned.task->id}] = Item{true, {}};
  }
  for (auto& [id, volume] : std::exchange(volumes_, {})) Release(volume.secrets);
}

void AssignmentSet::Publish(const Reader& reader, const pb::Volume& volume,
                            const pb::VolumePublishStatus& status, PublishedVolume* known) {
  // A restarted agent has forgotten the volume, so its withdrawal carries all of it.
  bool remove = status.state() == pb::VolumePublishStatus::PENDING_NODE_UNPUBLISH;
  if (!remove && known->secrets.empty()) {
    for (const auto& secret : volume.spec().secrets()) {
      known->secrets.push_back({Type::kSecret, secret.secret()});
    }
    std::sort(known->secrets.begin(), known->secrets.end());
    known->secrets.erase(std::unique(known->secrets.begin(), known->secrets.end()),
                         known->secrets.end());
    Hold(reader, known->secrets);
  }
  changes_[{Type::kVolume, volume.id()}] = Item{remove, MakeVolumeAssignment(volume, status)};
}

pb::AssignmentChange AssignmentSet::ChangeOf(const Key& key, const Item& item) {
  pb::AssignmentChange out;
  out.set_action(item.remove ? pb::AssignmentChange::REMOVE : pb::AssignmentChange::UPDATE);
  pb::Assignment* to = out.mutable_assignment();
  if (auto* secret = std::get_if<std::shared_ptr<const pb::Secret>>(&item.content)) {
    *to->mutable_secret() = **secret;
  } else if (auto* config = std::get_if<std::shared_ptr<const pb::Config>>(&item.content)) {
    *to->mutable_config() = **config;
  } else if (auto* volume =
                 std::get_if<std::shared_ptr<const pb::VolumeAssignment>>(&item.content)) {
    *to->mutable_volume() = **volume;
  } else if (key.type == Type::kTask) {
    to->mutable_task()->set_id(key.id);
  } else if (key.type == Type::kSecret) {
    to->mutable_secret()->set_id(key.id);
  } else {
    to->mutable_config()->set_id(key.id);
  }
  return out;
}

std::size_t AssignmentSet::TakeChanges(bool complete, task_wire::TaskWriter& writer,
                                       std::string& out) {
  // Tasks share their specification here, but each has a copy in a message.
  constexpr std::size_t kEnoughBytes = 1 << 20;
  constexpr int kChanges = pb::AssignmentsMessage::kChangesFieldNumber;
  task_wire::FieldWriter fields(out);
  std::size_t tasks = 0;
  // An agent ends the tasks that a complete message does not name.
  for (auto change = changes_.begin();
       change != changes_.end() && (complete || out.size() < kEnoughBytes);) {
    if (IsHeldBack(change->first, change->second)) {
      ++change;
      continue;
    }
    if (const auto* task = std::get_if<TaskPtr>(&change->second.content)) {
      fields.Nested(kChanges, [&] {
        fields.Nested(pb::AssignmentChange::kAssignmentFieldNumber,
                      [&] { writer.Append(pb::Assignment::kTaskFieldNumber, **task, out); });
      });
      ++tasks;
    } else {
      fields.Message(kChanges, ChangeOf(change->first, change->second));
    }
    change = changes_.erase(change);
  }
  return tasks;
}

std::string AssignmentSet::TakeAllTasks(task_wire::TaskWriter& writer) {
  std::string out;
  for (const Assigned& assigned : tasks_) {
    writer.Append(pb::TasksMessage::kTasksFieldNumber, *assigned.task, out);
  }
  changes_.clear();
  return out;
}

}  // namespace swarm::dispatcher
