#include "hosts.h"

#include <chrono>
#include <utility>

#include "swarm/bind.h"
#include "swarm/rpc_typed.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::engine_pool {
namespace {

// An engine's node counts as down after fifteen seconds without a heartbeat. Another host must have
// taken the engine over by then.
constexpr Duration kHostPollInterval = std::chrono::seconds(2);
constexpr int kPollsUntilLost = 2;  // consecutive polls

}  // namespace

Hosts::Hosts(std::shared_ptr<Loop> loop, std::shared_ptr<Channel> manager,
             std::function<void()> lost)
    : loop_(std::move(loop)), manager_(std::move(manager)), lost_(std::move(lost)) {}

void Hosts::Follow(const std::map<std::string, bool>& hosts) {
  std::erase_if(hosts_, [&hosts](const auto& entry) { return !hosts.contains(entry.first); });
  for (const auto& [node_id, worker] : hosts) hosts_[node_id].worker = worker;
  if (hosts_.empty()) {
    timer_.reset();
  } else if (!timer_) {
    timer_ = loop_->After(kHostPollInterval, [this] { PollNodes(); });
  }
}

bool Hosts::IsLost(const std::string& node_id) const {
  const auto found = hosts_.find(node_id);
  return found != hosts_.end() && found->second.absences >= kPollsUntilLost;
}

void Hosts::PollNodes() {
  timer_ = loop_->After(kHostPollInterval, [this] { PollNodes(); });
  pb::ListNodesRequest wanted;
  for (const auto& [node_id, host] : hosts_) wanted.mutable_filters()->add_id_prefixes(node_id);
  CallOptions options;
  options.timeout = kHostPollInterval;
  CallUnary(*manager_, pb::Control::kListNodes, std::move(options), std::move(wanted),
            Bind(std::weak_ptr(loop_), std::weak_ptr(alive_), [this](const auto& listed) {
              // Without a leader, the state of the hosts is unknown.
              if (listed.ok()) OnNodes(**listed);
            }));
}

void Hosts::OnNodes(const pb::ListNodesResponse& nodes) {
  std::map<std::string, const pb::Node*> present;
  for (const pb::Node& node : nodes.nodes()) present[node.id()] = &node;
  bool lost = false;
  for (auto& [node_id, host] : hosts_) {
    const auto node = present.find(node_id);
    const bool there = node != present.end() &&
                       (host.worker ? node->second->status().state() != pb::NodeStatus::DOWN
                                    : node->second->manager_status().reachability() ==
                                          pb::RaftMemberStatus::REACHABLE);
    host.absences = there ? 0 : host.absences + 1;
    lost = lost || host.absences >= kPollsUntilLost;
  }
  if (lost) lost_();
}

}  // namespace swarm::engine_pool
