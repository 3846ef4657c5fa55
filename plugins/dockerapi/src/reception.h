// Receives Docker's clients as long as the node runs. On a manager, DockerApi answers them.
// Elsewhere they hear what the node is. Everywhere they can take it into a cluster and out of it.
#pragma once

#include <memory>
#include <mutex>
#include <optional>
#include <string>

#include "server.h"
#include "swarm/gateway.h"
#include "swarm/membership.h"
#include "swarm/provides.h"

namespace swarm::dockerapi {

// Threading: [any].
class Reception {
 public:
  static constexpr const char* kRole = "dockerapi-reception/1";
  virtual ~Reception() = default;
  // Who answers from now on, as for Server; null: nobody. Those before are not called any more.
  virtual void SetManager(Server::Handler manager, Guide guide) = 0;
};

class ReceptionUnit final : public Provides<Reception> {
 public:
  // FailedPrecondition if there is no node. InvalidArgument if a setting is wrong.
  static Result<std::unique_ptr<ReceptionUnit>> Create(InstanceContext& context);

  ReceptionUnit(InstanceContext& context, Gateway& gateway, Membership& membership,
                const std::optional<Way>& engine);

  void Start(Function<void(Status)> done) noexcept override;
  void Stop(Function<void()> done) noexcept override;
  void SetManager(Server::Handler manager, Guide guide) override;

 private:
  void Receive(const std::shared_ptr<Exchange>& exchange);
  void Show(const Request& request, const std::function<void(Destination)>& go);

  Gateway& gateway_;
  Membership& membership_;
  const std::shared_ptr<Channel> channel_;
  const Logger logger_;
  const std::string address_;
  const TlsFiles files_;
  const Guide own_guide_;  // without a manager
  std::mutex mutex_;
  Server::Handler manager_;  // guarded by mutex_
  Guide guide_;              // guarded by mutex_
  Server server_;
};

}  // namespace swarm::dockerapi
