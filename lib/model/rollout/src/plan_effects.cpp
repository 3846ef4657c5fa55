// Describes how a plan affects the visitors of a stack's sites.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <set>
#include <string>

#include "domains/protection.h"
#include "model/service.h"
#include "rollout/plan_text.h"

namespace swarm::rollout {
namespace {

// Returns texts such as "https://shop.test" and "port 53/udp".
std::set<std::string> PublicAddressesOf(const pb::ServiceSpec& spec) {
  std::set<std::string> out;
  if (spec.has_replicated() && spec.replicated().replicas() == 0) return out;
  for (const domains::Route& route : domains::RoutesOf(spec)) out.insert(domains::UrlOf(route));
  for (const pb::PortConfig& port : spec.endpoint().ports()) {
    if (port.published_port() == 0) continue;
    out.insert(absl::StrCat("port ", port.published_port(),
                            port.protocol() == pb::PortConfig::UDP ? "/udp" : ""));
  }
  return out;
}

std::string FirstAddresses(const std::set<std::string>& addresses) {
  constexpr std::size_t kMostAddresses = 5;
  std::string out;
  std::size_t count = 0;
  for (const std::string& address : addresses) {
    if (count == kMostAddresses)
      return absl::StrCat(out, " and ", addresses.size() - count, " more");
    absl::StrAppend(&out, count++ == 0 ? "" : ", ", address);
  }
  return out;
}

void WarnOfLostAddresses(ServicePlan* plan) {
  std::set<std::string> kept;
  std::vector<const pb::Service*> before = plan->orphans;
  for (const ServiceStep& step : plan->services) {
    kept.merge(PublicAddressesOf(step.spec));
    if (step.stored != nullptr) before.push_back(step.stored);
  }
  for (const pb::Service* service : before) {
    std::set<std::string> ending = PublicAddressesOf(service->spec());
    std::erase_if(ending, [&kept](const std::string& address) { return kept.contains(address); });
    if (ending.empty()) continue;
    plan->warnings.push_back(absl::StrCat(
        "service ", NameOf(*service), ": it will no longer answer at ", FirstAddresses(ending)));
  }
}

// Warns if a domain moves to a service that protects it less. The leader cannot give this warning,
// because it compares only two versions of the same service.
void WarnOfOpenedDomains(ServicePlan* plan) {
  std::vector<const pb::Service*> before = plan->orphans;
  before.append_range(plan->bystanders);
  for (const ServiceStep& step : plan->services) before.push_back(step.stored);
  for (const pb::Service* service : before) {
    if (service == nullptr || domains::ProtectionOf(service->spec()).IsOpen()) continue;
    const std::vector<domains::Route> routes = domains::RoutesOf(service->spec());
    const auto was_served = [&routes](const domains::Route& route) {
      return std::ranges::count(routes, domains::UrlOf(route), domains::UrlOf) > 0;
    };
    for (const ServiceStep& step : plan->services) {
      if ((step.stored == service && step.action != Action::kReplace) ||
          std::ranges::none_of(domains::RoutesOf(step.spec), was_served))
        continue;
      for (std::string& text : domains::ProtectionWarnings(service->spec(), step.spec))
        plan->warnings.push_back(std::move(text));
    }
  }
}

}  // namespace

std::string DowntimeNote(const pb::ServiceSpec& before, const pb::ServiceSpec& spec,
                         const std::string& cure) {
  if (spec.update().order() == pb::UpdateConfig::START_FIRST) return "";
  const std::uint64_t replicas =
      std::min(before.replicated().replicas(), spec.replicated().replicas());
  const std::uint64_t at_once = spec.has_update() ? spec.update().parallelism() : 1;
  if (replicas == 0 || (at_once != 0 && at_once < replicas)) return "";
  std::set<std::string> addresses = PublicAddressesOf(before);
  const std::set<std::string> after = PublicAddressesOf(spec);
  std::erase_if(addresses,
                [&after](const std::string& address) { return !after.contains(address); });
  if (addresses.empty()) return "";
  std::string note =
      absl::StrCat("service ", spec.annotations().name(), ": ", FirstAddresses(addresses),
                   " will not answer until a new task is ready");
  const model::Service service = model::Of(spec);
  if (service.HoldsSomethingAlone()) return note;
  note += "; to avoid that, set `" + cure + "`";
  if (!model::HasHealthCheck(spec.task()) && !service.Value(option::kAwaitPorts))
    note += " and a `healthcheck`";
  return note;
}

std::vector<std::string> DescribeEffects(ServicePlan* plan) {
  std::vector<std::string> notes;
  WarnOfLostAddresses(plan);
  WarnOfOpenedDomains(plan);
  for (const ServiceStep& step : plan->services) {
    const std::string downtime = step.replaces_tasks
                                     ? DowntimeNote(step.stored->spec(), step.spec,
                                                    "deploy: {update_config: {order: start-first}}")
                                     : "";
    if (!downtime.empty()) notes.push_back(downtime);
  }
  return notes;
}

}  // namespace swarm::rollout
