// Asks the managers about networks and addresses, using only calls that workers may make too.
#include <algorithm>
#include <utility>

#include "attach/attachments.h"
#include "base/json.h"
#include "engines/engines.h"
#include "swarm/ids.h"
#include "swarm/objects.h"
#include "swarm/rpc_typed.h"
#include "swarmkit/v1/resource.calls.h"

namespace swarm::dockerapi {
namespace {

// Docker uses the same timeout.
constexpr Duration kAttachTimeout = std::chrono::seconds(20);
constexpr Backoff kManagerRetries(std::chrono::milliseconds(100), std::chrono::seconds(5));

Status NoOverlayNetworks() {
  return {
      Code::kUnavailable,
      "this node has no overlay networks: it is in no swarm, or lacks the plugin network-overlay"};
}

// Returns the error in Docker's wording.
Status NotAttachable(const std::string& name) {
  return {Code::kPermissionDenied, "Could not attach to network " + name +
                                       ": rpc error: code = PermissionDenied desc = network " +
                                       name + " not manually attachable"};
}

// Calls ResourceAllocator, and tries other managers until the deadline while none can be reached.
Async<Result<Payload>> CallAllocator(const Attachments::Parts& parts, std::string method,
                                     Payload request, SteadyTime deadline) {
  for (Backoff retries = kManagerRetries;;) {
    const std::shared_ptr<ManagerSource> managers = parts.tasks.managers();
    if (!managers) co_return NoOverlayNetworks();
    Result<Payload> reply = Status(Code::kUnavailable, "no manager is known");
    if (const std::shared_ptr<Channel> channel = managers->Select()) {
      CallOptions options;
      options.timeout = kAttachTimeout;
      const Future<Result<Payload>> answered;
      const auto call = channel->Call(method, std::move(options), request, answered.Callback());
      reply = co_await answered;
      if (reply.status().code() == Code::kUnavailable) managers->Report(channel, false);
    }
    const bool late = parts.runtime.clock().SteadyNow() >= deadline;
    if (late || reply.status().code() != Code::kUnavailable) co_return reply;
    (void)co_await Pause(parts.scope, retries.Next());
  }
}

}  // namespace

Async<Result<std::optional<pb::Network>>> Attachments::FindOverlay(const std::string& name) {
  const std::optional<pb::Network> none;
  const Request request = MakeRequest("GET", "/networks/" + name);
  const engine::Reply reply = co_await parts_.engines.own()->Send(request, kLongTimeout);
  if (!reply.ok() && reply.status.code() != Code::kNotFound) co_return none;
  const Json local = base::ParseJson(reply.body);
  const bool stand_in = IsStandIn(local);
  // The engine also matches `name` as an id prefix, so check that the match is exact.
  if (!stand_in && (TextIn(local, "Name") == name || TextIn(local, "Id") == name)) co_return none;
  auto network = co_await LookUpNetwork(name);
  if (network.status().code() == Code::kNotFound && TextIn(local, "Name") != name) co_return none;
  if (!network.ok()) co_return network.status();
  if (!IsOverlayNetwork(*network)) co_return none;
  if (!network->spec().attachable()) co_return NotAttachable(name);
  if (!parts_.tasks.active() || gates_folder_.empty()) co_return NoOverlayNetworks();
  co_return std::optional(*std::move(network));
}

Async<Result<pb::Network>> Attachments::LookUpNetwork(const std::string& name) {
  for (pb::Network& network : parts_.tasks.Networks()) {
    if (network.id() == name || network.spec().annotations().name() == name)
      co_return std::move(network);
  }
  if (parts_.manager.active()) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto network, co_await Find<Networks>(parts_.manager, name));
    co_return *network;
  }
  // A worker learns of a network only through a task on it, so attach a dummy container. No real
  // container has this id, so Sync frees the address once the lock is released.
  const std::string probe = "probe-" + NewId(*random_);
  const OverlayEndpoint wanted{name, name};
  const Lock lock = co_await LockContainer(probe);
  SWARM_CO_ASSIGN_OR_RETURN(const TaskAddress address, co_await Attach(probe, wanted));
  co_return address.network();
}

Async<Result<TaskAddresses>> Attachments::Allocate(const StandaloneContainer& container) {
  TaskAddresses out;
  for (const OverlayEndpoint& wanted : container.overlays) {
    SWARM_CO_ASSIGN_OR_RETURN(TaskAddress address, co_await Attach(container.id, wanted));
    out.push_back(std::move(address));
  }
  co_return out;
}

Async<Result<TaskAddress>> Attachments::Attach(const std::string& container_id,
                                               const OverlayEndpoint& wanted) {
  if (!parts_.tasks.active()) co_return NoOverlayNetworks();
  std::string requested;
  const auto find = [&]() -> std::optional<TaskAddress> {
    for (TaskAddress& held : parts_.tasks.OfContainer(container_id)) {
      const bool fits =
          held.network().id() == wanted.network_id &&
          (wanted.address.empty() || wanted.address == WithoutPrefixLength(held.address()));
      if (fits || held.task_id == requested) return std::move(held);
    }
    return std::nullopt;
  };
  std::optional<TaskAddress> found = find();
  if (found) co_return *std::move(found);

  pb::AttachNetworkRequest request;
  request.set_container_id(container_id);
  request.mutable_config()->set_target(wanted.network_id);
  if (!wanted.address.empty()) request.mutable_config()->add_addresses(wanted.address);
  const Clock& clock = parts_.runtime.clock();
  const SteadyTime deadline = clock.SteadyNow() + kAttachTimeout;
  const auto call = CallAllocator(parts_, pb::ResourceAllocator::kAttachNetwork.path,
                                  Payload::Of(std::move(request)), deadline);
  const Result<Payload> reply = co_await call;
  const Code code = reply.status().code();
  if (reply.status().cause() == Cause::kNotAttachable) {
    co_return NotAttachable(wanted.name);
  }
  if (code == Code::kNotFound) co_return Status(code, "network " + wanted.name + " not found");
  if (!reply.ok())
    co_return reply.status().WithContext("Could not attach to network " + wanted.name);
  SWARM_CO_ASSIGN_OR_RETURN(const auto response, reply->As<pb::AttachNetworkResponse>());
  requested = response->attachment_id();

  const auto timer =
      parts_.scope.loop()->After(deadline - clock.SteadyNow(), [this] { NotifyChange(); });
  for (found = find(); !found && clock.SteadyNow() < deadline; found = find()) {
    const Future<Status> changed = NextChange();
    (void)co_await changed;
  }
  if (!found || found->task_id != requested) Release(requested);
  if (found) co_return *std::move(found);
  const std::string cause = wanted.address.empty() ? "the network has no address left"
                                                   : "its address " + wanted.address + " is in use";
  co_return Status(Code::kDeadlineExceeded,
                   "attaching to network failed, make sure your network options are correct and "
                   "check manager logs: context deadline exceeded (network " +
                       wanted.name + ": perhaps " + cause +
                       ", or this node is not active or has no overlay networks)");
}

void Attachments::Release(const std::string& task_id) {
  parts_.tasks.OnTaskEnded(task_id);
  parts_.scope.Spawn(Detach(task_id));
}

// If swarmd exits before this completes, the agent reports the attachment again after the restart.
Async<Status> Attachments::Detach(std::string task_id) {
  pb::DetachNetworkRequest request;
  request.set_attachment_id(task_id);
  const Payload payload = Payload::Of(std::move(request));
  for (Backoff retries = kManagerRetries; parts_.tasks.active();) {
    const auto call =
        CallAllocator(parts_, pb::ResourceAllocator::kDetachNetwork.path, payload, SteadyTime());
    const Result<Payload> reply = co_await call;
    const Code code = reply.status().code();
    if (reply.ok() || code == Code::kNotFound || code == Code::kPermissionDenied) break;
    (void)co_await Pause(parts_.scope, retries.Next());
  }
  co_return Status();
}

}  // namespace swarm::dockerapi
