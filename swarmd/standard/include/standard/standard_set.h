// The plugins of plugins.yaml, and the rules by which they complete a configuration.
#pragma once

#include <functional>
#include <string>

#include "config/config.h"
#include "swarm/status.h"

namespace swarm::standard {

// Like config::ChooseExecutor, but returns only the name.
using NameExecutor =
    std::function<Result<std::string>(const std::string& state_dir, bool unversioned)>;

// Without `name_executor`, `use: auto` stands for oci.
config::StandardSet Plugins(NameExecutor name_executor = nullptr);

}  // namespace swarm::standard
