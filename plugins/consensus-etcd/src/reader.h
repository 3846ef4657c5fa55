// Reads the state, the snapshot and the entries of a log in etcd.
//
// No read is tied to a revision, so a compaction cannot disturb it. Instead a read fails with
// NotFound if a newer snapshot has replaced the data that the read needs.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "callbacks.h"
#include "context.h"
#include "encryption.h"
#include "state.h"
#include "swarm/consensus.h"

namespace swarm::etcd {

// Threading: [loop]. Several reads may be under way.
class Reader {
 public:
  explicit Reader(Context& context) : context_(context) {}

  void ReadState(Function<void(Result<State>)> done);
  void ReadImage(const records::Group& group, const records::Snapshot& snapshot,
                 Function<void(Result<StoreImage>)> done);
  // Passes the batches with the entries in (from, to] to `take`, in order, until it returns an
  // error. The first and the last batch may also hold entries outside that range.
  void ReadBatches(const records::Group& group, std::uint64_t from, std::uint64_t to,
                   Function<Status(records::Batch)> take, Function<void(Status)> done);
  // No callback of a pending read runs afterwards.
  void Cancel() { callbacks_.Cancel(); }

 private:
  struct Scan;
  using ScanPtr = std::shared_ptr<Scan>;

  void ReadPieces(records::Blob blob, std::uint32_t next, Function<void(Result<std::string>)> done);
  void Continue(const ScanPtr& scan);

  Context& context_;
  Callbacks callbacks_;
};

}  // namespace swarm::etcd
