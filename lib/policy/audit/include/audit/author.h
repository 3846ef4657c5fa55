// Lets a component change a service in its own name, so that the service's history shows the
// author. Such a change bypasses admission. Use automation/author.h for changes that must pass it.
#pragma once

#include <string>

#include "swarm/component.h"

namespace swarm::audit {

class Recorder;

// Threading: [loop], on the component's loop.
class Author {
 public:
  // Records nothing.
  Author() = default;
  // Records nothing if the node keeps no audit log.
  Author(InstanceContext& host, std::string plugin);

  struct Action {
    std::string service_id;
    std::string name;         // "Scale"
    std::string reason = {};  // why the component made the change
  };
  // Works like ComponentContext::Update. If `fn` changes the service's spec or begins a run of its
  // job, the change is recorded once it is durable.
  void Update(ComponentContext& context, Action action, TransactionFn fn,
              Function<void(Status)> done) const;

 private:
  Recorder* recorder_ = nullptr;
  std::string plugin_;
};

}  // namespace swarm::audit
