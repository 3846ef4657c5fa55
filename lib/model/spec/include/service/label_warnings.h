// Says which labels with the prefix `swarm.` have no effect, and what to do about it.
// Threading: [any]; pure functions.
#pragma once

#include <string>
#include <vector>

#include "swarmd/v1/labels.pb.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm::services {

inline constexpr char kListLabels[] = "/swarmd.v1.Labels/ListLabels";

// What the leader answers to kListLabels.
using LabelList = ::swarmd::v1::ListLabelsResponse;

// The labels that a leader lists whatever plugins it has.
LabelList LabelsWithoutPlugins();

// If not, there are no warnings, and the leader need not be asked.
bool HasOwnLabels(const ::docker::swarmkit::v1::ServiceSpec& spec);
bool HasOwnLabels(const ::docker::swarmkit::v1::NodeSpec& spec);

// A bounded number of sentences for the user. `known` is null if the leader has not answered.
std::vector<std::string> LabelWarnings(const ::docker::swarmkit::v1::ServiceSpec& spec,
                                       const LabelList* known);
std::vector<std::string> LabelWarnings(const ::docker::swarmkit::v1::NodeSpec& spec,
                                       const LabelList* known);

// The service's labels that are ignored now, and act once the cluster has these `defaults`. Sorted.
std::vector<std::string> LabelsThatBeginToAct(const ::docker::swarmkit::v1::ServiceSpec& spec,
                                              const LabelList& known, int defaults);

}  // namespace swarm::services
