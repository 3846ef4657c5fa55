// Says which labels with the prefix `swarm.` have no effect, and what to do about it.
// Threading: [any]; pure functions.
#pragma once

#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/status.h"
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

// Fails if a label is misspelt or in the wrong place, or is a flag with another value than true or
// false. Other unknown labels pass, because tools such as swarm-cronjob use the same prefix. So do
// the labels of the `earlier` specs, which may be null, so that stored services can be changed.
Status CheckOwnLabels(
    const ::docker::swarmkit::v1::ServiceSpec& spec, const LabelList* known,
    std::initializer_list<const ::docker::swarmkit::v1::ServiceSpec*> earlier = {});

// Moves the labels that only a service can have from its containers to the service. A label stays
// if the service has it with another value. With a null `known`, it moves only the product's own.
void MoveLabelsToService(const LabelList* known, ::docker::swarmkit::v1::ServiceSpec* spec);

// Returns a bounded number of warnings for the user. `known` is null if the leader has not
// answered.
std::vector<std::string> LabelWarnings(const ::docker::swarmkit::v1::ServiceSpec& spec,
                                       const LabelList* known);
std::vector<std::string> LabelWarnings(const ::docker::swarmkit::v1::NodeSpec& spec,
                                       const LabelList* known);

}  // namespace swarm::services
