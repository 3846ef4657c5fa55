// Tasks with a network namespace of their own, which a fake TaskNetworks connects.
#include <fcntl.h>
#include <gmock/gmock.h>
#include <limits.h>
#include <sys/stat.h>

#include <thread>

#include "fakes/task_networks.h"
#include "process_fixture.h"
#include "runtime/production.h"
#include "supervisor/system.h"
#include "supervisor/task_network.h"

namespace swarm::executor_process {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

// Returns a text like "net:[4026531840]", or "" if the namespace is gone.
std::string NamespaceAt(const std::string& path) {
  char out[PATH_MAX] = {};
  return readlink(path.c_str(), out, sizeof out - 1) > 0 ? out : "";
}

class NetworksTest : public ProcessFixture {
 protected:
  NetworksTest() {
    rig_.options().rules.networks = &networks_;
    rig_.Restart();
    auto* attachment = task_.add_networks();
    attachment->mutable_network()->mutable_spec()->mutable_annotations()->set_name("web");
    networks_.connect = [this](const ConnectRequest& request) -> Result<ConnectedTask> {
      namespaces_.push_back(NamespaceAt(request.network_namespace));
      if (!refusal_.ok()) return refusal_;
      ConnectedTask out;
      out.addresses = {"10.0.1.7/24"};
      out.resolv_conf = "nameserver 127.0.0.11\noptions ndots:0\n";
      out.ports.add_ports()->set_published_port(30001);
      return out;
    };
  }
  void SetUp() override { SWARM_NEEDS(CAP_SYS_ADMIN); }
  // Removes the task here, while `networks_` still exists.
  void TearDown() override {
    if (!controller_) return;
    EXPECT_TRUE(Run(&Controller::Remove).status.ok());
    Close();
  }
  // Begins to start a task that prints a line each time it runs. The task waits for its network.
  Pending StartHeld() {
    networks_.Hold();
    MakeShell("echo up; exec sleep 3600");
    EXPECT_TRUE(Run(&Controller::Prepare).status.ok());
    const Pending start = Begin(&Controller::Start);
    EXPECT_TRUE(Eventually([&] { return !networks_.requests().empty(); }));
    return start;
  }
  void TakeOver() {
    Close();
    rig_.Restart();
    networks_.Release();
    networks_.Forget();
    ASSERT_TRUE(TryMake().ok());
  }

  fakes::FakeTaskNetworks networks_;
  std::vector<std::string> namespaces_;  // the namespaces at the time of each Connect
  Status refusal_;
};

TEST_F(NetworksTest, TheCommandBeginsWhenItsNetworkIsThere) {
  const Pending start = StartHeld();
  EXPECT_EQ(View().state, ProcessState::kUnconnected);
  EXPECT_FALSE(start->has_value());
  EXPECT_EQ(Output(), "");
  networks_.Release();
  EXPECT_TRUE(Await(start).status.ok());
  EXPECT_EQ(View().state, ProcessState::kRunning);
  EXPECT_TRUE(Eventually([&] { return Output() == "up\n"; }));
  ASSERT_TRUE(controller_->PortStatus().has_value());
  EXPECT_EQ(controller_->PortStatus()->ports(0).published_port(), 30001u);
}

TEST_F(NetworksTest, TheNamespaceIsTheTasksOwn) {
  const std::string output =
      OutputOf("readlink /proc/self/ns/net; ip -brief link show up | cut -d' ' -f1");
  EXPECT_EQ(output, namespaces_.at(0) + "\nlo\n");
  EXPECT_NE(namespaces_.at(0), NamespaceAt("/proc/self/ns/net"));
}

TEST_F(NetworksTest, SetsHostnameHostsAndResolvConf) {
  task_.set_id("task");
  container().set_hostname("web-1.example");
  container().add_hosts("192.0.2.1 database db");
  container().mutable_dns_config()->add_search("example");
  EXPECT_EQ(OutputOf("hostname; echo $HOSTNAME; tail -n 2 /etc/hosts; cat /etc/resolv.conf"),
            "web-1.example\nweb-1.example\n"
            "192.0.2.1 database db\n10.0.1.7\tweb-1.example web-1\n"
            "nameserver 127.0.0.11\nsearch example\noptions ndots:0\n");
  EXPECT_THAT(networks_.requests().at(0).names, ElementsAre("task", "web-1.example"));
}

TEST_F(NetworksTest, AnyUserMayListenOnAnyPort) {
  container().set_user("nobody");
  EXPECT_EQ(OutputOf("cat /proc/sys/net/ipv4/ip_unprivileged_port_start"), "0\n");
}

TEST_F(NetworksTest, HealthChecksAreInTheNamespaceToo) {
  const std::string own = rig_.folder() + "/own";
  container().mutable_healthcheck()->add_test("CMD-SHELL");
  container().mutable_healthcheck()->add_test("test $(readlink /proc/self/ns/net) = $(cat " + own +
                                              ")");
  container().mutable_healthcheck()->mutable_interval()->set_nanos(20'000'000);
  container().mutable_healthcheck()->set_retries(1000);
  MakeShell("readlink /proc/self/ns/net > " + own + "; exec sleep 3600");
  EXPECT_TRUE(StartUp().status.ok());
}

TEST_F(NetworksTest, AnErrorOfTheNetworksFailsTheTaskBeforeItBegins) {
  refusal_ = Status(Code::kFailedPrecondition, "the kernel has no VXLAN");
  MakeShell("echo up");
  EXPECT_EQ(StartUp().status.message(), "the kernel has no VXLAN");
  EXPECT_TRUE(Eventually([&] { return View().state == ProcessState::kFailed; }));
  EXPECT_EQ(Output(), "");
}

TEST_F(NetworksTest, AnUnavailableNetworkIsRetriedWithTheSameProcess) {
  refusal_ = Status(Code::kUnavailable, "no address on network web yet");
  MakeShell("echo up; exec sleep 3600");
  const StepResult start = StartUp();
  EXPECT_TRUE(start.temporary);
  EXPECT_EQ(start.status.message(), "no address on network web yet");
  const ProcessRecord before = View().record;
  refusal_ = Status::Ok();
  EXPECT_TRUE(Run(&Controller::Start).status.ok());
  EXPECT_EQ(View().record.process, before.process);
}

// The task must already be in its cgroups, because a restarting swarmd removes empty cgroups.
TEST_F(NetworksTest, ATaskThatWaitsIsInItsControlGroups) {
  const Pending start = StartHeld();
  const std::string groups = "/proc/" + std::to_string(View().record.process) + "/cgroup";
  const auto planned = ControlGroups::Detect(ReadWhole("/proc/self/mountinfo"), "swarm-test");
  if (!planned.All("task").empty()) {
    EXPECT_TRUE(Eventually([&] { return ReadWhole(groups).contains("/task."); }));
  }
  networks_.Release();
  EXPECT_TRUE(Await(start).status.ok());
}

TEST_F(NetworksTest, ATaskThatWaitsIsStoppedAtOnce) {
  (void)StartHeld();
  controller_->Cancel();
  EXPECT_TRUE(Run(&Controller::Shutdown).status.ok());
  networks_.Release();
  EXPECT_EQ(Output(), "");
  EXPECT_EQ(Run(&Controller::Wait).status.message(),
            "it was stopped before it was connected to its networks");
}

TEST_F(NetworksTest, OpeningTheGateSucceedsIfTheTaskHasJustStoppedWaiting) {
  const auto runtime = MakeRuntime();
  const TaskFolder folder(runtime->files(), rig_.folder());
  // The gate is the pipe "unconnected", at which the task waits. resolv.conf and hosts are pipes
  // too, so that the test can close the gate between the writes of these two files.
  for (const char* name : {"unconnected", "resolv.conf", "hosts"}) {
    ASSERT_EQ(mkfifo(folder.file(name).c_str(), 0600), 0);
  }
  base::Fd waiting(open(folder.file("unconnected").c_str(), O_RDWR | O_CLOEXEC));
  const std::jthread task([&] {
    test::ReadText(folder.file("resolv.conf"));
    waiting.Reset();
    test::ReadText(folder.file("hosts"));
  });
  TaskNetwork network(&networks_, std::make_shared<pb::Task>(task_));
  EXPECT_EQ(network.Take(ConnectedTask(), folder).message(), "");
}

TEST_F(NetworksTest, APipeThatCannotBeOpenedIsTriedAgain) {
  const TaskFolder folder(rig_.runtime().files(), rig_.folder());
  ASSERT_EQ(mkdir(folder.file("unconnected").c_str(), 0700), 0);
  TaskNetwork network(&networks_, std::make_shared<pb::Task>(task_));
  EXPECT_EQ(network.Take(ConnectedTask(), folder).code(), Code::kUnavailable);
  EXPECT_FALSE(network.connected());
}

TEST_F(NetworksTest, ATaskThatWaitsIsTakenOver) {
  (void)StartHeld();
  const ProcessRecord before = View().record;
  TakeOver();
  EXPECT_EQ(View().state, ProcessState::kUnconnected);
  EXPECT_TRUE(StartUp().status.ok());
  EXPECT_EQ(View().record.process, before.process);
  EXPECT_TRUE(Eventually([&] { return Output() == "up\n"; }));
}

TEST_F(NetworksTest, ARunningTaskIsConnectedAgainAfterARestart) {
  MakeShell("echo up; exec sleep 3600");
  ASSERT_TRUE(StartUp().status.ok());
  TakeOver();
  const Pending wait = Begin(&Controller::Wait);
  EXPECT_TRUE(Eventually([&] { return controller_->PortStatus().has_value(); }));
  EXPECT_THAT(networks_.calls(), ElementsAre("connect task"));
  ASSERT_EQ(namespaces_.size(), 2u);
  EXPECT_EQ(namespaces_[0], namespaces_[1]);
  EXPECT_FALSE(wait->has_value());
  EXPECT_EQ(Output(), "up\n");
}

TEST_F(NetworksTest, ATaskOnTheHostNetworkIsNotConnected) {
  task_.clear_networks();
  auto* host = task_.add_networks()->mutable_network()->mutable_spec();
  host->mutable_annotations()->set_name("host");
  EXPECT_EQ(OutputOf("readlink /proc/self/ns/net"), NamespaceAt("/proc/self/ns/net") + "\n");
  EXPECT_TRUE(networks_.calls().empty());
}

TEST_F(NetworksTest, AnUnsupportedNetworkFailsTheTask) {
  networks_.carries = [](const pb::Task& task) {
    return task.networks(0).network().spec().annotations().name() == "web";
  };
  task_.add_networks()->mutable_network()->mutable_spec()->mutable_annotations()->set_name("lan");
  MakeShell("exec sleep 3600");
  ASSERT_TRUE(Run(&Controller::Prepare).status.ok());
  EXPECT_THAT(Run(&Controller::Start).status.message(), HasSubstr("to network lan"));
  EXPECT_TRUE(networks_.requests().empty());
}

}  // namespace
}  // namespace swarm::executor_process
