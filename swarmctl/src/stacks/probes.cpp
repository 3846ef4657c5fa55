#include "stacks/probes.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <string>
#include <utility>

#include "manager/payloads.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

Status ProbeCreation(Client& client, pb::ServiceSpec spec) {
  auto* secrets = Secrets::Uses(&spec);
  if (secrets->empty()) {
    secrets->Add()->set_secret_name(spec.annotations().name());
    secrets->at(0).mutable_file()->set_name(spec.annotations().name());
  }
  secrets->at(0).set_secret_id(access::kCheckSecretId);
  pb::CreateServiceRequest request;
  *request.mutable_spec() = std::move(spec);
  const Status answer = client.Call(pb::Control::kCreateService, request).status();
  return answer.cause() == Cause::kMissingSecretOrConfig ? Status::Ok() : answer;
}

template <class Kind>
void DropPlaceholders(pb::ServiceSpec* spec) {
  auto* uses = Kind::Uses(spec);
  const auto is_new = [](const auto& use) {
    return Kind::IdOf(use) == PlaceholderId(Kind::kWord, Kind::NameOf(use));
  };
  uses->erase(std::remove_if(uses->begin(), uses->end(), is_new), uses->end());
}

Status ProbeUpdate(Client& client, const std::string& id, pb::ServiceSpec spec) {
  pb::UpdateServiceRequest request;
  request.set_service_id(id);
  request.mutable_service_version()->set_index(kImpossibleVersion);
  *request.mutable_spec() = std::move(spec);
  Status answer = client.Call(pb::Control::kUpdateService, request).status();
  // In an update, the admission policy is asked only after the references were found. So retry
  // without the placeholders.
  if (answer.cause() == Cause::kMissingSecretOrConfig) {
    DropPlaceholders<Secrets>(request.mutable_spec());
    DropPlaceholders<Configs>(request.mutable_spec());
    answer = client.Call(pb::Control::kUpdateService, request).status();
  }
  return IsVersionConflict(answer) ? Status::Ok() : answer;
}

}  // namespace

Status ProbeStep(Client& client, const ServiceStep& step) {
  pb::ServiceSpec spec = step.spec;
  // Leave out the ports that this deployment frees first, because the manager sees them as in use.
  if (!step.taken_ports.empty()) {
    for (pb::PortConfig& port : *spec.mutable_endpoint()->mutable_ports()) {
      if (step.taken_ports.contains(port.published_port())) port.clear_published_port();
    }
  }
  if (step.action == Action::kCreate || step.action == Action::kReplace) {
    return ProbeCreation(client, std::move(spec));
  }
  return ProbeUpdate(client, step.stored->id(), std::move(spec));
}

}  // namespace swarm::ctl
