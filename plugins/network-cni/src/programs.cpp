#include "programs.h"

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>

#include "base/json.h"
#include "base/open_files.h"

namespace swarm::network_cni {
namespace {

constexpr std::size_t kMostOutput = 1 << 20;
// With which a program says "try again later".
constexpr int kTryAgain = 11;

// In memory, so nobody waits for a pipe that is full.
class Buffer {
 public:
  Buffer() : fd_(memfd_create("cni", MFD_CLOEXEC)) {}
  Buffer(const Buffer&) = delete;
  Buffer& operator=(const Buffer&) = delete;
  ~Buffer() {
    if (fd_ >= 0) close(fd_);
  }
  int get() const { return fd_; }
  bool Fill(const std::string& text) const {
    return pwrite(fd_, text.data(), text.size(), 0) == static_cast<ssize_t>(text.size());
  }
  std::string Text() const {
    std::string out(kMostOutput, '\0');
    const ssize_t size = pread(fd_, out.data(), out.size(), 0);
    out.resize(size > 0 ? static_cast<std::size_t>(size) : 0);
    return out;
  }

 private:
  const int fd_;
};

std::vector<char*> Pointers(std::vector<std::string>& texts) {
  std::vector<char*> out;
  out.reserve(texts.size() + 1);
  for (std::string& text : texts) out.push_back(text.data());
  out.push_back(nullptr);
  return out;
}

// In a process group of its own, so that its helpers can be ended with it. An errno, or 0.
int Spawn(const std::string& path, std::vector<std::string> environment, const Buffer& input,
          const Buffer& output, const Buffer& complaints, pid_t* pid) {
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_adddup2(&files, input.get(), 0);
  posix_spawn_file_actions_adddup2(&files, output.get(), 1);
  posix_spawn_file_actions_adddup2(&files, complaints.get(), 2);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  sigset_t none;
  sigset_t all;
  sigemptyset(&none);
  sigfillset(&all);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setsigdefault(&attributes, &all);
  posix_spawnattr_setpgroup(&attributes, 0);
  posix_spawnattr_setflags(&attributes,
                           POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETPGROUP);
  std::vector<std::string> words = {path};
  const int error = posix_spawn(pid, path.c_str(), &files, &attributes, Pointers(words).data(),
                                Pointers(environment).data());
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  // posix_spawn cannot set limits. The program is still being loaded now.
  if (const auto limit = base::OriginalOpenFileLimit(); limit && error == 0) {
    prlimit(*pid, RLIMIT_NOFILE, &*limit, nullptr);
  }
  return error;
}

// Its status as waitpid has it; -1 if it had to be killed.
int Await(pid_t pid, Duration limit) {
  const int process = static_cast<int>(syscall(SYS_pidfd_open, pid, 0));
  pollfd descriptor{process, POLLIN, 0};
  const auto milliseconds = static_cast<int>(limit / std::chrono::milliseconds(1));
  const bool late = process >= 0 && poll(&descriptor, 1, milliseconds) == 0;
  if (late) kill(-pid, SIGKILL);
  int status = 0;
  while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  if (process >= 0) close(process);
  return late ? -1 : status;
}

Status ErrorOf(const std::string& output, const std::string& complaints) {
  const Json error = base::ParseJson(output);
  std::string text = TextOf(error, "msg");
  const std::string details = TextOf(error, "details");
  if (!details.empty()) text += (text.empty() ? "" : ": ") + details;
  if (text.empty()) text = complaints.substr(0, complaints.find('\n'));
  if (text.empty()) text = "it failed without a word";
  const auto code = error.find("code");
  const bool again = code != error.end() && *code == kTryAgain;
  return {again ? Code::kUnavailable : Code::kUnknown, text};
}

}  // namespace

Result<std::string> Programs::Find(const std::string& type) const {
  std::string all;
  for (const std::string& folder : folders_) {
    std::string path = folder;
    path.append("/").append(type);
    if (access(path.c_str(), X_OK) == 0) return path;
    if (!all.empty()) all += ", ";
    all += folder;
  }
  return Status(Code::kFailedPrecondition, "no program " + type + " in " + all +
                                               "; install it there, or name its folder in "
                                               "plugin_dirs");
}

Result<Json> Programs::Run(const ProgramCall& call, const Json& configuration) const {
  const std::string type = TextOf(configuration, "type");
  const std::string context = "CNI plugin " + type + ", " + call.command;
  SWARM_ASSIGN_OR_RETURN(const std::string path, Find(type));
  std::string folders;
  for (const std::string& folder : folders_) folders += (folders.empty() ? "" : ":") + folder;
  const char* search = getenv("PATH");
  std::vector<std::string> environment = {
      "CNI_COMMAND=" + call.command,
      "CNI_CONTAINERID=" + call.container,
      "CNI_IFNAME=" + call.interface,
      "CNI_NETNS=" + call.network_namespace,
      "CNI_PATH=" + folders,
      std::string("PATH=") + (search ? search : "/usr/sbin:/usr/bin:/sbin:/bin")};
  const Buffer input;
  const Buffer output;
  const Buffer complaints;
  if (output.get() < 0 || complaints.get() < 0 || !input.Fill(base::WriteJson(configuration))) {
    return Status(Code::kResourceExhausted, context + ": " + std::strerror(errno));
  }
  pid_t pid = 0;
  const int error = Spawn(path, std::move(environment), input, output, complaints, &pid);
  if (error != 0) return Status(Code::kUnknown, context + ": " + std::strerror(error));
  const int status = Await(pid, limit_);
  if (status == -1) return Status(Code::kDeadlineExceeded, context + ": it took too long");
  const std::string text = output.Text();
  if (status != 0) return ErrorOf(text, complaints.Text()).WithContext(context);
  if (call.command != "ADD") return Json();
  Json answer = base::ParseJson(text);
  if (answer.is_object()) return answer;
  return Status(Code::kUnknown, context + ": its answer is not a JSON object");
}

}  // namespace swarm::network_cni
