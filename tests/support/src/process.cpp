#include "support/process.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <stdexcept>

extern char** environ;

namespace swarm::test {
namespace {

pid_t Spawn(const std::vector<std::string>& argv, const std::string& out, const std::string& err,
            const std::map<std::string, std::string>& environment) {
  std::vector<char*> arguments;
  for (const auto& a : argv) arguments.push_back(const_cast<char*>(a.c_str()));
  arguments.push_back(nullptr);
  std::vector<std::string> variables;
  for (char** e = environ; *e != nullptr; ++e) {
    const std::string text = *e;
    if (!environment.contains(text.substr(0, text.find('=')))) variables.push_back(text);
  }
  for (const auto& [key, value] : environment) variables.push_back(key + "=" + value);
  std::vector<char*> env;
  for (auto& v : variables) env.push_back(v.data());
  env.push_back(nullptr);

  posix_spawn_file_actions_t actions;
  posix_spawn_file_actions_init(&actions);
  posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_addopen(&actions, 1, out.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
  if (err == out) {
    posix_spawn_file_actions_adddup2(&actions, 1, 2);
  } else {
    posix_spawn_file_actions_addopen(&actions, 2, err.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
  }
  pid_t pid = -1;
  const int error =
      posix_spawnp(&pid, arguments[0], &actions, nullptr, arguments.data(), env.data());
  posix_spawn_file_actions_destroy(&actions);
  if (error != 0) throw std::runtime_error("cannot start " + argv[0]);
  return pid;
}

int ExitCode(int status) {
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

// Gives a log a second name in the folder that ./test keeps after a failure. So it outlasts its
// temporary folder, also if the test crashes. A log on another mount gets none.
void KeepLog(const std::filesystem::path& log) {
  const char* kept = std::getenv("SWARM_TEST_LOGS");
  if (kept == nullptr) return;
  std::filesystem::path folder = kept;
  if (const auto* test = testing::UnitTest::GetInstance()->current_test_info()) {
    folder /= std::string(test->test_suite_name()) + "." + test->name();
  }
  folder /= log.parent_path().filename();
  std::error_code ignored;
  std::filesystem::create_directories(folder, ignored);
  std::filesystem::create_hard_link(log, folder / log.filename(), ignored);
}

}  // namespace

bool Eventually(const std::function<bool()>& condition, std::chrono::milliseconds limit) {
  using Clock = std::chrono::steady_clock;
  const auto begin = Clock::now();
  while (true) {
    const auto asked = Clock::now();
    if (condition()) return true;
    const auto now = Clock::now();
    if (now >= begin + limit) return false;
    // Many conditions start a program. During a long wait they would keep a processor busy.
    const auto pause = std::min((now - asked) * 8, (now - begin) / 8);
    poll(nullptr, 0, static_cast<int>(std::clamp<Clock::duration>(pause, 10ms, 250ms) / 1ms));
  }
}

Finished Execute(const std::vector<std::string>& argv,
                 const std::map<std::string, std::string>& environment) {
  const TemporaryFolder folder;
  const std::string out = folder / "out", err = folder / "err";
  const pid_t pid = Spawn(argv, out, err, environment);
  int status = 0;
  // Only for a program that hangs, so it is longer than any timeout that a suite gives a command.
  constexpr std::chrono::minutes kLimit = 3min;
  if (!Eventually([&] { return waitpid(pid, &status, WNOHANG) == pid; }, kLimit)) {
    kill(pid, SIGKILL);
    waitpid(pid, &status, 0);
    std::ofstream(err, std::ios::app)
        << argv[0] << " was killed, because it did not end in " << kLimit.count() << " minutes\n";
  }
  return {ExitCode(status), ReadText(out), ReadText(err)};
}

Process::Process(const std::vector<std::string>& argv, const std::string& log,
                 const std::map<std::string, std::string>& environment)
    : pid_(Spawn(argv, log, log, environment)) {
  KeepLog(log);
}

Process::~Process() {
  if (running()) {
    kill(pid_, SIGKILL);
    Wait();
  }
}

void Process::Signal(int number) {
  if (running()) kill(pid_, number);
}

bool Process::running() {
  if (code_ >= 0) return false;
  int status = 0;
  if (waitpid(pid_, &status, WNOHANG) == pid_) code_ = ExitCode(status);
  return code_ < 0;
}

int Process::Wait(std::chrono::milliseconds limit) {
  Eventually([&] { return !running(); }, limit);
  return code_;
}

TemporaryFolder::TemporaryFolder() {
  std::string name = (std::filesystem::temp_directory_path() / "swarm-test-XXXXXX").string();
  if (mkdtemp(name.data()) == nullptr) throw std::runtime_error("cannot make a temporary folder");
  path_ = name;
}

TemporaryFolder::~TemporaryFolder() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

std::string ReadText(const std::string& path) {
  std::ifstream in(path, std::ios::binary);
  std::ostringstream text;
  text << in.rdbuf();
  return text.str();
}

void WriteText(const std::string& path, const std::string& text) {
  std::ofstream(path, std::ios::binary | std::ios::trunc) << text;
}

std::string BuildDirectory() {
  const char* path = std::getenv("SWARM_BUILD_DIR");
  if (path == nullptr) throw std::runtime_error("SWARM_BUILD_DIR names the build under test");
  return path;
}

std::string SourceDirectory() {
  const char* path = std::getenv("SWARM_SOURCE_DIR");
  if (path == nullptr) throw std::runtime_error("SWARM_SOURCE_DIR names the source tree");
  return path;
}

std::vector<std::string> ReleasesWithTemplate(const std::string& name) {
  std::vector<std::string> out;
  for (const auto& release :
       std::filesystem::directory_iterator(SourceDirectory() + "/tests/compatibility/plugins")) {
    if (std::filesystem::exists(release.path() / name)) out.push_back(release.path().filename());
  }
  if (out.empty()) throw std::runtime_error("no release has the template " + name);
  return out;
}

}  // namespace swarm::test
