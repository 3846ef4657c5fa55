#include "rpc/grpc_client.h"

#include <charconv>
#include <chrono>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "base/causes.h"
#include "base/foreign_texts.h"

namespace swarm::rpc {
namespace {

// Nothing if the peer has sent no cause. A number of a later release is passed on as it is.
std::optional<Cause> CauseInTrailer(const grpc::ClientContext& context) {
  const auto& trailers = context.GetServerTrailingMetadata();
  const auto found = trailers.find(base::kCauseTrailer);
  if (found == trailers.end()) return std::nullopt;
  std::uint8_t number = 0;
  std::from_chars(found->second.begin(), found->second.end(), number);
  const auto cause = static_cast<Cause>(number);
  return base::IsLocal(cause) ? Cause::kOther : cause;
}

}  // namespace

GrpcConnection::GrpcConnection(std::shared_ptr<grpc::Channel> channel, std::string address,
                               std::function<Status()> last_error)
    : stub_(std::move(channel)), address_(std::move(address)), last_error_(std::move(last_error)) {}

Status GrpcConnection::Explain(const grpc::Status& status,
                               const grpc::ClientContext& context) const {
  using foreign::Phrase;
  const Status plain = FromGrpc(status);
  if (plain.ok()) return Status::Ok();
  const Code code = plain.code();
  const std::string& text = plain.message();
  if (const auto cause = CauseInTrailer(context)) return {code, text, *cause};
  Status out(code, text, foreign::CauseOfText(code, text));
  const bool late = code == Code::kDeadlineExceeded;
  if (!late && code != Code::kUnavailable) return out;
  const bool unsent = foreign::Says(text, Phrase::kGrpcNotSent);
  Status lost(code, "the connection to " + address_ + " was lost", Cause::kConnectionLost);
  // The call may have arrived. Why another connection cannot be made now would hide that.
  if (!unsent && foreign::Says(text, Phrase::kGrpcConnectionLost)) return lost;
  if (foreign::Says(context.debug_error_string(), Phrase::kGrpcAnswerOfPeer)) return out;
  const Status why = last_error_();
  if (why.ok() && !unsent) return out;
  if (!late && !unsent) return lost;
  const std::string unconnected =
      "failed to connect to " + address_ + (why.ok() ? "" : ": " + why.message());
  return {code, late ? text + ": " + unconnected : unconnected,
          why.cause() == Cause::kOther ? Cause::kNotConnected : why.cause()};
}

bool GrpcConnection::Begin(grpc::ClientContext& context) {
  std::lock_guard lock(mutex_);
  if (!closed_) calls_.insert(&context);
  return !closed_;
}

void GrpcConnection::End(grpc::ClientContext& context) {
  std::lock_guard lock(mutex_);
  calls_.erase(&context);
}

void GrpcConnection::Close() {
  std::lock_guard lock(mutex_);
  closed_ = true;
  // Cancelling only asks: no callback runs inside, and a context stays while it is in the set.
  for (auto* context : calls_) context->TryCancel();
}

void Prepare(grpc::ClientContext& context, const CallOptions& options) {
  if (options.timeout) {
    context.set_deadline(std::chrono::system_clock::now() + *options.timeout);
  }
  context.set_wait_for_ready(options.wait_for_ready);
  for (const auto& [key, value] : options.metadata) context.AddMetadata(key, value);
}

GrpcClientCall::GrpcClientCall(std::shared_ptr<GrpcConnection> connection,
                               Function<void(Result<Payload>)> done)
    : connection_(std::move(connection)), done_(std::move(done)) {}

void GrpcClientCall::Start(std::string_view method, const CallOptions& options,
                           const Payload& request) {
  Prepare(context_, options);
  request_ = ToBuffer(request);
  if (!connection_->Begin(context_)) context_.TryCancel();
  connection_->stub().UnaryCall(&context_, std::string(method), grpc::StubOptions(), &request_,
                                &response_,
                                [call = shared_from_this()](const grpc::Status& status) {
                                  call->connection_->End(call->context_);
                                  auto done = std::exchange(call->done_, nullptr);
                                  if (status.ok()) return done(ToPayload(call->response_));
                                  done(call->connection_->Explain(status, call->context_));
                                });
}

GrpcClientStream::GrpcClientStream(std::shared_ptr<GrpcConnection> connection)
    : connection_(std::move(connection)) {}

GrpcClientStream::~GrpcClientStream() = default;

void GrpcClientStream::Start(std::string_view method, const CallOptions& options) {
  Prepare(context_, options);
  if (!connection_->Begin(context_)) context_.TryCancel();
  self_ = shared_from_this();
  connection_->stub().PrepareBidiStreamingCall(&context_, std::string(method), grpc::StubOptions(),
                                               this);
  AddHold();
  StartCall();
}

void GrpcClientStream::Send(Payload message, Function<void(bool)> done) {
  {
    std::lock_guard lock(mutex_);
    if (!let_go_ && !half_closed_) {
      queue_.push_back({ToBuffer(message), std::move(done)});
      Advance();
      return;
    }
  }
  done(false);
}

void GrpcClientStream::CloseSend() {
  std::lock_guard lock(mutex_);
  half_closed_ = true;
  Advance();
}

void GrpcClientStream::Advance() {
  if (write_pending_ || let_go_) return;
  if (!queue_.empty()) {
    outgoing_ = std::move(queue_.front().bytes);
    writing_ = std::move(queue_.front().done);
    queue_.pop_front();
    write_pending_ = true;
    StartWrite(&outgoing_);
    return;
  }
  if (half_closed_ && !std::exchange(told_half_closed_, true)) StartWritesDone();
}

void GrpcClientStream::LetGo() {
  if (!std::exchange(let_go_, true)) RemoveHold();
}

void GrpcClientStream::Read(ReadFn done) {
  std::optional<Status> end;
  {
    std::lock_guard lock(mutex_);
    if (!end_) {
      read_ = std::move(done);
      if (let_go_ || reading_) return;  // OnDone, or the read under way, will tell
      reading_ = true;
      StartRead(&incoming_);
      return;
    }
    end = end_;
  }
  if (end->ok()) return done(std::optional<Payload>());
  done(*end);
}

void GrpcClientStream::Cancel() {
  context_.TryCancel();
  std::lock_guard lock(mutex_);
  LetGo();
}

void GrpcClientStream::OnReadDone(bool ok) {
  ReadFn done;
  std::optional<Payload> message;
  {
    std::lock_guard lock(mutex_);
    reading_ = false;
    if (!ok) return LetGo();  // the status comes with OnDone
    message = ToPayload(incoming_);
    incoming_.Clear();
    done = std::exchange(read_, nullptr);
  }
  if (done) done(std::move(message));
}

void GrpcClientStream::OnWriteDone(bool ok) {
  Function<void(bool)> done;
  std::deque<Outgoing> lost;
  {
    std::lock_guard lock(mutex_);
    write_pending_ = false;
    done = std::exchange(writing_, nullptr);
    outgoing_.Clear();
    if (!ok) lost.swap(queue_);
    if (ok) Advance();
  }
  if (done) done(ok);
  for (auto& message : lost) message.done(false);
}

void GrpcClientStream::OnDone(const grpc::Status& status) {
  connection_->End(context_);
  ReadFn done;
  std::deque<Outgoing> lost;
  Status end = connection_->Explain(status, context_);
  {
    std::lock_guard lock(mutex_);
    let_go_ = true;
    end_ = end;
    done = std::exchange(read_, nullptr);
    lost.swap(queue_);
  }
  for (auto& message : lost) message.done(false);
  if (done && end.ok()) {
    done(std::optional<Payload>());
  } else if (done) {
    done(std::move(end));
  }
  const auto last = std::move(self_);
}

}  // namespace swarm::rpc
