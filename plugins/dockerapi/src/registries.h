// What tags mean at their registries, so that all nodes run the same image.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "registry/client.h"
#include "swarm/function.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::dockerapi {

struct RegistryOptions {
  registry::ClientOptions client;
  std::string authorities;  // PEM file; empty: the machine's
};

// Threading: [any]. Nothing waits for a registry: each `done` runs now or later, on any thread, and
// must not block.
class Registries {
 public:
  // `transport`: null, except in tests.
  Registries(Runtime& runtime, RegistryOptions options,
             std::unique_ptr<http::Transport> transport = nullptr);
  ~Registries();
  // Drops what is under way and later questions, without calling their `done`. [blocking]
  void Close();

  // "sha256:...". `login`: the header X-Registry-Auth. What a registry would not say is remembered
  // for half a minute, as clients ask again when they use the image.
  void DigestOf(const std::string& image, const std::string& login,
                Function<void(Result<std::string>)> done);
  // Whether the registry takes the login. `server`: as clients name it, "https://host/v1/". Empty:
  // the usual one.
  void CheckLogin(const std::string& server, registry::Login login, Function<void(Status)> done);
  // The image to run: with the digest that its tag means now. `before`: the image that the service
  // has, or empty. It stays if nothing else was asked for, and if no registry answers.
  void Pin(const std::string& image, const std::string& before, const std::string& login,
           Function<void(std::string)> done);

 private:
  struct Refusal {
    Status why;
    SteadyTime until;
  };

  const Clock& clock_;
  const std::shared_ptr<Loop> loop_;
  std::unique_ptr<registry::Client> client_;  // [loop]
  std::map<std::string, Refusal> refusals_;   // by image and login. [loop]
};

}  // namespace swarm::dockerapi
