#include "model/namespaces.h"

#include <fmt/core.h>

#include <algorithm>
#include <utility>

#include "base/strings.h"
#include "model/networking.h"

namespace swarm::model {
namespace {

constexpr std::string_view kOwnerPrefix = "service:";

Status NamespaceError(const Workload& service, const option::Declaration& label,
                      std::string_view why) {
  return {Code::kInvalidArgument,
          fmt::format("label {}={}: {}", label.key, *service.TextOf(label), why)};
}

Status CheckJoin(const Workload& service, Namespace kind) {
  const auto& label = JoinOptionOf(kind);
  const auto refuse = [&](std::string_view why) { return NamespaceError(service, label, why); };
  if (service.stack().empty()) return refuse("only the services of one stack share namespaces");
  const std::string owner = OwnerOf(service, kind);
  if (owner.empty()) return refuse("use service:KEY, with the owner's key in the stack");
  if (owner == service.name()) return refuse("a service cannot join itself");
  if (Shares(service, kind)) return refuse("a service cannot share a namespace that it joins");
  if (kind != Namespace::kNetwork) return {};
  if (service.task().networks_size() > 0 || service.Has(option::kNetworkMode))
    return refuse("the service cannot have networks of its own; give them to " + owner);
  if (service.Has(option::kDomain))
    return refuse("the service cannot have a domain of its own; give it to " + owner);
  return {};
}

}  // namespace

std::string_view WordOf(Namespace kind) {
  return std::array{"network", "pid", "ipc"}[std::to_underlying(kind)];
}

const option::Option<std::string_view>& JoinOptionOf(Namespace kind) {
  const std::array options{&option::kJoinNetwork, &option::kJoinPid, &option::kJoinIpc};
  return *options[std::to_underlying(kind)];
}

std::string OwnerOf(const Workload& joiner, Namespace kind) {
  const std::string_view value = joiner.Value(JoinOptionOf(kind));
  if (!value.starts_with(kOwnerPrefix) || value == kOwnerPrefix || joiner.stack().empty())
    return "";
  return fmt::format("{}_{}", joiner.stack(), value.substr(kOwnerPrefix.size()));
}

std::vector<std::string> OwnersOf(const Workload& joiner) {
  std::vector<std::string> out;
  for (const Namespace kind : kNamespaces) {
    std::string owner = OwnerOf(joiner, kind);
    if (!owner.empty() && !std::ranges::contains(out, owner)) out.push_back(std::move(owner));
  }
  return out;
}

bool Joins(const Workload& service, Namespace kind) { return service.Has(JoinOptionOf(kind)); }

bool Joins(const Workload& service) {
  return std::ranges::any_of(kNamespaces, [&](Namespace kind) { return Joins(service, kind); });
}

bool Shares(const Workload& service, Namespace kind) {
  const std::string* kinds = service.TextOf(option::kShares);
  return kinds != nullptr && std::ranges::contains(base::SplitNonEmpty(*kinds, ","), WordOf(kind));
}

bool HasSharedNamespace(const Workload& service) {
  return service.Has(option::kShares) || Joins(service);
}

bool HasSharedNetwork(const Workload& service) {
  return Joins(service, Namespace::kNetwork) || Shares(service, Namespace::kNetwork);
}

bool MayChangeNetwork(const Workload& service) {
  return service.Value(option::kPrivileged) ||
         std::ranges::any_of(service.container().capability_add(), [](const std::string& given) {
           const std::string name = base::ToUpper(given);
           return name.ends_with("NET_ADMIN") || name == "ALL";
         });
}

// Names alone prove nothing: the stack "a" could name the service "a_b_c" of the stack "a_b".
bool Offers(const Workload& owner, const Workload& joiner, Namespace kind) {
  return !owner.stack().empty() && owner.stack() == joiner.stack() &&
         OwnerOf(joiner, kind) == owner.name() && Shares(owner, kind);
}

bool PairsWith(const Workload& joiner, std::uint64_t slot, std::uint64_t owner_slot) {
  return joiner.IsJob() || slot == owner_slot;
}

Status CheckNamespaces(const Workload& service) {
  for (const Namespace kind : kNamespaces) {
    if (Joins(service, kind)) SWARM_RETURN_IF_ERROR(CheckJoin(service, kind));
  }
  const std::string* kinds = service.TextOf(option::kShares);
  if (kinds == nullptr) return {};
  const auto known =
      std::ranges::count_if(kNamespaces, [&](Namespace kind) { return Shares(service, kind); });
  if (known == 0 || known != std::ssize(base::SplitNonEmpty(*kinds, ",")))
    return NamespaceError(service, option::kShares, "list some of network, pid and ipc");
  if (service.IsJob())
    return NamespaceError(service, option::kShares, "a job cannot share its namespaces");
  return {};
}

Status CheckNamespaces(const Service& service) {
  SWARM_RETURN_IF_ERROR(CheckNamespaces(static_cast<const Workload&>(service)));
  const pb::ServiceSpec& spec = service.spec();
  if (Joins(service, Namespace::kNetwork) && spec.endpoint().ports_size() > 0) {
    return NamespaceError(service, option::kJoinNetwork,
                          "the service cannot have ports of its own; give them to " +
                              OwnerOf(service, Namespace::kNetwork));
  }
  const bool overlaps = spec.update().order() == pb::UpdateConfig::START_FIRST ||
                        spec.rollback().order() == pb::UpdateConfig::START_FIRST;
  if (!overlaps || AllowsOverlap(service) || HasFixedAddress(service)) return {};
  return NamespaceError(service,
                        service.Has(option::kShares) ? option::kShares : option::kJoinNetwork,
                        "two tasks of a slot cannot have the namespace at once; use the order "
                        "stop-first for updates and rollbacks");
}

bool AllowsOverlap(const Workload& service) {
  return !service.Has(option::kShares) && !Joins(service, Namespace::kNetwork) &&
         !HasFixedAddress(service);
}

}  // namespace swarm::model
