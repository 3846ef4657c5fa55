#include "reconcile.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/canonical_bytes.h"
#include "claims.h"
#include "constraint/defaults.h"
#include "users.h"

namespace swarm::local_volumes {
namespace {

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

// A machine that has left and joined again is a new node with the volumes of the old one.
std::optional<Copy> FormerCopy(const Reader& store, const Copy& copy) {
  if (!Counts(copy) || RankOf(copy) != Rank::kNobody) return std::nullopt;
  for (const Copy& old : FindCopies(store, Named(NameOf(copy)), kMaxComparedCopies)) {
    const bool same = old.node_id() != copy.node_id() && old.hostname() == copy.hostname() &&
                      WasReported(old) && HasSameOrigin(old, copy);
    if (same && old.operation().empty() && StateOfNode(store, old.node_id()) >= Copy::DOWN)
      return old;
  }
  return std::nullopt;
}

Status InheritFromFormerNode(Transaction& tx, Copy* copy) {
  const auto old = FormerCopy(tx, *copy);
  if (!old) return Status::Ok();
  *copy->mutable_claims() = old->claims();
  copy->set_stack(old->stack());
  if (!Counts(*old)) copy->set_state(Copy::SET_ASIDE);
  return DeleteCopy(tx, *old);
}

// The last task of the volume's slot that got a node.
TaskPtr LastTaskOfSlot(const Reader& store, const Copy& copy) {
  const NodeVolume::Slot& slot = copy.volume().slot();
  if (slot.number() == 0) return nullptr;
  TaskPtr last;
  for (const TaskPtr& task : TasksOf(store, By::Slot(slot.service_id(), slot.number()))) {
    if (task->node_id.empty() || task->status.state < pb::ASSIGNED) continue;
    const auto order = [](const Task& t) { return std::pair(IsWanted(t), t.created_at); };
    if (!last || order(*last) < order(*task)) last = task;
  }
  return last;
}

// The managers do not know the VOLUMEs of images, so the node tells which of them a slot uses.
// Returns whether the slot has yet to claim the copy.
bool FollowSlotVolume(const Reader& store, bool in_use, bool is_new, Copy* copy) {
  const ServicePtr service = store.Get<pb::Service>(copy->volume().slot().service_id());
  if (!service) return false;
  Copy::Claim& claim = ClaimOf(*service, copy);
  claim.set_global(IsGlobal(*service));
  const TaskPtr task = LastTaskOfSlot(store, *copy);
  if (!task) return false;
  if (task->node_id != copy->node_id()) {
    if (is_new) claim.add_departed_slots(task->slot);
    return false;
  }
  if (in_use && IsWanted(*task)) copy->set_state(Copy::PRESENT);
  return Counts(*copy) && (in_use || is_new) && !IsClaimedBy(*copy, *task);
}

std::optional<TransactionFn> WriteForListed(const ViewPtr& before, const pb::Node& node,
                                            const NodeVolume& volume,
                                            const std::optional<Copy>& stored) {
  Copy copy = stored.value_or(NewCopy(volume.name(), node, Copy::PRESENT));
  SetReported(volume, &copy);
  copy.set_hostname(HostnameOf(node));
  if (Counts(copy)) copy.set_state(Copy::PRESENT);
  if (stored && WasReported(*stored) && !HasSameOrigin(*stored, copy))
    copy.set_recreated_index(before->index().value());
  const bool is_new = !stored;
  const bool claims = volume.kind() == NodeVolume::SLOT &&
                      FollowSlotVolume(*before, volume.in_use(), is_new, &copy);
  if (!claims && stored && base::CanonicalBytes(*stored) == base::CanonicalBytes(copy) &&
      !FormerCopy(*before, copy))
    return std::nullopt;
  return [before, reported = std::move(copy), claims](Transaction& tx) {
    if (!IsUnchanged(*before, tx, reported)) return Status::Ok();
    Copy next = reported;
    SWARM_RETURN_IF_ERROR(InheritFromFormerNode(tx, &next));
    const TaskPtr task = claims ? LastTaskOfSlot(tx, next) : nullptr;
    const bool here = task && task->node_id == next.node_id();
    return here ? ClaimCopy(tx, *task, std::move(next)) : PutCopy(tx, next);
  };
}

bool HasDependents(const Reader& store, const Copy& copy) {
  return std::any_of(copy.claims().begin(), copy.claims().end(), [&](const Copy::Claim& claim) {
    const ServicePtr service = IsActive(claim) ? FindService(store, claim.service()) : nullptr;
    const std::uint64_t slot = claim.slots().empty() ? 0 : claim.slots(0);
    return service && WouldUse(store, ExampleTask(service, slot), copy);
  });
}

// Whether a task that came after `before` may have created the volume after the node's answer.
bool HasNewUser(const Reader& before, const Reader& now, const Copy& copy) {
  return std::ranges::any_of(TasksOf(now, By::Node(copy.node_id())), [&](const TaskPtr& task) {
    const TaskPtr earlier = before.GetTask(task->id);
    return (!earlier || earlier->status.state < pb::ASSIGNED) && WouldUse(now, *task, copy);
  });
}

std::optional<TransactionFn> WriteForAbsent(const ViewPtr& before, const Copy& copy, bool has_users,
                                            WallTime now) {
  const bool had_data = copy.state() == Copy::PRESENT || copy.state() == Copy::MISSING;
  const bool missed = had_data && HasDependents(*before, copy);
  if (missed ? copy.state() == Copy::MISSING : has_users) return std::nullopt;
  return [before, absent = copy, missed, now](Transaction& tx) {
    if (!IsUnchanged(*before, tx, absent)) return Status::Ok();
    if (!missed) return HasNewUser(*before, tx, absent) ? Status::Ok() : DeleteCopy(tx, absent);
    Copy next = absent;
    next.set_state(Copy::MISSING);
    SWARM_RETURN_IF_ERROR(PutCopy(tx, next));
    // They would create an empty one.
    const bool stop = constraint::KeepsData(constraint::DefaultsOf(tx));
    return stop ? StopUsers(tx, next, now) : Status::Ok();
  };
}

}  // namespace

std::vector<TransactionFn> Reconcile(const ViewPtr& before, const pb::Node& node,
                                     const VolumesByName& listed, WallTime now) {
  std::vector<TransactionFn> writes;
  const Copies copies = FindCopies(*before, OnNode(node.id()));
  if (copies.empty() && listed.empty()) return writes;
  const NodeUsers users(*before, node.id());
  for (const auto& [name, volume] : listed) {
    const auto stored = GetCopy(*before, name, node.id());
    if (volume.incoming() || (stored && !stored->operation().empty())) continue;
    if (auto write = WriteForListed(before, node, volume, stored)) {
      writes.push_back(*std::move(write));
    }
    for (const TaskPtr& task : users.Of(volume)) {
      if (stored && IsClaimedBy(*stored, *task)) continue;
      writes.emplace_back([id = task->id](Transaction& tx) { return AdoptTask(tx, id); });
    }
  }
  for (const Copy& copy : copies) {
    if (listed.contains(NameOf(copy)) || !copy.operation().empty()) continue;
    if (auto write = WriteForAbsent(before, copy, !users.Of(copy.volume()).empty(), now)) {
      writes.push_back(*std::move(write));
    }
  }
  return writes;
}

}  // namespace swarm::local_volumes
