// Matches classic Swarm's expressions against nodes, and the images and containers on them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "classic/expression.h"
#include "swarm/placement.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::classic {

namespace pb = ::docker::swarmkit::v1;

// Matches the expression against the node's name and labels.
bool MatchesNode(const Expression& wanted, const pb::Node& node);
// Tries the image's name with and without its tag and digest.
bool MatchesImage(const Pattern& pattern, std::string_view image);
// Whether the node's hostname is in each of the whitelists.
bool IsListed(const std::vector<std::vector<std::string>>& lists, const pb::Node& node);
// Returns how many containers the node's label "containerslots" allows, or nothing if unlimited.
std::optional<std::uint32_t> SlotsOf(const pb::Node& node);

struct Judgement {
  Fit fit = Fit::kYes;
  const Expression* missed = nullptr;  // the unsatisfied expression that set `fit`, or null
};

// Decides whether a node satisfies the expressions. The result's `fit` is kIfNeeded if the node
// misses only preferences. `matches(i)` returns whether the pattern of expression i matches,
// regardless of == or !=.
template <class Matches>
Judgement Judge(const std::vector<Expression>& wanted, const Matches& matches) {
  Judgement out;
  for (std::size_t i = 0; i < wanted.size(); ++i) {
    if (matches(i) == wanted[i].equal) continue;
    if (!wanted[i].wish) return {Fit::kNo, &wanted[i]};
    if (out.missed == nullptr) out = {Fit::kIfNeeded, &wanted[i]};
  }
  return out;
}

}  // namespace swarm::classic
