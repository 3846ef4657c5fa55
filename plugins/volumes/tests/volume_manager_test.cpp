// Tests the component with in-memory storage. The test plays the scheduler and the dispatcher.
#include <gmock/gmock.h>

#include <algorithm>

#include "fake_storage.h"
#include "fakes/world.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_volumes;

namespace swarm::volumes {
namespace {

using namespace std::chrono_literals;
using csi::FakeStorage;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Publish = pb::VolumePublishStatus;

class VolumeManagerTest : public testing::Test {
 protected:
  VolumeManagerTest() {
    world_.context().network_part = &network_;
    world_.context().node_info.node_id = "m1";
    for (const std::string id : {"n1", "n2"}) {
      world_.AddNode(id, [&id](pb::Node& node) {
        auto* info = node.mutable_description()->add_csi_info();
        info->set_plugin_name("folders");
        info->set_node_id("csi-" + id);
      });
    }
  }
  ~VolumeManagerTest() override { EXPECT_THAT(storage_.damage(), IsEmpty()); }

  void Start() { world_.Start(swarm_plugin_volumes, {{"csi_plugins", "{folders: /csi/m1.sock}"}}); }
  void AddVolume(const std::string& id, std::function<void(pb::Volume&)> edit = {}) {
    world_.Write([&](Transaction& tx) {
      auto volume = std::make_shared<pb::Volume>();
      volume->set_id(id);
      volume->mutable_spec()->mutable_annotations()->set_name("name-" + id);
      volume->mutable_spec()->mutable_driver()->set_name("folders");
      volume->mutable_spec()->mutable_access_mode()->mutable_mount();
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
  // Assigns a task and its volume to a node, as the scheduler does.
  void Assign(const std::string& task_id, const std::string& node_id,
              const std::string& volume_id) {
    world_.Write([&](Transaction& tx) {
      auto task = std::make_shared<Task>();
      task->id = task_id;
      task->node_id = node_id;
      task->service_id = "s";
      task->spec = std::make_shared<const pb::TaskSpec>();
      task->service_annotations = std::make_shared<const pb::Annotations>();
      task->desired_state = pb::RUNNING;
      task->status.state = pb::ASSIGNED;
      auto extras = std::make_shared<TaskExtras>();
      extras->volumes.emplace_back().set_id(volume_id);
      task->extras = std::move(extras);
      SWARM_RETURN_IF_ERROR(tx.CreateTask(std::move(task)));
      auto volume = std::make_shared<pb::Volume>(*tx.Get<pb::Volume>(volume_id));
      const auto& all = volume->publish_status();
      const bool listed = std::any_of(all.begin(), all.end(),
                                      [&](const Publish& s) { return s.node_id() == node_id; });
      if (!listed) volume->add_publish_status()->set_node_id(node_id);
      return tx.Update(std::move(volume));
    });
  }
  // Records that the node has unpublished the volume, as the dispatcher does.
  void NodeHasUnpublished(const std::string& volume_id) {
    EditVolume(volume_id, [](pb::Volume& volume) {
      for (auto& status : *volume.mutable_publish_status()) {
        if (status.state() == Publish::PENDING_NODE_UNPUBLISH) {
          status.set_state(Publish::PENDING_UNPUBLISH);
        }
      }
    });
  }
  std::shared_ptr<const pb::Volume> Get(const std::string& id) {
    return world_.view()->Get<pb::Volume>(id);
  }
  // Returns the volume's state on each node, such as "n1 PUBLISHED".
  std::vector<std::string> Places(const std::string& id) {
    std::vector<std::string> out;
    for (const Publish& status : Get(id)->publish_status()) {
      out.push_back(status.node_id() + " " + Publish::State_Name(status.state()));
    }
    return out;
  }

  void AddSecret(const std::string& id) {
    world_.Write([&](Transaction& tx) {
      auto secret = std::make_shared<pb::Secret>();
      secret->set_id(id);
      return tx.Create(std::move(secret));
    });
  }

  FakeStorage storage_;
  csi::FakeStorageNetwork network_{storage_};
  fakes::World world_;
};

TEST_F(VolumeManagerTest, CreatesTheStorage) {
  AddVolume("before", [](pb::Volume& volume) {
    volume.mutable_spec()->mutable_capacity_range()->set_required_bytes(5);
    auto* secret = volume.mutable_spec()->add_secrets();
    secret->set_key("password");
    secret->set_secret("s1");
  });
  Start();
  EXPECT_THAT(storage_.volumes(), IsEmpty()) << "its secret does not exist";
  world_.Write([](Transaction& tx) {
    auto secret = std::make_shared<pb::Secret>();
    secret->set_id("s1");
    secret->mutable_spec()->set_data("hush");
    return tx.Create(std::move(secret));
  });
  ASSERT_TRUE(world_.Until([&] { return Get("before")->has_volume_info(); }));
  EXPECT_EQ(Get("before")->volume_info().volume_id(), "storage-name-before");
  EXPECT_EQ(Get("before")->volume_info().capacity_bytes(), 5);
  EXPECT_EQ(Get("before")->volume_info().volume_context().at("made"), "yes");
  EXPECT_EQ(storage_.last_creation()->secrets().at("password"), "hush");
  AddVolume("after");
  EXPECT_EQ(Get("after")->volume_info().volume_id(), "storage-name-after");
}

TEST_F(VolumeManagerTest, AVolumeFollowsItsTaskToAnotherNode) {
  Start();
  AddVolume("v");
  Assign("t1", "n1", "v");
  EXPECT_THAT(Places("v"), ElementsAre("n1 PUBLISHED"));
  EXPECT_EQ(Get("v")->publish_status(0).publish_context().at("attached to"), "csi-n1");
  world_.SetState("t1", pb::SHUTDOWN);
  EXPECT_THAT(Places("v"), ElementsAre("n1 PENDING_NODE_UNPUBLISH"));
  Assign("t2", "n2", "v");
  EXPECT_THAT(Places("v"), ElementsAre("n1 PENDING_NODE_UNPUBLISH", "n2 PENDING_PUBLISH"))
      << "two nodes would damage the volume";
  NodeHasUnpublished("v");
  EXPECT_THAT(Places("v"), ElementsAre("n2 PUBLISHED"));
  EXPECT_THAT(storage_.calls(),
              ElementsAre("m1: CreateVolume", "m1: ControllerPublishVolume",
                          "m1: ControllerUnpublishVolume", "m1: ControllerPublishVolume"));
}

TEST_F(VolumeManagerTest, AReplacementOnTheSameNodeGetsTheVolumePublishedAgain) {
  Start();
  AddVolume("v");
  Assign("t1", "n1", "v");
  world_.SetState("t1", pb::FAILED);
  Assign("t2", "n1", "v");
  EXPECT_THAT(Places("v"), ElementsAre("n1 PENDING_NODE_UNPUBLISH"));
  NodeHasUnpublished("v");
  EXPECT_THAT(Places("v"), ElementsAre("n1 PUBLISHED"));
}

TEST_F(VolumeManagerTest, SeveralNodesShareAVolumeThatAllowsIt) {
  Start();
  AddVolume("v", [](pb::Volume& volume) {
    volume.mutable_spec()->mutable_access_mode()->set_scope(pb::VolumeAccessMode::MULTI_NODE);
  });
  // A failure on one node does not hold up the other.
  int calls = 0;
  storage_.refuse = [&calls](const std::string&, const std::string& method) {
    const bool first = method == "ControllerPublishVolume" && ++calls == 1;
    return first ? Status(Code::kInternal, "no cable") : Status();
  };
  world_.DoNotSettle();
  Assign("t1", "n1", "v");
  Assign("t2", "n2", "v");
  ASSERT_TRUE(world_.Until([&] { return Get("v")->publish_status(0).message() != ""; }));
  EXPECT_EQ(Get("v")->publish_status(0).message(),
            "error publishing volume: ControllerPublishVolume: no cable");
  EXPECT_TRUE(world_.Until(
      [&] { return Get("v")->publish_status(1).state() == Publish::PUBLISHED; }, 10ms));
  EXPECT_TRUE(
      world_.Until([&] { return Get("v")->publish_status(0).state() == Publish::PUBLISHED; }));
  EXPECT_EQ(Get("v")->publish_status(0).message(), "");
}

TEST_F(VolumeManagerTest, AChangingErrorTextDoesNotBypassTheBackoff) {
  Start();
  AddVolume("v");
  int calls = 0;
  storage_.refuse = [&calls](const std::string&, const std::string&) {
    return Status(Code::kInternal, "request " + std::to_string(++calls) + " failed");
  };
  Assign("t1", "n1", "v");
  world_.sim().RunFor(1min);
  EXPECT_GT(calls, 5);
  EXPECT_LT(calls, 12);
}

TEST_F(VolumeManagerTest, APluginWithoutAControllerIsNotCalled) {
  storage_.has_controller = false;
  Start();
  AddVolume("v");
  EXPECT_EQ(Get("v")->volume_info().volume_id(), "name-v");
  Assign("t1", "n1", "v");
  EXPECT_THAT(Places("v"), ElementsAre("n1 PUBLISHED"));
  EXPECT_TRUE(Get("v")->publish_status(0).publish_context().empty());
  EXPECT_THAT(storage_.calls(), IsEmpty());
}

TEST_F(VolumeManagerTest, DeletesTheStorageOnceItIsUnused) {
  Start();
  AddVolume("v");
  storage_.refuse = [](const std::string&, const std::string& method) {
    return method == "DeleteVolume" ? Status(Code::kUnavailable, "busy") : Status();
  };
  EditVolume("v", [](pb::Volume& volume) { volume.set_pending_delete(true); });
  world_.sim().RunFor(1s);
  EXPECT_TRUE(Get("v")) << "its storage is still there";
  storage_.refuse = nullptr;
  EXPECT_TRUE(world_.Until([&] { return !Get("v"); }));
  EXPECT_THAT(storage_.volumes(), IsEmpty());
}

TEST_F(VolumeManagerTest, DeletesAVolumeWhoseStorageWasNeverCreated) {
  const auto to_delete = [](pb::Volume& volume) { volume.set_pending_delete(true); };
  Start();
  AddVolume("unknown", [&](pb::Volume& volume) {
    to_delete(volume);
    volume.mutable_spec()->mutable_driver()->set_name("typo");
  });
  EXPECT_FALSE(Get("unknown"));
  AddVolume("maybe", to_delete);
  EXPECT_FALSE(Get("maybe"));
  EXPECT_THAT(storage_.calls(), ElementsAre("m1: CreateVolume", "m1: DeleteVolume"))
      << "CreateVolume is repeated, because an earlier answer may have been lost";
  storage_.refuse = [](const std::string&, const std::string& method) {
    return method == "CreateVolume" ? Status(Code::kInvalidArgument, "no such pool") : Status();
  };
  AddVolume("refused", to_delete);
  EXPECT_FALSE(Get("refused"));
}

// As in SwarmKit, only tasks that would keep running are stopped, and only while the volume is
// drained.
TEST_F(VolumeManagerTest, DrainingEndsTheTasks) {
  Start();
  AddVolume("v", [](pb::Volume& volume) {
    volume.mutable_spec()->mutable_access_mode()->set_sharing(pb::VolumeAccessMode::ALL);
  });
  for (const char* task : {"runs", "done", "stopping"}) Assign(task, "n1", "v");
  world_.SetState("runs", pb::RUNNING);
  world_.SetState("done", pb::COMPLETE);
  world_.EditTask("stopping", [](Task& task) { task.desired_state = pb::SHUTDOWN; });
  EditVolume("v", [](pb::Volume& volume) {
    volume.mutable_spec()->set_availability(pb::VolumeSpec::PAUSE);
  });
  EXPECT_EQ(world_.GetTask("runs")->status.state, pb::RUNNING);
  EditVolume("v", [](pb::Volume& volume) {
    volume.mutable_spec()->set_availability(pb::VolumeSpec::DRAIN);
  });
  const TaskPtr ended = world_.GetTask("runs");
  EXPECT_EQ(ended->status.state, pb::REJECTED);
  EXPECT_EQ(ended->status.message, "task rejected by volume enforcer");
  EXPECT_EQ(ended->status.err, "attached to volume which is being drained");
  EXPECT_EQ(world_.GetTask("done")->status.state, pb::COMPLETE);
  EXPECT_EQ(world_.GetTask("stopping")->status.state, pb::ASSIGNED);
  EXPECT_THAT(Places("v"), ElementsAre("n1 PUBLISHED")) << "the stopping task still uses it";
  world_.SetState("stopping", pb::SHUTDOWN);
  EXPECT_THAT(Places("v"), ElementsAre("n1 PENDING_NODE_UNPUBLISH"));
}

TEST_F(VolumeManagerTest, DetachesFromARemovedNodeWithoutItsConfirmation) {
  Start();
  AddVolume("v");
  Assign("t1", "n1", "v");
  world_.RemoveNode("n1");
  EXPECT_THAT(Places("v"), ElementsAre("n1 PUBLISHED")) << "its task may still run";
  world_.SetState("t1", pb::ORPHANED);
  EXPECT_THAT(Places("v"), IsEmpty());
  EXPECT_EQ(storage_.calls().back(), "m1: ControllerUnpublishVolume");
}

TEST_F(VolumeManagerTest, ANodeWithoutThePluginIsNamed) {
  Start();
  AddVolume("v");
  world_.AddNode("bare");
  Assign("t1", "bare", "v");
  EXPECT_THAT(Get("v")->publish_status(0).message(), HasSubstr("node bare has no CSI plugin"));
  world_.EditNode("bare", [](pb::Node& node) {
    auto* info = node.mutable_description()->add_csi_info();
    info->set_plugin_name("folders");
    info->set_node_id("csi-bare");
  });
  EXPECT_THAT(Places("v"), ElementsAre("bare PUBLISHED"));
}

// The storage was attached, but the leader that requested that never got the answer.
TEST_F(VolumeManagerTest, ANewLeaderContinues) {
  Start();
  network_.hold = true;
  AddVolume("v");
  network_.Release();
  world_.sim().Settle();
  network_.hold = true;
  Assign("t1", "n1", "v");
  EXPECT_EQ(storage_.calls().back(), "m1: ControllerPublishVolume");
  world_.Stop();
  network_.Release();
  world_.sim().Settle();
  EXPECT_THAT(Places("v"), ElementsAre("n1 PENDING_PUBLISH"));
  Start();
  EXPECT_THAT(Places("v"), ElementsAre("n1 PUBLISHED"));
  EXPECT_EQ(storage_.volumes().size(), 1U);
}

TEST_F(VolumeManagerTest, WritesNothingWhileADocker20ManagerIsPresent) {
  world_.AddNode("old", [](pb::Node& node) {
    node.set_role(pb::MANAGER);
    node.mutable_description()->mutable_engine()->set_engine_version("20.10.24");
  });
  Start();
  AddVolume("v");
  const auto version = Get("v")->meta().version().index();
  world_.sim().RunFor(1min);
  EXPECT_EQ(Get("v")->meta().version().index(), version);
  EXPECT_THAT(storage_.calls(), IsEmpty());
  world_.EditNode("old", [](pb::Node& node) { node.set_role(pb::WORKER); });
  EXPECT_TRUE(Get("v")->has_volume_info());
}

TEST_F(VolumeManagerTest, WhatWasNeverAttachedIsNotDetached) {
  Start();
  AddVolume("v");
  world_.AddNode("bare");
  Assign("t1", "bare", "v");
  world_.SetState("t1", pb::SHUTDOWN);
  Assign("t2", "n1", "v");
  EXPECT_THAT(Places("v"), ElementsAre("n1 PUBLISHED"));
  EXPECT_THAT(storage_.calls(), ElementsAre("m1: CreateVolume", "m1: ControllerPublishVolume"));
}

// The storage refuses the second node unless the volume was detached from the first by its id.
TEST_F(VolumeManagerTest, ANewLeaderDetachesFromARemovedNode) {
  Start();
  AddVolume("lost");
  AddVolume("older");
  Assign("t1", "n1", "older");
  world_.Stop();
  // A Docker Engine as leader stores no node ID.
  EditVolume("older", [](pb::Volume& volume) {
    volume.mutable_publish_status(0)->mutable_publish_context()->erase("swarm.csi-node-id");
  });
  Start();
  network_.hold = true;
  Assign("t2", "n1", "lost");
  world_.Stop();
  network_.Release();
  world_.RemoveNode("n1");
  world_.SetState("t1", pb::ORPHANED);
  world_.SetState("t2", pb::ORPHANED);
  Start();
  Assign("t3", "n2", "lost");
  Assign("t4", "n2", "older");
  EXPECT_THAT(Places("lost"), ElementsAre("n2 PUBLISHED"));
  EXPECT_THAT(Places("older"), ElementsAre("n2 PUBLISHED"));
}

TEST_F(VolumeManagerTest, AMachineThatHasJoinedAgainKeepsItsVolume) {
  Start();
  AddVolume("v", [](pb::Volume& volume) {
    volume.mutable_spec()->mutable_access_mode()->set_scope(pb::VolumeAccessMode::MULTI_NODE);
  });
  Assign("t1", "n1", "v");
  world_.EditNode("n2", [](pb::Node& node) {
    node.mutable_description()->mutable_csi_info(0)->set_node_id("csi-n1");
  });
  Assign("t2", "n2", "v");
  world_.RemoveNode("n1");
  world_.SetState("t1", pb::ORPHANED);
  EXPECT_THAT(Places("v"), ElementsAre("n2 PUBLISHED"));
  EXPECT_THAT(storage_.calls(), testing::Not(testing::Contains("m1: ControllerUnpublishVolume")));
}

TEST_F(VolumeManagerTest, OnlyPluginsThatAttachNeedANodeId) {
  world_.AddNode("engine", [](pb::Node& node) {
    auto* plugin = node.mutable_description()->mutable_engine()->add_plugins();
    plugin->set_type("csinode");
    plugin->set_name("folders:latest");
  });
  Start();
  AddVolume("v");
  Assign("t1", "engine", "v");
  EXPECT_THAT(Get("v")->publish_status(0).message(), HasSubstr("does not answer NodeGetInfo"));
  world_.Stop();
  storage_.publishes = false;
  Start();
  EXPECT_THAT(Places("v"), ElementsAre("engine PUBLISHED"));
}

TEST_F(VolumeManagerTest, DetachesAndDeletesWithoutARemovedSecret) {
  Start();
  AddSecret("s1");
  AddVolume("v",
            [](pb::Volume& volume) { volume.mutable_spec()->add_secrets()->set_secret("s1"); });
  Assign("t1", "n1", "v");
  world_.Write([](Transaction& tx) { return tx.Remove<pb::Secret>("s1"); });
  storage_.refuse = [](const std::string&, const std::string&) {
    return Status(Code::kUnauthenticated, "who?");
  };
  world_.SetState("t1", pb::SHUTDOWN);
  NodeHasUnpublished("v");
  EXPECT_THAT(Get("v")->publish_status(0).message(), HasSubstr("who? (secret s1 does not exist)"));
  storage_.refuse = nullptr;
  EditVolume("v", [](pb::Volume& volume) { volume.set_pending_delete(true); });
  EXPECT_FALSE(Get("v"));
  EXPECT_THAT(storage_.volumes(), IsEmpty());
}

TEST_F(VolumeManagerTest, TheTimeoutIsASetting) {
  world_.Start(swarm_plugin_volumes,
               {{"csi_plugins", "{folders: /csi/m1.sock}"}, {"csi_timeout", "3m"}});
  AddVolume("v");
  EXPECT_EQ(network_.last_timeout, 3min);
}

TEST_F(VolumeManagerTest, DrainingEndsTasksTooLargeForOneTransaction) {
  Start();
  AddVolume("v");
  for (const char* id : {"t1", "t2", "t3"}) {
    Assign(id, "n1", "v");
    world_.EditTask(id, [](Task& task) {
      auto spec = std::make_shared<pb::TaskSpec>();
      spec->mutable_container()->add_env(std::string(700'000, 'x'));
      task.spec = std::move(spec);
    });
  }
  EditVolume("v", [](pb::Volume& volume) {
    volume.mutable_spec()->set_availability(pb::VolumeSpec::DRAIN);
  });
  EXPECT_THAT(Places("v"), ElementsAre("n1 PENDING_NODE_UNPUBLISH"));
}

TEST_F(VolumeManagerTest, AVolumeWithoutANameIsNotRewrittenEndlessly) {
  storage_.has_controller = false;
  Start();
  AddVolume("v", [](pb::Volume& volume) { volume.mutable_spec()->clear_annotations(); });
  const auto version = Get("v")->meta().version().index();
  world_.sim().RunFor(1min);
  EXPECT_EQ(Get("v")->meta().version().index(), version);
}

}  // namespace
}  // namespace swarm::volumes
