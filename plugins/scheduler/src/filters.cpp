#include "filters.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "base/status_text.h"
#include "conditions/faults.h"
#include "constraint/nodes.h"
#include "constraint/platforms.h"
#include "model/mount.h"

namespace swarm::scheduler {
namespace {

using constraint::HasPlugin;
using Lack = constraint::ExecutorNeed::Lack;

struct Text {
  std::string_view one;
  std::string_view before;  // the number goes between both
  std::string_view after;
};

constexpr Text kTexts[] = {
    {"1 node not available for new tasks", "", " nodes not available for new tasks"},
    {"insufficient resources on 1 node", "insufficient resources on ", " nodes"},
    {"missing plugin on 1 node", "missing plugin on ", " nodes"},
    {"scheduling constraints not satisfied on 1 node", "scheduling constraints not satisfied on ",
     " nodes"},
    {"unsupported platform on 1 node", "unsupported platform on ", " nodes"},
    {"host-mode port already in use on 1 node", "host-mode port already in use on ", " nodes"},
    {"max replicas per node limit exceed", "", ""},
    {"cannot fulfill requested CSI volume mounts on 1 node",
     "cannot fulfill requested CSI volume mounts on ", " nodes"},
    {"CSI plugin's limit of volumes reached on 1 node", "CSI plugin's limit of volumes reached on ",
     " nodes"},
    {"executor missing on 1 node", "executor missing on ", " nodes"},
    {"no executor for images on 1 node", "no executor for images on ", " nodes"},
    {"executor unavailable on 1 node", "executor unavailable on ", " nodes"},
    {"disk full or stalled on 1 node", "disk full or stalled on ", " nodes"},
    {"privileges not allowed on 1 node", "privileges not allowed on ", " nodes"},
};

std::string Say(const Text& text, int count) {
  if (count == 1 || text.after.empty()) return std::string(text.one);
  return std::string(text.before) + std::to_string(count) + std::string(text.after);
}

std::vector<PluginNeed> PluginsOf(const Task& task) {
  using enum model::Mount::Kind;
  std::vector<PluginNeed> out;
  for (const model::Mount& mount : model::MountsOf(task.spec->container())) {
    if ((mount.Is(kVolume) || mount.Is(kAnonymous)) && !mount.driver().empty())
      out.push_back({"Volume", std::string(mount.driver())});
  }
  if (!task.extras) return out;
  for (const auto& network : task.extras->networks) {
    const std::string& driver = network.network().driver_state().name();
    if (!driver.empty()) out.push_back({"Network", driver});
  }
  const pb::Driver* log = task.extras->log_driver.get();
  if (log && !log->name().empty() && log->name() != "none") out.push_back({"Log", log->name()});
  return out;
}

bool IsWithin(const pb::Placement& limit, const pb::Node& node) {
  return limit.platforms().empty() || constraint::HasPlatform(limit, node);
}

bool ListsType(const pb::Node& node, std::string_view type) {
  const auto& plugins = node.description().engine().plugins();
  return std::any_of(plugins.begin(), plugins.end(),
                     [type](const pb::PluginDescription& p) { return p.type() == type; });
}

// The number of the first plugin that the node lacks; their count if it has all.
std::size_t FirstMissing(const std::vector<PluginNeed>& needs, const pb::Node& node) {
  if (!node.description().has_engine()) return needs.size();
  const auto missing = std::find_if(needs.begin(), needs.end(), [&node](const PluginNeed& need) {
    // Old engines do not list their log drivers.
    return !HasPlugin(node, need.type, need.name) && (need.type != "Log" || ListsType(node, "Log"));
  });
  return static_cast<std::size_t>(missing - needs.begin());
}

}  // namespace

Pipeline::Pipeline(TaskPtr task, ServiceNumber service, Surroundings surroundings)
    : task_(std::move(task)),
      service_(service),
      volumes_(surroundings.volumes),
      executor_(*task_->spec, task_->service_annotations.get()),
      plugins_(PluginsOf(*task_)),
      reserved_(std::move(surroundings.reserved)) {
  const pb::Placement& placement = task_->spec->placement();
  const pb::Resources& wanted = task_->spec->resources().reservations();
  generic_ = GenericNeedsOf(wanted);
  enabled_.push_back(Filter::kReady);
  // Before the others, because a node whose executor has never answered offers nothing.
  enabled_.push_back(Filter::kUnavailable);
  if (wanted.nano_cpus() != 0 || wanted.memory_bytes() != 0 || !generic_.empty()) {
    enabled_.push_back(Filter::kResources);
  }
  // Before the plugins, which would be of no use to a node without the executor.
  if (executor_.needs_images()) enabled_.push_back(Filter::kImages);
  if (executor_.is_particular()) enabled_.push_back(Filter::kExecutor);
  if (executor_.needs_permission()) enabled_.push_back(Filter::kPermission);
  if (!plugins_.empty()) enabled_.push_back(Filter::kPlugins);
  if (auto parsed = constraint::Parse(placement.constraints()); parsed.ok() && !parsed->empty()) {
    constraints_ = *std::move(parsed);
    enabled_.push_back(Filter::kConstraints);
  }
  if (surroundings.images != nullptr) image_limit_ = surroundings.images->LimitOf(*task_->spec);
  if (placement.platforms_size() + image_limit_.platforms_size() > 0)
    enabled_.push_back(Filter::kPlatform);
  ports_ = HostPortsOf(*task_);
  if (!ports_.empty()) enabled_.push_back(Filter::kHostPort);
  if (placement.max_replicas() > 0) enabled_.push_back(Filter::kMaxReplicas);
  cluster_mounts_ = ClusterMountsOf(*task_->spec);
  if (!cluster_mounts_.empty()) {
    enabled_.push_back(Filter::kVolumes);
    enabled_.push_back(Filter::kVolumeLimit);
  }
  // After the others, so that only a disk is named whose repair would help.
  enabled_.push_back(Filter::kDisk);
  if (surroundings.plugins) judges_ = surroundings.plugins->JudgesFor(*task_);
}

bool Pipeline::Passes(Filter filter, const NodeState& state) const {
  const pb::Node& node = state.node();
  switch (filter) {
    case Filter::kReady:
      return state.open();
    case Filter::kResources:
      return Room{state.free_nano_cpus(), state.free_memory_bytes()}.Holds(room()) &&
             state.HasGeneric(generic_);
    case Filter::kPlugins:
      return FirstMissing(plugins_, node) == plugins_.size();
    case Filter::kConstraints:
      return constraint::Match(constraints_, node);
    case Filter::kExecutor:
      return executor_.LackOn(node) != Lack::kExecutor;
    case Filter::kPermission:
      return executor_.LackOn(node) != Lack::kPermission;
    case Filter::kImages:
      return !state.ignores_images();
    case Filter::kUnavailable:
      return !state.has_outage() || !conditions::OutageOf(node.description(), executor_.name());
    case Filter::kDisk:
      return state.restriction().refusal.empty();
    case Filter::kPlatform:
      return IsWithin(task_->spec->placement(), node) && IsWithin(image_limit_, node);
    case Filter::kHostPort:
      return std::none_of(ports_.begin(), ports_.end(),
                          [&state](const HostPort& port) { return state.Uses(port); });
    case Filter::kMaxReplicas:
      return state.WantedOf(service_) < task_->spec->placement().max_replicas() &&
             !std::ranges::binary_search(reserved_, node.id());
    case Filter::kVolumes:
    case Filter::kVolumeLimit:
      return volumes_ &&
             volumes_->Choose(cluster_mounts_, node, filter == Filter::kVolumeLimit).has_value();
    case Filter::kJudge:
    case Filter::kNone:
      break;
  }
  return false;
}

Verdict Pipeline::Judge(const NodeState& node) const {
  for (const Filter filter : enabled_) {
    if (Passes(filter, node)) continue;
    if (filter == Filter::kPlugins) return {filter, FirstMissing(plugins_, node.node())};
    if (filter == Filter::kUnavailable || filter == Filter::kDisk)
      return {filter, 0, false, node.shared()};
    if (filter != Filter::kConstraints) return {filter};
    const auto unmet = std::find_if(
        constraints_.begin(), constraints_.end(),
        [&node](const constraint::Constraint& c) { return !constraint::Match(c, node.node()); });
    return {filter, static_cast<std::size_t>(unmet - constraints_.begin())};
  }
  Verdict verdict;
  verdict.if_needed = node.restriction().avoided;
  for (std::size_t i = 0; i < judges_.size(); ++i) {
    const Fit fit = judges_[i]->Judge(node);
    if (fit == Fit::kNo) return {Filter::kJudge, i};
    verdict.if_needed = verdict.if_needed || fit == Fit::kIfNeeded;
  }
  return verdict;
}

Room Pipeline::room() const {
  const pb::Resources& wanted = task_->spec->resources().reservations();
  Room room;
  // A node that is already overdrawn still takes what asks for nothing of that kind.
  if (wanted.nano_cpus() > 0) room.nano_cpus = wanted.nano_cpus();
  if (wanted.memory_bytes() > 0) room.memory_bytes = wanted.memory_bytes();
  return room;
}

bool Pipeline::IsHindered() const {
  return std::any_of(judges_.begin(), judges_.end(),
                     [](const auto& judge) { return judge->is_hindered(); });
}

void Verdicts::Set(NodeIndex node, Verdict verdict) {
  if (node >= by_node_.size()) by_node_.resize(node + 1);
  const auto count_part = [](std::vector<int>& parts, std::size_t part, int by) {
    if (part >= parts.size()) parts.resize(part + 1);
    parts[part] += by;
  };
  const auto count = [&](const Refusal& v, int by) {
    if (v.filter == Filter::kNone) return;
    if (v.filter == Filter::kJudge) return count_part(refused_, v.part, by);
    counts_[static_cast<std::size_t>(v.filter)] += by;
    if (v.filter == Filter::kConstraints) count_part(unmet_, v.part, by);
    if (v.filter == Filter::kPlugins) count_part(missing_, v.part, by);
  };
  const Refusal refusal{verdict.filter, static_cast<std::uint32_t>(verdict.part)};
  count(refusal, 1);
  count(std::exchange(by_node_[node], refusal), -1);
  unavailable_.erase(node);
  without_disk_.erase(node);
  if (verdict.filter == Filter::kUnavailable) {
    unavailable_[node] = std::move(verdict.unavailable);
  } else if (verdict.filter == Filter::kDisk) {
    without_disk_[node] = std::move(verdict.unavailable);
  }
}

std::string Verdicts::Unmet(const pb::Placement& placement) const {
  // Every waiting task carries the text.
  constexpr std::size_t kMostNamed = 3;
  constexpr std::size_t kLongest = 200;
  std::vector<std::pair<int, int>> order;
  for (int i = 0; i < placement.constraints_size(); ++i) {
    const int nodes = static_cast<std::size_t>(i) < unmet_.size() ? unmet_[i] : 0;
    if (nodes > 0) order.emplace_back(-nodes, i);
  }
  std::sort(order.begin(), order.end());
  if (order.size() > kMostNamed) order.resize(kMostNamed);
  std::string out;
  for (const auto& [nodes, number] : order) {
    const std::string& text = placement.constraints(number);
    out += (out.empty() ? "; unmet: " : ", ") + text.substr(0, kLongest);
  }
  return out;
}

std::string Verdicts::Missing(const Pipeline& pipeline) const {
  const auto refuses = [this](Filter filter) {
    return counts_[static_cast<std::size_t>(filter)] > 0;
  };
  std::string out;
  const auto add = [&out](const std::string& advice) { out += "; missing: " + advice; };
  if (refuses(Filter::kPlugins)) {
    const auto most = std::max_element(missing_.begin(), missing_.end()) - missing_.begin();
    const PluginNeed& need = pipeline.plugins().at(static_cast<std::size_t>(most));
    add(constraint::PluginAdvice(need.type, need.name));
  }
  if (refuses(Filter::kExecutor)) add(pipeline.executor().Advice(Lack::kExecutor));
  if (refuses(Filter::kImages)) add(pipeline.executor().Advice(Lack::kImages));
  if (refuses(Filter::kPermission)) add(pipeline.executor().Advice(Lack::kPermission));
  constexpr std::size_t kLongest = 400;
  if (refuses(Filter::kDisk)) {
    const pb::NodeDescription& node = without_disk_.begin()->second->description();
    const std::string why(conditions::RestrictionOf(node).refusal);
    out += base::StatusText("; on " + node.hostname() + ", " + why, kLongest);
  }
  if (refuses(Filter::kUnavailable)) {
    const pb::NodeDescription& node = unavailable_.begin()->second->description();
    const auto outage = conditions::OutageOf(node, pipeline.executor().name());
    out += base::StatusText("; executor " + std::string(outage->executor) + " on " +
                                node.hostname() + ": " + std::string(outage->reason),
                            kLongest);
  }
  return out;
}

std::string Verdicts::Explain(const PluginJudges& judges) const {
  std::vector<std::pair<int, std::string>> order;
  for (std::size_t i = 0; i < counts_.size(); ++i) {
    if (counts_[i] > 0) order.emplace_back(counts_[i], Say(kTexts[i], counts_[i]));
  }
  for (std::size_t i = 0; i < judges.size() && i < refused_.size(); ++i) {
    if (refused_[i] > 0) order.emplace_back(refused_[i], judges[i]->Explain(refused_[i]));
  }
  std::stable_sort(order.begin(), order.end(),
                   [](const auto& a, const auto& b) { return a.first > b.first; });
  std::string out;
  for (const auto& [count, text] : order) {
    if (!out.empty()) out += "; ";
    out += text;
  }
  return out;
}

}  // namespace swarm::scheduler
