#include "rpc/forwarding/forwarder.h"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <shared_mutex>
#include <string>
#include <utility>
#include <vector>

#include "rpc/forwarding/rules.h"
#include "rpc/forwarding/stream_attempt.h"
#include "rpc/forwarding/stream_bridge.h"
#include "rpc/method_table.h"
#include "swarm/backoff.h"
#include "swarm/bind.h"
#include "swarm/store_errors.h"

namespace swarm::rpc {
namespace {

using std::chrono::milliseconds;

// How often a waiting call asks for its route again.
constexpr Duration kRoutePollInterval = milliseconds(25);
// How long a call without a deadline waits. An election among Docker Engines may take 20 s.
constexpr Duration kLeaderWaitTimeout = std::chrono::seconds(30);
// An unreachable leader is retried with delays that double up to this limit.
constexpr Duration kMaxForwardRetryDelay = milliseconds(500);
// The forwarder checks once per kLeaderCheckPeriod whether the managers to which it has sent calls
// still lead. It waits kDeposedLeaderTimeout for the answer of a manager that no longer leads.
constexpr Duration kLeaderCheckPeriod = milliseconds(250);
constexpr Duration kDeposedLeaderTimeout = std::chrono::seconds(2);
// How long calls wait for a new leader's components. Most components serve calls long before the
// last component has started.
constexpr Duration kComponentStartTimeout = std::chrono::seconds(1);
// A call with a deadline is refused this long before the deadline, so that the caller learns the
// reason.
constexpr Duration kDeadlineMargin = milliseconds(100);

bool HasKnownLeader(const Route& route) {
  return route.kind == Route::Kind::kHere || route.kind == Route::Kind::kManager;
}

Status NotReady() { return {Code::kUnavailable, "the leader is changing; try again"}; }

// Whether the call is a read that failed because the leader could not confirm that it still leads.
// Such a read is retried.
bool IsUnconfirmedRead(const CallContext& context, const Status& outcome) {
  return store_errors::Is(outcome, store_errors::kLostLeader) && OnlyReads(context.method());
}

// Turns a dropped reply into a "lost leader" error, so that a read is retried at the next leader. A
// component drops its calls when its manager stops leading.
class ReplyOrLostLeader {
 public:
  explicit ReplyOrLostLeader(UnaryReply reply) : reply_(std::move(reply)) {}
  ReplyOrLostLeader(ReplyOrLostLeader&& other) noexcept
      : reply_(std::exchange(other.reply_, nullptr)) {}
  ~ReplyOrLostLeader() {
    if (reply_) reply_(Status(Code::kUnavailable, std::string(store_errors::kLostLeader)));
  }
  void operator()(Result<Payload> result) { std::exchange(reply_, nullptr)(std::move(result)); }

 private:
  UnaryReply reply_;
};

// A counter of calls in progress: each call holds a copy of the pointer, and use_count counts the
// copies.
using Ticket = std::shared_ptr<const int>;

// A call on its way to the leader.
struct LeaderCall {
  CallContextPtr context;
  SteadyTime give_up_at;
  // The leader that was tried last, the outcome, and the time of the next attempt.
  std::string tried_leader;
  std::string address;
  Status outcome;
  SteadyTime next_try;
  Backoff backoff{kRoutePollInterval, kMaxForwardRetryDelay};
  // True if the leader that has the call is unreachable, and the forwarder has stopped waiting for
  // it.
  std::atomic<bool> abandoned = false;

  Function<void(Ticket)> answer_here;
  Function<void(std::shared_ptr<Channel>, CallOptions)> forward;
  Function<void(Status)> refuse;
};
using LeaderCallPtr = std::shared_ptr<LeaderCall>;

}  // namespace

class Forwarder::State : public std::enable_shared_from_this<Forwarder::State> {
 public:
  State(Runtime& runtime, Network& network, RouteFinder& finder)
      : clock_(runtime.clock()),
        network_(network),
        finder_(&finder),
        loop_(runtime.NewLoop("forwarder", LoopKind::kShared)) {}

  // Returns a ticket for a new call, or null if new calls are refused.
  Ticket Admit() const {
    const std::lock_guard lock(mutex_);
    return stopped_ || draining_ ? nullptr : admitted_;
  }

  void Begin(const LeaderCallPtr& call) {
    const auto deadline = call->context->deadline();
    call->give_up_at =
        deadline ? *deadline - kDeadlineMargin : clock_.SteadyNow() + kLeaderWaitTimeout;
    RouteCall(call);
  }

  // Returns whether this manager can answer the call itself, without waiting.
  bool AnswersHere(const CallContext& context) const {
    return !context.cancelled() && RouteOf(context).kind == Route::Kind::kHere &&
           AdmitLocally(context) != nullptr;
  }

  void SetStage(Stage stage) {
    {
      const std::lock_guard lock(mutex_);
      stage_ = stage;
      leaving_ = leaving_ || stage == Stage::kLeaving;
      components_due_ = clock_.SteadyNow() + kComponentStartTimeout;
    }
    RouteWaitingCallsSoon();
  }

  void Drain() {
    {
      const std::lock_guard lock(mutex_);
      draining_ = true;
    }
    RouteWaitingCallsSoon();
  }

  bool answering() const {
    const std::lock_guard lock(mutex_);
    return answering_.use_count() > 1;
  }

  bool idle() const {
    const std::lock_guard lock(mutex_);
    return admitted_.use_count() == 1 && waiting_.empty();
  }

  // Forwards a stream. `view` wraps the caller's stream for one attempt.
  void BeginStream(const ServerStreamPtr& stream, std::shared_ptr<StreamHandler> here,
                   std::function<ServerStreamPtr(Function<bool(const Status&)> retry)> view);

  // Records that the leader has the call, until Returned is called. `abandon` cancels the call,
  // from any thread.
  void Sent(const LeaderCallPtr& call, Function<void()> abandon) {
    {
      const std::lock_guard lock(mutex_);
      const auto sent = sent_.find(call);
      if (sent == sent_.end()) return;  // the leader has already answered
      sent->second.abandon = std::move(abandon);
      if (stopped_ || std::exchange(check_scheduled_, true)) return;
    }
    CheckLater();
  }

  void Returned(const LeaderCallPtr& call) {
    Function<void()> dropped;  // destroyed after the lock is released
    const std::lock_guard lock(mutex_);
    const auto sent = sent_.find(call);
    if (sent == sent_.end()) return;
    dropped = std::move(sent->second.abandon);
    sent_.erase(sent);
  }

  Status LeaderUnreachableError(const LeaderCallPtr& call) const {
    return NoAnswer(call->tried_leader, RouteOf(*call->context));
  }

  // Retries the call if that is safe and time is left. If this returns false, the caller gets the
  // outcome.
  bool Retry(const LeaderCallPtr& call, const Status& outcome) {
    // If the caller set no deadline, the call may have used up the forwarder's own timeout on the
    // unreachable leader, so restart that timeout.
    if (call->abandoned.exchange(false) && !call->context->deadline()) {
      const bool led = HasKnownLeader(RouteOf(*call->context));
      call->give_up_at = clock_.SteadyNow() + (led ? kLeaderWaitTimeout : kDeposedLeaderTimeout);
    }
    const bool safe = NeverArrived(outcome) || IsUnconfirmedRead(*call->context, outcome) ||
                      (outcome.code() == Code::kUnavailable && OnlyReads(call->context->method()));
    if (!safe || !HasTime(*call)) return false;
    ForgetChannel(call->address);
    call->outcome = outcome;
    call->next_try = clock_.SteadyNow() + call->backoff.Next();
    Wait(call);
    return true;
  }

  // Like Retry, for the outcome of a handler on this manager.
  bool RetryHere(const LeaderCallPtr& call, const Status& outcome) {
    if (!IsUnconfirmedRead(*call->context, outcome) || !HasTime(*call)) return false;
    Wait(call);
    return true;
  }

  void Stop() {
    std::vector<LeaderCallPtr> waiting;
    std::map<LeaderCallPtr, SentCall> sent;
    {
      const std::lock_guard lock(mutex_);
      stopped_ = true;
      channel_.reset();
      waiting.swap(waiting_);
      sent.swap(sent_);
    }
    for (const auto& call : waiting) call->refuse(ManagerStops(*call->context));
    loop_->Stop();
    route_timer_.reset();
    check_timer_.reset();
    const std::lock_guard lock(finder_mutex_);
    finder_ = nullptr;
  }

 private:
  struct SentCall {
    std::string leader;
    std::optional<SteadyTime> deposed;  // when `leader` was first seen to have lost leadership
    Function<void()> abandon;
  };

  Route RouteOf(const CallContext& context) const {
    const std::shared_lock lock(finder_mutex_);
    return finder_ == nullptr ? Route::Nowhere(ManagerStops(context)) : finder_->Find(context);
  }

  bool stopped() const {
    const std::lock_guard lock(mutex_);
    return stopped_;
  }

  bool leaving() const {
    const std::lock_guard lock(mutex_);
    return leaving_ || draining_;
  }

  bool HasTime(const LeaderCall& call) const {
    return clock_.SteadyNow() < call.give_up_at && !stopped();
  }

  // Returns a ticket that counts the call as being answered here, or null while this manager is not
  // ready for the call.
  Ticket AdmitLocally(const CallContext& context) const {
    const std::lock_guard lock(mutex_);
    const bool ready = stage_ == Stage::kServing ||
                       (stage_ == Stage::kStarting &&
                        (IsControl(context.method()) || clock_.SteadyNow() >= components_due_));
    return ready ? answering_ : nullptr;
  }

  void WaitForLeader(const LeaderCallPtr& call, Status why) {
    if (!Admit()) return call->refuse(ManagerStops(*call->context));
    if (clock_.SteadyNow() >= call->give_up_at) return call->refuse(std::move(why));
    Wait(call);
  }

  void RouteCall(const LeaderCallPtr& call) {
    if (stopped() || call->context->cancelled()) return call->refuse(ManagerStops(*call->context));
    Route route = RouteOf(*call->context);
    switch (route.kind) {
      case Route::Kind::kHere:
        if (Ticket ticket = AdmitLocally(*call->context))
          return call->answer_here(std::move(ticket));
        return WaitForLeader(call, NotReady());
      case Route::Kind::kNowhere:
        return call->refuse(std::move(route.why));
      case Route::Kind::kLater:
        return WaitForLeader(call, std::move(route.why));
      case Route::Kind::kManager:
        break;
    }
    const bool failed_there = route.node_id == call->tried_leader;
    if (!failed_there || clock_.SteadyNow() >= call->next_try) return Forward(call, route);
    if (clock_.SteadyNow() >= call->give_up_at) return call->refuse(call->outcome);
    Wait(call);
  }

  void Wait(const LeaderCallPtr& call) {
    {
      const std::lock_guard lock(mutex_);
      if (!stopped_) {
        waiting_.push_back(call);
        if (std::exchange(routing_scheduled_, true)) return;
      }
    }
    if (stopped()) return call->refuse(ManagerStops(*call->context));
    loop_->Post(Bind(weak_from_this(), [this] {
      route_timer_ =
          loop_->After(kRoutePollInterval, Bind(weak_from_this(), [this] { RouteWaitingCalls(); }));
    }));
  }

  void RouteWaitingCallsSoon() {
    loop_->Post(Bind(weak_from_this(), [this] { RouteWaitingCalls(); }));
  }

  // [loop]
  void RouteWaitingCalls() {
    std::vector<LeaderCallPtr> waiting;
    {
      const std::lock_guard lock(mutex_);
      waiting.swap(waiting_);
      routing_scheduled_ = false;
    }
    for (const auto& call : waiting) RouteCall(call);
  }

  void CheckLater() {
    loop_->Post(Bind(weak_from_this(), [this] {
      check_timer_ =
          loop_->After(kLeaderCheckPeriod, Bind(weak_from_this(), [this] { CheckLeaders(); }));
    }));
  }

  // [loop] Abandons calls to former leaders. A leader that is frozen or cut off neither answers nor
  // closes its connections.
  void CheckLeaders() {
    // There may be thousands of calls but rarely more than one leader, so check one sample call for
    // each leader.
    std::map<std::string, CallContextPtr> samples;
    {
      const std::lock_guard lock(mutex_);
      for (const auto& [call, where] : sent_) samples.try_emplace(where.leader, call->context);
    }
    std::map<std::string, Route> routes;
    for (const auto& [leader, context] : samples) routes[leader] = RouteOf(*context);
    const SteadyTime now = clock_.SteadyNow();
    std::vector<Function<void()>> to_abandon;
    {
      const std::lock_guard lock(mutex_);
      for (auto& [call, where] : sent_) {
        const auto route = routes.find(where.leader);
        if (route == routes.end() || !ShouldAbandon(where, route->second, now)) continue;
        call->abandoned = true;
        to_abandon.push_back(std::exchange(where.abandon, nullptr));
      }
      check_scheduled_ = !sent_.empty() && !stopped_;
      if (!check_scheduled_) return;
    }
    for (auto& abandon : to_abandon) abandon();
    CheckLater();
  }

  static bool ShouldAbandon(SentCall& where, const Route& route, SteadyTime now) {
    if (route.kind == Route::Kind::kManager && route.node_id == where.leader) {
      where.deposed.reset();
      return false;
    }
    if (!where.deposed) where.deposed = now;
    const Duration patience = HasKnownLeader(route) ? kDeposedLeaderTimeout : kLeaderWaitTimeout;
    return now - *where.deposed >= patience && where.abandon;
  }

  void Forward(const LeaderCallPtr& call, const Route& route) {
    if (Status first = CheckNotForwarded(call->context->metadata()); !first.ok()) {
      return call->refuse(leaving() ? ManagerStops(*call->context) : std::move(first));
    }
    if (std::exchange(call->tried_leader, route.node_id) != route.node_id) call->backoff.Reset();
    call->address = route.address;
    Result<std::shared_ptr<Channel>> channel = ChannelTo(route.address);
    if (!channel.ok()) return call->refuse(channel.status());
    CallOptions options;
    options.metadata = MetadataForLeader(*call->context);
    if (const auto deadline = call->context->deadline()) {
      options.timeout = *deadline - clock_.SteadyNow();
    }
    {
      const std::lock_guard lock(mutex_);
      sent_[call] = {route.node_id, {}, {}};
    }
    call->forward(*std::move(channel), std::move(options));
  }

  // Returns a channel to the leader at `address`. The channel is cached, and serves all calls until
  // another manager leads.
  Result<std::shared_ptr<Channel>> ChannelTo(const std::string& address) {
    {
      const std::lock_guard lock(mutex_);
      if (channel_ && address == address_) return channel_;
    }
    DialOptions options;
    options.server_name = "swarm-manager";
    SWARM_ASSIGN_OR_RETURN(std::shared_ptr<Channel> channel,
                           network_.Dial(address, std::move(options)));
    const std::lock_guard lock(mutex_);
    if (!stopped_) {
      channel_ = channel;
      address_ = address;
    }
    return channel;
  }

  // Drops the cached connection, but only if it leads to `address`. Otherwise a late refusal from
  // the former leader would drop the connection to the new leader.
  void ForgetChannel(const std::string& address) {
    const std::lock_guard lock(mutex_);
    if (address != address_) return;
    channel_.reset();
    address_.clear();
  }

  const Clock& clock_;
  Network& network_;
  // Guards `finder_`. Stop waits for running calls of the finder.
  mutable std::shared_mutex finder_mutex_;
  RouteFinder* finder_;  // null after Stop

  mutable std::mutex mutex_;  // guards what follows; never held while calling out
  bool stopped_ = false;
  bool leaving_ = false;
  bool draining_ = false;
  Stage stage_ = Stage::kServing;
  SteadyTime components_due_;
  // Each admitted call holds a copy, so the use count tells idle() whether calls remain.
  const Ticket admitted_ = std::make_shared<const int>();
  // Each unary call in a local handler holds a copy, which answering() detects.
  const Ticket answering_ = std::make_shared<const int>();
  std::string address_;
  std::shared_ptr<Channel> channel_;
  std::vector<LeaderCallPtr> waiting_;
  std::map<LeaderCallPtr, SentCall> sent_;
  bool routing_scheduled_ = false;      // RouteWaitingCalls will run
  bool check_scheduled_ = false;        // CheckLeaders will run
  std::unique_ptr<Timer> route_timer_;  // [loop]
  std::unique_ptr<Timer> check_timer_;  // [loop]
  const std::unique_ptr<Loop> loop_;
};

Forwarder::Forwarder(Runtime& runtime, Network& network, RouteFinder& finder)
    : state_(std::make_shared<State>(runtime, network, finder)) {}
Forwarder::~Forwarder() { Stop(); }

void Forwarder::SetStage(Stage stage) { state_->SetStage(stage); }
bool Forwarder::answering() const { return state_->answering(); }
void Forwarder::Drain() { state_->Drain(); }
bool Forwarder::idle() const { return state_->idle(); }
void Forwarder::Stop() { state_->Stop(); }

void Forwarder::Unary(CallContextPtr context, Payload request, UnaryReply reply,
                      std::shared_ptr<UnaryHandler> here) noexcept {
  Ticket admitted = state_->Admit();
  if (!admitted) return reply(ManagerStops(*context));
  auto call = std::make_shared<LeaderCall>();
  auto answer = std::make_shared<UnaryReply>(
      [reply = std::move(reply), admitted = std::move(admitted)](Result<Payload> result) mutable {
        std::exchange(reply, nullptr)(std::move(result));
        admitted.reset();
      });
  call->context = std::move(context);
  call->refuse = [answer](Status why) { (*answer)(std::move(why)); };
  call->answer_here = [state = state_, weak = std::weak_ptr(call), request, answer,
                       here = std::move(here)](Ticket answering) {
    const auto self = weak.lock();  // not null: the calling code holds the call
    UnaryReply answered = [state, self, answer,
                           answering = std::move(answering)](Result<Payload> result) mutable {
      answering.reset();
      if (!result.ok() && state->RetryHere(self, result.status())) return;
      (*answer)(std::move(result));
    };
    if (OnlyReads(self->context->method())) answered = ReplyOrLostLeader(std::move(answered));
    here->Handle(self->context, request, std::move(answered));
  };
  call->forward = [state = state_, weak = std::weak_ptr(call), request, answer](
                      const std::shared_ptr<Channel>& channel, CallOptions options) {
    const auto self = weak.lock();  // not null: the calling code holds the call
    auto pending = channel->Call(self->context->method(), std::move(options), request,
                                 // Keep the channel alive until the answer arrives.
                                 [state, self, answer, channel](Result<Payload> result) {
                                   state->Returned(self);
                                   if (!result.ok() && self->abandoned) {
                                     result = state->LeaderUnreachableError(self);
                                   }
                                   if (!result.ok() && state->Retry(self, result.status())) return;
                                   (*answer)(std::move(result));
                                 });
    self->context->OnCancel([pending] { pending->Cancel(); });
    state->Sent(self, [pending] { pending->Cancel(); });
  };
  state_->Begin(call);
}

void Forwarder::Stream(ServerStreamPtr stream, std::shared_ptr<StreamHandler> here) noexcept {
  const CallContext& context = *stream->context();
  Ticket admitted = state_->Admit();
  if (!admitted) return stream->Finish(ManagerStops(context));
  if (!OnlyReads(context.method())) {
    // A stream that is not a read may never end. Release its ticket, so that idle() does not wait
    // for it.
    admitted.reset();
    // Most such streams come from agents and are served here, which needs no bookkeeping.
    if (state_->AnswersHere(context)) return here->Open(std::move(stream));
  }
  const Method* method = MethodTable::Get().Find(context.method());
  if (method == nullptr || method->client_streaming || !method->server_streaming) {
    // The caller's messages are not buffered, so the stream cannot be retried.
    return state_->BeginStream(stream, std::move(here), [stream](const auto&) { return stream; });
  }
  stream->Read([state = state_, stream, admitted = std::move(admitted),
                here = std::move(here)](const std::optional<Payload>& request) mutable {
    state->BeginStream(
        stream, here, [stream, request, admitted](Function<bool(const Status&)> retry) {
          return std::make_shared<StreamAttempt>(stream, request, std::move(retry), admitted);
        });
    admitted.reset();
  });
}

void Forwarder::State::BeginStream(
    const ServerStreamPtr& stream, std::shared_ptr<StreamHandler> here,
    std::function<ServerStreamPtr(Function<bool(const Status&)> retry)> view) {
  auto call = std::make_shared<LeaderCall>();
  call->context = stream->context();
  call->refuse = [stream](Status why) { stream->Finish(std::move(why)); };
  call->answer_here = [state = shared_from_this(), weak = std::weak_ptr(call), view,
                       here = std::move(here)](const Ticket&) {
    here->Open(view([state, self = weak.lock()](const Status& outcome) {
      return state->RetryHere(self, outcome);
    }));
  };
  call->forward = [state = shared_from_this(), weak = std::weak_ptr(call), view = std::move(view)](
                      const std::shared_ptr<Channel>& channel, CallOptions options) {
    const auto self = weak.lock();  // not null: the calling code holds the call
    auto leader = channel->Open(self->context->method(), std::move(options));
    const auto bridge = std::make_shared<StreamBridge>(
        view([state, self](const Status& outcome) { return state->Retry(self, outcome); }), channel,
        std::move(leader), [state, self] { state->Returned(self); });
    bridge->Begin();
    state->Sent(self, [state, self, bridge] { bridge->End(state->LeaderUnreachableError(self)); });
  };
  Begin(call);
}

}  // namespace swarm::rpc
