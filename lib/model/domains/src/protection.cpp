#include "domains/protection.h"

#include <google/protobuf/unknown_field_set.h>

#include <algorithm>

#include "base/ip_address.h"
#include "base/strings.h"
#include "model/service.h"

namespace swarm::domains {
namespace {

// The protection is stored in this field of Endpoint, which SwarmKit's protocol lacks. Field 1000
// is taken by mesh/ports.h.
constexpr int kProtectionField = 1001;

std::vector<std::string> ItemsOf(const pb::ServiceSpec& spec,
                                 const option::Option<std::string_view>& list) {
  return base::SplitNonEmpty(model::Of(spec).Value(list), ", \t\r\n");
}

// Returns the address ranges that `after` allows, and that no range of `before` includes.
std::vector<std::string> AddedRanges(const pb::ServiceSpec& before, const pb::ServiceSpec& after) {
  std::vector<std::string> added = ItemsOf(after, option::kDomainAllow);
  for (const std::string& text : ItemsOf(before, option::kDomainAllow)) {
    const auto known = base::IpPrefix::Parse(text);
    std::erase_if(added, [&known](const std::string& other) {
      const auto range = base::IpPrefix::Parse(other);
      return known && range && known->bits <= range->bits && known->Contains(range->address);
    });
  }
  return added;
}

}  // namespace

bool Protection::CoversPath(const std::string& path) const {
  const auto covers = [&path](const std::string& prefix) {
    return (path + "/").starts_with(prefix + "/") || path.starts_with(prefix + ".");
  };
  return !IsOpen() && (paths.empty() || std::ranges::any_of(paths, covers));
}

bool Protection::Covers(const Protection& other) const {
  if (other.IsOpen()) return true;
  if ((other.password && !password) || (other.allow && !allow)) return false;
  const auto covers = [this](const std::string& path) { return CoversPath(path); };
  return other.paths.empty() ? paths.empty() : std::ranges::all_of(other.paths, covers);
}

std::string Protection::Text() const {
  if (IsOpen()) return "";
  std::string out = password ? "password" : "allow";
  if (password && allow) out += "+allow";
  return paths.empty() ? out : out + " " + base::Join(paths, ",");
}

Protection Protection::FromText(const std::string& text) {
  Protection out;
  const std::size_t space = std::min(text.find(' '), text.size());
  for (const std::string& check : base::Split(text.substr(0, space), '+')) {
    out.password = out.password || check == "password";
    out.allow = out.allow || check == "allow";
  }
  out.paths = base::SplitNonEmpty(text.substr(space), " ,");
  return out;
}

Protection ProtectionOf(const pb::ServiceSpec& spec) {
  Protection out{!ItemsOf(spec, option::kDomainPassword).empty(),
                 !ItemsOf(spec, option::kDomainAllow).empty(),
                 ItemsOf(spec, option::kDomainProtect)};
  for (std::string& path : out.paths) {
    if (path.ends_with('/')) path.pop_back();
  }
  if (std::ranges::any_of(out.paths, &std::string::empty)) out.paths.clear();
  return out;
}

std::optional<Protection> ProtectionOfPorts(const pb::Endpoint& endpoint) {
  const auto& fields = pb::Endpoint::GetReflection()->GetUnknownFields(endpoint);
  for (int i = 0; i < fields.field_count(); ++i) {
    const google::protobuf::UnknownField& field = fields.field(i);
    if (field.number() == kProtectionField &&
        field.type() == google::protobuf::UnknownField::TYPE_LENGTH_DELIMITED)
      return Protection::FromText(std::string(field.length_delimited()));
  }
  return std::nullopt;
}

void SetProtectionOfPorts(const Protection& protection, pb::Endpoint* endpoint) {
  auto& fields = *pb::Endpoint::GetReflection()->MutableUnknownFields(endpoint);
  fields.DeleteByNumber(kProtectionField);
  fields.AddLengthDelimited(kProtectionField, protection.Text());
}

std::vector<std::string> ProtectionWarnings(const pb::ServiceSpec& before,
                                            const pb::ServiceSpec& after) {
  const Protection old = ProtectionOf(before);
  const Protection now = ProtectionOf(after);
  const std::vector<Route> routes = RoutesOf(after);
  if (old.IsOpen() || RoutesOf(before).empty()) return {};
  const std::string subject = "service " + after.annotations().name() + ": ";
  if (routes.empty()) {
    if (after.endpoint().ports().empty()) return {};
    return {subject + "it loses its protected domain, and its published ports are open to all"};
  }
  const std::string site =
      subject + UrlOf(routes.front()) + (routes.size() > 1 ? " (and its other domains)" : "");
  std::vector<std::string> out;
  const std::string rest = now.IsOpen() ? ", and is open to everybody" : "";
  if (old.password && !now.password) out.push_back(site + " no longer asks for a password" + rest);
  if (old.allow && !now.allow) out.push_back(site + " no longer checks client addresses" + rest);
  if (const auto added = AddedRanges(before, after); old.allow && !added.empty())
    out.push_back(site + " now also admits clients from " + base::Join(added, ", "));
  if (now.IsOpen() || now.paths.empty()) return out;
  std::vector<std::string> opened = old.paths;
  std::erase_if(opened, [&now](const std::string& path) { return now.CoversPath(path); });
  if (old.paths.empty())
    out.push_back(site + " is now open to everybody, except for " + base::Join(now.paths, ", "));
  if (!opened.empty()) out.push_back(site + " no longer protects " + base::Join(opened, ", "));
  return out;
}

std::vector<std::string> BypassedUrls(const pb::ServiceSpec& outer, const pb::ServiceSpec& inner) {
  const Protection outer_protection = ProtectionOf(outer);
  if (outer_protection.IsOpen()) return {};
  const Protection inner_protection = ProtectionOf(inner);
  const std::vector<Route> outer_routes = RoutesOf(outer);
  std::vector<std::string> urls;
  for (const Route& route : RoutesOf(inner)) {
    const auto contains = [&route](const Route& other) {
      return other.host == route.host && route.path.starts_with(other.path + "/");
    };
    if (std::ranges::none_of(outer_routes, contains)) continue;
    for (const std::string& path : outer_protection.CoversPath(route.path)
                                       ? std::vector{route.path}
                                       : outer_protection.paths) {
      if ((path + "/").starts_with(route.path + "/") &&
          !inner_protection.Covers({outer_protection.password, outer_protection.allow, {path}}))
        urls.push_back(UrlOf({.host = route.host, .path = path}));
    }
  }
  return urls;
}

}  // namespace swarm::domains
