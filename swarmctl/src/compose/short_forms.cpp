#include "compose/short_forms.h"

#include <algorithm>
#include <array>

#include "base/strings.h"
#include "compose/values.h"

namespace swarm::ctl::compose {
namespace {

constexpr std::array<std::string_view, 6> kPropagations = {"private", "rprivate", "shared",
                                                           "rshared", "slave",    "rslave"};

// Returns the one to three parts between colons.
Result<std::vector<std::string>> SplitAtColons(const Node& text, const std::string& form) {
  if (std::ranges::count(text.scalar, ':') <= 2) {
    std::vector<std::string> parts = base::Split(text.scalar, ':');
    if (std::ranges::count(parts, "") == 0) return parts;
  }
  return ErrorAt(text.place, Describe(text) + " is not of the form " + form);
}

// A later option replaces an earlier one.
Status ApplyMountOption(const std::string& option, Node* mount) {
  const Place place = mount->place;
  const auto set = [&](const char* group, const char* key, const Node& value) {
    SetDefault(&SetDefault(mount, group, EmptyNode(Kind::kMap, place)), key, value) = value;
  };
  const std::string lower = base::ToLower(option);
  if (option == "ro") {
    SetDefault(mount, "read_only", PlainNode("true", place));
  } else if (option == "rw") {
    TakeEntry(mount, "read_only");
  } else if (option == "nocopy") {
    set("volume", "nocopy", PlainNode("true", place));
  } else if (lower == "z") {
    set("bind", "selinux", TextNode(option, place));
  } else if (std::ranges::contains(kPropagations, lower)) {
    set("bind", "propagation", TextNode(lower, place));
  } else if (option != "cached" && option != "delegated" && option != "consistent") {
    // Those three matter only on macOS. Any other option may be a misspelt `ro`.
    return ErrorAt(place,
                   "unknown option " + option +
                       "; a mount has ro, rw, nocopy, z, Z and propagations such as rshared");
  }
  return Status::Ok();
}

Status AppendHosts(const std::string& name, std::string_view addresses, const Place& place,
                   Node* list) {
  for (std::string address : base::Split(addresses, ',')) {
    if (address.starts_with('[') && address.ends_with(']')) {
      address = address.substr(1, address.size() - 2);
    }
    if (name.empty() || name.size() > kMaxNameBytes || address.empty() ||
        name.find_first_of(":=") != std::string::npos) {
      return ErrorAt(place, "a host is written as name:address");
    }
    list->items.push_back(TextNode(std::string(name).append("=").append(address), place));
  }
  return Status::Ok();
}

}  // namespace

Result<Node> ParseShortMount(const Node& text) {
  const Place& place = text.place;
  SWARM_ASSIGN_OR_RETURN(const auto parts, SplitAtColons(text, "source:target:ro"));
  const bool anonymous = parts.size() == 1;
  const std::string& target = parts[anonymous ? 0 : 1];
  if (!target.starts_with('/')) {
    return ErrorAt(place, "the path in the container must be absolute: " + target);
  }
  const bool bind = !anonymous && parts[0].find_first_of("./~") == 0;
  Node mount = EmptyNode(Kind::kMap, place);
  SetDefault(&mount, "type", TextNode(bind ? "bind" : "volume", place));
  if (!anonymous) SetDefault(&mount, "source", TextNode(parts[0], place));
  SetDefault(&mount, "target", TextNode(target, place));
  // To Compose, an empty `bind` means that a missing folder is created.
  if (bind) SetDefault(&mount, "bind", EmptyNode(Kind::kMap, place));
  if (parts.size() < 3) return mount;
  for (const std::string& option : base::SplitNonEmpty(parts[2], ",")) {
    SWARM_RETURN_IF_ERROR(ApplyMountOption(option, &mount));
  }
  return mount;
}

Result<Node> ParseShortDevice(const Node& text) {
  SWARM_ASSIGN_OR_RETURN(auto parts, SplitAtColons(text, "source:target:permissions"));
  if (parts.size() == 2 && parts[1].find_first_not_of("rwm") == std::string::npos) {
    parts = {parts[0], parts[0], parts[1]};
  }
  constexpr std::array kKeys = {"source", "target", "permissions"};
  Node device = EmptyNode(Kind::kMap, text.place);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    SetDefault(&device, kKeys[i], TextNode(parts[i], text.place));
  }
  return device;
}

Result<Node> ListHosts(const Node& hosts, const std::string& what) {
  if (hosts.kind == Kind::kScalar) return WrongShape(hosts, what, "a list or a map");
  Node list = EmptyNode(Kind::kList, hosts.place);
  for (const Node& item : hosts.items) {
    const std::string& text = item.scalar;
    const std::size_t at = std::min(text.find_first_of(":="), text.size());
    SWARM_RETURN_IF_ERROR(AppendHosts(
        text.substr(0, at), text.substr(std::min(at + 1, text.size())), item.place, &list));
  }
  for (const Entry& entry : hosts.entries) {
    if (!entry.value.tag.empty()) {
      // This item makes the merge drop the host's earlier addresses.
      list.items.emplace_back(TextNode(entry.key, entry.place)).tag = kResetTag;
      if (entry.value.tag == kResetTag) continue;
    }
    if (entry.value.kind != Kind::kList) {
      SWARM_RETURN_IF_ERROR(AppendHosts(entry.key, entry.value.scalar, entry.place, &list));
    }
    for (const Node& item : entry.value.items) {
      SWARM_RETURN_IF_ERROR(AppendHosts(entry.key, item.scalar, item.place, &list));
    }
  }
  // Docker's client sorts hosts that are written as a map. A different order would restart the
  // tasks.
  if (hosts.kind == Kind::kMap) std::ranges::sort(list.items, {}, &Node::scalar);
  return list;
}

}  // namespace swarm::ctl::compose
