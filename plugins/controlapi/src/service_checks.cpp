#include "service_checks.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "constraint/needs.h"
#include "errors.h"
#include "gotext/gotext.h"
#include "mesh/ports.h"
#include "model/service.h"

namespace swarm::controlapi {
namespace {

constexpr const char* kInternalLabel = "com.docker.swarm.internal";

Status Conflict(const pb::PortConfig& port, const pb::Service& other, std::string_view as) {
  const std::string stopped =
      model::Of(other).IsStopped()
          ? "; that service is stopped but keeps its ports; free them with `swarmctl service rm " +
                other.spec().annotations().name() + "`"
          : "";
  return Invalid("port '" + std::to_string(port.published_port()) +
                     "' is already in use by service '" + other.spec().annotations().name() +
                     "' (" + other.id() + ") as " + std::string(as) + " port" + stopped,
                 Cause::kInUse);
}

// The ports that have a number, by number and protocol. A service may publish thousands.
using PortIndex = std::map<std::pair<std::uint32_t, int>, const pb::PortConfig*>;

PortIndex IndexOfPorts(const pb::EndpointSpec& endpoint) {
  PortIndex index;
  for (const pb::PortConfig& port : endpoint.ports()) {
    if (port.published_port() != 0) index[{port.published_port(), port.protocol()}] = &port;
  }
  return index;
}

template <class Ports>
Status CheckAgainstAll(const PortIndex& ours, const Ports& theirs, const pb::Service& other) {
  for (const pb::PortConfig& their : theirs) {
    const auto found = ours.find({their.published_port(), their.protocol()});
    if (found == ours.end()) continue;
    const pb::PortConfig& our = *found->second;
    if (their.publish_mode() == pb::PortConfig::INGRESS) return Conflict(our, other, "an ingress");
    if (our.publish_mode() == pb::PortConfig::INGRESS) {
      return Conflict(our, other, "a host-published");
    }
  }
  return Status::Ok();
}

// Only within a stack, so that nobody gets the clients of another deployer's service.
bool MayBorrowPorts(const pb::ServiceSpec& spec, const pb::Service& lender) {
  return model::Of(spec).IsOneOff() && !constraint::UsesIngress(spec) &&
         model::Of(lender).IsStopped() && model::Of(spec).stack() == model::Of(lender).stack();
}

Status Missing(const std::string& word, const std::vector<std::string>& names) {
  if (names.empty()) return Status::Ok();
  std::string text = word + (names.size() > 1 ? "s" : "") + " not found: ";
  for (std::size_t i = 0; i < names.size(); ++i) text += (i == 0 ? "" : ", ") + names[i];
  return Invalid(text, Cause::kMissingSecretOrConfig);
}

template <class Object>
bool Exists(const Reader& reader, const std::string& id, const std::string& name) {
  const auto object = reader.Get<Object>(id);
  if constexpr (requires { object->internal(); }) {
    if (object && object->internal()) return false;
  }
  return object && object->spec().annotations().name() == name;
}

}  // namespace

bool IsIngress(const pb::Network& network) {
  const auto& annotations = network.spec().annotations();
  return network.spec().ingress() ||
         (annotations.labels().contains(kInternalLabel) && annotations.name() == "ingress");
}

Status CheckNotOnIngress(const pb::ServiceSpec& spec, const Reader& view) {
  for (const auto& attachment : spec.task().networks()) {
    const auto network = view.Get<pb::Network>(attachment.target());
    if (network && IsIngress(*network)) {
      return Invalid("Service cannot be explicitly attached to the ingress network " +
                     gotext::Quote(network->spec().annotations().name()));
    }
  }
  return Status::Ok();
}

Status CheckPortConflicts(const pb::ServiceSpec& spec, std::string_view own_id,
                          const Reader& view) {
  const PortIndex ours = IndexOfPorts(spec.endpoint());
  if (ours.empty()) return Status::Ok();
  Status conflict;
  const Status found = view.ForEach<pb::Service>(By::All(), [&](const pb::Service& other) {
    for (const auto& [target, number] : mesh::MeshPortsOf(other.endpoint())) {
      const auto same = ours.find({number, pb::PortConfig::TCP});
      if (same != ours.end()) conflict = Conflict(*same->second, other, "its domain's internal");
    }
    if (other.id() == own_id || !conflict.ok() || MayBorrowPorts(spec, other)) return conflict.ok();
    conflict = CheckAgainstAll(ours, other.spec().endpoint().ports(), other);
    if (conflict.ok()) conflict = CheckAgainstAll(ours, other.endpoint().ports(), other);
    return conflict.ok();
  });
  return found.ok() ? conflict : found;
}

Status CheckIngressPresent(const pb::ServiceSpec& spec, const Reader& view) {
  if (!constraint::UsesIngress(spec)) return Status::Ok();
  bool present = false;
  SWARM_RETURN_IF_ERROR(
      view.ForEach<pb::Network>(By::All(), [&present](const pb::Network& network) {
        present = IsIngress(network);
        return !present;
      }));
  if (present) return Status::Ok();
  return Precondition("service needs ingress network, but no ingress network is present");
}

Status CheckReferencesExist(const pb::ServiceSpec& spec, const Reader& reader) {
  if (!spec.task().has_container()) return Status::Ok();
  const pb::ContainerSpec& container = spec.task().container();
  std::vector<std::string> missing;
  for (const auto& r : container.secrets()) {
    if (!Exists<pb::Secret>(reader, r.secret_id(), r.secret_name())) {
      missing.push_back(r.secret_name());
    }
  }
  SWARM_RETURN_IF_ERROR(Missing("secret", missing));
  for (const auto& r : container.configs()) {
    if (!Exists<pb::Config>(reader, r.config_id(), r.config_name())) {
      missing.push_back(r.config_name());
    }
  }
  return Missing("config", missing);
}

}  // namespace swarm::controlapi
