// Runs tasks as containers of an OCI runtime.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "container_host.h"
#include "seccomp_profile.h"
#include "supervisor/executor_base.h"

namespace swarm::executor_oci {

// plugin.cpp documents these settings.
struct OciOptions {
  supervisor::ProcessOptions common;
  std::string runtime = "crun";
  std::vector<std::string> runtimes;
  std::vector<std::string> cdi_dirs;
  std::string runtime_dir = "/run/swarmd";
  std::string init = "catatonit";
  std::string seccomp_profile = kDistributionsSeccompProfile;
  privileges::Allowance allowance;
};

class OciExecutor final : public supervisor::ExecutorBase {
 public:
  static Result<std::unique_ptr<OciExecutor>> Create(InstanceContext& context);
  OciExecutor(Runtime& runtime, const Logger& logger, images::Images& images, OciOptions options);
  ~OciExecutor() override;

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;

  // Returns OK, or the reason why no container can start on this node. Valid after Start.
  const Status& usable() const { return host_->usable; }

 private:
  Result<std::unique_ptr<supervisor::ProcessController>> Control(
      const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) override;
  std::unique_ptr<supervisor::ProcessController> ControlOrphan(const std::string& task_id) override;
  std::vector<pb::Mount> PlannedMounts(const pb::Task& task) override;
  void AddToDescription(pb::NodeDescription* description) const override;
  Status Preflight();

  const OciOptions options_;
  const std::shared_ptr<ContainerHost> host_;
};

}  // namespace swarm::executor_oci
