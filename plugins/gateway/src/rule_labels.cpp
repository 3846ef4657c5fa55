#include "rule_labels.h"

#include <fmt/core.h>

#include <algorithm>
#include <charconv>
#include <set>
#include <string_view>

#include "base/ip_address.h"
#include "base/strings.h"
#include "kit/text.h"
#include "model/option_check.h"
#include "service/payload_version.h"

namespace swarm::gateway {
namespace {

using model::OptionCheck;
using Routes = std::vector<domains::Route>;

constexpr std::size_t kMostRanges = 200;
constexpr std::size_t kMostListItems = 20;
constexpr std::size_t kMostLogins = 100;
// A service's headers must fit into the space that the proxy reserves in each response.
constexpr std::size_t kMostHeaderBytes = 6000;

bool HasControlCharacter(std::string_view text) {
  return std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c == 127; });
}

bool HasRuleLabels(const model::Service& service) {
  static const std::string kRulePrefix = fmt::format("{}.", option::kDomain.key);
  return !service.MembersOf({.key = kRulePrefix, .places = option::kDomain.places}).empty();
}

std::vector<std::string> ListIn(const model::Service& service,
                                const option::Option<std::string_view>& list, OptionCheck& check,
                                std::size_t most = kMostListItems) {
  const auto text = service.Get(list);
  auto items = base::SplitNonEmpty(text.value_or(""), ", \t\r\n");
  if (!text || (!items.empty() && items.size() <= most)) return items;
  check.Refuse(list, fmt::format("list 1 to {} items", most));
  return {};
}

void ReadProtection(const model::Service& service, const Routes& routes, OptionCheck& check,
                    RuleLabels* out) {
  if (const auto name = service.Get(option::kDomainPassword)) {
    // Only the service's own secrets qualify: it may read them, and they cannot be removed while in
    // use.
    for (const pb::SecretReference& secret : service.container().secrets()) {
      if (services::IsNameOfVersion(secret.secret_name(), *name) ||
          base::Split(secret.file().name(), '/').back() == *name)
        out->password_secret_id = secret.secret_id().empty() ? "planned" : secret.secret_id();
    }
    if (out->password_secret_id.empty())
      check.Refuse(option::kDomainPassword,
                   "name one of the service's `secrets` (--secret-add), with lines USER:PASSWORD");
  }
  const auto ranges = ParseRanges(ListIn(service, option::kDomainAllow, check, kMostRanges));
  ranges.ok() ? out->common.mutable_allowed()->Assign(ranges->begin(), ranges->end())
              : check.Refuse(option::kDomainAllow, ranges.status().message());
  for (std::string path : ListIn(service, option::kDomainProtect, check)) {
    if (path.ends_with('/')) path.pop_back();
    const auto overlaps = [&path](const domains::Route& route) {
      return IsWithin(path, route.path) || IsWithin(route.path, path);
    };
    if (!domains::IsPath(path) || (path + "/").find("./") != std::string::npos ||
        std::ranges::none_of(routes, overlaps))
      check.Refuse(option::kDomainProtect, "list the paths as they appear in requests, such as " +
                                               routes.front().path + "/admin");
    if (!out->protects())
      check.Refuse(option::kDomainProtect, "add swarm.domain.password or swarm.domain.allow");
    out->protected_paths.push_back(path);
  }
}

// Returns whether a route leads to a protected path under another name: through /api/../admin at a
// host that does not check the spelling of paths, or through a stripped prefix.
bool HasWayAroundProtection(const Routes& routes, const RuleLabels& labels) {
  std::set<std::string> checked;
  for (const domains::Route& route : routes) {
    for (const std::string& path : labels.protected_paths) {
      if (IsWithin(path, route.path) || IsWithin(route.path, path)) checked.insert(route.host);
    }
  }
  return !checked.empty() && std::ranges::any_of(routes, [&](const domains::Route& route) {
    return !checked.contains(route.host) ||
           (labels.strip_prefix && route.path != routes.front().path);
  });
}

// Parses an address such as "https://shop.test/api", with or without the scheme.
std::optional<domains::Route> AddressIn(const std::string& text) {
  const auto parsed = domains::Parse(text + ":1");
  return parsed.ok() && parsed->size() == 1 ? std::optional(parsed->front()) : std::nullopt;
}

void ReadRedirects(const model::Service& service, const Routes& routes, OptionCheck& check,
                   RuleLabels* out) {
  for (const std::string& item : ListIn(service, option::kDomainRedirect, check)) {
    const std::vector<std::string> sides = base::Split(item, '=');
    const auto from = AddressIn(sides.front());
    const auto to = AddressIn(sides.back());
    if (sides.size() != 2 || !from || !to || to->host.starts_with('*'))
      return check.Refuse(option::kDomainRedirect,
                          "write FROM=TO, as in www.example.com=example.com");
    const auto covers = [&](const domains::Route& route) {
      return route.host == from->host && IsWithin(from->path, route.path);
    };
    if (std::ranges::none_of(routes, covers))
      check.Refuse(option::kDomainRedirect,
                   "add " + from->host + ":" + std::to_string(routes.front().port) + from->path +
                       " to swarm.domain too, so that it gets a certificate");
    out->redirects.push_back({from->host, from->path, to->host + to->path});
  }
  for (const RuleLabels::Redirect& first : out->redirects) {
    const auto follows = [&first](const RuleLabels::Redirect& next) {
      return IsWithin(first.target, next.host + next.path);
    };
    if (std::ranges::any_of(out->redirects, follows))
      check.Refuse(option::kDomainRedirect, "name a target that is not redirected itself");
  }
}

void ReadRateLimit(const model::Service& service, OptionCheck& check, api::RouteRules* out) {
  const auto text = service.Get(option::kDomainRateLimit);
  if (!text) return;
  std::uint32_t limit = 0;
  const char* rest = std::from_chars(text->begin(), text->end(), limit).ptr;
  const std::string unit = base::ToLower(base::Trim(std::string_view(rest, text->end())));
  out->set_rate_limit(limit);
  out->set_rate_per_minute(unit == "/m" || unit == "/min" || unit == "/minute");
  if (limit == 0 ||
      !(out->rate_per_minute() || unit == "/s" || unit == "/sec" || unit == "/second"))
    check.Refuse(option::kDomainRateLimit, "write a rate such as 20/s or 300/m");
}

Status AddHeader(const std::string& name, std::string_view value, api::RouteRules* out) {
  constexpr std::string_view kOfConnection[] = {
      "connection", "content-encoding",  "content-length", "keep-alive",
      "trailer",    "transfer-encoding", "upgrade"};
  api::RouteRules::Header& header = *out->add_headers();
  header.set_name(base::ToLower(name));
  header.set_value(std::string(base::Trim(value)));
  std::string why;
  if (name.empty() || name.size() > 64 || name.starts_with('-') || !IsPlainWord(name))
    why = "a header's name must consist of at most 64 letters, digits and dashes";
  if (std::ranges::count(kOfConnection, header.name()) > 0)
    why = "this header controls the HTTP transfer; leave it out";
  if (HasControlCharacter(header.value())) why = "write the value on one line";
  if (std::cmp_greater(out->headers_size(), kMostListItems) ||
      out->ByteSizeLong() > kMostHeaderBytes)
    why = "a service can set at most 20 headers, with 6,000 bytes in total";
  if (why.empty()) return Status::Ok();
  return {Code::kInvalidArgument,
          "label swarm.domain.header." + kit::PrintableLine(name, 64) + ": " + why};
}

}  // namespace

Result<RuleLabels> ReadRuleLabels(const pb::ServiceSpec& spec, bool strict) {
  const model::Service service = model::Of(spec);
  RuleLabels out;
  if (!HasRuleLabels(service)) return out;
  const Routes routes = domains::RoutesOf(spec);
  if (routes.empty())
    return Status(Code::kInvalidArgument,
                  "the labels under swarm.domain. need the label swarm.domain=DOMAIN:PORT; add "
                  "that, or remove them");
  for (const auto& [name, value] : service.MembersOf(option::kDomainHeader))
    SWARM_RETURN_IF_ERROR(AddHeader(name, value, &out.common));
  OptionCheck check(service, "gateway");
  ReadProtection(service, routes, check, &out);
  ReadRedirects(service, routes, check, &out);
  ReadRateLimit(service, check, &out.common);
  out.common.set_compress(service.Value(option::kDomainCompress));
  out.common.set_grpc(service.Value(option::kDomainGrpc));
  out.strip_prefix = service.Value(option::kDomainStripPrefix);
  out.sticky = service.Value(option::kDomainSticky);
  out.own_challenges = service.Value(option::kDomainOwnChallenges);
  if (strict && out.strip_prefix &&
      std::ranges::all_of(routes, [](const auto& route) { return route.path.empty(); }))
    check.Refuse(option::kDomainStripPrefix,
                 "name the prefix in swarm.domain, as in shop.example.com:8000/api");
  if (HasWayAroundProtection(routes, out))
    check.Refuse(option::kDomainProtect,
                 "give all entries of swarm.domain the same path, because a different path would "
                 "bypass the protection");
  SWARM_RETURN_IF_ERROR(strict ? check.Finish() : check.error());
  return out;
}

Result<std::vector<std::string>> ReadLogins(const pb::Secret& secret) {
  const auto bad = [&secret](const std::string& why) {
    return Status(Code::kInvalidArgument, "the secret " + secret.spec().annotations().name() +
                                              " of swarm.domain.password " + why);
  };
  std::string_view text = secret.spec().data();
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  if (secret.spec().has_driver() || secret.spec().has_templating())
    return bad("has a driver or a template, but the gateway reads only stored values");
  if (text.contains('\0')) return bad("is not in UTF-8: save it in that encoding");
  std::vector<std::string> logins;
  for (const std::string& line : base::SplitNonEmpty(text, "\r\n")) {
    const std::string login(base::Trim(line));
    if (login.empty() || login.starts_with('#')) continue;
    const std::size_t colon = login.find(':');
    if (colon == 0 || colon >= login.size() - 1) return bad("has a line that is not USER:PASSWORD");
    for (const char* hash :
         {"$apr1$", "$$apr1$", "$2a$", "$2b$", "$2y$", "$$2y$", "$5$", "$6$", "{SHA}"}) {
      if (login.substr(colon + 1).starts_with(hash))
        return bad("has an htpasswd hash: write the password itself");
    }
    logins.push_back(login);
  }
  if (logins.empty() || logins.size() > kMostLogins)
    return bad("must have 1 to 100 lines USER:PASSWORD");
  return logins;
}

Result<std::vector<std::string>> ParseRanges(const std::vector<std::string>& texts) {
  if (texts.size() > kMostRanges) return Status(Code::kInvalidArgument, "list up to 200 ranges");
  std::vector<std::string> ranges;
  for (const std::string& text : texts) {
    const auto range = base::IpPrefix::Parse(text);
    if (!range)
      return Status(Code::kInvalidArgument,
                    "write addresses such as 192.0.2.7, 10.0.0.0/8 or 2001:db8::/32, not " +
                        kit::PrintableLine(text, 50));
    ranges.push_back(range->ToString());
  }
  return ranges;
}

}  // namespace swarm::gateway
