// What the orchestrators of all modes work with.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "restart_supervisor.h"
#include "service_data/catalog.h"
#include "service_queue.h"
#include "swarm/component.h"
#include "task_rules.h"
#include "task_writes.h"
#include "updater.h"

namespace swarm::orchestrator {

// Borrowed by both orchestrators; lives with the component. Threading: [loop].
struct Tools {
  ComponentContext& context;
  PartsCache& parts;
  ServiceQueue& queue;
  RestartSupervisor& restarts;
  UpdateSupervisor& updates;
  TaskWrites& writes;
  const service_data::Catalog& data;
  ClusterPtr cluster;
  // The services that have been reported as beyond the limits.
  std::map<std::string, RaisedFault> over_limit{};
  // The services whose next portion of tasks is to follow without a pause.
  std::set<std::string> unfinished{};

  // How many of the `missing` tasks to create now, for a service that has `existing` ones. It is
  // one portion at most, and stays within the limits of a service.
  std::uint64_t Creatable(const pb::Service& service, std::uint64_t existing,
                          std::uint64_t missing);
  // Drops the creations among `ops` that Creatable does not allow.
  void LimitCreations(const pb::Service& service, std::uint64_t existing, std::vector<Op>& ops);
  // See TaskWrites::Add.
  void Run(const ServicePtr& service, std::vector<Op> ops, Function<void(bool ok)> done);
  // The tasks of a slot that an update is about: those wanted, or else the newest if the restart
  // policy leaves it as it is.
  Slot Updatable(const pb::Service& service, const Slot& tasks);
};

}  // namespace swarm::orchestrator
