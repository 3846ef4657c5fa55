#include "http2/long_list.h"

#include <cstdint>
#include <limits>
#include <mutex>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/long_lists.h"
#include "swarmd/v1/task_lists.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::http2 {
namespace {

// No protobuf library can parse a longer message.
constexpr std::uint64_t kLongestMessage = std::numeric_limits<std::int32_t>::max();
// If a list is filtered for a user with limited rights (a grant), the list's size is known only
// after its last part. Such a list is buffered in memory, up to this limit.
constexpr std::uint64_t kMaxBufferedListBytes = 128 << 20;

Status ListTooLong(std::uint64_t limit) {
  return {Code::kResourceExhausted,
          "the list of tasks has more than " + std::to_string((limit + 1) >> 20) +
              " MiB, which is the limit for one answer; filter it by service or node, or read it "
              "in parts, with ListTasksInParts or Docker's API"};
}

// Presents the client's call as a call of `method` from a caller that can read parts.
class ReadsPartsContext final : public CallContext {
 public:
  ReadsPartsContext(CallContextPtr inner, std::string method)
      : inner_(std::move(inner)), method_(std::move(method)), metadata_(inner_->metadata()) {
    metadata_.emplace(base::kReadsPartsKey, "true");
  }

  const std::string& method() const noexcept override { return method_; }
  Listener listener() const noexcept override { return inner_->listener(); }
  const std::optional<Identity>& caller() const noexcept override { return inner_->caller(); }
  const std::string& remote_address() const noexcept override { return inner_->remote_address(); }
  const Metadata& metadata() const noexcept override { return metadata_; }
  std::optional<SteadyTime> deadline() const noexcept override { return inner_->deadline(); }
  void OnCancel(Function<void()> fn) noexcept override { inner_->OnCancel(std::move(fn)); }
  bool cancelled() const noexcept override { return inner_->cancelled(); }

 private:
  const CallContextPtr inner_;
  const std::string method_;
  Metadata metadata_;
};

// A call of ListTasksInParts whose messages reach the client as a single message.
class JoinedParts final : public ServerStream {
 public:
  JoinedParts(std::shared_ptr<Mailbox> mailbox, std::shared_ptr<Call> call, ServerStreamPtr client,
              Payload request)
      : mailbox_(std::move(mailbox)),
        call_(std::move(call)),
        client_(std::move(client)),
        context_(std::make_shared<ReadsPartsContext>(
            client_->context(), swarmd::v1::TaskLists::kListTasksInParts.path)),
        request_(std::move(request)) {}

  const CallContextPtr& context() const noexcept override { return context_; }

  void Read(Function<void(std::optional<Payload>)> done) noexcept override {
    std::unique_lock lock(mutex_);
    std::optional<Payload> request = std::exchange(request_, std::nullopt);
    lock.unlock();
    mailbox_->Post([request = std::move(request), done = std::move(done)](bool) mutable {
      done(std::move(request));
    });
  }

  void Send(Payload part, Function<void(bool)> done) noexcept override {
    std::unique_lock lock(mutex_);
    Result<std::string> bytes = Take(part);
    lock.unlock();
    if (!bytes.ok()) client_->Finish(bytes.status());
    if (bytes.ok() && !bytes->empty()) {
      return call_->SendUnframed(*std::move(bytes), std::move(done));
    }
    const bool taken = bytes.ok() && !context_->cancelled();
    mailbox_->Post([taken, done = std::move(done)](bool open) mutable { done(taken && open); });
  }

  void Finish(Status status) noexcept override {
    std::unique_lock lock(mutex_);
    if (std::exchange(ended_, true)) return;
    lock.unlock();
    // Now that `ended_` is set, no other thread changes the members.
    if (status.ok() && !total_size_) {
      call_->SendUnframed(PrefixOf(bytes_), [](bool) {});
      for (std::string& part : buffered_parts_) call_->SendUnframed(std::move(part), [](bool) {});
    } else if (status.ok() && bytes_ != *total_size_) {
      status = {Code::kInternal, "the list of tasks ended too early; ask again"};
    }
    client_->Finish(std::move(status));
  }

 private:
  static std::string PrefixOf(std::uint64_t bytes) { return {Prefix(bytes).data(), kPrefixBytes}; }

  // Takes a part, and returns the bytes to send now.
  Result<std::string> Take(const Payload& part) {
    if (ended_) return Status(Code::kCancelled, "the call has ended");
    if (!std::exchange(begun_, true)) {
      const auto first = part.As<swarmd::v1::TaskListPart>();
      if (first.ok() && (*first)->has_following_bytes()) {
        total_size_ = (*first)->following_bytes();
        if (*total_size_ > kLongestMessage) return ListTooLong(kLongestMessage);
        return PrefixOf(*total_size_);
      }
    }
    std::string bytes = part.Bytes();
    bytes_ += bytes.size();
    const std::uint64_t limit = total_size_.value_or(kMaxBufferedListBytes);
    if (bytes_ > limit) return ListTooLong(limit);
    if (total_size_) return bytes;
    buffered_parts_.push_back(std::move(bytes));
    return std::string();
  }

  const std::shared_ptr<Mailbox> mailbox_;
  const std::shared_ptr<Call> call_;
  const ServerStreamPtr client_;
  const CallContextPtr context_;

  std::mutex mutex_;  // guards the rest
  std::optional<Payload> request_;
  bool begun_ = false;
  bool ended_ = false;
  // The total size of the list, if the first part has stated it.
  std::optional<std::uint64_t> total_size_;
  std::uint64_t bytes_ = 0;                  // the size of the parts so far
  std::vector<std::string> buffered_parts_;  // used only if the total size is unknown
};

}  // namespace

bool MayBeLongList(Call& call) {
  return call.method() == ::docker::swarmkit::v1::Control::kListTasks.path &&
         !call.context()->metadata().contains(base::kReadsPartsKey);
}

void ServeLongList(CallTarget& target, std::shared_ptr<Mailbox> mailbox, std::shared_ptr<Call> call,
                   const Payload& request) {
  ServerStreamPtr client = call->Stream();
  auto context = std::make_shared<ReadsPartsContext>(
      client->context(), ::docker::swarmkit::v1::Control::kListTasks.path);
  auto reply = [&target, mailbox = std::move(mailbox), call = std::move(call),
                client = std::move(client), request](const Result<Payload>& answer) {
    if (!base::IsReferralToParts(answer.status())) {
      if (answer.ok()) client->Send(*answer, [](bool) {});
      return client->Finish(answer.status());
    }
    auto parts = std::make_shared<JoinedParts>(mailbox, call, client, request);
    mailbox->Post([&target, parts = std::move(parts)](bool open) {
      if (open) target.Stream(parts);
    });
  };
  target.Unary(std::move(context), request, std::move(reply));
}

}  // namespace swarm::http2
