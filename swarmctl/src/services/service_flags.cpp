#include "services/service_flags.h"

#include <google/protobuf/util/message_differencer.h>

#include <algorithm>
#include <utility>

#include "cli/errors.h"
#include "cli/list_changes.h"
#include "manager/resolve.h"
#include "output/words.h"
#include "services/log_driver.h"

namespace swarm::ctl {
namespace {

Status ApplyLabels(const Flags& flags, pb::ServiceSpec* spec) {
  const ListChange change = ChangeOf(flags, "label");
  if (!flags.Given("label") && !change.any()) return Status::Ok();
  auto* labels = spec->mutable_annotations()->mutable_labels();
  if (ReplacesList(flags, "label")) labels->clear();
  for (const std::string& label : flags.Strings("label")) {
    const auto equal = label.find('=');
    if (equal == std::string::npos) return Bad("malformed label: " + label);
    (*labels)[Trim(label.substr(0, equal))] = Trim(label.substr(equal + 1));
  }
  return ChangePairs(change, labels);
}

Status SetMode(const std::string& mode, pb::ServiceSpec* spec) {
  if (mode == "global") {
    spec->mutable_global();
  } else if (mode == "replicated-job") {
    spec->mutable_replicated_job()->set_total_completions(1);
    spec->mutable_replicated_job()->set_max_concurrent(1);
  } else if (mode == "global-job") {
    spec->mutable_global_job();
  } else if (mode != "replicated") {
    return Bad("--mode must be replicated, global, replicated-job or global-job: " + mode);
  }
  return Status::Ok();
}

// Of a job: how many are to complete, and how many of them at once. Where all ran at once they go
// on doing so.
void ApplyJob(const Flags& flags, pb::ReplicatedJob* job) {
  if (flags.Given("replicas")) {
    const bool all_at_once = job->max_concurrent() == job->total_completions();
    job->set_total_completions(flags.Uint("replicas"));
    if (all_at_once) job->set_max_concurrent(job->total_completions());
  }
  if (flags.Given("max-concurrent")) job->set_max_concurrent(flags.Uint("max-concurrent"));
}

Status ApplyMode(const Flags& flags, pb::ServiceSpec* spec) {
  if (flags.Given("mode")) SWARM_RETURN_IF_ERROR(SetMode(flags.String("mode"), spec));
  const bool counted = spec->has_replicated() || spec->has_replicated_job();
  if (flags.Given("replicas") && !counted) {
    return Bad("--replicas can only be specified in --mode replicated");
  }
  if (flags.Given("max-concurrent") && !spec->has_replicated_job()) {
    return Bad("--max-concurrent can only be specified in --mode replicated-job");
  }
  if (flags.Given("replicas-max-per-node")) {
    if (!counted) {
      return Bad("--replicas-max-per-node can only be specified in --mode replicated");
    }
    spec->mutable_task()->mutable_placement()->set_max_replicas(
        flags.Uint("replicas-max-per-node"));
  }
  if (spec->has_replicated_job()) {
    ApplyJob(flags, spec->mutable_replicated_job());
  } else if (flags.Given("replicas")) {
    spec->mutable_replicated()->set_replicas(flags.Uint("replicas"));
  }
  return Status::Ok();
}

Result<pb::PlacementPreference> ParsePreference(const std::string& text) {
  constexpr std::string_view kSpread = "spread=";
  if (!text.starts_with(kSpread)) {
    return Bad("--placement-pref must be spread=<node label>: " + text);
  }
  pb::PlacementPreference out;
  out.mutable_spread()->set_spread_descriptor(text.substr(kSpread.size()));
  return out;
}

Status ApplyPreferences(const Flags& flags, pb::TaskSpec* task) {
  const auto preferences = [task] { return task->mutable_placement()->mutable_preferences(); };
  if (flags.Given("placement-pref")) preferences()->Clear();
  for (const std::string& text : flags.Strings("placement-pref-rm")) {
    SWARM_ASSIGN_OR_RETURN(const auto unwanted, ParsePreference(text));
    const auto end =
        std::remove_if(preferences()->begin(), preferences()->end(), [&](const auto& preference) {
          return google::protobuf::util::MessageDifferencer::Equals(preference, unwanted);
        });
    if (end == preferences()->end()) return Bad("the service has no preference " + text);
    preferences()->erase(end, preferences()->end());
  }
  for (const char* flag : {"placement-pref", "placement-pref-add"}) {
    for (const std::string& text : flags.Strings(flag)) {
      SWARM_ASSIGN_OR_RETURN(*preferences()->Add(), ParsePreference(text));
    }
  }
  return Status::Ok();
}

Status ApplyPlacement(const Flags& flags, pb::TaskSpec* task) {
  if (flags.Given("constraint")) {
    const auto values = flags.Strings("constraint");
    task->mutable_placement()->mutable_constraints()->Assign(values.begin(), values.end());
  }
  if (const ListChange change = ChangeOf(flags, "constraint"); change.any()) {
    SWARM_RETURN_IF_ERROR(ChangeTexts(change, task->mutable_placement()->mutable_constraints()));
  }
  SWARM_RETURN_IF_ERROR(ApplyPreferences(flags, task));
  if (!flags.Given("platform")) return Status::Ok();
  task->mutable_placement()->clear_platforms();
  for (const std::string& text : flags.Strings("platform")) {
    const auto slash = text.find('/');
    if (slash == std::string::npos) return Bad("--platform must be os/architecture: " + text);
    auto* platform = task->mutable_placement()->add_platforms();
    platform->set_os(text.substr(0, slash));
    platform->set_architecture(text.substr(slash + 1));
  }
  return Status::Ok();
}

Status ApplyPublishing(const Flags& flags, pb::ServiceSpec* spec) {
  if (flags.Given("publish-mode")) {
    const std::string mode = flags.String("publish-mode");
    if (mode != "host" && mode != "ingress") {
      return Bad("--publish-mode must be host or ingress: " + mode);
    }
    if (spec->endpoint().ports().empty()) {
      return Bad("--publish-mode needs ports to publish: add --ports");
    }
    for (auto& port : *spec->mutable_endpoint()->mutable_ports()) {
      port.set_publish_mode(mode == "host" ? pb::PortConfig::HOST : pb::PortConfig::INGRESS);
    }
  }
  if (flags.Given("endpoint-mode")) {
    const std::string mode = flags.String("endpoint-mode");
    if (mode != "vip" && mode != "dnsrr") {
      return Bad("--endpoint-mode must be vip or dnsrr: " + mode);
    }
    spec->mutable_endpoint()->set_mode(mode == "vip" ? pb::EndpointSpec::VIP
                                                     : pb::EndpointSpec::DNSRR);
  }
  return Status::Ok();
}

Status ApplyNetworks(const Flags& flags, Client& client, pb::TaskSpec* task) {
  auto* networks = task->mutable_networks();
  if (flags.Given("network")) networks->Clear();
  for (const std::string& text : flags.Strings("network-rm")) {
    SWARM_ASSIGN_OR_RETURN(const pb::Network network, FindNetwork(client, text));
    const auto end = std::remove_if(
        networks->begin(), networks->end(),
        [&network](const pb::NetworkAttachmentConfig& n) { return n.target() == network.id(); });
    if (end == networks->end()) return Bad("the service is not in network " + text);
    networks->erase(end, networks->end());
  }
  for (const char* flag : {"network", "network-add"}) {
    for (const std::string& text : flags.Strings(flag)) {
      SWARM_ASSIGN_OR_RETURN(const pb::Network network, FindNetwork(client, text));
      networks->Add()->set_target(network.id());
    }
  }
  return Status::Ok();
}

Status ApplyEndpoint(const Flags& flags, Client& client, pb::ServiceSpec* spec) {
  if (flags.Given("ports")) {
    spec->mutable_endpoint()->clear_ports();
    for (const std::string& text : flags.Strings("ports")) {
      SWARM_ASSIGN_OR_RETURN(*spec->mutable_endpoint()->add_ports(), ParsePort(text));
    }
  }
  SWARM_RETURN_IF_ERROR(ApplyPublished(flags, spec));
  return ApplyNetworks(flags, client, spec->mutable_task());
}

// The tasks of a service may also be something else, which must not become a container.
Status ApplyToContainer(const Flags& flags, Client& client, pb::TaskSpec* task) {
  pb::ContainerSpec changed = task->container();
  SWARM_RETURN_IF_ERROR(ApplyContainer(flags, &changed));
  SWARM_RETURN_IF_ERROR(ApplyReferences(flags, client, &changed));
  if (google::protobuf::util::MessageDifferencer::Equals(changed, task->container())) {
    return Status::Ok();
  }
  if (task->has_generic() || task->has_attachment()) {
    return Bad("the tasks of this service are not containers, so container flags do not apply");
  }
  *task->mutable_container() = std::move(changed);
  return Status::Ok();
}

}  // namespace

Status ApplyServiceFlags(ServiceVerb verb, const Flags& flags, Client& client,
                         pb::ServiceSpec* spec) {
  const pb::ServiceSpec before = *spec;
  pb::TaskSpec* task = spec->mutable_task();
  if (flags.Bool("force")) task->set_force_update(task->force_update() + 1);
  if (flags.Given("name")) spec->mutable_annotations()->set_name(flags.String("name"));
  SWARM_RETURN_IF_ERROR(ApplyLabels(flags, spec));
  SWARM_RETURN_IF_ERROR(ApplyMode(flags, spec));
  SWARM_RETURN_IF_ERROR(ApplyToContainer(flags, client, task));
  SWARM_RETURN_IF_ERROR(ApplyResources(flags, spec));
  SWARM_RETURN_IF_ERROR(ApplyEndpoint(flags, client, spec));
  SWARM_RETURN_IF_ERROR(ApplyPublishing(flags, spec));
  SWARM_RETURN_IF_ERROR(ApplyPolicies(verb, flags, spec));
  SWARM_RETURN_IF_ERROR(ApplyPlacement(flags, task));
  SWARM_RETURN_IF_ERROR(SetLogDriver(flags, task));
  return CheckNothingDropped(flags, before, *spec);
}

}  // namespace swarm::ctl
