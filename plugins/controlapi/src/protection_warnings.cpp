#include "protection_warnings.h"

#include "domains/protection.h"

namespace swarm::controlapi {
namespace {

// Warns if one service serves part of a site without the protection (a password or a list of
// allowed clients) that another service has for that site. The warning does not name the other
// service, because the caller may not be allowed to see it.
void WarnOfBypasses(const pb::ServiceSpec& from, const pb::ServiceSpec& to, const Reader& store,
                    admission::Review& review) {
  const std::vector<domains::Route> routes = domains::RoutesOf(to);
  if (routes.empty() || (routes == domains::RoutesOf(from) &&
                         domains::ProtectionOf(to).Text() == domains::ProtectionOf(from).Text()))
    return;
  const std::string& name = to.annotations().name();
  const auto warn = [&](const std::string& text) { review.Warn("service " + name + ": " + text); };
  const auto services = store.Find<pb::Service>(By::All());
  for (const auto& service : *services) {
    if (service->spec().annotations().name() == name) continue;
    for (const std::string& url : domains::BypassedUrls(service->spec(), to)) {
      warn("it serves " + url +
           " without the protection of the service for the rest of that site; give it the same "
           "labels");
    }
    for (const std::string& url : domains::BypassedUrls(to, service->spec())) {
      warn("its protection does not cover " + url +
           ", which another service serves; give that service the same labels");
    }
  }
}

}  // namespace

void WarnOfLostProtection(const pb::ServiceSpec& from, const pb::ServiceSpec& to,
                          const Reader& store, admission::Review& review) {
  for (std::string& text : domains::ProtectionWarnings(from, to)) review.Warn(std::move(text));
  WarnOfBypasses(from, to, store, review);
  // Warn now, because no client is there to be warned when the orchestrator rolls back.
  if (!from.has_annotations() || to.update().failure_action() != pb::UpdateConfig::ROLLBACK ||
      domains::ProtectionOf(from).Covers(domains::ProtectionOf(to)))
    return;
  review.Warn("service " + to.annotations().name() +
              ": if this update fails, its automatic rollback removes the new protection again");
}

}  // namespace swarm::controlapi
