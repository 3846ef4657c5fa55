#include "problem_listing.h"

#include <algorithm>
#include <array>
#include <map>
#include <set>

#include "base/strings.h"
#include "kit/text.h"
#include "plugin_list/plugin_list.h"
#include "service/releases.h"
#include "swarm/times.h"

namespace swarm::controlapi {
namespace {

// Adds to each problem of a stack the last release before the problem began.
void AddReleases(const View& view, swarmd::v1::ListProblemsResponse* list) {
  // For a write outside a deployment, the leader records the release a moment after the write.
  constexpr std::int64_t kRecordingSeconds = 1;
  std::multimap<std::string, swarmd::v1::ListedProblem*> by_stack;
  for (auto& problem : *list->mutable_problems()) {
    if (!problem.stack().empty() && problem.has_since())
      by_stack.emplace(problem.stack(), &problem);
  }
  if (by_stack.empty()) return;
  for (const services::ReleaseSummary& release : services::KeptReleases(view)) {
    for (auto [at, end] = by_stack.equal_range(release.stack); at != end; ++at) {
      swarmd::v1::ListedProblem& problem = *at->second;
      if (release.number < problem.release() ||
          release.time.seconds() > problem.since().seconds() + kRecordingSeconds)
        continue;
      problem.set_release(release.number);
      *problem.mutable_released_at() = release.time;
      problem.set_released_by(kit::PrintableLine(release.author, 100));
    }
  }
}

}  // namespace

std::string QuotedCommand(const std::string& text) {
  const std::size_t begin = text.find("`swarmctl ");
  return begin == std::string::npos ? ""
                                    : text.substr(begin + 1, text.find('`', begin + 1) - begin - 1);
}

std::string PlainNameOf(const pb::Node& node) {
  const std::string name = plugin_list::NameOf(node);
  return kit::CheckName(base::ToLower(name), "").ok() ? name : node.id();
}

swarmd::v1::ListProblemsResponse ListingOf(ProblemList list, const View& view) {
  std::vector<Problem>& problems = list.problems;
  constexpr std::size_t kLongestText = 1000;
  constexpr std::array kSeverities = {"warning", "degraded", "outage"};
  // Of two equally severe problems, the earlier is more likely the cause, so it comes first.
  std::ranges::stable_sort(problems, std::greater(), [](const Problem& one) {
    return std::tuple(one.severity, one.urgent, one.since != WallTime(),
                      -one.since.time_since_epoch());
  });
  swarmd::v1::ListProblemsResponse response;
  std::set<std::string> keys;
  for (const Problem& problem : problems) keys.insert(problem.key);
  for (const Problem& problem : problems) {
    // Skip the update problem of a failing service, whose reason already says that the update is
    // paused.
    const std::size_t update = problem.key.find("/update-");
    if (update != std::string::npos && keys.contains(problem.key.substr(0, update) + "/fails"))
      continue;
    swarmd::v1::ListedProblem& out = *response.add_problems();
    out.set_key(problem.key);
    out.set_text(kit::PrintableLine(
        problem.subject + (problem.name.empty() ? "" : " " + problem.name) + " " + problem.summary +
            (problem.detail.empty() ? "" : ": " + problem.detail),
        kLongestText));
    out.set_urgent(problem.urgent);
    out.set_stack(problem.stack);
    out.set_severity(kSeverities.at(static_cast<std::size_t>(problem.severity)));
    if (problem.since != WallTime()) SetTimestamp(problem.since, out.mutable_since());
    // Take no command from the detail, which may quote a task's logs.
    out.set_command(kit::PrintableLine(
        problem.command.empty() ? QuotedCommand(problem.summary) : problem.command, kLongestText));
    if (const auto node = view.Get<pb::Node>(problem.run_on)) {
      out.set_run_on(node->id());
      out.mutable_command()->append("   # on " + PlainNameOf(*node));
    }
  }
  for (const std::string& text : list.unchecked)
    response.add_unchecked(kit::PrintableLine(text, kLongestText));
  response.set_lists_unchecked(true);
  AddReleases(view, &response);
  return response;
}

}  // namespace swarm::controlapi
