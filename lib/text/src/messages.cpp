#include <google/protobuf/descriptor.h>
#include <google/protobuf/message.h>

#include <optional>
#include <unordered_map>
#include <vector>

#include "gotext/gotext.h"
#include "text/utf8.h"

namespace swarm::text {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

// Enough of a text to recognise it by.
constexpr std::size_t kShownBytes = 60;

std::vector<const FieldDescriptor*> SetFields(const Message& message) {
  std::vector<const FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  return fields;
}

// "env[2]"; the index only where there may be several.
std::string Place(const FieldDescriptor& field, int index) {
  return field.is_repeated() ? field.name() + "[" + std::to_string(index) + "]" : field.name();
}

struct Broken {
  std::string place;  // "task.container.env[2]"
  std::string text;
};

// The fields of a type that are or may hold text. They are looked up once, because asking each
// message which fields it has takes longer than reading its texts.
using TextFields = std::vector<const FieldDescriptor*>;

const TextFields& TextFieldsOf(const Descriptor* type) {
  thread_local std::unordered_map<const Descriptor*, TextFields> known;
  const auto [entry, is_new] = known.try_emplace(type);
  for (int i = 0; is_new && i < type->field_count(); ++i) {
    const FieldDescriptor::Type kind = type->field(i)->type();
    const bool may_hold_text =
        kind == FieldDescriptor::TYPE_STRING || kind == FieldDescriptor::TYPE_MESSAGE;
    if (may_hold_text) entry->second.push_back(type->field(i));
  }
  return entry->second;
}

// The first text that is not UTF-8. Its place is put together only once there is one, as nearly all
// messages have none.
std::optional<Broken> FindBroken(const Message& message) {
  const Reflection& of = *message.GetReflection();
  std::string space;
  for (const auto* field : TextFieldsOf(message.GetDescriptor())) {
    const bool is_text = field->cpp_type() == FieldDescriptor::CPPTYPE_STRING;
    const bool several = field->is_repeated();
    const int count = several ? of.FieldSize(message, field) : 1;
    if (!is_text && !several && !of.HasField(message, field)) continue;
    for (int i = 0; i < count; ++i) {
      if (is_text) {
        const std::string& value = several
                                       ? of.GetRepeatedStringReference(message, field, i, &space)
                                       : of.GetStringReference(message, field, &space);
        if (!IsUtf8(value)) return Broken{Place(*field, i), value};
        continue;
      }
      auto found = FindBroken(several ? of.GetRepeatedMessage(message, field, i)
                                      : of.GetMessage(message, field));
      if (!found) continue;
      // The entries of a map have no order to count them in.
      found->place = (field->is_map() ? field->name() : Place(*field, i)) + "." + found->place;
      return found;
    }
  }
  return std::nullopt;
}

}  // namespace

Status CheckUtf8(const Message& message) {
  const auto broken = FindBroken(message);
  if (!broken) return Status::Ok();
  const std::string& text = broken->text;
  return {Code::kInvalidArgument,
          broken->place + " is not UTF-8 text: " + gotext::Quote(text.substr(0, kShownBytes)) +
              (text.size() > kShownBytes ? "..." : "") + "; write it as UTF-8"};
}

void Repair(Message& message) {
  const Reflection& of = *message.GetReflection();
  for (const auto* field : SetFields(message)) {
    const int count = field->is_repeated() ? of.FieldSize(message, field) : 1;
    for (int i = 0; i < count; ++i) {
      if (field->type() == FieldDescriptor::TYPE_STRING && field->is_repeated()) {
        of.SetRepeatedString(&message, field, i, Repaired(of.GetRepeatedString(message, field, i)));
      } else if (field->type() == FieldDescriptor::TYPE_STRING) {
        of.SetString(&message, field, Repaired(of.GetString(message, field)));
      } else if (field->type() == FieldDescriptor::TYPE_MESSAGE) {
        Repair(field->is_repeated() ? *of.MutableRepeatedMessage(&message, field, i)
                                    : *of.MutableMessage(&message, field));
      }
    }
  }
}

}  // namespace swarm::text
