#include "own_names.h"

#include <cctype>
#include <string>

#include "base/strings.h"

namespace swarm::network_overlay {
namespace {

// All names must fit into one message to the name server.
constexpr std::size_t kMostOwnNames = 128;
constexpr std::size_t kLongestDnsName = 253;

bool IsPartOfName(unsigned char c) {
  return std::isalnum(c) != 0 || c == '-' || c == '_' || c == '.';
}

bool BeginsWithPort(std::string_view text) {
  if (!text.starts_with(':') && !text.starts_with(' ')) return false;
  return text.starts_with(":$") ||
         (text.size() > 1 && text[1] >= '0' && text[1] <= '9' && !text.substr(2).starts_with('>'));
}

}  // namespace

bool NamesHost(std::string_view command, std::string_view name) {
  for (auto at = command.find(name); at != command.npos; at = command.find(name, at + 1)) {
    const std::string_view before = command.substr(0, at);
    const std::string_view after = command.substr(at + name.size());
    if (!before.empty() && IsPartOfName(before.back())) continue;
    if (!after.empty() && IsPartOfName(after.front())) continue;
    for (const char* sign : {"//", "@", " -h ", "-host ", "host=", "/dev/tcp/"}) {
      if (before.ends_with(sign)) return true;
    }
    if (!before.ends_with('/') && (after.starts_with('/') || BeginsWithPort(after))) return true;
  }
  return false;
}

std::vector<OwnName> OwnNamesOf(const TaskPlan& plan, bool starting) {
  const bool has_check = !plan.health_command.empty() && plan.health_command != "none";
  std::vector<OwnName> out;
  for (const PlannedNetwork& planned : plan.networks) {
    const Endpoint& self = planned.endpoint;
    // Without a health check the task is ready at once, so it gets no own names for its start.
    // Otherwise timing would decide whether its first lookup returns its own address or the virtual
    // IP.
    const bool awaits_readiness = starting && (has_check || self.virtual_ip.empty());
    const bool may_be_alone = !plan.stack.empty() && self.name.starts_with(self.service + ".1.");
    std::vector<std::string> addresses = {self.address};
    if (!self.address6.empty()) addresses.push_back(self.address6);
    const auto add = [&](const std::string& plain) {
      if (plain.empty() || plain.size() > kLongestDnsName || out.size() >= kMostOwnNames) return;
      for (const std::string& name :
           {base::ToLower(plain), base::ToLower(plain + "." + planned.network.name)}) {
        const bool checked = NamesHost(plan.health_command, name);
        if (checked || awaits_readiness) {
          out.push_back({name, addresses, !checked && self.virtual_ip.empty()});
        } else if (may_be_alone) {
          out.push_back({name, addresses, true});
        }
      }
    };
    add(self.service);
    for (const std::string& alias : self.aliases) add(alias);
  }
  return out;
}

}  // namespace swarm::network_overlay
