#include "access/checks.h"

#include <algorithm>

#include "swarmkit/v1/control.calls.h"

namespace swarm::access {

bool IsCheck(std::string_view method, const Payload& request) {
  namespace pb = ::docker::swarmkit::v1;
  if (method == pb::Control::kUpdateService.path) {
    const auto update = request.As<pb::UpdateServiceRequest>();
    return update.ok() && (*update)->service_version().index() == kCheckVersion;
  }
  if (method == pb::Control::kUpdateSecret.path) {
    const auto update = request.As<pb::UpdateSecretRequest>();
    return update.ok() && (*update)->secret_version().index() == kCheckVersion;
  }
  if (method != pb::Control::kCreateService.path) return false;
  const auto create = request.As<pb::CreateServiceRequest>();
  if (!create.ok()) return false;
  const auto& secrets = (*create)->spec().task().container().secrets();
  return std::any_of(secrets.begin(), secrets.end(),
                     [](const auto& secret) { return secret.secret_id() == kCheckSecretId; });
}

}  // namespace swarm::access
