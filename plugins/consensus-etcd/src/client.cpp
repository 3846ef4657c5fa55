#include "client.h"

#include <limits>
#include <optional>
#include <utility>

#include "base/host_port.h"
#include "layout.h"
#include "survey.h"
#include "swarm/files.h"
#include "text/utf8.h"

namespace swarm::etcd {
namespace {

constexpr char kRangeMethod[] = "/etcdserverpb.KV/Range";
constexpr std::size_t kLongestError = 500;
constexpr std::size_t kLargestResponse = std::size_t{1} << 30;

bool Mentions(const Status& status, std::string_view text) {
  return status.message().contains(text);
}

// Restores the status code of an error, because etcd's gRPC proxy forwards only the text.
Status WithOriginalCode(const Status& error) {
  static constexpr std::pair<std::string_view, Code> kRefusals[] = {
      {"etcdserver: mvcc: required revision", Code::kOutOfRange},
      {"etcdserver: mvcc: database space exceeded", Code::kResourceExhausted},
      {"etcdserver: request is too large", Code::kInvalidArgument},
      {"etcdserver: requested lease not found", Code::kNotFound},
      {"etcdserver: permission denied", Code::kPermissionDenied},
      {"etcdserver: authentication failed", Code::kInvalidArgument},
      {"etcdserver: user name is empty", Code::kInvalidArgument}};
  for (const auto& [text, code] : kRefusals) {
    if (error.code() == Code::kUnknown && Mentions(error, text)) return {code, error.message()};
  }
  return error;
}

// A token becomes invalid when it expires, when the etcd member that issued it restarts, and when
// users or roles change.
bool IsAboutToken(const Status& error) {
  return error.code() == Code::kUnauthenticated || Mentions(error, "invalid auth token") ||
         Mentions(error, "user name is empty") ||
         Mentions(error, "revision of auth store is old") ||
         Mentions(error, "revision in header is old");
}

bool IsRetryable(const Status& error) {
  switch (error.code()) {
    case Code::kUnavailable:
    case Code::kDeadlineExceeded:
    case Code::kCancelled:
    case Code::kUnknown:
    case Code::kInternal:
      return true;
    default:
      return Mentions(error, "too many requests") || Mentions(error, "not supported for learner");
  }
}

std::string HintFor(const Status& error, const Options& options) {
  if (Mentions(error, "database space exceeded")) {
    return "etcd has reached its quota. Free up space with `etcdctl compact --physical REVISION` "
           "and `etcdctl defrag --cluster`, or raise its --quota-backend-bytes; then run `etcdctl "
           "alarm disarm`";
  }
  if (Mentions(error, "request is too large") || Mentions(error, "larger than max")) {
    return "set plugins.consensus.max_request_bytes to the --max-request-bytes of etcd";
  }
  if (IsAboutToken(error) || Mentions(error, "authentication failed")) {
    return "set user and password_file under plugins.consensus to those of a user of etcd";
  }
  if (error.code() == Code::kPermissionDenied) {
    return "give etcd's user a role with `etcdctl role grant-permission ROLE --prefix readwrite " +
           Layout(options.prefix).root() + "`";
  }
  if (Mentions(error, "certificate")) {
    return "check ca_file, cert_file and key_file under plugins.consensus";
  }
  return "";
}

template <class Message>
Function<void(Result<Payload>)> Parsed(OnReply<Message> done) {
  return [done = std::move(done)](const Result<Payload>& reply) mutable {
    done(reply.ok() ? reply->As<Message>() : Reply<Message>(reply.status()));
  };
}

Function<void(Result<Payload>)> OnlyStatus(Function<void(Status)> done) {
  return [done = std::move(done)](const Result<Payload>& reply) mutable { done(reply.status()); };
}

Payload LeaseRequestFor(std::int64_t lease) {
  api::LeaseRequest request;
  request.set_id(lease);
  return Payload::Of(std::move(request));
}

Status Dropped() { return {Code::kUnavailable, "the connection to etcd was dropped"}; }

Result<Payload> MessageOf(const Result<std::optional<Payload>>& read) {
  if (!read.ok()) return read.status();
  if (!read->has_value()) return Status(Code::kUnavailable, "the stream has ended");
  return **read;
}

Result<std::string> ReadSetting(Runtime& runtime, const char* key, const std::string& path) {
  if (path.empty()) return std::string();
  Result<std::string> text = ReadFile(runtime.files(), path);
  if (text.ok()) return text;
  return Status(Code::kFailedPrecondition,
                std::string("plugins.consensus.") + key + ": " + text.status().message());
}

}  // namespace

Client::Client(Runtime& runtime, Network& network, const Options& options,
               std::shared_ptr<Loop> loop, Logger log, std::string cluster_id)
    : runtime_(runtime),
      network_(network),
      options_(options),
      loop_(std::move(loop)),
      log_(std::move(log)),
      needs_token_(!options.user.empty()),
      identified_(options.endpoints.size() == 1),
      wanted_{std::move(cluster_id)} {}

Client::~Client() = default;

void Client::Range(const std::string& first, const std::string& end, std::int64_t limit,
                   OnReply<api::RangeResponse> done) {
  api::RangeRequest request;
  request.set_key(first);
  request.set_range_end(end);
  request.set_limit(limit);
  const CallPtr call = NewCall(kRangeMethod, Payload::Of(std::move(request)),
                               Parsed<api::RangeResponse>(std::move(done)));
  call->attempts = options_.endpoints.size();
  Send(call);
}

void Client::Compact(std::int64_t revision, Function<void(Status)> done) {
  api::CompactionRequest request;
  request.set_revision(revision);
  auto answered = [done = std::move(done)](const Result<Payload>& reply) mutable {
    const Status& outcome = reply.status();
    // OutOfRange is fine: the history is already compacted further, or the revision does not exist
    // yet.
    if (outcome.code() == Code::kOutOfRange) return done(Status::Ok());
    if (outcome.code() != Code::kPermissionDenied) return done(outcome);
    done(Status(outcome.code(),
                "etcd does not let this user compact its history, so it fills up unless somebody "
                "else compacts\nhint: start etcd with --auto-compaction-retention=5m and set "
                "plugins.consensus.compact to false. Or give the user the role root"));
  };
  const CallPtr call =
      NewCall("/etcdserverpb.KV/Compact", Payload::Of(std::move(request)), std::move(answered));
  call->attempts = options_.endpoints.size();
  Send(call);
}

// etcd checks the permission before the revision, so an impossible revision tests the permission
// and compacts nothing.
void Client::CheckRightToCompact(Function<void(Status)> done) {
  Compact(std::numeric_limits<std::int64_t>::max(), std::move(done));
}

void Client::Txn(Payload txn, OnReply<api::TxnResponse> done) {
  Send(NewCall("/etcdserverpb.KV/Txn", std::move(txn), Parsed<api::TxnResponse>(std::move(done))));
}

void Client::GrantLease(OnReply<api::LeaseResponse> done) {
  api::LeaseGrantRequest request;
  request.set_ttl(options_.lease_ttl / std::chrono::seconds(1));
  Send(NewLeaseCall("/etcdserverpb.Lease/LeaseGrant", Payload::Of(std::move(request)),
                    Parsed<api::LeaseResponse>(std::move(done))));
}

void Client::KeepAlive(std::int64_t lease, OnReply<api::LeaseResponse> done) {
  OnReply<api::LeaseResponse> answered = [this, done = std::move(done)](
                                             Reply<api::LeaseResponse> reply) mutable {
    if (reply.ok()) has_renewed_ = true;
    if (has_renewed_ || options_.user.empty()) return done(std::move(reply));
    done(Status(reply.status().code(),
                reply.status().message() +
                    "\nhint: no lease was renewed yet. If this is etcd's gRPC proxy, it may renew "
                    "leases without the user's login: name etcd's members as endpoints instead"));
  };
  const CallPtr call = NewLeaseCall("/etcdserverpb.Lease/LeaseKeepAlive", LeaseRequestFor(lease),
                                    Parsed<api::LeaseResponse>(std::move(answered)));
  call->streaming = true;
  Send(call);
}

void Client::RevokeLease(std::int64_t lease, Function<void(Status)> done) {
  Send(NewLeaseCall("/etcdserverpb.Lease/LeaseRevoke", LeaseRequestFor(lease),
                    OnlyStatus(std::move(done))));
}

Client::CallPtr Client::NewCall(std::string_view method, Payload request,
                                Function<void(Result<Payload>)> done) {
  auto call = std::make_shared<Call>();
  call->method = method;
  call->request = std::move(request);
  call->timeout = options_.request_timeout;
  call->done = std::move(done);
  return call;
}

// The short timeout detects a frozen member while there is still time to renew the lease at another
// member.
Client::CallPtr Client::NewLeaseCall(std::string_view method, Payload request,
                                     Function<void(Result<Payload>)> done) {
  CallPtr call = NewCall(method, std::move(request), std::move(done));
  call->timeout = options_.lease_ttl / 3;
  return call;
}

void Client::Send(const CallPtr& call) {
  if (!usable() || !waiting_.empty()) {
    waiting_.push_back(call);
    if (waiting_.size() == 1) loop_->Post(callbacks_.Wrap([this] { Prepare(); }));
    return;
  }
  auto answered = callbacks_.Wrap(
      loop_, [this, call, connection = connection_, token = token_](const Result<Payload>& reply) {
        if (call->stream) {
          // Close the stream only now: etcd's proxy does not answer on a stream that was closed
          // earlier, and etcd counts a cancelled stream as a failure.
          last_renewal_ = std::move(call->stream);
          last_renewal_->CloseSend();
        }
        if (reply.ok() && !IsFromForeignEtcd(*reply)) return call->done(reply);
        // A successful reply gets here only if it is from a different etcd cluster, which a channel
        // may reach when it reconnects by itself.
        if (reply.ok()) {
          return Fail(call, Diagnose(connection, {Code::kUnavailable, "another cluster answers"}));
        }
        const bool renew = !options_.user.empty() && IsAboutToken(reply.status());
        if (!renew || std::exchange(call->token_renewed, true)) {
          return Fail(call, Diagnose(connection, reply.status()));
        }
        if (token == token_) needs_token_ = true;
        Send(call);
      });
  CallOptions options = OptionsOfCall();
  options.timeout = call->timeout;
  if (!call->streaming) {
    channel_->Call(call->method, std::move(options), call->request, std::move(answered));
    return;
  }
  call->stream = channel_->Open(call->method, std::move(options));
  call->stream->Send(call->request, [](bool) {});
  call->stream->Read(
      [answered = std::move(answered)](const Result<std::optional<Payload>>& read) mutable {
        answered(MessageOf(read));
      });
}

void Client::Fail(const CallPtr& call, const Status& why) {
  if (!IsTransient(why) || --call->attempts == 0) return call->done(why);
  call->token_renewed = false;
  Send(call);
}

void Client::Prepare() {
  if (!identified_ && wanted_.etcd_id == 0) return StartSurvey();
  if (const Status connected = Connect(); !connected.ok()) return FailWaiting(connected);
  if (needs_token_) return Authenticate();
  if (!identified_) return Identify();
  for (const CallPtr& call : std::exchange(waiting_, {})) Send(call);
}

void Client::FailWaiting(const Status& why) {
  for (const CallPtr& call : std::exchange(waiting_, {})) Fail(call, why);
}

void Client::StartSurvey() {
  const auto decided = [this](const Result<Survey::Choice>& choice) {
    Disconnect();
    if (!choice.ok()) {
      for (const CallPtr& call : std::exchange(waiting_, {})) call->done(choice.status());
      return;
    }
    if (!choice->unconfirmed_by.empty()) {
      log_.Warn(
          "Too few endpoints of etcd answer to confirm that this one belongs to the right cluster",
          {{"endpoint", options_.endpoints[choice->endpoint]}, {"silent", choice->unconfirmed_by}});
    }
    while (connection_ % options_.endpoints.size() != choice->endpoint) ++connection_;
    wanted_.etcd_id = choice->etcd_id;
    identified_ = true;
    Prepare();
  };
  survey_ = std::make_unique<Survey>(runtime_, network_, options_, loop_, wanted_);
  survey_->Start(decided, [this](const std::string& why) {
    if (!warnings_.insert(why).second) return;
    log_.Warn("Skipping an etcd endpoint", {{"reason", why}});
  });
}

void Client::Identify() {
  auto answered =
      callbacks_.Wrap(loop_, [this, connection = connection_](const Result<Payload>& reply) {
        if (!reply.ok()) return OnRefused(connection, reply.status());
        if (IsFromForeignEtcd(*reply)) return StartSurvey();
        if (connection == connection_) identified_ = true;
        Prepare();
      });
  api::RangeRequest request;
  request.set_key(Layout(options_.prefix).position());
  CallOptions options = OptionsOfCall();
  options.timeout = options_.lease_ttl / 3;
  channel_->Call(kRangeMethod, std::move(options), Payload::Of(std::move(request)),
                 std::move(answered));
}

// Handles a failed login or first read. If the endpoint is not identified yet, a refusal starts a
// survey of all endpoints: the endpoint may belong to another etcd cluster, which has other users.
void Client::OnRefused(std::uint64_t connection, const Status& error) {
  const Status why = Diagnose(connection, error);
  IsTransient(why) || identified_ ? FailWaiting(why) : StartSurvey();
}

bool Client::IsFromForeignEtcd(const Payload& response) const {
  if (wanted_.etcd_id == 0) return false;
  const auto any = response.As<api::AnyResponse>();
  const std::uint64_t id = any.ok() ? (*any)->header().cluster_id() : 0;
  return id != 0 && id != wanted_.etcd_id;
}

// The password file is read each time, so that a new password needs no restart.
void Client::Authenticate() {
  auto answered =
      callbacks_.Wrap(loop_, [this, connection = connection_](const Result<Payload>& reply) {
        OnAuthenticated(connection, reply);
      });
  Result<std::string> password = ReadSetting(runtime_, "password_file", options_.password_file);
  if (!password.ok()) return answered(Result<Payload>(password.status()));
  while (password->ends_with('\n') || password->ends_with('\r')) password->pop_back();
  api::AuthenticateRequest request;
  request.set_name(options_.user);
  request.set_password(*password);
  token_.clear();
  CallOptions options = OptionsOfCall();
  // Checking a password takes etcd much longer than renewing a lease.
  options.timeout = options_.lease_ttl;
  channel_->Call("/etcdserverpb.Auth/Authenticate", std::move(options),
                 Payload::Of(std::move(request)), std::move(answered));
}

void Client::OnAuthenticated(std::uint64_t connection, const Result<Payload>& reply) {
  const auto response = reply.ok() ? reply->As<api::AuthenticateResponse>()
                                   : Reply<api::AuthenticateResponse>(reply.status());
  if (!response.ok() && !Mentions(response.status(), "authentication is not enabled")) {
    return OnRefused(connection, response.status());
  }
  if (connection == connection_) {
    needs_token_ = false;
    if (response.ok()) token_ = (*response)->token();
  }
  if (!response.ok() && identified_ && !std::exchange(warned_of_unused_user_, true)) {
    log_.Warn("etcd has no authentication enabled, so the user is not used",
              {{"user", options_.user}});
  }
  Prepare();
}

void Client::Watch(const std::string& first, const std::string& end, std::int64_t revision,
                   OnReply<api::WatchResponse> report) {
  CancelWatch();
  const auto shared = std::make_shared<OnReply<api::WatchResponse>>(std::move(report));
  if (!usable()) return loop_->Post(watch_callbacks_.Wrap([shared] { (*shared)(Dropped()); }));
  api::WatchRequest request;
  request.mutable_create_request()->set_key(first);
  request.mutable_create_request()->set_range_end(end);
  request.mutable_create_request()->set_start_revision(revision);
  watch_ = channel_->Open("/etcdserverpb.Watch/Watch", OptionsOfCall());
  watch_->Send(Payload::Of(std::move(request)), [](bool) {});
  ReadWatch(shared);
}

void Client::ReadWatch(const WatchReport& report) {
  watch_->Read(watch_callbacks_.Wrap(
      loop_, [this, report, connection = connection_](const Result<std::optional<Payload>>& read) {
        const Result<Payload> message = MessageOf(read);
        if (!message.ok()) return (*report)(Diagnose(connection, message.status()));
        if (connection != connection_) return (*report)(Dropped());
        ReadWatch(report);
        (*report)(message->As<api::WatchResponse>());
      }));
}

void Client::CancelWatch() {
  watch_callbacks_.Cancel();
  watch_.reset();
}

// The files are read for each connection, so that new certificates need no restart.
Status Client::Connect() {
  if (channel_) return Status::Ok();
  std::string_view address = EndpointOf(connection_);
  DialOptions dial;
  dial.max_receive_bytes = kLargestResponse;
  dial.plaintext = address.starts_with("http://");
  if (!dial.plaintext) {
    address.remove_prefix(std::string_view("https://").size());
    auto own = std::make_shared<Credentials>();
    SWARM_ASSIGN_OR_RETURN(own->roots_pem, ReadSetting(runtime_, "ca_file", options_.ca_file));
    SWARM_ASSIGN_OR_RETURN(own->certificate_pem,
                           ReadSetting(runtime_, "cert_file", options_.cert_file));
    SWARM_ASSIGN_OR_RETURN(own->key_pem, ReadSetting(runtime_, "key_file", options_.key_file));
    dial.credentials = std::move(own);
    dial.server_name = base::HostOf(address);
  }
  Result<std::shared_ptr<Channel>> channel = network_.Dial(address, std::move(dial));
  if (!channel.ok()) return Diagnose(connection_, channel.status());
  channel_ = *std::move(channel);
  return Status::Ok();
}

// The token is dropped with the connection. A restored etcd does not refuse a token from after its
// snapshot, but blocks each call that carries such a token.
void Client::Disconnect() {
  ++connection_;
  last_renewal_.reset();
  channel_.reset();
  token_.clear();
  needs_token_ = !options_.user.empty();
  identified_ = options_.endpoints.size() == 1;
}

CallOptions Client::OptionsOfCall() const {
  CallOptions options;
  // With this header, a member that is cut off from the majority refuses calls and ends watches.
  options.metadata.emplace("hasleader", "true");
  if (!token_.empty()) options.metadata.emplace("token", token_);
  return options;
}

Status Client::Diagnose(std::uint64_t connection, const Status& answer) {
  const Status error = WithOriginalCode(answer);
  const std::string said = error.code() == Code::kCancelled
                               ? "no answer"
                               : text::Repaired(error.message().substr(0, kLongestError));
  std::string message = "etcd at " + EndpointOf(connection) + ": " + said;
  if (const std::string hint = HintFor(error, options_); !hint.empty()) {
    message += "\nhint: " + hint;
  }
  if (!IsRetryable(error)) return {error.code(), std::move(message)};
  if (connection == connection_) {
    log_.Debug("Switching to another etcd endpoint", {{"error", message}});
    Disconnect();
  }
  return {Code::kUnavailable, std::move(message)};
}

const std::string& Client::EndpointOf(std::uint64_t connection) const {
  return options_.endpoints[connection % options_.endpoints.size()];
}

}  // namespace swarm::etcd
