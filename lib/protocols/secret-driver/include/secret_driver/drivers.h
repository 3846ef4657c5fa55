// Docker plugins that make the values of secrets: secret drivers.
#pragma once

#include <memory>
#include <string>

#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/settings.h"
#include "swarm/status.h"
#include "swarm/task.h"
#include "swarmkit/v1/objects.pb.h"

namespace swarm::secret_driver {

// Of each plugin that looks for drivers: the folder in which Docker plugins have their sockets.
inline constexpr SettingDescriptor kFolderSetting = {
    .key = "docker_plugins",
    .type = SettingType::kString,
    .default_value = "/run/docker/plugins",
    .help =
        "Folder with the sockets of Docker plugins. A secret whose driver is vault gets its "
        "value from the plugin at vault.sock"};

// The socket of a driver. NotFound tells where it is missing.
Result<std::string> SocketOf(const std::string& driver, const std::string& folder);

struct Value {
  std::string data;
  bool for_one_task = false;  // the next task gets another one
};

// Threading: [any].
class Drivers {
 public:
  Drivers(Runtime& runtime, std::string folder);
  // Drops what is under way, without a call.
  ~Drivers();

  // The value of the secret for the task. `done` may run on any thread.
  void Ask(const pb::SecretSpec& secret, const Task& task, Function<void(Result<Value>)> done);

 private:
  class Caller;

  const std::string folder_;
  const std::unique_ptr<Caller> caller_;
};

}  // namespace swarm::secret_driver
