// The keys `container_name` and `links`, which become aliases of services, and `external_links`.
#include <absl/strings/str_cat.h>

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "convert/conversion.h"
#include "output/words.h"

namespace swarm::ctl::convert {
namespace {

// Maps a network and a lower-case name to the keys of the services that answer to that name.
using NameOwners = std::map<std::pair<std::string, std::string>, std::set<std::string>>;

void AddAlias(const std::string& name, pb::NetworkAttachmentConfig* use) {
  if (std::ranges::count(use->aliases(), name) == 0) use->add_aliases(name);
}

void AddContainerName(ServiceDraft& service) {
  const std::string& name = service.fields["container_name"].text();
  if (name.empty()) return;
  option::kContainerName.Set(service.container().mutable_labels(), name);
  for (auto& use : *service.task().mutable_networks()) {
    if (TakesAliases(use.target())) AddAlias(name, &use);
  }
}

// A link to a container on a shared network only adds a name for it. Without a second name, it
// asks for nothing.
Status CheckExternalLinks(const ServiceDraft& service) {
  for (const config::Node& item : service.fields["external_links"].items()) {
    const Fields link(item);
    const std::string container = link.text().substr(0, link.text().find(':'));
    const std::string name = link.text().substr(link.text().find(':') + 1);
    if (name == container) continue;
    return link.Error(absl::StrCat(service.Path("external_links"), " cannot give ", container,
                                   " another name; add ", name,
                                   " to its own aliases on the shared network"));
  }
  return Status::Ok();
}

// `link` is "SERVICE" or "SERVICE:NAME".
Status AddLink(Conversion& all, const Fields& link, ServiceDraft& service, Drafts& drafts,
               NameOwners& owners) {
  const std::size_t colon = link.text().find(':');
  const std::string key = link.text().substr(0, colon);
  const std::string name = link.text().substr(colon + 1);
  const std::string path = service.Path("links");
  if (key.empty() || name.empty() || name.contains(':')) {
    return link.Error(absl::StrCat(path, ": write SERVICE or SERVICE:NAME, not ", link.text()));
  }
  const auto linked = drafts.find(key);
  if (linked == drafts.end()) {
    return link.Error(absl::StrCat(path, ": service ", key,
                                   " is not in the stack; define it, or enable its profile"));
  }
  if (key != service.key)
    service.out.needs.try_emplace(key, Need{.place = link.place(), .restart = true});
  bool added = false;
  for (auto& use : *linked->second.task().mutable_networks()) {
    if (!TakesAliases(use.target()) ||
        !std::ranges::contains(service.task().networks(), use.target(),
                               &pb::NetworkAttachmentConfig::target))
      continue;
    // Under Compose only the linking container knows the link's name. Here the name is an alias
    // that the whole network sees, so it must not name another service already.
    std::set<std::string>& named = owners[{use.target(), ToLower(name)}];
    if (!named.empty() && !named.contains(key)) {
      return link.Error(absl::StrCat(path, ": ", name, " already names the service ",
                                     *named.begin(), " on network ", use.target(),
                                     "; choose another name, or separate networks"));
    }
    if (named.insert(key).second) use.add_aliases(name);
    added = true;
  }
  if (!added) {
    all.Warn(link,
             absl::StrCat(path, ": ", name, " cannot be resolved, because the two services share ",
                          "no network with DNS names; add a shared network under networks"));
  }
  return Status::Ok();
}

}  // namespace

Status ConvertAliases(Conversion& all, Drafts& drafts) {
  NameOwners owners;
  for (auto& [key, service] : drafts) {
    SWARM_RETURN_IF_ERROR(CheckExternalLinks(service));
    AddContainerName(service);
    for (const auto& use : service.task().networks()) {
      for (const std::string& name : use.aliases()) {
        owners[{use.target(), ToLower(name)}].insert(key);
      }
    }
  }
  for (auto& [key, service] : drafts) {
    for (const config::Node& link : service.fields["links"].items()) {
      SWARM_RETURN_IF_ERROR(AddLink(all, Fields(link), service, drafts, owners));
    }
  }
  return Status::Ok();
}

}  // namespace swarm::ctl::convert
