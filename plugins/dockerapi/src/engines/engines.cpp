#include "engines/engines.h"

#include <algorithm>
#include <utility>

#include "engine_client/address.h"

namespace swarm::dockerapi {

Result<std::unique_ptr<Engines>> Engines::Create(Runtime& runtime, AsyncScope& scope,
                                                 const std::string& own, Logger logger) {
  std::unique_ptr<Engines> out(new Engines(runtime, scope, std::move(logger)));
  // "auto" means no engine here: if the configuration finds an engine, it replaces that value.
  if (own.empty() || own == "auto") return out;
  auto address = engine::ParseAddress(own);
  if (!address.ok()) return address.status().WithContext("engine");
  if (!address->local()) {
    return Status(Code::kInvalidArgument,
                  "engine: " + own +
                      " is not this node's engine: name its socket, as in unix:///run/docker.sock");
  }
  SWARM_ASSIGN_OR_RETURN(out->own_, out->Open({*std::move(address), std::nullopt}));
  return out;
}

Engines::Engines(Runtime& runtime, AsyncScope& scope, Logger logger)
    : runtime_(runtime), scope_(scope), logger_(std::move(logger)) {}

// Clients that are released after this point are destroyed on the calling thread.
Engines::~Engines() {
  if (cleanup_) cleanup_->Stop();
}

void Engines::SetPool(EnginePool* pool, const std::string& node_id) {
  pool_ = pool;
  node_id_ = node_id;
  if (own_) own_->set_node_id(node_id);
  members_.clear();
  unusable_.clear();
}

Result<EnginePtr> Engines::Open(const EngineEndpoint& endpoint) {
  if (!reactor_) {
    SWARM_ASSIGN_OR_RETURN(reactor_, engine::Reactor::Make(runtime_));
    cleanup_ = runtime_.NewLoop("dockerapi-engines", LoopKind::kBlocking);
  }
  // The deleter holds the reactor, which must outlive its clients.
  const auto destroy = [reactor = reactor_, cleanup = cleanup_](engine::Client* client) {
    cleanup->Post([owned = std::unique_ptr<engine::Client>(client)] {});
  };
  const auto make_client = [endpoint, reactor = reactor_,
                            destroy](int version) -> Result<std::shared_ptr<engine::Client>> {
    engine::ClientOptions options;
    options.address = endpoint.address;
    options.tls = endpoint.tls;
    options.oldest_api = {1, 24};
    options.newest_api = {1, version};
    options.limit = 64 << 20;
    SWARM_ASSIGN_OR_RETURN(auto client, reactor->NewClient(std::move(options)));
    return std::shared_ptr<engine::Client>(client.release(), destroy);
  };
  return Engine::Create(endpoint, make_client, logger_);
}

Result<EnginePtr> Engines::OpenPooled(const PooledEngine& pooled) {
  if (pooled.state != PooledEngine::State::kReady) {
    if (!pooled.reason.empty()) return Status(Code::kUnavailable, pooled.reason);
    const bool pending = pooled.state == PooledEngine::State::kPending;
    return Status(Code::kUnavailable, pending ? "it is not a node yet" : "it does not answer");
  }
  const auto known = members_.find(pooled.address);
  if (known != members_.end() && known->second.origin == pooled) return known->second.engine;
  EngineEndpoint endpoint;
  SWARM_ASSIGN_OR_RETURN(endpoint.address, engine::ParseAddress(pooled.address));
  if (endpoint.address.local() && pooled.host != node_id_) {
    return Status(
        Code::kUnavailable,
        "it has a unix socket, so only the manager on its machine can reach it: ask node " +
            pooled.host + ", or add the engine by a tcp:// address");
  }
  if (!pooled.tls_ca.empty() || !pooled.tls_cert.empty()) {
    endpoint.tls = {pooled.tls_ca, pooled.tls_cert, pooled.tls_key, pooled.tls_name};
  }
  SWARM_ASSIGN_OR_RETURN(EnginePtr engine, Open(endpoint));
  engine->set_node_id(pooled.node_id);
  return engine;
}

std::vector<EnginePtr> Engines::Ready() {
  std::vector<EnginePtr> out;
  if (own_) out.push_back(own_);
  if (pool_ == nullptr) return out;
  std::map<std::string, PoolMember> members;
  unusable_.clear();
  for (PooledEngine& pooled : pool_->Engines()) {
    if (own_ && pooled.address == own_->address()) continue;
    const auto engine = OpenPooled(pooled);
    if (!engine.ok()) {
      pooled.reason = engine.status().message();
      unusable_.push_back(std::move(pooled));
      continue;
    }
    if (!own_ || !own_->IsSame(**engine)) out.push_back(*engine);
    members[pooled.address] = {pooled, *engine};
  }
  members_ = std::move(members);
  return out;
}

const std::string& Engines::NameOf(const Engine& engine) const {
  const auto is_namesake = [&engine](const EnginePtr& other) {
    return other && other.get() != &engine && other->name() == engine.name() &&
           !other->IsSame(engine);
  };
  const bool shared = is_namesake(own_) || std::ranges::any_of(members_, [&](const auto& member) {
                        return is_namesake(member.second.engine);
                      });
  return shared ? engine.node_id() : engine.name();
}

}  // namespace swarm::dockerapi
