#include "helper.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <utility>

#include "base/child_process.h"
#include "base/fd.h"
#include "base/hang_detector.h"
#include "base/strings.h"
#include "formats.h"
#include "helper_protocol.h"
#include "workers.h"

namespace swarm::images {
namespace {

constexpr std::size_t kLongestHelperOutput = 16 << 20;

// Reads the output of swarm-unpack. Kills the process if it hangs, because every task that needs
// the layer waits for it.
std::vector<std::string> ReadFields(int from, const base::ChildProcess& program, bool* hung) {
  constexpr int kHangCheckMilliseconds = 5000;
  using base::HangDetector;
  HangDetector detector;
  std::string text;
  while (text.size() < kLongestHelperOutput && !*hung) {
    pollfd readable{from, POLLIN, 0};
    if (TEMP_FAILURE_RETRY(poll(&readable, 1, kHangCheckMilliseconds)) == 0) {
      *hung = detector.Look(base::ThreadsOfTree(program.pid())) == HangDetector::Verdict::kHung;
      continue;
    }
    char buffer[16384];
    const ssize_t size = TEMP_FAILURE_RETRY(read(from, buffer, sizeof buffer));
    if (size <= 0) break;
    text.append(buffer, static_cast<std::size_t>(size));
  }
  if (*hung) program.Signal(SIGKILL);
  auto fields = base::Split(text, '\0');
  fields.pop_back();
  return fields;
}

}  // namespace

Result<std::vector<std::string>> Helper::Run(const std::string& command,
                                             const std::vector<std::string>& arguments,
                                             const std::string& archive,
                                             const std::stop_token& stop, int output_file) const {
  const base::Fd input(open(archive.c_str(), O_RDONLY | O_CLOEXEC));
  if (!input) return SystemError("open", archive);
  SWARM_ASSIGN_OR_RETURN(const auto process, Start(command, arguments, input.get(), output_file));
  return process->Wait(stop);
}

Result<std::unique_ptr<HelperProcess>> Helper::Start(const std::string& command,
                                                     const std::vector<std::string>& arguments,
                                                     int input, int third) const {
  base::Fd reading;
  base::Fd writing;
  if (!base::MakePipe(reading, writing)) return SystemError("make a pipe for", program_);
  base::SpawnOptions helper;
  helper.command = {program_, command, std::to_string(disk_.MeasureSpace().reserve)};
  helper.command.insert(helper.command.end(), arguments.begin(), arguments.end());
  helper.descriptors = {input, writing.get(), STDERR_FILENO};
  static_assert(kHelperOutputFile == STDERR_FILENO + 1 && kHelperProgress == STDERR_FILENO + 1);
  if (third >= 0) helper.descriptors.push_back(third);
  base::ChildProcess process = base::Spawn(std::move(helper));
  if (!process) return SystemError("run", program_);
  return std::make_unique<HelperProcess>(disk_, program_, std::move(process), std::move(reading));
}

Result<std::vector<std::string>> HelperProcess::Wait(const std::stop_token& stop) {
  std::vector<std::string> fields;
  bool hung = false;
  {
    const std::stop_callback on_stop(stop, [this] { process_.Signal(SIGKILL); });
    fields = ReadFields(output_.get(), process_, &hung);
  }
  output_.Reset();
  const int status = process_.Wait();
  if (status < 0) return SystemError("wait for", program_);
  if (stop.stop_requested()) return Stopped();
  if (hung) return Status(Code::kInternal, program_ + " hung and was killed; try again");
  if (!WIFEXITED(status)) {
    return Status(Code::kInternal,
                  program_ + " was killed by signal " + std::to_string(WTERMSIG(status)));
  }
  const int code = WEXITSTATUS(status);
  if (code == 0) return fields;
  if (code == kHelperDiskFull) return disk_.Full();
  if (fields.empty())
    return Status(Code::kInternal, program_ + " exited with status " + std::to_string(code));
  return Status(code == kHelperBadArchive ? Code::kInvalidArgument : Code::kFailedPrecondition,
                Printable(fields.back(), 600));
}

}  // namespace swarm::images
