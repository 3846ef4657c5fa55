// swarmctl node retire: takes a machine out of its cluster for good.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "cli/errors.h"
#include "cli/registration.h"
#include "cluster/join_command.h"
#include "machines/remote_machine.h"
#include "machines/saved_machines.h"
#include "manager/resolve.h"
#include "nodes/answering_node.h"
#include "nodes/engine_reasons.h"
#include "nodes/node_data.h"
#include "nodes/node_spec.h"
#include "nodes/node_summary.h"
#include "output/words.h"
#include "storage/volume_transfers.h"
#include "swarmkit/v1/control.calls.h"
#include "wait/drain.h"
#include "wait/pacer.h"

namespace swarm::ctl {
namespace {

constexpr int kPollsBeforeWaitingMessage = 10;
// Longer than the leader takes to notice that a node is down.
constexpr Duration kDownNoticedWithin = std::chrono::seconds(30);

Status RetirementRefused(std::string why) { return {Code::kFailedPrecondition, std::move(why)}; }

bool IsReachableManager(const pb::Node& node) {
  return node.manager_status().reachability() == pb::RaftMemberStatus::REACHABLE;
}

// The steps of `node retire`. No progress is stored: each step inspects the cluster, and does
// nothing if it is already done. The removal comes last, so that a second run still finds the node.
class Retirement {
 public:
  Retirement(Invocation& run, pb::Node node)
      : run_(run), node_(std::move(node)), name_(NodeForHint(run.client, node_)) {}

  Status Run() {
    SWARM_RETURN_IF_ERROR(Check());
    if (run_.flags.Bool("dry-run")) return PrintPlan();
    if (const Status done = CarryOut(); !done.ok()) {
      return done.WithMessage(absl::StrCat(
          done.message(), "\nnode ", name_,
          " is not retired yet; when you run the command again, it continues from here"));
    }
    PrintWhatIsLeft();
    return SaveMachines(run_, cluster_id_, {});
  }

 private:
  bool is_up() const { return node_.status().state() == pb::NodeStatus::READY; }
  void Say(const std::string& text) {
    run_.out += Escaped(text) + "\n";
    run_.Flush();
  }

  // Polls the node until `step` returns true. The leader may change meanwhile.
  Status PollUntil(const std::string& progress, const std::function<Result<bool>()>& step) {
    Pacer pacer(run_, "node");
    pacer.Describe(name_, progress);
    for (int polls = 1;; ++polls) {
      if (polls == kPollsBeforeWaitingMessage) {
        run_.err += Escaped(name_ + ": waiting, because " + progress) + "\n";
        run_.Flush();
      }
      const Result<pb::Node> now = FindNode(run_.client, node_.id());
      if (now.ok()) node_ = *now;
      const Result<bool> done = now.ok() ? step() : Result<bool>(now.status());
      if (done.ok() && *done) return {};
      if (done.ok() || done.status().cause() == Cause::kSequenceConflict) {
        pacer.Answered();
      } else {
        SWARM_RETURN_IF_ERROR(pacer.Tolerate(done.status()));
      }
      SWARM_RETURN_IF_ERROR(pacer.Rest(kPollInterval, Duration::zero()));
    }
  }

  // Checks that the node can be retired, without changing anything.
  Status Check() {
    SWARM_ASSIGN_OR_RETURN(const pb::Cluster cluster, TheCluster(run_.client));
    if (cluster.root_ca().join_tokens().worker().empty())
      return {Code::kPermissionDenied, "only the admin role may retire a node"};
    cluster_id_ = cluster.id();
    // Log in over ssh first. That waits for any uninstallation by an earlier run, which changes the
    // node's state.
    const Status login = FindMachine();
    SWARM_RETURN_IF_ERROR(AwaitKnownState());
    if (is_up() && run_.flags.Bool("if-down"))
      return RetirementRefused("node " + name_ + " is up, so nothing was changed");
    SWARM_RETURN_IF_ERROR(CheckManagers());
    SWARM_RETURN_IF_ERROR(ReadData());
    return CheckLogin(login);
  }

  // Waits until the node's state is reliable. A new leader has yet to hear from the nodes, and a
  // node that has just died still counts as up.
  Status AwaitKnownState() {
    const SteadyTime end = run_.environment.steady() + kDownNoticedWithin;
    return PollUntil("the leader does not know yet whether it is up", [&]() -> Result<bool> {
      // A node without a description has never reported.
      if (!is_up())
        return node_.status().state() == pb::NodeStatus::DOWN || !node_.has_description();
      if (SwarmdVersionOf(node_).empty() || run_.environment.steady() >= end) return true;
      SWARM_ASSIGN_OR_RETURN(data_, FindDataToRetire(run_.client, node_));
      return data_.doubts.empty();
    });
  }

  // Checks that the other managers keep their quorum. The leader would refuse such a demotion too,
  // but only after this command has drained the node.
  Status CheckManagers() {
    if (!node_.has_manager_status()) return {};
    SWARM_ASSIGN_OR_RETURN(const auto all,
                           run_.client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
    std::vector<std::string> unreachable;
    for (const pb::Node& other : all.nodes()) {
      if (!other.has_manager_status() || other.id() == node_.id()) continue;
      ++other_managers_;
      if (!IsReachableManager(other)) unreachable.push_back(NodeForHint(run_.client, other));
    }
    if (other_managers_ == 0) {
      return RetirementRefused("node " + name_ +
                               " is the only manager\nhint: first add another manager, or promote "
                               "a worker with `swarmctl node promote NODE`");
    }
    if (IsReachableManager(node_) && other_managers_ - unreachable.size() <= other_managers_ / 2) {
      return RetirementRefused(
          absl::StrCat("the managers would lose their majority without node ", name_,
                       ", because these are unreachable: ", Join(unreachable, ", "),
                       "\nhint: bring them back, or retire them first with `swarmctl node retire ",
                       unreachable.front(), "`"));
    }
    if (!IsOnlyWayToCluster()) return {};
    return RetirementRefused(
        "this command reaches the cluster only through node " + name_ +
        ", which cannot answer commands once it is demoted\n"
        "hint: run the command on another manager, or name another manager with --socket");
  }

  bool IsOnlyWayToCluster() {
    return Split(run_.flags.String("socket"), ',').size() <= 1 && IsAnsweringNode(run_, node_);
  }

  Status ReadData() {
    SWARM_ASSIGN_OR_RETURN(data_, FindDataToRetire(run_.client, node_));
    if (run_.flags.Bool("leave-data")) return {};
    const std::string leave_data_hint = ". To retire the node without that data, add --leave-data";
    if (!data_.doubts.empty()) {
      return RetirementRefused(
          absl::StrCat("cannot tell which data is on node ", name_, ": ", data_.doubts.front(),
                       "\nhint: try again, or copy its data yourself", leave_data_hint));
    }
    if (machine_answers_ && !data_.backed_up.empty()) {
      return RetirementRefused(
          "node " + name_ +
          " is down, but its machine answers, and may have newer data than the backups\nhint: "
          "start swarmd there, so that its volumes can move" +
          leave_data_hint);
    }
    if (data_.only_copies.empty()) return {};
    NameDataLeft(run_, "No other node has this data:", data_.only_copies);
    if (!is_up()) {
      return RetirementRefused("node " + name_ +
                               " is down, and has the only copy of data without a backup\nhint: "
                               "start the node, so that its volumes can move" +
                               leave_data_hint);
    }
    const LocalVolume& first = data_.only_copies.front();
    return RetirementRefused(
        absl::StrCat(first.volume().name(), " cannot move from node ", name_, ": ",
                     first.immovable(), "\nhint: copy the data elsewhere first", leave_data_hint));
  }

  // Logs in at `address`, and checks that the machine has the node's certificate. The address alone
  // proves nothing, because a new machine may have it by now.
  Status LogIn(const std::string& address) {
    std::string password;
    SWARM_ASSIGN_OR_RETURN(RemoteMachine machine, RemoteMachine::Open(run_, address, &password));
    const MachineFacts& facts = machine.facts();
    if (facts.kind == MachineFacts::Kind::kEmpty && facts.node_id.empty())
      return {Code::kNotFound, address + ": this machine has no swarmd"};
    if (facts.node_id != node_.id())
      return machine.Error("this machine does not have the certificate of node " + name_);
    machine_answers_ = true;
    if (facts.kind == MachineFacts::Kind::kOther)
      return machine.Error("its swarmd was not installed from the archive or the Debian packages");
    machine_.emplace(std::move(machine));
    return {};
  }

  Status FindMachine() {
    if (run_.flags.Bool("keep-installed")) return {};
    if (run_.arguments.size() > 1) return LogIn(run_.arguments[1]);
    SWARM_ASSIGN_OR_RETURN(const auto saved, SavedMachines(run_.environment, cluster_id_));
    if (saved.contains(node_.id())) return LogIn(saved.at(node_.id()));
    if (!node_.has_manager_status()) return {};
    // A context may list a manager's machine without knowing which node it is.
    for (const std::string& address : Split(run_.flags.String("socket"), ',')) {
      const bool is_known =
          std::ranges::count(saved, address, &MachineAddresses::value_type::second) > 0;
      if (address.starts_with(kSshScheme) && !is_known && LogIn(address).ok()) break;
    }
    return {};
  }

  Status CheckLogin(const Status& login) {
    // NotFound for a node that is down means that an earlier run has already uninstalled swarmd.
    if (login.ok() || (!is_up() && login.code() == Code::kNotFound)) return {};
    if (is_up() || run_.arguments.size() > 1) {
      return RetirementRefused(
          absl::StrCat("cannot uninstall swarmd: ", login.message(),
                       "\nhint: name the machine, as in `swarmctl node retire ", name_,
                       " ssh://USER@HOST`, or add --keep-installed and name no machine"));
    }
    run_.Warn("swarmd is not uninstalled: " + Split(login.message(), '\n').front());
    return {};
  }

  Status PrintPlan() {
    for (const LocalVolume& copy : data_.movable)
      Say("Would move volume " + copy.volume().name() + " to another node");
    if (is_up()) Say("Would drain node " + name_);
    if (node_.has_manager_status()) Say("Would demote node " + name_);
    if (machine_) Say("Would uninstall swarmd at " + machine_->address());
    Say("Would remove node " + name_ + (is_up() ? "" : ", which is down"));
    PrintDataLeft();
    return {};
  }

  Status CarryOut() {
    // Save the address: a second run needs it, and the context can drop a removed node only if it
    // knows the node.
    if (machine_)
      SWARM_RETURN_IF_ERROR(SaveMachines(run_, cluster_id_, {{node_.id(), machine_->address()}}));
    const bool was_up = is_up();
    if (was_up) {
      SWARM_RETURN_IF_ERROR(MoveVolumes());
      SWARM_RETURN_IF_ERROR(Drain());
      // Read the data again: a task with a new volume may have come to the node before the drain
      // began.
      SWARM_RETURN_IF_ERROR(ReadData());
      SWARM_RETURN_IF_ERROR(MoveVolumes());
    }
    SWARM_RETURN_IF_ERROR(Demote());
    if (!was_up && is_up()) return RetirementRefused("node " + name_ + " has come back");
    if (machine_) {
      const MachineFacts::Kind kind = machine_->facts().kind;
      SWARM_RETURN_IF_ERROR(
          machine_->Run({"uninstall_node", kind == MachineFacts::Kind::kArchive    ? "archive"
                                           : kind == MachineFacts::Kind::kPackages ? "packages"
                                                                                   : "nothing"}));
    }
    // Without force, the leader refuses a node that has come back with its data.
    return Remove(was_up);
  }

  // The list is read again after each move, because a move also moves other volumes.
  Status MoveVolumes() {
    for (std::set<std::string> tried;;) {
      const auto next = std::ranges::find_if(data_.movable, [&tried](const LocalVolume& copy) {
        return !tried.contains(copy.volume().name());
      });
      if (next == data_.movable.end()) break;
      swarmd::v1::MoveLocalVolumeRequest request;
      request.set_name(next->volume().name());
      request.set_node_id(node_.id());
      tried.insert(request.name());
      const Status moved = MoveLocalVolume(run_, request);
      const bool is_refused =
          moved.code() == Code::kFailedPrecondition || moved.code() == Code::kAlreadyExists;
      if (!moved.ok() && !is_refused) {
        return moved.WithMessage(
            moved.message() +
            "\nhint: to choose the other node yourself, run `swarmctl volume move " +
            request.name() + " NODE` first");
      }
      if (is_refused && !run_.flags.Bool("leave-data")) {
        return moved.WithMessage(
            moved.message() + "\nhint: to retire the node without that volume, add --leave-data");
      }
      if (is_refused) run_.Warn(OneLine(moved.message()));
      SWARM_RETURN_IF_ERROR(ReadData());
    }
    if (data_.movable.empty() || run_.flags.Bool("leave-data")) return {};
    return RetirementRefused("volume " + data_.movable.front().volume().name() +
                             " was moved, but the node has a volume of that name again");
  }

  Status Drain() {
    SWARM_RETURN_IF_ERROR(PollUntil("it is not drained yet", [this]() -> Result<bool> {
      if (node_.spec().availability() == pb::NodeSpec::DRAIN) return true;
      pb::NodeSpec spec = node_.spec();
      spec.set_availability(pb::NodeSpec::DRAIN);
      SWARM_RETURN_IF_ERROR(WriteNodeSpec(run_.client, node_, spec));
      return true;
    }));
    WarnOfDowntime(run_, node_);
    WarnOfWaitingProjects(run_, node_);
    return AwaitDrain(run_, node_.id());
  }

  Status Demote() {
    bool was_manager = false;
    SWARM_RETURN_IF_ERROR(PollUntil("it is still a manager", [&]() -> Result<bool> {
      if (!node_.has_manager_status()) return true;
      was_manager = true;
      if (node_.spec().desired_role() == pb::WORKER) return false;
      pb::NodeSpec spec = node_.spec();
      spec.set_desired_role(pb::WORKER);
      SWARM_RETURN_IF_ERROR(WriteNodeSpec(run_.client, node_, spec));
      return false;
    }));
    if (was_manager) Say("Demoted node " + name_);
    return {};
  }

  Status Remove(bool force) {
    pb::RemoveNodeRequest request;
    request.set_node_id(node_.id());
    request.set_force(force);
    const Status status = PollUntil("it is not removed yet", [&]() -> Result<bool> {
      SWARM_RETURN_IF_ERROR(run_.client.Call(pb::Control::kRemoveNode, request).status());
      return true;
    });
    // NotFound is fine: an earlier call whose response was lost may have removed the node.
    if (!status.ok() && status.code() != Code::kNotFound) return status;
    Say("Removed node " + name_);
    return {};
  }

  void PrintDataLeft() {
    for (const std::string& doubt : data_.doubts) run_.Warn(doubt);
    for (const LocalVolume& copy : data_.backed_up) {
      const std::string& name = copy.volume().name();
      Say(absl::StrCat("Volume ", name, " cannot move, but was backed up ",
                       RelativeTime(copy.backed_up_at(), run_.now),
                       ". After the removal, restore it with `swarmctl backup restore ", name,
                       "`"));
    }
    if (!run_.flags.Bool("dry-run")) return;
    NameDataLeft(run_, "Warning: this data would stay on the machine:", data_.only_copies);
  }

  void PrintWhatIsLeft() {
    PrintDataLeft();
    std::vector<LocalVolume> left = data_.only_copies;
    left.insert(left.end(), data_.movable.begin(), data_.movable.end());
    WarnOfRemovedData(run_, left);
    if (EngineReasons(run_.client).contains(node_.id())) {
      Say("The cluster still lists its Docker Engine. Remove it with `swarmctl engine rm`.");
    } else if (is_up() && SwarmdVersionOf(node_).empty()) {
      Say("If the machine is a Docker Engine, run `docker swarm leave --force` there.");
    } else if (is_up() && !machine_) {
      Say("swarmd still runs on the machine. Run `swarmctl leave --force` there, and then "
          "uninstall swarmd or join a cluster.");
    }
    if (other_managers_ == 1 || other_managers_ == 2) {
      run_.Warn(
          "the cluster has fewer than three managers, so it cannot accept changes if a manager "
          "fails; add a manager with `swarmctl node add --role manager ssh://USER@HOST`");
    }
  }

  Invocation& run_;
  pb::Node node_;
  const std::string name_;
  std::string cluster_id_;
  std::size_t other_managers_ = 0;  // counted only if the node is a manager
  DataToRetire data_;
  bool machine_answers_ = false;
  std::optional<RemoteMachine> machine_;  // set if swarmd is to be uninstalled
};

Status RetireNode(Invocation& run) {
  if (run.arguments.empty()) return run.Misused("name the node to retire");
  const bool names_machine = run.arguments.size() > 1;
  if (run.arguments.size() > 2 || (names_machine && !run.arguments[1].starts_with(kSshScheme)))
    return run.Misused("retire takes one node at a time, and optionally its ssh://USER@HOST");
  if (names_machine && run.flags.Bool("keep-installed"))
    return run.Misused("give either a machine to uninstall, or --keep-installed");
  SWARM_ASSIGN_OR_RETURN(pb::Node node, FindNode(run.client, run.arguments[0]));
  return Retirement(run, std::move(node)).Run();
}

Command NodeRetireCommand() {
  return {
      "retire",
      {},
      "<node name or ID> [ssh://USER@HOST]",
      "Move a node's volumes and tasks, remove it, and uninstall swarmd",
      {{"dry-run", 0, FlagKind::kBool, "", "Print the steps, and change nothing"},
       {"if-down", 0, FlagKind::kBool, "", "Refuse if the node is up"},
       {"keep-installed", 0, FlagKind::kBool, "", "Do not log in to uninstall swarmd"},
       {"leave-data", 0, FlagKind::kBool, "",
        "Retire the node even if it has the only copy of data"}},
      {},
      RetireNode,
      Completes::kNodes,
      "The node may be a worker or a manager, and may be down. The command refuses to continue if\n"
      "the managers would lose their majority, or if the only copy of some data would be lost. It\n"
      "uninstalls swarmd if you give the machine's ssh address, or if your context has that "
      "address.\n"
      "If the command is interrupted, run it again."};
}

const RegisteredCommand kNodeRetireCommand(NodeRetireCommand, {.group = "node"});

}  // namespace
}  // namespace swarm::ctl
