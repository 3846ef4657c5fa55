// Presents the local volumes of all nodes, as the leader knows them, in Docker's API. A *copy* is
// the local volume of one name on one node.
#pragma once

#include <string>
#include <vector>

#include "api.h"
#include "filters.h"
#include "json_message.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::dockerapi {

using ::swarmd::v1::LocalVolume;

inline constexpr char kAnonymousVolumeLabel[] = "com.docker.volume.anonymous";

struct VolumeCopies {
  std::vector<LocalVolume> copies;
  std::vector<std::string> warnings;
};

// Lists copies. An empty `name` or `node_id` matches all. Folders of bind mounts are omitted. The
// result is empty if the leader keeps no such list. On a worker, it returns ListOwnCopies.
Async<Result<VolumeCopies>> ListCopies(Api& api, const std::string& name,
                                       const std::string& node_id, bool refresh);
// Lists the copies that this node's agent knows, without their services. The result is empty on a
// node with an engine, and for callers that are not admins.
Async<Result<VolumeCopies>> ListOwnCopies(Api& api);
// Finds "NAME" or "NODE/NAME". With engines, a bare name matches only the engines' volumes. Fails
// with NotFound, or with InvalidArgument if the text is ambiguous.
Async<Result<LocalVolume>> FindCopy(Api& api, const std::string& text);
// Answers POST /volumes/create for a caller without engines.
AsyncResponse CreateCopy(Api& api, const Json& body);
Future<Status> RemoveCopy(Api& api, const LocalVolume& copy);
// Returns the error that explains why a worker does not remove its copy, and how to remove it.
Status ManagerOnlyRemovalError(const LocalVolume& copy);

// Whether the copy is in one of the engines behind this API. That engine then reports the volume.
bool IsInEngines(Api& api, const LocalVolume& copy);
// Whether a service names the volume, or this copy is in use.
bool IsNeeded(const LocalVolume& copy);

// Returns the copy as Docker's Volume object.
Json CopyToJson(const LocalVolume& copy, const std::string& name);
// Adds the copy's node and users to the Status field of a Volume object.
void AddCopyStatus(const LocalVolume& copy, Json* volume);
// Adds the copies that match the filters of GET /volumes to the engines' array. A copy that is
// already in the array only gets its Status.
void MergeCopies(Api& api, const std::vector<LocalVolume>& copies, const Filters& filters,
                 Json* volumes);

// Returns warnings about the service's data. Makes no call if the service cannot have volumes.
Async<std::vector<std::string>> VolumeWarnings(Api& api, const std::string& service_id,
                                               const pb::ServiceSpec& spec);

}  // namespace swarm::dockerapi
