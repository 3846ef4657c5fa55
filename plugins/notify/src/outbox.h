// Decides what one receiver is told, and when. It knows neither the network nor a clock.
#pragma once

#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "alerts.h"
#include "swarm/backoff.h"

namespace swarm::notify {

// What is kept of an alert that a receiver has got.
struct Reported {
  std::string subject;
  std::string recovery;
};
using ReportedAlerts = std::map<std::string, Reported>;  // by their keys

// The content of one message. An alert that has begun and ended since the last one is in both.
struct News {
  std::vector<AlertPtr> begun;
  ReportedAlerts ended;
};

// Its queue has one entry for each alert, however often that has changed.
// Threading: one user at a time.
class Outbox {
 public:
  explicit Outbox(ReportedAlerts reported) : reported_(std::move(reported)) {}

  // Returns what to send now. It returns nothing more until Delivered or Failed.
  std::optional<News> Step(const Firing& firing, SteadyTime now);
  void Delivered(const News& news, SteadyTime now);
  // `retry_after` is what the receiver asks for, or zero.
  void Failed(Duration retry_after, SteadyTime now);
  // The receiver has taken a test message, so a retry need not wait.
  void Reachable();

  const ReportedAlerts& reported() const { return reported_; }
  // As of the last step or delivery.
  std::size_t waiting() const { return waiting_; }

 private:
  ReportedAlerts reported_;
  std::map<std::string, AlertPtr> queue_;
  std::size_t waiting_ = 0;
  bool sending_ = false;
  std::optional<SteadyTime> waiting_since_;
  std::optional<SteadyTime> not_before_;
  SteadyTime urgent_not_before_ = SteadyTime::min();
  Backoff pauses_{std::chrono::seconds(10), std::chrono::minutes(2)};
  Backoff retries_{std::chrono::seconds(5), std::chrono::minutes(5)};
};

}  // namespace swarm::notify
