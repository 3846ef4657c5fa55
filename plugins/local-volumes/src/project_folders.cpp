#include "project_folders.h"

#include <algorithm>
#include <string>

#include "claims.h"
#include "model/service.h"
#include "users.h"

namespace swarm::local_volumes {

pb::ServiceSpec WithNode(pb::ServiceSpec spec, const std::string& former,
                         const std::string& present) {
  const std::string prefix = model::ProjectPathValue(former, "");
  for (auto& [key, value] : *spec.mutable_annotations()->mutable_labels()) {
    if (option::kProjectPath.Covers(key) && value.starts_with(prefix))
      value = model::ProjectPathValue(present, value.substr(prefix.size()));
  }
  std::ranges::replace(*spec.mutable_task()->mutable_placement()->mutable_constraints(),
                       "node.id==" + former, "node.id==" + present);
  return spec;
}

std::optional<pb::ServiceSpec> FollowProjectFolders(const Reader& store,
                                                    const pb::Service& service) {
  for (const auto& [former, folder] : model::Of(service).ProjectPaths()) {
    // Change nothing while the former node is up or still has the folder's current record. That
    // record moves to the new node once the new node has listed the folder.
    const auto old = GetCopy(store, folder, former);
    if (StateOfNode(store, former) < Copy::DOWN || (old && IsCurrent(*old))) continue;
    const NodePtr node = store.Get<pb::Node>(former);
    for (const Copy& copy : RankedCopies(store, folder)) {
      // If the old record remains, a restore has moved its claims to the new copy, and a rollback
      // has since put the lost node's ID back into the service. Otherwise match by hostname. The
      // recovery of a cluster appends "-lost" to the hostnames of its former nodes.
      const bool replaces_old_copy = old ? IsClaimedBy(copy, ServiceName(service))
                                         : !node || HostnameOf(*node) == copy.hostname() ||
                                               HostnameOf(*node).ends_with("-lost");
      if (!replaces_old_copy) continue;
      if (copy.stack() == model::StackOf(service) || IsClaimedBy(copy, ServiceName(service)))
        return WithNode(service.spec(), former, copy.node_id());
    }
  }
  return std::nullopt;
}

}  // namespace swarm::local_volumes
