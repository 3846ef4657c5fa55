// A filter that keeps the tasks of different teams on different nodes, and a ranking that prefers
// nodes with much free memory.
//
// The scheduler calls the filter and the ranking very often, on its own loop, so they decide from
// their arguments alone.
// To make them your own, replace TeamJudge and MostMemory::CostOf.
#include <swarm/placement.h>
#include <swarm/plugin.h>
#include <swarm/provides.h>

#include <iterator>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

namespace {

using swarm::Fit;
using swarm::Function;
using swarm::Result;
using swarm::Status;

constexpr swarm::SettingDescriptor kSettings[] = {
    {"label", swarm::SettingType::kString, "team", "Label of services that names their team."},
};

// Returns the team of the task's service, or "".
std::string_view TeamOf(const swarm::Task& task, const std::string& label) {
  const auto found = task.service_annotations->labels().find(label);
  return found == task.service_annotations->labels().end() ? "" : std::string_view(found->second);
}

// Judges nodes for the tasks of one team.
class TeamJudge final : public swarm::NodeJudge {
 public:
  TeamJudge(std::string label, std::string_view team) : label_(std::move(label)), team_(team) {}

  // The task's error then says "no suitable node (used by another team on 3 nodes)".
  std::string_view reason() const override { return "used by another team"; }

  Fit Judge(const swarm::NodeFacts& node) override {
    Fit fit = Fit::kYes;
    node.VisitTasks([&](const swarm::Task& task) {
      const std::string_view team = TeamOf(task, label_);
      if (!team.empty() && team != team_) fit = Fit::kNo;
      return fit == Fit::kYes;
    });
    return fit;
  }

 private:
  const std::string label_;
  const std::string team_;
};

class TeamFilter final : public swarm::Provides<swarm::PlacementFilter> {
 public:
  explicit TeamFilter(std::string label) : label_(std::move(label)) {}
  static Result<std::unique_ptr<TeamFilter>> Create(swarm::InstanceContext& context) {
    return std::make_unique<TeamFilter>(context.settings().GetString("label"));
  }
  void Start(Function<void(Status)> done) override { done(Status::Ok()); }
  void Stop(Function<void()> done) override { done(); }

  std::string_view name() const override { return "placement-template"; }
  // Called once for each version of a service, not for each task. A null judge accepts all nodes.
  Result<std::unique_ptr<swarm::NodeJudge>> JudgeFor(const swarm::Task& task) override {
    const std::string_view team = TeamOf(task, label_);
    if (team.empty()) return std::unique_ptr<swarm::NodeJudge>();
    return std::unique_ptr<swarm::NodeJudge>(std::make_unique<TeamJudge>(label_, team));
  }

 private:
  const std::string label_;
};

class MostMemory final : public swarm::Provides<swarm::PlacementRanking> {
 public:
  static Result<std::unique_ptr<MostMemory>> Create(swarm::InstanceContext&) {
    return std::make_unique<MostMemory>();
  }
  void Start(Function<void(Status)> done) override { done(Status::Ok()); }
  void Stop(Function<void()> done) override { done(); }

  std::string_view name() const override { return "most-memory"; }
  double CostOf(const swarm::NodeFacts& node) override {
    return -static_cast<double>(node.free_memory_bytes());
  }
};

constexpr swarm::UnitDescriptor kUnits[] = {
    swarm::UnitOf<TeamFilter>(swarm::Scope::kManager),
    swarm::UnitOf<MostMemory>(swarm::Scope::kManager),
};

}  // namespace

SWARM_PLUGIN(placement_template) = {SWARM_PLUGIN_HEADER,
                                    "placement-template",
                                    "0.1.0",
                                    "Keeps teams on different nodes, and can prefer free memory",
                                    swarm::Maturity::kAlpha,
                                    kSettings,
                                    std::size(kSettings),
                                    kUnits,
                                    std::size(kUnits)};
