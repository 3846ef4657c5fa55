// What a node makes of its proxy's log and counters. Threading: [any]; pure.
#pragma once

#include <map>
#include <set>
#include <string>
#include "site_loader.h"
#include "swarm/runtime.h"

namespace swarm::gateway {

inline constexpr int kMostListedRequests = 1000;

// `lines` are those of one of the proxy's rings.
api::ListRequestsResponse AnswerQuery(const api::RequestQuery& query, std::string_view lines);

// Finds the hosts at which most requests have failed for a minute.
class FailingHosts {
 public:
  // The counts are those since the last call.
  void Add(const std::string& host, const RequestCounts& counts, SteadyTime now);
  std::set<std::string> List(SteadyTime now);

 private:
  struct Series {
    SteadyTime first;
    SteadyTime last;
    RequestCounts counts;  // in hundredths, and fading
  };
  std::map<std::string, Series> series_;
};

}  // namespace swarm::gateway
