#include "machines/newcomer.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <chrono>
#include <set>

#include "base/host_port.h"
#include "base/ip_address.h"
#include "base/node_name.h"
#include "cli/errors.h"
#include "manager/resolve.h"
#include "nodes/node_data.h"
#include "nodes/node_spec.h"
#include "output/words.h"
#include "swarmkit/v1/control.calls.h"
#include "wait/pacer.h"

namespace swarm::ctl {
namespace {

// The leader marks an unreachable node as down well within this time.
constexpr Duration kNodeDownTimeout = std::chrono::seconds(45);

bool IsDeadNode(const pb::Node& node) {
  return node.status().state() == pb::NodeStatus::DOWN &&
         node.manager_status().reachability() != pb::RaftMemberStatus::REACHABLE;
}

// Returns an address that the node and the machine have in common, or "".
std::string AddressInCommon(Invocation& run, const RemoteMachine& machine, const pb::Node& node) {
  const std::string advertised = base::HostOf(run.flags.String("advertise-addr"));
  for (const std::string& text :
       {node.status().addr(), base::HostOf(node.manager_status().addr())}) {
    const auto address = base::IpAddress::Parse(text);
    if (!address || address->loopback()) continue;
    if (address == base::IpAddress::Parse(advertised) ||
        std::ranges::count(machine.facts().addresses, *address) > 0)
      return text;
  }
  return "";
}

// Waits until the old node counts as down, because a machine can be reinstalled faster than the
// leader notices that its node is gone.
Result<pb::ListNodesResponse> NodesOnceAddressIsFree(Invocation& run,
                                                     const RemoteMachine& machine) {
  const SteadyTime end = run.environment.steady() + kNodeDownTimeout;
  for (bool first = true;; first = false) {
    SWARM_ASSIGN_OR_RETURN(auto all,
                           run.client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
    const auto holder = std::ranges::find_if(all.nodes(), [&](const pb::Node& node) {
      return !IsDeadNode(node) && !AddressInCommon(run, machine, node).empty();
    });
    if (holder == all.nodes().end()) return all;
    const std::string conflict =
        absl::StrCat("has the address ", AddressInCommon(run, machine, *holder), " of the node ",
                     holder->description().hostname());
    if (first) machine.Say("It " + conflict + ". Waiting until that node is down.");
    if (run.environment.steady() >= end || !run.environment.pause(std::chrono::seconds(1))) {
      return machine.Error("it " + conflict +
                           ", which is not down, so nothing was changed\nhint: give the machine "
                           "another address, or try again when `swarmctl node ls` shows that node "
                           "as DOWN");
    }
  }
}

// Returns the first free name among these: the replaced node's name, the host in the machine's ssh
// address, and the machine's hostname with a number appended.
std::string FreeNodeName(const RemoteMachine& machine, const std::vector<pb::Node>& replaced,
                         const std::set<std::string>& taken) {
  const auto is_free = [&taken](const std::string& name) {
    return base::IsNodeName(name) && !base::IpAddress::Parse(name) &&
           !taken.contains(ToLower(name));
  };
  for (const pb::Node& node : replaced) {
    if (is_free(node.description().hostname())) return node.description().hostname();
  }
  if (is_free(machine.host())) return machine.host();
  const std::string& hostname = machine.facts().hostname;
  const std::string stem = base::IsNodeName(hostname + "-00000") ? hostname : "node";
  for (int number = 2;; ++number) {
    if (std::string name = absl::StrCat(stem, "-", number); is_free(name)) return name;
  }
}

// Returns the error that asks for --replace, and lists the data that the replacement would lose.
Status ReplaceFlagRequiredError(Invocation& run, const RemoteMachine& machine,
                                const pb::Node& dead) {
  NameDataLeft(run, "Warning: if the node is replaced, the cluster loses this data:",
               DataOnNode(run, dead, false));
  return machine.Error(
      "it would get the name of the node " + dead.description().hostname() + " (" + dead.id() +
      "), which is down but may return, so nothing was changed\nhint: if that node is gone for "
      "good, add --replace. To keep it, choose another name with --name");
}

// Fails if the user must confirm that the machine replaces `holders`, the dead nodes with its
// address. A matching address alone does not prove that the machine was that node: the address of a
// node that is only switched off may be reassigned, and nodes behind one NAT share an address.
Status CheckAddressSuffices(Invocation& run, const RemoteMachine& machine,
                            const std::vector<pb::Node>& holders) {
  if (holders.empty() || run.flags.Bool("replace")) return {};
  const pb::Node& dead = holders.front();
  const auto refuse = [&](const std::string& why, const std::string& hint) {
    return machine.Error(absl::StrCat(
        "it has the address of the node ", dead.description().hostname(), " (", dead.id(),
        "), which is down. ", why, ", so nothing was changed\nhint: ", hint));
  };
  if (holders.size() > 1) {
    return refuse("Other nodes that are down have that address too",
                  "if all of them are gone for good, add --replace");
  }
  SWARM_ASSIGN_OR_RETURN(DataToRetire data, FindDataToRetire(run.client, dead));
  data.only_copies.insert(data.only_copies.end(), data.backed_up.begin(), data.backed_up.end());
  if (!data.only_copies.empty() || !data.doubts.empty()) {
    NameDataLeft(run, "Warning: unless this machine has it, the cluster would lose this data:",
                 data.only_copies);
    return refuse("That node may return with its data",
                  "if this is that node's machine, or the node is gone for good, add --replace");
  }
  if (!dead.has_manager_status() || run.flags.Given("role")) return {};
  return refuse("That node is a manager",
                "add --role manager, or --role worker to have one manager less");
}

// Demotes the manager, and waits: the leader removes it from the quorum only a moment later.
Status DemoteDeadManager(Invocation& run, const std::string& id) {
  Pacer pacer(run, "the demotion of node");
  pacer.Describe(id, "it still counts as a manager");
  for (;;) {
    const Result<pb::Node> node = FindNode(run.client, id);
    Status status = node.status();
    if (node.ok() && node->spec().desired_role() == pb::MANAGER) {
      if (!IsDeadNode(*node)) return Bad("it is no longer down");
      pb::NodeSpec spec = node->spec();
      spec.set_desired_role(pb::WORKER);
      status = WriteNodeSpec(run.client, *node, spec);
    } else if (node.ok() && !node->has_manager_status()) {
      return {};
    }
    if (!status.ok() && status.cause() != Cause::kSequenceConflict)
      SWARM_RETURN_IF_ERROR(pacer.Tolerate(status));
    SWARM_RETURN_IF_ERROR(pacer.Rest(std::chrono::milliseconds(200), {}));
  }
}

}  // namespace

Result<Newcomer> PlanNewcomer(Invocation& run, const RemoteMachine& machine,
                              const std::vector<std::string>& reserved) {
  SWARM_ASSIGN_OR_RETURN(const auto all, NodesOnceAddressIsFree(run, machine));
  const bool name_is_given = run.flags.Given("name");
  Newcomer plan{name_is_given ? run.flags.String("name") : machine.facts().hostname, {}};
  std::set<std::string> taken;
  for (const std::string& name : reserved) taken.insert(ToLower(name));
  std::vector<pb::Node> namesakes;
  for (const pb::Node& node : all.nodes()) {
    const std::string name = ToLower(node.description().hostname());
    if (!AddressInCommon(run, machine, node).empty()) {
      plan.replaces.push_back(node);
    } else if (IsDeadNode(node) && name == ToLower(plan.name)) {
      namesakes.push_back(node);
    } else {
      taken.insert(name);
    }
  }
  SWARM_RETURN_IF_ERROR(CheckAddressSuffices(run, machine, plan.replaces));
  // Prefer the former name: tasks get their data back only on a machine that has the data and joins
  // under that name.
  for (const pb::Node& node : plan.replaces) {
    const std::string& name = node.description().hostname();
    if (!name_is_given && base::IsNodeName(name) && !taken.contains(ToLower(name)) &&
        !DataOnNode(run, node, false).empty())
      return Newcomer{name, plan.replaces};
  }
  // The address identifies the machine's former node more reliably than a shared hostname does.
  if (!name_is_given && !plan.replaces.empty() && !namesakes.empty())
    taken.insert(ToLower(plan.name));
  if (taken.contains(ToLower(plan.name))) {
    if (name_is_given) {
      return machine.Error("another node has the name " + plan.name +
                           ", so nothing was changed\nhint: choose another one with --name");
    }
    plan.name = FreeNodeName(machine, plan.replaces, taken);
    return plan;
  }
  if (namesakes.size() > 1) {
    return machine.Error("several nodes that are down have the name " + plan.name +
                         ", so nothing was changed\nhint: remove those that are gone for good, "
                         "or choose another name with --name");
  }
  if (namesakes.empty()) return plan;
  if (!run.flags.Bool("replace")) return ReplaceFlagRequiredError(run, machine, namesakes[0]);
  plan.replaces.push_back(namesakes[0]);
  return plan;
}

Status ReplaceNode(Invocation& run, const RemoteMachine& machine, const pb::Node& dead) {
  const std::string& name = dead.description().hostname();
  // Check again that the node is down. The plan was made before the installation, and the leader
  // would also remove a node whose state is unknown.
  if (const Result<pb::Node> now = FindNode(run.client, dead.id()); now.ok() && !IsDeadNode(*now))
    return machine.Error("it cannot replace the node " + name + ", which is no longer down");
  const bool manager = dead.has_manager_status() || dead.spec().desired_role() == pb::MANAGER;
  const std::vector<LocalVolume> data = DataOnNode(run, dead, false);
  machine.Say(absl::StrCat(
      "It replaces the ", manager ? "manager " : "worker ", name, " (", dead.id(),
      "), which is down. ",
      data.empty() ? "The cluster knows of no data on that node."
                   : "The data of that node is lost, unless this machine still has it."));
  WarnOfRemovedData(run, data);
  if (const auto& labels = dead.spec().annotations().labels(); !labels.empty()) {
    run.Warn("the new node does not get the labels " + PairText(labels, ", ") +
             "; add them with `swarmctl node update --label-add`");
  }
  if (manager && run.flags.String("role") != "manager")
    run.Warn("a worker replaces a manager; `swarmctl node promote` restores their number");
  run.Flush();
  Status status = manager ? DemoteDeadManager(run, dead.id()) : Status();
  pb::RemoveNodeRequest request;
  request.set_node_id(dead.id());
  // Without `force`, the leader refuses if the node has come back meanwhile.
  if (status.ok()) status = run.client.Call(pb::Control::kRemoveNode, request).status();
  if (status.ok() || status.code() == Code::kNotFound) return {};
  return machine.Error("it cannot replace the node " + name + ": " + status.message());
}

}  // namespace swarm::ctl
