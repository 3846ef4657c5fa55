#include "node_proxy.h"
#include "companion/program.h"

#include <chrono>
#include <utility>
#include "base/encoding.h"
#include "base/strings.h"
#include "swarm/task_networks.h"

namespace swarm::gateway {
namespace {

constexpr Duration kCheckEvery = std::chrono::seconds(1);
constexpr Duration kCountEvery = std::chrono::seconds(5);
// This is long, so that a process that is merely starved of CPU is not replaced.
constexpr Duration kHangTimeout = std::chrono::seconds(15);

constexpr Duration kInspectEvery = std::chrono::seconds(10);
// Each unloaded certificate leaks about 34 KB in HAProxy.
constexpr int kMostUnloaded = 500;
// The size of the larger ring buffer for request logs in haproxy_config.cpp.
constexpr std::size_t kMostLogBytes = 2'000'000;

// Returns how much a counter has grown. HAProxy's counters have 32 bits, and may wrap around.
std::uint64_t Increase(std::uint64_t before, std::uint64_t now) {
  return static_cast<std::uint32_t>(now - before);
}

}  // namespace

NodeProxy::NodeProxy(InstanceContext& context, Loop& loop, HaproxyOptions options)
    : loop_(loop),
      clock_(context.runtime().clock()),
      log_(context.logger()),
      metrics_(FindMetrics(context)),
      paths_(dynamic_cast<attachment::Paths*>(context.Find<TaskNetworks>())),
      trusted_tasks_(dynamic_cast<attachment::TrustedTasks*>(context.Find<TaskNetworks>())),
      failure_condition_(context.Find<conditions::Registry>(), conditions::kGatewayFailed),
      watchdog_(companion::FindProgram(context.runtime().files(), "swarm-gateway", ""), options),
      haproxy_(std::move(options)) {
  first_check_ = loop_.After(kCheckEvery, [this] {
    if (!timer_) UpdateInheritedProxyHealth();
  });
}

bool NodeProxy::IsHealthy(const SiteLoader& loader) const {
  return loader.Get(kLackingKey).empty() && (paths_ == nullptr || paths_->LastReport()->can_serve);
}

// Updates the health status of a proxy left by an earlier swarmd, which keeps serving while no
// manager answers.
void NodeProxy::UpdateInheritedProxyHealth() {
  timer_ = loop_.After(kCountEvery, [this] { UpdateInheritedProxyHealth(); });
  const bool can_serve = paths_ == nullptr || paths_->LastReport()->can_serve;
  // Write an unhealthy status again each time: the watchdog may have started a new process, which
  // assumes that it is healthy.
  if ((can_serve && published_health_ == true) || !haproxy_.IsRunning()) return;
  SiteLoader loader([this](const std::string& command) { return haproxy_.Ask(command); });
  if (!loader.Read().ok() || loader.Get(kFingerprintKey).empty()) return;
  if (loader.Put(kHealthyUntilKey, HealthyUntil(IsHealthy(loader))).ok())
    published_health_ = can_serve;
  // Pass on the trusted services too, so that a task of such a service, such as a tunnel, is still
  // trusted if it restarts with a new address.
  TrustServices(base::SplitNonEmpty(
      base::DecodeAnyBase64(loader.Get(kTrustedServicesKey)).value_or(""), ","));
}

void NodeProxy::TrustServices(const std::vector<std::string>& names) {
  if (trusted_tasks_ != nullptr) trusted_tasks_->TrustServices({names.begin(), names.end()});
}

void NodeProxy::NoteBrokenPaths() {
  // The network plugin reports a fault only after the fault has lasted about this long.
  constexpr Duration kUntilReported = std::chrono::seconds(25);
  constexpr std::size_t kRemembered = 64;
  const auto report = paths_ != nullptr ? paths_->LastReport() : nullptr;
  if (!report) return;
  // The last remaining node of a cluster is cut off too, but may be able to serve alone.
  const bool cut_off = report->cut_off && !report->can_serve;
  if (!cut_off && !report->lacks_contact && report->broken_ports.empty()) return;
  const WallTime now = clock_.Now();
  if (broken_paths_.empty() || broken_paths_.back().until < now - kUntilReported)
    broken_paths_.push_back({now - kUntilReported, now});
  if (broken_paths_.size() > kRemembered) broken_paths_.pop_front();
  BrokenPaths& present = broken_paths_.back();
  present.until = now + kCheckEvery;
  present.cut_off = present.cut_off || cut_off;
  for (const auto& [host, site] : wanted_->by_host) {
    for (const api::Site::Route& route : site.routes()) {
      const auto port =
          static_cast<std::uint16_t>(std::max(route.mesh_port(), route.guarded_port()));
      if (report->broken_ports.contains(port)) present.service_ids.insert(route.service_id());
    }
  }
}

void NodeProxy::Serve(const WantedSites& wanted, Function<void(const std::string&)> report) {
  wanted_ = &wanted;
  report_ = std::move(report);
  changed_ = true;
  TrustServices({wanted.trusted.services().begin(), wanted.trusted.services().end()});
  UpdateWatchdog();
  Tick();
}

void NodeProxy::UpdateWatchdog() {
  if (wanted_->by_host.empty()) return watchdog_.Disarm();
  const Status armed = watchdog_.Arm(*wanted_);
  if (std::exchange(watchdog_status_, armed) == armed || armed.ok()) return;
  log_.Warn("If the proxy exits while swarmd is stopped, it will not be restarted",
            {{"error", armed.message()}});
}

void NodeProxy::End() {
  timer_.reset();
  loader_.reset();
  earlier_logs_.clear();
  watchdog_.Disarm();
  haproxy_.Kill();
  SetError("");
}

void NodeProxy::Tick() {
  const auto fired = std::move(timer_);
  if (!watchdog_.IsArmed()) UpdateWatchdog();
  NoteBrokenPaths();
  const bool asked = changed_;
  const std::string before = error_;
  const Result<bool> done = Step();
  if (done.ok() && !*done) {
    timer_ = loop_.After({}, [this] { Tick(); });
    return;
  }
  changed_ = false;
  if (!done.ok()) loader_.reset();
  const bool refused = loader_ && !loader_->refusals().empty();
  const std::string error = (done.ok() && loader_ ? nonfatal_error_ : done.status()).message();
  SetError(refused ? loader_->refusals().begin()->second : error);
  const auto failed_before = std::exchange(failing_hosts_, failures_.List(clock_.SteadyNow()));
  // One refused certificate does not keep the node from serving the other domains.
  if (asked || error_ != before || failing_hosts_ != failed_before) report_(error);
  // Even without sites, keep the timer running until a draining process has been reaped.
  if (!wanted_->by_host.empty() || haproxy_.HasChildren()) {
    timer_ = loop_.After(kCheckEvery, [this] { Tick(); });
  }
}

// Returns whether the process now has all wanted sites.
Result<bool> NodeProxy::Step() {
  const bool runs = haproxy_.IsRunning();
  if (wanted_->by_host.empty()) {
    loader_.reset();
    if (runs) {
      log_.Info("The proxy is stopped, because this node serves no domain");
      haproxy_.Drain();
    }
    return true;
  }
  if (!runs && loader_) {
    log_.Warn("The proxy has exited, and is being restarted");
    loader_.reset();
  }
  if (!loader_) SWARM_RETURN_IF_ERROR(Attach());
  ReplaceIfNeeded();
  // A process without a fingerprint is from release 0.3. Its map has a different format, so it can
  // only be replaced, not updated.
  if (loader_->Get(kFingerprintKey).empty()) SWARM_RETURN_IF_ERROR(nonfatal_error_);
  SWARM_RETURN_IF_ERROR(loader_->Put(kHealthyUntilKey, HealthyUntil(IsHealthy(*loader_))));
  CountRequests();
  if (changed_) return loader_->Step(*wanted_);
  SWARM_RETURN_IF_ERROR(haproxy_.Ask("show version").status());
  return true;
}

// Takes over the running process, or starts a new process.
Status NodeProxy::Attach() {
  const auto ask = [this](const std::string& command) { return haproxy_.Ask(command); };
  changed_ = true;
  if (haproxy_.IsRunning()) {
    const Status read = loader_.emplace(ask).Read();
    const SteadyTime now = clock_.SteadyNow();
    if (read.code() != Code::kDeadlineExceeded) {
      unresponsive_since_.reset();
    } else if (!unresponsive_since_) {
      unresponsive_since_ = now;
    }
    if (now - unresponsive_since_.value_or(now) < kHangTimeout) return read;
    log_.Warn("The proxy hangs, and is replaced");
    haproxy_.Kill();
  }
  SWARM_RETURN_IF_ERROR(Start());
  log_.Info("The proxy listens on the ports 80 and 443");
  return Status::Ok();
}

Status NodeProxy::Start() {
  SWARM_RETURN_IF_ERROR(haproxy_.Start(*wanted_));
  changed_ = true;
  unresponsive_since_.reset();
  last_counts_.clear();
  return loader_.emplace([this](const std::string& command) { return haproxy_.Ask(command); })
      .Read();
}

void NodeProxy::ReplaceIfNeeded() {
  const auto lacking = [this] { return base::SplitNonEmpty(loader_->Get(kLackingKey), ","); };
  if (!changed_ && lacking().empty() && clock_.SteadyNow() < next_inspection_) return;
  next_inspection_ = clock_.SteadyNow() + kInspectEvery;
  nonfatal_error_ = CheckAnyIsFree(lacking());
  const char* why = nullptr;
  if (!lacking().empty() && nonfatal_error_.ok()) why = "a port has become free";
  if (loader_->unloaded() >= kMostUnloaded) why = "it keeps the memory of removed domains";
  if (haproxy_.HasReplacedCode()) why = "its binary or a library was upgraded";
  if (loader_->Get(kFingerprintKey) != haproxy_.Fingerprint(*wanted_))
    why = "its binary or its settings have changed";
  if (why == nullptr) return;
  // Update the old process before replacing it. It still answers on its open connections, so it
  // needs the new passwords too.
  for (Result<bool> done = loader_->Get(kFingerprintKey).empty(); done.ok() && !*done;)
    done = loader_->Step(*wanted_);
  // Keep the old process's request log: any deployer can cause a replacement, and must not thereby
  // erase the logs of other stacks.
  std::map<bool, std::string> logs;
  for (const bool failed : {false, true}) {
    const auto lines = ReadLog(failed);
    logs[failed] = lines.ok() ? *lines : "";
  }
  nonfatal_error_ = Start();
  if (!nonfatal_error_.ok()) return;
  earlier_logs_ = std::move(logs);
  log_.Info(std::string("The proxy was replaced, because ") + why);
  nonfatal_error_ = CheckAnyIsFree(lacking());
}

Result<std::string> NodeProxy::ReadLog(bool failed) const {
  SWARM_ASSIGN_OR_RETURN(std::string lines,
                         haproxy_.Ask(failed ? "show events failed" : "show events all"));
  if (earlier_logs_.contains(failed)) lines.insert(0, earlier_logs_.at(failed) + "\n");
  if (lines.size() > kMostLogBytes) lines.erase(0, lines.find('\n', lines.size() - kMostLogBytes));
  return lines;
}

api::ListRequestsResponse NodeProxy::Answer(const api::RequestQuery& query) const {
  const auto lines = ReadLog(query.request().failed());
  api::ListRequestsResponse out = AnswerQuery(query, lines.ok() ? *lines : "", broken_paths_);
  if (!lines.ok() && wanted_ != nullptr && !wanted_->by_host.empty())
    out.add_warnings(lines.status().message());
  return out;
}

void NodeProxy::SetError(std::string error) {
  if (error == error_) return;
  error_ = std::move(error);
  // Clear first, because raising a condition again does not change its message.
  failure_condition_.Clear();
  if (error_.empty()) return;
  log_.Error("This node does not serve its domains", {{"error", error_}});
  failure_condition_.Raise(error_);
}

void NodeProxy::CountRequests() {
  if (clock_.SteadyNow() < next_count_) return;
  next_count_ = clock_.SteadyNow() + kCountEvery;
  const auto counts = loader_->Counts();
  if (!counts.ok()) return;
  for (const auto& [host, now] : *counts) {
    const RequestCounts before = std::exchange(last_counts_[host], now);
    failures_.Add(host,
                  {Increase(before.requests, now.requests), Increase(before.errors, now.errors)},
                  clock_.SteadyNow());
    if (!metrics_.shown()) continue;
    metrics_
        .GetCounter({"swarm_gateway_requests_total",
                     "Requests that this node's proxy has received",
                     {{"domain", host}}})
        ->Add(Increase(before.requests, now.requests));
    metrics_
        .GetCounter({"swarm_gateway_errors_total",
                     "Requests that this node's proxy has answered with a status of 500 or more",
                     {{"domain", host}}})
        ->Add(Increase(before.errors, now.errors));
  }
}

}  // namespace swarm::gateway
