// The faults that a node reports while it keeps running. Like the facts of node_report.h, they are
// encoded in engine labels. Views point into the description.
// Threading: [any]; pure functions.
#pragma once

#include <compare>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "conditions/names.h"
#include "swarm/task.h"

namespace swarm::conditions {

enum class FaultKind : std::uint8_t {
  kCondition,  // has a name of names.h
  kLogged,     // is named after a module that keeps logging it: see swarm/log.h
  kOutage,     // is named after an executor that cannot run tasks at present
  kNetwork,    // is named after a part of the network plugin
};

struct Fault {
  FaultKind kind;
  std::string name;  // a node can send any name
  friend std::strong_ordering operator<=>(const Fault&, const Fault&) = default;
};

using Faults = std::map<Fault, std::string>;                       // with their messages
using Messages = std::map<std::string, std::string, std::less<>>;  // by the fault's name

Messages FaultsOf(const pb::NodeDescription& node, FaultKind kind);
// Returns the node's faults of the kind kCondition. A node that is not ready has none, because its
// last report may be out of date.
Messages Of(const pb::Node& node);
// Returns "" if the node does not report the fault.
const std::string& MessageOf(const pb::NodeDescription& node, const Fault& fault);

// Sets the fault, or removes it if `message` is empty. A description without the field `engine` is
// left unchanged. Setting a label would create that field, and the scheduler would then assume that
// the node has an engine without plugins.
void Set(const Fault& fault, std::string_view message, pb::NodeDescription* node);
void Clear(FaultKind kind, pb::NodeDescription* node);
// Removes all that held only when the node last reported: its conditions, logged faults, outages
// and its reboot.
void ClearTransient(pb::NodeDescription* node);

// Returns all that the network plugin reports as wrong, and that the leader should learn at once.
// The result serves only to detect a change.
Messages UrgentNetworkFacts(const pb::NodeDescription& node);

struct Outage {
  std::string_view executor;
  std::string_view reason;
};

bool HasOutage(const pb::NodeDescription& node);
// An empty `executor` stands for the node's default executor.
std::optional<Outage> OutageOf(const pb::NodeDescription& node, std::string_view executor);

struct Restriction {
  bool avoided = false;      // the scheduler prefers other nodes
  std::string_view refusal;  // why no task can start
};

// Returns how the node's conditions restrict new tasks. A node that is only low on space still
// takes tasks that can run nowhere else. Otherwise the crash of a task would become an outage.
Restriction RestrictionOf(const pb::NodeDescription& node);

}  // namespace swarm::conditions
