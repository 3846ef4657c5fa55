// Relays pieces of blobs from the nodes that have them to the nodes that ask for them. The leader
// holds a bounded number of pieces at a time, and serves the asking nodes round-robin.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "directory.h"
#include "swarm/component.h"

namespace swarm::image_sharing {

inline constexpr std::size_t kMaxTransfers = 32;
inline constexpr std::size_t kMaxTransfersPerNode = 4;

// Threading: [loop].
class Relay {
 public:
  struct Source {
    std::string node;
    std::string image;  // the digest under which that node has the image
  };
  struct Transfer {
    ServerStreamPtr stream;
    std::string digest;
    std::uint64_t offset = 0;
    std::deque<Source> sources;  // the best first
    Status failure;              // the answer if no source has the blob
  };

  Relay(ComponentContext& context, Directory& directory)
      : context_(context), directory_(directory) {}

  void Add(Transfer transfer);
  // Ends transfers that take too long. Call it every few seconds.
  void Tick();

 private:
  struct Active {
    Transfer transfer;
    std::string node;
    SteadyTime started;
  };
  struct Caller {
    std::deque<Transfer> queue;
    std::size_t active = 0;
  };

  void StartWaiting();
  void AskNextSource(std::uint64_t id);
  void OnPiece(std::uint64_t id, const std::string& source,
               const Result<std::shared_ptr<const Directory::Reply>>& reply);
  void End(std::uint64_t id, Status status);

  ComponentContext& context_;
  Directory& directory_;
  std::map<std::string, Caller> callers_;
  std::string last_served_;
  std::map<std::uint64_t, Active> active_;
  std::uint64_t last_id_ = 0;
};

}  // namespace swarm::image_sharing
