#include "data_guard.h"

#include <algorithm>
#include <chrono>
#include <ranges>

#include "conditions/task_notes.h"
#include "conditions/task_status.h"
#include "model/service.h"
#include "volume_users.h"
#include "volumes/expectation.h"
#include "volumes/task_mounts.h"

namespace swarm::agent {
namespace {

using volumes::FolderProbe;

constexpr Duration kDataPoll = std::chrono::seconds(1);
// How long a server may take to write the first files of a new database, counted from the start of
// its task, and from the task's state RUNNING. The earlier deadline applies.
constexpr Duration kCreationAfterStart = std::chrono::seconds(5);
constexpr Duration kCreationWhileRunning = std::chrono::seconds(2);
// Data that is still empty after those times may belong to a server with a slow entrypoint. A task
// of another stack then waits this much longer. Tasks of the same stack do not, because replicas
// often share an empty volume for uploads.
constexpr Duration kSlowCreation = std::chrono::seconds(30);

Status DataWaitStatus(const std::string& data, const std::string& rest) {
  return {Code::kUnavailable, conditions::DataWaitText(data) + rest};
}

Status CheckAnswered(const NodeVolume& volume) {
  if (volume.probe().state() != FolderProbe::TIMED_OUT) return Status::Ok();
  return DataWaitStatus(volume.name(), ", whose disk or share does not answer");
}

std::string SlotKeyOf(const NodeVolume& volume) {
  return volume.has_slot() ? SlotVolumesKey(volume.slot().service_id(), volume.slot().number())
                           : "";
}

}  // namespace

void DataGuard::Add(const pb::Task& task, const Circumstances& circumstances) {
  if (stores_.empty()) return;
  const pb::ContainerSpec& container = task.spec().container();
  const pb::Annotations& service = task.service_annotations();
  User user;
  user.expected = conditions::ExpectationsOf(task.annotations());
  user.written = volumes::WrittenDataOf(container);
  if (conditions::HasSlotVolumes(task)) {
    for (const auto& [key, data] : user.written) {
      if (circumstances.restarted) user.expected.try_emplace(data.name);
    }
    const std::string slot = SlotVolumesKey(task.service_id(), task.slot());
    user.written[slot].name = slot;
  }
  if (user.expected.empty() && user.written.empty()) return;
  user.name = service.name() + "." + std::to_string(task.slot());
  user.service_id = task.service_id();
  user.executor = circumstances.executor;
  user.writer = {service, container, conditions::IsStrictWriter(task.annotations())};
  user.writes_folder = std::ranges::any_of(
      user.written, [](const auto& data) { return data.first.starts_with('/'); });
  user.awaits_predecessor =
      model::Of(task).Value(option::kStopFirstWithData) && !model::Of(task).IsDisposable();
  user.desired = task.desired_state();
  tasks_[task.id()] = std::move(user);
  // A task that was waiting for data when swarmd stopped is also in the state STARTING, but does
  // not write yet.
  const bool waits = conditions::DataWaitOf(task.status().err()).has_value();
  SetWriting(task.id(), circumstances.may_run && !waits);
  if (circumstances.may_run) FindInodesLater(task.id());
}

Status DataGuard::Check(const std::string& task_id, bool starts) {
  const auto found = tasks_.find(task_id);
  if (found == tasks_.end()) return Status::Ok();
  User& user = found->second;
  // Data is exposed if a foreign writer may use it: a process or container that is not a task. A
  // slot's anonymous volumes, whose entry has no target, are not exposed: only the node mounts
  // them.
  const bool is_exposed = std::ranges::any_of(
      user.written, [](const auto& data) { return !data.second.target.empty(); });
  const bool may_join_writers = starts && (is_exposed || HasOtherWriters(task_id));
  if (may_join_writers || !user.expected.empty()) {
    if (resumed_.first != task_id) {
      if (queued_tasks_.insert(task_id).second) ScheduleRound(Duration::zero());
      return user.status;
    }
    Status status = CheckExpected(user, *resumed_.second);
    if (status.ok() && may_join_writers) status = CheckWriters(task_id, *resumed_.second);
    if (status.ok() && may_join_writers) status = CheckForeignWriters(task_id, *resumed_.second);
    if (!status.ok()) {
      SetWriting(task_id, false);
      queued_tasks_.insert(task_id);
      return user.status = status;
    }
  }
  user.status = User().status;
  if (!starts) return Status::Ok();
  const auto is_first = [this](const auto& data) {
    return !data.second.target.empty() && !writers_.contains(data.first);
  };
  if (std::ranges::any_of(user.written, is_first))
    user.creates_until = clock_.SteadyNow() + kCreationAfterStart;
  SetWriting(task_id, true);
  return Status::Ok();
}

Status DataGuard::CheckExpected(const User& user, const Findings& findings) {
  for (const auto& [name, expectation] : user.expected) {
    const auto found = findings.volumes.lower_bound(name);
    if (found != findings.volumes.end() && found->first == name) {
      const FolderProbe& probe = found->second.probe();
      SWARM_RETURN_IF_ERROR(CheckAnswered(found->second));
      const bool lost = expectation.identity.empty() ? probe.state() == FolderProbe::MISSING
                                                     : volumes::IsLoss(expectation, probe);
      if (!lost) continue;
    } else if (!findings.lists.ok()) {
      return DataWaitStatus(name, ": " + findings.lists.message());
    }
    return DataWaitStatus(
        name,
        ", which this node no longer has: mount its disk or restore its files, or "
        "start without the data (`swarmctl volume forget " +
            name + "`)");
  }
  return Status::Ok();
}

Status DataGuard::CheckWriters(const std::string& task_id, const Findings& findings) const {
  const User& user = tasks_.at(task_id);
  for (const auto& [key, data] : user.written) {
    const auto others = writers_.find(key);
    if (others == writers_.end()) continue;
    for (const std::string& other : others->second) {
      if (other != task_id) SWARM_RETURN_IF_ERROR(CheckWriter(user, key, other, findings));
    }
  }
  return Status::Ok();
}

Status DataGuard::CheckWriter(const User& user, const std::string& key, const std::string& other_id,
                              const Findings& findings) const {
  const User& other = tasks_.at(other_id);
  const volumes::WrittenData& data = user.written.at(key);
  const auto [first, end] = findings.volumes.equal_range(data.name);
  const bool is_slot_data = data.target.empty();
  const bool follows_other = user.awaits_predecessor && other.name == user.name;
  if (follows_other && first == end && silent_executors_.contains(other.executor))
    return DataWaitStatus(data.name, ": " + findings.lists.message());
  if (first == end ? is_slot_data : first->second.probe().state() == FolderProbe::NO_FOLDER)
    return Status::Ok();
  const auto wait = [&](const std::string& name, const char* why) {
    return Status(Code::kUnavailable,
                  conditions::WriterWaitText(name, other_id, other.name) +
                      (other.desired >= pb::SHUTDOWN || other.name == user.name ? "" : why));
  };
  if (user.writer.exclusive || other.writer.exclusive) {
    return wait(is_slot_data ? first->second.name() : data.name,
                ": the label swarm.volumes=exclusive allows one writer; run one replica, remove "
                "the other service, or mount it read-only");
  }
  if (user.writer.shares || other.writer.shares) return Status::Ok();
  if (follows_other) {
    const auto kept = std::ranges::find_if(first, end, [](const auto& volume) {
      return !model::IsScratchTarget(volume.second.slot().target());
    });
    if (kept != end) return wait(kept->second.name(), "");
  }
  const bool same_service = user.service_id == other.service_id;
  const bool same_program = same_service || user.writer.program == other.writer.program;
  const bool replaces_other =
      (other.desired == pb::REMOVE && other.written.at(key).target == data.target) ||
      (other.desired >= pb::SHUTDOWN && same_program);
  if (replaces_other && !same_service) return wait(data.name, "");
  if (volumes::MayShareDatabase(user.writer, other.writer)) return Status::Ok();
  if (first == end && !findings.lists.ok())
    return DataWaitStatus(data.name, ": " + findings.lists.message());
  bool is_new = !other.expected.contains(data.name);
  bool is_empty = true;
  for (auto at = first; at != end; ++at) {
    const FolderProbe& probe = at->second.probe();
    SWARM_RETURN_IF_ERROR(CheckAnswered(at->second));
    if (volumes::IsSecondWriter(user.writer, other.writer, volumes::DatabaseUseOf(probe),
                                OwnDatabase(user, other, findings),
                                OwnDatabase(other, user, findings))) {
      return wait(
          at->second.name(),
          same_program
              ? ": a second server would destroy its database; run one replica, remove the other "
                "service, or, if this task is not a database server, add the label "
                "swarm.volumes=shared"
              : ": a second server would destroy its database, and the two services are not in one "
                "stack; remove one of the services, mount the data read-only, or, if this task is "
                "not a database server, add the label swarm.volumes=shared");
    }
    // The probe may have come too early. If the data is empty, the other task may be about to
    // create a database in it. If it has a database, IsSecondWriter took that for an unused backup,
    // but the other task may be about to open it. In both cases, wait until `other.creates_until`.
    is_new = is_new || !probe.has_files() || probe.database();
    is_empty = is_empty && !probe.has_files();
  }
  const bool is_of_other_stack =
      user.writer.stack != other.writer.stack && other.creates_until != SteadyTime();
  if (is_empty && is_of_other_stack && clock_.SteadyNow() < other.creates_until + kSlowCreation)
    return wait(data.name, ": it may be creating a database, so this task waits up to 30 s");
  const bool undecided = is_new && !is_slot_data && clock_.SteadyNow() < other.creates_until;
  return undecided ? User().status : Status::Ok();
}

Status DataGuard::CheckForeignWriters(const std::string& task_id, const Findings& findings) const {
  const User& user = tasks_.at(task_id);
  const bool needs_answers = user.writer.strict && !user.writer.shares;
  for (const auto& [key, data] : user.written) {
    if (needs_answers && !data.target.empty() && !findings.lists.ok() &&
        !findings.volumes.contains(data.name))
      return DataWaitStatus(data.name, ": " + findings.lists.message());
    const auto tasks = writers_.find(key);
    const bool has_tasks =
        tasks != writers_.end() && tasks->second.size() > tasks->second.count(task_id);
    for (auto [at, end] = findings.volumes.equal_range(data.name); at != end; ++at) {
      const FolderProbe& probe = at->second.probe();
      if (needs_answers) SWARM_RETURN_IF_ERROR(CheckAnswered(at->second));
      for (const FolderProbe::ForeignWriter& foreign : probe.foreign_writers()) {
        // Skip unconfirmed writers, because the processes of another executor's task can look
        // foreign.
        if (has_tasks && !foreign.confirmed()) continue;
        if (!volumes::MustAwait(user.writer, foreign, volumes::DatabaseUseOf(probe),
                                OwnDatabase(user, {}, findings)))
          continue;
        return DataWaitStatus(
            at->second.name(),
            ", which is in use by " + volumes::Describe(foreign) + ": " +
                volumes::HowToStop(foreign) +
                " on the node, or, if both should write, add the label swarm.volumes=shared");
      }
    }
  }
  return Status::Ok();
}

volumes::DatabaseUse DataGuard::OwnDatabase(const User& user, const User& other,
                                            const Findings& findings) {
  volumes::DatabaseUse most;
  for (const auto& [key, data] : user.written) {
    if (other.written.contains(key)) continue;
    for (auto [at, end] = findings.volumes.equal_range(data.name); at != end; ++at)
      most = std::max(most, volumes::DatabaseUseOf(at->second.probe()));
  }
  return most;
}

bool DataGuard::HasOtherWriters(const std::string& task_id) const {
  return std::ranges::any_of(tasks_.at(task_id).written, [&](const auto& data) {
    const auto all = writers_.find(data.first);
    return all != writers_.end() && all->second.size() > all->second.count(task_id);
  });
}

void DataGuard::SetWriting(const std::string& task_id, bool writes) {
  tasks_.at(task_id).writes = writes;
  for (const auto& [key, data] : tasks_.at(task_id).written) {
    std::set<std::string>& all = writers_[key];
    if (writes) {
      all.insert(task_id);
    } else {
      all.erase(task_id);
    }
    if (all.empty()) writers_.erase(key);
  }
}

void DataGuard::SetState(const std::string& task_id, pb::TaskState state) {
  const auto found = tasks_.find(task_id);
  if (state != pb::RUNNING || found == tasks_.end()) return;
  SteadyTime& until = found->second.creates_until;
  until = std::min<SteadyTime>(until, clock_.SteadyNow() + kCreationWhileRunning);
  // The task's start may have created the folder.
  FindInodesLater(task_id);
}

void DataGuard::FindInodesLater(const std::string& task_id) {
  if (tasks_.at(task_id).writes_folder && queued_tasks_.insert(task_id).second)
    ScheduleRound(Duration::zero());
}

void DataGuard::AddInodes(const std::string& task_id, const Findings& findings) {
  const auto found = tasks_.find(task_id);
  if (found == tasks_.end() || !found->second.writes_folder) return;
  User& user = found->second;
  for (const auto& [key, data] : std::map(user.written)) {
    const auto folder = findings.volumes.find(key);
    if (!key.starts_with('/') || folder == findings.volumes.end() ||
        folder->second.probe().state() != FolderProbe::FOLDER)
      continue;
    user.written[folder->second.probe().inode()] = data;
  }
  SetWriting(task_id, user.writes);
}

void DataGuard::SetStopping(const std::string& task_id, pb::TaskState desired) {
  if (const auto found = tasks_.find(task_id); found != tasks_.end())
    found->second.desired = desired;
}

std::vector<std::string> DataGuard::End(const std::string& task_id) {
  if (!tasks_.contains(task_id)) return {};
  SetWriting(task_id, false);
  tasks_.erase(task_id);
  queued_tasks_.erase(task_id);
  if (!queued_tasks_.empty()) ScheduleRound(Duration::zero());
  return {};
}

void DataGuard::ScheduleRound(Duration delay) {
  needs_new_round_ = true;
  if (!round_in_progress_) timer_ = loop_.After(delay, [this] { BeginRound(); });
}

void DataGuard::BeginRound() {
  if (queued_tasks_.empty()) return;
  round_in_progress_ = true;
  needs_new_round_ = false;
  ListStores(stores_, false, weak_loop_, weak_from_this(),
             [this, ids = std::exchange(queued_tasks_, {})](const VolumeLists& lists) {
               OnLists(ids, lists);
             });
}

void DataGuard::OnLists(const std::set<std::string>& task_ids, const VolumeLists& lists) {
  std::set<std::string> names;
  std::set<std::string> keys;
  std::set<std::string> neighbours;
  for (const std::string& id : task_ids) {
    const auto found = tasks_.find(id);
    if (found == tasks_.end()) continue;
    for (const auto& [name, expectation] : found->second.expected) names.insert(name);
    for (const auto& [key, data] : found->second.written) {
      names.insert(data.name);
      if (const auto others = writers_.find(key);
          others != writers_.end() && keys.insert(key).second)
        neighbours.insert(others->second.begin(), others->second.end());
    }
  }
  // The neighbours are the tasks that write the same data. Probe their other data too, which shows
  // whether they have a database of their own.
  for (const std::string& id : neighbours) {
    for (const auto& [key, data] : tasks_.at(id).written) names.insert(data.name);
  }
  silent_executors_.clear();
  for (const auto& [store, list] : std::views::zip(stores_, lists)) {
    if (!list.ok()) silent_executors_.insert(store.executor);
  }
  Status listed;
  std::vector<NodeVolume> wanted;
  for (const auto& list : lists) {
    if (!list.ok()) {
      listed = list.status();
      continue;
    }
    for (const NodeVolume& volume : *list) {
      const bool named = names.contains(volume.name()) || names.contains(SlotKeyOf(volume));
      if (named && volume.kind() != NodeVolume::FOLDER) wanted.push_back(volume);
    }
  }
  for (const std::string& name : names) {
    if (name.starts_with('/')) wanted.push_back(PreexistingFolder(name));
  }
  ProbeVolumes(stores_, std::move(wanted), weak_loop_, weak_from_this(),
               [this, task_ids, listed](const std::vector<NodeVolume>& probed) {
                 Findings findings{listed, {}};
                 for (const NodeVolume& volume : probed) {
                   findings.volumes.emplace(volume.name(), volume);
                   if (volume.has_slot()) findings.volumes.emplace(SlotKeyOf(volume), volume);
                 }
                 Resume(task_ids, findings);
               });
}

void DataGuard::Resume(const std::set<std::string>& task_ids, const Findings& findings) {
  for (const std::string& id : task_ids) AddInodes(id, findings);
  for (const std::string& id : task_ids) {
    resumed_ = {id, &findings};
    resume_(id);
  }
  resumed_ = {};
  round_in_progress_ = false;
  ScheduleRound(needs_new_round_ ? Duration::zero() : kDataPoll);
}

}  // namespace swarm::agent
