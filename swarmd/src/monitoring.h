// The pages for operators and their monitoring: numbers, health, and on an address of its own what
// shows and changes the inside of the program.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>

#include "base/log_levels.h"
#include "config/config.h"
#include "http/server.h"
#include "metrics/registry.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::daemon {

// Threading: [any].
class Monitoring {
 public:
  // Tells in time whether the node can do its job.
  using CheckReady = std::function<void(Function<void(Status)> done)>;

  // Serves `listen.metrics` and `listen.debug`, as far as they are set. All borrowed.
  Monitoring(const config::NodeConfig::Listen& listen, Runtime& runtime, Logger logger,
             LogLevels& levels);
  ~Monitoring();

  // Shows nothing if there is no page to show it on.
  Metrics& metrics();
  // Who is asked from now on; null: there is no node at the moment.
  void SetNode(CheckReady check);

 private:
  class Door;

  void Answer(const std::shared_ptr<http::Exchange>& exchange, bool debug);
  http::Response Find(const http::ServerRequest& request, bool debug);
  void Ready(const std::shared_ptr<http::Exchange>& exchange);
  http::Response Health() const;
  http::Response Loops() const;
  http::Response Levels(const http::ServerRequest& request);
  void AddLoopNumbers(metrics::Families& families) const;

  Runtime& runtime_;
  const Logger logger_;
  LogLevels& levels_;
  metrics::Registry registry_;
  std::mutex mutex_;
  CheckReady check_;  // guarded by mutex_
  std::unique_ptr<Door> metrics_door_;
  std::unique_ptr<Door> debug_door_;
};

}  // namespace swarm::daemon
