// swarm-logs gets its settings as its environment, which other users cannot read. The executor has
// checked them (supervisor/log_driver.h).
#pragma once

#include <cstdlib>
#include <string>

namespace swarm::executor_oci {

// Empty if it is not set.
inline std::string Setting(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace swarm::executor_oci
