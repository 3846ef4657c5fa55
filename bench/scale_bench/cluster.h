// A manager's store and components with pretended nodes, in one thread and in virtual time: what a
// run takes is the processor's work alone.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "fakes/instance_context.h"
#include "fakes/memory_consensus.h"
#include "store_impl.h"
#include "swarm/component.h"
#include "swarm/simulation.h"

namespace swarm::bench {

class Engines;

class Cluster {
 public:
  // Ends the program with a message if something does not work.
  Cluster(std::uint64_t nodes, std::uint64_t services, const std::string& strategy);
  ~Cluster();

  // Seconds of processor time until the services have so many tasks in all, and all of them run.
  double Create(std::uint64_t tasks);
  // The same until all tasks have been replaced by those of a new version, a tenth at a time.
  double Update();
  // As many nodes again join. The same until the rebalancer has nothing more to move to them.
  struct Moved {
    double seconds;
    std::uint64_t tasks;
  };
  Moved Rebalance();

 private:
  void Start(ComponentOptions options,
             Function<std::unique_ptr<ComponentLogic>(ComponentContext& context)> make);
  void Write(TransactionFn fn);
  void AddNodes(std::uint64_t count);
  double SecondsUntilStarted(std::uint64_t tasks);

  const std::uint64_t services_;
  std::uint64_t nodes_ = 0;
  std::uint64_t tasks_ = 0;
  std::uint64_t started_ = 0;  // tasks that have begun to run, ever
  Simulation simulation_{1};
  Machine& machine_;
  fakes::MemoryConsensus consensus_;
  store::StoreImpl store_;
  fakes::FakeContext context_;
  std::vector<std::unique_ptr<Instance>> components_;
};

}  // namespace swarm::bench
