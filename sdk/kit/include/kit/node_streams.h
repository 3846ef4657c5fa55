// The leader's side of the streams that nodes open with ManagerStream: one stream for each node.
//
//   kit::NodeStreams<Report, Order> nodes_{context_, on_open, on_report};
//   methods_.Add(example::Nodes::kFollow, nodes_.Handler());  // in Begin
//
// Threading: [loop], the component's. The object must live as long as the component's logic.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "kit/stream_handler.h"
#include "swarm/component.h"

namespace swarm::kit {

template <class Up, class Down>
class NodeStreams {
 public:
  // `on_open` should send the node its whole state, because earlier messages may have been lost.
  // The IDs come from the nodes' certificates, so a worker cannot speak for another node.
  NodeStreams(ComponentContext& context, Function<void(const std::string& node_id)> on_open,
              Function<void(const std::string& node_id, const Up& message)> on_message)
      : context_(context), on_open_(std::move(on_open)), on_message_(std::move(on_message)) {}
  NodeStreams(const NodeStreams&) = delete;
  NodeStreams& operator=(const NodeStreams&) = delete;
  ~NodeStreams() {
    for (const auto& [node_id, stream] : streams_)
      stream->Finish({Code::kUnavailable, "this manager is no longer the leader"});
  }

  std::shared_ptr<StreamHandler> Handler() {
    return MakeStreamHandler(context_.Bind([this](const ServerStreamPtr& open) { Accept(open); }));
  }

  // Returns the IDs of the nodes that have a stream now.
  std::vector<std::string> Connected() const {
    std::vector<std::string> ids;
    ids.reserve(streams_.size());
    for (const auto& [node_id, stream] : streams_) ids.push_back(node_id);
    return ids;
  }

  // Sends the message, or drops it if the node has no stream. `sent` runs when the next message may
  // be sent. Wait for it before you send much more, because nothing else bounds the queue.
  void Send(const std::string& node_id, Down message, Function<void(bool)> sent = [](bool) {}) {
    const auto found = streams_.find(node_id);
    if (found == streams_.end()) return context_.Bind(std::move(sent))(false);
    found->second->Send(Payload::Of(std::move(message)), context_.Bind(std::move(sent)));
  }

 private:
  void Accept(const ServerStreamPtr& stream) {
    const std::optional<Identity>& caller = stream->context()->caller();
    if (!caller) return stream->Finish({Code::kPermissionDenied, "only nodes may call"});
    if (const auto earlier = std::exchange(streams_[caller->node_id], stream))
      earlier->Finish({Code::kAborted, "the node has opened another stream"});
    Read(caller->node_id, stream);
    on_open_(caller->node_id);
  }

  void Read(const std::string& node_id, const ServerStreamPtr& stream) {
    stream->Read(context_.Bind(
        [this, node_id, weak = std::weak_ptr(stream)](const std::optional<Payload>& payload) {
          const auto found = streams_.find(node_id);
          if (found == streams_.end() || found->second != weak.lock()) return;
          const auto message = payload.value_or(Payload()).template As<Up>();
          if (!payload || !message.ok())
            return streams_.extract(found).mapped()->Finish(message.status());
          on_message_(node_id, **message);
          Read(node_id, found->second);
        }));
  }

  ComponentContext& context_;
  Function<void(const std::string&)> on_open_;
  Function<void(const std::string&, const Up&)> on_message_;
  std::map<std::string, ServerStreamPtr> streams_;  // by the node's ID
};

}  // namespace swarm::kit
