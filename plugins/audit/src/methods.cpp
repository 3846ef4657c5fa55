#include "methods.h"

#include <absl/strings/str_cat.h>
#include <absl/strings/str_replace.h>
#include <google/protobuf/descriptor.h>

#include <algorithm>
#include <memory>
#include <mutex>
#include <unordered_map>
#include <utility>
#include <vector>

#include "access/checks.h"
#include "base/strings.h"
#include "field_changes.h"
#include "fields/options.h"
#include "fields/secret_fields.h"
#include "model/stack.h"
#include "swarm/check.h"
#include "swarm/store_errors.h"
#include "swarmd/v1/images.pb.h"
#include "swarmd/v1/task_streams.pb.h"
#include "swarmkit/v1/ca.pb.h"
#include "swarmkit/v1/control.pb.h"
#include "validation/writes.h"
#include "volumes/stored_copies.h"

namespace swarm::audit {

using google::protobuf::Message;

// A call with its messages parsed. `request` or `response` is null if it is absent or broken.
struct ParsedCall {
  const FinishedCall& call;
  const Message* request;
  const Message* response;
};

// Describes the calls of some methods. A method selects its describer by name, with the option
// `audit_as`.
struct Describer {
  // Which messages are parsed.
  enum Uses : unsigned char { kNoMessage = 0, kRequest = 1, kResponse = 2, kBoth = 3 };

  std::string_view name;
  // Adds the object and its changes. Returns false if the call needs no record.
  bool (*describe)(const ParsedCall& parsed, api::AuditRecord* record) = nullptr;
  Uses uses = kBoth;
  bool needs_view = false;
  RecordAt when = RecordAt::kFirstAnswer;
};

struct MethodRule : Describer {
  const google::protobuf::MethodDescriptor* method = nullptr;
};

namespace {

// Returns null if the payload is broken.
MessagePtr Parse(const google::protobuf::Descriptor& type, const Payload& payload) {
  // A fast path, because services are created in the thousands: Payload::As does not copy a message
  // that is already in memory.
  if (&type == pb::CreateServiceResponse::descriptor()) {
    const auto created = payload.As<pb::CreateServiceResponse>();
    return created.ok() ? *created : nullptr;
  }
  const auto message = fields::ParseAs(type, payload);
  return message.ok() ? *message : nullptr;
}

// Returns nullopt if no table has objects of this kind.
std::optional<Table> TableOfKind(std::string_view kind) {
  for (std::size_t i = 0; i < kTableCount; ++i) {
    if (TableName(static_cast<Table>(i)) == kind) return static_cast<Table>(i);
  }
  return std::nullopt;
}

// The messages of the control API have the same shape for all kinds of objects, so their fields are
// found by name. These functions accept null, and return null or "" for an absent field.
const Message* Child(const Message* parent, const std::string& name) {
  const auto* field = parent != nullptr ? parent->GetDescriptor()->FindFieldByName(name) : nullptr;
  if (field == nullptr || !parent->GetReflection()->HasField(*parent, field)) return nullptr;
  return &parent->GetReflection()->GetMessage(*parent, field);
}

std::string TextField(const Message* parent, const std::string& name) {
  const auto* field = parent != nullptr ? parent->GetDescriptor()->FindFieldByName(name) : nullptr;
  return field != nullptr ? parent->GetReflection()->GetString(*parent, field) : std::string();
}

// Returns the annotations of an object, or of a request that creates or updates an object.
const pb::Annotations* AnnotationsOf(const Message* holder) {
  const Message* spec = Child(holder, "spec");
  return static_cast<const pb::Annotations*>(Child(spec != nullptr ? spec : holder, "annotations"));
}

void SetNameAndStack(const pb::Annotations* annotations, api::AuditRecord* record) {
  if (annotations == nullptr) return;
  record->set_name(annotations->name());
  if (const std::string* stack = model::StackLabelIn(annotations->labels()))
    record->set_stack(*stack);
}

void SetObject(const Message* object, api::AuditRecord* record) {
  if (object == nullptr) return;
  record->set_id(TextField(object, "id"));
  SetNameAndStack(AnnotationsOf(object), record);
  if (record->kind() == "node" && record->name().empty()) {
    record->set_name(TextField(Child(object, "description"), "hostname"));
  }
  if (record->kind() == "resource") record->set_message("kind " + TextField(object, "kind"));
}

void SetTask(const FinishedCall& call, const std::string& id, api::AuditRecord* record) {
  record->set_id(id);
  const TaskPtr task = call.view ? call.view->GetTask(id) : nullptr;
  if (!task) return;
  // Prefer the service's current labels to the task's: the service may have moved to another stack.
  const auto service = call.view->Get<pb::Service>(task->service_id);
  SetNameAndStack(service ? &service->spec().annotations() : task->service_annotations.get(),
                  record);
  record->set_name(absl::StrCat(record->name(), ".",
                                task->slot != 0 ? absl::StrCat(task->slot) : task->node_id));
}

// Sets the object that the request names, and returns it as it was before the call, if it is known.
MessagePtr SetStoredObject(const ParsedCall& parsed, api::AuditRecord* record) {
  const FinishedCall& call = parsed.call;
  record->set_id(TextField(parsed.request, record->kind() + "_id"));
  record->set_name(TextField(parsed.request, "name"));
  const std::optional<Table> table = TableOfKind(record->kind());
  if (!call.view || !table) return nullptr;
  MessagePtr stored = call.view->GetMessage(*table, record->id());
  if (record->id().empty() && !record->name().empty()) {
    (void)call.view->FindMessages(*table, By::Name(record->name()),
                                  [&stored](const MessagePtr& found) {
                                    stored = found;
                                    return false;
                                  });
  }
  SetObject(stored.get(), record);
  return stored;
}

// Adds only the fields that most affect what a new service can do. Recording all fields would slow
// down the creation of services.
void AddEssentials(const pb::ServiceSpec& spec, api::AuditRecord* record) {
  const auto add = [record](std::string field, std::string value) {
    api::FieldChange* change = record->add_changes();
    change->set_field(std::move(field));
    change->set_new_value(std::move(value));
  };
  const pb::ContainerSpec& container = spec.task().container();
  if (!container.image().empty()) add("task.container.image", container.image());
  if (spec.task().has_generic()) add("task.generic.kind", spec.task().generic().kind());
  for (const auto& [key, value] : spec.annotations().labels()) {
    if (GivesPrivileges(key)) add("annotations.labels." + key, value);
  }
  for (const auto& [key, value] : container.labels()) {
    if (GivesPrivileges(key)) add("task.container.labels." + key, value);
  }
  // One of the networks may be the host network.
  for (const auto& network : spec.task().networks()) {
    add("task.networks", "target=" + network.target());
  }
  const bool has_profiles = container.has_privileges() && container.privileges().ByteSizeLong() > 0;
  if (container.mounts().empty() && container.capability_add().empty() &&
      container.secrets().empty() && !has_profiles) {
    return;
  }
  pb::ContainerSpec essentials;
  if (has_profiles) *essentials.mutable_privileges() = container.privileges();
  *essentials.mutable_mounts() = container.mounts();
  *essentials.mutable_capability_add() = container.capability_add();
  for (const pb::SecretReference& secret : container.secrets()) {
    essentials.add_secrets()->set_secret_name(secret.secret_name());
  }
  AddChanges(nullptr, essentials, "task.container.", record);
}

// The functions from here to kDescribers are the values of Describer::describe.
bool Created(const ParsedCall& parsed, api::AuditRecord* record) {
  const Message* made = Child(parsed.response, record->kind());
  SetObject(made != nullptr ? made : parsed.request, record);
  return true;
}

// Services are created in the thousands, so their fields are not looked up by name.
bool ServiceCreated(const ParsedCall& parsed, api::AuditRecord* record) {
  const auto* request = static_cast<const pb::CreateServiceRequest*>(parsed.request);
  const auto* response = static_cast<const pb::CreateServiceResponse*>(parsed.response);
  if (request == nullptr && response == nullptr) return true;
  if (response != nullptr) record->set_id(response->service().id());
  const pb::ServiceSpec& spec = response != nullptr ? response->service().spec() : request->spec();
  SetNameAndStack(&spec.annotations(), record);
  AddEssentials(spec, record);
  return true;
}

bool Removed(const ParsedCall& parsed, api::AuditRecord* record) {
  SetStoredObject(parsed, record);
  return true;
}

bool TaskRemoved(const ParsedCall& parsed, api::AuditRecord* record) {
  SetTask(parsed.call, TextField(parsed.request, "task_id"), record);
  return true;
}

std::unique_ptr<Message> WithoutSecrets(const Message& message) {
  std::unique_ptr<Message> out(message.New());
  out->CopyFrom(message);
  fields::HideSecretValues(out.get(), std::string(fields::kHiddenValue));
  return out;
}

// Compares the field `part` of the stored object with the same field of the answer. For a failed
// call, the request takes the place of the answer.
void AddUpdate(const ParsedCall& parsed, const std::string& part, api::AuditRecord* record) {
  const MessagePtr stored = SetStoredObject(parsed, record);
  const Message* updated = Child(parsed.response, record->kind());
  SetObject(updated, record);
  const Message* result = updated != nullptr ? updated : parsed.request;
  const bool whole = part == "spec";
  const Message* before = whole ? Child(stored.get(), part) : AnnotationsOf(stored.get());
  const Message* after = whole ? Child(result, part) : AnnotationsOf(result);
  // Compare with the previous spec if this manager did not have the version that the client
  // changed.
  if (const auto* service = dynamic_cast<const pb::Service*>(updated);
      service != nullptr && service->has_previous_spec() &&
      (!stored || static_cast<const pb::Service&>(*stored).meta().version().index() !=
                      static_cast<const pb::UpdateServiceRequest*>(parsed.request)
                          ->service_version()
                          .index())) {
    before = &service->previous_spec();
  }
  if (before == nullptr || after == nullptr) return;
  const std::string prefix = whole ? "" : part + ".";
  if (parsed.call.status.ok()) return AddChanges(before, *after, prefix, record);
  // Anybody can send an update that fails. Its record must not reveal whether a guessed secret
  // value was right.
  AddChanges(WithoutSecrets(*before).get(), *WithoutSecrets(*after), prefix, record);
}

bool SpecUpdated(const ParsedCall& parsed, api::AuditRecord* record) {
  if (parsed.request == nullptr) return true;
  AddUpdate(parsed, "spec", record);
  const auto* service = dynamic_cast<const pb::UpdateServiceRequest*>(parsed.request);
  if (service != nullptr && service->rollback() == pb::UpdateServiceRequest::PREVIOUS) {
    record->set_message("rollback");
  }
  return true;
}

// Compares only the annotations, for objects whose content is secret.
bool LabelsUpdated(const ParsedCall& parsed, api::AuditRecord* record) {
  AddUpdate(parsed, "annotations", record);
  return true;
}

bool ClusterUpdated(const ParsedCall& parsed, api::AuditRecord* record) {
  const auto* request = static_cast<const pb::UpdateClusterRequest*>(parsed.request);
  if (request == nullptr) return true;
  AddUpdate(parsed, "spec", record);
  // Clients never see the CA's key and certificate, so their absence from a request is not a
  // change. Drop those differences, and record only the values that the request sets.
  auto& changes = *record->mutable_changes();
  changes.erase(std::remove_if(changes.begin(), changes.end(),
                               [](const api::FieldChange& change) {
                                 return change.field().starts_with("ca_config.signing_ca_");
                               }),
                changes.end());
  pb::CAConfig new_ca;
  new_ca.set_signing_ca_cert(request->spec().ca_config().signing_ca_cert());
  new_ca.set_signing_ca_key(request->spec().ca_config().signing_ca_key());
  AddChanges(nullptr, new_ca, "ca_config.", record);
  AddChanges(nullptr, request->rotation(), "rotation.", record);
  return true;
}

bool TokensRead(const ParsedCall& parsed, api::AuditRecord* record) {
  if (!parsed.call.status.ok()) return IsRefusal(parsed.call.status);
  const auto* list = dynamic_cast<const pb::ListClustersResponse*>(parsed.response);
  const auto* cluster = list != nullptr && !list->clusters().empty()
                            ? &list->clusters(0)
                            : static_cast<const pb::Cluster*>(Child(parsed.response, "cluster"));
  if (cluster == nullptr || !cluster->root_ca().join_tokens().worker().starts_with("SWMTKN")) {
    return false;
  }
  SetObject(cluster, record);
  record->set_message("the answer has the join tokens");
  return true;
}

// Managers ask for the unlock key whenever they start or it changes, so an empty answer is not
// recorded.
bool UnlockKeyRead(const ParsedCall& parsed, api::AuditRecord*) {
  const auto* response = static_cast<const pb::GetUnlockKeyResponse*>(parsed.response);
  return IsRefusal(parsed.call.status) || (response != nullptr && !response->unlock_key().empty());
}

bool CertificateIssued(const ParsedCall& parsed, api::AuditRecord* record) {
  const Status& status = parsed.call.status;
  const bool renewal = parsed.call.caller.kind != access::Caller::Kind::kNobody &&
                       TextField(parsed.request, "token").empty();
  if (renewal || status.code() == Code::kUnavailable) return IsRefusal(status);
  record->set_id(TextField(parsed.response, "node_id"));
  record->set_message("a node asks to join");
  if (status.code() == Code::kInvalidArgument) record->set_outcome(kRefused);
  return true;
}

bool ManagerJoined(const ParsedCall& parsed, api::AuditRecord* record) {
  record->set_id(parsed.call.caller.name);
  return true;
}

bool ManagerLeft(const ParsedCall& parsed, api::AuditRecord* record) {
  record->set_id(TextField(Child(parsed.request, "node"), "node_id"));
  return true;
}

bool TaskEntered(const ParsedCall& parsed, api::AuditRecord* record) {
  const auto* request = static_cast<const api::TaskStreamRequest*>(parsed.request);
  if (request == nullptr) return true;
  SetTask(parsed.call, request->task_id(), record);
  // Record only the program, because a command's arguments often hold passwords.
  if (const auto& exec = request->exec(); !exec.command().empty()) {
    record->set_message(
        absl::StrCat("program ", exec.command(0), exec.user().empty() ? "" : " as ", exec.user()));
  }
  if (request->has_copy_in()) record->set_message("path " + request->copy_in().path());
  if (request->has_copy_out()) record->set_message("path " + request->copy_out().path());
  if (request->has_signal())
    record->set_message(absl::StrCat("signal ", request->signal().number()));
  if (request->has_forward()) record->set_message(absl::StrCat("port ", request->forward().port()));
  return true;
}

bool Named(const ParsedCall& parsed, api::AuditRecord* record) {
  record->set_name(TextField(parsed.request, record->kind() == "image" ? "image" : "name"));
  return true;
}

// The default, for a method without `audit_as`. Records the request's name and stack, and with the
// option `audit_fields` its other fields too.
bool AsDeclared(const ParsedCall& parsed, api::AuditRecord* record) {
  if (parsed.request == nullptr) return true;
  const std::unique_ptr<Message> rest(parsed.request->New());
  rest->CopyFrom(*parsed.request);
  const auto* field = rest->GetDescriptor()->FindFieldByName("name");
  if (field != nullptr && field->type() == google::protobuf::FieldDescriptor::TYPE_STRING &&
      !field->is_repeated() && !fields::IsSecret(*field)) {
    const std::string name = TextField(rest.get(), "name");
    // A user may have passed a secret URL instead of the name.
    if (!name.contains('/')) record->set_name(name);
    rest->GetReflection()->ClearField(rest.get(), field);
  }
  if (const auto stacks = fields::StacksOf(*rest); !stacks.empty())
    record->set_stack(stacks.front());
  if (fields::RulesOf(*parsed.call.rule->method).audit_fields())
    AddChanges(nullptr, *rest, "", record);
  return true;
}

bool GrantChanged(const ParsedCall& parsed, api::AuditRecord* record) {
  if (parsed.request == nullptr) return true;
  record->set_name(TextField(parsed.request, "name"));
  const std::unique_ptr<Message> rights(parsed.request->New());
  rights->CopyFrom(*parsed.request);
  for (const char* name : {"name", "csr"}) {
    if (const auto* field = rights->GetDescriptor()->FindFieldByName(name))
      rights->GetReflection()->ClearField(rights.get(), field);
  }
  AddChanges(nullptr, *rights, "", record);
  return true;
}

bool ImagesLoaded(const ParsedCall& parsed, api::AuditRecord* record) {
  const auto* response = static_cast<const api::LoadImagesResponse*>(parsed.response);
  if (response == nullptr) {
    // Parse the request here, not through kDescribers. Otherwise ErrorText would get the request
    // too, take the archive's bytes for a secret value, and leave out the error.
    if (const auto first = parsed.call.request.As<api::LoadImagesRequest>(); first.ok())
      record->set_name((*first)->name());
    return true;
  }
  for (const api::Image& image : response->images()) {
    if (record->name().empty()) record->set_name(image.name());
    api::FieldChange* change = record->add_changes();
    change->set_field(image.name());
    change->set_new_value(image.id());
  }
  return true;
}

std::string HostnameOf(const FinishedCall& call, const std::string& node_id) {
  const auto node = call.view ? call.view->Get<pb::Node>(node_id) : nullptr;
  return node && !node->description().hostname().empty() ? node->description().hostname() : node_id;
}

// Returns the copy (a local volume on one node) that a request names, as it was before the call. If
// that is not known, the result has only the node of the request.
api::LocalVolume RequestedCopy(const ParsedCall& parsed) {
  const std::string node = TextField(parsed.request, "node_id");
  std::vector<api::LocalVolume> copies;
  if (parsed.call.view) {
    copies = volumes::StoredCopies(*parsed.call.view, TextField(parsed.request, "name"));
  }
  const bool several = copies.size() > 1;
  std::erase_if(copies, [&](const api::LocalVolume& copy) {
    if (node.empty()) return several && copy.state() == api::LocalVolume::SET_ASIDE;
    return node != copy.node_id() && node != copy.hostname();
  });
  if (copies.size() == 1) return copies.front();
  api::LocalVolume unknown;
  unknown.set_hostname(HostnameOf(parsed.call, node));
  return unknown;
}

bool LocalVolumeUsed(const ParsedCall& parsed, api::AuditRecord* record) {
  if (parsed.request == nullptr) return true;
  const auto* transfer = dynamic_cast<const api::VolumeTransfer*>(parsed.response);
  const auto* after = static_cast<const api::LocalVolume*>(
      transfer != nullptr ? Child(transfer, "volume") : parsed.response);
  const api::LocalVolume before = RequestedCopy(parsed);
  const api::LocalVolume& copy = after != nullptr ? *after : before;
  record->set_name(TextField(parsed.request, "name"));
  record->set_stack(copy.stack());
  std::vector<std::string> words;
  const auto add_node = [&words](const char* preposition, const std::string& node) {
    if (!node.empty()) words.push_back(absl::StrCat(preposition, " node ", node));
  };
  if (transfer != nullptr && after == nullptr) words.emplace_back("begun");
  if (const auto* move = dynamic_cast<const api::MoveLocalVolumeRequest*>(parsed.request)) {
    add_node("from", before.hostname());
    add_node("to", after != nullptr ? after->hostname()
                                    : HostnameOf(parsed.call, move->target_node_id()));
  } else {
    add_node("on", copy.hostname());
  }
  record->set_message(base::Join(words, " "));
  AddChanges(nullptr, *parsed.request, "", record);
  auto& changes = *record->mutable_changes();
  const auto is_redundant = [](const api::FieldChange& change) {
    return change.field() == "name" || change.field() == "node_id" ||
           change.field() == "target_node_id";
  };
  changes.erase(std::remove_if(changes.begin(), changes.end(), is_redundant), changes.end());
  return true;
}

std::string ErrorText(const Status& status, const Message* request);

void SetPlannedObject(const FinishedCall& call, const validation::Write& write,
                      api::AuditRecord* record) {
  const Message* request = validation::RequestIn(write);
  if (write.has_load_image()) {
    record->set_kind("image");
    record->set_name(write.load_image());
  } else if (request != nullptr) {
    const std::string& field =
        write.GetDescriptor()->FindFieldByNumber(write.request_case())->name();
    record->set_kind(field.substr(field.find('_') + 1));
    Created({call, request, nullptr}, record);
  }
}

// A validation changes nothing. So it is recorded only if the caller lacks a right, and the record
// names the first write that was refused for that reason.
bool Validated(const ParsedCall& parsed, api::AuditRecord* record) {
  const auto* request = static_cast<const validation::Request*>(parsed.request);
  const auto* response = static_cast<const validation::Response*>(parsed.response);
  if (request == nullptr || request->writes().empty()) return IsRefusal(parsed.call.status);
  if (response == nullptr) {
    SetPlannedObject(parsed.call, request->writes(0), record);
    return IsRefusal(parsed.call.status);
  }
  for (const validation::Refusal& refusal : response->refusals()) {
    const Status why = validation::StatusOf(refusal);
    const auto index = static_cast<int>(refusal.write());
    if (!IsRefusal(why) || index < 0 || index >= request->writes_size()) continue;
    SetPlannedObject(parsed.call, request->writes(index), record);
    record->set_outcome(kRefused);
    record->set_message(ErrorText(why, validation::RequestIn(request->writes(index))));
    return true;
  }
  return false;
}

constexpr Describer kDescribers[] = {
    {"kind_only", nullptr, Describer::kNoMessage},
    {"named", Named, Describer::kRequest},
    {"created", Created},
    {"service_created", ServiceCreated},
    {"spec_updated", SpecUpdated, Describer::kBoth, true},
    {"labels_updated", LabelsUpdated, Describer::kBoth, true},
    {"cluster_updated", ClusterUpdated, Describer::kBoth, true},
    {"removed", Removed, Describer::kRequest, true},
    {"stored", Removed, Describer::kRequest, true},
    {"task_removed", TaskRemoved, Describer::kRequest, true},
    {"task_entered", TaskEntered, Describer::kRequest, true},
    {"tokens_read", TokensRead},
    {"unlock_key_read", UnlockKeyRead, Describer::kResponse},
    {"certificate_issued", CertificateIssued},
    {"manager_joined", ManagerJoined, Describer::kNoMessage},
    {"manager_left", ManagerLeft, Describer::kRequest},
    {"validated", Validated},
    {"grant_changed", GrantChanged, Describer::kRequest},
    {"images_loaded", ImagesLoaded, Describer::kResponse},
    {"volume_used", LocalVolumeUsed, Describer::kBoth, true, RecordAt::kEnd},
    // Also recorded at its start, because an export that never finishes has disclosed data too.
    {"volume_exported", LocalVolumeUsed, Describer::kBoth, true, RecordAt::kFirstAnswerAndEnd},
};

Describer DescriberOf(const google::protobuf::MethodDescriptor& method) {
  const std::string& name = fields::RulesOf(method).audit_as();
  if (name.empty()) {
    return {"", AsDeclared, Describer::kRequest, false,
            method.server_streaming() ? RecordAt::kFirstAnswerAndEnd : RecordAt::kFirstAnswer};
  }
  const Describer* found = std::ranges::find(kDescribers, name, &Describer::name);
  SWARM_CHECK(found != std::end(kDescribers), "audit_as names one of kDescribers");
  return *found;
}

// An error about a request's content may quote it in any form, so the text is left out if the
// request has secret values. Other errors can only repeat a value verbatim, which is then masked.
std::string ErrorText(const Status& status, const Message* request) {
  const std::vector<std::string> secrets =
      request != nullptr ? fields::SecretValues(*request) : std::vector<std::string>();
  const Code code = status.code();
  const bool about_content = code == Code::kInvalidArgument || code == Code::kUnknown ||
                             code == Code::kFailedPrecondition || code == Code::kInternal;
  if (about_content && !secrets.empty() &&
      !store_errors::Is(status, store_errors::kSequenceConflict)) {
    return std::string(CodeName(code)) + " (the text is left out: it may quote a secret value)";
  }
  constexpr std::size_t kMaxErrorBytes = 4096;
  constexpr std::size_t kShortestSecret = 4;  // shorter values occur in any text
  std::string text = status.message().substr(0, kMaxErrorBytes);
  for (const std::string& secret : secrets) {
    if (secret.size() < kShortestSecret || text.size() > 2 * kMaxErrorBytes) continue;
    absl::StrReplaceAll({{secret, std::string(fields::kHiddenValue)}}, &text);
  }
  return text.size() > 2 * kMaxErrorBytes ? std::string(CodeName(code)) : text;
}

}  // namespace

const MethodRule* FindRule(std::string_view method) {
  const auto* declared = fields::MethodWithRules(method);
  if (declared == nullptr) return nullptr;
  const std::string& kind = fields::RulesOf(*declared).audit();
  if (kind.empty() || kind == "none") return nullptr;
  static std::mutex mutex;  // guards `rules`
  static std::unordered_map<const void*, MethodRule> rules;
  const std::lock_guard lock(mutex);
  const auto [entry, is_new] = rules.try_emplace(declared);
  if (is_new) entry->second = {DescriberOf(*declared), declared};
  return &entry->second;
}

bool NeedsView(const MethodRule& rule) { return rule.needs_view; }

bool ReadsTokens(const MethodRule& rule) { return rule.describe == TokensRead; }

bool EntersTask(const MethodRule& rule) { return rule.describe == TaskEntered; }

RecordAt WhenToRecord(const MethodRule* rule) {
  return rule != nullptr ? rule->when : RecordAt::kFirstAnswer;
}

bool IsRefusal(const Status& status) {
  return status.code() == Code::kPermissionDenied || status.code() == Code::kUnauthenticated;
}

void SetUser(std::string_view caller, api::AuditRecord* record) {
  const std::size_t colon = std::min(caller.find(':'), caller.size());
  record->set_user_kind(std::string(caller.substr(0, colon)));
  record->set_user(std::string(caller.substr(std::min(colon + 1, caller.size()))));
}

std::optional<api::AuditRecord> RecordOf(const FinishedCall& call) {
  const bool ok = call.status.ok();
  const bool refused = IsRefusal(call.status);
  if (!ok && !refused && access::IsCheck(call.method, call.request)) return std::nullopt;
  api::AuditRecord record;
  SetUser(call.plugin.empty() ? call.caller.Text() : "automation:" + call.plugin, &record);
  if (call.caller.address != "@") record.set_from(call.caller.address);
  record.set_method(call.method.substr(call.method.rfind('/') + 1));
  record.set_outcome(ok ? kOk : refused ? kRefused : kFailed);
  MessagePtr request;
  if (const MethodRule* rule = call.rule) {
    record.set_kind(fields::RulesOf(*rule->method).audit());
    const MessagePtr response = ok && (rule->uses & Describer::kResponse) != 0
                                    ? Parse(*rule->method->output_type(), call.response)
                                    : nullptr;
    // Do not parse the request of a successful creation: the response fully describes the new
    // object, and parsing is most of the cost of a record.
    const bool needed =
        !response || (rule->describe != Created && rule->describe != ServiceCreated);
    if (needed && (rule->uses & Describer::kRequest) != 0)
      request = Parse(*rule->method->input_type(), call.request);
    if (rule->describe && !rule->describe({call, request.get(), response.get()}, &record)) {
      return std::nullopt;
    }
  }
  if (!ok) {
    absl::StrAppend(record.mutable_message(), record.message().empty() ? "" : ": ",
                    ErrorText(call.status, request.get()));
  }
  return record;
}

api::AuditRecord RecordOf(const AutomaticChange& change) {
  api::AuditRecord record;
  record.set_user_kind("automation");
  record.set_user(change.plugin);
  record.set_method(change.action);
  record.set_kind("service");
  SetObject(change.after.get(), &record);
  AddChanges(&change.before->spec(), change.after->spec(), "", &record);
  const Status& refusal = change.refusal;
  record.set_outcome(refusal.ok() ? kOk : kRefused);
  record.set_message(refusal.ok() ? change.reason
                                  : ErrorText({Code::kPermissionDenied, refusal.message()},
                                              &change.after->spec()));
  return record;
}

std::optional<api::AuditRecord> RecordOf(std::string_view plugin, const Event& event) {
  if (event.table == Table::kResource || event.table == Table::kExtension) return std::nullopt;
  api::AuditRecord record;
  SetUser("automation:" + std::string(plugin), &record);
  const char* verb = event.change == Change::kCreate   ? "Create"
                     : event.change == Change::kUpdate ? "Update"
                                                       : "Remove";
  record.set_method(verb + event.object->GetDescriptor()->name());
  record.set_kind(std::string(TableName(event.table)));
  record.set_outcome(kOk);
  SetObject(event.object.get(), &record);
  const Message* before = Child(event.old_object.get(), "spec");
  const Message* after = Child(event.object.get(), "spec");
  if (event.change == Change::kCreate && event.table == Table::kService)
    AddEssentials(event.As<pb::Service>()->spec(), &record);
  if (event.change != Change::kUpdate) return record;
  if (before == nullptr || after == nullptr) return std::nullopt;
  if (event.table == Table::kSecret || event.table == Table::kConfig) {
    return record;  // their contents are not compared
  }
  AddChanges(before, *after, "", &record);
  return record.changes().empty() ? std::nullopt : std::optional(record);
}

}  // namespace swarm::audit
