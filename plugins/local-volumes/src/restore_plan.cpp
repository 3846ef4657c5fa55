#include "restore_plan.h"

#include <algorithm>
#include <cctype>

#include "access/volume_owner.h"
#include "base/strings.h"
#include "claims.h"
#include "constraint/eligibility.h"
#include "model/service.h"
#include "project_folders.h"
#include "service/version.h"
#include "swarm/times.h"
#include "users.h"

namespace swarm::local_volumes {
namespace {

// The number is limited, because all volumes of a restore become current in a single transaction.
constexpr int kMaxRestoredTogether = 50;

// Returns the stored copy, or else a new copy that takes only its name, node and stack from the
// caller.
Result<Copy> ModelOf(const Reader& store, const Copy& wanted) {
  const std::string& name = NameOf(wanted);
  if (auto stored = GetCopy(store, name, wanted.node_id())) return *stored;
  Copy model = NewCopy(name, *NodeOf(store, wanted), Copy::SET_ASIDE);
  model.set_stack(wanted.stack());
  if (!wanted.stack().empty())
    model::SetStack(wanted.stack(), model.mutable_volume()->mutable_labels());
  if (name == model::CleanPath(name) && model::MayHoldData(name)) {
    model.mutable_volume()->set_kind(NodeVolume::FOLDER);
  } else {
    SWARM_RETURN_IF_ERROR(CheckName(name));
  }
  return model;
}

// Chooses a new node for copies that were together on a lost node. A paused node qualifies, because
// a recovered cluster begins with a paused node.
Result<NodePtr> NewHomeOf(const Reader& store, const Copies& lost, const Copies& planned) {
  const ServiceUsers users(store);
  const auto suits = [&](const pb::Node& node, const Copy& copy) {
    const auto there = GetCopy(store, NameOf(copy), node.id());
    const auto is_there = [&](const Copy& other) {
      return NameOf(other) == NameOf(copy) && other.node_id() == node.id();
    };
    if ((there && IsCurrent(*there)) || std::ranges::any_of(planned, is_there)) return false;
    return std::ranges::all_of(users.Of(copy), [&](const auto& user) {
      const ServicePtr moved =
          ServiceWith(WithNode(user.second->spec(), copy.node_id(), node.id()), user.second->id());
      return Allows(moved->spec().task(), node) &&
             constraint::Eligibility(*moved, store).CanRun(node);
    });
  };
  SWARM_ASSIGN_OR_RETURN(auto nodes, store.Find<pb::Node>(By::All()));
  std::erase_if(nodes, [&](const NodePtr& node) {
    return !CanBeAsked(node.get()) || StateOfNode(store, node->id()) > Copy::PAUSED ||
           !std::ranges::all_of(lost, [&](const Copy& copy) { return suits(*node, copy); });
  });
  if (nodes.empty()) {
    return Status(Code::kFailedPrecondition,
                  "no node can hold the replacement of " + Describe(lost.front()) +
                      "\nhint: add or label a node so that it meets the constraints of the "
                      "volume's services, and has no such volume yet. `swarmctl volume rm " +
                      NameOf(lost.front()) +
                      " --node NODE` deletes a node's own volume of that name");
  }
  const std::string beside = NodeOfOtherVolumes(store, lost.front());
  return *std::ranges::min_element(nodes, {}, [&](const NodePtr& node) {
    return std::tuple(node->id() != beside, HostnameOf(*node) != lost.front().hostname(),
                      StateOfNode(store, node->id()), FindCopies(store, OnNode(node->id())).size());
  });
}

// Returns a staging copy with a name such as "shop_db.replaced-1", which puts it in the same stack.
// The backup is unpacked into this copy, which then exchanges its files with the target.
Copy StagingFor(const Reader& store, const Copy& target, const Plan& plan, WallTime now) {
  const Copies& planned = plan.staged;
  std::string stem = NameOf(target);
  // Folders, slot volumes and volumes with options need more rights than a plain volume, so their
  // staging copy must not belong to a deployer's stack.
  const bool is_for_admins =
      target.volume().kind() != NodeVolume::NAMED || !target.volume().options().empty();
  if (is_for_admins) {
    stem = (IsFolder(target) ? "folder" : "volume-") + stem;
    std::ranges::replace_if(stem, [](unsigned char c) { return std::isalnum(c) == 0; }, '-');
  }
  Copy staged = NewCopy("", *NodeOf(store, target), Copy::SET_ASIDE);
  for (int number = 1; NameOf(staged).empty(); ++number) {
    const std::string name = stem.substr(0, 180) +
                             (plan.part.empty() ? ".replaced-" : kReplacedPart) +
                             std::to_string(number);
    if (FindCopies(store, Named(name), 1).empty() && std::ranges::count(planned, name, NameOf) == 0)
      staged.mutable_volume()->set_name(name);
  }
  staged.mutable_volume()->set_executor(target.volume().executor());
  if (!is_for_admins) staged.set_stack(access::OwningStack(store, NameOf(target), target.stack()));
  SetTimestamp(now + kRetainedCopyTtl, staged.mutable_expires_at());
  return staged;
}

Status FollowRestoredFolder(Transaction& tx, const Copy& folder, const std::string& former) {
  for (const auto& [name, service] : ServiceUsers(tx).Of(folder)) {
    if (std::ranges::count(service->spec().task().placement().constraints(),
                           "node.id==" + former) == 0)
      continue;
    auto changed = std::make_shared<pb::Service>(*service);
    services::BeginVersion(WithNode(service->spec(), former, folder.node_id()), changed.get());
    SWARM_RETURN_IF_ERROR(tx.Update(std::move(changed)));
  }
  return Status::Ok();
}

// Records that the slots of `former` have left it. Its node may return with data that is newer than
// the backup, which is then reported as left behind.
Status RecordDeparture(Transaction& tx, const Copy& former) {
  auto retained = GetCopy(tx, NameOf(former), former.node_id());
  if (!retained) return Status::Ok();
  for (const Copy::Claim& claim : former.claims()) {
    if (claim.slots().empty()) continue;
    Copy::Claim& departed = *retained->add_claims() = claim;
    departed.mutable_departed_slots()->MergeFrom(claim.slots());
    departed.clear_slots();
  }
  return PutCopy(tx, *retained);
}

}  // namespace

Result<Plan> BeginRestore(Transaction& tx, const api::ImportLocalVolumeRequest& request,
                          WallTime now) {
  if (request.restored().empty() || request.restored_size() > kMaxRestoredTogether) {
    return Status(Code::kInvalidArgument,
                  "one command can restore 1 to 50 volumes"
                  "\nhint: restore them by their names");
  }
  Copies models;
  std::map<std::string, Copies> by_node;
  for (const Copy& wanted : request.restored()) {
    SWARM_ASSIGN_OR_RETURN(models.emplace_back(), ModelOf(tx, wanted));
    by_node[wanted.node_id()].push_back(models.back());
  }
  const ServiceUsers users(tx);
  std::map<std::string, NodePtr> homes;
  Plan plan{.part = request.part()};
  for (const Copy& model : models) {
    const bool moves = StateOfNode(tx, model.node_id()) >= Copy::DOWN;
    if (!plan.part.empty() &&
        (moves || model.state() != Copy::PRESENT || model.partly_restored())) {
      return Status(Code::kFailedPrecondition,
                    "the other files of " + Describe(model) +
                        " are not there\nhint: leave out --path to restore all of them");
    }
    NodePtr& home = homes[model.node_id()];
    if (!moves) home = NodeOf(tx, model);
    if (!home) {
      SWARM_ASSIGN_OR_RETURN(home, NewHomeOf(tx, by_node[model.node_id()], plan.targets));
    }
    SWARM_ASSIGN_OR_RETURN(Copy target, TargetLike(tx, model, *home, users.Of(model)));
    target.mutable_volume()->set_preexisting(model.volume().preexisting());
    *target.mutable_volume()->mutable_options() = model.volume().options();
    if (!moves && WasReported(model))
      target.mutable_volume()->set_executor(model.volume().executor());
    Copy staged = StagingFor(tx, target, plan, now);
    // After the exchange, `staged` holds the files that the new node had in the target's place, for
    // example on a disk that has survived. No backup may have them, so they must not expire.
    if (moves) staged.clear_expires_at();
    *staged.mutable_volume()->mutable_size() =
        request.restored(static_cast<int>(plan.staged.size())).volume().size();
    plan.staged.push_back(std::move(staged));
    plan.targets.push_back(std::move(target));
  }
  return Lock(tx, std::move(plan), "restored");
}

Status SetPartlyRestored(Transaction& tx, const Copies& copies, bool partly) {
  for (const Copy& copy : copies) {
    auto stored = GetCopy(tx, NameOf(copy), copy.node_id());
    if (!stored) continue;
    stored->set_partly_restored(partly);
    SWARM_RETURN_IF_ERROR(PutCopy(tx, *stored));
  }
  return Status::Ok();
}

Status SwitchRestored(Transaction& tx, const api::ImportLocalVolumeRequest& request,
                      const Plan& plan, WallTime now) {
  for (std::size_t i = 0; i < plan.targets.size(); ++i) {
    const Copy& wanted = request.restored(static_cast<int>(i));
    const Copy& target = plan.targets[i];
    const bool moves = wanted.node_id() != target.node_id();
    const auto former = GetCopy(tx, NameOf(wanted), wanted.node_id());
    SWARM_RETURN_IF_ERROR(
        Switch(tx, {.sources = moves ? Copies{wanted} : Copies(), .targets = {target}}, now));
    if (moves && former) SWARM_RETURN_IF_ERROR(RecordDeparture(tx, *former));
    if (moves && IsFolder(target))
      SWARM_RETURN_IF_ERROR(FollowRestoredFolder(tx, target, wanted.node_id()));
  }
  return Status::Ok();
}

}  // namespace swarm::local_volumes
