#include "cluster/defaults_switch.h"

#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/strings.h"
#include "defaults/defaults.h"
#include "manager/label_check.h"
#include "swarmd/v1/local_volumes.pb.h"

namespace swarm::ctl {
namespace {

// Fails if a manager is too old for the new defaults, and warns of other old nodes. The leader also
// checks the managers, but not with --dry-run, and not if it is too old itself.
Status CheckNodesForDefaults(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const auto found, run.client.Call<pb::ListNodesResponse>(
                                               "ListNodes", pb::ListNodesRequest()));
  for (const pb::Node& node : found.nodes()) {
    SWARM_RETURN_IF_ERROR(defaults::CheckManagerKnowsDefaults(node));
  }
  for (const pb::Node& node : found.nodes()) {
    if (defaults::PredatesDefaults(node)) {
      run.Warn("node " + node.description().hostname() +
               " does not run swarmd 0.3.0 or later, so it does not report its volumes, and an "
               "image's VOLUME is still deleted with its task on that node");
    } else if (node.role() == pb::MANAGER && !node.description().has_engine()) {
      run.Warn("manager " + node.id() +
               " reports no version: check that `swarmd --version` shows 0.3.0 or later there");
    }
  }
  return Status::Ok();
}

Result<swarmd::v1::ListVolumeNoticesResponse> AskLeaderForNotices(
    Invocation& run, const swarmd::v1::ListVolumeNoticesRequest& request) {
  auto found = run.client.CallService<swarmd::v1::ListVolumeNoticesResponse>(
      "/swarmd.v1.LocalVolumes/ListVolumeNotices", request);
  if (found.status().code() == Code::kUnimplemented) {
    return Status(Code::kUnimplemented,
                  "the leader does not keep tasks with their volumes: add {use: local-volumes} to "
                  "plugins.components in the YAML file of each manager, and restart it");
  }
  return found;
}

// Adds to `names` the services whose mounts will tie them to a node. Only the leader knows which
// mounts do so, so this function reads the leader's notices about volumes.
Status AddTiedServices(Invocation& run, const swarmd::v1::ListVolumeNoticesRequest& request,
                       std::set<std::string>* names) {
  using swarmd::v1::VolumeNotice;
  SWARM_ASSIGN_OR_RETURN(const auto found, AskLeaderForNotices(run, request));
  for (const VolumeNotice& notice : found.notices()) {
    if (notice.kind() == VolumeNotice::EARLIER_DEFAULTS) {
      names->insert(notice.service());
    } else if (notice.kind() == VolumeNotice::LEFT_BEHIND ||
               notice.kind() == VolumeNotice::SEPARATE_COPIES) {
      // Switching the defaults does not fix these problems.
      run.Warn("service " + notice.service() + ": " + notice.text());
    }
  }
  return Status::Ok();
}

// Returns the services whose tasks, with the new defaults, will wait for the node that has their
// local volumes.
Result<std::set<std::string>> ServicesThatWillWait(Invocation& run,
                                                   const pb::ListServicesResponse& found) {
  // One response holds a limited number of notices, so ask in batches.
  constexpr int kServicesAtOnce = 200;
  std::set<std::string> names;
  swarmd::v1::ListVolumeNoticesRequest request;
  for (const pb::Service& service : found.services()) {
    if (request.service_ids_size() == kServicesAtOnce) {
      SWARM_RETURN_IF_ERROR(AddTiedServices(run, request, &names));
      request.Clear();
    }
    request.add_service_ids(service.id());
  }
  SWARM_RETURN_IF_ERROR(AddTiedServices(run, request, &names));
  return names;
}

// Returns the paragraph that lists the service labels that take effect with the new defaults.
Result<std::string> TextOfLabels(Invocation& run, const pb::ListServicesResponse& found) {
  std::map<std::string, std::string> labels;  // the list of label keys, by service name
  const auto has_own = [](const pb::Service& one) { return services::HasOwnLabels(one.spec()); };
  if (std::ranges::any_of(found.services(), has_own)) {
    SWARM_ASSIGN_OR_RETURN(services::LabelList known, AskForLabels(run.client));
    services::LabelList afterwards = known;
    afterwards.set_defaults(defaults::kNewestDefaults);
    for (const pb::Service& service : found.services()) {
      if (!has_own(service)) continue;
      const std::string& name = service.spec().annotations().name();
      const auto keys =
          services::LabelsThatBeginToAct(service.spec(), known, defaults::kNewestDefaults);
      if (!keys.empty()) labels[name] = base::Join(keys, ", ");
      // Switching the defaults does not fix these problems.
      for (const std::string& text : services::LabelWarnings(service.spec(), &afterwards)) {
        run.Warn(absl::StrCat("service ", name, ": ", text));
      }
    }
  }
  std::string text = "- Labels alone enable schedules, autoscaling and image updates.\n";
  if (labels.empty()) return text + "  At present, no service has such a label that is ignored.\n";
  text +=
      "  These labels take effect: a schedule at its next time, autoscaling at once, and image\n"
      "  updates the next time the tag changes.\n";
  for (const auto& [name, keys] : labels) text += "    " + Escaped(name) + ": " + keys + "\n";
  return text;
}

}  // namespace

Result<std::string> PlanDefaults(Invocation& run, const pb::Cluster& cluster,
                                 pb::ClusterSpec* spec) {
  const int current = defaults::DefaultsOf(&cluster);
  const std::string from = std::to_string(current);
  const std::string to = std::to_string(defaults::kNewestDefaults);
  const std::int64_t wanted = run.flags.Int("defaults");
  if (wanted == current) return "The cluster has the defaults of version " + from + " already.\n";
  if (wanted < current) {
    return run.Misused("the cluster has the defaults of version " + from + ", and cannot go back");
  }
  if (wanted != defaults::kNewestDefaults) return run.Misused("--defaults must be " + to);
  SWARM_RETURN_IF_ERROR(CheckNodesForDefaults(run));
  SWARM_ASSIGN_OR_RETURN(const auto found, run.client.Call<pb::ListServicesResponse>(
                                               "ListServices", pb::ListServicesRequest()));
  SWARM_ASSIGN_OR_RETURN(const auto services, ServicesThatWillWait(run, found));
  SWARM_ASSIGN_OR_RETURN(const std::string labels, TextOfLabels(run, found));
  (*spec->mutable_annotations()->mutable_labels())[std::string(defaults::kDefaultsLabel)] = to;

  std::string text = "From version " + from + " to " + to +
                     ", no task restarts, and there is no way back. With the new defaults:\n"
                     "- A task waits for the node that has its local volumes, and does not start "
                     "empty on another.\n";
  text += services.empty()
              ? "  At present, no service with such a volume has another node to go to.\n"
              : "  This affects these services. To exempt a service, give it the label "
                "swarm.volumes=disposable.\n";
  for (const std::string& name : services) text += "    " + Escaped(name) + "\n";
  text +=
      "- New services and replicas that mount the same volume run on the node that has it.\n"
      "- An image's VOLUME becomes a local volume, so its service waits too, though it is not "
      "listed.\n"
      "  Tasks that are already running still lose that data when they stop.\n"
      "- `swarmctl stack deploy` copies a project's small files to the nodes, and creates missing "
      "folders.\n"
      "  It treats restart, driver: bridge, container_name and links as Compose does. The last "
      "two\n"
      "  replace tasks at the next deployment. It refuses services that no node can run.\n";
  text += labels;
  text +=
      "A manager whose YAML file lists all of plugins.components needs {use: local-volumes}\n"
      "in that list. The labels also need the plugins schedules, autoscaler and image-updates.\n";
  return text;
}

void WarnIfDefaultsAreIgnored(Invocation& run, const pb::ListNodesResponse& nodes) {
  bool old_leader = false;
  for (const pb::Node& node : nodes.nodes()) {
    const Status knows = defaults::CheckManagerKnowsDefaults(node);
    if (knows.ok()) continue;
    run.Warn(knows.message());
    old_leader = old_leader || node.manager_status().leader();
  }
  if (old_leader) return;
  const auto found = AskLeaderForNotices(run, {});
  if (found.status().code() == Code::kUnimplemented) run.Warn(found.status().message());
}

}  // namespace swarm::ctl
