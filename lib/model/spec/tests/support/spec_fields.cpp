#include "spec_fields.h"

#include <algorithm>
#include <stdexcept>

namespace swarm::test {
namespace {

using docker::swarmkit::v1::ServiceSpec;
using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

bool EndsPath(const FieldDescriptor& field) {
  const Descriptor* type = field.message_type();
  return type == nullptr || field.is_map() || type->field_count() == 0 ||
         type->file()->package() == "google.protobuf";
}

void AddAll(const Descriptor& type, const std::string& prefix, FieldPaths* out) {
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor& field = *type.field(i);
    if (EndsPath(field)) {
      out->insert(prefix + field.name());
    } else {
      AddAll(*field.message_type(), prefix + field.name() + ".", out);
    }
  }
}

void AddSet(const Message& message, const std::string& prefix, FieldPaths* out) {
  const auto& reflection = *message.GetReflection();
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const FieldDescriptor* field : fields) {
    const std::string path = prefix + field->name();
    if (EndsPath(*field)) {
      out->insert(path);
    } else if (field->is_repeated()) {
      for (int i = 0; i < reflection.FieldSize(message, field); ++i) {
        AddSet(reflection.GetRepeatedMessage(message, field, i), path + ".", out);
      }
    } else {
      AddSet(reflection.GetMessage(message, field), path + ".", out);
    }
  }
}

void ChangeValue(const FieldDescriptor* field, Message* message) {
  const auto& reflection = *message->GetReflection();
  const auto add = [&](auto get, auto set, auto more) {
    (reflection.*set)(message, field, (reflection.*get)(*message, field) + more);
  };
  using R = google::protobuf::Reflection;
  if (field->is_map()) {
    Message* entry = reflection.AddMessage(message, field);
    ChangeValue(field->message_type()->map_key(), entry);
    return ChangeValue(field->message_type()->map_value(), entry);
  }
  // The lists of scalars in a specification are all lists of texts.
  if (field->is_repeated()) return reflection.AddString(message, field, "x");
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT32:
      return add(&R::GetInt32, &R::SetInt32, 1);
    case FieldDescriptor::CPPTYPE_INT64:
      return add(&R::GetInt64, &R::SetInt64, 1);
    case FieldDescriptor::CPPTYPE_UINT32:
      return add(&R::GetUInt32, &R::SetUInt32, 1U);
    case FieldDescriptor::CPPTYPE_UINT64:
      return add(&R::GetUInt64, &R::SetUInt64, 1U);
    case FieldDescriptor::CPPTYPE_FLOAT:
      return add(&R::GetFloat, &R::SetFloat, 1.0F);
    case FieldDescriptor::CPPTYPE_DOUBLE:
      return add(&R::GetDouble, &R::SetDouble, 1.0);
    case FieldDescriptor::CPPTYPE_STRING:
      return reflection.SetString(message, field, reflection.GetString(*message, field) + "x");
    case FieldDescriptor::CPPTYPE_BOOL:
      return reflection.SetBool(message, field, !reflection.GetBool(*message, field));
    case FieldDescriptor::CPPTYPE_ENUM: {
      const int next = reflection.GetEnum(*message, field)->index() + 1;
      const auto& values = *field->enum_type();
      return reflection.SetEnum(message, field, values.value(next % values.value_count()));
    }
    case FieldDescriptor::CPPTYPE_MESSAGE: {
      Message* inner = reflection.MutableMessage(message, field);
      const Descriptor& type = *field->message_type();
      if (type.field_count() > 0) ChangeValue(type.field(0), inner);
    }
  }
}

bool IsAtOrBelow(const std::string& path, const std::string& parent) {
  return path == parent || path.starts_with(parent + ".");
}

}  // namespace

FieldPaths AllSpecFields() {
  FieldPaths out;
  AddAll(*ServiceSpec::descriptor(), "", &out);
  return out;
}

FieldPaths FieldsSetIn(const ServiceSpec& spec) {
  FieldPaths out;
  AddSet(spec, "", &out);
  return out;
}

void ChangeField(const std::string& path, ServiceSpec* spec) {
  Message* message = spec;
  for (std::size_t begin = 0;;) {
    const std::size_t dot = path.find('.', begin);
    const auto* field = message->GetDescriptor()->FindFieldByName(path.substr(begin, dot - begin));
    if (field == nullptr) throw std::invalid_argument("ServiceSpec has no field " + path);
    if (dot == std::string::npos) return ChangeValue(field, message);
    const auto& reflection = *message->GetReflection();
    if (!field->is_repeated()) {
      message = reflection.MutableMessage(message, field);
    } else if (reflection.FieldSize(*message, field) == 0) {
      message = reflection.AddMessage(message, field);
    } else {
      message = reflection.MutableRepeatedMessage(message, field, 0);
    }
    begin = dot + 1;
  }
}

testing::AssertionResult CoversEveryField(const FieldPaths& handled,
                                          const std::map<std::string, std::string>& left_out) {
  std::string faults;
  FieldPaths needed;
  for (const std::string& path : AllSpecFields()) {
    if (handled.contains(path)) continue;
    const auto entry = std::ranges::find_if(
        left_out, [&path](const auto& candidate) { return IsAtOrBelow(path, candidate.first); });
    if (entry == left_out.end()) {
      faults.append("\n").append(path).append(": handle it, or name it as left out");
    } else {
      needed.insert(entry->first);
    }
  }
  for (const auto& [path, reason] : left_out) {
    if (reason.empty()) faults.append("\n").append(path).append(": say why it is left out");
    if (!needed.contains(path)) faults.append("\n").append(path).append(": it is not left out");
  }
  return faults.empty() ? testing::AssertionSuccess() : testing::AssertionFailure() << faults;
}

}  // namespace swarm::test
