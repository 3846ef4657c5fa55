// Keeps this node's proxy (HAProxy) running while there are sites, and loads them into it. A site
// is one host with its routes and its certificate.
// Threading: [loop], a blocking one.
#pragma once

#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "attachment/paths.h"
#include "attachment/trusted_tasks.h"
#include "conditions/condition.h"
#include "haproxy.h"
#include "request_log.h"
#include "site_loader.h"
#include "swarm/metrics.h"
#include "swarm/plugin.h"
#include "watchdog.h"

namespace swarm::gateway {

class NodeProxy {
 public:
  NodeProxy(InstanceContext& context, Loop& loop, HaproxyOptions options);

  // Makes the proxy serve `wanted`, which must stay valid. Until the first call, a proxy left by an
  // earlier swarmd keeps its sites. `report` runs once the proxy has the sites or has failed, and
  // again whenever the error or the failing hosts change. An empty error means that the proxy is
  // serving.
  void Serve(const WantedSites& wanted, Function<void(const std::string& error)> report);
  const std::set<std::string>& failing_hosts() const { return failing_hosts_; }
  api::ListRequestsResponse Answer(const api::RequestQuery& query) const;
  // Kills the proxy. Only Serve starts it again.
  void End();

 private:
  void UpdateWatchdog();
  void Tick();
  Result<bool> Step();
  Status Attach();
  Status Start();
  void ReplaceIfNeeded();
  void SetError(std::string error);
  void CountRequests();
  bool IsHealthy(const SiteLoader& loader) const;
  void UpdateInheritedProxyHealth();
  void NoteBrokenPaths();
  void TrustServices(const std::vector<std::string>& names);
  Result<std::string> ReadLog(bool failed) const;

  Loop& loop_;
  const Clock& clock_;
  const Logger log_;
  Metrics& metrics_;
  attachment::Paths* const paths_;                 // may be null
  attachment::TrustedTasks* const trusted_tasks_;  // may be null
  // The logs of replaced processes, keyed by ReadLog's argument.
  std::map<bool, std::string> earlier_logs_;
  std::deque<BrokenPaths> broken_paths_;  // the oldest first
  conditions::Condition failure_condition_;
  Watchdog watchdog_;
  Status watchdog_status_;
  Haproxy haproxy_;
  std::optional<SiteLoader> loader_;  // set while the process is known to answer
  const WantedSites* wanted_ = nullptr;
  Function<void(const std::string&)> report_;
  std::optional<bool> published_health_;  // the last value set by UpdateInheritedProxyHealth
  bool changed_ = false;                  // the process may not match `wanted_`
  std::string error_;
  Status nonfatal_error_;  // an error that does not stop the process from serving
  SteadyTime next_inspection_;
  FailingHosts failures_;
  std::set<std::string> failing_hosts_;
  std::optional<SteadyTime> unresponsive_since_;
  std::map<std::string, RequestCounts> last_counts_;
  SteadyTime next_count_;
  std::unique_ptr<Timer> timer_;
  // The constructor does not run on the loop, so it must not write `timer_`.
  std::unique_ptr<Timer> first_check_;
};

}  // namespace swarm::gateway
