#include <archive_entry.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "copy.h"
#include "tar/extractor.h"
#include "tar/names.h"

namespace swarm::supervisor::copy {
namespace {

constexpr std::size_t kReadBytes = std::size_t{64} * 1024;

// Returns the name of an entry, relative to the folder.
std::string BelowFolder(const char* name) {
  const auto parts = tar::PartsOf(name, tar::DotDot::kResolve);
  if (!parts) {
    Fail(Code::kInvalidArgument,
         std::string("the archive's entry ") + name + " leads out of the folder");
  }
  std::filesystem::path path;
  for (const std::string& part : *parts) path /= part;
  return path;
}

void RefuseOtherKind(archive_entry* entry, const std::filesystem::path& path) {
  const bool folder = archive_entry_filetype(entry) == AE_IFDIR;
  struct stat info{};
  // A folder may be unpacked into a link to a folder, and a file may replace any link.
  const int found = folder ? stat(path.c_str(), &info) : lstat(path.c_str(), &info);
  if (found != 0 || S_ISDIR(info.st_mode) == folder) return;
  Fail(Code::kFailedPrecondition,
       folder ? "cannot replace the file " + path.string() + " by a folder"
              : "cannot replace the folder " + path.string() + " by a file");
}

}  // namespace

void Unpack(const std::string& folder, bool set_owners, std::optional<Owner> owner) {
  if (chdir(folder.c_str()) != 0) Fail(errno, "write into", folder);
  tar::Reader input(0, kReadBytes, tar::kGzip | tar::kBzip2 | tar::kXz);
  tar::Extractor disk({.locate = BelowFolder, .sets_owners = set_owners});
  while (archive_entry* entry = input.Next()) {
    const std::string name = BelowFolder(archive_entry_pathname(entry));
    // The folder itself keeps its owner and permissions.
    if (name.empty()) continue;
    const std::filesystem::path path = std::filesystem::path(folder) / name;
    RefuseOtherKind(entry, path);
    if (owner) {
      archive_entry_set_uid(entry, owner->uid);
      archive_entry_set_gid(entry, owner->gid);
    }
    Check(disk.Add(input, entry, name, path));
  }
  if (input.failed()) Check(std::unexpected(tar::NotWhole(input.Why(tar::kEndsTooEarly))));
  Check(disk.Close(folder));
  tar::Drain(0);
}

}  // namespace swarm::supervisor::copy
