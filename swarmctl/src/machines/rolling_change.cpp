#include "machines/rolling_change.h"

#include <absl/strings/str_cat.h>
#include <fmt/format.h>
#include <algorithm>
#include <chrono>
#include <filesystem>
#include "backup/backup_command.h"
#include "base/host_port.h"
#include "cli/errors.h"
#include "cli/interrupt_note.h"
#include "cluster/join_command.h"
#include "machines/upgrade_order.h"
#include "manager/resolve.h"
#include "nodes/node_summary.h"
#include "output/words.h"
#include "pki/text_keys.h"
#include "plugin_list/plugin_list.h"
#include "swarmkit/v1/ca.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {

std::vector<FlagSpec> RollingChangeFlags() {
  return {
      {"dry-run", 0, FlagKind::kBool, "",
       "Log in to each node and show the plan, but change nothing"},
      {.name = "skip",
       .kind = FlagKind::kStrings,
       .default_text = "",
       .help = "Leave out these nodes",
       .completes = Completes::kNodes},
      {.name = "backup",
       .default_text = "",
       .help = "File for the copy of the cluster's state (default: in ~/.config/swarmctl/backups)",
       .completes = Completes::kFiles}};
}

Status RollingChange::ReadCluster() {
  SWARM_ASSIGN_OR_RETURN(cluster_, TheCluster(run_.client));
  if (cluster_.root_ca().join_tokens().worker().empty())
    return {Code::kPermissionDenied, "only the admin role may " + verb_ + " the cluster"};
  SWARM_ASSIGN_OR_RETURN(addresses_, SavedMachines(run_.environment, cluster_.id()));
  return ReadNodes();
}

Result<RemoteMachine*> RollingChange::MachineOf(const pb::Node& node, const std::string& password) {
  password_ = password;
  SWARM_RETURN_IF_ERROR(ReadCluster());
  SWARM_RETURN_IF_ERROR(LogInToNode(node));
  return &machines_.at(node.id());
}

Status RollingChange::Apply() {
  if (run_.flags.Bool("dry-run")) return {};
  SWARM_ASSIGN_OR_RETURN(const auto lock,
                         run_.client.Call(pb::CA::kGetUnlockKey, pb::GetUnlockKeyRequest()));
  if (!lock.unlock_key().empty()) unlock_key_ = pki::FormatUnlockKey(lock.unlock_key());
  for (const pb::Node& node : nodes_) {
    if (node.has_manager_status() && pending_.contains(node.id()))
      SWARM_RETURN_IF_ERROR(machines_.at(node.id()).AllowUser());
  }
  SWARM_RETURN_IF_ERROR(SaveMachines(run_, cluster_.id(), addresses_));
  // First wait for the nodes that already have the change. An earlier run may have stopped because
  // one of them did not come back.
  for (const auto& [id, step] : up_to_date_) SWARM_RETURN_IF_ERROR(AwaitNodeReady(id));
  SWARM_RETURN_IF_ERROR(CheckChangedNodes());
  if (pending_.empty()) {
    run_.out += verb_ == "upgrade" ? "No node needs an upgrade.\n" : "No node needs a change.\n";
    return {};
  }
  const InterruptNote note = InterruptNote::ForRestOfCommand(run_, "no node was changed");
  SWARM_RETURN_IF_ERROR(TakeBackup());
  while (!pending_.empty()) {
    const std::string id = NextNode();
    note.Set(StateWhileChanging(id));
    machines_.at(id).Say(
        fmt::format("Node {} of {}", up_to_date_.size() + 1, up_to_date_.size() + pending_.size()));
    const Status status = Change(id);
    if (!status.ok())
      return {Code::kFailedPrecondition,
              status.message() + "\nThe " + verb_ +
                  " has stopped. When you run it again, it continues from here"};
  }
  run_.out += left_out_.empty()
                  ? "The " + verb_ + " is complete.\n"
                  : "All nodes are " + verb_ + "d, except " + Join(left_out_, ", ") + ".\n";
  return {};
}

// Repeats `attempt` for up to `limit`, because calls fail for a moment after the manager that
// answers them has restarted.
Status RollingChange::Retry(const std::function<Status()>& attempt, Duration limit) {
  const SteadyTime end = run_.environment.steady() + limit;
  for (;;) {
    Status status = attempt();
    if (status.ok() || run_.environment.steady() >= end || run_.client.TimeLeft() == Duration(0) ||
        !run_.environment.pause(std::chrono::milliseconds(200)))
      return status;
  }
}

Status RollingChange::ReadNodes() {
  SWARM_ASSIGN_OR_RETURN(const auto found,
                         run_.client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
  nodes_.assign(found.nodes().begin(), found.nodes().end());
  SortForUpgrade(nodes_);
  return {};
}

Result<pb::Node> RollingChange::NodeWithId(const std::string& id) const {
  const auto node = std::ranges::find(nodes_, id, &pb::Node::id);
  if (node != nodes_.end()) return *node;
  return Status(Code::kFailedPrecondition, "the cluster has no node " + id + " any more");
}

// Logs in at `address`, and records the machine under the node ID in its certificate. So a wrong
// address cannot make one node pass for another. Each address is tried only once.
Status RollingChange::LogIn(const std::string& address) {
  if (const auto tried = logins_.find(address); tried != logins_.end()) return tried->second;
  auto machine = RemoteMachine::Open(run_, address, &password_);
  if (!machine.ok()) return logins_[address] = machine.status();
  if (machine->facts().cluster_id != cluster_.id())
    return logins_[address] = machine->Error("it is not a node of this cluster");
  const std::string id = machine->facts().node_id;
  if (machines_.emplace(id, *std::move(machine)).second) addresses_[id] = address;
  return logins_[address];
}

std::vector<std::string> RollingChange::AddressesToTry(const pb::Node& node) const {
  if (const auto saved = addresses_.find(node.id()); saved != addresses_.end())
    return {saved->second};
  std::vector<std::string> all = Split(run_.flags.String("socket"), ',');
  std::erase_if(all, [](const std::string& address) { return !address.starts_with(kSshScheme); });
  // Also try the node's address in the cluster, with the ssh user and port of the first manager.
  const auto model = ParseSshAddress(all.empty() ? "" : all[0], false);
  const SshAddress like = model.ok() ? *model : SshAddress();
  std::string host = node.has_manager_status()
                         ? base::HostPort::Split(node.manager_status().addr()).host
                         : node.status().addr();
  if (host.contains(':')) host = "[" + host + "]";
  all.push_back(absl::StrCat("ssh://", like.destination.substr(0, like.destination.rfind('@') + 1),
                             host, like.port.empty() ? "" : ":", like.port));
  return all;
}

Status RollingChange::LogInToNode(const pb::Node& node) {
  Status last;
  for (const std::string& address : AddressesToTry(node)) {
    if (machines_.contains(node.id())) break;
    last = LogIn(address);
    if (last.ok()) last = Bad(address + " is another node");
  }
  if (machines_.contains(node.id())) return {};
  return last;
}

std::string RollingChange::LeaveOut(const pb::Node& node) {
  left_out_.push_back(plugin_list::NameOf(node));
  return "left out";
}

// Returns the node's line of the plan.
Result<std::string> RollingChange::PlanNode(const pb::Node& node, const Planner& planner) {
  if (SwarmdVersionOf(node).empty() && !node.description().engine().engine_version().empty() &&
      !addresses_.contains(node.id()))
    return LeaveOut(node) + ": it reports no swarmd, as a Docker Engine does";
  if (const Status reached = LogInToNode(node); !reached.ok())
    return Bad(reached.message() +
               "\nhint: if the node has another address, add it as an argument: ssh://USER@HOST");
  RemoteMachine& machine = machines_.at(node.id());
  SWARM_ASSIGN_OR_RETURN(const NodeStep step, planner(node, machine));
  if (!step.restart) {
    up_to_date_[node.id()] = step;
    return step.text;
  }
  if (machine.facts().has_options)
    return Bad(
        "the effect of its SWARMD_OPTIONS on a restart is unknown\nhint: remove them from "
        "/etc/default/swarmd, and write lasting ones into /etc/swarmd/swarmd.yaml");
  if (machine.facts().stop_ends_tasks)
    return Bad(
        "a restart would stop its tasks, because its configuration says `on_stop: leave`\n"
        "hint: drain it, and " +
        verb_ + " it by hand");
  pending_[node.id()] = step;
  return step.text;
}

Status RollingChange::Plan(const std::vector<std::string>& addresses, const Planner& planner) {
  SWARM_RETURN_IF_ERROR(ReadCluster());
  std::set<std::string> skipped;
  for (const std::string& name : run_.flags.Strings("skip")) {
    SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(run_.client, name));
    skipped.insert(node.id());
  }
  for (const std::string& address : addresses) SWARM_RETURN_IF_ERROR(LogIn(address));
  std::vector<pb::Node> expected = nodes_;
  for (pb::Node& node : expected) {
    const auto line = skipped.contains(node.id()) ? LeaveOut(node) : PlanNode(node, planner);
    if (!line.ok()) {
      return Bad(absl::StrCat("cannot ", verb_, " ", plugin_list::NameOf(node),
                              ", so no node was changed: ", line.status().message(),
                              "\nhint: --skip ", plugin_list::NameOf(node), " leaves it out"));
    }
    const char* role = node.has_manager_status() ? " (manager): " : " (worker): ";
    run_.out += Escaped(plugin_list::NameOf(node) +
                        (node.manager_status().leader() ? " (leader): " : role) + *line) +
                "\n";
    run_.Flush();
    if (pending_.contains(node.id())) SWARM_RETURN_IF_ERROR(CheckMajorityWithout(node, expected));
    // For the next quorum checks, count this manager as reachable: it will be back before the next
    // manager restarts.
    if (node.has_manager_status() && machines_.contains(node.id()) && !skipped.contains(node.id()))
      node.mutable_manager_status()->set_reachability(pb::RaftMemberStatus::REACHABLE);
  }
  const auto is_due_manager = [this](const pb::Node& node) {
    return node.has_manager_status() && pending_.contains(node.id());
  };
  if (std::ranges::any_of(nodes_, is_due_manager) &&
      std::ranges::count_if(nodes_, &pb::Node::has_manager_status) < 3)
    run_.out +=
        "With fewer than three managers, the cluster accepts no commands while a manager restarts. "
        "Tasks keep running.\n";
  return {};
}

// By default the backup is not written to the current folder, because the cluster's secrets could
// end up in a Git repository there.
Status RollingChange::TakeBackup() {
  std::filesystem::path file = run_.flags.String("backup");
  if (file.empty()) {
    if (run_.environment.contexts_file.empty())
      return Bad("cannot find a folder for the backup\nhint: name a file with --backup");
    file = std::filesystem::path(run_.environment.contexts_file).replace_filename("backups");
    std::error_code reported_by_backup;
    create_directories(file, reported_by_backup);
    file /= absl::StrCat(
        cluster_.id().substr(0, 12), "-",
        std::chrono::floor<std::chrono::seconds>(run_.now.time_since_epoch()).count(), ".backup");
  }
  const Command backup = BackupCommand();
  Invocation inner(run_.client, run_.environment, Flags(backup.flags), {file.string()});
  const Status status = backup.run(inner);
  run_.out += inner.out.Take();
  return status.ok() ? status : status.WithContext("the backup has failed, so no node was changed");
}

// Leaves out the tasks of jobs, which exit by themselves.
Status RollingChange::ReadRunningTasks(const std::string& node_id, std::set<std::string>* ids) {
  pb::ListTasksRequest::Filters filters;
  filters.add_node_ids(node_id);
  filters.add_desired_states(pb::RUNNING);
  SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(run_.client, filters));
  for (const pb::Task& task : tasks) {
    if (task.status().state() == pb::RUNNING) ids->insert(task.id());
  }
  return {};
}

// Waits until the node reports that it is ready, and then until the leader agrees. The node is
// asked first, because the leader may not have noticed the restart yet.
Status RollingChange::AwaitNodeReady(const std::string& id) {
  RemoteMachine& machine = machines_.at(id);
  SWARM_ASSIGN_OR_RETURN(const pb::Node before, NodeWithId(id));
  SWARM_RETURN_IF_ERROR(
      machine.Run({"await_ready", before.has_manager_status() ? unlock_key_ : ""}));
  return Retry([&]() -> Status {
    SWARM_RETURN_IF_ERROR(ReadNodes());
    SWARM_ASSIGN_OR_RETURN(const pb::Node node, NodeWithId(id));
    const bool is_reachable =
        node.manager_status().reachability() == pb::RaftMemberStatus::REACHABLE;
    // A manager without an agent never becomes READY, so it is enough that it is reachable.
    const bool ready =
        node.status().state() == pb::NodeStatus::READY || (is_reachable && !node.has_description());
    if (ready && is_reachable == node.has_manager_status()) return {};
    return machine.Error(
        "the leader does not see it as ready\nhint: see `swarmctl node ls`, and the log of "
        "swarmd there");
  });
}

Status RollingChange::CheckChangedNodes() {
  const auto check = [this]() -> Status {
    for (const pb::Node& node : nodes_) {
      const auto step = up_to_date_.find(node.id());
      if (step != up_to_date_.end() && step->second.check)
        SWARM_RETURN_IF_ERROR(step->second.check(node));
    }
    return {};
  };
  const Status status = check();
  if (status.ok()) return {};
  // Wait and check again: a node keeps reporting a fault for a minute after the fault has ended, so
  // the report may be about a plugin's former build.
  run_.Warn(status.message() + ". Waiting 70 s for the fault to end");
  run_.Flush();
  return Retry(
      [&]() -> Status {
        SWARM_RETURN_IF_ERROR(ReadNodes());
        return check();
      },
      std::chrono::seconds(70));
}

std::string RollingChange::StateWhileChanging(const std::string& id) const {
  std::vector<std::string> done;
  std::vector<std::string> waiting;
  for (const pb::Node& node : nodes_) {
    if (up_to_date_.contains(node.id())) done.push_back(plugin_list::NameOf(node));
    if (pending_.contains(node.id()) && node.id() != id)
      waiting.push_back(plugin_list::NameOf(node));
  }
  const auto list = [](const std::vector<std::string>& names) {
    return names.empty() ? "none" : Shortened(Join(names, ", "), 200);
  };
  return fmt::format(
      "the {0} has stopped at {1}, which finishes an installation that has begun. Nodes "
      "that are {0}d: {2}. Not yet begun: {3}. Tasks keep running; run the command again to "
      "continue",
      verb_, machines_.at(id).host(), list(done), list(waiting));
}

// The current order of `nodes_` may differ from the plan's, because the leader may have changed.
std::string RollingChange::NextNode() const {
  const auto next = std::ranges::find_if(
      nodes_, [this](const pb::Node& node) { return pending_.contains(node.id()); });
  return next == nodes_.end() ? pending_.begin()->first : next->id();
}

Status RollingChange::Change(const std::string& id) {
  const NodeStep step = pending_.extract(id).mapped();
  RemoteMachine& machine = machines_.at(id);
  SWARM_RETURN_IF_ERROR(step.send());
  std::set<std::string> before;
  std::string unlock_key;
  SWARM_RETURN_IF_ERROR(Retry([&]() -> Status {
    SWARM_RETURN_IF_ERROR(ReadNodes());
    SWARM_ASSIGN_OR_RETURN(const pb::Node node, NodeWithId(id));
    SWARM_RETURN_IF_ERROR(CheckMajorityWithout(node, nodes_));
    unlock_key = node.has_manager_status() ? unlock_key_ : "";
    return ReadRunningTasks(id, &before);
  }));
  SWARM_RETURN_IF_ERROR(step.restart(unlock_key));
  SWARM_RETURN_IF_ERROR(AwaitNodeReady(id));
  up_to_date_[id] = step;
  // A node needs some seconds to notice a fault. Wait that long after the first node only. Later
  // nodes are checked again after each further restart.
  if (step.check && !std::exchange(has_waited_for_faults_, true)) {
    if (!run_.environment.pause(std::chrono::seconds(8))) return Bad("interrupted");
    SWARM_RETURN_IF_ERROR(Retry([this] { return ReadNodes(); }));
  }
  SWARM_RETURN_IF_ERROR(CheckChangedNodes());
  std::set<std::string> after;
  SWARM_RETURN_IF_ERROR(Retry([&] { return ReadRunningTasks(id, &after); }));
  for (const std::string& task : before) {
    if (!after.contains(task)) {
      return machine.Error(absl::StrCat(
          "it is ", verb_, "d, but its task ", run_.client.TaskName(task),
          " has stopped in the meantime\nhint: `swarmctl task inspect ", task, "` says why"));
    }
  }
  machine.Say("It is ready, and has kept its tasks (" + std::to_string(before.size()) + ").");
  return {};
}

}  // namespace swarm::ctl
