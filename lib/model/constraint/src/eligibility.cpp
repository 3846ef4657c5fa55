#include "constraint/eligibility.h"

#include <algorithm>
#include <utility>

#include "conditions/faults.h"
#include "constraint/nodes.h"

namespace swarm::constraint {

Eligibility::Eligibility(const pb::Service& service, const Reader& reader)
    : executor_(service.spec().task(), &service.spec().annotations()) {
  auto parsed = Parse(service.spec().task().placement().constraints());
  // Invalid constraints are ignored: the store may hold them from an earlier release.
  if (parsed.ok()) constraints_ = *std::move(parsed);
  for (const auto& config : service.spec().task().networks()) {
    const auto network = reader.Get<pb::Network>(config.target());
    if (network) drivers_.insert(DriverOf(*network));
  }
  if (UsesIngress(service.spec())) drivers_.insert("overlay");
}

bool Eligibility::CanRun(const pb::Node& node) const {
  if (executor_.LackOn(node) != ExecutorNeed::Lack::kNone) return false;
  if (conditions::OutageOf(node.description(), executor_.name())) return false;
  if (!node.description().has_engine()) return true;
  return std::all_of(drivers_.begin(), drivers_.end(), [&node](const std::string& driver) {
    return HasPlugin(node, "Network", driver);
  });
}

}  // namespace swarm::constraint
