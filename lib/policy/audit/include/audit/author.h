// Lets a component change a service in its own name, so that the service's history shows who did
// it. Nobody can refuse such a change: automation/author.h is for those that must pass admission.
#pragma once

#include <string>

#include "swarm/component.h"

namespace swarm::audit {

class Recorder;

// Threading: [loop], the component's.
class Author {
 public:
  // Records nothing.
  Author() = default;
  // Records nothing if the node keeps no audit log.
  Author(InstanceContext& host, std::string plugin);

  struct Action {
    std::string service_id;
    std::string name;         // "Scale"
    std::string reason = {};  // what led to it
  };
  // Like ComponentContext::Update. If `fn` has changed the service's specification or begun a run
  // of its job, that is recorded once it is durable.
  void Update(ComponentContext& context, Action action, TransactionFn fn,
              Function<void(Status)> done) const;

 private:
  Recorder* recorder_ = nullptr;
  std::string plugin_;
};

}  // namespace swarm::audit
