// Removing a node: it is shut out, its tasks are orphaned, its object goes.
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/cluster_name.h"
#include "blacklist.h"
#include "node_methods.h"
#include "pki/certificate.h"

namespace swarm::controlapi {
namespace {

constexpr const char* kOrphaned = "Task belonged to a node that has been deleted";
constexpr auto kKeepExpired = std::chrono::hours(7 * 24);

std::optional<Member> MemberOf(const Backend& backend, const std::string& node_id) {
  if (!backend.consensus()) return std::nullopt;
  for (Member& member : backend.consensus()->Members()) {
    if (member.node_id == node_id) return std::move(member);
  }
  return std::nullopt;
}

// A removed node cannot vote, not even for its own removal from the group. The members are read in
// the transaction, because the node may be joining the group right now.
Status CheckManager(const Backend& backend, const pb::Node& node) {
  const bool is_demoted = node.spec().desired_role() != pb::MANAGER;
  if (!is_demoted && !backend.consensus()) {
    return Precondition("node " + node.id() +
                        " is a manager but cannot access node information from the raft "
                        "memberlist");
  }
  if (!MemberOf(backend, node.id())) return Status::Ok();
  if (is_demoted) {
    return Precondition("node " + node.id() +
                        " has been demoted, but has not left the managers yet\nhint: try again "
                        "when `swarmctl node ls` no longer shows a manager status for it");
  }
  return Precondition("node " + node.id() +
                      " is a cluster manager and is a member of the raft cluster. It must be "
                      "demoted to worker before removal");
}

Status Blacklist(const Backend& backend, const pb::Node& node, Transaction& tx) {
  SWARM_ASSIGN_OR_RETURN(const auto clusters, tx.Find<pb::Cluster>(By::Name(base::kClusterName)));
  if (clusters.size() != 1) return {Code::kInternal, "could not fetch cluster object"};
  auto cluster = std::make_shared<pb::Cluster>(*clusters.front());
  pb::BlacklistedCertificate& entry = (*cluster->mutable_blacklisted_certificates())[node.id()];
  entry.Clear();
  if (const auto chain = pki::ParseCertificates(node.certificate().certificate()); chain.ok()) {
    const auto expiry = chain->front().not_after().time_since_epoch();
    entry.mutable_expiry()->set_seconds(std::chrono::floor<std::chrono::seconds>(expiry).count());
  }
  PurgeBlacklist(cluster.get(), backend.Now());
  return tx.Update(std::move(cluster));
}

Status Orphan(const Task& task, const pb::TaskStatus& status, Transaction& tx) {
  auto orphan = std::make_shared<Task>(task);
  orphan->status = StatusFromProto(status);
  if (orphan->extras && orphan->extras->has_port_status) {
    auto extras = std::make_shared<TaskExtras>(*orphan->extras);
    extras->has_port_status = false;
    extras->port_status.Clear();
    orphan->extras = std::move(extras);
  }
  return tx.UpdateTask(std::move(orphan));
}

// A node may have more tasks than one entry of the log can hold. It is shut out before the first of
// them is given up: if its removal is cut short, it is repeated.
class Removal {
 public:
  Removal(std::shared_ptr<Backend> backend, std::shared_ptr<const pb::RemoveNodeRequest> request)
      : backend_(std::move(backend)), request_(std::move(request)) {
    backend_->SetNow(orphaned_.mutable_timestamp());
    orphaned_.set_state(pb::ORPHANED);
    orphaned_.set_message(kOrphaned);
  }

  Result<bool> Step(Transaction& tx) {
    if (stage_ == Stage::kOver) return false;
    SWARM_RETURN_IF_ERROR(stage_ == Stage::kBegin ? ShutOut(tx) : NextTask(tx));
    return true;
  }

 private:
  enum class Stage { kBegin, kTasks, kOver };

  Status ShutOut(Transaction& tx) {
    const auto node = tx.Get<pb::Node>(request_->node_id());
    if (!node) return NotFound("node", request_->node_id());
    SWARM_RETURN_IF_ERROR(CheckManager(*backend_, *node));
    if (!request_->force() && node->status().state() == pb::NodeStatus::READY) {
      return Precondition("node " + node->id() + " is not down and can't be removed",
                          Cause::kNodeNotDown);
    }
    SWARM_RETURN_IF_ERROR(Blacklist(*backend_, *node, tx));
    SWARM_ASSIGN_OR_RETURN(tasks_, tx.FindTasks(By::Node(node->id())));
    stage_ = Stage::kTasks;
    return Status::Ok();
  }

  Status NextTask(Transaction& tx) {
    if (next_ < tasks_.size()) {
      const TaskPtr task = tx.GetTask(tasks_[next_]->id);
      if (task && task->status.state < pb::COMPLETE) {
        SWARM_RETURN_IF_ERROR(Orphan(*task, orphaned_, tx));
      }
      ++next_;
      return Status::Ok();
    }
    // The scheduler may have given it some more meanwhile.
    SWARM_ASSIGN_OR_RETURN(const auto late, tx.FindTasks(By::Node(request_->node_id())));
    for (const TaskPtr& task : late) {
      if (task->status.state < pb::COMPLETE) {
        SWARM_RETURN_IF_ERROR(Orphan(*task, orphaned_, tx));
      }
    }
    SWARM_RETURN_IF_ERROR(tx.Remove<pb::Node>(request_->node_id()));
    stage_ = Stage::kOver;
    return Status::Ok();
  }

  const std::shared_ptr<Backend> backend_;
  const std::shared_ptr<const pb::RemoveNodeRequest> request_;
  pb::TaskStatus orphaned_;
  Stage stage_ = Stage::kBegin;
  std::vector<TaskPtr> tasks_;
  std::size_t next_ = 0;
};

}  // namespace

void PurgeBlacklist(pb::Cluster* cluster, WallTime now) {
  auto* entries = cluster->mutable_blacklisted_certificates();
  for (auto it = entries->begin(); it != entries->end();) {
    const auto& expiry = it->second.expiry();
    const WallTime at(std::chrono::seconds(expiry.seconds()) +
                      std::chrono::nanoseconds(expiry.nanos()));
    if (it->second.has_expiry() && at + kKeepExpired < now) {
      it = entries->erase(it);
    } else {
      ++it;
    }
  }
}

void RemoveNode(Call call, std::shared_ptr<const pb::RemoveNodeRequest> request) {
  if (request->node_id().empty()) return call.reply(InvalidRequest());
  const auto backend = call.backend;
  const auto node = backend->store().Read()->Get<pb::Node>(request->node_id());
  const auto member = MemberOf(*backend, request->node_id());
  auto remove = [call = std::move(call), request = std::move(request)](const Status&) mutable {
    const auto removal = std::make_shared<Removal>(call.backend, std::move(request));
    TransactInSteps(
        std::move(call), [removal](Transaction& tx) { return removal->Step(tx); },
        [] { return Payload::Of(pb::RemoveNodeResponse()); });
  };
  // A removal may follow a demotion so quickly that the role manager has not finished. If the node
  // cannot leave the group, CheckManager refuses the removal.
  if (node && node->spec().desired_role() != pb::MANAGER && member && !member->self)
    return backend->consensus()->RemoveMember(member->raft_id, std::move(remove));
  remove(Status::Ok());
}

}  // namespace swarm::controlapi
