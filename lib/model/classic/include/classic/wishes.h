// Reads classic Swarm's placement rules (affinities, constraints and whitelists) from the labels
// and the environment of a service or container. `Wishes` holds both mandatory rules and
// preferences.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "classic/expression.h"
#include "swarm/status.h"
#include "swarmkit/v1/specs.pb.h"

namespace swarm::classic {

namespace pb = ::docker::swarmkit::v1;

struct Wishes {
  std::vector<Expression> affinities;
  std::vector<Expression> constraints;
  std::vector<std::vector<std::string>> whitelists;  // a node must be in every list
};

// An environment entry, such as "constraint:node==n1", converted to an entry of a label's list.
struct LabelEntry {
  std::string_view label;       // "com.docker.swarm.constraints"
  std::string_view expression;  // "node==n1"
};
// Returns nothing if the entry is not an expression.
std::optional<LabelEntry> AsLabelEntry(std::string_view environment);

// Fails with InvalidArgument if an expression is invalid, or if there are too many.
Result<Wishes> WishesOf(const pb::Annotations& service, const pb::ContainerSpec& container);

// Checks that a service with this specification may be stored: its expressions are valid, or have
// the same error as those of `stored`. `stored` is null for a new service.
Status CheckWishes(const pb::ServiceSpec& spec, const pb::ServiceSpec* stored);

}  // namespace swarm::classic
