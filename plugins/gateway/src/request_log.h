// What a node makes of its proxy's log and counters. Threading: [any]; pure.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include "site_loader.h"
#include "swarm/runtime.h"

namespace swarm::gateway {

inline constexpr int kMostListedRequests = 1000;

// A time in which this node could not reach tasks on other nodes.
struct BrokenPaths {
  WallTime from;
  WallTime until;
  bool cut_off = false;                    // from all other nodes
  std::set<std::string> service_ids = {};  // otherwise from the tasks of these
};

// `lines` are those of one of the proxy's rings.
api::ListRequestsResponse AnswerQuery(const api::RequestQuery& query, std::string_view lines,
                                      const std::deque<BrokenPaths>& broken = {});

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
