// The copies of images that a manager keeps for the rest of the cluster. They are never unpacked.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "images/store.h"
#include "node_context.h"
#include "protocol.h"

namespace swarm::image_sharing {

// Returns the name of the lease on the copy of a loaded image (one from an archive, not from a
// registry). A lease keeps an image in the node's image store.
std::string CopyLease(const std::string& name, const std::string& digest);
// Returns whether the lease holds a copy, as opposed to a task's image.
bool IsCopyLease(std::string_view lease);

// Threading: [loop].
class Copies {
 public:
  Copies(const NodeContext& context, images::Store& store, bool copy_pulled)
      : context_(context), store_(store), copy_pulled_(copy_pulled) {}

  // Holds leases on exactly these loaded images, and retries fetching them until it has them.
  void Keep(const api::ImageOrder::Keep& wanted);
  // Removes the names that were removed from the cluster while this manager was down.
  void RemoveWithdrawn(const api::ImageOrder::Keep& wanted);
  // Pulls a copy from its registry. It keeps no lease, because free space matters more to a manager
  // than this copy. While the registry is unreachable or rate-limits, it retries for some hours.
  void Pull(const api::ImageOrder::Pull& order);
  // Drops all copies. Call it when the node is a worker, which keeps no copies for the cluster.
  void DropAll();

 private:
  struct Copy {
    api::Image image;
    std::uint64_t attempt = 0;
    std::shared_ptr<void> fetch = nullptr;
    std::unique_ptr<Timer> retry = nullptr;
    int failures = 0;
    RaisedFault fault = nullptr;
  };
  struct PulledCopy {
    api::ImageOrder::Pull order;
    std::shared_ptr<void> pull = nullptr;
    std::unique_ptr<Timer> retry = nullptr;
    bool under_way = false;
    bool ordered_again = false;  // ordered again during the pull, so the tag may have moved
    int attempts = 0;
  };

  void BeginPull(const std::string& lease);
  void OnPulled(const std::string& lease, const Status& status);
  void Fetch(const std::string& lease);
  void OnFetched(const std::string& lease, const Result<images::UnpackedImage>& image);

  const NodeContext& context_;
  images::Store& store_;
  const bool copy_pulled_;
  // Both maps are keyed by lease.
  std::map<std::string, Copy> kept_;
  std::map<std::string, PulledCopy> pulls_;
  std::uint64_t last_attempt_ = 0;
};

}  // namespace swarm::image_sharing
