#include "kit/reconciler.h"

#include <algorithm>

namespace swarm::kit {

Reconciler::Reconciler(ComponentContext& context, ReconcilerOptions options, Reconcile reconcile)
    : context_(context),
      options_(std::move(options)),
      reconcile_(std::move(reconcile)),
      failures_(FindMetrics(context.host())
                    .GetCounter({"swarm_reconcile_failures_total",
                                 "Failed plugin steps that are retried",
                                 {{"reconciler", options_.name}}})) {}

void Reconciler::Enqueue(const std::string& key) {
  auto& [stored_key, entry] = *entries_.try_emplace(key).first;
  if (std::exchange(entry.queued, true) || entry.running) return;
  queue_.push_back(stored_key);
  entry.timer.reset();
  RunSoon();
}

void Reconciler::EnqueueAll(const std::vector<std::string>& keys) {
  for (const std::string& key : keys) Enqueue(key);
}

void Reconciler::RunSoon() {
  if (!queue_.empty() && !std::exchange(posted_, true)) context_.loop().Post([this] { Run(); });
}

// Handles only the keys that are queued already, so that calls that finish immediately cannot
// monopolise the shared loop.
void Reconciler::Run() {
  posted_ = false;
  for (auto count = std::min(queue_.size(), options_.max_running - running_); count > 0; --count) {
    const std::string key = std::move(queue_.front());
    queue_.pop_front();
    Entry& entry = entries_.at(key);
    entry.queued = false;
    entry.running = true;
    ++running_;
    reconcile_(key, [this, key](const Reconciled& outcome) { Finish(key, outcome); });
  }
}

void Reconciler::Finish(const std::string& key, const Reconciled& outcome) {
  Entry& entry = entries_.at(key);
  entry.running = false;
  --running_;
  std::optional<Duration> delay = outcome.again_after;
  const std::string& error = outcome.status.message();
  const bool repeated = std::exchange(entry.logged_error, error) == error;
  if (outcome.status.ok()) {
    entry.failures = 0;
    entry.fault.reset();
  } else {
    delay = options_.backoff.At(entry.failures++);
    failures_->Add();
    if (!repeated) {
      RaisedFault fault =
          context_.logger().Raise("a step has failed and will be retried",
                                  {{"reconciler", options_.name}, {"key", key}, {"error", error}});
      // An error whose text keeps changing is still one fault.
      if (!entry.fault) entry.fault = std::move(fault);
    }
  }
  // A failed call may have enqueued its own key. That must not bypass the backoff.
  if (std::exchange(entry.queued, false) && outcome.status.ok()) {
    Enqueue(key);
  } else if (delay) {
    entry.timer = context_.loop().After(*delay, [this, key] { Enqueue(key); });
  } else {
    entries_.erase(key);
  }
  RunSoon();
}

}  // namespace swarm::kit
