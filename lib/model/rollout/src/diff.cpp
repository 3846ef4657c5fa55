#include "rollout/diff.h"

#include <algorithm>
#include <utility>

#include "base/strings.h"
#include "changes/compose_terms.h"
#include "model/service.h"
#include "rollout/equivalence.h"
#include "service/defaults.h"

namespace swarm::rollout {
namespace {

using google::protobuf::Message;

// Normalises the specification for comparison. Names replace IDs, because users know the names.
pb::ServiceSpec NormalService(pb::ServiceSpec spec,
                              const std::map<std::string, std::string>& network_names) {
  for (auto& use : *spec.mutable_task()->mutable_networks()) {
    const auto name = network_names.find(use.target());
    if (name != network_names.end() && !name->second.empty()) use.set_target(name->second);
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
  auto out = fields::Compare(&before, after, fields::Detail::kFieldsOfElements);
  std::ranges::sort(out, {}, &FieldChange::field);
  return out;
}

std::vector<FieldChange> DiffServices(const pb::ServiceSpec& before, const pb::ServiceSpec& after,
                                      const std::map<std::string, std::string>& network_names) {
  return DiffMessages(NormalService(before, network_names), NormalService(after, network_names));
}

std::vector<FieldChange> DiffNetworks(const pb::NetworkSpec& before, const pb::NetworkSpec& after) {
  pb::NetworkSpec stored = NormalNetwork(before);
  // Ignore a gateway that a manager has chosen and written into the stored specification.
  for (int i = 0; i < std::min(stored.ipam().configs_size(), after.ipam().configs_size()); ++i) {
    if (!after.ipam().configs(i).gateway().empty()) continue;
    stored.mutable_ipam()->mutable_configs(i)->clear_gateway();
  }
  return DiffMessages(stored, NormalNetwork(after));
}

std::vector<std::string> DescribeChanges(const pb::ServiceSpec& before,
                                         const pb::ServiceSpec& after,
                                         const std::map<std::string, std::string>& names) {
  changes::Hints hints;
  hints.service = after.annotations().name();
  hints.name_of = [&names](const std::string& id) {
    return names.contains(id) ? names.at(id) : "";
  };
  for (const pb::ServiceSpec* spec : {&before, &after}) {
    for (const auto& [path, place] : model::Of(*spec).MembersOf(option::kProjectPath))
      hints.project_paths.push_back(path);
  }
  const pb::ServiceSpec earlier = NormalService(before, names);
  return changes::InComposeTerms(
      fields::Compare(&earlier, NormalService(after, names), fields::Detail::kWholeElements),
      hints);
}

std::string ChangesText(const std::vector<FieldChange>& changes) {
  return base::Join(swarm::changes::InComposeTerms(changes), ", ");
}

}  // namespace swarm::rollout
