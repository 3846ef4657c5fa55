// Calls a function for each key that needs work, and again after a failure.
//
//   kit::Reconciler reconciler_{context_, {.name = "pins"}, [this](const std::string& key, auto
//   done) {
//     context_.Update([key](Transaction& tx) { ... }, std::move(done));
//   }};
//   void Begin(const ViewPtr& view) override { reconciler_.EnqueueAll(kPins.Keys(*view)); }
//   void OnCommit(const Commit& commit) override { reconciler_.EnqueueAll(kPins.Changed(commit)); }
//
// The function reads the present state, because several changes may lead to one call.
// Threading: [loop], the component's. It must live as long as the component's logic.
#pragma once

#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "swarm/backoff.h"
#include "swarm/component.h"
#include "swarm/metrics.h"

namespace swarm::kit {

// How a call has ended. A Status converts to it.
struct Reconciled {
  Reconciled(Status outcome = {}) : status(std::move(outcome)) {}
  static Reconciled AgainAfter(Duration delay) {
    Reconciled out;
    out.again_after = delay;
    return out;
  }

  Status status;
  std::optional<Duration> again_after;
};

struct ReconcilerOptions {
  std::string name;  // in the log, and the label of swarm_reconcile_failures_total
  Backoff backoff = {std::chrono::milliseconds(500), std::chrono::seconds(5)};
  std::size_t max_running = 200;  // further keys wait
};

class Reconciler {
 public:
  // Call it once, on the loop, now or later. The key gets no other call until then.
  using Done = Function<void(Reconciled)>;
  using Reconcile = Function<void(const std::string& key, Done done)>;

  Reconciler(ComponentContext& context, ReconcilerOptions options, Reconcile reconcile);

  // The key gets a call soon, also if it waits for a retry or for its time.
  void Enqueue(const std::string& key);
  void EnqueueAll(const std::vector<std::string>& keys);

 private:
  struct Entry {
    bool queued = false;  // while it runs: it is queued afterwards
    bool running = false;
    std::int64_t failures = 0;
    std::string logged_error;
    RaisedFault fault;
    std::unique_ptr<Timer> timer;
  };

  void RunSoon();
  void Run();
  void Finish(const std::string& key, const Reconciled& outcome);

  ComponentContext& context_;
  const ReconcilerOptions options_;
  Reconcile reconcile_;
  const std::shared_ptr<Counter> failures_;
  std::map<std::string, Entry> entries_;
  std::deque<std::string> queue_;
  std::size_t running_ = 0;
  bool posted_ = false;
};

}  // namespace swarm::kit
