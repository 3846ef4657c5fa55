// Tests the privileges that a node can give to tasks beyond those of Docker Swarm.
#include "allowance.h"

#include "controller_fixture.h"
#include "create_body.h"
#include "model/options.h"

namespace swarm::executor_docker {
namespace {

using nlohmann::json;

pb::Task TaskWithLabel(const std::string& label, const std::string& value) {
  pb::Task task;
  task.set_id("t1");
  task.mutable_spec()->mutable_container()->set_image("busybox");
  (*task.mutable_service_annotations()->mutable_labels())[label] = value;
  return task;
}

TEST(AllowanceTest, DeniesAllPrivilegesByDefault) {
  const Allowance nothing;
  EXPECT_TRUE(nothing.Check(TaskWithLabel("team", "home")).ok());
  EXPECT_EQ(nothing.Check(TaskWithLabel("swarm.privileged", "true")),
            Status(Code::kPermissionDenied,
                   "this node does not allow tasks to have privileged; to change that, add "
                   "\"privileged\" to "
                   "`allow` of its executor in the YAML file"));
  EXPECT_FALSE(nothing.Check(TaskWithLabel("swarm.devices", "/dev/null")).ok());
  EXPECT_FALSE(nothing.Check(TaskWithLabel("swarm.gpus", "1")).ok());
  EXPECT_EQ(nothing.Check(TaskWithLabel("swarm.gpus", "some")).code(), Code::kInvalidArgument);
}

TEST(AllowanceTest, AllowsOnlyTheConfiguredPrivileges) {
  const auto some = Allowance::Parse({"device:/dev/tty*"});
  ASSERT_TRUE(some.ok()) << some.status();
  EXPECT_TRUE(some->Check(TaskWithLabel("swarm.devices", "/dev/ttyUSB0")).ok());
  EXPECT_FALSE(some->Check(TaskWithLabel("swarm.devices", "/dev/ttyUSB0,/dev/sda")).ok());
  EXPECT_FALSE(some->Check(TaskWithLabel("swarm.privileged", "true")).ok());
  EXPECT_TRUE(Allowance::Parse({"all"})->Check(TaskWithLabel("swarm.privileged", "true")).ok());
  EXPECT_FALSE(Allowance::Parse({"root"}).ok());
  EXPECT_FALSE(Allowance::Parse({"mount:/srv"}).ok()) << "mounts need no allowance";
}

// The labels let a service select these nodes with a constraint.
TEST(AllowanceTest, IsSeenInTheNodesLabels) {
  pb::NodeDescription node;
  Allowance().Describe(&node);
  EXPECT_EQ(node.engine().labels_size(), 1);
  EXPECT_EQ(node.engine().labels().at("swarm.allow.by"), "none");
  Allowance::Parse({"device:/dev/tty*", "gpus"})->Describe(&node);
  EXPECT_EQ(node.engine().labels_size(), 3);
  EXPECT_EQ(node.engine().labels().at("swarm.allow.by"), "device:/dev/tty*,gpus");
  EXPECT_EQ(node.engine().labels().at("swarm.allow.device"), "true");
  EXPECT_EQ(node.engine().labels().at("swarm.allow.gpus"), "true");
}

TEST(AllowanceTest, ContainerKeysAreTranslatedIntoTheHostConfig) {
  pb::Task task = TaskWithLabel("swarm.gpus", "1");
  for (const auto& [member, value] : {std::pair("pid", "host"),
                                      {"cpuset", "0-1"},
                                      {"runtime", "runsc"},
                                      {"cdi_devices", "example.com/dev=a"},
                                      {"gpu_capabilities", "video"},
                                      {"blkio_config.device_read_iops./dev/sda", "5"},
                                      {"selinux./data", "Z"}}) {
    option::kContainerKey.Set(task.mutable_service_annotations()->mutable_labels(), value, member);
  }
  pb::Mount& mount = *task.mutable_spec()->mutable_container()->add_mounts();
  mount.set_source("/srv/data");
  mount.set_target("/data/");
  EXPECT_EQ(CreateBody(task, {}).value()["HostConfig"], json::parse(R"({
      "PidMode": "host", "CpusetCpus": "0-1", "Runtime": "runsc", "Mounts": [],
      "Binds": ["/srv/data:/data/:rw,Z"], "BlkioDeviceReadIOps": [{"Path": "/dev/sda", "Rate": 5}],
      "DeviceRequests": [{"Driver": "", "Count": 1, "Capabilities": [["gpu", "video"]]},
                         {"Driver": "cdi", "DeviceIDs": ["example.com/dev=a"]}]})"));
  EXPECT_FALSE(CreateBody(TaskWithLabel("swarm.container.umask", "027"), {}).ok());
}

TEST(AllowanceTest, TheImagesCommandCanRunWithoutItsEntrypoint) {
  const pb::Task task = TaskWithLabel("swarm.container.entrypoint", "none");
  CreateContext context;
  EXPECT_EQ(CreateBody(task, context).value()["Entrypoint"], json::array());
  context.gate = StartGate();
  context.gate->entrypoint = {"entry"};
  context.gate->command = {"cmd"};
  EXPECT_EQ(CreateBody(task, context).value()["Cmd"], json::array({"cmd"}));
}

TEST(AllowanceTest, PrivilegesAreTranslatedIntoTheHostConfig) {
  pb::Task task = TaskWithLabel("swarm.devices", "/dev/ttyUSB0:/dev/tty0:rw");
  auto& labels = *task.mutable_service_annotations()->mutable_labels();
  labels["swarm.privileged"] = "true";
  labels["swarm.gpus"] = "all";
  json host = json::object();
  AddPrivileges(task, &host);
  EXPECT_EQ(host, json::parse(R"({
    "Privileged": true,
    "Devices": [{"PathOnHost": "/dev/ttyUSB0", "PathInContainer": "/dev/tty0",
                 "CgroupPermissions": "rw"}],
    "DeviceRequests": [{"Driver": "", "Count": -1, "Capabilities": [["gpu"]]}]})"));
  labels["swarm.gpus"] = "device=0,2";
  host = json::object();
  AddPrivileges(task, &host);
  EXPECT_EQ(host["DeviceRequests"],
            json::parse(R"([{"Driver": "", "DeviceIDs": ["0", "2"], "Capabilities": [["gpu"]]}])"));
}

// This needs no permission, because it exposes less than Docker Swarm does.
TEST(AllowanceTest, PortsCanBePublishedOnOneAddress) {
  pb::Task task = TaskWithLabel("swarm.publish-address", "127.0.0.1");
  auto* port = task.mutable_endpoint()->add_ports();
  port->set_target_port(80);
  port->set_published_port(8080);
  port->set_publish_mode(pb::PortConfig::HOST);
  EXPECT_TRUE(Allowance().Check(task).ok());
  json body = json::object();
  AddPorts(task, &body);
  EXPECT_EQ(body["HostConfig"]["PortBindings"]["80/tcp"],
            json::parse(R"([{"HostPort": "8080", "HostIp": "127.0.0.1"}])"));
  EXPECT_FALSE(Allowance().Check(TaskWithLabel("swarm.publish-address", "localhost")).ok());
}

TEST(AllowanceTest, TheExecutorEnforcesTheAllowance) {
  DockerRig rig({}, *Allowance::Parse({"privileged"}));
  const auto refused = rig.executor().NewController(TaskWithLabel("swarm.gpus", "all"), nullptr);
  EXPECT_EQ(refused.status().code(), Code::kPermissionDenied);
  auto made = rig.executor().NewController(TaskWithLabel("swarm.privileged", "true"), nullptr);
  ASSERT_TRUE(made.ok()) << made.status();
  std::optional<StepResult> prepared;
  (*made)->Prepare([&prepared](StepResult result) { prepared = std::move(result); });
  EXPECT_TRUE(rig.Until([&prepared] { return prepared.has_value(); }));
  ASSERT_EQ(rig.engine().containers.size(), 1u);
  EXPECT_EQ(rig.engine().containers.begin()->second.body["HostConfig"]["Privileged"], true);
  bool closed = false;
  (*made)->Close([&closed] { closed = true; });
  EXPECT_TRUE(rig.Until([&closed] { return closed; }));
}

}  // namespace
}  // namespace swarm::executor_docker
