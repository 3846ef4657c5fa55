#include "rules.h"

#include <set>
#include <vector>

#include "access/redaction.h"
#include "fields/options.h"

namespace swarm::access {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

bool IsOfSwarmKit(const Descriptor& type) { return type.file()->package() == "docker.swarmkit.v1"; }

// Returns whether the type, or a type nested in it, may need a check or redaction: it has a field
// with the option `secret` or `stack`, or it is a SwarmKit message.
bool HasRestrictedFields(const Descriptor& type, std::set<const Descriptor*>* seen) {
  if (!seen->insert(&type).second) return false;
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor& field = *type.field(i);
    if (fields::OptionsOf(field).secret() || fields::OptionsOf(field).stack() ||
        IsOfSwarmKit(type) ||
        (field.message_type() != nullptr && HasRestrictedFields(*field.message_type(), seen)))
      return true;
  }
  return false;
}

// Removes the fields that the caller must not see. Returns false if the whole message is hidden.
bool Redact(const Viewpoint& from, Message* message) {
  if (auto* spec = dynamic_cast<pb::ServiceSpec*>(message)) {
    if (from.caller.role == Role::kViewer) HideValues(spec);
    return from.Owns(spec->annotations());
  }
  if (IsOfSwarmKit(*message->GetDescriptor())) {
    HideValues(message);
    return from.caller.stacks.empty();
  }
  for (const std::string& stack : fields::StacksOf(*message)) {
    if (!from.caller.Sees(stack)) return false;
  }
  const auto& of = *message->GetReflection();
  // Drop unknown fields: a later version of the plugin may have marked them as secret.
  of.MutableUnknownFields(message)->Clear();
  std::vector<const FieldDescriptor*> present;
  of.ListFields(*message, &present);
  for (const FieldDescriptor* field : present) {
    if (fields::OptionsOf(*field).secret()) {
      of.ClearField(message, field);
    } else if (field->message_type() == nullptr) {
      continue;
    } else if (field->is_repeated()) {
      int kept = 0;
      for (int i = 0; i < of.FieldSize(*message, field); ++i) {
        if (Redact(from, of.MutableRepeatedMessage(message, field, i)))
          of.SwapElements(message, field, kept++, i);
      }
      while (of.FieldSize(*message, field) > kept) of.RemoveLast(message, field);
    } else if (!Redact(from, of.MutableMessage(message, field))) {
      if (message->GetDescriptor()->options().map_entry()) return false;
      of.ClearField(message, field);
    }
  }
  return true;
}

Result<std::optional<Payload>> RedactedAnswer(const Viewpoint& from, const Payload& answer) {
  SWARM_ASSIGN_OR_RETURN(const auto message, fields::ParseAs(*from.method->output_type(), answer));
  if (!Redact(from, message.get())) return std::optional<Payload>();
  return std::optional(Payload::FromMessage(message));
}

Status CheckStacksIn(const Lookups& lookups, const Message& message) {
  for (const std::string& stack : fields::StacksOf(message))
    SWARM_RETURN_IF_ERROR(CheckOwnStack(lookups, stack));
  const auto& of = *message.GetReflection();
  std::vector<const FieldDescriptor*> present;
  of.ListFields(message, &present);
  for (const FieldDescriptor* field : present) {
    if (field->message_type() == nullptr) continue;
    if (!field->is_repeated())
      SWARM_RETURN_IF_ERROR(CheckStacksIn(lookups, of.GetMessage(message, field)));
    for (int i = 0; field->is_repeated() && i < of.FieldSize(message, field); ++i)
      SWARM_RETURN_IF_ERROR(CheckStacksIn(lookups, of.GetRepeatedMessage(message, field, i)));
  }
  return Status::Ok();
}

Status CheckStackFields(Lookups& lookups, Payload* payload) {
  SWARM_ASSIGN_OR_RETURN(const auto request,
                         fields::ParseAs(*lookups.from.method->input_type(), *payload));
  if (fields::RulesOf(*lookups.from.method).role() == sdk::Rules::DEPLOYER &&
      fields::StacksOf(*request).empty())
    return {Code::kPermissionDenied, "the request names no stack"};
  return CheckStacksIn(lookups, *request);
}

}  // namespace

std::optional<Rule> RuleFor(std::string_view path) {
  const auto* method = fields::MethodWithRules(path);
  if (method == nullptr) return std::nullopt;
  Rule rule{.method = method};
  const sdk::Rules& rules = fields::RulesOf(*method);
  const bool deploys = rules.role() == sdk::Rules::DEPLOYER;
  if (rules.role() == sdk::Rules::ADMIN) rule.min_role = Role::kAdmin;
  if (rules.role() != sdk::Rules::VIEWER && !deploys) return rule;
  rule.min_role = deploys ? Role::kDeployer : Role::kViewer;
  if (deploys) rule.check = CheckStackFields;
  if (rules.own_checks()) {
    if (const RequestCheck own = CheckFor(*method->input_type())) rule.check = own;
    rule.check_later = LaterCheckFor(*method->input_type());
    rule.filter = FilterFor(*method->output_type());
    return rule;
  }
  if (std::set<const Descriptor*> seen;
      !deploys && HasRestrictedFields(*method->input_type(), &seen))
    rule.check = CheckStackFields;
  // The leader may run a later version of a third-party plugin, with `secret` or `stack` options
  // that are unknown here. So answers of such plugins are always redacted.
  const bool shipped =
      method->file()->package() == "swarmd.v1" || method->file()->name().starts_with("sdk/v1/");
  if (std::set<const Descriptor*> seen;
      !shipped || HasRestrictedFields(*method->output_type(), &seen))
    rule.filter = RedactedAnswer;
  return rule;
}

}  // namespace swarm::access
