#include "tasks/missed_starts.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "filters.h"

namespace swarm::dockerapi {

void MissedStarts::Apply(Request* head, WallTime now) {
  constexpr std::chrono::seconds kLongestGap(10);
  constexpr std::size_t kMostLists = 256;
  const bool is_list = head->path == "/containers/json";
  if (!is_list && head->path != "/events") return;
  List asked{std::string(head->Header("user-agent")),
             std::chrono::floor<std::chrono::seconds>(now)};
  // Docker's own client prints events for people and scripts, who expect only new ones.
  if (asked.client.starts_with("Docker-Client/")) return;
  const std::scoped_lock lock(mutex_);
  while (!lists_.empty() &&
         (lists_.front().second < now - kLongestGap || lists_.size() > kMostLists))
    lists_.pop_front();
  if (is_list) {
    if (!std::ranges::contains(lists_, asked)) lists_.push_back(std::move(asked));
    return;
  }
  // Take the oldest, because a later list may come from another proxy of the same kind.
  const auto list = std::ranges::find(lists_, asked.client, &List::client);
  if (list == lists_.end() || head->query.contains("since") || head->query.contains("until"))
    return;
  const auto filters = Filters::Read(head->Query("filters"), {"type"});
  if (!filters.ok() || filters->Of("type").size() != 1 || !filters->Fits("type", "container"))
    return;
  head->query.emplace("since",
                      std::to_string(list->second.time_since_epoch() / std::chrono::seconds(1)));
}

}  // namespace swarm::dockerapi
