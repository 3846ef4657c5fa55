// Which services lack tasks, and which fail again and again.
#pragma once

#include <cstdint>
#include <deque>
#include <string>
#include <unordered_map>
#include <unordered_set>

#include "swarm/store.h"

namespace swarm::usage {

// It looks only at services that have changed, so a quiet cluster costs nothing however large.
// Threading: one user at a time.
class ServiceHealth {
 public:
  // A service is failing if so many of its tasks have failed within this time.
  static constexpr std::size_t kFailuresOfALoop = 3;
  static constexpr Duration kFailureWindow = std::chrono::minutes(10);

  // `view` is the state that the commits continue from.
  explicit ServiceHealth(const View& view);
  // Returns how many tasks have failed in the commit.
  std::uint64_t OnCommit(const Commit& commit, SteadyTime now);
  // Brings the results up to date.
  void Refresh(const View& view, SteadyTime now);

  // How many tasks each service lacks. Jobs lack none.
  const std::unordered_map<std::string, std::uint64_t>& missing() const { return missing_; }
  const std::unordered_set<std::string>& failing() const { return failing_; }

 private:
  std::unordered_set<std::string> changed_;
  std::unordered_map<std::string, std::deque<SteadyTime>> failures_;  // the newest of each service
  std::unordered_map<std::string, std::uint64_t> missing_;
  std::unordered_set<std::string> failing_;
};

}  // namespace swarm::usage
