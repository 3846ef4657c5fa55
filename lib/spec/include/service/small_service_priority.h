// Pauses the work for large services while a small one starts. A start takes five commits and an
// exchange with an agent. Each of these would wait behind a batch of every component, and the
// slower the machine is, the longer a batch takes. Threading: [loop].
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <unordered_set>

#include "swarm/runtime.h"
#include "swarm/store.h"

namespace swarm::services {

class SmallServicePriority {
 public:
  // In a smaller cluster, a small service starts soon enough without a pause.
  static constexpr std::size_t kLeastTasks = 10'000;
  static constexpr Duration kLongestPause = std::chrono::seconds(1);

  SmallServicePriority(Loop& loop, Function<SteadyTime()> now, Function<void(bool)> set_paused);

  // Takes the commits that change services or tasks.
  void OnCommit(const Commit& commit, const Reader& view);
  void Stop() { timeout_.reset(); }

 private:
  void OnEvent(const Event& event, const Reader& view);
  void Pause();
  void Resume();

  Loop& loop_;
  Function<SteadyTime()> now_;
  Function<void(bool)> set_paused_;
  std::unordered_set<std::string> starting_;  // ids of services
  // A token bucket, so that small services cannot starve large ones.
  Duration budget_ = kLongestPause;
  SteadyTime changed_;              // when the last pause began or ended
  std::unique_ptr<Timer> timeout_;  // of the pause; null without one
};

}  // namespace swarm::services
