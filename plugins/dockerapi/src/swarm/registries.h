// Queries image registries for the routes, and pins tags so that all nodes run the same image.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "coroutines/async.h"
#include "registry/client.h"
#include "registry/node_settings.h"
#include "swarm/log.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::dockerapi {

struct RegistryOptions {
  std::vector<std::string> plain_http;
  std::string authorities;  // a PEM file of CAs that are trusted besides the system's
  const registry::NodeSettings* node = nullptr;
};

// `auth` is always the header X-Registry-Auth. Errors are those of registry::Client. Threading:
// [loop]; destroy it after the loop has stopped.
class Registries {
 public:
  // `transport` is null, except in tests. [blocking]
  Registries(Runtime& runtime, const std::shared_ptr<Loop>& loop, const Logger& logger,
             const RegistryOptions& options, std::unique_ptr<http::Transport> transport = nullptr);

  // Returns the digest and the platforms of the image.
  Async<Result<registry::Description>> Describe(std::string image, std::string auth);
  // Returns the image pinned to its tag's current digest. `before` is the service's present image,
  // or empty. If the registry lookup fails, returns `before` for the same tag, and otherwise
  // `image`.
  Async<std::string> Pin(std::string image, std::string before, std::string auth);
  // `server` is written as clients write it, such as "https://host/v1/". Empty means Docker Hub.
  Async<Status> CheckLogin(std::string server, registry::Login login);

 private:
  registry::Client client_;
};

}  // namespace swarm::dockerapi
