#include "uplink.h"

#include <chrono>
#include <optional>

#include "swarm/times.h"
#include "swarmd/v1/images.calls.h"

namespace swarm::image_sharing {
namespace {

// Long enough for the session to notice a manager that has vanished.
constexpr Duration kResolveTimeout = kSessionTimeout + std::chrono::seconds(5);
constexpr Duration kReadTimeout = std::chrono::seconds(60);
constexpr Duration kCallRetryDelay = std::chrono::milliseconds(250);

// A call fails with Internal if the leader stops before it has replied.
bool IsTransient(Code code) {
  return code == Code::kUnavailable || code == Code::kCancelled || code == Code::kInternal;
}

Status NotShared() {
  return {Code::kUnimplemented,
          "the leader shares no images, because it is a Docker Engine or lacks the plugin images"};
}

void SetWanted(const images::Peers::Request& request, api::WantedImage* out) {
  out->set_task_id(request.task_id);
  out->set_image(request.image);
}

}  // namespace

void Uplink::Attach(Attachment attachment) {
  attachment_ = std::move(attachment);
  channel_ = attachment_.local;
  unsupported_ = false;
}

void Uplink::Report(const Status& status) {
  const bool unsupported = status.code() == Code::kUnimplemented;
  if (unsupported && !unsupported_) {
    context_.logger.Warn("this node uses only registries and its own images",
                         {{"reason", NotShared().message()}});
  }
  if (unsupported || status.ok()) unsupported_ = unsupported;
  if (!status.ok()) channel_ = attachment_.local;
}

void Uplink::Begin(const char* method, Payload request, Duration timeout,
                   Function<void(Result<Payload>)> done) {
  pending_.emplace(++last_id_,
                   Pending{method, std::move(request), context_.Now() + timeout, std::move(done)});
  Attempt(last_id_);
}

void Uplink::Attempt(std::uint64_t id) {
  Pending& call = pending_.at(id);
  if (unsupported_) return OnReply(id, NotShared());
  Channel* to = channel_.get();
  if (to == nullptr) return OnReply(id, Status(Code::kUnavailable, "no manager answers"));
  CallOptions options;
  options.timeout = call.deadline - context_.Now();
  if (call.method != api::ImageCache::kReadBlob.path) {
    to->Call(call.method, std::move(options), call.request,
             context_.OnLoop([this, id](Result<Payload> reply) { OnReply(id, std::move(reply)); }));
    return;
  }
  call.stream = to->Open(call.method, std::move(options));
  call.stream->Send(call.request, [](bool) {});
  call.stream->CloseSend();
  ReadSingleMessage(id);
}

// Reads the only message of a stream. It then waits for the stream's end, because destroying the
// stream earlier would cancel the call.
void Uplink::ReadSingleMessage(std::uint64_t id) {
  using Message = Result<std::optional<Payload>>;
  pending_.at(id).stream->Read(context_.OnLoop([this, id](const Message& first) {
    if (!first.ok()) return OnReply(id, first.status());
    if (!*first) return OnReply(id, Status(Code::kUnavailable, "the leader sent no answer"));
    pending_.at(id).stream->Read(
        context_.OnLoop([this, id, answer = **first](const Message&) { OnReply(id, answer); }));
  }));
}

void Uplink::OnReply(std::uint64_t id, Result<Payload> reply) {
  Pending& call = pending_.at(id);
  call.stream.reset();
  const Code code = reply.status().code();
  if (IsTransient(code) && context_.Now() + 2 * kCallRetryDelay < call.deadline) {
    call.retry = context_.loop->After(kCallRetryDelay, [this, id] { Attempt(id); });
    return;
  }
  auto done = std::move(call.done);
  pending_.erase(id);
  if (code == Code::kUnimplemented) return done(NotShared());
  if (IsTransient(code)) return done(Status(Code::kUnavailable, reply.status().message()));
  done(std::move(reply));
}

void Uplink::Find(const Request& request, Function<void(Result<api::Image>)> done) {
  api::ResolveImageRequest question;
  SetWanted(request, question.mutable_wanted());
  context_.loop->Post([this, question = std::move(question), done = std::move(done)]() mutable {
    Call(api::ImageCache::kResolveImage, std::move(question), kResolveTimeout,
         [done = std::move(done)](const auto& answer) mutable {
           if (answer.ok()) return done((*answer)->image());
           if (answer.status().code() != Code::kUnimplemented) return done(answer.status());
           done(Status(Code::kNotFound, answer.status().message()));
         });
  });
}

void Uplink::Resolve(Request request, Function<void(Result<images::PeerImage>)> done) noexcept {
  Find(request, [done = std::move(done)](const Result<api::Image>& image) mutable {
    if (!image.ok()) return done(image.status());
    done(images::PeerImage{image->digest(), image->loaded(), ToWallTime(image->named_at())});
  });
}

void Uplink::Read(Request request, std::string digest, std::uint64_t offset,
                  Function<void(Result<std::string>)> done) noexcept {
  api::ReadBlobRequest question;
  SetWanted(request, question.mutable_wanted());
  question.set_digest(std::move(digest));
  question.set_offset(offset);
  context_.loop->Post([this, question = std::move(question), done = std::move(done)]() mutable {
    Call(api::ImageCache::kReadBlob, std::move(question), kReadTimeout,
         [done = std::move(done)](const auto& answer) mutable {
           if (!answer.ok()) return done(answer.status());
           done((*answer)->data());
         });
  });
}

}  // namespace swarm::image_sharing
