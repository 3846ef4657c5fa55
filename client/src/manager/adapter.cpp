#include "manager/adapter.h"

#include <fmt/core.h>

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "peers/peers.h"
#include "plugin_list/plugin_list.h"
#include "swarmd/v1/deployments.calls.h"
#include "swarmd/v1/local_volumes.calls.h"
#include "swarmd/v1/releases.calls.h"
#include "swarmkit/v1/control.calls.h"

namespace swarm::ctl {
namespace {

using Managers = std::vector<pb::Node>;

// A manager that lacks one of these methods has nothing to report, so an empty answer is correct.
constexpr auto kEmptyIfLacking = std::to_array<std::string_view>({
    pb::Control::kListVolumes.path,  // Docker Engines before version 23
    swarmd::v1::Deployments::kCheckRights.path,
    swarmd::v1::LocalVolumes::kGetDataPlan.path,
    swarmd::v1::Releases::kBeginRelease.path,
    swarmd::v1::Releases::kGetRollbackTarget.path,
    swarmd::v1::Releases::kListReleaseNeeds.path,
});

bool IsEngine(const pb::Node& node) { return peers::IsDockerEngine(node.description()); }

const pb::Node* LeaderAmong(const Managers& managers) {
  const auto leader = std::ranges::find_if(
      managers, [](const pb::Node& node) { return node.manager_status().leader(); });
  return leader == managers.end() ? nullptr : &*leader;
}

Status Refusal(const peers::Ability& ability, std::string_view reason) {
  return {Code::kUnimplemented, fmt::format("{}, because {}{}{}", ability.lack, reason,
                                            ability.hint.empty() ? "" : "\nhint: ", ability.hint)};
}

Status RefusalOfEngine(const peers::Ability& ability, const pb::Node& leader) {
  return Refusal(ability,
                 fmt::format("the leader is a Docker Engine ({})", plugin_list::NameOf(leader)));
}

std::string LacksPlugin(std::string_view subject, const peers::Ability& ability) {
  return fmt::format("{0} lacks the plugin {1} (add {{use: {1}}} to plugins.components)", subject,
                     ability.plugin);
}

Status RefusalAmong(const Managers& managers, const peers::Ability& ability) {
  if (const pb::Node* engine = LeadingEngineAmong(managers))
    return RefusalOfEngine(ability, *engine);
  // A Docker Engine that follows does not forward the methods that it does not know.
  if (ability.plugin.empty()) return Refusal(ability, "this manager is a Docker Engine");
  return Refusal(ability, LacksPlugin(std::ranges::any_of(managers, IsEngine)
                                          ? "this manager is a Docker Engine, or it or the leader"
                                          : "this manager or the leader",
                                      ability));
}

}  // namespace

Result<std::vector<pb::Node>> ListManagerNodes(Client& client) {
  pb::ListNodesRequest request;
  request.mutable_filters()->add_roles(pb::MANAGER);
  SWARM_ASSIGN_OR_RETURN(const auto found, client.Call(pb::Control::kListNodes, request));
  return Managers(found.nodes().begin(), found.nodes().end());
}

const pb::Node* LeadingEngineAmong(const Managers& managers) {
  const pb::Node* leader = LeaderAmong(managers);
  return leader != nullptr && IsEngine(*leader) ? leader : nullptr;
}

Result<Payload> Adapt(Client& client, std::string_view method, const Status& error) {
  if (error.cause() != Cause::kUnknownMethod) return error;
  if (std::ranges::contains(kEmptyIfLacking, method)) return Payload::FromBytes("");
  return ExplainLack(client, method, error);
}

Status ExplainLack(Client& client, std::string_view method, const Status& error) {
  const peers::Ability* ability = peers::AbilityOf(method);
  return ability == nullptr ? error : ExplainLack(client, *ability, error);
}

Status ExplainLack(Client& client, const peers::Ability& ability, const Status& error) {
  if (error.cause() != Cause::kUnknownMethod || !ability.needs_leader)
    return ExplainLack(ability, error);
  // The ability is lacking even if the managers cannot be listed.
  const Result<Managers> managers = ListManagerNodes(client);
  return RefusalAmong(managers.ok() ? *managers : Managers(), ability);
}

Status ExplainLack(const peers::Ability& ability, const Status& error) {
  if (error.cause() != Cause::kUnknownMethod) return error;
  return Refusal(ability, LacksPlugin("it is a Docker Engine or", ability));
}

Status CheckLeaderHas(Client& client, const peers::Ability& ability) {
  SWARM_ASSIGN_OR_RETURN(const Managers managers, ListManagerNodes(client));
  const pb::Node* leader = LeaderAmong(managers);
  if (leader == nullptr) return Status::Ok();
  if (IsEngine(*leader)) return RefusalOfEngine(ability, *leader);
  const auto list = plugin_list::Of(*leader);
  if (!list || ability.plugin.empty() || list->plugins.contains(std::string(ability.plugin)))
    return Status::Ok();
  return Refusal(ability, LacksPlugin("the leader", ability));
}

}  // namespace swarm::ctl
