// swarm-container: the supervisor of one container. It calls the OCI runtime's commands create,
// start, exec and delete. The runtime exits after each, and this process inherits the container.
#include <fcntl.h>
#include <signal.h>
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
#include <vector>

#include "bundle.h"
#include "supervisor/workload.h"
#include "users.h"

namespace swarm::executor_oci {
namespace {

using supervisor::Streams;
using supervisor::WithErrno;

// In the bundle.
constexpr const char* kConsoleSocket = "console";
constexpr const char* kPidFile = "container.pid";
constexpr const char* kProbePidFile = "probe.pid";

// `object` is a JSON object with at least one member.
std::string WithMember(const std::string& object, const std::string& key,
                       const std::string& value) {
  return "{\"" + key + "\":" + value + "," + object.substr(1);
}

pid_t ReadPid(const char* path) {
  return static_cast<pid_t>(std::strtol(supervisor::ReadWhole(path).c_str(), nullptr, 10));
}

base::Fd ListenForConsole() {
  base::Fd listener(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  std::strcpy(address.sun_path, kConsoleSocket);
  if (bind(listener.get(), reinterpret_cast<sockaddr*>(&address), sizeof address) != 0 ||
      listen(listener.get(), 1) != 0) {
    listener.Reset();
  }
  return listener;
}

// The runtime has sent the terminal's master by the time `create` ends.
base::Fd ReceiveConsole(const base::Fd& listener) {
  const base::Fd connection(accept4(listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
  char name[256];
  iovec text{name, sizeof name};
  alignas(cmsghdr) char control[CMSG_SPACE(sizeof(int))];
  msghdr message{};
  message.msg_iov = &text;
  message.msg_iovlen = 1;
  message.msg_control = control;
  message.msg_controllen = sizeof control;
  if (recvmsg(connection.get(), &message, MSG_CMSG_CLOEXEC | MSG_DONTWAIT) < 0) return base::Fd();
  const cmsghdr* header = CMSG_FIRSTHDR(&message);
  int master = -1;
  if (header != nullptr && header->cmsg_type == SCM_RIGHTS)
    std::memcpy(&master, CMSG_DATA(header), sizeof master);
  return base::Fd(master);
}

class ContainerWorkload final : public supervisor::Workload {
 public:
  ContainerWorkload(const supervisor::Plan& plan, const std::string& folder)
      : plan_(plan), container_(plan.container), folder_(folder) {}

  std::string Create(const Request& request, Created* created) override {
    if (std::string why = MountBundle(plan_, folder_); !why.empty()) return why;
    unsigned uid = 0;
    if (std::string why = WriteConfiguration(&uid); !why.empty()) return why;
    // Programs open /dev/stdout again, which takes the pipe's permissions.
    for (const int end : {request.streams.input, request.streams.output, request.streams.errors}) {
      if (end >= 0 && fchown(end, uid, static_cast<gid_t>(-1)) != 0)
        return WithErrno("cannot hand over a pipe");
    }
    if (!supervisor::MakeFolders(supervisor::FolderOf(container_.runtime_root), 0755) ||
        !supervisor::MakeFolders(container_.runtime_root, 0700)) {
      return WithErrno("cannot make " + container_.runtime_root);
    }
    // A start that got no further may have left the runtime's state.
    std::error_code ignored;
    std::filesystem::remove_all(container_.runtime_root + "/" + container_.id, ignored);
    std::vector<std::string> words = {"create", "--bundle", folder_ + "/bundle", "--pid-file",
                                      kPidFile};
    base::Fd listener;
    if (container_.terminal) {
      listener = ListenForConsole();
      if (!listener) return WithErrno("cannot listen for the container's terminal");
      words.insert(words.end(), {"--console-socket", kConsoleSocket});
    }
    created_ = true;
    if (std::string why = Call(words, request.streams, request.errors); !why.empty()) return why;
    created->pid = ReadPid(kPidFile);
    if (created->pid <= 1) return container_.runtime + " has not named the container's process";
    if (!container_.terminal) return {};
    created->terminal = ReceiveConsole(listener);
    return created->terminal ? "" : container_.runtime + " has not sent the container's terminal";
  }

  std::string Begin() override { return Call({"start"}); }

  [[noreturn]] void RunProbe(int output) override {
    unlink(kProbePidFile);
    Execute({"exec", "--process", "probe.json", "--pid-file", kProbePidFile}, {-1, output, output});
  }

  // The runtime is still the process's parent, so its number has not been used again.
  void KillProbe() override {
    const pid_t probe = ReadPid(kProbePidFile);
    if (probe <= 1) return;
    kill(-probe, SIGKILL);
    kill(probe, SIGKILL);
  }

  void Destroy() override {
    if (created_) (void)Call({"delete", "--force"});
    RemoveWritableLayer(folder_);
  }

 private:
  std::string WriteConfiguration(unsigned* uid) const {
    std::string user;
    if (std::string why = FindImageUser(plan_.user, plan_.groups, &user, uid); !why.empty())
      return why;
    const std::string config =
        WithMember(container_.config, "process", WithMember(container_.process, "user", user));
    const bool written = supervisor::WriteAtomically("config.json", config, false) &&
                         (container_.probe.empty() ||
                          supervisor::WriteAtomically(
                              "probe.json", WithMember(container_.probe, "user", user), false));
    return written ? "" : WithErrno("cannot write the container's configuration");
  }

  // In a forked process: becomes the runtime, with a command about this container.
  [[noreturn]] void Execute(std::vector<std::string> words, Streams streams) const {
    words.insert(words.begin(), {container_.runtime, "--root", container_.runtime_root});
    words.push_back(container_.id);
    std::vector<char*> arguments;
    arguments.reserve(words.size() + 1);
    for (std::string& word : words) arguments.push_back(word.data());
    arguments.push_back(nullptr);
    // crun gives its standard streams to the container's user, so none may be the machine's
    // /dev/null.
    if (streams.input < 0) streams.input = open("null", O_RDONLY | O_CLOEXEC);
    std::string why = streams.input < 0 ? WithErrno("cannot open the bundle's null device")
                                        : supervisor::EnterSession(streams);
    if (why.empty()) {
      execv(arguments[0], arguments.data());
      why = WithErrno("cannot execute " + container_.runtime);
    }
    (void)base::WriteAll(2, why);
    _exit(127);
  }

  // Returns what the runtime has written to `errors` if it fails, or nothing.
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
      said = "it was ended by signal " + std::to_string(WTERMSIG(status));
    return "starting container failed: " + container_.runtime + " " + words[0] + ": " + said;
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
  bool created_ = false;  // the runtime may have state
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
