#include "publisher.h"

#include <utility>

namespace swarm::logbroker {

void Publisher::Begin(Function<void(Result<Message>)> read) {
  read_ = std::move(read);
  // Also while nothing is read because the client is slow.
  stream_->context()->OnCancel(Bind(
      loop_, weak_from_this(), [this] { OnRead(Status(Code::kCancelled, "context canceled")); }));
  Next();
}

void Publisher::Next() {
  if (!stream_) return;
  auto deliver = Bind(loop_, weak_from_this(),
                      [this](Result<Message> message) { OnRead(std::move(message)); });
  stream_->Read([deliver = std::move(deliver),
                 context = stream_->context()](std::optional<Payload> payload) mutable {
    // Parsed here, off the loop.
    Result<Message> message = Message();
    if (payload) {
      message = payload->As<pb::PublishLogsMessage>();
    } else if (context->cancelled()) {
      message = Status(Code::kCancelled, "context canceled");
    }
    deliver(std::move(message));
  });
}

void Publisher::OnRead(Result<Message> message) {
  if (!stream_) return;
  auto self = shared_from_this();
  read_(std::move(message));
}

void Publisher::Respond(Function<void(bool)> sent) {
  if (!stream_) return;
  stream_->Send(Payload::Of(pb::PublishLogsResponse()),
                Bind(loop_, weak_from_this(), [this, sent = std::move(sent)](bool ok) mutable {
                  if (stream_) sent(ok);
                }));
}

void Publisher::Finish(const Status& status) {
  if (stream_) std::exchange(stream_, nullptr)->Finish(status);
}

}  // namespace swarm::logbroker
