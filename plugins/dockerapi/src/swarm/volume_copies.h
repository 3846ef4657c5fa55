// The local volumes of all nodes, as the leader knows them, in the forms of Docker's API.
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

// An empty `name` or `node_id` stands for all. The result has no folders of bind mounts. It is
// empty if the leader keeps no such list. A node that is no manager returns ListOwnCopies.
Async<Result<VolumeCopies>> ListCopies(Api& api, const std::string& name,
                                       const std::string& node_id, bool refresh);
// Asks this node's agent, which knows no services. It is empty with an engine, and for callers that
// are no admins.
Async<Result<VolumeCopies>> ListOwnCopies(Api& api);
// Finds "NAME" or "NODE/NAME". With engines, a name without a node means only their volumes.
// Returns NotFound, or InvalidArgument if it could be several.
Async<Result<LocalVolume>> FindCopy(Api& api, const std::string& text);
// Answers POST /volumes/create for a caller without engines.
AsyncResponse CreateCopy(Api& api, const Json& body);
Future<Status> RemoveCopy(Api& api, const LocalVolume& copy);
// Says why a worker does not remove its copy, and how to do it.
Status OnlyManagersRemove(const LocalVolume& copy);

// Whether the copy is in one of the engines behind this API, which answer for it themselves.
bool IsInEngines(Api& api, const LocalVolume& copy);
// Whether a service names the volume, or anything uses this copy.
bool IsNeeded(const LocalVolume& copy);

// Docker's object Volume.
Json CopyToJson(const LocalVolume& copy, const std::string& name);
// Adds the node and the users to the field Status of such an object.
void AddCopyStatus(const LocalVolume& copy, Json* volume);
// Adds the copies that fit the filters of GET /volumes to the engines' array. Those that it has
// already get their Status.
void MergeCopies(Api& api, const std::vector<LocalVolume>& copies, const Filters& filters,
                 Json* volumes);

// Returns what the author of a service should know about its data. Without volumes, it makes no
// call.
Async<std::vector<std::string>> VolumeWarnings(Api& api, const std::string& service_id,
                                               const pb::ServiceSpec& spec);

}  // namespace swarm::dockerapi
