#include "outbox.h"

#include <algorithm>

namespace swarm::notify {
namespace {

// How long to wait before sending, so that problems with one cause share a message.
constexpr Duration kBatchDelay = std::chrono::seconds(2);
// After so long without news, the pauses between messages are short again.
constexpr Duration kPauseResetTime = std::chrono::minutes(5);
constexpr Duration kLongestRetryAfter = std::chrono::hours(1);

}  // namespace

std::optional<News> Outbox::Step(const Firing& firing, SteadyTime now) {
  for (const auto& [key, alert] : firing) {
    if (!alert || reported_.contains(key)) continue;
    // After a long outage, the webhook gets the current problems rather than the oldest.
    if (queue_.size() >= 2 * kMaxAlerts) {
      std::erase_if(queue_, [&](const auto& one) { return !firing.contains(one.first); });
    }
    queue_[key] = alert;
  }
  waiting_ = queue_.size() + std::ranges::count_if(reported_, [&](const auto& one) {
               return !one.second.recovery.empty() && !firing.contains(one.first);
             });
  if (sending_) return std::nullopt;
  if (waiting_ == 0) {
    waiting_since_.reset();
    if (not_before_ && now - *not_before_ > kPauseResetTime) pauses_.Reset();
    return std::nullopt;
  }
  if (!waiting_since_) waiting_since_ = now;
  // An urgent alert, such as a node that is down, skips the pause that a flapping service has
  // caused.
  const bool urgent =
      retries_.failures() == 0 && now >= urgent_not_before_ &&
      std::ranges::any_of(queue_, [](const auto& one) { return one.second->urgent; });
  if (now - *waiting_since_ < kBatchDelay || (not_before_ && now < *not_before_ && !urgent))
    return std::nullopt;

  News news;
  for (const auto& [key, alert] : queue_) {
    news.begun.push_back(alert);
    if (!firing.contains(key)) news.ended[key] = {alert->subject, alert->recovery};
  }
  for (const auto& one : reported_) {
    if (!firing.contains(one.first)) news.ended.insert(one);
  }
  sending_ = true;
  return news;
}

void Outbox::Delivered(const News& news, SteadyTime now) {
  for (const AlertPtr& alert : news.begun) {
    queue_.erase(alert->key);
    reported_[alert->key] = {alert->subject, alert->recovery};
  }
  for (const auto& one : news.ended) reported_.erase(one.first);
  waiting_ = queue_.size();
  sending_ = false;
  waiting_since_.reset();
  retries_.Reset();
  not_before_ = now + pauses_.Next();
  if (std::ranges::any_of(news.begun, [](const AlertPtr& alert) { return alert->urgent; }))
    urgent_not_before_ = *not_before_;
}

void Outbox::Failed(Duration retry_after, SteadyTime now) {
  sending_ = false;
  not_before_ = now + std::max(retries_.Next(), std::min(retry_after, kLongestRetryAfter));
}

void Outbox::Reachable() {
  if (retries_.failures() > 0) not_before_.reset();
  retries_.Reset();
}

}  // namespace swarm::notify
