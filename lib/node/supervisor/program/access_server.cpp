#include "supervisor/access_server.h"

#include <fcntl.h>
#include <limits.h>
#include <linux/close_range.h>
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/process_session.h"
#include "supervisor/access_protocol.h"

namespace swarm::supervisor {
namespace {

struct AccessPipe {
  bool Open() {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC) != 0) return false;
    reading.Reset(ends[0]);
    writing.Reset(ends[1]);
    return true;
  }
  base::Fd reading;
  base::Fd writing;
};

std::vector<std::string> EnvironmentFor(const AccessRequest& request, const Plan& plan) {
  std::vector<std::string> out;
  if (request.terminal) out.emplace_back("TERM=xterm");
  for (const auto* variables : {&plan.environment, &request.environment}) {
    for (const std::string& variable : *variables) {
      const std::string name = variable.substr(0, variable.find('=')) + "=";
      std::erase_if(out, [&](const std::string& earlier) { return earlier.starts_with(name); });
      out.push_back(variable);
    }
  }
  return out;
}

// Executes swarm-copy, and returns only on failure. The program is opened first, since it may not
// be visible from the task's mounts.
std::string ExecuteCopy(const std::string& program, std::vector<std::string> words,
                        const Streams& streams, Workload& workload) {
  const base::Fd file(open(program.c_str(), O_PATH | O_CLOEXEC));
  if (!file) return WithErrno("cannot execute " + program);
  int mounts = -1;
  if (std::string why = workload.EnterForCopy(streams, &mounts); !why.empty()) return why;
  close_range(3, ~0U, CLOSE_RANGE_CLOEXEC);
  words.insert(words.begin(), program);
  if (mounts >= 0) words.push_back(std::to_string(dup(mounts)));
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (std::string& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  char* no_variables[] = {nullptr};
  fexecve(file.get(), arguments.data(), no_variables);
  return WithErrno("cannot execute " + program);
}

// Starts the process and sends its descriptors. Returns an error message, or an empty string.
std::string StartAccess(int connection, AccessRequest request, const Plan& plan, Workload& workload,
                        const std::string& copy_program, pid_t* process) {
  if (request.privileged && plan.container.privileged_process.empty())
    return "the task was started without privileged hooks";
  AccessPipe input;
  AccessPipe output;
  AccessPipe errors;
  if (!input.Open() || !output.Open() || !errors.Open()) return WithErrno("cannot make a pipe");
  for (const base::Fd* end : {&input.writing, &output.reading, &errors.reading}) {
    fcntl(end->get(), F_SETFL, O_NONBLOCK);
  }
  const Streams streams{request.input ? input.reading.get() : -1, output.writing.get(),
                        errors.writing.get()};
  Workload::Created created;
  std::string why;
  if (request.copy) {
    if (request.user == kCopyToTaskUser && !workload.FileOwner().empty()) {
      request.command.insert(request.command.begin(), "--owner=" + workload.FileOwner());
    }
    why = ForkAndExecute(
        [&] { return ExecuteCopy(copy_program, request.command, streams, workload); },
        &created.pid);
  } else {
    request.environment = EnvironmentFor(request, plan);
    if (request.directory.empty()) request.directory = plan.directory;
    why = workload.StartCommand(request, {streams, errors.reading.get(), {}}, &created);
  }
  *process = created.pid;
  if (!why.empty()) return why;
  std::vector<int> ends = {input.writing.get(), output.reading.get(), errors.reading.get()};
  if (created.terminal) {
    SetTerminalSize(created.terminal, request);
    fcntl(created.terminal.get(), F_SETFL, O_NONBLOCK);
    ends.assign(2, created.terminal.get());
  }
  return SendMessage(connection, kAccessStarted, ends) ? "" : WithErrno("cannot answer");
}

// Waits for the process to exit. Returns false if the executor closes the connection first.
bool AwaitExit(int connection, pid_t process) {
  const base::Fd handle(static_cast<int>(syscall(SYS_pidfd_open, process, 0)));
  pollfd events[] = {{handle.get(), POLLIN, 0}, {connection, POLLIN, 0}};
  while (handle && poll(events, 2, -1) < 0) {
  }
  return events[0].revents != 0;
}

}  // namespace

base::Fd ListenForAccess(const std::string& folder) {
  const base::Fd place(open(folder.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  const sockaddr_un address = AccessAddress(place);
  // An aborted start may have left a socket behind.
  unlink(address.sun_path);
  base::Fd listener(socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  if (bind(listener.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0 ||
      chmod(address.sun_path, 0600) != 0 || listen(listener.get(), SOMAXCONN) != 0) {
    return base::Fd();
  }
  return listener;
}

std::string FindCopyProgram() {
  char own[PATH_MAX] = {};
  if (readlink("/proc/self/exe", own, sizeof own - 1) < 0) return "swarm-copy";
  return FolderOf(own) + "/swarm-copy";
}

void ServeAccess(int connection, const Plan& plan, Workload& workload,
                 const std::string& copy_program) {
  prctl(PR_SET_NAME, "swarm-access");
  // Adopt orphans, because a container's OCI runtime exits after it has started the command.
  prctl(PR_SET_CHILD_SUBREAPER, 1);
  const auto request = DecodeAccessRequest(ReceiveMessage(connection, nullptr).value_or(""));
  pid_t process = 0;
  const std::string why =
      request && !request->command.empty()
          ? StartAccess(connection, *request, plan, workload, copy_program, &process)
          : "the task's supervisor does not understand this release of swarmd; replace the task";
  if (!why.empty()) SendMessage(connection, std::string(kAccessError) + why);
  if (process <= 0) _exit(0);
  if (!why.empty() || !AwaitExit(connection, process)) {
    base::KillSession(getsid(process));
    kill(process, SIGKILL);
  }
  int status = 0;
  if (waitpid(process, &status, 0) == process) {
    const int code = WIFSIGNALED(status) ? 128 + WTERMSIG(status) : WEXITSTATUS(status);
    SendMessage(connection, std::string(kAccessExit) + std::to_string(code));
  }
  _exit(0);
}

std::string ForkAndExecute(const std::function<std::string()>& execute, pid_t* process) {
  AccessPipe report;
  if (!report.Open()) return WithErrno("cannot make a pipe");
  *process = fork();
  if (*process < 0) return WithErrno("cannot fork");
  if (*process == 0) {
    (void)base::WriteAll(report.writing.get(), execute());
    _exit(127);
  }
  report.writing.Reset();
  return base::ReadAll(report.reading.get());
}

void SetTerminalSize(const base::Fd& terminal, const AccessRequest& request) {
  const winsize size{static_cast<unsigned short>(request.rows),
                     static_cast<unsigned short>(request.columns), 0, 0};
  ioctl(terminal.get(), TIOCSWINSZ, &size);
}

}  // namespace swarm::supervisor
