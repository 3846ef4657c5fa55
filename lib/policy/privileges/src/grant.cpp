#include "privileges/grant.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <utility>

#include "privileges/allowance.h"

namespace swarm::privileges {
namespace {

struct KindRow {
  std::string_view name;
  // An example of the text after the colon. If empty, the kind takes no pattern.
  std::string_view example = {};
};

// In the order of Kind.
constexpr auto kKinds = std::to_array<KindRow>({
    {"privileged"},
    {"device", "/dev/ttyUSB*"},
    {"host-namespace", "pid"},
    {"gpus"},
    {"capability", "NET_ADMIN"},
    {"mount", "/srv/*"},
    {"host-network"},
    {"security-profile"},
    {"executor", "process"},
    {"driver", "syslog"},
    {"viewer-socket"},
    {"network", "NAME"},
    {"secret", "NAME"},
    {"config", "NAME"},
    {"volume", "NAME"},
    {"port", "8000-8099"},
    {"exec"},
    {"label", "swarm.NAME"},
    {"domain", "*.example.com"},
});

bool HasDetail(Kind kind) { return !kKinds.at(static_cast<std::size_t>(kind)).example.empty(); }

// Reads "80" or "8000-8099".
std::optional<std::pair<unsigned, unsigned>> PortRange(std::string_view text) {
  const char* const end = std::to_address(text.end());
  unsigned first = 0;
  auto read = std::from_chars(std::to_address(text.begin()), end, first);
  unsigned last = first;
  if (read.ec == std::errc() && read.ptr != end && *read.ptr == '-') {
    read = std::from_chars(read.ptr + 1, end, last);
  }
  if (read.ec != std::errc() || read.ptr != end || first > last || last > 65535) return {};
  return std::pair(first, last);
}

std::string ListOf(const std::vector<Asked>& missing) {
  std::string list;
  for (const Asked& one : missing) list += (list.empty() ? "" : ",") + one.ToString();
  return list;
}

std::string DenialText(std::string_view noun, std::string_view name,
                       const std::vector<Asked>& missing, std::string_view why) {
  // A container may have no name.
  const std::string subject =
      name.empty() ? "this " + std::string(noun) : std::string(noun) + " " + std::string(name);
  return subject + " may not have " + ListOf(missing) + ": " + std::string(why);
}

// Returns a hint that a node must allow the permissions too, or "". Without it, users would learn
// of the executor's setting `allow` only after they have changed the managers' rules.
std::string HintForNodes(std::string_view noun, const std::vector<Asked>& missing) {
  std::vector<std::string> permissions;
  for (const Asked& one : missing) {
    if (IsBeyondSwarm(one.kind)) permissions.push_back(one.ToString());
  }
  if (noun != "service" || permissions.empty()) return "";
  return "\nhint: a node must allow it too; if none does, " + HowToAllow(permissions);
}

}  // namespace

std::string_view KindName(Kind kind) { return kKinds.at(static_cast<std::size_t>(kind)).name; }

std::optional<Kind> KindOf(std::string_view name) {
  const auto* found = std::ranges::find(kKinds, name, &KindRow::name);
  if (found == kKinds.end()) return std::nullopt;
  return static_cast<Kind>(found - kKinds.begin());
}

std::string Asked::ToString() const {
  const std::string name(KindName(kind));
  return HasDetail(kind) && !open ? name + ":" + what : name;
}

bool Grant::Permits(const Asked& asked) const {
  if (!kind) return !IsForDeployers(asked.kind);
  // A permission for the full socket includes the viewer's socket.
  if (*kind == Kind::kMount && asked.kind == Kind::kViewerSocket) return Fits(pattern, asked.what);
  if (*kind != asked.kind) return false;
  if (asked.shared) return pattern == asked.what && !pattern.starts_with('*');
  if (const auto range = *kind == Kind::kPort ? PortRange(pattern) : std::nullopt) {
    const auto port = PortRange(asked.what);
    return port && port->first >= range->first && port->first <= range->second;
  }
  return pattern == "*" || (!asked.open && Fits(pattern, asked.what));
}

Result<Grant> ParseGrant(std::string_view text) {
  if (text == "all") return Grant();
  const std::size_t colon = text.find(':');
  const std::string_view name = text.substr(0, colon);
  Grant grant{KindOf(name)};
  const bool has_pattern = colon != std::string_view::npos;
  if (has_pattern) grant.pattern = text.substr(colon + 1);
  // No domain could match a pattern with other characters.
  if (grant.kind == Kind::kDomain &&
      grant.pattern.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-.*?") !=
          std::string::npos) {
    return Status(Code::kInvalidArgument,
                  "\"" + std::string(text) +
                      "\" is not a permission; write the domain in lower case, without port and "
                      "path, as in domain:shop.example.com or domain:*.example.com");
  }
  const bool fits = grant.kind == Kind::kPort ? PortRange(grant.pattern).has_value()
                                              : grant.kind && HasDetail(*grant.kind);
  if (grant.kind && (!has_pattern || (fits && !grant.pattern.empty()))) return grant;
  std::string known;
  for (const KindRow& row : kKinds) {
    known.append(known.empty() ? "" : ", ").append(row.name);
    if (!row.example.empty()) known.append(", ").append(row.name).append(":").append(row.example);
  }
  return Status(Code::kInvalidArgument, "\"" + std::string(text) +
                                            "\" is not a permission; the permissions are " + known +
                                            " and all");
}

Status RefusalWithRule(std::string_view service, const std::vector<Asked>& missing,
                       std::string_view why, std::string_view grant, std::string_view noun) {
  std::string rule = service.empty() ? "" : "service=" + std::string(service) + " ";
  if (!grant.empty()) rule += "from=grant:" + std::string(grant) + " ";
  return {Code::kPermissionDenied,
          DenialText(noun, service, missing, why) + "; a rule that permits it: \"" + rule +
              "allow=" + ListOf(missing) + "\"" + HintForNodes(noun, missing)};
}

Status RefusalWithSettings(std::string_view service, const std::vector<Asked>& missing,
                           std::string_view executor) {
  std::string quoted;
  for (const Asked& one : missing)
    quoted += (quoted.empty() ? "\"" : ", \"") + one.ToString() + '"';
  return {
      Code::kPermissionDenied,
      fmt::format("{}\nhint: to permit it, add this line to /etc/swarmd/swarmd.yaml on the "
                  "managers and on the nodes that will run it, or merge it with the file's own "
                  "`plugins`. Then run `systemctl restart swarmd` there, which stops no task\n"
                  "hint: plugins: {{components: [{{use: defaults}}, {{use: admission-policy, "
                  "rules: [\"service={} allow={}\"]}}], executor: [{{use: defaults}}, {{use: "
                  "{}, allow: [{}]}}]}}",
                  DenialText("service", service, missing, "it would open the node to the service"),
                  service, ListOf(missing), executor, quoted)};
}

Status Refusal(std::string_view service, const std::vector<Asked>& missing, std::string_view why,
               std::string_view grant, std::string_view noun) {
  if (grant.empty()) return RefusalWithRule(service, missing, why, grant, noun);
  return {Code::kPermissionDenied, DenialText(noun, service, missing, why) + "\nhint: " +
                                       HowToPermit(grant, missing) + HintForNodes(noun, missing)};
}

std::string HowToPermit(std::string_view grant, const std::vector<Asked>& missing) {
  constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:=@%+";
  // Replace special characters by the wildcard `?`, because the deployer has chosen the text and an
  // administrator pastes it into a shell.
  std::vector<Asked> harmless = missing;
  for (Asked& one : harmless) {
    std::ranges::replace_if(one.what, [kPlain](char c) { return !kPlain.contains(c); }, '?');
  }
  std::string list = ListOf(harmless);
  if (list.contains('?')) list = "'" + list + "'";
  return "ask an administrator to run `swarmctl access update " + std::string(grant) +
         " --allow=" + list + "`";
}

}  // namespace swarm::privileges
