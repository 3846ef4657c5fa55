// Containers of a real engine on a fake network, which only adds an interface to their namespace.
// Each container waits in the *gate* (swarm-gate) until it is connected.
#include <future>

#include "fake_networks.h"
#include "real_engine.h"

namespace swarm::executor_docker {
namespace {

// Puts both ends of a veth pair into the namespace, so that the pair is removed with the container.
class VethNetworks final : public FakeNetworks {
 public:
  void Connect(ConnectRequest request, Done done) noexcept override {
    const std::lock_guard lock(mutex_);
    const std::string space = request.network_namespace;
    making_.push_back(std::async(std::launch::async, [this, space, request = std::move(request),
                                                      done = std::move(done)]() mutable {
      const std::string script =
          "ip link show net0 >/dev/null 2>&1 && exit 0; ip link add net0 type veth peer name far0 "
          "&& ip addr add 10.0.1.7/24 dev net0 && ip link set far0 up && ip link set net0 up";
      const auto made = test::Execute({"nsenter", "--net=" + space, "sh", "-c", script});
      const std::lock_guard lock(mutex_);
      if (made.code != 0) answer = Status(Code::kInternal, made.err);
      FakeNetworks::Connect(std::move(request), std::move(done));
    }));
  }
  std::size_t connected() {
    const std::lock_guard lock(mutex_);
    return requests.size();
  }
  void ReleaseHeldConnects() {
    const std::lock_guard lock(mutex_);
    Release();
  }

 private:
  std::mutex mutex_;
  std::vector<std::future<void>> making_;
};

struct WithNetworks {
  VethNetworks networks;
};

class DockerNetworksTest : private WithNetworks, public RealEngineTest {
 protected:
  DockerNetworksTest() : RealEngineTest(&networks) {
    networks.answer->resolv_conf = "nameserver 127.0.0.11\noptions ndots:0\n";
  }
  static pb::Task Connected(pb::Task task) {
    auto* network = task.add_networks()->mutable_network();
    network->mutable_spec()->mutable_annotations()->set_name("front");
    network->mutable_driver_state()->set_name("overlay");
    return task;
  }
  static pb::Task Connected(const std::string& id, const std::string& script) {
    return Connected(Shell(id, script));
  }
  std::string OutputOfRun(const pb::Task& spec) {
    Controller& task = Control(spec);
    for (const Method step : {&Controller::Prepare, &Controller::Start, &Controller::Wait}) {
      const StepResult result = Run(task, step);
      EXPECT_TRUE(result.status.ok()) << result.status;
    }
    return OutputOf(task);
  }
  std::string IdOf(Controller& task) { return task.ContainerStatus()->container_id(); }

  using WithNetworks::networks;
};

TEST_F(DockerNetworksTest, AProgramHasItsNetworksFromItsFirstInstruction) {
  networks.held = true;
  pb::Task spec = Connected(
      "first", "cat /sys/class/net/net0/operstate /etc/resolv.conf; grep 10.0.1.7 /etc/hosts");
  auto* container = spec.mutable_spec()->mutable_container();
  container->set_hostname("web");
  container->set_user("1234:5678");
  container->set_read_only(true);
  Controller& task = Control(spec);
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  const auto start = Begin(task, &Controller::Start);
  ASSERT_TRUE(test::Eventually([&] { return networks.connected() == 1; }));
  EXPECT_FALSE(start->has_value());
  networks.ReleaseHeldConnects();
  const StepResult started = Await(start);
  ASSERT_TRUE(started.status.ok()) << started.status;
  EXPECT_TRUE(Run(task, &Controller::Wait).status.ok());
  EXPECT_EQ(OutputOf(task), "up\nnameserver 127.0.0.11\noptions ndots:0\n10.0.1.7\tweb\n");
}

// Compares the program's environment with that of a container without a gate.
TEST_F(DockerNetworksTest, TheGateLeavesNoTrace) {
  const std::string script =
      "echo \"$0\" \"$@\"; pwd; id; env | sort; grep -E 'Sig[PBIC]|Cap|Groups|NoNew|Seccomp:' "
      "/proc/self/status; ls /proc/$$/fd; ulimit -a";
  for (const bool init : {false, true}) {
    for (const char* user : {"", "1234"}) {
      std::string outputs[2];
      for (const bool connected : {false, true}) {
        pb::Task spec = Shell(connected ? "gated" : "plain", script);
        auto* container = spec.mutable_spec()->mutable_container();
        for (const char* word : {"name", "", "two words"}) container->add_args(word);
        container->mutable_init()->set_value(init);
        container->set_hostname("same");
        container->set_dir("/tmp");
        container->set_user(user);
        container->add_groups("77");
        outputs[connected ? 1 : 0] = OutputOfRun(connected ? Connected(spec) : spec);
      }
      EXPECT_EQ(outputs[0], outputs[1]);
      EXPECT_THAT(outputs[1], HasSubstr("name  two words\n/tmp\n"));
      while (!controllers_.empty()) {
        EXPECT_TRUE(Run(*controllers_.back(), &Controller::Remove).status.ok());
        Close(*controllers_.back());
      }
    }
  }
}

TEST_F(DockerNetworksTest, TheImagesOwnCommandRuns) {
  ASSERT_EQ(engine_.Docker({"create", "--name", "base", "busybox", "true"}).code, 0);
  ASSERT_EQ(engine_
                .Docker({"commit", "--change", "ENTRYPOINT [\"echo\",\"entry\"]", "--change",
                         "CMD [\"own\"]", "base", "speaking"})
                .code,
            0);
  EXPECT_EQ(engine_.Docker({"rm", "base"}).code, 0);
  pb::Task spec = Connected("image", "");
  auto* container = spec.mutable_spec()->mutable_container();
  container->set_image("speaking");
  container->clear_command();
  EXPECT_EQ(OutputOfRun(spec), "entry own\n");
  spec.set_id("other");
  container->add_args("given");
  EXPECT_EQ(OutputOfRun(spec), "entry given\n");
}

TEST_F(DockerNetworksTest, AMissingProgramFailsTheStart) {
  pb::Task spec = Connected("missing", "");
  auto* container = spec.mutable_spec()->mutable_container();
  container->clear_command();
  container->add_command("/no/such/program");
  Controller& task = Control(spec);
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  EXPECT_EQ(Run(task, &Controller::Start).status.message(),
            "starting container failed: exec: \"/no/such/program\": no such file or directory");
}

TEST_F(DockerNetworksTest, HealthChecksExecAndSignalsWork) {
  pb::Task spec = Connected("well", "trap 'echo bye; exit 0' TERM; while :; do sleep 0.1; done");
  auto* container = spec.mutable_spec()->mutable_container();
  container->mutable_init()->set_value(false);
  auto* check = container->mutable_healthcheck();
  for (const char* word : {"CMD", "test", "-e", "/sys/class/net/net0"}) check->add_test(word);
  check->mutable_interval()->set_nanos(200'000'000);
  Controller& task = Control(spec);
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  const StepResult started = Run(task, &Controller::Start);
  ASSERT_TRUE(started.status.ok()) << started.status;
  EXPECT_EQ(engine_.Docker({"exec", IdOf(task), "cat", "/sys/class/net/net0/operstate"}).out,
            "up\n");
  EXPECT_THAT(engine_.Docker({"stats", "--no-stream", IdOf(task)}).out, HasSubstr("well"));
  EXPECT_THAT(engine_.Docker({"top", IdOf(task)}).out, testing::Not(HasSubstr(".swarm")));
  EXPECT_TRUE(Run(task, &Controller::Shutdown).status.ok());
  EXPECT_EQ(OutputOf(task), "bye\n");
}

TEST_F(DockerNetworksTest, AContainerAtItsGateIsAdoptedAfterARestart) {
  networks.held = true;
  const pb::Task spec = Connected("adopted", "echo begun; sleep 3600");
  Controller& first = Control(spec);
  ASSERT_TRUE(Run(first, &Controller::Prepare).status.ok());
  (void)Begin(first, &Controller::Start);
  ASSERT_TRUE(test::Eventually([&] { return networks.connected() == 1; }));
  Close(first);
  rig_.Restart();
  networks.ReleaseHeldConnects();
  Controller& second = Control(spec);
  ASSERT_TRUE(Run(second, &Controller::Prepare).status.ok());
  const StepResult started = Run(second, &Controller::Start);
  ASSERT_TRUE(started.status.ok()) << started.status;
  const auto logs = [&] { return engine_.Docker({"logs", IdOf(second)}).out; };
  EXPECT_TRUE(test::Eventually([&] { return logs() == "begun\n"; })) << logs();
  EXPECT_EQ(engine_.Containers({std::string(kLabelTask)}).size(), 1u);
}

TEST_F(DockerNetworksTest, ATaskOutlivesItsKilledEngine) {
  Controller& task = Control(Connected("lasting", "sleep 3600"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  ASSERT_TRUE(Run(task, &Controller::Start).status.ok());
  const auto wait = Begin(task, &Controller::Wait);
  engine_.Kill();
  ASSERT_TRUE(engine_.Start()) << engine_.log();
  EXPECT_EQ(engine_.Docker({"exec", IdOf(task), "cat", "/etc/resolv.conf"}).out,
            "nameserver 127.0.0.11\noptions ndots:0\n");
  EXPECT_FALSE(wait->has_value());
  EXPECT_EQ(networks.connected(), 1u);
}

// The container is restarted by hand. Its task has ended then, so its program must not run a second
// time beside the replacement. If swarmd has missed the exit, the container is connected again.
TEST_F(DockerNetworksTest, ARestartedContainerIsReconnectedOrWaitsAtItsGate) {
  Controller& task = Control(Connected("again", "cat /sys/class/net/net0/operstate; sleep 3600"));
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  ASSERT_TRUE(Run(task, &Controller::Start).status.ok());
  const auto wait = Begin(task, &Controller::Wait);
  const std::string id = IdOf(task);
  ASSERT_EQ(engine_.Docker({"restart", "-t", "1", id}).code, 0);
  const auto logs = [&] { return engine_.Docker({"logs", id}).out; };
  EXPECT_TRUE(test::Eventually([&] { return wait->has_value() || logs() == "up\nup\n"; }));
  if (wait->has_value()) {
    EXPECT_FALSE((*wait)->status.ok());
    EXPECT_EQ(logs(), "up\n");
  }
}

}  // namespace
}  // namespace swarm::executor_docker
