#include "services/earlier_spec.h"

#include <map>
#include <string>
#include <utility>

#include "model/networking.h"
#include "registry/pinning.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

// Returns the kind and the name of each object that `spec` refers to, by the object's ID.
std::map<std::string, std::pair<std::string, std::string>> ObjectsNamedBy(
    const pb::ServiceSpec& spec) {
  std::map<std::string, std::pair<std::string, std::string>> out;
  for (const auto& use : spec.task().networks()) out[use.target()] = {"network", use.target()};
  for (const auto& use : spec.task().container().secrets()) {
    out[use.secret_id()] = {"secret", use.secret_name()};
  }
  for (const auto& use : spec.task().container().configs()) {
    out[use.config_id()] = {"config", use.config_name()};
  }
  return out;
}

Status LookForObject(Client& client, const std::string& kind, const std::string& id) {
  if (kind == "network") {
    pb::GetNetworkRequest request;
    request.set_network_id(id);
    return client.Call(pb::Control::kGetNetwork, request).status();
  }
  if (kind == "secret") {
    pb::GetSecretRequest request;
    request.set_secret_id(id);
    return client.Call(pb::Control::kGetSecret, request).status();
  }
  pb::GetConfigRequest request;
  request.set_config_id(id);
  return client.Call(pb::Control::kGetConfig, request).status();
}

}  // namespace

Result<pb::ServiceSpec> EarlierSpec(Invocation& run, Logins& logins, const pb::ServiceSpec& kept,
                                    const pb::Service* stored) {
  pb::ServiceSpec spec = rollout::EarlierSpec(kept, stored);
  const auto lineage_of = [&run](const std::string& id) {
    pb::GetNetworkRequest request;
    request.set_network_id(id);
    const auto found = run.client.Call(pb::Control::kGetNetwork, request);
    return found.ok() ? model::LineageOf(found->network().spec()) : "";
  };
  if (stored != nullptr)
    model::KeepNetworkVersions(stored->spec().task(), lineage_of, spec.mutable_task());
  SWARM_RETURN_IF_ERROR(logins.Apply(&spec));
  if (const std::string text = rollout::LoginWarning(kept, spec); !text.empty()) run.Warn(text);
  return spec;
}

Status CheckStillExist(Client& client, const pb::ServiceSpec& spec, const pb::Service* stored) {
  const auto used = ObjectsNamedBy(stored != nullptr ? stored->spec() : pb::ServiceSpec());
  for (const auto& [id, object] : ObjectsNamedBy(spec)) {
    if (used.contains(id)) continue;
    const Status found = LookForObject(client, object.first, id);
    if (found.code() == Code::kNotFound) {
      return {Code::kFailedPrecondition,
              object.first + " " + object.second +
                  " has been removed since, or you may not use it; deploy that version anew"};
    }
    SWARM_RETURN_IF_ERROR(found);
  }
  return Status::Ok();
}

}  // namespace swarm::ctl
