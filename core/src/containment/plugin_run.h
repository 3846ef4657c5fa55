// The threads on which an optional plugin (a user's plugin that the node can run without) runs,
// from one start of the plugin to its failure or end.
//
// No other thread runs the plugin's code, so a call that blocks holds up only the plugin.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::containment {

// A lane is one of the plugin's two threads. Callbacks have their own lane, because a handler may
// wait for a transaction or a reply.
enum class Lane : std::uint8_t {
  kCalls,      // creation, start and stop; handlers, filters and problem checks
  kCallbacks,  // transactions, admission, placement, and results of the plugin's own requests
};

// A caller that waits for the plugin.
class WaitingCall {
 public:
  virtual ~WaitingCall() = default;
  // [any] Refuses the call, unless it was already answered.
  virtual void Refuse(const Status& why) = 0;
};

// A run lasts from one start of the plugin to its failure or end. Threading: [any] unless tagged.
class PluginRun final : public Runtime, public std::enable_shared_from_this<PluginRun> {
 public:
  using Done = Function<void()>;

  // `on_failure` is called once, on any thread, and not after Detach.
  static std::shared_ptr<PluginRun> Make(const char* plugin, Runtime& host, Done on_failure);
  PluginRun(const char* plugin, Runtime& host, Done on_failure);

  // These functions are the plugin's runtime. Each loop that the plugin creates has its own thread.
  const Clock& clock() const noexcept override { return host_.clock(); }
  FileSystem& files() noexcept override { return host_.files(); }
  std::unique_ptr<Loop> NewLoop(std::string_view name, LoopKind kind) noexcept override;
  std::unique_ptr<Random> NewRandom() noexcept override { return host_.NewRandom(); }

  const char* plugin() const { return plugin_; }
  // Runs `fn` on this thread. Returns false after an exception, which makes the run fail.
  bool Call(Function<void()>& fn);
  void Post(Lane lane, Function<void()> fn);
  // [blocking] Runs `step` on the lane, and waits until it calls its Done callback. Returns false
  // if the run fails meanwhile, or if that takes longer than `limit`. The step may still run
  // afterwards.
  bool Wait(Lane lane, Duration limit, Function<void(Done)> step);
  // [blocking] Runs `fn` and waits for it, unless the plugin has failed or is blocked. After an
  // error `fn` may still be running, so it must own everything that it uses.
  Status Ask(Lane lane, Duration limit, Function<void()> fn);

  // Marks the run as failed. `why` continues the sentence "The plugin NAME ...". Only the first
  // reason is kept.
  void Fail(std::string why);
  std::string failure() const;
  void Detach();
  bool is_blocked() const { return is_blocked_ || overdue_ > 0; }
  // Returns OK, or the error for callers if the plugin has failed or is blocked.
  Status Health() const;

  void AddWaiting(std::weak_ptr<WaitingCall> call);
  // Answers the waiting calls with `why`.
  void RefuseWaiting(const Status& why);

  // [node's loop] Call it once a second. Finds the thread that has been in one callback the
  // longest, sets `where` to its name, and returns that time in seconds.
  int CountBlockedSeconds(std::string* where);
  bool IsBusy() const;
  // Drops all further callbacks of the plugin's loops. Threads that are in a callback get the
  // lowest priority, because they may spin for ever.
  void Abandon();
  // [node's loop] [blocking] Ends the lanes, which must not be blocked.
  void Close();

 private:
  struct Activity;
  class WatchedLoop;
  struct Waiter;

  std::vector<std::shared_ptr<Activity>> Activities() const;
  // Waits until `waiter` has an outcome, the run fails, or the plugin has used up `limit`. Returns
  // for how long the plugin has kept the caller waiting.
  Duration Await(Lane lane, Duration limit, Waiter& waiter, bool had_failed);

  const char* const plugin_;
  Runtime& host_;
  std::atomic<bool> is_blocked_ = false;
  std::atomic<bool> is_abandoned_ = false;
  // How long the store and the scheduler have recently waited for the plugin. It decays every
  // second.
  std::atomic<Duration::rep> recent_waits_ = 0;
  std::atomic<int> overdue_ = 0;  // callbacks of Ask that have timed out and still run
  std::array<std::shared_ptr<Activity>, 2> lane_activities_;

  mutable std::mutex mutex_;  // guards the rest
  std::string failure_;
  Done on_failure_;
  std::array<std::unique_ptr<Loop>, 2> lanes_;
  std::vector<std::weak_ptr<Activity>> activities_;
  std::vector<std::weak_ptr<WaitingCall>> waiting_;
};

// How long a thread may stay in one callback before its plugin counts as blocked.
inline constexpr int kBlockedAfterSeconds = 5;
// How long the node waits for an instance to be created, started, stopped or destroyed. It waits
// six times as long while no thread of the plugin is in a callback.
inline constexpr Duration kStepTimeout = std::chrono::seconds(5);

}  // namespace swarm::containment
