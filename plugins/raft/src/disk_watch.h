// Notices that writes to the Raft log hang or are slow, and says so in the node's log and
// conditions.
//
// Threading: [loop], the one that runs Raft, unless a tag says otherwise.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "conditions/condition.h"
#include "swarm/log.h"
#include "swarm/runtime.h"

namespace swarm::raft {

class DiskWatch {
 public:
  // `registry` may be null.
  DiskWatch(const Clock& clock, Loop& loop, Logger log, std::string folder,
            conditions::Registry* registry);

  // [any] Call these around each write. Writes must not overlap.
  void BeginWrite();
  void EndWrite();
  // [any] For how long the present write has lasted. Zero if there is none.
  Duration pending() const;
  // Returns whether the disk is neither stalled nor slow, and the present write is not slow either.
  bool healthy() const;

  // Call it when a write was requested. The watch sleeps while the disk is idle and healthy.
  void Wake();
  // Call it after the loop has stopped.
  void Stop() { timer_.reset(); }

 private:
  struct Writes {
    std::optional<SteadyTime> begun;
    Duration last{};
    int slow = 0;  // slow writes since the disk was last healthy
    Duration last_slow{};
    SteadyTime last_slow_end;
  };
  void Check();

  const Clock& clock_;
  Loop& loop_;
  const Logger log_;
  const std::string folder_;
  const conditions::Condition stalled_;
  const conditions::Condition slow_;
  bool is_stalled_ = false;
  bool is_slow_ = false;
  std::unique_ptr<Timer> timer_;

  mutable std::mutex mutex_;
  Writes writes_;
};

}  // namespace swarm::raft
