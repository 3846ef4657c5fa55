#include "claims.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "conditions/task_notes.h"
#include "files.h"
#include "model/service.h"
#include "users.h"
#include "volumes/expectation.h"

namespace swarm::local_volumes {
namespace {

using Slots = google::protobuf::RepeatedField<std::uint64_t>;

void EraseSlot(std::uint64_t slot, Slots* slots) {
  slots->erase(std::remove(slots->begin(), slots->end(), slot), slots->end());
}

bool SlotExists(const Reader& store, const std::string& service_id, std::uint64_t slot) {
  return std::ranges::any_of(TasksOf(store, By::Slot(service_id, slot)),
                             [](const TaskPtr& task) { return IsWanted(*task); });
}

bool IsFull(const Copy& copy) {
  int slots = 0;
  for (const Copy::Claim& claim : copy.claims()) {
    slots += std::max(claim.slots_size() + claim.departed_slots_size(), 1);
  }
  return slots >= kMaxClaimedSlots;
}

void DropClaimsOfRemovedServices(const Reader& store, Copy* copy) {
  for (int i = copy->claims_size() - 1; i >= 0; --i) {
    if (!FindService(store, copy->claims(i).service()))
      copy->mutable_claims()->DeleteSubrange(i, 1);
  }
}

// Returns whether the service's constraints kept it away from the volume's other copies when it
// made its first claim.
bool IsConstrainedAway(const Reader& store, const Task& task, const Copy& copy) {
  if (task.spec->placement().constraints().empty()) return false;
  const Copies others = RankedCopies(store, NameOf(copy));
  for (const Copy& other : others) {
    const Copy::Claim* claim = FindClaim(other, task.service_annotations->name());
    if (claim) return claim->per_node();
  }
  return !others.empty() && std::ranges::none_of(others, [&](const Copy& other) {
    return Allows(*task.spec, *NodeOf(store, other));
  });
}

Status AddClaim(Transaction& tx, const Task& task, const pb::Service& service, Copy copy) {
  if (FindClaim(copy, ServiceName(service))) ClaimOf(service, &copy).set_service_id(service.id());
  if (IsClaimedBy(copy, task)) return PutCopy(tx, copy);
  if (IsFull(copy)) DropClaimsOfRemovedServices(tx, &copy);
  const bool known = FindClaim(copy, service.spec().annotations().name()) != nullptr;
  if (known) EraseSlot(task.slot, ClaimOf(service, &copy).mutable_departed_slots());
  if (IsFull(copy)) return PutCopy(tx, copy);
  Copy::Claim& claim = ClaimOf(service, &copy);
  claim.set_per_node(model::Of(service).IsPerNode() || IsConstrainedAway(tx, task, copy));
  claim.set_job(model::Of(service).IsJob());
  claim.set_global(model::Of(service).IsGlobal());
  // In a per-node claim, the new slot replaces the slots that no longer exist. If those slots kept
  // the claim and came back, the node might have no room for them beside the new slot.
  for (const std::uint64_t slot : claim.per_node() ? claim.slots() : Slots()) {
    if (!SlotExists(tx, service.id(), slot)) EraseSlot(slot, claim.mutable_slots());
  }
  if (!claim.global()) claim.add_slots(task.slot);
  return PutCopy(tx, copy);
}

Status DepartFromOtherNodes(Transaction& tx, const Task& task, const pb::Service& service) {
  if (model::Of(service).IsGlobal()) return Status::Ok();
  for (Copy& copy : OwnCopies(tx, task)) {
    if (copy.node_id() == task.node_id) continue;
    const bool follows =
        model::Of(service).IsJob() && FollowsService(service, RankedCopies(tx, NameOf(copy)));
    Copy::Claim& claim = ClaimOf(service, &copy);
    EraseSlot(task.slot, claim.mutable_slots());
    if (!follows) claim.add_departed_slots(task.slot);
    SWARM_RETURN_IF_ERROR(PutCopy(tx, copy));
  }
  return Status::Ok();
}

Status ClaimAll(Transaction& tx, const Task& task, bool is_new) {
  if (!HasVolumeMounts(*task.spec)) return Status::Ok();
  const ServicePtr service = tx.Get<pb::Service>(task.service_id);
  const NodePtr node = tx.Get<pb::Node>(task.node_id);
  if (!service || !node || model::Of(*service).IsDisposable()) return Status::Ok();
  int added = 0;
  for (const VolumeMount& mount : MountsOf(task, node.get())) {
    std::optional<Copy> copy = GetCopy(tx, mount.name, node->id());
    if (copy && mount.needs_content && (!mount.binds_to_node || IsFile(*copy))) {
      // If `swarmctl volume forget` has given up the path, make its record current again when a new
      // task uses the path.
      if (!is_new || IsCurrent(*copy)) continue;
      AssumeNew(&*copy);
      SWARM_RETURN_IF_ERROR(PutCopy(tx, *copy));
      continue;
    }
    // A bind mount without a record gets no claim yet: only the node knows whether its source is a
    // folder.
    if (!mount.binds_to_node || (mount.is_folder() && !copy)) continue;
    if (copy && IsShare(*copy)) continue;
    if (!copy) copy = NewCopy(mount.name, *node, Copy::ASSUMED);
    if (copy->state() == Copy::MISSING || !IsCurrent(*copy)) {
      if (!is_new || IsCurrent(*copy)) continue;
      AssumeNew(&*copy);
    }
    // Transactions have a size limit. The remaining claims are added when the node next lists its
    // volumes.
    if (!IsClaimedBy(*copy, task) && ++added > kMaxMounts) break;
    SWARM_RETURN_IF_ERROR(AddClaim(tx, task, *service, *std::move(copy)));
  }
  return DepartFromOtherNodes(tx, task, *service);
}

// Returns whether the copy is used by the slot's current task, or by its last task that ran. While
// the stored version cannot start, the slot's data is that of the version that ran last. That task
// need not be running: it often fails because its data is gone.
bool IsUsedByEarlierVersion(const Reader& store, const std::string& service_id, std::uint64_t slot,
                            const Copy& copy) {
  const auto uses_copy = [&](const TaskPtr& task) {
    return task->node_id == copy.node_id() && WouldUse(store, *task, copy);
  };
  TaskPtr last_run;
  for (const TaskPtr& task : TasksOf(store, By::Slot(service_id, slot))) {
    if (IsWanted(*task) && uses_copy(task)) return true;
    const pb::TaskState state = task->status.state;
    const bool has_run = state == pb::RUNNING || state == pb::COMPLETE || state == pb::FAILED;
    if (has_run && (!last_run || last_run->created_at < task->created_at)) last_run = task;
  }
  return last_run && uses_copy(last_run);
}

// Returns the copies that the task will use on its node, and the copies on other nodes that it will
// reach through a network share.
Copies ExpectedCopies(const Reader& store, const Task& task, const pb::Service& service) {
  Copies out = model::Of(service).IsGlobal() ? FindCopies(store, OnNode(task.node_id))
                                             : OwnCopies(store, task);
  std::erase_if(out, [&](const Copy& copy) {
    if (model::Of(service).IsDisposable()) return true;
    if (copy.node_id() == task.node_id)
      return !copy.volume().has_slot() || !WouldUse(task, {}, copy);
    return !IsFolder(copy) || model::Of(service).IsJob() ||
           !(ProbeOf(copy).has_files() || ProbeOf(copy).shared());
  });
  for (const VolumeMount& mount : MountsOf(task, store.Get<pb::Node>(task.node_id).get())) {
    auto copy = FilesAt(store, {}, mount, task.node_id).copy;
    if (auto content = ContentToRead(store, task, service, mount)) {
      if (copy && HasContent(ProbeOf(*copy))) {
        out.push_back(*copy);
      } else if (content->WasReadBySlot()) {
        out.push_back(std::move(content->copy));
      }
    }
    if (!copy || IsShare(*copy)) continue;
    // Even a task that can do without the data must not create an empty volume in place of another
    // service's data.
    if ((mount.binds_to_node && !model::Of(service).IsDisposable()) || HasDependents(store, *copy))
      out.push_back(*std::move(copy));
  }
  return out;
}

}  // namespace

const Copy::Claim* FindClaim(const Copy& copy, const std::string& service_name) {
  for (const Copy::Claim& claim : copy.claims()) {
    if (claim.service() == service_name) return &claim;
  }
  return nullptr;
}

bool IsClaimedBy(const Copy& copy, const std::string& service_name) {
  const Copy::Claim* claim = FindClaim(copy, service_name);
  return claim && IsActive(*claim);
}

bool IsClaimedBy(const Copy& copy, const Task& task) {
  const Copy::Claim* claim = FindClaim(copy, task.service_annotations->name());
  return claim && ((claim->global() && task.slot == 0) ||
                   std::count(claim->slots().begin(), claim->slots().end(), task.slot) > 0);
}

bool IsLive(const Reader& store, const Copy::Claim& claim) {
  const ServicePtr service = IsActive(claim) ? FindService(store, claim.service()) : nullptr;
  return service && (claim.service_id().empty() || claim.service_id() == service->id());
}

bool HasLiveClaim(const Reader& store, const Copy& copy) {
  return std::ranges::any_of(copy.claims(),
                             [&store](const auto& claim) { return IsLive(store, claim); });
}

bool HasDependents(const Reader& store, const Copy& copy) {
  return std::ranges::any_of(copy.claims(), [&](const Copy::Claim& claim) {
    if (!IsLive(store, claim)) return false;
    const ServicePtr service = FindService(store, claim.service());
    const std::uint64_t slot = claim.slots().empty() ? 0 : claim.slots(0);
    if (model::Of(*service).IsDisposable()) return false;
    return WouldUse(store, ExampleTask(service, slot), copy) ||
           IsUsedByEarlierVersion(store, service->id(), slot, copy);
  });
}

std::uint64_t CountOtherSlots(const Reader& store, const Task& task, const Copy& copy) {
  const Copy::Claim* claim = FindClaim(copy, task.service_annotations->name());
  if (!claim) return 0;
  // Stop counting early: callers compare the result only with 1 or with max_replicas.
  const auto enough = std::max<std::uint64_t>(task.spec->placement().max_replicas(), 1);
  std::uint64_t count = 0;
  for (const std::uint64_t slot : claim->slots()) {
    if (slot != task.slot && SlotExists(store, task.service_id, slot) && ++count == enough) break;
  }
  return count;
}

Copy::Claim& ClaimOf(const pb::Service& service, Copy* copy) {
  const pb::Annotations& annotations = service.spec().annotations();
  for (Copy::Claim& claim : *copy->mutable_claims()) {
    if (claim.service() == annotations.name()) return claim;
  }
  if (copy->stack().empty() && copy->claims().empty()) {
    copy->set_stack(model::StackOf(annotations));
  }
  Copy::Claim& claim = *copy->add_claims();
  claim.set_service(annotations.name());
  claim.set_service_id(service.id());
  return claim;
}

Copies OwnCopies(const Reader& store, const Task& task) {
  Copies own = FindCopies(store, OfSlot(task.service_annotations->name(), task.slot));
  std::map<std::string, std::vector<VolumeMount>> mounts;  // by node
  std::erase_if(own, [&](const Copy& copy) {
    const auto [there, is_new] = mounts.try_emplace(copy.node_id());
    if (is_new) there->second = MountsOf(task, NodeOf(store, copy).get());
    return !WouldUse(task, there->second, copy);
  });
  return own;
}

void AddFullCopies(const Reader& store, const Task& task, Copies* own) {
  const TaskPtr last = LastTaskOfSlot(store, task.service_id, task.slot);
  if (!last) return;
  for (const VolumeMount& mount : MountsOf(task, store.Get<pb::Node>(last->node_id).get())) {
    if (!mount.binds_to_node || std::ranges::count(*own, mount.name, &NameOf) > 0) continue;
    auto copy = GetCopy(store, mount.name, last->node_id);
    if (copy && IsCurrent(*copy) && IsFull(*copy) && WouldUse(store, *last, *copy))
      own->push_back(*std::move(copy));
  }
}

Copies RelatedCopies(const Reader& store, const ServicePtr& service) {
  std::vector<By> any = {OfService(ServiceName(*service))};
  for (const VolumeMount& mount : MountsOf(service)) {
    if (mount.binds_to_node) any.push_back(Named(mount.name));
  }
  return FindCopies(store, By::Or(std::move(any)));
}

Copies RankedCopies(const Reader& store, const std::string& name) {
  Copies copies = FindCopies(store, Named(name));
  std::erase_if(copies, [](const Copy& copy) { return !IsCurrent(copy) || IsFile(copy); });
  // Within a rank the largest copy comes first, because smaller copies tend to be leftovers of a
  // failover.
  std::ranges::stable_sort(copies, {}, [](const Copy& copy) {
    return std::tuple(RankOf(copy), ~copy.volume().size().disk_bytes());
  });
  return copies;
}

Rank RankOf(const Copy& copy) {
  Rank best = Rank::kNobody;
  for (const Copy::Claim& claim : copy.claims()) {
    if (!IsActive(claim)) continue;
    const Rank of_service = claim.per_node() ? Rank::kPerNodeService : Rank::kService;
    best = std::min(best, claim.job() ? Rank::kJob : of_service);
  }
  return best;
}

bool FollowsService(const pb::Service& job, const Copies& ranked) {
  return model::Of(job).IsJob() && !ranked.empty() && RankOf(ranked.front()) < Rank::kJob;
}

void ExpectData(const Reader& store, Task* task) {
  if (store.Count(Table::kResource) == 0) return;
  const ServicePtr service = store.Get<pb::Service>(task->service_id);
  const Copies copies = service ? ExpectedCopies(store, *task, *service) : Copies();
  if (copies.empty()) return;
  conditions::Expectations expected;
  for (const Copy& copy : copies) {
    const conditions::Expectation expectation = volumes::ExpectationOf(copy.volume());
    if (!HasExisted(copy) || (IsFolder(copy) && expectation.identity.empty())) continue;
    // The task must fit into a Raft log entry. Only a service that was created before kMaxMounts
    // was enforced has this many mounts.
    if (std::ssize(expected) / 2 >= kMaxMounts) break;
    expected[NameOf(copy)] = expectation;
  }
  conditions::AddExpectations(expected, task);
}

Status ClaimCopy(Transaction& tx, const Task& task, Copy copy) {
  const ServicePtr service = tx.Get<pb::Service>(task.service_id);
  if (!service) return PutCopy(tx, copy);
  SWARM_RETURN_IF_ERROR(AddClaim(tx, task, *service, std::move(copy)));
  return DepartFromOtherNodes(tx, task, *service);
}

Status ClaimMounts(Transaction& tx, const Task& task) { return ClaimAll(tx, task, true); }

Status AdoptTask(Transaction& tx, const std::string& task_id) {
  const TaskPtr task = tx.GetTask(task_id);
  if (!task || !IsOnNode(*task)) return Status::Ok();
  // Do nothing if another current task of the slot has a node, because the claims may belong to
  // that task.
  if (task->slot != 0) {
    for (const TaskPtr& other : TasksOf(tx, By::Slot(task->service_id, task->slot))) {
      if (other->id != task_id && IsWanted(*other) && IsOnNode(*other)) return Status::Ok();
    }
  }
  return IsWanted(*task) ? ClaimAll(tx, *task, false) : Status::Ok();
}

}  // namespace swarm::local_volumes
