#include "slow_releases.h"

#include "base/strings.h"
#include "records.h"
#include "swarm/times.h"

namespace swarm::releases {

void FindSlowReleases(const View& view, WallTime now, std::vector<Problem>* out) {
  for (const auto& [key, id, rollout] : kRollouts.List(view)) {
    if (rollout.has_ended_at()) continue;
    const std::string& stack = rollout.request().stack();
    const std::vector<api::Release> all = ReadReleases(view, stack);
    if (all.empty() || all.back().to_write().empty()) continue;
    const WallTime begun = ToWallTime(all.back().created_at());
    if (now - begun < std::chrono::minutes(1)) continue;
    out->push_back({.key = ProblemKey("release", id, "slow"),
                    .subject = "Stack",
                    .name = stack,
                    .summary = "has services that still wait for their dependencies",
                    .detail = base::Join(all.back().to_write(), ", "),
                    .recovery = "no longer waits",
                    .notify_after = std::chrono::minutes(30),
                    .stack = stack,
                    .since = begun,
                    .command = "swarmctl service ls"});
  }
}

}  // namespace swarm::releases
