// Runs tasks as containers of one Docker Engine.
#pragma once

#include <memory>
#include <vector>

#include "allowance.h"
#include "core.h"
#include "engine_client/client.h"
#include "engine_client/reactor.h"
#include "options.h"
#include "swarm/log.h"
#include "swarm/provides.h"

namespace swarm::executor_docker {

// A client and, where it is a real one, what drives it.
struct Connection {
  std::unique_ptr<engine::Reactor> reactor;
  std::unique_ptr<engine::Client> client;
};
using Connect = Function<Result<Connection>()>;
// Of a real engine.
Connect ConnectTo(Runtime& runtime, engine::ClientOptions options);

class DockerExecutor final : public Provides<Executor>,
                             public TaskKeeper,
                             public volumes::DiskVolumeStore {
 public:
  static Result<std::unique_ptr<DockerExecutor>> Create(InstanceContext& context);
  DockerExecutor(Runtime& runtime, Logger logger, DockerOptions options, Connect connect,
                 EngineMachine machine, Allowance allowance = {});
  ~DockerExecutor() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

  void Describe(Function<void(Result<pb::NodeDescription>)> done) noexcept override;
  void Configure(const pb::Node& node) noexcept override;
  Result<std::unique_ptr<Controller>> NewController(
      const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) noexcept override;
  void SetNetworkKeys(const std::vector<pb::EncryptionKey>& keys) noexcept override;
  void Retain(std::vector<std::string> tasks) noexcept override;
  bool IsOnThisMachine() const noexcept override { return core_->options().engine.address.local(); }

 private:
  volumes::DiskVolumes& disk_volumes() override { return core_->engine_volumes(); }
  // Whether the node's networks can be connected to the task's container.
  Status CheckNetworks(const pb::Task& task) const;

  const Allowance allowance_;
  TaskNetworks* const networks_;
  // Why containers cannot be connected to them; empty if they can.
  const std::string no_networks_;
  Connect connect_;
  Connection connection_;
  std::shared_ptr<Core> core_;
};

}  // namespace swarm::executor_docker
