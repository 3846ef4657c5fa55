#include "leader_routes.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "swarm/external_log.h"

namespace swarm::proxy_raft {
namespace {

// SwarmKit's text, which clients match on.
constexpr char kNoLeader[] =
    "The swarm does not have a leader. It's possible that too few managers are online. Make sure "
    "more than half of the managers are online.";
// A manager counts as gone only after this time. Until then it may answer again in a moment.
constexpr std::int64_t kGoneAfterMs = 1500;

bool IsGone(const Member& member) {
  return !member.reachable && member.unreachable_ms >= kGoneAfterMs;
}

std::string NamesOf(const std::vector<Member>& members) {
  std::string text;
  for (const Member& member : members) {
    if (!text.empty()) text += ", ";
    text += "node " + member.node_id + " (" + member.address + ") since " +
            std::to_string(member.unreachable_ms / 1000) + " s";
  }
  return text;
}

// Returns the route while there is no leader. Callers need not wait if too few managers are left
// for an election.
Route RouteWithoutLeader(std::vector<Member> members) {
  const std::size_t all = members.size();
  std::string answering;
  for (const Member& member : members) {
    if (!IsGone(member)) answering += (answering.empty() ? "" : ", ") + member.address;
  }
  std::erase_if(members, [](const Member& member) { return !IsGone(member); });
  std::string text = kNoLeader;
  if (members.empty()) {
    return Route::Later(
        {Code::kUnknown, text + "\nan election is under way; try again", Cause::kNoLeader});
  }
  text += "\nmanagers that answer: " + answering + "\n" + std::to_string(members.size()) + " of " +
          std::to_string(all) + " managers unreachable: " + NamesOf(members) +
          "\nstart them again; if they are lost for good, start this manager once with "
          "--force-new-cluster";
  const bool can_elect = all - members.size() > all / 2;
  return can_elect ? Route::Later({Code::kUnknown, std::move(text), Cause::kNoLeader})
                   : Route::Nowhere({Code::kUnknown, std::move(text), Cause::kNoLeader});
}

// The same for an external log, such as etcd. Any manager that reaches the log can lead, so the
// number of managers that are left does not matter.
Route RouteWithoutLeader(const ExternalLog& log, std::int64_t leaderless_ms) {
  const std::string text = "The swarm does not have a leader.\n";
  const Status available = log.Availability();
  if (available.ok()) {
    return Route::Later(
        {Code::kUnknown, text + "an election is under way; try again", Cause::kNoLeader});
  }
  Status why(Code::kUnknown, text + available.message(), Cause::kNoLeader);
  return leaderless_ms < kGoneAfterMs ? Route::Later(std::move(why))
                                      : Route::Nowhere(std::move(why));
}

}  // namespace

Result<std::unique_ptr<LeaderRoutes>> LeaderRoutes::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(const auto* consensus, context.Require<Consensus>());
  return std::make_unique<LeaderRoutes>(*consensus);
}

Route LeaderRoutes::Find(const CallContext&) noexcept {
  LeaderInfo leader = consensus_.Leader();
  if (leader.self) return Route::Here();
  if (!leader.node_id.empty()) {
    return Route::To(std::move(leader.node_id), std::move(leader.address));
  }
  const auto* external = dynamic_cast<const ExternalLog*>(&consensus_);
  return external != nullptr ? RouteWithoutLeader(*external, leader.leaderless_ms)
                             : RouteWithoutLeader(consensus_.Members());
}

}  // namespace swarm::proxy_raft
