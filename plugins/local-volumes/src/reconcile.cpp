#include "reconcile.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <set>
#include <utility>

#include "base/canonical_bytes.h"
#include "claims.h"
#include "files.h"
#include "model/service.h"
#include "returning.h"
#include "swarm/times.h"
#include "users.h"
#include "volumes/expectation.h"
#include "volumes/staged_volumes.h"

namespace swarm::local_volumes {
namespace {

bool IsLossOf(const Copy& stored, const NodeVolume& found) {
  return volumes::IsLoss(volumes::ExpectationOf(stored.volume()), found.probe());
}

bool IsUnchanged(const Reader& before, const Reader& now, const Copy& copy) {
  const auto bytes = [&copy](const Reader& store) {
    return base::CanonicalBytes(GetCopy(store, NameOf(copy), copy.node_id()).value_or(Copy()));
  };
  return bytes(before) == bytes(now);
}

bool HasSameOrigin(const Copy& a, const Copy& b) {
  return base::CanonicalBytes(a.volume().created_at()) ==
         base::CanonicalBytes(b.volume().created_at());
}

// Returns the copy's record under the machine's former node. A machine that has left and joined
// again is a new node with the old node's volumes.
std::optional<Copy> FormerCopy(const Reader& store, const Copy& copy) {
  if (!IsCurrent(copy) || RankOf(copy) != Rank::kNobody) return std::nullopt;
  for (const Copy& old : FindCopies(store, Named(NameOf(copy)))) {
    const bool same = old.node_id() != copy.node_id() && old.hostname() == copy.hostname() &&
                      WasReported(old) && HasSameOrigin(old, copy) && !IsLossOf(old, copy.volume());
    if (same && old.operation().empty() && StateOfNode(store, old.node_id()) >= Copy::DOWN)
      return old;
  }
  return std::nullopt;
}

Status InheritFromFormerNode(Transaction& tx, Copy* copy) {
  SWARM_ASSIGN_OR_RETURN(const bool retired, TakeRetirement(tx, *copy));
  if (retired && copy->claims().empty()) copy->set_state(Copy::SET_ASIDE);
  const auto old = FormerCopy(tx, *copy);
  if (!old) return Status::Ok();
  *copy->mutable_claims() = old->claims();
  copy->set_stack(old->stack());
  if (!IsCurrent(*old)) copy->set_state(Copy::SET_ASIDE);
  return DeleteCopy(tx, *old);
}

TaskPtr LastUserOf(const Reader& store, const Copy& copy) {
  return LastTaskOfSlot(store, copy.volume().slot().service_id(), copy.volume().slot().number());
}

// Updates the record of a slot's anonymous volume. Managers do not know the VOLUMEs of images, so
// only the node's list shows which volumes a slot uses. Returns whether the slot has yet to claim
// the copy.
bool FollowSlotVolume(const Reader& store, bool in_use, bool is_new, WallTime now, Copy* copy) {
  const ServicePtr service = store.Get<pb::Service>(copy->volume().slot().service_id());
  if (!service && IsOfKeptService(store, *copy)) {
    // The service may return, and its tasks must then be placed here.
    if (copy->has_expires_at()) copy->set_state(Copy::PRESENT);
    copy->clear_expires_at();
    return false;
  }
  if (!service) {
    // Without a claim, the service may merely be unknown, as after the restore of an older backup.
    // Its volume must then not expire.
    if (copy->claims().empty() || copy->has_expires_at()) return false;
    copy->set_state(Copy::SET_ASIDE);
    SetTimestamp(now + kRetainedCopyTtl, copy->mutable_expires_at());
    return false;
  }
  Copy::Claim& claim = ClaimOf(*service, copy);
  claim.set_global(model::Of(*service).IsGlobal());
  const TaskPtr task = LastUserOf(store, *copy);
  if (!task) return false;
  if (task->node_id != copy->node_id()) {
    // A leading Docker Engine may have started the task on a node that lists no volumes, so only
    // this list shows that the task has left its data.
    const auto slot = std::ranges::find(*claim.mutable_slots(), task->slot);
    const NodePtr node = store.Get<pb::Node>(task->node_id);
    const bool has_left = slot != claim.mutable_slots()->end() && IsCurrent(*copy) && node &&
                          !ServesVolumes(*node) && IsWanted(*task) &&
                          task->status.state == pb::RUNNING;
    if (has_left) claim.mutable_slots()->erase(slot);
    if (is_new || has_left) claim.add_departed_slots(task->slot);
    return false;
  }
  if (in_use && IsWanted(*task)) copy->set_state(Copy::PRESENT);
  return IsCurrent(*copy) && (in_use || is_new) && !IsClaimedBy(*copy, *task);
}

std::optional<TransactionFn> WriteForListed(const ViewPtr& before, const pb::Node& node,
                                            const NodeVolume& volume,
                                            const std::optional<Copy>& stored, WallTime now) {
  Copy copy = stored.value_or(NewCopy(volume.name(), node, Copy::PRESENT));
  SetReported(volume, &copy);
  copy.set_hostname(HostnameOf(node));
  if (IsCurrent(copy)) copy.set_state(Copy::PRESENT);
  if (IsCurrent(copy) && !volume.has_slot()) copy.clear_expires_at();
  if (stored && WasReported(*stored) && !HasSameOrigin(*stored, copy))
    copy.set_recreated_index(before->index().value());
  const bool is_new = !stored;
  const bool claims = volume.kind() == NodeVolume::SLOT &&
                      FollowSlotVolume(*before, volume.in_use(), is_new, now, &copy);
  if (!claims && stored && base::CanonicalBytes(*stored) == base::CanonicalBytes(copy) &&
      !FormerCopy(*before, copy))
    return std::nullopt;
  return [before, reported = std::move(copy), claims](Transaction& tx) {
    if (!IsUnchanged(*before, tx, reported)) return Status::Ok();
    Copy next = reported;
    SWARM_RETURN_IF_ERROR(InheritFromFormerNode(tx, &next));
    const TaskPtr task = claims ? LastUserOf(tx, next) : nullptr;
    const bool here = task && task->node_id == next.node_id();
    return here ? ClaimCopy(tx, *task, std::move(next)) : PutCopy(tx, next);
  };
}

// Returns whether an absent copy counts as missing rather than as deleted on purpose. A user who
// removes a stack and deletes its folder wants a fresh start. But data that vanished during a
// reboot may be on a disk that is not mounted.
bool CountsAsMissing(const Reader& store, const Copy& copy, bool may_have_rebooted) {
  if (!HasExisted(copy)) return false;
  if (HasDependents(store, copy) || HasReaders(store, copy)) return true;
  return (may_have_rebooted || copy.state() == Copy::MISSING) && RankOf(copy) != Rank::kNobody &&
         !copy.volume().has_slot();
}

enum class Presence : std::uint8_t { kPresent, kAbsent, kUnknown };

Presence PresenceOf(const Reader& store, const Copy& copy, const VolumesByName& listed,
                    bool may_have_rebooted) {
  const auto found = listed.find(NameOf(copy));
  if (found == listed.end())
    return copy.volume().preexisting() ? Presence::kUnknown : Presence::kAbsent;
  const NodeVolume& volume = found->second;
  const FolderProbe::State state = volume.probe().state();
  if (state == FolderProbe::TIMED_OUT && copy.state() == Copy::MISSING) return Presence::kUnknown;
  if (IsLossOf(copy, volume) && CountsAsMissing(store, copy, may_have_rebooted))
    return Presence::kAbsent;
  if (!IsFolder(copy) || state != FolderProbe::MISSING) return Presence::kPresent;
  // The next task makes a temporary folder anew.
  const bool is_renewed = volume.probe().temporary() && !IsLossOf(copy, volume);
  return is_renewed ? Presence::kPresent : Presence::kAbsent;
}

// Returns whether a listed volume or path gets a record in the store. A node lists every path that
// it is asked for, including missing paths and paths that hold no task's data.
bool IsWorthARecord(const Reader& store, const pb::Node& node, const NodeVolume& volume,
                    const NodeUsers& users) {
  if (volume.kind() == NodeVolume::FOLDER && volume.probe().state() == FolderProbe::MISSING)
    return false;
  if (!volume.preexisting()) return true;
  // A path that tasks read gets a record if it has content. A single file needs a record only if a
  // node would create a folder in its place.
  const auto read = users.read_paths().find(volume.name());
  if (read != users.read_paths().end() &&
      (read->second ? HasContent(volume.probe()) : volume.probe().has_files()))
    return true;
  Copy copy = NewCopy(volume.name(), node, Copy::PRESENT);
  *copy.mutable_volume() = volume;
  return volume.probe().state() == FolderProbe::FOLDER &&
         (users.folders().contains(volume.name()) || FormerCopy(store, copy));
}

// Returns whether a task that uses the copy was assigned since the view `before`. Such a task may
// have created the volume after the node sent its list.
bool HasNewUser(const Reader& before, const Reader& now, const Copy& copy) {
  return std::ranges::any_of(TasksOf(now, By::Node(copy.node_id())), [&](const TaskPtr& task) {
    const TaskPtr earlier = before.GetTask(task->id);
    return (!earlier || earlier->status.state < pb::ASSIGNED) && WouldUse(now, *task, copy);
  });
}

std::optional<TransactionFn> WriteForAbsent(const ViewPtr& before, const Copy& copy, bool has_users,
                                            bool is_missing, WallTime now) {
  if (is_missing ? copy.state() == Copy::MISSING : has_users && !HasExisted(copy))
    return std::nullopt;
  return [before, absent = copy, has_users, is_missing, now](Transaction& tx) {
    if (!IsUnchanged(*before, tx, absent)) return Status::Ok();
    Copy next = absent;
    if (!is_missing) {
      if (!has_users && !HasNewUser(*before, tx, absent)) return DeleteCopy(tx, absent);
      if (IsCurrent(next)) AssumeNew(&next);
      return PutCopy(tx, next);
    }
    next.set_state(Copy::MISSING);
    SWARM_RETURN_IF_ERROR(PutCopy(tx, next));
    // Stop the tasks that are not running yet. A running task keeps its files even if their folder
    // was renamed. Stop it too only if the node does not report what it finds at a path (no probe),
    // because such a node may have started the task on an empty volume.
    return StopUsers(tx, next, now, next.volume().has_probe() ? pb::STARTING : pb::RUNNING);
  };
}

}  // namespace

std::vector<TransactionFn> Reconcile(const ViewPtr& before, const pb::Node& node,
                                     const VolumesByName& listed, WallTime now,
                                     bool may_have_rebooted) {
  std::vector<TransactionFn> writes;
  const Copies copies = FindCopies(*before, OnNode(node.id()));
  if (copies.empty() && listed.empty()) return writes;
  const NodeUsers users(*before, node.id());
  std::set<std::string> skipped;
  for (const Copy& copy : copies) {
    const Presence presence = copy.operation().empty()
                                  ? PresenceOf(*before, copy, listed, may_have_rebooted)
                                  : Presence::kUnknown;
    if (presence != Presence::kPresent) skipped.insert(NameOf(copy));
    if (presence != Presence::kAbsent) continue;
    const bool has_users = !users.Of(copy.volume()).empty();
    if (auto write = WriteForAbsent(before, copy, has_users,
                                    CountsAsMissing(*before, copy, may_have_rebooted), now))
      writes.push_back(*std::move(write));
  }
  std::set<std::string> unclaimed;
  for (const auto& [name, volume] : listed) {
    if (volume.incoming() || skipped.contains(name)) continue;
    const auto stored = GetCopy(*before, name, node.id());
    if (!stored && !IsWorthARecord(*before, node, volume, users)) continue;
    if (auto write = WriteForListed(before, node, volume, stored, now))
      writes.push_back(*std::move(write));
    for (const TaskPtr& task : users.Of(volume)) {
      if (!stored || !IsClaimedBy(*stored, *task)) unclaimed.insert(task->id);
    }
  }
  for (const std::string& id : unclaimed) {
    writes.emplace_back([id](Transaction& tx) { return AdoptTask(tx, id); });
  }
  return writes;
}

TieCache::UnwrittenVolumes UnwrittenVolumesIn(const Reader& before, const std::string& node_id,
                                              const VolumesByName& listed, WallTime now) {
  // Most programs that keep data create their first file when they start.
  constexpr Duration kTimeToFirstWrite = std::chrono::seconds(30);
  TieCache::UnwrittenVolumes out;
  for (const auto& [name, volume] : listed) {
    if (!IsUnwritten(volume) || IsScratch(volume) || volume.slot().number() == 0) continue;
    TieCache::Unwritten& found = out[name];
    bool has_task = false;
    for (const TaskPtr& task :
         TasksOf(before, By::Slot(volume.slot().service_id(), volume.slot().number()))) {
      if (task->node_id != node_id) continue;
      found.last_task = std::max(found.last_task, task->created_at);
      if (!IsOnNode(*task)) continue;
      has_task = true;
      found.has_settled &= task->status.state == pb::RUNNING &&
                           ToWallTime(task->updated_at) + kTimeToFirstWrite <= now;
    }
    // The leader marks a task that breaks a constraint as ended at once, while its process is still
    // stopping.
    if (volume.in_use() && !has_task) found.has_settled = false;
    found.has_ended = !has_task && !volume.in_use();
  }
  return out;
}

bool HasExpired(const Reader& store, const std::string& node_id, const NodeVolume& listed,
                WallTime now) {
  if (listed.in_use() || store.Get<pb::Service>(listed.slot().service_id())) return false;
  // A staged volume lasts as long as the jobs of its steps, even if it is empty.
  if (const std::string owner = volumes::ServiceOfStaged(listed); !owner.empty()) {
    const auto steps = store.Find<pb::Service>(By::NamePrefix(owner + "-pre-start-"));
    return steps.ok() && steps->empty();
  }
  const Copy copy = GetCopy(store, listed.name(), node_id).value_or(Copy());
  // A copy that a restore has retained must not expire once it is current again.
  if (listed.kind() != NodeVolume::SLOT && (IsCurrent(copy) || !copy.has_expires_at()))
    return false;
  return copy.operation().empty() && !HasDependents(store, copy) &&
         ((listed.kind() == NodeVolume::SLOT && IsEmptyFolder(listed.probe())) ||
          (copy.has_expires_at() && ToWallTime(copy.expires_at()) <= now &&
           !IsOfKeptService(store, copy)));
}

}  // namespace swarm::local_volumes
