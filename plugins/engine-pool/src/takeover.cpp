#include "takeover.h"

#include "labels.h"

namespace swarm::engine_pool {

TakeoverAction NextTakeover(const pb::Resource& record, const HostFacts& facts) {
  const std::string host = LabelOf(record, kHost);
  if (host == facts.node_id) return TakeoverAction::kSupervise;
  const bool remote = IsRemote(record.annotations().name());
  const bool may_host = MayHost(record, facts.node_id);
  if (!host.empty()) {
    if (!facts.host_lost) return TakeoverAction::kNothing;
    if (!may_host) return TakeoverAction::kRelease;
    return remote && facts.trusted ? TakeoverAction::kClaim : TakeoverAction::kReportLostHost;
  }
  if (!may_host) return TakeoverAction::kNothing;
  // An engine with a unix socket is claimed at once by the node that has the socket. A TCP engine
  // is claimed at once by managers and by the nodes that its record names. All other nodes wait.
  const bool preferred = facts.manager || !HostsOf(record).empty();
  if (remote ? preferred : facts.has_socket) return TakeoverAction::kClaim;
  if (!facts.waited) return TakeoverAction::kWaitForOthers;
  // No other node has claimed the engine during the wait. Even an engine whose socket no node has
  // needs a host, so that the missing socket is reported.
  return remote || preferred ? TakeoverAction::kClaim : TakeoverAction::kNothing;
}

std::optional<StopReason> ReasonToStop(const EngineRegistry::All& all, const std::string& address,
                                       const std::string& claim) {
  const auto record = all.find(address);
  if (record == all.end()) return StopReason::kRemoval;
  if (LabelOf(record->second, kClaim) != claim) return StopReason::kHandOver;
  return std::nullopt;
}

std::string DuplicateOf(const EngineRegistry::All& all, const std::string& address,
                        const std::string& engine_id,
                        const std::function<std::string(const std::string&)>& served) {
  const auto has = [&](const std::string& at, const pb::Resource& record) {
    return LabelOf(record, kEngine) == engine_id || served(at) == engine_id;
  };
  const auto own = all.find(address);
  const bool first = own != all.end() && has(address, own->second);
  for (const auto& [other, record] : all) {
    if (other != address && has(other, record) && !(first && address < other)) return other;
  }
  return "";
}

}  // namespace swarm::engine_pool
