// Parses the query parameter `filters`: {"label":{"a=b":true}}, or {"label":["a=b"]} from older
// clients.
#pragma once

#include <algorithm>
#include <initializer_list>
#include <map>
#include <set>
#include <string>
#include <string_view>

#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::dockerapi {

class Filters {
 public:
  // Fails with InvalidArgument if the JSON is malformed or has a key that is not in `known`. If
  // `known` is empty, all keys are accepted.
  static Result<Filters> Read(std::string_view json, std::initializer_list<std::string_view> known);
  // Fails with InvalidArgument if a value is blank, as when a script's variable is unset. Such a
  // filter would match everything. Other errors are left to Read or to the engine.
  static Status CheckNotBlank(std::string_view json);

  const std::set<std::string>& Of(std::string_view key) const;
  bool Has(std::string_view key) const { return !Of(key).empty(); }
  // Returns whether `value` is among the key's values, or the key has no values.
  bool Fits(std::string_view key, std::string_view value) const;
  // Like Fits, for a boolean key such as `dangling`, with the values "true", "1", "false" and "0".
  bool FitsFlag(std::string_view key, bool value) const {
    return Fits(key, value ? "true" : "false") || Fits(key, value ? "1" : "0");
  }
  // Fails with InvalidArgument unless the boolean key is absent, true or false.
  Status CheckFlag(const std::string& key) const;
  // Returns the time of the key `until`, or the maximum time if the key is absent.
  Result<WallTime> Until(WallTime now) const;
  // Returns whether the labels match all of the key's values. "a=" requires an empty value, whereas
  // the control API would treat it as any value.
  template <class Map>
  bool FitsLabels(const Map& labels, std::string_view key = "label") const {
    return std::ranges::all_of(Of(key), [&labels](const std::string& text) {
      const std::size_t equal = text.find('=');
      const auto found = labels.find(text.substr(0, equal));
      return found != labels.end() &&
             (equal == text.npos || found->second == text.substr(equal + 1));
    });
  }

 private:
  std::map<std::string, std::set<std::string>, std::less<>> values_;
};

// Fills a label filter of the control API from texts such as "a=b" and "a". That filter may match
// more objects than FitsLabels does.
template <class Map>
void ReadLabels(const std::set<std::string>& texts, Map* out) {
  for (const std::string& text : texts) {
    const std::size_t equal = text.find('=');
    (*out)[text.substr(0, equal)] = equal == text.npos ? "" : text.substr(equal + 1);
  }
}

}  // namespace swarm::dockerapi
