#include "filters.h"

#include <algorithm>

#include "base/json.h"

namespace swarm::dockerapi {

Result<Filters> Filters::Read(std::string_view json,
                              std::initializer_list<std::string_view> known) {
  Filters out;
  if (json.empty()) return out;
  const auto all = base::ParseJson(json);
  const Status bad(Code::kInvalidArgument, "invalid filters: they must be a JSON object");
  if (!all.is_object()) return bad;
  for (const auto& [key, values] : all.items()) {
    if (known.size() > 0 && std::ranges::find(known, key) == known.end()) {
      return Status(Code::kInvalidArgument, "invalid filter '" + key + "'");
    }
    std::set<std::string>& texts = out.values_[key];
    if (values.is_object()) {
      for (const auto& [text, on] : values.items()) {
        if (!on.is_boolean() || on.get<bool>()) texts.insert(text);
      }
    } else if (values.is_array()) {
      for (const auto& text : values) {
        if (!text.is_string()) return bad;
        texts.insert(text.get<std::string>());
      }
    } else {
      return bad;
    }
  }
  return out;
}

const std::set<std::string>& Filters::Of(std::string_view key) const {
  static const std::set<std::string> kNone;
  const auto found = values_.find(key);
  return found == values_.end() ? kNone : found->second;
}

bool Filters::Fits(std::string_view key, std::string_view value) const {
  const auto& texts = Of(key);
  return texts.empty() || texts.contains(std::string(value));
}

}  // namespace swarm::dockerapi
