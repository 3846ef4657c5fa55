// Reads the keys of a map in a Compose file, and knows which of them nobody asked for.
#pragma once

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <limits>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "config/tree.h"
#include "swarm/status.h"

namespace swarm::ctl::compose {

// "file:line:column: why".
Status Wrong(const config::Node& node, const std::string& why);

class MapReader {
 public:
  // `what`: "services.web", for messages. Null and absent maps are empty.
  MapReader(const config::Node* map, std::string what) : map_(map), what_(std::move(what)) {}

  // Null if the key is absent or has no value.
  const config::Node* Get(std::string_view key);
  // Each leaves `out` alone if the key is absent. The error says what was expected.
  Status Text(std::string_view key, std::string* out);
  Status Bool(std::string_view key, bool* out);
  template <class Number>
  Status Whole(std::string_view key, Number* out) {
    if (!Get(key)) return Status::Ok();
    using Limits = std::numeric_limits<Number>;
    constexpr auto kMax = std::min<std::uint64_t>(Limits::max(), INT64_MAX);
    SWARM_ASSIGN_OR_RETURN(const std::int64_t value, Integer(key, Limits::min(), kMax));
    *out = static_cast<Number>(value);
    return Status::Ok();
  }
  // One text counts as a list of one.
  Status Texts(std::string_view key, std::vector<std::string>* out);
  template <class Map>
  Status Pairs(std::string_view key, Map* out) {
    const config::Node* map = Get(key);
    if (!map) return Status::Ok();
    if (map->kind != config::Node::Kind::kMap) return Wrong(*map, what_ + " takes a map here");
    for (const config::Entry& entry : map->entries) (*out)[entry.key] = entry.value.scalar;
    return Status::Ok();
  }

  // Unknown keys are errors; `without_effect` are told in `warnings`. Names that begin with x- are
  // for people.
  Status Finish(std::initializer_list<std::string_view> without_effect,
                std::vector<std::string>* warnings) const;

  const std::string& what() const { return what_; }

 private:
  // The key has a value.
  Result<std::int64_t> Integer(std::string_view key, std::int64_t min, std::int64_t max);

  const config::Node* const map_;
  const std::string what_;
  std::set<std::string, std::less<>> asked_;
};

}  // namespace swarm::ctl::compose
