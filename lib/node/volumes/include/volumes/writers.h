// The rule "no second writer by accident": a task must not start while another task or process
// writes to the same database files. The leader and the nodes both apply it.
// Threading: [any]; pure functions.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "swarm/executor.h"
#include "swarmd/v1/node_volumes.pb.h"

namespace swarm::volumes {

struct WrittenData {
  std::string name;  // the volume's name, or the folder's path
  std::string target;

  bool operator==(const WrittenData&) const = default;
};

// Returns the data that a container may write. Two mounts of the same files on a node have the same
// key.
std::map<std::string, WrittenData> WrittenDataOf(const pb::ContainerSpec& container);
// Returns a text such as "volume data" or "folder /srv/data".
std::string DescribeData(const std::string& name);

// Returns, for example, "postgres" for "docker.io/library/postgres:15".
std::string ImageFamily(const std::string& image);
// Returns a key that is equal for two containers that run the same program, in whatever version.
std::string ProgramOf(const pb::ContainerSpec& container);

// A task or a service, as far as the rule for databases is concerned.
struct Writer {
  Writer() = default;
  Writer(const pb::Annotations& of_service, const pb::ContainerSpec& container, bool is_strict);

  std::string service;
  std::string stack;
  std::string program;
  // The subfolder of the mount that PGDATA names, or "". Servers with different subfolders can
  // share a volume.
  std::string database_folder;
  bool exclusive = false;
  bool shares = false;
  bool strict = false;  // see conditions::IsStrictWriter
};

// How likely it is that a database server uses the files in a volume or folder. If there are
// several databases, the highest value counts. The optional is empty if there is no database.
using DatabaseUse = std::optional<swarmd::v1::FolderProbe::DatabaseUse>;
DatabaseUse DatabaseUseOf(const swarmd::v1::FolderProbe& probe);

// Returns whether both writers may write to the same database. They may if a label allows it, if
// their PGDATA differs, or if they are different programs of one stack.
bool MayShareDatabase(const Writer& a, const Writer& b);
// Returns whether `next` must not start beside `running`, given the data that they have in common.
// `common` describes that data, and `own_of_*` each writer's other data. If a writer's own database
// is more likely in use, the common database is assumed to be a backup.
bool IsSecondWriter(const Writer& next, const Writer& running, DatabaseUse common,
                    DatabaseUse own_of_next, DatabaseUse own_of_running);
// Returns whether `next` must not start beside a writer that is not a task.
bool MustAwait(const Writer& next, const swarmd::v1::FolderProbe::ForeignWriter& foreign,
               DatabaseUse common, DatabaseUse own);
// Returns a text such as "container shop-db-1 of the Compose project shop".
std::string Describe(const swarmd::v1::FolderProbe::ForeignWriter& foreign);
// Returns advice such as "run `docker compose -p shop down`".
std::string HowToStop(const swarmd::v1::FolderProbe::ForeignWriter& foreign);

}  // namespace swarm::volumes
