#include "tar/names.h"

#include <algorithm>
#include <string_view>

namespace swarm::tar {

std::optional<std::vector<std::string>> PartsOf(const char* name, DotDot dot_dot) {
  std::vector<std::string> parts;
  for (std::string_view rest = name != nullptr ? name : ""; !rest.empty();) {
    const std::string_view part = rest.substr(0, rest.find('/'));
    rest.remove_prefix(std::min(rest.size(), part.size() + 1));
    if (part == "..") {
      if (dot_dot == DotDot::kRefuse || parts.empty()) return std::nullopt;
      parts.pop_back();
    } else if (!part.empty() && part != ".") {
      parts.emplace_back(part);
    }
  }
  return parts;
}

}  // namespace swarm::tar
