#include "node/removed_nodes.h"

#include <utility>

#include "base/cluster_name.h"

namespace swarm::node {
namespace {

// Open streams live on for so long: over them a node hears that its tasks are to end.
constexpr Duration kFarewell = std::chrono::seconds(3);

}  // namespace

RemovedNodes::RemovedNodes(Store& store, Loop& loop, rpc::RouterImpl& router, Listeners& listeners)
    : loop_(loop), router_(router), listeners_(listeners) {
  auto [view, subscription] =
      store.ReadAndWatch({{Table::kCluster}}, loop, [this](const CommitPtr& commit) {
        for (const Event& event : commit->events) {
          if (event.table != Table::kCluster || event.change == Change::kRemove) continue;
          Follow(*event.As<pb::Cluster>());
        }
      });
  subscription_ = std::move(subscription);
  auto clusters = view->Find<pb::Cluster>(By::Name(base::kClusterName));
  if (clusters.ok() && !clusters->empty()) Follow(*clusters->front());
}

RemovedNodes::~RemovedNodes() {
  subscription_.reset();
  router_.SetBlacklist(nullptr);
}

void RemovedNodes::Follow(const pb::Cluster& cluster) {
  if (cluster.spec().annotations().name() != base::kClusterName) return;
  std::set<std::string, std::less<>> now;
  for (const auto& [node_id, certificate] : cluster.blacklisted_certificates()) now.insert(node_id);
  if (now == removed_) return;
  const auto before = std::exchange(removed_, std::move(now));
  router_.SetBlacklist(
      [removed = std::make_shared<const std::set<std::string, std::less<>>>(removed_)](
          std::string_view node_id) { return removed->contains(node_id); });
  for (const std::string& node_id : removed_) {
    if (before.contains(node_id)) continue;
    closing_[node_id] = loop_.After(kFarewell, [this, id = node_id] {
      auto fired = std::move(closing_.extract(id).mapped());
      listeners_.CloseConnectionsOf(id);
    });
  }
}

}  // namespace swarm::node
