// The AppArmor profile of containers. Without one, the machine's profiles would attach to a
// container's programs by their paths.
#pragma once

#include <string>

#include "swarm/executor.h"
#include "swarm/log.h"
#include "swarm/status.h"

namespace swarm::executor_oci {

class AppArmor {
 public:
  // [blocking] Whether the machine has AppArmor.
  static bool IsEnabled();
  // [blocking] Loads the profile if the machine has AppArmor, and warns if that fails. `parser` is
  // the path of apparmor_parser, or empty.
  void Start(std::string parser, Logger logger);
  // [loop] Returns the name of the loaded profile for this container, or "" if it gets none.
  std::string ProfileFor(const pb::ContainerSpec& spec, bool privileged);

 private:
  void Load();

  std::string parser_;
  Logger logger_;
  bool loaded_ = false;
};

}  // namespace swarm::executor_oci
