// swarmctl: controls a swarm through the socket of one of its managers.
#include <poll.h>
#include <signal.h>
#include <sys/ioctl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <mutex>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "access/grant_text.h"
#include "access/local_socket.h"
#include "cli/interrupt_note.h"
#include "cli/programs.h"
#include "contexts/contexts.h"
#include "manager/ssh_tunnel.h"
#include "output/terminal_screen.h"
#include "rpc/network.h"
#include "run.h"
#include "runtime/process_end.h"

namespace {

constexpr const char* kUsualSocket = "/var/run/swarmd.sock";
// A path may name a device that never ends.
constexpr std::size_t kMaxFileBytes = 64 << 20;

std::string DefaultSocket() {
  const char* socket = std::getenv("SWARM_SOCKET");
  return socket && *socket ? socket : kUsualSocket;
}

void FindContexts(swarm::ctl::Environment* environment) {
  using swarm::ctl::EnvironmentVariable;
  std::string folder = EnvironmentVariable("XDG_CONFIG_HOME");
  const std::string home = EnvironmentVariable("HOME");
  if (folder.empty() && !home.empty()) folder = home + "/.config";
  if (!folder.empty()) environment->contexts_file = folder + "/swarmctl/contexts.json";
  environment->default_context = EnvironmentVariable("SWARM_SOCKET").empty()
                                     ? EnvironmentVariable("SWARM_CONTEXT")
                                     : swarm::ctl::kDefaultContext;
}

swarm::Result<std::string> Read(const std::string& path) {
  const auto failed = [&path] {
    const int error = errno;
    const std::string what = path.empty() ? "" : "open " + path + ": ";
    std::string reason = std::strerror(error);
    if (!reason.empty() && reason[0] >= 'A' && reason[0] <= 'Z') reason[0] |= 0x20;
    return swarm::Status(swarm::Code::kInvalidArgument, what + reason, swarm::CauseOfErrno(error));
  };
  std::FILE* file = path.empty() ? stdin : std::fopen(path.c_str(), "rb");
  if (!file) return failed();
  std::string out;
  char part[1 << 16];
  while (const std::size_t size = std::fread(part, 1, sizeof part, file)) {
    out.append(part, size);
    if (out.size() > kMaxFileBytes) break;
  }
  const bool good = std::ferror(file) == 0;
  const swarm::Status error = good ? swarm::Status::Ok() : failed();
  if (!path.empty()) std::fclose(file);
  if (!good) return error;
  if (out.size() > kMaxFileBytes) {
    return swarm::Status(swarm::Code::kResourceExhausted,
                         (path.empty() ? "standard input" : path) + " is larger than 64 MiB");
  }
  return out;
}

int output_error = 0;  // the errno of the last write to the standard output that has failed

void Show(std::string_view out, std::string_view err) {
  if (std::fwrite(out.data(), 1, out.size(), stdout) != out.size() || std::fflush(stdout) != 0)
    output_error = errno;
  std::fwrite(err.data(), 1, err.size(), stderr);
}

// A pipe or a socket reports the loss of its reader even while nothing is written.
void EndWithReader() {
  static std::once_flag once;
  std::call_once(once, [] {
    std::thread([] {
      // Commands wait for signals on their own thread.
      sigset_t all;
      sigfillset(&all);
      pthread_sigmask(SIG_BLOCK, &all, nullptr);
      pollfd output{STDOUT_FILENO, 0, 0};
      if (poll(&output, 1, -1) > 0 && (output.revents & POLLNVAL) == 0) std::_Exit(0);
    }).detach();
  });
}

// Of the terminal that the file is; 0: it is none.
int ColumnsOf(int file) {
  constexpr int kUsual = 80;
  if (isatty(file) == 0) return 0;
  winsize size{};
  return ioctl(file, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : kUsual;
}

std::string ReadAnswer() {
  char line[256];
  return std::fgets(line, sizeof line, stdin) != nullptr ? line : "";
}

int interrupts[2] = {-1, -1};  // a pipe that the signal handler writes to

// Waits. The first interrupt during a command that waits ends the wait; the second the program.
bool Pause(swarm::Duration duration) {
  if (interrupts[0] < 0) {
    if (pipe(interrupts) != 0) return true;
    struct sigaction action{};
    action.sa_handler = [](int) {
      const char byte = 0;
      [[maybe_unused]] const ssize_t written = write(interrupts[1], &byte, 1);
      swarm::ctl::EndAtNextInterrupt();
    };
    sigaction(SIGINT, &action, nullptr);
  }
  pollfd wait{interrupts[0], POLLIN, 0};
  const auto milliseconds = std::chrono::ceil<std::chrono::milliseconds>(duration).count();
  const int ready = poll(&wait, 1, static_cast<int>(milliseconds));
  return ready == 0 || (ready < 0 && errno != EINTR);
}

}  // namespace

int main(int argc, char** argv) {
  swarm::ctl::TakeGrantFromEnvironment();
  std::unique_ptr<swarm::Network> network;
  swarm::ctl::Environment environment;
  environment.program = argv[0];
  environment.default_socket = DefaultSocket();
  environment.default_credentials = swarm::ctl::DefaultCredentials();
  FindContexts(&environment);
  environment.now = [] { return swarm::WallTime(std::chrono::system_clock::now()); };
  environment.steady = [] {
    return swarm::SteadyTime(std::chrono::steady_clock::now().time_since_epoch());
  };
  environment.pause = Pause;
  environment.show = Show;
  if (isatty(STDOUT_FILENO) == 0) environment.end_with_reader = EndWithReader;
  environment.read = Read;
  if (isatty(STDIN_FILENO) != 0 && isatty(STDERR_FILENO) != 0) environment.read_answer = ReadAnswer;
  environment.columns = [] { return ColumnsOf(STDERR_FILENO); };
  environment.output_columns = [] { return ColumnsOf(STDOUT_FILENO); };
  environment.full_screen = swarm::ctl::OpenTerminal;
  environment.runs_programs = true;
  environment.registry_timeout = std::chrono::seconds(10);
  // Threads and all: made by commands that call somebody only.
  environment.connect = [&network](const std::string& socket) {
    swarm::DialOptions options;
    // Through ssh, the question would take longer than the handshake that it saves.
    options.plaintext =
        !socket.starts_with(swarm::ctl::kTunnelPathPrefix) && swarm::ctl::AcceptsPlaintext(socket);
    if (!network) network = swarm::rpc::MakeNetwork({});
    return network->Dial("unix://" + socket, std::move(options));
  };
  environment.connect_remote = [&network](const std::string& address,
                                          swarm::Credentials credentials) {
    if (!network) network = swarm::rpc::MakeNetwork({});
    swarm::DialOptions options;
    // Only the certificates of managers have this name.
    options.server_name = "swarm-manager";
    options.credentials = std::make_shared<const swarm::Credentials>(std::move(credentials));
    return network->Dial(address, std::move(options));
  };
  const auto outcome =
      swarm::ctl::RunCtl(std::vector<std::string>(argv + 1, argv + argc), environment);
  Show(outcome.out, outcome.err);
  // A caller that has closed the pipe or the descriptor does not want the output.
  if (output_error != 0 && output_error != EPIPE && output_error != EBADF) {
    Show("", std::string("Error: the command has run, but its output could not be written: ") +
                 std::strerror(output_error) + "\n");
    swarm::EndProcess(outcome.exit_code != 0 ? outcome.exit_code : 255);
  }
  swarm::EndProcess(outcome.exit_code);
}
