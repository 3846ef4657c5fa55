// Tests that a Compose project runs on one node, and returns to it. The real rebalancer makes the
// moves.
#include "project_node.h"

#include <random>

#include "data_plan.h"
#include "volume_world.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_rebalancer;

namespace swarm::local_volumes {
namespace {

using std::chrono::minutes;
using testing::ElementsAre;

void MountsProc(pb::ServiceSpec& spec) {
  pb::Mount& mount = *spec.mutable_task()->mutable_container()->add_mounts();
  mount.set_type(pb::Mount::BIND);
  mount.set_source("/proc");
  mount.set_readonly(true);
}
Edit Reserves(std::int64_t bytes) {
  return [bytes](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_resources()->mutable_reservations()->set_memory_bytes(bytes);
  };
}
Edit Joins(const std::string& network) {
  return [=](pb::ServiceSpec& spec) { spec.mutable_task()->add_networks()->set_target(network); };
}
// The stack's name is the part of `name` before the underscore.
Edit InStack(const std::string& name) {
  return WithLabel("com.docker.stack.namespace", name.substr(0, name.find('_')));
}

class ProjectNodeTest : public LocalVolumesTest {
 protected:
  void SetUp() override {
    LocalVolumesTest::SetUp();
    world_.Start(swarm_plugin_rebalancer, {{"only_labelled", "true"}});
  }
  void ChangeLeader() {
    world_.Stop();
    world_.sim().Settle();
    for (const auto* plugin :
         {&swarm_plugin_allocator, &swarm_plugin_scheduler, &swarm_plugin_orchestrator})
      world_.Start(*plugin);
    world_.Start(swarm_plugin_rebalancer, {{"only_labelled", "true"}});
  }
  // `from` is the node on which swarmctl runs, or "".
  void Deploy(const std::string& name, const std::string& from, const Edit& edit = {},
              const std::vector<std::string>& volumes = {}) {
    Add(name, 1, volumes, [&](pb::ServiceSpec& spec) {
      InStack(name)(spec);
      WithLabel("swarm.project-node", from)(spec);
      // A deployment gives this order to a service with visitors. Others move back with a gap.
      if (name == "shop_web") spec.mutable_update()->set_order(pb::UpdateConfig::START_FIRST);
      if (edit) edit(spec);
    });
  }
  void AddNetwork(const std::string& id, const std::string& stack) {
    auto network = std::make_shared<pb::Network>();
    network->set_id(id);
    pb::Annotations& annotations = *network->mutable_spec()->mutable_annotations();
    annotations.set_name(id);
    if (!stack.empty()) (*annotations.mutable_labels())["com.docker.stack.namespace"] = stack;
    world_.Write([&](Transaction& tx) { return tx.Create(network); });
    for (const char* node : {"n1", "n2", "n3"}) {
      world_.EditNode(node, [](pb::Node& one) {
        auto& plugin = *one.mutable_description()->mutable_engine()->add_plugins();
        plugin.set_type("Network");
        plugin.set_name("overlay");
      });
    }
  }
  // Lets all moves end. Returns whether the service had a running task all the time.
  bool ServesWhileSettling(const std::string& name) {
    return !world_.Until([&] { return world_.Running(name).empty(); }, minutes(4));
  }
  void Settle() { world_.sim().RunFor(minutes(4)); }
  std::string PlanOf(const std::vector<Edit>& services, const std::string& from) {
    api::DataPlanRequest request;
    request.set_stack("new");
    for (const Edit& edit : services) {
      pb::ServiceSpec& spec = *request.add_services()->mutable_spec();
      spec.mutable_annotations()->set_name("new_" + std::to_string(request.services_size()));
      spec.mutable_replicated()->set_replicas(1);
      spec.mutable_task()->mutable_container()->set_image("image");
      InStack("new_")(spec);
      WithLabel("swarm.project-node", from)(spec);
      if (edit) edit(spec);
    }
    const VolumeNotice notice = MakeDataPlan(*world_.view(), {}, request).notices().at(0);
    return (notice.kind() == VolumeNotice::NOTE ? "Note: " : "Warning: ") + notice.text();
  }
};

TEST_F(ProjectNodeTest, RunsWhereItWasDeployedUntilItIsScaled) {
  for (const char* name : {"shop_a", "shop_b", "shop_c"}) {
    Deploy(name, "n2");
    EXPECT_EQ(Place(name), "n2");
  }
  Update("shop_a", [](pb::ServiceSpec& spec) { spec.mutable_replicated()->set_replicas(3); });
  Settle();
  EXPECT_EQ(Spread("shop_a"), (NodeIds{"n1", "n2", "n3"}));
}

TEST_F(ProjectNodeTest, ThePlanNamesTheLeadersChoice) {
  Deploy("shop_a", "n1");
  Deploy("blog_a", "n2");
  EXPECT_EQ(PlanOf({{}}, ""),
            "Note: runs on node n3; to spread a service over the cluster, give it "
            "`deploy.replicas`");
  for (const char* name : {"new_1", "new_2", "new_3"}) {
    Deploy(name, "");
    EXPECT_EQ(Place(name), "n3");
  }
  AddNode("n0", "n0");
  Settle();
  EXPECT_EQ(Place("new_1"), "n3");
}

TEST_F(ProjectNodeTest, PrefersTheNodeOfTheDataThenOfTheNetworkThenOfTheClient) {
  AddNetwork("front", "proxy");
  AddNetwork("plain", "");
  Deploy("proxy_a", "n3", Joins("front"));
  Deploy("blog_a", "n1", Joins("front"));
  Deploy("blog_b", "n1", Joins("plain"));
  Deploy("wiki_a", "n1", Joins("plain"));
  for (const char* name : {"blog_a", "blog_b", "wiki_a"}) EXPECT_EQ(Place(name), "n3") << name;
  Report("n2", {Listed("rows")});
  Deploy("shop_db", "n1", Joins("front"), {"rows"});
  Deploy("shop_web", "n1", Joins("front"));
  EXPECT_EQ(Place("shop_web"), "n2");

  // Two projects that join each other's networks must not change places for ever.
  Update("proxy_a", Joins("plain"));
  Update("proxy_a", WithLabel("swarm.machine", "n1"));
  Settle();
  for (const char* name : {"proxy_a", "blog_a", "blog_b", "wiki_a"})
    EXPECT_EQ(Place(name), "n1") << name;
}

TEST_F(ProjectNodeTest, FailsOverAndReturnsWithoutAGap) {
  Deploy("shop_web", "n2");
  Deploy("shop_exporter", "n2", MountsProc);
  world_.DoNotSettle();
  world_.EditNode(
      "n2", [](pb::Node& node) { node.mutable_spec()->set_availability(pb::NodeSpec::DRAIN); });
  EXPECT_TRUE(ServesWhileSettling("shop_web"));
  EXPECT_NE(Place("shop_web"), "n2");
  EXPECT_THAT(Error("shop_exporter"), AllOf(HasSubstr("waiting for node n2, which is drained"),
                                            HasSubstr("`swarmctl node activate n2`")));
  EXPECT_THAT(PlanOf({WithLabel("swarm.machine", "n2")}, ""), HasSubstr("Warning: its node n2 is"));
  SetAvailability("n2", pb::NodeSpec::ACTIVE);
  EXPECT_EQ(Place("shop_exporter"), "n2");
  EXPECT_TRUE(ServesWhileSettling("shop_web"));
  EXPECT_THAT(Places("shop_web"), ElementsAre("n2"));

  SetState("n2", pb::NodeStatus::DOWN);
  EXPECT_THAT(Error("shop_exporter"), HasSubstr("waiting for node n2, which is down"));
  Update("shop_exporter", WithLabel("swarm.machine", "n3"));
  Settle();
  EXPECT_EQ(Place("shop_exporter"), "n3");
  EXPECT_EQ(Place("shop_web"), "n3");
}

TEST_F(ProjectNodeTest, AnUpdatePolicyKeepsTwoTasksFromRunningAtOnce) {
  Deploy("shop_clock", "n2", [](pb::ServiceSpec& spec) {
    spec.mutable_update()->set_order(pb::UpdateConfig::STOP_FIRST);
  });
  world_.DoNotSettle();
  for (const auto value : {pb::NodeSpec::DRAIN, pb::NodeSpec::ACTIVE}) {
    world_.EditNode("n2", [=](pb::Node& node) { node.mutable_spec()->set_availability(value); });
    EXPECT_FALSE(world_.Until([&] { return world_.Running("shop_clock").size() > 1; }, minutes(4)));
    EXPECT_EQ(Place("shop_clock") == "n2", value == pb::NodeSpec::ACTIVE);
  }
}

TEST_F(ProjectNodeTest, ServicesThatDependOnTheMachineWaitForIt) {
  const std::vector<Edit> uses = {
      MountsProc, WithLabel("swarm.publish-address", "8080=127.0.0.1"), [](pb::ServiceSpec& spec) {
        spec.mutable_task()->mutable_container()->add_hosts("host-gateway machine");
      }};
  for (std::size_t i = 0; i < uses.size(); ++i) Deploy("shop_" + std::to_string(i), "n2", uses[i]);
  Deploy("shop_cache", "n2", WithLabel("swarm.volumes", "disposable"), {"files"});
  SetState("n2", pb::NodeStatus::DOWN);
  for (std::size_t i = 0; i < uses.size(); ++i) EXPECT_EQ(Place("shop_" + std::to_string(i)), "");
  EXPECT_NE(Place("shop_cache"), "");
  Deploy("shop_db", "n2", {}, {"rows"});
  EXPECT_EQ(Place("shop_db"), "") << "a new volume on another node would move the project there";
}

TEST_F(ProjectNodeTest, StartsElsewhereOnceItsLostVolumeIsForgotten) {
  Deploy("shop_db", "n1", {}, {"rows"});
  Report("n1", {Listed("rows")});
  SetState("n1", pb::NodeStatus::DOWN);
  EXPECT_EQ(Place("shop_db"), "");
  ASSERT_EQ(Call(ForgetNow, "rows"), "");
  EXPECT_NE(Place("shop_db"), "");
}

TEST_F(ProjectNodeTest, FollowsItsData) {
  Deploy("shop_db", "n1", {}, {"rows"});
  Deploy("shop_web", "n1");
  Deploy("shop_exporter", "n1", MountsProc);
  Report("n1", {Listed("rows")});
  ASSERT_EQ(Move("rows", "n3"), "");
  EXPECT_TRUE(ServesWhileSettling("shop_web"));
  world_.RemoveService("shop_db");
  Settle();
  for (const char* name : {"shop_web", "shop_exporter"}) EXPECT_EQ(Place(name), "n3") << name;
}

TEST_F(ProjectNodeTest, AProjectThatDoesNotFitSpreads) {
  EXPECT_THAT(PlanOf({Reserves(60), Reserves(60)}, "n1"),
              HasSubstr("Warning: its node n1 has too little free memory"));
  Deploy("shop_a", "n1", Reserves(60));
  Deploy("shop_b", "n1", Reserves(60));
  Settle();
  EXPECT_EQ(world_.Tasks("shop_b").size(), 1U) << "no move is tried";
  EXPECT_THAT(Place("shop_b"), testing::AnyOf("n2", "n3"));
  EXPECT_THAT(PlanOf({Reserves(60)}, "n1"), HasSubstr("Warning: its node n1"));
  world_.EditNode("n1", [](pb::Node& node) {
    node.mutable_description()->mutable_resources()->set_memory_bytes(120);
  });
  Settle();
  EXPECT_EQ(Place("shop_b"), "n1");
}

TEST_F(ProjectNodeTest, AnOlderStackStaysUntilItIsLabelled) {
  const std::vector<std::string> names = {"shop_a", "shop_b", "shop_c"};
  for (const std::string& name : names) Add(name, 1, {}, InStack(name));
  Update("shop_a", WithLabel("swarm.machine", Place("shop_b")));
  Settle();
  EXPECT_EQ((std::set{Place("shop_a"), Place("shop_b"), Place("shop_c")}).size(), 3U);
  for (const std::string& name : names) {
    EXPECT_EQ(world_.Tasks(name).size(), 1U);
    world_.UpdateService(name, [](pb::ServiceSpec& spec) {
      spec.mutable_annotations()->mutable_labels()->erase("swarm.machine");
      WithLabel("swarm.project-node", "n2")(spec);
    });
  }
  Settle();
  for (const std::string& name : names) EXPECT_EQ(Place(name), "n2");
}

TEST_F(ProjectNodeTest, ARemovedStackLeavesNoRecord) {
  Deploy("shop_a", "n1");
  world_.RemoveService("shop_a");
  world_.Write(&ForgetRemovedProjects);
  EXPECT_EQ(world_.view()->Count(Table::kResource), 0U);
}

// The parameter is a seed for the events, their pauses and the changes of the leader.
class ProjectLifeTest : public ProjectNodeTest, public testing::WithParamInterface<unsigned> {};

TEST_P(ProjectLifeTest, EndsUpOnOneNodeAfterAnyOrderOfEvents) {
  std::mt19937 random(GetParam());
  const bool has_data = GetParam() % 2 == 0;
  std::vector<std::string> names = {"shop_web", "shop_worker", "shop_exporter"};
  for (const std::string& name : names)
    Deploy(name, "", name == "shop_exporter" ? MountsProc : Edit());
  std::string home = Place("shop_web");
  if (has_data) {
    Deploy(names.emplace_back("shop_db"), "", {}, {"rows"});
    Report(home, {Listed("rows")});
  }
  // The leader also changes in the middle of a failover or a move.
  const auto pause = [&] {
    world_.sim().RunFor(std::chrono::milliseconds(random() % 2 == 0 ? 0 : random() % 90'000));
    if (random() % 2 == 0) {
      const std::size_t count = world_.Tasks("shop_web").size();
      world_.Until([&] { return world_.Tasks("shop_web").size() != count; }, minutes(2));
      ChangeLeader();
    }
  };
  const auto set_away = [&](bool drain, bool away) {
    world_.EditNode(home, [=](pb::Node& node) {
      node.mutable_spec()->set_availability(drain && away ? pb::NodeSpec::DRAIN
                                                          : pb::NodeSpec::ACTIVE);
      node.mutable_status()->set_state(!drain && away ? pb::NodeStatus::DOWN
                                                      : pb::NodeStatus::READY);
    });
  };
  world_.DoNotSettle();
  for (int step = 0; step < 4; ++step) {
    const auto event = random() % 3;
    SCOPED_TRACE(testing::Message() << "step " << step << ", event " << event);
    if (event < 2) {
      set_away(event == 0, true);
      pause();
      AdvanceTime();
      EXPECT_THAT(world_.Running("shop_web"), testing::Not(IsEmpty()));
      EXPECT_THAT(Places("shop_exporter"), testing::Each(testing::AnyOf("", home)));
      set_away(false, false);
    } else if (has_data) {
      const std::string former = std::exchange(home, home == "n1" ? "n2" : "n1");
      ASSERT_EQ(Move("rows", home), "");
      Report(former, {});
      Report(home, {Listed("rows")});
    } else {
      set_away(false, true);
      pause();
      world_.RemoveNode(std::exchange(home, ""));
      AddNode("new" + std::to_string(step), "new" + std::to_string(step));
      AdvanceTime();
    }
    pause();
    EXPECT_TRUE(ServesWhileSettling("shop_web"));
    if (home.empty()) home = Place("shop_exporter");
    for (const std::string& name : names) ASSERT_THAT(Places(name), ElementsAre(home)) << name;
  }
}

INSTANTIATE_TEST_SUITE_P(Seeds, ProjectLifeTest, testing::Range(0U, 24U));

}  // namespace
}  // namespace swarm::local_volumes
