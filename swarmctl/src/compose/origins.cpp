#include "compose/origins.h"

#include <algorithm>

#include "compose/paths.h"

namespace swarm::ctl::compose {

Origins OriginsOf(const config::Node& services, const std::vector<std::string>& paths,
                  const std::string& folder) {
  std::map<std::string, std::string> relative;
  Origins out;
  for (const std::string& path : paths) {
    if (path.empty()) continue;
    relative[path] = PathFrom(folder, path);
    out.files.insert(relative[path]);
  }
  const bool has_input = std::ranges::contains(paths, std::string());
  for (const config::Entry& service : services.entries) {
    const auto own = relative.find(service.place.source);
    if (own != relative.end()) {
      out.services[service.key] = own->second;
    } else if (!has_input) {
      out.services[service.key] = relative[paths.front()];
    }
  }
  return out;
}

}  // namespace swarm::ctl::compose
