#include "process_executor.h"

#include <utility>

#include "privileges/labels.h"
#include "supervisor/process_controller.h"
#include "swarm/task_networks.h"

namespace swarm::executor_process {
namespace {

class HostProcessController final : public ProcessController {
 public:
  using ProcessController::ProcessController;

  Status Update(const pb::Task& task) noexcept override {
    SWARM_ASSIGN_OR_RETURN(auto setup, SetUp(task, core().rules()));
    Post([this, setup = std::move(setup)]() mutable { Take(std::move(setup)); });
    return Status::Ok();
  }
};

}  // namespace

Result<std::unique_ptr<ProcessExecutor>> ProcessExecutor::Create(InstanceContext& context) {
  SWARM_ASSIGN_OR_RETURN(ProcessOptions options, ReadOptions(context, "executor-process"));
  options.rules.user = context.settings().GetString("user");
  return std::make_unique<ProcessExecutor>(context.runtime(), context.logger(), std::move(options));
}

ProcessExecutor::ProcessExecutor(Runtime& runtime, const Logger& logger, ProcessOptions options)
    : ExecutorBase("process", runtime, logger, std::move(options)) {}

ProcessExecutor::~ProcessExecutor() { core()->Stop(); }

Result<std::unique_ptr<ProcessController>> ProcessExecutor::Control(
    const pb::Task& task, std::shared_ptr<const Dependencies> dependencies) {
  const TaskNetworks* networks = core()->rules().networks;
  SWARM_RETURN_IF_ERROR(
      privileges::CheckAsksForNothing(task, networks != nullptr && networks->Carries(task)));
  SWARM_ASSIGN_OR_RETURN(auto setup, SetUp(task, core()->rules()));
  return std::unique_ptr<ProcessController>(std::make_unique<HostProcessController>(
      core(), task.id(), std::move(setup), std::move(dependencies)));
}

std::unique_ptr<ProcessController> ProcessExecutor::ControlOrphan(const std::string& task_id) {
  return std::make_unique<HostProcessController>(core(), task_id, TaskSetup(), nullptr);
}

std::vector<pb::Mount> ProcessExecutor::PlannedMounts(const pb::Task& task) {
  std::vector<pb::Mount> mounts(CountNameFiles(task));
  mounts.append_range(task.spec().container().mounts());
  return mounts;
}

}  // namespace swarm::executor_process
