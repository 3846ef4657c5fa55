// The query `filters` of a list: {"label":{"a=b":true}}, or {"label":["a=b"]} of older clients.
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
  // InvalidArgument if it is no such JSON, or has a key that is not in `known`. Empty: all are.
  static Result<Filters> Read(std::string_view json, std::initializer_list<std::string_view> known);
  // InvalidArgument if a value is blank, as when a variable of a script is not set. Such a filter
  // would fit everything. Other faults are left to whoever reads the filters, who may be an engine.
  static Status CheckNotBlank(std::string_view json);

  const std::set<std::string>& Of(std::string_view key) const;
  bool Has(std::string_view key) const { return !Of(key).empty(); }
  // Whether one of the key's values fits, or there are none.
  bool Fits(std::string_view key, std::string_view value) const;
  // The same for a key such as `dangling`, whose values are "true" or "1", and "false" or "0".
  bool FitsFlag(std::string_view key, bool value) const {
    return Fits(key, value ? "true" : "false") || Fits(key, value ? "1" : "0");
  }
  // InvalidArgument unless such a key is left out, true or false.
  Status CheckFlag(const std::string& key) const;
  // Returns the time of the key `until`, or without it the latest of all.
  Result<WallTime> Until(WallTime now) const;
  // Whether all of the key's texts fit. "a=" asks for an empty value, which the control API would
  // take for any value.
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

// Sets a map of labels from texts such as "a=b" and "a". It may fit more than they do.
template <class Map>
void ReadLabels(const std::set<std::string>& texts, Map* out) {
  for (const std::string& text : texts) {
    const std::size_t equal = text.find('=');
    (*out)[text.substr(0, equal)] = equal == text.npos ? "" : text.substr(equal + 1);
  }
}

}  // namespace swarm::dockerapi
