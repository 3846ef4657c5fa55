// Lets pairs of folders change places. All copying comes first, so that only renames decide.
#include <algorithm>
#include <cstdio>
#include <filesystem>

#include "operations.h"
#include "tree_copy.h"
#include "volumes/temporary_folder.h"

namespace swarm::volumes::program {
namespace {

using Rename = std::pair<std::string, std::string>;

bool Swap(const Rename& pair) {
  return renameat2(AT_FDCWD, pair.first.c_str(), AT_FDCWD, pair.second.c_str(), RENAME_EXCHANGE) ==
         0;
}

std::pair<std::uint64_t, std::uint32_t> MountOf(const std::string& path) {
  struct statx info{};
  statx(AT_FDCWD, path.c_str(), 0, STATX_MNT_ID, &info);
  return {info.stx_mnt_id, info.stx_dev_minor};
}

// The functions return outcomes.
class FolderExchange {
 public:
  explicit FolderExchange(std::string parent) : parent_(std::move(parent)) {}

  std::string Prepare(const std::string& volume, const std::string& other) {
    std::error_code error;
    std::filesystem::create_directories(other, error);
    const std::filesystem::path real = error ? "" : std::filesystem::canonical(other, error);
    if (error) return ErrorPacket(error.value(), "create " + other);
    if (MountOf(real) != MountOf(real.parent_path()) || HasMountBelow(real)) {
      return OutcomePacket(Code::kFailedPrecondition,
                           other +
                               " is or has a mount point; unpack the archive of `swarmctl backup "
                               "export` there with tar");
    }
    if (MountOf(real) == MountOf(volume)) {
      renames_.emplace_back(volume, real);
      return OutcomePacket(Code::kOk);
    }
    // In this order, the former files are never only in a temporary folder.
    const std::string outcome = CopyBeside(real, volume, parent_);
    return IsOk(outcome) ? CopyBeside(volume, real, real.parent_path()) : outcome;
  }

  std::string Commit() {
    for (std::size_t done = 0; done < renames_.size(); ++done) {
      if (Swap(renames_[done])) continue;
      std::string outcome = ErrorPacket(errno, "replace " + renames_[done].second);
      while (done > 0) Swap(renames_[--done]);
      return outcome;
    }
    for (const auto& [from, to] : renames_)
      fsync(base::Fd(open((to + "/..").c_str(), O_RDONLY)).get());
    return OutcomePacket(Code::kOk);
  }

  void CleanUp() const { std::ranges::for_each(temporary_, DeleteTree); }

 private:
  std::string CopyBeside(const std::string& source, const std::string& replaced,
                         const std::string& parent) {
    std::string path;
    const base::Fd& lock = locks_.emplace_back(CreateTemporaryFolder(parent, &path));
    if (!lock) return ErrorPacket(errno, "write to " + parent);
    temporary_.push_back(path);
    renames_.emplace_back(path + "/copy/data", replaced);
    return RunInChild([&] {
      CopyTree(source, path + "/copy", Pass::kLast);
      if (syncfs(lock.get()) != 0) Fail(errno, "write the files to the disk");
    });
  }

  const std::string parent_;
  std::vector<Rename> renames_;
  std::vector<std::string> temporary_;
  std::vector<base::Fd> locks_;
};

}  // namespace

void Exchange(const std::string& parent, std::span<const std::string> pairs) {
  umask(022);
  FolderExchange exchange(parent);
  std::string outcome = OutcomePacket(Code::kOk);
  for (; pairs.size() >= 2 && IsOk(outcome); pairs = pairs.subspan(2))
    outcome = exchange.Prepare(pairs[0], pairs[1]);
  if (IsOk(outcome)) outcome = exchange.Commit();
  exchange.CleanUp();
  ExitWith(outcome);
}

}  // namespace swarm::volumes::program
