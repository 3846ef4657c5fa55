#include "census.h"

#include <memory>

namespace swarm::webview {

Census Census::Take(const task_counts::Tally& tally, const View& view, WallTime now,
                    const std::optional<std::string>& only_service) {
  Census out;
  const auto judge = [&](const std::shared_ptr<const pb::Service>& service) {
    out.services[service->id()] = {task_counts::Judge(service, tally, view, now),
                                   tally.OfService(service->id()).states};
  };
  if (!only_service) {
    (void)view.ForEach<pb::Service>(By::All(), judge);
  } else if (const auto service = view.Get<pb::Service>(*only_service)) {
    judge(service);
  }
  (void)view.ForEach<pb::Node>(By::All(), [&](const pb::Node& node) {
    const std::string& id = node.id();
    out.nodes[id] = {tally.running().OnNode(id), tally.WaitingOnNode(id)};
  });
  return out;
}

}  // namespace swarm::webview
