#include "host/plan.h"

#include <algorithm>
#include <array>
#include <set>

#include "base/strings.h"
#include "host/order.h"

namespace swarm::host {
namespace {

// Roles of which a node has one provider.
constexpr std::array<std::string_view, 7> kSingleRoles = {
    "consensus", "store", "proxy", "identity", "dispatcher", "agent", "network"};

std::string_view RoleName(std::string_view role) { return role.substr(0, role.find('/')); }

class Planner {
 public:
  Planner(const std::vector<ConfiguredPlugin>& plugins,
          const std::vector<const PluginDescriptor*>& available)
      : plugins_(plugins), available_(available) {}

  Plan Make() {
    CollectUnits();
    FindDuplicates();
    FindGaps();
    if (plan_.errors.empty()) OrderScopes();
    return std::move(plan_);
  }

 private:
  void CollectUnits() {
    for (std::size_t i = 0; i < plugins_.size(); ++i) {
      const PluginDescriptor& descriptor = *plugins_[i].descriptor;
      for (std::size_t u = 0; u < descriptor.unit_count; ++u) {
        const UnitDescriptor& unit = descriptor.units[u];
        PlannedUnit planned{i, &plugins_[i], &unit, SplitList(unit.requires_)};
        plan_.of(unit.scope).push_back(planned);
        all_.push_back(std::move(planned));
      }
    }
  }

  // Whether Host::MakeInstance looks for it.
  static bool IsFoundByName(const ConfiguredPlugin& plugin) {
    const UnitDescriptor* units = plugin.descriptor->units;
    return std::any_of(units, units + plugin.descriptor->unit_count,
                       [](const UnitDescriptor& unit) { return unit.scope == Scope::kInstance; });
  }

  void FindDuplicates() {
    for (std::size_t i = 0; i < plugins_.size(); ++i) {
      for (std::size_t j = 0; j < i; ++j) {
        if (plugins_[i].name != plugins_[j].name) continue;
        // Users choose the names of executors, and a later release may ship a component of that
        // name.
        if (IsFoundByName(plugins_[i]) != IsFoundByName(plugins_[j])) continue;
        plan_.errors.push_back(PluginLabel(plugins_[i]) + " is named twice; the first time at " +
                               PlaceOf(plugins_[j]));
        duplicated_.insert(i);
        break;
      }
    }
    for (const std::string_view role : kSingleRoles) FindSecondProvider(role);
  }

  void FindSecondProvider(std::string_view role) {
    const PlannedUnit* first = nullptr;
    for (const PlannedUnit& unit : all_) {
      if (RoleName(unit.unit->role) != role || duplicated_.contains(unit.plugin)) continue;
      if (first == nullptr) {
        first = &unit;
        continue;
      }
      if (unit.plugin == first->plugin) continue;  // one plugin with a part in each scope
      plan_.errors.push_back(PluginLabel(*unit.configured) + " provides " + unit.unit->role +
                             ", which plugin " + first->configured->name + " (" +
                             PlaceOf(*first->configured) + ") provides already; a node has one " +
                             std::string(role));
    }
  }

  void FindGaps() {
    for (const PlannedUnit& unit : all_) {
      for (const std::string& role : unit.requirements) {
        const bool provided = std::any_of(all_.begin(), all_.end(), [&](const PlannedUnit& other) {
          return other.unit->role == role && Sees(unit.unit->scope, other.unit->scope);
        });
        if (!provided) plan_.errors.push_back(DescribeGap(unit, role));
      }
    }
  }

  std::string DescribeGap(const PlannedUnit& unit, const std::string& role) const {
    std::string text = PluginLabel(*unit.configured) + " (scope " +
                       std::string(ScopeName(unit.unit->scope)) + ") requires " + role;
    for (const PlannedUnit& other : all_) {
      if (other.unit->role == role) {
        return text + ", which plugin " + other.configured->name + " provides only in scope " +
               std::string(ScopeName(other.unit->scope));
      }
    }
    for (const PlannedUnit& other : all_) {
      if (RoleName(role) == RoleName(other.unit->role)) {
        return text + ", but plugin " + other.configured->name + " provides " + other.unit->role;
      }
    }
    text += ", which no configured plugin provides";
    if (available_.empty()) return text;
    std::vector<std::string> names;
    for (const PluginDescriptor* descriptor : available_) {
      for (std::size_t u = 0; u < descriptor->unit_count; ++u) {
        const UnitDescriptor& other = descriptor->units[u];
        if (other.role == role && Sees(unit.unit->scope, other.scope))
          names.push_back(descriptor->name);
      }
    }
    std::sort(names.begin(), names.end());
    names.erase(std::unique(names.begin(), names.end()), names.end());
    if (names.empty()) return text + ", nor any plugin in the plugin folders";
    return text + "; available: " + base::Join(names, ", ");
  }

  void OrderScopes() {
    for (const Scope scope : {Scope::kNode, Scope::kManager, Scope::kLeader}) {
      std::vector<PlannedUnit>& units = plan_.of(scope);
      const OrderResult result = OrderUnits(units);
      if (!result.cycle.empty()) {
        plan_.errors.push_back("plugins of scope " + std::string(ScopeName(scope)) +
                               " have a circular dependency: " + result.cycle);
        continue;
      }
      std::vector<PlannedUnit> ordered;
      for (const std::size_t at : result.order) ordered.push_back(std::move(units[at]));
      units = std::move(ordered);
    }
  }

  static std::string PlaceOf(const ConfiguredPlugin& plugin) {
    return plugin.place.empty() ? "an unknown place" : plugin.place;
  }

  const std::vector<ConfiguredPlugin>& plugins_;
  const std::vector<const PluginDescriptor*>& available_;
  std::vector<PlannedUnit> all_;
  std::set<std::size_t> duplicated_;
  Plan plan_;
};

}  // namespace

std::string_view ScopeName(Scope scope) {
  static constexpr std::array<std::string_view, kScopeCount> kNames = {"node", "manager", "leader",
                                                                       "instance"};
  return kNames[static_cast<std::size_t>(scope)];
}

bool Sees(Scope user, Scope provider) {
  if (provider == Scope::kInstance) return false;  // instances are handed over, not looked up
  if (user == Scope::kInstance) return provider == Scope::kNode;
  return provider <= user;
}

std::vector<std::string> SplitList(const char* list) {
  std::vector<std::string> out;
  if (list == nullptr) return out;
  for (const std::string& part : base::Split(list, ',')) {
    if (const auto name = base::Trim(part); !name.empty()) out.emplace_back(name);
  }
  return out;
}

std::string PluginLabel(const ConfiguredPlugin& plugin) {
  std::string text = plugin.place.empty() ? "" : plugin.place + ": ";
  return text + "plugin " + plugin.name;
}

Plan MakePlan(const std::vector<ConfiguredPlugin>& plugins,
              const std::vector<const PluginDescriptor*>& available) {
  return Planner(plugins, available).Make();
}

std::vector<std::string> CheckPlugins(const std::vector<ConfiguredPlugin>& plugins,
                                      const std::vector<const PluginDescriptor*>& available) {
  return MakePlan(plugins, available).errors;
}

}  // namespace swarm::host
