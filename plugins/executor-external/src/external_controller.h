// The controller of one task, which drives it through the calls of the executor protocol.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "health_checks.h"
#include "known_tasks.h"
#include "program.h"
#include "swarm/controller_base.h"
#include "swarm/health_checks.h"
#include "swarm/progress.h"
#include "swarm/task_access.h"
#include "task_message.h"
#include "task_resources.h"

namespace swarm::executor_external {

// An outage of the executor's external program does not fail an operation permanently: the agent
// retries the operation, and Wait retries its own call. A task is given up only if the program has
// crashed or hung several times during that task's Prepare or Start.
class ExternalController final : public ControllerBase,
                                 public LogSource,
                                 public UsageSource,
                                 public TaskExec,
                                 public TaskPorts,
                                 public ProgressSource,
                                 public HealthChecker {
 public:
  ExternalController(std::shared_ptr<Program> program, std::shared_ptr<KnownTasks> tasks,
                     std::shared_ptr<TaskResources> resources, pb::Task task, TaskPlan plan,
                     std::shared_ptr<const Dependencies> dependencies, Logger log);

  Status Update(const pb::Task& task) noexcept override;
  std::shared_ptr<void> Logs(bool follow, std::int64_t tail, std::int64_t since_unix_nanos,
                             Function<void(LogLine)> line,
                             Function<void(Status)> done) noexcept override;
  void Usage(Function<void(Result<TaskUsage>)> done) noexcept override;
  void Exec(ExecOptions options, StreamOpened opened) noexcept override;
  void ConnectPort(std::uint16_t port, StreamOpened opened) noexcept override;
  void SetProgressHandler(Function<void(std::string)> report) noexcept override;
  void SetHealthExcuse(HealthExcuse is_excused) noexcept override;

 private:
  // Tracks the Start calls in progress. They are never cancelled, because the task could then start
  // after it was stopped or removed.
  struct Starting {
    int calls = 0;
    Function<void()> then;
  };

  void OnPrepare() override;
  void OnStart() override;
  void OnWait() override;
  void OnShutdown() override;
  void OnTerminate() override;
  void OnRemove() override;
  void OnInterrupt() override;

  Result<wire::Task> MessageToSend() const;
  // Each of these provides one resource if the program asks for it, and then runs `then`. On
  // failure it ends the operation instead.
  void ProvideFiles(Function<void()> then);
  void ProvideRoot(Function<void()> then);
  void ProvideVolumes(Function<void()> then);
  void ProvideNetwork(Function<void()> then);
  // Restores the image's defaults for a task that an earlier controller has started.
  void Adopt();
  void Reconnect();
  void CallPrepare();
  void CallStart();
  void OnStarted();
  void WatchHealth(bool healthy);
  void StopUnhealthy(int signal, Duration patience);
  void AwaitEnd();
  void Finish(StepResult result);
  void CountFailure(std::uint64_t run);
  void EndWithError(const std::string& method, const Status& error);
  void AfterStart(Function<void()> fn);
  void OnWaited(const Result<wire::TaskStatus>& status);
  void StopWith(int signal, Duration patience);
  void AwaitStop(int signal, SteadyTime deadline);
  void EndStop(const Status& error);
  void UpdateContainerStatus();

  const std::shared_ptr<Program> program_;
  const std::shared_ptr<KnownTasks> tasks_;
  const std::shared_ptr<TaskResources> resources_;
  const std::shared_ptr<const Dependencies> dependencies_;
  const Logger log_;
  const wire::TaskRequest request_;
  const std::uint64_t memory_limit_;
  const std::shared_ptr<Starting> starting_ = std::make_shared<Starting>();
  pb::Task task_;
  TaskPlan plan_;
  bool has_image_defaults_ = false;          // `plan_` includes the image's defaults
  std::optional<pb::PortStatus> published_;  // set once this controller has connected the task
  Status unhealthy_;
  Function<void(std::string)> report_;
  HealthExcuse is_excused_;
  // These members belong to the operation in progress.
  std::shared_ptr<PendingCall> call_;
  std::shared_ptr<void> acquiring_;
  std::shared_ptr<HealthChecks> health_;
  std::unique_ptr<Timer> reconnect_;
  std::unique_ptr<Timer> kill_;
  int program_failures_ = 0;  // program failures during this task's Prepare and Start calls
  bool warned_ = false;
};

}  // namespace swarm::executor_external
