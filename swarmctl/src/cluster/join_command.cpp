#include "cluster/join_command.h"

#include <utility>

#include "output/words.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

struct Roles {
  bool worker = true;
  bool manager = true;
};

Result<Roles> WantedRoles(Invocation& run) {
  if (run.arguments.empty()) return Roles();
  const std::string& role = run.arguments[0];
  const bool known = role == "worker" || role == "manager";
  if (run.arguments.size() == 1 && known) return Roles{role == "worker", role == "manager"};
  return run.Misused("the role must be worker or manager; leave it out to print both");
}

Result<pb::Cluster> Rotate(Client& client, const pb::Cluster& cluster, Roles roles) {
  pb::UpdateClusterRequest request;
  request.set_cluster_id(cluster.id());
  *request.mutable_cluster_version() = cluster.meta().version();
  *request.mutable_spec() = cluster.spec();
  request.mutable_rotation()->set_worker_join_token(roles.worker);
  request.mutable_rotation()->set_manager_join_token(roles.manager);
  SWARM_RETURN_IF_ERROR(client.Call(pb::Control::kUpdateCluster, request).status());
  return TheCluster(client);
}

std::string JoinLine(const std::string& address, const std::string& token) {
  return "    swarmctl join " + address + " " + token + "\n";
}

void WarnOfLoopback(Invocation& run, const std::string& address) {
  if (!address.starts_with("127.") && !address.starts_with("[::1]")) return;
  run.err += "Warning: " + address +
             " is reachable only from this machine; for other machines to join, set another "
             "address in listen.remote and listen.advertise, or with --listen-remote-api and "
             "--advertise-remote-api\n";
}

void Print(Invocation& run, const std::string& role, const std::string& token,
           const std::string& address) {
  if (run.flags.Bool("quiet")) {
    run.out += token + "\n";
    return;
  }
  if (!run.out.empty()) run.out += "\n";
  run.out += "To add a " + role + ", run one of these on its machine:\n\n" +
             JoinLine(address, token) + "    swarmd --join-addr " + address + " --join-token " +
             token + "\n    docker swarm join --token " + token + " " + address + "\n";
}

Status Show(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const Roles roles, WantedRoles(run));
  SWARM_ASSIGN_OR_RETURN(pb::Cluster cluster, TheCluster(run.client));
  if (run.flags.Bool("rotate")) {
    SWARM_ASSIGN_OR_RETURN(cluster, Rotate(run.client, cluster, roles));
  }
  const pb::JoinTokens& tokens = cluster.root_ca().join_tokens();
  if (tokens.worker().empty()) {
    return {Code::kPermissionDenied,
            "only the admin role may read the join tokens; ask an administrator for the command"};
  }
  SWARM_ASSIGN_OR_RETURN(const std::string address, AddressToJoin(run.client));
  if (roles.worker) Print(run, "worker", tokens.worker(), address);
  if (roles.manager) Print(run, "manager", tokens.manager(), address);
  WarnOfLoopback(run, address);
  return Status::Ok();
}

}  // namespace

Result<pb::Cluster> TheCluster(Client& client) {
  SWARM_ASSIGN_OR_RETURN(auto all,
                         client.Call(pb::Control::kListClusters, pb::ListClustersRequest()));
  if (all.clusters_size() == 1) return std::move(*all.mutable_clusters(0));
  return Status(Code::kFailedPrecondition, "the manager has no cluster yet");
}

Result<std::string> AddressToJoin(Client& client) {
  SWARM_ASSIGN_OR_RETURN(const auto nodes,
                         client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
  std::string out;
  for (const pb::Node& node : nodes.nodes()) {
    const pb::ManagerStatus& manager = node.manager_status();
    if (manager.leader()) return manager.addr();
    if (manager.reachability() == pb::RaftMemberStatus::REACHABLE) out = manager.addr();
  }
  if (!out.empty()) return out;
  return Status(Code::kFailedPrecondition, "no manager reports an address that new nodes can join");
}

Status PrintWorkerJoinLine(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const pb::Cluster cluster, TheCluster(run.client));
  SWARM_ASSIGN_OR_RETURN(const std::string address, AddressToJoin(run.client));
  run.out += JoinLine(address, cluster.root_ca().join_tokens().worker());
  WarnOfLoopback(run, address);
  return Status::Ok();
}

Command JoinCommand() {
  return {
      "join-command",
      {"join-token"},
      "[worker|manager]",
      "Print the commands that join a machine to the cluster",
      {{"quiet", 'q', FlagKind::kBool, "", "Only display tokens"},
       {"rotate", 0, FlagKind::kBool, "", "Create new tokens first; the old tokens stop working"}},
      {},
      Show,
      Completes::kRoles,
      "Anyone who knows a token can join the cluster, so treat tokens as passwords. Nodes that\n"
      "have already joined do not need a token."};
}

}  // namespace swarm::ctl
