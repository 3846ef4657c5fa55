// Lets a plugin do work while its node is a worker, just as instances of the scope kManager do
// while the node is a manager. The plugin's unit has the scope kNode:
//
//   class Mine final : public swarm::Provides<swarm::WorkerDuty> { ... };
//   constexpr swarm::UnitDescriptor kUnits[] = {swarm::UnitOf<Mine>(swarm::Scope::kNode)};
#pragma once

#include <memory>

#include "swarm/export.h"
#include "swarm/function.h"
#include "swarm/settings.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm {

class ManagerSource;

// Threading: [main], as for the instance itself.
class SWARM_EXPORT WorkerDuty {
 public:
  static constexpr const char* kRole = "worker-duty/1";

  virtual ~WorkerDuty();
  // Called when this node has become a worker of a cluster. Use `managers` (swarm/agent.h) to call
  // the managers with this node's certificate.
  virtual void BeginDuty(const NodeInfo& node, std::shared_ptr<ManagerSource> managers) = 0;
  // Passes the cluster's object for this node. Called soon after BeginDuty, and again whenever
  // anything in the object but its status changes.
  virtual void OnNode(const docker::swarmkit::v1::Node&) {}
  // Called when the node becomes a manager or stops, even if BeginDuty was never called. Stop all
  // work, and then call `done` on any thread.
  virtual void EndDuty(Function<void()> done) = 0;
};

}  // namespace swarm
