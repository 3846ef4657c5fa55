// Starts the leader's components that turn services into assigned tasks.
#pragma once

#include <memory>

#include "allocator.h"
#include "fakes/world.h"
#include "orchestrator.h"
#include "scheduler.h"

namespace swarm::test {

inline void StartComponents(fakes::World& world) {
  world.Start({"orchestrator", {Table::kCluster, Table::kNode, Table::kService, Table::kTask}},
              [](ComponentContext& context) {
                return std::make_unique<orchestrator::Orchestrator>(context);
              });
  world.Start(
      {"allocator",
       {Table::kCluster, Table::kNetwork, Table::kNode, Table::kService, Table::kTask}},
      [](ComponentContext& context) { return std::make_unique<allocator::Allocator>(context); });
  world.Start({"scheduler", {Table::kNode, Table::kService, Table::kTask, Table::kVolume}},
              [](ComponentContext& context) {
                return std::make_unique<scheduler::Scheduler>(context,
                                                              scheduler::SchedulerOptions{});
              });
}

}  // namespace swarm::test
