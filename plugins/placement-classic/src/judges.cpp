#include "judges.h"

#include <string>

#include "classic/match.h"

namespace swarm::placement_classic {
using classic::Pattern;

namespace {

bool HasLabel(const Pattern& pattern, const std::string& key, const Task& task) {
  for (const auto* labels :
       {&task.spec->container().labels(), &task.service_annotations->labels()}) {
    const auto found = labels->find(key);
    if (found != labels->end() && pattern.Matches(found->second)) return true;
  }
  return false;
}

// Returns whether the pattern matches any name of the task: its service, "web.1", its full name,
// its ID, or its container's ID.
bool MatchesTaskName(const Pattern& pattern, const Task& task) {
  const std::string& service = task.service_annotations->name();
  return pattern.Matches(service) || pattern.Matches(task.id) ||
         (task.slot != 0 && pattern.Matches(service + "." + std::to_string(task.slot))) ||
         pattern.Matches(TaskName(task)) ||
         (task.status.container && pattern.Matches(task.status.container->container_id));
}

// Finds out which expressions the tasks on a node match.
class AffinitySearch {
 public:
  explicit AffinitySearch(const std::vector<Expression>& wanted)
      : wanted_(wanted), found_(wanted.size(), false), missing_(wanted.size()) {}

  // Checks one task. Returns whether any expression is still unmatched.
  bool CheckTask(const Task& task) {
    // A task that is being stopped will be gone soon.
    if (task.desired_state > pb::COMPLETE) return true;
    const bool same_spec_as_previous =
        task.spec.get() == spec_ && task.service_annotations.get() == service_;
    spec_ = task.spec.get();
    service_ = task.service_annotations.get();
    for (std::size_t i = 0; i < wanted_.size(); ++i) {
      if (found_[i] || !Matches(wanted_[i], task, same_spec_as_previous)) continue;
      found_[i] = true;
      --missing_;
    }
    return missing_ > 0;
  }
  bool Found(std::size_t expression) const { return found_[expression]; }

 private:
  static bool Matches(const Expression& wanted, const Task& task, bool same_spec_as_previous) {
    if (wanted.key == "container") return MatchesTaskName(wanted.value, task);
    if (same_spec_as_previous)
      return false;  // the previous task had the same spec, and did not match
    if (wanted.key == "image")
      return classic::MatchesImage(wanted.value, task.spec->container().image());
    return HasLabel(wanted.value, wanted.key, task);
  }

  const std::vector<Expression>& wanted_;
  std::vector<bool> found_;
  std::size_t missing_;
  const pb::TaskSpec* spec_ = nullptr;
  const pb::Annotations* service_ = nullptr;
};

}  // namespace

std::unique_ptr<NodeJudge> AffinityJudge::For(Wishes& wishes) {
  if (wishes.affinities.empty()) return nullptr;
  return std::make_unique<AffinityJudge>(std::move(wishes.affinities));
}

Fit AffinityJudge::Judge(const NodeFacts& node) noexcept {
  AffinitySearch search(wanted_);
  node.VisitTasks([&search](const Task& task) { return search.CheckTask(task); });
  return classic::Judge(wanted_, [&search](std::size_t i) { return search.Found(i); }).fit;
}

std::unique_ptr<NodeJudge> ConstraintJudge::For(Wishes& wishes) {
  if (wishes.constraints.empty()) return nullptr;
  return std::make_unique<ConstraintJudge>(std::move(wishes.constraints));
}

Fit ConstraintJudge::Judge(const NodeFacts& node) noexcept {
  return classic::Judge(
             wanted_, [&](std::size_t i) { return classic::MatchesNode(wanted_[i], node.node()); })
      .fit;
}

std::unique_ptr<NodeJudge> WhitelistJudge::For(Wishes& wishes) {
  if (wishes.whitelists.empty()) return nullptr;
  return std::make_unique<WhitelistJudge>(std::move(wishes.whitelists));
}

Fit WhitelistJudge::Judge(const NodeFacts& node) noexcept {
  return classic::IsListed(lists_, node.node()) ? Fit::kYes : Fit::kNo;
}

Fit SlotJudge::Judge(const NodeFacts& node) noexcept {
  const auto slots = classic::SlotsOf(node.node());
  return !slots || node.task_count() < *slots ? Fit::kYes : Fit::kNo;
}

}  // namespace swarm::placement_classic
