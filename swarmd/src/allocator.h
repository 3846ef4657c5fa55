// What swarmd asks of jemalloc.
#pragma once

namespace swarm::daemon {

// Asks the kernel for huge pages where the heap grows beyond that of a small cluster. Tasks are
// found by random ids, so with small pages nearly each access to a large store misses the TLB.
void UseHugePagesForLargeHeap();

}  // namespace swarm::daemon
