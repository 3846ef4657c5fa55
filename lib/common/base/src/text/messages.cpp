#include <google/protobuf/descriptor.h>
#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/message.h>
#include <google/protobuf/wire_format_lite.h>

#include <optional>
#include <utility>
#include <vector>

#include "gotext/gotext.h"
#include "gotext/runes.h"
#include "text/utf8.h"

namespace swarm::text {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;
using google::protobuf::internal::WireFormatLite;
using google::protobuf::io::CodedInputStream;

// An error quotes this much of an invalid string, which is enough for a user to recognise it.
constexpr std::size_t kShownBytes = 60;

std::vector<const FieldDescriptor*> SetFields(const Message& message) {
  std::vector<const FieldDescriptor*> fields;
  message.GetReflection()->ListFields(message, &fields);
  return fields;
}

// Returns a field's name, with the index if the field is repeated: "env[2]".
std::string IndexedName(const FieldDescriptor& field, int index) {
  return field.is_repeated() ? field.name() + "[" + std::to_string(index) + "]" : field.name();
}

struct InvalidString {
  std::string place;  // "task.container.env[2]"
  std::string text;
};

// Finds the first string that is not UTF-8 in a message that protobuf has just encoded. The
// encoding has only the fields that are set, so scanning it is several times faster than
// reflection.
std::optional<InvalidString> FindInvalidString(const Descriptor& type, std::string_view encoded) {
  CodedInputStream in(reinterpret_cast<const std::uint8_t*>(encoded.data()),
                      static_cast<int>(encoded.size()));
  std::uint32_t last_tag = 0;
  int index = 0;
  while (const std::uint32_t tag = in.ReadTag()) {
    index = tag == std::exchange(last_tag, tag) ? index + 1 : 0;
    if (WireFormatLite::GetTagWireType(tag) != WireFormatLite::WIRETYPE_LENGTH_DELIMITED) {
      if (!WireFormatLite::SkipField(&in, tag)) break;
      continue;
    }
    int size = 0;
    if (!in.ReadVarintSizeAsInt(&size) || !in.Skip(size)) break;
    const auto* field = type.FindFieldByNumber(WireFormatLite::GetTagFieldNumber(tag));
    if (field == nullptr) continue;
    const std::string_view value = encoded.substr(in.CurrentPosition() - size, size);
    if (field->type() == FieldDescriptor::TYPE_STRING && !gotext::IsUtf8(value)) {
      return InvalidString{IndexedName(*field, index), std::string(value)};
    }
    if (field->type() != FieldDescriptor::TYPE_MESSAGE) continue;
    auto found = FindInvalidString(*field->message_type(), value);
    if (!found) continue;
    // The entries of a map have no order, so they get no index.
    found->place =
        (field->is_map() ? field->name() : IndexedName(*field, index)) + "." + found->place;
    return found;
  }
  return std::nullopt;
}

}  // namespace

Status CheckUtf8(const Message& message) {
  const auto broken = FindInvalidString(*message.GetDescriptor(), message.SerializeAsString());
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
