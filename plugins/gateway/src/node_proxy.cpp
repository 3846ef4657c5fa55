#include "node_proxy.h"
#include "companion/program.h"

#include <chrono>
#include <utility>

namespace swarm::gateway {
namespace {

constexpr Duration kCheckEvery = std::chrono::seconds(1);
constexpr Duration kCountEvery = std::chrono::seconds(5);
// Long, so that a process that only lacks a processor is not replaced.
constexpr Duration kHangTimeout = std::chrono::seconds(15);

// HAProxy's counters have 32 bits.
std::uint64_t Increase(std::uint64_t before, std::uint64_t now) {
  return static_cast<std::uint32_t>(now - before);
}

}  // namespace

NodeProxy::NodeProxy(InstanceContext& context, Loop& loop, HaproxyOptions options)
    : loop_(loop),
      clock_(context.runtime().clock()),
      log_(context.logger()),
      metrics_(FindMetrics(context)),
      failed_(context.Find<conditions::Registry>(), conditions::kGatewayFailed),
      watchdog_(companion::FindProgram(context.runtime().files(), "swarm-gateway", ""), options),
      haproxy_(std::move(options)) {}

void NodeProxy::Serve(const WantedSites& wanted, Function<void(const std::string&)> report) {
  wanted_ = &wanted;
  report_ = std::move(report);
  changed_ = true;
  UpdateWatchdog();
  Tick();
}

void NodeProxy::UpdateWatchdog() {
  if (wanted_->by_host.empty()) return watchdog_.Disarm();
  const Status armed = watchdog_.Arm(*wanted_);
  if (std::exchange(watchdog_status_, armed) == armed || armed.ok()) return;
  log_.Warn("A proxy that ends while swarmd is stopped will not be started again",
            {{"error", armed.message()}});
}

void NodeProxy::End() {
  timer_.reset();
  loader_.reset();
  watchdog_.Disarm();
  haproxy_.Kill();
  SetError("");
}

void NodeProxy::Tick() {
  if (!watchdog_.IsArmed()) UpdateWatchdog();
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
  SetError(refused ? loader_->refusals().begin()->second : done.status().message());
  // One refused certificate does not keep the node from serving the other domains.
  if (asked || error_ != before) report_(done.status().message());
  // A process that drains is still to be reaped.
  if (!wanted_->by_host.empty() || haproxy_.HasChildren()) {
    timer_ = loop_.After(kCheckEvery, [this] { Tick(); });
  }
}

// Returns whether the process has all that is wanted.
Result<bool> NodeProxy::Step() {
  const bool runs = haproxy_.Runs();
  if (wanted_->by_host.empty()) {
    loader_.reset();
    if (runs) {
      log_.Info("The proxy is stopped, because this node serves no domain");
      haproxy_.Drain();
    }
    return true;
  }
  if (!runs && loader_) {
    log_.Warn("The proxy has ended, and is started again");
    loader_.reset();
  }
  if (!loader_) SWARM_RETURN_IF_ERROR(Attach());
  if (changed_) return loader_->Step(*wanted_);
  UpdateMetrics();
  SWARM_RETURN_IF_ERROR(haproxy_.Ask("show version").status());
  return true;
}

// Takes over the process that runs, if it fits, or starts one.
Status NodeProxy::Attach() {
  const auto ask = [this](const std::string& command) { return haproxy_.Ask(command); };
  changed_ = true;
  const std::string fingerprint = haproxy_.Fingerprint();
  if (haproxy_.Runs()) {
    const Status read = loader_.emplace(ask).Read();
    const SteadyTime now = clock_.SteadyNow();
    if (read.code() != Code::kDeadlineExceeded) {
      silent_since_.reset();
    } else if (!silent_since_) {
      silent_since_ = now;
    }
    if (now - silent_since_.value_or(now) >= kHangTimeout) {
      log_.Warn("The proxy hangs, and is replaced");
      haproxy_.Kill();
    } else if (read.ok() && loader_->fingerprint() != fingerprint) {
      log_.Info("The proxy is replaced, because its program or its settings have changed");
      haproxy_.Drain();
    } else {
      return read;
    }
  }
  SWARM_RETURN_IF_ERROR(haproxy_.Start());
  log_.Info("The proxy listens on the ports 80 and 443");
  silent_since_.reset();
  counted_.clear();
  return loader_.emplace(ask).SetFingerprint(fingerprint);
}

void NodeProxy::SetError(std::string error) {
  if (error == error_) return;
  error_ = std::move(error);
  // A condition keeps its first message.
  failed_.Clear();
  if (error_.empty()) return;
  log_.Error("This node does not serve its domains", {{"error", error_}});
  failed_.Raise(error_);
}

void NodeProxy::UpdateMetrics() {
  if (!metrics_.shown() || clock_.SteadyNow() < next_count_) return;
  next_count_ = clock_.SteadyNow() + kCountEvery;
  const auto counts = loader_->Counts();
  if (!counts.ok()) return;
  for (const auto& [host, now] : *counts) {
    const RequestCounts before = std::exchange(counted_[host], now);
    metrics_
        .GetCounter({"swarm_gateway_requests_total",
                     "Requests that this node's proxy has got",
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
