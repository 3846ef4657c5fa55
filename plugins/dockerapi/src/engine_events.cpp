#include "engine_events.h"

#include <algorithm>
#include <map>
#include <mutex>
#include <utility>
#include <vector>

#include "base/json.h"
#include "json_message.h"

namespace swarm::dockerapi {
namespace {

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
        source.last = engines_.clock().Now().time_since_epoch().count();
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
  };

  void Listen(const EnginePtr& engine, const std::shared_ptr<HeldCall>& call, std::int64_t last) {
    engine::Request request = engine::Request::Get("/events");
    for (const auto& [name, value] : exchange_->request().query) {
      if (name != "since" || last == 0) request.query.emplace_back(name, value);
    }
    if (last != 0) request.query.emplace_back("since", SinceText(last + 1));
    engine::JsonStream stream;
    stream.object = [self = shared_from_this(), engine, call](nlohmann::json& event) {
      // No more until the client has this one.
      call->With([](engine::Call& c) { c.Pause(); });
      self->Tell(*engine, &event, call);
    };
    stream.done = [self = shared_from_this(), engine](const engine::Reply& reply) {
      self->OnEnd(*engine, reply);
    };
    engine->Listen(std::move(request), std::move(stream), call);
  }

  void Tell(const Engine& engine, Json* event, const std::shared_ptr<HeldCall>& call) {
    const Json* time = FindField(*event, "timeNano");
    if (time != nullptr && time->is_number_integer()) {
      const std::lock_guard lock(mutex_);
      sources_[engine.address()].last = time->get<std::int64_t>();
    }
    if (pooled_) NameEngine(engine, event);
    exchange_->Write(base::WriteJson(*event) + "\n", [call](bool sent) {
      if (!sent) return call->Cancel();
      call->With([](engine::Call& c) { c.Resume(); });
    });
  }

  // As the classic Docker Swarm does it.
  void NameEngine(const Engine& engine, Json* event) {
    const std::string name = engines_.NameOf(engine);
    const std::string& host = engine.way().address.host;
    Json& attributes = (*event)["Actor"]["Attributes"];
    attributes["node.name"] = name;
    attributes["node.id"] = engine.node_id();
    attributes["node.addr"] = engine.address();
    if (!host.empty()) attributes["node.ip"] = host;
    if (event->contains("from")) (*event)["from"] = TextIn(*event, "from") + " node:" + name;
    (*event)["node"] = {
        {"Name", name}, {"Id", engine.node_id()}, {"Addr", engine.address()}, {"Ip", host}};
  }

  void OnEnd(const Engine& engine, const engine::Reply& reply) {
    {
      const std::lock_guard lock(mutex_);
      Source& source = sources_[engine.address()];
      source.call = nullptr;
      // Otherwise it may come back, and is asked again.
      source.has_told_all = has_end_ || (reply.http_status >= 400 && reply.http_status < 500);
    }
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
  std::mutex mutex_;
  std::map<std::string, Source> sources_;  // by address. Guarded by mutex_
  bool over_ = false;                      // guarded by mutex_
};

}  // namespace

void TellEvents(Engines& engines, const std::shared_ptr<Exchange>& exchange) {
  std::make_shared<Telling>(engines, exchange)->Begin();
}

}  // namespace swarm::dockerapi
