// What the leader and the nodes compare for the rule "no second writer by accident".
// Threading: [any]; pure functions.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "swarm/executor.h"

namespace swarm::volumes {

struct WrittenData {
  std::string name;  // of the volume, or the folder's path
  std::string target;

  bool operator==(const WrittenData&) const = default;
};

// What a container may write, by a key that is equal if two mounts mean the same files of a node.
std::map<std::string, WrittenData> WrittenDataOf(const pb::ContainerSpec& container);
// "volume data", or "folder /srv/data".
std::string DescribeData(const std::string& name);

// "postgres" of "docker.io/library/postgres:15".
std::string ImageFamily(const std::string& image);
// It is equal for two containers that run the same program, in whatever version.
std::string ProgramOf(const pb::ContainerSpec& container);
// The variable by which servers of PostgreSQL can have their own parts of one volume, or "".
std::string DatabaseFolderOf(const pb::ContainerSpec& container);
// For two results of that function. Without the variable, the image decides.
inline bool MayBeSameDatabase(const std::string& a, const std::string& b) {
  return a.empty() || b.empty() || a == b;
}

}  // namespace swarm::volumes
