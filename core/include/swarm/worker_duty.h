// What a plugin does beside tasks while its node is a worker, as instances of the scope kManager do
// while it is a manager. Its unit has the scope kNode:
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
  // This node is a worker of a cluster now. `managers` (swarm/agent.h): for calls to them, which
  // carry this node's certificate.
  virtual void BeginDuty(const NodeInfo& node,
                         std::shared_ptr<ManagerSource> managers) noexcept = 0;
  // What the cluster has on this node, first soon after BeginDuty, and again when it has changed
  // other than in its status.
  virtual void OnNode(const docker::swarmkit::v1::Node&) noexcept {}
  // It becomes a manager, or stops. When `done` runs, on any thread, nothing is left that works.
  // Also comes without a BeginDuty before.
  virtual void EndDuty(Function<void()> done) noexcept = 0;
};

}  // namespace swarm
