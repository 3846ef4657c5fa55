// Finds the ties of a stack, the volumes and folders that bind its services to nodes (ties.h), when
// placement needs them. To do so, it asks the nodes what they have at the paths of the stack's
// folders. This is called probing.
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
  std::map<std::string, std::unique_ptr<Timer>> timers_;  // by the key of the ties in `cache_`
};

}  // namespace swarm::local_volumes
