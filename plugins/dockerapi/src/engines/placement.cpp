#include "engines/placement.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "classic/match.h"

namespace swarm::dockerapi {
namespace {

// An engine's resources may be overcommitted by this many percent.
constexpr std::int64_t kOvercommitPercent = 5;

bool IsAnyAddress(const std::string& ip) { return ip.empty() || ip == "0.0.0.0" || ip == "::"; }

bool PortsCollide(const PublishedPort& a, const PublishedPort& b) {
  return a.number == b.number && a.number != 0 && a.protocol == b.protocol &&
         (a.ip == b.ip || IsAnyAddress(a.ip) || IsAnyAddress(b.ip));
}

bool IsContainerCalled(const std::string& wanted, const ContainerInfo& container) {
  return container.name == wanted || (wanted.size() >= 4 && container.id.starts_with(wanted));
}

bool AffinityMatches(const classic::Expression& wanted, const EngineInventory& engine) {
  const classic::Pattern& value = wanted.value;
  if (wanted.key == "image") {
    return std::any_of(
        engine.images.begin(), engine.images.end(),
        [&value](const std::string& image) { return classic::MatchesImage(value, image); });
  }
  return std::any_of(engine.containers.begin(), engine.containers.end(),
                     [&](const ContainerInfo& one) {
                       if (wanted.key == "container")
                         return value.Matches(one.id) || value.Matches(one.name);
                       const auto label = one.labels.find(wanted.key);
                       return label != one.labels.end() && value.Matches(label->second);
                     });
}

std::size_t CountActiveContainers(const EngineInventory& engine) {
  return static_cast<std::size_t>(
      std::count_if(engine.containers.begin(), engine.containers.end(),
                    [](const ContainerInfo& container) { return !container.ended; }));
}

// An engine's total of one resource, and the sum of its containers' limits.
struct ResourceLoad {
  std::int64_t total = 0;
  std::int64_t used = 0;

  // The sum stops growing far above any total, so that it cannot overflow.
  void Add(std::int64_t more) { used = std::min(used + more, std::int64_t{1} << 55); }

  // Returns the load in percent after adding `more`, or nothing if `more` does not fit. If the
  // container requests none of this resource, the result is 100 on every engine.
  std::optional<std::int64_t> PercentWith(std::int64_t more) const {
    if (more <= 0) return 100;
    const std::int64_t most = total + total * kOvercommitPercent / 100;
    if (most <= 0 || used + more > most) return std::nullopt;
    return (used + more) * 100 / most;
  }
};

class EngineChooser {
 public:
  EngineChooser(const Requirements& requirements, const std::vector<EngineInventory>& engines)
      : requirements_(requirements), engines_(engines) {}

  // With `require_soft`, conditions that only express a preference must hold as well.
  std::optional<std::size_t> Choose(bool require_soft) {
    reasons_.clear();
    std::optional<std::size_t> best;
    std::tuple<std::int64_t, std::size_t> lowest;
    for (std::size_t i = 0; i < engines_.size(); ++i) {
      const EngineInventory& engine = engines_[i];
      std::string reason = RejectionReason(engine, require_soft);
      if (reason.empty()) {
        const auto weight = WeightOf(engine, &reason);
        const std::tuple cost(weight.value_or(0), CountActiveContainers(engine));
        if (weight && (!best || cost < lowest)) {
          best = i;
          lowest = cost;
        }
      }
      if (!reason.empty()) ++reasons_[reason];
    }
    return best;
  }

  Status Failure() const {
    std::string text = "no engine can take it";
    const char* before = ": ";
    for (const auto& [reason, count] : reasons_) {
      text +=
          before + reason + " on " + std::to_string(count) + (count == 1 ? " engine" : " engines");
      before = "; ";
    }
    if (engines_.empty()) text += ": none answers";
    return {Code::kFailedPrecondition, text};
  }

 private:
  static std::string UnmetConditionReason(const char* kind, const classic::Judgement& judgement,
                                          bool require_soft) {
    const bool fits =
        judgement.fit == Fit::kYes || (judgement.fit == Fit::kIfNeeded && !require_soft);
    return fits ? "" : std::string(kind) + " " + judgement.missed->text + " is not satisfied";
  }

  // Returns a reason if one of the wanted objects exists, but only on other engines.
  std::string MissingObjectReason(const char* kind, const std::vector<std::string>& wanted,
                                  const EngineInventory& engine,
                                  std::set<std::string> EngineInventory::* objects) const {
    for (const std::string& name : wanted) {
      const auto has = [&](const EngineInventory& one) { return (one.*objects).contains(name); };
      if (!name.empty() && !has(engine) && std::ranges::any_of(engines_, has)) {
        return std::string(kind) + " " + name + " is not";
      }
    }
    return "";
  }

  std::string RejectionReason(const EngineInventory& engine, bool require_soft) const {
    if (engine.node.spec().availability() != classic::pb::NodeSpec::ACTIVE) {
      return "not available for new containers";
    }
    for (const PublishedPort& port : requirements_.ports) {
      for (const ContainerInfo& other : engine.containers) {
        const bool taken = !other.ended && std::any_of(other.ports.begin(), other.ports.end(),
                                                       [&port](const auto& its) {
                                                         return PortsCollide(port, its);
                                                       });
        if (taken) return "port " + std::to_string(port.number) + " is taken";
      }
    }
    const auto slots = classic::SlotsOf(engine.node);
    if (slots && CountActiveContainers(engine) >= *slots) return "all container slots are taken";
    if (std::string reason = MissingDependencyReason(engine); !reason.empty()) return reason;
    const auto& wishes = requirements_.wishes;
    std::string missed = UnmetConditionReason(
        "affinity",
        classic::Judge(
            wishes.affinities,
            [&](std::size_t i) { return AffinityMatches(wishes.affinities[i], engine); }),
        require_soft);
    if (!missed.empty()) return missed;
    missed = UnmetConditionReason("constraint",
                                  classic::Judge(wishes.constraints,
                                                 [&](std::size_t i) {
                                                   return classic::MatchesNode(
                                                       wishes.constraints[i], engine.node);
                                                 }),
                                  require_soft);
    if (!missed.empty()) return missed;
    return classic::IsListed(wishes.whitelists, engine.node) ? ""
                                                             : "the whitelist is not satisfied";
  }

  std::string MissingDependencyReason(const EngineInventory& engine) const {
    for (const std::string& name : requirements_.containers) {
      const bool there =
          std::any_of(engine.containers.begin(), engine.containers.end(),
                      [&name](const auto& one) { return IsContainerCalled(name, one); });
      if (!there) return "container " + name + " is not";
    }
    std::string reason =
        MissingObjectReason("network", requirements_.networks, engine, &EngineInventory::networks);
    if (reason.empty())
      reason =
          MissingObjectReason("volume", requirements_.volumes, engine, &EngineInventory::volumes);
    if (reason.empty())
      reason = MissingObjectReason("project", {requirements_.project}, engine,
                                   &EngineInventory::projects);
    return reason;
  }

  std::optional<std::int64_t> WeightOf(const EngineInventory& engine, std::string* reason) const {
    const auto& has = engine.node.description().resources();
    ResourceLoad cpus{has.nano_cpus(), 0};
    ResourceLoad memory{has.memory_bytes(), 0};
    for (const ContainerInfo& container : engine.containers) {
      if (container.ended) continue;
      cpus.Add(container.nano_cpus);
      memory.Add(container.memory);
    }
    const auto cpu_weight = cpus.PercentWith(requirements_.nano_cpus);
    const auto memory_weight = memory.PercentWith(requirements_.memory);
    if (cpu_weight && memory_weight) return *cpu_weight + *memory_weight;
    *reason = cpu_weight ? "not enough memory" : "not enough CPUs";
    return std::nullopt;
  }

  const Requirements& requirements_;
  const std::vector<EngineInventory>& engines_;
  std::map<std::string, int> reasons_;
};

}  // namespace

Result<std::size_t> ChooseEngine(const Requirements& requirements,
                                 const std::vector<EngineInventory>& engines) {
  EngineChooser chooser(requirements, engines);
  if (const auto best = chooser.Choose(true)) return *best;
  if (const auto best = chooser.Choose(false)) return *best;
  return chooser.Failure();
}

}  // namespace swarm::dockerapi
