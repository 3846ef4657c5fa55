#include "relabel.h"

#include <fcntl.h>
#include <sys/xattr.h>

#include <algorithm>
#include <cerrno>
#include <filesystem>
#include <string_view>

#include "supervisor/system.h"

namespace swarm::executor_oci {
namespace {

constexpr const char* kLabelAttribute = "security.selinux";

// The machine's own programs could no longer use these.
bool IsFolderOfSystem(const std::string& path) {
  constexpr std::string_view kFolders[] = {
      "/",        "/boot",      "/dev",      "/etc",        "/home",       "/media",
      "/opt",     "/proc",      "/root",     "/run",        "/srv",        "/sys",
      "/tmp",     "/usr",       "/var",      "/var/lib",    "/var/log",    "/usr/bin",
      "/usr/lib", "/usr/lib64", "/usr/sbin", "/etc/passwd", "/etc/shadow", "/etc/pki"};
  return std::ranges::contains(kFolders, path);
}

// Names each file through its open folder, because a running container could replace a folder with
// a link. A folder comes after its files, so that its label says that the work is complete.
bool LabelTree(const std::string& path, const std::string& label, int depth) {
  constexpr int kDeepest = 200;
  if (depth > kDeepest) {
    errno = ELOOP;
    return false;
  }
  if (const base::Fd folder(open(path.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
      folder) {
    std::error_code error;
    for (std::filesystem::directory_iterator
             entry("/proc/self/fd/" + std::to_string(folder.get()), error),
         end;
         !error && entry != end; entry.increment(error)) {
      if (!LabelTree(entry->path(), label, depth + 1)) return false;
    }
    if (error) return false;
  }
  // File systems such as NFS have one label for all their files.
  return lsetxattr(path.c_str(), kLabelAttribute, label.c_str(), label.size() + 1, 0) == 0 ||
         errno == ENOENT || errno == ENOTSUP;
}

}  // namespace

std::string Relabel(const std::string& path, const std::string& label) {
  std::error_code error;
  const std::string real = std::filesystem::canonical(path, error);
  if (error) return "cannot relabel " + path + ": " + error.message();
  if (IsFolderOfSystem(real)) return "relabeling " + real + " would break the node; remove z or Z";
  char present[256] = {};
  if (lgetxattr(real.c_str(), kLabelAttribute, present, sizeof present - 1) > 0 && label == present)
    return {};
  return LabelTree(real, label, 0) ? "" : supervisor::WithErrno("cannot relabel " + real);
}

}  // namespace swarm::executor_oci
