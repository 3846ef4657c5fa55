#include "history.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>
#include <tuple>
#include "base/strings.h"

namespace swarm::backup {
namespace {

constexpr std::string_view kPeriods[] = {"last", "hourly", "daily", "weekly", "monthly", "yearly"};

using SetKey = std::tuple<std::int64_t, std::string, int>;
SetKey SetOf(const Backup& backup) {
  return {backup.instant_ms(), backup.node_id(), backup.kind()};
}

// Numbers for the periods in which the backup was made.
std::array<std::int64_t, 6> PeriodsOf(const Backup& backup, const cron::Zone& zone) {
  const absl::CivilHour hour =
      absl::ToCivilHour(absl::FromUnixMillis(backup.instant_ms()), zone.rules());
  const std::int64_t day = absl::CivilDay(hour) - absl::CivilDay(1969, 12, 29);  // a Monday
  return {backup.instant_ms(),
          hour - absl::CivilHour(),
          day,
          day / 7,
          absl::CivilMonth(hour) - absl::CivilMonth(),
          hour.year()};
}

// Periods without a backup do not count, so no backup expires unless a newer one is made.
void AddKept(const std::vector<const Backup*>& series, const cron::Zone& zone,
             std::set<SetKey>* kept) {
  auto left = Retention::Parse(series.back()->keep());
  std::array<std::int64_t, 6> newer{};
  for (auto backup = series.rbegin(); backup != series.rend(); ++backup) {
    const auto periods = PeriodsOf(**backup, zone);
    for (std::size_t i = 0; i < periods.size(); ++i) {
      if (!left.ok() || (periods[i] != newer[i] && left->counts[i]-- > 0))
        kept->insert(SetOf(**backup));
    }
    newer = periods;
  }
}

}  // namespace

Result<Retention> Retention::Parse(std::string_view text) {
  const Status bad(
      Code::kInvalidArgument,
      "write such as daily=7,weekly=4, with 1 to 1000 for any of " + base::Join(kPeriods, ", "));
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

History GoodBackups(History all, const google::protobuf::Timestamp& until) {
  std::map<SetKey, std::set<std::string>> parts;
  for (const Backup& backup : all) parts[SetOf(backup)].insert(backup.name());
  std::erase_if(all, [&](const Backup& backup) {
    return parts[SetOf(backup)].size() < backup.parts() ||
           (until.seconds() != 0 && backup.instant_ms() / 1000 > until.seconds());
  });
  return all;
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
  // Backups without data are a series of their own, so they push out no others.
  std::map<std::tuple<int, std::string, std::string, std::string, bool>, std::vector<const Backup*>>
      series;
  for (const Backup& backup : good) {
    if (backup.kind() == Backup::IMAGE) continue;
    // The dump of an empty database is not empty, so those of a lost node are a series too.
    const bool of_any_node = backup.only_copy() && backup.kind() != Backup::DUMP;
    series[{backup.kind(), backup.name(), backup.stack(), of_any_node ? "" : backup.node_id(),
            backup.file_bytes() == 0}]
        .push_back(&backup);
  }
  std::set<SetKey> kept;
  for (const auto& [key, backups] : series) AddKept(backups, zone, &kept);
  std::set<std::string> images;
  std::int64_t last_state = 0;
  for (const Backup& backup : good) {
    if (backup.kind() != Backup::CLUSTER || !kept.contains(SetOf(backup))) continue;
    images.insert(backup.images().begin(), backup.images().end());
    last_state = backup.instant_ms();
  }
  std::vector<std::string> expired;
  for (const Backup& backup : all) {
    const bool is_needed = backup.kind() == Backup::IMAGE
                               ? images.contains(backup.id()) || backup.instant_ms() > last_state
                               : kept.contains(SetOf(backup));
    // What is left of an incomplete set may be all that there is of a volume.
    const Backup* newest =
        is_needed ? nullptr : NewestOf(good, backup.name(), backup.node_id(), backup.only_copy());
    const bool is_superseded = backup.kind() == Backup::IMAGE ||
                               (newest != nullptr && newest->instant_ms() > backup.instant_ms());
    if (!is_needed && is_superseded) expired.push_back(backup.id());
  }
  return expired;
}

}  // namespace swarm::backup
