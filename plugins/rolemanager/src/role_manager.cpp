#include "role_manager.h"

#include <algorithm>
#include <functional>
#include <utility>

namespace swarm::rolemanager {
namespace {

// SwarmKit's.
constexpr std::chrono::seconds kRetry{5};

}  // namespace

RoleManager::RoleManager(ComponentContext& context, Consensus& consensus)
    : context_(context),
      consensus_(consensus),
      reconciler_(context, {.name = "roles", .backoff = {kRetry, kRetry}},
                  std::bind_front(&RoleManager::Reconcile, this)) {}

void RoleManager::Begin(const ViewPtr& view) {
  // Who was removed or changed while nobody led is found here.
  for (const Member& member : consensus_.Members()) {
    // Whose it is may not be known yet.
    if (!member.node_id.empty()) reconciler_.Enqueue(member.node_id);
  }
  const auto nodes = view->Find<pb::Node>(By::All());
  if (nodes.ok()) {
    for (const auto& node : *nodes) reconciler_.Enqueue(node->id());
  }
}

void RoleManager::OnCommit(const Commit& commit) {
  for (const Event& event : commit.events) {
    if (event.table != Table::kNode) continue;
    const auto& node = *event.As<pb::Node>();
    reconciler_.Enqueue(node.id());
  }
}

std::optional<Member> RoleManager::MemberOf(const std::string& node_id) const {
  for (Member& member : consensus_.Members()) {
    if (member.node_id == node_id) return std::move(member);
  }
  return std::nullopt;
}

void RoleManager::Reconcile(const std::string& node_id, Done done) {
  const auto node = context_.Read()->Get<pb::Node>(node_id);
  const bool wanted = node && node->spec().desired_role() == pb::MANAGER;
  if (wanted && node->role() != pb::MANAGER) return SetRole(node_id, pb::MANAGER, std::move(done));
  if (!wanted) {
    const auto member = MemberOf(node_id);
    // Who leads is not put out for want of an object.
    const bool leaves = member && (node || !member->self);
    if (leaves) return TakeOut(node_id, *member, std::move(done));
    if (node && node->role() != pb::WORKER) return SetRole(node_id, pb::WORKER, std::move(done));
  }
  done({});
}

void RoleManager::TakeOut(const std::string& node_id, const Member& member, Done done) {
  if (!consensus_.CanRemoveMember(member.raft_id)) {
    return done(Status(Code::kFailedPrecondition,
                       "cannot remove a manager, because the cluster would lose its quorum"));
  }
  if (member.self) {
    // Who leads next takes this one out.
    const Status moving = consensus_.TransferLeadership();
    if (!moving.ok()) return done(moving.WithContext("cannot transfer leadership"));
    context_.logger().Info("this manager is being demoted; transferring leadership");
    return done(kit::Reconciled::AgainAfter(kRetry));
  }
  context_.logger().Info("removing a manager from the consensus group", {{"node.id", node_id}});
  consensus_.RemoveMember(
      member.raft_id,
      context_.Bind([this, node_id, done = std::move(done)](const Status& outcome) mutable {
        outcome.ok() ? Reconcile(node_id, std::move(done)) : done(outcome);
      }));
}

void RoleManager::SetRole(const std::string& node_id, pb::NodeRole role, Done done) {
  context_.logger().Info(
      "a node changes its role",
      {{"node.id", node_id}, {"role", role == pb::MANAGER ? "manager" : "worker"}});
  context_.Update(
      [node_id, role](Transaction& tx) -> Status {
        const auto node = tx.Get<pb::Node>(node_id);
        // Somebody has changed his mind meanwhile.
        if (!node || node->spec().desired_role() != role || node->role() == role) return {};
        auto changed = std::make_shared<pb::Node>(*node);
        changed->set_role(role);
        return tx.Update(std::move(changed));
      },
      std::move(done));
}

}  // namespace swarm::rolemanager
