// The variables that the cluster stores for a stack.
#pragma once

#include <map>
#include <string>

#include "swarm/status.h"
#include "variables/env_file.h"

namespace swarm::ctl::variables {

// The stored variables of this file also stand for the files of --env-file.
inline constexpr const char* kDotEnv = ".env";

struct Stored {
  // By the path of the env file that they belong to, from the project's folder.
  std::map<std::string, Variables> files;
  // Why the stack may have variables that are missing here.
  Status unread;
};

// Whether the variable chooses the project's files or its name. It is needed before the stack is
// known, so it cannot be stored.
inline bool ChoosesProject(const std::string& name) {
  return name == "COMPOSE_PROJECT_NAME" || name == "COMPOSE_FILE" ||
         name == "COMPOSE_PATH_SEPARATOR" || name == "COMPOSE_ENV_FILES" ||
         name == "COMPOSE_DISABLE_ENV_FILE";
}

}  // namespace swarm::ctl::variables
