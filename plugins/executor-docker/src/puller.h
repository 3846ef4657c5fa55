// Fetches images. Tasks that want the same one at the same time share one pull.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <utility>

#include "added_images.h"
#include "coroutines/async.h"
#include "gate.h"
#include "handle.h"
#include "link.h"
#include "options.h"
#include "swarm/log.h"

namespace swarm::registry {
class NodeSettings;
}

namespace swarm::executor_docker {

// The error in a line of the answer to a pull or a load. Empty if it has none.
std::string ErrorIn(const nlohmann::json& line);
// How such an answer has ended, if `error` was in its lines. Unavailable if the engine is away.
Status OutcomeOfStream(const engine::Reply& reply, const std::string& error);

// Threading: [loop].
class Puller {
 public:
  // `registries` and `added` may be null.
  Puller(Link& link, Logger log, const DockerOptions& options,
         const registry::NodeSettings* registries, AddedImages* added)
      : link_(link),
        log_(std::move(log)),
        options_(options),
        registries_(registries),
        added_(added) {}

  // `image` is a valid reference. `auth` is the registry's, as the service's author gave it. The
  // pull ends when nobody waits for it any more. Unavailable if the engine is away: pull again
  // later. Progress goes to `handle`. A pull that fails is repeated with the node's own login.
  Async<Status> Pull(Handle& handle, std::string image, std::string auth);

 private:
  struct Pulling;
  Async<Status> PullWith(Handle& handle, std::string image, std::string auth);
  std::shared_ptr<Pulling> Join(const std::string& image, const std::string& auth);
  void Begin(const std::shared_ptr<Pulling>& pulling, const std::string& auth);
  void Watch(const std::shared_ptr<Pulling>& pulling);

  Link& link_;
  const Logger log_;
  const DockerOptions& options_;
  const registry::NodeSettings* const registries_;
  AddedImages* const added_;
  std::map<std::pair<std::string, std::string>, std::weak_ptr<Pulling>> pulls_;
};

}  // namespace swarm::executor_docker
