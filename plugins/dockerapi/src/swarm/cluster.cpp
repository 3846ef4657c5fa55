// The routes of /swarm that only managers answer.
#include "swarm/cluster.h"

#include "base/cluster_name.h"
#include "base/encoding.h"
#include "pki/certificate.h"
#include "pki/text_keys.h"
#include "swarm/routes.h"
#include "swarm/shapes.h"
#include "swarm/times.h"
#include "swarmkit/v1/ca.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "text/json.h"

namespace swarm::dockerapi {
namespace {

constexpr std::uint32_t kDefaultVxlanPort = 4789;

AsyncResponse InspectSwarm(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const pb::Cluster cluster, co_await GetCluster(api.manager));
  // The join tokens are empty if the caller may not read them. Refuse the Docker CLI, which would
  // print an empty token and succeed. Other clients still get the cluster's settings.
  if (cluster.root_ca().join_tokens().worker().empty() &&
      call.request.Header("user-agent").starts_with("Docker-Client/")) {
    co_return Status(
        Code::kPermissionDenied,
        "only the role admin may read the join tokens; for the cluster's settings "
        "and its root certificate, use `swarmctl cluster inspect default --format json`");
  }
  std::string json;
  {
    ObjectWriter object(json);
    WriteCluster(cluster, &object);
    ObjectWriter tokens(object.Key("JoinTokens"));
    tokens.Text("Worker", cluster.root_ca().join_tokens().worker());
    tokens.Text("Manager", cluster.root_ca().join_tokens().manager());
  }
  co_return JsonResponse(std::move(json));
}

AsyncResponse UpdateSwarm(Api& api, const Call& call) {
  const Request& request = call.request;
  SWARM_CO_ASSIGN_OR_RETURN(const std::uint64_t version, QueryObjectVersion(request));
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(request));
  SWARM_CO_ASSIGN_OR_RETURN(const pb::Cluster cluster, co_await GetCluster(api.manager));
  pb::UpdateClusterRequest update;
  update.set_cluster_id(cluster.id());
  update.mutable_cluster_version()->set_index(version);
  SWARM_CO_ASSIGN_OR_RETURN(*update.mutable_spec(), ReadClusterSpec(body, cluster.spec()));
  update.mutable_rotation()->set_worker_join_token(QueryFlag(request, "rotateWorkerToken"));
  update.mutable_rotation()->set_manager_join_token(QueryFlag(request, "rotateManagerToken"));
  update.mutable_rotation()->set_manager_unlock_key(QueryFlag(request, "rotateManagerUnlockKey"));
  SWARM_CO_RETURN_IF_ERROR(
      co_await api.manager.Run(pb::Control::kUpdateCluster, std::move(update)));
  co_return EmptyResponse();
}

AsyncResponse GetUnlockKey(Api& api, const Call&) {
  const pb::GetUnlockKeyRequest get;
  SWARM_CO_ASSIGN_OR_RETURN(const auto got, co_await api.manager.Call(pb::CA::kGetUnlockKey, get));
  std::string key;
  if (!got->unlock_key().empty()) key = pki::FormatUnlockKey(got->unlock_key());
  std::string json;
  ObjectWriter(json).Text("UnlockKey", key);
  co_return JsonResponse(std::move(json));
}

}  // namespace

Async<Result<pb::Cluster>> GetCluster(Manager& manager) {
  pb::ListClustersRequest list;
  list.mutable_filters()->add_names(base::kClusterName);
  SWARM_CO_ASSIGN_OR_RETURN(const auto listed,
                            co_await manager.Call(pb::Control::kListClusters, std::move(list)));
  if (listed->clusters().empty()) {
    co_return Status(Code::kUnavailable, "this manager does not know its cluster yet");
  }
  co_return listed->clusters(0);
}

void WriteCluster(const pb::Cluster& cluster, ObjectWriter* out) {
  out->Fields(cluster, kClusterShape);
  {
    ObjectWriter tls(out->Key("TLSInfo"));
    tls.Text("TrustRoot", cluster.root_ca().ca_cert());
    const auto roots = pki::ParseCertificates(cluster.root_ca().ca_cert());
    if (roots.ok() && !roots->empty()) {
      tls.Text("CertIssuerSubject", base::EncodeBase64(roots->front().SubjectDer()));
      tls.Text("CertIssuerPublicKey", base::EncodeBase64(roots->front().PublicKeyDer()));
    }
  }
  out->Bool("RootRotationInProgress", cluster.root_ca().has_root_rotation());
  {
    ArrayWriter pools(out->Key("DefaultAddrPool"));
    for (const auto& pool : cluster.defaultaddresspool()) text::AppendString(pool, pools.Next());
  }
  out->Number("SubnetSize", cluster.subnetsize());
  out->Number("DataPathPort",
              cluster.vxlanudpport() == 0 ? kDefaultVxlanPort : cluster.vxlanudpport());
}

Result<pb::ClusterSpec> ReadClusterSpec(const Json& body, const pb::ClusterSpec& present) {
  pb::ClusterSpec spec;
  // Zero is a valid value for these two settings, so they are kept only if the client omits them.
  *spec.mutable_orchestration() = present.orchestration();
  pb::RaftConfig* raft = spec.mutable_raft();
  raft->set_keep_old_snapshots(present.raft().keep_old_snapshots());
  SWARM_RETURN_IF_ERROR(Read(body, kClusterSpecShape, &spec));
  // For the other settings, Go clients send zero to mean "unset".
  pb::RaftConfig merged = present.raft();
  merged.clear_keep_old_snapshots();
  merged.MergeFrom(*raft);
  *raft = std::move(merged);
  if (ToDuration(spec.dispatcher().heartbeat_period()) == Duration::zero()) {
    *spec.mutable_dispatcher() = present.dispatcher();
  }
  if (ToDuration(spec.ca_config().node_cert_expiry()) == Duration::zero() &&
      present.ca_config().has_node_cert_expiry()) {
    *spec.mutable_ca_config()->mutable_node_cert_expiry() = present.ca_config().node_cert_expiry();
  }
  if (spec.annotations().name().empty()) spec.mutable_annotations()->set_name(base::kClusterName);
  return spec;
}

Routes ClusterRoutes() {
  static constexpr Route kRoutes[] = {{"GET", "/swarm", InspectSwarm},
                                      {"POST", "/swarm/update", UpdateSwarm},
                                      {"GET", "/swarm/unlockkey", GetUnlockKey}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
