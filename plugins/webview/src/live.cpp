#include "live.h"

#include <string>
#include <utility>

#include "lists.h"
#include "model/stack.h"
#include "responses.h"

namespace swarm::webview {
namespace {

constexpr Duration kTick = std::chrono::milliseconds(500);
// After this many ticks, an empty message is sent as a keepalive.
constexpr unsigned kKeepaliveTicks = 30;
constexpr Duration kIdleTimeout = std::chrono::minutes(1);
// More listeners than this suggests leaked connections.
constexpr std::size_t kMostListeners = 128;

std::uint32_t Bit(Table table) { return 1U << static_cast<unsigned>(table); }

bool IsVisibleTo(const Event& event, const access::Caller& caller, const View& view) {
  const auto sees = [&](const pb::Annotations& annotations) {
    return caller.Sees(model::StackOf(annotations));
  };
  switch (event.table) {
    case Table::kTask:
      return SeesTask(caller, view, *event.task);
    case Table::kService:
      return sees(event.As<pb::Service>()->spec().annotations());
    case Table::kNetwork:
      return sees(event.As<pb::Network>()->spec().annotations());
    default:
      return event.table == Table::kNode;
  }
}

}  // namespace

Live::Live(Store& store, const Clock& clock, Loop& loop)
    : store_(store), clock_(clock), loop_(loop), order_(store, loop) {}

const OrderedTasks& Live::TasksOf(const std::string& service_id) {
  StartWatching();
  return order_.OfService(service_id);
}

void Live::StartWatching() {
  last_used_at_ = clock_.SteadyNow();
  if (subscription_) return;
  WatchOptions options{{Table::kNode, Table::kService, Table::kTask, Table::kNetwork}};
  subscription_ = store_.Watch(std::move(options), loop_,
                               [this](const CommitPtr& commit) { OnCommit(*commit); });
  if (!timer_) timer_ = loop_.After(kTick, [this] { Tick(); });
}

void Live::OnCommit(const Commit& commit) {
  const ViewPtr view = store_.Read();
  for (Listener& listener : listeners_) {
    for (const Event& event : commit.events) {
      const std::uint32_t bit = Bit(event.table);
      if ((listener.changed & bit) == 0 && IsVisibleTo(event, listener.caller, *view))
        listener.changed |= bit;
    }
  }
}

void Live::Listen(std::shared_ptr<http::Exchange> exchange, const access::Caller& caller,
                  access::Authenticator* grants) {
  StartWatching();
  if (listeners_.size() >= kMostListeners) {
    return exchange->Reply(
        ErrorResponse(503, "too many browser tabs are connected to this manager"));
  }
  Listener listener;
  exchange->OnGone([state = listener.state] { state->gone = true; });
  exchange->Begin(EventStreamHead());
  if (grants != nullptr && caller.restricted()) {
    listener.on_grant_end = grants->OnEnd(
        caller, [weak = std::weak_ptr(exchange), state = listener.state](const Status&) {
          if (const auto open = weak.lock()) open->End();
          state->gone = true;
        });
  }
  listener.caller = caller;
  listener.exchange = std::move(exchange);
  Notify(listener);
  listeners_.push_back(std::move(listener));
}

void Live::Notify(Listener& listener) {
  std::string tables;
  for (const Table table : {Table::kNode, Table::kService, Table::kTask, Table::kNetwork}) {
    if ((listener.changed & Bit(table)) != 0)
      tables += (tables.empty() ? "" : " ") + std::string(TableName(table));
  }
  listener.changed = 0;
  listener.state->busy = true;
  listener.exchange->Write(tables.empty() ? ":\n\n" : "data: " + tables + "\n\n",
                           [state = listener.state](bool sent) {
                             state->busy = false;
                             if (!sent) state->gone = true;
                           });
}

void Live::Tick() {
  std::erase_if(listeners_, [](const Listener& listener) { return listener.state->gone.load(); });
  const bool keepalive_is_due = ++ticks_ % kKeepaliveTicks == 0;
  for (Listener& listener : listeners_) {
    if ((listener.changed != 0 || keepalive_is_due) && !listener.state->busy) Notify(listener);
  }
  if (!listeners_.empty()) last_used_at_ = clock_.SteadyNow();
  const auto fired = std::move(timer_);
  if (clock_.SteadyNow() - last_used_at_ > kIdleTimeout) {
    subscription_.reset();
    order_.Clear();
    return;
  }
  timer_ = loop_.After(kTick, [this] { Tick(); });
}

void Live::Close() {
  subscription_.reset();
  order_.Clear();
  timer_.reset();
  listeners_.clear();
}

}  // namespace swarm::webview
