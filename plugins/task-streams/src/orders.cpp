#include "orders.h"

#include <utility>

#include "swarm/bind.h"
#include "swarm/ids.h"
#include "swarmd/v1/task_streams.pb.h"

namespace swarm::task_streams {
namespace {

// A node with this many unsent orders is not reading its stream, and gets no more orders.
constexpr int kMaxUnsentOrders = 4096;

std::string CallingNode(const ServerStream& stream) {
  const auto& caller = stream.context()->caller();
  return caller ? caller->node_id : "";
}

}  // namespace

Orders::Orders(std::weak_ptr<Loop> loop, std::unique_ptr<Random> random)
    : loop_(std::move(loop)), random_(std::move(random)) {}

void Orders::Listen(ServerStreamPtr stream) {
  const std::string node_id = CallingNode(*stream);
  stream->context()->OnCancel(
      Bind(loop_, weak_from_this(), [this, node_id, gone = std::weak_ptr(stream)] {
        const auto found = listeners_.find(node_id);
        if (found != listeners_.end() && found->second.stream == gone.lock()) {
          listeners_.erase(found);
        }
      }));
  const Listening earlier = std::exchange(listeners_[node_id], Listening{std::move(stream)});
  if (earlier.stream)
    earlier.stream->Finish({Code::kAborted, "the node has opened a newer stream"});
  Send(node_id, "");  // an order without an ID tells the node that its Listen call was accepted
  for (const auto& [id, order] : pending_) {
    if (order.node_id == node_id) Send(node_id, id);
  }
}

void Orders::Send(const std::string& node_id, const std::string& order_id) {
  const auto found = listeners_.find(node_id);
  if (found == listeners_.end() || *found->second.unsent >= kMaxUnsentOrders) return;
  ::swarmd::v1::TaskStreamOrder order;
  order.set_id(order_id);
  ++*found->second.unsent;
  found->second.stream->Send(Payload::Of(std::move(order)),
                             [unsent = found->second.unsent](bool) { --*unsent; });
}

std::string Orders::Place(const std::string& node_id, Function<void(ServerStreamPtr)> attached) {
  std::string id = NewId(*random_);
  pending_[id] = {node_id, std::move(attached)};
  Send(node_id, id);
  return id;
}

void Orders::Attach(ServerStreamPtr stream, const std::string& order_id) {
  const auto found = pending_.find(order_id);
  if (found == pending_.end() || found->second.node_id != CallingNode(*stream)) {
    return stream->Finish({Code::kNotFound, "this node has no such stream request"});
  }
  auto attached = std::move(found->second.attached);
  pending_.erase(found);
  attached(std::move(stream));
}

void Orders::EndAll(const Status& why) {
  for (const auto& [node_id, listener] : listeners_) listener.stream->Finish(why);
  listeners_.clear();
  pending_.clear();
}

}  // namespace swarm::task_streams
