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

Result<NodeResponsePtr> ResponseIn(const StreamRead& read) {
  SWARM_RETURN_IF_ERROR(read.status());
  if (!*read) return NodeResponsePtr();
  return (*read)->As<api::TaskStreamResponse>();
}

std::shared_ptr<ClientStream> NodeCalls::Open(const NodeRequest& request, CallOptions options) {
  auto stream = own_->Open("/swarmd.v1.NodeVolumes/Open", std::move(options));
  api::TaskStreamRequest first;
  *first.mutable_volume() = request;
  stream->Send(Payload::Of(std::move(first)), [](bool) {});
  return stream;
}

void NodeCalls::Ask(const NodeRequest& request, Function<void(Result<Listing>)> done) {
  if (request.folders_size() > 1 && request.ByteSizeLong() > kMaxRequestBytes)
    return AskInHalves(request, std::move(done));
  CallOptions options;
  // MEASURE, and EXCHANGE and all later values of the enum, get no timeout, because their duration
  // grows with the volume.
  if (request.action() != NodeRequest::MEASURE && request.action() < NodeRequest::EXCHANGE)
    options.timeout = kNodeTimeout;
  if (request.action() == NodeRequest::PROBE) options.timeout = kProbeTimeout;
  calls_.emplace(++next_id_, Call{Open(request, std::move(options)), std::move(done)});
  Read(next_id_);
}

void NodeCalls::AskInHalves(NodeRequest first, Function<void(Result<Listing>)> done) {
  const int half = first.folders_size() / 2;
  NodeRequest second = first;
  second.mutable_folders()->DeleteSubrange(0, half);
  first.mutable_folders()->DeleteSubrange(half, second.folders_size());
  Ask(first, [this, second, done = std::move(done)](Result<Listing> begun) mutable {
    if (!begun.ok()) return done(std::move(begun));
    Ask(second, [begun = *std::move(begun), done = std::move(done)](Result<Listing> all) mutable {
      if (all.ok()) all->insert(all->end(), begun.begin(), begun.end());
      done(std::move(all));
    });
  });
}

void NodeCalls::Read(std::uint64_t id) {
  calls_.at(id).stream->Read(
      context_.Bind([this, id](const StreamRead& read) { OnRead(id, read); }));
}

void NodeCalls::OnRead(std::uint64_t id, const StreamRead& read) {
  const auto response = ResponseIn(read);
  Status status = response.status();
  if (status.ok() && *response) {
    status = AddVolumes((*response)->volume(), &calls_.at(id).volumes);
    if (status.ok()) return Read(id);
  }
  Call call = std::move(calls_.extract(id).mapped());
  if (!status.ok()) return call.done(status);
  call.done(std::move(call.volumes));
}

}  // namespace swarm::local_volumes
