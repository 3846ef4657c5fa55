// The context of one instance of an optional plugin (a user's plugin that the node can run
// without). The context stays usable after the node has revoked the instance's access (its lease,
// see lease.h), because an instance that is blocked may wake up at any later time.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "containment/lease.h"
#include "host/context.h"
#include "swarm/network.h"
#include "swarm/store.h"

namespace swarm::containment {

class GuardedContext final : public InstanceContext,
                             public FatalSink,
                             public Gateway,
                             public Metrics,
                             private Network {
 public:
  // The results of Find and FindAll for one role.
  struct Providers {
    void* nearest = nullptr;
    std::vector<void*> all;
  };
  using Roles = std::map<std::string, Providers, std::less<>>;

  // `host` is used until the lease ends. For `on_filter`, see GuardRouter.
  GuardedContext(host::Context& host, std::shared_ptr<Lease> lease,
                 std::function<void(std::vector<std::string>)> on_filter);

  // Sets a snapshot of the roles. The plugin looks them up on its own threads, where the host's
  // scopes must not be accessed.
  void SetRoles(Roles roles);

  const Logger& logger() const noexcept override { return logger_; }
  Runtime& runtime() noexcept override { return lease_->run(); }
  Network& network() noexcept override { return *this; }
  Router& router() noexcept override { return *router_; }
  const Settings& settings() const noexcept override { return settings_; }
  const NodeInfo& node() const noexcept override { return node_; }
  const InstanceParameters* parameters() const noexcept override { return nullptr; }
  void* Find(std::string_view role) noexcept override { return ProvidersOf(role).nearest; }
  std::vector<void*> FindAll(std::string_view role) noexcept override {
    return ProvidersOf(role).all;
  }
  void Fatal(Status why) noexcept override;
  std::shared_ptr<Channel> OpenChannel() noexcept override;
  Result<int> ListenBesideControl(std::string_view name) noexcept override;
  Membership* membership() noexcept override;
  Guests* guests() noexcept override;
  bool shown() const noexcept override { return metrics_.shown(); }
  std::shared_ptr<Counter> GetCounter(MetricName name) noexcept override {
    return metrics_.GetCounter(std::move(name));
  }
  std::shared_ptr<Gauge> GetGauge(MetricName name) noexcept override {
    return metrics_.GetGauge(std::move(name));
  }
  std::shared_ptr<Histogram> GetHistogram(MetricName name,
                                          std::vector<double> bounds) noexcept override {
    return metrics_.GetHistogram(std::move(name), std::move(bounds));
  }

 private:
  Result<std::shared_ptr<Channel>> Dial(std::string_view address,
                                        DialOptions options) noexcept override;
  Providers ProvidersOf(std::string_view role);

  host::Context& host_;
  const std::shared_ptr<Lease> lease_;
  const Logger logger_;
  const Settings settings_;
  const NodeInfo node_;
  Metrics& metrics_;
  const std::unique_ptr<Router> router_;

  std::mutex mutex_;  // guards the rest
  Roles roles_;
  std::unique_ptr<Store> store_;
};

}  // namespace swarm::containment
