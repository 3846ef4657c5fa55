// Forwards the events of all engines to a client, including engines that join or reconnect later.
#include <algorithm>
#include <atomic>
#include <map>
#include <utility>

#include "base/json.h"
#include "engines/engine_api.h"
#include "event_lines.h"
#include "swarm/bind.h"

namespace swarm::dockerapi {
namespace {

// An engine silently drops events if its client is slow, so events are read at once and queued
// here.
constexpr std::size_t kMostQueuedEventBytes = 8 << 20;
constexpr Duration kResubscribeInterval = std::chrono::seconds(2);

// Returns a text like "1760000000.000000005".
std::string FormatSince(std::int64_t nanos) {
  std::string fraction = std::to_string(nanos % 1'000'000'000);
  fraction.insert(0, 9 - fraction.size(), '0');
  return std::to_string(nanos / 1'000'000'000) + "." + fraction;
}

// Adds the fields that the classic Docker Swarm adds.
void AddEngineToEvent(const Engine& engine, const std::string& name, Json* event) {
  const std::string& host = engine.endpoint().address.host;
  Json& actor = (*event)["Actor"];
  if (!actor.is_object()) actor = Json::object();
  Json& attributes = actor["Attributes"];
  if (!attributes.is_object()) attributes = Json::object();
  attributes["node.name"] = name;
  attributes["node.id"] = engine.node_id();
  attributes["node.addr"] = engine.address();
  if (!host.empty()) attributes["node.ip"] = host;
  if (event->contains("from")) (*event)["from"] = TextIn(*event, "from") + " node:" + name;
  (*event)["node"] = {
      {"Name", name}, {"Id", engine.node_id()}, {"Addr", engine.address()}, {"Ip", host}};
}

class EngineEventWriter : public std::enable_shared_from_this<EngineEventWriter> {
 public:
  EngineEventWriter(Engines& engines, std::shared_ptr<Exchange> exchange,
                    Function<void(Status)> done)
      : engines_(engines), exchange_(std::move(exchange)), done_(std::move(done)) {
    const auto until = QueryTime(exchange_->request(), "until");
    has_until_ = until.ok() && until->has_value();
  }

  void SubscribeToAll() {
    pooled_ = engines_.pooled();
    for (const EnginePtr& engine : engines_.Ready()) {
      Subscription& subscription = subscriptions_[engine->address()];
      if (subscription.call || subscription.complete) continue;
      subscription.engine = engine;
      Subscribe(subscription);
    }
    timer_ = engines_.scope().loop()->After(kResubscribeInterval,
                                            Bind(weak_from_this(), [this] { SubscribeToAll(); }));
    FinishIfComplete();
  }

 private:
  struct Subscription {
    EnginePtr engine;
    engine::CallHandle call;  // null while there is no stream from the engine
    // The time up to which events have been seen, in nanoseconds since 1970. A new stream resumes
    // after this time. It is 0 before the first stream.
    std::int64_t seen_until = 0;
    bool complete = false;     // the engine is not asked again
    bool interrupted = false;  // `events-lost` was sent, and no event has come since
  };

  std::int64_t NowInNanos() const { return engines_.clock().Now().time_since_epoch().count(); }

  // Subscriptions are never removed, so the callbacks may refer to them.
  void Subscribe(Subscription& subscription) {
    Request request = exchange_->request();
    if (subscription.seen_until != 0) {
      request.query.erase("since");
      request.query.emplace("since", FormatSince(subscription.seen_until + 1));
    } else {
      subscription.seen_until = NowInNanos();
    }
    const std::weak_ptr<Loop> loop = engines_.scope().loop();
    engine::JsonStream stream;
    stream.object = [post = Bind(loop, weak_from_this(), [this, &subscription](Json&& event) {
                       OnEvent(subscription, &event);
                     })](Json& event) mutable { post(std::move(event)); };
    stream.done = Bind(loop, weak_from_this(), [this, &subscription](const engine::Reply& reply) {
      OnEnd(subscription, reply);
    });
    subscription.call = subscription.engine->Stream(request, std::move(stream));
  }

  void OnEvent(Subscription& subscription, Json* event) {
    if (!done_) return;
    subscription.interrupted = false;
    if (const auto time = NumberIn(*event, "timeNano"); time > 0) subscription.seen_until = time;
    const Engine& engine = *subscription.engine;
    if (pooled_) AddEngineToEvent(engine, engines_.NameOf(engine), event);
    std::string line = base::WriteJson(*event) + "\n";
    const std::size_t size = line.size();
    *queued_bytes_ += size;
    if (*queued_bytes_ <= kMostQueuedEventBytes) {
      return exchange_->Write(std::move(line),
                              [queued = queued_bytes_, size](bool) { *queued -= size; });
    }
    WriteEventsLost(engine, "the client reads too slowly: more than 8 MiB of events wait for it");
    exchange_->Abort();
    Stop();
  }

  void OnEnd(Subscription& subscription, const engine::Reply& reply) {
    using engine::Failure;
    if (!done_) return;
    // A 4xx status means that the engine does not know a filter, so none of its events would match.
    const bool refused = reply.http_status / 100 == 4;
    if (!refused && !(has_until_ && reply.ok()) && !std::exchange(subscription.interrupted, true)) {
      WriteEventsLost(*subscription.engine,
                      reply.ok() ? "the engine has ended the stream" : reply.status.message());
    }
    subscription.call = nullptr;
    // An incomplete subscription is retried, and then asks for the events that it has missed.
    subscription.complete = has_until_ || refused;
    // Skip ahead, or the engine would send the same unreadable event again.
    if (reply.failure == Failure::kGarbage || reply.failure == Failure::kTooLarge) {
      subscription.seen_until = NowInNanos();
    }
    FinishIfComplete();
  }

  void WriteEventsLost(const Engine& engine, const std::string& why) {
    exchange_->Write(
        LossLine(engine.node_id(), engines_.NameOf(engine), why, engines_.clock().Now()),
        [](bool) {});
  }

  void FinishIfComplete() {
    const auto is_open = [](const auto& entry) { return entry.second.call != nullptr; };
    if (!has_until_ || std::ranges::any_of(subscriptions_, is_open)) return;
    done_(Status::Ok());
    Stop();
  }

  void Stop() {
    done_ = nullptr;
    timer_.reset();
    for (auto& [address, subscription] : subscriptions_) subscription.call = nullptr;
  }

  Engines& engines_;
  const std::shared_ptr<Exchange> exchange_;
  Function<void(Status)> done_;  // null once forwarding has stopped
  bool has_until_ = false;
  bool pooled_ = false;
  // The bytes that wait for the client. The server's thread subtracts the bytes that it has
  // written.
  const std::shared_ptr<std::atomic<std::size_t>> queued_bytes_ =
      std::make_shared<std::atomic<std::size_t>>(0);
  std::map<std::string, Subscription> subscriptions_;  // by address
  std::unique_ptr<Timer> timer_;
};

}  // namespace

std::shared_ptr<void> WriteEngineEvents(Engines& engines, std::shared_ptr<Exchange> exchange,
                                        Function<void(Status)> done) {
  auto writer = std::make_shared<EngineEventWriter>(engines, std::move(exchange), std::move(done));
  writer->SubscribeToAll();
  return writer;
}

}  // namespace swarm::dockerapi
