#include "volumes/copied_files.h"

#include <fcntl.h>

#include <array>
#include <cerrno>
#include <climits>
#include <set>
#include <utility>

#include "base/fd.h"
#include "images/sha256.h"

namespace swarm::volumes {
namespace {

// Returns the folder at or above `path` that the project turns into a file or a link, or "".
std::string ReplacedFolderAround(const FileChanges& changes, std::string path) {
  for (; !path.empty(); path = FolderOf(path)) {
    const auto found = changes.find(path);
    if (found == changes.end() || !found->second.before.is_folder()) break;
    const CopiedFile& after = found->second.after;
    if (after.exists()) return after.is_folder() ? "" : path;
  }
  return "";
}

}  // namespace

std::optional<CopiedFile> DescribeFile(int folder, const std::string& name, std::string path,
                                       const std::function<void(std::string_view)>& each_block) {
  CopiedFile out{.path = std::move(path)};
  struct stat info{};
  if (fstatat(folder, name.c_str(), &info, AT_SYMLINK_NOFOLLOW) != 0)
    return errno == ENOENT ? std::optional(out) : std::nullopt;
  out.mode = info.st_mode;
  std::array<char, 1 << 16> buffer;
  if (S_ISLNK(info.st_mode)) {
    const ssize_t size = readlinkat(folder, name.c_str(), buffer.data(), PATH_MAX);
    if (size < 0) return std::nullopt;
    out.content.assign(buffer.data(), size);
  }
  if (!S_ISREG(info.st_mode)) return out;
  const base::Fd file(
      openat(folder, name.c_str(), O_RDONLY | O_CLOEXEC | O_NOFOLLOW | O_NONBLOCK | O_NOCTTY));
  if (!file || fstat(file.get(), &info) != 0) return std::nullopt;
  // A task may have replaced the file meanwhile.
  out.mode = info.st_mode;
  if (!S_ISREG(info.st_mode)) return out;
  images::Sha256 digest;
  for (ssize_t size = 0; (size = read(file.get(), buffer.data(), buffer.size())) != 0;) {
    if (size < 0) return std::nullopt;
    const std::string_view block(buffer.data(), size);
    digest.Add(block);
    if (each_block) each_block(block);
  }
  out.content = images::HexOf(digest.Finish());
  return out;
}

FileChanges ChangesBetween(const CopiedFiles& delivered, const CopiedFiles& project) {
  FileChanges out;
  for (const CopiedFile& file : delivered) out[file.path] = {file, {.path = file.path}};
  for (const CopiedFile& file : project) {
    FileChange& change = out[file.path];
    change.before.path = file.path;
    change.after = file;
  }
  std::erase_if(out, [](const auto& one) { return one.second.before == one.second.after; });
  return out;
}

std::string FolderOf(const std::string& path) {
  const std::size_t slash = path.rfind('/');
  return slash == std::string::npos ? "" : path.substr(0, slash);
}

std::vector<std::string> PathsToCompare(const FileChanges& changes) {
  std::set<std::string> paths;
  for (const auto& [path, change] : changes) {
    paths.insert({path, FolderOf(path)});
    // The content of "folder/" is the number of the folder's entries.
    if (!ReplacedFolderAround(changes, path).empty()) paths.insert(path + "/");
  }
  paths.erase("");
  return {paths.begin(), paths.end()};
}

std::vector<std::string> ConflictsOf(const FileChanges& changes, const CopiedFiles& present) {
  std::map<std::string, CopiedFile> by_path;
  for (const CopiedFile& file : present) by_path[file.path] = file;
  std::set<std::string> out;
  for (const auto& [path, change] : changes) {
    const CopiedFile& now = by_path[path];
    if (change.before.HasContentOf(change.after) || now.HasContentOf(change.after)) continue;
    const std::string folder = FolderOf(path);
    const auto outer = changes.find(folder);
    const bool gets_folder =
        outer != changes.end() && !outer->second.before.is_folder() && !out.contains(folder);
    const bool has_place = folder.empty() || by_path[folder].is_folder() || gets_folder;
    if (!now.HasContentOf(change.before) || !has_place) out.insert(path);
  }
  // A folder cannot make way while it has files of a task.
  std::map<std::string, std::size_t> known_entries;
  for (const auto& [path, change] : changes) {
    if (by_path[path].exists()) ++known_entries[FolderOf(path)];
  }
  for (const auto& [path, change] : changes) {
    const std::string folder = ReplacedFolderAround(changes, path);
    if (folder.empty()) continue;
    const CopiedFile& entries = by_path[path + "/"];
    if (entries.exists() && entries.content != std::to_string(known_entries[path]))
      out.insert(folder);
  }
  return {out.begin(), out.end()};
}

}  // namespace swarm::volumes
