// Decides which backups are good, which backup a restore takes, and which have expired. A "set"
// consists of the backups that were made on one node at one instant. A backup is "good" if its set
// is complete and it belongs to this cluster.
// Threading: [any]; pure functions.
#pragma once

#include <array>
#include <string>
#include <vector>
#include "cron/zone.h"
#include "stored.h"

namespace swarm::backup {

using api::Backup;
// Sorted oldest first.
using History = std::vector<Backup>;

inline constexpr const char* kDefaultSchedule = "0 3 * * *";

inline WallTime InstantOf(const Backup& backup) {
  return WallTime(std::chrono::milliseconds(backup.instant_ms()));
}

// How many backups to keep: the last N, and the newest backup of each of the last N hours, days,
// weeks, months and years.
struct Retention {
  // Parses a text such as "daily=7 weekly=4".
  static Result<Retention> Parse(std::string_view text);
  std::string Text() const;
  // Extends this retention so that it also keeps everything that `other` keeps.
  void Add(const Retention& other);

  std::array<int, 6> counts{};
};

// Returns the backup with this ID, or null. Also matches the original ID, because restic gives a
// snapshot a new ID when it copies or tags it.
const Backup* FindById(const History& all, const std::string& id);
inline const std::string& LastingIdOf(const Backup& backup) {
  return backup.original_id().empty() ? backup.id() : backup.original_id();
}

std::uint32_t NewestGeneration(const History& all);
// Each cluster that takes the repository over has a new generation number (generations.h). Sets
// `of_other_cluster` in the backups that the cluster with this `generation` has neither made nor
// inherited.
void MarkOtherClusters(std::uint32_t generation, History* all);

// Returns the backups whose sets are complete, including those of other clusters.
History CompleteBackups(History all);
// Returns this cluster's complete backups, up to the second `until` unless that is zero.
History GoodBackups(History all, const google::protobuf::Timestamp& until = {});
bool HasDataOf(const Backup& backup, const std::string& name);
// Returns the newest backup of the volume on that node, or null. `only_copy` says that no other
// node has such a volume. A backup from another node then qualifies if the volume was unique at
// that time too.
const Backup* NewestOf(const History& good, const std::string& name, const std::string& node_id,
                       bool only_copy);
// Returns the IDs of the backups to remove. Each backup stays for as long as its own `keep` and
// schedules have promised. Must not be called while a backup is running.
std::vector<std::string> Expired(const History& all, const cron::Zone& zone);

}  // namespace swarm::backup
