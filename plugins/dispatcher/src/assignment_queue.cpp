#include "assignment_queue.h"

#include <algorithm>
#include <bit>
#include <chrono>

#include "service/size.h"

namespace swarm::dispatcher {
namespace {

// Unused rate is saved for at most this long, and can then be spent in a burst.
constexpr Duration kBurst = std::chrono::seconds(1);
constexpr Duration kServeInterval = std::chrono::milliseconds(10);
// On a busy manager the timer fires late. The interval grows by this multiple of that delay, up to
// kLongestServeInterval.
constexpr int kIntervalPerDelay = 8;
constexpr Duration kLongestServeInterval = 4 * kServeInterval;
// The most tasks that were sent and whose reports are not written yet. Beyond this, large services
// wait, so that they do not fill the queues to the agents and back.
constexpr std::size_t kMaxTasksUnderWay = 1000;
// After this time without a report, a node's tasks no longer count as under way. Such a node is
// unreachable, or its tasks are slow to stop.
constexpr Duration kReportTimeout = std::chrono::seconds(1);

}  // namespace

AssignmentQueue::AssignmentQueue(Parts parts)
    : parts_(parts), next_message_(parts.clock.SteadyNow() - kBurst) {}

void AssignmentQueue::Add(const std::shared_ptr<Assignee>& assignee, std::uint64_t size) {
  const std::uint64_t bit = std::bit_floor(std::max<std::uint64_t>(size, 1));
  // Do not queue the node again if it is already queued for a service of at most this size class
  // (power of two). Its next message has all its changes.
  if ((assignee->queued & (bit | (bit - 1))) != 0) return;
  assignee->queued |= bit;
  queue_.Push({assignee, bit}, size);
}

void AssignmentQueue::Serve() {
  const SteadyTime now = parts_.clock.SteadyNow();
  next_message_ = std::max(next_message_, now - kBurst);
  ExpireUnanswered(now);
  const auto may_go = [this](std::uint64_t size) {
    return size < services::kLargeService ||
           (large_messages_ * (std::chrono::seconds(1) / kServeInterval) < parts_.rate &&
            unanswered_tasks_ + parts_.reports.task_count() < kMaxTasksUnderWay);
  };
  while (next_message_ < now) {
    const auto turn = queue_.Pop(may_go);
    if (!turn) break;
    const auto assignee = turn->item.assignee.lock();
    if (!assignee) continue;
    assignee->queued &= ~turn->item.bit;
    if (!assignee->HasNews() || assignee->feed->awake()) continue;
    queue_.Charge(*turn, 1);
    if (turn->of.least >= services::kLargeService) ++large_messages_;
    next_message_ += Duration(std::chrono::seconds(1)) / parts_.rate;
    assignee->feed->Wake();
  }
  if (timer_ || (queue_.empty() && large_messages_ == 0)) return;
  const Duration interval =
      std::min(kServeInterval + kIntervalPerDelay * timer_delay_, kLongestServeInterval);
  timer_ = parts_.loop.After(interval, [this, due = now + interval] {
    auto fired = std::move(timer_);
    timer_delay_ += (parts_.clock.SteadyNow() - due - timer_delay_) / 4;
    large_messages_ = 0;
    Serve();
  });
}

void AssignmentQueue::OnSent(const std::string& node_id, std::size_t tasks) {
  if (tasks == 0) return;
  const SteadyTime now = parts_.clock.SteadyNow();
  const auto [node, first] = unanswered_.try_emplace(node_id, Unanswered{now});
  if (first) unanswered_order_.emplace_back(now, node_id);
  node->second.tasks += tasks;
  unanswered_tasks_ += tasks;
}

void AssignmentQueue::OnReport(const std::string& node_id) {
  if (const auto node = unanswered_.extract(node_id)) unanswered_tasks_ -= node.mapped().tasks;
}

void AssignmentQueue::ExpireUnanswered(SteadyTime now) {
  for (; !unanswered_order_.empty(); unanswered_order_.pop_front()) {
    const auto& [since, node_id] = unanswered_order_.front();
    if (now - since < kReportTimeout) return;
    const auto node = unanswered_.find(node_id);
    if (node != unanswered_.end() && node->second.since == since) OnReport(node_id);
  }
}

}  // namespace swarm::dispatcher
