#include "volumes/writers.h"

#include <algorithm>
#include <cctype>
#include <vector>

#include "base/strings.h"
#include "model/service.h"

namespace swarm::volumes {
namespace {

using swarmd::v1::FolderProbe;

constexpr char kDatabaseServer[] = "database server";

std::string LastPart(const std::string& path) { return path.substr(path.rfind('/') + 1); }

// The names of the programs and images of database servers. Such an image runs its server by
// default, and also if the command has only options.
bool IsDatabaseServer(const std::string& name) {
  constexpr std::string_view kNames[] = {"postgres",       "postgresql",   "postgis", "pgvector",
                                         "timescaledb",    "mysql-server", "mysqld",  "mariadbd",
                                         "percona-server", "mongod",       "mongodb"};
  return std::ranges::count(kNames, name) > 0;
}

// "mysql", "mariadb" and "mongo" are the names of server images, but the programs of these names
// are clients.
bool IsDatabaseImage(const std::string& name) {
  return IsDatabaseServer(name) || name == "mysql" || name == "mariadb" || name == "mongo";
}

std::string DatabaseFolderOf(const pb::ContainerSpec& container) {
  constexpr std::string_view kPrefix = "PGDATA=";
  std::string out;
  for (const std::string& variable : container.env()) {
    if (!variable.starts_with(kPrefix)) continue;
    const std::string path = model::CleanPath(variable.substr(kPrefix.size())) + "/";
    out = path;
    for (const model::Mount& mount : model::MountsOf(container)) {
      const std::string target = mount.target();
      if (path.starts_with(target + "/") && path.size() - target.size() < out.size())
        out = path.substr(target.size());
    }
  }
  return out;
}

bool IsSameServiceOrProgram(const Writer& a, const Writer& b) {
  return a.service == b.service || a.program == b.program;
}

bool IsOnlyBackup(DatabaseUse common, DatabaseUse own) {
  return common == FolderProbe::BACKUP || own > common;
}

}  // namespace

std::map<std::string, WrittenData> WrittenDataOf(const pb::ContainerSpec& container) {
  std::map<std::string, WrittenData> out;
  for (const model::Mount& mount : model::MountsOf(container)) {
    if (!mount.writable() || mount.Is(model::Mount::Kind::kCluster)) continue;
    if (const std::string key = mount.DataKey(); !key.empty())
      out[key] = {mount.source(), mount.target()};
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
    return kDatabaseServer;
  words.push_back(image);
  return base::Join(words, "\n");
}

Writer::Writer(const pb::Annotations& of_service, const pb::ContainerSpec& container,
               bool is_strict)
    : service(of_service.name()),
      stack(model::StackOf(of_service)),
      program(ProgramOf(container)),
      database_folder(DatabaseFolderOf(container)),
      exclusive(option::kVolumes.In(of_service) == option::DataPolicy::kExclusive),
      shares(option::kVolumes.In(of_service) == option::DataPolicy::kShared),
      strict(is_strict) {}

DatabaseUse DatabaseUseOf(const FolderProbe& probe) {
  return probe.database() ? DatabaseUse(probe.database_use()) : std::nullopt;
}

bool MayShareDatabase(const Writer& a, const Writer& b) {
  const bool are_apart = !a.database_folder.empty() && !b.database_folder.empty() &&
                         a.database_folder != b.database_folder;
  if (a.shares || b.shares || are_apart) return true;
  if (IsSameServiceOrProgram(a, b)) return false;
  return (!a.stack.empty() && a.stack == b.stack) || (!a.strict && !b.strict);
}

bool IsSecondWriter(const Writer& next, const Writer& running, DatabaseUse common,
                    DatabaseUse own_of_next, DatabaseUse own_of_running) {
  if (!common || MayShareDatabase(next, running) || own_of_running > common) return false;
  return IsSameServiceOrProgram(next, running) || !IsOnlyBackup(common, own_of_next);
}

bool MustAwait(const Writer& next, const FolderProbe::ForeignWriter& foreign, DatabaseUse common,
               DatabaseUse own) {
  if (next.shares) return false;
  const bool is_predecessor = !next.stack.empty() && next.stack == foreign.compose_project();
  if (!next.strict)
    return common == FolderProbe::SERVED && (is_predecessor || next.program == kDatabaseServer);
  return is_predecessor || next.exclusive || (common && !IsOnlyBackup(common, own));
}

std::string Describe(const FolderProbe::ForeignWriter& foreign) {
  const std::string& project = foreign.compose_project();
  return foreign.name() + (project.empty() ? "" : " of the Compose project " + project);
}

std::string HowToStop(const FolderProbe::ForeignWriter& foreign) {
  // Use the project's name only if it is safe to paste into a shell. It comes from a label, which
  // anybody who starts a container can choose.
  const std::string& project = foreign.compose_project();
  const bool is_plain = std::ranges::all_of(
      project, [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; });
  if (!project.empty() && is_plain) return "run `docker compose -p " + project + " down`";
  if (!foreign.confirmed()) return "stop that process";
  return "run `docker stop " + foreign.name().substr(foreign.name().find(' ') + 1) + "`";
}

}  // namespace swarm::volumes
