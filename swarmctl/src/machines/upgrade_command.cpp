#include "machines/upgrade_command.h"

#include <absl/strings/str_cat.h>
#include <algorithm>
#include <chrono>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>
#include "backup/backup_command.h"
#include "base/host_port.h"
#include "cli/errors.h"
#include "cluster/join_command.h"
#include "machines/remote_machine.h"
#include "machines/saved_machines.h"
#include "machines/upgrade_order.h"
#include "manager/resolve.h"
#include "nodes/node_summary.h"
#include "output/words.h"
#include "pki/text_keys.h"
#include "plugin_list/plugin_list.h"
#include "swarmkit/v1/ca.pb.h"

namespace swarm::ctl {
namespace {

class ClusterUpgrade {
 public:
  explicit ClusterUpgrade(Invocation& run) : run_(run), folder_(run) {}

  Status Run() {
    SWARM_ASSIGN_OR_RETURN(cluster_, TheCluster(run_.client));
    if (cluster_.root_ca().join_tokens().worker().empty())
      return {Code::kPermissionDenied, "only the role admin may upgrade the cluster"};
    SWARM_RETURN_IF_ERROR(ReadNodes());
    SWARM_RETURN_IF_ERROR(Plan());
    if (due_.empty() && !current_.empty())
      run_.Warn("the folder has no newer release; --packages names another folder");
    if (run_.flags.Bool("dry-run")) return {};
    SWARM_ASSIGN_OR_RETURN(const auto lock, run_.client.CallService<pb::GetUnlockKeyResponse>(
                                                "CA/GetUnlockKey", pb::GetUnlockKeyRequest()));
    if (!lock.unlock_key().empty()) unlock_key_ = pki::FormatUnlockKey(lock.unlock_key());
    for (const pb::Node& node : nodes_) {
      if (node.has_manager_status() && due_.contains(node.id()))
        SWARM_RETURN_IF_ERROR(machines_.at(node.id()).AllowUser());
    }
    SWARM_RETURN_IF_ERROR(SaveMachines(run_, cluster_.id(), addresses_));
    // An earlier run may have stopped because one of these did not come back.
    for (const std::string& id : current_) SWARM_RETURN_IF_ERROR(AwaitReturn(id));
    if (due_.empty()) {
      run_.out += "No node needs an upgrade.\n";
      return {};
    }
    SWARM_RETURN_IF_ERROR(TakeBackup());
    while (!due_.empty()) {
      const Status status = UpgradeNext();
      if (!status.ok())
        return {Code::kFailedPrecondition,
                status.message() +
                    "\nThe upgrade has stopped. When you run it again, it goes on from here"};
    }
    run_.out += left_out_.empty()
                    ? "The upgrade is complete.\n"
                    : "All nodes are upgraded, except " + Join(left_out_, ", ") + ".\n";
    return {};
  }

 private:
  // Calls fail for a moment after the manager that answers them has restarted.
  Status Retry(const std::function<Status()>& attempt) {
    const SteadyTime end = run_.environment.steady() + std::chrono::minutes(1);
    for (;;) {
      Status status = attempt();
      if (status.ok() || run_.environment.steady() >= end ||
          run_.client.TimeLeft() == Duration(0) ||
          !run_.environment.pause(std::chrono::milliseconds(200)))
        return status;
    }
  }

  Status ReadNodes() {
    SWARM_ASSIGN_OR_RETURN(const auto found, run_.client.Call<pb::ListNodesResponse>(
                                                 "ListNodes", pb::ListNodesRequest()));
    nodes_.assign(found.nodes().begin(), found.nodes().end());
    SortForUpgrade(nodes_);
    return {};
  }

  Result<pb::Node> NodeWithId(const std::string& id) const {
    const auto node = std::ranges::find(nodes_, id, &pb::Node::id);
    if (node != nodes_.end()) return *node;
    return Status(Code::kFailedPrecondition, "the cluster has no node " + id + " any more");
  }

  // A machine says by its certificate which node it is, so a wrong address does no harm.
  Status LogIn(const std::string& address) {
    if (const auto tried = logins_.find(address); tried != logins_.end()) return tried->second;
    auto machine = RemoteMachine::Open(run_, address, &password_);
    if (!machine.ok()) return logins_[address] = machine.status();
    if (machine->facts().cluster_id != cluster_.id())
      return logins_[address] = machine->Error("it is no node of this cluster");
    const std::string id = machine->facts().node_id;
    if (machines_.emplace(id, *std::move(machine)).second) addresses_[id] = address;
    return logins_[address];
  }

  std::vector<std::string> AddressesToTry(const pb::Node& node) const {
    if (const auto saved = addresses_.find(node.id()); saved != addresses_.end())
      return {saved->second};
    std::vector<std::string> all = Split(run_.flags.String("socket"), ',');
    std::erase_if(all, [](const std::string& address) { return !address.starts_with(kSshScheme); });
    // The address that the cluster knows, with the user and the port of the first manager.
    const auto model = ParseSshAddress(all.empty() ? "" : all[0], false);
    const SshAddress like = model.ok() ? *model : SshAddress();
    std::string host = node.has_manager_status()
                           ? base::HostPort::Split(node.manager_status().addr()).host
                           : node.status().addr();
    if (host.find(':') != std::string::npos) host = "[" + host + "]";
    all.push_back(absl::StrCat("ssh://",
                               like.destination.substr(0, like.destination.rfind('@') + 1), host,
                               like.port.empty() ? "" : ":", like.port));
    return all;
  }

  Status Reach(const pb::Node& node) {
    Status last;
    for (const std::string& address : AddressesToTry(node)) {
      if (machines_.contains(node.id())) break;
      last = LogIn(address);
      if (last.ok()) last = Bad(address + " is another node");
    }
    if (machines_.contains(node.id())) return {};
    return Bad(last.message() +
               "\nhint: if the node has another address, add it as an argument: ssh://USER@HOST");
  }

  std::string LeaveOut(const pb::Node& node) {
    left_out_.push_back(plugin_list::NameOf(node));
    return "left out";
  }

  // Returns the node's line of the plan.
  Result<std::string> PlanNode(const pb::Node& node) {
    if (SwarmdVersionOf(node).empty() && !node.description().engine().engine_version().empty() &&
        !addresses_.contains(node.id()))
      return LeaveOut(node) + ": it reports no swarmd, as a Docker Engine does";
    SWARM_RETURN_IF_ERROR(Reach(node));
    const RemoteMachine& machine = machines_.at(node.id());
    const MachineFacts& facts = machine.facts();
    SWARM_ASSIGN_OR_RETURN(const ReleaseFiles files, machine.FilesIn(folder_));
    if (facts.release == files.release && facts.runs_release) {
      current_.push_back(node.id());
      return "has " + files.release + " already";
    }
    if (IsEarlierRelease(files.release, facts.release))
      return Bad("it has " + facts.release + ", and cannot go back to " + files.release +
                 "\nhint: name the folder of the new release with --packages");
    if (facts.has_options)
      return Bad(
          "the effect of its SWARMD_OPTIONS on a restart is unknown\nhint: remove them from "
          "/etc/default/swarmd, and write lasting ones into /etc/swarmd/swarmd.yaml");
    if (facts.stop_ends_tasks)
      return Bad(
          "a restart would end its tasks, because its configuration says `on_stop: leave`\nhint: "
          "drain it, and upgrade it by hand");
    due_[node.id()] = files;
    return facts.release == files.release ? "starts " + files.release
                                          : "from " + facts.release + " to " + files.release;
  }

  // Changes nothing.
  Status Plan() {
    std::set<std::string> skipped;
    for (const std::string& name : run_.flags.Strings("skip")) {
      SWARM_ASSIGN_OR_RETURN(const pb::Node node, FindNode(run_.client, name));
      skipped.insert(node.id());
    }
    SWARM_ASSIGN_OR_RETURN(addresses_, SavedMachines(run_.environment, cluster_.id()));
    for (const std::string& address : run_.arguments) SWARM_RETURN_IF_ERROR(LogIn(address));
    std::vector<pb::Node> expected = nodes_;
    for (pb::Node& node : expected) {
      const auto line = skipped.contains(node.id()) ? LeaveOut(node) : PlanNode(node);
      if (!line.ok()) {
        return Bad(absl::StrCat("cannot upgrade ", plugin_list::NameOf(node),
                                ", so no node was changed: ", line.status().message(),
                                "\nhint: --skip ", plugin_list::NameOf(node), " leaves it out"));
      }
      const char* role = node.has_manager_status() ? " (manager): " : " (worker): ";
      run_.out += Escaped(plugin_list::NameOf(node) +
                          (node.manager_status().leader() ? " (leader): " : role) + *line) +
                  "\n";
      run_.Flush();
      if (due_.contains(node.id())) SWARM_RETURN_IF_ERROR(CheckMajorityWithout(node, expected));
      // It is back before the next one restarts.
      if (node.has_manager_status() && machines_.contains(node.id()) &&
          !skipped.contains(node.id()))
        node.mutable_manager_status()->set_reachability(pb::RaftMemberStatus::REACHABLE);
    }
    const auto is_due_manager = [this](const pb::Node& node) {
      return node.has_manager_status() && due_.contains(node.id());
    };
    if (std::ranges::any_of(nodes_, is_due_manager) &&
        std::ranges::count_if(nodes_, &pb::Node::has_manager_status) < 3)
      run_.out +=
          "With fewer than three managers, the cluster takes no commands while one restarts. Tasks "
          "keep running.\n";
    return {};
  }

  // Not in the current folder, from where the cluster's secrets could get into a repository.
  Status TakeBackup() {
    std::filesystem::path file = run_.flags.String("backup");
    if (file.empty()) {
      if (run_.environment.contexts_file.empty())
        return Bad("there is no place for the backup\nname a file with --backup");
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
    return status.ok() ? status
                       : status.WithContext("the backup has failed, so no node was changed");
  }

  // Without those of jobs, which end by themselves.
  Status ReadRunningTasks(const std::string& node_id, std::set<std::string>* ids) {
    pb::ListTasksRequest::Filters filters;
    filters.add_node_ids(node_id);
    filters.add_desired_states(pb::RUNNING);
    SWARM_ASSIGN_OR_RETURN(const auto tasks, ListTasks(run_.client, filters));
    for (const pb::Task& task : tasks) {
      if (task.status().state() == pb::RUNNING) ids->insert(task.id());
    }
    return {};
  }

  // The leader may not have noticed the restart, so the node itself is asked first.
  Status AwaitReturn(const std::string& id) {
    RemoteMachine& machine = machines_.at(id);
    SWARM_ASSIGN_OR_RETURN(const pb::Node before, NodeWithId(id));
    SWARM_RETURN_IF_ERROR(
        machine.Run({"await_ready", before.has_manager_status() ? unlock_key_ : ""}));
    return Retry([&]() -> Status {
      SWARM_RETURN_IF_ERROR(ReadNodes());
      SWARM_ASSIGN_OR_RETURN(const pb::Node node, NodeWithId(id));
      const bool votes = node.manager_status().reachability() == pb::RaftMemberStatus::REACHABLE;
      // A manager may run no agent.
      const bool ready =
          node.status().state() == pb::NodeStatus::READY || (votes && !node.has_description());
      if (ready && votes == node.has_manager_status()) return {};
      return machine.Error(
          "the leader does not see it as ready\nhint: see `swarmctl node ls`, and the log of "
          "swarmd there");
    });
  }

  Status UpgradeNext() {
    // The leader may have changed.
    const auto next = std::ranges::find_if(
        nodes_, [this](const pb::Node& node) { return due_.contains(node.id()); });
    const std::string id = next == nodes_.end() ? due_.begin()->first : next->id();
    const ReleaseFiles files = due_.extract(id).mapped();
    RemoteMachine& machine = machines_.at(id);
    SWARM_RETURN_IF_ERROR(machine.Upload(files));
    std::set<std::string> before;
    std::string unlock_key;
    SWARM_RETURN_IF_ERROR(Retry([&]() -> Status {
      SWARM_RETURN_IF_ERROR(ReadNodes());
      SWARM_ASSIGN_OR_RETURN(const pb::Node node, NodeWithId(id));
      SWARM_RETURN_IF_ERROR(CheckMajorityWithout(node, nodes_));
      unlock_key = node.has_manager_status() ? unlock_key_ : "";
      return ReadRunningTasks(id, &before);
    }));
    SWARM_RETURN_IF_ERROR(machine.Install(files, unlock_key));
    SWARM_RETURN_IF_ERROR(AwaitReturn(id));
    std::set<std::string> after;
    SWARM_RETURN_IF_ERROR(Retry([&] { return ReadRunningTasks(id, &after); }));
    for (const std::string& task : before) {
      if (!after.contains(task)) {
        return machine.Error(absl::StrCat(
            "it is upgraded, but its task ", run_.client.TaskName(task),
            " has ended meanwhile\nhint: `swarmctl task inspect ", task, "` says why"));
      }
    }
    machine.Say("It is ready, and has kept its tasks (" + std::to_string(before.size()) + ").");
    return {};
  }

  Invocation& run_;
  ReleaseFolder folder_;
  pb::Cluster cluster_;
  std::vector<pb::Node> nodes_;  // in the order of their upgrades
  std::vector<std::string> left_out_;
  std::string password_;
  std::string unlock_key_;
  std::map<std::string, Status> logins_;  // by address
  // These are by the ids of nodes.
  MachineAddresses addresses_;
  std::map<std::string, RemoteMachine> machines_;
  std::map<std::string, ReleaseFiles> due_;
  std::vector<std::string> current_;
};

}  // namespace

Command ClusterUpgradeCommand() {
  return {
      "upgrade",
      {},
      "[ssh://USER@HOST...]",
      "Install a new release on one node after the other",
      {ReleaseFolderFlag(),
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
        .completes = Completes::kFiles}},
      {},
      [](Invocation& run) { return ClusterUpgrade(run).Run(); },
      Completes::kNothing,
      "It takes a backup, upgrades all nodes with the leader last, and stops at the first failure. "
      "Tasks\n"
      "keep running. The arguments are needed only for nodes whose addresses it cannot find."};
}

}  // namespace swarm::ctl
