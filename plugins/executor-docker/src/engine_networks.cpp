#include "engine_networks.h"

#include <algorithm>
#include <string>
#include <utility>

#include "access.h"
#include "conditions/volume_notes.h"
#include "json_read.h"
#include "names.h"

namespace swarm::executor_docker {
namespace {

constexpr int kMostStrangers = 3;

Async<Result<nlohmann::json>> AskForList(Link& link, engine::Request request) {
  const engine::Reply reply = co_await link.Ask(std::move(request));
  if (!reply.ok()) co_return AccessFailure(reply);
  co_return reply.Json();
}

bool HasLabel(const nlohmann::json& object, std::string_view key) {
  return At(object, "Labels").contains(key);
}

bool IsUsersNetwork(const nlohmann::json& network) {
  return Text(At(network, "Scope")) != "swarm" && !HasLabel(network, kLabelNetworkId) &&
         !HasLabel(network, conditions::KeyOf(conditions::EngineNote::kOverlay));
}

}  // namespace

Async<Status> AddEngineNetworks(Link& link, const swarmd::v1::ListImagesRequest& request,
                                swarmd::v1::EngineReport* out) {
  if (request.networks().empty()) co_return Status::Ok();
  engine::Request list = engine::Request::Get("/networks");
  SWARM_CO_ASSIGN_OR_RETURN(const auto networks, co_await AskForList(link, std::move(list)));
  for (const nlohmann::json& network : networks) {
    const std::string name = Text(At(network, "Name"));
    if (!std::ranges::contains(request.networks(), name) || !IsUsersNetwork(network)) continue;
    swarmd::v1::EngineReport::Network& added = *out->add_networks();
    added.set_name(name);
    added.set_driver(Text(At(network, "Driver")));
    added.set_internal(Flag(At(network, "Internal")));
  }
  if (out->networks().empty()) co_return Status::Ok();
  // Stopped containers count, because they will start on the same network.
  list = engine::Request::Get("/containers/json");
  list.query.emplace_back("all", "1");
  SWARM_CO_ASSIGN_OR_RETURN(const auto containers, co_await AskForList(link, std::move(list)));
  for (const nlohmann::json& container : containers) {
    if (HasLabel(container, kLabelTaskId) ||
        Text(At(At(container, "Labels"), "com.docker.compose.project")) == request.stack())
      continue;
    const std::vector<std::string> names = Texts(At(container, "Names"));
    const std::string name = names.empty() ? Text(At(container, "Id")) : names.front();
    for (swarmd::v1::EngineReport::Network& network : *out->mutable_networks()) {
      if (network.strangers_size() < kMostStrangers &&
          At(At(container, "NetworkSettings"), "Networks").contains(network.name()))
        network.add_strangers(name.substr(name.rfind('/') + 1));
    }
  }
  co_return Status::Ok();
}

}  // namespace swarm::executor_docker
