// What a service or a container asks for in the classic way: in its labels, or in the environment.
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
  std::vector<std::vector<std::string>> whitelists;  // a node must be in each of them
};

// An entry of the environment, such as "constraint:node==n1", as one of a label's list.
struct LabelEntry {
  std::string_view label;       // "com.docker.swarm.constraints"
  std::string_view expression;  // "node==n1"
};
// Nothing: it is no expression.
std::optional<LabelEntry> AsLabelEntry(std::string_view environment);

// InvalidArgument if one cannot be read, or if there are too many.
Result<Wishes> WishesOf(const pb::Annotations& service, const pb::ContainerSpec& container);

// Whether a service with this specification may be stored: its wishes can be read, or are as wrong
// as those of the one that is `stored` already. Null: it is new.
Status CheckWishes(const pb::ServiceSpec& spec, const pb::ServiceSpec* stored);

}  // namespace swarm::classic
