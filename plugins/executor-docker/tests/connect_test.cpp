// Tests containers on networks that the node connects, not the engine. Such a container waits in
// the *gate* (swarm-gate) until it is connected. `begun` counts the starts of its own program.
#include <filesystem>
#include <fstream>

#include "attachment/start_gate.h"
#include "controller_fixture.h"
#include "fake_networks.h"

namespace swarm::executor_docker {
namespace {

using testing::ElementsAre;

// These objects must outlive the executor.
struct Surroundings {
  Surroundings() { std::filesystem::create_directories(folder); }
  ~Surroundings() { std::filesystem::remove_all(folder); }
  const std::string folder = "/dev/shm/swarm-connect-" + std::to_string(::getpid());
  FakeNetworks networks;
};

DockerOptions OptionsWithPayloadDir(const std::string& folder) {
  DockerOptions out;
  out.payload_dir = folder;
  out.engine.address = *engine::ParseAddress("unix:///fake");
  return out;
}

class ConnectTest : private Surroundings, public ControllerFixture {
 protected:
  ConnectTest() : ControllerFixture(OptionsWithPayloadDir(folder), &networks) {
    engine().pull_time = 1ms;
    engine().image_config = {{"Entrypoint", nullptr}, {"Cmd", {"forever"}}};
  }
  void SetUp() override {
    if (::geteuid() != 0) GTEST_SKIP() << "giving a file away needs root";
    ControllerFixture::SetUp();
  }

  static void AddNetwork(pb::Task& task, const std::string& name, const std::string& driver) {
    auto* network = task.add_networks()->mutable_network();
    network->set_id("id-" + name);
    network->mutable_spec()->mutable_annotations()->set_name(name);
    network->mutable_driver_state()->set_name(driver);
  }
  static pb::Task Connected(const std::string& id, const std::string& word = "forever") {
    return TaskOf(id, word, [](pb::Task& task) { AddNetwork(task, "front", "overlay"); });
  }
  std::string FileOf(const FakeContainer& container, const std::string& name) {
    std::ifstream in(engine().files + "/" + container.id + "/" + name);
    return {std::istreambuf_iterator<char>(in), {}};
  }
  // Simulates a restart of swarmd.
  void Restart(Controller& controller) {
    Close(controller);
    rig.Restart();
  }

  using Surroundings::folder;
  using Surroundings::networks;
};

TEST_F(ConnectTest, AProgramBeginsOnceItsNetworksAreThere) {
  networks.held = true;
  auto* port = networks.answer->ports.add_ports();
  port->set_target_port(80);
  port->set_published_port(8080);
  Controller& task = Control(Connected("t1"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  const Pending start = Begin(task, &Controller::Start);
  rig.sim().RunFor(5s);
  FakeContainer& container = *engine().OfTask("t1");
  EXPECT_FALSE(start->has_value());
  EXPECT_EQ(container.state, "running");
  EXPECT_EQ(container.begun, 0);
  ASSERT_EQ(networks.requests.size(), 1u);
  EXPECT_EQ(networks.requests[0].task.id(), "t1");
  EXPECT_EQ(networks.requests[0].network_namespace,
            engine().files + "/proc/" + std::to_string(container.pid) + "/ns/net");
  EXPECT_THAT(networks.requests[0].names, ElementsAre(container.id));

  networks.Release();
  const StepResult started = Await(start);
  EXPECT_TRUE(started.status.ok()) << started.status;
  Settle();
  EXPECT_EQ(container.begun, 1);
  EXPECT_EQ(FileOf(container, "hosts"), "127.0.0.1\tlocalhost\n10.0.1.7\t" + container.id + "\n");
  EXPECT_EQ(FileOf(container, "resolv.conf"), "nameserver 127.0.0.11\n");
  ASSERT_TRUE(task.PortStatus().has_value());
  EXPECT_EQ(task.PortStatus()->ports(0).published_port(), 8080u);
  EXPECT_TRUE(engine().networks.empty()) << "the engine must not create the node's network";

  EXPECT_TRUE(Run(task, &Controller::Remove).status.ok());
  EXPECT_FALSE(std::filesystem::exists(folder + "/nid")) << "the gate's pipe must be removed";
}

TEST_F(ConnectTest, TheEngineConnectsItsOwnNetworksBesideTheNodes) {
  pb::Task spec = Connected("t1");
  AddNetwork(spec, "lan", "macvlan");
  AddNetwork(spec, "local", "bridge");
  Controller& task = Control(spec);
  Launch(task);
  EXPECT_EQ(networks.requests.size(), 1u);
  EXPECT_THAT(engine().OfTask("t1")->networks, ElementsAre("lan", "local"));
  EXPECT_FALSE(engine().networks.contains("front"));
  EXPECT_TRUE(Run(task, &Controller::Remove).status.ok());
  Settle();
  EXPECT_TRUE(engine().networks.empty());
}

TEST_F(ConnectTest, TheEngineConnectsTasksWithoutOverlayNetworks) {
  Controller& task =
      Control(TaskOf("t1", "forever", [](pb::Task& t) { AddNetwork(t, "lan", "bridge"); }));
  Launch(task);
  EXPECT_TRUE(networks.requests.empty());
  EXPECT_TRUE(engine().networks.contains("lan"));
  EXPECT_EQ(engine().OfTask("t1")->begun, 1);
}

// At whatever point swarmd restarts, there is one container, and its program starts once.
TEST_F(ConnectTest, ARestartOfSwarmdIsHarmless) {
  const auto events = [this] {
    const FakeContainer* container = engine().OfTask("t1");
    return engine().calls.size() + networks.requests.size() +
           static_cast<std::size_t>(container ? container->begun : 0);
  };
  bool finished = false;
  for (std::size_t events_before_restart = 1; !finished; ++events_before_restart) {
    SCOPED_TRACE(events_before_restart);
    ASSERT_LT(events_before_restart, 100u);
    Controller& first = Control(Connected("t1"));
    const std::size_t limit = events() + events_before_restart;
    const auto runs = [&](Method method) {
      const Pending step = Begin(first, method);
      EXPECT_TRUE(rig.Until([&] { return step->has_value() || events() >= limit; }));
      return step->has_value() && (*step)->status.ok();
    };
    finished = runs(&Controller::Prepare) && runs(&Controller::Start);
    Restart(first);
    Controller& second = Control(Connected("t1"));
    Launch(second);
    const Pending wait = Begin(second, &Controller::Wait);
    Settle();
    EXPECT_FALSE(wait->has_value());
    EXPECT_EQ(engine().containers.size(), 1u);
    EXPECT_EQ(engine().OfTask("t1")->begun, 1);
    EXPECT_EQ(Calls("POST /containers/" + engine().OfTask("t1")->id + "/start"), 1);
    second.Cancel();
    EXPECT_EQ(Await(wait).status.code(), Code::kCancelled);
    EXPECT_TRUE(Run(second, &Controller::Remove).status.ok());
    Close(second);
  }
}

TEST_F(ConnectTest, ARunningTaskIsConnectedAgainAfterARestart) {
  Controller& first = Control(Connected("t1"));
  Launch(first);
  Restart(first);
  networks.answer = Status(Code::kFailedPrecondition, "no such interface");
  Controller& second = Control(Connected("t1"));
  const StepResult result = Run(second, &Controller::Wait);
  EXPECT_TRUE(result.temporary) << "a failed connection must not stop a running program";
  EXPECT_THAT(result.status.message(), HasSubstr("no such interface"));
  networks.answer = ConnectedTask{{"10.0.1.7/24"}, "", {}};
  const Pending wait = Begin(second, &Controller::Wait);
  Settle();
  EXPECT_FALSE(wait->has_value());
  EXPECT_EQ(networks.requests.size(), 3u);
  EXPECT_EQ(engine().OfTask("t1")->begun, 1);
  engine().Exit(*engine().OfTask("t1"), 4);
  EXPECT_EQ(Await(wait).exit_code, 4);
}

TEST_F(ConnectTest, UnavailableNetworksAreATemporaryFailure) {
  networks.answer = Status(Code::kUnavailable, "the node has no address yet");
  Controller& task = Control(Connected("t1"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  const StepResult result = Run(task, &Controller::Start);
  EXPECT_TRUE(result.temporary);
  EXPECT_EQ(result.status.message(),
            "connecting the container to its networks failed: the node has no address yet");
  EXPECT_EQ(engine().OfTask("t1")->state, "running");
  networks.answer = ConnectedTask{};
  EXPECT_TRUE(Run(task, &Controller::Start).status.ok());
}

TEST_F(ConnectTest, WithoutItsNetworksATaskFails) {
  networks.answer = Status(Code::kFailedPrecondition, "the kernel has no vxlan");
  Controller& task = Control(Connected("t1"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  const StepResult failed = Run(task, &Controller::Start);
  EXPECT_FALSE(failed.temporary);
  EXPECT_THAT(failed.status.message(), HasSubstr("the kernel has no vxlan"));
  EXPECT_EQ(engine().OfTask("t1")->state, "exited");
  EXPECT_EQ(engine().OfTask("t1")->begun, 0);
}

TEST_F(ConnectTest, AMissingProgramFailsTheStart) {
  Controller& task = Control(Connected("t1", "broken"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  const StepResult failed = Run(task, &Controller::Start);
  EXPECT_EQ(failed.status.message(),
            "starting container failed: exec: \"broken\": executable file not found in $PATH");
  EXPECT_EQ(failed.exit_code, 127);
}

TEST_F(ConnectTest, AStopEndsAContainerThatWaits) {
  networks.held = true;
  Controller& task = Control(Connected("t1"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  const Pending start = Begin(task, &Controller::Start);
  Settle();
  task.Cancel();
  EXPECT_EQ(Await(start).status.code(), Code::kCancelled);
  EXPECT_TRUE(Run(task, &Controller::Shutdown).status.ok());
  networks.Release();
  Settle();
  EXPECT_EQ(engine().OfTask("t1")->begun, 0);
}

// --- containers that somebody else starts again ---

TEST_F(ConnectTest, ARestartedContainerIsConnectedAnewIfItsEndWasNotSeen) {
  Controller& task = Control(Connected("t1"));
  Launch(task);
  const Pending wait = Begin(task, &Controller::Wait);
  Settle();
  engine().Restart(*engine().OfTask("t1"));
  Settle();
  EXPECT_FALSE(wait->has_value());
  EXPECT_EQ(networks.requests.size(), 2u);
  EXPECT_EQ(engine().OfTask("t1")->begun, 2);
}

TEST_F(ConnectTest, ARestartedContainerWhoseTaskHasFailedIsStoppedAtItsGate) {
  Controller& task = Control(Connected("t1"));
  Launch(task);
  const Pending wait = Begin(task, &Controller::Wait);
  Settle();
  engine().Exit(*engine().OfTask("t1"), 143);
  EXPECT_EQ(Await(wait).exit_code, 143);
  const std::string start = "/containers/" + engine().OfTask("t1")->id + "/start";
  const auto user = engine().Connect();
  const auto call = user->Send(engine::Request::Post(start), [](const engine::Reply&) {});
  Settle();
  EXPECT_EQ(engine().OfTask("t1")->state, "running");
  rig.sim().RunFor(15s);
  EXPECT_EQ(engine().OfTask("t1")->state, "exited");
  EXPECT_EQ(engine().OfTask("t1")->begun, 1) << "it must not run beside its replacement";
  EXPECT_TRUE(Run(task, &Controller::Remove).status.ok());
}

TEST_F(ConnectTest, ATaskEndsWithItsEngine) {
  Controller& task = Control(Connected("t1"));
  Launch(task);
  const Pending wait = Begin(task, &Controller::Wait);
  Settle();
  engine().GoDown();
  engine().ComeBack(true);
  EXPECT_EQ(Await(wait).exit_code, 255);
}

TEST_F(ConnectTest, ExitCodeZeroIsAFailureIfTheEngineShutDown) {
  for (const bool stopped : {false, true}) {
    pb::Task spec = Connected(stopped ? "t1" : "t2");
    (*spec.mutable_service_annotations()->mutable_labels())["swarm.may-complete"] = "true";
    Controller& task = Control(spec);
    Launch(task);
    const Pending wait = Begin(task, &Controller::Wait);
    Settle();
    if (stopped) engine().GoDown();
    engine().Exit(*engine().OfTask(spec.id()), 0);
    if (stopped) engine().ComeBack();
    EXPECT_EQ(Await(wait).status.ok(), !stopped);
  }
}

// --- processes that exit before their engine notices ---

TEST_F(ConnectTest, AMissingProgramIsReportedIfItsProcessExitsBeforeConnecting) {
  Controller& task = Control(Connected("t1"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  engine().files = folder + "/elsewhere";
  const Pending start = Begin(task, &Controller::Start);
  rig.sim().RunFor(3s);
  engine().Exit(*engine().OfTask("t1"), 127);
  EXPECT_THAT(Await(start).status.message(), HasSubstr("executable file not found in $PATH"));
}

TEST_F(ConnectTest, AMissingProgramIsNamedIfItsProcessEndsWhileItIsConnected) {
  networks.held = true;
  networks.answer = Status(Code::kNotFound, "no such namespace");
  Controller& task = Control(Connected("t1"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  const Pending start = Begin(task, &Controller::Start);
  Settle();
  FakeContainer& container = *engine().OfTask("t1");
  ASSERT_TRUE(std::filesystem::remove(engine().files + "/proc/" + std::to_string(container.pid) +
                                      "/mountinfo"));
  networks.Release();
  rig.sim().RunFor(3s);
  engine().Exit(container, 127);
  EXPECT_THAT(Await(start).status.message(), HasSubstr("executable file not found in $PATH"));
}

// --- setups that cannot work ---

TEST_F(ConnectTest, AProcessThatCannotBeSeenFailsTheTask) {
  Controller& task = Control(Connected("t1"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  engine().files = folder + "/elsewhere";
  const StepResult failed = Run(task, &Controller::Start);
  EXPECT_THAT(failed.status.message(), HasSubstr("the engine must run on this machine"));
  EXPECT_TRUE(networks.requests.empty());
  EXPECT_EQ(engine().OfTask("t1")->state, "exited");
}

TEST_F(ConnectTest, TheHostsNetworkIsRefusedBesideOthers) {
  pb::Task task = Connected("t1");
  AddNetwork(task, "host", "host");
  EXPECT_THAT(rig.executor().NewController(task, nullptr).status().message(),
              HasSubstr("on the network host cannot have"));
}

TEST_F(ConnectTest, EnginesOfOtherMachinesAreRefused) {
  DockerOptions options;
  options.engine.address = *engine::ParseAddress("tcp://192.0.2.1:2375");
  EngineMachine machine;
  machine.networks = &networks;
  DockerExecutor executor(
      rig.sim().AddMachine("other").runtime(), Logger(), options,
      []() -> Result<Connection> { return Status(Code::kUnavailable, ""); }, std::move(machine));
  EXPECT_THAT(executor.NewController(Connected("t1"), nullptr).status().message(),
              HasSubstr("the engine tcp://192.0.2.1:2375 must run on the node's machine"));
}

}  // namespace
}  // namespace swarm::executor_docker
