#include "manager/releases.h"

#include <utility>

#include "swarmd/v1/releases.calls.h"

namespace swarm::ctl {

Result<Releases> ListReleases(Client& client, const std::string& stack) {
  swarmd::v1::ListReleasesRequest request;
  request.set_stack(stack);
  SWARM_ASSIGN_OR_RETURN(auto found, client.Call(swarmd::v1::Releases::kListReleases, request));
  return std::move(*found.mutable_releases());
}

Result<swarmd::v1::ListReleaseNeedsResponse> ListReleaseNeeds(Client& client) {
  return client.Call(swarmd::v1::Releases::kListReleaseNeeds,
                     swarmd::v1::ListReleaseNeedsRequest());
}

}  // namespace swarm::ctl
