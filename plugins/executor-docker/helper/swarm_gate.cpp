// swarm-gate: the first program of a container that swarmd connects to networks. It waits until the
// container is connected, and then executes the container's own program:
//
//   swarm-gate PIPE PROGRAM [ARGUMENT ...]
//
// A byte in the named pipe releases the gate. The gate runs in any image and as any user, so it is
// linked statically and needs nothing but the pipe. It does not change what the program inherits:
// arguments, environment, working directory, user, descriptors and signals.
#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>

namespace {

// Docker's exit codes for a program that cannot be run.
constexpr int kNotExecutable = 126;
constexpr int kNotFound = 127;

[[noreturn]] void Fail(const char* program, const char* why, int code) {
  dprintf(STDERR_FILENO, "exec: \"%s\": %s\n", program, why);
  _exit(code);
}

// Installs handlers that exit. PID 1 of a container gets only the signals that it handles, so the
// gate would otherwise ignore a request to stop. The program still inherits the original
// dispositions: exec resets handlers, and ignored signals stay ignored.
void ExitOnSignals() {
  for (int signal = 1; signal < NSIG; ++signal) {
    switch (signal) {
      case SIGKILL:
      case SIGSTOP:
      case SIGTSTP:
      case SIGTTIN:
      case SIGTTOU:
      case SIGCONT:
      case SIGCHLD:
      case SIGURG:
      case SIGWINCH:
        continue;
      default:
        break;
    }
    struct sigaction action{};
    if (sigaction(signal, nullptr, &action) != 0 || action.sa_handler != SIG_DFL) continue;
    action.sa_handler = [](int received) { _exit(128 + received); };
    sigaction(signal, &action, nullptr);
  }
}

int ExecutableError(const char* path) {
  struct stat found{};
  if (stat(path, &found) != 0) return errno;
  if (S_ISDIR(found.st_mode)) return EISDIR;
  return faccessat(AT_FDCWD, path, X_OK, AT_EACCESS) == 0 ? 0 : errno;
}

// Finds a program as container runtimes do: a name without a slash is looked up in PATH.
const char* Find(const char* program) {
  if (strchr(program, '/') != nullptr) {
    const int error = ExecutableError(program);
    if (error == ENOENT || error == ENOTDIR) Fail(program, strerror(error), kNotFound);
    if (error != 0) Fail(program, strerror(error), kNotExecutable);
    return program;
  }
  static char path[PATH_MAX];
  const char* folders = getenv("PATH");
  while (folders != nullptr && *program != '\0') {
    const int length = static_cast<int>(strcspn(folders, ":"));
    const int size = length == 0 ? snprintf(path, sizeof path, "./%s", program)
                                 : snprintf(path, sizeof path, "%.*s/%s", length, folders, program);
    if (size < PATH_MAX && ExecutableError(path) == 0) return path;
    folders = folders[length] == ':' ? folders + length + 1 : nullptr;
  }
  Fail(program, "executable file not found in $PATH", kNotFound);
}

int OpenPipe(const char* path) {
  const int pipe = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
  if (pipe < 0) Fail(path, strerror(errno), kNotExecutable);
  return pipe;
}

void WaitForRelease(const char* path) {
  int pipe = OpenPipe(path);
  while (true) {
    pollfd waiting = {pipe, POLLIN, 0};
    char byte = 0;
    if (poll(&waiting, 1, -1) > 0 && read(pipe, &byte, 1) == 1) break;
    if ((waiting.revents & POLLHUP) == 0) continue;
    // swarmd opened the pipe and exited without writing, so poll would no longer block on this
    // descriptor. Open a new descriptor before closing the old one, so that the next swarmd always
    // finds a reader.
    const int next = OpenPipe(path);
    close(pipe);
    pipe = next;
  }
  close(pipe);
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3) {
    dprintf(STDERR_FILENO, "usage: swarm-gate PIPE PROGRAM [ARGUMENT ...] (not for use by hand)\n");
    return 2;
  }
  ExitOnSignals();
  char** const program = argv + 2;
  const char* const path = Find(program[0]);
  WaitForRelease(argv[1]);
  execv(path, program);
  Fail(program[0], strerror(errno), errno == ENOENT ? kNotFound : kNotExecutable);
}
