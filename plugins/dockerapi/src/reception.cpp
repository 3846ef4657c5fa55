#include "reception.h"

#include <utility>

#include "engines.h"
#include "guide.h"
#include "machine.h"
#include "membership.h"

namespace swarm::dockerapi {

Result<std::unique_ptr<ReceptionUnit>> ReceptionUnit::Create(InstanceContext& context) {
  Gateway* gateway = FindGateway(context);
  Membership* membership = gateway != nullptr ? gateway->membership() : nullptr;
  if (membership == nullptr) {
    return Status(Code::kFailedPrecondition, "there is no node around this plugin");
  }
  SWARM_ASSIGN_OR_RETURN(const auto engine, WayToOwn(context.settings().GetString("engine")));
  return std::make_unique<ReceptionUnit>(context, *gateway, *membership, engine);
}

ReceptionUnit::ReceptionUnit(InstanceContext& context, Gateway& gateway, Membership& membership,
                             const std::optional<Way>& engine)
    : gateway_(gateway),
      membership_(membership),
      channel_(gateway.OpenChannel()),
      logger_(context.logger()),
      address_(context.settings().GetString("listen")),
      files_{context.settings().GetString("tls_certificate"),
             context.settings().GetString("tls_key"), context.settings().GetString("tls_ca")},
      own_guide_(GuideToOwn(engine)),
      server_(
          context.runtime(),
          [this](const std::shared_ptr<Exchange>& exchange) { Receive(exchange); },
          [this](const Request& request, const std::function<void(Destination)>& go) {
            Show(request, go);
          },
          {}, logger_) {}

void ReceptionUnit::Start(Function<void(Status)> done) noexcept {
  const auto socket = gateway_.ListenBesideControl("docker");
  if (socket.ok()) {
    server_.Listen(*socket);
  } else {
    // Most nodes run this plugin without having asked for it: they work without the socket too.
    logger_.Info("Docker's clients have no socket here", {{"reason", socket.status().message()}});
  }
  done(address_.empty() ? Status::Ok() : server_.ListenOnTcp(address_, files_));
}

void ReceptionUnit::Stop(Function<void()> done) noexcept {
  server_.Stop();
  done();
}

void ReceptionUnit::SetManager(Server::Handler manager, Guide guide) {
  const std::lock_guard lock(mutex_);
  manager_ = std::move(manager);
  guide_ = std::move(guide);
}

void ReceptionUnit::Show(const Request& request, const std::function<void(Destination)>& go) {
  const std::lock_guard lock(mutex_);
  (guide_ ? guide_ : own_guide_)(request, go);
}

void ReceptionUnit::Receive(const std::shared_ptr<Exchange>& exchange) {
  if (ChangeMembership(membership_, *channel_, exchange)) return;
  std::unique_lock lock(mutex_);
  if (manager_) return manager_(exchange);
  lock.unlock();
  exchange->Reply(Complete(AnswerWithoutManager(membership_.Look(), exchange->request())));
}

}  // namespace swarm::dockerapi
