#include "placing.h"

#include <algorithm>
#include <optional>
#include <tuple>

#include "classic/match.h"

namespace swarm::dockerapi {
namespace {

// An engine may promise this much more than it has, in percent.
constexpr std::int64_t kOvercommit = 5;

bool IsAnyAddress(const std::string& ip) { return ip.empty() || ip == "0.0.0.0" || ip == "::"; }

bool Collide(const HostPort& a, const HostPort& b) {
  return a.number == b.number && a.number != 0 && a.protocol == b.protocol &&
         (a.ip == b.ip || IsAnyAddress(a.ip) || IsAnyAddress(b.ip));
}

bool IsThere(const std::string& wanted, const Resident& container) {
  return container.name == wanted || (wanted.size() >= 4 && container.id.starts_with(wanted));
}

bool MatchesOnSite(const classic::Expression& wanted, const Site& site) {
  const classic::Pattern& value = wanted.value;
  if (wanted.key == "image") {
    return std::any_of(site.images.begin(), site.images.end(), [&value](const std::string& image) {
      return classic::MatchesImage(value, image);
    });
  }
  return std::any_of(site.containers.begin(), site.containers.end(), [&](const Resident& one) {
    if (wanted.key == "container") return value.Matches(one.id) || value.Matches(one.name);
    const auto label = one.labels.find(wanted.key);
    return label != one.labels.end() && value.Matches(label->second);
  });
}

std::size_t CountLiving(const Site& site) {
  return static_cast<std::size_t>(
      std::count_if(site.containers.begin(), site.containers.end(),
                    [](const Resident& container) { return !container.ended; }));
}

// What a site has and has promised.
struct Load {
  std::int64_t total = 0;
  std::int64_t used = 0;

  // The sum stops growing far above any total, so that it cannot overflow.
  void Add(std::int64_t more) { used = std::min(used + more, std::int64_t{1} << 55); }

  // In percent; nothing: there is no room for so much.
  std::optional<std::int64_t> With(std::int64_t more) const {
    if (more <= 0) return 100;
    const std::int64_t most = total + total * kOvercommit / 100;
    if (most <= 0 || used + more > most) return std::nullopt;
    return (used + more) * 100 / most;
  }
};

class Chooser {
 public:
  Chooser(const Needs& needs, const std::vector<Site>& sites) : needs_(needs), sites_(sites) {}

  // `wishes_too`: conditions that are only wishes must hold as well.
  std::optional<std::size_t> Choose(bool wishes_too) {
    reasons_.clear();
    std::optional<std::size_t> best;
    std::tuple<std::int64_t, std::size_t> lowest;
    for (std::size_t i = 0; i < sites_.size(); ++i) {
      const Site& site = sites_[i];
      std::string reason = WhyNot(site, wishes_too);
      if (reason.empty()) {
        const auto weight = WeightOf(site, &reason);
        const std::tuple cost(weight.value_or(0), CountLiving(site));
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
    if (sites_.empty()) text += ": none answers";
    return {Code::kFailedPrecondition, text};
  }

 private:
  static std::string Missed(const char* kind, const classic::Judgement& judgement,
                            bool wishes_too) {
    const bool fits =
        judgement.fit == Fit::kYes || (judgement.fit == Fit::kIfNeeded && !wishes_too);
    return fits ? "" : std::string(kind) + " " + judgement.missed->text + " does not hold";
  }

  // Such a thing exists, but not there.
  template <class Has>
  std::string Elsewhere(const char* kind, const std::vector<std::string>& wanted, const Site& site,
                        Has has) const {
    for (const std::string& name : wanted) {
      if (name.empty() || has(site, name)) continue;
      const bool exists = std::any_of(sites_.begin(), sites_.end(),
                                      [&](const Site& other) { return has(other, name); });
      if (exists) return std::string(kind) + " " + name + " is not";
    }
    return "";
  }

  std::string WhyNot(const Site& site, bool wishes_too) const {
    if (site.node.spec().availability() != classic::pb::NodeSpec::ACTIVE) {
      return "new work is not wanted";
    }
    for (const HostPort& port : needs_.ports) {
      for (const Resident& other : site.containers) {
        const bool taken =
            !other.ended && std::any_of(other.ports.begin(), other.ports.end(),
                                        [&port](const auto& its) { return Collide(port, its); });
        if (taken) return "port " + std::to_string(port.number) + " is taken";
      }
    }
    const auto slots = classic::SlotsOf(site.node);
    if (slots && CountLiving(site) >= *slots) return "all container slots are taken";
    if (std::string reason = WhyNotBeside(site); !reason.empty()) return reason;
    const auto& wishes = needs_.wishes;
    std::string missed = Missed(
        "affinity",
        classic::Judge(wishes.affinities,
                       [&](std::size_t i) { return MatchesOnSite(wishes.affinities[i], site); }),
        wishes_too);
    if (!missed.empty()) return missed;
    missed = Missed("constraint",
                    classic::Judge(wishes.constraints,
                                   [&](std::size_t i) {
                                     return classic::MatchesNode(wishes.constraints[i], site.node);
                                   }),
                    wishes_too);
    if (!missed.empty()) return missed;
    return classic::IsListed(wishes.whitelists, site.node) ? "" : "the whitelist does not hold";
  }

  std::string WhyNotBeside(const Site& site) const {
    for (const std::string& name : needs_.containers) {
      const bool there = std::any_of(site.containers.begin(), site.containers.end(),
                                     [&name](const auto& one) { return IsThere(name, one); });
      if (!there) return "container " + name + " is not";
    }
    const auto in = [](auto member) {
      return [member](const Site& one, const std::string& name) {
        const auto& all = one.*member;
        return std::find(all.begin(), all.end(), name) != all.end();
      };
    };
    std::string reason = Elsewhere("network", needs_.networks, site, in(&Site::networks));
    if (reason.empty()) reason = Elsewhere("volume", needs_.volumes, site, in(&Site::volumes));
    if (reason.empty()) reason = Elsewhere("project", {needs_.project}, site, in(&Site::projects));
    return reason;
  }

  std::optional<std::int64_t> WeightOf(const Site& site, std::string* reason) const {
    const auto& has = site.node.description().resources();
    Load cpus{has.nano_cpus(), 0};
    Load memory{has.memory_bytes(), 0};
    for (const Resident& container : site.containers) {
      if (container.ended) continue;
      cpus.Add(container.nano_cpus);
      memory.Add(container.memory);
    }
    const auto cpu_weight = cpus.With(needs_.nano_cpus);
    const auto memory_weight = memory.With(needs_.memory);
    if (cpu_weight && memory_weight) return *cpu_weight + *memory_weight;
    *reason = cpu_weight ? "memory is short" : "processors are short";
    return std::nullopt;
  }

  const Needs& needs_;
  const std::vector<Site>& sites_;
  std::map<std::string, int> reasons_;
};

}  // namespace

Result<std::size_t> Choose(const Needs& needs, const std::vector<Site>& sites) {
  Chooser chooser(needs, sites);
  if (const auto best = chooser.Choose(true)) return *best;
  if (const auto best = chooser.Choose(false)) return *best;
  return chooser.Failure();
}

}  // namespace swarm::dockerapi
