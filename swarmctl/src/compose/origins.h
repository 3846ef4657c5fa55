// Which of a command's Compose files defines each service.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "config/tree.h"

namespace swarm::ctl::compose {

// The paths start at the project's folder, so they are the same on every machine. The standard
// input is no file, because each command may pass another text.
struct Origins {
  std::set<std::string> files;
  // By the service's key, including services of inactive profiles. It is the first file that has
  // the service. For an included service, it is the first file of all.
  std::map<std::string, std::string> services;
  bool removes_orphans = false;  // COMPOSE_REMOVE_ORPHANS: even the services of other files go
  bool ignores_orphans = false;  // COMPOSE_IGNORE_ORPHANS: even deleted services stay
};

// `paths` are the files as they were opened, and `folder` is absolute.
Origins OriginsOf(const config::Node& services, const std::vector<std::string>& paths,
                  const std::string& folder);

}  // namespace swarm::ctl::compose
