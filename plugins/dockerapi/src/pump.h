// Answers that last as long as the client listens: what a manager's stream tells, in the client's
// form.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "manager.h"
#include "server.h"

namespace swarm::dockerapi {

template <class Message>
class Pump : public std::enable_shared_from_this<Pump<Message>> {
 public:
  struct Forms {
    // Empty: nothing to tell. Nothing: that was all.
    std::function<std::optional<std::string>(const Message&)> message;
    // Ends the answer if the stream fails.
    std::function<void(Exchange&, const Status&)> error;
  };

  Pump(std::shared_ptr<Exchange> exchange, std::shared_ptr<ClientStream> source, Forms forms)
      : exchange_(std::move(exchange)), source_(std::move(source)), forms_(std::move(forms)) {}

  void Begin() {
    exchange_->OnGone([weak = this->weak_from_this()] {
      if (auto self = weak.lock()) self->source_->Cancel();
    });
    Next();
  }

 private:
  void Next() {
    source_->Read([self = this->shared_from_this()](Result<std::optional<Payload>> read) {
      if (!read.ok()) return self->Fail(read.status());
      if (!*read) return self->exchange_->End();
      const auto message = (*read)->template As<Message>();
      if (!message.ok()) return self->Fail(message.status());
      std::optional<std::string> bytes = self->forms_.message(**message);
      if (!bytes) return self->Stop();
      if (bytes->empty()) return self->Next();
      self->exchange_->Write(*std::move(bytes), [self](bool sent) {
        if (sent) self->Next();
      });
    });
  }

  void Stop() {
    source_->Cancel();
    exchange_->End();
  }

  void Fail(const Status& why) { forms_.error(*exchange_, why); }

  const std::shared_ptr<Exchange> exchange_;
  const std::shared_ptr<ClientStream> source_;
  const Forms forms_;
};

// Opens the stream, and begins the answer with this type.
template <class Message, class Request>
Status Stream(Manager& manager, std::string_view method, Request request,
              const std::shared_ptr<Exchange>& exchange, std::string type,
              typename Pump<Message>::Forms forms, const CallOptions& options = {}) {
  auto source = manager.Open(method, Payload::Of(std::move(request)), options);
  if (!source) return {Code::kUnavailable, "this manager is stopping"};
  Answer begin;
  begin.type = std::move(type);
  exchange->Begin(std::move(begin));
  std::make_shared<Pump<Message>>(exchange, std::move(source), std::move(forms))->Begin();
  return Status::Ok();
}

}  // namespace swarm::dockerapi
