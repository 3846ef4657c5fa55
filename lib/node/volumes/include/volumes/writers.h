// What the leader and the nodes compare for the rule "no second writer by accident".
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

// A task or a service, as far as the rule for databases is concerned.
struct Writer {
  Writer() = default;
  Writer(const pb::Annotations& of_service, const pb::ContainerSpec& container, bool is_strict);

  std::string service;
  std::string stack;
  std::string program;
  // The part of its mount that PGDATA names, by which servers can share a volume; or "".
  std::string database_folder;
  bool exclusive = false;
  bool shares = false;
  bool strict = false;  // see kStrictWriterLabel
};

// The greatest use of the databases in some data. It has no value if there is no database.
using DatabaseUse = std::optional<swarmd::v1::FolderProbe::DatabaseUse>;
DatabaseUse DatabaseUseOf(const swarmd::v1::FolderProbe& probe);

// Whether both may write to any database: one Compose file asks for it between different programs,
// or a label allows it.
bool MayShareDatabase(const Writer& a, const Writer& b);
// Whether `next` must not start beside `running` on the data that they have in common. A writer
// that runs on a database of its own takes the common one for a backup.
bool IsSecondWriter(const Writer& next, const Writer& running, DatabaseUse common,
                    DatabaseUse own_of_next, DatabaseUse own_of_running);
// Whether `next` must not start beside a writer that is no task.
bool MustAwait(const Writer& next, const swarmd::v1::FolderProbe::ForeignWriter& foreign,
               DatabaseUse common, DatabaseUse own);
// "container shop-db-1 of the Compose project shop".
std::string Describe(const swarmd::v1::FolderProbe::ForeignWriter& foreign);
// "run `docker compose -p shop down`".
std::string HowToStop(const swarmd::v1::FolderProbe::ForeignWriter& foreign);

}  // namespace swarm::volumes
