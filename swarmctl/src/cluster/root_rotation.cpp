#include "cluster/root_rotation.h"

#include <vector>

#include "output/words.h"
#include "pki/certificate.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {

Result<std::string> RotationText(Client& client, const pb::Cluster& cluster) {
  constexpr std::size_t kMostNamed = 5;
  const std::string text = "in progress";
  const auto root = pki::ParseCertificates(cluster.root_ca().root_rotation().ca_cert());
  if (!root.ok()) return text;
  const std::string subject = root->front().SubjectDer();
  const std::string key = root->front().PublicKeyDer();
  SWARM_ASSIGN_OR_RETURN(const auto nodes,
                         client.Call(pb::Control::kListNodes, pb::ListNodesRequest()));
  std::vector<std::string> waiting;
  for (const pb::Node& node : nodes.nodes()) {
    const pb::NodeTLSInfo& reported_tls = node.description().tls_info();
    if (reported_tls.cert_issuer_subject() == subject &&
        reported_tls.cert_issuer_public_key() == key)
      continue;
    const std::string& name = node.description().hostname();
    waiting.push_back((name.empty() ? node.id() : name) +
                      (node.status().state() == pb::NodeStatus::DOWN ? " (DOWN)" : ""));
  }
  if (waiting.empty()) return text;
  const std::size_t more = waiting.size() > kMostNamed ? waiting.size() - kMostNamed : 0;
  waiting.resize(waiting.size() - more);
  return text + "; waits for " + Join(waiting, ", ") +
         (more > 0 ? " and " + std::to_string(more) + " more" : "");
}

}  // namespace swarm::ctl
