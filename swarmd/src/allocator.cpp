#include "allocator.h"

#ifdef SWARM_SANITIZE

// The sanitizers bring their own allocator.
void swarm::daemon::UseHugePagesForLargeHeap() {}

#else

#include <jemalloc/jemalloc.h>
#include <sys/mman.h>

#include <cstddef>
#include <initializer_list>

// jemalloc reads this symbol before main; MALLOC_CONF still overrides it. An idle manager is to be
// small: two arenas are enough for the few threads that allocate, and jemalloc's own thread gives
// back what a burst of writes leaves behind, since ours may all be asleep. It waits for ten
// seconds, jemalloc's usual time: with one second, writes that go on take the same pages again and
// again, which costs a sixth of the services with a task that a manager can create in a second.
__attribute__((visibility("default"))) const char* malloc_conf = "narenas:2,background_thread:true";

namespace swarm::daemon {
namespace {

// An arena maps ever larger extents. It has about 32 MiB before it asks for one of this size.
constexpr std::size_t kLargeExtent = std::size_t{8} << 20;

extent_hooks_t* default_hooks = nullptr;
extent_hooks_t huge_page_hooks;

void* AllocateExtent(extent_hooks_t*, void* wanted, std::size_t size, std::size_t alignment,
                     bool* zero, bool* commit, unsigned arena) {
  void* extent = default_hooks->alloc(default_hooks, wanted, size, alignment, zero, commit, arena);
  // A kernel without huge pages refuses, and the memory works as before.
  if (extent != nullptr && size >= kLargeExtent) madvise(extent, size, MADV_HUGEPAGE);
  return extent;
}

}  // namespace

// jemalloc's own option, thp:always, would apply to an idle node too.
void UseHugePagesForLargeHeap() {
  std::size_t size = sizeof(extent_hooks_t*);
  if (mallctl("arena.0.extent_hooks", static_cast<void*>(&default_hooks), &size, nullptr, 0) != 0) {
    return;
  }
  huge_page_hooks = *default_hooks;
  huge_page_hooks.alloc = AllocateExtent;
  extent_hooks_t* hooks = &huge_page_hooks;
  for (const char* name : {"arena.0.extent_hooks", "arena.1.extent_hooks"}) {
    mallctl(name, nullptr, nullptr, static_cast<void*>(&hooks), size);
  }
}

}  // namespace swarm::daemon

#endif
