#include "json_message.h"

#include <google/protobuf/duration.pb.h>
#include <google/protobuf/timestamp.pb.h>
#include <google/protobuf/wrappers.pb.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>

#include "base/json.h"
#include "mount_options/tmpfs.h"
#include "pki/pem.h"
#include "swarm/times.h"
#include "text/json.h"

namespace swarm::dockerapi {
namespace {

using google::protobuf::EnumDescriptor;
using google::protobuf::EnumValueDescriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Reflection;

constexpr std::int64_t kNanosPerSecond = 1'000'000'000;
constexpr const char* kNoObject = "must be an object";
constexpr const char* kNoTime = "\"0001-01-01T00:00:00Z\"";

std::string LowerCase(std::string_view text) {
  std::string out(text);
  std::transform(out.begin(), out.end(), out.begin(),
                 [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
  return out;
}

template <class Number>
void AppendNumber(Number value, std::string& out) {
  char text[32];
  const auto end = std::to_chars(text, text + sizeof text, value);
  out.append(text, end.ptr);
}

// JSON has no words for these, and one of them would make a whole list unreadable.
template <class Number>
Number Finite(Number value) {
  constexpr Number kMost = std::numeric_limits<Number>::max();
  return std::isnan(value) ? 0 : std::clamp(value, -kMost, kMost);
}

// Other clients may have stored any text.
std::string OptionsAsJson(const std::string& text) {
  Json out;
  for (const std::string& option : mount_options::ParseTmpfsOptions(text)) {
    const std::size_t equal = option.find('=');
    out.push_back(Json::array({option.substr(0, equal)}));
    if (equal != option.npos) out.back().push_back(option.substr(equal + 1));
  }
  return base::WriteJson(out);
}

bool IsWrapper(const google::protobuf::Descriptor& type) {
  return type.well_known_type() >= google::protobuf::Descriptor::WELLKNOWNTYPE_DOUBLEVALUE &&
         type.well_known_type() <= google::protobuf::Descriptor::WELLKNOWNTYPE_BOOLVALUE;
}

const FieldDescriptor& FieldOf(const Message& message, std::string_view name) {
  return *message.GetDescriptor()->FindFieldByName(std::string(name));
}

// Writes one value, or one element of a list if `index` is not negative.
class ValueWriter {
 public:
  ValueWriter(const Message& message, const FieldDescriptor& field, const Field& how,
              std::string& out)
      : message_(message),
        reflection_(*message.GetReflection()),
        field_(field),
        how_(how),
        out_(out) {}

  void All() {
    if (field_.is_map()) return Map();
    if (!field_.is_repeated()) return One(-1);
    out_ += '[';
    const int size = reflection_.FieldSize(message_, &field_);
    for (int i = 0; i < size; ++i) {
      if (i > 0) out_ += ',';
      One(i);
    }
    out_ += ']';
  }

 private:
  // Only maps from text to text exist.
  void Map() {
    ObjectWriter object(out_);
    const int size = reflection_.FieldSize(message_, &field_);
    for (int i = 0; i < size; ++i) {
      const Message& entry = reflection_.GetRepeatedMessage(message_, &field_, i);
      const Reflection& of_entry = *entry.GetReflection();
      const auto* type = entry.GetDescriptor();
      object.Text(of_entry.GetString(entry, type->map_key()),
                  of_entry.GetString(entry, type->map_value()));
    }
  }

  void One(int index) {
    const bool in_list = index >= 0;
    switch (field_.cpp_type()) {
      case FieldDescriptor::CPPTYPE_MESSAGE:
        return Part(in_list ? reflection_.GetRepeatedMessage(message_, &field_, index)
                            : reflection_.GetMessage(message_, &field_));
      case FieldDescriptor::CPPTYPE_STRING: {
        const std::string text = in_list ? reflection_.GetRepeatedString(message_, &field_, index)
                                         : reflection_.GetString(message_, &field_);
        if (how_.form == Form::kJson) {
          out_ += OptionsAsJson(text);
        } else if (field_.type() == FieldDescriptor::TYPE_BYTES && how_.form != Form::kText) {
          out_ += '"' + pki::EncodeBase64(text) + '"';
        } else {
          text::AppendString(text, out_);
        }
        return;
      }
      case FieldDescriptor::CPPTYPE_ENUM:
        return text::AppendString(
            WordOf(*(in_list ? reflection_.GetRepeatedEnum(message_, &field_, index)
                             : reflection_.GetEnum(message_, &field_))),
            out_);
      case FieldDescriptor::CPPTYPE_BOOL:
        out_ += reflection_.GetBool(message_, &field_) ? "true" : "false";
        return;
      case FieldDescriptor::CPPTYPE_INT32:
        return AppendNumber(reflection_.GetInt32(message_, &field_), out_);
      case FieldDescriptor::CPPTYPE_INT64:
        return AppendNumber(reflection_.GetInt64(message_, &field_), out_);
      case FieldDescriptor::CPPTYPE_UINT32:
        return AppendNumber(reflection_.GetUInt32(message_, &field_), out_);
      case FieldDescriptor::CPPTYPE_UINT64:
        return AppendNumber(reflection_.GetUInt64(message_, &field_), out_);
      case FieldDescriptor::CPPTYPE_FLOAT:
        return AppendNumber(Finite(reflection_.GetFloat(message_, &field_)), out_);
      case FieldDescriptor::CPPTYPE_DOUBLE:
        return AppendNumber(Finite(reflection_.GetDouble(message_, &field_)), out_);
    }
  }

  void Part(const Message& part) {
    if (const auto* time = dynamic_cast<const google::protobuf::Timestamp*>(&part)) {
      const bool known = time->seconds() != 0 || time->nanos() != 0;
      if (!known || !text::AppendTime(time->seconds(), time->nanos(), out_)) out_ += kNoTime;
    } else if (const auto* span = dynamic_cast<const google::protobuf::Duration*>(&part)) {
      AppendNumber(ToDuration(*span).count(), out_);
    } else if (IsWrapper(*part.GetDescriptor())) {
      ValueWriter(part, FieldOf(part, "value"), how_, out_).All();
    } else {
      Append(part, how_.shape, out_);
    }
  }

  const Message& message_;
  const Reflection& reflection_;
  const FieldDescriptor& field_;
  const Field& how_;
  std::string& out_;
};

bool IsSet(const Message& message, const FieldDescriptor& field) {
  const Reflection& reflection = *message.GetReflection();
  return field.is_repeated() ? reflection.FieldSize(message, &field) > 0
                             : reflection.HasField(message, &field);
}

Status Wrong(std::string_view name, const std::string& why) {
  return {Code::kInvalidArgument, std::string(name) + ": " + why};
}

// The error of an object's part, with the whole way to it: "TaskTemplate.Placement: must be ...".
Status Inside(std::string_view name, const Status& status) {
  if (status.ok()) return status;
  const char* between = status.message() == kNoObject ? ": " : ".";
  return {status.code(), std::string(name) + between + status.message()};
}

// As the options of mounts are. Anything deeper could not be written without end.
bool IsListOfLists(const Json& json) {
  return json.is_array() && std::ranges::all_of(json, [](const Json& list) {
           return list.is_array() &&
                  std::ranges::all_of(list, [](const Json& text) { return text.is_string(); });
         });
}

// Reads one value into a field, or adds it to a list.
class ValueReader {
 public:
  ValueReader(Message* message, const FieldDescriptor& field, const Field& how)
      : message_(message), reflection_(*message->GetReflection()), field_(field), how_(how) {}

  Status All(const Json& json) {
    if (field_.is_map()) return Map(json);
    if (!field_.is_repeated()) return One(json);
    if (!json.is_array()) return Wrong(how_.json, "must be a list");
    for (const Json& one : json) SWARM_RETURN_IF_ERROR(One(one));
    return Status::Ok();
  }

 private:
  Status Map(const Json& json) {
    if (!json.is_object()) return Wrong(how_.json, kNoObject);
    for (const auto& [key, value] : json.items()) {
      if (!value.is_string()) return Wrong(how_.json, key + " must be text");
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
        if (!json.is_boolean()) return Wrong(how_.json, "must be true or false");
        reflection_.SetBool(message_, &field_, json.get<bool>());
        return Status::Ok();
      case FieldDescriptor::CPPTYPE_FLOAT:
        if (!json.is_number()) return Wrong(how_.json, "must be a number");
        if (std::abs(json.get<double>()) > static_cast<double>(std::numeric_limits<float>::max())) {
          return Wrong(how_.json, "is too large");
        }
        reflection_.SetFloat(message_, &field_, json.get<float>());
        return Status::Ok();
      case FieldDescriptor::CPPTYPE_DOUBLE:
        if (!json.is_number()) return Wrong(how_.json, "must be a number");
        reflection_.SetDouble(message_, &field_, json.get<double>());
        return Status::Ok();
      default:
        return Whole(json);
    }
  }

  Status Text(const Json& json) {
    std::string text;
    if (how_.form == Form::kJson) {
      if (!IsListOfLists(json)) return Wrong(how_.json, "must be a list of lists of texts");
      text = base::WriteJson(json);
    } else if (!json.is_string()) {
      return Wrong(how_.json, "must be text");
    } else {
      text = json.get<std::string>();
    }
    if (field_.type() == FieldDescriptor::TYPE_BYTES && how_.form != Form::kText) {
      auto bytes = pki::DecodeBase64(text);
      if (!bytes.ok()) return Wrong(how_.json, "must be base64");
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
    if (!json.is_string()) return Wrong(how_.json, "must be text");
    std::string word = json.get<std::string>();
    if (word.empty()) word = how_.missing;
    if (word.empty()) return Status::Ok();
    const EnumValueDescriptor* value = ValueOf(*field_.enum_type(), word);
    if (value == nullptr) {
      std::string all;
      for (int i = 0; i < field_.enum_type()->value_count(); ++i) {
        all += (i > 0 ? ", " : "") + WordOf(*field_.enum_type()->value(i));
      }
      return Wrong(how_.json, "\"" + word + "\" is none of " + all);
    }
    reflection_.SetEnum(message_, &field_, value);
    return Status::Ok();
  }

  template <class Number>
  Status Whole(const Json& json, Number* out) {
    const bool fits =
        json.is_number_unsigned()
            ? std::in_range<Number>(json.get<std::uint64_t>())
            : json.is_number_integer() && std::in_range<Number>(json.get<std::int64_t>());
    // Some clients write 5e+08.
    const double number = json.is_number_float() ? json.get<double>() : 0.5;
    const bool whole = std::nearbyint(number) == number && std::abs(number) < 9e15 &&
                       std::in_range<Number>(static_cast<std::int64_t>(number));
    if (!fits && !whole) {
      return Wrong(how_.json, "must be a whole number" +
                                  std::string(std::is_signed_v<Number> ? "" : ", not negative"));
    }
    *out = fits ? json.get<Number>() : static_cast<Number>(static_cast<std::int64_t>(number));
    return Status::Ok();
  }

  Status Whole(const Json& json) {
    const auto set = [&](auto number, auto setter) {
      SWARM_RETURN_IF_ERROR(Whole(json, &number));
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
      SWARM_RETURN_IF_ERROR(Whole(json, &nanos));
      span->set_seconds(nanos / kNanosPerSecond);
      span->set_nanos(static_cast<std::int32_t>(nanos % kNanosPerSecond));
      return Status::Ok();
    }
    if (IsWrapper(*part->GetDescriptor())) {
      return ValueReader(part, FieldOf(*part, "value"), how_).All(json);
    }
    // Times are the managers' to say.
    if (how_.shape.empty()) return Status::Ok();
    return Inside(how_.json, Read(json, how_.shape, part));
  }

  Message* const message_;
  const Reflection& reflection_;
  const FieldDescriptor& field_;
  const Field& how_;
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
  // A double has too few digits for times in nanoseconds.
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
  const std::string lower = LowerCase(name);
  for (const auto& [key, value] : object.items()) {
    if (key.size() == name.size() && LowerCase(key) == lower) {
      return value.is_null() ? nullptr : &value;
    }
  }
  return nullptr;
}

std::string WordOf(const EnumValueDescriptor& value) {
  // Of volumes, where Docker has words of its own.
  constexpr std::pair<std::string_view, std::string_view> kOthers[] = {
      {"SINGLE_NODE", "single"},
      {"MULTI_NODE", "multi"},
      {"READ_ONLY", "readonly"},
      {"ONE_WRITER", "onewriter"},
      {"PENDING_UNPUBLISH", "pending-controller-unpublish"}};
  for (const auto& [name, word] : kOthers) {
    if (value.name() == name) return std::string(word);
  }
  std::string out = LowerCase(value.name());
  // Docker's words for the states of updates have underscores, all others hyphens.
  if (value.type()->name() != "UpdateState") std::replace(out.begin(), out.end(), '_', '-');
  // ISOLATION_DEFAULT
  const std::string prefix = LowerCase(value.type()->name()) + "-";
  return out.starts_with(prefix) ? out.substr(prefix.size()) : out;
}

const EnumValueDescriptor* ValueOf(const EnumDescriptor& type, std::string_view word) {
  const std::string lower = LowerCase(word);
  for (int i = 0; i < type.value_count(); ++i) {
    if (WordOf(*type.value(i)) == lower) return type.value(i);
  }
  return nullptr;
}

std::string& ObjectWriter::Key(std::string_view name) {
  if (!std::exchange(first_, false)) out_ += ',';
  text::AppendString(name, out_);
  out_ += ':';
  return out_;
}

void ObjectWriter::Text(std::string_view name, std::string_view value) {
  text::AppendString(value, Key(name));
}

void ObjectWriter::Number(std::string_view name, std::uint64_t value) {
  AppendNumber(value, Key(name));
}

void ObjectWriter::Bool(std::string_view name, bool value) {
  Key(name) += value ? "true" : "false";
}

void ObjectWriter::Fields(const Message& message, const Shape& shape) {
  for (const Field& field : shape) {
    if (field.presence == Presence::kHidden) continue;
    if (field.message.empty() && field.shape.empty()) {
      Text(field.json, field.missing);
      continue;
    }
    if (field.message.empty()) {
      Append(message, field.shape, Key(field.json));
      continue;
    }
    const FieldDescriptor& descriptor = FieldOf(message, field.message);
    if (field.json.empty()) {
      Fields(message.GetReflection()->GetMessage(message, &descriptor), field.shape);
    } else if (field.presence != Presence::kAlways && !IsSet(message, descriptor)) {
      continue;
    } else if (field.write != nullptr) {
      field.write(message, Key(field.json));
    } else {
      ValueWriter(message, descriptor, field, Key(field.json)).All();
    }
  }
}

void Append(const Message& message, const Shape& shape, std::string& out) {
  ObjectWriter(out).Fields(message, shape);
}

Status Read(const Json& json, const Shape& shape, Message* out) {
  if (!json.is_object()) return {Code::kInvalidArgument, kNoObject};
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
      SWARM_RETURN_IF_ERROR(Inside(field.json, Read(*value, field.shape, out)));
      continue;
    }
    static const Json kNoWord = "";
    SWARM_RETURN_IF_ERROR(ValueReader(out, FieldOf(*out, field.message), field)
                              .All(value == nullptr ? kNoWord : *value));
  }
  return Status::Ok();
}

}  // namespace swarm::dockerapi
