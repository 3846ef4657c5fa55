// With option::kAwaitPorts, a successor serves only once it listens where its predecessor does. A
// port on which the predecessor does not listen is not awaited, because files often publish ports
// that nothing uses. Threading: [any]; a pure function.
#pragma once

#include "swarm/store.h"
#include "swarm/task.h"

namespace swarm::slots {

// Sets conditions::SlotNote::kAwaitsPorts if there are such ports. `next` must have its node.
void NoteAwaitedPorts(const Reader& store, Task* next);

}  // namespace swarm::slots
