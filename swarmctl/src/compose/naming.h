// Chooses a project's name.
#pragma once

#include <string>
#include <vector>

#include "config/tree.h"
#include "swarm/status.h"
#include "variables/interpolation.h"

namespace swarm::ctl::compose {

inline constexpr const char* kNameVariable = "COMPOSE_PROJECT_NAME";

struct Naming {
  std::string variable;  // COMPOSE_PROJECT_NAME, as the user has set it
  std::string written;   // the files' `name`, with its variables replaced
  // The name unless the command gives one: `variable`, else `written`, else the folder's name. The
  // last two keep only the characters that Compose keeps.
  std::string own;

  bool is_from_folder() const { return variable.empty() && written.empty(); }
};

// If the command names the stack (`is_overridden`), a name that Compose refuses is no error.
Result<Naming> ReadNaming(const std::vector<config::Node>& documents, const std::string& folder,
                          const variables::Lookup& lookup, bool is_overridden);

}  // namespace swarm::ctl::compose
