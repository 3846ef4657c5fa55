#include "tree_writer.h"

#include <dirent.h>
#include <linux/limits.h>
#include <sys/xattr.h>

#include <algorithm>
#include <bit>
#include <cstdio>
#include <memory>

#include "base/encoding.h"
#include "base/strings.h"
#include "operations.h"

namespace swarm::volumes::program {
namespace {

static_assert(std::endian::native == std::endian::little, "nodes exchange TreeStep as it is");
constexpr std::uint64_t kMaxStepBytes = std::uint64_t{16} << 20;

// Returns a path through /proc, because the system calls for extended attributes have no *at
// variants.
std::string PathAt(int folder, const std::string& name) {
  return "/proc/self/fd/" + std::to_string(folder) + "/" + name;
}

std::vector<std::string> AttributeNames(const std::string& path) {
  if (llistxattr(path.c_str(), nullptr, 0) <= 0) return {};
  std::string list(XATTR_LIST_MAX, '\0');
  if (llistxattr(path.c_str(), list.data(), list.size()) < 0) return {};
  std::vector<std::string> names = base::SplitNonEmpty(list, {"\0", 1});
  // Leave out these attributes, which belong to the machine's SELinux policy and to the NFS server.
  std::erase(names, "security.selinux");
  std::erase(names, "system.nfs4_acl");
  return names;
}

bool SetAttributes(const TreeStep& step, int folder, const std::string& name,
                   std::string_view all) {
  // The owner comes first, because its change clears capabilities and the bits setuid and setgid.
  if (fchownat(folder, name.c_str(), static_cast<uid_t>(step.user), static_cast<gid_t>(step.group),
               AT_SYMLINK_NOFOLLOW) != 0)
    return false;
  const std::string path = PathAt(folder, name);
  for (const std::string& old : AttributeNames(path)) (void)lremovexattr(path.c_str(), old.c_str());
  const std::vector<std::string> fields = base::Split(all, '\0');
  for (std::size_t i = 0; i + 1 < fields.size(); i += 2) {
    const std::string value = base::DecodeBase64(fields[i + 1]).value_or("");
    if (lsetxattr(path.c_str(), fields[i].c_str(), value.data(), value.size(), 0) != 0)
      return false;
  }
  struct stat info{};
  const timespec times[] = {{0, UTIME_OMIT}, {step.seconds, step.nanos}};
  return fstatat(folder, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) == 0 &&
         (S_ISLNK(info.st_mode) ||
          fchmodat(folder, name.c_str(), static_cast<mode_t>(step.mode & 07777), 0) == 0) &&
         utimensat(folder, name.c_str(), times, AT_SYMLINK_NOFOLLOW) == 0;
}

bool RemoveEntry(int parent, const std::string& name) {
  if (unlinkat(parent, name.c_str(), 0) == 0 || errno == ENOENT) return true;
  const base::Fd folder(openat(parent, name.c_str(), kOpenSubfolder));
  return folder &&
         std::ranges::all_of(
             NamesIn(folder.get()),
             [&](const std::string& child) { return RemoveEntry(folder.get(), child); }) &&
         unlinkat(parent, name.c_str(), AT_REMOVEDIR) == 0;
}

}  // namespace

std::vector<std::string> NamesIn(int folder) {
  const std::unique_ptr<DIR, int (*)(DIR*)> list(fdopendir(openat(folder, ".", kOpenSubfolder)),
                                                 &closedir);
  std::vector<std::string> names;
  while (list) {
    errno = 0;
    const dirent* entry = readdir(list.get());
    if (entry == nullptr) break;
    if (const std::string name = entry->d_name; name != "." && name != "..") names.push_back(name);
  }
  if (errno != 0 && errno != ENOENT) Fail(errno, "list a folder");
  std::ranges::sort(names);
  return names;
}

std::string LinkTarget(int folder, const std::string& name) {
  char target[PATH_MAX];
  const ssize_t size = readlinkat(folder, name.c_str(), target, sizeof target);
  if (size < 0 && errno != ENOENT && errno != EINVAL) Fail(errno, "read " + name);
  return {target, static_cast<std::size_t>(std::max<ssize_t>(size, 0))};
}

std::string ExtendedAttributes(int folder, const std::string& name) {
  const std::string path = PathAt(folder, name);
  std::string out;
  for (const std::string& attribute : AttributeNames(path)) {
    char value[XATTR_SIZE_MAX];
    const ssize_t size = lgetxattr(path.c_str(), attribute.c_str(), value, sizeof value);
    if (size >= 0)
      out += attribute + '\0' + base::EncodeBase64({value, static_cast<std::size_t>(size)}) + '\0';
  }
  return out;
}

TreeWriter::TreeWriter(const std::string& root, bool prints) : prints_(prints) {
  if (!folders_.emplace_back(open(root.c_str(), O_RDONLY | O_DIRECTORY)))
    Fail(errno, "write to " + root);
}

void TreeWriter::Apply(TreeStep step, const std::string& name, std::string_view data) {
  if (step.kind == TreeStep::kCreate || step.kind == TreeStep::kWrite)
    RequireRoom(folder(), data.size());
  if (!Change(step, name, data)) Fail(errno, "write the copy of " + name);
  if (!prints_) return;
  step.name_bytes = name.size();
  step.data_bytes = data.size();
  const std::string head = std::string(reinterpret_cast<const char*>(&step), sizeof step) + name;
  if (!base::WriteAll(1, head) || !base::WriteAll(1, data)) Exit(Code::kCancelled);
}

void TreeWriter::ApplyInput() {
  const auto read_text = [](std::uint64_t size) {
    std::string text(std::min(size, kMaxStepBytes), '\0');
    if (std::fread(text.data(), 1, text.size(), stdin) != size)
      Exit(Code::kDataLoss, "the changes are incomplete");
    return text;
  };
  for (TreeStep step; std::fread(&step, sizeof step, 1, stdin) == 1;) {
    const std::string name = read_text(step.name_bytes);
    if (name == ".." || name.find_first_of({'/', '\0'}) != std::string::npos ||
        (step.kind == TreeStep::kLeave && folders_.size() == 1))
      Exit(Code::kInvalidArgument, "a change leads out of the volume");
    Apply(step, name, read_text(step.data_bytes));
  }
}

bool TreeWriter::Change(const TreeStep& step, const std::string& name, std::string_view data) {
  switch (step.kind) {
    case TreeStep::kEnter:
      return static_cast<bool>(
          folders_.emplace_back(openat(folder(), name.c_str(), kOpenSubfolder)));
    case TreeStep::kLeave:
      folders_.pop_back();
      return true;
    case TreeStep::kRemove:
      return RemoveEntry(folder(), name);
    case TreeStep::kCreate:
      if (S_ISDIR(step.mode)) return mkdirat(folder(), name.c_str(), 0700) == 0;
      if (S_ISLNK(step.mode))
        return symlinkat(std::string(data).c_str(), folder(), name.c_str()) == 0;
      // A device gets the number 0:0, as in an import.
      return mknodat(folder(), name.c_str(), static_cast<mode_t>(step.mode & S_IFMT) | 0600, 0) ==
             0;
    case TreeStep::kResize:
      file_.Reset(openat(folder(), name.c_str(), O_RDWR | O_NOFOLLOW | O_NONBLOCK));
      return file_ && ftruncate(file(), step.position) == 0;
    case TreeStep::kWrite:
      return lseek(file(), step.position, SEEK_SET) >= 0 && base::WriteAll(file(), data);
    case TreeStep::kSetAttributes:
      return SetAttributes(step, folder(), name, data);
    default:
      errno = EPROTO;
      return false;
  }
}

}  // namespace swarm::volumes::program
