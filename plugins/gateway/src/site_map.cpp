#include "site_map.h"

#include <algorithm>
#include "base/encoding.h"
#include "base/ip_address.h"
#include "base/strings.h"
#include "domains/label.h"

namespace swarm::gateway {
namespace {

// A command must fit into HAProxy's buffer. A proxy that swarmd 0.3.0 started has a buffer of 16
// KiB.
constexpr std::size_t kLongestPem = 15'000;

bool IsWellFormedRoute(const api::Site::Route& route) {
  const api::RouteRules& rules = route.rules();
  const std::string& to = rules.redirect();
  const std::size_t slash = std::min(to.find('/'), to.size());
  return domains::IsPath(route.path()) && domains::IsPath(rules.stripped()) &&
         IsPlainWord(route.service_id()) &&
         (to.empty() ||
          (domains::IsHost(to.substr(0, slash)) && domains::IsPath(to.substr(slash)))) &&
         std::ranges::all_of(rules.logins(), IsPlainWord) &&
         std::ranges::all_of(rules.headers(), IsPlainWord, &api::RouteRules::Header::name);
}

// Adds an IP range as prefixes of hex digits. A range that ends within a digit takes up to eight
// entries.
void AddRange(const std::string& key, const base::IpPrefix& range, MapEntries* out) {
  const std::string digits =
      base::EncodeHex({reinterpret_cast<const char*>(range.address.data()), range.address.size()});
  const auto whole = static_cast<std::size_t>(range.bits / 4);
  const std::string start =
      key + std::to_string(digits.size()) + "/" + base::ToUpper(digits.substr(0, whole));
  const int free_bits = 4 - (range.bits % 4);
  if (free_bits == 4) (*out)[start] = "1";
  for (std::uint64_t digit = 0; free_bits < 4 && digit < 16; ++digit) {
    if (digit >> free_bits == base::ParseHex(digits.substr(whole, 1)).value_or(0) >> free_bits)
      (*out)[start + base::ToUpper(base::FormatHex(digit))] = "1";
  }
}

void AddRules(const api::Site::Route& route, MapEntries* out) {
  const api::RouteRules& rules = route.rules();
  const auto key = [&route](const char* kind, const std::string& rest) {
    return ":" + route.service_id() + kind + rest;
  };
  for (const std::string& login : rules.logins())
    (*out)[key("/login/", base::ToUpper(login))] = "1";
  for (const std::string& text : rules.allowed()) {
    if (const auto range = base::IpPrefix::Parse(text)) AddRange(key("/allow/", ""), *range, out);
  }
  for (const auto& header : rules.headers())
    (*out)[key("/header/", header.name() + "/")] =
        header.value().empty() ? "-" : base::EncodeBase64(header.value());
  for (int i = 0; i < rules.tasks_size(); ++i) {
    const std::string end =
        std::to_string((rules.tasks(i) >> 8) & 255) + "." + std::to_string(rules.tasks(i) & 255);
    (*out)[key("/pick/", std::to_string(i) + "/")] = (*out)[key("/task/", end + "/")] = end;
    (*out)[key("/tasks/", "")] = std::to_string(i + 1);
  }
}

// Returns the value of a route's map entry (see site_map.h). haproxy_config.cpp has a rule for each
// flag.
std::string ValueOf(const std::string& host, const api::Site::Route& route, bool checks_spelling) {
  const api::RouteRules& rules = route.rules();
  std::string flags = "-";
  for (const auto& [flag, holds] : {std::pair{'x', checks_spelling},
                                    {'p', !rules.logins().empty()},
                                    {'a', !rules.allowed().empty()},
                                    {rules.rate_per_minute() ? 'm' : 'l', rules.rate_limit() > 0},
                                    {'r', !rules.redirect().empty()},
                                    {'s', !rules.stripped().empty()},
                                    {'h', !rules.headers().empty()},
                                    {'g', rules.grpc()}}) {
    if (holds) flags += flag;
  }
  std::string backend = rules.tasks().empty() ? "rules" : "sticky";
  if (rules.compress()) backend += "-gzip";
  if (backend == "rules" && flags == "-") backend = "plain";
  return base::Join({std::to_string(std::max(route.mesh_port(), route.guarded_port())), host,
                     route.service_id().empty() ? "-" : route.service_id(), backend, flags,
                     std::to_string(rules.rate_limit()), "_" + route.path(), "_" + rules.stripped(),
                     rules.redirect()},
                    ":");
}

}  // namespace

bool IsPlainWord(const std::string& text) {
  return std::ranges::all_of(text, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
           c == '_';
  });
}

bool IsWellFormed(const api::Site& site) {
  // An empty line would end the runtime API command, and the rest would run as another command.
  const std::string& pem = site.certificate_and_key();
  const bool fits = pem.size() <= kLongestPem && pem.starts_with("-----") && pem.ends_with('\n') &&
                    !pem.contains("\n\n") &&
                    std::ranges::all_of(pem, [](char c) { return c == '\n' || c >= ' '; });
  return fits && domains::IsHost(site.host()) &&
         std::ranges::all_of(site.routes(), IsWellFormedRoute);
}

MapEntries EntriesOf(const WantedSites& wanted) {
  MapEntries out;
  for (const auto& [host, site] : wanted.by_host) {
    // This entry keeps a wildcard host from getting the paths that this host does not serve.
    out[host + "/"] = "none";
    if (site.passes_challenges()) out[":passes/" + host + "/"] = "1";
    const bool checks_spelling =
        site.routes_size() > 1 && std::ranges::any_of(site.routes(), IsProtected);
    for (const api::Site::Route& route : site.routes()) {
      const std::string prefix = route.path() + (route.any_suffix() ? "" : "/");
      out[host + prefix] = ValueOf(host, route, checks_spelling);
      AddRules(route, &out);
      if (!checks_spelling) continue;
      std::string& spelling = out[":spelling/" + host + base::ToLower(prefix)];
      if (spelling.empty() || IsProtected(route))
        spelling = IsProtected(route) ? "_" + route.path() : "open";
    }
  }
  if (!wanted.account_thumbprint.empty() && IsPlainWord(wanted.account_thumbprint))
    out[":account"] = wanted.account_thumbprint;
  if (!wanted.trusted.services().empty())
    out[kTrustedServicesKey] = base::EncodeBase64(base::Join(wanted.trusted.services(), ","));
  return out;
}

}  // namespace swarm::gateway
