#include "domain_admission.h"

#include <algorithm>
#include <set>
#include <string>

#include "domains/label.h"
#include "kit/caller.h"
#include "model/service.h"
#include "privileges/grant.h"
#include "privileges/labels.h"
#include "privileges/publish_addresses.h"
#include "site_routes.h"
#include "swarm/store.h"

namespace swarm::gateway {
namespace {

Status Refused(const pb::ServiceSpec& spec, const std::string& why) {
  return {Code::kInvalidArgument, "service " + spec.annotations().name() + ": " + why};
}

bool IsOnHostNetwork(const pb::ServiceSpec& spec, const Reader* objects) {
  const auto asked = privileges::AskedBy(spec, objects);
  return asked.ok() &&
         std::ranges::count(*asked, privileges::Kind::kHostNetwork, &privileges::Asked::kind) > 0;
}

// Runs the checks that do not depend on other services.
Status CheckAlone(const pb::ServiceSpec& spec, const Reader* objects) {
  const std::string* label = domains::LabelOf(spec);
  if (label == nullptr) return Status::Ok();
  const auto routes = domains::Parse(*label);
  if (!routes.ok()) return Refused(spec, routes.status().message());
  if (routes->empty()) return Status::Ok();
  if (model::Of(spec).IsJob()) {
    return Refused(spec,
                   "a job cannot have a domain, because its tasks exit; remove the label "
                   "swarm.domain, or make it a replicated or global service");
  }
  if (model::Of(spec).HasNoNetwork() || IsOnHostNetwork(spec, objects)) {
    return Refused(spec,
                   "a domain reaches tasks through the routing mesh, which tasks with the network "
                   "mode host or none cannot join; remove that mode, or the label swarm.domain");
  }
  if (const auto port = domains::ProxyPortOf(spec)) {
    const std::string number = std::to_string(port);
    return Refused(spec, "it has a domain and publishes port " + number +
                             ", which the proxy for domains needs on every node; stop publishing "
                             "it, because a domain needs no published port");
  }
  return Status::Ok();
}

// Refuses a published port that bypasses the proxy's check of passwords and addresses. A port bound
// to specific addresses, such as 127.0.0.1, is allowed, because it is published on purpose.
Status CheckNotPublished(const pb::ServiceSpec& spec) {
  SWARM_ASSIGN_OR_RETURN(const privileges::Labelled labelled, privileges::ReadLabels(spec));
  SWARM_ASSIGN_OR_RETURN(const auto ports, privileges::ResolveAddresses(labelled.publish_address,
                                                                        spec.endpoint().ports()));
  const auto routes = domains::RoutesOf(spec);
  for (const auto& [port, addresses] : ports) {
    const bool is_limited = port.publish_mode() == pb::PortConfig::HOST && !addresses.empty() &&
                            std::ranges::none_of(addresses, [](const auto& one) {
                              return one == "0.0.0.0" || one == "::";
                            });
    if (is_limited || std::ranges::count(routes, port.target_port(), &domains::Route::port) == 0)
      continue;
    return {Code::kInvalidArgument,
            "it also publishes port " + std::to_string(port.target_port()) +
                ", where no password or address is checked; stop publishing it"};
  }
  return Status::Ok();
}

// Limits the number of distinct header names, because each name adds rules to every proxy. Even
// beyond that limit, each "team" may use a few names. A team consists of the stacks of the caller's
// grant, or else of the service's own stack.
Status CheckHeaderNames(const ServiceRequest& request) {
  constexpr std::size_t kMostNames = 200;
  constexpr std::size_t kReservedForTeam = 20;
  const auto labels = ReadRuleLabels(request.spec, false);
  if (request.objects == nullptr || !labels.ok() || labels->common.headers().empty())
    return Status::Ok();
  const access::Caller caller =
      request.caller != nullptr ? access::CallerOf(*request.caller) : access::Caller();
  std::set<std::string> names;
  std::set<std::string> of_team;
  SWARM_ASSIGN_OR_RETURN(const auto services, request.objects->Find<pb::Service>(By::All()));
  for (const auto& service : services) {
    const auto stored = ReadRuleLabels(service->spec(), false);
    if (!stored.ok()) continue;
    const std::string& stack = model::StackOf(*service);
    const bool is_own =
        caller.stacks.empty() ? stack == model::StackOf(request.spec) : caller.Sees(stack);
    for (const auto& header : stored->common.headers()) {
      names.insert(header.name());
      if (is_own) of_team.insert(header.name());
    }
  }
  for (const auto& header : labels->common.headers()) {
    of_team.insert(header.name());
    if (names.insert(header.name()).second && names.size() > kMostNames &&
        of_team.size() > kReservedForTeam)
      return Refused(request.spec,
                     "the cluster's services set 200 different headers already, and your services "
                     "have used the 20 that are reserved for them; let the application set " +
                         header.name());
  }
  return Status::Ok();
}

Status CheckRules(const pb::ServiceSpec& spec, const Reader* objects) {
  // Skip jobs: the job of `swarmctl run` inherits the container labels of its service.
  if (spec.has_replicated_job()) return Status::Ok();
  SWARM_ASSIGN_OR_RETURN(const RuleLabels labels, ReadRuleLabels(spec, true));
  if (!labels.protects()) return Status::Ok();
  SWARM_RETURN_IF_ERROR(CheckNotPublished(spec));
  if (objects == nullptr) return Status::Ok();
  // A secret that a deployment has yet to create has no data, or a dash as a placeholder.
  const auto secret = objects->Get<pb::Secret>(labels.password_secret_id);
  if (secret && secret->spec().data().size() > 1)
    SWARM_RETURN_IF_ERROR(ReadLogins(*secret).status());
  return Status::Ok();
}

// Describes `other` for an error message, without revealing names outside the caller's stacks.
std::string NameFor(const CallContext* caller, const pb::ServiceSpec& other) {
  const bool seen = caller == nullptr || access::CallerOf(*caller).Sees(model::StackOf(other));
  return seen ? "service " + other.annotations().name() : "a service outside of your stacks";
}

// The URLs and the proxy port that a request adds to its service. Only these can cause a new
// conflict with another service.
struct Added {
  std::set<std::string> urls;
  std::uint16_t proxy_port = 0;
};

Added AddedBy(const ServiceRequest& request) {
  Added out;
  for (const auto& route : domains::RoutesOf(request.spec)) out.urls.insert(domains::UrlOf(route));
  out.proxy_port = domains::ProxyPortOf(request.spec, request.stored);
  if (request.stored == nullptr) return out;
  for (const auto& route : domains::RoutesOf(*request.stored)) {
    out.urls.erase(domains::UrlOf(route));
  }
  return out;
}

// Describes the conflict between `added` and the service `other`. Returns "" if there is none.
std::string Conflict(const Added& added, const pb::ServiceSpec& other, const CallContext* caller) {
  if (const auto port = added.urls.empty() ? 0 : domains::ProxyPortOf(other)) {
    return "a domain needs the ports 80 and 443 of every node, but " + NameFor(caller, other) +
           " publishes port " + std::to_string(port) +
           "; give that service a domain or another port instead, or remove the label swarm.domain";
  }
  for (const domains::Route& route : domains::RoutesOf(other)) {
    const std::string url = domains::UrlOf(route);
    if (added.proxy_port != 0) {
      return "port " + std::to_string(added.proxy_port) +
             " cannot be published, because the proxy needs it on every node for the domain of " +
             NameFor(caller, other) +
             "; publish another port, or use the label swarm.domain=DOMAIN:PORT instead";
    }
    if (added.urls.contains(url)) {
      return url + " belongs to " + NameFor(caller, other) +
             "; remove it from that service first, or choose another domain or path";
    }
  }
  return "";
}

}  // namespace

Status DomainAdmission::Check(const ServiceRequest& request) noexcept {
  const pb::ServiceSpec& spec = request.spec;
  const Added added = AddedBy(request);
  const bool adds = !added.urls.empty() || added.proxy_port != 0;
  if (Status alone = CheckAlone(spec, request.objects); !alone.ok()) {
    const std::string* before = request.stored ? domains::LabelOf(*request.stored) : nullptr;
    const bool old = before != nullptr && *before == *domains::LabelOf(spec) &&
                     CheckAlone(*request.stored, request.objects) == alone;
    if (!old) return alone;
  }
  if (const Status rules = CheckRules(spec, request.objects); !rules.ok()) {
    if (request.stored == nullptr || CheckRules(*request.stored, request.objects) != rules)
      return Refused(spec, rules.message());
  }
  SWARM_RETURN_IF_ERROR(CheckHeaderNames(request));
  if (!adds || request.objects == nullptr) return Status::Ok();
  std::string conflict;
  SWARM_RETURN_IF_ERROR(
      request.objects->ForEach<pb::Service>(By::All(), [&](const pb::Service& service) {
        const pb::ServiceSpec& other = service.spec();
        if (other.annotations().name() == spec.annotations().name()) return true;
        conflict = Conflict(added, other, request.caller);
        return conflict.empty();
      }));
  return conflict.empty() ? Status::Ok() : Refused(spec, conflict);
}

}  // namespace swarm::gateway
