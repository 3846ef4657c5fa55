// What tags mean at their registries, so that all nodes run the same image.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "registry/client.h"
#include "swarm/runtime.h"
#include "swarm/status.h"

namespace swarm::dockerapi {

struct RegistryOptions {
  registry::ClientOptions client;
  std::string authorities;  // PEM file; empty: the machine's
};

// Threading: [any].
class Registries {
 public:
  Registries(Runtime& runtime, RegistryOptions options);
  ~Registries();
  // Ends what is under way; later questions fail.
  void Close();

  // "sha256:...". `login`: the header X-Registry-Auth. What a registry would not say is remembered
  // for half a minute, as clients ask again when they use the image. [blocking]
  Result<std::string> DigestOf(const std::string& image, const std::string& login);
  // Whether the registry takes the login. `server`: as clients name it, "https://host/v1/". Empty:
  // the usual one. [blocking]
  Status CheckLogin(const std::string& server, const registry::Login& login);
  // The image to run: with the digest that its tag means now. `before`: the image that the service
  // has, or empty. It stays if nothing else was asked for, and if no registry answers.
  std::string Pin(const std::string& image, const std::string& before, const std::string& login);

 private:
  struct Refusal {
    Status why;
    SteadyTime until;
  };

  // Waits for what `ask` is told. [blocking]
  template <class T>
  Result<T> Wait(std::function<void(std::function<void(Result<T>)> done)> ask);

  const Clock& clock_;
  const std::shared_ptr<Loop> loop_;
  std::unique_ptr<registry::Client> client_;  // [loop]
  std::map<std::string, Refusal> refusals_;   // by image and login. [loop]
};

}  // namespace swarm::dockerapi
