// Derives from the store what is backed up, in which groups, and when. Nothing else is consulted,
// so a backup becomes overdue even if it was never attempted. Threading: [any]; pure functions.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>
#include "model/service.h"
#include "policy.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::backup {

using ServicePtr = std::shared_ptr<const pb::Service>;

inline constexpr const char* kStateName = "(cluster)";
// This prefix and an ID name the temporary ("scratch") volumes and services with which a backup is
// verified.
inline constexpr std::string_view kScratchPrefix = "swarm-verify-";
bool IsScratch(const std::string& name);

// One thing to back up: a volume or folder on one node (a "copy"), the cluster's state, or a dump
// that is saved in addition to the volumes. A dump is the output of the command in a service's
// label swarm.backup.dump. A mount that no node has reported is an item without a node.
struct Item {
  const std::string& name() const { return copy.volume().name(); }
  bool is_state() const { return name() == kStateName; }
  // Returns whether this is a folder, or a volume with driver options, which may point to any path.
  bool is_of_machine() const { return name().starts_with('/') || !copy.volume().options().empty(); }
  // Returns whether a replica has its data in this copy. Services that mount the name are `users`
  // of each node's copy, so `users` cannot tell.
  bool IsClaimed() const;
  // Returns a text such as "volume shop_db on node n1".
  std::string Describe() const;

  api::LocalVolume copy;
  bool only_copy = true;
  bool disposable = false;
  bool has_data = true;  // if false, nothing is lost without a backup
  bool is_extra_dump = false;
  std::string not_covered;                  // why the item is not backed up; empty if it is
  std::map<std::string, ServicePtr> users;  // by service name
  std::map<std::string, ServicePtr> writers;
  ServicePtr dumper;  // the service whose dump is saved instead of the files
  Retention keep;
  std::set<std::string> schedules;
  api::BackupStatus status;
  WallTime created_at;
  WallTime next_at = WallTime::max();
  WallTime overdue_at = WallTime::max();
};
using Items = std::vector<Item>;

// Returns all items. The cluster's state comes last.
Items CoverageOf(const Reader& store, const api::BackupSettings& settings, WallTime now);
// Returns the items that are backed up, in groups that are saved at one instant.
std::vector<Items> GroupsOf(const Items& items);
// Returns whether `mount` refers to the item.
bool Mounts(const model::Mount& mount, const Item& item);
// Returns whether the repository is a folder of the managers, and is at or below the volume's path.
// Symbolic links are not followed.
bool ContainsRepository(const api::NodeVolume& volume, const api::BackupSettings& settings);
bool MatchesRequest(const Item& item, const api::BackupRequest& request);
cron::Zone ZoneOf(const api::BackupSettings& settings);
// Returns when the stack's newest release began, in milliseconds since 1970, or 0.
std::int64_t LastReleaseMs(const Reader& store, const std::string& stack);
bool IsReady(const Reader& store, const std::string& node_id);

}  // namespace swarm::backup
