// The table of internal labels, and access to labels through its rows. Labels are stored, and other
// releases read them: never change a key or the encoding of a value.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "conditions/faults.h"
#include "conditions/internal_labels.h"
#include "conditions/node_report.h"
#include "conditions/task_notes.h"
#include "conditions/volume_notes.h"
#include "swarm/placement.h"

namespace swarm::conditions {

// The labels that users reach only through functions of their own.
enum class Label : std::uint8_t {
  kShuttingDown,
  kAllowanceOf,
  kFurtherAllowance,
  kOffersOf,
  kExpects,
  kStrictWriter,
  kSlotVolumes,
  kBorrowed,
  kNamespaces,
  kExternal,
  kBoot,
  kRestarts,
  kHooks,
  kSlotService,
  kSlotNumber,
  kSlotTarget,
  kCsiNodeId,
  kDefaults,
  kVersion,
  kTiming,
};

struct LabelRow {
  std::variant<Ability, NodeFact, FaultKind, SlotNote, EngineNote, Label> id;
  InternalLabel label;
};

inline constexpr auto kLabelRows = [] {
  using enum InternalLabel::Object;
  constexpr std::string_view kNetworks =
      "the state of the node's networks; use `swarmctl network check`";
  constexpr std::string_view kAllows = "`true` if the node [allows this](privileges.md)";
  constexpr std::string_view kAllowedBy =
      "A label such as `swarm.allow.by.oci` lists the privileges that this executor allows, or is "
      "`none`.";
  constexpr std::string_view kUnavailable =
      "why an executor [is unavailable](orchestration.md#when-an-executor-is-unavailable)";
  constexpr std::string_view kOffers = "an executor's runtimes and optional abilities";
  constexpr std::string_view kProgram = "the node's executors, plugins and version";
  constexpr std::string_view kSupports = "The node supports local volumes, or `swarmctl run`.";
  constexpr std::string_view kReplaces = "the task that this task replaces";
  constexpr std::string_view kStopping =
      "how a user has [stopped](orchestration.md#stop-and-start) it";
  constexpr std::string_view kOfAgent = "the agent's internal state";
  constexpr std::string_view kOwner = "the slot that owns it";
  constexpr std::string_view kStandalone =
      "the overlay network and address of [standalone "
      "containers](../appendix/docker-engines.md#standalone-containers)";
  constexpr std::string_view kMigrated =
      "marks that the cluster's state has been [migrated](compatibility.md#data). They cannot be "
      "changed.";
  return std::to_array<LabelRow>({
      {NodeFact::kExecutors, {kExecutorsLabel, kEngine, kProgram}},
      {NodeFact::kFeatures, {"swarm.features", kEngine, kProgram}},
      {NodeFact::kPlugins, {"swarm.plugins", kEngine, kProgram}},
      {NodeFact::kRelease, {"swarm.agent-version", kEngine, kProgram}},
      {Ability::kAllowsPrivileged, {"swarm.allow.privileged", kEngine, kAllows}},
      {Ability::kAllowsDevices, {"swarm.allow.device", kEngine, kAllows}},
      {Ability::kAllowsGpus, {"swarm.allow.gpus", kEngine, kAllows}},
      {NodeFact::kOwnAllowance, {"swarm.allow.by", kEngine, kAllowedBy}},
      {Label::kAllowanceOf, {"swarm.allow.by.", kEngine, kAllowedBy}},
      {Label::kFurtherAllowance, {"swarm.allow.", kEngine, "reserved for further privileges"}},
      {NodeFact::kOwnOffers, {"swarm.offers", kEngine, kOffers}},
      {Label::kOffersOf, {"swarm.offers.", kEngine, kOffers}},
      {Ability::kServesVolumes, {"swarm.local-volumes", kEngine, kSupports}},
      {Ability::kRunsOneOffJobs, {"swarm.runs", kEngine, kSupports}},
      {Ability::kChangesGrace,
       {"swarm.stop-timeouts", kEngine,
        "The node supports the timeout of `swarmctl service stop`."}},
      {NodeFact::kOwnOutage, {"swarm.unavailable", kEngine, kUnavailable}},
      {FaultKind::kOutage, {"swarm.unavailable.", kEngine, kUnavailable}},
      {FaultKind::kLogged,
       {"swarm.logged.", kEngine,
        "[a fault that a module keeps logging](monitoring.md#faults-in-a-nodes-log)"}},
      {FaultKind::kCondition,
       {"swarm.condition.", kEngine, "the reason for a [node fault](monitoring.md#node-faults)"}},
      {Label::kShuttingDown, {"swarm.shutting-down", kEngine, "The machine is shutting down."}},
      {Ability::kIgnoresImages,
       {"swarm.images", kEngine,
        "`ignored` if the default executor [runs no "
        "images](../../plugins/scheduler/README.md#executors)"}},
      {NodeFact::kGivenUp, {"swarm.network.given-up", kEngine, kNetworks}},
      {NodeFact::kMembers, {"swarm.network.members", kEngine, kNetworks}},
      {NodeFact::kAlone, {"swarm.network.alone", kEngine, kNetworks}},
      {NodeFact::kDataPath, {"swarm.network.data-path", kEngine, kNetworks}},
      {NodeFact::kEncryption, {"swarm.network.encryption", kEngine, kNetworks}},
      {NodeFact::kFailingPorts, {"swarm.network.failing-ports", kEngine, kNetworks}},
      {NodeFact::kPathFaults, {"swarm.network.faults", kEngine, kNetworks}},
      {NodeFact::kTried, {"swarm.network.tried", kEngine, kNetworks}},
      {FaultKind::kNetwork, {"swarm.network.problem.", kEngine, kNetworks}},
      {NodeFact::kForwardingProblem, {"swarm.network.problem.forwarding", kEngine, kNetworks}},
      {NodeFact::kPortsProblem, {"swarm.network.problem.ports", kEngine, kNetworks}},
      {NodeFact::kFirewallProblem, {"swarm.network.problem.firewall", kEngine, kNetworks}},
      {NodeFact::kSubnetsProblem, {"swarm.network.problem.subnets", kEngine, kNetworks}},
      {NodeFact::kNamesProblem, {"swarm.network.problem.names", kEngine, kNetworks}},
      {NodeFact::kHelperProblem, {"swarm.network.problem.helper", kEngine, kNetworks}},

      {Label::kExpects, {"swarm.expects:", kTask, "The task needs existing data on its node."}},
      {Label::kStrictWriter,
       {"swarm.strict-writer", kTask,
        "The task [shares a database](volumes.md#who-may-write-to-a-database) only within its "
        "stack."}},
      {SlotNote::kHostname,
       {"swarm.hostname", kTask, "the [hostname](orchestration.md#hostnames) of its slot"}},
      {SlotNote::kStandbyFor, {"swarm.standby-for", kTask, kReplaces}},
      {SlotNote::kNeedsEndOf, {"swarm.needs-end-of", kTask, kReplaces}},
      {SlotNote::kAwaitsPorts, {"swarm.awaited-ports", kTask, kReplaces}},
      {SlotNote::kLastAttempt, {"swarm.last-attempt", kTask, kReplaces}},
      {SlotNote::kVacated, {"swarm.vacated", kTask, kStopping}},
      {SlotNote::kSignalledAt, {"swarm.signalled-at", kTask, kStopping}},
      {Label::kSlotVolumes, {"swarm.slot-volumes", kTask, kOfAgent}},
      {Label::kBorrowed, {"swarm.borrowed-volumes", kTask, kOfAgent}},
      {Label::kNamespaces, {"swarm.namespaces-of", kTask, kOfAgent}},
      {Label::kExternal, {"swarm.external-task", kTask, kOfAgent}},
      {Label::kBoot, {"swarm.boot-id", kTask, kOfAgent}},
      {Label::kRestarts, {"swarm.restarts", kTask, kOfAgent}},
      {Label::kHooks, {"swarm.hook-progress", kTask, kOfAgent}},

      {EngineNote::kStoredIn,
       {"swarm.stored-in", kVolume,
        "The files are in this [anonymous volume](../../plugins/executor-docker/README.md#volumes) "
        "of the Docker Engine."}},
      {Label::kSlotService, {"swarm.slot.service", kVolume, kOwner}},
      {Label::kSlotNumber, {"swarm.slot.number", kVolume, kOwner}},
      {Label::kSlotTarget, {"swarm.slot.target", kVolume, kOwner}},
      {Label::kCsiNodeId, {"swarm.csi-node-id", kVolume, "the CSI plugin's ID for the node"}},
      {EngineNote::kOverlay, {"swarm.overlay", kBridgeNetwork, kStandalone}},
      {EngineNote::kOverlayAddress, {"swarm.overlay.address", kBridgeNetwork, kStandalone}},

      {Label::kDefaults, {"swarm.defaults", kCluster, kMigrated}},
      {Label::kVersion, {"swarm.version", kCluster, kMigrated}},
      {Label::kTiming,
       {"swarm.raft.timing", kCluster,
        "the [election timing](../../plugins/raft/README.md#election-timing)"}},
  });
}();

template <class Id>
std::string_view LabelKey(Id id) {
  static constexpr auto kKeys = [] {
    std::array<std::string_view, kLabelRows.size()> keys;
    for (const LabelRow& row : kLabelRows) {
      if (const Id* own = std::get_if<Id>(&row.id)) keys[std::to_underlying(*own)] = row.label.key;
    }
    return keys;
  }();
  return kKeys[std::to_underlying(id)];
}

// For a row whose key is a prefix.
template <class Id>
std::string LabelKey(Id id, std::string_view name) {
  return std::string(LabelKey(id)).append(name);
}

// Returns "" if the label is absent. It does not allocate.
const std::string& LabelValue(const LabelMap& labels, std::string_view key);
// An empty `value` removes the label.
void PutLabel(std::string_view key, std::string_view value, LabelMap* labels);

}  // namespace swarm::conditions
