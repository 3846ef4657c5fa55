#include "recording_filter.h"

#include <atomic>
#include <chrono>
#include <mutex>
#include <optional>
#include <utility>
#include "base/plugin_changes.h"

namespace swarm::audit {
namespace {

constexpr Duration kWaitForRefusedRequest = std::chrono::seconds(1);

// Records a stream at the times that its rule names.
class StreamRecord {
 public:
  StreamRecord(std::shared_ptr<AuditLog> log, FinishedCall call)
      : log_(std::move(log)), when_(WhenToRecord(call.rule)), call_(std::move(call)) {}

  bool waits_for_request() const { return waits_for_request_; }

  void OnRequest(const Payload& request) {
    const std::lock_guard lock(mutex_);
    if (waits_for_request_.exchange(false)) call_.request = request;
  }

  void OnAnswer(const Payload& response) {
    std::unique_lock lock(mutex_);
    if (recorded_) return;
    std::optional<FinishedCall> begun;
    if (when_ == RecordAt::kFirstAnswerAndEnd && !std::exchange(answered_, true)) begun = call_;
    call_.response = response;
    lock.unlock();
    if (begun) log_->Add(*std::move(begun));
    if (when_ == RecordAt::kFirstAnswer) Record(Status::Ok());
  }

  void Record(const Status& status) {
    if (recorded_.exchange(true)) return;
    FinishedCall call;
    {
      const std::lock_guard lock(mutex_);
      waits_for_request_ = false;
      call = std::move(call_);
    }
    if (call.rule == nullptr && !IsRefusal(status)) return;
    call.status = status;
    log_->Add(std::move(call));
  }

 private:
  const std::shared_ptr<AuditLog> log_;
  const RecordAt when_;
  std::atomic<bool> waits_for_request_ = true;
  std::atomic<bool> recorded_ = false;
  std::mutex mutex_;  // guards the rest
  bool answered_ = false;
  FinishedCall call_;
};

class RecordedStream final : public ServerStream {
 public:
  // With a `loop`, a refusal waits for the first request, so that its record names the object.
  RecordedStream(ServerStreamPtr inner, std::shared_ptr<StreamRecord> record,
                 std::shared_ptr<Loop> loop)
      : inner_(std::move(inner)), record_(std::move(record)), loop_(std::move(loop)) {}
  ~RecordedStream() override {
    if (!finished_) record_->Record({Code::kCancelled, "the call ended before it had an answer"});
  }

  const CallContextPtr& context() const noexcept override { return inner_->context(); }
  void Read(Function<void(std::optional<Payload>)> done) noexcept override {
    has_read_ = true;
    if (!record_->waits_for_request()) return inner_->Read(std::move(done));
    inner_->Read(
        [record = record_, done = std::move(done)](std::optional<Payload> request) mutable {
          if (request) record->OnRequest(*request);
          done(std::move(request));
        });
  }
  void Send(Payload message, Function<void(bool)> done) noexcept override {
    record_->OnAnswer(message);
    inner_->Send(std::move(message), std::move(done));
  }
  void Finish(Status status) noexcept override {
    if (finished_.exchange(true)) return;
    const auto end = [inner = inner_, record = record_, status] {
      record->Record(status);
      inner->Finish(status);
    };
    if (!loop_ || has_read_ || !IsRefusal(status)) return end();
    // The pair keeps the loop alive until the timer is destroyed.
    auto deadline = std::pair(loop_, loop_->After(kWaitForRefusedRequest, end));
    Read([end, deadline = std::move(deadline)](const std::optional<Payload>&) mutable {
      end();
      deadline.second.reset();
    });
  }

 private:
  const ServerStreamPtr inner_;
  const std::shared_ptr<StreamRecord> record_;
  const std::shared_ptr<Loop> loop_;
  std::atomic<bool> has_read_ = false;
  std::atomic<bool> finished_ = false;
};

class RecordingFilter final : public CallFilter {
 public:
  RecordingFilter(std::shared_ptr<AuditLog> log, std::shared_ptr<const ManagerLink> manager,
                  std::shared_ptr<Loop> loop)
      : log_(std::move(log)), manager_(std::move(manager)), loop_(std::move(loop)) {}

  bool Wants(std::string_view method) const noexcept override {
    return FindRule(method) != nullptr;
  }

  void Unary(CallContextPtr context, Payload request, UnaryReply reply,
             std::shared_ptr<UnaryHandler> next) noexcept override {
    FinishedCall call = Begin(*context);
    if (call.rule != nullptr) call.request = request;
    // The entry is queued before the answer leaves, so the client's next search finds it.
    next->Handle(std::move(context), std::move(request),
                 [log = log_, call = std::move(call),
                  reply = std::move(reply)](Result<Payload> answer) mutable {
                   const bool reads =
                       call.rule == nullptr || (ReadsTokens(*call.rule) && !answer.ok());
                   if (!reads || IsRefusal(answer.status())) {
                     call.status = answer.status();
                     if (answer.ok()) call.response = *answer;
                     log->Add(std::move(call));
                   }
                   reply(std::move(answer));
                 });
  }

  void Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> next) noexcept override {
    FinishedCall call = Begin(*stream->context());
    auto loop = call.rule != nullptr && EntersTask(*call.rule) ? loop_ : nullptr;
    auto record = std::make_shared<StreamRecord>(log_, std::move(call));
    next->Open(
        std::make_shared<RecordedStream>(std::move(stream), std::move(record), std::move(loop)));
  }

  void OnRefused(const CallContext& context, const Status& why) noexcept override {
    FinishedCall call;
    call.method = context.method();
    // The RPC table has not accepted this caller, so the identity in its metadata is ignored.
    const std::optional<Identity>& peer = context.caller();
    call.caller = {peer ? access::Caller::Kind::kCertificate : access::Caller::Kind::kNobody,
                   peer ? peer->node_id : "", context.remote_address()};
    call.status = why;
    log_->Add(std::move(call));
  }

 private:
  FinishedCall Begin(const CallContext& context) const {
    FinishedCall call;
    call.rule = FindRule(context.method());
    call.method = context.method();
    call.caller = access::CallerOf(context);
    const auto plugin = context.metadata().find(base::kCallingPluginKey);
    if (call.caller.kind == access::Caller::Kind::kSocket && plugin != context.metadata().end())
      call.plugin = plugin->second;
    if (call.rule != nullptr && NeedsView(*call.rule)) call.view = manager_->Read();
    return call;
  }

  const std::shared_ptr<AuditLog> log_;
  const std::shared_ptr<const ManagerLink> manager_;
  const std::shared_ptr<Loop> loop_;
};

}  // namespace

std::shared_ptr<CallFilter> MakeRecordingFilter(std::shared_ptr<AuditLog> log,
                                                std::shared_ptr<const ManagerLink> manager,
                                                std::shared_ptr<Loop> loop) {
  return std::make_shared<RecordingFilter>(std::move(log), std::move(manager), std::move(loop));
}

}  // namespace swarm::audit
