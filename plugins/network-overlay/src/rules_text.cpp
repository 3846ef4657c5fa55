#include "rules_text.h"

#include <arpa/inet.h>

#include <charconv>

namespace swarm::network_overlay {
namespace {

// One command for all elements of a set, because each command takes its time.
class ElementCommands {
 public:
  ElementCommands(std::string_view command, const std::string& table)
      : begin_(std::string(command) + " element ip " + table + " ") {}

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
  std::string set_;  // whose command is open
  std::string text_;
};

}  // namespace

std::optional<std::uint32_t> AddressNumber(std::string_view text) {
  // The longest has 15 characters. A zero byte would hide what follows it.
  if (text.size() > 15 || text.find('\0') != std::string_view::npos) return std::nullopt;
  in_addr address{};
  if (inet_pton(AF_INET, std::string(text).c_str(), &address) != 1) return std::nullopt;
  return ntohl(address.s_addr);
}

std::optional<std::string> ValidAddress(std::string_view text) {
  // What is read as an address consists of digits and dots.
  if (!AddressNumber(text)) return std::nullopt;
  return std::string(text);
}

std::optional<std::string> ValidSubnet(std::string_view text) {
  const std::size_t slash = text.find('/');
  if (slash == std::string_view::npos) return std::nullopt;
  const auto address = ValidAddress(text.substr(0, slash));
  const std::string_view length = text.substr(slash + 1);
  unsigned bits = 0;
  const auto [end, error] = std::from_chars(length.data(), length.data() + length.size(), bits);
  if (!address || error != std::errc() || end != length.data() + length.size() || bits > 32)
    return std::nullopt;
  return *address + "/" + std::to_string(bits);
}

std::string ValidName(std::string_view text) {
  constexpr std::string_view kAllowed =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_";
  std::string name(text);
  for (char& character : name) {
    if (kAllowed.find(character) == std::string_view::npos) character = '_';
  }
  return name;
}

bool OnIngress(const Uplink& uplink) {
  return ValidSubnet(uplink.ingress_subnet) && ValidAddress(uplink.ingress_address);
}

std::string UplinkDefinitions(const Uplink& uplink) {
  // Where there is nothing, rules match nothing.
  constexpr const char* kNobody = "255.255.255.255";
  const bool on_ingress = OnIngress(uplink);
  const auto define = [](std::string_view name, const std::string& value) {
    return "define " + std::string(name) + " = " + value + "\n";
  };
  return define("uplink", "\"" + ValidName(uplink.name) + "\"") +
         define("host_end", ValidAddress(uplink.host_end).value_or(kNobody)) +
         define("switch_end", ValidAddress(uplink.switch_end).value_or(kNobody)) +
         define("gateway_subnet", ValidSubnet(uplink.gateway_subnet).value_or(kNobody)) +
         define("ingress_subnet", on_ingress ? *ValidSubnet(uplink.ingress_subnet) : kNobody) +
         define("ingress_address", on_ingress ? *ValidAddress(uplink.ingress_address) : kNobody);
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

void Elements::AddChoice(const std::string& set, std::string key, std::size_t count) {
  if (count == 0) return;
  counts_.insert(count);
  Add(set, std::move(key), "jump " + ChoosingChain(count));
}

std::string Elements::ChangesFrom(const Elements& before, const std::string& table) const {
  std::string script;
  for (const std::size_t count : counts_) {
    if (before.counts_.contains(count)) continue;
    // It may be there for another service.
    const std::string chain = " ip " + table + " " + ChoosingChain(count);
    script.append("add chain").append(chain).append("\nflush chain").append(chain);
    script.append("\nadd rule").append(chain).append(" meta mark set numgen random mod ");
    script.append(std::to_string(count)).append(" goto translate\n");
  }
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
  return script + gone.Take() + added.Take();
}

std::string ChoosingChain(std::size_t count) { return "choose_" + std::to_string(count); }

std::string NewTable(const std::string& table, std::string_view contents,
                     const Elements& elements) {
  return RemoveTable(table) + "table ip " + table + " {" + std::string(contents) + "}\n" +
         elements.ChangesFrom({}, table);
}

std::string RemoveTable(const std::string& table) {
  // Only what exists can be deleted.
  return "add table ip " + table + "\ndelete table ip " + table + "\n";
}

}  // namespace swarm::network_overlay
