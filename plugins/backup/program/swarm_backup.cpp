// swarm-backup stands between swarmd and restic for the backups that are made file by file.
//
//   save or draft MOUNT_POINT NAME COMMAND...
//       runs the command in MOUNT_POINT/NAME, where it sees the files of a volume of any node.
//       With `draft`, restic may skip files that have changed since they were listed
//   archive or extract SNAPSHOT PART RESTIC...
//       prints a tar archive of the snapshot's volume, or only of the path PART if that is not
//       empty. If PART is a regular file, `extract` prints its content instead
//
// src/program_protocol.h says what it exchanges with swarmd.
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <chrono>
#include <csignal>
#include <ctime>

#include "base/child_process.h"
#include "program.h"
#include "program_protocol.h"

namespace swarm::backup::program {
namespace {

// The PIDs of the restic children, for the signal handler. A restore runs two.
std::array<volatile pid_t, 2> restics{};

}  // namespace

// Stops the restic children with SIGINT, after which restic removes its lock, and exits. restic's
// FUSE reads are not answered meanwhile, not even with an error, because it would skip each
// unreadable file and store the rest as a snapshot.
void Fail(Failure failure) {
  constexpr timespec kTick = {.tv_sec = 0, .tv_nsec = 20'000'000};
  for (const pid_t restic : restics) {
    if (restic <= 0) continue;
    kill(restic, SIGINT);
    for (int ticks = 0; ticks < 50 && waitpid(restic, nullptr, WNOHANG) == 0; ++ticks)
      nanosleep(&kTick, nullptr);
  }
  _exit(static_cast<int>(failure));
}

void Fail(const std::string& why) {
  (void)base::WriteAll(2, std::string(kProgramError) + why + "\n");
  Fail(Failure::kOther);
}

pid_t StartRestic(const Words& command, const std::string& folder, int output) {
  std::vector<char*> words;
  for (const std::string& word : command) words.push_back(const_cast<char*>(word.c_str()));
  words.push_back(nullptr);
  const pid_t parent = getpid();
  const pid_t child = fork();
  if (child < 0) Fail("cannot start restic");
  if (child > 0) {
    restics[restics[0] == 0 ? 0 : 1] = child;
    return child;
  }
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  if (getppid() != parent || dup2(output, 1) < 0 || (!folder.empty() && chdir(folder.c_str()) != 0))
    _exit(1);
  execvp(words[0], words.data());
  _exit(127);
}

int AwaitRestic(pid_t restic) {
  const int status = base::WaitForChild(restic);
  for (volatile pid_t& one : restics) {
    if (one == restic) one = -1;
  }
  if (WIFSIGNALED(status)) Fail("restic was killed, perhaps for lack of memory");
  return WEXITSTATUS(status);
}

}  // namespace swarm::backup::program

int main(int argc, char** argv) {
  namespace program = swarm::backup::program;
  const program::Words words(argv, argv + argc);
  const std::string operation = argc > 4 ? words[1] : "";
  const program::Words rest(words.begin() + std::min(argc, 4), words.end());
  (void)signal(SIGINT, [](int) { program::Fail(swarm::backup::Failure::kOther); });
  if (operation == "save" || operation == "draft")
    return program::RunInView(words[2], words[3], operation == "draft", rest);
  if (operation == "archive" || operation == "extract")
    return program::WriteArchive(words[2], words[3], operation == "extract", rest);
  (void)swarm::base::WriteAll(2, "swarm-backup runs restic for swarmd. Do not run it directly.\n");
  return 2;
}
