// Prints who may call each rpc method, and who answers it.
#include <absl/strings/str_join.h>

#include "describe.h"
#include "rpc/method_table.h"
#include "rules.h"
#include "swarmkit/v1/access.pb.h"

namespace swarm::frozen {

void DescribeRights(const Paths& sets) {
  for (const auto* method : MethodsOfNodes(sets)) {
    const std::string path = MethodPath(*method);
    const rpc::Method* known = rpc::MethodTable::Get().Find(path);
    const rpc::Method options = known != nullptr ? *known : rpc::Method();
    Fact(path, " nodes: [", absl::StrJoin(options.roles, ", "), "]",
         options.anonymous ? ", anonymous" : "", ", remote ", pb::Answer_Name(options.remote),
         ", local ", pb::Answer_Name(options.local));
    const auto rule = access::RuleFor(path);
    if (!rule || !rule->min_role) {
      Fact(path, " grants: none");
      continue;
    }
    Fact(path, " grants: ", access::RoleName(*rule->min_role),
         rule->check != nullptr ? ", request checked" : "",
         rule->check_later != nullptr ? ", later messages checked" : "",
         rule->filter != nullptr ? ", answer filtered" : "");
  }
}

}  // namespace swarm::frozen
