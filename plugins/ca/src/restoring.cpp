#include "restoring.h"

#include <algorithm>
#include <utility>

#include "cluster_root.h"
#include "pki/certificate.h"
#include "pki/key_file.h"
#include "pki/node_files.h"
#include "swarm/files.h"

namespace swarm::ca {
namespace {

// Returns the manager that the former certificate names, or the first manager if there is no
// certificate.
Result<std::string> RestoredNode(const Result<std::string>& certificate, const pb::Cluster& cluster,
                                 const std::vector<std::string>& managers,
                                 const std::string& state_dir) {
  const auto chain = pki::ParseCertificates(certificate.ok() ? *certificate : "");
  if (!chain.ok()) return managers.front();
  const pki::Subject& subject = chain->front().subject();
  const bool same_cluster = subject.organization == cluster.id();
  if (same_cluster && std::ranges::count(managers, subject.common_name) > 0)
    return subject.common_name;
  return Status(
      Code::kFailedPrecondition,
      std::string(same_cluster ? "this node was not a manager when the backup was made"
                               : "this node is not in the cluster that the backup came from") +
          "\n"
          "hint: restore the backup on one of its managers, or on a new machine. To use "
          "this node and stop its tasks, remove certificates, raft and state.json from " +
          state_dir);
}

bool IsOfAManager(const std::string& certificate) {
  const auto chain = pki::ParseCertificates(certificate);
  return chain.ok() && std::ranges::count(chain->front().subject().units, pki::kManagerUnit) > 0;
}

}  // namespace

Status RestoreCertificate(Runtime& runtime, const std::string& state_dir, const std::string& kek,
                          const pb::Cluster& cluster, const std::vector<std::string>& managers,
                          const std::string& former) {
  const pki::NodeFiles before(runtime.files(), former);
  Result<std::string> certificate = Status(Code::kNotFound, "there is no former certificate");
  if (!former.empty()) certificate = ReadFile(runtime.files(), before.CertificatePath());
  SWARM_ASSIGN_OR_RETURN(const std::string node_id,
                         RestoredNode(certificate, cluster, managers, state_dir));
  const WallTime now = runtime.clock().Now();
  SWARM_ASSIGN_OR_RETURN(const pki::RootCa root, RootOf(cluster.root_ca(), now));
  SWARM_ASSIGN_OR_RETURN(pki::PrivateKey key, pki::PrivateKey::Generate());
  if (root.CanSign()) {
    SWARM_ASSIGN_OR_RETURN(certificate, SignManager(cluster, node_id, key, now));
  } else if (certificate.ok() && IsOfAManager(*certificate)) {
    SWARM_ASSIGN_OR_RETURN(const std::string pem, ReadFile(runtime.files(), before.KeyPath()));
    SWARM_ASSIGN_OR_RETURN(const pki::KeyFile file, pki::KeyFile::Parse(pem, kek));
    key = file.key;
  } else {
    return {Code::kFailedPrecondition,
            "the key of the cluster's root certificate is held by an external CA, so this node "
            "cannot issue itself a certificate\n"
            "hint: copy the folder certificates of one of the managers to " +
                state_dir + ", and start again"};
  }
  const pki::KeyFile file{std::move(key), {}, false};
  SWARM_ASSIGN_OR_RETURN(const std::string key_pem, file.Format("", *runtime.NewRandom()));
  pki::NodeFiles files(runtime.files(), state_dir);
  SWARM_RETURN_IF_ERROR(files.WriteRoot(cluster.root_ca().ca_cert()));
  return files.WritePair({*certificate, key_pem});
}

}  // namespace swarm::ca
