// Tests the requests of Docker's client in a cluster that our manager leads. An engine is the other
// manager. Our node also runs containers, on its own engine, which remaps user IDs if possible.
#include <gmock/gmock.h>

#include <filesystem>
#include <iostream>
#include <iterator>
#include <sstream>

#include "mixed_managers.h"

namespace swarm::test {
namespace {

using testing::AnyOfArray;
using testing::Each;
using testing::HasSubstr;
using testing::IsSupersetOf;
using testing::Not;
using testing::SizeIs;

// One cluster for all cases; each removes what it has made.
class MixedServicesTest : public ::testing::Test {
 protected:
  static void SetUpTestSuite() {
    if (DockerEngine::Unavailable()) return;
    group_ = std::make_unique<TestCluster>(NodeOptions{}, AtEnd::kKill);
    theirs_ = &group_->AddEngine(/*newest=*/true);
    our_engine_ = std::make_unique<DockerEngine>(NewestRelease());
    std::vector<std::string> mapping;
    if (NewestRelease() == EngineRelease::kNewer) mapping = {"--userns-remap", "daemon"};
    ASSERT_TRUE(our_engine_->Start(mapping)) << our_engine_->log();
    NodeOptions options = BesideEngines("m1");
    options.executor = "{use: docker, default: true, engine: \"" + our_engine_->address() +
                       "\", pull: missing, reconnect_maximum: 1s, payload_dir: \"" +
                       our_engine_->folder() + "/payload\"}";
    ours_ = &group_->AddNodeWith(options);
    ASSERT_TRUE(ours_->CreateCluster()) << ours_->log();
    ASSERT_TRUE(theirs_->Join(ours_->address(), JoinToken(*ours_, "manager"))) << theirs_->log();
    ASSERT_TRUE(group_->AwaitManagers(2)) << group_->Logs();
  }
  static void TearDownTestSuite() {
    group_.reset();
    our_engine_.reset();
  }
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    ASSERT_TRUE(group_ && ours_->running() && theirs_->running());
  }
  void TearDown() override {
    if (!group_) return;
    if (HasFailure()) std::cout << group_->Logs();
    for (const char* kind : {"service", "secret"}) {
      for (const std::string& id : Lines(Docker(std::string(kind) + " ls -q")))
        Docker(std::string(kind) + " rm " + id);
    }
    EXPECT_TRUE(
        Eventually([] { return ours_->Ctl({"task", "ls", "--all", "-q"}).out.empty(); }, 60s))
        << ours_->Ctl({"task", "ls", "--all"}).out;
    EXPECT_TRUE(Eventually([] { return our_engine_->Containers().empty(); }))
        << "containers are left";
    Docker("network prune --force");
  }

  // Runs Docker's client against the other manager. `line` must have no quotes.
  static Finished Docker(const std::string& line) { return DockerOf(theirs_->engine(), line); }
  static Finished DockerOf(DockerEngine& engine, const std::string& line) {
    std::istringstream words(line);
    return engine.Docker({std::istream_iterator<std::string>(words), {}});
  }
  static void Good(const std::string& line) {
    const Finished done = Docker(line);
    ASSERT_EQ(done.code, 0) << line << ": " << done.out << done.err;
  }
  static std::vector<std::string> Lines(const Finished& run) {
    std::istringstream words(run.out);
    return {std::istream_iterator<std::string>(words), {}};
  }
  static void CreateSecret(const std::string& name) {
    const std::string text = theirs_->engine().folder() + "/text";
    WriteText(text, "hidden words");
    Good("secret create " + name + " " + text);
  }
  // Creates a service, and waits until its tasks have run for a moment.
  static void Create(const std::string& name, const std::string& options,
                     const std::string& what = "busybox:latest serve") {
    Good("service create --no-resolve-image --update-monitor 100ms --name " + name + " " + options +
         " " + what);
  }
  static std::vector<std::string> RunningTaskIds(const std::string& service) {
    return Lines(Docker("service ps -q --no-trunc --filter desired-state=running " + service));
  }
  // Returns the ID of the service's container on our node, or "" unless there is exactly one.
  static std::string ContainerOnOurNode(const std::string& service) {
    const auto found = our_engine_->Containers({"com.docker.swarm.service.name=" + service});
    return found.size() == 1 ? found[0]["Id"].get<std::string>() : "";
  }
  static std::string ExecOnOurNode(const std::string& service, const std::string& command) {
    return DockerOf(*our_engine_, "exec " + ContainerOnOurNode(service) + " " + command).out;
  }

  static constexpr const char* kOnOurs = "--constraint node.hostname==m1 ";
  static constexpr const char* kOnTheirs = "--constraint node.hostname!=m1 ";
  inline static std::unique_ptr<TestCluster> group_;
  inline static std::unique_ptr<DockerEngine> our_engine_;
  inline static TestEngine* theirs_ = nullptr;
  inline static TestNode* ours_ = nullptr;
};

TEST_F(MixedServicesTest, ADeploymentSaysThatAnEngineDoesNotReportItsVolumes) {
  const std::string file = ours_->folder() / "compose.yaml";
  WriteText(file, R"(
services:
  db:
    image: busybox:latest
    command: serve
    volumes: ["data:/data"]
    deploy: {placement: {constraints: [node.hostname != m1]}, update_config: {monitor: 100ms}}
volumes: {data: {}}
)");
  const Finished deployed = ours_->Ctl({"stack", "deploy", "-c", file, "shop", "--wait"});
  EXPECT_EQ(deployed.code, 0) << deployed.err;
  EXPECT_THAT(deployed.err, HasSubstr("does not report its volumes (a Docker Engine"));
  Docker("service rm shop_db");
  EXPECT_TRUE(Eventually([] { return Docker("volume rm shop_data").code == 0; }, 60s));
}

// Compose makes these calls for each volume that a file names.
TEST_F(MixedServicesTest, VolumesAreLookedForMadeAndRemoved) {
  const Finished absent = Docker("volume inspect nosuch");
  EXPECT_EQ(absent.code, 1);
  EXPECT_THAT(absent.err, testing::ContainsRegex("[Nn]o such volume: nosuch|nosuch not found|"
                                                 "get nosuch: no such volume"));
  Good("volume create kept");
  Good("volume inspect kept");
  EXPECT_EQ(Docker("volume rm -f kept").out, "kept\n");
  EXPECT_EQ(Docker("volume rm -f nosuch").out, "nosuch\n");
  EXPECT_EQ(Docker("volume inspect kept").code, 1);
}

// Docker's client waits until the jobs have completed, by counting their tasks.
TEST_F(MixedServicesTest, JobsRunToTheirEnd) {
  Good(
      "service create --no-resolve-image --name some --mode replicated-job --replicas 3 "
      "--max-concurrent 2 busybox:latest true");
  EXPECT_THAT(Docker("service ls").out, HasSubstr("(3/3 completed)"));
  Good("service create --no-resolve-image --name each --mode global-job busybox:latest true");
  EXPECT_THAT(Docker("service ls").out, HasSubstr("(2/2 completed)"));
}

// In this test our node has no network plugin, so it cannot join overlay networks.
TEST_F(MixedServicesTest, AGlobalServiceDoesNotWaitForNodesThatCannotJoinItsNetwork) {
  Good("network create --driver overlay wide");
  Create("everywhere", "--mode global --network wide");
  EXPECT_THAT(RunningTaskIds("everywhere"), SizeIs(1));
}

TEST_F(MixedServicesTest, TmpfsMountsHaveTheirSizeAndModeOnOurNode) {
  Create("memory", std::string(kOnOurs) +
                       "--mount type=tmpfs,target=/sized,tmpfs-size=16m,tmpfs-mode=1750 "
                       "--mount type=tmpfs,target=/plain");
  const std::string mounts = ExecOnOurNode("memory", "mount");
  EXPECT_THAT(mounts, testing::ContainsRegex("/sized type tmpfs .*size=16384k.*mode=1750"));
  EXPECT_THAT(mounts, HasSubstr("/plain type tmpfs"));
}

TEST_F(MixedServicesTest, AConfigFromNetworkUsesOurNodesLocalConfiguration) {
  ASSERT_EQ(
      DockerOf(*our_engine_, "network create --config-only --subnet 10.62.130.0/24 local").code, 0);
  Good("network create --config-only --subnet 10.62.131.0/24 local");
  Good("network create --scope swarm --driver bridge --config-from local shared");
  Create("placed", std::string(kOnOurs) + "--network shared");
  EXPECT_THAT(ExecOnOurNode("placed", "ip addr"), HasSubstr("10.62.130."));
}

// Docker's client must wait for the last task, even if it polls between the updates of two tasks,
// and even if only the ports have changed.
TEST_F(MixedServicesTest, AnUpdateHasConvergedWhenItsLastTaskHas) {
  Create("slow", std::string(kOnTheirs) + "--replicas 2 --update-delay 2s");
  const auto before = RunningTaskIds("slow");
  Good("service update --publish-add mode=host,target=81 slow");
  const auto after = RunningTaskIds("slow");
  EXPECT_THAT(after, SizeIs(2));
  EXPECT_THAT(after, Each(Not(AnyOfArray(before))));
}

TEST_F(MixedServicesTest, OurClientScalesAServiceOfDockersWithoutReplacingTasks) {
  Create("scaled", "--replicas 2");
  const auto before = RunningTaskIds("scaled");
  ASSERT_THAT(before, SizeIs(2));
  const Finished scaled = ours_->Ctl({"service", "update", "scaled", "--replicas", "3", "--wait"});
  EXPECT_EQ(scaled.code, 0) << scaled.err;
  const auto after = RunningTaskIds("scaled");
  EXPECT_THAT(after, SizeIs(3));
  EXPECT_THAT(after, IsSupersetOf(before));
}

TEST_F(MixedServicesTest, ANonUtf8TaskErrorIsAcceptedAndTheServiceCanBeRemoved) {
  ASSERT_TRUE(CreateRejected(*theirs_, "full"));
  EXPECT_TRUE(Eventually([] {
    return Docker("service ps --no-trunc full").out.find("no space left on device") !=
           std::string::npos;
  })) << Docker("service ps --no-trunc full").out;
  EXPECT_THAT(ours_->Ctl({"service", "ps", "full", "--all"}).out, HasSubstr("REJECTED"));
}

TEST_F(MixedServicesTest, ASecretBelongsToTheContainersUserOnOurNode) {
  CreateSecret("words");
  Create("reader", std::string(kOnOurs) + "--secret source=words,target=words,mode=0400");
  EXPECT_EQ(ExecOnOurNode("reader", "cat /run/secrets/words"), "hidden words");
  EXPECT_EQ(ExecOnOurNode("reader", "stat -c %u:%g:%a /run/secrets/words"), "0:0:400\n");
}

TEST_F(MixedServicesTest, WhatIsRemovedWhileOurEngineIsAwayIsGoneOnceItIsBack) {
  ASSERT_TRUE(our_engine_->MakeImage("holding:latest", "1", "VOLUME /held"));
  CreateSecret("words");
  Create("held", std::string(kOnOurs) + "--replicas 2 --secret words", "holding:latest serve");
  const auto held = [] {
    return our_engine_->Containers().size() + Lines(DockerOf(*our_engine_, "volume ls -q")).size();
  };
  const std::string payload = our_engine_->folder() + "/payload";
  const auto files = [&] {
    std::size_t count = 0;
    for (const auto& entry : std::filesystem::recursive_directory_iterator(payload))
      count += entry.is_regular_file();
    return count;
  };
  EXPECT_EQ(held(), 4u);
  EXPECT_GT(files(), 0u);
  our_engine_->Stop();
  Good("service rm held");
  ASSERT_TRUE(our_engine_->Start()) << our_engine_->log();
  EXPECT_TRUE(Eventually([&] { return held() == 0 && files() == 0; }))
      << DockerOf(*our_engine_, "ps -a").out << files();
}

// A task that is still stopping on the old network must not keep new tasks on that network.
TEST_F(MixedServicesTest, NewTasksOnOurNodeUseARecreatedNetwork) {
  Good("network create --scope swarm --driver bridge anew");
  Create("ending", std::string(kOnOurs) + "--stop-grace-period 4s --network anew",
         "busybox:latest sleep 1000");
  Good("service rm ending");
  EXPECT_TRUE(Eventually([] { return Docker("network rm anew").code == 0; }));
  Good("network create --scope swarm --driver bridge --internal anew");
  Create("inside", std::string(kOnOurs) + "--network anew");
  const Finished network =
      our_engine_->Docker({"inspect", "-f", "{{.NetworkSettings.Networks.anew.NetworkID}}",
                           ContainerOnOurNode("inside")});
  EXPECT_EQ(DockerOf(*our_engine_, "network inspect -f {{.Internal}} " + Lines(network).at(0)).out,
            "true\n");
  // Debian 12's engine sets a default route even on an internal network, and drops its traffic.
  if (NewestRelease() == EngineRelease::kNewer) {
    EXPECT_THAT(ExecOnOurNode("inside", "ip route"), Not(HasSubstr("default")));
  }
}

// A name must be matched as a name, not as an ID prefix.
TEST_F(MixedServicesTest, ANetworkNameIsNotTakenAsAnIdPrefix) {
  const std::string other = Lines(DockerOf(*our_engine_, "network create other")).at(0);
  const std::string name = other.substr(0, 6);
  Good("network create --scope swarm --driver bridge " + name);
  Create("apart", std::string(kOnOurs) + "--network " + name);
  EXPECT_THAT(DockerOf(*our_engine_, "inspect " + ContainerOnOurNode("apart")).out,
              Not(HasSubstr(other)));
  EXPECT_EQ(DockerOf(*our_engine_, "network rm other").code, 0);
}

TEST_F(MixedServicesTest, NoNetworkIsLeftByTasksThatNeverHadAContainer) {
  Good("network create --scope swarm --driver bridge brief");
  Good(std::string("service create --detach --no-resolve-image --name never --replicas 3 ") +
       kOnOurs + "--restart-delay 1s --network brief --mount type=bind,source=/nosuch,target=/x " +
       "busybox:latest serve");
  EXPECT_TRUE(Eventually(
      [] { return Docker("service ps never").out.find("Rejected") != std::string::npos; }));
  EXPECT_THAT(DockerOf(*our_engine_, "network ls").out, HasSubstr("brief"));
  Good("service rm never");
  EXPECT_TRUE(Eventually(
      [] { return DockerOf(*our_engine_, "network ls").out.find("brief") == std::string::npos; }));
}

// The two networks share a subnet, but their IP ranges do not overlap.
TEST_F(MixedServicesTest, NetworksMayShareASubnet) {
  for (const std::string half : {"0", "128"}) {
    std::string command = "network create --driver overlay --subnet 10.62.140.0/24";
    command.append(" --ip-range 10.62.140.").append(half).append("/25 half").append(half);
    Good(command);
    Create("on" + half, std::string(kOnTheirs) + "--network half" + half);
    EXPECT_THAT(RunningTaskIds("on" + half), SizeIs(1));
  }
}

}  // namespace
}  // namespace swarm::test
