// The plugin's one unit: a node's agent.
#pragma once

#include <memory>

#include "base/machine_shutdown.h"
#include "csi_plugins.h"
#include "swarm/agent.h"
#include "swarm/plugin.h"
#include "swarm/rpc.h"

namespace swarm::agent {

class Core;

class AgentUnit final : public Instance, public Agent, public base::MachineShutdown {
 public:
  // InvalidArgument without parameters that suffice.
  static Result<std::unique_ptr<Instance>> Create(InstanceContext& context);

  AgentUnit(InstanceContext& context, const AgentParameters& parameters,
            CsiPlugins::ByName plugins);
  ~AgentUnit() override;

  void* role() noexcept override { return static_cast<Agent*>(this); }
  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;
  void Leave(Function<void(Status)> done) noexcept override;
  void SetTlsInfo(pb::NodeTLSInfo info) noexcept override;
  void StopTasks(Function<void(Duration)> begun, Function<void()> done) noexcept override;

 private:
  Status ServeOwnVolumes();

  InstanceContext& context_;
  const AgentParameters parameters_;
  std::shared_ptr<Loop> loop_;
  std::shared_ptr<Core> core_;
  bool own_machine_ = false;
  std::unique_ptr<Registration> own_volumes_;
};

}  // namespace swarm::agent
