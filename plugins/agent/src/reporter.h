// Tells the manager how tasks are: the newest status of each, several in a call, one call at a
// time, again until it is accepted. A state before RUNNING waits a moment, because the next one
// often follows at once, and each report costs a call and a write on every manager.
// Threading: [loop].
#pragma once

#include <deque>
#include <memory>
#include <string>
#include <unordered_map>
#include <vector>

#include "swarm/bind.h"
#include "swarm/function.h"
#include "swarm/log.h"
#include "swarm/rpc.h"
#include "swarm/runtime.h"
#include "swarmkit/v1/dispatcher.pb.h"

namespace swarm::agent {

namespace pb = ::docker::swarmkit::v1;

class Reporter : public std::enable_shared_from_this<Reporter> {
 public:
  Reporter(Loop& loop, std::weak_ptr<Loop> weak_loop, Logger log, Duration delay)
      : loop_(loop), weak_loop_(std::move(weak_loop)), log_(std::move(log)), delay_(delay) {}

  // Replaces what is queued for the task, unless that has a higher state. A status that
  // `is_awaited` is sent without delay.
  void Report(const std::string& task_id, const pb::TaskStatus& status, bool is_awaited = false);
  // No more of this task.
  void Forget(const std::string& task_id);

  // A session is there: calls go over `channel`; `failed` is called when one fails in a way that
  // ends the session. Everything is to be reported anew by the owner.
  void Begin(std::shared_ptr<Channel> channel, std::string session_id,
             Function<void(const Status&)> failed);
  // Keeps what is queued for the next session.
  void End();
  bool idle() const { return pending_.empty() && sent_.empty(); }

 private:
  using Batch = std::vector<std::pair<std::string, pb::TaskStatus>>;
  void SendAfter(Duration delay);
  // Sends what is pending if it is due.
  void Send();
  void OnReply(std::uint64_t generation, const Status& status);

  Loop& loop_;
  const std::weak_ptr<Loop> weak_loop_;
  const Logger log_;
  const Duration delay_;
  std::shared_ptr<Channel> channel_;  // null: no session
  std::shared_ptr<PendingCall> call_;
  std::string session_id_;
  Function<void(const Status&)> failed_;
  std::uint64_t generation_ = 0;  // of sessions
  std::unordered_map<std::string, pb::TaskStatus> pending_;
  std::deque<std::string> order_;  // of what is pending; may name what is not any more
  Batch sent_;
  std::unique_ptr<Timer> timer_;  // until what is pending is due
  Duration timer_delay_{};
  bool due_ = false;
  bool one_by_one_ = false;  // to find which of a refused batch is at fault
};

}  // namespace swarm::agent
