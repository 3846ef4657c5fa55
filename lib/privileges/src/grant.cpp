#include "privileges/grant.h"

#include <algorithm>
#include <array>
#include <utility>

namespace swarm::privileges {
namespace {

constexpr std::array<std::pair<std::string_view, Kind>, 14> kKinds = {{
    {"privileged", Kind::kPrivileged},
    {"device", Kind::kDevice},
    {"gpus", Kind::kGpus},
    {"capability", Kind::kCapability},
    {"mount", Kind::kMount},
    {"host-network", Kind::kHostNetwork},
    {"security-profile", Kind::kSecurityProfile},
    {"executor", Kind::kExecutor},
    {"driver", Kind::kDriver},
    {"viewer-socket", Kind::kViewerSocket},
    {"network", Kind::kNetwork},
    {"secret", Kind::kSecret},
    {"config", Kind::kConfig},
    {"volume", Kind::kVolume},
}};

// Those that say what exactly.
constexpr bool HasDetail(Kind kind) {
  return kind == Kind::kDevice || kind == Kind::kCapability || kind == Kind::kMount ||
         kind == Kind::kExecutor || kind == Kind::kDriver || IsObject(kind);
}

}  // namespace

std::string_view KindName(Kind kind) { return kKinds[static_cast<std::size_t>(kind)].first; }

std::optional<Kind> KindOf(std::string_view name) {
  const auto* found = std::find_if(kKinds.begin(), kKinds.end(),
                                   [name](const auto& known) { return known.first == name; });
  return found == kKinds.end() ? std::nullopt : std::optional(found->second);
}

std::string Asked::ToString() const {
  const std::string name(KindName(kind));
  return HasDetail(kind) && !open ? name + ":" + what : name;
}

bool Grant::Permits(const Asked& asked) const {
  if (!kind) return !IsObject(asked.kind);
  // Who may have the socket with all rights may have it with fewer.
  if (*kind == Kind::kMount && asked.kind == Kind::kViewerSocket) return Fits(pattern, asked.what);
  if (*kind != asked.kind) return false;
  return pattern == "*" || (!asked.open && Fits(pattern, asked.what));
}

Result<Grant> ParseGrant(std::string_view text) {
  if (text == "all") return Grant();
  const std::size_t colon = text.find(':');
  const std::string_view name = text.substr(0, colon);
  Grant grant{KindOf(name)};
  const bool has_pattern = colon != std::string_view::npos;
  if (has_pattern) grant.pattern = text.substr(colon + 1);
  if (!grant.kind || (has_pattern && (!HasDetail(*grant.kind) || grant.pattern.empty()))) {
    return Status(Code::kInvalidArgument,
                  "\"" + std::string(text) +
                      "\" is no permission; there are privileged, device, device:/dev/ttyUSB*, "
                      "gpus, capability, capability:NET_ADMIN, mount, mount:/srv/*, host-network, "
                      "security-profile, executor, executor:process, driver, driver:syslog, "
                      "viewer-socket, network:NAME, secret:NAME, config:NAME, volume:NAME and all");
  }
  return grant;
}

Status Refusal(std::string_view service, const std::vector<Asked>& missing, std::string_view why,
               std::string_view grant, std::string_view noun) {
  std::string list;
  for (const Asked& one : missing) list += (list.empty() ? "" : ",") + one.ToString();
  // A container need not have a name.
  const std::string name(service);
  const std::string subject =
      name.empty() ? "this " + std::string(noun) : std::string(noun) + " " + name;
  std::string rule = name.empty() ? "" : "service=" + name + " ";
  if (!grant.empty()) rule += "from=grant:" + std::string(grant) + " ";
  return {Code::kPermissionDenied, subject + " may not have " + list + ": " + std::string(why) +
                                       "; a rule that permits it: \"" + rule + "allow=" + list +
                                       "\""};
}

}  // namespace swarm::privileges
