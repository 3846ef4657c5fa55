// The calls to a plugin that one volume needs, made from its object in the store.
#pragma once

#include <map>
#include <string>

#include "controllers.h"
#include "csi/messages.h"
#include "swarm/store.h"

namespace swarm::volumes {

using Secrets = google::protobuf::Map<std::string, std::string>;
using Context = google::protobuf::Map<std::string, std::string>;

// Sets `out` to the values of those of the volume's secrets that exist. FailedPrecondition if one
// does not.
Status ReadSecrets(const Reader& reader, const pb::Volume& volume, Secrets* out);

// Each calls the plugin, unless it has no such call, and then `done` on any thread.
void CreateStorage(const Controller& controller, const pb::Volume& volume, Secrets secrets,
                   Function<void(Result<pb::VolumeInfo>)> done);
void DeleteStorage(const Controller& controller, const pb::Volume& volume, Secrets secrets,
                   Function<void(Status)> done);
// `node`: as the plugin knows it.
void Attach(const Controller& controller, const pb::Volume& volume, const std::string& node,
            Secrets secrets, Function<void(Result<Context>)> done);
void Detach(const Controller& controller, const pb::Volume& volume, const std::string& node,
            Secrets secrets, Function<void(Status)> done);

}  // namespace swarm::volumes
