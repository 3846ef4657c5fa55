// One thread that implements TaskStream for any number of streams. An executor only has to
// implement Channels, whose functions try to make progress and never block.
#pragma once

#include <poll.h>

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "swarm/runtime.h"
#include "swarm/task_access.h"

namespace swarm::task_io {

// The events that a blocked channel waits for. The pump calls the channel again when any of them
// happens, and sometimes spuriously.
struct Waits {
  void For(int fd, short events) { descriptors.push_back({fd, events, 0}); }
  void For(std::chrono::milliseconds delay);

  std::vector<pollfd> descriptors;
  std::optional<SteadyTime> due;
  SteadyTime now;  // the time of the current call to the channel
  // [any] Wakes the channel from another thread. A copy may outlive the channel.
  std::function<void()> wake;
};

// The destructor aborts the channel's work. Threading: the pump's thread, on which SIGPIPE is
// blocked.
class Channel {
 public:
  virtual ~Channel() = default;
  // These two return nothing if they have to wait.
  virtual std::optional<Status> Open(Waits& waits) = 0;
  virtual std::optional<Result<StreamChunk>> Receive(Waits& waits) = 0;
  // Returns how many bytes were taken, or 0 if it has to wait.
  virtual Result<std::size_t> Send(std::string_view /*data*/, Waits& /*waits*/) {
    return TakesNoInput();
  }
  virtual void EndInput() {}
  virtual void Resize(TerminalSize /*size*/) {}

 protected:
  static Status TakesNoInput() { return {Code::kFailedPrecondition, "the input is closed"}; }
  static StreamChunk Data(std::string_view data, bool standard_error = false) {
    return {std::string(data), standard_error, false, 0};
  }
  static StreamChunk End(int exit_code = 0) { return {"", false, true, exit_code}; }
};

// Threading: [any]. The thread starts with the first channel.
class Pump {
 public:
  explicit Pump(Runtime& runtime);
  ~Pump();

  // A channel that does not open within a minute fails.
  void Open(std::unique_ptr<Channel> channel, StreamOpened opened);
  // Reads the channel to its end, and passes all its output to `done`. Fails above 64 KiB.
  void ReadAll(std::unique_ptr<Channel> channel, Function<void(Result<std::string>)> done);
  // [blocking] Destroys all channels. No callback runs afterwards. Idempotent.
  void Stop();

 private:
  class State;

  Runtime& runtime_;
  const std::shared_ptr<State> state_;
  std::mutex mutex_;
  std::unique_ptr<Loop> thread_;  // guarded by mutex_
  bool stopped_ = false;          // guarded by mutex_
};

}  // namespace swarm::task_io
