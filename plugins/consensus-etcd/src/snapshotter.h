// Bounds the space that the log takes in etcd: writes snapshots, deletes what they replace, and
// compacts etcd's history.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "callbacks.h"
#include "context.h"
#include "fenced_writer.h"
#include "state.h"
#include "swarm/consensus.h"

namespace swarm::etcd {

// Lives for one period of leadership. Threading: [loop].
class Snapshotter {
 public:
  Snapshotter(Context& context, FencedWriter& writer, ReplicatedState& store,
              Stored<records::Snapshot> last);

  bool IsDue(const records::Position& position, const records::Group& group) const;
  // The store must have been given the log up to `position`, and nothing after it. Take only one
  // snapshot at a time. `done` gets the last index whose entry is no longer needed.
  void Take(const records::Position& position, const records::Group& group,
            Function<void(Result<std::uint64_t>)> done);
  // No callback comes afterwards.
  void Close() { callbacks_.Cancel(); }

 private:
  bool IsLogTooLarge(const records::Position& position) const;
  std::uint64_t TrimPoint(const records::Position& position, const records::Group& group) const;
  void Upload(std::string sealed);
  void Publish();
  void Compact();
  void Finish(const Status& outcome);

  Context& context_;
  FencedWriter& writer_;
  ReplicatedState& store_;
  Stored<records::Snapshot> last_;
  records::Snapshot next_;
  std::uint64_t attempts_ = 0;
  Function<void(Result<std::uint64_t>)> done_;
  Callbacks callbacks_;
};

}  // namespace swarm::etcd
