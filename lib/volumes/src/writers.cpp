#include "volumes/writers.h"

#include <vector>

#include "base/strings.h"
#include "volumes/task_mounts.h"
#include "volumes/ties.h"

namespace swarm::volumes {
namespace {

std::string LastPart(const std::string& path) { return path.substr(path.rfind('/') + 1); }

// The images of these servers run them by default, and also if a command has only options.
bool StartsDatabaseServer(const std::string& first_word) {
  const std::string name = LastPart(first_word);
  return name == "postgres" || name == "mysqld" || name == "mariadbd" || name == "mongod";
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
  if (!words.empty() && (words[0].starts_with('-') || StartsDatabaseServer(words[0])))
    words.clear();
  words.push_back(ImageFamily(container.image()));
  return base::Join(words, "\n");
}

std::string DatabaseFolderOf(const pb::ContainerSpec& container) {
  for (const std::string& variable : container.env()) {
    if (variable.starts_with("PGDATA=")) return variable;
  }
  return "";
}

}  // namespace swarm::volumes
