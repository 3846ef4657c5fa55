#include "compose/profiles.h"

#include <algorithm>
#include <unordered_map>

namespace swarm::ctl::compose {

Status ApplyProfiles(Node* services, const std::set<std::string>& active, Context* context) {
  // For each inactive service, a profile that would activate it.
  std::unordered_map<std::string, std::string> inactive;
  for (Entry& service : services->entries) {
    const Node profiles = TakeEntry(&service.value, "profiles").value_or(Node());
    const auto is_active = [&active](const Node& name) { return active.contains(name.scalar); };
    if (!profiles.items.empty() && !active.contains("*") &&
        std::ranges::none_of(profiles.items, is_active)) {
      inactive.emplace(service.key, profiles.items[0].scalar);
    }
  }
  std::erase_if(services->entries,
                [&](const Entry& entry) { return inactive.contains(entry.key); });

  const auto is_dropped = [&inactive](const Entry& need) {
    return inactive.contains(need.key) && ScalarOf(need.value, "required") == "false";
  };
  for (Entry& service : services->entries) {
    Node* needs = service.value.Find("depends_on");
    if (!needs) continue;
    for (const Entry& need : needs->entries) {
      const std::string what = "service " + service.key + " depends on " + need.key;
      if (const auto off = inactive.find(need.key); off != inactive.end() && !is_dropped(need)) {
        return ErrorAt(need.place, what + ", whose profile is not active; add --profile " +
                                       off->second + ", or write required: false");
      }
      if (is_dropped(need)) {
        context->Warn(need.place, what + ", which is optional and not in the stack");
      }
    }
    std::erase_if(needs->entries, is_dropped);
    if (needs->entries.empty()) TakeEntry(&service.value, "depends_on");
  }
  return Status::Ok();
}

}  // namespace swarm::ctl::compose
