// The archives and Debian packages of a release, in a folder of this machine.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <vector>
#include "cli/command.h"

namespace swarm::ctl {

struct ReleaseFiles {
  bool packages = false;  // true for Debian packages, false for an archive
  // For packages, a version such as "0.4.0". For an archive, it includes the build time and the
  // CPU: "0.4.0-20300131120000-amd64".
  std::string release;
  std::vector<std::string> paths;
};

FlagSpec ReleaseFolderFlag();

// Compares only the version numbers with which the two releases begin.
bool IsEarlierRelease(const std::string& release, const std::string& than);

// Fails unless a node with `release` may be upgraded to `target` while its cluster runs, because
// only consecutive releases work together. A later release than `target` passes.
Status CheckIsNextRelease(const std::string& release, const std::string& target);

class ReleaseFolder {
 public:
  explicit ReleaseFolder(Invocation& run) : run_(run) {}

  // The highest version in the folder, or swarmctl's own version if the folder has none.
  Result<std::string> Version() const;
  // The files of the highest version in the folder. A damaged archive is an error.
  Result<ReleaseFiles> Find(const std::string& architecture, bool packages);

 private:
  std::filesystem::path Path() const;
  Result<std::string> ReleaseOfArchive(const std::string& path);

  Invocation& run_;
  std::map<std::string, std::string> releases_;  // the release of each archive, by its path
};

}  // namespace swarm::ctl
