#include "stacks/short_names.h"

#include <algorithm>
#include <vector>

#include "output/output.h"
#include "output/words.h"
#include "stacks/cluster_state.h"

namespace swarm::ctl {

Result<std::optional<pb::Service>> FindServiceByShortName(Client& client, const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const auto all, AllServices(client));
  // A deployment stores `container_name` as an alias.
  const auto has_alias = [&name](const pb::NetworkAttachmentConfig& use) {
    return std::ranges::count(use.aliases(), name) > 0;
  };
  std::optional<pb::Service> found;
  std::vector<std::string> names;
  for (const pb::Service& service : all.services()) {
    const std::string stack = StackOf(service);
    if (stack.empty() || (NameOf(service) != convert::ServiceName(stack, name) &&
                          std::ranges::none_of(service.spec().task().networks(), has_alias)))
      continue;
    found = service;
    names.push_back(NameOf(service));
  }
  if (names.size() < 2) return found;
  return Status(Code::kNotFound, Escaped("several services are called " + name + "; name one of " +
                                         Shortened(Join(names, ", "), 200)));
}

}  // namespace swarm::ctl
