// Reads Docker's JSON into messages. json_writer.cpp has the other direction.
#include "json_message.h"

#include <google/protobuf/duration.pb.h>

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>

#include "base/encoding.h"
#include "base/json.h"
#include "base/strings.h"

namespace swarm::dockerapi {
namespace {

using google::protobuf::EnumDescriptor;
using google::protobuf::EnumValueDescriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Reflection;

constexpr std::int64_t kNanosPerSecond = 1'000'000'000;
constexpr const char* kMustBeObject = "must be an object";

const FieldDescriptor& FieldOf(const Message& message, std::string_view name) {
  return *message.GetDescriptor()->FindFieldByName(std::string(name));
}

Status WrongField(std::string_view name, const std::string& why) {
  return {Code::kInvalidArgument, std::string(name) + ": " + why};
}

// Prefixes the error of a nested field with its path: "TaskTemplate.Placement: must be ...".
Status InsideField(std::string_view name, const Json& part, const Status& status) {
  if (status.ok()) return status;
  const char* between = part.is_object() ? "." : ": ";
  return {status.code(), std::string(name) + between + status.message()};
}

// The options of a tmpfs are a list of lists of strings.
bool IsListOfLists(const Json& json) {
  return json.is_array() && std::ranges::all_of(json, [](const Json& list) {
           return list.is_array() &&
                  std::ranges::all_of(list, [](const Json& text) { return text.is_string(); });
         });
}

// Reads one value into a field, or adds it to a list.
class ValueReader {
 public:
  ValueReader(Message* message, const FieldDescriptor& field, const Field& mapping)
      : message_(message),
        reflection_(*message->GetReflection()),
        field_(field),
        mapping_(mapping) {}

  Status All(const Json& json) {
    if (field_.is_map()) return Map(json);
    if (!field_.is_repeated()) return One(json);
    if (!json.is_array()) return WrongField(mapping_.json, "must be a list");
    for (const Json& one : json) SWARM_RETURN_IF_ERROR(One(one));
    return Status::Ok();
  }

 private:
  Status Map(const Json& json) {
    if (!json.is_object()) return WrongField(mapping_.json, kMustBeObject);
    for (const auto& [key, value] : json.items()) {
      if (!value.is_string()) return WrongField(mapping_.json, key + " must be text");
      Message* entry = reflection_.AddMessage(message_, &field_);
      const Reflection& of_entry = *entry->GetReflection();
      of_entry.SetString(entry, entry->GetDescriptor()->map_key(), key);
      of_entry.SetString(entry, entry->GetDescriptor()->map_value(), value.get<std::string>());
    }
    return Status::Ok();
  }

  Status One(const Json& json) {
    switch (field_.cpp_type()) {
      case FieldDescriptor::CPPTYPE_MESSAGE:
        return Part(json, field_.is_repeated() ? reflection_.AddMessage(message_, &field_)
                                               : reflection_.MutableMessage(message_, &field_));
      case FieldDescriptor::CPPTYPE_STRING:
        return Text(json);
      case FieldDescriptor::CPPTYPE_ENUM:
        return Word(json);
      case FieldDescriptor::CPPTYPE_BOOL:
        if (!json.is_boolean()) return WrongField(mapping_.json, "must be true or false");
        reflection_.SetBool(message_, &field_, json.get<bool>());
        return Status::Ok();
      case FieldDescriptor::CPPTYPE_FLOAT:
        if (!json.is_number()) return WrongField(mapping_.json, "must be a number");
        if (std::abs(json.get<double>()) > static_cast<double>(std::numeric_limits<float>::max())) {
          return WrongField(mapping_.json, "is too large");
        }
        reflection_.SetFloat(message_, &field_, json.get<float>());
        return Status::Ok();
      default:
        return Integer(json);
    }
  }

  Status Text(const Json& json) {
    std::string text;
    if (mapping_.form == Form::kJson) {
      if (!IsListOfLists(json))
        return WrongField(mapping_.json, "must be a list of lists of strings");
      text = base::WriteJson(json);
    } else if (!json.is_string()) {
      return WrongField(mapping_.json, "must be text");
    } else {
      text = json.get<std::string>();
    }
    if (field_.type() == FieldDescriptor::TYPE_BYTES && mapping_.form != Form::kText) {
      auto bytes = base::DecodeBase64(text);
      if (!bytes) return WrongField(mapping_.json, "must be base64");
      text = *std::move(bytes);
    }
    if (field_.is_repeated()) {
      reflection_.AddString(message_, &field_, std::move(text));
    } else {
      reflection_.SetString(message_, &field_, std::move(text));
    }
    return Status::Ok();
  }

  Status Word(const Json& json) {
    if (!json.is_string()) return WrongField(mapping_.json, "must be text");
    std::string word = json.get<std::string>();
    if (word.empty()) word = mapping_.missing;
    if (word.empty()) return Status::Ok();
    const EnumValueDescriptor* value = ValueOf(*field_.enum_type(), word);
    if (value == nullptr) {
      std::string all;
      for (int i = 0; i < field_.enum_type()->value_count(); ++i) {
        all += (i > 0 ? ", " : "") + WordOf(*field_.enum_type()->value(i));
      }
      return WrongField(mapping_.json, "\"" + word + "\" is not one of " + all);
    }
    reflection_.SetEnum(message_, &field_, value);
    return Status::Ok();
  }

  template <class Number>
  Status Integer(const Json& json, Number* out) {
    const bool fits =
        json.is_number_unsigned()
            ? std::in_range<Number>(json.get<std::uint64_t>())
            : json.is_number_integer() && std::in_range<Number>(json.get<std::int64_t>());
    // Some clients write 5e+08.
    const double number = json.is_number_float() ? json.get<double>() : 0.5;
    const bool whole = std::nearbyint(number) == number && std::abs(number) < 9e15 &&
                       std::in_range<Number>(static_cast<std::int64_t>(number));
    if (!fits && !whole) {
      return WrongField(
          mapping_.json,
          "must be a whole number" + std::string(std::is_signed_v<Number> ? "" : ", not negative"));
    }
    *out = fits ? json.get<Number>() : static_cast<Number>(static_cast<std::int64_t>(number));
    return Status::Ok();
  }

  Status Integer(const Json& json) {
    const auto set = [&](auto number, auto setter) {
      SWARM_RETURN_IF_ERROR(Integer(json, &number));
      (reflection_.*setter)(message_, &field_, number);
      return Status::Ok();
    };
    switch (field_.cpp_type()) {
      case FieldDescriptor::CPPTYPE_INT32:
        return set(std::int32_t{}, &Reflection::SetInt32);
      case FieldDescriptor::CPPTYPE_INT64:
        return set(std::int64_t{}, &Reflection::SetInt64);
      case FieldDescriptor::CPPTYPE_UINT32:
        return set(std::uint32_t{}, &Reflection::SetUInt32);
      default:
        return set(std::uint64_t{}, &Reflection::SetUInt64);
    }
  }

  Status Part(const Json& json, Message* part) {
    if (auto* span = dynamic_cast<google::protobuf::Duration*>(part)) {
      std::int64_t nanos = 0;
      SWARM_RETURN_IF_ERROR(Integer(json, &nanos));
      span->set_seconds(nanos / kNanosPerSecond);
      span->set_nanos(static_cast<std::int32_t>(nanos % kNanosPerSecond));
      return Status::Ok();
    }
    if (IsWrapper(*part->GetDescriptor())) {
      return ValueReader(part, FieldOf(*part, "value"), mapping_).All(json);
    }
    // The only other messages without a shape are timestamps, which clients cannot set.
    if (mapping_.shape.empty()) return Status::Ok();
    return InsideField(mapping_.json, json, Read(json, mapping_.shape, part));
  }

  Message* const message_;
  const Reflection& reflection_;
  const FieldDescriptor& field_;
  const Field& mapping_;
};

}  // namespace

std::string TextIn(const Json& object, std::string_view name) {
  const Json* field = FindField(object, name);
  return field != nullptr && field->is_string() ? field->get<std::string>() : "";
}

std::int64_t NumberIn(const Json& object, std::string_view name) {
  const Json* field = FindField(object, name);
  if (field == nullptr || !field->is_number()) return 0;
  constexpr double kNearlyLargest = 9e18;
  const double near = std::clamp(field->get<double>(), -kNearlyLargest, kNearlyLargest);
  // Read an integer directly, because a double has too few digits for times in nanoseconds.
  const bool exact = field->is_number_integer() && std::abs(near) < kNearlyLargest;
  return exact ? field->get<std::int64_t>() : static_cast<std::int64_t>(near);
}

std::int64_t AmountIn(const Json& object, std::string_view name, std::int64_t most) {
  return std::clamp<std::int64_t>(NumberIn(object, name), 0, most);
}

const Json* FindField(const Json& object, std::string_view name) {
  if (!object.is_object()) return nullptr;
  const auto exact = object.find(name);
  if (exact != object.end()) return exact->is_null() ? nullptr : &*exact;
  for (const auto& [key, value] : object.get_ref<const Json::object_t&>()) {
    if (base::EqualsIgnoreCase(key, name)) return value.is_null() ? nullptr : &value;
  }
  return nullptr;
}

std::string WordOf(const EnumValueDescriptor& value) {
  // Docker has words of its own for the enums of volumes.
  constexpr std::pair<std::string_view, std::string_view> kOthers[] = {
      {"SINGLE_NODE", "single"},
      {"MULTI_NODE", "multi"},
      {"READ_ONLY", "readonly"},
      {"ONE_WRITER", "onewriter"},
      {"PENDING_UNPUBLISH", "pending-controller-unpublish"}};
  for (const auto& [name, word] : kOthers) {
    if (value.name() == name) return std::string(word);
  }
  std::string out = base::ToLower(value.name());
  // Docker's words for the states of updates have underscores, all others hyphens.
  if (value.type()->name() != "UpdateState") std::replace(out.begin(), out.end(), '_', '-');
  // Some values repeat the name of their type, as ISOLATION_DEFAULT does.
  const std::string prefix = base::ToLower(value.type()->name()) + "-";
  return out.starts_with(prefix) ? out.substr(prefix.size()) : out;
}

const EnumValueDescriptor* ValueOf(const EnumDescriptor& type, std::string_view word) {
  const std::string lower = base::ToLower(word);
  for (int i = 0; i < type.value_count(); ++i) {
    if (WordOf(*type.value(i)) == lower) return type.value(i);
  }
  return nullptr;
}

bool IsWrapper(const google::protobuf::Descriptor& type) {
  return type.well_known_type() >= google::protobuf::Descriptor::WELLKNOWNTYPE_DOUBLEVALUE &&
         type.well_known_type() <= google::protobuf::Descriptor::WELLKNOWNTYPE_BOOLVALUE;
}

Result<Json> BodyOf(const Request& request) {
  if (base::Trim(request.body).empty()) return Json::object();
  const std::string_view type = request.Header("content-type");
  if (!type.empty() && type.substr(0, type.find(';')) != "application/json") {
    return Status(Code::kInvalidArgument, "unsupported Content-Type header (" + std::string(type) +
                                              "): must be 'application/json'");
  }
  std::string error;
  Json json = base::ParseJson(request.body, &error);
  if (json.is_discarded()) return Status(Code::kInvalidArgument, "invalid JSON: " + error);
  if (json.is_null()) return Json::object();
  if (!json.is_object()) {
    return Status(Code::kInvalidArgument, "invalid JSON: it must be an object");
  }
  return json;
}

Status Read(const Json& json, const Shape& shape, Message* out) {
  if (!json.is_object()) return {Code::kInvalidArgument, kMustBeObject};
  for (const Field& field : shape) {
    if (field.json.empty()) {
      const FieldDescriptor& descriptor = FieldOf(*out, field.message);
      SWARM_RETURN_IF_ERROR(
          Read(json, field.shape, out->GetReflection()->MutableMessage(out, &descriptor)));
      continue;
    }
    const Json* value = FindField(json, field.json);
    if (value == nullptr && (field.missing.empty() || field.message.empty())) continue;
    if (field.message.empty() && field.shape.empty()) continue;
    if (field.message.empty()) {
      SWARM_RETURN_IF_ERROR(InsideField(field.json, *value, Read(*value, field.shape, out)));
      continue;
    }
    static const Json kNoWord = "";
    SWARM_RETURN_IF_ERROR(ValueReader(out, FieldOf(*out, field.message), field)
                              .All(value == nullptr ? kNoWord : *value));
  }
  return Status::Ok();
}

}  // namespace swarm::dockerapi
