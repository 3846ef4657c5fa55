#include "message.h"

#include <absl/strings/str_replace.h>
#include <absl/strings/str_split.h>

#include <algorithm>
#include <vector>

#include "kit/text.h"

namespace swarm::notify {
namespace {

constexpr std::size_t kRoomForCounts = 150;

// The chat services share no escape syntax, and have no plain-text mode. Slack and Mattermost
// interpret "<!channel>" even in a code span. So special characters are replaced by look-alikes.
std::string Sanitized(std::string_view text, std::size_t longest = kLongestReason) {
  return absl::StrReplaceAll(kit::PrintableLine(text, longest),
                             {{"<", "‹"}, {">", "›"}, {"@", "＠"}, {"&", "＆"}});
}

}  // namespace

std::string Literal(std::string_view text, std::size_t longest) {
  std::string out = Sanitized(text, longest);
  std::ranges::replace(out, '`', '\'');
  // Pad an empty text, because two adjacent backticks would open a code span.
  return "`" + (out.empty() ? " " : out) + "`";
}

Alert AlertOf(const Problem& problem) {
  return {problem.key,
          Sanitized(problem.subject) + (problem.name.empty() ? "" : " " + Literal(problem.name)),
          Sanitized(problem.summary) +
              (problem.detail.empty() ? "" : ": " + Literal(problem.detail, kLongestReason)),
          Sanitized(problem.recovery),
          problem.notify_after,
          problem.urgent,
          problem.since};
}

std::string RecoveryText(const View& view, const std::string& key, const std::string& recovery) {
  const std::vector<std::string> parts = absl::StrSplit(key, '/');
  if (recovery.empty() || parts.size() < 2) return recovery;
  if (parts[0] == "service") {
    const auto service = view.Get<pb::Service>(parts[1]);
    if (!service) return "was removed";
    const pb::ServiceSpec& spec = service->spec();
    if (spec.annotations().labels().contains("swarm.stopped")) return "was stopped";
    if (spec.has_replicated() && spec.replicated().replicas() == 0) return "was scaled to 0";
  }
  const bool of_node = parts[0] == "node" || parts[0] == "certificate";
  return of_node && !view.Get<pb::Node>(parts[1]) ? "was removed" : recovery;
}

std::string MessageText(const std::string& heading, const News& news, WallTime now) {
  std::string text = heading;
  const auto add = [&text](const std::string& line) {
    if (text.size() + line.size() + kRoomForCounts > kLongestMessage) return false;
    text += "\n" + line;
    return true;
  };
  std::vector<AlertPtr> begun = news.begun;
  std::ranges::stable_partition(begun, [](const AlertPtr& alert) { return alert->urgent; });
  std::size_t more_problems = 0;
  for (const AlertPtr& alert : begun) {
    // The chat shows when the message was sent, so mention the start only if it was much earlier.
    const bool late = alert->since != WallTime() && alert->since < now - std::chrono::minutes(1);
    if (!add("🔴 " + alert->subject + " " + alert->problem +
             (late ? " (since " + kit::DateText(alert->since) + ")" : "")))
      ++more_problems;
  }
  std::size_t more_ends = 0;
  for (const auto& [key, ended] : news.ended) {
    if (!ended.recovery.empty() && !add("🟢 " + ended.subject + " " + ended.recovery)) ++more_ends;
  }
  if (more_problems > 0) {
    text += "\n🔴 and " + std::to_string(more_problems) +
            " more: see `swarmctl service ls` and `swarmctl node ls`";
  }
  if (more_ends > 0) text += "\n🟢 and " + std::to_string(more_ends) + " more";
  return text;
}

}  // namespace swarm::notify
