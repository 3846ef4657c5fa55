#include "names.h"

#include <algorithm>
#include <compare>
#include <unordered_map>
#include <utility>

#include "base/strings.h"

namespace swarm::network_overlay {

struct Names::Network {
  static constexpr int kWithoutTasks = static_cast<int>(Standing::kNotReady);

  // What a name leads to.
  struct Target {
    int standing = 0;  // a Standing; declared first, so that the best targets sort first
    std::string address;
    bool is_virtual_ip = false;
    std::string service;

    friend auto operator<=>(const Target&, const Target&) = default;
  };
  // The answer to a reverse lookup: whether the task's node is dead, and the task's name. Live
  // tasks sort first, because a new task may have the address of a task on a dead node.
  using Pointer = std::pair<bool, std::string>;
  // A Meaning is a Target or a Pointer. Several endpoints may give a name the same Meaning, so each
  // is reference-counted.
  template <class Meaning>
  using Counted = std::unordered_map<std::string, std::map<Meaning, int>>;

  // `change` is 1 or -1.
  template <class Meaning>
  static void Count(Counted<Meaning>& all, const std::string& name, const Meaning& meaning,
                    int change) {
    auto& meanings = all[name];
    const auto count = meanings[meaning] += change;
    if (count > 0) return;
    meanings.erase(meaning);
    if (meanings.empty()) all.erase(name);
  }
  void CountName(const std::string& text, const Target& target, int change) {
    if (!text.empty() && !target.address.empty())
      Count(targets, base::ToLower(text), target, change);
  }
  void CountTask(const Endpoint& endpoint, const std::string& text, int change) {
    if (StandingOf(endpoint) == Standing::kNotReady) return;
    const int standing = static_cast<int>(StandingOf(endpoint));
    CountName(text, {standing, endpoint.address, false, endpoint.service}, change);
    CountName(text, {standing, endpoint.address6, false, endpoint.service}, change);
  }
  void CountService(const Endpoint& endpoint, const std::string& service, int change) {
    if (service.empty()) return;
    CountTask(endpoint, "tasks." + service, change);
    if (endpoint.virtual_ip.empty()) return CountTask(endpoint, service, change);
    const int standing = endpoint.address.empty() ? kWithoutTasks : 0;
    CountName(service, {standing, endpoint.virtual_ip, true, endpoint.service}, change);
    CountName(service, {standing, endpoint.virtual_ip6, true, endpoint.service}, change);
  }
  // Adds the endpoint's names to the reference counts if `change` is 1, and subtracts them if it is
  // -1.
  void CountNames(const Endpoint& endpoint, int change) {
    CountService(endpoint, endpoint.service, change);
    for (const std::string& alias : endpoint.aliases) CountService(endpoint, alias, change);
    CountTask(endpoint, endpoint.name, change);
    for (const std::string& other : endpoint.task_names) CountTask(endpoint, other, change);
    // Some servers authenticate by name: they look up the caller's address, then the resulting
    // name. So the virtual IP of a service needs a reverse entry if its task's connections appear
    // to come from that IP.
    for (const std::string& address : {endpoint.virtual_ip, endpoint.virtual_ip6}) {
      if (endpoint.calls_as_service && !address.empty())
        Count(pointers, address, Pointer(endpoint.lost, endpoint.service), change);
    }
    if (!endpoint.ready || endpoint.name.empty()) return;
    const Pointer pointer{endpoint.lost, endpoint.name};
    Count(pointers, endpoint.address, pointer, change);
    if (!endpoint.address6.empty()) Count(pointers, endpoint.address6, pointer, change);
  }
  // Returns the name's most reliable targets, among the services whose names begin with `prefix`.
  NameAnswer Find(const std::string& text, const std::string& prefix, bool needs_tasks) const {
    NameAnswer answer{.known = false, .addresses = {}, .pointer = {}, .changes_soon = false};
    const auto found = targets.find(text);
    if (found == targets.end()) return answer;
    const Target* last = nullptr;
    for (const auto& [target, count] : found->second) {
      if (!target.service.starts_with(prefix)) continue;
      if (needs_tasks && target.standing == kWithoutTasks) break;
      if (last != nullptr && last->standing != target.standing) break;
      if (last == nullptr || last->address != target.address) {
        answer.addresses.push_back(target.address);
      }
      if (!target.is_virtual_ip || target.standing == kWithoutTasks) answer.changes_soon = true;
      last = &target;
    }
    answer.known = last != nullptr;
    return answer;
  }

  std::string name;  // empty until SetNetwork is called
  std::unordered_map<std::string, Endpoint> endpoints;
  Counted<Target> targets;    // by name in lower case
  Counted<Pointer> pointers;  // by address
};

void Names::SetNetwork(const std::string& id, const std::string& name) {
  auto& network = networks_[id];
  if (!network) network = std::make_shared<Network>();
  network->name = name;
}

void Names::RemoveNetwork(const std::string& id) { networks_.erase(id); }

void Names::Set(const Endpoint& endpoint) {
  auto& network = networks_[endpoint.network];
  if (!network) network = std::make_shared<Network>();
  const auto [place, is_new] = network->endpoints.try_emplace(endpoint.id, endpoint);
  if (!is_new) {
    if (place->second == endpoint) return;
    network->CountNames(place->second, -1);
    place->second = endpoint;
  }
  network->CountNames(endpoint, 1);
}

void Names::Remove(const std::string& network, const std::string& endpoint_id) {
  const auto found = networks_.find(network);
  if (found == networks_.end()) return;
  auto& endpoints = found->second->endpoints;
  const auto endpoint = endpoints.find(endpoint_id);
  if (endpoint == endpoints.end()) return;
  found->second->CountNames(endpoint->second, -1);
  endpoints.erase(endpoint);
}

NameAnswer Names::Find(const std::vector<std::string>& networks, std::string_view name,
                       const std::string& stack, const std::vector<OwnName>& own) const {
  std::string wanted = base::ToLower(name);
  if (wanted.ends_with('.')) wanted.pop_back();
  if (const auto self = std::ranges::find(own, wanted, &OwnName::name); self != own.end()) {
    const auto is_other = [&self](const std::string& address) {
      return std::ranges::count(self->addresses, address) == 0;
    };
    if (self->last_resort &&
        std::ranges::any_of(Find(networks, "tasks." + wanted, stack).addresses, is_other))
      return Find(networks, name, stack);
    return {.known = true, .addresses = self->addresses, .pointer = {}, .changes_soon = true};
  }
  // The services of a stack are named "STACK_SERVICE".
  std::vector<std::string> prefixes = {""};
  if (!stack.empty()) prefixes.insert(prefixes.begin(), stack + "_");
  // Names of tasks and of networks may contain dots. So "a.b.c" is first looked up as "a.b.c" on
  // any network, then as "a.b" on the network "c", then as "a" on the network "b.c".
  for (std::size_t end = wanted.size(); end != 0 && end != wanted.npos;
       end = wanted.rfind('.', end - 1)) {
    const std::string part = wanted.substr(0, end);
    const std::string on = end == wanted.size() ? "" : wanted.substr(end + 1);
    for (const std::string& prefix : prefixes) {
      for (const bool needs_tasks : {true, false}) {
        for (const std::string& id : networks) {
          const auto network = networks_.find(id);
          if (network == networks_.end() || network->second->name.empty()) continue;
          if (!on.empty() && base::ToLower(network->second->name) != on) continue;
          NameAnswer answer = network->second->Find(part, prefix, needs_tasks);
          if (answer.known) return answer;
        }
      }
    }
  }
  return {};
}

NameAnswer Names::FindAddress(const std::vector<std::string>& networks,
                              std::string_view address) const {
  for (const std::string& id : networks) {
    const auto network = networks_.find(id);
    if (network == networks_.end() || network->second->name.empty()) continue;
    const auto names = network->second->pointers.find(std::string(address));
    if (names == network->second->pointers.end()) continue;
    return {.known = true,
            .addresses = {},
            .pointer = names->second.begin()->first.second + "." + network->second->name,
            .changes_soon = true};
  }
  return {};
}

}  // namespace swarm::network_overlay
