#include "compose/map_reader.h"

#include <algorithm>

#include "cli/flags.h"
#include "output/words.h"

namespace swarm::ctl::compose {

using config::Node;
using Kind = Node::Kind;

Status Wrong(const Node& node, const std::string& why) {
  return {Code::kInvalidArgument, node.place.ToString() + ": " + why};
}

const Node* MapReader::Get(std::string_view key) {
  asked_.emplace(key);
  const Node* found = map_ ? map_->Find(key) : nullptr;
  return found && found->kind != Kind::kNull ? found : nullptr;
}

Status MapReader::Text(std::string_view key, std::string* out) {
  const Node* found = Get(key);
  if (!found) return Status::Ok();
  if (found->kind != Kind::kScalar) {
    return Wrong(*found, what_ + "." + std::string(key) + " is a text, not " + Describe(*found));
  }
  *out = found->scalar;
  return Status::Ok();
}

Status MapReader::Bool(std::string_view key, bool* out) {
  const Node* found = Get(key);
  if (!found) return Status::Ok();
  const std::string word = ToLower(found->scalar);
  if (word != "true" && word != "false") {
    return Wrong(*found,
                 what_ + "." + std::string(key) + " is true or false, not " + Describe(*found));
  }
  *out = word == "true";
  return Status::Ok();
}

Result<std::int64_t> MapReader::Integer(std::string_view key, std::int64_t min, std::int64_t max) {
  const Node& found = *Get(key);
  auto value = ParseInt(found.scalar, 10, 64);
  if (value.ok() && *value >= min && *value <= max) return value;
  const bool number = value.ok() || value.status().message().ends_with("out of range");
  const std::string range = " from " + std::to_string(min) + " to " + std::to_string(max);
  return Wrong(found, what_ + "." + std::string(key) + " is a whole number" +
                          (number ? range : "") + ", not " + Describe(found));
}

Status MapReader::Texts(std::string_view key, std::vector<std::string>* out) {
  const Node* found = Get(key);
  if (!found) return Status::Ok();
  if (found->kind == Kind::kScalar) out->push_back(found->scalar);
  for (const Node& item : found->items) {
    if (item.kind != Kind::kScalar) {
      return Wrong(item, what_ + "." + std::string(key) + " is a list of texts");
    }
    out->push_back(item.scalar);
  }
  if (found->kind != Kind::kMap) return Status::Ok();
  return Wrong(*found, what_ + "." + std::string(key) + " is a list of texts, not a map");
}

Status MapReader::Finish(std::initializer_list<std::string_view> without_effect,
                         std::vector<std::string>* warnings) const {
  if (!map_ || map_->kind == Kind::kNull) return Status::Ok();
  if (map_->kind != Kind::kMap) return Wrong(*map_, what_ + " is a map, not " + Describe(*map_));
  for (const config::Entry& entry : map_->entries) {
    if (asked_.contains(entry.key) || entry.key.starts_with("x-")) continue;
    const std::string name = what_.empty() ? entry.key : what_ + "." + entry.key;
    const bool harmless =
        std::find(without_effect.begin(), without_effect.end(), entry.key) != without_effect.end();
    if (harmless) {
      warnings->push_back(entry.place.ToString() + ": " + name + " has no effect in a swarm");
      continue;
    }
    std::vector<std::string> known(asked_.begin(), asked_.end());
    const auto near = NearWords(entry.key, known);
    return {Code::kInvalidArgument, entry.place.ToString() + ": unknown key " + name +
                                        (near.empty() ? "" : "; did you mean " + near[0] + "?")};
  }
  return Status::Ok();
}

}  // namespace swarm::ctl::compose
