#include "profile.h"

#include <algorithm>

#include "conditions/cluster_notes.h"

namespace swarm::raft {
namespace {

namespace pb = ::docker::swarmkit::v1;

constexpr Duration kUpstreamTick = std::chrono::seconds(1);
constexpr int kUpstreamHeartbeat = 1;
constexpr int kUpstreamElection = 10;

int TicksIn(Duration time, Duration tick) {
  return std::max(1, static_cast<int>((time + tick / 2) / tick));
}

}  // namespace

std::string_view NameOf(Profile profile) {
  return profile == Profile::kFast ? "fast" : "compatible";
}

Profile ProfileOf(const pb::Cluster& cluster) {
  return conditions::HasFastElections(cluster) ? Profile::kFast : Profile::kCompatible;
}

Ticks::Ticks(const MemberOptions& options) {
  const int heartbeat = options.heartbeat_tick > 0 ? options.heartbeat_tick : kUpstreamHeartbeat;
  const int election = options.election_tick > 0 ? options.election_tick : kUpstreamElection;
  const Duration beat = options.election_timeout / kElectionTicks;
  length_ = std::min(beat, kUpstreamTick);
  fast_ = {.election_ticks = TicksIn(options.election_timeout, length_),
           .heartbeat_ticks = TicksIn(beat, length_),
           .pre_vote = true};
  compatible_ = {.election_ticks = TicksIn(election * kUpstreamTick, length_),
                 .heartbeat_ticks = TicksIn(heartbeat * kUpstreamTick, length_),
                 .pre_vote = false};
  if (options.never_fast()) fast_ = compatible_;
  hurry_ = std::min(TicksIn(beat, length_), compatible_.heartbeat_ticks);
}

Timing Ticks::Of(Profile profile, bool hurried) const {
  Timing timing = profile == Profile::kFast ? fast_ : compatible_;
  if (hurried) timing.heartbeat_ticks = std::min(timing.heartbeat_ticks, hurry_);
  return timing;
}

}  // namespace swarm::raft
