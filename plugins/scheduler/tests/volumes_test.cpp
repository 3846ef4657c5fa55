#include "volumes.h"

#include <gtest/gtest.h>

#include <set>

#include "scheduler_world.h"

namespace swarm::scheduler {
namespace {

using Mode = pb::VolumeAccessMode;
using Published = pb::VolumePublishStatus;

pb::Mount MountOf(const std::string& source, bool readonly = false) {
  pb::Mount mount;
  mount.set_type(pb::Mount::CLUSTER);
  mount.set_source(source);
  mount.set_target("/" + source);
  mount.set_readonly(readonly);
  return mount;
}

class VolumesTest : public SchedulerWorld {
 protected:
  VolumesTest() {
    for (const char* id : {"n1", "n2"}) world_.AddNode(id);
  }
  void AddVolume(const std::string& id, std::function<void(pb::Volume&)> edit = {}) {
    world_.Write([&](Transaction& tx) {
      auto volume = std::make_shared<pb::Volume>();
      volume->set_id(id);
      auto& spec = *volume->mutable_spec();
      spec.mutable_annotations()->set_name(id);
      spec.mutable_driver()->set_name("csi");
      spec.mutable_access_mode()->set_scope(Mode::MULTI_NODE);
      spec.mutable_access_mode()->set_sharing(Mode::ALL);
      volume->mutable_volume_info()->set_volume_id("storage-" + id);
      if (edit) edit(*volume);
      return tx.Create(std::move(volume));
    });
  }
  void EditVolume(const std::string& id, const std::function<void(pb::Volume&)>& edit) {
    world_.Write([&](Transaction& tx) {
      auto volume = std::make_shared<pb::Volume>(*tx.Get<pb::Volume>(id));
      edit(*volume);
      return tx.Update(std::move(volume));
    });
  }
  // Acts as the storage plugin, and confirms the volume as published on all nodes.
  void ConfirmPublished(const std::string& id) {
    EditVolume(id, [](pb::Volume& volume) {
      for (auto& status : *volume.mutable_publish_status()) status.set_state(Published::PUBLISHED);
    });
  }
  void AddServiceWith(const std::string& id, const std::vector<pb::Mount>& mounts) {
    world_.AddService(id, 1, [&](pb::Service& service) {
      auto& container = *service.mutable_spec()->mutable_task()->mutable_container();
      for (const pb::Mount& mount : mounts) *container.add_mounts() = mount;
    });
  }
  std::string NodeOf(const std::string& task) { return world_.GetTask(task)->node_id; }
  // "volume:target" of each volume that the task got.
  std::set<std::string> VolumesOf(const std::string& task) {
    std::set<std::string> out;
    const TaskPtr found = world_.GetTask(task);
    if (!found->extras) return out;
    for (const auto& volume : found->extras->volumes)
      out.insert(volume.id() + ":" + volume.target());
    return out;
  }
  // "node state" for each node that has the volume, or is to have it.
  std::set<std::string> NodesWith(const std::string& id) {
    std::set<std::string> out;
    for (const auto& status : world_.view()->Get<pb::Volume>(id)->publish_status()) {
      out.insert(status.node_id() + " " + Published::State_Name(status.state()));
    }
    return out;
  }
};

// The expected behaviour is that of SwarmKit.
TEST_F(VolumesTest, ATaskGetsAVolumeForEachMount) {
  Start();
  AddVolume("data");
  AddVolume("logs");
  AddServiceWith("db", {MountOf("data"), MountOf("logs")});
  AddTasks("db", 1);
  EXPECT_EQ(world_.GetTask("task0")->status.state, pb::ASSIGNED);
  EXPECT_EQ(VolumesOf("task0"), (std::set<std::string>{"data:/data", "logs:/logs"}));
  const std::set<std::string> published{NodeOf("task0") + " PENDING_PUBLISH"};
  EXPECT_EQ(NodesWith("data"), published);
  EXPECT_EQ(NodesWith("logs"), published);
}

TEST_F(VolumesTest, ATaskWaitsUntilAllItsMountsHaveAVolume) {
  Start();
  AddVolume("data");
  AddServiceWith("db", {MountOf("data"), MountOf("logs")});
  AddTasks("db", 1);
  EXPECT_EQ(Error("task0"),
            "no suitable node (cannot fulfill requested CSI volume mounts on 2 nodes)");
  EXPECT_TRUE(NodesWith("data").empty());
  // The volume is in the store, but the storage plugin has not created it yet.
  AddVolume("logs", [](pb::Volume& volume) { volume.clear_volume_info(); });
  EXPECT_EQ(NodeOf("task0"), "");
  EditVolume("logs",
             [](pb::Volume& volume) { volume.mutable_volume_info()->set_volume_id("made"); });
  EXPECT_NE(NodeOf("task0"), "");
}

// As in SwarmKit, tasks of global services wait for their volumes too.
TEST_F(VolumesTest, ATaskWithAGivenNodeWaitsForItsVolume) {
  Start();
  AddServiceWith("agent", {MountOf("data")});
  AddTasks("agent", 1, "task", [](Task& task) {
    task.slot = 0;
    task.node_id = "n2";
  });
  EXPECT_EQ(Error("task0"), "cannot fulfill requested CSI volume mounts on 1 node");
  AddVolume("data");
  EXPECT_EQ(world_.GetTask("task0")->status.state, pb::ASSIGNED);
  EXPECT_EQ(NodesWith("data"), std::set<std::string>{"n2 PENDING_PUBLISH"});
}

// The expected behaviour is that of SwarmKit.
TEST_F(VolumesTest, SharingDecidesHowManyMayUseAVolume) {
  struct Case {
    Mode::Sharing sharing;
    std::vector<bool> readonly;  // one entry per task, in order of creation
    std::vector<bool> placed;
  };
  Start();
  int number = 0;
  for (const Case& c :
       {Case{Mode::NONE, {true, true}, {true, false}},
        Case{Mode::READ_ONLY, {false, true, true}, {false, true, true}},
        Case{Mode::ONE_WRITER, {true, false, false, true}, {true, true, false, true}},
        Case{Mode::ALL, {false, false}, {true, true}}}) {
    const std::string volume = "v" + std::to_string(++number);
    AddVolume(volume, [&](pb::Volume& v) {
      v.mutable_spec()->mutable_access_mode()->set_sharing(c.sharing);
    });
    for (std::size_t i = 0; i < c.readonly.size(); ++i) {
      const std::string service = volume + "-" + std::to_string(i);
      AddServiceWith(service, {MountOf(volume, c.readonly[i])});
      AddTasks(service, 1, service);
      EXPECT_EQ(!NodeOf(service + "0").empty(), c.placed[i]) << Mode::Sharing_Name(c.sharing) << i;
    }
  }
}

TEST_F(VolumesTest, AVolumeForOneNodeKeepsItsTasksTogether) {
  Start();
  AddVolume("data", [](pb::Volume& volume) {
    volume.mutable_spec()->mutable_access_mode()->set_scope(Mode::SINGLE_NODE);
  });
  AddServiceWith("db", {MountOf("data")});
  AddTasks("db", 5);
  EXPECT_EQ(Counts("db"), std::vector<int>{5});
}

TEST_F(VolumesTest, AGroupGivesEachTaskAVolumeOfItsOwn) {
  Start();
  for (const char* id : {"d1", "d2"}) {
    AddVolume(id, [](pb::Volume& volume) {
      volume.mutable_spec()->set_group("disks");
      volume.mutable_spec()->mutable_access_mode()->set_sharing(Mode::NONE);
    });
  }
  AddServiceWith("db", {MountOf("group:disks")});
  AddTasks("db", 3);
  std::multiset<std::string> got;
  for (const char* task : {"task0", "task1", "task2"})
    got.merge(std::multiset<std::string>([&] {
      const auto v = VolumesOf(task);
      return std::multiset<std::string>(v.begin(), v.end());
    }()));
  EXPECT_EQ(got, (std::multiset<std::string>{"d1:/group:disks", "d2:/group:disks"}));
}

TEST_F(VolumesTest, AMountByNameIsServedBeforeOneByGroup) {
  Start();
  for (const char* id : {"d1", "d2"}) {
    AddVolume(id, [](pb::Volume& volume) {
      volume.mutable_spec()->set_group("disks");
      volume.mutable_spec()->mutable_access_mode()->set_sharing(Mode::NONE);
    });
  }
  AddServiceWith("db", {MountOf("group:disks"), MountOf("d1")});
  AddTasks("db", 1);
  EXPECT_EQ(VolumesOf("task0"), (std::set<std::string>{"d1:/d1", "d2:/group:disks"}));
}

TEST_F(VolumesTest, AVolumeThatIsNotActiveIsNotChosen) {
  Start();
  AddVolume("data");
  AddServiceWith("db", {MountOf("data")});
  for (const auto availability : {pb::VolumeSpec::PAUSE, pb::VolumeSpec::DRAIN}) {
    EditVolume("data",
               [&](pb::Volume& volume) { volume.mutable_spec()->set_availability(availability); });
    const std::string id = pb::VolumeSpec::VolumeAvailability_Name(availability);
    AddTasks("db", 1, id);
    EXPECT_EQ(NodeOf(id + "0"), "");
  }
  EditVolume("data", [](pb::Volume& volume) {
    volume.mutable_spec()->set_availability(pb::VolumeSpec::ACTIVE);
  });
  EXPECT_NE(NodeOf("PAUSE0"), "");
  EXPECT_NE(NodeOf("DRAIN0"), "");
}

// As in SwarmKit, a node only has to match all segments of one of the volume's topologies.
TEST_F(VolumesTest, OnlyNodesThatReachTheVolumeGetItsTasks) {
  const auto in = [](const char* region, const char* zone) {
    pb::Topology place;
    (*place.mutable_segments())["region"] = region;
    if (*zone) (*place.mutable_segments())["zone"] = zone;
    return place;
  };
  for (const auto& [id, place] :
       {std::pair{"n1", in("r1", "z1")}, std::pair{"n2", in("r1", "z2")}}) {
    world_.EditNode(id, [&place = place](pb::Node& node) {
      auto& info = *node.mutable_description()->add_csi_info();
      info.set_plugin_name("csi");
      *info.mutable_accessible_topology() = place;
    });
  }
  Start();
  AddVolume("there", [&](pb::Volume& volume) {
    *volume.mutable_volume_info()->add_accessible_topology() = in("r2", "z1");
    *volume.mutable_volume_info()->add_accessible_topology() = in("r1", "z2");
  });
  AddVolume("region", [&](pb::Volume& volume) {
    *volume.mutable_volume_info()->add_accessible_topology() = in("r1", "");
  });
  AddServiceWith("one", {MountOf("there")});
  AddTasks("one", 3, "one");
  EXPECT_EQ(PerNode("one"), (std::map<std::string, int>{{"n2", 3}}));
  AddServiceWith("both", {MountOf("region")});
  AddTasks("both", 2, "both");
  EXPECT_EQ(Counts("both"), (std::vector<int>{1, 1}));
}

// The expected behaviour is that of SwarmKit.
TEST_F(VolumesTest, ANewLeaderKnowsWhatIsInUse) {
  const auto exclusive = [](pb::Volume& volume) {
    volume.mutable_spec()->mutable_access_mode()->set_sharing(Mode::NONE);
  };
  Start();
  AddVolume("data", exclusive);
  AddServiceWith("db", {MountOf("data")});
  AddTasks("db", 1, "old");
  ASSERT_NE(NodeOf("old0"), "");
  world_.Stop();
  Start();
  AddTasks("db", 1, "new");
  EXPECT_EQ(NodeOf("new0"), "");
  world_.SetState("old0", pb::COMPLETE);
  EXPECT_NE(NodeOf("new0"), "");
}

// As in SwarmKit, a volume stays on a node as long as any task there uses it.
TEST_F(VolumesTest, AVolumeIsUnpublishedFromANodeThatNoLongerUsesIt) {
  Start();
  world_.RemoveNode("n2");
  AddVolume("data");
  AddServiceWith("db", {MountOf("data")});
  AddTasks("db", 2);
  ConfirmPublished("data");
  world_.SetState("task0", pb::COMPLETE);
  EXPECT_EQ(NodesWith("data"), std::set<std::string>{"n1 PUBLISHED"});
  world_.SetState("task1", pb::COMPLETE);
  EXPECT_EQ(NodesWith("data"), std::set<std::string>{"n1 PENDING_NODE_UNPUBLISH"});
  // The node cannot get the volume again until it has unpublished it.
  AddTasks("db", 1, "late");
  EXPECT_EQ(NodeOf("late0"), "");
  EditVolume("data", [](pb::Volume& volume) { volume.clear_publish_status(); });
  EXPECT_EQ(NodeOf("late0"), "n1");
}

TEST_F(VolumesTest, AVolumePublishedAfterItsTaskEndedIsUnpublished) {
  Start();
  AddVolume("data");
  AddServiceWith("db", {MountOf("data")});
  AddTasks("db", 1);
  const std::string node = NodeOf("task0");
  world_.SetState("task0", pb::REJECTED);
  EXPECT_EQ(NodesWith("data"), std::set<std::string>{node + " PENDING_PUBLISH"});
  ConfirmPublished("data");
  EXPECT_EQ(NodesWith("data"), std::set<std::string>{node + " PENDING_NODE_UNPUBLISH"});
}

TEST_F(VolumesTest, ANewLeaderUnpublishesUnusedVolumes) {
  AddVolume("data", [](pb::Volume& volume) {
    auto& status = *volume.add_publish_status();
    status.set_node_id("n1");
    status.set_state(Published::PUBLISHED);
  });
  Start();
  EXPECT_EQ(NodesWith("data"), std::set<std::string>{"n1 PENDING_NODE_UNPUBLISH"});
}

// The successor of an exiting task keeps the volume on its node.
TEST_F(VolumesTest, AWaitingTaskGetsAVolumeBeforeItIsUnpublished) {
  Start();
  AddVolume("data", [](pb::Volume& volume) {
    volume.mutable_spec()->mutable_access_mode()->set_sharing(Mode::NONE);
  });
  AddServiceWith("db", {MountOf("data")});
  AddTasks("db", 2);
  ConfirmPublished("data");
  const std::string first = NodeOf("task0").empty() ? "task1" : "task0";
  const std::string second = first == "task0" ? "task1" : "task0";
  world_.EditNode(NodeOf(first) == "n1" ? "n2" : "n1", [](pb::Node& node) {
    node.mutable_spec()->set_availability(pb::NodeSpec::PAUSE);
  });
  world_.SetState(first, pb::COMPLETE);
  EXPECT_EQ(NodeOf(second), NodeOf(first));
  EXPECT_EQ(NodesWith("data"), std::set<std::string>{NodeOf(first) + " PUBLISHED"});
}

TEST_F(VolumesTest, AVolumeThatIsDrainedBeforeTheDecisionIsWrittenIsNotUsed) {
  Start();
  AddVolume("data");
  AddServiceWith("db", {MountOf("data")});
  world_.DoNotSettle();
  AddTasks("db", 1);
  EditVolume("data", [](pb::Volume& volume) {
    volume.mutable_spec()->set_availability(pb::VolumeSpec::DRAIN);
  });
  world_.sim().Settle();
  const bool placed = !NodeOf("task0").empty();
  EXPECT_EQ(placed, !NodesWith("data").empty());
}

// A manager that does not know volumes drops the whole log entry that changes a volume.
TEST_F(VolumesTest, NoVolumeIsTouchedBesideAManagerThatDoesNotKnowThem) {
  Start();
  AddVolume("data");
  world_.AddNode("old", [](pb::Node& node) {
    node.set_role(pb::MANAGER);
    node.mutable_description()->mutable_engine()->set_engine_version("20.10.24");
  });
  AddServiceWith("db", {MountOf("data")});
  AddTasks("db", 1);
  EXPECT_EQ(NodeOf("task0"), "");
  EXPECT_TRUE(NodesWith("data").empty());
  world_.EditNode("old", [](pb::Node& node) { node.set_role(pb::WORKER); });
  EXPECT_NE(NodeOf("task0"), "");
}

TEST_F(VolumesTest, ANodeGetsNoMoreVolumesThanItsPluginAllows) {
  world_.RemoveNode("n2");
  world_.EditNode("n1", [](pb::Node& node) {
    auto* info = node.mutable_description()->add_csi_info();
    info->set_plugin_name("csi");
    info->set_max_volumes_per_node(2);
  });
  Start();
  for (const char* id : {"a", "b", "c"}) AddVolume(id);
  AddVolume("other",
            [](pb::Volume& volume) { volume.mutable_spec()->mutable_driver()->set_name("nfs"); });
  const auto place = [this](const std::string& service, const std::vector<pb::Mount>& mounts) {
    AddServiceWith(service, mounts);
    AddTasks(service, 1, service);
    return NodeOf(service + "0");
  };
  EXPECT_EQ(place("three", {MountOf("a"), MountOf("b"), MountOf("c")}), "");
  EXPECT_EQ(place("two", {MountOf("a"), MountOf("b")}), "n1");
  EXPECT_EQ(place("same", {MountOf("a"), MountOf("other")}), "n1");
  EXPECT_EQ(place("late", {MountOf("c")}), "");
  EXPECT_EQ(Error("late0"), "no suitable node (CSI plugin's limit of volumes reached on 1 node)");
  ConfirmPublished("b");
  world_.SetState("two0", pb::SHUTDOWN);
  EXPECT_EQ(NodeOf("late0"), "") << "b is still attached";
  EditVolume("b", [](pb::Volume& volume) { volume.clear_publish_status(); });
  EXPECT_EQ(NodeOf("late0"), "n1");
}

}  // namespace
}  // namespace swarm::scheduler
