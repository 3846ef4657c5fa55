// An import fills a temporary folder, syncs it, and renames it. If swarmd is killed, the import
// only deletes that folder and exits. If the import is killed too, the next cleanup (Sweep) deletes
// that folder.
#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <syslog.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <vector>

#include "base/bundled.h"
#include "base/child_process.h"
#include "base/strings.h"
#include "operations.h"
#include "volumes/helper_protocol.h"
#include "volumes/temporary_folder.h"

namespace swarm::volumes::program {
namespace {

// Unpacks in a child that cannot leave `folder`, and returns its outcome. Only the child reads the
// archive.
Outcome UnpackInChild(const std::string& folder, const std::string& target) {
  if (mkdir(folder.c_str(), 0755) != 0) return Failure(errno, "create " + folder);
  return RunInChild([&] {
    closefrom(kControlSocket + 1);
    Unpack(folder, target);
  });
}

Outcome CommitImport(const base::Fd& disk, const std::string& folder, const std::string& target) {
  if (!IsInputComplete()) return {Code::kCancelled};
  if (syncfs(disk.get()) != 0) return Failure(errno, "write the files to the disk");
  if (!helper::Send(kControlSocket, helper::Staged{})) return {Code::kCancelled};
  const auto answer = helper::Receive(kControlSocket);
  if (const auto* refusal = helper::As<Outcome>(answer)) return *refusal;
  // Try a plain rename even without an answer: swarmd may have died just after an engine created
  // the volume, which must not stay empty. That rename succeeds only if the target is missing or
  // empty. Existing data is exchanged only if swarmd has agreed.
  if (rename(folder.c_str(), target.c_str()) != 0 &&
      (!answer ||
       renameat2(AT_FDCWD, folder.c_str(), AT_FDCWD, target.c_str(), RENAME_EXCHANGE) != 0)) {
    return Failure(errno, "replace " + target);
  }
  const base::Fd parent(open((target + "/..").c_str(), O_RDONLY | O_DIRECTORY));
  if (fsync(parent.get()) != 0) return Failure(errno, "write " + target + " to the disk");
  return Outcome();
}

}  // namespace

bool HasMountBelow(const std::filesystem::path& path) {
  std::error_code error;
  const std::string real = std::filesystem::canonical(path.parent_path(), error) / path.filename();
  const base::Fd mounts(open("/proc/self/mounts", O_RDONLY));
  return base::ReadAll(mounts.get())
             .find(" " + base::Join(base::Split(real, ' '), "\\040") + "/") != std::string::npos;
}

// Deletes the tree with rm, which copes with any depth. A tree that contains a mount is left to a
// later sweep, because rm would also empty a bind mount from the same disk.
void DeleteTree(const std::string& path) {
  if (HasMountBelow(path)) return;
  base::ChildProcess rm =
      base::Spawn({.command = {base::BundledProgram("rm"), "-rf", "--one-file-system", "--", path},
                   .search_path = true});
  // swarmd does not wait for this, so the failure can only go to syslog. The next sweep retries.
  if (rm.Wait() != 0)
    syslog(LOG_WARNING, "rm has not deleted %s; delete it, and run `swarmd check`", path.c_str());
}

void Import(const std::string& parent, const std::string& target) {
  umask(022);
  struct statx old{};
  if (statx(AT_FDCWD, target.c_str(), AT_SYMLINK_NOFOLLOW, STATX_TYPE, &old) == 0 &&
      (!S_ISDIR(old.stx_mode) || (old.stx_attributes & STATX_ATTR_MOUNT_ROOT) != 0)) {
    Exit(Code::kFailedPrecondition,
         target + " is a link or a mount point; unpack the archive there with tar");
  }
  std::string temporary;
  const base::Fd lock = CreateTemporaryFolder(parent, &temporary);
  if (!lock) Fail(errno, "write to " + parent);

  Outcome outcome = UnpackInChild(temporary + "/data", target);
  if (outcome.ok()) outcome = CommitImport(lock, temporary + "/data", target);
  // On success, report before deleting the old files. After a failure, delete first, because the
  // next attempt needs the space.
  const bool gone = rmdir(temporary.c_str()) == 0;
  if (outcome.ok()) helper::Send(kControlSocket, outcome);
  if (!gone) DeleteTree(temporary);
  if (!outcome.ok()) helper::Send(kControlSocket, outcome);
  _exit(0);
}

void Sweep(const std::string& parent) {
  std::vector<std::string> found;
  if (const base::Fd listing = LockFolder(parent)) {
    std::error_code error;
    for (std::filesystem::directory_iterator at(parent, error), end; at != end;
         at.increment(error)) {
      if (at->path().filename().string().starts_with(kTemporaryPrefix)) found.push_back(at->path());
    }
  }
  for (const std::string& path : found) {
    const base::Fd lock = LockFolder(path, LOCK_NB);
    if (lock || errno != EWOULDBLOCK) DeleteTree(path);
  }
}

}  // namespace swarm::volumes::program
