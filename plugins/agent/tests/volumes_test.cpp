// Cluster volumes on a node, with an in-memory storage system and a scripted manager and executor.
#include <gmock/gmock.h>

#include "fake_storage.h"
#include "rig.h"

namespace swarm::agent {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Calls = std::vector<std::string>;

class AgentVolumesTest : public testing::Test {
 protected:
  AgentVolumesTest() {
    rig_.network = &network_;
    rig_.settings = {{"csi_plugins", "{folders: /csi/n1.sock}"}};
    rig_.manager.TakeVolumeReports(rig_.router);
    Manage<csi::wire::CreateVolumeRequest>([](auto& request) {
      request.set_name("data");
      request.add_volume_capabilities()->mutable_access_mode()->set_mode(
          csi::wire::VolumeCapability::AccessMode::SINGLE_NODE_WRITER);
    });
    Manage<csi::wire::ControllerPublishVolumeRequest>([](auto& request) {
      request.set_volume_id("storage-data");
      request.set_node_id("csi-n1");
    });
  }
  ~AgentVolumesTest() override {
    rig_.Stop();
    EXPECT_THAT(storage_.damage(), IsEmpty());
  }

  // Makes a call to the storage as the managers would.
  template <class Request, class Edit>
  void Manage(Edit edit) {
    Request request;
    edit(request);
    ASSERT_TRUE(
        storage_.Answer("m1", csi::MethodOf<Request>::kPath, request.SerializeAsString()).ok());
  }
  static void AddVolume(pb::AssignmentsMessage* message, bool remove = false) {
    auto* change = message->add_changes();
    if (remove) change->set_action(pb::AssignmentChange::REMOVE);
    auto* volume = change->mutable_assignment()->mutable_volume();
    volume->set_id("v1");
    volume->set_volume_id("storage-data");
    volume->mutable_driver()->set_name("folders");
    (*volume->mutable_publish_context())["attached to"] = "csi-n1";
    (*volume->mutable_publish_context())["swarm.csi-node-id"] = "csi-n1";
  }
  static pb::Task MakeUser(const std::string& id, pb::TaskState desired = pb::RUNNING) {
    pb::Task task = MakeTask(id, desired);
    auto* mount = task.mutable_spec()->mutable_container()->add_mounts();
    mount->set_type(pb::Mount::CLUSTER);
    mount->set_source("data");
    mount->set_target("/data");
    auto* volume = task.add_volumes();
    volume->set_id("v1");
    volume->set_source("data");
    volume->set_target("/data");
    return task;
  }
  void Send(pb::AssignmentsMessage message) {
    message.set_applies_to(std::to_string(rig_.sequence));
    message.set_results_in(std::to_string(++rig_.sequence));
    rig_.manager.Send(std::move(message));
    rig_.sim.Settle();
  }
  void SendVolume(bool remove = false) {
    pb::AssignmentsMessage message;
    message.set_type(pb::AssignmentsMessage::INCREMENTAL);
    AddVolume(&message, remove);
    Send(std::move(message));
  }
  FakeTask& TaskOf(const std::string& id) { return rig_.executor.tasks[id]; }
  bool IsMounted() const { return !storage_.NodesWith("data").empty(); }

  csi::FakeStorage storage_;
  csi::FakeStorageNetwork network_{storage_};
  Rig rig_;
};

TEST_F(AgentVolumesTest, DescribesThePlugin) {
  rig_.Start();
  const pb::NodeDescription& offered = rig_.manager.session_requests.back().description();
  ASSERT_EQ(offered.csi_info_size(), 1);
  EXPECT_EQ(offered.csi_info(0).plugin_name(), "folders");
  EXPECT_EQ(offered.csi_info(0).node_id(), "csi-n1");
  EXPECT_EQ(offered.csi_info(0).max_volumes_per_node(), 9);
  EXPECT_EQ(offered.csi_info(0).accessible_topology().segments().at("rack"), "r1");
  ASSERT_EQ(offered.engine().plugins_size(), 1);
  EXPECT_EQ(offered.engine().plugins(0).type(), "csinode");
  EXPECT_EQ(offered.engine().plugins(0).name(), "folders");
}

TEST_F(AgentVolumesTest, ATaskBeginsOnceItsVolumeIsHere) {
  rig_.Start();
  rig_.Assign({MakeUser("t")});
  EXPECT_THAT(TaskOf("t").calls, IsEmpty());
  EXPECT_EQ(rig_.manager.Newest("t").state(), pb::PREPARING);
  EXPECT_EQ(rig_.manager.Newest("t").err(), "waiting for cluster volume v1");
  SendVolume();
  EXPECT_THAT(storage_.NodesWith("data"), ElementsAre("csi-n1"));
  EXPECT_EQ(TaskOf("t").calls, (Calls{"prepare", "start", "wait"}));
  EXPECT_EQ(rig_.manager.Newest("t").err(), "");
  const pb::Mount& mount = TaskOf("t").made_from.spec().container().mounts(0);
  EXPECT_EQ(mount.type(), pb::Mount::BIND) << "every executor supports bind mounts";
  EXPECT_EQ(mount.source(), "/state/worker/volumes/published/v1");
  EXPECT_EQ(mount.target(), "/data");
}

TEST_F(AgentVolumesTest, AVolumeStaysUntilItsLastTaskHasEnded) {
  rig_.Start();
  rig_.Assign({MakeUser("t")});
  SendVolume();
  SendVolume(true);
  EXPECT_TRUE(IsMounted());
  rig_.Assign({MakeUser("t", pb::RUNNING), MakeUser("late")});
  EXPECT_THAT(TaskOf("late").calls, IsEmpty()) << "the volume has been withdrawn";
  rig_.executor.automatic = false;
  rig_.Change(MakeUser("t", pb::SHUTDOWN));
  EXPECT_TRUE(IsMounted()) << "its task is still stopping";
  EXPECT_THAT(rig_.manager.unpublished, IsEmpty());
  rig_.executor.automatic = true;
  TaskOf("t").End(StepResult::Ok());
  rig_.sim.Settle();
  EXPECT_FALSE(IsMounted());
  EXPECT_THAT(rig_.manager.unpublished, ElementsAre("v1"));
  EXPECT_THAT(TaskOf("late").calls, IsEmpty());
  SendVolume();
  EXPECT_EQ(TaskOf("late").calls, (Calls{"prepare", "start", "wait"}));
}

TEST_F(AgentVolumesTest, TheMachinesShutdownWaitsUntilAVolumeIsGivenBack) {
  rig_.Start();
  rig_.Assign({MakeUser("t")});
  SendVolume();
  const auto over = std::make_shared<bool>(false);
  rig_.unit->StopTasks([](Duration) {}, [over] { *over = true; });
  rig_.sim.Settle();
  pb::AssignmentsMessage all;
  all.set_type(pb::AssignmentsMessage::COMPLETE);
  AddVolume(&all);
  Send(std::move(all));
  rig_.sim.RunFor(2s);
  EXPECT_FALSE(*over);
  SendVolume(true);
  rig_.sim.RunFor(1s);
  EXPECT_TRUE(*over);
  EXPECT_FALSE(IsMounted());
  EXPECT_THAT(rig_.manager.unpublished, ElementsAre("v1"));
}

TEST_F(AgentVolumesTest, TheMachinesShutdownIgnoresAVolumeThatNeverArrived) {
  rig_.Start();
  rig_.Assign({MakeUser("stopped"), MakeUser("removed")});
  rig_.Assign({MakeUser("stopped", pb::SHUTDOWN)});
  const auto over = std::make_shared<bool>(false);
  rig_.unit->StopTasks([](Duration) {}, [over] { *over = true; });
  rig_.sim.Settle();
  rig_.Assign({});
  rig_.sim.RunFor(1s);
  EXPECT_TRUE(*over);
}

TEST_F(AgentVolumesTest, AFailureIsShownAndTriedAgain) {
  storage_.refuse = [](const std::string&, const std::string& method) {
    return method == "NodeStageVolume" ? Status(Code::kInternal, "no such disk") : Status();
  };
  rig_.Start();
  rig_.Assign({MakeUser("t")});
  SendVolume();
  EXPECT_EQ(rig_.manager.Newest("t").err(),
            "waiting for cluster volume v1: NodeStageVolume: no such disk");
  storage_.refuse = nullptr;
  EXPECT_TRUE(rig_.sim.RunUntil([&] { return TaskOf("t").running == "wait"; }, 5s));
}

TEST_F(AgentVolumesTest, ATaskThatWaitsCanBeStopped) {
  rig_.Start();
  rig_.Assign({MakeUser("t")});
  rig_.Change(MakeUser("t", pb::SHUTDOWN));
  EXPECT_EQ(rig_.manager.Newest("t").state(), pb::SHUTDOWN);
  SendVolume();
  EXPECT_EQ(TaskOf("t").calls, (Calls{"shutdown"}));
}

// Covers the volume of a task that keeps running, and a withdrawn volume that the agent no longer
// remembers.
TEST_F(AgentVolumesTest, ARestartChangesNothing) {
  rig_.Start();
  rig_.Assign({MakeUser("t")});
  SendVolume();
  rig_.Stop();
  EXPECT_TRUE(IsMounted());
  rig_.Start();
  pb::AssignmentsMessage all = Rig::Complete({MakeUser("t")});
  AddVolume(&all, true);
  rig_.manager.Send(all);
  rig_.sequence = 1;
  rig_.sim.Settle();
  EXPECT_TRUE(IsMounted()) << "the volume stays while its task runs";
  EXPECT_EQ(TaskOf("t").running, "wait");
  TaskOf("t").End(StepResult::Ok());
  rig_.sim.Settle();
  EXPECT_FALSE(IsMounted());
  EXPECT_THAT(rig_.manager.unpublished, ElementsAre("v1"));
}

TEST_F(AgentVolumesTest, AVolumeMissingFromACompleteAssignmentIsUnmounted) {
  rig_.Start();
  rig_.Assign({});
  SendVolume();
  EXPECT_TRUE(IsMounted());
  rig_.Assign({});
  EXPECT_FALSE(IsMounted());
  EXPECT_THAT(rig_.manager.unpublished, IsEmpty()) << "no manager waits for a report";
}

TEST_F(AgentVolumesTest, ANodeThatLeavesGivesItsVolumesBack) {
  rig_.Start();
  rig_.Assign({MakeUser("t")});
  SendVolume();
  std::optional<Status> left;
  rig_.unit->Leave([&](Status status) { left = std::move(status); });
  rig_.sim.Settle();
  ASSERT_TRUE(left);
  EXPECT_TRUE(left->ok()) << *left;
  EXPECT_FALSE(IsMounted());
}

TEST_F(AgentVolumesTest, RetriesTheUnmountReportUntilItIsAcknowledged) {
  rig_.Start();
  rig_.Assign({});
  SendVolume();
  rig_.manager.volume_error = Status(Code::kUnavailable, "busy");
  SendVolume(true);
  EXPECT_THAT(rig_.manager.unpublished, IsEmpty());
  rig_.manager.volume_error.reset();
  EXPECT_TRUE(rig_.sim.RunUntil([&] { return !rig_.manager.unpublished.empty(); }, 5s));
}

TEST_F(AgentVolumesTest, ReportsAnUnassignedVolumeAndAMissingCsiPlugin) {
  rig_.settings = {};
  rig_.network = nullptr;
  rig_.Start();
  pb::Task unchosen = MakeUser("unchosen");
  unchosen.clear_volumes();
  rig_.Assign({MakeUser("t"), unchosen});
  EXPECT_EQ(rig_.manager.Newest("unchosen").state(), pb::REJECTED);
  EXPECT_THAT(rig_.manager.Newest("unchosen").err(), HasSubstr("no cluster volume for data"));
  SendVolume();
  EXPECT_THAT(rig_.manager.Newest("t").err(), HasSubstr("this node has no CSI plugin \"folders\""));
  SendVolume(true);
  EXPECT_THAT(rig_.manager.unpublished, ElementsAre("v1")) << "reported although never mounted";
}

TEST_F(AgentVolumesTest, DescribesAPluginThatDoesNotKnowNodeGetInfo) {
  storage_.refuse = [](const std::string&, const std::string& method) {
    return method == "NodeGetInfo" ? Status(Code::kUnimplemented, "unknown method") : Status();
  };
  rig_.Start();
  const pb::NodeDescription& offered = rig_.manager.session_requests.back().description();
  ASSERT_EQ(offered.csi_info_size(), 1);
  EXPECT_EQ(offered.csi_info(0).plugin_name(), "folders");
  EXPECT_EQ(offered.csi_info(0).node_id(), "");
}

TEST_F(AgentVolumesTest, TheTimeoutIsASetting) {
  rig_.settings = {{"csi_plugins", "{folders: /csi/n1.sock}"}, {"csi_timeout", "3m"}};
  rig_.Start();
  EXPECT_EQ(network_.last_timeout, 3min);
}

TEST_F(AgentVolumesTest, ReportsAWrongPathInCsiFolders) {
  rig_.settings = {{"csi_plugins", "{folders: /csi/n1.sock}"},
                   {"csi_folders", "{folders: '/wrong:/data'}"}};
  rig_.Start();
  rig_.Assign({MakeUser("t")});
  SendVolume();
  EXPECT_THAT(
      rig_.manager.Newest("t").err(),
      HasSubstr("at /data/published/v1, but this node does not see it at /wrong/published/v1"));
  EXPECT_THAT(TaskOf("t").calls, IsEmpty());
}

}  // namespace
}  // namespace swarm::agent
