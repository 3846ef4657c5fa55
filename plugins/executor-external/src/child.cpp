#include "child.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstring>
#include <utility>

#include "base/child_process.h"
#include "base/oom_score.h"
#include "base/strings.h"
#include "text/utf8.h"

namespace swarm::executor_external {
namespace {

constexpr std::size_t kLongestLine = 2000;
constexpr std::size_t kBytesPerPoll = 65536;  // the capacity of a pipe
constexpr Duration kOutputPeriod = std::chrono::seconds(10);
constexpr std::int64_t kLinesPerPeriod = 500;

// Makes the kernel kill the group when swarmd exits, even if swarmd is killed and the program
// hangs. The kernel signals the owner of a pipe's reading end when the last writer closes the pipe.
// PR_SET_PDEATHSIG would reach only the first process, which may be a wrapper script.
bool KillGroupWhenClosed(const base::Fd& reading_end, pid_t group) {
  const int fd = reading_end.get();
  return fcntl(fd, F_SETOWN, -group) == 0 && fcntl(fd, F_SETSIG, SIGKILL) == 0 &&
         fcntl(fd, F_SETFL, O_ASYNC) == 0;
}

}  // namespace

Result<std::unique_ptr<Child>> Child::Start(std::vector<std::string> command,
                                            std::vector<std::string> environment, Logger log) {
  struct {
    base::Fd read;
    base::Fd write;
  } input, output;
  if (!base::MakePipe(input.read, input.write) || !base::MakePipe(output.read, output.write))
    return Status(Code::kUnavailable, std::string("cannot make a pipe: ") + std::strerror(errno));
  fcntl(output.read.get(), F_SETFL, O_NONBLOCK);
  const std::string program = command.front();
  // The destructor of Child kills the program, but does not wait for one that hangs in the kernel.
  base::ChildProcess process =
      base::Spawn({.command = std::move(command),
                   .environment = std::move(environment),
                   .descriptors = {input.read.get(), output.write.get(), output.write.get()},
                   .search_path = true,
                   .own_process_group = true,
                   .outlives_owner = true});
  if (!process) {
    return Status(Code::kUnavailable, "cannot start " + program + ": " + std::strerror(errno) +
                                          "; check the file, and the executor's setting command");
  }
  // Otherwise the program and its tasks would inherit swarmd's protection from the OOM killer.
  base::UnprotectFromOomKiller(process.pid());
  if (!KillGroupWhenClosed(input.read, process.pid())) {
    log.Warn("The executor's program will keep running if swarmd is killed",
             {{"error", std::strerror(errno)}});
  }
  return std::make_unique<Child>(std::move(process), std::move(output.read), std::move(input.write),
                                 std::move(log));
}

Child::Child(base::ChildProcess process, base::Fd output, base::Fd input, Logger log)
    : pid_(process.pid()),
      process_(std::move(process)),
      output_(std::move(output)),
      input_(std::move(input)),
      log_(std::move(log)) {}

std::optional<int> Child::Poll(SteadyTime now) {
  if (now - period_began_ >= kOutputPeriod) {
    ReportDropped();
    period_began_ = now;
  }
  const bool runs = !process_.HasEnded();
  ReadOutput();
  if (runs) return std::nullopt;
  EndLine();
  ReportDropped();
  SignalGroup(SIGKILL);
  return process_.Wait();
}

void Child::ReadOutput() {
  const std::string bytes = base::ReadAll(output_.get(), kBytesPerPoll);
  for (const char c : bytes) {
    if (c == '\n') {
      EndLine();
    } else if (line_.size() < kLongestLine) {
      line_ += static_cast<unsigned char>(c) < ' ' ? ' ' : c;
    }
  }
}

void Child::EndLine() {
  const std::string line = std::exchange(line_, {});
  if (base::Trim(line).empty()) return;
  last_line_ = text::Repaired(line);
  if (++lines_in_period_ > kLinesPerPeriod) return;
  log_.Info("Output of the executor's program", {{"line", last_line_}});
}

void Child::ReportDropped() {
  const std::int64_t dropped = std::exchange(lines_in_period_, 0) - kLinesPerPeriod;
  if (dropped <= 0) return;
  log_.Warn("The executor's program writes too much, so lines were left out",
            {{"lines", std::to_string(dropped)}});
}

}  // namespace swarm::executor_external
