// Parses the `swarm.backup` labels of a service. Threading: [any]; pure functions.
#pragma once

#include <optional>
#include <string>
#include "cron/expression.h"
#include "history.h"

namespace swarm::backup {

struct Policy {
  std::optional<bool> enabled;
  std::string schedule;
  std::optional<Retention> keep;
  std::string dump;
  std::string dump_path;  // the container path of the volume that the dump replaces
  std::string check;
  Duration check_timeout{};
  // Describes the first invalid label. Such a label counts as absent, so the data is still saved.
  Status error;
};

Policy PolicyOf(const pb::ServiceSpec& spec);

}  // namespace swarm::backup
