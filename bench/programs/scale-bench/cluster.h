// A manager's store and components with simulated nodes. They run on one thread in virtual time, so
// a run measures only CPU work.
#pragma once

#include <cstddef>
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

class SimulatedNodes;

class Cluster {
 public:
  // Exits the program with a message on any failure.
  Cluster(std::uint64_t nodes, std::uint64_t services, std::string strategy);
  ~Cluster();

  Simulation& simulation() { return simulation_; }
  Store& store() { return store_; }
  // Returns how many tasks have ever started.
  std::uint64_t started() const { return started_; }

  // The following functions write a change without waiting for its effect, and return how many
  // tasks must start. Create creates the services, with this many tasks in total.
  std::uint64_t Create(std::uint64_t tasks);
  // Adds a service that Update leaves alone.
  std::uint64_t AddService(const std::string& id, std::uint64_t replicas);
  // Changes the services' image, which replaces all tasks, a tenth at a time.
  std::uint64_t Update();
  // Marks the first `count` nodes DOWN.
  std::uint64_t LoseNodes(std::uint64_t count);
  void AddNodes(std::uint64_t count);
  // Leaves only the orchestrator running.
  void StopAllButOrchestrator() { StopComponents(1); }
  // Stops the components and starts them again, as a change of leader does. Does not wait for the
  // effect.
  void ChangeLeader();

  // Returns the CPU seconds until this many more tasks have started and nothing else is due.
  double SecondsUntilStarted(std::uint64_t tasks);
  // The result of Rebalance, which doubles the number of nodes, and waits until the rebalancer has
  // no more tasks to move to the new nodes.
  struct Moved {
    double seconds;
    std::uint64_t tasks;
  };
  Moved Rebalance();

 private:
  void Start(ComponentOptions options,
             Function<std::unique_ptr<ComponentLogic>(ComponentContext& context)> make);
  void Write(TransactionFn fn);
  void StartLeader();
  void StopComponents(std::size_t kept = 0);

  const std::uint64_t services_;
  const std::string strategy_;
  std::uint64_t nodes_ = 0;
  std::uint64_t tasks_ = 0;
  std::uint64_t started_ = 0;
  Simulation simulation_{1};
  Machine& machine_;
  fakes::MemoryConsensus consensus_;
  store::StoreImpl store_;
  fakes::FakeContext context_;
  std::vector<std::unique_ptr<Instance>> components_;
};

}  // namespace swarm::bench
