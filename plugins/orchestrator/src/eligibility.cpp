#include "eligibility.h"

#include <algorithm>
#include <utility>

#include "component/nodes.h"

namespace swarm::orchestrator {

Eligibility::Eligibility(const pb::Service& service, const pb::Cluster* cluster, const View& view)
    : executor_(service.spec().task(), &service.spec().annotations(),
                constraint::RequiresImages(cluster)) {
  auto parsed = constraint::Parse(service.spec().task().placement().constraints());
  // What cannot be read constrains nothing: it was accepted by an older manager.
  if (parsed.ok()) constraints_ = *std::move(parsed);
  for (const auto& config : service.spec().task().networks()) {
    const auto network = view.Get<pb::Network>(config.target());
    if (network) drivers_.insert(constraint::DriverOf(*network));
  }
  if (constraint::UsesIngress(service.spec().endpoint())) drivers_.insert("overlay");
}

bool Eligibility::CanRun(const pb::Node& node) const {
  if (executor_.LackOn(node) != constraint::ExecutorNeed::Lack::kNone) return false;
  if (!node.description().has_engine()) return true;
  return std::all_of(drivers_.begin(), drivers_.end(), [&node](const std::string& driver) {
    return component::HasPlugin(node, "Network", driver);
  });
}

}  // namespace swarm::orchestrator
