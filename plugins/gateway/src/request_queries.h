// Serves ListRequests from the logs of all proxies. Threading: [loop], the component's.
#pragma once

#include <map>
#include <set>
#include <string>
#include "domain_table.h"
#include "site_feed.h"

namespace swarm::gateway {

class RequestQueries {
 public:
  RequestQueries(ComponentContext& context, SiteFeed& feed, const DomainTable& table);

  Status List(const CallContext& call, const api::ListRequestsRequest& request, UnaryReply& reply);

 private:
  struct PendingQuery {
    int limit = 0;
    std::set<std::string> awaited;  // IDs of the nodes that have not answered yet
    api::ListRequestsResponse response;
    UnaryReply reply;
    std::unique_ptr<Timer> timeout;
  };

  void OnNodeAnswer(const std::string& node_id, const api::ProxyReport& report);
  void Finish(std::uint64_t id);
  std::string HostnameOf(const std::string& node_id) const;

  ComponentContext& context_;
  SiteFeed& feed_;
  const DomainTable& table_;
  std::map<std::uint64_t, PendingQuery> pending_;
  std::uint64_t last_id_ = 0;
};

}  // namespace swarm::gateway
