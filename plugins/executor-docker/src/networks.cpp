// A task's networks on the engine. They are created when a task needs them, and removed with the
// last such task.
#include <utility>
#include <vector>

#include "core.h"
#include "json_read.h"
#include "names.h"

namespace swarm::executor_docker {

std::vector<TaskNetwork> Core::EngineNetworksOf(const pb::Task& task) const {
  return Connects(task) ? NetworksBeside(*parts_.machine.networks, task) : NetworksOf(task);
}

Async<Core::NetworkLook> Core::ListNetworks(std::string filter, std::string value) {
  engine::Request list = engine::Request::Get("/networks");
  list.query.emplace_back("filters", engine::Filters({{filter, {value}}}));
  NetworkLook look;
  look.reply = co_await link_->Ask(std::move(list));
  if (!look.reply.ok()) co_return look;
  const auto body = look.reply.Json();
  auto rows = body.ok() ? ParseNetworkList(*body) : Result<std::vector<NetworkRow>>(body.status());
  if (!rows.ok()) {
    look.reply.failure = engine::Failure::kGarbage;
    look.reply.status = rows.status();
    co_return look;
  }
  look.rows = *std::move(rows);
  for (NetworkRow& row : look.rows) {
    for (const auto& [cluster_id, id] : unmarked_networks_) {
      if (id == row.id) row.cluster_id = cluster_id;
    }
  }
  co_return look;
}

Async<StepResult> Core::EnsureNetworks(Handle& handle) {
  const std::vector<TaskNetwork> networks = EngineNetworksOf(*handle.task);
  for (const TaskNetwork& network : networks) {
    if (network.predefined) continue;
    handle.networks_pending = true;
    StepResult ensured = co_await EnsureNetwork(network);
    if (!ensured.status.ok()) co_return ensured;
    handle.networks_pending = false;
  }
  co_return StepResult::Ok();
}

// Creates the network on the engine unless it exists, and replaces an outdated network of the same
// name. The engine's lookup by name also matches ID prefixes, so this function compares the names.
Async<StepResult> Core::EnsureNetwork(const TaskNetwork& network) {
  engine::Reply made;
  for (bool again = false;; again = true) {
    NetworkLook look = co_await ListNetworks("name", network.name);
    if (!look.reply.ok()) {
      co_return FailureOf(look.reply, "looking for network " + network.name + " failed");
    }
    std::erase_if(look.rows, [&](const NetworkRow& row) { return row.name != network.name; });
    for (const NetworkRow& row : look.rows) {
      // A network that no executor has created is the user's own, and is used as it is.
      if (row.cluster_id.empty() || row.cluster_id == network.id) co_return StepResult::Ok();
    }
    for (const NetworkRow& row : look.rows) {
      StepResult replaced = co_await ReplaceNetwork(row);
      if (!replaced.status.ok()) co_return replaced;
    }
    if (network.create.is_null()) {
      co_return Fail("network " + network.name +
                     " is not on this engine, and the cluster does not say how to make it");
    }
    if (again) co_return FailureOf(made, "creating network " + network.name + " failed");
    engine::Request make = engine::Request::PostJson("/networks/create", network.create);
    made = co_await Make(std::move(make));
    if (made.ok()) break;
    if (made.engine_down()) co_return FailureOf(made, "");
    // Another task of this node may have created the network meanwhile, so list the networks again.
  }
  if (const auto answer = made.Json(); network.unmarked && answer.ok()) {
    unmarked_networks_[network.id] = Text(At(*answer, "Id"));
  }
  co_return StepResult::Ok();
}

// Removes an outdated local network. The cluster has replaced its network by another of the same
// name, perhaps with other settings, while containers of removed tasks may still be stopping.
Async<StepResult> Core::ReplaceNetwork(const NetworkRow& old) {
  const engine::Reply removed = co_await DeleteNetwork(old.id);
  if (removed.ok() || removed.failure == engine::Failure::kNotFound) co_return StepResult::Ok();
  if (removed.engine_down()) co_return FailureOf(removed, "");
  co_return StepResult::Retry(
      {Code::kAborted, "the engine still has an older network named " + old.name +
                           "; the task waits until the containers on it have stopped"});
}

Async<engine::Reply> Core::DeleteNetwork(std::string id) {
  engine::Request remove = engine::Request::Delete("/networks/" + engine::Escape(id));
  engine::Reply reply = co_await link_->Ask(std::move(remove));
  if (reply.ok() || reply.failure == engine::Failure::kNotFound) {
    std::erase_if(unmarked_networks_, [&id](const auto& entry) { return entry.second == id; });
  }
  co_return reply;
}

Async<StepResult> Core::ConnectNetworks(Handle& handle, std::set<std::string> connected) {
  const std::vector<TaskNetwork> networks = EngineNetworksOf(*handle.task);
  for (std::size_t i = 1; i < networks.size(); ++i) {
    const TaskNetwork& network = networks[i];
    if (connected.contains(network.name)) continue;
    const nlohmann::json body = {{"Container", handle.container_id},
                                 {"EndpointConfig", network.endpoint}};
    engine::Request request =
        engine::Request::PostJson("/networks/" + engine::Escape(network.name) + "/connect", body);
    const engine::Reply reply = co_await Make(std::move(request));
    if (!reply.ok()) {
      co_return FailureOf(reply, "connecting the container to network " + network.name + " failed");
    }
  }
  co_return StepResult::Ok();
}

// Returns whether a task uses the network. Tasks that are being removed do not count. Otherwise
// tasks that are removed together would each leave the network in place for the others.
bool Core::NeedsNetwork(const std::string& cluster_id) const {
  for (const auto& [id, handle] : handles_) {
    if (handle->removal != Removal::kNone) continue;
    for (const auto& attachment : handle->task->networks()) {
      if (attachment.network().id() == cluster_id) return true;
    }
  }
  return false;
}

Async<bool> Core::RemoveNetworks(Handle& handle) {
  const std::vector<TaskNetwork> networks = EngineNetworksOf(*handle.task);
  for (const TaskNetwork& network : networks) {
    if (network.predefined) continue;
    const NetworkLook look = co_await ListNetworks("name", network.name);
    for (const NetworkRow& row : look.rows) {
      if (row.cluster_id == network.id) co_await RemoveUnneeded(row);
    }
  }
  if (handle.networks_pending) late_sweep_.Run(SweepLateNetworks(), [](bool) {});
  co_return true;
}

// Sweeps repeatedly for about a minute. The engine completes even a cancelled creation, so a
// network may appear after its task is gone.
Async<bool> Core::SweepLateNetworks() {
  for (Duration pause = std::chrono::seconds(1); pause < std::chrono::minutes(1); pause *= 2) {
    (void)co_await Pause(scope_, pause);
    (void)co_await SweepNetworks();
  }
  co_return true;
}

// Removes the unneeded networks that this node has created, including those from before a restart.
Async<bool> Core::SweepNetworks() {
  NetworkLook look = co_await ListNetworks("label", std::string(kLabelNodeId) + "=" + node_id_);
  if (!look.reply.ok()) co_return false;
  for (const auto& [cluster_id, id] : unmarked_networks_) look.rows.push_back({id, id, cluster_id});
  for (const NetworkRow& row : look.rows) co_await RemoveUnneeded(row);
  co_return true;
}

// Removes the network if an executor has created it and no task needs it. Returns whether it was
// removed. A failure is harmless: the next task on the network tries the removal again.
Async<bool> Core::RemoveUnneeded(const NetworkRow& network) {
  if (network.cluster_id.empty() || NeedsNetwork(network.cluster_id)) co_return false;
  const engine::Reply removed = co_await DeleteNetwork(network.id);
  const bool in_use = removed.failure == engine::Failure::kForbidden;
  if (!removed.ok() && !in_use && removed.failure != engine::Failure::kNotFound) {
    parts_.log.Warn("removing a task's network failed",
                    {{"network", network.name}, {"error", removed.status.message()}});
  }
  co_return removed.ok();
}

}  // namespace swarm::executor_docker
