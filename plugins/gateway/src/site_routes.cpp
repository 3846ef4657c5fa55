#include "site_routes.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include "base/encoding.h"
#include "base/ip_address.h"
#include "domains/protection.h"
#include "mesh/ports.h"
#include "pki/text_keys.h"

namespace swarm::gateway {
namespace {

constexpr std::size_t kMostStickyTasks = 1000;

// Returns the last 16 bits of the ingress address of each serving task.
std::set<std::uint32_t> ServingTasks(const Reader& store, const pb::Service& service) {
  std::set<std::uint32_t> ends;
  (void)store.FindTasks(By::Service(service.id()), [&ends](const TaskPtr& task) {
    if (task->status.state != pb::RUNNING || task->desired_state != pb::RUNNING || !task->extras)
      return true;
    for (const pb::NetworkAttachment& attachment : task->extras->networks) {
      if (!attachment.network().spec().ingress() || attachment.addresses().empty()) continue;
      if (const auto own = base::IpPrefix::Parse(attachment.addresses(0)))
        ends.insert(own->address.number() & 0xffff);
    }
    return ends.size() < kMostStickyTasks;
  });
  return ends;
}

// Returns the port of the routing mesh that gets the requests of a claim (one service's host and
// path, see domain_table.h). While an update moves the service's tasks to a new mesh port, this is
// the port with more tasks. See domains::ProtectionOfPorts.
std::uint16_t ServingPort(const Reader& store, const Claim& claim, SiteNeeds* needs) {
  // By port: the number of serving tasks, the number of running tasks, and whether the port is the
  // newest.
  std::map<std::uint16_t, std::tuple<int, int, bool>> ports = {{claim.mesh_port, {0, 0, true}}};
  (void)store.FindTasks(By::Service(claim.service->id()), [&](const TaskPtr& task) {
    if (task->status.state > pb::RUNNING || !task->endpoint) return true;
    const mesh::MeshPorts own = mesh::MeshPortsOf(*task->endpoint);
    if (!own.contains(claim.route.port)) return true;
    auto& [serving, running, is_newest] = ports[own.at(claim.route.port)];
    const auto node = store.Get<pb::Node>(task->node_id);
    if (task->status.state != pb::RUNNING || !node) return true;
    ++running;
    if (task->desired_state == pb::RUNNING && node->status().state() != pb::NodeStatus::DOWN)
      ++serving;
    return true;
  });
  needs->follows_tasks = needs->follows_tasks || ports.size() > 1;
  return std::ranges::max_element(ports, {}, &decltype(ports)::value_type::second)->first;
}

// Returns the rules for requests at `path`, which is the claim's path or lies below it.
api::RouteRules RulesAt(const RuleLabels& labels, const Claim& claim, const std::string& path) {
  const domains::Route& route = claim.route;
  api::RouteRules rules = labels.common;
  const auto covers = [&path](const std::string& prefix) { return IsWithin(path, prefix); };
  if (!labels.protected_paths.empty() &&
      !domains::ProtectionOf(claim.service->spec()).CoversPath(path)) {
    rules.clear_logins();
    rules.clear_allowed();
  }
  for (const RuleLabels::Redirect& redirect : labels.redirects) {
    if (redirect.host != route.host || !covers(redirect.path) ||
        redirect.path.size() < rules.stripped().size())
      continue;
    rules.set_redirect(redirect.target);
    rules.set_stripped(redirect.path);
  }
  if (labels.strip_prefix && rules.redirect().empty()) rules.set_stripped(route.path);
  return rules;
}

// Returns the claim's path and the paths below it at which the rules change, except paths that
// belong to another claim.
std::set<std::string> PathsOf(const Claim& claim, const RuleLabels& labels,
                              const std::vector<Claim>& claims) {
  std::set<std::string> paths(labels.protected_paths.begin(), labels.protected_paths.end());
  for (const std::string& path : labels.protected_paths) {
    if (!path.empty() && domains::IsPath(path + ".")) paths.insert(path + ".");
  }
  for (const RuleLabels::Redirect& redirect : labels.redirects) {
    if (redirect.host == claim.route.host) paths.insert(redirect.path);
  }
  paths.insert(claim.route.path);
  std::erase_if(paths, [&](const std::string& path) {
    return !IsWithin(path, claim.route.path) ||
           std::ranges::any_of(claims, [&](const Claim& other) {
             return other.route.path.size() > claim.route.path.size() &&
                    IsWithin(path, other.route.path);
           });
  });
  return paths;
}

}  // namespace

Result<RuleLabels> RulesOf(const Reader& store, const pb::Service& service) {
  SWARM_ASSIGN_OR_RETURN(RuleLabels labels, ReadRuleLabels(service.spec(), false));
  if (labels.sticky) {
    for (const std::uint32_t task : ServingTasks(store, service)) labels.common.add_tasks(task);
  }
  if (labels.password_secret_id.empty()) return labels;
  const auto secret = store.Get<pb::Secret>(labels.password_secret_id);
  if (!secret) return Status(Code::kNotFound, "the secret of swarm.domain.password is gone");
  SWARM_ASSIGN_OR_RETURN(const auto logins, ReadLogins(*secret));
  for (const std::string& login : logins) {
    const std::string digest = pki::Sha256Digest(base::EncodeBase64(login) + ":" + service.id());
    labels.common.add_logins(digest.substr(digest.find(':') + 1));
  }
  return labels;
}

SiteNeeds AddRoutes(const Reader& store, const std::vector<Claim>& claims, api::Site* site) {
  SiteNeeds needs;
  for (const Claim& claim : claims) {
    if (&HolderOf(claims, claim.route.path) != &claim) continue;
    const Result<RuleLabels> read = RulesOf(store, *claim.service);
    const RuleLabels labels = read.ok() ? *read : RuleLabels();
    needs = {needs.follows_tasks || labels.sticky, needs.own_challenges || labels.own_challenges};
    const std::uint16_t port = read.ok() ? ServingPort(store, claim, &needs) : 0;
    for (const std::string& path : PathsOf(claim, labels, claims)) {
      api::Site::Route& route = *site->add_routes();
      route.set_path(path);
      route.set_service_id(claim.service->id());
      route.set_mesh_port(port);
      route.set_any_suffix(
          path.ends_with('.') &&
          std::ranges::count(labels.protected_paths, path.substr(0, path.size() - 1)) > 0);
      if (const api::RouteRules rules = RulesAt(labels, claim, path); rules.ByteSizeLong() > 0)
        *route.mutable_rules() = rules;
    }
  }
  return needs;
}

}  // namespace swarm::gateway
