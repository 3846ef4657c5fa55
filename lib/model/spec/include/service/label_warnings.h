// Says which labels with the prefix `swarm.` have no effect, and what to do about it.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "swarmd/v1/labels.pb.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm::services {

// The leader's response to ListLabels.
using LabelList = ::swarmd::v1::ListLabelsResponse;

// Whether only swarmd and swarmctl write the label, on whatever object.
bool IsWrittenLabel(std::string_view label);

// Returns the labels that every leader lists, regardless of its plugins.
LabelList LabelsWithoutPlugins();

// Whether the spec has `swarm.` labels. If not, the caller need not ask the leader.
bool HasOwnLabels(const ::docker::swarmkit::v1::ServiceSpec& spec);
bool HasOwnLabels(const ::docker::swarmkit::v1::NodeSpec& spec);

// Returns a bounded number of warnings for the user. `known` is null if the leader has not
// answered.
std::vector<std::string> LabelWarnings(const ::docker::swarmkit::v1::ServiceSpec& spec,
                                       const LabelList* known);
std::vector<std::string> LabelWarnings(const ::docker::swarmkit::v1::NodeSpec& spec,
                                       const LabelList* known);

}  // namespace swarm::services
