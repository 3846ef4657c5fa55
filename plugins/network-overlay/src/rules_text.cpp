#include "rules_text.h"

#include <algorithm>
#include <bit>

#include "base/strings.h"
#include "kernel_options.h"

namespace swarm::network_overlay {
namespace {

constexpr std::size_t kMostSlots = 32768;
// How often a connection draws a slot. More than half of the slots have a task, so at most one
// connection in 4,096 misses every time and falls back to slot 0.
constexpr int kDraws = 12;

// Emits one command for all elements of a set, because each command is slow.
class ElementCommands {
 public:
  ElementCommands(std::string_view command, const Table& table)
      : begin_(std::string(command) + " element " + table.ToString() + " ") {}

  void Add(const std::string& set, const std::string& key, const std::string& value) {
    if (set != set_) {
      End();
      text_ += begin_ + set + " { ";
      set_ = set;
    } else {
      text_ += ", ";
    }
    text_ += key;
    if (!value.empty()) text_ += " : " + value;
  }

  std::string Take() {
    End();
    return std::move(text_);
  }

 private:
  void End() {
    if (!set_.empty()) text_ += " }\n";
    set_.clear();
  }

  std::string begin_;
  std::string set_;  // the set whose command is not closed yet
  std::string text_;
};

std::string TranslateRulesToIpv6(std::string_view rules) {
  const std::map<std::string_view, std::string_view> words = {
      {"ip", "ip6"}, {"ipv4_addr", "ipv6_addr"}, {"icmp", "icmpv6"}, {"127.0.0.0/8", "::1"}};
  std::string out;
  while (!rules.empty()) {
    const std::string_view word =
        rules.substr(0, std::max<std::size_t>(rules.find_first_of(" ,\n"), 1));
    const auto other = words.find(word);
    out += other == words.end() ? word : other->second;
    rules.remove_prefix(word.size());
  }
  return out;
}

std::string SupportedLines(std::string_view rules) {
  const OptionalFeatures kernel = KernelFeatures();
  std::vector<std::string> lines = base::Split(rules, '\n');
  std::erase_if(lines, [kernel](const std::string& line) {
    return (!kernel.timeouts && line.contains("ct timeout")) ||
           (!kernel.sockets && line.contains("socket transparent"));
  });
  return base::Join(lines, "\n");
}

}  // namespace

std::optional<std::string> ValidAddress(std::string_view text, bool ipv6) {
  const auto address = base::IpAddress::Parse(text);
  if (!address || address->ipv6() != ipv6) return std::nullopt;
  return address->ToString();
}

std::optional<std::string> ValidSubnet(std::string_view text, bool ipv6) {
  const auto subnet = base::IpPrefix::Parse(text);
  if (!subnet || subnet->address.ipv6() != ipv6) return std::nullopt;
  return subnet->ToString();
}

Table TableOf(const Uplink& uplink) { return {ValidName(uplink.name), uplink.ipv6}; }

std::string ValidName(std::string_view text) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
  std::string name(text);
  for (char& character : name) {
    if (!kAllowed.contains(character)) character = '_';
  }
  return name;
}

bool OnIngress(const Uplink& uplink) {
  return ValidSubnet(uplink.ingress_subnet, uplink.ipv6) &&
         ValidAddress(uplink.ingress_address, uplink.ipv6);
}

std::string Definition(std::string_view name, const std::string& value) {
  return "define " + std::string(name) + " = " + value + "\n";
}

std::string UplinkDefinitions(const Uplink& uplink) {
  // A missing address is replaced by an address that matches no packet.
  const char* nobody = uplink.ipv6 ? "::" : "255.255.255.255";
  const bool on_ingress = OnIngress(uplink);
  return Definition("uplink", "\"" + ValidName(uplink.name) + "\"") +
         Definition("host_end", ValidAddress(uplink.host_end, uplink.ipv6).value_or(nobody)) +
         Definition("switch_end", ValidAddress(uplink.switch_end, uplink.ipv6).value_or(nobody)) +
         Definition("gateway_subnet",
                    ValidSubnet(uplink.gateway_subnet, uplink.ipv6).value_or(nobody)) +
         Definition("ingress_subnet",
                    on_ingress ? *ValidSubnet(uplink.ingress_subnet, uplink.ipv6) : nobody) +
         Definition("ingress_address",
                    on_ingress ? *ValidAddress(uplink.ingress_address, uplink.ipv6) : nobody);
}

std::string_view ProtocolName(Protocol protocol) {
  switch (protocol) {
    case Protocol::kUdp:
      return "udp";
    case Protocol::kSctp:
      return "sctp";
    case Protocol::kTcp:
      break;
  }
  return "tcp";
}

void Elements::Add(const std::string& set, std::string key, std::string value) {
  values_.emplace(std::pair(set, std::move(key)), std::move(value));
}

std::string Elements::ChangesFrom(const Elements& before, const Table& table) const {
  ElementCommands gone("delete", table);
  for (const auto& [key, value] : before.values_) {
    const auto now = values_.find(key);
    if (now == values_.end() || now->second != value) gone.Add(key.first, key.second, value);
  }
  ElementCommands added("add", table);
  for (const auto& [key, value] : values_) {
    const auto old = before.values_.find(key);
    if (old == before.values_.end() || old->second != value)
      added.Add(key.first, key.second, value);
  }
  return gone.Take() + added.Take();
}

std::string ChoosingChains(std::string_view match, std::string_view key) {
  std::string chains;
  for (std::size_t slots = 1; slots <= kMostSlots; slots *= 2) {
    chains += "  chain " + DrawingChain(slots) + " {\n    meta mark set numgen random mod " +
              std::to_string(slots) + " goto translate\n  }\n";
  }
  chains += "  chain draw {\n";
  for (int i = 0; i < kDraws; ++i) chains.append("    ").append(key).append(" vmap @choices\n");
  chains += "    meta mark set 0 goto translate\n  }\n  chain choose {\n    ";
  return chains.append(match).append(" goto draw\n  }\n");
}

std::string DrawingChain(std::size_t tasks) {
  return "draw_" + std::to_string(std::min(std::bit_ceil(tasks), kMostSlots));
}

std::string NewTable(const Table& table, std::string_view contents, const Elements& elements) {
  const std::string rules = SupportedLines(contents);
  return RemoveTable(table) + "table " + table.ToString() + " {" +
         (table.ipv6 ? TranslateRulesToIpv6(rules) : rules) + "}\n" +
         elements.ChangesFrom({}, table);
}

std::string RemoveTable(const Table& table) {
  // Add the table first, because deleting a missing table fails.
  return "add table " + table.ToString() + "\ndelete table " + table.ToString() + "\n";
}

}  // namespace swarm::network_overlay
