// One container: gets its image, and leaves the rest to the controller of supervised processes.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "container_host.h"
#include "supervisor/process_controller.h"

namespace swarm::executor_oci {

class ContainerController final : public supervisor::ProcessController {
 public:
  ContainerController(std::shared_ptr<supervisor::ProcessCore> core,
                      std::shared_ptr<const ContainerHost> host, pb::Task task,
                      std::shared_ptr<const Dependencies> dependencies);

  Status Update(const pb::Task& task) noexcept override;

 private:
  void OnPrepare() override;
  void OnStart() override;
  void OnWait() override;
  void OnShutdown() override;
  void OnInterrupt() override;
  void OnEnded() override;

  // Runs `then` once the container can be started, or has been.
  void WithPlan(Function<void()> then);
  Status Plan();
  Status WriteTaskFiles(const pb::Task& task, const supervisor::Plan& plan);
  // Sets how a container is watched and stopped that may have been started by an earlier swarmd.
  void Adopt();

  const std::shared_ptr<const ContainerHost> host_;
  pb::Task task_;
  std::shared_ptr<void> acquiring_;
  std::shared_ptr<void> adoption_;  // tells the leader which image an adopted container runs
  std::optional<images::UnpackedImage> image_;  // until the container has been started
  bool current_ = false;  // the base class has what this version of the task means
};

}  // namespace swarm::executor_oci
