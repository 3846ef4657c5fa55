// The HTTP pages for operators and their monitoring: metrics and health, and, on a separate
// address, debug pages that show and change the program's internals.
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
  // Calls `done`, within a bounded time, with whether the node is ready.
  using CheckReady = std::function<void(Function<void(Status)> done)>;

  // Serves `listen.metrics` and `listen.debug`, if they are set. The references must outlive this
  // object.
  Monitoring(const config::NodeConfig::Listen& listen, Runtime& runtime, Logger logger,
             LogLevels& levels);
  ~Monitoring();

  // Returns the registry. It exports nothing if no page is served.
  Metrics& metrics();
  // Sets the readiness check. Pass null while no node is running.
  void SetNode(CheckReady check);

 private:
  class PageListener;

  void Answer(const std::shared_ptr<http::Exchange>& exchange, bool debug);
  http::Response Find(const http::ServerRequest& request, bool debug);
  void Ready(const std::shared_ptr<http::Exchange>& exchange);
  http::Response Health() const;
  http::Response Loops() const;
  http::Response Levels(const http::ServerRequest& request);
  void AddLoopMetrics(metrics::Families& families) const;

  Runtime& runtime_;
  const Logger logger_;
  LogLevels& levels_;
  metrics::Registry registry_;
  std::mutex mutex_;
  CheckReady check_;  // guarded by mutex_
  std::unique_ptr<PageListener> metrics_listener_;
  std::unique_ptr<PageListener> debug_listener_;
};

}  // namespace swarm::daemon
