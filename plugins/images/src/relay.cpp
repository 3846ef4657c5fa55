#include "relay.h"

#include <algorithm>
#include <chrono>
#include <utility>

namespace swarm::image_sharing {
namespace {

constexpr std::size_t kMaxQueuePerNode = 64;
constexpr Duration kTransferTimeout = std::chrono::seconds(60);

}  // namespace

void Relay::Add(Transfer transfer) {
  Caller& caller = callers_[transfer.stream->context()->caller()->node_id];
  if (caller.queue.size() >= kMaxQueuePerNode) {
    return transfer.stream->Finish({Code::kUnavailable, "this node asks for too many blobs"});
  }
  caller.queue.push_back(std::move(transfer));
  StartWaiting();
}

void Relay::StartWaiting() {
  const auto ready = [](const auto& entry) {
    return !entry.second.queue.empty() && entry.second.active < kMaxTransfersPerNode;
  };
  while (active_.size() < kMaxTransfers) {
    auto next = std::find_if(callers_.upper_bound(last_served_), callers_.end(), ready);
    if (next == callers_.end()) next = std::ranges::find_if(callers_, ready);
    if (next == callers_.end()) return;
    last_served_ = next->first;
    Caller& caller = next->second;
    ++caller.active;
    active_.emplace(++last_id_,
                    Active{std::move(caller.queue.front()), next->first, context_.SteadyNow()});
    caller.queue.pop_front();
    context_.loop().Post([this, id = last_id_] { AskNextSource(id); });
  }
}

void Relay::AskNextSource(std::uint64_t id) {
  const auto found = active_.find(id);
  if (found == active_.end()) return;
  Transfer& transfer = found->second.transfer;
  if (transfer.sources.empty() || transfer.stream->context()->cancelled()) {
    return End(id, transfer.failure);
  }
  const Source source = std::move(transfer.sources.front());
  transfer.sources.pop_front();
  api::ImageOrder order;
  order.mutable_read()->set_image(source.image);
  order.mutable_read()->set_digest(transfer.digest);
  order.mutable_read()->set_offset(transfer.offset);
  directory_.Send(source.node, std::move(order),
                  [this, id, node = source.node](const auto& reply) { OnPiece(id, node, reply); });
}

void Relay::OnPiece(std::uint64_t id, const std::string& source,
                    const Result<std::shared_ptr<const Directory::Reply>>& reply) {
  const auto found = active_.find(id);
  if (found == active_.end()) return;
  Transfer& transfer = found->second.transfer;
  if (!reply.ok()) {
    if (reply.status().code() != Code::kNotFound) {
      transfer.failure = reply.status().WithContext("node " + NameOfNode(source, *context_.Read()));
    }
    return AskNextSource(id);
  }
  api::ReadBlobResponse response;
  response.set_data((*reply)->data());
  transfer.stream->Send(Payload::Of(std::move(response)),
                        context_.Bind([this, id](bool) { End(id, Status::Ok()); }));
}

void Relay::End(std::uint64_t id, Status status) {
  const auto ended = active_.extract(id);
  if (!ended) return;
  ended.mapped().transfer.stream->Finish(std::move(status));
  const auto caller = callers_.find(ended.mapped().node);
  if (--caller->second.active == 0 && caller->second.queue.empty()) callers_.erase(caller);
  StartWaiting();
}

void Relay::Tick() {
  while (!active_.empty() &&
         context_.SteadyNow() - active_.begin()->second.started >= kTransferTimeout) {
    End(active_.begin()->first, {Code::kDeadlineExceeded, "a piece of a blob took too long"});
  }
}

}  // namespace swarm::image_sharing
