#include "volumes.h"

#include <algorithm>
#include <utility>

#include "conditions/volume_notes.h"
#include "csi/messages.h"
#include "swarm/task.h"

namespace swarm::agent {
namespace {

// Returns whether the ID is safe to use as a folder name.
bool IsId(const std::string& id) { return !id.empty() && !id.contains('/') && id.front() != '.'; }

}  // namespace

Volumes::Volumes(Parts parts)
    : parts_(std::move(parts)),
      retrier_(std::make_unique<csi::Retrier>(
          parts_.loop,
          [this](const std::string& id, csi::Retrier::Done done) { Work(id, std::move(done)); })) {}

void Volumes::Apply(const pb::AssignmentsMessage& message, bool complete) {
  std::set<std::string> listed;
  for (const auto& change : message.changes()) {
    if (!change.assignment().has_volume()) continue;
    const pb::VolumeAssignment& volume = change.assignment().volume();
    if (!IsId(volume.id())) {
      parts_.log.Warn("A volume with an invalid ID was assigned", {{"volume.id", volume.id()}});
      continue;
    }
    listed.insert(volume.id());
    Entry& entry = entries_[volume.id()];
    entry.assignment = volume;
    conditions::SetCsiNodeId("", entry.assignment.mutable_publish_context());
    entry.known = true;
    if (change.action() == pb::AssignmentChange::REMOVE) {
      entry.unmount_awaited = true;
      Withdraw(volume.id(), &entry);
    } else if (!entry.wanted) {
      entry.wanted = true;
      entry.unmount_awaited = false;
      parts_.returned(volume.id());
      Wake(volume.id());
    }
  }
  if (!complete) return;
  for (auto& [id, entry] : entries_) {
    if (entry.wanted && !listed.contains(id)) Withdraw(id, &entry);
  }
}

void Volumes::Withdraw(const std::string& id, Entry* entry) {
  entry->wanted = false;
  Wake(id);
}

void Volumes::Add(const pb::Task& task, const Circumstances& circumstances) {
  for (const auto& attached : task.volumes()) volumes_of_[task.id()].push_back(attached.id());
  if (circumstances.may_run && !task.volumes().empty()) Keep(task.id());
}

Status Volumes::Check(const std::string& task_id, bool /*starts*/) {
  if (!volumes_of_.contains(task_id)) return Status::Ok();
  Status missing;
  for (const std::string& id : volumes_of_.at(task_id)) {
    Entry& entry = entries_[id];
    if (entry.mounted && entry.wanted) continue;
    entry.waiting_tasks.insert(task_id);
    if (!missing.ok()) continue;
    missing = {Code::kUnavailable, "waiting for cluster volume " + id +
                                       (entry.failure.empty() ? "" : ": " + entry.failure)};
  }
  if (missing.ok()) Keep(task_id);
  return missing;
}

void Volumes::Keep(const std::string& task_id) {
  for (const std::string& id : volumes_of_.at(task_id)) entries_[id].users.insert(task_id);
}

// Releases the volumes as soon as the task has ended, without waiting until its status is stored.
void Volumes::SetState(const std::string& task_id, pb::TaskState state) {
  if (IsTerminal(state)) End(task_id);
}

std::vector<std::string> Volumes::End(const std::string& task_id) {
  const auto task = volumes_of_.extract(task_id);
  if (task.empty()) return {};
  for (const std::string& id : task.mapped()) {
    Entry& entry = entries_[id];
    entry.waiting_tasks.erase(task_id);
    const bool was_last_user = entry.users.erase(task_id) > 0 && entry.users.empty();
    // If a manager has withdrawn the volume, it can be unmounted now that its last user has ended.
    if (was_last_user && entry.known && !entry.wanted) Wake(id);
    ForgetIfUnused(id);
  }
  return {};
}

void Volumes::ForgetIfUnused(const std::string& id) {
  const auto found = entries_.find(id);
  if (found == entries_.end()) return;
  const Entry& entry = found->second;
  if (!entry.known && entry.users.empty() && entry.waiting_tasks.empty()) entries_.erase(found);
}

void Volumes::Work(const std::string& id, csi::Retrier::Done done) {
  const auto found = entries_.find(id);
  if (found == entries_.end() || !found->second.known) return done({});
  Entry& entry = found->second;
  if (entry.wanted) return entry.mounted ? done({}) : Mount(id, &entry, std::move(done));
  if (!entry.users.empty()) return done({});  // End wakes the volume again
  Unmount(id, &entry, std::move(done));
}

Result<VolumeMounts::Secrets> Volumes::SecretsOf(const pb::VolumeAssignment& volume) const {
  VolumeMounts::Secrets out;
  for (const pb::VolumeSecret& wanted : volume.secrets()) {
    const auto secret = parts_.dependencies->Secret(wanted.secret());
    if (!secret) return Status(Code::kNotFound, "secret " + wanted.secret() + " not found");
    out[wanted.key()] = secret->spec().data();
  }
  return out;
}

void Volumes::Mount(const std::string& id, Entry* entry, csi::Retrier::Done done) {
  const std::string& driver = entry->assignment.driver().name();
  const CsiPlugin* plugin = parts_.plugins->Find(driver);
  auto secrets = SecretsOf(entry->assignment);
  Status refused = secrets.status();
  if (!plugin) {
    refused = {Code::kFailedPrecondition, "this node has no CSI plugin \"" + driver +
                                              "\"; name it under csi_plugins of the agent"};
  }
  if (!refused.ok()) {
    OnMounted(id, refused);
    return done(refused);
  }
  parts_.mounts->Mount(*plugin, entry->assignment, *std::move(secrets),
                       [this, id, done = std::move(done)](const Status& status) mutable {
                         OnMounted(id, status);
                         done(status);
                       });
}

void Volumes::OnMounted(const std::string& id, const Status& status) {
  Entry& entry = entries_.at(id);
  entry.mounted = status.ok();
  if (!status.ok()) {
    parts_.log.Warn("A cluster volume cannot be mounted",
                    {{"volume.id", id}, {"error", status.ToString()}});
  }
  const bool has_changed = status.ok() || entry.failure != status.message();
  entry.failure = status.message();
  if (has_changed) NotifyWaitingTasks(&entry);
}

void Volumes::NotifyWaitingTasks(Entry* entry) {
  // Tasks that still have to wait call Check again.
  for (const std::string& task_id : std::exchange(entry->waiting_tasks, {}))
    parts_.changed(task_id);
}

void Volumes::Unmount(const std::string& id, Entry* entry, csi::Retrier::Done done) {
  // From now on, tasks wait until the volume is mounted again.
  entry->mounted = false;
  const CsiPlugin* plugin = parts_.plugins->Find(entry->assignment.driver().name());
  if (!plugin) {  // without a plugin, it was never mounted
    OnUnmounted(id);
    return done({});
  }
  parts_.mounts->Unmount(*plugin, entry->assignment,
                         [this, id, done = std::move(done)](const Status& status) mutable {
                           if (status.ok()) {
                             OnUnmounted(id);
                           } else {
                             parts_.log.Warn("A cluster volume cannot be unmounted",
                                             {{"volume.id", id}, {"error", status.ToString()}});
                           }
                           done(status);
                         });
}

void Volumes::OnUnmounted(const std::string& id) {
  Entry& entry = entries_.at(id);
  entry.failure.clear();
  if (entry.wanted) return;  // wanted again during the unmount
  entry.known = false;
  // Report the unmount only if a manager waits for it. A report about a volume that no manager
  // knows any more breaks SwarmKit's managers.
  if (std::exchange(entry.unmount_awaited, false)) parts_.withdrawn(id);
  ForgetIfUnused(id);
  const bool empty = std::none_of(entries_.begin(), entries_.end(),
                                  [](const auto& one) { return one.second.known; });
  if (!empty) return;
  for (auto& done : std::exchange(leave_callbacks_, {})) done();
}

void Volumes::Leave(Function<void()> done) {
  leave_callbacks_.push_back(std::move(done));
  bool any = false;
  for (auto& [id, entry] : entries_) {
    if (!entry.known) continue;
    any = true;
    Withdraw(id, &entry);
  }
  if (any) return;
  for (auto& left : std::exchange(leave_callbacks_, {})) left();
}

void Volumes::Close() {
  retrier_.reset();
  parts_.mounts->Close();
}

}  // namespace swarm::agent
