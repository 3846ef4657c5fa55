#include "helper.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <utility>

#include "formats.h"
#include "helper_protocol.h"
#include "links/descriptor.h"
#include "workers.h"

namespace swarm::images {
namespace {

constexpr std::size_t kLongestHelperOutput = 16 << 20;

// The program gets no other descriptors than these, and no environment.
Result<pid_t> Spawn(std::vector<std::string> words, int input, int output, int output_file) {
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, input, STDIN_FILENO);
  posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
  if (output_file >= 0) posix_spawn_file_actions_adddup2(&actions, output_file, kHelperOutputFile);
  posix_spawn_file_actions_addclosefrom_np(&actions,
                                           kHelperOutputFile + (output_file >= 0 ? 1 : 0));
  char* environment[] = {nullptr};
  pid_t pid = 0;
  const int error = posix_spawn(&pid, argv[0], &actions, nullptr, argv.data(), environment);
  posix_spawn_file_actions_destroy(&actions);
  errno = error;
  if (error != 0) return SystemError("run", words[0]);
  return pid;
}

std::vector<std::string> ReadFields(int from) {
  std::vector<std::string> fields(1);
  char buffer[4096];
  for (std::size_t total = 0; total < kLongestHelperOutput;) {
    const ssize_t size = read(from, buffer, sizeof buffer);
    if (size < 0 && errno == EINTR) continue;
    if (size <= 0) break;
    total += static_cast<std::size_t>(size);
    for (const char c : std::string_view(buffer, static_cast<std::size_t>(size))) {
      if (c == '\0')
        fields.emplace_back();
      else
        fields.back() += c;
    }
  }
  fields.pop_back();
  return fields;
}

}  // namespace

Result<std::vector<std::string>> Helper::Run(const std::string& command,
                                             const std::vector<std::string>& arguments,
                                             const std::string& archive,
                                             const std::stop_token& stop, int output_file) const {
  const links::Descriptor input(open(archive.c_str(), O_RDONLY | O_CLOEXEC));
  if (!input) return SystemError("open", archive);
  int ends[2];
  if (pipe2(ends, O_CLOEXEC) != 0) return SystemError("make a pipe for", program_);
  links::Descriptor reading(ends[0]);
  links::Descriptor writing(ends[1]);
  std::vector<std::string> words = {program_, command, std::to_string(disk_.Look().reserve)};
  words.insert(words.end(), arguments.begin(), arguments.end());
  SWARM_ASSIGN_OR_RETURN(const pid_t pid,
                         Spawn(std::move(words), input.get(), writing.get(), output_file));
  writing.Reset();
  std::vector<std::string> fields;
  {
    const std::stop_callback on_stop(stop, [pid] { kill(pid, SIGKILL); });
    fields = ReadFields(reading.get());
  }
  reading.Reset();
  int status = 0;
  while (waitpid(pid, &status, 0) < 0) {
    if (errno != EINTR) return SystemError("wait for", program_);
  }
  if (stop.stop_requested()) return Stopped();
  if (!WIFEXITED(status)) {
    return Status(Code::kInternal,
                  program_ + " was ended by signal " + std::to_string(WTERMSIG(status)));
  }
  const int code = WEXITSTATUS(status);
  if (code == 0) return fields;
  if (code == kHelperDiskFull) return disk_.Full();
  if (fields.empty())
    return Status(Code::kInternal, program_ + " ended with status " + std::to_string(code));
  return Status(code == kHelperBadArchive ? Code::kInvalidArgument : Code::kFailedPrecondition,
                Printable(fields.back(), 600));
}

}  // namespace swarm::images
