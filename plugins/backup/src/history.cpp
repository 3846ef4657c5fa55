#include "history.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <tuple>
#include "base/strings.h"
#include "cron/expression.h"

namespace swarm::backup {
namespace {

constexpr std::string_view kPeriods[] = {"last", "hourly", "daily", "weekly", "monthly", "yearly"};

using SetKey = std::tuple<std::int64_t, std::string, int>;
SetKey SetOf(const Backup& backup) {
  return {backup.instant_ms(), backup.node_id(), backup.kind()};
}

// Returns a number for each retention period (backup, hour, day, ...) that contains the instant.
std::array<std::int64_t, 6> PeriodsOf(std::int64_t instant_ms, const cron::Zone& zone) {
  const absl::CivilHour hour = absl::ToCivilHour(absl::FromUnixMillis(instant_ms), zone.rules());
  const std::int64_t day = absl::CivilDay(hour) - absl::CivilDay(1969, 12, 29);  // a Monday
  return {instant_ms,
          hour - absl::CivilHour(),
          day,
          day / 7,
          absl::CivilMonth(hour) - absl::CivilMonth(),
          hour.year()};
}

using Series = std::vector<const Backup*>;

// Adds the sets that the series' retention keeps to `kept`. `later` has the instants of further
// backups, which use up the retention's counts first. Periods without a backup do not count, so no
// backup expires unless a newer one is made.
void AddKept(const Series& series, const std::vector<std::int64_t>& later, const cron::Zone& zone,
             std::set<SetKey>* kept) {
  auto left = Retention::Parse(series.back()->keep());
  std::array<std::int64_t, 6> newer{};
  const auto keeps = [&](std::int64_t instant_ms) {
    const auto periods = PeriodsOf(instant_ms, zone);
    bool is_kept = !left.ok();
    for (std::size_t i = 0; left.ok() && i < periods.size(); ++i)
      is_kept = (periods[i] != newer[i] && left->counts[i]-- > 0) || is_kept;
    newer = periods;
    return is_kept;
  };
  std::for_each(later.rbegin(), later.rend(), keeps);
  for (auto backup = series.rbegin(); backup != series.rend(); ++backup) {
    if (keeps((*backup)->instant_ms())) kept->insert(SetOf(**backup));
  }
}

// `last` is the last backup of an earlier policy, and `successors` are the backups after it.
// Returns the instants at which the schedules of `last` would have made backups between the first
// and the last successor. Omitting instants is safe: it only keeps more backups.
std::vector<std::int64_t> ContinuationOf(const Backup& last, const Series& successors,
                                         const cron::Zone& zone) {
  if (successors.empty()) return {};
  constexpr std::size_t kAllUpTo = 1000;  // the largest count that a Retention can have
  constexpr std::size_t kMost = 100'000;
  std::set<std::int64_t> instants;
  for (const std::string& text : last.schedules()) {
    const auto schedule = cron::Expression::Parse(text);
    cron::Time after = std::chrono::floor<std::chrono::seconds>(InstantOf(*successors.front()));
    for (std::size_t count = 1; schedule.ok() && count < kMost; ++count) {
      const auto next = schedule->Next(after, zone);
      const std::int64_t next_ms =
          next ? next->time_since_epoch() / std::chrono::milliseconds(1) : INT64_MAX;
      if (next_ms > successors.back()->instant_ms()) break;
      instants.insert(next_ms);
      after = *next + std::chrono::minutes(count < kAllUpTo ? 0 : 59);
    }
  }
  return {instants.begin(), instants.end()};
}

// Adds the sets to keep of one volume's backups to `kept`. A policy is a retention with its
// schedules. Each policy's backups expire as if that policy had continued (ContinuationOf), so a
// later policy cannot make them expire sooner. Backups that a deployer requested are counted
// separately. Whatever the newest retention would keep of all backups is kept too.
void AddKeptOfVolume(const Series& all, const cron::Zone& zone, std::set<SetKey>* kept) {
  std::map<std::tuple<std::string, std::string, bool>, Series> by_policy;
  std::map<std::string, std::string> schedules_by_keep;
  for (auto backup = all.rbegin(); backup != all.rend(); ++backup) {
    // Release 0.4.0 did not record schedules.
    std::string& schedules = schedules_by_keep[(*backup)->keep()];
    if (!(*backup)->schedules().empty()) schedules = base::Join((*backup)->schedules(), "\n");
    Series& series = by_policy[{(*backup)->keep(), schedules, (*backup)->by_deployer()}];
    series.insert(series.begin(), *backup);
  }
  for (const auto& [policy_key, series] : by_policy) {
    Backup last = *series.back();
    if (last.schedules().empty()) last.add_schedules(kDefaultSchedule);
    Series successors(std::ranges::find(all, series.back()) + 1, all.end());
    std::erase_if(successors, [](const Backup* backup) { return backup->by_deployer(); });
    AddKept(series, ContinuationOf(last, successors, zone), zone, kept);
  }
  AddKept(all, {}, zone, kept);
}

// Returns when the dump's volume was created, or 0. Release 0.4.0 did not record that time, so it
// is then taken from a later dump of the same volume.
std::int64_t VolumeCreationOf(const Backup& dump, const History& good) {
  if (dump.changed_since() != 0) return dump.changed_since();
  const auto later = std::ranges::find_if(good, [&dump](const Backup& other) {
    return other.kind() == Backup::DUMP && other.name() == dump.name() &&
           other.node_id() == dump.node_id() && other.changed_since() != 0 &&
           other.changed_since() <= dump.instant_ms() / 1000;
  });
  return later == good.end() ? 0 : later->changed_since();
}

}  // namespace

Result<Retention> Retention::Parse(std::string_view text) {
  const Status bad(
      Code::kInvalidArgument,
      "write a rule such as daily=7,weekly=4, with a number from 1 to 1000 for any of " +
          base::Join(kPeriods, ", "));
  Retention out;
  for (const std::string& rule : base::SplitNonEmpty(base::ToLower(text), ", \t\r\n")) {
    const std::vector<std::string> sides = base::Split(rule, '=');
    const auto* period = std::ranges::find(kPeriods, sides.front());
    if (sides.size() != 2 || period == std::end(kPeriods)) return bad;
    int& count = out.counts[static_cast<std::size_t>(period - kPeriods)];
    const char* end = sides[1].data() + sides[1].size();
    if (count != 0 || std::from_chars(sides[1].data(), end, count).ptr != end || count < 1 ||
        count > 1000)
      return bad;
  }
  if (out.Text().empty()) return bad;
  return out;
}

std::string Retention::Text() const {
  std::vector<std::string> rules;
  for (std::size_t i = 0; i < counts.size(); ++i) {
    if (counts[i] > 0) rules.push_back(std::string(kPeriods[i]) + "=" + std::to_string(counts[i]));
  }
  return base::Join(rules, " ");
}

void Retention::Add(const Retention& other) {
  for (std::size_t i = 0; i < counts.size(); ++i) counts[i] = std::max(counts[i], other.counts[i]);
}

const Backup* FindById(const History& all, const std::string& id) {
  const auto found = std::ranges::find_if(all, [&id](const Backup& backup) {
    return !id.empty() && (backup.id() == id || backup.original_id() == id);
  });
  return found == all.end() ? nullptr : &*found;
}

std::uint32_t NewestGeneration(const History& all) {
  return all.empty() ? 0 : std::ranges::max(all, {}, &Backup::generation).generation();
}

void MarkOtherClusters(std::uint32_t generation, History* all) {
  std::map<std::uint32_t, std::int64_t> own_until = {{generation, INT64_MAX}};
  for (bool goes_on = true; goes_on;) {
    const auto start = std::ranges::find_if(*all, [generation](const Backup& backup) {
      return backup.kind() == Backup::GENERATION && backup.generation() == generation;
    });
    // Somebody may have removed the generation's start marker with restic.
    const std::uint32_t earlier =
        start != all->end() ? start->continues_generation() : generation - 1;
    const std::int64_t until = start != all->end() ? start->continues_until_ms() : INT64_MAX;
    goes_on = earlier < generation && own_until.size() < all->size();
    if (goes_on) own_until[earlier] = std::min(own_until[generation], until);
    generation = earlier;
  }
  for (Backup& backup : *all) {
    const auto own = own_until.find(backup.generation());
    // An image's backup belongs to all clusters.
    backup.set_of_other_cluster(backup.kind() != Backup::IMAGE &&
                                (own == own_until.end() || backup.instant_ms() > own->second));
  }
}

History CompleteBackups(History all) {
  std::map<SetKey, std::set<std::string>> parts;
  for (const Backup& backup : all) parts[SetOf(backup)].insert(backup.name());
  std::erase_if(all, [&](const Backup& backup) {
    return backup.kind() > Backup::CLUSTER || parts[SetOf(backup)].size() < backup.parts();
  });
  return all;
}

History GoodBackups(History all, const google::protobuf::Timestamp& until) {
  History good = CompleteBackups(std::move(all));
  std::erase_if(good, [&](const Backup& backup) {
    return backup.of_other_cluster() ||
           (until.seconds() != 0 && backup.instant_ms() / 1000 > until.seconds());
  });
  return good;
}

bool HasDataOf(const Backup& backup, const std::string& name) {
  return backup.kind() != Backup::IMAGE &&
         (backup.name() == name || std::ranges::count(backup.other_names(), name) > 0);
}

const Backup* NewestOf(const History& good, const std::string& name, const std::string& node_id,
                       bool only_copy) {
  const auto found = std::find_if(good.rbegin(), good.rend(), [&](const Backup& backup) {
    return HasDataOf(backup, name) &&
           (backup.node_id() == node_id || (only_copy && backup.only_copy()));
  });
  return found == good.rend() ? nullptr : &*found;
}

std::vector<std::string> Expired(const History& all, const cron::Zone& zone) {
  const History good = GoodBackups(all);
  // Backups without data are a series of their own, so that they make no backup with data expire.
  std::map<std::tuple<int, std::string, std::string, std::string, bool, std::int64_t>, Series>
      series;
  for (const Backup& backup : good) {
    if (backup.kind() == Backup::IMAGE) continue;
    // Dumps get a new series on each node, and whenever their volume is re-created. Otherwise dumps
    // of a new, empty database would make the older dumps expire: such dumps are not empty, so the
    // test of `file_bytes` does not separate them.
    const bool of_any_node = backup.only_copy() && backup.kind() != Backup::DUMP;
    series[{backup.kind(), backup.name(), backup.stack(), of_any_node ? "" : backup.node_id(),
            backup.file_bytes() == 0,
            backup.kind() == Backup::DUMP ? VolumeCreationOf(backup, good) : 0}]
        .push_back(&backup);
  }
  std::set<SetKey> kept;
  for (const auto& [key, backups] : series) AddKeptOfVolume(backups, zone, &kept);
  std::set<std::string> images;
  std::int64_t last_state = 0;
  for (const Backup& backup : all) {
    if (backup.kind() != Backup::CLUSTER) continue;
    if (kept.contains(SetOf(backup))) last_state = backup.instant_ms();
    if (kept.contains(SetOf(backup)) || backup.of_other_cluster())
      images.insert(backup.images().begin(), backup.images().end());
  }
  const auto is_needed = [&](const Backup& backup) {
    if (backup.kind() == Backup::IMAGE) {
      return images.contains(backup.id()) || images.contains(backup.original_id()) ||
             backup.instant_ms() > last_state;
    }
    const bool is_draft = backup.kind() == Backup::DRAFT;
    if (backup.kind() == Backup::GENERATION || (backup.of_other_cluster() && !is_draft) ||
        kept.contains(SetOf(backup)))
      return true;
    // Keep a draft (a preliminary backup, see save_volumes.cpp) or a part of an incomplete set
    // until the volume has a newer good backup.
    const Backup* newest = NewestOf(good, is_draft ? backup.draft_of() : backup.name(),
                                    backup.node_id(), backup.only_copy());
    return newest == nullptr || newest->instant_ms() <= backup.instant_ms();
  };
  std::vector<std::string> expired;
  bool has_backup = false;
  for (const Backup& backup : all) {
    if (is_needed(backup)) continue;
    expired.push_back(backup.id());
    has_backup = has_backup || backup.kind() != Backup::DRAFT;
  }
  // Delete nothing if only drafts have expired: they take almost no space, and the storage may
  // refuse deletions.
  if (!has_backup) expired.clear();
  return expired;
}

}  // namespace swarm::backup
