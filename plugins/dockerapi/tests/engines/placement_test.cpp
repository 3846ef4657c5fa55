// Tests ChooseEngine. For features that the classic Docker Swarm has too, the expected results are
// the same as there.
#include "engines/placement.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace swarm::dockerapi {
namespace {

using testing::HasSubstr;

constexpr std::int64_t kGiB = 1 << 30;

EngineInventory MakeInventory(const std::string& name, std::int64_t cpus = 4,
                              std::int64_t memory = 64 * kGiB) {
  EngineInventory out;
  out.node.set_id("id-" + name);
  auto* about = out.node.mutable_description();
  about->set_hostname(name);
  about->mutable_resources()->set_nano_cpus(cpus * 1'000'000'000);
  about->mutable_resources()->set_memory_bytes(memory);
  return out;
}

ContainerInfo Container(const std::string& name) {
  ContainerInfo out;
  out.id = name + "0123456789abcdef";
  out.name = name;
  return out;
}

class PlacementTest : public testing::Test {
 protected:
  void Label(std::size_t engine, const std::string& key, const std::string& value) {
    (*engines_[engine].node.mutable_description()->mutable_engine()->mutable_labels())[key] = value;
  }
  void AddExpression(std::vector<classic::Expression> classic::Wishes::* kind,
                     const std::string& text) {
    (requirements_.wishes.*kind).push_back(classic::ParseExpression(text).value());
  }
  void AddConstraint(const std::string& text) {
    AddExpression(&classic::Wishes::constraints, text);
  }
  void AddAffinity(const std::string& text) { AddExpression(&classic::Wishes::affinities, text); }
  // Returns the name of the chosen engine, or the error.
  std::string Chosen() const {
    const auto place = ChooseEngine(requirements_, engines_);
    return place.ok() ? engines_[*place].node.description().hostname() : place.status().message();
  }
  // Places `count` containers with the current requirements.
  std::vector<std::size_t> Fill(int count) {
    for (int i = 0; i < count; ++i) {
      ContainerInfo next = Container("c" + std::to_string(i));
      next.nano_cpus = requirements_.nano_cpus;
      next.memory = requirements_.memory;
      const auto place = ChooseEngine(requirements_, engines_);
      if (!place.ok()) break;
      engines_[*place].containers.push_back(next);
    }
    std::vector<std::size_t> out;
    out.reserve(engines_.size());
    for (const EngineInventory& engine : engines_) out.push_back(engine.containers.size());
    return out;
  }

  std::vector<EngineInventory> engines_ = {MakeInventory("n1"), MakeInventory("n2"),
                                           MakeInventory("n3")};
  Requirements requirements_;
};

TEST_F(PlacementTest, PrefersTheEngineWithTheFewestContainers) {
  engines_[0].containers = {Container("a")};
  engines_[1].containers = {Container("b"), Container("c")};
  engines_[2].containers = {Container("d"), Container("e")};
  EXPECT_EQ(Chosen(), "n1");
  // Exited containers do not count.
  for (ContainerInfo& one : engines_[2].containers) one.ended = true;
  EXPECT_EQ(Chosen(), "n3");
}

TEST_F(PlacementTest, ContainersSpread) {
  engines_ = {MakeInventory("n1", 21, 64 * kGiB), MakeInventory("n2", 42, 128 * kGiB)};
  EXPECT_EQ(Fill(60), (std::vector<std::size_t>{30, 30}));
  for (EngineInventory& engine : engines_) engine.containers.clear();
  requirements_.nano_cpus = 1'000'000'000;
  EXPECT_EQ(Fill(60), (std::vector<std::size_t>{20, 40}));
}

TEST_F(PlacementTest, ResourcesAreOvercommittedByFivePercent) {
  engines_ = {MakeInventory("n1", 1, 100 * kGiB)};
  requirements_.memory = 105 * kGiB;
  EXPECT_EQ(Chosen(), "n1");
  requirements_.memory = 106 * kGiB;
  EXPECT_EQ(Chosen(), "no engine can take it: not enough memory on 1 engine");
  requirements_.memory = 0;
  requirements_.nano_cpus = 2'000'000'000;
  EXPECT_EQ(Chosen(), "no engine can take it: not enough CPUs on 1 engine");
}

TEST_F(PlacementTest, ConstraintsNameEnginesAndLabels) {
  Label(1, "storagedriver", "overlay2");
  Label(2, "storagedriver", "btrfs");
  AddConstraint("node==n2");
  EXPECT_EQ(Chosen(), "n2");
  requirements_.wishes = {};
  AddConstraint("storagedriver==btr*");
  EXPECT_EQ(Chosen(), "n3");
  AddConstraint("node!=/n[23]/");
  EXPECT_EQ(Chosen(),
            "no engine can take it: constraint node!=/n[23]/ is not satisfied on 1 engine; "
            "constraint storagedriver==btr* is not satisfied on 2 engines");
}

TEST_F(PlacementTest, ASoftConstraintIsDroppedIfNoEngineFits) {
  AddConstraint("node==~n3");
  EXPECT_EQ(Chosen(), "n3");
  engines_[2].node.mutable_spec()->set_availability(classic::pb::NodeSpec::DRAIN);
  EXPECT_EQ(Chosen(), "n1");
  // A soft constraint is also dropped if the engine that it names lacks the memory.
  engines_ = {MakeInventory("n1", 4, kGiB), MakeInventory("n2")};
  Label(0, "group", "1");
  requirements_.wishes = {};
  AddConstraint("group==~1");
  requirements_.memory = 2 * kGiB;
  EXPECT_EQ(Chosen(), "n2");
}

TEST_F(PlacementTest, AffinitiesLookAtContainersImagesAndLabels) {
  engines_[1].containers = {Container("db")};
  engines_[1].containers[0].labels["tier"] = "back";
  engines_[2].containers = {Container("web"), Container("web2")};
  engines_[2].images = {"sha256:99", "reg:5000/app:1.2"};
  for (const char* text : {"container==db", "container==db0123456789abcdef", "tier==back"}) {
    requirements_.wishes = {};
    AddAffinity(text);
    EXPECT_EQ(Chosen(), "n2") << text;
  }
  for (const char* text : {"image==reg:5000/app", "image==*app:1.2", "image==sha256:99"}) {
    requirements_.wishes = {};
    AddAffinity(text);
    EXPECT_EQ(Chosen(), "n3") << text;
  }
  AddAffinity("container!=web*");
  EXPECT_THAT(Chosen(), HasSubstr("affinity container!=web* is not satisfied on 1 engine"));
}

TEST_F(PlacementTest, CollidingPublishedPortsExcludeAnEngine) {
  struct Case {
    PublishedPort taken;
    PublishedPort wanted;
    bool collide;
  };
  for (const Case& c : {
           Case{{"", 80, "tcp"}, {"", 80, "tcp"}, true},
           Case{{"0.0.0.0", 80, "tcp"}, {"10.0.0.1", 80, "tcp"}, true},
           Case{{"10.0.0.1", 80, "tcp"}, {"::", 80, "tcp"}, true},
           Case{{"10.0.0.1", 80, "tcp"}, {"10.0.0.2", 80, "tcp"}, false},
           Case{{"", 80, "tcp"}, {"", 81, "tcp"}, false},
           Case{{"", 53, "tcp"}, {"", 53, "udp"}, false},
           Case{{"", 0, "tcp"}, {"", 0, "tcp"}, false},  // the engine chooses
       }) {
    engines_ = {MakeInventory("n1")};
    engines_[0].containers = {Container("a")};
    engines_[0].containers[0].ports = {c.taken};
    requirements_.ports = {c.wanted};
    EXPECT_EQ(Chosen(), c.collide ? "no engine can take it: port " +
                                        std::to_string(c.wanted.number) + " is taken on 1 engine"
                                  : "n1")
        << c.taken.ip << " " << c.wanted.ip << " " << c.wanted.number;
  }
}

TEST_F(PlacementTest, ALabelLimitsTheContainersOfAnEngine) {
  engines_ = {MakeInventory("n1")};
  engines_[0].containers = {Container("a"), Container("b"), Container("c")};
  Label(0, "containerslots", "3");
  EXPECT_EQ(Chosen(), "no engine can take it: all container slots are taken on 1 engine");
  Label(0, "containerslots", "4");
  EXPECT_EQ(Chosen(), "n1");
  Label(0, "containerslots", "foo");
  EXPECT_EQ(Chosen(), "n1");
}

TEST_F(PlacementTest, WhitelistsIntersect) {
  requirements_.wishes.whitelists = {{"n1", "n2", "n9"}, {"n2", "n3"}};
  EXPECT_EQ(Chosen(), "n2");
}

TEST_F(PlacementTest, AContainerGoesToTheEngineOfItsDependencies) {
  engines_[1].networks = {"shop_default"};
  engines_[1].volumes = {"shop_data"};
  engines_[1].containers = {Container("db")};
  engines_[1].projects = {"shop"};
  requirements_.networks = {"shop_default"};
  EXPECT_EQ(Chosen(), "n2");
  requirements_ = {};
  requirements_.volumes = {"new", "shop_data"};
  EXPECT_EQ(Chosen(), "n2");
  requirements_ = {};
  requirements_.containers = {"db"};
  EXPECT_EQ(Chosen(), "n2");
  requirements_ = {};
  requirements_.project = "shop";
  EXPECT_EQ(Chosen(), "n2");
  engines_[2].networks = {"other"};
  requirements_.networks = {"other"};
  EXPECT_THAT(Chosen(), HasSubstr("network other is not on 2 engines"));
}

}  // namespace
}  // namespace swarm::dockerapi
