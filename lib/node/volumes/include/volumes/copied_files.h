// A volume may begin as a copy of a project's files. Later deployments *deliver* the project's
// changes to the files that no task has changed. swarmctl and the node decide that with the same
// function, from three lists: the files as last delivered, the project's, and the volume's.
#pragma once

#include <sys/stat.h>

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace swarm::volumes {

// The record of the deliveries lies in the volume, so that a move or a restore keeps both in step.
inline constexpr char kDeliveryRecord[] = ".swarm-copied";

struct CopiedFile {
  auto Fields(this auto& m) { return std::tie(m.path, m.mode, m.content); }
  bool operator==(const CopiedFile&) const = default;
  bool exists() const { return mode != 0; }
  bool is_folder() const { return S_ISDIR(mode); }
  // Ignores the permissions, because entrypoints often adjust those.
  bool HasContentOf(const CopiedFile& other) const {
    return (mode & S_IFMT) == (other.mode & S_IFMT) && content == other.content;
  }

  std::string path{};      // such as "sites/a.conf"
  std::uint32_t mode = 0;  // the type and the permissions; 0 if nothing is at the path
  std::string content{};   // a file's digest, or a link's target
};
using CopiedFiles = std::vector<CopiedFile>;

// [blocking] Describes the entry `name` of an open folder, and follows no link. `each_block` gets
// a file's bytes. Returns nothing, and sets errno, if the entry exists but cannot be read.
std::optional<CopiedFile> DescribeFile(
    int folder, const std::string& name, std::string path,
    const std::function<void(std::string_view)>& each_block = nullptr);

struct FileChange {
  CopiedFile before;  // as last delivered
  CopiedFile after;   // as the project has it
};
// By path, so a folder comes before its files.
using FileChanges = std::map<std::string, FileChange>;
FileChanges ChangesBetween(const CopiedFiles& delivered, const CopiedFiles& project);

// Returns "" for a path at the top.
std::string FolderOf(const std::string& path);

// Returns the paths in the volume that ConflictsOf looks at.
std::vector<std::string> PathsToCompare(const FileChanges& changes);
// Returns the paths that both the project and a task have changed, in different ways. `present`
// describes the volume at PathsToCompare.
std::vector<std::string> ConflictsOf(const FileChanges& changes, const CopiedFiles& present);

}  // namespace swarm::volumes
