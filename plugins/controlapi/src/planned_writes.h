// Dry runs of the control API's writing methods, for validating a deployment. Each overload of Try
// runs all checks of its method, and writes to `tx`, which is never stored. `id` is the ID for a
// new object.
#pragma once

#include <string>

#include "admission/review.h"
#include "backend.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::controlapi {

struct Trial {
  const Backend& backend;
  const CallContext* caller;  // may be null
  const std::string& id;
  Transaction& tx;
  admission::Review& review;
};

Status Try(const Trial& trial, const pb::CreateNetworkRequest& request);
Status Try(const Trial& trial, const pb::CreateSecretRequest& request);
Status Try(const Trial& trial, const pb::UpdateSecretRequest& request);
Status Try(const Trial& trial, const pb::CreateConfigRequest& request);
Status Try(const Trial& trial, const pb::UpdateConfigRequest& request);
Status Try(const Trial& trial, const pb::CreateServiceRequest& request);
Status Try(const Trial& trial, const pb::UpdateServiceRequest& request);
Status Try(const Trial& trial, const pb::RemoveServiceRequest& request);

}  // namespace swarm::controlapi
