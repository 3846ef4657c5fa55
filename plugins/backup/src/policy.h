// What the labels of a service ask of backups. Threading: [any]; pure functions.
#pragma once

#include <optional>
#include <string>
#include "cron/expression.h"
#include "history.h"

namespace swarm::backup {

inline constexpr const char* kPrefix = "swarm.backup";

struct Policy {
  std::optional<bool> enabled;
  std::string schedule;
  std::optional<Retention> keep;
  std::string dump;
  std::string dump_path;  // in the container, of the volume that the dump stands for
  std::string check;
  Duration check_timeout{};
  // About the first wrong label. Such a label counts as absent, so the data is still saved.
  Status error;
};

Policy PolicyOf(const pb::ServiceSpec& spec);

}  // namespace swarm::backup
