// The sizes of volumes, measured in the background. Threading: [loop].
#pragma once

#include <cerrno>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "helper.h"
#include "volumes/store.h"

namespace swarm::volumes {

class SizeCache {
 public:
  using Listed = Function<void(Result<std::vector<NodeVolume>>)>;

  SizeCache(Loop& loop, const Clock& clock, Helper& helper)
      : loop_(loop), clock_(clock), helper_(helper) {}

  // Adds the sizes to the list of all volumes, and takes out each bind-mounted folder (kind FOLDER)
  // that does not exist. It answers within a second.
  void Complete(std::vector<NodeVolume> volumes, bool fresh, Listed done);
  // Measures the volume, without a time limit.
  void Measure(NodeVolume volume, Function<void(Result<NodeVolume>)> done);
  void Forget(const std::string& path) { known_.erase(path); }
  // Keeps a FOLDER out of the list until a measurement has found it.
  void AssumeMissing(const std::string& path) { known_[path].error = ENOENT; }

 private:
  struct Measurement {
    bool missing() const;

    NodeVolume::Size size;
    int error = 0;  // an errno
    SteadyTime expires;
  };
  struct Listing {
    std::vector<NodeVolume> volumes;
    Listed done;
    int batches = 0;  // the number of batches that the listing waits for
    std::unique_ptr<Timer> timeout;
  };
  // One process at a time measures all the paths that have queued up.
  struct Queue {
    bool busy = false;
    std::set<std::string> paths;
    std::set<std::uint64_t> listings;
  };

  void RunBatch(Queue& queue);
  void Record(const std::string& path, const helper::Measurement& measured);
  void Answer(std::uint64_t key);

  Loop& loop_;
  const Clock& clock_;
  Helper& helper_;
  std::map<std::string, Measurement> known_;  // by path
  std::map<std::uint64_t, Listing> listings_;
  std::uint64_t next_key_ = 0;
  Queue own_disk_;
  Queue maybe_remote_;  // for paths that may lie on a network share that hangs
};

}  // namespace swarm::volumes
