// Runs tasks as processes of this machine.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "process_setup.h"
#include "supervisor/executor_base.h"

namespace swarm::executor_process {

class ProcessExecutor final : public ExecutorBase {
 public:
  static Result<std::unique_ptr<ProcessExecutor>> Create(InstanceContext& context);
  ProcessExecutor(Runtime& runtime, const Logger& logger, ProcessOptions options);
  ~ProcessExecutor() override;

 private:
  Result<std::unique_ptr<ProcessController>> Control(
      const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) override;
  std::unique_ptr<ProcessController> ControlOrphan(const std::string& task_id) override;
  std::vector<pb::Mount> PlannedMounts(const pb::Task& task) override;
};

}  // namespace swarm::executor_process
