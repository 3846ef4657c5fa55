// Interprets the request log and the counters of a node's proxy.
// Threading: [any]; pure.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include "site_loader.h"
#include "swarm/runtime.h"

namespace swarm::gateway {

inline constexpr int kMostListedRequests = 1000;

// A period during which this node could not reach tasks on other nodes.
struct BrokenPaths {
  WallTime from;
  WallTime until;
  bool cut_off = false;                    // no other node was reachable
  std::set<std::string> service_ids = {};  // otherwise, the services that were unreachable
};

// Returns the requests that match `query`. `lines` is the content of one of the proxy's log rings.
api::ListRequestsResponse AnswerQuery(const api::RequestQuery& query, std::string_view lines,
                                      const std::deque<BrokenPaths>& broken = {});

// Finds the hosts for which most requests have failed for a minute.
class FailingHosts {
 public:
  // `counts` covers the time since the last call.
  void Add(const std::string& host, const RequestCounts& counts, SteadyTime now);
  std::set<std::string> List(SteadyTime now);

 private:
  struct Series {
    SteadyTime first;
    SteadyTime last;
    RequestCounts counts;  // multiplied by 100; older counts decay
  };
  std::map<std::string, Series> series_;
};

}  // namespace swarm::gateway
