#include "nodes/node_data.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <set>
#include <string>

#include "manager/adapter.h"
#include "manager/resolve.h"
#include "model/service.h"
#include "output/words.h"
#include "storage/volume_transfers.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

Result<ListLocalVolumesResponse> ListDataOnNode(Client& client, const pb::Node& node,
                                                bool refresh) {
  ListLocalVolumesRequest request;
  request.set_node_id(node.id());
  request.set_refresh(refresh);
  return ListLocalVolumes(client, request);
}

std::vector<LocalVolume> ExistingCopies(const ListLocalVolumesResponse& found) {
  std::vector<LocalVolume> copies;
  for (const LocalVolume& copy : found.volumes()) {
    if (copy.state() != LocalVolume::MISSING) copies.push_back(copy);
  }
  return copies;
}

// Returns whether the copy is a slot's own volume, as for an image's VOLUME, that is empty or is
// mounted at a scratch path. Such a volume does not tie its task to the node.
bool IsSlotVolumeWithoutData(const LocalVolume& copy) {
  const NodeVolume& volume = copy.volume();
  const bool is_empty =
      volume.probe().state() == swarmd::v1::FolderProbe::FOLDER && !volume.probe().has_files();
  return volume.has_slot() && (is_empty || model::IsScratchTarget(volume.slot().target()));
}

// Returns whether this copy holds the data of a task that could run on other nodes.
bool HoldsDataOfSlot(const LocalVolume& copy) {
  const swarmd::v1::FolderProbe& probe = copy.volume().probe();
  const bool is_shared_folder = copy.volume().kind() == NodeVolume::FOLDER && probe.shared();
  return copy.state() != LocalVolume::SET_ASIDE && !is_shared_folder &&
         std::ranges::any_of(copy.claims(), [&copy](const LocalVolume::Claim& claim) {
           return std::ranges::count(copy.services(), claim.service()) > 0 &&
                  std::ranges::any_of(claim.slots(), [](std::uint64_t slot) { return slot != 0; });
         });
}

bool WasLeftBehind(const LocalVolume& copy) {
  return std::ranges::any_of(copy.claims(), [](const LocalVolume::Claim& claim) {
    return !claim.departed_slots().empty();
  });
}

bool ShouldMoveOnDrain(const LocalVolume& copy) {
  return copy.state() != LocalVolume::SET_ASIDE && copy.immovable().empty() &&
         (!copy.claims().empty() || !copy.services().empty());
}

// Returns true for the copies of global services, which exist on each node, and for disposable
// volumes, for which the leader lists no slots.
bool IsOnlyOfUseOnItsNode(const LocalVolume& copy) {
  return !copy.claims().empty() &&
         std::ranges::all_of(copy.claims(), [&copy](const LocalVolume::Claim& claim) {
           return std::ranges::count(copy.services(), claim.service()) > 0 &&
                  (claim.global() ||
                   (!claim.job() && claim.slots().empty() && claim.departed_slots().empty()));
         });
}

// Returns whether removing the node would lose data in this copy. `written` has the paths that
// services mount writable.
bool HasDataToLose(const LocalVolume& copy, const std::set<std::string>& written, bool is_up) {
  const NodeVolume& volume = copy.volume();
  if (copy.state() == LocalVolume::SET_ASIDE || IsOnlyOfUseOnItsNode(copy) ||
      !model::IsOnLocalDisk(volume.driver(), volume.options()) ||
      (volume.has_slot() && model::IsScratchTarget(volume.slot().target())))
    return false;
  // The tasks of a node that is down may have written since its last report.
  const swarmd::v1::FolderProbe& probe = volume.probe();
  if (is_up && probe.state() == swarmd::v1::FolderProbe::FOLDER && !probe.has_files()) return false;
  if (volume.kind() != NodeVolume::FOLDER) return true;
  // A path that its services only read, such as /etc/localtime, belongs to the machine.
  const bool is_only_read = !copy.services().empty() && !written.contains(volume.name());
  return !probe.shared() && !(volume.preexisting() && is_only_read);
}

Result<std::set<std::string>> WritableBindSources(Client& client) {
  SWARM_ASSIGN_OR_RETURN(const auto found,
                         client.Call(pb::Control::kListServices, pb::ListServicesRequest()));
  std::set<std::string> sources;
  for (const pb::Service& service : found.services()) {
    for (const model::Mount& mount : model::Of(service).Mounts()) {
      if (mount.Is(model::Mount::Kind::kFolder) && mount.writable()) sources.insert(mount.source());
    }
  }
  return sources;
}

// Returns false if no volume is left to move. Each call lists the volumes again, because a move
// also moves other volumes.
Result<bool> MoveNextVolume(Invocation& run, const pb::Node& node, std::set<std::string>* tried) {
  SWARM_ASSIGN_OR_RETURN(const auto found, ListDataOnNode(run.client, node, tried->empty()));
  // Fail if the leader sent a warning, because the list may then be incomplete.
  if (!found.warnings().empty()) return Status(Code::kFailedPrecondition, found.warnings(0));
  const std::vector<LocalVolume> copies = ExistingCopies(found);
  // Fail on immovable data now, before a move stops any task.
  for (const LocalVolume& copy : copies) {
    // Skip a folder that swarmd did not create, because it may exist on other nodes too.
    if (!HoldsDataOfSlot(copy) || copy.volume().preexisting()) continue;
    const std::string& name = copy.volume().name();
    if (copy.immovable().empty() && !tried->contains(name)) continue;
    return Status(Code::kFailedPrecondition,
                  absl::StrCat("volume ", name, " cannot be moved: ",
                               copy.immovable().empty() ? "a task uses it on this node again"
                                                        : copy.immovable()));
  }
  for (const LocalVolume& copy : copies) {
    if (!ShouldMoveOnDrain(copy) || !tried->insert(copy.volume().name()).second) continue;
    swarmd::v1::MoveLocalVolumeRequest request;
    request.set_name(copy.volume().name());
    request.set_node_id(node.id());
    const Status moved = MoveLocalVolume(run, request);
    if (moved.ok()) return true;
    if (moved.code() != Code::kFailedPrecondition || HoldsDataOfSlot(copy)) return moved;
    // Only warn. The volume may be a cache of which every other node has a copy.
    run.Warn(OneLine(moved.message()));
  }
  return false;
}

}  // namespace

std::string NodeForHint(Client& client, const pb::Node& node) {
  pb::ListNodesRequest request;
  request.mutable_filters()->add_names(node.description().hostname());
  const auto found = client.Call(pb::Control::kListNodes, request);
  return found.ok() && found->nodes_size() == 1 ? Escaped(node.description().hostname())
                                                : node.id();
}

Result<DataToRetire> FindDataToRetire(Client& client, const pb::Node& node) {
  const bool is_up = node.status().state() == pb::NodeStatus::READY;
  const auto found = ListDataOnNode(client, node, is_up);
  DataToRetire data;
  if (IsLacking(found.status())) {
    data.doubts.push_back(found.status().message());
    return data;
  }
  SWARM_RETURN_IF_ERROR(found.status());
  data.doubts.assign(found->warnings().begin(), found->warnings().end());
  // Read the node again: the leader warns of an outdated list only while the node counts as ready.
  SWARM_ASSIGN_OR_RETURN(const pb::Node after, FindNode(client, node.id()));
  if (after.status().state() != node.status().state())
    data.doubts.emplace_back("the node's state has just changed");
  SWARM_ASSIGN_OR_RETURN(const auto written, WritableBindSources(client));
  for (const LocalVolume& copy : ExistingCopies(*found)) {
    const bool can_move = is_up && copy.immovable().empty();
    if (can_move && HoldsDataOfSlot(copy) && !IsSlotVolumeWithoutData(copy)) {
      data.movable.push_back(copy);
    } else if (HasDataToLose(copy, written, is_up)) {
      auto& stranded = !is_up && copy.has_backed_up_at() ? data.backed_up : data.only_copies;
      (can_move ? data.movable : stranded).push_back(copy);
    }
  }
  return data;
}

// The node is not paused during the moves. On a paused node, a task that crashes or whose move
// fails could not restart.
Status MoveVolumesAway(Invocation& run, const pb::Node& node) {
  const std::string name = NodeForHint(run.client, node);
  std::set<std::string> tried;
  Result<bool> again = true;
  while (again.ok() && *again) again = MoveNextVolume(run, node, &tried);
  if (again.ok() || node.spec().availability() == pb::NodeSpec::DRAIN) return again.status();
  return again.status().WithMessage(absl::StrCat(
      again.status().message(), "\nnode ", name, " was not drained; `swarmctl node drain ", name,
      "` drains it and leaves the remaining data behind"));
}

std::vector<LocalVolume> DataOnNode(Invocation& run, const pb::Node& node, bool refresh) {
  const auto found = ListDataOnNode(run.client, node, refresh);
  if (found.ok()) {
    for (const std::string& warning : found->warnings()) run.Warn(warning);
    return ExistingCopies(*found);
  }
  if (IsLacking(found.status())) {
    pb::ListTasksRequest::Filters filters;
    filters.add_node_ids(node.id());
    const auto tasks = ListTasks(run.client, filters);
    if (!tasks.ok() || std::ranges::none_of(*tasks, MountsLocalVolume, &pb::Task::spec)) return {};
  }
  run.Warn(absl::StrCat("cannot list the data that stays on node ", node.description().hostname(),
                        ": ", found.status().message()));
  return {};
}

std::vector<LocalVolume> DataOnThisNode(Invocation& run) {
  // An engine that hangs must not keep its node from leaving.
  constexpr Duration kListTimeout = std::chrono::seconds(5);
  const auto answer = run.client.Begin(swarmd::v1::OwnVolumes::kListOwnVolumes, {});
  ReplyOf<swarmd::v1::NodeVolumeResponse> reply =
      Status(Code::kUnavailable, "the node does not answer");
  if (answer.ok() && (*answer)->Wait(kListTimeout)) reply = (*answer)->Take();
  if (!reply.ok() && !IsLacking(reply.status())) {
    run.Warn("this machine keeps its volumes, but cannot list them: " + reply.status().message());
  }
  std::vector<LocalVolume> copies;
  if (!reply.ok()) return copies;
  for (const NodeVolume& volume : (*reply)->volumes()) {
    *copies.emplace_back().mutable_volume() = volume;
  }
  return copies;
}

void WarnOfDrainedData(Invocation& run, const pb::Node& node) {
  std::vector<LocalVolume> copies = DataOnNode(run, node, true);
  std::erase_if(copies, IsSlotVolumeWithoutData);
  NameDataLeft(run, "Warning: this data stays on the drained node:", copies);
  const bool needed = std::ranges::any_of(copies, HoldsDataOfSlot);
  // Give the advice for left-behind data too, because the scheduler may already have placed the
  // tasks on other nodes.
  if (!needed && std::ranges::none_of(copies, WasLeftBehind)) return;
  if (!needed) {
    run.err +=
        "Its tasks start on other nodes without it.\n"
        "`swarmctl service ps SERVICE` then says how to get it back.\n"
        "Next time, `swarmctl node drain NODE --move-volumes` moves the data too.\n";
    return;
  }
  const std::string name = NodeForHint(run.client, node);
  run.err += "Its tasks wait until `swarmctl node activate " + name + "`.\n";
  if (std::ranges::any_of(copies, [](const LocalVolume& copy) {
        return HoldsDataOfSlot(copy) && copy.volume().preexisting();
      }))
    run.err +=
        "A task with a bind mount can also start on another node where that folder is not empty.\n";
  if (std::ranges::all_of(copies, [](const LocalVolume& copy) {
        return !HoldsDataOfSlot(copy) || copy.immovable().empty() || copy.volume().preexisting();
      })) {
    run.err += "To run them elsewhere, use `swarmctl node drain " + name + " --move-volumes`.\n";
  }
}

void WarnOfRemovedData(Invocation& run, const std::vector<LocalVolume>& copies) {
  NameDataLeft(run, "Warning: this data stays on the machine of the removed node:", copies);
  if (std::ranges::none_of(copies, HoldsDataOfSlot)) return;
  run.err +=
      "Its tasks wait. Restore a volume with `swarmctl volume import NAME FILE`, or abandon it "
      "with `swarmctl volume forget NAME --node " +
      copies.front().node_id() + "`.\n";
}

void WarnOfDataAfterLeave(Invocation& run, const std::vector<LocalVolume>& copies) {
  NameDataLeft(run, "Warning: this data stays on this machine:", copies);
  if (std::ranges::any_of(copies, [](const LocalVolume& copy) {
        return copy.volume().path().starts_with("/var/lib/swarmd/");
      })) {
    run.err += "`apt purge swarmd` would delete everything in /var/lib/swarmd.\n";
  }
}

}  // namespace swarm::ctl
