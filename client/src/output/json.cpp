#include "output/json.h"

#include <google/protobuf/stubs/logging.h>
#include <google/protobuf/text_format.h>
#include <google/protobuf/util/json_util.h>
#include <google/protobuf/util/time_util.h>
#include <google/protobuf/util/type_resolver.h>
#include <google/protobuf/util/type_resolver_util.h>

#include <algorithm>
#include <cmath>
#include <memory>
#include <string_view>
#include <utility>
#include <vector>

#include "base/encoding.h"
#include "fields/secret_fields.h"
#include "text/json.h"

namespace swarm::ctl {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

namespace {

// By protobuf's own printer, which knows the types that are written in a way of their own. Empty
// when it cannot, for example because an Any has a type that is unknown here.
std::string PrintedByProtobuf(const Message& message) {
  constexpr const char* kTypes = "type.googleapis.com";
  namespace util = google::protobuf::util;
  const std::unique_ptr<util::TypeResolver> types(util::NewTypeResolverForDescriptorPool(
      kTypes, google::protobuf::DescriptorPool::generated_pool()));
  util::JsonPrintOptions options;
  options.add_whitespace = true;
  options.always_print_primitive_fields = true;
  options.preserve_proto_field_names = true;
  // It would write the name of an unknown type to standard error, with its control characters.
  const google::protobuf::LogSilencer silencer;
  std::string out;
  const auto status =
      util::BinaryToJsonString(types.get(), kTypes + ("/" + message.GetDescriptor()->full_name()),
                               message.SerializeAsString(), &out, options);
  if (!status.ok()) return "";
  while (out.ends_with('\n')) out.pop_back();
  return out;
}

// Whether protobuf writes messages of the type as one value: times, durations, wrapped numbers.
bool IsValue(const Descriptor* type) {
  const std::string& name = type->full_name();
  return name == "google.protobuf.Timestamp" || name == "google.protobuf.Duration" ||
         (name.starts_with("google.protobuf.") && name.ends_with("Value"));
}

// Returns false and appends nothing if the duration is outside protobuf's range.
bool AppendJsonDuration(std::int64_t seconds, std::int32_t nanos, std::string& out) {
  constexpr std::int64_t kMost = google::protobuf::util::TimeUtil::kDurationMaxSeconds;
  constexpr std::int32_t kMostNanos = 999'999'999;
  if (seconds < -kMost || seconds > kMost || nanos < (seconds > 0 ? 0 : -kMostNanos) ||
      nanos > (seconds < 0 ? 0 : kMostNanos)) {
    return false;
  }
  google::protobuf::Duration duration;
  duration.set_seconds(seconds);
  duration.set_nanos(nanos);
  out += '"' + google::protobuf::util::TimeUtil::ToString(duration) + '"';
  return true;
}

}  // namespace

// How messages of one type are written, found out once.
struct JsonWriter::Shape {
  struct Field {
    const FieldDescriptor* field;
    std::string name;              // `"id": `
    const Shape* content;          // of messages
    const FieldDescriptor* value;  // of a map's entries
    bool may_be_absent;
    bool hidden = false;
  };
  enum class Kind : unsigned char { kFields, kTime, kDuration, kSpecial };
  Kind kind = Kind::kFields;
  std::vector<Field> fields;
};

JsonWriter::JsonWriter() = default;
JsonWriter::~JsonWriter() = default;

const JsonWriter::Shape* JsonWriter::ShapeOf(const Descriptor* type) {
  const auto [place, fresh] = shapes_.try_emplace(type);
  Shape& shape = place->second;
  if (!fresh) return &shape;
  if (type->full_name() == "google.protobuf.Timestamp") {
    shape.kind = Shape::Kind::kTime;
  } else if (type->full_name() == "google.protobuf.Duration") {
    shape.kind = Shape::Kind::kDuration;
  } else if (type->full_name().starts_with("google.protobuf.")) {
    shape.kind = Shape::Kind::kSpecial;
  }
  for (int i = 0; i < type->field_count(); ++i) {
    const FieldDescriptor* field = type->field(i);
    const FieldDescriptor* value = field->is_map() ? field->message_type()->map_value() : field;
    const bool message = value->cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE;
    shape.fields.push_back(
        {field, "\"" + field->name() + "\": ", message ? ShapeOf(value->message_type()) : nullptr,
         value, !field->is_repeated() && (message || field->containing_oneof()),
         fields::SecrecyOf(*field) == fields::Secrecy::kLogin});
  }
  // Protobuf's printer puts messages that are written as one value behind the others.
  const auto last = std::ranges::stable_partition(shape.fields, [](const Shape::Field& f) {
    const Descriptor* type = f.field->message_type();
    return f.field->is_repeated() || type == nullptr || !IsValue(type);
  });
  std::ranges::sort(last, {}, [](const Shape::Field& f) { return f.field->number(); });
  return &shape;
}

// One message on its way into the text.
class JsonWriter::Object {
 public:
  Object(const Message& message, std::size_t depth, std::string& out)
      : message_(message), reflection_(*message.GetReflection()), depth_(depth), out_(out) {}

  void Append(const Shape& shape) {
    switch (shape.kind) {
      case Shape::Kind::kFields:
        return AppendFields(shape);
      case Shape::Kind::kTime:
        if (text::AppendTime(Seconds(), Nanos(), out_)) return;
        break;
      case Shape::Kind::kDuration:
        if (AppendJsonDuration(Seconds(), Nanos(), out_)) return;
        break;
      case Shape::Kind::kSpecial:
        break;
    }
    const std::string text = PrintedByProtobuf(message_);
    if (text.empty()) return AppendFields(shape);
    for (const char c : text) {
      out_ += c;
      if (c == '\n') out_.append(depth_, ' ');
    }
  }

 private:
  std::int64_t Seconds() const {
    return reflection_.GetInt64(message_, message_.GetDescriptor()->field(0));
  }
  std::int32_t Nanos() const {
    return reflection_.GetInt32(message_, message_.GetDescriptor()->field(1));
  }

  void NewLine(std::size_t depth) {
    out_ += '\n';
    out_.append(depth, ' ');
  }

  void AppendFields(const Shape& shape) {
    out_ += '{';
    bool first = true;
    for (const Shape::Field& field : shape.fields) {
      if (field.may_be_absent && !reflection_.HasField(message_, field.field)) continue;
      if (!std::exchange(first, false)) out_ += ',';
      NewLine(depth_ + 1);
      out_ += field.name;
      if (field.field->is_map()) {
        AppendMap(field);
      } else if (field.field->is_repeated()) {
        AppendList(field);
      } else {
        AppendValue(field);
      }
    }
    if (!first) NewLine(depth_);
    out_ += '}';
  }

  void AppendList(const Shape::Field& field) {
    const int size = reflection_.FieldSize(message_, field.field);
    out_ += '[';
    for (int i = 0; i < size; ++i) {
      if (i > 0) out_ += ',';
      NewLine(depth_ + 2);
      AppendValue(field, i);
    }
    if (size > 0) NewLine(depth_ + 1);
    out_ += ']';
  }

  void AppendMap(const Shape::Field& field) {
    const FieldDescriptor* key = field.field->message_type()->map_key();
    std::vector<std::pair<std::string, const Message*>> entries;
    const int size = reflection_.FieldSize(message_, field.field);
    for (int i = 0; i < size; ++i) {
      const Message& entry = reflection_.GetRepeatedMessage(message_, field.field, i);
      std::string& name = entries.emplace_back("", &entry).first;
      if (key->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
        name = entry.GetReflection()->GetString(entry, key);
      } else {
        google::protobuf::TextFormat::PrintFieldValueToString(entry, key, -1, &name);
      }
    }
    std::ranges::sort(entries);
    out_ += '{';
    bool first = true;
    for (const auto& [name, entry] : entries) {
      if (!std::exchange(first, false)) out_ += ',';
      NewLine(depth_ + 2);
      text::AppendString(name, out_);
      out_ += ": ";
      Object(*entry, depth_ + 1, out_)
          .AppendValue({field.value, {}, field.content, field.value, false});
    }
    if (!first) NewLine(depth_ + 1);
    out_ += '}';
  }

  // Reads the item `i` of a list, or the field's only value if `i` is negative.
  template <class One, class Item, class... Rest>
  decltype(auto) Get(const FieldDescriptor* f, int i, One one, Item item, Rest... rest) const {
    return i < 0 ? (reflection_.*one)(message_, f, rest...)
                 : (reflection_.*item)(message_, f, i, rest...);
  }

  void AppendValue(const Shape::Field& field, int i = -1) {
    using R = Reflection;
    const FieldDescriptor* f = field.field;
    std::string scratch;
    switch (f->cpp_type()) {
      case FieldDescriptor::CPPTYPE_MESSAGE:
        if (i < 0)
          return Object(reflection_.GetMessage(message_, f), depth_ + 1, out_)
              .Append(*field.content);
        return Object(reflection_.GetRepeatedMessage(message_, f, i), depth_ + 2, out_)
            .Append(*field.content);
      case FieldDescriptor::CPPTYPE_STRING: {
        const std::string& text =
            Get(f, i, &R::GetStringReference, &R::GetRepeatedStringReference, &scratch);
        // Output ends up in logs. It tells only whether there is a login.
        return field.hidden && !text.empty() ? AppendText(f, "(hidden)") : AppendText(f, text);
      }
      case FieldDescriptor::CPPTYPE_ENUM:
        return AppendEnum(f, Get(f, i, &R::GetEnumValue, &R::GetRepeatedEnumValue));
      case FieldDescriptor::CPPTYPE_BOOL:
        out_ += Get(f, i, &R::GetBool, &R::GetRepeatedBool) ? "true" : "false";
        return;
      case FieldDescriptor::CPPTYPE_INT32:
        return AppendNumber(Get(f, i, &R::GetInt32, &R::GetRepeatedInt32));
      case FieldDescriptor::CPPTYPE_UINT32:
        return AppendNumber(Get(f, i, &R::GetUInt32, &R::GetRepeatedUInt32));
      case FieldDescriptor::CPPTYPE_INT64:
        return AppendLongNumber(Get(f, i, &R::GetInt64, &R::GetRepeatedInt64));
      case FieldDescriptor::CPPTYPE_UINT64:
        return AppendLongNumber(Get(f, i, &R::GetUInt64, &R::GetRepeatedUInt64));
      case FieldDescriptor::CPPTYPE_FLOAT:
        return AppendReal(f, i, Get(f, i, &R::GetFloat, &R::GetRepeatedFloat));
      case FieldDescriptor::CPPTYPE_DOUBLE:
        return AppendReal(f, i, Get(f, i, &R::GetDouble, &R::GetRepeatedDouble));
    }
  }

  void AppendReal(const FieldDescriptor* field, int i, double value) {
    std::string text;
    google::protobuf::TextFormat::PrintFieldValueToString(message_, field, i, &text);
    if (std::isinf(value)) text = value > 0 ? R"("Infinity")" : R"("-Infinity")";
    out_ += std::isnan(value) ? R"("NaN")" : text;
  }
  void AppendText(const FieldDescriptor* field, const std::string& text) {
    if (field->type() != FieldDescriptor::TYPE_BYTES) return text::AppendString(text, out_);
    out_ += '"';
    out_ += base::EncodeBase64(text);
    out_ += '"';
  }
  void AppendEnum(const FieldDescriptor* field, int number) {
    const auto* value = field->enum_type()->FindValueByNumber(number);
    if (value == nullptr) return AppendNumber(number);  // of a newer peer
    out_ += '"';
    out_ += value->name();
    out_ += '"';
  }
  template <class Number>
  void AppendNumber(Number value) {
    out_ += std::to_string(value);
  }
  // Many readers of JSON would round it.
  template <class Number>
  void AppendLongNumber(Number value) {
    out_ += '"';
    out_ += std::to_string(value);
    out_ += '"';
  }

  const Message& message_;
  const Reflection& reflection_;
  const std::size_t depth_;
  std::string& out_;
};

void JsonWriter::Append(const Message& message, std::string& out) {
  Object(message, 0, out).Append(*ShapeOf(message.GetDescriptor()));
}

std::string ToJson(const Message& message) {
  std::string out;
  JsonWriter().Append(message, out);
  return out;
}

}  // namespace swarm::ctl
