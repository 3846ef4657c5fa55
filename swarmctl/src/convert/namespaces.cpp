// The forms `service:` and `container:` of the keys `network_mode`, `pid` and `ipc`. See
// model/namespaces.h.
#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <vector>

#include "base/strings.h"
#include "convert/conversion.h"
#include "model/namespaces.h"

namespace swarm::ctl::convert {
namespace {

using model::Namespace;

constexpr std::string_view kServiceForm = "service:";
constexpr std::string_view kContainerForm = "container:";

std::string KeyOfNamespace(Namespace kind) {
  return std::string(model::JoinOptionOf(kind).derived.compose_key);
}

// Returns the service that `joiner` names directly.
Result<ServiceDraft*> NamedService(const ServiceDraft& joiner, Namespace kind, Drafts& drafts) {
  const Fields given = joiner.fields[KeyOfNamespace(kind)];
  const std::string path = joiner.Path(KeyOfNamespace(kind));
  const std::string name = given.text().substr(given.text().find(':') + 1);
  if (given.text().starts_with(kServiceForm)) {
    if (const auto found = drafts.find(name); found != drafts.end()) return &found->second;
    return given.Error(fmt::format(
        "{}: service {} is not in the stack; define it, or enable its profile", path, name));
  }
  for (auto& [key, other] : drafts) {
    if (!name.empty() && other.fields["container_name"].text() == name) return &other;
  }
  return given.Error(
      fmt::format("{}: no service of this project has the container_name {}, and a service cannot "
                  "join other containers; move both services into one project",
                  path, name));
}

// Follows a chain of joiners to the service that has the namespace.
Result<ServiceDraft*> FindOwner(ServiceDraft& joiner, Namespace kind, Drafts& drafts) {
  ServiceDraft* owner = &joiner;
  for (std::set<ServiceDraft*> seen; NamesOtherService(owner->fields[KeyOfNamespace(kind)]);) {
    if (!seen.insert(owner).second) {
      return joiner.fields[KeyOfNamespace(kind)].Error(
          joiner.Path(KeyOfNamespace(kind)) +
          " leads in a circle; one of the services must have the namespace itself");
    }
    SWARM_ASSIGN_OR_RETURN(owner, NamedService(*owner, kind, drafts));
  }
  return owner;
}

Status CheckNoOwnNetwork(const ServiceDraft& joiner, const ServiceDraft& owner) {
  for (const char* key : {"networks", "ports", "expose", "hostname", "dns", "extra_hosts", "links",
                          "external_links", "mac_address"}) {
    const Fields given = joiner.fields[key];
    if (given.text().empty() && given.items().empty() && given.entries().empty()) continue;
    return given.Error(fmt::format("{} cannot be combined with network_mode: {}; move it to {}",
                                   joiner.Path(key), joiner.fields["network_mode"].text(),
                                   owner.key));
  }
  if (!model::Of(joiner.out.spec).Has(option::kDomain)) return {};
  return joiner.fields["network_mode"].Error(
      fmt::format("service {} has the network of {}, so move the label {} to that service",
                  joiner.key, owner.key, option::kDomain.key));
}

Status CheckPair(const ServiceDraft& joiner, const ServiceDraft& owner, Namespace kind) {
  const Fields given = joiner.fields[KeyOfNamespace(kind)];
  const auto refuse = [&](std::string_view why) {
    return given.Error(fmt::format("{}: {}", joiner.Path(KeyOfNamespace(kind)),
                                   fmt::format(fmt::runtime(why), owner.key)));
  };
  const model::Service own = model::Of(joiner.out.spec);
  const model::Service other = model::Of(owner.out.spec);
  if (other.IsJob()) return refuse("{} runs to completion, so it has no namespace to share");
  if (kind == Namespace::kIpc && !owner.fields["ipc"].text().empty() &&
      owner.fields["ipc"].text() != "shareable")
    return refuse("{} does not share its IPC namespace; give it `ipc: shareable`");
  if (own.Value(option::kExecutor) != other.Value(option::kExecutor))
    return refuse("{} has another executor; give both services the same label swarm.executor");
  if (own.IsJob()) return {};
  if (own.IsGlobal() != other.IsGlobal())
    return refuse("{} has another deploy.mode; give both services the same mode");
  if (own.spec().replicated().replicas() > other.spec().replicated().replicas() ||
      own.Has(option::kAutoscaleMax))
    return refuse("each replica needs a replica of {}; give both services the same fixed number");
  return {};
}

// Returns false if the owner's namespace is not the machine's. Otherwise the joiner asks for that
// namespace directly, and needs the same permission.
bool JoinHost(const ServiceDraft& owner, Namespace kind, ServiceDraft& joiner) {
  if (owner.fields[KeyOfNamespace(kind)].text() != "host") return false;
  if (kind == Namespace::kNetwork) {
    *joiner.task().mutable_networks() = owner.out.spec.task().networks();
  } else {
    option::kContainerKey.Set(joiner.container().mutable_labels(), "host", model::WordOf(kind));
  }
  return true;
}

void Tie(ServiceDraft& owner, Namespace kind, const std::string& place, ServiceDraft& joiner) {
  joiner.out.needs.try_emplace(owner.key, Need{place});
  if (kind == Namespace::kNetwork) {
    // As under Compose, a change of these replaces the tasks of both services.
    joiner.container().set_hostname(owner.container().hostname());
    joiner.container().clear_dns_config();
  }
  if (JoinHost(owner, kind, joiner)) return;
  const model::Service offered = model::Of(owner.out.spec);
  model::JoinOptionOf(kind).Set(
      joiner.container().mutable_labels(),
      fmt::format("{}{}", kServiceForm, offered.name().substr(offered.stack().size() + 1)));
  std::vector<std::string> words;
  for (const Namespace one : model::kNamespaces) {
    if (one == kind || model::Shares(offered, one)) words.emplace_back(model::WordOf(one));
  }
  option::kShares.Set(owner.labels(), base::Join(words, ","));
}

// Returns the name of the service that chooses the node.
Result<std::string> FindLeadingService(const ServiceDraft& service,
                                       const std::map<std::string, const ServiceDraft*>& by_name,
                                       int depth = 0) {
  constexpr int kLongestChain = 3;
  if (depth > kLongestChain) {
    return service.fields.Error("too many services join the namespaces of one another around " +
                                service.key + "; let them all name one service");
  }
  std::set<std::string> leading;
  for (const std::string& owner : model::OwnersOf(model::Of(service.out.spec))) {
    SWARM_ASSIGN_OR_RETURN(const std::string one,
                           FindLeadingService(*by_name.at(owner), by_name, depth + 1));
    leading.insert(one);
  }
  if (leading.size() < 2) return leading.empty() ? service.key : *leading.begin();
  return service.fields.Error(fmt::format(
      "service {} joins namespaces of {} and of {}, which may run on different nodes; let one of "
      "them join a namespace of the other",
      service.key, *leading.begin(), *leading.rbegin()));
}

Status CheckStopsFirst(const ServiceDraft& service) {
  if (model::AllowsOverlap(model::Of(service.out.spec))) return {};
  for (const std::string key : {"update_config", "rollback_config"}) {
    if (const Fields order = service.fields["deploy"][key]["order"];
        order.text() == "start-first") {
      return order.Error(service.Path("deploy." + key + ".order") +
                         ": two tasks of a slot cannot have a shared namespace at once; use "
                         "stop-first");
    }
  }
  return {};
}

// These labels would skip the checks above.
Status CheckNoOwnLabels(const ServiceDraft& service) {
  if (!model::HasSharedNamespace(model::Of(service.out.spec))) return {};
  return service.fields.Error(
      fmt::format("service {} has the label {} or swarm.join; write network_mode, pid or ipc with "
                  "service:NAME instead",
                  service.key, option::kShares.key));
}

}  // namespace

bool NamesOtherService(const Fields& given) {
  return given.text().starts_with(kServiceForm) || given.text().starts_with(kContainerForm);
}

Status ConvertNamespaces(Drafts& drafts) {
  for (const auto& [key, service] : drafts) SWARM_RETURN_IF_ERROR(CheckNoOwnLabels(service));
  for (auto& [key, joiner] : drafts) {
    for (const Namespace kind : model::kNamespaces) {
      const Fields given = joiner.fields[KeyOfNamespace(kind)];
      if (!NamesOtherService(given)) continue;
      SWARM_ASSIGN_OR_RETURN(ServiceDraft* const owner, FindOwner(joiner, kind, drafts));
      if (kind == Namespace::kNetwork) SWARM_RETURN_IF_ERROR(CheckNoOwnNetwork(joiner, *owner));
      if (owner->fields[KeyOfNamespace(kind)].text() != "host")
        SWARM_RETURN_IF_ERROR(CheckPair(joiner, *owner, kind));
      Tie(*owner, kind, given.place(), joiner);
    }
  }
  std::map<std::string, const ServiceDraft*> by_name;
  for (const auto& [key, service] : drafts)
    by_name[service.out.spec.annotations().name()] = &service;
  for (const auto& [key, service] : drafts) {
    SWARM_RETURN_IF_ERROR(FindLeadingService(service, by_name).status());
    SWARM_RETURN_IF_ERROR(CheckStopsFirst(service));
  }
  return {};
}

}  // namespace swarm::ctl::convert
