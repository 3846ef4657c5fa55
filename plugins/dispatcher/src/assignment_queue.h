// Decides when a node is sent its changes. A message costs far more than a task in it, so all nodes
// share a rate of messages, and the changes of a node gather while it waits for its turn. The size
// of the service decides the order, so that a small one does not wait behind large ones.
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
    const WriteQueue& reports;  // of large services
  };
  explicit AssignmentQueue(Parts parts);

  // The node has changes, of which one is for a service with `size` tasks. Serve must follow.
  void Add(const std::shared_ptr<Assignee>& assignee, std::uint64_t size);
  // Sends what may be sent now, and the rest later.
  void Serve();
  void OnSent(const std::string& node_id, std::size_t tasks);
  // Any report shows that the node has got to its last message.
  void OnReport(const std::string& node_id);
  void Stop() { timer_.reset(); }

 private:
  struct Entry {
    std::weak_ptr<Assignee> assignee;
    std::uint64_t bit;  // in its `queued`
  };
  struct Unanswered {
    SteadyTime since;
    std::size_t tasks = 0;
  };

  void ExpireUnanswered(SteadyTime now);

  const Parts parts_;
  base::FairQueue<Entry> queue_;
  SteadyTime next_message_;  // in the past: the rate has not been used up
  std::unordered_map<std::string, Unanswered> unanswered_;  // by node
  std::deque<std::pair<SteadyTime, std::string>> unanswered_order_;
  std::size_t unanswered_tasks_ = 0;
  // Sent for large services since the timer last fired. They get the share of one interval, however
  // late it fires. So a busy manager sends fewer and fuller messages, which cost less for a task.
  std::int64_t large_messages_ = 0;
  Duration timer_delay_{};  // a moving average
  std::unique_ptr<Timer> timer_;
};

}  // namespace swarm::dispatcher
