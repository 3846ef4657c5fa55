// Which backups are good, which one a restore takes, and which have expired.
// Threading: [any]; pure functions.
#pragma once

#include <array>
#include <string>
#include <vector>
#include "cron/zone.h"
#include "stored.h"

namespace swarm::backup {

using api::Backup;
// The oldest first.
using History = std::vector<Backup>;

inline constexpr const char* kUsualSchedule = "0 3 * * *";

inline WallTime InstantOf(const Backup& backup) {
  return WallTime(std::chrono::milliseconds(backup.instant_ms()));
}

// For how many of the last backups, hours, days, weeks, months and years the newest one is kept.
struct Retention {
  // Such as "daily=7 weekly=4".
  static Result<Retention> Parse(std::string_view text);
  std::string Text() const;
  // Then it keeps what either has kept.
  void Add(const Retention& other);

  std::array<int, 6> counts{};
};

// restic gives a snapshot a new ID when it copies or tags it.
const Backup* FindById(const History& all, const std::string& id);
inline const std::string& LastingIdOf(const Backup& backup) {
  return backup.original_id().empty() ? backup.id() : backup.original_id();
}

std::uint32_t NewestGeneration(const History& all);
// Marks the backups whose data the cluster of that generation never had.
void MarkOtherClusters(std::uint32_t generation, History* all);

// Those whose sets are complete, also of other clusters.
History CompleteBackups(History all);
// The complete ones of this cluster, up to the second `until` if that is not zero.
History GoodBackups(History all, const google::protobuf::Timestamp& until = {});
bool HasDataOf(const Backup& backup, const std::string& name);
// The newest that belongs to a copy of a volume, or null.
const Backup* NewestOf(const History& good, const std::string& name, const std::string& node_id,
                       bool only_copy);
// The IDs of what is to be removed. Each backup stays for as long as its own `keep` and schedules
// have promised. No backup must be under way.
std::vector<std::string> Expired(const History& all, const cron::Zone& zone);

}  // namespace swarm::backup
