// Caches what only the leader's component knows: the ties of stacks (the data that binds their
// services to nodes, see ties.h), the anonymous volumes of slots that are still empty, and the
// deployments that are about to begin. Placement and admission read this cache, because they run on
// other threads and cannot wait for nodes.
// Threading: [any].
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

#include "ties.h"

namespace swarm::local_volumes {

// Returns the cache key: the stack's name, because its services are resolved together. For a
// service outside a stack, the key is a space followed by the service's ID.
std::string TieKeyOf(const pb::Service& service);

class TieCache {
 public:
  // `ask` requests the ties for a key, which arrive later through Put. Pass null while this manager
  // is not the leader.
  void Connect(std::function<void(const std::string& key)> ask);
  // Returns null, and requests the ties, until they are resolved for this version of the service.
  std::shared_ptr<const Ties> Find(const pb::Service& service);
  void Put(const std::string& key, std::shared_ptr<const Ties> ties);
  // Drops the ties if they were not used since Put, and otherwise requests fresh ties.
  void Expire(const std::string& key);

  // Describes a slot's volume that was still empty in its node's last list.
  struct Unwritten {
    TaskTime last_task{};     // when the slot's newest task on that node was created
    bool has_ended = true;    // no task of the slot could write any more
    bool has_settled = true;  // every task that could write had run for a while
  };
  using UnwrittenVolumes = std::map<std::string, Unwritten>;  // by name
  void PutUnwritten(const std::string& node_id, UnwrittenVolumes volumes);
  std::optional<Unwritten> FindUnwritten(const Copy& copy) const;

  // The services that a client is about to deploy, according to its request for a data plan, the
  // preview of what a deployment means for data (data_plan.h).
  struct PlannedDeployment {
    // Returns null if `services` has no service of this name.
    ServicePtr Find(const std::string& service_name) const;

    std::string stack;
    bool dry_run = false;
    std::vector<ServicePtr> services{};
    std::uint64_t index = 0;  // the store's index when the data plan was made
  };
  void PutDeployment(PlannedDeployment deployment);
  // Returns the stack's last deployment with this `dry_run`. If there is none, the result has no
  // services.
  PlannedDeployment DeploymentOf(const std::string& stack, bool dry_run) const;
  // Drops a removed service from all planned deployments.
  void DropPlannedService(const std::string& service_name);

 private:
  struct Entry {
    std::shared_ptr<const Ties> ties;
    bool asked = false;
    bool used = false;
  };

  void Ask(const std::string& key, std::unique_lock<std::mutex> lock);

  mutable std::mutex mutex_;
  std::function<void(const std::string&)> ask_;
  std::map<std::string, Entry> entries_;
  std::map<std::string, UnwrittenVolumes> unwritten_;  // by node ID
  std::deque<PlannedDeployment> deployments_;          // the newest first
};

}  // namespace swarm::local_volumes
