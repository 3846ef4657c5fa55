#include "supervisor/log_shipping.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <utility>

#include "base/child_process.h"
#include "supervisor/access_server.h"

namespace swarm::supervisor {
namespace {

constexpr std::int64_t kRestartPause = 1'000'000'000;
constexpr std::int64_t kFailureNotePause = 60'000'000'000;
constexpr std::int64_t kLongestFinish = 5'000'000'000;

}  // namespace

LogShipping::LogShipping(std::vector<std::string> settings, OutputLog& log)
    : settings_(std::move(settings)),
      program_(FolderOf(FindCopyProgram()) + "/swarm-logs"),
      log_(log) {
  // Skip the existing records, which an earlier run of the task has handled.
  Open(log_.newest());
  if (file_) offset_ = static_cast<std::uint64_t>(lseek(file_.get(), 0, SEEK_END));
  log_.BeforeDeletion([this](std::uint64_t number) { BeforeDeletion(number); });
}

void LogShipping::Advance() {
  ReadAnswers();
  if (!socket_ && SteadyNanos() >= next_start_) StartProgram();
  NoteDropped();
  if (batch_.empty()) ReadBatch();
  if (!socket_ || batch_sent_ || batch_.empty()) return;
  batch_sent_ = send(socket(), batch_.data(), batch_.size(), MSG_DONTWAIT | MSG_NOSIGNAL) > 0;
}

void LogShipping::Finish() {
  const std::int64_t deadline = SteadyNanos() + kLongestFinish;
  // Read the pending answers and then clear `failed_`, so that a log server that has failed gets
  // one more attempt.
  ReadAnswers();
  failed_ = false;
  for (Advance(); !batch_.empty() && !failed_ && SteadyNanos() < deadline; Advance()) {
    pollfd answer{socket(), POLLIN, 0};
    poll(&answer, 1, 100);
  }
  for (; !batch_.empty(); ReadBatch()) dropped_ += std::ranges::count(batch_, '\n');
  log_.BeforeDeletion(nullptr);
  NoteDropped();
}

void LogShipping::StartProgram() {
  next_start_ = SteadyNanos() + kRestartPause;
  batch_sent_ = false;
  int ends[2];
  if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
    return Fail(WithErrno("cannot make a socket"));
  base::Fd ours(ends[0]);
  const base::Fd theirs(ends[1]);
  // The supervisor reaps all of its children.
  if (!base::Spawn({.command = {program_},
                    .environment = settings_,
                    .descriptors = {theirs.get(), base::kDevNull, base::kDevNull},
                    .outlives_owner = true})) {
    return Fail(WithErrno("cannot run " + program_));
  }
  socket_ = std::move(ours);
}

void LogShipping::ReadAnswers() {
  while (socket_) {
    char answer[1024] = {};
    const ssize_t size = recv(socket(), answer, sizeof answer - 1, MSG_DONTWAIT);
    if (size < 0 && errno == EAGAIN) return;
    if (size <= 0) {
      socket_.Reset();
      return Fail("swarm-logs has exited and is being restarted");
    }
    char* reason = nullptr;
    std::size_t end = 0;
    for (long sent = std::strtol(answer, &reason, 10); sent > 0 && end < batch_.size(); --sent)
      end = batch_.find('\n', end) + 1;
    batch_.erase(0, end);
    if (reason + 1 < answer + size) {
      Fail(reason + 1);
    } else if (end > 0 && std::exchange(failure_noted_, false)) {
      log_.Note("the log driver delivers logs again");
    }
  }
}

void LogShipping::ReadBatch() {
  batch_sent_ = false;
  for (;;) {
    batch_.resize(kLargestLogBatch);
    const ssize_t size =
        pread(file_.get(), batch_.data(), batch_.size(), static_cast<off_t>(offset_));
    batch_.resize(static_cast<std::size_t>(std::max<ssize_t>(size, 0)));
    batch_.resize(batch_.rfind('\n') + 1);
    offset_ += batch_.size();
    if (!batch_.empty() || number_ >= log_.newest()) return;
    Open(std::max(number_ + 1, log_.oldest()));
  }
}

void LogShipping::Open(std::uint64_t number) {
  file_.Reset(open(log_.PathOf(number).c_str(), O_RDONLY | O_CLOEXEC));
  number_ = number;
  offset_ = 0;
}

void LogShipping::BeforeDeletion(std::uint64_t number) {
  if (number <= number_) return;
  if (!file_) return Open(number);
  const base::Fd unread(open(log_.PathOf(number).c_str(), O_RDONLY | O_CLOEXEC));
  for (std::string piece; !(piece = base::ReadAll(unread.get(), kLargestLogBatch)).empty();)
    dropped_ += std::ranges::count(piece, '\n');
}

// Records a failure of the log server, and notes it in the task's logs. The notes are rate-limited,
// because they are shipped too: each note could fail and cause the next note.
void LogShipping::Fail(const std::string& reason) {
  failed_ = true;
  if (failure_noted_ || SteadyNanos() < next_failure_note_) return;
  failure_noted_ = true;
  next_failure_note_ = SteadyNanos() + kFailureNotePause;
  log_.Note("the log driver cannot deliver logs: " + reason);
}

// Notes in the task's logs how many lines were dropped. The note gives the total, because earlier
// notes may have been deleted with their log files.
void LogShipping::NoteDropped() {
  if (std::exchange(dropped_noted_, dropped_) == dropped_) return;
  log_.Note("the log driver has dropped " + std::to_string(dropped_) +
            " lines in all, because the log server did not accept them in time");
}

}  // namespace swarm::supervisor
