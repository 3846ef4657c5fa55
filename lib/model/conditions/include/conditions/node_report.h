// What a node reports about itself. It is encoded in engine labels, which managers of every release
// keep. References and views point into the description.
// Threading: [any]; pure functions.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/task.h"

namespace swarm::conditions {

enum class Ability : std::uint8_t {
  kServesVolumes,  // it answers requests about its volumes
  // Any other node would start the command of `swarmctl run` without waiting for a client.
  kRunsOneOffJobs,
  kIgnoresImages,  // its default executor runs a task's command on the machine
  kAllowsPrivileged,
  kAllowsDevices,
  kAllowsGpus,
  kChangesGrace,  // it applies a grace period that has changed since the task's start
};

bool Has(const pb::NodeDescription& node, Ability ability);
void Set(Ability ability, pb::NodeDescription* node);
// Returns the placement constraint that selects the nodes with this ability.
std::string ConstraintFor(Ability ability);

enum class NodeFact : std::uint8_t {
  kRelease,    // of swarmd
  kPlugins,    // see plugin_list/plugin_list.h
  kExecutors,  // separated by commas; the first is the default. Docker Engines list none.
  kFeatures,   // see model::KnownFeatures

  // An executor tells its agent these three. The agent passes them on under the executor's name.
  kOwnOutage,     // why it cannot run tasks
  kOwnAllowance,  // its setting `allow`: "privileged,device:/dev/ttyUSB*", or "none"
  kOwnOffers,     // what depends on the machine's programs: "runtime:runc,umask"

  // Only in the copy of a node that its agent gets: the addresses, separated by spaces, of the
  // nodes whose tasks are no longer kept.
  kGivenUp,

  // The network plugin reports the rest, and lib/model/network-report reads it.
  // The faulty paths to other nodes: "10.0.0.3 udp/4789; 10.0.0.4 mtu/1450; 120 more". Every node
  // that probes its paths reports this, even if it is empty.
  kPathFaults,
  // The addresses of a group of nodes that exchange gossip: "10.0.0.1 10.0.0.2". Only one node of
  // the group reports them.
  kMembers,
  kDataPath,  // the address that its tunnels use, if an operator has configured one
  kAlone,     // it knows of other nodes, but has received no gossip from them for a while
  // The checks that it has run: "tunnels mtu/1500 forwarding ports". Empty in the first round.
  kTried,
  kFailingPorts,  // see network_report/failing_ports.h
  kEncryption,    // see network_report/encryption.h
  // Whole sentences that describe a problem and how to fix it. Read them with FaultKind::kNetwork.
  kForwardingProblem,
  kPortsProblem,
  kFirewallProblem,
  kSubnetsProblem,
  kNamesProblem,
  kHelperProblem,
};

bool Has(const pb::NodeDescription& node, NodeFact fact);
// Returns "" if the node does not report the fact.
const std::string& ValueOf(const pb::NodeDescription& node, NodeFact fact);
void Set(NodeFact fact, std::string_view value, pb::NodeDescription* node);
void Clear(NodeFact fact, pb::NodeDescription* node);

// Returns "" if the node lists no executors.
std::string_view DefaultExecutorOf(const pb::NodeDescription& node);
bool ListsExecutor(const pb::NodeDescription& node, std::string_view executor);
// Returns patterns of the permissions that the executor allows, or nothing if the node does not
// say. An empty `executor` stands for the node's default executor.
std::optional<std::vector<std::string>> AllowanceOf(const pb::NodeDescription& node,
                                                    std::string_view executor);
// `allowance` is the executor's NodeFact::kOwnAllowance.
void SetAllowance(std::string_view executor, std::string_view allowance, pb::NodeDescription* node);
// The same for NodeFact::kOwnOffers.
std::optional<std::vector<std::string>> OffersOf(const pb::NodeDescription& node,
                                                 std::string_view executor);
void SetOffers(std::string_view executor, std::string_view offers, pb::NodeDescription* node);

}  // namespace swarm::conditions
