// The event loop of all HTTP clients: libcurl's transfers, timers, and functions that other threads
// post. It has no limit on connections, so an unresponsive server delays only its own transfers.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::http {

// Threading: [io], which is the thread that calls Run. Outlives its transfers.
class Driver {
 public:
  using TimerId = std::pair<SteadyTime, std::uint64_t>;

  // [any] The caller provides the thread, by calling Run.
  static Result<std::shared_ptr<Driver>> Make(const Clock& clock);
  // [any] The driver runs on a thread of its own, until Stop.
  static Result<std::shared_ptr<Driver>> Start(Runtime& runtime, std::string_view name);
  ~Driver();
  Driver(const Driver&) = delete;
  Driver& operator=(const Driver&) = delete;

  // Returns after Quit, when all that was posted before has run.
  void Run();
  // Returns like Run, or earlier when `busy` returns false. It may then be called again.
  void RunWhile(Function<bool()> busy);
  // [any]
  void Quit();
  // [blocking] Quits, and waits for the driver's own thread. May be called twice.
  void Stop();
  // [any] Functions run in order. After Quit they are dropped, and the result is false.
  bool Post(Function<void()> fn);
  // [any] Whether the caller runs on the thread that Start has made.
  bool InThread() const { return loop_ && loop_->InLoop(); }

  TimerId After(Duration delay, Function<void()> fn);
  void CancelTimer(const TimerId& id) { timers_.erase(id); }

 private:
  friend class Transfer;

  explicit Driver(const Clock& clock) : clock_(clock) {}

  static int OnSocket(void* easy, int socket, int what, void* self, void* known);
  static int OnTimer(void* multi, long milliseconds, void* self);
  Status Open();
  void RunPosted();
  void RunTimers();
  void ReportEnds();
  int WaitMilliseconds() const;

  const Clock& clock_;
  std::unique_ptr<Loop> loop_;  // null if the caller provides the thread
  void* multi_ = nullptr;       // libcurl's multi handle (CURLM)
  int epoll_ = -1;
  int wake_ = -1;
  std::map<TimerId, Function<void()>> timers_;
  std::uint64_t next_timer_ = 0;
  std::optional<SteadyTime> curl_due_;

  std::mutex mutex_;
  bool stopping_ = false;                 // guarded by mutex_
  std::vector<Function<void()>> posted_;  // guarded by mutex_
};

}  // namespace swarm::http
