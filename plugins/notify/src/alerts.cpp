#include "alerts.h"

#include <algorithm>
#include <array>
#include <string_view>
#include <utility>

namespace swarm::notify {
namespace {

// How long a problem must be absent to count as ended, indexed by how often it has come back. A
// flapping object thus soon counts as failing continuously.
constexpr std::array<std::chrono::seconds, 4> kResolveDelays = {
    std::chrono::seconds(20), std::chrono::minutes(2), std::chrono::minutes(10),
    std::chrono::minutes(30)};
constexpr Duration kEndedAlertRetention = std::chrono::hours(1);

std::string_view ObjectOf(std::string_view key) {
  return key.substr(0, key.find('/', key.find('/') + 1));
}

}  // namespace

void Alerts::Resume(const std::string& key) { open_[key].firing = true; }

void Alerts::NoteSeen(Alert alert, SteadyTime now) {
  OpenAlert& open = open_[alert.key];
  if (const auto ended = ended_.extract(alert.key)) {
    open.relapses = std::min<int>(ended.mapped().relapses + 1, kResolveDelays.size() - 1);
  }
  // Short failures add up, unless the problem is absent for its resolve delay between them.
  if (open.seen_at) open.seen_for += now - *open.seen_at;
  open.seen_at = now;
  open.absent_since.reset();
  open.firing = open.firing || open.seen_for >= alert.fire_after;
  open.alert = std::make_shared<const Alert>(std::move(alert));
}

Firing Alerts::Step(Findings findings, SteadyTime now) {
  std::erase_if(ended_,
                [now](const auto& one) { return now - one.second.at > kEndedAlertRetention; });
  bool too_many = false;
  for (Alert& alert : findings.alerts) {
    if (open_.contains(alert.key) || open_.size() < (alert.urgent ? kMaxAlerts : kMaxAlerts / 2)) {
      NoteSeen(std::move(alert), now);
    } else {
      too_many = true;
    }
  }
  if (too_many) {
    NoteSeen({"cluster/alerts/too-many",
              "The cluster",
              "has too many problems to report each of them",
              "has fewer problems now",
              {},
              true},
             now);
  }

  Firing firing;
  for (auto next = open_.begin(); next != open_.end();) {
    auto& [key, open] = *next;
    if (open.seen_at != now) {
      open.seen_at.reset();
      const bool reports_recovery = !open.alert || !open.alert->recovery.empty();
      const bool unchecked = findings.may_lack_checks && !open.alert &&
                             !key.starts_with("service/") && !key.starts_with("node/");
      const bool held =
          unchecked || (reports_recovery && findings.undecided.contains(ObjectOf(key)));
      if (held || !open.absent_since) open.absent_since = now;
    }
    if (open.absent_since && now - *open.absent_since >= kResolveDelays.at(open.relapses)) {
      const bool remembered = open.firing || open.relapses > 0;
      if (remembered && ended_.size() < kMaxAlerts) ended_[key] = {now, open.relapses};
      next = open_.erase(next);
      continue;
    }
    if (open.firing) firing.emplace_hint(firing.end(), key, open.alert);
    ++next;
  }
  return firing;
}

}  // namespace swarm::notify
