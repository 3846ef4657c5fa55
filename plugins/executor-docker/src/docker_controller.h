// One task on the engine: each operation is a coroutine of the core.
#pragma once

#include <memory>

#include "core.h"
#include "swarm/controller_base.h"
#include "swarm/health_checks.h"
#include "swarm/progress.h"
#include "task_io/attachable.h"
#include "task_io/privileged_exec.h"
#include "task_io/process_table.h"
#include "task_io/processes.h"
#include "task_io/restartable.h"
#include "task_io/user_files.h"
#include "task_output/removes_at_stop.h"

namespace swarm::executor_docker {

class DockerController final : public ControllerBase,
                               public LogSource,
                               public task_output::RemovesAtStop,
                               public ProgressSource,
                               public HealthChecker,
                               public TaskExec,
                               public TaskFiles,
                               public TaskPorts,
                               public task_io::Attachable,
                               public task_io::PrivilegedExec,
                               public task_io::ProcessTableSource,
                               public task_io::Restartable,
                               public task_io::TaskSignals,
                               public task_io::UserFiles,
                               public UsageSource {
 public:
  DockerController(std::shared_ptr<Core> core, HandlePtr handle);

  Status Update(const pb::Task& task) noexcept override;
  void Cancel() noexcept override;
  void Close(Function<void()> done) noexcept override;
  std::shared_ptr<void> Logs(bool follow, std::int64_t tail, std::int64_t since_unix_nanos,
                             Function<void(LogLine)> line,
                             Function<void(Status)> done) noexcept override;
  void SetProgressHandler(Function<void(std::string)> report) noexcept override;
  void SetHealthExcuse(HealthExcuse is_excused) noexcept override;
  void Exec(ExecOptions options, StreamOpened opened) noexcept override;
  void ExecPrivileged(ExecOptions options, StreamOpened opened) noexcept override;
  void Attach(TerminalSize size, StreamOpened opened) noexcept override;
  void StatPath(std::string path, Function<void(Result<PathInfo>)> done) noexcept override;
  void ReadFiles(std::string path, StreamOpened opened) noexcept override;
  void WriteFiles(std::string folder, StreamOpened opened) noexcept override;
  void WriteUserFiles(std::string folder, StreamOpened opened) noexcept override;
  void ConnectPort(std::uint16_t port, StreamOpened opened) noexcept override;
  void DescribeProcesses(Function<void(Result<task_io::ProcessTable>)> done) noexcept override;
  void Signal(int number, Function<void(Status)> done) noexcept override;
  void Usage(Function<void(Result<TaskUsage>)> done) noexcept override;
  void ForgetRun(Function<void(Status)> done) noexcept override;

 private:
  void OnPrepare() override { Run(&Core::Prepare, Core::Patience::kTells); }
  void OnStart() override { Run(&Core::Begin, Core::Patience::kTells); }
  // Nobody need hear of an engine that is away while the container runs on.
  void OnWait() override { Run(&Core::Wait, Core::Patience::kWaits); }
  void OnShutdown() override { Run(&Core::Shutdown, Core::Patience::kTells); }
  void OnTerminate() override { Run(&Core::Terminate, Core::Patience::kTells); }
  // The agent bounds its attempts; what they leave is removed once the engine can be reached.
  void OnRemove() override { Run(&Core::Remove, Core::Patience::kNone); }
  void OnInterrupt() override;
  void Run(Core::Step step, Core::Patience patience);
  // [any] `make` runs on the loop, if the container runs.
  void OpenStream(Function<ChannelPtr(RunningContainer)> make, StreamOpened opened);

  const std::shared_ptr<Core> core_;
  const HandlePtr handle_;
  // For readers of logs; all that they need of it never changes.
  const std::shared_ptr<const pb::Task> task_;
};

}  // namespace swarm::executor_docker
