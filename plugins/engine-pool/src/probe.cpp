#include "probe.h"

#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

namespace swarm::engine_pool {
namespace {

constexpr Duration kProbeTimeout = std::chrono::seconds(3);

class ClientProbe final : public Probe {
 public:
  ClientProbe(const Clock& clock, std::unique_ptr<engine::Client> client)
      : clock_(clock), client_(std::move(client)) {}

  void Ask(bool inspect, Done done) override {
    call_ = client_->Send(
        engine::Request::Get(inspect ? "/info" : "/_ping"),
        [&clock = clock_, inspect, done = std::move(done)](const engine::Reply& reply) mutable {
          done(Read(reply, inspect, clock.Now()));
        });
  }

 private:
  static Result<std::optional<EngineInfo>> Read(const engine::Reply& reply, bool inspect,
                                                WallTime now) {
    if (!reply.ok()) return reply.status;
    if (!inspect) return std::optional<EngineInfo>();
    SWARM_ASSIGN_OR_RETURN(const nlohmann::json json, reply.Json());
    SWARM_ASSIGN_OR_RETURN(EngineInfo info, Preflight(json, now));
    return std::optional(std::move(info));
  }

  const Clock& clock_;
  const std::unique_ptr<engine::Client> client_;
  engine::CallHandle call_;
};

class ClientProber final : public Prober {
 public:
  explicit ClientProber(Runtime& runtime) : runtime_(runtime) {}

  Result<std::unique_ptr<Probe>> Open(const std::string& address, const Access& access) override {
    engine::ClientOptions options;
    SWARM_ASSIGN_OR_RETURN(options.address, engine::ParseAddress(address));
    if (IsRemote(address)) options.tls = access.tls;
    options.connect_timeout = options.call_timeout = kProbeTimeout;
    if (!reactor_) {
      SWARM_ASSIGN_OR_RETURN(reactor_, engine::Reactor::Make(runtime_));
    }
    SWARM_ASSIGN_OR_RETURN(auto client, reactor_->NewClient(std::move(options)));
    return std::unique_ptr<Probe>(
        std::make_unique<ClientProbe>(runtime_.clock(), std::move(client)));
  }

 private:
  Runtime& runtime_;
  std::unique_ptr<engine::Reactor> reactor_;
};

}  // namespace

std::unique_ptr<Prober> MakeProber(Runtime& runtime) {
  return std::make_unique<ClientProber>(runtime);
}

}  // namespace swarm::engine_pool
