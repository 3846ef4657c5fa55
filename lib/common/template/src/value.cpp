#include "value.h"

#include <algorithm>

namespace swarm::templates {
namespace {

std::string StructType(const std::vector<std::pair<std::string, Value>>& fields) {
  std::string out = "struct {";
  for (const auto& [name, field] : fields) {
    if (&name != &fields.front().first) out += ';';
    out += ' ' + name + ' ' + field.Type();
  }
  return out + " }";
}

struct Truths {
  bool operator()(Value::Nil) const { return false; }
  bool operator()(const Value::Text& text) const { return !text->empty(); }
  bool operator()(const std::shared_ptr<const Members>& members) const {
    return !(members->is_map || members->is_list) || !members->entries.empty();
  }
  template <class Number>
  bool operator()(Number number) const {
    return number != Number();
  }
};

}  // namespace

const Value* Members::Find(std::string_view name) const {
  const auto before = [](const auto& entry, std::string_view key) { return entry.first < key; };
  const auto found = is_map
                         ? std::lower_bound(entries.begin(), entries.end(), name, before)
                         : std::find_if(entries.begin(), entries.end(),
                                        [name](const auto& entry) { return entry.first == name; });
  return found != entries.end() && found->first == name ? &found->second : nullptr;
}

Value Value::Pointee() const {
  Value out = *this;
  out.is_pointer = false;
  return out;
}

bool Value::Truth() const { return is_pointer || std::visit(Truths(), of); }

std::string Value::Type() const {
  constexpr std::string_view kNames[] = {"",        "bool",       "int",   "uint8",
                                         "float64", "complex128", "string"};
  if (const Members* known = members()) return (is_pointer ? "*" : "") + known->type;
  return std::string(kNames[of.index()]);
}

Value MakeText(std::string text) {
  return Value{std::make_shared<const std::string>(std::move(text))};
}

Value MakeStruct(std::vector<std::pair<std::string, Value>> fields, std::string type) {
  if (type.empty()) type = StructType(fields);
  return Value{std::make_shared<const Members>(Members{false, std::move(type), std::move(fields)})};
}

}  // namespace swarm::templates
