#include "conformance/placement_suite.h"

#include <algorithm>
#include <chrono>
#include <cmath>
#include <string>
#include <string_view>
#include <utility>

namespace swarm::conformance {
namespace {

// A plugin may provide only one of the two roles.
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(FilterSuite);
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(RankingSuite);

// The time limit for judging one node. That should take microseconds, but may take a thousand times
// longer on a busy machine with a sanitizer.
constexpr std::chrono::milliseconds kPatience{20};

// Generates the random choices, words and labels of the suite's nodes and tasks.
class Chance {
 public:
  Chance(Random& random, const std::vector<std::string>& labels)
      : random_(random), labels_(labels) {}
  bool Half() { return random_.Below(2) == 0; }
  std::string Word() { return std::string(1, static_cast<char>('a' + random_.Below(4))); }
  void Label(google::protobuf::Map<std::string, std::string>& labels) {
    while (Half()) labels[Word()] = Word();
    for (const std::string& label : labels_) {
      const std::size_t end = std::min(label.find('='), label.size());
      if (Half()) {
        labels[label.substr(0, end)] = end < label.size() ? label.substr(end + 1) : Word();
      }
    }
  }
  Random& random_;
  const std::vector<std::string>& labels_;
};

void Fill(fakes::FakeNode& node, Chance& chance) {
  chance.Label(*node.object.mutable_spec()->mutable_annotations()->mutable_labels());
  // A node that has just joined has not described itself yet.
  if (chance.Half())
    node.object.clear_description();
  else
    chance.Label(*node.object.mutable_description()->mutable_engine()->mutable_labels());
  node.nano_cpus = static_cast<std::int64_t>(chance.random_.Below(8'000'000'000)) - 1'000'000'000;
  node.memory_bytes = static_cast<std::int64_t>(chance.random_.Below(1ULL << 34)) - (1 << 30);
}

std::pair<pb::TaskSpec, pb::Annotations> ASpec(Chance& chance) {
  std::pair<pb::TaskSpec, pb::Annotations> out;
  chance.Label(*out.second.mutable_labels());
  out.second.set_name(chance.Word());
  // Tasks of other runtimes have no container.
  if (chance.Half()) {
    auto& container = *out.first.mutable_container();
    container.set_image(chance.Word() + ":" + chance.Word());
    chance.Label(*container.mutable_labels());
  }
  return out;
}

}  // namespace

PlacementSuite::PlacementSuite() : context_(simulation_.AddMachine("manager").runtime()) {
  const std::unique_ptr<Random> random = context_.runtime().NewRandom();
  Chance chance(*random, GetParam().labels);
  for (int i = 0; i < 20; ++i) {
    auto& node =
        *nodes_.emplace_back(std::make_unique<fakes::FakeNode>("node" + std::to_string(i)));
    for (int j = 0; chance.Half(); ++j) {
      auto [spec, service] = ASpec(chance);
      const std::string name = service.name();
      node.AddTask(std::to_string(i) + "." + std::to_string(j), name, std::move(spec),
                   std::move(service));
    }
    Fill(node, chance);
  }
  fakes::FakeNode waiting("");
  for (int i = 0; i < 20; ++i) {
    auto [spec, service] = ASpec(chance);
    const std::string name = service.name();
    Task task = waiting.AddTask(std::to_string(i), name, std::move(spec), std::move(service));
    task.status.state = pb::PENDING;
    tasks_.push_back(std::make_shared<const Task>(std::move(task)));
  }
}

PlacementSuite::~PlacementSuite() {
  for (const auto& instance : instances_) instance->Stop([] {});
}

std::vector<void*> PlacementSuite::Providers(const char* role) {
  const PluginDescriptor& plugin = *GetParam().descriptor;
  context_.values = fakes::SettingReader::Read({plugin.settings, plugin.setting_count});
  std::vector<void*> out;
  for (std::size_t i = 0; i < plugin.unit_count; ++i) {
    const UnitDescriptor& unit = plugin.units[i];
    if (std::string_view(unit.role) != role) continue;
    EXPECT_TRUE(unit.scope == Scope::kManager || unit.scope == Scope::kNode)
        << "the scheduler finds only units of the scopes kManager and kNode";
    instances_.push_back(unit.create(context_).value());
    instances_.back()->Start([](const Status& status) { EXPECT_TRUE(status.ok()) << status; });
    out.push_back(instances_.back()->role());
  }
  simulation_.Settle();
  EXPECT_FALSE(out.empty()) << plugin.name << " has no unit with the role " << role;
  return out;
}

// A filter returns a judge for a task, and the judge gives a verdict on each node. All judges for
// one task must agree, in whatever order they see the nodes.
TEST_P(FilterSuite, AnswersTheSameAboutTheSame) {
  for (void* provider : Providers(PlacementFilter::kRole)) {
    auto& filter = *static_cast<PlacementFilter*>(provider);
    EXPECT_FALSE(filter.name().empty());
    for (const TaskPtr& task : tasks_) {
      const auto judge = filter.JudgeFor(*task);
      ASSERT_TRUE(judge.ok()) << judge.status();
      if (!*judge) continue;
      EXPECT_FALSE((*judge)->reason().empty()) << "a pending task's error needs the reason";
      EXPECT_FALSE((*judge)->reason().ends_with('.')) << "the scheduler appends text to the reason";
      std::vector<Fit> first;
      first.reserve(nodes_.size());
      for (const auto& node : nodes_) first.push_back((*judge)->Judge(*node));
      // Ask a second judge about the nodes in reverse order.
      const auto again = filter.JudgeFor(*task);
      ASSERT_TRUE(again.ok() && *again) << "the first call returned a judge for this task";
      for (std::size_t i = nodes_.size(); i-- > 0;) {
        EXPECT_EQ((*again)->Judge(*nodes_[i]), first[i])
            << "a verdict must not depend on other nodes";
      }
    }
  }
}

TEST_P(FilterSuite, AnswersAtOnce) {
  for (void* provider : Providers(PlacementFilter::kRole)) {
    const auto begin = std::chrono::steady_clock::now();
    std::size_t answers = 0;
    for (const TaskPtr& task : tasks_) {
      const auto judge = static_cast<PlacementFilter*>(provider)->JudgeFor(*task);
      if (!judge.ok() || !*judge) continue;
      for (const auto& node : nodes_) (void)(*judge)->Judge(*node);
      answers += nodes_.size();
    }
    EXPECT_GT(answers, 0U) << "list the filter's labels in PlacementPlugin::labels";
    EXPECT_LE(std::chrono::steady_clock::now() - begin, kPatience * answers);
  }
}

TEST_P(RankingSuite, EachNodeHasACost) {
  for (void* provider : Providers(PlacementRanking::kRole)) {
    auto& ranking = *static_cast<PlacementRanking*>(provider);
    EXPECT_FALSE(ranking.name().empty()) << "the setting `strategy` selects a ranking by name";
    std::vector<double> costs;
    for (const auto& node : nodes_) {
      costs.push_back(ranking.CostOf(*node));
      EXPECT_FALSE(std::isnan(costs.back())) << node->node().ShortDebugString();
    }
    for (std::size_t i = nodes_.size(); i-- > 0;) {
      EXPECT_EQ(ranking.CostOf(*nodes_[i]), costs[i]) << "a cost must not depend on other nodes";
    }
  }
}

}  // namespace swarm::conformance
