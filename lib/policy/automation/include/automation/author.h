// Lets a component change a service as a user would: the change passes admission, and the service's
// history shows who made it, or why it was refused.
#pragma once

#include <memory>
#include <string>

#include "audit/author.h"
#include "swarm/component.h"

namespace swarm::automation {

// Returns whether admission has refused the change, so that an early retry is pointless. A failing
// admission server gives a different error.
inline bool IsRefused(const Status& status) { return status.code() == Code::kPermissionDenied; }

// Copies share their state. Threading: [loop], on the component's loop.
class Author {
 public:
  // Records nothing, and asks no plugin.
  Author();
  Author(InstanceContext& host, const std::string& plugin);

  // Like audit::Author::Update. If `fn` changes the service's specification or begins a run of its
  // job, the providers of admission/1 and the admission servers must agree. `fn` runs again when
  // the servers have answered.
  void Update(ComponentContext& context, audit::Author::Action action, TransactionFn fn,
              Function<void(Status)> done) const;

 private:
  struct Shared;
  class Write;

  std::shared_ptr<Shared> shared_;
};

}  // namespace swarm::automation
