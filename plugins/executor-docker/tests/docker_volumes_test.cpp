// The volumes of a real Docker Engine.
#include "real_engine.h"
#include "support/process.h"
#include "volume_client.h"
#include "volumes/task_mounts.h"

namespace swarm::executor_docker {
namespace {

using volumes::VolumeClient;

class DockerVolumesTest : public RealEngineTest {
 protected:
  // `more` has further fields of the task in protobuf's text format.
  std::string RunScript(const std::string& script, const std::string& more) {
    pb::Task task = Shell("volumes" + std::to_string(controllers_.size()), script);
    task.MergeFrom(TaskOf(more));
    Controller& controller = Control(task);
    for (const Method method : {&Controller::Prepare, &Controller::Start, &Controller::Wait}) {
      EXPECT_EQ(Run(controller, method).status, Status::Ok());
    }
    return OutputOf(controller);
  }

  static std::string Slot(const std::string& service, const std::string& label = "") {
    const std::string task = "service_id: 'sid' slot: 2 service_annotations {name: '" + service +
                             "'} spec {container {mounts {type: VOLUME target: '/data'} mounts "
                             "{type: VOLUME target: '/more'}}} ";
    if (label.empty()) return task;
    return task + "annotations {labels {key: 'swarm.slot-volumes' value: '" + label + "'}}";
  }
  // Starts a task without slot volumes, and returns its controller after an upgrade.
  Controller& StartAndAdopt(const std::string& service, const std::string& volume) {
    pb::Task task = Shell(service,
                          "trap 'echo last >> /data/table; exit' TERM; echo more > /more/table; "
                          "echo old > /data/table; sleep 3600 & wait");
    pb::Task marked = task;
    task.MergeFrom(TaskOf(Slot(service)));
    marked.MergeFrom(TaskOf(Slot(service, "adopt")));
    Controller& first = Control(task);
    for (const Method method : {&Controller::Prepare, &Controller::Start})
      EXPECT_EQ(Run(first, method).status, Status::Ok());
    pb::Node node;
    node.set_id("nid");
    rig_.executor().Configure(node);
    // The second time is what happens after a crash.
    Control(marked);
    EXPECT_TRUE(test::Eventually([&] {
      return store_.List().contains(volume) && store_.Measure(volume)->size().file_bytes() == 4;
    }));
    return Control(marked);
  }

  VolumeClient store_{rig_.executor()};
};

TEST_F(DockerVolumesTest, AVolumeIsCopiedReplacedAndRemoved) {
  const std::size_t before = store_.List().size();
  RunScript("echo row > /v/table; chown 70:71 /v; chmod 700 /v",
            "spec {container {mounts {type: VOLUME source: 'first' target: '/v'} mounts {type: "
            "VOLUME target: '/anonymous'}}}");
  EXPECT_EQ(store_.List().size(), before + 1);
  EXPECT_EQ(store_.Measure("first")->size().file_bytes(), 4U);
  const std::string archive = *store_.Export("first");
  EXPECT_EQ(store_.Import("second", archive.substr(0, 1536)).code(), Code::kInvalidArgument);
  EXPECT_EQ(store_.Measure("second").status().code(), Code::kNotFound);
  for (int round = 0; round < 2; ++round) EXPECT_EQ(store_.Import("second", archive), Status::Ok());
  EXPECT_EQ(RunScript("cat /v/table; stat -c '%u:%g %a' /v",
                      "spec {container {mounts {type: VOLUME source: 'second' target: '/v'}}}"),
            "row\n70:71 700\n");
  // The tasks' containers still use the volume. The executor removes them only once it knows that
  // they belong to its node.
  EXPECT_THAT(store_.Remove("first").message(), HasSubstr("in use by a container"));
  pb::Node node;
  node.set_id("nid");
  rig_.executor().Configure(node);
  for (const char* name : {"first", "second"}) EXPECT_EQ(store_.Remove(name), Status::Ok());
  EXPECT_EQ(store_.List().size(), before);
}

TEST_F(DockerVolumesTest, AnImagesVolumeBelongsToTheSlot) {
  const std::string made = engine_.folder() + "/made/below";
  RunScript("touch /b/file", "spec {container {mounts {type: BIND source: '" + made +
                                 "' target: '/b' bind_options {createmountpoint: true}}}}");
  EXPECT_EQ(store_.Measure(made)->size().entries(), 1U);
  ASSERT_TRUE(
      engine_
          .Call(engine::Request::PostJson("/commit", {{"Volumes", {{"/data/", json::object()}}}})
                    .Query("container", controllers_[0]->ContainerStatus()->container_id())
                    .Query("repo", "database"))
          .ok());
  const std::string slot =
      "service_id: 'sid' slot: 2 service_annotations {name: 'db'} spec {container {image: "
      "'database'}} "
      "annotations {labels {key: 'swarm.slot-volumes' value: 'true'}}";
  RunScript("echo row > /data/table", slot);
  EXPECT_EQ(Run(*controllers_.back(), &Controller::Remove).status, Status::Ok());
  EXPECT_EQ(RunScript("cat /data/table", slot), "row\n");
  EXPECT_EQ(store_.List()["db.2.data.0cdb3b25"].slot().target(), "/data");
}

TEST_F(DockerVolumesTest, TheSlotKeepsTheAnonymousVolumesOfARunningContainer) {
  const std::string name = "old.2.data.0cdb3b25";
  const std::size_t before = store_.List().size();
  Controller& adopted = StartAndAdopt("old", name);
  EXPECT_EQ(store_.List().size(), before + 2);
  EXPECT_EQ(store_.List()[name].slot().number(), 2U);
  EXPECT_TRUE(store_.List()[name].labels().empty());
  const std::string archive = *store_.Export(name);
  EXPECT_EQ(Run(adopted, &Controller::Remove).status, Status::Ok());
  EXPECT_EQ(RunScript("cat /data/table /more/table", Slot("old", "true")), "old\nlast\nmore\n");
  EXPECT_EQ(store_.Import(name, archive), Status::Ok());
  EXPECT_EQ(RunScript("cat /data/table", Slot("old", "true")), "old\n");
  EXPECT_EQ(store_.Remove(name), Status::Ok());
  EXPECT_EQ(RunScript("ls /data; cat /more/table", Slot("old", "true")), "more\n");
}

TEST_F(DockerVolumesTest, AnAdoptedVolumeSurvivesThePruningOfItsPointer) {
  const std::string name = "pruned.2.data.0cdb3b25";
  const auto prune = [&] {
    EXPECT_TRUE(engine_.Call(engine::Request::Delete("/volumes/" + name)).ok());
  };
  Controller& adopted = StartAndAdopt("pruned", name);
  prune();
  EXPECT_EQ(Run(adopted, &Controller::Remove).status, Status::Ok());
  EXPECT_EQ(RunScript("cat /data/table", Slot("pruned", "true")), "old\nlast\n");
  prune();
  EXPECT_TRUE(store_.List().contains(name));
  prune();
  EXPECT_EQ(RunScript("cat /data/table", Slot("pruned", "true")), "old\nlast\n");
}

TEST_F(DockerVolumesTest, NoFilesAreLostIfTheSlotAlreadyHasTheVolume) {
  const std::string spare = "twice.2.data.0cdb3b25-" + Shell("twice", "").id();
  RunScript("echo slot > /data/table", Slot("twice", "true"));
  EXPECT_EQ(Run(StartAndAdopt("twice", spare), &Controller::Remove).status, Status::Ok());
  EXPECT_EQ(RunScript("cat /data/table", Slot("twice", "true")), "slot\n");
  EXPECT_EQ(RunScript("cat /v/table",
                      "spec {container {mounts {type: VOLUME target: '/v' source: "
                      "'" +
                          spare + "'}}}"),
            "old\nlast\n");
}

}  // namespace
}  // namespace swarm::executor_docker
