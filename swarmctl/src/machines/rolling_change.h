// Changes and restarts the nodes of a cluster over ssh, one at a time. It preserves the managers'
// quorum, checks that tasks survive, and stops at the first failure.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>
#include "machines/remote_machine.h"
#include "machines/saved_machines.h"

namespace swarm::ctl {

struct NodeStep {
  std::string text;  // the node's line of the plan
  // `send` uploads the files, and must not affect the running swarmd. `restart` applies them. Both
  // are null if the node needs no change.
  std::function<Status()> send = nullptr;
  std::function<Status(const std::string& unlock_key)> restart = nullptr;
  // Checks a node that has the change, even if an earlier run made the change. May be null.
  std::function<Status(const pb::Node& node)> check = nullptr;
};

std::vector<FlagSpec> RollingChangeFlags();

// Threading: [blocking].
class RollingChange {
 public:
  // A planner must not change anything. The RemoteMachine lives as long as this RollingChange.
  using Planner = std::function<Result<NodeStep>(const pb::Node&, RemoteMachine&)>;

  // `verb` is "upgrade" or "change", for messages.
  RollingChange(Invocation& run, std::string verb) : run_(run), verb_(std::move(verb)) {}

  // Logs in to each node, and prints the plan. `addresses` are the ssh addresses from the command
  // line.
  Status Plan(const std::vector<std::string>& addresses, const Planner& planner);
  // Returns whether every node already has the change. Call it before Apply.
  bool AllAreCurrent() const { return pending_.empty() && !up_to_date_.empty(); }
  // Takes a backup, and carries the plan out. It does nothing with --dry-run.
  Status Apply();

  // Logs in to one node without a plan. `password` is tried first if sudo needs one.
  Result<RemoteMachine*> MachineOf(const pb::Node& node, const std::string& password);

 private:
  Status ReadCluster();
  Status Retry(const std::function<Status()>& attempt, Duration limit = std::chrono::minutes(1));
  Status ReadNodes();
  Result<pb::Node> NodeWithId(const std::string& id) const;
  Status LogIn(const std::string& address);
  std::vector<std::string> AddressesToTry(const pb::Node& node) const;
  Status LogInToNode(const pb::Node& node);
  std::string LeaveOut(const pb::Node& node);
  Result<std::string> PlanNode(const pb::Node& node, const Planner& planner);
  Status TakeBackup();
  Status ReadRunningTasks(const std::string& node_id, std::set<std::string>* ids);
  Status AwaitNodeReady(const std::string& id);
  Status CheckChangedNodes();
  std::string NextNode() const;
  // Says what an interrupt leaves behind.
  std::string StateWhileChanging(const std::string& id) const;
  Status Change(const std::string& id);

  Invocation& run_;
  const std::string verb_;
  pb::Cluster cluster_;
  std::vector<pb::Node> nodes_;  // in the order of their restarts
  std::vector<std::string> left_out_;
  std::string password_;
  std::string unlock_key_;
  std::map<std::string, Status> logins_;  // the result of each login attempt, by address
  // The next four maps are keyed by node ID.
  MachineAddresses addresses_;
  std::map<std::string, RemoteMachine> machines_;
  std::map<std::string, NodeStep> pending_;     // nodes that still need the change
  std::map<std::string, NodeStep> up_to_date_;  // nodes that have the change
  bool has_waited_for_faults_ = false;
};

}  // namespace swarm::ctl
