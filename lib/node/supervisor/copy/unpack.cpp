#include <archive.h>
#include <archive_entry.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>

#include "copy.h"

namespace swarm::supervisor::copy {
namespace {

constexpr std::size_t kReadBytes = std::size_t{64} * 1024;

std::string ErrorOf(archive* failed) {
  const char* why = archive_error_string(failed);
  return why ? why : "it ends too early";
}

[[noreturn]] void FailToRead(archive* input) {
  Fail(Code::kInvalidArgument, "the input is not a whole tar archive: " + ErrorOf(input));
}

void CheckWritten(la_ssize_t result, archive* disk, const std::filesystem::path& path) {
  if (result >= 0) return;
  if (archive_errno(disk) > 0) Fail(archive_errno(disk), "write", path);
  Fail(Code::kInvalidArgument, "cannot write " + path.string() + ": " + ErrorOf(disk));
}

archive* OpenInput() {
  archive* input = archive_read_new();
  // Accept only ARCHIVE_OK. A warning means that libarchive would decompress by running one of the
  // task's programs.
  for (const auto support : {archive_read_support_format_tar, archive_read_support_filter_gzip,
                             archive_read_support_filter_bzip2, archive_read_support_filter_xz}) {
    if (support(input) != ARCHIVE_OK) FailToRead(input);
  }
  // Otherwise some versions take files whose names begin with "._" for metadata of macOS.
  archive_read_set_format_option(input, "tar", "mac-ext", nullptr);
  if (archive_read_open_fd(input, 0, kReadBytes) != ARCHIVE_OK) FailToRead(input);
  return input;
}

// Returns the name of an entry, relative to the folder.
std::string BelowFolder(const char* name) {
  const std::filesystem::path path =
      std::filesystem::path(name ? name : "").relative_path().lexically_normal();
  if (!path.empty() && *path.begin() == "..") {
    Fail(Code::kInvalidArgument,
         "the archive's entry " + path.string() + " leads out of the folder");
  }
  return path.has_filename() ? path : path.parent_path();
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

void UnpackEntry(archive* input, archive_entry* entry, archive* disk, const std::string& folder) {
  const std::string name = BelowFolder(archive_entry_pathname(entry));
  // The folder itself keeps its owner and permissions.
  if (name.empty() || name == ".") return;
  const std::filesystem::path path = std::filesystem::path(folder) / name;
  RefuseOtherKind(entry, path);
  archive_entry_copy_pathname(entry, name.c_str());
  if (const char* original = archive_entry_hardlink(entry)) {
    // Refuse a hard link with a size in a pax archive. libarchive would take the following entries
    // for the link's content, and skip them.
    if (archive_entry_size(entry) > 0 &&
        archive_format(input) == ARCHIVE_FORMAT_TAR_PAX_INTERCHANGE) {
      Fail(Code::kInvalidArgument,
           "the archive's hard link " + name +
               " has a size; unpack the archive with GNU tar and pack it again");
    }
    archive_entry_copy_hardlink(entry, BelowFolder(original).c_str());
    // Clear the size. If the link had content, libarchive would open the existing file, which may
    // have become a device.
    archive_entry_set_size(entry, 0);
  }
  CheckWritten(archive_write_header(disk, entry), disk, path);
  while (archive_entry_size(entry) > 0) {
    const void* block = nullptr;
    std::size_t size = 0;
    la_int64_t offset = 0;
    const int result = archive_read_data_block(input, &block, &size, &offset);
    if (result == ARCHIVE_EOF) break;
    if (result != ARCHIVE_OK) FailToRead(input);
    CheckWritten(archive_write_data_block(disk, block, size, offset), disk, path);
  }
  CheckWritten(archive_write_finish_entry(disk), disk, path);
}

}  // namespace

void Unpack(const std::string& folder, bool set_owners, std::optional<Owner> owner) {
  if (chdir(folder.c_str()) != 0) Fail(errno, "write into", folder);
  archive* input = OpenInput();
  // Do not set up libarchive's lookup of users by name, because the lookup would load libraries
  // from the task's files.
  archive* disk = archive_write_disk_new();
  archive_write_disk_set_options(
      disk, ARCHIVE_EXTRACT_PERM | ARCHIVE_EXTRACT_TIME | (set_owners ? ARCHIVE_EXTRACT_OWNER : 0));
  for (;;) {
    archive_entry* entry = nullptr;
    const int result = archive_read_next_header(input, &entry);
    if (result == ARCHIVE_EOF) break;
    // Accept ARCHIVE_WARN. libarchive warns of names that are not ASCII, but leaves their bytes as
    // they are.
    if (result != ARCHIVE_OK && result != ARCHIVE_WARN) FailToRead(input);
    if (owner) {
      archive_entry_set_uid(entry, owner->uid);
      archive_entry_set_gid(entry, owner->gid);
    }
    UnpackEntry(input, entry, disk, folder);
  }
  CheckWritten(archive_write_close(disk), disk, folder);
  // Drain the padding after the archive's end, so that the sender's write does not fail.
  char padding[4096];
  while (read(0, padding, sizeof padding) > 0) {
  }
}

}  // namespace swarm::supervisor::copy
