// Containers of the executor oci on a real node.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <unistd.h>

#include <filesystem>
#include <sstream>
#include <string>
#include <vector>

#include "image_builder.h"
#include "storage_server.h"
#include "support/docker_engine.h"
#include "support/small_disk.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using images::test::TarEntry;
using testing::HasSubstr;

constexpr const char* kEntrypoint = "#!/bin/sh\ntrap 'exit 0' USR1; echo END; sleep 999 & wait\n";

std::string ImageArchive() {
  const std::vector<TarEntry> base = {
      {"bin", "", TarEntry::kFolder},
      {"bin/busybox", ReadText("/bin/busybox")},
      {"bin/sh", "busybox", TarEntry::kSymbolicLink},
      {"bin/sleep", "busybox", TarEntry::kSymbolicLink},
      {"etc", "", TarEntry::kFolder},
      {"etc/passwd", "root:x:0:0::/root:/bin/sh\nweb:x:33:44::/srv:/bin/sh\n"},
      {"etc/group", "root:x:0:\nweb:x:44:\nlogs:x:55:web\n"},
      {"tmp", "", TarEntry::kFolder, 01777}};
  const std::vector<TarEntry> application = {
      {"look", kEntrypoint},
      {"data", "", TarEntry::kFolder, 0750, 33, 44},
      {"data/file", "of the image\n", TarEntry::kFile, 0640, 33, 44}};
  return images::test::DockerArchive({images::test::BuildImage(
      {.name = "look:1",
       .layers = {images::test::Tar(base), images::test::Tar(application)},
       .config = R"({"Entrypoint": ["/look"], "Cmd": ["image"], "Env": ["PATH=/bin", "A=image"],
                     "WorkingDir": "/srv/app", "Volumes": {"/anonymous": {}}, "StopSignal": "SIGUSR1"})"})});
}

class ContainersTest : public testing::Test {
 protected:
  void SetUp() override {
    if (geteuid() != 0) GTEST_SKIP() << "containers need root";
  }
  void Start() {
    ASSERT_TRUE(node_.StartWithConfig(
        "plugins:\n  network: {use: overlay}\n" + other_plugins_ +
        "  executor: [{use: oci, default: true, cgroup_parent: swarm-test, runtime_dir: \"" +
        node_.folder() / "run" + "\"}]\n"))
        << node_.log();
  }
  void ExpectCtl(const Words& arguments) {
    const Finished done = node_.Ctl(arguments);
    ASSERT_EQ(done.code, 0) << done.out << done.err << node_.log();
  }
  void LoadImage() {
    WriteText(node_.folder() / "image.tar", ImageArchive());
    ExpectCtl({"image", "load", node_.folder() / "image.tar"});
  }
  std::string OutputOf(const std::string& service) {
    std::string out;
    EXPECT_TRUE(Eventually([&] {
      out = node_.Ctl({"service", "logs", "--raw", service}).out;
      return out.contains("END");
    })) << out;
    return out;
  }
  void RemoveServices(const Words& names) {
    for (const std::string& name : names) ExpectCtl({"service", "remove", "--wait", name});
  }

  // Creates a service of one task that runs the script, and then waits for its stop signal.
  void CreateService(const std::string& name, const std::string& script, Words more = {}) {
    more.insert(more.begin(),
                {"service", "create", "--name", name, "--image", "look:1", "--wait", "--command",
                 "sh,-c,trap exit USR1; " + script + "; sleep 999 & wait"});
    ExpectCtl(more);
  }

  std::string other_plugins_;
  DockerEngine engine_;  // outlives the node, which ends its tasks
  TestNode node_;
};

TEST_F(ContainersTest, AContainerWithoutNetworksAnswersAtItsPortAndOutlivesTheNode) {
  ASSERT_NO_FATAL_FAILURE(Start());
  ASSERT_NO_FATAL_FAILURE(LoadImage());
  const std::string port = std::to_string(FreePort() % 1000 + 8000);
  ASSERT_NO_FATAL_FAILURE(
      ExpectCtl({"service", "create", "--name", "web", "--image", "look:1", "--wait", "--command",
                 "sh,-c,echo $RANDOM$RANDOM > /tmp/id; httpd -f -h /tmp & trap exit USR1; wait",
                 "--publish", "mode=host,target=80,published=" + port}));
  const auto fetch = [&] {
    return Execute({"curl", "-sf", "--noproxy", "*", "-m", "2", "http://127.0.0.1:" + port + "/id"})
        .out;
  };
  std::string first;
  ASSERT_TRUE(Eventually([&] { return !(first = fetch()).empty(); })) << node_.log();
  const std::string tasks = node_.Ctl({"task", "ls", "-q"}).out;

  node_.Kill();
  EXPECT_EQ(fetch(), first);
  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_TRUE(Eventually([&] { return fetch() == first; }));
  EXPECT_EQ(node_.Ctl({"task", "ls", "-q"}).out, tasks);

  // The old task frees the port for the new one.
  ASSERT_NO_FATAL_FAILURE(ExpectCtl({"service", "update", "web", "--force", "--wait"}));
  EXPECT_TRUE(Eventually([&] {
    const std::string next = fetch();
    return !next.empty() && next != first;
  }));
  RemoveServices({"web"});
  EXPECT_TRUE(
      Eventually([&] { return std::filesystem::is_empty(node_.state() + "/executor-oci/tasks"); }));
  EXPECT_EQ(fetch(), "");
}

// The steps of docs/appendix/docker-engines.md, "Change from Docker to oci".
TEST_F(ContainersTest, AChangeOfExecutorKeepsTheDataAndRunsNoTaskTwice) {
  if (const auto why = DockerEngine::Unavailable()) GTEST_SKIP() << *why;
  ASSERT_TRUE(engine_.Start()) << engine_.log();
  ASSERT_TRUE(
      node_.StartWithConfig("plugins:\n" + other_plugins_ +
                            "  executor: [{use: docker, default: true, pull: never, engine: \"" +
                            engine_.address() + "\"}]\n"))
      << node_.log();
  LoadImage();
  CreateService("db", "echo row >> /data/table",
                {"--mount", "type=volume,source=data,target=/data"});
  const std::string turns = node_.folder() / "turns";
  WriteText(turns, "");
  CreateService("web", "trap 'echo end >> /turns; exit' TERM; echo start >> /turns",
                {"--restart-delay", "0s", "--label", "swarm.volumes=disposable", "--mount",
                 "type=bind,target=/turns,source=" + turns});
  ASSERT_TRUE(Eventually([&] { return ReadText(turns) == "start\n"; }));
  ExpectCtl({"service", "update", "db", "--replicas", "0", "--wait"});
  // The image's VOLUME is data too.
  Words volumes;
  ASSERT_TRUE(Eventually([&] {
    volumes.clear();
    std::istringstream names(node_.Ctl({"volume", "ls", "--quiet", "--local"}).out);
    for (std::string name; names >> name;) {
      if (name == "data" || name.starts_with("db.")) volumes.push_back(name);
    }
    return volumes.size() == 2;
  }));
  for (const std::string& name : volumes)
    ExpectCtl({"volume", "export", name, node_.folder() / name + ".tar"});

  ASSERT_TRUE(node_.Stop());
  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_TRUE(Eventually([&] { return ReadText(turns) == "start\nend\nstart\n"; }))
      << ReadText(turns) << node_.log();
  for (const std::string& name : volumes)
    ExpectCtl({"volume", "import", name, node_.folder() / name + ".tar"});
  ExpectCtl({"service", "update", "db", "--replicas", "1", "--wait"});
  EXPECT_TRUE(Eventually([&] {
    return ReadText(node_.state() + "/executor-oci/volumes/data/table") == "row\nrow\n";
  }));
  RemoveServices({"db", "web"});
}

TEST_F(ContainersTest, AContainerHasAClusterVolume) {
  csi::FakeStorage storage;
  storage.folder = node_.folder() / "storage";
  const csi::StorageServer plugin(storage, "n1", node_.folder() / "csi.sock");
  const std::string plugins = "csi_plugins: {folders: " + node_.folder() / "csi.sock" + "}";
  other_plugins_ = "  agent: {use: agent, " + plugins +
                   "}\n  components: [{use: defaults}, {use: volumes, " + plugins + "}]\n";
  ASSERT_NO_FATAL_FAILURE(Start());
  ASSERT_NO_FATAL_FAILURE(LoadImage());
  ASSERT_NO_FATAL_FAILURE(ExpectCtl({"volume", "create", "data", "--driver", "folders"}));
  ASSERT_NO_FATAL_FAILURE(CreateService("app", "echo here > /mnt/visitors",
                                        {"--mount", "type=cluster,source=data,target=/mnt"}));
  EXPECT_TRUE(
      Eventually([&] { return ReadText(storage.folder + "/storage-data/visitors") == "here\n"; }));
  RemoveServices({"app"});
  EXPECT_TRUE(Eventually([&] { return storage.NodesWith("data").empty(); })) << node_.log();
  EXPECT_THAT(storage.damage(), testing::IsEmpty());
}

TEST_F(ContainersTest, AfterAPowerCutTheTaskIsReplacedAndOnlyItsVolumeIsLeft) {
  // All processes of this PID namespace are killed when its first process exits.
  node_.RunThrough({"unshare", "--pid", "--kill-child", "--mount-proc", "catatonit", "--"});
  ASSERT_NO_FATAL_FAILURE(Start());
  ASSERT_NO_FATAL_FAILURE(LoadImage());
  ASSERT_NO_FATAL_FAILURE(
      CreateService("app", "touch /written; echo start >> /mnt/starts",
                    {"--mount", "type=volume,source=kept,target=/mnt", "--restart-delay", "10ms"}));
  const std::string executor = node_.state() + "/executor-oci";
  const auto starts = [&] { return ReadText(executor + "/volumes/kept/starts"); };
  const auto written = [&] { return Execute({"find", executor, "-name", "written"}).out; };
  ASSERT_TRUE(Eventually([&] { return starts() == "start\n"; }));
  const std::string first = written();
  ASSERT_NE(first, "");

  node_.Kill();
  // Kill() killed only `unshare`. swarmd exits a little later, and locks its state folder until
  // then.
  ASSERT_TRUE(Eventually([&] { return Execute({"pgrep", "-f", node_.state()}).code == 1; }));
  std::filesystem::remove_all(node_.folder() / "run");
  node_.RunThrough({});
  ASSERT_NO_FATAL_FAILURE(Start());
  EXPECT_TRUE(Eventually([&] { return starts() == "start\nstart\n"; })) << node_.log();
  EXPECT_THAT(node_.Ctl({"service", "ps", "app", "--all", "--no-trunc"}).out,
              HasSubstr("its supervisor or the machine was stopped"));
  EXPECT_TRUE(Eventually([&] { return !written().contains(first); })) << first;
  RemoveServices({"app"});
  EXPECT_TRUE(Eventually([&] { return std::filesystem::is_empty(executor + "/tasks"); }));
}

TEST_F(ContainersTest, AFullDiskEndsNoContainerAndNewOnesStartWhenThereIsSpace) {
  SmallDisk disk(node_.state() + "/executor-oci", "8m");
  ASSERT_TRUE(disk.mounted());
  ASSERT_NO_FATAL_FAILURE(Start());
  ASSERT_NO_FATAL_FAILURE(LoadImage());
  const TemporaryFolder shared;
  ASSERT_NO_FATAL_FAILURE(CreateService(
      "writer",
      "until [ -e /mnt/full ]; do sleep 0.02; done; "
      "while sleep 0.1; do cp /bin/busybox /tmp && echo END || touch /mnt/refused; done",
      {"--mount", "type=bind,source=" + shared / "" + ",target=/mnt"}));
  const std::string writer = node_.Ctl({"task", "ls", "-q"}).out;
  disk.Fill();
  WriteText(shared / "full", "");
  ASSERT_TRUE(Eventually([&] { return std::filesystem::exists(shared / "refused"); }));
  ASSERT_NO_FATAL_FAILURE(ExpectCtl(
      {"service", "create", "--name", "late", "--image", "look:1", "--restart-delay", "200ms"}));
  std::string tasks;
  EXPECT_TRUE(Eventually([&] {
    tasks = node_.Ctl({"service", "ps", "late", "--all", "--no-trunc"}).out;
    return tasks.contains("disk full or stalled on 1 node");
  })) << tasks;

  disk.Free();
  OutputOf("late");
  OutputOf("writer");
  EXPECT_EQ(node_.Ctl({"service", "ps", "writer", "--all", "-q"}).out, writer);
  RemoveServices({"late", "writer"});
}

}  // namespace
}  // namespace swarm::test
