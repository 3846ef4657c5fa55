#include "quota.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <set>
#include <utility>
#include <vector>

#include "base/ip_address.h"
#include "base/strings.h"
#include "base/units.h"
#include "constraint/constraint.h"
#include "constraint/needs.h"
#include "domains/label.h"
#include "grant_table.h"
#include "model/service.h"
#include "ownership.h"

namespace swarm::access {
namespace quota {

// Amounts are doubles, so that no replica count can make a product overflow.
constexpr double kLargest = 1e18;
constexpr double kNano = 1e9;

enum class Unit : unsigned char { kCount, kCpus, kBytes };

struct Resource {
  const char* name;
  Unit unit;
  bool takes_share;  // a limit may be a percentage of the total
  const char* default_limit;
  const char* noun;
  const char* remedy;
};

constexpr std::array<Resource, 6> kResources = {{
    {"tasks", Unit::kCount, false, "1000", "tasks", "lower the replicas or swarm.autoscale.max"},
    {"cpus", Unit::kCpus, true, "75%", "reserved CPUs", "lower the reservations or replicas"},
    {"memory", Unit::kBytes, true, "75%", "of reserved memory",
     "lower the reservations or replicas"},
    {"addresses", Unit::kCount, true, "75%", "addresses",
     "lower the replicas or swarm.autoscale.max"},
    {kImages, Unit::kBytes, false, "50GiB", "of loaded images",
     "remove images with `swarmctl image rm`"},
    {kStreams, Unit::kCount, false, "160", "open streams at this manager",
     "close some exec, cp or port-forward sessions"},
}};

const Resource* FindResource(std::string_view name) {
  const auto* found =
      std::ranges::find_if(kResources, [name](const Resource& one) { return one.name == name; });
  return found == kResources.end() ? nullptr : found;
}

// Parses a limit. `whole` is the total to which a percentage refers. Returns nullopt if the text is
// not a valid limit.
std::optional<double> Parse(const Resource& resource, std::string_view text, double whole) {
  const bool share = resource.takes_share && text.ends_with('%');
  if (share) text.remove_suffix(1);
  if (!share && resource.unit == Unit::kBytes) {
    const auto bytes = base::ParseSize(text, base::SizeSyntax::kDocker);
    return bytes ? std::optional(static_cast<double>(*bytes)) : std::nullopt;
  }
  double number = -1;
  const char* const end = std::to_address(text.end());
  const auto read = std::from_chars(std::to_address(text.begin()), end, number);
  if (read.ptr != end || !std::isfinite(number) || number < 0) return std::nullopt;
  if (share) return number <= 100 ? std::optional(std::floor(whole * number / 100)) : std::nullopt;
  if (resource.unit == Unit::kCpus) return std::round(number * kNano);
  return number == std::floor(number) ? std::optional(number) : std::nullopt;
}

// Formats an amount in the syntax of a limit. Rounds up, so that such a limit admits the amount.
std::string Text(const Resource& resource, double amount) {
  constexpr std::array<const char*, 5> kUnits = {"B", "KiB", "MiB", "GiB", "TiB"};
  std::size_t unit = 0;
  if (resource.unit == Unit::kCpus) amount /= kNano;
  for (; resource.unit == Unit::kBytes && amount >= 1024 && unit + 1 < kUnits.size(); ++unit) {
    amount /= 1024;
  }
  std::array<char, 40> digits{};
  (void)std::snprintf(digits.data(), digits.size(), "%.15g", std::ceil(amount * 100 - 1e-9) / 100);
  return std::string(amount == 0 ? "0" : digits.data()) +
         (resource.unit == Unit::kBytes ? kUnits.at(unit) : "");
}

// The resource, and for addresses the name of their network.
using Key = std::pair<std::string, std::string>;
using Amounts = std::map<Key, double>;

// Adds up the resources that the services of one grant may use.
class Account {
 public:
  Account(const api::Grant& grant, const Reader& objects) : grant_(grant), objects_(objects) {
    holder_.stacks.assign(grant.stacks().begin(), grant.stacks().end());
    if (auto nodes = objects.Find<pb::Node>(By::All()); nodes.ok()) nodes_ = *std::move(nodes);
    for (const auto& node : nodes_) {
      const pb::Resources& has = node->description().resources();
      totals_[{"cpus", ""}] += static_cast<double>(has.nano_cpus());
      totals_[{"memory", ""}] += static_cast<double>(has.memory_bytes());
    }
  }

  std::vector<std::shared_ptr<const pb::Service>> Services() const {
    auto all = objects_.Find<pb::Service>(By::All());
    if (!all.ok()) return {};
    std::erase_if(*all, [this](const auto& one) { return !Owns(one->spec().annotations()); });
    return *std::move(all);
  }

  void Add(const pb::ServiceSpec& spec, Amounts* sum) {
    const double tasks = TasksOf(spec);
    const pb::Resources& reserved = spec.task().resources().reservations();
    (*sum)[{"tasks", ""}] += tasks;
    (*sum)[{"cpus", ""}] += tasks * std::max(0.0, static_cast<double>(reserved.nano_cpus()));
    (*sum)[{"memory", ""}] += tasks * std::max(0.0, static_cast<double>(reserved.memory_bytes()));
    const double own = spec.endpoint().mode() == pb::EndpointSpec::VIP ? 1 : 0;
    // Each domain target takes one of the routing mesh's ports, which all grants share. Ports have
    // no limit of their own, so each target after the first counts as an ingress address.
    if (const auto ports = domains::TargetsOf(spec).size(); ports > 1 && !Ingress().empty()) {
      (*sum)[{"addresses", Ingress()}] += static_cast<double>(ports - 1);
    }
    const double addresses = own + tasks +
                             std::max(ExtraTasksInUpdate(spec.update(), tasks),
                                      ExtraTasksInUpdate(spec.rollback(), tasks));
    for (const std::string& network : SharedNetworksOf(spec)) {
      (*sum)[{"addresses", network}] += addresses;
    }
  }

  // Returns nullopt if there is no limit, or if it is a percentage of a total that is still
  // unknown.
  std::optional<double> Limit(const Key& key) {
    const auto text = grant_.limits().find(key.first);
    if (text == grant_.limits().end()) return std::nullopt;
    if (text->second.ends_with('%') && totals_[key] <= 0) return std::nullopt;
    // An unparsable limit, which can only have been written by hand, counts as 0.
    return Parse(*FindResource(key.first), text->second, totals_[key]).value_or(0);
  }

 private:
  bool Owns(const pb::Annotations& object) const { return holder_.Sees(model::StackOf(object)); }

  // Returns the most tasks that the service can have without another call by its deployer.
  double TasksOf(const pb::ServiceSpec& spec) const {
    if (model::Of(spec).IsGlobal()) {
      const auto constraints = constraint::Parse(spec.task().placement().constraints());
      return static_cast<double>(std::ranges::count_if(nodes_, [&](const auto& node) {
        return !constraints.ok() || constraint::Match(*constraints, *node);
      }));
    }
    if (spec.has_replicated_job()) {
      const auto total = spec.replicated_job().total_completions();
      const auto at_once = spec.replicated_job().max_concurrent();
      return static_cast<double>(at_once == 0 ? total : std::min(at_once, total));
    }
    return static_cast<double>(
        std::max(spec.replicated().replicas(), model::Of(spec).Value(option::kAutoscaleMax)));
  }

  // Returns how many new tasks hold addresses alongside the old tasks during an update.
  static double ExtraTasksInUpdate(const pb::UpdateConfig& update, double tasks) {
    if (update.order() != pb::UpdateConfig::START_FIRST) return 0;
    const auto step = static_cast<double>(update.parallelism());
    return step == 0 ? tasks : std::min(step, tasks);
  }

  std::set<std::string> SharedNetworksOf(const pb::ServiceSpec& spec) {
    std::set<std::string> names;
    for (const pb::NetworkAttachmentConfig* attachment : AttachmentsOf(spec)) {
      const auto network = objects_.Get<pb::Network>(attachment->target());
      if (network && !IsHostNetwork(*network) && !Owns(network->spec().annotations())) {
        names.insert(NoteNetworkSize(*network));
      }
    }
    if (constraint::UsesIngress(spec) && !Ingress().empty()) {
      names.insert(Ingress());
    }
    return names;
  }

  const std::string& Ingress() {
    if (ingress_) return *ingress_;
    std::string name;
    if (const auto networks = objects_.Find<pb::Network>(By::All()); networks.ok()) {
      for (const auto& network : *networks) {
        if (network->spec().ingress()) name = NoteNetworkSize(*network);
      }
    }
    return ingress_.emplace(std::move(name));
  }

  // Stores the number of the network's IPv4 addresses in `totals_`, and returns the network's name.
  const std::string& NoteNetworkSize(const pb::Network& network) {
    double size = 0;
    for (const pb::IPAMConfig& config : network.ipam().configs()) {
      const auto subnet =
          base::IpPrefix::Parse(config.range().empty() ? config.subnet() : config.range());
      if (subnet && subnet->address.bits() == 32) size += std::ldexp(1, 32 - subnet->bits);
    }
    const std::string& name = network.spec().annotations().name();
    totals_[{"addresses", name}] = size;
    return name;
  }

  const api::Grant& grant_;
  const Reader& objects_;
  Caller holder_;
  std::vector<std::shared_ptr<const pb::Node>> nodes_;
  Amounts totals_;  // the totals to which percentages refer
  std::optional<std::string> ingress_;
};

}  // namespace quota

Status CheckQuota(const Caller& caller, const Reader& objects, const pb::ServiceSpec& spec) {
  if (caller.kind != Caller::Kind::kGrant) return Status::Ok();
  const auto grant = FindGrant(objects, caller.name);
  if (!grant || grant->limits().empty()) return Status::Ok();
  quota::Account account(*grant, objects);
  const std::string& name = spec.annotations().name();
  quota::Amounts added;
  account.Add(spec, &added);
  quota::Amounts kept;
  quota::Amounts freed;
  for (const auto& service : account.Services()) {
    const bool is_replaced = base::EqualsIgnoreCase(service->spec().annotations().name(), name);
    account.Add(service->spec(), is_replaced ? &freed : &kept);
  }
  for (const auto& [key, amount] : added) {
    const auto limit = account.Limit(key);
    if (!limit || amount <= freed[key] || kept[key] + amount <= *limit) continue;
    return OverLimit(caller.name, key.first, kept[key] + amount, *limit, key.second)
        .WithContext("service " + name);
  }
  return Status::Ok();
}

Limits DefaultLimits() {
  Limits limits;
  for (const quota::Resource& resource : quota::kResources) {
    limits[resource.name] = resource.default_limit;
  }
  return limits;
}

Status ChangeLimits(const Limits& changes, Limits* limits) {
  constexpr std::size_t kMaxTextSize = 24;
  for (const auto& [name, text] : changes) {
    const quota::Resource* resource = quota::FindResource(name);
    if (resource != nullptr && text == "none") {
      limits->erase(name);
    } else if (resource != nullptr && text.size() <= kMaxTextSize &&
               quota::Parse(*resource, text, 0)) {
      (*limits)[name] = text;
    } else {
      return {Code::kInvalidArgument,
              "\"" + name.substr(0, 40).append("=").append(text, 0, 40) +
                  "\" is not a valid limit\nhint: write tasks=200, cpus=2.5, memory=8GiB, "
                  "addresses=50, images=10GiB or streams=20. Each can be none, and cpus, memory "
                  "and addresses can be a share such as 50%"};
    }
  }
  return Status::Ok();
}

std::optional<double> LimitOf(const api::Grant& grant, const std::string& resource) {
  const auto text = grant.limits().find(resource);
  if (text == grant.limits().end()) return std::nullopt;
  return quota::Parse(*quota::FindResource(resource), text->second, 0).value_or(0);
}

Status OverLimit(const std::string& grant, const std::string& resource, double wanted, double limit,
                 const std::string& network) {
  const quota::Resource& kind = *quota::FindResource(resource);
  const std::string amount = quota::Text(kind, wanted);
  // Say "at least" for images, because an archive's size is unknown until its upload is complete.
  const bool at_least = resource == kImages;
  // Not ResourceExhausted: clients take that code to mean an oversized message, or they retry.
  return {Code::kFailedPrecondition,
          "the grant " + grant + " would have " + (at_least ? "at least " : "") + amount + " " +
              kind.noun + (network.empty() ? "" : " on the network " + network) +
              ", and its limit is " + quota::Text(kind, limit) + "\nhint: " + kind.remedy +
              ", or ask an administrator to run `swarmctl access update " + grant + " --limit " +
              resource + "=" + (at_least ? "SIZE" : amount) + "`"};
}

void DescribeQuotas(const api::Grant& grant, const Reader& objects,
                    const std::map<std::string, double>& measured, api::GetGrantResponse* out) {
  quota::Account account(grant, objects);
  quota::Amounts used;
  for (const auto& service : account.Services()) account.Add(service->spec(), &used);
  for (const auto& [resource, amount] : measured) used[{resource, ""}] = amount;
  for (const quota::Resource& resource : quota::kResources) {
    const auto is_it = [&](const auto& entry) { return entry.first.first == resource.name; };
    if (std::ranges::none_of(used, is_it)) used[{resource.name, ""}] = 0;
    const auto written = grant.limits().find(resource.name);
    for (const auto& [key, amount] : used) {
      if (key.first != resource.name) continue;
      api::GetGrantResponse::Quota& row = *out->add_quotas();
      row.set_resource(key.first);
      row.set_network(key.second);
      row.set_used(static_cast<std::uint64_t>(std::min(amount, quota::kLargest)));
      row.set_used_text(quota::Text(resource, amount));
      row.set_limit_text(written == grant.limits().end() ? "none" : written->second);
      const auto limit = account.Limit(key);
      if (!limit) continue;
      row.set_limited(true);
      row.set_limit(static_cast<std::uint64_t>(std::min(*limit, quota::kLargest)));
      const bool share = row.limit_text().ends_with('%');
      row.set_limit_text(quota::Text(resource, *limit) +
                         (share ? " (" + written->second + ")" : ""));
    }
  }
}

}  // namespace swarm::access
