#include "template/render.h"

#include <nlohmann/json.hpp>

#include "expander.h"

namespace swarm::templates {
namespace {

using Json = nlohmann::json;

Value ValueOf(const Json& json) {
  if (json.is_boolean()) return Value{json.get<bool>()};
  if (json.is_number_integer()) return Value{json.get<std::int64_t>()};
  if (json.is_number()) return Value{json.get<double>()};
  if (json.is_string()) return MakeText(json.get<std::string>());
  if (json.is_null()) return {};
  auto members = std::make_shared<Members>();
  members->is_map = json.is_object();
  members->is_list = json.is_array();
  members->type = json.is_array() ? "[]interface {}" : kDataType;
  for (const auto& [key, value] : json.items()) {
    members->entries.emplace_back(json.is_array() ? "" : key, ValueOf(value));
  }
  return Value{std::shared_ptr<const Members>(std::move(members))};
}

bool IsUpper(char c) { return c >= 'A' && c <= 'Z'; }

}  // namespace

std::string DataName(std::string_view name) {
  std::string out;
  for (std::size_t i = 0; i < name.size(); ++i) {
    const bool word =
        i > 0 && (!IsUpper(name[i - 1]) || (i + 1 < name.size() && !IsUpper(name[i + 1])));
    if (IsUpper(name[i]) && word) out += '_';
    out += IsUpper(name[i]) ? static_cast<char>(name[i] - 'A' + 'a') : name[i];
  }
  return out;
}

Result<std::string> Render(std::string_view text, const Json& data) {
  return Expander(ValueOf(data)).Expand(text);
}

}  // namespace swarm::templates
