#include "lent_volumes.h"

#include <fmt/core.h>

#include <algorithm>
#include <chrono>
#include <ranges>
#include <tuple>
#include <utility>

#include "conditions/task_notes.h"
#include "conditions/task_status.h"
#include "swarm/task.h"
#include "task_runner.h"
#include "volume_copy.h"
#include "volumes/staged_volumes.h"
#include "volumes/step_volumes.h"
#include "volumes/task_mounts.h"

namespace swarm::agent {
namespace {

constexpr Duration kFirstLenderPoll = std::chrono::milliseconds(50);
constexpr Duration kSlowestLenderPoll = std::chrono::seconds(1);

// A slot keeps a volume after its service has begun to mount something else at that path.
bool IsMountedBy(const NodeVolume& volume, const pb::Task& task) {
  if (volume.kind() != NodeVolume::SLOT || volume.slot().service_id() != task.service_id() ||
      volume.slot().number() != task.slot())
    return false;
  const auto mount = model::Of(task).MountAt(volume.slot().target());
  return !mount || (mount->Is(model::Mount::Kind::kAnonymous) && mount->IsPlainVolume());
}

// The first `pre_start` job has filled the volumes of such a task from its image. Doing so again
// would reset the owner of an empty volume. A deployment writes `nocopy` into jobs itself.
bool FollowsSteps(const pb::Task& task) {
  const model::Workload service = model::Of(task);
  return service.Has(option::kPreStart) && !service.IsJob() && !service.IsExclusive();
}

pb::Mount AnonymousMountAt(const std::string& target) {
  pb::Mount mount;
  mount.set_type(pb::Mount::VOLUME);
  mount.set_target(target);
  return mount;
}

}  // namespace

bool LentVolumes::IsNeededBy(const pb::Task& task) {
  return model::Borrows(model::Of(task)) || FollowsSteps(task);
}

LentVolumes::LentVolumes(Parts parts, const pb::Task& task)
    : parts_(std::move(parts)), follows_steps_(FollowsSteps(task)) {
  *borrower_.mutable_service_annotations() = task.service_annotations();
  *borrower_.mutable_spec()->mutable_container()->mutable_labels() =
      task.spec().container().labels();
  for (const model::Mount& mount : model::Of(task).Mounts())
    *borrower_.mutable_spec()->mutable_container()->add_mounts() = mount.spec();
  borrower_.set_service_id(task.service_id());
  borrower_.set_slot(task.slot());
  conditions::Set(conditions::SlotVolumes::kYes, &borrower_);
}

// A task that already runs searches too, so that it counts as a user of the volumes again.
void LentVolumes::OnBegin(TaskRunner& task) {
  if (!IsTerminal(task.status().state())) search_.Run(Search(task), [](const Status&) {});
}

void LentVolumes::SetState(const std::string& /*task_id*/, pb::TaskState state) {
  // The search may be on the stack. It ends by itself.
  if (IsTerminal(state)) status_ = Status::Ok();
}

Async<Status> LentVolumes::Search(TaskRunner& task) {
  for (Duration pause = kFirstLenderPoll; !status_.ok();
       pause = std::min(2 * pause, kSlowestLenderPoll)) {
    (void)co_await Pause(parts_.scope, pause);
    Status found = co_await Find();
    if (found.ok() && follows_steps_) found = co_await FindPrepared();
    if (task.is_stopping() || status_.ok()) break;
    status_ = std::move(found);
    parts_.resume(!mounts_.empty() || !prepared_.empty() || !taken_.empty());
  }
  co_return {};
}

Async<Status> LentVolumes::Find() {
  SWARM_CO_ASSIGN_OR_RETURN(const auto lenders, model::LendersOf(model::Of(borrower_)));
  std::vector<std::pair<model::Lender, std::optional<pb::Task>>> sources;
  for (model::Lender lender : lenders | std::views::reverse) {
    std::optional<pb::Task> task = TaskOf(lender);
    if (!task && !lender.optional) {
      co_return Status(Code::kUnavailable,
                       fmt::format("waiting for service {} to start on this node, because "
                                   "volumes_from names it",
                                   lender.service));
    }
    lender.read_only = lender.read_only || (task && model::Of(*task).IsExclusive());
    // An earlier step has filled the staged volumes.
    lender.fills = lender.fills && task;
    sources.emplace_back(std::move(lender), std::move(task));
  }
  if (sources.empty() || parts_.stores.empty()) co_return {};
  const Future<VolumeLists> listed;
  ListStores(parts_.stores, false, parts_.scope.loop(), weak_from_this(), listed.Callback());
  const VolumeLists lists = co_await listed;
  std::vector<pb::Mount> mounts;
  for (const auto& [lender, task] : sources) {
    for (const auto& [store, list] : std::views::zip(parts_.stores, lists)) {
      if (!task && store.executor != parts_.executor) continue;
      if (!list.ok()) co_return list.status().WithContext("volumes_from");
      for (const NodeVolume& volume : *list) {
        const bool is_lent = task ? IsMountedBy(volume, *task)
                                  : volumes::IsStagedFor(volume, lender.service, borrower_);
        if (!is_lent) continue;
        SWARM_CO_ASSIGN_OR_RETURN(mounts.emplace_back(), MountOf(volume, lender));
      }
    }
  }
  mounts_ = std::move(mounts);
  co_return {};
}

// A volume that this node lacks has seen no step, so the task fills it.
Async<Status> LentVolumes::FindPrepared() {
  VolumeStores own = parts_.stores;
  std::erase_if(own, [this](const NamedStore& one) { return one.executor != parts_.executor; });
  if (own.empty()) co_return {};
  const Future<VolumeLists> listed;
  ListStores(own, false, parts_.scope.loop(), weak_from_this(), listed.Callback());
  const VolumeLists lists = co_await listed;
  for (const auto& list : lists) {
    if (!list.ok()) co_return list.status().WithContext("looking for the volumes of pre_start");
    for (const NodeVolume& volume : *list) {
      if (volume.kind() != NodeVolume::SLOT) prepared_.insert(volume.name());
    }
    const Status taken = co_await TakeStaged(*own.front().store, *list);
    if (!taken.ok()) co_return taken.WithContext("taking over what pre_start has written");
  }
  co_return {};
}

Async<Status> LentVolumes::TakeStaged(volumes::VolumeStore& store,
                                      const std::vector<NodeVolume>& present) {
  const model::Workload service = model::Of(borrower_);
  if (borrower_.slot() != 1 || service.IsDisposable()) co_return {};
  for (const NodeVolume& staged : present) {
    if (!volumes::IsStagedFor(staged, service.name(), borrower_)) continue;
    const std::string& target = staged.slot().target();
    const NodeVolume own =
        volumes::VolumeOf(volumes::WithSlotSource(borrower_, AnonymousMountAt(target)));
    if (IsMountedBy(own, borrower_)) {
      // The volume exists if an earlier attempt has ended before the removal.
      if (!std::ranges::contains(present, own.name(), &NodeVolume::name))
        SWARM_CO_RETURN_IF_ERROR(co_await CopyVolume(store, staged.name(), own));
      taken_.insert(target);
    }
    const Future<Status> removed;
    store.RemoveVolume(staged.name(), removed.Callback());
    SWARM_CO_RETURN_IF_ERROR(co_await removed);
  }
  co_return {};
}

std::optional<pb::Task> LentVolumes::TaskOf(const model::Lender& lender) {
  std::vector<LenderTask> tasks = parts_.tasks_of(lender.service);
  std::erase_if(tasks, [this](const LenderTask& one) {
    return one.task.desired_state() == pb::REMOVE ||
           !model::MayLend(model::Of(one.task), model::Of(borrower_));
  });
  const auto best = std::ranges::min_element(tasks, {}, [](const LenderTask& one) {
    return std::tuple(one.task.slot(), !one.has_container, ~one.task.spec_version().index());
  });
  if (best == tasks.end() || !best->has_container) return std::nullopt;
  return std::move(best->task);
}

Result<pb::Mount> LentVolumes::MountOf(const NodeVolume& volume,
                                       const model::Lender& lender) const {
  pb::Mount mount;
  mount.set_target(volume.slot().target());
  mount.set_readonly(lender.read_only);
  if (volume.executor() == parts_.executor) {
    mount.set_type(pb::Mount::VOLUME);
    mount.set_source(volume.name());
    mount.mutable_volume_options()->set_nocopy(!lender.fills);
  } else if (!volume.path().empty()) {
    mount.set_type(pb::Mount::BIND);
    mount.set_source(volume.path());
  } else {
    return Status(Code::kUnavailable,
                  fmt::format("{}: only its own executor can mount it; give the service the label "
                              "swarm.executor={}",
                              conditions::DataWaitText(volume.name()), volume.executor()));
  }
  return mount;
}

void LentVolumes::Apply(pb::Task* task) const {
  for (const std::string& target : taken_) {
    if (!model::Of(*task).MountAt(target))
      *task->mutable_spec()->mutable_container()->add_mounts() = AnonymousMountAt(target);
  }
  for (pb::Mount& mount : *task->mutable_spec()->mutable_container()->mutable_mounts()) {
    const model::Mount own(mount);
    if ((volumes::IsFilledBeforeSteps(own) && prepared_.contains(mount.source())) ||
        taken_.contains(own.target()))
      mount.mutable_volume_options()->set_nocopy(true);
  }
  for (const pb::Mount& mount : mounts_) {
    if (!model::Of(*task).MountAt(mount.target()))
      *task->mutable_spec()->mutable_container()->add_mounts() = mount;
  }
}

}  // namespace swarm::agent
