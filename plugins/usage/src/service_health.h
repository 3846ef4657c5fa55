// Which services lack tasks, and which fail again and again.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "swarm/store.h"

namespace swarm::usage {

// It follows the commits, so a refresh looks at no task, and only at services that have changed.
// Threading: one user at a time.
class ServiceHealth {
 public:
  // A service is failing if so many tasks of one slot have failed within this time. The tasks of a
  // global service have a node in place of a slot.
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
  // The times of the newest failures, by slot.
  using Failures = std::unordered_map<std::string, std::vector<SteadyTime>>;

  struct Slot {
    int running = 0;
    int completed = 0;
  };
  struct Tasks {
    std::unordered_map<std::uint64_t, Slot> slots;  // those with a task that runs or has completed
    std::int64_t running_slots = 0;
    std::int64_t waiting = 0;
    std::int64_t wanted_but_completed = 0;
  };

  void Count(const Task& task, int change);
  std::uint64_t MissingTasks(const pb::Service& service) const;

  std::unordered_map<std::string, Tasks> tasks_;  // by service
  std::unordered_set<std::string> changed_;
  std::unordered_map<std::string, Failures> failures_;  // by service
  std::unordered_map<std::string, std::uint64_t> missing_;
  std::unordered_set<std::string> failing_;
};

}  // namespace swarm::usage
