#include "swarm/shapes.h"

#include "manager.h"
#include "wire_message.h"

namespace swarm::dockerapi {
namespace {
// This namespace keeps the short names below from clashing in the plugin's unity build.
namespace shapes {

using enum Presence;

// The parts that all objects have.
constexpr Field kVersion[] = {{"Index", "index", kAlways}};
constexpr Field kMeta[] = {{"Version", "version", kAlways, kVersion},
                           {"CreatedAt", "created_at", kAlways},
                           {"UpdatedAt", "updated_at", kAlways}};
constexpr Field kAnnotations[] = {{"Name", "name"}, {"Labels", "labels", kAlways}};
constexpr Field kDriver[] = {{"Name", "name"}, {"Options", "options"}};

// Services and tasks, with the inner parts first.
constexpr Field kNamedResource[] = {{"Kind", "kind"}, {"Value", "value"}};
constexpr Field kGenericResource[] = {
    {"NamedResourceSpec", "named_resource_spec", kIfSet, kNamedResource},
    {"DiscreteResourceSpec", "discrete_resource_spec", kIfSet, kNamedResource}};
constexpr Field kLimits[] = {{"NanoCPUs", "nano_cpus"}, {"MemoryBytes", "memory_bytes"}};
constexpr Field kResources[] = {{"NanoCPUs", "nano_cpus"},
                                {"MemoryBytes", "memory_bytes"},
                                {"GenericResources", "generic", kIfSet, kGenericResource}};
constexpr Field kOtherRequirements[] = {{"Reservations", "reservations", kIfSet, kResources},
                                        {"SwapBytes", "swap_bytes"},
                                        {"MemorySwappiness", "memory_swappiness"}};
constexpr Field kRequirements[] = {{"Limits", "limits", kIfSet, kLimits},
                                   {"Reservations", "reservations", kIfSet, kResources},
                                   {"SwapBytes", "swap_bytes"},
                                   {"MemorySwappiness", "memory_swappiness"}};
constexpr Field kRestartPolicy[] = {{"Condition", "condition", kAlways, {}, "any"},
                                    {"Delay", "delay"},
                                    {"MaxAttempts", "max_attempts", kAlways},
                                    {"Window", "window"}};
constexpr Field kSpread[] = {{"SpreadDescriptor", "spread_descriptor", kAlways}};
constexpr Field kPreference[] = {{"Spread", "spread", kIfSet, kSpread}};
constexpr Field kPlatform[] = {{"Architecture", "architecture"}, {"OS", "os"}};
constexpr Field kPlacement[] = {{"Constraints", "constraints"},
                                {"Preferences", "preferences", kIfSet, kPreference},
                                {"MaxReplicas", "max_replicas"},
                                {"Platforms", "platforms", kIfSet, kPlatform}};
constexpr Field kNetworkUse[] = {
    {"Target", "target"}, {"Aliases", "aliases"}, {"DriverOpts", "driver_attachment_opts"}};

constexpr Field kCredentials[] = {{"Config", "config"}, {"File", "file"}, {"Registry", "registry"}};
constexpr Field kSeLinux[] = {{"Disable", "disable", kAlways},
                              {"User", "user", kAlways},
                              {"Role", "role", kAlways},
                              {"Type", "type", kAlways},
                              {"Level", "level", kAlways}};
constexpr Field kSeccomp[] = {{"Mode", "mode", kAlways}, {"Profile", "profile"}};
constexpr Field kAppArmor[] = {{"Mode", "mode", kAlways}};
constexpr Field kPrivileges[] = {{"CredentialSpec", "credential_spec", kIfSet, kCredentials},
                                 {"SELinuxContext", "selinux_context", kIfSet, kSeLinux},
                                 {"Seccomp", "seccomp", kIfSet, kSeccomp},
                                 {"AppArmor", "apparmor", kIfSet, kAppArmor},
                                 {"NoNewPrivileges", "no_new_privileges", kAlways}};
constexpr Field kHealthcheck[] = {{"Test", "test"},
                                  {"Interval", "interval"},
                                  {"Timeout", "timeout"},
                                  {"StartPeriod", "start_period"},
                                  {"StartInterval", "start_interval"},
                                  {"Retries", "retries"}};
constexpr Field kBindOptions[] = {{"Propagation", "propagation"},
                                  {"NonRecursive", "nonrecursive"},
                                  {"CreateMountpoint", "createmountpoint"},
                                  {"ReadOnlyNonRecursive", "readonlynonrecursive"},
                                  {"ReadOnlyForceRecursive", "readonlyforcerecursive"}};
constexpr Field kVolumeOptions[] = {{"NoCopy", "nocopy"},
                                    {"Labels", "labels"},
                                    {"Subpath", "subpath"},
                                    {"DriverConfig", "driver_config", kIfSet, kDriver}};
constexpr Field kTmpfsOptions[] = {{"SizeBytes", "size_bytes"},
                                   {"Mode", "mode"},
                                   {.json = "Options", .message = "options", .form = Form::kJson}};
constexpr Field kMount[] = {{"Type", "type", kAlways},
                            {"Source", "source"},
                            {"Target", "target"},
                            {"ReadOnly", "readonly"},
                            {"Consistency", "consistency"},
                            {"BindOptions", "bind_options", kIfSet, kBindOptions},
                            {"VolumeOptions", "volume_options", kIfSet, kVolumeOptions},
                            {"TmpfsOptions", "tmpfs_options", kIfSet, kTmpfsOptions}};
constexpr Field kDns[] = {
    {"Nameservers", "nameservers"}, {"Search", "search"}, {"Options", "options"}};
constexpr Field kFile[] = {{"Name", "name", kAlways},
                           {"UID", "uid", kAlways},
                           {"GID", "gid", kAlways},
                           {"Mode", "mode", kAlways}};
constexpr Field kSecretUse[] = {{"File", "file", kIfSet, kFile},
                                {"SecretID", "secret_id", kAlways},
                                {"SecretName", "secret_name", kAlways}};
constexpr Field kConfigUse[] = {{"File", "file", kIfSet, kFile},
                                {"Runtime", "runtime"},
                                {"ConfigID", "config_id", kAlways},
                                {"ConfigName", "config_name", kAlways}};
constexpr Field kUlimit[] = {
    {"Name", "name", kAlways}, {"Hard", "hard", kAlways}, {"Soft", "soft", kAlways}};
constexpr Field kContainer[] = {{"Image", "image", kAlways},
                                {"Labels", "labels"},
                                {"Command", "command"},
                                {"Args", "args"},
                                {"Hostname", "hostname"},
                                {"Env", "env"},
                                {"Dir", "dir"},
                                {"User", "user"},
                                {"Groups", "groups"},
                                {"Privileges", "privileges", kIfSet, kPrivileges},
                                {"Init", "init"},
                                {"StopSignal", "stop_signal"},
                                {"TTY", "tty"},
                                {"OpenStdin", "open_stdin"},
                                {"ReadOnly", "read_only"},
                                {"Mounts", "mounts", kIfSet, kMount},
                                {"StopGracePeriod", "stop_grace_period"},
                                {"Healthcheck", "healthcheck", kIfSet, kHealthcheck},
                                {"Hosts", "hosts"},
                                {"DNSConfig", "dns_config", kIfSet, kDns},
                                {"Secrets", "secrets", kIfSet, kSecretUse},
                                {"Configs", "configs", kIfSet, kConfigUse},
                                {"Isolation", "isolation", kAlways},
                                {"Sysctls", "sysctls"},
                                {"CapabilityAdd", "capability_add"},
                                {"CapabilityDrop", "capability_drop"},
                                {"Ulimits", "ulimits", kIfSet, kUlimit},
                                {"OomScoreAdj", "oom_score_adj"}};
// Docker has the PID limit among the resources, and SwarmKit has it in the container spec.
void WriteResources(const WireMessage& task, ObjectWriter& out) {
  const auto pids = static_cast<std::int64_t>(task.Part(pb::TaskSpec::kContainerFieldNumber)
                                                  .Get(pb::ContainerSpec::kPidsLimitFieldNumber)
                                                  .value);
  if (pids == 0 && task.Find(pb::TaskSpec::kResourcesFieldNumber) == nullptr) return;
  const WireMessage resources = task.Part(pb::TaskSpec::kResourcesFieldNumber);
  constexpr int kLimitsNumber = pb::ResourceRequirements::kLimitsFieldNumber;
  ObjectWriter object(out.Key("Resources"));
  if (pids != 0 || resources.Find(kLimitsNumber) != nullptr) {
    ObjectWriter limits(object.Key("Limits"));
    limits.Fields(resources.Part(kLimitsNumber), *pb::Resources::descriptor(), kLimits);
    if (pids != 0) limits.Key("Pids") += std::to_string(pids);
  }
  object.Fields(resources, *pb::ResourceRequirements::descriptor(), kOtherRequirements);
}

constexpr Field kTaskNetworks[] = {{"Networks", "networks", kIfSet, kNetworkUse}};
constexpr Field kAttachment[] = {{"ContainerID", "container_id", kAlways}};
constexpr Field kTaskSpec[] = {
    {"ContainerSpec", "container", kAlways, kContainer},
    {"NetworkAttachmentSpec", "attachment", kIfSet, kAttachment},
    {.json = "Resources", .message = "resources", .shape = kRequirements, .write = WriteResources},
    {"RestartPolicy", "restart", kIfSet, kRestartPolicy},
    {"Placement", "placement", kIfSet, kPlacement},
    {"Networks", "networks", kIfSet, kNetworkUse},
    {"LogDriver", "log_driver", kIfSet, kDriver},
    {"ForceUpdate", "force_update", kAlways},
    {.json = "Runtime", .message = "", .missing = "container"}};

constexpr Field kReplicated[] = {{"Replicas", "replicas", kAlways}};
constexpr Field kReplicatedJob[] = {{"MaxConcurrent", "max_concurrent", kAlways},
                                    {"TotalCompletions", "total_completions", kAlways}};
constexpr Field kMode[] = {{"Replicated", "replicated", kIfSet, kReplicated},
                           {"Global", "global"},
                           {"ReplicatedJob", "replicated_job", kIfSet, kReplicatedJob},
                           {"GlobalJob", "global_job"}};
constexpr Field kUpdateConfig[] = {
    {"Parallelism", "parallelism", kAlways},           {"Delay", "delay"},
    {"FailureAction", "failure_action", kAlways},      {"Monitor", "monitor"},
    {"MaxFailureRatio", "max_failure_ratio", kAlways}, {"Order", "order", kAlways}};
constexpr Field kPort[] = {{"Name", "name"},
                           {"Protocol", "protocol", kAlways},
                           {"TargetPort", "target_port", kAlways},
                           {"PublishedPort", "published_port"},
                           {"PublishMode", "publish_mode", kAlways}};
constexpr Field kEndpointSpec[] = {{"Mode", "mode", kAlways}, {"Ports", "ports", kIfSet, kPort}};
constexpr Field kServiceSpec[] = {{"", "annotations", kAlways, kAnnotations},
                                  {"TaskTemplate", "task", kAlways, kTaskSpec},
                                  {"Mode", "", kAlways, kMode},
                                  {"UpdateConfig", "update", kIfSet, kUpdateConfig},
                                  {"RollbackConfig", "rollback", kIfSet, kUpdateConfig},
                                  {"EndpointSpec", "endpoint", kAlways, kEndpointSpec}};
constexpr Field kVirtualIp[] = {{"NetworkID", "network_id"}, {"Addr", "addr"}};
constexpr Field kEndpoint[] = {{"Spec", "spec", kAlways, kEndpointSpec},
                               {"Ports", "ports", kIfSet, kPort},
                               {"VirtualIPs", "virtual_ips", kIfSet, kVirtualIp}};
// Docker's managers fill in the endpoint only if the service has a port or an address.
void WriteEndpoint(const WireMessage& service, ObjectWriter& out) {
  const WireMessage endpoint = service.Part(pb::Service::kEndpointFieldNumber);
  ObjectWriter object(out.Key("Endpoint"));
  if (endpoint.Find(pb::Endpoint::kPortsFieldNumber) == nullptr &&
      endpoint.Find(pb::Endpoint::kVirtualIpsFieldNumber) == nullptr) {
    object.Key("Spec") += "{}";
  } else {
    object.Fields(endpoint, *pb::Endpoint::descriptor(), kEndpoint);
  }
}
constexpr Field kUpdateStatus[] = {{"State", "state", kAlways},
                                   {"StartedAt", "started_at"},
                                   {"CompletedAt", "completed_at"},
                                   {"Message", "message", kAlways}};
constexpr Field kJobStatus[] = {{"JobIteration", "job_iteration", kAlways, kVersion},
                                {"LastExecution", "last_execution"}};
constexpr Field kService[] = {{"ID", "id", kAlways},
                              {"", "meta", kAlways, kMeta},
                              {"Spec", "spec", kAlways, kServiceSpec},
                              {"PreviousSpec", "previous_spec", kIfSet, kServiceSpec},
                              {.json = "Endpoint", .message = "endpoint", .write = WriteEndpoint},
                              {"UpdateStatus", "update_status", kIfSet, kUpdateStatus},
                              {"JobStatus", "job_status", kIfSet, kJobStatus}};

// Networks as they appear inside a task. GET /networks uses a different form (networks.cpp).
constexpr Field kIpamConfig[] = {{"Subnet", "subnet"}, {"Range", "range"}, {"Gateway", "gateway"}};
constexpr Field kIpam[] = {{"Driver", "driver", kIfSet, kDriver},
                           {"Configs", "configs", kIfSet, kIpamConfig}};
constexpr Field kNetworkSpec[] = {{"", "annotations", kAlways, kAnnotations},
                                  {"DriverConfiguration", "driver_config", kIfSet, kDriver},
                                  {"IPv6Enabled", "ipv6_enabled"},
                                  {"Internal", "internal"},
                                  {"Attachable", "attachable"},
                                  {"Ingress", "ingress"},
                                  {"IPAMOptions", "ipam", kIfSet, kIpam}};
constexpr Field kNetwork[] = {{"ID", "id", kAlways},
                              {"", "meta", kAlways, kMeta},
                              {"Spec", "spec", kAlways, kNetworkSpec},
                              {"DriverState", "driver_state", kIfSet, kDriver},
                              {"IPAMOptions", "ipam", kIfSet, kIpam}};
constexpr Field kNetworkAttachment[] = {{"Network", "network", kIfSet, kNetwork},
                                        {"Addresses", "addresses"}};

constexpr Field kContainerStatus[] = {{"ContainerID", "container_id", kAlways},
                                      {"PID", "pid", kAlways},
                                      {"ExitCode", "exit_code", kAlways}};
constexpr Field kPortStatus[] = {{"Ports", "ports", kIfSet, kPort}};
constexpr Field kTaskStatus[] = {{"Timestamp", "timestamp", kAlways},
                                 {"State", "state", kAlways},
                                 {"Message", "message"},
                                 {"Err", "err"},
                                 {"ContainerStatus", "container", kIfSet, kContainerStatus},
                                 {"PortStatus", "port_status", kAlways, kPortStatus}};
constexpr Field kVolumeAttachment[] = {{"ID", "id"}, {"Source", "source"}, {"Target", "target"}};
constexpr Field kTask[] = {
    {"ID", "id", kAlways},
    {"", "meta", kAlways, kMeta},
    {"", "annotations", kAlways, kAnnotations},
    {"Spec", "spec", kAlways, kTaskSpec},
    {"ServiceID", "service_id"},
    {"Slot", "slot"},
    {"NodeID", "node_id"},
    {"Status", "status", kAlways, kTaskStatus},
    {"DesiredState", "desired_state", kAlways},
    {"NetworksAttachments", "networks", kIfSet, kNetworkAttachment},
    {"GenericResources", "assigned_generic_resources", kIfSet, kGenericResource},
    {"JobIteration", "job_iteration", kIfSet, kVersion},
    {"Volumes", "volumes", kIfSet, kVolumeAttachment}};

constexpr Field kNodeSpec[] = {{"", "annotations", kAlways, kAnnotations},
                               {"Role", "desired_role", kAlways},
                               {"Availability", "availability", kAlways}};
constexpr Field kPlugin[] = {{"Type", "type"}, {"Name", "name"}};
constexpr Field kEngine[] = {{"EngineVersion", "engine_version"},
                             {"Labels", "labels"},
                             {"Plugins", "plugins", kIfSet, kPlugin}};
constexpr Field kTls[] = {{.json = "TrustRoot", .message = "trust_root", .form = Form::kText},
                          {"CertIssuerSubject", "cert_issuer_subject"},
                          {"CertIssuerPublicKey", "cert_issuer_public_key"}};
constexpr Field kTopology[] = {{"Segments", "segments"}};
constexpr Field kCsiInfo[] = {{"PluginName", "plugin_name"},
                              {"NodeID", "node_id"},
                              {"MaxVolumesPerNode", "max_volumes_per_node"},
                              {"AccessibleTopology", "accessible_topology", kIfSet, kTopology}};
constexpr Field kDescription[] = {{"Hostname", "hostname"},
                                  {"Platform", "platform", kAlways, kPlatform},
                                  {"Resources", "resources", kAlways, kResources},
                                  {"Engine", "engine", kAlways, kEngine},
                                  {"TLSInfo", "tls_info", kAlways, kTls},
                                  {"CSIInfo", "csi_info", kIfSet, kCsiInfo}};
constexpr Field kNodeStatus[] = {
    {"State", "state", kAlways}, {"Message", "message"}, {"Addr", "addr"}};
constexpr Field kManagerStatus[] = {
    {"Leader", "leader"}, {"Reachability", "reachability", kAlways}, {"Addr", "addr"}};
constexpr Field kNode[] = {{"ID", "id", kAlways},
                           {"", "meta", kAlways, kMeta},
                           {"Spec", "spec", kAlways, kNodeSpec},
                           {"Description", "description", kAlways, kDescription},
                           {"Status", "status", kAlways, kNodeStatus},
                           {"ManagerStatus", "manager_status", kIfSet, kManagerStatus}};

constexpr Field kSecretSpec[] = {{"", "annotations", kAlways, kAnnotations},
                                 {"Data", "data", kHidden},
                                 {"Driver", "driver", kIfSet, kDriver},
                                 {"Templating", "templating", kIfSet, kDriver}};
constexpr Field kSecret[] = {
    {"ID", "id", kAlways}, {"", "meta", kAlways, kMeta}, {"Spec", "spec", kAlways, kSecretSpec}};
constexpr Field kConfigSpec[] = {{"", "annotations", kAlways, kAnnotations},
                                 {"Data", "data"},
                                 {"Templating", "templating", kIfSet, kDriver}};
constexpr Field kConfig[] = {
    {"ID", "id", kAlways}, {"", "meta", kAlways, kMeta}, {"Spec", "spec", kAlways, kConfigSpec}};

constexpr Field kMountVolume[] = {{"FsType", "fs_type"}, {"MountFlags", "mount_flags"}};
constexpr Field kAccessMode[] = {{"Scope", "scope", kAlways},
                                 {"Sharing", "sharing", kAlways},
                                 {"MountVolume", "mount", kIfSet, kMountVolume},
                                 {"BlockVolume", "block"}};
constexpr Field kTopologies[] = {{"Requisite", "requisite", kIfSet, kTopology},
                                 {"Preferred", "preferred", kIfSet, kTopology}};
constexpr Field kCapacity[] = {{"RequiredBytes", "required_bytes"}, {"LimitBytes", "limit_bytes"}};
constexpr Field kVolumeSecret[] = {{"Key", "key"}, {"Secret", "secret"}};
constexpr Field kVolumeSpec[] = {
    {"Group", "group"},
    {"AccessMode", "access_mode", kIfSet, kAccessMode},
    {"AccessibilityRequirements", "AccessibilityRequirements", kIfSet, kTopologies},
    {"CapacityRange", "capacity_range", kIfSet, kCapacity},
    {"Secrets", "secrets", kIfSet, kVolumeSecret},
    {"Availability", "availability", kAlways}};
constexpr Field kPublishStatus[] = {
    {"NodeID", "node_id"}, {"State", "state", kAlways}, {"PublishContext", "publish_context"}};
constexpr Field kVolumeInfo[] = {{"CapacityBytes", "capacity_bytes"},
                                 {"VolumeContext", "volume_context"},
                                 {"VolumeID", "volume_id"},
                                 {"AccessibleTopology", "accessible_topology", kIfSet, kTopology}};
constexpr Field kVolume[] = {{"ID", "id", kAlways},
                             {"", "meta", kAlways, kMeta},
                             {"Spec", "spec", kAlways, kVolumeSpec},
                             {"PublishStatus", "publish_status", kIfSet, kPublishStatus},
                             {"Info", "volume_info", kIfSet, kVolumeInfo}};
constexpr Field kNewDriver[] = {{"Driver", "name"}, {"DriverOpts", "options"}};
constexpr Field kNewVolume[] = {{"", "annotations", kAlways, kAnnotations},
                                {"", "driver", kAlways, kNewDriver}};

constexpr Field kOrchestration[] = {
    {"TaskHistoryRetentionLimit", "task_history_retention_limit", kAlways}};
constexpr Field kRaft[] = {{"SnapshotInterval", "snapshot_interval"},
                           {"KeepOldSnapshots", "keep_old_snapshots", kAlways},
                           {"LogEntriesForSlowFollowers", "log_entries_for_slow_followers"},
                           {"ElectionTick", "election_tick", kAlways},
                           {"HeartbeatTick", "heartbeat_tick", kAlways}};
constexpr Field kDispatcher[] = {{"HeartbeatPeriod", "heartbeat_period"}};
constexpr Field kExternalCa[] = {{"Protocol", "protocol", kAlways},
                                 {"URL", "url", kAlways},
                                 {"Options", "options"},
                                 {.json = "CACert", .message = "ca_cert", .form = Form::kText}};
constexpr Field kCaConfig[] = {
    {"NodeCertExpiry", "node_cert_expiry"},
    {"ExternalCAs", "external_cas", kIfSet, kExternalCa},
    {.json = "SigningCACert",
     .message = "signing_ca_cert",
     .presence = kHidden,
     .form = Form::kText},
    {.json = "SigningCAKey", .message = "signing_ca_key", .presence = kHidden, .form = Form::kText},
    {"ForceRotate", "force_rotate"}};
constexpr Field kTaskDefaults[] = {{"LogDriver", "log_driver", kIfSet, kDriver}};
constexpr Field kEncryption[] = {{"AutoLockManagers", "auto_lock_managers", kAlways}};
constexpr Field kClusterSpec[] = {{"", "annotations", kAlways, kAnnotations},
                                  {"Orchestration", "orchestration", kAlways, kOrchestration},
                                  {"Raft", "raft", kAlways, kRaft},
                                  {"Dispatcher", "dispatcher", kAlways, kDispatcher},
                                  {"CAConfig", "ca_config", kAlways, kCaConfig},
                                  {"TaskDefaults", "task_defaults", kAlways, kTaskDefaults},
                                  {"EncryptionConfig", "encryption_config", kAlways, kEncryption}};
constexpr Field kCluster[] = {
    {"ID", "id", kAlways}, {"", "meta", kAlways, kMeta}, {"Spec", "spec", kAlways, kClusterSpec}};

}  // namespace shapes
}  // namespace

const Shape kNodeShape = shapes::kNode;
const Shape kNodeSpecShape = shapes::kNodeSpec;
const Shape kServiceShape = shapes::kService;
const Shape kServiceSpecShape = shapes::kServiceSpec;
const Shape kTaskNetworksShape = shapes::kTaskNetworks;
const Shape kTaskShape = shapes::kTask;
const Shape kSecretShape = shapes::kSecret;
const Shape kSecretSpecShape = shapes::kSecretSpec;
const Shape kConfigShape = shapes::kConfig;
const Shape kConfigSpecShape = shapes::kConfigSpec;
const Shape kVolumeShape = shapes::kVolume;
const Shape kVolumeSpecShape = shapes::kVolumeSpec;
const Shape kNewVolumeShape = shapes::kNewVolume;
const Shape kClusterShape = shapes::kCluster;
const Shape kClusterSpecShape = shapes::kClusterSpec;

}  // namespace swarm::dockerapi
