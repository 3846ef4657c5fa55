// Which variables and env files give each service its values, and which of them are lacking.
#pragma once

#include <map>
#include <set>
#include <string>

#include "config/tree.h"
#include "swarm/status.h"
#include "variables/interpolation.h"

namespace swarm::ctl::compose {

struct Context;

// A *source* is a variable's name, kEnvFileMark with the path of an env file, or kStoredSource.
// A variable whose value is the shell's is listed a second time, after kShellMark.
inline constexpr const char* kShellMark = "$";
inline constexpr std::string_view kEnvFileMark = "./";
inline constexpr const char* kStoredSource = "(cluster)";

struct VariableUse {
  struct Service {
    // Without variables that are empty or equal to their default, because nothing is lost with
    // them.
    std::set<std::string> sources;
    // For each entry of `environment` that is empty because a variable is unset: that variable.
    std::map<std::string, std::string> emptied;
  };
  std::map<std::string, Service> services;  // by key
  // The variables that were asked for and are unset, and the env files that are missing or empty.
  std::set<std::string> lacking;
  // The lacking variables for which any use has no default, or an empty one.
  std::set<std::string> blank;
  Status unread;  // as in variables::Stored
};

// `root` is the complete project. `has_stored` says whether the stack has stored variables.
VariableUse VariableUseOf(const config::Node& root, const Context& context, bool has_stored,
                          const variables::Lookup& shell);

}  // namespace swarm::ctl::compose
