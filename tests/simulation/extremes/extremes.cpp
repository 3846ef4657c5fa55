#include "extremes/extremes.h"

#include <algorithm>
#include <cstdlib>
#include <limits>

namespace swarm::test {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using Kind = Extreme::Kind;
using Path = std::vector<const FieldDescriptor*>;

constexpr std::int64_t kManyEntries = 70'000;
template <class Number>
constexpr std::int64_t kLeast = std::numeric_limits<Number>::min();
template <class Number>
constexpr std::int64_t kMost = std::numeric_limits<Number>::max();

// In unsigned fields, the negative values wrap around to the largest values.
std::vector<std::int64_t> ValuesFor(const FieldDescriptor& field) {
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return {0, 1};
    case FieldDescriptor::CPPTYPE_ENUM: {
      std::vector<std::int64_t> values = {-1, kMost<std::int32_t>};
      for (int i = 0; i < field.enum_type()->value_count(); ++i) {
        values.push_back(field.enum_type()->value(i)->number());
      }
      return values;
    }
    case FieldDescriptor::CPPTYPE_INT32:
    case FieldDescriptor::CPPTYPE_UINT32:
      return {0, 1, -1, kLeast<std::int32_t>, kMost<std::int32_t>};
    default:
      return {0, 1, -1, kLeast<std::int64_t>, kMost<std::int64_t>};
  }
}

void Collect(const Descriptor& type, std::int64_t longest, Path& path, std::vector<Extreme>& out) {
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor& field = *type.field(i);
    path.push_back(&field);
    if (field.is_repeated()) out.push_back({path, Kind::kCount, kManyEntries});
    if (field.cpp_type() == FieldDescriptor::CPPTYPE_MESSAGE) {
      // Add the empty message as a case. It also selects a oneof member that has no fields.
      out.push_back({path, Kind::kValue, 0});
      Collect(*field.message_type(), longest, path, out);
    } else if (field.cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
      out.push_back({path, Kind::kLength, 0});
      out.push_back({path, Kind::kLength, longest});
    } else {
      for (const std::int64_t value : ValuesFor(field)) out.push_back({path, Kind::kValue, value});
    }
    path.pop_back();
  }
}

Message& FirstOf(Message& message, const FieldDescriptor& field) {
  const auto& of = *message.GetReflection();
  if (!field.is_repeated()) return *of.MutableMessage(&message, &field);
  if (of.FieldSize(message, &field) == 0) return *of.AddMessage(&message, &field);
  return *of.MutableRepeatedMessage(&message, &field, 0);
}

void SetText(Message& message, const FieldDescriptor& field, std::string text) {
  const auto& of = *message.GetReflection();
  if (!field.is_repeated()) return of.SetString(&message, &field, std::move(text));
  of.ClearField(&message, &field);
  of.AddString(&message, &field, std::move(text));
}

float FloatFor(std::int64_t amount) {
  if (amount == kLeast<std::int64_t>) return std::numeric_limits<float>::quiet_NaN();
  if (amount == kMost<std::int64_t>) return std::numeric_limits<float>::infinity();
  return static_cast<float>(amount);
}

// Stored objects have no lists of numbers. If such a list appears, reflection aborts the test.
void SetValue(Message& message, const FieldDescriptor& field, std::int64_t amount) {
  const auto& of = *message.GetReflection();
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return FirstOf(message, field).Clear();
    case FieldDescriptor::CPPTYPE_BOOL:
      return of.SetBool(&message, &field, amount != 0);
    case FieldDescriptor::CPPTYPE_ENUM:
      return of.SetEnumValue(&message, &field, static_cast<int>(amount));
    case FieldDescriptor::CPPTYPE_INT32:
      return of.SetInt32(&message, &field, static_cast<std::int32_t>(amount));
    case FieldDescriptor::CPPTYPE_UINT32:
      return of.SetUInt32(&message, &field, static_cast<std::uint32_t>(amount));
    case FieldDescriptor::CPPTYPE_INT64:
      return of.SetInt64(&message, &field, amount);
    case FieldDescriptor::CPPTYPE_UINT64:
      return of.SetUInt64(&message, &field, static_cast<std::uint64_t>(amount));
    case FieldDescriptor::CPPTYPE_FLOAT:
      return of.SetFloat(&message, &field, FloatFor(amount));
    default:
      return of.SetDouble(&message, &field, FloatFor(amount));
  }
}

// Makes an entry unique, by adding the suffix to its key, name, kind or target.
void MakeDistinct(Message& entry, const std::string& suffix) {
  const auto& of = *entry.GetReflection();
  for (const char* name : {"key", "name", "kind", "target"}) {
    const FieldDescriptor* field = entry.GetDescriptor()->FindFieldByName(name);
    if (field != nullptr && field->cpp_type() == FieldDescriptor::CPPTYPE_STRING) {
      return of.SetString(&entry, field, of.GetString(entry, field).substr(0, 32) + suffix);
    }
  }
  const FieldDescriptor* file = entry.GetDescriptor()->FindFieldByName("file");
  if (file != nullptr && file->message_type() != nullptr)
    MakeDistinct(FirstOf(entry, *file), suffix);
}

// Grows the list to `count` entries by copying its first entry, which the test may have made valid.
void SetCount(Message& message, const FieldDescriptor& field, std::int64_t count) {
  const auto& of = *message.GetReflection();
  const bool texts = field.cpp_type() == FieldDescriptor::CPPTYPE_STRING;
  if (texts && of.FieldSize(message, &field) == 0) of.AddString(&message, &field, "x");
  // Copy only short entries, because copies of a long entry would fill the test's own memory.
  constexpr std::size_t kLongestCopy = 256;
  const bool copies = !texts && FirstOf(message, field).ByteSizeLong() <= kLongestCopy;
  for (int i = of.FieldSize(message, &field); i < count; ++i) {
    if (texts) {
      std::string scratch;
      const std::string& first = of.GetRepeatedStringReference(message, &field, 0, &scratch);
      of.AddString(&message, &field, first.substr(0, kLongestCopy) + std::to_string(i));
      continue;
    }
    Message& entry = *of.AddMessage(&message, &field);
    if (copies) entry.CopyFrom(FirstOf(message, field));
    MakeDistinct(entry, std::to_string(i));
  }
}

}  // namespace

std::string Extreme::Describe() const {
  std::string text;
  for (const FieldDescriptor* field : path) text += (text.empty() ? "" : ".") + field->name();
  text += kind == Kind::kValue ? ": value " : kind == Kind::kLength ? ": length " : ": count ";
  return text + std::to_string(amount);
}

void Extreme::ApplyTo(Message& message) const {
  Message* owner = &message;
  for (std::size_t i = 0; i + 1 < path.size(); ++i) owner = &FirstOf(*owner, *path[i]);
  const FieldDescriptor& field = *path.back();
  switch (kind) {
    case Kind::kValue:
      return SetValue(*owner, field, amount);
    case Kind::kLength:
      return SetText(*owner, field, std::string(static_cast<std::size_t>(amount), 'x'));
    case Kind::kCount:
      return SetCount(*owner, field, amount);
  }
}

std::vector<Extreme> ExtremesOf(const Descriptor& type, std::int64_t longest) {
  Path path;
  std::vector<Extreme> all;
  Collect(type, longest, path, all);
  return all;
}

std::vector<Extreme> Choose(const std::vector<Extreme>& all, int count, Random& random) {
  std::vector<Extreme> chosen(static_cast<std::size_t>(count));
  std::ranges::generate(chosen, [&] { return all[random.Below(all.size())]; });
  return chosen;
}

std::string Describe(const std::vector<Extreme>& extremes) {
  std::string text;
  for (const Extreme& extreme : extremes) text += (text.empty() ? "" : ", ") + extreme.Describe();
  return text;
}

std::uint64_t ExtremesSeed() {
  const char* seed = std::getenv("SWARM_SEED");
  return seed == nullptr ? 1 : std::strtoull(seed, nullptr, 10);
}

}  // namespace swarm::test
