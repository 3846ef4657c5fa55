// Streams one archive between two nodes, or between a node and the client. Only one message is
// buffered at a time.
// Threading: [loop].
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "node_calls.h"

namespace swarm::local_volumes {

// Destroying a Transfer aborts the calls to the nodes.
class Transfer {
 public:
  struct Ends {
    NodeStream source;  // an EXPORT call; null if the client sends the archive
    NodeStream target;  // an IMPORT call; null if the client gets the archive
    ServerStreamPtr client;
  };
  // The transfer updates `progress`, which must outlive it.
  Transfer(ComponentContext& context, AsyncScope& scope, Ends ends, api::VolumeTransfer& progress)
      : context_(context), scope_(scope), ends_(std::move(ends)), progress_(progress) {}
  Async<Status> Run();
  bool target_is_full() const { return target_is_full_; }

 private:
  Async<Status> WatchProgress();
  Async<Status> ReadSource();
  Async<Status> ReadClient();
  Async<Status> ReadTarget();
  // The future is ready once the receiver wants more. After the last part or a failed send, that is
  // never: the target's answer or the client's cancellation ends the transfer.
  Future<bool> Forward(const std::string& data, bool last);

  ComponentContext& context_;
  AsyncScope& scope_;
  const Ends ends_;
  api::VolumeTransfer& progress_;
  SteadyTime next_report_;
  std::optional<Future<bool>> report_;  // the last report to the client
  bool target_is_full_ = false;
  bool complete_ = false;  // the source has sent everything
  std::optional<std::uint32_t> source_checksum_;
};

}  // namespace swarm::local_volumes
