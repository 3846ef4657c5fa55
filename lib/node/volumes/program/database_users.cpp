#include "database_users.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cctype>
#include <cstdint>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "base/fd.h"
#include "base/strings.h"

namespace swarm::volumes::program {
namespace {

using Path = std::filesystem::path;
using FileId = std::tuple<std::uint32_t, std::uint32_t, std::uint64_t>;

// Only the first descriptors of a process are read. A server opens its main files first, and a
// process may have a million sockets.
constexpr std::size_t kDescriptorsPerProcess = 64;
constexpr std::size_t kFilesPerDatabase = 256;
constexpr std::size_t kMostForeignWriters = 32;

struct Process {
  std::string name;
  std::string parent;
  std::set<FileId> used;  // its working folder, and the files that it has open for writing
  // The writable mounts that the process does not share with this program. They are set only for
  // the first process of each mount namespace.
  std::set<FileId> mounted;
};

// Adds the file's identity without waiting for the server of a network share.
void AddId(const Path& path, std::set<FileId>* ids) {
  struct statx info{};
  if (statx(AT_FDCWD, path.c_str(), AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT, STATX_INO, &info) == 0)
    ids->emplace(info.stx_dev_major, info.stx_dev_minor, info.stx_ino);
}

std::uint32_t OwnerOf(const Path& path) {
  struct statx info{};
  statx(AT_FDCWD, path.c_str(), AT_STATX_DONT_SYNC | AT_NO_AUTOMOUNT, STATX_UID, &info);
  return info.stx_uid;
}

std::string TextOf(const Path& path) {
  return base::ReadAll(base::Fd(open(path.c_str(), O_RDONLY)).get());
}

std::vector<Path> EntriesOf(const Path& folder, std::size_t limit) {
  std::vector<Path> out;
  std::error_code error;
  for (std::filesystem::directory_iterator at(folder, error), end; at != end && out.size() < limit;
       at.increment(error))
    out.push_back(at->path());
  return out;
}

// Returns the writable mount points of a process, keyed by "DEVICE ROOT POINT".
std::map<std::string, std::string> WritableMounts(const Path& process) {
  std::map<std::string, std::string> out;
  for (const std::string& line : base::Split(TextOf(process / "mountinfo"), '\n')) {
    const std::vector<std::string> words = base::Split(line, ' ');
    if (words.size() > 5 && words[5].starts_with("rw"))
      out[base::Join({words[2], words[3], words[4]}, " ")] = words[4];
  }
  return out;
}

std::map<std::string, Process> ReadProcesses() {
  std::map<std::string, Process> out;
  const auto own_mounts = WritableMounts("/proc/self");
  std::set<Path> namespaces;
  for (const Path& folder : EntriesOf("/proc", SIZE_MAX)) {
    if (std::isdigit(folder.filename().native()[0]) == 0) continue;
    // "PID (NAME) STATE PARENT GROUP SESSION TERMINAL ..."
    const std::string line = TextOf(folder / "stat");
    const std::size_t begin = line.find('(') + 1;
    const std::size_t end = line.rfind(')');
    if (end == std::string::npos) continue;
    const std::vector<std::string> words = base::SplitNonEmpty(line.substr(end + 1), " ");
    if (words.size() < 5) continue;
    Process& process = out[folder.filename()];
    process.name = line.substr(begin, end - begin);
    process.parent = words[1];
    // Ignore the working directory of a person's shell. A process counts as such a shell if it has
    // a terminal, or if its user does not own the working directory.
    if (words[4] == "0" && OwnerOf(folder) == OwnerOf(folder / "cwd"))
      AddId(folder / "cwd", &process.used);
    for (const Path& link : EntriesOf(folder / "fd", kDescriptorsPerProcess)) {
      struct stat mode{};
      if (lstat(link.c_str(), &mode) == 0 && (mode.st_mode & S_IWUSR) != 0)
        AddId(link, &process.used);
    }
    std::error_code error;
    if (!namespaces.insert(std::filesystem::read_symlink(folder / "ns/mnt", error)).second)
      continue;
    // Skip the mounts that this process has too, because a sandboxed service has copies of all the
    // machine's mounts.
    for (const auto& [mount, point] : WritableMounts(folder)) {
      if (!own_mounts.contains(mount)) AddId((folder / "root").native() + point, &process.mounted);
    }
  }
  return out;
}

bool IsStartedBySwarmd(const std::map<std::string, Process>& all, const std::string& pid) {
  auto at = all.find(pid);
  // Limit the steps. The processes were not read atomically, so their parent links may form a
  // cycle.
  for (std::size_t left = all.size(); at != all.end() && left > 0; --left) {
    if (at->second.name == "swarmd" || at->second.name.starts_with("swarm-")) return true;
    at = all.find(at->second.parent);
  }
  return false;
}

// Docker Engines name a container's cgroup after the container's ID.
std::string ContainerIdOf(const std::string& pid) {
  constexpr std::size_t kIdLength = 64;
  std::string id;
  for (const auto& part : base::SplitNonEmpty(TextOf("/proc/" + pid + "/cgroup"), "/-.:\n")) {
    if (part.size() == kIdLength) id = part;
  }
  return id;
}

}  // namespace

DatabaseUsers FindDatabaseUsers(const Path& root, const std::vector<Path>& databases) {
  static const std::map<std::string, Process> processes = ReadProcesses();
  std::set<FileId> files;
  std::set<FileId> folders;
  AddId(root, &folders);
  for (const Path& database : databases) {
    AddId(database, &files);
    for (const Path& file : EntriesOf(database, kFilesPerDatabase)) AddId(file, &files);
    for (Path above = database; above.native().size() > root.native().size();
         above = above.parent_path())
      AddId(above, &folders);
  }
  DatabaseUsers out;
  std::set<std::string> containers;
  for (const auto& [pid, process] : processes) {
    const bool serves =
        std::ranges::any_of(process.used, [&](const FileId& id) { return files.contains(id); });
    const bool mounts = std::ranges::any_of(process.mounted,
                                            [&](const FileId& id) { return folders.contains(id); });
    out.is_served = out.is_served || serves;
    if (!(serves || mounts) || IsStartedBySwarmd(processes, pid)) continue;
    const std::string container = ContainerIdOf(pid);
    if (!containers.insert(container).second || out.foreign.size() == kMostForeignWriters) continue;
    std::string name = process.name;
    std::ranges::replace_if(name, [](unsigned char c) { return std::isalnum(c) == 0; }, '-');
    out.foreign.push_back({pid, name, container});
  }
  return out;
}

}  // namespace swarm::volumes::program
