// One task: each operation looks at what is there, acts, and waits for what comes.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "process_core.h"
#include "swarm/controller_base.h"
#include "task_network.h"

namespace swarm::executor_process {

class ProcessController final : public ControllerBase, public LogSource {
 public:
  ProcessController(std::shared_ptr<ProcessCore> core, std::string task_id, TaskSetup setup,
                    std::shared_ptr<const Dependencies> dependencies);

  Status Update(const pb::Task& task) noexcept override;
  std::shared_ptr<void> Logs(bool follow, std::int64_t tail, std::int64_t since,
                             Function<void(LogLine)> line,
                             Function<void(Status)> done) noexcept override;

 private:
  // What is needed to start the task; dropped once it has been started.
  struct Beginning {
    std::string plan;
    std::vector<TaskSetup::Source> sources;
  };
  // What an operation waits for.
  enum class Then : std::uint8_t { kHealthy, kTellOutcome, kTellStopped, kTellUnhealthy, kRemove };

  void OnPrepare() override;
  void OnStart() override;
  void OnWait() override;
  void OnShutdown() override;
  void OnTerminate() override;
  void OnRemove() override;
  void OnInterrupt() override;

  void Take(TaskSetup setup);
  Result<std::string> PlanWithFiles() const;
  Status Launch();
  // Runs `then` with what the helper program said, once no start of the task is under way. There is
  // nothing to say if none was.
  void OnceLaunched(Function<void(const std::string& words)> then);
  // Looks at the process, and sets the status that the agent sees.
  ProcessView Look();
  // Connects the task's network, for which its command waits, or which has forgotten it after a
  // restart of the node; then awaits its health.
  void ConnectAndAwait(const ProcessView& view);
  void OnConnected(const Result<ConnectedTask>& connected);
  // The same for a command that runs: it is not held up.
  void Reconnect();
  void Await(Then then);
  // Returns whether there is something to wait for, or the operation has ended.
  bool AwaitRunning(Then then, const ProcessView& view);
  void WatchFolder();
  void StopGracefully(const ProcessView& view);
  void StopUnhealthy(const ProcessView& view);
  void Settle(Then then, const ProcessView& view);
  StepResult Outcome(const ProcessView& view);
  void Finish(StepResult result);

  const std::shared_ptr<ProcessCore> core_;
  const std::string task_id_;
  const std::shared_ptr<const Dependencies> dependencies_;
  TaskFolder folder_;
  TaskManners manners_;
  std::unique_ptr<Beginning> beginning_;
  std::unique_ptr<TaskNetwork> network_;  // null: the task has the machine's
  // Of the operation under way.
  Then then_ = Then::kHealthy;
  std::unique_ptr<Watch> exit_watch_;
  std::unique_ptr<Watch> folder_watch_;
};

}  // namespace swarm::executor_process
