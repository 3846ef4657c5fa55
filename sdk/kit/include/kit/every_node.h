// Runs a part of a feature on every node, whether the node is a worker or a manager.
//
//   class Reporter {
//    public:
//     explicit Reporter(kit::NodeContext& context) : ... { context.Attach(stream_); }
//   };
//   constexpr UnitDescriptor kUnits[] = {kit::OnWorkers<Reporter>(), kit::OnManagers<Reporter>()};
//
// The object exists while its node is in a cluster. A promotion or a demotion replaces it. It lives
// on a loop of its own, which may wait for files. Its destructor runs after that loop has stopped.
#pragma once

#include <memory>
#include <utility>

#include "kit/manager_stream.h"
#include "swarm/plugin.h"
#include "swarm/worker_duty.h"

namespace swarm::kit {

// It outlives the object that gets it. Threading: [loop].
class NodeContext {
 public:
  // `managers` is null on a manager.
  NodeContext(InstanceContext& host, NodeInfo node, std::shared_ptr<ManagerSource> managers);

  InstanceContext& host() const { return host_; }
  // Use this instead of host().node(), which is not valid on a worker.
  const NodeInfo& node() const { return node_; }
  const std::shared_ptr<Loop>& loop() const { return loop_; }
  // Connects the stream to the leader, which sees this node's ID as the caller in both roles.
  void Attach(UntypedManagerStream& stream) const;

 private:
  InstanceContext& host_;
  const NodeInfo node_;
  const std::shared_ptr<ManagerSource> managers_;
  const std::shared_ptr<Loop> loop_;
};

namespace every_node_internal {

using Make = std::shared_ptr<void> (*)(NodeContext& context);
std::unique_ptr<Instance> MakeUnit(InstanceContext& host, Scope scope, Make make);

template <class Logic, Scope kScope>
Result<std::unique_ptr<Instance>> Create(InstanceContext& host) {
  return MakeUnit(host, kScope, [](NodeContext& context) -> std::shared_ptr<void> {
    return std::make_shared<Logic>(context);
  });
}

}  // namespace every_node_internal

template <class Logic>
constexpr UnitDescriptor OnWorkers() {
  return {WorkerDuty::kRole, Scope::kNode, "", "",
          &every_node_internal::Create<Logic, Scope::kNode>};
}

template <class Logic>
constexpr UnitDescriptor OnManagers() {
  return {"component/1", Scope::kManager, "", "",
          &every_node_internal::Create<Logic, Scope::kManager>};
}

}  // namespace swarm::kit
