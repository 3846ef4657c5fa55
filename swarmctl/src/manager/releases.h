// The calls about releases that several commands share.
#pragma once

#include <string>

#include "manager/client.h"
#include "swarmd/v1/releases.pb.h"

namespace swarm::ctl {

using ::swarmd::v1::Release;
using Releases = google::protobuf::RepeatedPtrField<Release>;

// Returns the releases, oldest first. If the leader does not support releases, the error says what
// to do.
Result<Releases> ListReleases(Client& client, const std::string& stack);
// Returns an empty response if the leader does not support releases.
Result<swarmd::v1::ListReleaseNeedsResponse> ListReleaseNeeds(Client& client);

}  // namespace swarm::ctl
