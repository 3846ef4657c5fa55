#include "absent_workers.h"

#include <algorithm>
#include <string>

#include "backup/restore_record.h"
#include "base/host_port.h"
#include "constraint/nodes.h"
#include "gossip/manager_notice.h"
#include "introduction.h"
#include "peers/peers.h"
#include "swarm/times.h"

namespace swarm::gossip {

// A copy of a sole manager's disk, or a backup that was restored as a drill, has the cluster's
// certificates too. It must not take over the original's workers. So the leader notifies a worker
// only if some other node is READY, and that node joined the cluster both before the worker
// disconnected and before any restore.
std::vector<Question> NoticesForAbsentWorkers(const View& view, const NodeInfo& leader) {
  const auto nodes = view.Find<pb::Node>(By::All());
  if (!nodes.ok() || leader.advertise_address.empty()) return {};
  WallTime oldest_follower = WallTime::max();
  for (const auto& node : *nodes) {
    if (node->id() != leader.node_id && node->status().state() == pb::NodeStatus::READY)
      oldest_follower = std::min(oldest_follower, ToWallTime(node->meta().created_at()));
  }
  const auto restore = backup::LastRestore(view);
  if (restore && oldest_follower > restore->time) return {};
  std::vector<Question> notices;
  for (const auto& node : *nodes) {
    if (node->status().state() == pb::NodeStatus::READY || node->role() != pb::WORKER ||
        oldest_follower > ToWallTime(node->meta().updated_at()))
      continue;
    const std::string address = base::HostOf(node->status().addr());
    if (IsUsable(address) && constraint::HasPlugin(*node, "Network", "overlay") &&
        peers::RunsSwarmd(node->description()))
      notices.push_back({address, ManagerNotice{node->id(), leader.advertise_address}.Encode()});
  }
  return notices;
}

}  // namespace swarm::gossip
