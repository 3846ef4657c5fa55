#include "node_calls.h"

#include <chrono>
#include <utility>

namespace swarm::local_volumes {
namespace {

constexpr std::size_t kMaxVolumeBytes = 8192;
constexpr std::size_t kMaxRequestBytes = std::size_t{250} * 1024;
constexpr Duration kNodeTimeout = std::chrono::minutes(1);
// This is short, because tasks wait for the answer.
constexpr Duration kProbeTimeout = std::chrono::seconds(3);

// Appends the response's volumes to `listing`. Their size and number are limited, because they are
// written to the store.
Status AddVolumes(const api::NodeVolumeResponse& response, Listing* listing) {
  for (NodeVolume volume : response.volumes()) {
    if (volume.ByteSizeLong() > kMaxVolumeBytes) volume.clear_labels();
    if (volume.name().empty() || volume.ByteSizeLong() > kMaxVolumeBytes) continue;
    listing->push_back(std::move(volume));
  }
  if (listing->size() <= kMaxVolumesOfNode) return Status::Ok();
  return {Code::kResourceExhausted, "the node has more than 100000 volumes"};
}

}  // namespace

NodeRequest RequestAbout(const Copy& copy, NodeRequest::Action action) {
  NodeRequest request;
  request.set_node_id(copy.node_id());
  request.set_action(action);
  *request.mutable_volume() = copy.volume();
  return request;
}

NodeRequest RequestForFolders(const std::string& node_id, NodeRequest::Action action,
                              const std::set<std::string>& folders) {
  NodeRequest request;
  request.set_node_id(node_id);
  request.set_action(action);
  request.mutable_folders()->Assign(folders.begin(), folders.end());
  return request;
}

NodeStream NodeCalls::Open(const NodeRequest& request, CallOptions options) {
  NodeStream stream = OpenStream(*own_, api::NodeVolumes::kOpen, std::move(options));
  api::TaskStreamRequest first;
  *first.mutable_volume() = request;
  stream.Send(std::move(first));
  return stream;
}

void NodeCalls::Ask(const NodeRequest& request, Function<void(Result<Listing>)> done) {
  scope_.Spawn(Collect(request), scope_.Bind(std::move(done)));
}

Future<Result<Listing>> NodeCalls::Ask(const NodeRequest& request) {
  Future<Result<Listing>> answer;
  scope_.Spawn(Collect(request), answer.Callback());
  return answer;
}

Async<Result<Listing>> NodeCalls::Collect(NodeRequest request) {
  if (request.folders_size() > 1 && request.ByteSizeLong() > kMaxRequestBytes) {
    const int half = request.folders_size() / 2;
    NodeRequest second = request;
    second.mutable_folders()->DeleteSubrange(0, half);
    request.mutable_folders()->DeleteSubrange(half, second.folders_size());
    SWARM_CO_ASSIGN_OR_RETURN(const Listing begun, co_await Collect(std::move(request)));
    SWARM_CO_ASSIGN_OR_RETURN(Listing all, co_await Collect(std::move(second)));
    all.insert(all.end(), begun.begin(), begun.end());
    co_return all;
  }
  CallOptions options;
  // MEASURE, and EXCHANGE and all later values of the enum, get no timeout, because their duration
  // grows with the volume.
  if (request.action() != NodeRequest::MEASURE && request.action() < NodeRequest::EXCHANGE)
    options.timeout = kNodeTimeout;
  if (request.action() == NodeRequest::PROBE) options.timeout = kProbeTimeout;
  const NodeStream stream = Open(request, std::move(options));
  Listing volumes;
  while (true) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto response, co_await ReadNext(stream));
    if (!response) co_return volumes;
    SWARM_CO_RETURN_IF_ERROR(AddVolumes(response->volume(), &volumes));
  }
}

}  // namespace swarm::local_volumes
