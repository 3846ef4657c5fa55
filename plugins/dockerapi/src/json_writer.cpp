// Writes messages as Docker's JSON, straight from their wire format. Each shape is compiled once,
// so that no name is looked up while a list is written.
// With nlohmann, a list of 5,000 tasks would take three times as long to arrive.
#include <google/protobuf/duration.pb.h>

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <limits>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "base/encoding.h"
#include "base/json.h"
#include "json_list.h"
#include "json_message.h"
#include "mount_options/tmpfs.h"
#include "swarm/times.h"
#include "text/json.h"
#include "wire_message.h"

namespace swarm::dockerapi {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

struct CompiledField {
  const Field* mapping = nullptr;
  std::string key;  // the JSON key, with its quotes and colon
  int number = 0;   // 0 if there is no corresponding message field
  FieldDescriptor::Type type = FieldDescriptor::TYPE_MESSAGE;
  Descriptor::WellKnownType well_known = Descriptor::WELLKNOWNTYPE_UNSPECIFIED;
  bool is_map = false;
  bool is_list = false;
  bool counts_if_empty = false;       // the field is set whenever it is on the wire, even if empty
  std::vector<CompiledField> fields;  // a message's fields, or a wrapper's value
  std::map<int, std::string> words;   // an enum's values as JSON strings, by number
};

std::vector<CompiledField> CompileShape(const Descriptor& type, const Shape& shape);

void CompileField(const FieldDescriptor& field, CompiledField* out) {
  out->number = field.number();
  out->type = field.type();
  out->is_map = field.is_map();
  out->is_list = field.is_repeated();
  out->counts_if_empty = field.is_repeated() || field.has_presence();
  SWARM_CHECK(!field.is_packable(), "no shape has a list of numbers");
  if (const auto* values = field.enum_type()) {
    for (int i = 0; i < values->value_count(); ++i) {
      out->words.emplace(values->value(i)->number(), '"' + WordOf(*values->value(i)) + '"');
    }
  }
  const Descriptor* part = field.message_type();
  if (part == nullptr) return;
  out->well_known = part->well_known_type();
  if (IsWrapper(*part)) {
    out->fields.emplace_back().mapping = out->mapping;
    CompileField(*part->field(0), &out->fields.back());
  } else {
    out->fields = CompileShape(*part, out->mapping->shape);
  }
}

std::vector<CompiledField> CompileShape(const Descriptor& type, const Shape& shape) {
  std::vector<CompiledField> out;
  for (const Field& mapping : shape) {
    if (mapping.presence == Presence::kHidden) continue;
    CompiledField& field = out.emplace_back();
    field.mapping = &mapping;
    field.key = '"' + std::string(mapping.json) + "\":";
    if (mapping.message.empty()) {
      field.fields = CompileShape(type, mapping.shape);
    } else {
      CompileField(*type.FindFieldByName(std::string(mapping.message)), &field);
    }
  }
  return out;
}

// Compiles each shape once. The result depends only on constants, so all instances of the plugin
// share the cache.
const std::vector<CompiledField>& CompiledShape(const Descriptor& type, const Shape& shape) {
  static std::mutex mutex;
  static std::map<std::pair<const Field*, const Descriptor*>, std::vector<CompiledField>> all;
  const std::lock_guard lock(mutex);
  const auto [entry, is_new] = all.try_emplace({shape.begin(), &type});
  if (is_new) entry->second = CompileShape(type, shape);
  return entry->second;
}

template <class Number>
void AppendNumber(Number value, std::string& out) {
  if constexpr (std::is_floating_point_v<Number>) {
    // JSON has no infinity and no NaN. Writing either would make the whole list unparsable.
    constexpr Number kMost = std::numeric_limits<Number>::max();
    value = std::isnan(value) ? 0 : std::clamp(value, -kMost, kMost);
  }
  char text[32];
  const auto end = std::to_chars(text, text + sizeof text, value);
  out.append(text, static_cast<std::size_t>(end.ptr - text));
}

// Writes the options of a tmpfs as a list of lists. They are parsed first, because other clients
// may have stored text that is not JSON.
void AppendTmpfsOptions(std::string_view options, std::string& out) {
  Json list;
  for (const std::string& option : mount_options::ParseTmpfsOptions(std::string(options))) {
    const std::size_t equal = option.find('=');
    list.push_back(Json::array({option.substr(0, equal)}));
    if (equal != option.npos) list.back().push_back(option.substr(equal + 1));
  }
  out += base::WriteJson(list);
}

void AppendFields(const WireMessage& message, const std::vector<CompiledField>& fields,
                  ObjectWriter& object);
void AppendValue(const CompiledField& field, const WireMessage::Entry& entry, std::string& out);

void AppendMessage(const CompiledField& field, const WireMessage& message, std::string& out) {
  if (field.well_known == Descriptor::WELLKNOWNTYPE_UNSPECIFIED) {
    ObjectWriter object(out);
    return AppendFields(message, field.fields, object);
  }
  if (!field.fields.empty()) return AppendValue(field.fields.front(), message.Get(1), out);
  const auto seconds = static_cast<std::int64_t>(message.Get(1).value);
  const auto nanos = static_cast<std::int32_t>(message.Get(2).value);
  if (field.well_known == Descriptor::WELLKNOWNTYPE_DURATION) {
    google::protobuf::Duration duration;
    duration.set_seconds(seconds);
    duration.set_nanos(nanos);
    return AppendNumber(ToDuration(duration).count(), out);
  }
  const bool known = seconds != 0 || nanos != 0;
  if (!known || !text::AppendTime(seconds, nanos, out)) out += "\"0001-01-01T00:00:00Z\"";
}

void AppendValue(const CompiledField& field, const WireMessage::Entry& entry, std::string& out) {
  switch (field.type) {
    case FieldDescriptor::TYPE_MESSAGE:
      return AppendMessage(field, WireMessage(entry.bytes), out);
    case FieldDescriptor::TYPE_STRING:
      if (field.mapping->form == Form::kJson) return AppendTmpfsOptions(entry.bytes, out);
      return text::AppendString(entry.bytes, out);
    case FieldDescriptor::TYPE_BYTES:
      if (field.mapping->form == Form::kText) return text::AppendString(entry.bytes, out);
      return text::AppendString(base::EncodeBase64(entry.bytes), out);
    case FieldDescriptor::TYPE_ENUM: {
      const auto number = static_cast<int>(entry.value);
      const auto word = field.words.find(number);
      if (word == field.words.end()) return text::AppendString(std::to_string(number), out);
      out += word->second;
      return;
    }
    case FieldDescriptor::TYPE_BOOL:
      out += entry.value != 0 ? "true" : "false";
      return;
    case FieldDescriptor::TYPE_INT32:
    case FieldDescriptor::TYPE_INT64:
      return AppendNumber(static_cast<std::int64_t>(entry.value), out);
    case FieldDescriptor::TYPE_UINT32:
    case FieldDescriptor::TYPE_UINT64:
      return AppendNumber(entry.value, out);
    case FieldDescriptor::TYPE_FLOAT:
      return AppendNumber(std::bit_cast<float>(static_cast<std::uint32_t>(entry.value)), out);
    default:
      SWARM_CHECK(false, "no shape has a field of another type");
  }
}

// Appends a map. All maps are from string to string. Keys are sorted, as Docker sorts them.
void AppendMap(const WireMessage& message, int number, std::string& out) {
  absl::InlinedVector<std::pair<std::string_view, std::string_view>, 8> pairs;
  for (const WireMessage::Entry& entry : message.entries()) {
    if (entry.number != number) continue;
    const WireMessage pair(entry.bytes);
    pairs.emplace_back(pair.Get(1).bytes, pair.Get(2).bytes);
  }
  std::sort(pairs.begin(), pairs.end());
  ObjectWriter object(out);
  for (const auto& [key, value] : pairs) object.Text(key, value);
}

void AppendField(const WireMessage& message, const CompiledField& field, ObjectWriter& object) {
  const Field& mapping = *field.mapping;
  if (mapping.write != nullptr) return mapping.write(message, object);
  if (field.number == 0) {
    if (mapping.shape.empty()) return object.Text(mapping.json, mapping.missing);
    return AppendMessage(field, message, object.QuotedKey(field.key));
  }
  if (mapping.json.empty()) return AppendFields(message.Part(field.number), field.fields, object);
  const WireMessage::Entry last = message.Get(field.number);
  const bool set =
      last.number != 0 && (field.counts_if_empty || last.value != 0 || !last.bytes.empty());
  if (!set && mapping.presence != Presence::kAlways) return;
  std::string& out = object.QuotedKey(field.key);
  if (field.is_map) return AppendMap(message, field.number, out);
  if (!field.is_list) return AppendValue(field, last, out);
  ArrayWriter list(out);
  for (const WireMessage::Entry& entry : message.entries()) {
    if (entry.number == field.number) AppendValue(field, entry, list.Next());
  }
}

void AppendFields(const WireMessage& message, const std::vector<CompiledField>& fields,
                  ObjectWriter& object) {
  for (const CompiledField& field : fields) AppendField(message, field, object);
}

}  // namespace

std::string& ObjectWriter::Key(std::string_view name) {
  text::AppendString(name, QuotedKey(""));
  return out_ += ':';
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

void ObjectWriter::Fields(const WireMessage& message, const Descriptor& type, const Shape& shape) {
  AppendFields(message, CompiledShape(type, shape), *this);
}

void ObjectWriter::Fields(const Message& message, const Shape& shape) {
  const std::string bytes = message.SerializeAsString();
  Fields(WireMessage(bytes), *message.GetDescriptor(), shape);
}

void ListItemWriter::Append(const WireMessage& message, std::string& out) {
  constexpr std::size_t kMostBytes = 4 << 20;
  constexpr std::size_t kEntryOverheadBytes = 128;
  if (cached_bytes_ > kMostBytes) {
    cached_json_.clear();
    cached_bytes_ = 0;
  }
  ObjectWriter object(out);
  for (const CompiledField& field : CompiledShape(type_, shape_)) {
    if (field.number != shared_field_) {
      AppendField(message, field, object);
      continue;
    }
    const WireMessage::Entry value = message.Get(field.number);
    auto known = cached_json_.find(value.bytes);
    if (known == cached_json_.end()) {
      known = cached_json_.emplace(value.bytes, "").first;
      AppendValue(field, value, known->second);
      cached_bytes_ += value.bytes.size() + known->second.size() + kEntryOverheadBytes;
    }
    object.QuotedKey(field.key) += known->second;
  }
}

void Append(const Message& message, const Shape& shape, std::string& out) {
  ObjectWriter(out).Fields(message, shape);
}

}  // namespace swarm::dockerapi
