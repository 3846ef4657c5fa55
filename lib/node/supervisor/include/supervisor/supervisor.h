// The part of a supervisor that runs in the background. It starts one task's process, probes its
// health, stores its logs and records its exit.
#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "supervisor/access_server.h"
#include "supervisor/health.h"
#include "supervisor/log_shipping.h"
#include "supervisor/output.h"
#include "supervisor/plan.h"
#include "supervisor/system.h"
#include "supervisor/workload.h"

namespace swarm::supervisor {

class Supervisor {
 public:
  // `client` is the connection to the client of a `swarmctl run` task (access_protocol.h), and is
  // empty for other tasks.
  Supervisor(Plan plan, std::string folder, MakeWorkload make, base::Fd client);

  // Starts the command. On failure, returns the error and also writes it to FOLDER/error. If the
  // command must wait for its network, calls `release_launcher` first, both here and in the new
  // process. That lets the foreground process (the launcher) exit without waiting for the command.
  std::string Start(const std::function<void()>& release_launcher);
  // Returns once all of the task's processes have exited and FOLDER/exit holds the status.
  void Run();

 private:
  struct Pipe {
    base::Fd end;  // the pipe's reading end
    OutputStream stream;
  };
  // A run of the health check that is under way.
  struct Probe {
    pid_t pid = 0;
    std::int64_t begun = 0;
    base::Fd output;
    std::string text;
    bool timed_out = false;
  };

  std::string Launch(const std::function<void()>& release_launcher);
  std::string CreateProcess(const std::function<void()>& release_launcher);
  std::string MakePipes(Streams* streams, std::vector<base::Fd>* child_ends);
  std::string Begin();
  void ReadClient();
  bool WriteRecord();
  void Reserve(const char* name);
  void WaitForEvents();
  int Timeout() const;
  void ReadPipe(Pipe& pipe);
  void ReadLastOutput();
  void AcceptAccess();
  void Reap();
  void OnClock();
  void KillProbe();
  void BeginProbe();
  void EndProbe(int status);
  void PublishHealth(const std::string& text);
  void WriteHealth();
  void KillLeftoverProcesses();
  void RecordExit();

  Plan plan_;
  const std::string folder_;
  const std::unique_ptr<Workload> workload_;
  OutputLog log_;
  std::optional<LogShipping> shipping_;
  Pipe output_{base::Fd(), {"stdout", ""}};
  Pipe errors_{base::Fd(), {"stderr", ""}};
  base::Fd input_;     // kept open for a command that reads its input or has a terminal
  base::Fd children_;  // becomes readable when a child exits
  base::Fd access_;    // see access_protocol.h
  base::Fd client_;
  const std::string copy_program_ = FindCopyProgram();
  pid_t command_ = 0;
  bool ended_ = false;
  int status_ = 0;
  std::optional<Health> health_;
  std::optional<Probe> probe_;
  std::string unwritten_health_;  // empty if the health file is up to date
  std::int64_t health_retry_ = 0;
};

}  // namespace swarm::supervisor
