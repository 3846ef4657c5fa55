#include "visibility.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "access/redaction.h"
#include "access/task_error.h"
#include "conditions/faults.h"
#include "ownership.h"
#include "service/payload_version.h"
#include "swarmd/v1/audit.pb.h"
#include "swarmd/v1/images.pb.h"
#include "swarmd/v1/local_volumes.pb.h"
#include "swarmd/v1/task_lists.pb.h"
#include "swarmd/v1/usage.pb.h"
#include "swarmd/v1/variables.pb.h"
#include "swarmkit/v1/control.pb.h"
#include "swarmkit/v1/logbroker.pb.h"
#include "swarmkit/v1/watch.pb.h"

namespace swarm::access {
namespace {

namespace v1 = ::swarmd::v1;

bool IsViewer(const Viewpoint& from) { return from.caller.role == Role::kViewer; }

bool OwnsOrMayUse(const Viewpoint& from, const pb::Annotations& object, privileges::Kind kind) {
  return from.Owns(object) || from.Permits({kind, object.name()}, nullptr);
}

// The permission for a secret or config covers all its versions.
bool SeesPayload(const Viewpoint& from, const pb::Annotations& object, privileges::Kind kind) {
  return OwnsOrMayUse(from, object, kind) ||
         from.Permits({kind, services::NameInStack(object)}, nullptr);
}

// Each Show overload copies the parts of an object that the caller may see. If the caller may see
// nothing, it returns false and leaves `out` unchanged.

bool Show(const Viewpoint& from, const pb::Node& node, pb::Node* out) {
  *out = node;
  if (from.caller.stacks.empty()) return true;
  // The attachments list the networks of all stacks.
  out->clear_attachments();
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
  out->clear_attachment();
#pragma GCC diagnostic pop
  // Hide the faults that quote warnings from the node's log, because they may concern any stack.
  if (out->has_description())
    conditions::Clear(conditions::FaultKind::kLogged, out->mutable_description());
  return true;
}

// Copies only the listed fields, so that a field which is added later stays hidden.
bool Show(const Viewpoint& /*from*/, const pb::Cluster& cluster, pb::Cluster* out) {
  out->set_id(cluster.id());
  *out->mutable_meta() = cluster.meta();
  pb::ClusterSpec& spec = *out->mutable_spec();
  *spec.mutable_annotations() = cluster.spec().annotations();
  *spec.mutable_orchestration() = cluster.spec().orchestration();
  *spec.mutable_raft() = cluster.spec().raft();
  *spec.mutable_dispatcher() = cluster.spec().dispatcher();
  *spec.mutable_encryption_config() = cluster.spec().encryption_config();
  *spec.mutable_ca_config()->mutable_node_cert_expiry() =
      cluster.spec().ca_config().node_cert_expiry();
  if (cluster.spec().task_defaults().has_log_driver()) {
    *spec.mutable_task_defaults() = cluster.spec().task_defaults();
    HideValues(spec.mutable_task_defaults()->mutable_log_driver());
  }
  pb::RootCA& root = *out->mutable_root_ca();
  root.set_ca_cert(cluster.root_ca().ca_cert());
  root.set_ca_cert_hash(cluster.root_ca().ca_cert_hash());
  if (cluster.root_ca().has_root_rotation()) {
    root.mutable_root_rotation()->set_ca_cert(cluster.root_ca().root_rotation().ca_cert());
  }
  *out->mutable_defaultaddresspool() = cluster.defaultaddresspool();
  out->set_subnetsize(cluster.subnetsize());
  out->set_vxlanudpport(cluster.vxlanudpport());
  return true;
}

bool Show(const Viewpoint& from, const pb::Service& service, pb::Service* out) {
  if (!from.Owns(service.spec().annotations())) return false;
  *out = service;
  // Hide the previous spec if an administrator has moved the service here from another stack.
  if (!from.Owns(service.previous_spec().annotations())) out->clear_previous_spec();
  if (!IsViewer(from)) return true;
  HideValues(out->mutable_spec());
  if (out->has_previous_spec()) HideValues(out->mutable_previous_spec());
  return true;
}

bool Show(const Viewpoint& from, const pb::Task& task, pb::Task* out) {
  if (!from.Owns(task)) return false;
  *out = task;
  // The log driver may be the cluster's default, which belongs to no stack.
  if (out->has_log_driver()) HideValues(out->mutable_log_driver());
  if (IsViewer(from) && out->has_spec()) HideValues(out->mutable_spec());
  const std::string& error = task.status().err();
  if (error.empty()) return true;
  if (IsViewer(from)) {
    out->mutable_status()->set_err(ErrorWithoutValues(error, task.spec(), &task.log_driver()));
  } else if (!task.spec().has_log_driver()) {
    out->mutable_status()->set_err(ErrorWithoutValuesOf(error, task.log_driver()));
  }
  return true;
}

bool Show(const Viewpoint& from, const pb::Network& network, pb::Network* out) {
  // The ingress, host and bridge networks are visible to all, because clients look for them. Also,
  // a deployer who names the host network should get the reason for the refusal, not "not found".
  const bool bridge = network.spec().annotations().name() == "bridge" &&
                      network.spec().driver_config().name() == "bridge";
  const bool shared = network.spec().ingress() || IsHostNetwork(network) || bridge;
  if (!shared && !OwnsOrMayUse(from, network.spec().annotations(), privileges::Kind::kNetwork)) {
    return false;
  }
  *out = network;
  return true;
}

bool Show(const Viewpoint& from, const pb::Secret& secret, pb::Secret* out) {
  if (!SeesPayload(from, secret.spec().annotations(), privileges::Kind::kSecret)) return false;
  *out = secret;
  HideValues(out->mutable_spec());
  return true;
}

bool Show(const Viewpoint& from, const pb::Config& config, pb::Config* out) {
  if (!SeesPayload(from, config.spec().annotations(), privileges::Kind::kConfig)) return false;
  *out = config;
  if (IsViewer(from)) HideValues(out->mutable_spec());
  return true;
}

bool Show(const Viewpoint& from, const pb::Volume& volume, pb::Volume* out) {
  if (!OwnsOrMayUse(from, volume.spec().annotations(), privileges::Kind::kVolume)) return false;
  *out = volume;
  HideValues(out->mutable_spec());
  // Storage plugins keep addresses and logins in these contexts.
  if (out->has_volume_info()) out->mutable_volume_info()->clear_volume_context();
  for (auto& status : *out->mutable_publish_status()) status.clear_publish_context();
  return true;
}

// Resource and Extension objects are never shown, because resources hold keys and grants. Only
// admins see them.
bool Show(const Viewpoint& from, const pb::Object& object, pb::Object* out) {
  if (object.has_node()) return Show(from, object.node(), out->mutable_node());
  if (object.has_cluster()) return Show(from, object.cluster(), out->mutable_cluster());
  if (object.has_service()) return Show(from, object.service(), out->mutable_service());
  if (object.has_task()) return Show(from, object.task(), out->mutable_task());
  if (object.has_network()) return Show(from, object.network(), out->mutable_network());
  if (object.has_secret()) return Show(from, object.secret(), out->mutable_secret());
  if (object.has_config()) return Show(from, object.config(), out->mutable_config());
  return object.has_volume() && Show(from, object.volume(), out->mutable_volume());
}

bool Show(const Viewpoint& from, const pb::WatchMessage::Event& event,
          pb::WatchMessage::Event* out) {
  pb::Object object;
  if (!Show(from, event.object(), &object)) return false;
  out->set_action(event.action());
  *out->mutable_object() = std::move(object);
  if (!Show(from, event.old_object(), out->mutable_old_object())) out->clear_old_object();
  return true;
}

template <class Row>
  requires requires(const Row& row) { row.stack(); }
bool Show(const Viewpoint& from, const Row& row, Row* out) {
  if (!from.caller.Sees(row.stack())) return false;
  *out = row;
  return true;
}

// An image belongs to no stack, so a grant sees the records of its own image operations.
bool Show(const Viewpoint& from, const v1::AuditRecord& record, v1::AuditRecord* out) {
  const bool own_image = record.kind() == "image" && from.caller.kind == Caller::Kind::kGrant &&
                         record.user_kind() == "grant" && record.user() == from.caller.name;
  if (!own_image && !from.caller.Sees(record.stack())) return false;
  *out = record;
  return true;
}

template <class List>
void ShowAll(const Viewpoint& from, const List& objects, List* out) {
  for (const auto& object : objects) {
    if (!Show(from, object, out->Add())) out->RemoveLast();
  }
}

// An object of another stack is reported as not found.
template <class Object>
Status ShowOne(const Viewpoint& from, const char* kind, const Object& object, Object* out) {
  if (Show(from, object, out)) return Status::Ok();
  return {Code::kNotFound, std::string(kind) + " " + object.id() + " not found"};
}

// Each Fill copies what the caller may see of a response.

#define SWARM_FILL_FOR(Type, one, many)                                   \
  Status Fill(const Viewpoint& from, const pb::Get##Type##Response& in,   \
              pb::Get##Type##Response* out) {                             \
    return ShowOne(from, #one, in.one(), out->mutable_##one());           \
  }                                                                       \
  Status Fill(const Viewpoint& from, const pb::List##Type##sResponse& in, \
              pb::List##Type##sResponse* out) {                           \
    ShowAll(from, in.many(), out->mutable_##many());                      \
    return Status::Ok();                                                  \
  }
SWARM_FILL_FOR(Cluster, cluster, clusters)
SWARM_FILL_FOR(Config, config, configs)
SWARM_FILL_FOR(Network, network, networks)
SWARM_FILL_FOR(Node, node, nodes)
SWARM_FILL_FOR(Secret, secret, secrets)
SWARM_FILL_FOR(Service, service, services)
SWARM_FILL_FOR(Task, task, tasks)
SWARM_FILL_FOR(Volume, volume, volumes)
#undef SWARM_FILL_FOR

Status Fill(const Viewpoint& from, const pb::UpdateServiceResponse& in,
            pb::UpdateServiceResponse* out) {
  // The unknown fields carry the warnings of admission servers.
  out->GetReflection()->MutableUnknownFields(out)->MergeFrom(
      in.GetReflection()->GetUnknownFields(in));
  return ShowOne(from, "service", in.service(), out->mutable_service());
}

Status Fill(const Viewpoint& from, const pb::WatchMessage& in, pb::WatchMessage* out) {
  ShowAll(from, in.events(), out->mutable_events());
  if (in.has_version()) *out->mutable_version() = in.version();
  return Status::Ok();
}

// Hides the attributes from viewers, because a log driver can add the values of environment
// variables to them.
Status Fill(const Viewpoint& from, const pb::SubscribeLogsMessage& in,
            pb::SubscribeLogsMessage* out) {
  *out = in;
  if (!IsViewer(from)) return Status::Ok();
  for (pb::LogMessage& message : *out->mutable_messages()) message.clear_attrs();
  return Status::Ok();
}

// Leaves out the size of the whole list, which also counts tasks that the caller cannot see.
Status Fill(const Viewpoint& from, const v1::TaskListPart& in, v1::TaskListPart* out) {
  ShowAll(from, in.tasks(), out->mutable_tasks());
  return Status::Ok();
}

Status Fill(const Viewpoint& from, const v1::GetTaskSummaryResponse& in,
            v1::GetTaskSummaryResponse* out) {
  ShowAll(from, in.services(), out->mutable_services());
  ShowAll(from, in.sample(), out->mutable_sample());
  // The per-node figures count the tasks of all stacks.
  if (from.caller.stacks.empty()) *out->mutable_nodes() = in.nodes();
  return Status::Ok();
}

Status Fill(const Viewpoint& from, const v1::GetUsageResponse& in, v1::GetUsageResponse* out) {
  ShowAll(from, in.services(), out->mutable_services());
  ShowAll(from, in.tasks(), out->mutable_tasks());
  *out->mutable_nodes() = in.nodes();
  out->set_interval_milliseconds(in.interval_milliseconds());
  return Status::Ok();
}

Status Fill(const Viewpoint& from, const v1::ListRecordsResponse& in,
            v1::ListRecordsResponse* out) {
  ShowAll(from, in.records(), out->mutable_records());
  *out->mutable_unread() = in.unread();
  return Status::Ok();
}

Status Fill(const Viewpoint& from, const v1::ListImagesResponse& in, v1::ListImagesResponse* out) {
  *out->mutable_warnings() = in.warnings();
  out->set_pins_tags(in.pins_tags());
  out->set_has_nodes_without_pins(in.has_nodes_without_pins());
  const Ownership names(from);
  for (const v1::Image& image : in.images()) {
    if (!from.caller.stacks.empty() && !names.SeesImage(image.name())) continue;
    v1::Image& shown = *out->add_images() = image;
    if (image.files_digest().empty() || from.caller.role == Role::kAdmin) continue;
    // The digest would confirm a guessed password. Clients still need to recognize a copy.
    if (from.caller.role == Role::kViewer || !names.OwnsImage(image.name()))
      shown.set_files_digest("hidden");
  }
  if (!in.has_of_stack() || !from.caller.Sees(in.of_stack().stack())) return Status::Ok();
  *out->mutable_of_stack() = in.of_stack();
  if (from.caller.stacks.empty()) return Status::Ok();
  // A stack learns what an engine has only under the names that its services have.
  std::set<std::string> used;
  for (const auto& [name, service] : in.of_stack().services()) used.insert(service.pin().image());
  for (v1::EngineReport& engine : *out->mutable_of_stack()->mutable_engines()) {
    for (v1::EngineReport::Network& network : *engine.mutable_networks())
      std::ranges::fill(*network.mutable_strangers(), "of another project");
    auto& tags = *engine.mutable_tags();
    const auto is_hidden = [&](const v1::EngineReport::Tag& tag) {
      return !used.contains(tag.name()) && !names.SeesImage(tag.name());
    };
    tags.erase(std::remove_if(tags.begin(), tags.end(), is_hidden), tags.end());
  }
  return Status::Ok();
}

// A copy is a local volume as it exists on one node.
bool SeesCopy(const Viewpoint& from, const Ownership& names, const v1::LocalVolume& copy) {
  const v1::NodeVolume& volume = copy.volume();
  if (volume.kind() == v1::NodeVolume::SLOT) {
    const auto service = from.view->Get<pb::Service>(volume.slot().service_id());
    if (service) return from.Owns(service->spec().annotations());
  }
  if (from.caller.stacks.empty()) return true;
  if (volume.kind() != v1::NodeVolume::NAMED) return from.caller.Sees(copy.stack());
  if (names.OwnsVolume(volume.name())) return true;
  // A stack sees a volume that an administrator has mounted for it, unless another stack owns it.
  const auto& owners = names.volumes().owners;
  const auto owner = owners.find(volume.name());
  return (from.caller.Sees(copy.stack()) &&
          (owner == owners.end() || owner->second.stack.empty())) ||
         from.Permits({privileges::Kind::kVolume, volume.name()}, nullptr);
}

// Hides the values of the volume's options, and removes its users in other stacks.
void RedactCopy(const Viewpoint& from, const Ownership& names, v1::LocalVolume* copy) {
  for (auto& [name, value] : *copy->mutable_volume()->mutable_options()) value = kHidden;
  if (from.caller.stacks.empty()) return;
  const auto keep_own = [&names](auto* list, const auto& service_of) {
    const auto foreign = [&](const auto& item) { return !names.OwnsService(service_of(item)); };
    list->erase(std::remove_if(list->begin(), list->end(), foreign), list->end());
  };
  keep_own(copy->mutable_claims(), [](const auto& claim) { return claim.service(); });
  keep_own(copy->mutable_services(), [](const std::string& service) { return service; });
  keep_own(copy->mutable_tasks(),
           [](const std::string& task) { return task.substr(0, task.find('.')); });
}

Status Fill(const Viewpoint& from, const v1::ListLocalVolumesResponse& in,
            v1::ListLocalVolumesResponse* out) {
  *out->mutable_warnings() = in.warnings();
  const Ownership names(from);
  for (const v1::LocalVolume& copy : in.volumes()) {
    if (!SeesCopy(from, names, copy)) continue;
    v1::LocalVolume* shown = out->add_volumes();
    *shown = copy;
    RedactCopy(from, names, shown);
  }
  return Status::Ok();
}

Status Fill(const Viewpoint& from, const v1::ListVolumeNoticesResponse& in,
            v1::ListVolumeNoticesResponse* out) {
  ShowAll(from, in.notices(), out->mutable_notices());
  return Status::Ok();
}

// The next two overloads fill responses to requests whose volume has already been checked.
Status Fill(const Viewpoint& from, const v1::LocalVolume& in, v1::LocalVolume* out) {
  *out = in;
  RedactCopy(from, Ownership(from), out);
  return Status::Ok();
}

Status Fill(const Viewpoint& from, const v1::VolumeTransfer& in, v1::VolumeTransfer* out) {
  *out = in;
  if (in.has_volume()) RedactCopy(from, Ownership(from), out->mutable_volume());
  return Status::Ok();
}

// A deployer gets the values, as it does in the specifications of its services.
Status Fill(const Viewpoint& from, const v1::StackVariables& in, v1::StackVariables* out) {
  if (!from.caller.Sees(in.stack())) return Status::Ok();
  *out = in;
  if (!IsViewer(from)) return Status::Ok();
  out->set_values_hidden(true);
  for (v1::StackVariable& variable : *out->mutable_variables()) variable.clear_value();
  return Status::Ok();
}

template <class Response>
Result<std::optional<Payload>> Visible(const Viewpoint& from, const Payload& answer) {
  SWARM_ASSIGN_OR_RETURN(const auto whole, answer.As<Response>());
  Response part;
  SWARM_RETURN_IF_ERROR(Fill(from, *whole, &part));
  // Drop a message whose events are all hidden. A watcher would take an empty message for the end
  // of the replayed history.
  if constexpr (std::is_same_v<Response, pb::WatchMessage>) {
    if (part.events().empty() && !whole->events().empty()) return std::optional<Payload>();
  }
  return std::optional(Payload::Of(std::move(part)));
}

template <class... Responses>
AnswerFilter FilterAmong(const google::protobuf::Descriptor& type) {
  static const std::map<const google::protobuf::Descriptor*, AnswerFilter> filters = {
      {Responses::descriptor(), Visible<Responses>}...};
  const auto found = filters.find(&type);
  return found != filters.end() ? found->second : nullptr;
}

}  // namespace

bool Viewpoint::Owns(const pb::Task& task) const {
  if (caller.stacks.empty()) return true;
  const auto service = view->Get<pb::Service>(task.service_id());
  return Owns(service ? service->spec().annotations() : task.service_annotations());
}

bool Viewpoint::Permits(const privileges::Asked& asked, const pb::Annotations* service) const {
  return policy != nullptr && caller.role == Role::kDeployer &&
         policy->PermitsGrant(caller.name, service, asked);
}

AnswerFilter FilterFor(const google::protobuf::Descriptor& response) {
  return FilterAmong<
      pb::GetClusterResponse, pb::ListClustersResponse, pb::GetConfigResponse,
      pb::ListConfigsResponse, pb::GetNetworkResponse, pb::ListNetworksResponse,
      pb::GetNodeResponse, pb::ListNodesResponse, pb::GetSecretResponse, pb::ListSecretsResponse,
      pb::GetServiceResponse, pb::ListServicesResponse, pb::GetTaskResponse, pb::ListTasksResponse,
      pb::GetVolumeResponse, pb::ListVolumesResponse, pb::UpdateServiceResponse, pb::WatchMessage,
      pb::SubscribeLogsMessage, v1::TaskListPart, v1::GetTaskSummaryResponse, v1::GetUsageResponse,
      v1::ListRecordsResponse, v1::ListImagesResponse, v1::ListLocalVolumesResponse,
      v1::ListVolumeNoticesResponse, v1::LocalVolume, v1::VolumeTransfer, v1::StackVariables>(
      response);
}

}  // namespace swarm::access
