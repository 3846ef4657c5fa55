// A supervisor stands between the executor and one process, so that the process survives the
// executor and neither its exit status nor its output is lost.
//
//   PROGRAM FOLDER < PLAN [3<> FOLDER/lock]
//
// Starts the plan's command (plan.h) in its own session and goes to the background. The foreground
// process exits once the command has been executed, or prints why that failed. It exits earlier if
// the command has to wait for its network (network_gate.h). The supervisor holds a lock on
// FOLDER/lock while it lives, and writes:
//   FOLDER/pid     "<boot id> <own pid> <own start> <command's pid> <command's start>", before the
//                  command is executed: a task with this file is never started again
//   FOLDER/error   why the command could not be executed
//   FOLDER/log/N   the output (output.h)
//   FOLDER/health  "starting", "healthy" or "unhealthy", and what the last probe said
//   FOLDER/access  a socket for commands and copies (access_protocol.h)
//   FOLDER/exit    "exit <code>" or "signal <number>", and "oom" when memory ran out, once all
//                  processes of the task are gone
// All files except the logs are written atomically. pid, error and exit also survive a crash.
#include <fcntl.h>
#include <linux/close_range.h>
#include <signal.h>
#include <stdio.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <optional>
#include <string>
#include <utility>

#include "supervisor/plan.h"
#include "supervisor/supervisor.h"
#include "supervisor/system.h"

namespace swarm::supervisor {
namespace {

// The exit code if another supervisor is running for this folder, or has run.
constexpr int kAlreadyStarted = 3;
constexpr int kLockDescriptor = 3;

bool Exists(const std::string& path) { return ::access(path.c_str(), F_OK) == 0; }

int Fail(const char* what) {
  perror(what);
  return 1;
}

void Detach() {
  const base::Fd null(open("/dev/null", O_RDWR | O_CLOEXEC));
  for (int fd = 0; fd < 3; ++fd) dup2(null.get(), fd);
}

}  // namespace

int Supervise(const char* name, MakeWorkload make, int argc, char** argv) {
  if (argc != 2) {
    fprintf(stderr, "usage: %s FOLDER < PLAN (started by swarmd, not by hand)\n", name);
    return 2;
  }
  if (fcntl(kLockDescriptor, F_SETFD, FD_CLOEXEC) != 0) return Fail("lock");
  const base::Fd lock(kLockDescriptor);
  close_range(kLockDescriptor + 1, ~0U, 0);
  umask(022);
  const std::string folder = argv[1];
  std::optional<Plan> plan = DecodePlan(base::ReadAll(0));
  if (!plan || plan->command.empty()) {
    fprintf(stderr, "%s: standard input is not a plan of this version\n", name);
    return 2;
  }
  // This process holds secrets, so it must not dump core. The command is a separate program, and
  // dumps core as its limits allow.
  if (!plan->files.empty()) prctl(PR_SET_DUMPABLE, 0);
  if (!TakeLock(lock)) return kAlreadyStarted;
  for (const char* file : {"/pid", "/exit", "/error"}) {
    if (Exists(folder + file)) return kAlreadyStarted;
  }
  int started[2];
  if (pipe2(started, O_CLOEXEC) != 0) return Fail("pipe");
  const pid_t background = fork();
  if (background < 0) return Fail("fork");
  base::Fd launcher_pipe(started[1]);
  if (background > 0) {
    launcher_pipe.Reset();
    const std::string failure = base::ReadAll(started[0]);
    (void)base::WriteAll(2, failure);
    return failure.empty() ? 0 : 1;
  }
  close(started[0]);
  struct stat output{};
  const bool attached = fstat(1, &output) == 0 && S_ISSOCK(output.st_mode);
  base::Fd client(attached ? fcntl(1, F_DUPFD_CLOEXEC, 3) : -1);
  // The client gets the output, whatever the log driver is.
  if (client) plan->keep_output = true;
  Detach();
  prctl(PR_SET_NAME, name);
  Supervisor supervisor(std::move(*plan), folder, make, std::move(client));
  const std::string failure = supervisor.Start([&launcher_pipe] { launcher_pipe.Reset(); });
  (void)base::WriteAll(launcher_pipe.get(), failure);
  launcher_pipe.Reset();
  if (failure.empty()) supervisor.Run();
  // Skip the destructors: the kernel frees everything anyway.
  _exit(failure.empty() ? 0 : 1);
}

std::string EnterSession(const Streams& streams) {
  setsid();
  for (int number = 1; number < NSIG; ++number) {
    if (number != SIGKILL && number != SIGSTOP) signal(number, SIG_DFL);
  }
  sigset_t none;
  sigemptyset(&none);
  sigprocmask(SIG_SETMASK, &none, nullptr);
  const int input = streams.input >= 0 ? streams.input : open("/dev/null", O_RDONLY | O_CLOEXEC);
  if (input < 0 || dup2(input, 0) < 0 || dup2(streams.output, 1) < 0 ||
      dup2(streams.errors, 2) < 0) {
    return WithErrno("cannot connect the output");
  }
  return {};
}

std::string HandOver(const Streams& streams, uid_t user) {
  for (const int end : {streams.input, streams.output, streams.errors}) {
    if (end >= 0 && fchown(end, user, static_cast<gid_t>(-1)) != 0) {
      return WithErrno("cannot change the owner of a pipe");
    }
  }
  return {};
}

}  // namespace swarm::supervisor
