#include "request_checks.h"

#include <fmt/core.h>

#include <algorithm>
#include <concepts>
#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "access/checks.h"
#include "base/strings.h"
#include "field_table.h"
#include "model/service.h"
#include "ownership.h"
#include "planned_writes.h"
#include "service/payload_version.h"
#include "service_limits.h"
#include "swarm/store_errors.h"
#include "swarmd/v1/audit.pb.h"
#include "swarmd/v1/images.pb.h"
#include "swarmd/v1/lifecycle.pb.h"
#include "swarmd/v1/task_streams.pb.h"
#include "swarmkit/v1/control.calls.h"
#include "swarmkit/v1/logbroker.pb.h"
#include "task_output/query.h"
#include "validation/writes.h"
#include "volume_checks.h"

namespace swarm::access {
namespace {

Status Denied(std::string text) { return {Code::kPermissionDenied, std::move(text)}; }

std::string StacksText(const Lookups& lookups) {
  const Caller& caller = lookups.from.caller;
  return "the stacks of the grant " + caller.name + " (" + base::Join(caller.stacks, ", ") + ")";
}

// `object` may be null.
template <class Object>
Status CheckOwned(const Lookups& lookups, const std::string& kind, const std::string& id,
                  const std::shared_ptr<const Object>& object) {
  if (!object) return {Code::kNotFound, kind + " " + id + " not found"};
  bool owned = false;
  if constexpr (std::is_same_v<Object, pb::Task>) {
    owned = lookups.from.Owns(*object);
  } else {
    owned = lookups.from.Owns(object->spec().annotations());
  }
  return owned ? Status::Ok() : Denied(kind + " " + id + " is in none of " + StacksText(lookups));
}

Status CheckNew(const Lookups& lookups, const std::string& kind, const pb::Annotations& object) {
  const std::string subject = kind + " " + object.name();
  const std::string& stack = model::StackOf(object);
  if (!lookups.from.Owns(object)) {
    return Denied(subject + " would belong to none of " + StacksText(lookups) +
                  "\nhint: use `stack deploy` with such a stack, or add the label " + kStackLabel +
                  "=STACK and begin the name with STACK_");
  }
  if (!object.name().starts_with(stack + "_")) {
    return Denied(subject +
                  ": a deployer's names must begin with the name of their stack\nhint: name it " +
                  stack + "_" + object.name() + "; in a Compose file, leave out `name:`");
  }
  const std::string rival = lookups.names.ReservingStackOf(object.name(), stack);
  if (rival.empty()) return Status::Ok();
  return Denied(subject + ": names that begin with " + rival +
                "_ belong to another stack\nhint: choose another name");
}

// Adds the stack label if the request has none. A secret or config without that label belongs to
// the stack that its name begins with, as a volume does.
template <class Request>
Request WithStackOfName(const Lookups& lookups, Request request, Payload* payload) {
  pb::Annotations& object = *request.mutable_spec()->mutable_annotations();
  const std::string stack =
      model::StackOf(object).empty() ? lookups.names.StackOfVolume(object.name()) : "";
  if (stack.empty()) return request;
  model::SetStack(stack, object.mutable_labels());
  *payload = Payload::Of(Request(request));
  return request;
}

Status CheckSameNameAndStack(const std::string& kind, const pb::Annotations& from,
                             const pb::Annotations& to) {
  if (model::StackOf(from) == model::StackOf(to) && from.name() == to.name()) return Status::Ok();
  return Denied(kind + " " + from.name() + ": a deployer cannot change its name or its label " +
                kStackLabel);
}

// Refuses version labels that do not fit the object's name, or that make it a version of another
// stack's object. These labels decide which object a stack gets when it asks for a secret or config
// by name. `stored` is empty for a new object.
template <class Object>
Status CheckVersionLabels(const Lookups& lookups, const std::string& kind,
                          const pb::Annotations& object, const pb::Annotations& stored) {
  const auto adds = [&](const option::Option<std::string_view>& label) {
    return !label.In(object).value_or("").empty() && label.In(object) != label.In(stored);
  };
  if (!adds(option::kVersionOf) && !adds(option::kVersionDeployed)) return Status::Ok();
  const std::string& name = services::NameInStack(object);
  const std::string_view claimed = option::kVersionOf.In(object).value_or("");
  if (!claimed.empty() && claimed != name) {
    return Denied(
        fmt::format("{} {} is not a version of {}\nhint: leave out the label {}; `stack deploy` "
                    "sets it when the content changes",
                    kind, object.name(), claimed, option::kVersionOf.key));
  }
  SWARM_ASSIGN_OR_RETURN(const auto all, lookups.from.view->Find<Object>(By::NamePrefix(name)));
  const auto is_foreign = [&](const auto& other) {
    return services::NameInStack(*other) == name && !lookups.from.Owns(other->spec().annotations());
  };
  if (std::ranges::none_of(all, is_foreign)) return Status::Ok();
  return Denied(kind + " " + object.name() + " cannot be a version of " + name +
                ", which is in none of " + StacksText(lookups) + "\nhint: choose another name");
}

bool IsSingleRun(const pb::ServiceSpec& spec) {
  return model::Of(spec).IsOneOff() && spec.has_replicated_job() &&
         spec.replicated_job().total_completions() <= 1 &&
         spec.replicated_job().max_concurrent() <= 1;
}

// Refuses the fields that a deployer may not set. `swarmctl run` copies a service into a one-off
// job. That job may keep such fields of the original service, but only while it remains a one-off
// job.
Status CheckServiceFields(const Viewpoint& from, const pb::ServiceSpec& spec,
                          const pb::ServiceSpec* stored) {
  const std::string subject = "service " + spec.annotations().name();
  if (stored != nullptr) {
    const bool outlives_run = IsSingleRun(*stored) && !IsSingleRun(spec);
    return CheckFields(from, subject, spec, outlives_run ? nullptr : stored);
  }
  // A one-off job normally starts only when a client attaches, and attaching needs the permission
  // `exec`. A node that does not support such jobs would start the command without a client, so
  // creating the job needs that permission too.
  if (model::Of(spec).IsOneOff()) SWARM_RETURN_IF_ERROR(CheckMayEnter(from));
  if (!IsSingleRun(spec)) return CheckFields(from, subject, spec, nullptr);
  const std::string original(model::Of(spec).Value(option::kRunOf));
  SWARM_ASSIGN_OR_RETURN(const auto found, from.view->Find<pb::Service>(By::Name(original)));
  pb::ServiceSpec copied;
  if (!found.empty() && from.Owns(found.front()->spec().annotations()) &&
      !model::Of(*found.front()).IsOneOff()) {
    *copied.mutable_task() = found.front()->spec().task();
  }
  return CheckFields(from, subject, spec, &copied);
}

// Checks the stack label of volume mounts. A node reports this label, and the volume is then listed
// with that stack.
Status CheckStackOfMounts(const Lookups& lookups, const pb::ServiceSpec& spec) {
  for (const model::Mount& mount : model::Of(spec).Mounts()) {
    const std::string* stack = mount.declaring_stack();
    if (stack == nullptr || lookups.from.caller.Sees(*stack)) continue;
    return Denied("service " + spec.annotations().name() + ": the label " + kStackLabel +
                  " of its volume " + mount.spec().source() + " names none of " +
                  StacksText(lookups));
  }
  return Status::Ok();
}

bool HasNewAddress(const pb::NetworkAttachmentConfig& wanted, const pb::ServiceSpec* stored) {
  const auto has_it = [&wanted](const pb::NetworkAttachmentConfig* one) {
    return one->target() == wanted.target() &&
           std::ranges::equal(one->addresses(), wanted.addresses());
  };
  return !wanted.addresses().empty() &&
         (stored == nullptr || std::ranges::none_of(AttachmentsOf(*stored), has_it));
}

// `stored` may be null. `writes` is false for a dry run (see IsCheck).
Status CheckServiceSpec(Lookups& lookups, const pb::ServiceSpec& spec,
                        const pb::ServiceSpec* stored, bool writes) {
  SWARM_RETURN_IF_ERROR(CheckSize(spec));
  // Tools identify the stack of a container by this label.
  if (lookups.from.NamesForeignStack(spec.task().container().labels())) {
    return Denied("service " + spec.annotations().name() + ": the label " + kStackLabel +
                  " of its containers names none of " + StacksText(lookups));
  }
  SWARM_RETURN_IF_ERROR(CheckReach(lookups, spec, stored));
  SWARM_RETURN_IF_ERROR(CheckImageOwner(lookups, spec, stored));
  SWARM_RETURN_IF_ERROR(CheckStackOfMounts(lookups, spec));
  SWARM_RETURN_IF_ERROR(CheckServiceFields(lookups.from, spec, stored));
  SWARM_RETURN_IF_ERROR(CheckNearLabel(lookups, spec, stored));
  SWARM_RETURN_IF_ERROR(CheckContainerName(lookups, spec, stored));
  // Managers store a service without checking that its networks exist. So check that here, except
  // in a dry run, which may name a network that is only planned.
  for (const pb::NetworkAttachmentConfig* attachment : AttachmentsOf(spec)) {
    const auto network = lookups.Find<pb::Network>(attachment->target());
    if (writes && !network) {
      return {Code::kNotFound, "network " + attachment->target() + " not found"};
    }
    // Other teams may trust an address of a shared network.
    if (network && !lookups.from.Owns(network->spec().annotations()) &&
        HasNewAddress(*attachment, stored)) {
      return Denied("service " + spec.annotations().name() +
                    ": a deployer cannot choose addresses on the shared network " +
                    network->spec().annotations().name() +
                    "\nhint: remove ipv4_address, or ask an administrator to deploy it once");
    }
  }
  return CheckAliases(lookups, spec, stored);
}

Status Check(Lookups& lookups, const pb::CreateServiceRequest& request, Payload* payload) {
  SWARM_RETURN_IF_ERROR(CheckNew(lookups, "service", request.spec().annotations()));
  const bool writes = !IsCheck(pb::Control::kCreateService.path, *payload);
  const auto passed = std::make_shared<pb::CreateServiceRequest>(request);
  LeaveOutShortAlias(lookups, passed->mutable_spec(), nullptr);
  *payload = Payload::FromMessage(passed);
  return CheckServiceSpec(lookups, passed->spec(), nullptr, writes);
}

Status Check(Lookups& lookups, const pb::UpdateServiceRequest& request, Payload* payload) {
  const auto service = lookups.Current<pb::Service>(request.service_id());
  SWARM_RETURN_IF_ERROR(CheckOwned(lookups, "service", request.service_id(), service));
  // The leader compares the version again, so it replaces exactly what is checked here.
  const std::uint64_t version = request.service_version().index();
  if (version != kCheckVersion && version != service->meta().version().index()) {
    return {Code::kUnknown, std::string(store_errors::kSequenceConflict)};
  }
  const bool back = request.rollback() == pb::UpdateServiceRequest::PREVIOUS;
  if (back && !service->has_previous_spec()) return Status::Ok();  // the leader refuses it
  const auto passed = std::make_shared<pb::UpdateServiceRequest>(request);
  if (!back) LeaveOutShortAlias(lookups, passed->mutable_spec(), &service->spec());
  *payload = Payload::FromMessage(passed);
  const pb::ServiceSpec& spec = back ? service->previous_spec() : passed->spec();
  SWARM_RETURN_IF_ERROR(
      CheckSameNameAndStack("service", service->spec().annotations(), spec.annotations()));
  return CheckServiceSpec(lookups, spec, &service->spec(), version != kCheckVersion);
}

template <class Request>
  requires std::same_as<Request, pb::RemoveServiceRequest> ||
           std::same_as<Request, swarmd::v1::StopServiceRequest> ||
           std::same_as<Request, swarmd::v1::StartServiceRequest> ||
           std::same_as<Request, swarmd::v1::AnnounceStopRequest>
Status Check(Lookups& lookups, const Request& request, Payload* /*payload*/) {
  const std::string& id = request.service_id();
  return CheckOwned(lookups, "service", id, lookups.Current<pb::Service>(id));
}

Status Check(Lookups& lookups, const pb::ListServiceStatusesRequest& request, Payload* payload) {
  pb::ListServiceStatusesRequest own;
  for (const std::string& id : request.services()) {
    const auto service = lookups.Find<pb::Service>(id);
    if (service && lookups.from.Owns(service->spec().annotations())) own.add_services(id);
  }
  *payload = Payload::Of(std::move(own));
  return Status::Ok();
}

Status Check(Lookups& lookups, const pb::RemoveTaskRequest& request, Payload* /*payload*/) {
  return CheckOwned(lookups, "task", request.task_id(), lookups.Find<pb::Task>(request.task_id()));
}

// Allows only plain overlay networks: other drivers reach the node's own networks, and a chosen
// VXLAN ID could join another stack's network.
Status Check(Lookups& lookups, const pb::CreateNetworkRequest& request, Payload* /*payload*/) {
  const pb::NetworkSpec& spec = request.spec();
  SWARM_RETURN_IF_ERROR(CheckNew(lookups, "network", spec.annotations()));
  const auto refuse = [&spec](const std::string& what) {
    return Denied("network " + spec.annotations().name() + ": a deployer's network cannot have " +
                  what +
                  "\nhint: use a plain overlay network, or ask an administrator to create "
                  "this one with the label of your stack");
  };
  const std::string& driver = spec.driver_config().name();
  if (!driver.empty() && driver != "overlay") return refuse("the driver " + driver);
  if (spec.ingress()) return refuse("the role of the ingress network");
  if (!spec.network().empty()) return refuse("the configuration of another network");
  const pb::Driver& ipam = spec.ipam().driver();
  if ((!ipam.name().empty() && ipam.name() != "default") || !ipam.options().empty()) {
    return refuse("an IPAM driver or its options");
  }
  for (const auto& [option, value] : spec.driver_config().options()) {
    if (option != "encrypted" && option != "com.docker.network.driver.mtu") {
      return refuse("the option " + option);
    }
  }
  return CheckFields(lookups.from, "network " + spec.annotations().name(), spec, nullptr);
}

Status Check(Lookups& lookups, const pb::RemoveNetworkRequest& request, Payload* payload) {
  pb::RemoveNetworkRequest by_id;
  by_id.set_network_id(request.network_id());
  *payload = Payload::Of(std::move(by_id));
  const std::string& id = request.network_id();
  return CheckOwned(lookups, "network", id, lookups.Current<pb::Network>(id));
}

Status Check(Lookups& lookups, const pb::CreateSecretRequest& given, Payload* payload) {
  const auto request = WithStackOfName(lookups, given, payload);
  SWARM_RETURN_IF_ERROR(CheckNew(lookups, "secret", request.spec().annotations()));
  SWARM_RETURN_IF_ERROR(CheckFields(lookups.from, "secret " + request.spec().annotations().name(),
                                    request.spec(), nullptr));
  SWARM_RETURN_IF_ERROR(
      CheckVersionLabels<pb::Secret>(lookups, "secret", request.spec().annotations(), {}));
  if (!request.spec().has_driver()) return Status::Ok();
  return Denied("secret " + request.spec().annotations().name() +
                ": a deployer's secret cannot have a driver, which could read the secrets of "
                "others\nhint: ask an administrator to create it with the label of your stack");
}

Status Check(Lookups& lookups, const pb::UpdateSecretRequest& request, Payload* /*payload*/) {
  const auto secret = lookups.Current<pb::Secret>(request.secret_id());
  SWARM_RETURN_IF_ERROR(CheckOwned(lookups, "secret", request.secret_id(), secret));
  // A secret driver chooses the value by the secret's labels, so a deployer who changed the labels
  // could get another value. An update with kCheckVersion is never applied.
  if (secret->spec().has_driver() && request.secret_version().index() != kCheckVersion) {
    return Denied("secret " + secret->spec().annotations().name() +
                  " has a driver, so only an administrator can change it");
  }
  const pb::Annotations& stored = secret->spec().annotations();
  SWARM_RETURN_IF_ERROR(CheckSameNameAndStack("secret", stored, request.spec().annotations()));
  SWARM_RETURN_IF_ERROR(CheckFields(lookups.from, "secret " + request.spec().annotations().name(),
                                    request.spec(), &secret->spec()));
  return CheckVersionLabels<pb::Secret>(lookups, "secret", request.spec().annotations(), stored);
}

Status Check(Lookups& lookups, const pb::RemoveSecretRequest& request, Payload* /*payload*/) {
  const std::string& id = request.secret_id();
  return CheckOwned(lookups, "secret", id, lookups.Current<pb::Secret>(id));
}

Status Check(Lookups& lookups, const pb::CreateConfigRequest& given, Payload* payload) {
  const auto request = WithStackOfName(lookups, given, payload);
  SWARM_RETURN_IF_ERROR(CheckNew(lookups, "config", request.spec().annotations()));
  SWARM_RETURN_IF_ERROR(CheckFields(lookups.from, "config " + request.spec().annotations().name(),
                                    request.spec(), nullptr));
  return CheckVersionLabels<pb::Config>(lookups, "config", request.spec().annotations(), {});
}

Status Check(Lookups& lookups, const pb::UpdateConfigRequest& request, Payload* /*payload*/) {
  const auto config = lookups.Current<pb::Config>(request.config_id());
  SWARM_RETURN_IF_ERROR(CheckOwned(lookups, "config", request.config_id(), config));
  const pb::Annotations& stored = config->spec().annotations();
  SWARM_RETURN_IF_ERROR(CheckSameNameAndStack("config", stored, request.spec().annotations()));
  SWARM_RETURN_IF_ERROR(CheckFields(lookups.from, "config " + request.spec().annotations().name(),
                                    request.spec(), &config->spec()));
  return CheckVersionLabels<pb::Config>(lookups, "config", request.spec().annotations(), stored);
}

Status Check(Lookups& lookups, const pb::RemoveConfigRequest& request, Payload* /*payload*/) {
  const std::string& id = request.config_id();
  return CheckOwned(lookups, "config", id, lookups.Current<pb::Config>(id));
}

Status Check(Lookups& lookups, const pb::SubscribeLogsRequest& request, Payload* /*payload*/) {
  const pb::LogSelector& selector = request.selector();
  // Service names in the query need no check here. They select the retained logs of removed tasks,
  // and the nodes compare the stack of those logs with the grant.
  const auto query = task_output::Attached<task_output::LogQuery>(request.options());
  if (!selector.node_ids().empty() ||
      (selector.service_ids().empty() && selector.task_ids().empty() &&
       (!query || query->service_names().empty()))) {
    return Denied("the logs of a whole node are not limited to " + StacksText(lookups) +
                  "\nhint: name services or tasks");
  }
  for (const std::string& id : selector.service_ids()) {
    SWARM_RETURN_IF_ERROR(CheckOwned(lookups, "service", id, lookups.Find<pb::Service>(id)));
  }
  for (const std::string& id : selector.task_ids()) {
    SWARM_RETURN_IF_ERROR(CheckOwned(lookups, "task", id, lookups.Find<pb::Task>(id)));
  }
  return Status::Ok();
}

// A caller who enters a task (exec, cp or port-forward) gains all the task's access, so the task is
// checked like a new service.
Status Check(Lookups& lookups, const swarmd::v1::TaskStreamRequest& request, Payload* /*payload*/) {
  const auto task = lookups.Find<pb::Task>(request.task_id());
  SWARM_RETURN_IF_ERROR(CheckOwned(lookups, "task", request.task_id(), task));
  pb::ServiceSpec spec;
  *spec.mutable_annotations() = task->service_annotations();
  *spec.mutable_task() = task->spec();
  // The task's networks include those from the service's deprecated `networks` field.
  for (const pb::NetworkAttachment& attachment : task->networks()) {
    if (attachment.network().spec().ingress()) continue;
    spec.mutable_task()->add_networks()->set_target(attachment.network().id());
  }
  const Status reach = CheckReach(lookups, spec, nullptr);
  return reach.ok() ? reach : reach.WithContext("a deployer cannot enter task " + task->id());
}

Status Check(Lookups& lookups, const swarmd::v1::ListRecordsRequest& request, Payload* payload) {
  swarmd::v1::ListRecordsRequest own = request;
  const auto& stacks = lookups.from.caller.stacks;
  own.mutable_visible_stacks()->Assign(stacks.begin(), stacks.end());
  *payload = Payload::Of(std::move(own));
  return Status::Ok();
}

// Only the owner may load under a name, because a loaded image takes precedence over a registry's
// for every service of the cluster.
Status CheckImageName(Lookups& lookups, const std::string& name) {
  if (lookups.names.OwnsImage(name)) return CheckUsersOfImage(lookups, name);
  return Denied(
      (name.empty() ? "an archive's own names do" : "the image " + name + " does") +
      " not belong to " + StacksText(lookups) +
      "\nhint: name the image STACK, STACK/NAME, STACK-NAME or STACK_NAME, with --name or "
      "`image:`. It cannot be a name that other stacks run or commonly pull, unless an "
      "administrator gives it to your stack with `swarmctl image owner`");
}

Status Check(Lookups& lookups, const swarmd::v1::LoadImagesRequest& request, Payload* /*payload*/) {
  return CheckImageName(lookups, request.name());
}

Status Check(Lookups& lookups, const swarmd::v1::RemoveImageRequest& request, Payload* payload) {
  // Add the default tag, because a bare name such as "db" also matches every image whose ID has
  // that prefix.
  swarmd::v1::RemoveImageRequest tagged = request;
  if (!request.image().contains(':')) tagged.set_image(request.image() + ":latest");
  *payload = Payload::Of(std::move(tagged));
  return CheckImageName(lookups, request.image());
}

Status Check(Lookups& lookups, const swarmd::v1::CreateLocalVolumeRequest& request,
             Payload* /*payload*/) {
  return CheckNewVolume(lookups, request);
}

Status Check(Lookups& lookups, const swarmd::v1::LocalVolumeRequest& request,
             Payload* /*payload*/) {
  return CheckOwnVolume(lookups, request.name());
}

Status Check(Lookups& lookups, const swarmd::v1::ExportLocalVolumeRequest& request,
             Payload* /*payload*/) {
  return CheckOwnVolume(lookups, request.name());
}

Status Check(Lookups& lookups, const swarmd::v1::InspectCopiedVolumeRequest& request,
             Payload* /*payload*/) {
  return CheckOwnVolume(lookups, request.name());
}

Status Check(Lookups& lookups, const swarmd::v1::ImportLocalVolumeRequest& request,
             Payload* /*payload*/) {
  for (const swarmd::v1::LocalVolume& copy : request.restored()) {
    SWARM_RETURN_IF_ERROR(CheckOwnVolume(lookups, copy.volume().name()));
    SWARM_RETURN_IF_ERROR(CheckOwnStack(lookups, copy.stack()));
  }
  if (request.name().empty() && !request.restored().empty()) return Status::Ok();
  return CheckOwnVolume(lookups, request.name());
}

Status Check(Lookups& lookups, const swarmd::v1::MoveLocalVolumeRequest& request,
             Payload* /*payload*/) {
  return CheckOwnVolume(lookups, request.name());
}

Status Check(Lookups& lookups, const swarmd::v1::CopyLocalVolumeRequest& request,
             Payload* /*payload*/) {
  SWARM_RETURN_IF_ERROR(CheckOwnVolume(lookups, request.name()));
  return CheckOwnVolume(lookups, request.target_name());
}

// The services must be the caller's, because the answer reveals every volume that services with the
// request's names mount or have mounted.
Status Check(Lookups& lookups, const swarmd::v1::DataPlanRequest& request, Payload* /*payload*/) {
  SWARM_RETURN_IF_ERROR(CheckOwnStack(lookups, request.stack()));
  if (request.services_size() > validation::kMaxWrites)
    return Denied("a plan has too many services");
  for (const auto& service : request.services()) {
    const std::string& name = service.spec().annotations().name();
    SWARM_ASSIGN_OR_RETURN(const auto stored, lookups.from.view->Find<pb::Service>(By::Name(name)));
    const pb::ServiceSpec* before = stored.empty() ? nullptr : &stored.front()->spec();
    if (!lookups.names.OwnsService(name) || model::StackOf(service) != request.stack())
      return Denied("service " + name + " is not in the stack " + request.stack());
    SWARM_RETURN_IF_ERROR(CheckSize(service.spec()));
    SWARM_RETURN_IF_ERROR(CheckReach(lookups, service.spec(), before));
  }
  return Status::Ok();
}

template <class Request>
Status WithinStacks(Lookups& lookups, Payload* request) {
  SWARM_ASSIGN_OR_RETURN(const auto parsed, request->As<Request>());
  // Re-serialize the parsed message, so that the leader gets exactly what was checked, even if its
  // parser would read the original bytes differently.
  *request = Payload::FromMessage(parsed);
  return Check(lookups, *parsed, request);
}

template <class... Requests>
RequestCheck CheckAmong(const google::protobuf::Descriptor& type) {
  static const std::map<const google::protobuf::Descriptor*, RequestCheck> checks = {
      {Requests::descriptor(), WithinStacks<Requests>}...};
  const auto found = checks.find(&type);
  return found != checks.end() ? found->second : nullptr;
}

// The first piece of an archive names the image, and has been checked. Later pieces must not name
// an image.
Status CheckLaterPiece(Payload* piece) {
  SWARM_ASSIGN_OR_RETURN(const auto parsed, piece->As<swarmd::v1::LoadImagesRequest>());
  if (!parsed->name().empty())
    return Denied("only the first piece of an archive may name its image");
  *piece = Payload::FromMessage(parsed);
  return Status::Ok();
}

}  // namespace

Status CheckMayEnter(const Viewpoint& from) {
  const privileges::Asked exec{privileges::Kind::kExec, ""};
  if (from.Permits(exec, nullptr)) return Status::Ok();
  return privileges::Refusal(from.caller.name, {exec},
                             "it cannot use exec, run, cp and port-forward", from.caller.name,
                             "the grant");
}

Status CheckOwnStack(const Lookups& lookups, const std::string& stack) {
  if (lookups.from.caller.Sees(stack)) return Status::Ok();
  return Denied("stack " + stack + " is none of " + StacksText(lookups));
}

RequestCheck CheckFor(const google::protobuf::Descriptor& request) {
  if (&request == validation::Request::descriptor()) return CheckPlannedWrites;
  return CheckAmong<pb::CreateServiceRequest, pb::UpdateServiceRequest, pb::RemoveServiceRequest,
                    swarmd::v1::StopServiceRequest, swarmd::v1::StartServiceRequest,
                    swarmd::v1::AnnounceStopRequest, pb::ListServiceStatusesRequest,
                    pb::RemoveTaskRequest, pb::CreateNetworkRequest, pb::RemoveNetworkRequest,
                    pb::CreateSecretRequest, pb::UpdateSecretRequest, pb::RemoveSecretRequest,
                    pb::CreateConfigRequest, pb::UpdateConfigRequest, pb::RemoveConfigRequest,
                    pb::SubscribeLogsRequest, swarmd::v1::TaskStreamRequest,
                    swarmd::v1::ListRecordsRequest, swarmd::v1::LoadImagesRequest,
                    swarmd::v1::RemoveImageRequest, swarmd::v1::CreateLocalVolumeRequest,
                    swarmd::v1::LocalVolumeRequest, swarmd::v1::ExportLocalVolumeRequest,
                    swarmd::v1::InspectCopiedVolumeRequest, swarmd::v1::ImportLocalVolumeRequest,
                    swarmd::v1::MoveLocalVolumeRequest, swarmd::v1::CopyLocalVolumeRequest,
                    swarmd::v1::DataPlanRequest>(request);
}

LaterCheck LaterCheckFor(const google::protobuf::Descriptor& request) {
  if (&request == swarmd::v1::LoadImagesRequest::descriptor()) return CheckLaterPiece;
  return &request == swarmd::v1::ImportLocalVolumeRequest::descriptor() ? CheckLaterImport
                                                                        : nullptr;
}

}  // namespace swarm::access
