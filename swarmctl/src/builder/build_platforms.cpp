#include "builder/build_platforms.h"

#include <sys/utsname.h>

#include <map>

#include "base/strings.h"
#include "constraint/constraint.h"
#include "constraint/platforms.h"

namespace swarm::ctl {
namespace {

std::string BuilderArchitectureName(const std::string& machine) {
  static const std::map<std::string, std::string> kNames = {
      {"x86_64", "amd64"},  {"aarch64", "arm64"}, {"i686", "386"},           {"armv6l", "arm/v6"},
      {"armv7l", "arm/v7"}, {"armv8l", "arm/v7"}, {"loongarch64", "loong64"}};
  const auto found = kNames.find(machine);
  return found == kNames.end() ? machine : found->second;
}

}  // namespace

std::string ThisMachinesPlatform() {
  utsname names{};
  uname(&names);
  return "linux/" + BuilderArchitectureName(names.machine);
}

std::string ArchitectureIn(const std::string& platform) {
  const std::string rest =
      BuilderArchitectureName(base::ToLower(platform.substr(platform.find('/') + 1)));
  return rest.substr(0, rest.find('/'));
}

std::set<std::string> PlatformsToBuild(const std::vector<std::string>& listed,
                                       const pb::Placement& placement,
                                       const pb::ListNodesResponse& nodes) {
  const auto constraints = constraint::Parse(placement.constraints());
  std::set<std::string> out;
  // Down and drained nodes count too. Otherwise a node's absence would change the image and restart
  // the service.
  for (const pb::Node& node : nodes.nodes()) {
    const pb::Platform& own = node.description().platform();
    // The architecture that the node reports ends up in a Dockerfile, so check its characters.
    const bool is_name = !own.architecture().empty() &&
                         own.architecture().find_first_not_of(
                             "abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos;
    if (own.os() != "linux" || !is_name ||
        (constraints.ok() && !constraint::Match(*constraints, node)) ||
        (!placement.platforms().empty() && !constraint::HasPlatform(placement, node)))
      continue;
    if (listed.empty()) out.insert("linux/" + BuilderArchitectureName(own.architecture()));
    for (const std::string& platform : listed) {
      if (platform.starts_with("windows") ||
          ArchitectureIn(platform) != ArchitectureIn(own.architecture()))
        continue;
      out.insert(platform);
      break;
    }
  }
  // A loaded tag holds only one image per architecture, and an arm/v6 image also runs on arm/v7.
  if (out.contains("linux/arm/v6")) out.erase("linux/arm/v7");
  return out;
}

}  // namespace swarm::ctl
