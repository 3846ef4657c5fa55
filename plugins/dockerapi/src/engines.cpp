#include "engines.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "engine_client/address.h"

namespace swarm::dockerapi {
namespace {

constexpr Duration kTellAgain = std::chrono::seconds(2);

const Json* IdOf(const std::shared_ptr<const Json>& info) {
  return info ? FindField(*info, "ID") : nullptr;
}

// Two addresses may lead to one engine.
bool AreSame(const Engine& a, const Engine& b) {
  const auto info_of_a = a.info();
  const auto info_of_b = b.info();
  const Json* id_of_a = IdOf(info_of_a);
  const Json* id_of_b = IdOf(info_of_b);
  return id_of_a != nullptr && id_of_b != nullptr && *id_of_a == *id_of_b;
}

}  // namespace

Result<std::optional<Way>> WayToOwn(const std::string& address) {
  if (address.empty()) return std::optional<Way>();
  auto parsed = engine::ParseAddress(address);
  if (!parsed.ok()) return parsed.status().WithContext("engine");
  if (!parsed->local()) {
    return Status(Code::kInvalidArgument, "engine: " + address +
                                              " is not this node's: name its socket, as in "
                                              "unix:///run/docker.sock");
  }
  return std::optional(Way{*std::move(parsed), std::nullopt});
}

Result<std::unique_ptr<Engines>> Engines::Open(Runtime& runtime, Options options) {
  SWARM_ASSIGN_OR_RETURN(auto reactor, engine::Reactor::Make(runtime));
  auto out = std::make_unique<Engines>(runtime, std::move(options), std::move(reactor));
  if (out->options_.own) {
    SWARM_RETURN_IF_ERROR(out->Make(*out->options_.own, out->options_.node_id, &out->own_known_));
    out->own_ = out->own_known_.engine;
  }
  return out;
}

Engines::Engines(Runtime& runtime, Options options, std::unique_ptr<engine::Reactor> reactor)
    : options_(std::move(options)),
      clock_(runtime.clock()),
      reactor_(std::move(reactor)),
      loop_(runtime.NewLoop("dockerapi-engines", LoopKind::kShared)) {}

Engines::~Engines() { Close(); }

bool Engines::pooled() const {
  return options_.pool != nullptr && !options_.pool->Engines().empty();
}

Status Engines::Make(const Way& way, const std::string& node_id, Known* out) const {
  engine::ClientOptions options;
  options.address = way.address;
  options.tls = way.tls;
  options.oldest_api = {1, 24};
  options.newest_api = {1, 50};  // what clients are told, see kApiVersion
  options.limit = 64 << 20;
  SWARM_ASSIGN_OR_RETURN(out->client, reactor_->NewClient(std::move(options)));
  out->engine = std::make_shared<Engine>(way, node_id, *out->client, options_.logger);
  return Status::Ok();
}

Result<Way> Engines::WayTo(const PooledEngine& engine) const {
  if (engine.state != PooledEngine::State::kReady) {
    const bool pending = engine.state == PooledEngine::State::kPending;
    return Status(Code::kUnavailable, !engine.reason.empty() ? engine.reason
                                      : pending              ? "it is no node yet"
                                                             : "it does not answer");
  }
  SWARM_ASSIGN_OR_RETURN(engine::Address address, engine::ParseAddress(engine.address));
  if (address.local() && engine.host != options_.node_id) {
    return Status(
        Code::kUnavailable,
        "it has a unix socket, so only the manager on its machine can reach it: ask node " +
            engine.host + ", or add the engine by a tcp:// address");
  }
  Way out{std::move(address), std::nullopt};
  if (!engine.tls_ca.empty() || !engine.tls_cert.empty()) {
    out.tls = engine::TlsFiles{engine.tls_ca, engine.tls_cert, engine.tls_key, engine.tls_name};
  }
  return out;
}

std::vector<EnginePtr> Engines::Ready() {
  std::vector<EnginePtr> out;
  if (own_) out.push_back(own_);
  if (options_.pool == nullptr) return out;
  const std::vector<PooledEngine> pool = options_.pool->Engines();
  std::vector<Retired> over;  // destroyed without the lock
  const std::lock_guard lock(mutex_);
  if (closed_) return out;
  std::map<std::string, Known> now;
  for (const PooledEngine& one : pool) {
    const auto way = WayTo(one);
    if (!way.ok() || (own_ && one.address == own_->address())) continue;
    Known known;
    if (const auto before = known_.find(one.address);
        before != known_.end() && before->second.origin == one) {
      known = std::move(before->second);
      known_.erase(before);
    } else if (!Make(*way, one.node_id, &known).ok()) {
      continue;  // Others() says why
    }
    known.origin = one;
    if (!own_ || !AreSame(*own_, *known.engine)) out.push_back(known.engine);
    now.emplace(one.address, std::move(known));
  }
  for (auto& [address, known] : known_) {
    retired_.push_back({known.engine, std::move(known.client)});
  }
  known_ = std::move(now);
  // Clients do not end on the thread of their callbacks.
  if (reactor_->InThread()) return out;
  const auto in_use = std::partition(retired_.begin(), retired_.end(),
                                     [](const Retired& one) { return !one.engine.expired(); });
  std::move(in_use, retired_.end(), std::back_inserter(over));
  retired_.erase(in_use, retired_.end());
  return out;
}

std::vector<PooledEngine> Engines::Others() const {
  std::vector<PooledEngine> out;
  if (options_.pool == nullptr) return out;
  for (PooledEngine& one : options_.pool->Engines()) {
    const auto way = WayTo(one);
    Known known;
    const Status made = way.ok() ? Make(*way, one.node_id, &known) : way.status();
    if (made.ok()) continue;
    one.reason = made.message();
    out.push_back(std::move(one));
  }
  return out;
}

std::vector<std::string> Engines::Lost() const {
  std::vector<std::string> out;
  if (options_.pool == nullptr) return out;
  for (PooledEngine& one : options_.pool->Engines()) {
    if (one.state == PooledEngine::State::kLost) out.push_back(std::move(one.address));
  }
  return out;
}

std::string Engines::NameOf(const Engine& engine) {
  std::string name = engine.name();
  const auto is_other = [&](const EnginePtr& other) {
    return other && other.get() != &engine && other->name() == name && !AreSame(*other, engine);
  };
  const std::lock_guard lock(mutex_);
  const bool shared = is_other(own_) || std::any_of(known_.begin(), known_.end(), [&](auto& one) {
                        return is_other(one.second.engine);
                      });
  return shared ? engine.node_id() : name;
}

void Engines::Watch(std::shared_ptr<EngineWatcher> watcher) {
  std::unique_lock lock(mutex_);
  if (closed_) {
    lock.unlock();
    return watcher->OnClosed();
  }
  watchers_.push_back(watcher);
  if (!timer_) timer_ = loop_->After(kTellAgain, [this] { TellWatchers(); });
  lock.unlock();
  watcher->OnEngines(Ready());
}

void Engines::Forget(const EngineWatcher* watcher) {
  const std::lock_guard lock(mutex_);
  std::erase_if(watchers_, [watcher](const auto& one) { return one.get() == watcher; });
}

void Engines::TellWatchers() {
  std::vector<std::shared_ptr<EngineWatcher>> watchers;
  {
    const std::lock_guard lock(mutex_);
    timer_.reset();
    if (watchers_.empty() || closed_) return;
    watchers = watchers_;
    timer_ = loop_->After(kTellAgain, [this] { TellWatchers(); });
  }
  const std::vector<EnginePtr> ready = Ready();
  for (const auto& watcher : watchers) watcher->OnEngines(ready);
}

void Engines::Close() {
  std::vector<std::shared_ptr<EngineWatcher>> watchers;
  std::unique_ptr<Timer> timer;
  std::map<std::string, Known> known;
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(closed_, true)) return;
    watchers.swap(watchers_);
    timer.swap(timer_);
    known.swap(known_);
  }
  timer.reset();
  loop_->Stop();
  for (const auto& watcher : watchers) watcher->OnClosed();
  // The clients themselves last as long as this object: whoever has an engine may still ask, and
  // hears that it is over.
  std::vector<Retired> all;
  {
    const std::lock_guard lock(mutex_);
    all.swap(retired_);
  }
  for (auto& [address, one] : known) all.push_back({one.engine, std::move(one.client)});
  if (own_known_.client) own_known_.client->Stop();
  for (const Retired& one : all) one.client->Stop();
  const std::lock_guard lock(mutex_);
  retired_.swap(all);
}

}  // namespace swarm::dockerapi
