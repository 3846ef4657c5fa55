// Removes a whole stack, by the rules of `swarmctl stack rm`.
//
//   void Reconcile(const std::string& stack, kit::Reconciler::Done done) {
//     kit::RemoveStack(context_, stack, std::move(done));
//   }
//
// Threading: [loop], the component's.
#pragma once

#include <string>

#include "kit/reconciler.h"
#include "swarm/component.h"

namespace swarm::kit {

// Removes the stack's services, and then its secrets, configs and networks. A service stays until
// the services that depend on it have stopped. Volumes stay. The requests go through the node's
// control API, so they are checked and audited.
//
// One call does what is possible now. It keeps no state, so the next leader can continue. `done`
// gets one of these:
//   - OK without `again_after`: nothing is left of the stack, or it never existed.
//   - OK with `again_after`: call again after that time.
//   - An error, for example because another stack uses a network. The other objects of that step
//     are removed all the same.
void RemoveStack(ComponentContext& context, const std::string& stack, Reconciler::Done done);

}  // namespace swarm::kit
