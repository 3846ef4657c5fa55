#include "csi/retrier.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "swarm/backoff.h"

namespace swarm::csi {
namespace {

// CSI plugins are small programs; more concurrent calls would only queue up there.
constexpr std::size_t kMaxJobsPerPlugin = 16;

}  // namespace

Duration RetryDelay(unsigned failures) {
  return Backoff(std::chrono::milliseconds(100), std::chrono::minutes(10)).At(failures);
}

Retrier::Retrier(Loop& loop, Work work)
    : loop_(loop), work_(std::move(work)), self_(std::make_shared<Retrier*>(this)) {}

Retrier::~Retrier() { *self_ = nullptr; }

void Retrier::Wake(const std::string& key, const std::string& plugin) {
  Item& item = items_[key];
  if (!item.busy && !item.queued) item.plugin = plugin;
  item.forgotten = false;
  item.failures = 0;
  item.timer.reset();
  if (item.busy) {
    item.run_again = true;
  } else {
    Queue(key, &item);
  }
}

void Retrier::Forget(const std::string& key) {
  const auto found = items_.find(key);
  if (found == items_.end()) return;
  if (found->second.busy) {
    found->second.forgotten = true;
    found->second.run_again = false;
  } else {
    items_.erase(found);
  }
}

void Retrier::Queue(const std::string& key, Item* item) {
  if (std::exchange(item->queued, true)) return;
  queues_[item->plugin].keys.push_back(key);
  Schedule(item->plugin);
}

// Posts the start of the work to the loop, because the caller may be in the middle of changing its
// own state.
void Retrier::Schedule(const std::string& plugin) {
  loop_.Post([self = self_, plugin] {
    if (*self) (*self)->Begin(plugin);
  });
}

void Retrier::Begin(const std::string& plugin) {
  PluginQueue& queue = queues_[plugin];
  while (queue.busy < kMaxJobsPerPlugin && !queue.keys.empty()) {
    const std::string key = std::move(queue.keys.front());
    queue.keys.pop_front();
    const auto found = items_.find(key);
    if (found == items_.end() || found->second.busy || !found->second.queued) continue;
    found->second.queued = false;
    found->second.busy = true;
    ++queues_[found->second.plugin].busy;
    work_(key, [self = self_, key](const Status& status) {
      if (*self) (*self)->OnDone(key, status);
    });
  }
  if (queue.busy == 0 && queue.keys.empty()) queues_.erase(plugin);
}

void Retrier::OnDone(const std::string& key, const Status& status) {
  const auto found = items_.find(key);
  Item& item = found->second;
  item.busy = false;
  --queues_.at(item.plugin).busy;
  Schedule(item.plugin);
  if (!item.forgotten && std::exchange(item.run_again, false)) {
    Queue(key, &item);
  } else if (item.forgotten || status.ok()) {
    items_.erase(found);
  } else {
    item.timer = loop_.After(RetryDelay(++item.failures), [this, key] {
      Item& again = items_.at(key);
      const auto fired = std::move(again.timer);
      Queue(key, &again);
    });
  }
}

}  // namespace swarm::csi
