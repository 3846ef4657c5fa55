// Tracks the cluster's volumes, their users, and which volumes a task may mount on a node.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "model/mount.h"
#include "swarm/function.h"
#include "swarm/store.h"

namespace swarm::scheduler {

using VolumePtr = std::shared_ptr<const pb::Volume>;

// Returns the mounts of a task's container that need a cluster volume.
std::vector<model::Mount> ClusterMountsOf(const pb::TaskSpec& spec);

// Threading: [loop].
class VolumeTable {
 public:
  void Set(const VolumePtr& volume);
  void Remove(const std::string& id);

  // Counts the task as a user of its volumes on its node. A `sign` of -1 undoes that.
  void Count(const Task& task, int sign);

  // Calls `look` as if the counted `task` used no volumes. This does not count as a change.
  void Without(const Task& task, Function<void()> look);

  // Returns a volume for each of the mounts, so that a task with all of them may run on the node,
  // or nullopt if a mount gets none. With `within_limits`, it respects the maximum number of
  // volumes that each of the node's plugins reports.
  std::optional<std::vector<pb::VolumeAttachment>> Choose(const std::vector<model::Mount>& mounts,
                                                          const pb::Node& node,
                                                          bool within_limits = true);

  // Pass false while volumes must not be written. Then no task gets a volume, and no volume is
  // unpublished.
  void SetWritable(bool writable);

  // Whether a volume has changed or lost users since the last call, so waiting tasks may fit now.
  bool TakeChanged();
  // Returns the volumes that have lost their last user on some node since the last call. They may
  // still be published there.
  std::set<std::string> TakeUnused();
  // Marks volumes as unused again, because they have yet to be unpublished.
  void PutBackUnused(const std::vector<std::string>& ids) {
    unused_.insert(ids.begin(), ids.end());
  }

 private:
  struct Entry {
    VolumePtr volume;                               // null if the volume does not exist (yet)
    std::map<std::string, int, std::less<>> nodes;  // the number of mounts, by node
    int users = 0;
    int writers = 0;
  };
  // The volume limit of one plugin on one node.
  struct Limit {
    std::size_t most = 0;
    std::set<std::string_view> volumes = {};  // the volumes that count against the limit
  };
  using Limits = std::map<std::string_view, Limit>;  // by driver

  Limits LimitsOf(const pb::Node& node) const;
  static bool IsFree(const Entry& entry, const model::Mount& mount, const pb::Node& node);
  // Returns null if no volume is free for the mount.
  Entry* ChooseOne(const model::Mount& mount, const pb::Node& node, const Limits& limits,
                   std::string& id);
  void Use(const std::string& id, const std::string& node_id, bool writes, int sign);
  void CountOn(const std::string& node_id, const std::string& id, int sign);
  void Unindex(const pb::Volume& volume);

  std::map<std::string, Entry> entries_;
  std::map<std::string, std::set<std::string>, std::less<>> by_source_;
  // By node and volume: the number of mounts there, plus 1 while the volume's publish_status lists
  // the node.
  std::map<std::string, std::map<std::string, int>> by_node_;
  std::set<std::string> unused_;
  bool changed_ = false;
  bool writable_ = true;
};

// Tells the nodes on which no task uses the volume to unpublish it.
Status TakeFromUnusedNodes(Transaction& tx, const std::string& volume_id);
// Whether the volume, in its present state, may be published on the node.
bool MayPublish(const Transaction& tx, const std::string& volume_id, const std::string& node_id);
// Adds the node to the volume's publish_status as PENDING_PUBLISH, unless it is listed already.
Status Publish(Transaction& tx, const std::string& volume_id, const std::string& node_id);

}  // namespace swarm::scheduler
