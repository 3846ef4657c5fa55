// The routes of `docker swarm init`, `join`, `leave` and `unlock`. Errors have the same status and
// text as those of a Docker Engine.
#include <algorithm>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "api.h"
#include "base/cluster_name.h"
#include "base/host_port.h"
#include "base/json.h"
#include "base/strings.h"
#include "json_message.h"
#include "swarm/cluster.h"
#include "swarm/shapes.h"
#include "swarmd/v1/membership.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::dockerapi {
namespace {

constexpr std::uint32_t kDockerSwarmPort = 2377;
// Clients send these two values if the user has named none.
constexpr std::string_view kDefaultListenAddress = "0.0.0.0:2377";
constexpr std::uint32_t kDefaultSubnetSize = 24;
// The managers also write to a new cluster object, so an update may conflict and need a retry.
constexpr int kClusterUpdateAttempts = 20;

Status AlreadyInSwarm() {
  return {
      Code::kUnavailable,
      "This node is already part of a swarm. Use \"docker swarm leave\" to leave this swarm and "
      "join another one."};
}

// Calls a method of the gRPC service Membership, as swarmctl does.
Async<Status> CallMembership(Api& api, const char* method, Payload request) {
  Future<Status> reply;
  api.node.Call(method, {}, std::move(request),
                [done = reply.Callback()](const Result<Payload>& got) { done(got.status()); });
  const Status status = co_await reply;
  // Aborted means that the node restarts its plugins, and the client's next request must reach the
  // new instances.
  if (status.code() == Code::kAborted) api.stop_accepting();
  if (status.code() != Code::kFailedPrecondition) co_return status;
  co_return Status(Code::kUnavailable, status.message());
}

// Calls Membership directly: the channel to the node closes on leaving, and would lose the answer.
Async<Status> LeaveCluster(Api& api) {
  Future<Status> left;
  api.membership.Leave(left.Callback());
  const Status status = co_await left;
  if (status.ok()) api.stop_accepting();
  co_return status;
}

swarmd::v1::NodeOptions NodeOptionsIn(const Json& body) {
  swarmd::v1::NodeOptions options;
  const std::string listen = TextIn(body, "ListenAddr");
  // Treat the default listen address as explicit if the node is to advertise that address's port.
  const bool advertised = base::HostPort::Split(TextIn(body, "AdvertiseAddr")).port_number() ==
                          std::optional<std::uint16_t>(kDockerSwarmPort);
  if (listen != kDefaultListenAddress || advertised) options.set_listen_address(listen);
  options.set_default_port(kDockerSwarmPort);
  options.set_data_path_address(TextIn(body, "DataPathAddr"));
  options.set_availability(base::ToLower(TextIn(body, "Availability")));
  return options;
}

bool FlagIn(const Json& object, std::string_view name) {
  const Json* field = FindField(object, name);
  return field != nullptr && *field == true;
}

Result<std::uint32_t> Uint32In(const Json& object, std::string_view name) {
  const Json* field = FindField(object, name);
  if (field == nullptr) return 0U;
  if (field->is_number_unsigned() && *field <= std::numeric_limits<std::uint32_t>::max())
    return field->get<std::uint32_t>();
  return Status(Code::kInvalidArgument,
                std::string(name) + ": must be a whole number, not negative");
}

Result<std::vector<std::string>> TextsIn(const Json& object, std::string_view name) {
  std::vector<std::string> texts;
  const Json* field = FindField(object, name);
  if (field == nullptr) return texts;
  for (const Json& item : *field) {
    if (item.is_string()) texts.push_back(item.get<std::string>());
  }
  if (field->is_array() && texts.size() == field->size()) return texts;
  return Status(Code::kInvalidArgument, std::string(name) + ": must be a list of strings");
}

// Returns the request's Spec without the values that mean "unchanged". Every empty value means
// that, except for labels and for two numbers for which 0 is valid.
Result<Json> ClusterSettingsIn(const Json& body) {
  const Json* given = FindField(body, "Spec");
  const Json spec = given != nullptr ? *given : Json::object();
  pb::ClusterSpec parsed;
  SWARM_RETURN_IF_ERROR(Read(spec, kClusterSpecShape, &parsed).WithContext("Spec"));
  if (const std::string& name = parsed.annotations().name();
      !name.empty() && name != base::kClusterName)
    return Status(Code::kInvalidArgument, "swarm spec must be named \"default\"");
  Json settings = Json::object();
  for (const auto& section : spec.items()) {
    if (!section.value().is_object()) continue;
    for (const auto& field : section.value().items()) {
      const Json& value = field.value();
      const bool may_be_empty = base::EqualsIgnoreCase(section.key(), "Labels") ||
                                base::EqualsIgnoreCase(field.key(), "TaskHistoryRetentionLimit") ||
                                base::EqualsIgnoreCase(field.key(), "KeepOldSnapshots");
      const bool empty = value.empty() || value == 0 || value == false || value == Json("");
      if (!value.is_null() && (may_be_empty || !empty))
        settings[section.key()][field.key()] = value;
    }
  }
  if (FlagIn(body, "AutoLockManagers")) settings["EncryptionConfig"]["AutoLockManagers"] = true;
  return settings;
}

Result<swarmd::v1::InitClusterRequest> InitRequestIn(const Json& body) {
  swarmd::v1::InitClusterRequest init;
  init.set_advertise_address(TextIn(body, "AdvertiseAddr"));
  init.set_force_new_cluster(FlagIn(body, "ForceNewCluster"));
  *init.mutable_node() = NodeOptionsIn(body);
  SWARM_ASSIGN_OR_RETURN(const auto pools, TextsIn(body, "DefaultAddrPool"));
  init.mutable_address_pools()->Assign(pools.begin(), pools.end());
  SWARM_ASSIGN_OR_RETURN(const std::uint32_t size, Uint32In(body, "SubnetSize"));
  if (!pools.empty() || size != kDefaultSubnetSize) init.set_subnet_size(size);
  SWARM_ASSIGN_OR_RETURN(const std::uint32_t port, Uint32In(body, "DataPathPort"));
  init.set_data_path_port(port);
  return init;
}

Async<Status> ApplyClusterSettings(Api& api, const Json& settings) {
  Status status;
  for (int attempt = 0; attempt < kClusterUpdateAttempts; ++attempt) {
    SWARM_CO_ASSIGN_OR_RETURN(const pb::Cluster cluster, co_await GetCluster(api.manager));
    pb::UpdateClusterRequest update;
    update.set_cluster_id(cluster.id());
    *update.mutable_cluster_version() = cluster.meta().version();
    *update.mutable_spec() = cluster.spec();
    SWARM_CO_RETURN_IF_ERROR(Read(settings, kClusterSpecShape, update.mutable_spec()));
    status = co_await api.manager.Run(pb::Control::kUpdateCluster, update);
    if (status.cause() != Cause::kSequenceConflict) break;
  }
  co_return status;
}

AsyncResponse InitSwarm(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  SWARM_CO_ASSIGN_OR_RETURN(const Json settings, ClusterSettingsIn(body));
  SWARM_CO_ASSIGN_OR_RETURN(auto init, InitRequestIn(body));
  const Standing standing = api.membership.Look().standing;
  const bool creates_cluster = standing == Standing::kOutside;
  if (!creates_cluster && !init.force_new_cluster()) co_return AlreadyInSwarm();
  if (!creates_cluster && standing != Standing::kManager) co_return NotManager(api);
  const Json* encryption = FindField(settings, "EncryptionConfig");
  init.set_auto_lock(creates_cluster && encryption != nullptr &&
                     FlagIn(*encryption, "AutoLockManagers"));
  const Payload request = Payload::Of(std::move(init));
  SWARM_CO_RETURN_IF_ERROR(
      co_await CallMembership(api, swarmd::v1::Membership::kInitCluster.path, request));
  Status applied;
  if (!settings.empty()) applied = co_await ApplyClusterSettings(api, settings);
  if (applied.ok()) co_return JsonResponse(base::WriteJson(Json(api.membership.Look().node_id)));
  // Only a manager can validate the settings, so if they are bad, leave the new cluster again.
  Status left = applied;
  if (creates_cluster) left = co_await LeaveCluster(api);
  const char* hint = left.ok()
                         ? "no swarm was created; correct that and try again"
                         : "the swarm runs without these settings; use \"docker swarm update\"";
  co_return Status(applied.code(),
                   "error updating cluster settings: " + applied.message() + "\nhint: " + hint);
}

AsyncResponse JoinSwarm(Api& api, const Call& call) {
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  if (api.membership.Look().standing != Standing::kOutside) co_return AlreadyInSwarm();
  SWARM_CO_ASSIGN_OR_RETURN(const auto remotes, TextsIn(body, "RemoteAddrs"));
  if (remotes.empty() || remotes.front().empty())
    co_return Status(Code::kInvalidArgument, "at least 1 RemoteAddr is required to join");
  // A Docker Engine also uses only the first address.
  base::HostPort manager = base::HostPort::Split(remotes.front());
  if (manager.port.empty()) manager.port = std::to_string(kDockerSwarmPort);
  swarmd::v1::JoinClusterRequest join;
  join.set_address(manager.ToString());
  join.set_token(TextIn(body, "JoinToken"));
  join.set_advertise_address(TextIn(body, "AdvertiseAddr"));
  *join.mutable_node() = NodeOptionsIn(body);
  const Payload request = Payload::Of(std::move(join));
  SWARM_CO_RETURN_IF_ERROR(
      co_await CallMembership(api, swarmd::v1::Membership::kJoinCluster.path, request));
  co_return EmptyResponse();
}

Status CheckMayLeave(const Membership::Now& now, bool force) {
  const auto refuse = [](const std::string& text) { return Status(Code::kUnavailable, text); };
  if (now.standing == Standing::kOutside) return refuse("This node is not part of a swarm");
  if (force || now.standing == Standing::kWorker) return {};
  if (now.standing == Standing::kEntering)
    return refuse("This node is still entering a swarm. Use `--force` to stop that.");
  if (now.standing == Standing::kLocked) {
    return refuse(
        "Swarm is encrypted and locked. Please unlock it first or use `--force` to ignore this "
        "message.");
  }
  return refuse(
      std::string("You are attempting to leave the swarm on a node that is participating as a "
                  "manager. ") +
      (now.managers.size() < 2
           ? "Removing the last manager erases all current state of the swarm. Use `--force` to "
             "ignore this message. "
           : "Demote it first with \"docker node demote\", or use `--force`."));
}

AsyncResponse LeaveSwarm(Api& api, const Call& call) {
  SWARM_CO_RETURN_IF_ERROR(CheckMayLeave(api.membership.Look(), QueryFlag(call.request, "force")));
  const Payload request = Payload::Of(swarmd::v1::StepDownRequest());
  SWARM_CO_RETURN_IF_ERROR(
      co_await CallMembership(api, swarmd::v1::Membership::kStepDown.path, request));
  SWARM_CO_RETURN_IF_ERROR(co_await LeaveCluster(api));
  co_return EmptyResponse();
}

AsyncResponse UnlockSwarm(Api& api, const Call& call) {
  const Standing standing = api.membership.Look().standing;
  if (standing == Standing::kManager) co_return ErrorResponse(409, "swarm is not locked");
  if (standing != Standing::kLocked) co_return NotManager(api);
  SWARM_CO_ASSIGN_OR_RETURN(const Json body, BodyOf(call.request));
  const std::string key = TextIn(body, "UnlockKey");
  if (key.empty()) co_return Status(Code::kInvalidArgument, "give the unlock key, SWMKEY-1-...");
  Future<Status> unlocked;
  api.membership.Unlock(key, unlocked.Callback());
  const Status status = co_await unlocked;
  if (status.ok()) co_return EmptyResponse();
  if (status.code() != Code::kUnauthenticated) co_return status;
  const std::string& said = status.message();
  co_return ErrorResponse(401, "swarm could not be unlocked: invalid key provided" +
                                   said.substr(std::min(said.find("\nhint: "), said.size())));
}

}  // namespace

Routes MembershipRoutes() {
  static constexpr Route kRoutes[] = {{"POST", "/swarm/init", InitSwarm, Needs::kAnyNode},
                                      {"POST", "/swarm/join", JoinSwarm, Needs::kAnyNode},
                                      {"POST", "/swarm/leave", LeaveSwarm, Needs::kAnyNode},
                                      {"POST", "/swarm/unlock", UnlockSwarm, Needs::kAnyNode}};
  return kRoutes;
}

}  // namespace swarm::dockerapi
