// Decides how many replicas a service gets, without using a clock, the store or a server.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "metrics_server.h"
#include "scaling.h"

namespace swarm::autoscaler {

// The current state of a service.
struct ServiceState {
  std::uint64_t replicas = 0;
  std::set<std::string, std::less<>> running;  // the IDs of the running tasks
  // Whether all tasks have run for the whole measuring window. Until then their usage seems too
  // low.
  bool measured = true;
};

struct Recommendation {
  std::uint64_t replicas = 0;
  // Whether all samples are present. If not, the real load may be higher.
  bool complete = true;
};

// Returns the replica count that one metric asks for, ignoring the limits. An error says why the
// answer cannot be used. `tolerance` is the fraction by which the load may differ from the target
// without causing a change.
Result<Recommendation> RecommendationOf(const Metric& metric, const Answer& answer,
                                        const ServiceState& present, double tolerance);

// Remembers the recent recommendations. An increase takes effect at once, but a decrease only goes
// down to the highest recommendation of the cool-down period.
class RecommendationHistory {
 public:
  // Returns the number of replicas that the service should have now.
  std::uint64_t Decide(const Scaling& scaling, const ServiceState& present,
                       const Recommendation& recommendation, SteadyTime now);
  // Records an increase. The new replicas are given until the time `until` to take over load.
  void NoteIncrease(SteadyTime until) { raised_until_ = until; }

 private:
  std::optional<SteadyTime> since_;  // the time of the first decision
  // The times and replica counts of the recommendations within the cooldown, oldest first. A new
  // entry replaces those whose count is not higher, so the first entry has the highest count.
  std::deque<std::pair<SteadyTime, std::uint64_t>> recommendations_;
  SteadyTime raised_until_;
};

}  // namespace swarm::autoscaler
