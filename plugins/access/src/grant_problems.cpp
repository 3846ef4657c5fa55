#include "grant_problems.h"

#include <algorithm>
#include <chrono>

#include "grant_table.h"
#include "kit/text.h"
#include "pki/text_keys.h"
#include "swarm/times.h"

namespace swarm::access {

void FindEndingGrants(const View& view, WallTime now, std::vector<Problem>* out) {
  constexpr std::chrono::seconds kWarningPeriod = std::chrono::days(7);
  constexpr std::chrono::seconds kShortGrantLifetime = std::chrono::days(1);
  const auto cluster = ClusterOf(view);
  if (!cluster) return;
  const std::string root = pki::Sha256Digest(cluster->root_ca().ca_cert());
  const std::int64_t seconds = ToTaskTime(now).seconds;
  for (const auto& [name, id, grant] : kGrants.List(view)) {
    const std::int64_t end = grant.expires_at().seconds();
    if (grant.root_digest() != root || end <= seconds) continue;
    const std::int64_t life = end - std::clamp<std::int64_t>(grant.created_at().seconds(), 0, end);
    // A short-lived grant is meant to expire, so it gets no warning. The extra second allows for
    // the rounding of the expiry.
    if (life <= kShortGrantLifetime.count() + 1) continue;
    const std::int64_t warn_at = end - std::min<std::int64_t>(kWarningPeriod.count(), life / 4);
    if (seconds < warn_at) continue;
    out->push_back({ProblemKey("grant", id, "ends"), "Grant", grant.name(),
                    "expires at " + kit::DateText(ToWallTime(grant.expires_at())) +
                        ": `swarmctl access renew " + grant.name() + " --out " + grant.name() +
                        "-renewed` renews it"});
    out->back().since = WallTime(std::chrono::seconds(warn_at));
  }
}

}  // namespace swarm::access
