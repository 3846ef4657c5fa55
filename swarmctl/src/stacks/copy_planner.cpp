#include "stacks/copy_planner.h"

#include <algorithm>
#include <cstdlib>

#include "conditions/node_report.h"
#include "constraint/needs.h"
#include "model/service.h"
#include "rollout/rollback.h"

namespace swarm::ctl {

CopySupport SupportOfCopies(const MountFacts& facts, const pb::ServiceSpec& spec) {
  if (!facts.copies) return CopySupport::kNoNode;
  pb::TaskSpec task;
  option::Labels* labels = task.mutable_container()->mutable_labels();
  option::kCopy.Set(labels, "copy", "/");
  if (const std::string* executor = model::Of(spec).TextOf(option::kExecutor))
    option::kExecutor.Set(labels, *executor);
  const constraint::ExecutorNeed need(task, nullptr);
  bool some = false;
  bool all = true;
  for (const auto& [id, node] : facts.nodes) {
    const bool able = need.IgnoredOn(node) == nullptr;
    some = some || able;
    all = all && (able || !MayRunOn(spec, node));
  }
  if (!some) return CopySupport::kNoNode;
  return all ? CopySupport::kAllNodes : CopySupport::kSomeNodes;
}

bool SupportsSubpaths(const MountFacts& facts) {
  constexpr long kFirstEngine = 26;
  return std::ranges::any_of(facts.nodes, [](const auto& node) {
    const pb::NodeDescription& own = node.second.description();
    return conditions::DefaultExecutorOf(own) != "docker" ||
           std::strtol(own.engine().engine_version().c_str(), nullptr, 10) >= kFirstEngine;
  });
}

std::string UnchangedCopy(const MountFacts& facts, const pb::ServiceSpec& spec,
                          const std::string& target, const CopyContent& content) {
  const auto stored = facts.services.find(spec.annotations().name());
  if (stored == facts.services.end()) return "";
  const std::string copy = model::Of(stored->second).MembersOf(option::kCopy)[target];
  const auto known = facts.copies->find(rollout::DigestIn(copy));
  return known != facts.copies->end() && known->second == content.digest ? copy : "";
}

volumes::CopiedFiles FilesToDeliver(const CopyContent& content, const std::string& file_name) {
  volumes::CopiedFiles out;
  for (const auto& [path, entry] : content.entries) {
    if (path.empty() && entry.file.is_folder()) continue;
    out.push_back(entry.file);
    if (path.empty()) out.back().path = file_name;
  }
  return out;
}

}  // namespace swarm::ctl
