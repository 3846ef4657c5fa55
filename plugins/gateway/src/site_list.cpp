// The part of SiteKeeper that answers `swarmctl gateway ls`.
#include <algorithm>
#include <tuple>
#include <vector>

#include "base/strings.h"
#include "conditions/faults.h"
#include "model/stack.h"
#include "peers/peers.h"
#include "site_keeper.h"
#include "site_routes.h"

namespace swarm::gateway {
namespace {

constexpr std::size_t kMostNodeWarnings = 20;

bool SeesService(const access::Caller& caller, const pb::Service& service) {
  return caller.Sees(model::StackOf(service));
}

void NameService(const pb::Service& service, api::Domain* row) {
  row->set_service_id(service.id());
  row->set_service_name(service.spec().annotations().name());
}

using Warning = api::GatewayWarning;

void AddWarning(api::ListDomainsResponse* out, Warning::Kind kind, const std::string& text,
                const std::string& secret_name = "") {
  out->add_warnings(text);
  Warning& typed = *out->add_typed_warnings();
  typed.set_kind(kind);
  typed.set_secret_name(secret_name);
  typed.set_text(text);
}

// Returns why the certificate is unused, or "" if nothing is wrong with it.
std::string FaultOf(const OwnCertificate& own, bool has_hosts, bool is_superseded, Millis now) {
  if (!own.fault.empty()) return own.fault;
  if (own.bundle.ends_at <= now) return "expired at " + DateText(own.bundle.ends_at);
  if (now < own.bundle.begins_at) return "is valid only from " + DateText(own.bundle.begins_at);
  if (has_hosts) return "";
  if (is_superseded) return "is superseded by another version";
  return own.stack.empty() ? "names no service's domain" : "names no domain of its stack";
}

bool ReliesOnTraefik(const pb::ServiceSpec& spec) {
  const auto protects = [](const auto& label) {
    const std::string key = base::ToLower(label.first);
    return key.starts_with("traefik.http.middlewares.") &&
           (key.contains("auth.") || key.ends_with("list.sourcerange"));
  };
  const auto own = ReadRuleLabels(spec, false);
  return own.ok() && !own->protects() &&
         (std::ranges::any_of(spec.annotations().labels(), protects) ||
          std::ranges::any_of(spec.task().container().labels(), protects));
}

std::string ProtectionText(const Claim& claim) {
  domains::Protection protection = domains::ProtectionOf(claim.service->spec());
  if (protection.CoversPath(claim.route.path))
    return domains::Protection{protection.password, protection.allow}.Text();
  std::erase_if(protection.paths,
                [&claim](const std::string& path) { return !IsWithin(path, claim.route.path); });
  return protection.IsOpen() || protection.paths.empty() ? "none" : protection.Text();
}

// Warns of nodes that are down. Their proxies may still run with outdated passwords and allowed
// addresses.
void WarnOfStaleProxies(const Reader& store, const api::GatewaySettings& settings,
                        api::ListDomainsResponse* out) {
  const auto constraints = constraint::Parse(settings.constraints());
  const auto nodes = store.Find<pb::Node>(By::All());
  const auto is_protected = [](const api::Domain& row) {
    return !row.host().empty() && row.protection() != "none";
  };
  if (!constraints.ok() || !nodes.ok() || std::ranges::none_of(out->domains(), is_protected))
    return;
  std::size_t count = 0;
  for (const auto& node : *nodes) {
    if (node->status().state() != pb::NodeStatus::DOWN || !constraint::Match(*constraints, *node) ||
        !peers::RunsSwarmd(node->description()) || ++count > kMostNodeWarnings)
      continue;
    AddWarning(out, Warning::PROXY,
               "node " + node->description().hostname() +
                   " is down. If its proxy still runs, it keeps its earlier passwords and allowed "
                   "addresses, and cannot serve sites that were protected since");
  }
}

}  // namespace

api::ListDomainsResponse SiteKeeper::List(const access::Caller& caller) {
  // Read new secrets first, because `secret create` asks for warnings right after its write.
  if (!unread_secrets_.empty()) Step();
  const Millis now = ToMillis(context_.Now());
  api::ListDomainsResponse out;
  for (const auto& [id, service] : table_.unreadable()) {
    if (!SeesService(caller, *service)) continue;
    api::Domain& row = *out.add_domains();
    NameService(*service, &row);
    row.set_error(domains::Parse(*domains::LabelOf(service->spec())).status().message());
  }
  for (const auto& [name, claims] : table_.hosts()) {
    const auto host = hosts_.find(name);
    api::Domain common = host == hosts_.end() ? api::Domain() : host->second.list_row;
    common.set_host(name);
    common.set_ordering(orders_.contains(name));
    const Millis planned = std::min(planned_orders_.TimeOf(name), planned_renewals_.TimeOf(name));
    if (planned != kNever) {
      const Millis next = std::max({now, planned, NextOrderAt(authority_, state_)});
      common.mutable_next_order_at()->set_seconds(next / kSecond);
      if (planned <= now && !order_obstacle_.empty()) common.set_error(order_obstacle_);
    }
    for (const Claim& claim : claims) {
      if (!SeesService(caller, *claim.service)) continue;
      api::Domain& row = *out.add_domains() = common;
      row.set_path(claim.route.path);
      row.set_port(claim.route.port);
      row.set_protection(ProtectionText(claim));
      NameService(*claim.service, &row);
      if (ReliesOnTraefik(claim.service->spec()))
        AddWarning(&out, Warning::PROXY,
                   "the proxy ignores Traefik's labels, so " + domains::UrlOf(claim.route) +
                       " is open to all: add swarm.domain.password or swarm.domain.allow, or "
                       "remove those labels");
      if (failing_hosts_.contains(name))
        row.set_error("most requests fail: see `swarmctl gateway logs " + name + " --failed`");
      if (const auto rules = RulesOf(*context_.Read(), *claim.service); !rules.ok())
        row.set_error("it answers with 503: " + rules.status().message());
      const pb::Service& holder = *HolderOf(claims, claim.route.path).service;
      if (&holder == claim.service.get()) continue;
      row.set_error((SeesService(caller, holder)
                         ? "the older service " + holder.spec().annotations().name()
                         : "an older service") +
                    " has this domain and gets its requests: change the label of one of them");
    }
  }
  std::stable_sort(out.mutable_domains()->pointer_begin(), out.mutable_domains()->pointer_end(),
                   [](const api::Domain* a, const api::Domain* b) {
                     return std::tie(a->host(), a->path()) < std::tie(b->host(), b->path());
                   });
  ListWarnings(caller, &out);
  WarnOfStaleProxies(*context_.Read(), settings_.settings(), &out);
  *out.mutable_settings() = settings_.settings();
  if (caller.role != access::Role::kAdmin) {
    out.mutable_settings()->clear_email();
    out.mutable_settings()->clear_eab_key_id();
    out.mutable_settings()->clear_server_roots();
  }
  // A deployer must not learn the names of services in other stacks.
  if (!caller.stacks.empty() && out.settings().has_trusted())
    out.mutable_settings()->mutable_trusted()->clear_services();
  return out;
}

void SiteKeeper::ListWarnings(const access::Caller& caller, api::ListDomainsResponse* out) const {
  const Millis now = ToMillis(context_.Now());
  std::set<const OwnCertificate*> with_hosts;
  std::set<const OwnCertificate*> superseded;
  for (const auto& [name, claims] : table_.hosts()) {
    const auto found = own_certificates_.For(name, OwnerOf(claims));
    for (const OwnCertificate* own : found)
      (IsSuperseded(*own, found, now) ? superseded : with_hosts).insert(own);
  }
  for (const auto& [id, own] : own_certificates_.all()) {
    const std::string fault =
        FaultOf(own, with_hosts.contains(&own), superseded.contains(&own), now);
    if (fault.empty() && own.bundle.lacks_issuer && caller.Sees(own.stack)) {
      AddWarning(out, Warning::SECRET,
                 "the secret " + own.secret_name +
                     " lacks the certificate of its issuer, so clients may refuse it: add the "
                     "chain in PEM",
                 own.secret_name);
    }
    if (fault.empty() || !caller.Sees(own.stack)) continue;
    AddWarning(out, Warning::SECRET,
               "the secret " + own.secret_name + " is not used, because it " + fault,
               own.secret_name);
  }
  if (out->domains().empty()) return;
  if (!save_error_.empty())
    AddWarning(out, Warning::OTHER, "the leader cannot store certificates: " + save_error_);
  std::vector<ProxyState> proxies = feed_.Proxies();
  if (proxies.empty()) AddWarning(out, Warning::OTHER, NoProxyText(settings_.settings()));
  const ViewPtr view = context_.Read();
  // A proxy that refused one certificate still serves the other domains, so only its node's
  // condition shows the error.
  for (ProxyState& proxy : proxies) {
    const auto node = view->Get<pb::Node>(proxy.node_id);
    if (node && proxy.error.empty()) {
      proxy.error = conditions::Of(*node)[std::string(conditions::kGatewayFailed)];
    }
  }
  std::erase_if(proxies, [](const ProxyState& proxy) { return proxy.error.empty(); });
  for (std::size_t i = 0; i < std::min(proxies.size(), kMostNodeWarnings); ++i) {
    const auto node = view->Get<pb::Node>(proxies[i].node_id);
    const std::string name = node ? node->description().hostname() : proxies[i].node_id;
    // Hide the error from deployers, because it may name the domains of any stack.
    AddWarning(out, Warning::PROXY,
               "the proxy of node " + name + " does not serve" +
                   (caller.stacks.empty() ? ": " + proxies[i].error : ": ask an administrator"));
  }
  if (proxies.size() > kMostNodeWarnings) {
    AddWarning(out, Warning::PROXY,
               "the proxies of " + std::to_string(proxies.size() - kMostNodeWarnings) +
                   " more nodes do not serve");
  }
}

}  // namespace swarm::gateway
