#include "engine_events.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "base/json.h"
#include "event_lines.h"
#include "json_message.h"

namespace swarm::dockerapi {
namespace {

// An engine drops events in silence if its client is slow. So they are read at once and wait here.
constexpr std::size_t kMostWaitingBytes = 8 << 20;

// "1760000000.000000005"
std::string SinceText(std::int64_t nanos) {
  std::string rest = std::to_string(nanos % 1'000'000'000);
  rest.insert(0, 9 - rest.size(), '0');
  return std::to_string(nanos / 1'000'000'000) + "." + rest;
}

class Telling final : public EngineWatcher, public std::enable_shared_from_this<Telling> {
 public:
  Telling(Engines& engines, std::shared_ptr<Exchange> exchange)
      : engines_(engines),
        exchange_(std::move(exchange)),
        pooled_(engines.pooled()),
        has_end_(!exchange_->request().Query("until").empty()) {}

  void Begin() {
    exchange_->OnGone([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->Stop();
    });
    engines_.Watch(shared_from_this());
  }

  void OnEngines(const std::vector<EnginePtr>& ready) override {
    struct Opening {
      EnginePtr engine;
      std::shared_ptr<HeldCall> call;
      std::int64_t last;
    };
    std::vector<Opening> opening;
    {
      std::unique_lock lock(mutex_);
      if (over_) {
        // The client left before the engines knew of it.
        lock.unlock();
        return engines_.Forget(this);
      }
      for (const EnginePtr& engine : ready) {
        Source& source = sources_[engine->address()];
        if (source.call || source.has_told_all) continue;
        source.call = std::make_shared<HeldCall>();
        opening.push_back({engine, source.call, source.last});
        if (source.last == 0) source.last = NowInNanos();
      }
    }
    for (const Opening& one : opening) Listen(one.engine, one.call, one.last);
    EndIfAllIsTold();
  }

  void OnClosed() override { End(); }

 private:
  struct Source {
    std::shared_ptr<HeldCall> call;  // null: it does not tell anything now
    std::int64_t last = 0;           // what is known, in nanoseconds since 1970; 0: nothing yet
    bool has_told_all = false;
    bool interrupted = false;  // the client knows that, and no event has come since
  };

  std::int64_t NowInNanos() const { return engines_.clock().Now().time_since_epoch().count(); }

  void Listen(const EnginePtr& engine, const std::shared_ptr<HeldCall>& call, std::int64_t last) {
    engine::Request request = engine::Request::Get("/events");
    for (const auto& [name, value] : exchange_->request().query) {
      if (name != "since" || last == 0) request.query.emplace_back(name, value);
    }
    if (last != 0) request.query.emplace_back("since", SinceText(last + 1));
    engine::JsonStream stream;
    stream.object = [self = shared_from_this(), engine](nlohmann::json& event) {
      self->Tell(*engine, &event);
    };
    stream.done = [self = shared_from_this(), engine](const engine::Reply& reply) {
      self->OnEnd(*engine, reply);
    };
    engine->Listen(std::move(request), std::move(stream), call);
  }

  void Tell(const Engine& engine, Json* event) {
    {
      const std::lock_guard lock(mutex_);
      if (over_) return;
      Source& source = sources_[engine.address()];
      source.interrupted = false;
      if (const auto time = NumberIn(*event, "timeNano"); time > 0) source.last = time;
    }
    if (pooled_) NameEngine(engine, event);
    std::string line = base::WriteJson(*event) + "\n";
    const std::size_t size = line.size();
    waiting_bytes_ += size;
    if (waiting_bytes_ > kMostWaitingBytes) {
      if (!Stop()) return;
      TellLoss(engine, "the client reads too slowly: more than 8 MiB of events wait for it");
      return exchange_->Abort();
    }
    exchange_->Write(std::move(line), [weak = weak_from_this(), size](bool) {
      if (const auto self = weak.lock()) self->waiting_bytes_ -= size;
    });
  }

  void TellLoss(const Engine& engine, const std::string& why) {
    exchange_->Write(
        LossLine(engine.node_id(), engines_.NameOf(engine), why, engines_.clock().Now()),
        [](bool) {});
  }

  // As the classic Docker Swarm does it.
  void NameEngine(const Engine& engine, Json* event) {
    const std::string name = engines_.NameOf(engine);
    const std::string& host = engine.way().address.host;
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

  void OnEnd(const Engine& engine, const engine::Reply& reply) {
    using engine::Failure;
    // It does not know a filter, so none of its events would fit.
    const bool refused = reply.http_status >= 400 && reply.http_status < 500;
    const bool whole = refused || reply.failure == Failure::kCancelled || (has_end_ && reply.ok());
    std::unique_lock lock(mutex_);
    Source& source = sources_[engine.address()];
    if (!whole && !std::exchange(source.interrupted, true)) {
      lock.unlock();
      TellLoss(engine, reply.ok() ? "the engine has ended the stream" : reply.status.message());
      lock.lock();
    }
    source.call = nullptr;
    // Otherwise it may come back, and is asked for what has happened since.
    source.has_told_all = has_end_ || refused;
    // It would send the same unreadable event again.
    if (reply.failure == Failure::kGarbage || reply.failure == Failure::kTooLarge) {
      source.last = NowInNanos();
    }
    lock.unlock();
    EndIfAllIsTold();
  }

  void EndIfAllIsTold() {
    {
      const std::lock_guard lock(mutex_);
      const bool open = std::any_of(sources_.begin(), sources_.end(),
                                    [](const auto& one) { return one.second.call != nullptr; });
      if (!has_end_ || open) return;
    }
    End();
  }

  void End() {
    if (Stop()) exchange_->End();
  }

  // False if that has happened before.
  bool Stop() {
    std::map<std::string, Source> sources;
    {
      const std::lock_guard lock(mutex_);
      if (std::exchange(over_, true)) return false;
      sources = sources_;
    }
    for (const auto& [address, source] : sources) {
      if (source.call) source.call->Cancel();
    }
    engines_.Forget(this);
    return true;
  }

  Engines& engines_;
  const std::shared_ptr<Exchange> exchange_;
  const bool pooled_;   // events say which engine tells them
  const bool has_end_;  // the client named a time
  std::atomic<std::size_t> waiting_bytes_ = 0;
  std::mutex mutex_;
  std::map<std::string, Source> sources_;  // by address. Guarded by mutex_
  bool over_ = false;                      // guarded by mutex_
};

}  // namespace

void TellEvents(Engines& engines, const std::shared_ptr<Exchange>& exchange) {
  std::make_shared<Telling>(engines, exchange)->Begin();
}

}  // namespace swarm::dockerapi
