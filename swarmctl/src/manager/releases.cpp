#include "manager/releases.h"

#include <utility>

namespace swarm::ctl {

Result<Releases> ListReleases(Client& client, const std::string& stack) {
  swarmd::v1::ListReleasesRequest request;
  request.set_stack(stack);
  SWARM_ASSIGN_OR_RETURN(auto found, client.CallService<swarmd::v1::ListReleasesResponse>(
                                         ReleasesMethod("ListReleases"), request));
  return std::move(*found.mutable_releases());
}

Result<swarmd::v1::ListReleaseNeedsResponse> ListReleaseNeeds(Client& client) {
  return client.CallService<swarmd::v1::ListReleaseNeedsResponse>(
      ReleasesMethod("ListReleaseNeeds"), swarmd::v1::ListReleaseNeedsRequest());
}

}  // namespace swarm::ctl
