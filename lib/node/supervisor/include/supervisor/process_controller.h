// Controls one task that runs under a supervisor. Each operation inspects the task's current state,
// acts on it, and waits for the result.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "supervisor/access_protocol.h"
#include "supervisor/process_core.h"
#include "supervisor/task_network.h"
#include "swarm/controller_base.h"
#include "swarm/progress.h"
#include "swarm/task_access.h"
#include "task_io/attachable.h"
#include "task_io/privileged_exec.h"
#include "task_io/processes.h"
#include "task_io/restartable.h"
#include "task_io/user_files.h"
#include "task_output/folder.h"

namespace swarm::supervisor {

// Each executor derives from this class, and translates the task into a TaskSetup in Update.
class ProcessController : public ControllerBase,
                          public LogSource,
                          public ProgressSource,
                          public TaskExec,
                          public TaskFiles,
                          public TaskPorts,
                          public task_io::Attachable,
                          public task_io::PrivilegedExec,
                          public task_io::Restartable,
                          public task_io::TaskProcesses,
                          public task_io::UserFiles,
                          public task_output::OutputFolder,
                          public UsageSource {
 public:
  ProcessController(std::shared_ptr<ProcessCore> core, std::string task_id, TaskSetup setup,
                    std::shared_ptr<const Dependencies> dependencies);
  ~ProcessController() override;

  std::shared_ptr<void> Logs(bool follow, std::int64_t tail, std::int64_t since,
                             Function<void(LogLine)> line,
                             Function<void(Status)> done) noexcept override;
  std::string OutputPath() const noexcept override { return folder_.file("log"); }
  void SetProgressHandler(Function<void(std::string)> report) noexcept override;
  void Exec(ExecOptions options, StreamOpened opened) noexcept override;
  void ExecPrivileged(ExecOptions options, StreamOpened opened) noexcept override;
  void Attach(TerminalSize size, StreamOpened opened) noexcept override;
  void StatPath(std::string path, Function<void(Result<PathInfo>)> done) noexcept override;
  void ReadFiles(std::string path, StreamOpened opened) noexcept override;
  void WriteFiles(std::string folder, StreamOpened opened) noexcept override;
  void WriteUserFiles(std::string folder, StreamOpened opened) noexcept override;
  void ConnectPort(std::uint16_t port, StreamOpened opened) noexcept override;
  void Usage(Function<void(Result<TaskUsage>)> done) noexcept override;
  void Signal(int number, Function<void(Status)> done) noexcept override;
  void ListProcesses(Function<void(Result<std::vector<int>>)> done) noexcept override;
  void ForgetRun(Function<void(Status)> done) noexcept override;

 protected:
  void OnPrepare() override;
  void OnStart() override;
  void OnWait() override;
  void OnShutdown() override;
  void OnTerminate() override;
  void OnRemove() override;
  void OnInterrupt() override;

  // Is called at least once when the task's process is gone, or when a task that never started is
  // removed.
  virtual void OnEnded() {}

  // Stores the setup for the start of the task.
  void Take(TaskSetup setup);
  // The grace period may change while the task runs.
  void SetGrace(Duration grace) { run_settings_.grace = grace; }
  void Report(std::string progress);
  void Finish(StepResult result);
  // Whether the task has been started, or is being started.
  bool Launched();
  ProcessCore& core() const { return *core_; }
  TaskFolder& folder() { return folder_; }
  const std::string& task_id() const { return task_id_; }

 private:
  // The data for starting the task. It is dropped once the task has started.
  struct StartData {
    std::string plan;
    std::vector<TaskSetup::Source> sources;
    std::vector<NodeVolume> named_volumes;
    std::vector<volumes::BindFolder> folders;
  };
  // Says what Await waits for, and how the operation then ends. With kHealthy, Await waits until
  // the task is up. With the other values, it waits for the task's exit, and then reports the exit
  // or removes the task.
  enum class Then : std::uint8_t {
    kHealthy,
    kReportOutcome,
    kReportStopped,
    kReportUnhealthy,
    kReportUnconnected,
    kRemove
  };

  Result<std::string> CompletePlan() const;
  Status Launch();
  // Calls `then` with the messages of the helper program (the supervisor's executable) once the
  // task's launch has finished. If no launch is under way, the messages are empty.
  void OnceLaunched(Function<void(const std::string& messages)> then);
  // Works like OnceLaunched, for a task that must stop. Kills a launch that does not finish soon.
  void OnceLaunchedOrKilled(Function<void(const std::string& messages)> then);
  // Inspects the process, and sets the status that the agent sees.
  ProcessView InspectProcess();
  // Connects the task's network, and then waits for the task to be healthy. Either the command is
  // waiting for its network, or the networks have forgotten the task in a restart of the node.
  void ConnectAndAwait(const ProcessView& view);
  void OnConnected(const Result<ConnectedTask>& connected);
  // Connects the network again for a command that is already running, without holding it up.
  void Reconnect(const ProcessView& view);
  // Returns the pid of a process in the task's network namespace.
  std::int32_t NetworkHolder(const ProcessView& view) const;
  // Waits for the event that `then` needs. Pass the view that the operation has acted on, not a
  // newer view. A launch by an earlier swarmd may still be under way, so a newer view could show a
  // process that this operation has neither connected nor signalled.
  void Await(Then then, ProcessView view);
  // Handles a task whose process is alive. Returns true if the operation has finished or now waits
  // on a watch, and false if the watch could not be set up.
  bool AwaitRunning(Then then, const ProcessView& view);
  void WatchFolder();
  void StopGracefully(const ProcessView& view);
  void StopUnhealthy(const ProcessView& view);
  // Ends the operation for a task whose process is gone.
  void Settle(Then then, const ProcessView& view);
  StepResult Outcome(const ProcessView& view);
  // [any]
  void OpenStream(AccessRequest request, StreamOpened opened);
  Result<std::unique_ptr<task_io::Channel>> Ask(const AccessRequest& request);
  // Opens the task's network namespace. The descriptor is empty if the task uses the host's
  // network.
  Result<base::Fd> OpenNetwork(const ProcessView& view) const;

  const std::shared_ptr<ProcessCore> core_;
  const std::string task_id_;
  const std::shared_ptr<const Dependencies> dependencies_;
  TaskFolder folder_;
  Function<void(std::string)> report_;
  TaskRunSettings run_settings_;
  std::unique_ptr<StartData> start_data_;
  std::unique_ptr<TaskNetwork> network_;  // null if the task uses the host's network
  int user_signal_ = 0;                   // the last signal that `docker kill` has sent
  base::Fd client_;                       // a one-off task's client, from Attach until the launch
  // The state of the current operation.
  bool awaits_client_ = false;
  Then then_ = Then::kHealthy;
  Status connect_error_;  // why the task could not be connected to its networks
  std::unique_ptr<Watch> exit_watch_;
  std::unique_ptr<Watch> folder_watch_;
  std::shared_ptr<const WatchedHelper> watched_;
};

}  // namespace swarm::supervisor
