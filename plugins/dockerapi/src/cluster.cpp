// /swarm
#include "cluster.h"

#include "answers.h"
#include "api.h"
#include "base/json.h"
#include "objects.h"
#include "pki/certificate.h"
#include "pki/pem.h"
#include "pki/text_keys.h"
#include "shapes.h"
#include "swarmkit/v1/ca.pb.h"

namespace swarm::dockerapi {
namespace {

// That of VXLAN, if the cluster sets no other.
constexpr std::uint32_t kUsualVxlanPort = 4789;

Result<Answer> InspectSwarm(Api& api, const Request&, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(const pb::Cluster cluster, TheCluster(api.manager));
  std::string json;
  {
    ObjectWriter object(json);
    WriteCluster(cluster, &object);
    ObjectWriter tokens(object.Key("JoinTokens"));
    tokens.Text("Worker", cluster.root_ca().join_tokens().worker());
    tokens.Text("Manager", cluster.root_ca().join_tokens().manager());
  }
  return Whole(std::move(json));
}

// Without these a cluster could not go on.
void KeepWhatIsMissing(const pb::ClusterSpec& now, pb::ClusterSpec* wanted) {
  if (wanted->raft().election_tick() == 0) *wanted->mutable_raft() = now.raft();
  if (!wanted->dispatcher().has_heartbeat_period()) {
    *wanted->mutable_dispatcher() = now.dispatcher();
  }
  if (!wanted->ca_config().has_node_cert_expiry() && now.ca_config().has_node_cert_expiry()) {
    *wanted->mutable_ca_config()->mutable_node_cert_expiry() = now.ca_config().node_cert_expiry();
  }
}

Result<Answer> UpdateSwarm(Api& api, const Request& request, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(const std::uint64_t version, VersionOf(request));
  SWARM_ASSIGN_OR_RETURN(const Json body, BodyOf(request));
  SWARM_ASSIGN_OR_RETURN(const pb::Cluster cluster, TheCluster(api.manager));
  pb::UpdateClusterRequest update;
  update.set_cluster_id(cluster.id());
  update.mutable_cluster_version()->set_index(version);
  pb::ClusterSpec* spec = update.mutable_spec();
  SWARM_RETURN_IF_ERROR(Read(body, kClusterSpecShape, spec));
  KeepWhatIsMissing(cluster.spec(), spec);
  if (spec->annotations().name().empty()) spec->mutable_annotations()->set_name("default");
  update.mutable_rotation()->set_worker_join_token(request.Switch("rotateWorkerToken"));
  update.mutable_rotation()->set_manager_join_token(request.Switch("rotateManagerToken"));
  update.mutable_rotation()->set_manager_unlock_key(request.Switch("rotateManagerUnlockKey"));
  SWARM_RETURN_IF_ERROR(
      api.manager.Call<pb::UpdateClusterResponse>("UpdateCluster", update).status());
  return Empty();
}

Result<Answer> UnlockKey(Api& api, const Request&, const std::string&) {
  SWARM_ASSIGN_OR_RETURN(const auto got, api.manager.Call<pb::GetUnlockKeyResponse>(
                                             "CA/GetUnlockKey", pb::GetUnlockKeyRequest()));
  std::string json;
  ObjectWriter(json).Text("UnlockKey",
                          got->unlock_key().empty() ? "" : pki::FormatUnlockKey(got->unlock_key()));
  return Whole(std::move(json));
}

constexpr Route kOfCluster[] = {{"GET", "/swarm", "", InspectSwarm},
                                {"POST", "/swarm/update", "", UpdateSwarm},
                                {"GET", "/swarm/unlockkey", "", UnlockKey}};

}  // namespace

Result<pb::Cluster> TheCluster(Manager& manager) {
  pb::ListClustersRequest list;
  list.mutable_filters()->add_names("default");
  SWARM_ASSIGN_OR_RETURN(const auto listed,
                         manager.Call<pb::ListClustersResponse>("ListClusters", list));
  if (listed->clusters().empty()) {
    return Status(Code::kUnavailable, "this manager does not know its cluster yet");
  }
  return listed->clusters(0);
}

void WriteCluster(const pb::Cluster& cluster, ObjectWriter* out) {
  out->Fields(cluster, kClusterShape);
  {
    ObjectWriter tls(out->Key("TLSInfo"));
    tls.Text("TrustRoot", cluster.root_ca().ca_cert());
    const auto roots = pki::ParseCertificates(cluster.root_ca().ca_cert());
    if (roots.ok() && !roots->empty()) {
      tls.Text("CertIssuerSubject", pki::EncodeBase64(roots->front().SubjectDer()));
      tls.Text("CertIssuerPublicKey", pki::EncodeBase64(roots->front().PublicKeyDer()));
    }
  }
  out->Bool("RootRotationInProgress", cluster.root_ca().has_root_rotation());
  std::string& pools = out->Key("DefaultAddrPool");
  pools += base::WriteJson(std::vector<std::string>(cluster.defaultaddresspool().begin(),
                                                    cluster.defaultaddresspool().end()));
  out->Number("SubnetSize", cluster.subnetsize());
  out->Number("DataPathPort",
              cluster.vxlanudpport() == 0 ? kUsualVxlanPort : cluster.vxlanudpport());
}

const Routes kSwarmRoutes = kOfCluster;

}  // namespace swarm::dockerapi
