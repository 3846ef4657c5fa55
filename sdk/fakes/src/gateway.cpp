#include "fakes/gateway.h"

#include <deque>
#include <optional>
#include <string>
#include <utility>

namespace swarm::fakes {
namespace {

// One direction of a stream.
class Pipe {
 public:
  using Reader = Function<void(Result<std::optional<Payload>>)>;

  void Write(const Payload& message, Function<void(bool)> done) {
    const bool is_open = !end_;
    if (is_open) messages_.push_back(Payload::FromBytes(message.Bytes()));
    Deliver();
    if (done) done(is_open);
  }
  void Close(Status status) {
    if (!end_) end_ = std::move(status);
    Deliver();
  }
  void Read(Reader reader) {
    reader_ = std::move(reader);
    Deliver();
  }

 private:
  void Deliver() {
    if (!reader_) return;
    if (!messages_.empty()) {
      std::optional<Payload> next = std::move(messages_.front());
      messages_.pop_front();
      std::exchange(reader_, nullptr)(std::move(next));
    } else if (end_ && end_->ok()) {
      std::exchange(reader_, nullptr)(std::optional<Payload>());
    } else if (end_) {
      std::exchange(reader_, nullptr)(*end_);
    }
  }

  std::deque<Payload> messages_;
  std::optional<Status> end_;
  Reader reader_;
};

struct Pipes {
  std::shared_ptr<MemoryCall> call;
  Pipe up = {};
  Pipe down = {};
};

class ServingEnd final : public ServerStream {
 public:
  explicit ServingEnd(std::shared_ptr<Pipes> pipes)
      : pipes_(std::move(pipes)), context_(pipes_->call) {}
  ~ServingEnd() override { Finish({Code::kCancelled, "the handler has dropped the stream"}); }

  const CallContextPtr& context() const noexcept override { return context_; }
  void Read(Function<void(std::optional<Payload>)> done) noexcept override {
    pipes_->up.Read([done = std::move(done)](const Result<std::optional<Payload>>& next) mutable {
      done(*next);
    });
  }
  void Send(Payload message, Function<void(bool)> done) noexcept override {
    pipes_->down.Write(message, std::move(done));
  }
  void Finish(Status status) noexcept override {
    // A callback may destroy this object.
    const std::shared_ptr<Pipes> pipes = pipes_;
    pipes->call->End();
    pipes->down.Close(std::move(status));
    pipes->up.Close(Status::Ok());
  }

 private:
  const std::shared_ptr<Pipes> pipes_;
  const CallContextPtr context_;
};

class CallingEnd final : public ClientStream {
 public:
  explicit CallingEnd(std::shared_ptr<Pipes> pipes) : pipes_(std::move(pipes)) {}
  ~CallingEnd() override { Cancel(); }

  void Send(Payload message, Function<void(bool)> done) noexcept override {
    pipes_->up.Write(message, std::move(done));
  }
  void CloseSend() noexcept override { pipes_->up.Close(Status::Ok()); }
  void Read(Pipe::Reader done) noexcept override { pipes_->down.Read(std::move(done)); }
  void Cancel() noexcept override {
    const std::shared_ptr<Pipes> pipes = pipes_;
    pipes->down.Close({Code::kCancelled, "the caller has cancelled the stream"});
    pipes->call->Cancel();
    pipes->up.Close(Status::Ok());
  }

 private:
  const std::shared_ptr<Pipes> pipes_;
};

class RouterChannel final : public Channel {
 public:
  RouterChannel(MemoryRouter& router, Identity caller, Listener listener)
      : router_(router), caller_(std::move(caller)), listener_(listener) {}

  std::shared_ptr<PendingCall> Call(std::string_view method, CallOptions /*options*/,
                                    Payload request, UnaryReply done) noexcept override {
    struct Pending final : PendingCall {
      void Cancel() noexcept override { call->Cancel(); }
      std::shared_ptr<MemoryCall> call;
    };
    const auto pending = std::make_shared<Pending>();
    pending->call = NewCall(method);
    if (const Status served = CheckServed(method); !served.ok()) {
      done(served);
      return pending;
    }
    router_.Call(pending->call, Payload::FromBytes(request.Bytes()),
                 [call = pending->call, done = std::move(done)](Result<Payload> answer) mutable {
                   call->End();
                   done(std::move(answer));
                 });
    return pending;
  }
  std::shared_ptr<ClientStream> Open(std::string_view method,
                                     CallOptions /*options*/) noexcept override {
    const auto pipes = std::make_shared<Pipes>(Pipes{NewCall(method)});
    const auto serving = std::make_shared<ServingEnd>(pipes);
    const Status served = CheckServed(method);
    served.ok() ? router_.Open(serving) : serving->Finish(served);
    return std::make_shared<CallingEnd>(pipes);
  }

 private:
  std::shared_ptr<MemoryCall> NewCall(std::string_view method) const {
    return std::make_shared<MemoryCall>(std::string(method), caller_, listener_);
  }
  Status CheckServed(std::string_view method) const {
    if (router_.Serves(std::string(method))) return Status::Ok();
    return {Code::kUnimplemented, std::string(method) + " has no handler in this test"};
  }

  MemoryRouter& router_;
  const Identity caller_;
  const Listener listener_;
};

}  // namespace

std::shared_ptr<Channel> ChannelTo(MemoryRouter& router, Identity caller, Listener listener) {
  return std::make_shared<RouterChannel>(router, std::move(caller), listener);
}

}  // namespace swarm::fakes
