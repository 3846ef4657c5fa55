#include "rules.h"

#include <algorithm>

#include "declared_rules.h"
#include "fields/options.h"
#include "planned_writes.h"
#include "swarmd/v1/audit.pb.h"
#include "swarmd/v1/images.pb.h"
#include "swarmd/v1/task_lists.pb.h"
#include "swarmd/v1/task_streams.pb.h"
#include "swarmd/v1/usage.pb.h"
#include "swarmkit/v1/control.pb.h"
#include "swarmkit/v1/logbroker.pb.h"
#include "swarmkit/v1/watch.pb.h"
#include "volume_checks.h"

namespace swarm::access {
namespace {

constexpr Role kViewer = Role::kViewer;
constexpr Role kDeployer = Role::kDeployer;
constexpr Role kAdmin = Role::kAdmin;

constexpr Rule kRules[] = {
    // Reading.
    {"docker.swarmkit.v1.Control/GetCluster", kViewer, nullptr, Visible<pb::GetClusterResponse>},
    {"docker.swarmkit.v1.Control/ListClusters", kViewer, nullptr,
     Visible<pb::ListClustersResponse>},
    {"docker.swarmkit.v1.Control/GetConfig", kViewer, nullptr, Visible<pb::GetConfigResponse>},
    {"docker.swarmkit.v1.Control/ListConfigs", kViewer, nullptr, Visible<pb::ListConfigsResponse>},
    {"docker.swarmkit.v1.Control/GetNetwork", kViewer, nullptr, Visible<pb::GetNetworkResponse>},
    {"docker.swarmkit.v1.Control/ListNetworks", kViewer, nullptr,
     Visible<pb::ListNetworksResponse>},
    {"docker.swarmkit.v1.Control/GetNode", kViewer, nullptr, Visible<pb::GetNodeResponse>},
    {"docker.swarmkit.v1.Control/ListNodes", kViewer, nullptr, Visible<pb::ListNodesResponse>},
    {"docker.swarmkit.v1.Control/GetSecret", kViewer, nullptr, Visible<pb::GetSecretResponse>},
    {"docker.swarmkit.v1.Control/ListSecrets", kViewer, nullptr, Visible<pb::ListSecretsResponse>},
    {"docker.swarmkit.v1.Control/GetService", kViewer, nullptr, Visible<pb::GetServiceResponse>},
    {"docker.swarmkit.v1.Control/ListServices", kViewer, nullptr,
     Visible<pb::ListServicesResponse>},
    {"docker.swarmkit.v1.Control/GetTask", kViewer, nullptr, Visible<pb::GetTaskResponse>},
    {"docker.swarmkit.v1.Control/ListTasks", kViewer, nullptr, Visible<pb::ListTasksResponse>},
    {"docker.swarmkit.v1.Control/GetVolume", kViewer, nullptr, Visible<pb::GetVolumeResponse>},
    {"docker.swarmkit.v1.Control/ListVolumes", kViewer, nullptr, Visible<pb::ListVolumesResponse>},
    {"docker.swarmkit.v1.Control/ListServiceStatuses", kViewer,
     WithinStacks<pb::ListServiceStatusesRequest>},
    {"docker.swarmkit.v1.Watch/Watch", kViewer, nullptr, Visible<pb::WatchMessage>},
    {"docker.swarmkit.v1.Logs/SubscribeLogs", kViewer, WithinStacks<pb::SubscribeLogsRequest>,
     Visible<pb::SubscribeLogsMessage>},
    {"docker.swarmkit.v1.Health/Check", kViewer},
    {"docker.swarmkit.v1.CA/GetRootCACertificate", kViewer},
    {"swarmd.v1.TaskLists/GetTaskSummary", kViewer, nullptr,
     Visible<swarmd::v1::GetTaskSummaryResponse>},
    {"swarmd.v1.TaskLists/ListTasksInParts", kViewer, nullptr, Visible<swarmd::v1::TaskListPart>},
    {"swarmd.v1.TaskLists/ListTasksOfContainer", kViewer, nullptr, Visible<pb::ListTasksResponse>},
    {"swarmd.v1.Labels/ListLabels", kViewer},
    {"swarmd.v1.Grants/GetGrant", kViewer},  // its handler gives a caller only its own
    {"swarmd.v1.Usage/GetUsage", kViewer, nullptr, Visible<swarmd::v1::GetUsageResponse>},
    {"swarmd.v1.Audit/ListRecords", kViewer, WithinStacks<swarmd::v1::ListRecordsRequest>,
     Visible<swarmd::v1::ListRecordsResponse>},
    {"swarmd.v1.Images/ListImages", kViewer, nullptr, Visible<swarmd::v1::ListImagesResponse>},

    // Changing a stack, and entering its tasks.
    {"swarmd.v1.Deployments/ValidateDeployment", kDeployer, CheckPlannedWrites},
    {"swarmd.v1.Deployments/CheckRights", kDeployer, CheckPlannedWrites},
    {"docker.swarmkit.v1.Control/CreateService", kDeployer, WithinStacks<pb::CreateServiceRequest>},
    {"docker.swarmkit.v1.Control/UpdateService", kDeployer, WithinStacks<pb::UpdateServiceRequest>,
     Visible<pb::UpdateServiceResponse>},
    {"docker.swarmkit.v1.Control/RemoveService", kDeployer, WithinStacks<pb::RemoveServiceRequest>},
    {"docker.swarmkit.v1.Control/RemoveTask", kDeployer, WithinStacks<pb::RemoveTaskRequest>},
    {"docker.swarmkit.v1.Control/CreateNetwork", kDeployer, WithinStacks<pb::CreateNetworkRequest>},
    {"docker.swarmkit.v1.Control/RemoveNetwork", kDeployer, WithinStacks<pb::RemoveNetworkRequest>},
    {"docker.swarmkit.v1.Control/CreateSecret", kDeployer, WithinStacks<pb::CreateSecretRequest>},
    {"docker.swarmkit.v1.Control/UpdateSecret", kDeployer, WithinStacks<pb::UpdateSecretRequest>},
    {"docker.swarmkit.v1.Control/RemoveSecret", kDeployer, WithinStacks<pb::RemoveSecretRequest>},
    {"docker.swarmkit.v1.Control/CreateConfig", kDeployer, WithinStacks<pb::CreateConfigRequest>},
    {"docker.swarmkit.v1.Control/UpdateConfig", kDeployer, WithinStacks<pb::UpdateConfigRequest>},
    {"docker.swarmkit.v1.Control/RemoveConfig", kDeployer, WithinStacks<pb::RemoveConfigRequest>},
    {"swarmd.v1.TaskStreams/Exec", kDeployer, WithinStacks<swarmd::v1::TaskStreamRequest>},
    {"swarmd.v1.TaskStreams/StatPath", kDeployer, WithinStacks<swarmd::v1::TaskStreamRequest>},
    {"swarmd.v1.TaskStreams/CopyIn", kDeployer, WithinStacks<swarmd::v1::TaskStreamRequest>},
    {"swarmd.v1.TaskStreams/CopyOut", kDeployer, WithinStacks<swarmd::v1::TaskStreamRequest>},
    {"swarmd.v1.TaskStreams/Forward", kDeployer, WithinStacks<swarmd::v1::TaskStreamRequest>},
    {"swarmd.v1.Images/LoadImages", kDeployer, WithinStacks<swarmd::v1::LoadImagesRequest>, nullptr,
     CheckLaterPiece},
    {"swarmd.v1.Images/RemoveImage", kDeployer, WithinStacks<swarmd::v1::RemoveImageRequest>},

    // Their .proto file has the roles. Only this plugin knows which stack owns a volume.
    {"swarmd.v1.LocalVolumes/ListLocalVolumes", std::nullopt, nullptr,
     Visible<swarmd::v1::ListLocalVolumesResponse>},
    {"swarmd.v1.LocalVolumes/ListVolumeNotices", std::nullopt, nullptr,
     Visible<swarmd::v1::ListVolumeNoticesResponse>},
    {"swarmd.v1.LocalVolumes/CreateLocalVolume", std::nullopt,
     WithinStacks<swarmd::v1::CreateLocalVolumeRequest>, Visible<swarmd::v1::LocalVolume>},
    {"swarmd.v1.LocalVolumes/RemoveLocalVolume", std::nullopt,
     WithinStacks<swarmd::v1::LocalVolumeRequest>, Visible<swarmd::v1::LocalVolume>},
    {"swarmd.v1.LocalVolumes/ForgetLocalVolume", std::nullopt,
     WithinStacks<swarmd::v1::LocalVolumeRequest>, Visible<swarmd::v1::LocalVolume>},
    {"swarmd.v1.LocalVolumes/ExportLocalVolume", std::nullopt,
     WithinStacks<swarmd::v1::ExportLocalVolumeRequest>, Visible<swarmd::v1::VolumeTransfer>},
    {"swarmd.v1.LocalVolumes/ImportLocalVolume", std::nullopt,
     WithinStacks<swarmd::v1::ImportLocalVolumeRequest>, Visible<swarmd::v1::VolumeTransfer>,
     CheckLaterImport},
    {"swarmd.v1.LocalVolumes/RestoreLocalVolumes", std::nullopt,
     WithinStacks<swarmd::v1::ImportLocalVolumeRequest>, Visible<swarmd::v1::VolumeTransfer>,
     CheckLaterImport},
    {"swarmd.v1.LocalVolumes/GetDataPlan", std::nullopt, WithinStacks<swarmd::v1::DataPlanRequest>},
    {"swarmd.v1.LocalVolumes/CopyLocalVolume", std::nullopt,
     WithinStacks<swarmd::v1::CopyLocalVolumeRequest>, Visible<swarmd::v1::VolumeTransfer>},
    {"swarmd.v1.LocalVolumes/MoveLocalVolume", std::nullopt,
     WithinStacks<swarmd::v1::MoveLocalVolumeRequest>, Visible<swarmd::v1::VolumeTransfer>},

    // The cluster itself.
    {"docker.swarmkit.v1.Control/UpdateCluster", kAdmin},
    {"docker.swarmkit.v1.Control/UpdateNode", kAdmin},
    {"docker.swarmkit.v1.Control/RemoveNode", kAdmin},
    {"docker.swarmkit.v1.Control/CreateVolume", kAdmin},
    {"docker.swarmkit.v1.Control/UpdateVolume", kAdmin},
    {"docker.swarmkit.v1.Control/RemoveVolume", kAdmin},
    {"docker.swarmkit.v1.Control/GetExtension", kAdmin},
    {"docker.swarmkit.v1.Control/CreateExtension", kAdmin},
    {"docker.swarmkit.v1.Control/RemoveExtension", kAdmin},
    {"docker.swarmkit.v1.Control/GetResource", kAdmin},
    {"docker.swarmkit.v1.Control/ListResources", kAdmin},
    {"docker.swarmkit.v1.Control/CreateResource", kAdmin},
    {"docker.swarmkit.v1.Control/UpdateResource", kAdmin},
    {"docker.swarmkit.v1.Control/RemoveResource", kAdmin},
    {"docker.swarmkit.v1.CA/GetUnlockKey", kAdmin},
    {"swarmd.v1.Backups/CreateBackup", kAdmin},
    {"swarmd.v1.Backups/CreateLocalBackup", kAdmin},
    {"swarmd.v1.Grants/CreateGrant", kAdmin},
    {"swarmd.v1.Grants/RenewGrant", kAdmin},
    {"swarmd.v1.Grants/ListGrants", kAdmin},
    {"swarmd.v1.Grants/RevokeGrant", kAdmin},
    {"swarmd.v1.Grants/UpdateGrant", kAdmin},
    {"swarmd.v1.Images/PruneImages", kAdmin},
    {"swarmd.v1.Plugins/ListPlugins", kAdmin},
    {"swarmd.v1.Plugins/RestartPlugin", kAdmin},

    // The link holds a token that would outlive the grant.
    {"swarmd.v1.WebView/GetLink"},

    // Calls between nodes.
    {"docker.swarmkit.v1.Dispatcher/"},
    {"docker.swarmkit.v1.LogBroker/"},
    {"docker.swarmkit.v1.NodeCA/"},
    {"docker.swarmkit.v1.Raft/"},
    {"docker.swarmkit.v1.RaftMembership/"},
    {"docker.swarmkit.v1.ResourceAllocator/"},
    {"swarmd.v1.AuditPeers/"},
    {"swarmd.v1.EngineHosts/"},
    {"swarmd.v1.ImageCache/"},
    {"swarmd.v1.Managers/"},
    {"swarmd.v1.NodeVolumes/"},
    {"swarmd.v1.SharedLog/"},
    {"swarmd.v1.TaskStreamBroker/"},
    {"swarmd.v1.UsageReports/"},
};

}  // namespace

std::optional<Rule> RuleFor(std::string_view method) {
  if (!method.starts_with('/')) return std::nullopt;
  const auto* declared = fields::MethodWithRules(method);
  method.remove_prefix(1);
  const std::string_view service = method.substr(0, method.find('/') + 1);
  const Rule* found = std::ranges::find_if(
      kRules, [&](const Rule& rule) { return rule.method == method || rule.method == service; });
  if (found == std::end(kRules)) found = nullptr;
  if (declared != nullptr) return DeclaredRule(*declared, found);
  return found != nullptr ? std::optional(*found) : std::nullopt;
}

std::span<const Rule> AllRules() { return kRules; }

}  // namespace swarm::access
