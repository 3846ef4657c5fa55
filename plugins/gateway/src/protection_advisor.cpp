#include "protection_advisor.h"

#include "domains/protection.h"

namespace swarm::gateway {
namespace {

// Warns if one service serves part of a site without the protection (a password or a list of
// allowed clients) that another service has for that site. The warning does not name the other
// service, because the caller may not be allowed to see it.
void WarnOfBypasses(const pb::ServiceSpec& from, const pb::ServiceSpec& to, const Reader& store,
                    std::vector<std::string>* warnings) {
  const std::vector<domains::Route> routes = domains::RoutesOf(to);
  if (routes.empty() || (routes == domains::RoutesOf(from) &&
                         domains::ProtectionOf(to).Text() == domains::ProtectionOf(from).Text()))
    return;
  const std::string& name = to.annotations().name();
  const auto warn = [&](const std::string& text) {
    warnings->push_back("service " + name + ": " + text);
  };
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

std::vector<std::string> ProtectionAdvisor::Warnings(const pb::ServiceSpec& from,
                                                     const pb::ServiceSpec& to,
                                                     const Reader& store) const noexcept {
  std::vector<std::string> warnings = domains::ProtectionWarnings(from, to);
  WarnOfBypasses(from, to, store, &warnings);
  // Warn now, because no client is there to be warned when the orchestrator rolls back.
  if (from.has_annotations() && to.update().failure_action() == pb::UpdateConfig::ROLLBACK &&
      !domains::ProtectionOf(from).Covers(domains::ProtectionOf(to))) {
    warnings.push_back(
        "service " + to.annotations().name() +
        ": if this update fails, its automatic rollback removes the new protection again");
  }
  return warnings;
}

}  // namespace swarm::gateway
