// The node's side of swarmd.v1.GatewayNodes: it gets the sites (hosts with their routes and
// certificates) from the leader, and passes them to HAProxy. While no manager answers, the proxy
// keeps its current sites.
// Threading: [loop], a blocking one.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>

#include "kit/manager_stream.h"
#include "node_proxy.h"
#include "swarm/agent.h"

namespace swarm::gateway {

class SiteFollower {
 public:
  SiteFollower(InstanceContext& context, std::shared_ptr<Loop> loop, HaproxyOptions options);

  // A worker passes `managers`, and a manager passes `local`. With neither, the stream is closed.
  void Attach(std::shared_ptr<ManagerSource> managers, std::shared_ptr<Channel> local);
  // Kills the proxy and forgets the private keys.
  void Depart();

 private:
  struct Session {
    std::uint64_t received = 0;
    // The hosts received so far. Reset once the leader has sent all sites.
    std::optional<std::set<std::string>> listed = std::set<std::string>();
  };

  void Answer(const api::RequestQuery& query);
  void Apply(const api::SiteChanges& changes);

  const std::shared_ptr<Loop> loop_;
  const Logger log_;
  Runtime& runtime_;
  WantedSites wanted_;
  NodeProxy proxy_;
  Session session_;
  kit::ManagerStream<api::ProxyReport, api::SiteChanges> stream_;
};

}  // namespace swarm::gateway
