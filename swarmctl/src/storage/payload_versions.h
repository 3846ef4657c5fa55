// The versions of one secret or config (service/payload_version.h). `Kind` is Secrets or Configs.
#pragma once

#include <algorithm>
#include <string>
#include <vector>

#include "manager/payloads.h"
#include "service/payload_version.h"

namespace swarm::ctl {

// Returns all versions of the name, the current one first.
template <class Kind>
Result<std::vector<typename Kind::Object>> VersionsOf(Client& client, const std::string& name) {
  typename Kind::ListRequest request;
  request.mutable_filters()->add_name_prefixes(name);
  SWARM_ASSIGN_OR_RETURN(auto versions, Kind::List(client, request));
  std::erase_if(versions, [&name](const auto& one) { return services::NameInStack(one) != name; });
  if (versions.empty()) return versions;
  const std::string current = services::CurrentVersions(versions).front().id();
  std::ranges::stable_partition(versions, [&](const auto& one) { return one.id() == current; });
  return versions;
}

// Like Kind::Find, but a name that was given a new value means that value.
template <class Kind>
Result<typename Kind::Object> FindCurrent(Client& client, const std::string& text,
                                          Purpose purpose) {
  SWARM_ASSIGN_OR_RETURN(auto object, Kind::Find(client, text, purpose));
  if (!services::IsReplaced(object) || services::NameInStack(object) != text) return object;
  SWARM_ASSIGN_OR_RETURN(const auto versions, VersionsOf<Kind>(client, text));
  return versions.empty() ? object : versions.front();
}

// Whether the service's present specification refers to the object.
template <class Kind>
bool Uses(pb::ServiceSpec spec, const typename Kind::Object& object) {
  return std::ranges::any_of(*Kind::Uses(&spec),
                             [&object](const auto& use) { return Kind::IdOf(use) == object.id(); });
}

}  // namespace swarm::ctl
