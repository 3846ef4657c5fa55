#include "base/crc32c.h"
#include "base/strings.h"
#include "operations.h"
#include "tree_writer.h"

namespace swarm::volumes::program {
namespace {

// Backups store this checksum, so its inputs must never change.
struct TreeChecksum {
  void Add(std::string_view data) { value = base::Crc32c(data, value); }

  void AddEntry(int parent, const std::string& name) {
    struct stat info{};
    if (fstatat(parent, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0) Fail(errno, "read " + name);
    Add(base::Join({name, std::to_string(info.st_mode), std::to_string(info.st_uid),
                    std::to_string(info.st_gid), ""},
                   "/"));
    disk_bytes += info.st_blocks * S_BLKSIZE;
    if (S_ISLNK(info.st_mode)) Add(LinkTarget(parent, name));
    if (!S_ISDIR(info.st_mode) && !S_ISREG(info.st_mode)) return;
    const base::Fd entry(openat(parent, name.c_str(), O_RDONLY | O_NOFOLLOW | O_NONBLOCK));
    if (!entry) Fail(errno, "read " + name);
    if (S_ISDIR(info.st_mode)) {
      for (const std::string& child : NamesIn(entry.get())) AddEntry(entry.get(), child);
      return Add("/");
    }
    while (const ssize_t size = read(entry.get(), block.data(), block.size())) {
      if (size < 0) Fail(errno, "read " + name);
      Add({block.data(), static_cast<std::size_t>(size)});
      file_bytes += size;
    }
  }

  std::uint32_t value = 0;
  std::int64_t file_bytes = 0;
  std::int64_t disk_bytes = 0;
  std::string block = std::string(std::size_t{128} * 1024, '\0');
};

}  // namespace

helper::Summary ChecksumOf(const std::string& folder) {
  if (chdir(folder.c_str()) != 0) Fail(errno, "read " + folder);
  TreeChecksum sum;
  sum.AddEntry(AT_FDCWD, ".");
  return {sum.value, sum.file_bytes, sum.disk_bytes};
}

}  // namespace swarm::volumes::program
