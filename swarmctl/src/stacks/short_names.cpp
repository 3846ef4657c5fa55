#include "stacks/short_names.h"

#include <algorithm>
#include <vector>

#include "model/stack.h"
#include "output/output.h"
#include "output/words.h"
#include "stacks/cluster_state.h"
#include "stacks/stack_commands.h"

namespace swarm::ctl {

Result<std::optional<pb::Service>> FindServiceByShortName(Invocation& run,
                                                          const std::string& name) {
  SWARM_ASSIGN_OR_RETURN(const auto all, AllServices(run.client));
  const auto here = compose::ReadProjectName(SourcesOf(run));
  // A deployment stores `container_name` as an alias.
  const auto has_alias = [&name](const pb::NetworkAttachmentConfig& use) {
    return std::ranges::count(use.aliases(), name) > 0;
  };
  std::optional<pb::Service> found;
  std::vector<std::string> names;
  for (const pb::Service& service : all.services()) {
    const std::string& stack = model::StackOf(service);
    const bool is_key = NameOf(service) == convert::ServiceName(stack, name);
    if (stack.empty() ||
        (!is_key && std::ranges::none_of(service.spec().task().networks(), has_alias)))
      continue;
    // In the folder of a test stack, `exec db` must not enter the database of production.
    if (is_key && here.ok()) {
      if (stack == *here) return std::optional(service);
      continue;
    }
    found = service;
    names.push_back(NameOf(service));
  }
  if (names.size() < 2) return found;
  return Status(Code::kNotFound, Escaped("several services are called " + name + "; choose from " +
                                         Shortened(Join(names, ", "), 200)));
}

}  // namespace swarm::ctl
