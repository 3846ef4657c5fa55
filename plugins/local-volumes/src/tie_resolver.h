// Resolves the ties of a stack (see ties.h) when placement needs them, by probing the stack's
// folders on the nodes.
// Threading: [loop].
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "inventory.h"
#include "tie_cache.h"

namespace swarm::local_volumes {

class TieResolver {
 public:
  TieResolver(ComponentContext& context, NodeCalls& calls, Inventory& inventory, TieCache& cache);
  ~TieResolver() { cache_.Connect(nullptr); }
  TieResolver(const TieResolver&) = delete;
  TieResolver& operator=(const TieResolver&) = delete;

  // Probes the services' folders on all nodes, and refreshes the volume lists of the nodes in
  // `to_list`.
  void Resolve(std::vector<ServicePtr> services, const std::set<std::string>& to_list,
               Function<void(Ties)> done);

 private:
  void Begin(const std::string& key, SteadyTime deadline);
  bool ShouldDelay(const std::string& key, const std::vector<ServicePtr>& stored) const;
  void After(const std::string& key, Duration delay, Function<void()> fn);

  ComponentContext& context_;
  NodeCalls& calls_;
  Inventory& inventory_;
  TieCache& cache_;
  std::map<std::string, std::unique_ptr<Timer>> timers_;  // by key
};

}  // namespace swarm::local_volumes
