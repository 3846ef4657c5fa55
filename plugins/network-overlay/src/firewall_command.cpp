#include "firewall_command.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstring>

#include "links/descriptor.h"

namespace swarm::network_overlay {

CommandResult RunFirewallCommand(std::vector<std::string> words) {
  constexpr std::size_t kMostOutput = std::size_t{16} << 20;
  words.insert(words.begin(), {"timeout", "--signal=KILL", "10"});
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  std::string path = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin";
  const std::array<char*, 2> environment{path.data(), nullptr};

  std::array<int, 2> ends{};
  if (pipe2(ends.data(), O_CLOEXEC) != 0) return {false, std::strerror(errno)};
  links::Descriptor reading(ends[0]);
  links::Descriptor writing(ends[1]);
  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_adddup2(&actions, writing.get(), STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&actions, writing.get(), STDERR_FILENO);
  posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
  pid_t child = 0;
  const int error =
      posix_spawnp(&child, argv[0], &actions, nullptr, argv.data(), environment.data());
  posix_spawn_file_actions_destroy(&actions);
  writing.Reset();
  if (error != 0) return {false, std::string("cannot run timeout: ") + std::strerror(error)};

  CommandResult result;
  std::array<char, 4096> buffer{};
  while (result.output.size() < kMostOutput) {
    const ssize_t size = read(reading.get(), buffer.data(), buffer.size());
    if (size == 0 || (size < 0 && errno != EINTR)) break;
    if (size > 0) result.output.append(buffer.data(), static_cast<std::size_t>(size));
  }
  reading.Reset();
  int status = -1;
  while (waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  result.ok = status == 0 && result.output.size() < kMostOutput;
  return result;
}

}  // namespace swarm::network_overlay
