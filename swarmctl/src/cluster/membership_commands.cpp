#include "cluster/membership_commands.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "backup/recovery.h"
#include "base/host_port.h"
#include "base/ip_address.h"
#include "cli/credentials.h"
#include "cli/errors.h"
#include "cli/registration.h"
#include "cluster/cluster_settings.h"
#include "cluster/join_command.h"
#include "manager/adapter.h"
#include "nodes/node_data.h"
#include "output/words.h"
#include "pki/text_keys.h"
#include "swarmd/v1/membership.calls.h"
#include "swarmkit/v1/ca.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

using State = swarmd::v1::MembershipResponse;

// How long to wait for a swarmd that was started a moment ago.
constexpr Duration kStartTimeout = std::chrono::seconds(3);
// How long to wait for a node that restarts its plugins after it has left the cluster.
constexpr Duration kRestartTimeout = std::chrono::seconds(60);
constexpr Duration kPollInterval = std::chrono::milliseconds(20);

// Calls a method of the node's RPC service Membership. Each call opens a new connection, because a
// reused channel would wait a second before it reconnects.
template <class Request, class Response>
Result<Response> CallNode(Invocation& run, UnaryMethod<Request, Response> method,
                          std::type_identity_t<Request> request) {
  SWARM_ASSIGN_OR_RETURN(const auto channel, run.environment.connect(run.flags.String("socket")));
  CallOptions options;
  options.timeout = run.client.TimeLeft();
  SWARM_ASSIGN_OR_RETURN(
      const auto response,
      BeginCall(*channel, method, std::move(options), std::move(request))->Take());
  return *response;
}

// Waits until the node answers.
Status AwaitNode(Invocation& run, Duration timeout) {
  const SteadyTime end = run.environment.steady() + timeout;
  for (;;) {
    const Status status = CallNode(run, swarmd::v1::Membership::kGetMembership, {}).status();
    if (IsLacking(status)) {
      return {Code::kFailedPrecondition,
              "the node at " + run.flags.String("socket") +
                  " is a Docker Engine\n"
                  "hint: use `docker swarm init`, `join`, `leave` or `unlock` there",
              Cause::kUnknownMethod};
    }
    const bool is_final = status.ok() || status.code() == Code::kDeadlineExceeded ||
                          status.cause() == Cause::kNoPermission;
    if (is_final || run.environment.steady() >= end || !run.environment.pause(kPollInterval))
      return status;
  }
}

// Waits until the node answers, and warns of requirements that its machine does not meet.
Status AwaitAndCheckNode(Invocation& run) {
  SWARM_RETURN_IF_ERROR(AwaitNode(run, kStartTimeout));
  swarmd::v1::CheckMachineRequest request;
  request.set_clock(run.environment.now().time_since_epoch() / std::chrono::seconds(1));
  const auto checked = CallNode(run, swarmd::v1::Membership::kCheckMachine, std::move(request));
  // Ignore a failure, because the check only gives warnings.
  if (!checked.ok()) return Status::Ok();
  for (const std::string& finding : checked->findings()) run.Warn(finding);
  return Status::Ok();
}

// Makes a call that changes the node's membership, and waits for the node if that restarts it.
template <class Request, class Response>
Result<State> ChangeMembership(Invocation& run, UnaryMethod<Request, Response> method,
                               Request request) {
  SWARM_RETURN_IF_ERROR(AwaitNode(run, kStartTimeout));
  Result<State> state = CallNode(run, method, std::move(request));
  // A node that has left closes its socket right after it answers, so the answer can be lost. Ask
  // for the node's state instead.
  if (method.name() == swarmd::v1::Membership::kLeaveCluster.name() &&
      state.status().cause() == Cause::kConnectionLost && AwaitNode(run, kRestartTimeout).ok()) {
    Result<State> now = CallNode(run, swarmd::v1::Membership::kGetMembership, {});
    if (now.ok() && now->state() == State::OUTSIDE) return now;
  }
  const bool restarts =
      state.ok() ? state->state() == State::OUTSIDE : state.status().code() == Code::kAborted;
  if (!restarts) return state;
  if (const Status back = AwaitNode(run, kRestartTimeout); !back.ok()) {
    run.err += "Warning: swarmd has stopped responding; its log says why\n";
  }
  return state;
}

Status AwaitReady(Invocation& run, Duration timeout) {
  const SteadyTime end = run.environment.steady() + timeout;
  do {
    SWARM_RETURN_IF_ERROR(AwaitNode(run, std::min(timeout, 5 * kStartTimeout)));
    SWARM_ASSIGN_OR_RETURN(const State now,
                           CallNode(run, swarmd::v1::Membership::kGetMembership, {}));
    if (now.state() == State::LOCKED) return Bad("this manager is locked; run `swarmctl unlock`");
    if (now.state() == State::OUTSIDE)
      return Bad("this node is not in a cluster; run `swarmctl init` or `swarmctl join`");
    if (now.ready()) return Status::Ok();
  } while (run.environment.pause(5 * kPollInterval) && run.environment.steady() < end);
  return Bad("this node has not reached its cluster's leader; the log of swarmd says why");
}

std::string WithDefaultManagerPort(const std::string& address) {
  base::HostPort parts = base::HostPort::Split(address);
  if (parts.port.empty()) parts.port = "4242";
  return parts.ToString();
}

swarmd::v1::NodeOptions NodeOptionsOf(const Flags& flags) {
  swarmd::v1::NodeOptions options;
  options.set_listen_address(flags.String("listen-addr"));
  options.set_data_path_address(flags.String("data-path-addr"));
  options.set_availability(flags.String("availability"));
  options.set_name(flags.String("name"));
  return options;
}

// Clamps the value. The node refuses values that are out of range.
std::uint32_t Uint32Of(const Flags& flags, std::string_view name) {
  return static_cast<std::uint32_t>(std::min<std::uint64_t>(flags.Uint(name), UINT32_MAX));
}

Status ApplyClusterSettings(Invocation& run, const pb::ClusterSpec& settings) {
  // The managers also write to a new cluster object, so the update may conflict and need a retry.
  constexpr int kAttempts = 20;
  Status status;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    SWARM_ASSIGN_OR_RETURN(const auto listed,
                           run.client.Call(pb::Control::kListClusters, pb::ListClustersRequest()));
    if (listed.clusters().empty()) return {Code::kUnavailable, "there is no cluster yet"};
    pb::UpdateClusterRequest update;
    update.set_cluster_id(listed.clusters(0).id());
    *update.mutable_cluster_version() = listed.clusters(0).meta().version();
    pb::ClusterSpec& spec = *update.mutable_spec() = listed.clusters(0).spec();
    // Clear the fields first: a protobuf merge skips zeros, mixes durations and appends to lists.
    if (settings.has_orchestration()) spec.clear_orchestration();
    if (settings.has_dispatcher()) spec.clear_dispatcher();
    if (settings.has_task_defaults()) spec.clear_task_defaults();
    if (run.flags.Given("certexpiry")) spec.mutable_ca_config()->clear_node_cert_expiry();
    if (run.flags.Given("external-ca")) spec.mutable_ca_config()->clear_external_cas();
    spec.MergeFrom(settings);
    if (const Status able = CheckNodesCanEncrypt(run); !able.ok()) {
      if (able.code() != Code::kFailedPrecondition) return able;
      return able.WithMessage(able.message() +
                              "\nhint: leave out --encrypt if the cluster has one machine, or a "
                              "private network between its machines");
    }
    status = run.client.Call(pb::Control::kUpdateCluster, update).status();
    if (status.cause() != Cause::kSequenceConflict) break;
  }
  return status;
}

// Returns the error for settings that the manager has refused, and dissolves the cluster if it is
// new. Only a manager can validate settings, so they cannot be checked before the cluster exists.
Status RefuseSettings(Invocation& run, const Status& why, bool is_new) {
  swarmd::v1::LeaveClusterRequest leave;
  leave.set_force(true);
  const bool left =
      is_new && ChangeMembership(run, swarmd::v1::Membership::kLeaveCluster, std::move(leave)).ok();
  return why.WithMessage(why.message() +
                         (left ? "\nhint: no cluster was created; correct the error and try again"
                               : "\nhint: the cluster runs without these settings; use `swarmctl "
                                 "cluster update`"));
}

Status PrintUnlockKey(Invocation& run) {
  SWARM_ASSIGN_OR_RETURN(const auto lock,
                         run.client.Call(pb::CA::kGetUnlockKey, pb::GetUnlockKeyRequest()));
  if (lock.unlock_key().empty()) return Status::Ok();
  run.out +=
      "\nAfter a restart, a manager needs `swarmctl unlock` and this key. Keep it safe:\n\n    " +
      pki::FormatUnlockKey(lock.unlock_key()) + "\n";
  return Status::Ok();
}

// Returns the steps after which `init` or `join` can be repeated with other addresses.
std::string StepsToBeginAgain(Invocation& run, const std::string& joined_id) {
  const std::string leave = "run `swarmctl leave --force` on the machine, ";
  if (!joined_id.empty())
    return leave + "remove the node with `swarmctl node rm --force " + joined_id + "`, ";
  if (!run.flags.Given("context")) return leave;
  return leave + "remove its context with `swarmctl context rm " + run.flags.String("context") +
         "`, ";
}

// On a machine with a public and a private address, tells the user which of them the node uses
// (`taken`). `flag` is the flag that would select the other address.
void NoteAddressChoice(Invocation& run, const State& state, const std::string& taken,
                       const std::string& flag) {
  for (const char* chosen : {"advertise-addr", "listen-addr", "data-path-addr"}) {
    if (run.flags.Given(chosen)) return;
  }
  const bool is_public = base::IsPublicAddress(taken);
  const auto other = std::ranges::find_if(state.addresses(), [&](const std::string& address) {
    return base::IsPublicAddress(address) != is_public &&
           (!address.contains(':')) == (!taken.contains(':'));
  });
  if (other == state.addresses().end() || std::ranges::count(state.addresses(), taken) == 0) return;
  run.err += std::string("Note: this node uses its ") + (is_public ? "public" : "private") +
             " address " + taken + " for traffic between nodes. To use its " +
             (is_public ? "private" : "public") + " address instead, " +
             StepsToBeginAgain(run, flag == "data-path-addr" ? state.node_id() : "") +
             "and repeat this command with `--" + flag + " " + *other + "`\n";
}

std::vector<FlagSpec> InitFlags();

Status InitFromBackup(Invocation& run) {
  for (const FlagSpec& flag : InitFlags()) {
    const bool applies = flag.name.ends_with("-addr") ||
                         std::ranges::count(RecoveryFlags(), flag.name, &FlagSpec::name) > 0;
    if (!applies && run.flags.Given(flag.name))
      return run.Misused("a cluster from a backup keeps its settings; leave out --" + flag.name);
  }
  swarmd::v1::InitClusterRequest request;
  request.set_advertise_address(run.flags.String("advertise-addr"));
  *request.mutable_node() = NodeOptionsOf(run.flags);
  SWARM_ASSIGN_OR_RETURN(*request.mutable_from(), RecoverySourceOf(run));
  SWARM_RETURN_IF_ERROR(AwaitAndCheckNode(run));
  SWARM_ASSIGN_OR_RETURN(
      const State state,
      ChangeMembership(run, swarmd::v1::Membership::kRecoverCluster, std::move(request)));
  run.out +=
      "This node (" + state.node_id() + ") is now the only manager of the backup's cluster.\n";
  SWARM_RETURN_IF_ERROR(PrintUnlockKey(run));
  return AwaitRecovery(run);
}

// With `after_installation`, the installer has already checked the machine, and prints the next
// steps itself.
Status Init(Invocation& run, bool after_installation) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("init"));
  if (run.flags.Given("from")) return InitFromBackup(run);
  for (const FlagSpec& flag : RecoveryFlags()) {
    if (run.flags.Given(flag.name)) return run.Misused("--" + flag.name + " needs --from");
  }
  pb::ClusterSpec settings;
  SWARM_RETURN_IF_ERROR(SetClusterSettings(run, &settings));
  swarmd::v1::InitClusterRequest request;
  request.set_advertise_address(run.flags.String("advertise-addr"));
  request.set_auto_lock(run.flags.Bool("autolock"));
  *request.mutable_node() = NodeOptionsOf(run.flags);
  for (const std::string& pool : run.flags.Strings("default-addr-pool"))
    request.add_address_pools(pool);
  request.set_subnet_size(Uint32Of(run.flags, "default-addr-pool-mask-length"));
  request.set_data_path_port(Uint32Of(run.flags, "data-path-port"));
  request.set_force_new_cluster(run.flags.Bool("force-new-cluster"));
  if (!after_installation) SWARM_RETURN_IF_ERROR(AwaitAndCheckNode(run));
  SWARM_ASSIGN_OR_RETURN(const State before,
                         CallNode(run, swarmd::v1::Membership::kGetMembership, {}));
  const bool is_new = before.state() == State::OUTSIDE;
  SWARM_ASSIGN_OR_RETURN(
      const State state,
      ChangeMembership(run, swarmd::v1::Membership::kInitCluster, std::move(request)));
  const auto given = [&run](const FlagSpec& flag) { return run.flags.Given(flag.name); };
  if (std::ranges::any_of(ClusterSettingFlags(), given)) {
    const Status applied = ApplyClusterSettings(run, settings);
    if (!applied.ok()) return RefuseSettings(run, applied, is_new);
  }
  if (const auto address = AddressToJoin(run.client); address.ok() && is_new)
    NoteAddressChoice(run, state, base::HostOf(*address), "advertise-addr");
  if (after_installation) return PrintUnlockKey(run);
  run.out += "This node (" + state.node_id() + ") is now the " +
             (is_new ? "manager of a new cluster.\n\n" : "only manager of its cluster.\n\n");
  run.out += "To add a worker, run this on its machine:\n\n";
  SWARM_RETURN_IF_ERROR(PrintWorkerJoinLine(run));
  run.out += "\nTo add a manager, run `swarmctl node join-command manager` here.\n";
  run.out += "To see the cluster in a browser, run `swarmctl web` here.\n";
  return PrintUnlockKey(run);
}

Status JoinCluster(Invocation& run) {
  const auto misused = [&run] {
    return run.Misused(
        "name a manager's address, then the join token; `swarmctl node join-command` on a manager "
        "prints both");
  };
  if (run.arguments.empty() || run.arguments.size() > 2 || run.arguments[0].starts_with("SWMTKN-"))
    return misused();
  const bool has_token = run.arguments.size() == 2;
  if (!has_token) {
    const auto node = CallNode(run, swarmd::v1::Membership::kGetMembership, {});
    if (!node.ok() || node->state() != State::WORKER) return misused();
  }
  swarmd::v1::JoinClusterRequest request;
  request.set_address(WithDefaultManagerPort(run.arguments[0]));
  // Decode the token, because "$(cat FILE)" keeps the file's byte-order mark and carriage return.
  SWARM_ASSIGN_OR_RETURN(const std::string token,
                         DecodeCredential(has_token ? run.arguments[1] : "", "the token"));
  request.set_token(Trim(token));
  if (request.token() == "-") {
    SWARM_ASSIGN_OR_RETURN(*request.mutable_token(), ReadSecret(run, "Join token: "));
    if (request.token().empty()) return Bad("standard input has no join token");
  }
  const std::string advertise = run.flags.String("advertise-addr");
  request.set_advertise_address(advertise);
  *request.mutable_node() = NodeOptionsOf(run.flags);
  SWARM_RETURN_IF_ERROR(AwaitAndCheckNode(run));
  SWARM_ASSIGN_OR_RETURN(const State before,
                         CallNode(run, swarmd::v1::Membership::kGetMembership, {}));
  const bool was_worker = before.state() == State::WORKER;
  SWARM_ASSIGN_OR_RETURN(const State state,
                         ChangeMembership(run, swarmd::v1::Membership::kJoinCluster, request));
  if (was_worker) {
    run.out += "This node (" + state.node_id() + ") now uses the manager at " + request.address() +
               ". It stays a worker of its cluster, and keeps its tasks.\n";
    return Status::Ok();
  }
  const bool manager = state.state() == State::MANAGER;
  run.out += "This node (" + state.node_id() + ") has joined the cluster as a " +
             (manager ? "manager" : "worker") + ".\n";
  if (!state.addresses().empty())
    NoteAddressChoice(run, state, state.addresses(0), "data-path-addr");
  if (!manager && !advertise.empty()) {
    run.err += "Note: the cluster knows a worker by the address from which it connects; " +
               advertise + " takes effect once this node is promoted\n";
  }
  return Status::Ok();
}

Status Leave(Invocation& run) {
  SWARM_RETURN_IF_ERROR(run.NoArguments("leave"));
  swarmd::v1::LeaveClusterRequest request;
  request.set_force(run.flags.Bool("force"));
  SWARM_RETURN_IF_ERROR(AwaitNode(run, kStartTimeout));
  SWARM_ASSIGN_OR_RETURN(const State before,
                         CallNode(run, swarmd::v1::Membership::kGetMembership, {}));
  const bool has_agent = before.state() == State::WORKER || before.state() == State::MANAGER;
  const auto data = has_agent ? DataOnThisNode(run) : std::vector<LocalVolume>();
  SWARM_ASSIGN_OR_RETURN(
      const State after,
      ChangeMembership(run, swarmd::v1::Membership::kLeaveCluster, std::move(request)));
  run.out += "This node has left its cluster.\n";
  if (!after.kept_logs().empty()) {
    run.err += "Warning: the Raft log from this node's time as a manager stays in " +
               after.kept_logs() +
               ". It holds the cluster's keys and secrets: delete that folder when you no longer "
               "need it\n";
  }
  WarnOfDataAfterLeave(run, data);
  // A locked manager runs no agent, so nothing has stopped its tasks.
  if (before.state() == State::LOCKED) {
    run.err +=
        "Warning: this manager was locked, so it could not stop its tasks. They may still be "
        "running; stop them yourself, or restart the machine. Their volumes stay on the machine\n";
  }
  return Status::Ok();
}

Status Unlock(Invocation& run) {
  if (!run.arguments.empty()) {
    return run.Misused("unlock reads the key from standard input, where other users cannot see it");
  }
  // Check the state first, so that the user is not asked for a key that is not needed.
  SWARM_RETURN_IF_ERROR(AwaitNode(run, kStartTimeout));
  SWARM_ASSIGN_OR_RETURN(const State before,
                         CallNode(run, swarmd::v1::Membership::kGetMembership, {}));
  if (before.state() != State::LOCKED) {
    return {Code::kFailedPrecondition, "this node is not locked"};
  }
  swarmd::v1::UnlockManagerRequest request;
  SWARM_ASSIGN_OR_RETURN(*request.mutable_key(), ReadSecret(run, "Unlock key: "));
  if (request.key().empty()) return Bad("give the unlock key, SWMKEY-1-..., on standard input");
  SWARM_ASSIGN_OR_RETURN(
      const State state,
      ChangeMembership(run, swarmd::v1::Membership::kUnlockManager, std::move(request)));
  run.out += "This manager is unlocked.\n";
  if (!state.ready()) {
    run.err +=
        "Note: the cluster has no leader yet; with raft, start and unlock a majority of its "
        "managers\n";
  }
  return Status::Ok();
}

std::vector<FlagSpec> InitAndJoinFlags() {
  return {{"advertise-addr", 0, FlagKind::kString, "",
           "IP address or network interface, with or without a port, at which other nodes reach "
           "this node (default: detected)"},
          {"listen-addr", 0, FlagKind::kString, "",
           "IP address or network interface, with or without a port, on which this node listens as "
           "a manager (default: listen.remote of its configuration)"},
          {"data-path-addr", 0, FlagKind::kString, "",
           "IP address or network interface for the traffic of overlay networks (default: the "
           "advertised address)"},
          {"name", 0, FlagKind::kString, "", "Name of the node (default: the machine's hostname)"},
          {.name = "availability",
           .default_text = "",
           .help = "Initial availability of the node: active, pause or drain",
           .choices = {"active", "pause", "drain"}}};
}

std::vector<FlagSpec> InitFlags() {
  std::vector<FlagSpec> flags = {
      {"autolock", 0, FlagKind::kBool, "", "Require an unlock key to start a manager"},
      {"data-path-port", 0, FlagKind::kUint, "",
       "UDP port for the traffic of overlay networks, from 1024 to 49151 (default: 4789)"},
      {"default-addr-pool", 0, FlagKind::kStrings, "",
       "Address range from which networks get their subnets"},
      {"default-addr-pool-mask-length", 0, FlagKind::kUint, "",
       "Prefix length of each network's subnet (default: 24)"},
      {"force-new-cluster", 0, FlagKind::kBool, "",
       "Recover from a lost majority: make this node the only manager, keeping all cluster data"}};
  for (FlagSpec& flag : RecoveryFlags()) flags.push_back(std::move(flag));
  for (FlagSpec& flag : InitAndJoinFlags()) flags.push_back(std::move(flag));
  for (FlagSpec& flag : ClusterSettingFlags()) flags.push_back(std::move(flag));
  return flags;
}

}  // namespace

Command InitCommand() {
  return {"init",
          {},
          "",
          "Create a cluster, on this machine or over ssh",
          InitFlags(),
          {},
          [](Invocation& run) { return Init(run, false); }};
}

Status CreateOrFinishCluster(Invocation& run) {
  SWARM_RETURN_IF_ERROR(AwaitNode(run, kStartTimeout));
  SWARM_ASSIGN_OR_RETURN(const State before,
                         CallNode(run, swarmd::v1::Membership::kGetMembership, {}));
  if (before.state() == State::OUTSIDE) return Init(run, true);
  run.out +=
      "The cluster exists already, and keeps its addresses, its data and its autolock setting.\n";
  for (const FlagSpec& flag : InitAndJoinFlags()) {
    if (!run.flags.Given(flag.name)) continue;
    run.Warn("--" + flag.name + " changes nothing now. To erase the cluster and begin again, " +
             StepsToBeginAgain(run, "") + "and repeat this command");
  }
  SWARM_RETURN_IF_ERROR(AwaitReady(run, kRestartTimeout));
  pb::ClusterSpec settings;
  SWARM_RETURN_IF_ERROR(SetClusterSettings(run, &settings));
  if (settings.ByteSizeLong() > 0) SWARM_RETURN_IF_ERROR(ApplyClusterSettings(run, settings));
  SWARM_RETURN_IF_ERROR(PrintUnlockKey(run));
  return run.flags.Given("from") ? AwaitRecovery(run) : Status::Ok();
}

Command JoinClusterCommand() {
  return {
      "join",
      {},
      "ADDRESS TOKEN",
      "Join this node to a cluster",
      InitAndJoinFlags(),
      {},
      JoinCluster,
      Completes::kNothing,
      "ADDRESS is the address of a manager; the default port is 4242. The token decides whether\n"
      "the node becomes a worker or a manager. With - as TOKEN, it is read from standard input.\n"
      "To give a worker a new address of its own cluster, leave out the token. The worker keeps\n"
      "its role and tasks."};
}

namespace {

const RegisteredCommand kJoinClusterCommand(JoinClusterCommand);

Command ReadyCommand() {
  return {"ready",
          {},
          "",
          "Wait until this node is connected to its cluster",
          {},
          {},
          [](Invocation& run) {
            SWARM_RETURN_IF_ERROR(run.NoArguments("ready"));
            return AwaitReady(run, run.client.TimeLeft().value_or(kRestartTimeout));
          },
          Completes::kNothing,
          "Use this command after starting swarmd. It waits for one minute, or as long as "
          "--timeout says."};
}

const RegisteredCommand kReadyCommand(ReadyCommand);

Command LeaveCommand() {
  return {
      "leave",
      {},
      "",
      "Make this node leave its cluster",
      {{"force", 'f', FlagKind::kBool, "", "Leave even if this node is a manager"}},
      {},
      Leave,
      Completes::kNothing,
      "The node removes its tasks and its certificates. The cluster lists the node as down until\n"
      "you run `swarmctl node remove` on a manager. Volumes stay on the machine. A manager also\n"
      "keeps its Raft log, which contains the cluster's secrets, in `replaced` in the state "
      "folder."};
}

const RegisteredCommand kLeaveCommand(LeaveCommand);

Command UnlockCommand() {
  return {"unlock",
          {},
          "",
          "Unlock this manager",
          {},
          {},
          Unlock,
          Completes::kNothing,
          "Asks for the cluster's unlock key, or reads it from standard input."};
}

const RegisteredCommand kUnlockCommand(UnlockCommand);

}  // namespace
}  // namespace swarm::ctl
