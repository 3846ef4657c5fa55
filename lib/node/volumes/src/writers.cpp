#include "volumes/writers.h"

#include <algorithm>
#include <vector>

#include "base/strings.h"
#include "volumes/task_mounts.h"
#include "volumes/ties.h"

namespace swarm::volumes {
namespace {

std::string LastPart(const std::string& path) { return path.substr(path.rfind('/') + 1); }

// The names of the programs and images of database servers. Such an image runs its server by
// default, and also if the command has only options.
bool IsDatabaseServer(const std::string& name) {
  constexpr std::string_view kNames[] = {"postgres",       "postgresql",   "postgis", "pgvector",
                                         "timescaledb",    "mysql-server", "mysqld",  "mariadbd",
                                         "percona-server", "mongod",       "mongodb"};
  return std::ranges::count(kNames, name) > 0;
}

// As programs, these are clients.
bool IsDatabaseImage(const std::string& name) {
  return IsDatabaseServer(name) || name == "mysql" || name == "mariadb" || name == "mongo";
}

}  // namespace

std::map<std::string, WrittenData> WrittenDataOf(const pb::ContainerSpec& container) {
  std::map<std::string, WrittenData> out;
  for (const pb::Mount& mount : container.mounts()) {
    if (mount.readonly() || mount.source().empty()) continue;
    const std::string target = CleanPath(mount.target());
    if (mount.type() == pb::Mount::BIND) {
      const std::string path = CleanPath(mount.source());
      if (MayHoldData(path)) out[path] = {path, target};
    } else if (mount.type() == pb::Mount::VOLUME) {
      const std::string folder = BoundFolder(VolumeOf(mount));
      const std::string& part = mount.volume_options().subpath();
      const std::string subpath = part.empty() ? "" : CleanPath(part);
      const std::string root = folder.empty() ? mount.source() : CleanPath(folder);
      out[root + subpath] = {mount.source(), target};
    }
  }
  return out;
}

std::string DescribeData(const std::string& name) {
  return (name.starts_with('/') ? "folder " : "volume ") + name;
}

std::string ImageFamily(const std::string& image) {
  const std::string name = LastPart(image);
  return name.substr(0, name.find_first_of(":@"));
}

std::string ProgramOf(const pb::ContainerSpec& container) {
  std::vector<std::string> words(container.command().begin(), container.command().end());
  words.insert(words.end(), container.args().begin(), container.args().end());
  if (!words.empty() && LastPart(words[0]) == "docker-entrypoint.sh") words.erase(words.begin());
  if (!words.empty() && words[0].starts_with('-')) words.clear();
  const std::string image = ImageFamily(container.image());
  if (words.empty() ? IsDatabaseImage(image) : IsDatabaseServer(LastPart(words[0])))
    return "database server";
  words.push_back(image);
  return base::Join(words, "\n");
}

std::string DatabaseFolderOf(const pb::ContainerSpec& container) {
  for (const std::string& variable : container.env()) {
    if (variable.starts_with("PGDATA=")) return variable;
  }
  return "";
}

}  // namespace swarm::volumes
