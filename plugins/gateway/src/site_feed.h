// The leader's side of swarmd.v1.GatewayNodes: it sends the sites to the nodes that serve them. A
// "site" is one host with its routes and its certificate.
// Threading: [loop], the component's.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "constraint/constraint.h"
#include "kit/served_methods.h"
#include "swarm/component.h"
#include "swarmd/v1/gateway_nodes.pb.h"

namespace swarm::gateway {

namespace api = ::swarmd::v1;

// The state of a node that receives the sites and meets the gateway's constraints.
struct ProxyState {
  std::string node_id;
  bool current = false;  // the node has handled every change
  std::string error;     // empty if the proxy is serving
};

class SiteFeed {
 public:
  // `on_report` runs when the result of Proxies may have changed.
  SiteFeed(ComponentContext& context, Router& router, Function<void()> on_report);
  ~SiteFeed();

  // Put, Remove and the setters send nothing to the nodes if nothing changes.
  void Put(api::Site site);
  void Remove(const std::string& host);
  void SetAccountThumbprint(const std::string& thumbprint);
  void SetTrusted(const api::TrustedProxies& trusted);
  void SetConstraints(std::vector<constraint::Constraint> constraints);
  // The owning component must subscribe to the table of nodes.
  void OnCommit(const Commit& commit);

  // Starts serving. Put all sites first, because a node drops the sites that it does not receive.
  void Open();

  std::vector<ProxyState> Proxies() const;
  bool HasProxies() const;
  // Returns whether any node meets the constraints, even a node that is down or runs no proxy.
  bool AllowsAnyNode() const;
  // Returns the hosts that any proxy reports as failing.
  std::set<std::string> FailingHosts() const;

  using Answered = Function<void(const std::string& node_id, const api::ProxyReport& report)>;
  void Ask(const std::string& node_id, const api::RequestQuery& query);
  void OnAnswer(Answered answered) { answered_ = std::move(answered); }

 private:
  struct Follower;

  static bool IsProxy(const Follower& follower, const Reader& store);
  void Accept(const ServerStreamPtr& stream);
  void Read(const std::shared_ptr<Follower>& follower);
  void KeepAlive(Follower& follower);
  void ApplyConstraints(Follower& follower, const Reader& store);
  void MarkChanged(const std::string& host);
  void SendSoon();
  void Send(const std::shared_ptr<Follower>& follower);

  ComponentContext& context_;
  Function<void()> on_report_;
  std::map<std::string, api::Site> sites_;  // by host
  std::string thumbprint_;
  api::TrustedProxies trusted_;
  Answered answered_;
  std::vector<constraint::Constraint> constraints_;
  std::map<std::string, std::shared_ptr<Follower>> followers_;  // by node ID
  bool sending_soon_ = false;
  kit::ServedMethods methods_;
};

}  // namespace swarm::gateway
