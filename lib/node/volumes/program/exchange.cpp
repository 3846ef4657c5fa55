// Swaps pairs of folders, or one entry of each. All copying comes first, so that only renames
// commit the swap. A folder with a mount point cannot be renamed, so its files are overwritten.
#include <algorithm>
#include <cstdio>
#include <deque>
#include <filesystem>

#include "base/strings.h"
#include "operations.h"
#include "tree_copy.h"
#include "tree_writer.h"
#include "volumes/temporary_folder.h"

namespace swarm::volumes::program {
namespace {

// An entry of a folder. It is reached through a descriptor, so that a task cannot redirect its path
// with a symbolic link.
struct Place {
  std::string Folder() const { return "/proc/self/fd/" + std::to_string(folder.get()); }
  std::string Path() const { return Folder() + "/" + name; }

  base::Fd folder;
  std::string name;
};

// Swaps two entries, even if one of them does not exist. A second call undoes the swap.
bool SwapEntries(const std::string& a, const std::string& b) {
  const auto move = [](const std::string& from, const std::string& to, unsigned flags) {
    return renameat2(AT_FDCWD, from.c_str(), AT_FDCWD, to.c_str(), flags) == 0;
  };
  return move(a, b, RENAME_EXCHANGE) ||
         (errno == ENOENT && (move(a, b, RENAME_NOREPLACE) || move(b, a, RENAME_NOREPLACE)));
}

std::pair<std::uint64_t, std::uint32_t> MountOf(const std::string& path) {
  struct statx info{};
  statx(AT_FDCWD, path.c_str(), 0, STATX_MNT_ID, &info);
  return {info.stx_mnt_id, info.stx_dev_minor};
}

bool IsRealFolder(const std::string& path) {
  std::error_code absent;
  return std::filesystem::is_directory(std::filesystem::symlink_status(path, absent));
}

Place PlaceOf(const std::filesystem::path& path) {
  return {base::Fd(open(path.parent_path().c_str(), O_RDONLY | O_DIRECTORY)), path.filename()};
}

class FolderExchange {
 public:
  FolderExchange(std::string parent, const std::string& part, bool only_checks)
      : parent_(std::move(parent)),
        part_(base::SplitNonEmpty(part, "/")),
        only_checks_(only_checks) {}

  Outcome Prepare(const std::string& volume, const std::string& other) {
    if (std::ranges::count(part_, "..") > 0)
      return Outcome{Code::kInvalidArgument, "the path leads out of the volume"};
    std::error_code error;
    const std::filesystem::path source = std::filesystem::canonical(volume, error);
    if (error) return Failure(error.value(), "read " + volume);
    if (only_checks_ && !std::filesystem::exists(other, error)) return Outcome();
    std::filesystem::create_directories(other, error);
    const std::filesystem::path real = error ? "" : std::filesystem::canonical(other, error);
    if (error) return Failure(error.value(), "create " + other);
    Place& fresh = places_.emplace_back(PlaceOf(source));
    Place& old = places_.emplace_back(PlaceOf(real));
    // If one side lacks a folder on the path, that folder is swapped as a whole.
    for (const std::string& name : part_) {
      if (!IsRealFolder(fresh.Path()) || !IsRealFolder(old.Path())) break;
      // A database's files refer to each other and to its log, so they must all be from one
      // instant.
      if (IsDatabaseFolder(old.Path()) || IsDatabaseFolder(fresh.Path())) {
        return Outcome{
            Code::kFailedPrecondition,
            "the path is within a database's folder, and restoring only a part of that folder "
            "would corrupt the database\nhint: leave out --path. To copy single tables, restore "
            "into a new volume with --as, and start a second server there. "
            "`swarmctl backup export --path` exports a single file"};
      }
      for (Place* place : {&fresh, &old})
        *place = {base::Fd(open(place->Path().c_str(), kOpenSubfolder)), name};
    }
    if (!fresh.folder || !old.folder) return Failure(errno, "read " + other);
    const bool has_mount =
        IsRealFolder(old.Path()) &&
        (MountOf(old.Path()) != MountOf(old.Folder()) || HasMountBelow(old.Path()));
    // A folder with a mount point is replaced by copying the new files over it. That copy would
    // follow a symbolic link, so the replacement must be a real folder.
    if (has_mount && !IsRealFolder(fresh.Path())) {
      return Outcome{Code::kFailedPrecondition,
                     "a folder with a mount point can only be replaced by a folder, in " + other};
    }
    if (!has_mount && MountOf(old.Folder()) == MountOf(fresh.Folder())) {
      steps_.push_back({fresh.Path(), old.Path(), other});
      return Outcome();
    }
    // A direct rename is impossible, so swap through copies. The old files reach `fresh` before
    // `old` is replaced, so they never exist only in a temporary folder.
    std::string kept;
    Outcome outcome = CopyBeside(old, parent_, &kept);
    steps_.push_back({kept, fresh.Path(), volume});
    if (has_mount) {
      steps_.push_back({kept, old.Path(), other, fresh.Path()});
    } else if (outcome.ok()) {
      outcome = CopyBeside(fresh, old.Folder(), &kept);
      steps_.push_back({kept, old.Path(), other});
    }
    return outcome;
  }

  Outcome Commit() {
    for (std::size_t done = 0; done < steps_.size(); ++done) {
      Outcome outcome = Apply(steps_[done], false);
      if (outcome.ok()) continue;
      // An overwrite may have begun, so the failed step must be undone too.
      if (!steps_[done].former.empty()) ++done;
      while (done > 0) {
        if (!Apply(steps_[--done], true).ok()) return Outcome{Code::kDataLoss, outcome.message};
      }
      return outcome;
    }
    for (const Place& place : places_) fsync(place.folder.get());
    return Outcome();
  }

  void CleanUp() const { std::ranges::for_each(temporary_, DeleteTree); }

 private:
  struct Step {
    std::string from;
    std::string to;
    std::string display_path;  // for errors
    // If this path is set, `to` is overwritten instead of swapped, and the path holds the former
    // files of `to`.
    std::string former{};
  };

  Outcome Apply(const Step& step, bool undoes) {
    if (step.former.empty()) {
      return SwapEntries(step.from, step.to) ? Outcome()
                                             : Failure(errno, "replace " + step.display_path);
    }
    // The last argument of RunInChild is false, so that the overwrite is not aborted halfway when
    // swarmd exits.
    const std::string work = temporary_.front() + "/overwrite-" + std::to_string(++overwrites_);
    return RunInChild(
        [&] {
          CopyTreeOver(undoes ? step.former : step.from, step.to, work, "");
          sync();
        },
        Deadline::max(), false);
  }

  // Sets `copy` to the path of a copy on the disk of `parent`.
  Outcome CopyBeside(const Place& source, const std::string& parent, std::string* copy) {
    if (only_checks_) {
      return RunInChild([&] {
        if (IsRealFolder(source.Path()))
          RequireRoom(base::Fd(open(parent.c_str(), O_RDONLY)).get(),
                      DiskBytesOf(std::vector{source.Path()}));
      });
    }
    std::string path;
    const base::Fd& lock = locks_.emplace_back(CreateTemporaryFolder(parent, &path));
    if (!lock) return Failure(errno, "write a temporary copy");
    // Keep the real path, because the program rm has none of this process's descriptors.
    std::error_code ignored;
    temporary_.push_back(std::filesystem::canonical(path, ignored));
    const std::string own = "/proc/self/fd/" + std::to_string(lock.get());
    *copy = own + "/data/" + source.name;
    return RunInChild([&] {
      CopyTreeOver(source.Folder(), own + "/data", own + "/work", source.name);
      if (syncfs(lock.get()) != 0) Fail(errno, "write the files to the disk");
    });
  }

  const std::string parent_;
  const std::vector<std::string> part_;
  const bool only_checks_;
  std::deque<Place> places_;
  std::vector<Step> steps_;
  std::vector<std::string> temporary_;
  std::vector<base::Fd> locks_;
  int overwrites_ = 0;
};

}  // namespace

void Exchange(const std::string& parent, const helper::Exchange& request) {
  umask(022);
  FolderExchange exchange(parent, request.part, request.only_checks);
  Outcome outcome;
  for (std::span pairs = request.pairs; pairs.size() >= 2 && outcome.ok(); pairs = pairs.subspan(2))
    outcome = exchange.Prepare(pairs[0], pairs[1]);
  if (outcome.ok() && !request.only_checks) outcome = exchange.Commit();
  exchange.CleanUp();
  ExitWith(outcome);
}

}  // namespace swarm::volumes::program
