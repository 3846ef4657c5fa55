#include "tar/pack_files.h"

#include <dirent.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <memory>
#include <vector>

#include "base/fd.h"

namespace swarm::tar {
namespace {

constexpr int kDeepestFolder = 500;

std::unexpected<Error> Unreadable(const std::string& path, int number = errno) {
  return std::unexpected(Error{.number = number, .action = "read", .path = path});
}

bool IsKernelFolder(const base::Fd& folder) {
  struct statfs system{};
  return fstatfs(folder.get(), &system) == 0 &&
         (system.f_type == PROC_SUPER_MAGIC || system.f_type == SYSFS_MAGIC);
}

class Packer {
 public:
  Packer(Writer& out, const PackOptions& options) : out_(out), options_(options) {}

  // `place` was opened with O_PATH. `name` is for the archive.
  Outcome Add(const base::Fd& place, const std::string& path, const std::string& name, int depth) {
    struct stat info{};
    if (fstat(place.get(), &info) != 0) return Unreadable(path);
    if (!options_.includes(path, info.st_mode)) return {};
    Header header{.path = name,
                  .mode = info.st_mode,
                  .size = info.st_size,
                  .user = options_.keeps_owners ? info.st_uid : 0,
                  .group = options_.keeps_owners ? info.st_gid : 0,
                  .modified = info.st_mtim,
                  .device = info.st_rdev};
    if (S_ISLNK(info.st_mode)) {
      const ssize_t size = readlinkat(place.get(), "", block_.data(), PATH_MAX);
      if (size < 0) return Unreadable(path);
      header.link_target.assign(block_.data(), static_cast<std::size_t>(size));
    }
    if (!out_.Begin(header)) return Unwritable();
    if (S_ISREG(info.st_mode)) return AddContent(place, path, info.st_size);
    if (!S_ISDIR(info.st_mode) || (depth > 0 && IsKernelFolder(place))) return {};
    return AddFolder(place, path, name + "/", depth);
  }

  Outcome AddFolder(const base::Fd& place, const std::string& path, const std::string& prefix,
                    int depth) {
    if (depth == kDeepestFolder) return Unreadable(path, ENAMETOOLONG);
    base::Fd opened = Reopen(place, path);
    const std::unique_ptr<DIR, int (*)(DIR*)> folder(opened ? fdopendir(opened.get()) : nullptr,
                                                     &closedir);
    if (!folder) return Unreadable(path);
    opened.Release();
    const std::string inside = path.ends_with('/') ? path : path + "/";
    for (;;) {
      errno = 0;
      const dirent* entry = readdir(folder.get());
      if (entry == nullptr) return errno == 0 ? Outcome() : Unreadable(path);
      const std::string child = entry->d_name;
      if (child == "." || child == "..") continue;
      const std::string child_path = inside + child;
      const base::Fd next(openat(place.get(), child.c_str(), O_PATH | O_NOFOLLOW | O_CLOEXEC));
      if (!next && errno == ENOENT) continue;
      if (!next) return Unreadable(child_path);
      if (Outcome added = Add(next, child_path, prefix + child, depth + 1); !added) return added;
    }
  }

  Outcome Close() { return out_.Close() ? Outcome() : Unwritable(); }

 private:
  std::unexpected<Error> Unwritable() const {
    return std::unexpected(Error{Code::kUnknown, "cannot write the archive: " + out_.Why()});
  }

  base::Fd Reopen(const base::Fd& place, const std::string& path) const {
    constexpr int kFlags = O_RDONLY | O_CLOEXEC;
    if (options_.own_files < 0) return base::Fd(open(path.c_str(), kFlags));
    return base::Fd(openat(options_.own_files, std::to_string(place.get()).c_str(), kFlags));
  }

  Outcome AddContent(const base::Fd& place, const std::string& path, off_t left) {
    const base::Fd file = Reopen(place, path);
    if (!file) return Unreadable(path);
    while (left > 0) {
      const auto most = static_cast<std::size_t>(std::min<off_t>(left, std::ssize(block_)));
      const ssize_t size = read(file.get(), block_.data(), most);
      if (size < 0) return Unreadable(path);
      if (size == 0)
        return std::unexpected(Error{Code::kAborted, path + " became shorter while it was copied"});
      if (!out_.Write({block_.data(), static_cast<std::size_t>(size)})) return Unwritable();
      left -= size;
    }
    return {};
  }

  Writer& out_;
  const PackOptions& options_;
  std::vector<char> block_ = std::vector<char>(256 << 10);
};

}  // namespace

Outcome PackFiles(Writer& out, const std::string& path, const std::string& name,
                  const PackOptions& options) {
  const base::Fd place(open(path.c_str(), O_PATH | O_CLOEXEC | (name.empty() ? 0 : O_NOFOLLOW)));
  if (!place) return std::unexpected(Error{.number = errno, .action = "find", .path = path});
  Packer packer(out, options);
  return (name.empty() ? packer.AddFolder(place, path, "", 0) : packer.Add(place, path, name, 0))
      .and_then([&] { return packer.Close(); });
}

}  // namespace swarm::tar
