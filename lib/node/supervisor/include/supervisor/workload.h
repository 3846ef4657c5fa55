// The part of a supervisor that differs between plain processes and containers.
#pragma once

#include <sys/types.h>

#include <functional>
#include <memory>
#include <string>

#include "supervisor/access_protocol.h"
#include "supervisor/plan.h"
#include "supervisor/system.h"

namespace swarm::supervisor {

// Standard input, output and errors of a new process.
struct Streams {
  int input = -1;  // -1 if the process has no input
  int output = -1;
  int errors = -1;
};

// A function that returns a string returns an error message, which is empty on success.
class Workload {
 public:
  struct Request {
    Streams streams;
    int errors = -1;  // the reading end of `streams.errors`; it does not block
    // A forked process calls this before it waits, to close its copy of the pipe on which the
    // supervisor's foreground process waits.
    std::function<void()> release_launcher;
  };
  struct Created {
    pid_t pid = 0;      // a child of this process
    base::Fd terminal;  // the terminal's master, if the task has a terminal instead of streams
  };

  virtual ~Workload() = default;
  // Creates the task's first process in its namespaces. That process waits for Begin. The task's
  // cgroups already exist.
  virtual std::string Create(const Request& request, Created* created) = 0;
  // Lets the first process execute the command.
  virtual std::string Begin() = 0;
  // In a forked process: runs the health check, and exits with its code.
  [[noreturn]] virtual void RunProbe(int output) = 0;
  // Kills the processes that a probe has started outside of its process group.
  virtual void KillProbe() {}
  // In a forked process: starts a command in the task, in a session of its own. `command` has the
  // whole environment.
  virtual std::string StartCommand(const AccessRequest& command, const Request& request,
                                   Created* created) = 0;
  // In a forked process that is about to execute swarm-copy: connects the streams and confines the
  // process. Sets `mounts` to a mount namespace if the program has to enter one itself.
  virtual std::string EnterForCopy(const Streams& streams, int* mounts) = 0;
  // Returns "UID:GID" if the task names a user and swarm-copy does not run as that user.
  virtual std::string FileOwner() const { return {}; }
  // Called when no process of the task is left, also after a failure.
  virtual void Destroy() {}
};

// `plan` and `folder` outlive the workload.
using MakeWorkload = std::unique_ptr<Workload> (*)(const Plan& plan, const std::string& folder);

// The main function of the program `name`; see supervise.cpp.
int Supervise(const char* name, MakeWorkload make, int argc, char** argv);

// In a forked process: begins a session with default signals, and connects the streams.
std::string EnterSession(const Streams& streams);

// Makes `user` the owner of the streams. Programs reopen /dev/stdout, which checks the pipe's
// permissions.
std::string HandOver(const Streams& streams, uid_t user);

// Forks, and calls `execute` in the child. `execute` returns only on failure. Returns its error
// message, or an empty string once the child has executed a program.
std::string ForkAndExecute(const std::function<std::string()>& execute, pid_t* process);

void SetTerminalSize(const base::Fd& terminal, const AccessRequest& request);

}  // namespace swarm::supervisor
