#include "rollout/diff.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <utility>

#include "fields/difference.h"
#include "rollout/equivalence.h"
#include "service/defaults.h"

namespace swarm::rollout {
namespace {

using google::protobuf::Message;

// People know objects by their names, so the result has no IDs.
pb::ServiceSpec NormalService(pb::ServiceSpec spec,
                              const std::map<std::string, std::string>& network_names) {
  for (auto& use : *spec.mutable_task()->mutable_networks()) {
    const auto name = network_names.find(use.target());
    if (name != network_names.end()) use.set_target(name->second);
  }
  spec = Canonical(std::move(spec));
  services::InsertServiceDefaults(&spec);
  if (!spec.task().has_container()) return spec;
  pb::ContainerSpec& container = *spec.mutable_task()->mutable_container();
  for (auto& use : *container.mutable_secrets()) use.clear_secret_id();
  for (auto& use : *container.mutable_configs()) use.clear_config_id();
  return spec;
}

pb::NetworkSpec NormalNetwork(pb::NetworkSpec spec) {
  spec.mutable_annotations()->clear_name();
  if (spec.driver_config().name().empty()) spec.mutable_driver_config()->set_name("overlay");
  if (spec.ipam().driver().name().empty())
    spec.mutable_ipam()->mutable_driver()->set_name("default");
  for (auto& config : *spec.mutable_ipam()->mutable_configs()) config.clear_family();
  return spec;
}

}  // namespace

std::vector<FieldChange> DiffMessages(const Message& before, const Message& after) {
  const auto shown = [](const std::string& value) { return value.empty() ? "(none)" : value; };
  std::vector<FieldChange> out;
  for (const auto& found : fields::Compare(&before, after, fields::Detail::kFieldsOfElements)) {
    out.push_back({found.field, shown(found.before), shown(found.after)});
  }
  std::ranges::sort(out, {}, &FieldChange::field);
  return out;
}

std::vector<FieldChange> DiffServices(const pb::ServiceSpec& before, const pb::ServiceSpec& after,
                                      const std::map<std::string, std::string>& network_names) {
  return DiffMessages(NormalService(before, network_names), NormalService(after, network_names));
}

std::vector<FieldChange> DiffNetworks(const pb::NetworkSpec& before, const pb::NetworkSpec& after) {
  pb::NetworkSpec stored = NormalNetwork(before);
  // A manager writes the gateway that it has chosen into the specification.
  for (int i = 0; i < std::min(stored.ipam().configs_size(), after.ipam().configs_size()); ++i) {
    if (!after.ipam().configs(i).gateway().empty()) continue;
    stored.mutable_ipam()->mutable_configs(i)->clear_gateway();
  }
  return DiffMessages(stored, NormalNetwork(after));
}

std::string ChangesText(const std::vector<FieldChange>& changes) {
  std::string out;
  for (const FieldChange& change : changes) {
    absl::StrAppend(&out, out.empty() ? "" : ", ", change.Text());
  }
  return out;
}

}  // namespace swarm::rollout
