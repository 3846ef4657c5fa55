// One call of the service TaskStreams. Its two directions are independent, so each has a thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "base/fd.h"
#include "cli/command.h"
#include "manager/client.h"
#include "swarm/method.h"
#include "swarmd/v1/task_streams.pb.h"

namespace swarm::ctl {

using StreamRequest = ::swarmd::v1::TaskStreamRequest;
using StreamResponse = ::swarmd::v1::TaskStreamResponse;

inline constexpr std::size_t kStreamChunkBytes = std::size_t{64} * 1024;

// How often a command that waits looks for Ctrl-C, and shows its progress.
inline constexpr Duration kAttentionInterval = std::chrono::milliseconds(50);

// Runs `work` on another thread, and calls `meanwhile` repeatedly until it has ended.
Status Attend(const std::function<Status()>& work, const std::function<void()>& meanwhile);

// Returns the error "<what>: <the text of errno>".
Status SystemError(const std::string& what);

class TaskCall {
 public:
  // Opens the call and sends `first`, without waiting for an answer.
  static Result<std::unique_ptr<TaskCall>> Open(
      Client& client, BidiStreamMethod<StreamRequest, swarmd::v1::TaskStreamResponse> method,
      StreamRequest first);
  TaskCall(std::shared_ptr<ClientStream> stream, base::Fd cancelled);

  // [the receiving thread] Returns whether Next would return at once, after at most `limit`.
  bool Wait(Duration limit) { return answers_.Wait(limit); }
  // [the receiving thread] Returns the next response, or null after the last.
  Result<std::shared_ptr<const StreamResponse>> Next();
  // [the receiving thread] Runs `send` on another thread, and gives each response to `receive`,
  // until the call ends. An error of either ends the call, and is returned.
  Status Exchange(const std::function<Status()>& send,
                  const std::function<Status(const StreamResponse&)>& receive);

  // [the sending thread] These block until the request is on its way. False means the call has
  // ended.
  bool Send(StreamRequest request);
  bool SendData(std::string_view data);
  void SendEnd();
  // [the sending thread] Sends the data from `input` and then the end of input, unless the call
  // ends first. Meanwhile calls `on_event` whenever `events` is readable. Both descriptors may be
  // -1.
  Status SendFrom(int input, int events = -1, const std::function<void()>& on_event = nullptr);

  // [any]
  void Cancel();
  // [any] The data that has passed, in both directions.
  std::uint64_t bytes() const { return bytes_; }

 private:
  const std::shared_ptr<ClientStream> stream_;
  Answers answers_;
  const base::Fd cancelled_;  // an eventfd
  std::atomic<std::uint64_t> bytes_ = 0;
};

}  // namespace swarm::ctl
