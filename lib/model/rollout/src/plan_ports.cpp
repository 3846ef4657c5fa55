// Published ports and domains: their conflicts, and the order in which services hand them over.
#include <absl/strings/str_cat.h>

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "domains/label.h"
#include "model/service.h"
#include "rollout/plan.h"

namespace swarm::rollout {
namespace {

using PortKey = std::pair<std::uint32_t, int>;  // the number and the protocol

PortKey KeyOfPort(const pb::PortConfig& port) { return {port.published_port(), port.protocol()}; }

bool IsIngressPort(const pb::PortConfig& port) {
  return port.publish_mode() == pb::PortConfig::INGRESS;
}

struct PortHolder {
  const pb::Service* service;
  bool ingress;
  bool assigned;  // the manager chose the number, so no update gives it up
};

std::multimap<PortKey, PortHolder> PortHolders(const Services& all) {
  std::multimap<PortKey, PortHolder> out;
  for (const pb::Service& service : all) {
    std::set<PortKey> own;
    for (const auto* ports : {&service.spec().endpoint().ports(), &service.endpoint().ports()}) {
      const bool assigned = ports == &service.endpoint().ports();
      for (const pb::PortConfig& port : *ports) {
        if (port.published_port() == 0 || !own.insert(KeyOfPort(port)).second) continue;
        out.emplace(KeyOfPort(port), PortHolder{&service, IsIngressPort(port), assigned});
      }
    }
  }
  return out;
}

// Adds an error if two services of the stack publish the same port. That is allowed only if both
// use mode host, because their tasks can then go to different nodes.
void CheckPortsWithinStack(ServicePlan* plan) {
  std::map<PortKey, std::pair<const ServiceStep*, bool>>
      first;  // the bool is true for mode ingress
  for (const ServiceStep& step : plan->services) {
    for (const pb::PortConfig& port : step.spec.endpoint().ports()) {
      if (port.published_port() == 0) continue;
      const auto [other, ingress] =
          first.try_emplace(KeyOfPort(port), &step, IsIngressPort(port)).first->second;
      if (other == &step || (!ingress && !IsIngressPort(port))) continue;
      plan->errors.push_back(absl::StrCat(step.where, ": port ", port.published_port(),
                                          " is also published by service ", other->key,
                                          "; choose another port for one of them"));
      break;
    }
  }
}

// Returns what the service claims: its URLs, and the ports 80 and 443 either for itself ("port") or
// for the proxy ("proxy"). If `rivals` is true, returns instead the claims of other services that
// would conflict with these.
std::set<std::string> ClaimsOf(const pb::ServiceSpec& spec, bool rivals = false) {
  std::set<std::string> out;
  for (const domains::Route& route : domains::RoutesOf(spec)) out.insert(domains::UrlOf(route));
  if (!out.empty()) out.insert(rivals ? "port" : "proxy");
  if (domains::ProxyPortOf(spec) != 0) out.insert(rivals ? "proxy" : "port");
  return out;
}

// Makes a step that claims a domain wait for the step that gives the domain up. Conflicts that no
// order solves are left for the manager to report.
void OrderDomains(ServicePlan* plan) {
  std::multimap<std::string, std::size_t> given_up;
  for (std::size_t i = 0; i < plan->services.size(); ++i) {
    const ServiceStep& step = plan->services[i];
    if (step.stored == nullptr) continue;
    const auto kept = ClaimsOf(step.spec);
    for (const std::string& claim : ClaimsOf(step.stored->spec())) {
      if (!kept.contains(claim)) given_up.emplace(claim, i);
    }
  }
  std::multimap<std::string, const pb::Service*> of_orphans;
  for (const pb::Service* orphan : plan->orphans) {
    for (const std::string& claim : ClaimsOf(orphan->spec())) of_orphans.emplace(claim, orphan);
  }
  for (std::size_t i = 0; i < plan->services.size(); ++i) {
    ServiceStep& step = plan->services[i];
    if (step.action == Action::kNone) continue;
    std::set<std::size_t> earlier;
    for (const std::string& claim : ClaimsOf(step.spec, true)) {
      for (auto [it, end] = given_up.equal_range(claim); it != end; ++it)
        earlier.insert(it->second);
      for (auto [it, end] = of_orphans.equal_range(claim); it != end; ++it) {
        step.displaces.insert(it->second);
      }
    }
    earlier.erase(i);
    for (const std::size_t other : earlier) step.needs.push_back({other, false, true});
  }
}

// Returns for each step whether it is part of a dependency cycle, or waits for a step in a cycle.
std::vector<bool> BlockedSteps(const std::vector<ServiceStep>& steps) {
  std::vector<std::vector<std::size_t>> dependants(steps.size());
  std::vector<std::size_t> missing(steps.size());
  std::vector<std::size_t> ready;
  for (std::size_t i = 0; i < steps.size(); ++i) {
    for (const ServiceStep::Need& need : steps[i].needs) dependants[need.step].push_back(i);
    missing[i] = steps[i].needs.size();
    if (missing[i] == 0) ready.push_back(i);
  }
  std::vector<bool> blocked(steps.size(), true);
  while (!ready.empty()) {
    const std::size_t next = ready.back();
    ready.pop_back();
    blocked[next] = false;
    for (const std::size_t dependant : dependants[next]) {
      if (--missing[dependant] == 0) ready.push_back(dependant);
    }
  }
  return blocked;
}

// Reports dependency cycles. The Compose files have none, so a cycle comes from a port or domain
// that is handed over.
void CheckHandOvers(ServicePlan* plan) {
  const std::vector<bool> blocked = BlockedSteps(plan->services);
  for (std::size_t i = 0; i < blocked.size(); ++i) {
    const ServiceStep& step = plan->services[i];
    for (const ServiceStep::Need& need : step.needs) {
      if (!blocked[i] || !blocked[need.step] || need.step < i) continue;
      const char* what =
          step.taken_ports.empty() && domains::ProxyPortOf(step.spec) == 0 ? "domain" : "port";
      plan->errors.push_back(absl::StrCat(
          step.where, ": it takes a ", what, " from service ", plan->services[need.step].key,
          ", which cannot be updated first; deploy once without that ", what,
          ", and then with it"));
      break;
    }
  }
}

std::string HowToGetPort(const pb::Service& holder, const ServicePlan& plan) {
  if (std::ranges::contains(plan.bystanders, &holder))
    return ", which is not in these files; add --prune to remove it";
  if (!model::Of(holder).IsStopped()) return "; choose another port";
  return absl::StrCat(
      ", which is stopped but keeps its ports; free them with `swarmctl service rm ",
      NameOf(holder), "`, or choose another port");
}

}  // namespace

void PlanPorts(const Services& all, ServicePlan* plan) {
  CheckPortsWithinStack(plan);
  const auto holders = PortHolders(all);
  const std::set<const pb::Service*> orphans(plan->orphans.begin(), plan->orphans.end());
  std::map<const pb::Service*, std::size_t> steps;
  for (std::size_t i = 0; i < plan->services.size(); ++i) steps[plan->services[i].stored] = i;
  for (ServiceStep& step : plan->services) {
    if (step.action == Action::kNone) continue;
    std::set<const pb::Service*> handled;
    for (const pb::PortConfig& port : step.spec.endpoint().ports()) {
      const auto [begin, end] = holders.equal_range(KeyOfPort(port));
      for (auto it = begin; it != end; ++it) {
        const PortHolder& holder = it->second;
        const bool own = holder.service == step.stored;
        if (orphans.contains(holder.service)) {
          // Remove the orphan first even if the port is in mode host. Otherwise the new tasks would
          // wait for the orphan's tasks to free the port.
          step.displaces.insert(holder.service);
        } else if (own || (!holder.ingress && !IsIngressPort(port))) {
          if (!own || step.action != Action::kReplace) continue;
        } else if (!handled.insert(holder.service).second) {
          // This holder was handled for an earlier port. Add no second dependency or error.
        } else if (steps.contains(holder.service) && !holder.assigned) {
          step.needs.push_back({steps.at(holder.service), false, true});
        } else {
          plan->errors.push_back(absl::StrCat(
              step.where, ": port ", port.published_port(), " is already in use by service ",
              NameOf(*holder.service), HowToGetPort(*holder.service, *plan)));
        }
        step.taken_ports.insert(port.published_port());
      }
    }
  }
  OrderDomains(plan);
  if (plan->errors.empty()) CheckHandOvers(plan);
}

}  // namespace swarm::rollout
