// Requests to nodes about their volumes, through the plugin task-streams of this manager.
// Threading: [loop].
#pragma once

#include <cstddef>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "copies.h"
#include "coroutines/calls.h"
#include "swarmd/v1/task_streams.calls.h"

namespace swarm::local_volumes {

using NodeRequest = api::NodeVolumeRequest;
using NodeStream = TypedStream<api::TaskStreamRequest, api::TaskStreamResponse>;
using Listing = std::vector<NodeVolume>;

inline constexpr std::size_t kMaxVolumesOfNode = 100'000;

NodeRequest RequestAbout(const Copy& copy, NodeRequest::Action action);
// `action` is LIST or PROBE.
NodeRequest RequestForFolders(const std::string& node_id, NodeRequest::Action action,
                              const std::set<std::string>& folders);

class NodeCalls {
 public:
  NodeCalls(ComponentContext& context, std::shared_ptr<Channel> own)
      : own_(std::move(own)), scope_(context.shared_loop(), context.logger()) {}

  NodeStream Open(const NodeRequest& request, CallOptions options = {});
  // Runs an action that transfers no archive. `done` never runs inside this call.
  void Ask(const NodeRequest& request, Function<void(Result<Listing>)> done);
  // The same for a coroutine. The node completes the action even if the coroutine is cancelled.
  Future<Result<Listing>> Ask(const NodeRequest& request);

 private:
  Async<Result<Listing>> Collect(NodeRequest request);

  const std::shared_ptr<Channel> own_;
  AsyncScope scope_;
};

}  // namespace swarm::local_volumes
