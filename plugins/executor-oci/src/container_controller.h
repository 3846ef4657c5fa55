// The controller of one container. It acquires the image, and leaves the rest to its base class,
// the controller of supervised processes.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "container_host.h"
#include "supervisor/process_controller.h"

namespace swarm::executor_oci {

// Returns the digest of the image with which the task in this folder was planned, or "".
std::string ManifestOfTask(const std::string& folder);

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

  // Acquires the image and plans the container, unless it has been started already. Then runs
  // `then`.
  void WithPlan(Function<void()> then);
  Status Plan();
  Status WriteTaskFiles(const pb::Task& task, const supervisor::Plan& plan);
  // Restores the health check and stop settings of a container that an earlier swarmd may have
  // started.
  void Adopt();

  const std::shared_ptr<const ContainerHost> host_;
  pb::Task task_;
  std::shared_ptr<void> acquiring_;
  std::shared_ptr<void> adoption_;  // tells the leader which image an adopted container runs
  std::optional<images::UnpackedImage> image_;  // until the container has been started
  // Whether the base class has the setup for this version of the task.
  bool setup_is_current_ = false;
};

}  // namespace swarm::executor_oci
