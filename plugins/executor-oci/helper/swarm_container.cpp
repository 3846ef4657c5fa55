// swarm-container: the supervisor of one container. It calls the OCI runtime's commands create,
// start, exec and delete. The runtime exits after each, and this process adopts the container.
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/sendfile.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "bundle.h"
#include "joins.h"
#include "runtime_config.h"
#include "supervisor/groups.h"
#include "supervisor/workload.h"
#include "users.h"
#include "volumes.h"

namespace swarm::executor_oci {
namespace {

using supervisor::Streams;
using supervisor::WithErrno;

constexpr const char* kStartFailed = "starting container failed: ";
// The PID file of the health check (the probe). The path is relative to the bundle.
constexpr const char* kProbePidFile = "probe.pid";

// Adds the program's name to the error, because some releases of crun omit it.
std::string WithProgram(std::string error, const std::string& program) {
  constexpr std::string_view kNameless = "open executable:";
  const std::size_t at = error.find(kNameless);
  if (at != std::string::npos) error.insert(at + kNameless.size() - 1, " \"" + program + "\"");
  return error;
}

pid_t ReadPid(const char* path) {
  return static_cast<pid_t>(std::strtol(supervisor::ReadWhole(path).c_str(), nullptr, 10));
}

base::Fd ListenForConsole(const std::string& path) {
  base::Fd listener(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  path.copy(address.sun_path, sizeof address.sun_path - 1);
  if (bind(listener.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 ||
      listen(listener.get(), 1) != 0) {
    listener.Reset();
  }
  return listener;
}

// Receives the terminal's master. The runtime has sent it by the time that the runtime exits.
base::Fd ReceiveConsole(const base::Fd& listener) {
  const base::Fd connection(
      accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  std::vector<base::Fd> sent;
  (void)supervisor::ReceiveMessage(connection.get(), &sent);
  return sent.empty() ? base::Fd() : std::move(sent.front());
}

// Reads the runtime's error from the terminal, where it goes once the process has a terminal.
std::string ReadTerminalError(const base::Fd& terminal) {
  if (!terminal || fcntl(terminal.get(), F_SETFL, O_NONBLOCK) != 0) return {};
  std::string said = base::ReadAll(terminal.get(), 1000);
  said.erase(said.find_last_not_of("\r\n") + 1);
  return said;
}

// Executes crun from a sealed file in memory, and returns only if the kernel does not allow that.
// Otherwise crun re-executes itself from a read-only copy, so that no container can overwrite it,
// and would thus be loaded twice for each command and each health check.
void ExecuteSealedCopy(char* const* arguments) {
  const base::Fd program(open(arguments[0], O_RDONLY | O_CLOEXEC));
  const base::Fd copy(memfd_create("crun", MFD_CLOEXEC | MFD_ALLOW_SEALING));
  constexpr int kSeals = F_SEAL_SEAL | F_SEAL_SHRINK | F_SEAL_GROW | F_SEAL_WRITE;
  struct stat status{};
  if (fstat(program.get(), &status) == 0 &&
      sendfile(copy.get(), program.get(), nullptr, status.st_size) == status.st_size &&
      fcntl(copy.get(), F_ADD_SEALS, kSeals) == 0) {
    fexecve(copy.get(), arguments, environ);
  }
}

class ContainerWorkload final : public supervisor::Workload {
 public:
  ContainerWorkload(const supervisor::Plan& plan, const std::string& folder)
      : plan_(plan), container_(plan.container), folder_(folder), config_(plan) {}

  std::string Create(const Request& request, Created* created) override {
    if (std::string why = MountBundle(plan_, folder_); !why.empty()) return why;
    if (std::string why = MountJoinedNamespaces(container_); !why.empty()) return why;
    if (std::string why = FindImageUser(plan_.user, plan_.groups, &user_); !why.empty()) return why;
    if (std::string why = config_.Write(user_); !why.empty()) return why;
    if (std::string why = supervisor::HandOver(request.streams, user_.uid); !why.empty())
      return why;
    if (!supervisor::MakeFolders(supervisor::FolderOf(container_.runtime_root), 0755) ||
        !supervisor::MakeFolders(container_.runtime_root, 0700)) {
      return WithErrno("cannot make " + container_.runtime_root);
    }
    // An interrupted start may have left the runtime's state behind.
    std::error_code ignored;
    std::filesystem::remove_all(container_.runtime_root + "/" + container_.id, ignored);
    created_ = true;
    const std::string why = CreateProcess({"create", "--bundle", folder_ + "/bundle"}, "container",
                                          container_.terminal, request, created);
    if (!why.empty()) return kStartFailed + WithProgram(why, plan_.command.front());
    const std::string mounts = "/proc/" + std::to_string(created->pid) + "/ns/mnt";
    mount_namespace_.Reset(open(mounts.c_str(), O_RDONLY | O_CLOEXEC));
    return {};
  }

  std::string Begin() override {
    const std::string why = Call({"start"});
    return why.empty() ? why : kStartFailed + why;
  }

  // Starts a command with the runtime's `exec`, which puts the command into the container's
  // namespaces and cgroups, and applies the container's seccomp filter.
  std::string StartCommand(const supervisor::AccessRequest& command, const Request& request,
                           Created* created) override {
    ImageUser user = user_;
    if (!command.user.empty()) {
      std::string why = FindImageUser(command.user, plan_.groups, &user);
      if (!why.empty()) return why;
    }
    if (std::string why = supervisor::HandOver(request.streams, user.uid); !why.empty()) return why;
    const std::string name = "exec-" + std::to_string(getpid());
    std::vector<std::string> words = {"exec", "--detach", "--process", name + ".json"};
    if (command.terminal) words.emplace_back("--tty");
    std::string why =
        supervisor::WriteAtomically(name + ".json", config_.Process(command, user), false)
            ? CreateProcess(std::move(words), name, command.terminal, request, created)
            : WithErrno("cannot write the command's configuration");
    for (const char* suffix : {".json", ".pid", ".console"}) unlink((name + suffix).c_str());
    return WithProgram(std::move(why), command.command.front());
  }

  std::string EnterForCopy(const Streams& streams, int* mounts) override {
    if (!mount_namespace_)
      return "the container's mount namespace could not be opened at its start";
    *mounts = mount_namespace_.get();
    const std::string why = supervisor::EnterSession(streams);
    return why.empty() ? supervisor::EnterGroups(plan_.control_groups) : why;
  }

  std::string FileOwner() const override {
    return plan_.user.empty() ? "" : std::to_string(user_.uid) + ":" + std::to_string(user_.gid);
  }

  [[noreturn]] void RunProbe(int output) override {
    unlink(kProbePidFile);
    // Write the file each time, because an entrypoint may add its user to /etc/passwd. If the write
    // fails, the runtime reports the missing file.
    (void)supervisor::WriteAtomically("probe.json", config_.Probe(user_), false);
    Execute({"exec", "--process", "probe.json", "--pid-file", kProbePidFile}, {-1, output, output});
  }

  // Kills the health check. The runtime is still its parent, so its PID has not been reused.
  void KillProbe() override {
    const pid_t probe = ReadPid(kProbePidFile);
    if (probe <= 1) return;
    kill(-probe, SIGKILL);
    kill(probe, SIGKILL);
  }

  void Destroy() override {
    mount_namespace_.Reset();
    if (created_) (void)Call({"delete", "--force"});
    RemoveWritableLayer(folder_);
    ReleaseVolumes(plan_);
  }

 private:
  // Runs a runtime command that leaves a process running. The names of its PID file and its console
  // socket begin with `name`.
  std::string CreateProcess(std::vector<std::string> words, const std::string& name, bool terminal,
                            const Request& request, Created* created) const {
    const std::string pid_file = name + ".pid";
    words.insert(words.end(), {"--pid-file", pid_file});
    base::Fd listener;
    if (terminal) {
      listener = ListenForConsole(name + ".console");
      if (!listener) return WithErrno("cannot listen for the container's terminal");
      words.insert(words.end(), {"--console-socket", name + ".console"});
    }
    if (const std::string why = Call(words, request.streams, request.errors); !why.empty())
      return terminal ? why + ReadTerminalError(ReceiveConsole(listener)) : why;
    const pid_t process = ReadPid(pid_file.c_str());
    if (process <= 1) return container_.runtime + " has not named the container's process";
    created->pid = process;
    if (!terminal) return {};
    created->terminal = ReceiveConsole(listener);
    return created->terminal ? "" : container_.runtime + " has not sent the container's terminal";
  }

  // Executes the runtime with a command for this container. Call it in a forked process.
  [[noreturn]] void Execute(std::vector<std::string> words, Streams streams) const {
    // crun applies the OOM score only to a container's first process, and only if it is not 0.
    // Other processes would inherit the supervisor's protection from the OOM killer.
    if (words.front() == "exec" || words.front() == "create" || words.front() == "run")
      supervisor::WriteFile("/proc/self/oom_score_adj", std::to_string(plan_.oom_score_adjustment));
    words.insert(words.begin(), {container_.runtime, "--root", container_.runtime_root});
    words.push_back(container_.id);
    std::vector<char*> arguments;
    arguments.reserve(words.size() + 1);
    for (std::string& word : words) arguments.push_back(word.data());
    arguments.push_back(nullptr);
    // crun changes the owner of its standard streams to the container's user, so none of them may
    // be the host's /dev/null.
    if (streams.input < 0) streams.input = open("null", O_RDONLY | O_CLOEXEC);
    std::string why = streams.input < 0 ? WithErrno("cannot open the bundle's null device")
                                        : supervisor::EnterSession(streams);
    if (why.empty()) {
      if (container_.runtime.ends_with("/crun")) ExecuteSealedCopy(arguments.data());
      execv(arguments[0], arguments.data());
      why = WithErrno("cannot execute " + container_.runtime);
    }
    (void)base::WriteAll(2, why);
    _exit(127);
  }

  // Runs the runtime. Returns what it has written to `errors` if it fails, and otherwise "".
  std::string Call(const std::vector<std::string>& words, const Streams& streams,
                   int errors) const {
    const pid_t child = fork();
    if (child < 0) return WithErrno("cannot fork");
    if (child == 0) Execute(words, streams);
    int status = 0;
    if (waitpid(child, &status, 0) == child && status == 0) return {};
    std::string said = base::ReadAll(errors).substr(0, 1000);
    while (said.ends_with('\n')) said.pop_back();
    if (said.empty() && WIFSIGNALED(status))
      said = "it was killed by signal " + std::to_string(WTERMSIG(status));
    return container_.runtime + " " + words[0] + ": " + said;
  }

  std::string Call(const std::vector<std::string>& words) const {
    int ends[2];
    if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) return WithErrno("cannot make a pipe");
    const base::Fd read_end(ends[0]);
    const base::Fd write_end(ends[1]);
    return Call(words, {-1, ends[1], ends[1]}, ends[0]);
  }

  const supervisor::Plan& plan_;
  const supervisor::PlanContainer& container_;
  const std::string& folder_;
  bool created_ = false;  // the OCI runtime may have state for this container
  RuntimeConfig config_;
  ImageUser user_;
  base::Fd mount_namespace_;  // the container's mount namespace
};

std::unique_ptr<supervisor::Workload> MakeContainer(const supervisor::Plan& plan,
                                                    const std::string& folder) {
  return std::make_unique<ContainerWorkload>(plan, folder);
}

}  // namespace
}  // namespace swarm::executor_oci

int main(int argc, char** argv) {
  return swarm::supervisor::Supervise("swarm-container", &swarm::executor_oci::MakeContainer, argc,
                                      argv);
}
