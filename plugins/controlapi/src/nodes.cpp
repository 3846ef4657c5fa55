// Reading and changing nodes.
#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "answer.h"
#include "base/cluster_name.h"
#include "filters.h"
#include "network_report/encryption.h"
#include "node_methods.h"
#include "peers/peers.h"
#include "registrar.h"
#include "swarm/external_log.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::controlapi {
namespace {

std::string NameForMessages(const pb::Node& node) {
  return node.description().hostname().empty() ? node.id() : node.description().hostname();
}

using Members = std::vector<Member>;
using NodePtr = std::shared_ptr<const pb::Node>;

Members MembersOf(const Backend& backend) {
  return backend.consensus() ? backend.consensus()->Members() : Members();
}

void SetManagerStatus(const Member& member, pb::ManagerStatus* out) {
  out->set_raft_id(member.raft_id.value());
  out->set_addr(member.address);
  out->set_leader(member.leader);
  out->set_reachability(member.self || member.reachable ? pb::RaftMemberStatus::REACHABLE
                                                        : pb::RaftMemberStatus::UNREACHABLE);
}

// The node, with what consensus knows of it when it is a member.
NodePtr WithManagerStatus(NodePtr node, const Members& members) {
  for (const Member& member : members) {
    if (member.node_id != node->id()) continue;
    auto copy = std::make_shared<pb::Node>(*node);
    SetManagerStatus(member, copy->mutable_manager_status());
    return copy;
  }
  return node;
}

Result<Payload> GetNode(const Backend& backend, const pb::GetNodeRequest& request) {
  if (request.node_id().empty()) return InvalidRequest();
  auto node = backend.store().Read()->Get<pb::Node>(request.node_id());
  if (!node) return NotFound("node", request.node_id());
  return AnswerWith<pb::GetNodeResponse, pb::Node>(
      WithManagerStatus(std::move(node), MembersOf(backend)),
      &pb::GetNodeResponse::unsafe_arena_set_allocated_node,
      &pb::GetNodeResponse::unsafe_arena_release_node);
}

bool Fits(const pb::ListNodesRequest::Filters& f, const pb::Node& node) {
  const bool by_name = !f.names().empty() || !f.name_prefixes().empty();
  if (by_name && !node.has_description()) return false;
  const auto& description = node.description();
  if (!f.labels().empty() && !description.has_engine()) return false;
  return FitsAny(f.names(), description.hostname()) &&
         FitsPrefix(f.name_prefixes(), description.hostname()) &&
         FitsPrefix(f.id_prefixes(), node.id()) &&
         FitsLabels(f.labels(), description.engine().labels()) &&
         FitsLabels(f.node_labels(), node.spec().annotations().labels()) &&
         FitsEnum(f.roles(), node.role()) && FitsEnum(f.memberships(), node.spec().membership());
}

Result<Payload> ListNodes(const Backend& backend, const pb::ListNodesRequest& request) {
  const auto& f = request.filters();
  const By by = Query()
                    .Or(f.names(), By::Name)
                    .Or(f.name_prefixes(), By::NamePrefix)
                    .Or(f.id_prefixes(), By::IdPrefix)
                    .OrEnum<pb::NodeRole>(f.roles(), By::Role)
                    .OrEnum<pb::NodeSpec::Membership>(f.memberships(), By::Membership)
                    .Done();
  SWARM_ASSIGN_OR_RETURN(auto found,
                         Select<pb::Node>(*backend.store().Read(), by,
                                          [&f](const pb::Node& node) { return Fits(f, node); }));
  const Members members = MembersOf(backend);
  for (auto& node : found) node = WithManagerStatus(std::move(node), members);
  return AnswerWithAll<pb::ListNodesResponse, pb::Node>(std::move(found),
                                                        &pb::ListNodesResponse::mutable_nodes);
}

Status LossOfQuorum() {
  return Precondition("can't remove member from the raft: this would result in a loss of quorum");
}

// Whether the others could go on without `id`.
Status CheckQuorumWithout(const std::string& id, const Members& members) {
  bool is_member = false;
  std::size_t reachable = 0;
  for (const Member& member : members) {
    if (member.node_id == id) {
      is_member = true;
    } else if (member.self || member.reachable) {
      ++reachable;
    }
  }
  // The node has not finished its promotion, or a forced new cluster has left it out.
  if (!is_member) return Status::Ok();
  return reachable < (members.size() - 1) / 2 + 1 ? LossOfQuorum() : Status::Ok();
}

bool HasExternalLog(const Backend& backend) {
  return dynamic_cast<const ExternalLog*>(backend.consensus()) != nullptr;
}

Status CheckDemotion(const pb::Node& node, const Backend& backend, const Members& members,
                     const Reader& reader) {
  std::size_t managers = 0;
  bool among = false;
  SWARM_RETURN_IF_ERROR(
      reader.ForEach<pb::Node>(By::Role(pb::MANAGER), [&](const pb::Node& stored) {
        ++managers;
        among = among || stored.id() == node.id();
      }));
  if (managers == 1 && among) {
    return Precondition("attempting to demote the last manager of the swarm");
  }
  if (!HasExternalLog(backend)) return CheckQuorumWithout(node.id(), members);
  // One manager is enough to go on.
  const bool successor = std::ranges::any_of(members, [&node](const Member& member) {
    return member.node_id != node.id() && member.reachable;
  });
  if (successor) return Status::Ok();
  return Precondition("no other manager is reachable that could take over from node " +
                      NameForMessages(node));
}

// A node that could never join the managers would be a manager of nothing.
Status CheckPromotion(const pb::Node& node, const Backend& backend, const Reader& reader) {
  SWARM_ASSIGN_OR_RETURN(const auto clusters,
                         reader.Find<pb::Cluster>(By::Name(base::kClusterName)));
  if (!clusters.empty() && network_report::EncryptionSetting(clusters.front()->spec()) == true)
    SWARM_RETURN_IF_ERROR(network_report::CheckCanEncrypt(node.description()));
  if (peers::IsDockerEngine(node.description()) && HasExternalLog(backend)) {
    return Precondition("node " + NameForMessages(node) +
                        " is a Docker Engine, which can be a manager only with raft; this cluster "
                        "keeps its log in a service outside the managers\nhint: leave it a worker, "
                        "or promote a node that runs swarmd");
  }
  if (!backend.consensus() || backend.consensus()->CanGrow()) return Status::Ok();
  return Precondition(
      "this cluster's consensus plugin supports only one manager\nhint: restart the manager with "
      "plugins.consensus: {use: raft} and plugins.proxy: {use: proxy-raft}, which keeps all data; "
      "then promote the node");
}

Status CheckRole(const pb::Node& stored, const pb::NodeSpec& spec, const Backend& backend,
                 const Members& members, const Reader& reader) {
  if (stored.spec().desired_role() == spec.desired_role()) return Status::Ok();
  return spec.desired_role() == pb::MANAGER ? CheckPromotion(stored, backend, reader)
                                            : CheckDemotion(stored, backend, members, reader);
}

Result<NodePtr> ChangeNode(const pb::UpdateNodeRequest& request, const Backend& backend,
                           const Members& members, Transaction& tx) {
  const auto stored = tx.Get<pb::Node>(request.node_id());
  if (!stored) return NotFound("node", request.node_id());
  SWARM_RETURN_IF_ERROR(CheckRole(*stored, request.spec(), backend, members, tx));
  auto node = std::make_shared<pb::Node>(*stored);
  *node->mutable_spec() = request.spec();
  *node->mutable_meta()->mutable_version() = request.node_version();
  return Update(tx, std::move(node));
}

void UpdateNode(Call call, std::shared_ptr<const pb::UpdateNodeRequest> request) {
  if (request->node_id().empty() || !request->has_node_version() || !request->has_spec()) {
    return call.reply(InvalidRequest());
  }
  const auto backend = call.backend;
  Members members = MembersOf(*backend);
  TransactObject<pb::Node>(
      std::move(call),
      [request, backend, members = std::move(members)](Transaction& tx) {
        return ChangeNode(*request, *backend, members, tx);
      },
      [](NodePtr node) {
        return AnswerWith<pb::UpdateNodeResponse, pb::Node>(
            std::move(node), &pb::UpdateNodeResponse::unsafe_arena_set_allocated_node,
            &pb::UpdateNodeResponse::unsafe_arena_release_node);
      });
}

}  // namespace

void RegisterNodes(Registrar& registrar) {
  registrar.Read(pb::Control::kGetNode, GetNode);
  registrar.Read(pb::Control::kListNodes, ListNodes);
  registrar.Write(pb::Control::kUpdateNode, UpdateNode);
  registrar.Write(pb::Control::kRemoveNode, RemoveNode);
}

}  // namespace swarm::controlapi
