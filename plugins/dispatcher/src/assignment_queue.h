// Decides when a node is sent its changes. A message costs far more than each task in it, so all
// nodes share a message rate, and a node's changes accumulate while it waits for its turn. Small
// services go first, so that they do not wait behind large services.
// Threading: [loop].
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

#include "base/fair_queue.h"
#include "node_record.h"
#include "swarm/runtime.h"
#include "write_queue.h"

namespace swarm::dispatcher {

class AssignmentQueue {
 public:
  struct Parts {
    Loop& loop;
    const Clock& clock;
    std::int64_t rate;          // messages a second
    const WriteQueue& reports;  // the status reports of large services
  };
  explicit AssignmentQueue(Parts parts);

  // Queues a node that has a change for a service with `size` tasks. Call Serve afterwards.
  void Add(const std::shared_ptr<Assignee>& assignee, std::uint64_t size);
  // Sends what may be sent now, and the rest later.
  void Serve();
  void OnSent(const std::string& node_id, std::size_t tasks);
  // Call it for any status report of the node, which shows that the node has processed its last
  // message.
  void OnReport(const std::string& node_id);
  void Stop() { timer_.reset(); }

 private:
  struct Entry {
    std::weak_ptr<Assignee> assignee;
    std::uint64_t bit;  // this entry's bit in Assignee::queued
  };
  struct Unanswered {
    SteadyTime since;
    std::size_t tasks = 0;
  };

  void ExpireUnanswered(SteadyTime now);

  const Parts parts_;
  base::FairQueue<Entry> queue_;
  // The earliest time at which the rate limit allows the next message. It may be in the past.
  SteadyTime next_message_;
  std::unordered_map<std::string, Unanswered> unanswered_;  // by node
  std::deque<std::pair<SteadyTime, std::string>> unanswered_order_;
  std::size_t unanswered_tasks_ = 0;
  // The messages sent for large services since the timer last fired. The limit is the number that
  // the rate allows in one kServeInterval, however late the timer fires. So a busy manager sends
  // fewer and fuller messages, which cost less per task.
  std::int64_t large_messages_ = 0;
  Duration timer_delay_{};  // a moving average of how late the timer fires
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::dispatcher
