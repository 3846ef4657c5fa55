// What swarmd asks of jemalloc. The sanitizers bring their own allocator.
#ifndef SWARM_SANITIZE

#include <sys/mman.h>

#include <cstddef>

// jemalloc reads this symbol before main; MALLOC_CONF still overrides it. An idle manager is to be
// small: two arenas are enough for the few threads that allocate, and jemalloc's own thread gives
// back what a burst of writes leaves behind, since ours may all be asleep. It waits for ten
// seconds, jemalloc's usual time: with one second, writes that go on take the same pages again and
// again, which costs a sixth of the services with a task that a manager can create in a second.
__attribute__((visibility("default"))) const char* malloc_conf = "narenas:2,background_thread:true";

#ifndef _FILE_OFFSET_BITS  // which makes mmap another name of mmap64
// jemalloc gets its memory here. Once the heap outgrows that of a small cluster, it asks for huge
// pages: tasks are found by random ids, so nearly each access to a large store would miss the TLB.
//
// jemalloc's option thp:always would apply to an idle node too. With extent hooks, jemalloc 5.3
// deadlocks if a thread frees a large block before it has allocated anything.
extern "C" __attribute__((visibility("default"))) void* mmap(void* addr, std::size_t len, int prot,
                                                             int flags, int fd,
                                                             off_t offset) noexcept {
  // An arena maps ever larger extents. It has about 32 MiB before it asks for one of this size.
  constexpr std::size_t kLargeExtent = std::size_t{8} << 20;
  void* mapped = mmap64(addr, len, prot, flags, fd, offset);
  // A kernel without huge pages refuses, and the memory works as before.
  if (mapped != MAP_FAILED && (flags & MAP_ANONYMOUS) != 0 && len >= kLargeExtent) {
    madvise(mapped, len, MADV_HUGEPAGE);
  }
  return mapped;
}
#endif

#endif
