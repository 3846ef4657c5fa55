#include "tasks/missed_starts.h"

#include <chrono>
#include <string>

#include "filters.h"

namespace swarm::dockerapi {

void MissedStarts::Apply(Request* head, WallTime now) {
  constexpr std::chrono::seconds kGap(10);
  if (head->path == "/containers/json") last_list_ = now;
  // Docker's own client prints events for people and scripts, who expect only new ones.
  if (head->path != "/events" || last_list_.load() < now - kGap || head->query.contains("since") ||
      head->query.contains("until") || head->Header("user-agent").starts_with("Docker-Client/"))
    return;
  const auto filters = Filters::Read(head->Query("filters"), {"type"});
  if (!filters.ok() || filters->Of("type").size() != 1 || !filters->Fits("type", "container"))
    return;
  head->query.emplace("since",
                      std::to_string((now - kGap).time_since_epoch() / std::chrono::seconds(1)));
}

}  // namespace swarm::dockerapi
