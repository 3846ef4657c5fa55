// A snapshot is a temporary folder with a copy or an index of each volume. The last pass of copying
// runs while the volumes' tasks are paused. This process owns the folder and the pause, and leaves
// all reading to children, which it can kill.
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>

#include <algorithm>
#include <csignal>
#include <deque>

#include "base/strings.h"
#include "file_index.h"
#include "freezer.h"
#include "operations.h"
#include "tree_copy.h"
#include "volumes/temporary_folder.h"

namespace swarm::volumes::program {
namespace {

using std::chrono::milliseconds;

std::string SnapshotPath(const std::string& parent, const std::string& id) {
  return parent + "/" + std::string(kTemporaryPrefix) + id;
}

bool HasReflinks(const std::string& folder) {
  const base::Fd first(open(folder.c_str(), O_TMPFILE | O_RDWR, 0600));
  const base::Fd second(open(folder.c_str(), O_TMPFILE | O_RDWR, 0600));
  return ioctl(second.get(), FICLONE, first.get()) == 0;
}

class Snapshot {
 public:
  Snapshot(std::string path, const helper::Snapshot& request)
      : path_(std::move(path)), sources_(request.folders) {
    for (std::size_t i = 0; i < std::min(sources_.size(), request.changed_since.size()); ++i)
      indexes_.emplace_back(sources_[i], WorkOf(i), request.changed_since[i],
                            request.max_pause_ms > 0);
  }

  Outcome Take(int folder, milliseconds max_pause) {
    const PauseTime began = PauseTime::clock::now();
    Outcome outcome = RunInChild([&] {
      if (indexes_.empty() && !HasReflinks(path_)) RequireRoom(folder, DiskBytesOf(sources_));
    });
    if (outcome.ok()) outcome = CopyLive();
    if (!outcome.ok() || max_pause == milliseconds(0)) return outcome;
    // After a long pass, copy the changes once more, to keep the pause short.
    if (PauseTime::clock::now() - began > milliseconds(1000)) outcome = CopyLive();
    if (!outcome.ok()) return outcome;
    const auto answer = helper::Send(kControlSocket, helper::Staged{})
                            ? helper::Receive(kControlSocket)
                            : std::nullopt;
    if (const auto* proceed = helper::As<helper::Proceed>(answer))
      return CopyWhilePaused(proceed->writers, max_pause);
    const auto* refusal = helper::As<Outcome>(answer);
    return refusal != nullptr ? *refusal : Outcome{Code::kCancelled};
  }

  helper::Report Report() const {
    helper::Report report{.pause_ms = static_cast<std::uint32_t>(paused_.count())};
    if (!indexes_.empty()) report.changed_since = indexes_.front().next_since();
    for (const FileIndex& index : indexes_) report.volumes.push_back(index.Summary());
    return report;
  }

 private:
  std::string WorkOf(std::size_t source) const { return path_ + "/" + std::to_string(source); }

  void Copy(Pass pass) const {
    for (std::size_t i = 0; i < sources_.size(); ++i) {
      indexes_.empty() ? CopyTree(sources_[i], WorkOf(i), pass)
                       : indexes_[i].RunPass(pass == Pass::kLast);
    }
  }

  Outcome CopyLive() {
    Outcome outcome = RunInChild([this] { Copy(Pass::kLive); });
    if (outcome.ok()) std::ranges::for_each(indexes_, &FileIndex::LoadPass);
    return outcome;
  }

  Outcome CopyWhilePaused(const std::vector<helper::Writer>& writers, milliseconds max_pause) {
    if (writers.empty()) return RunInChild([this] { Copy(Pass::kLast); });
    std::vector<std::string> names;
    names.reserve(writers.size());
    for (const helper::Writer& writer : writers) names.push_back(writer.name);
    const std::vector<std::string> groups = FindControlGroups(names);
    const std::string found = base::Join(groups, " ");
    for (const helper::Writer& writer : writers) {
      if (!writer.runs || found.contains(writer.name)) continue;
      return Outcome{Code::kAborted,
                     "cannot pause " + writer.name + ", which has no cgroup in " + FreezerRoot()};
    }
    Pause pause(groups);
    const PauseTime began = PauseTime::clock::now();
    const int error = pause.Begin(began + max_pause);
    if (error == EBUSY) return Outcome{Code::kAborted, "another snapshot pauses its tasks"};
    Outcome outcome = error != 0 ? Failure(error, "pause its tasks")
                                 : RunInChild([this] { Copy(Pass::kLast); }, began + max_pause);
    paused_ = std::chrono::ceil<milliseconds>(PauseTime::clock::now() - began);
    if (paused_ >= max_pause) {
      return Outcome{Code::kOutOfRange, "its last changes were not copied within a pause of " +
                                            std::to_string(max_pause.count()) + " ms"};
    }
    if (!std::ranges::includes(groups, FindControlGroups(names)))
      return Outcome{Code::kAborted, "a task has started during the pause"};
    return outcome;
  }

  const std::string path_;
  const std::span<const std::string> sources_;
  std::deque<FileIndex> indexes_;  // if empty, the sources are copied whole
  milliseconds paused_{0};
};

}  // namespace

void HoldSnapshot(const std::string& parent, const helper::Snapshot& request) {
  (void)signal(SIGPIPE, SIG_IGN);
  // A snapshot that was killed may have left its copies behind.
  Sweep(parent);
  const std::string path = SnapshotPath(parent, request.id);
  base::Fd creating = LockFolder(parent);
  const base::Fd folder(mkdir(path.c_str(), 0700) == 0 ? open(path.c_str(), O_RDONLY | O_CLOEXEC)
                                                       : -1);
  if (!folder || flock(folder.get(), LOCK_SH) != 0) Fail(errno, "write to " + parent);
  creating.Reset();
  Snapshot snapshot(path, request);
  Outcome outcome = snapshot.Take(folder.get(), milliseconds(request.max_pause_ms));
  if (outcome.ok() && mkdirat(folder.get(), "whole", 0700) != 0)
    outcome = Failure(errno, "write to " + path);
  if (outcome.ok() && helper::Send(kControlSocket, snapshot.Report()))
    (void)helper::Receive(kControlSocket);
  // Remove the marker `whole` first, or a reader would take the remains for a complete snapshot.
  unlinkat(folder.get(), "whole", AT_REMOVEDIR);
  flock(folder.get(), LOCK_EX);
  DeleteTree(path);
  ExitWith(outcome);
}

std::string OpenSnapshot(const std::string& parent, const std::string& id) {
  std::string path = SnapshotPath(parent, id);
  const int folder = open(path.c_str(), O_RDONLY | O_CLOEXEC);
  if (folder < 0 || flock(folder, LOCK_SH | LOCK_NB) != 0 ||
      faccessat(folder, "whole", F_OK, 0) != 0)
    Exit(Code::kAborted, "the snapshot has ended");
  return path;
}

}  // namespace swarm::volumes::program
