// Bad releases, a rollback and a drain of a service with one replica, under steady requests.
#include <gmock/gmock.h>

#include <atomic>
#include <functional>
#include <iostream>
#include <string>
#include <thread>

#include "image_builder.h"
#include "support/docker_engine.h"
#include "support/test_cluster.h"
#include "support/two_teams.h"

namespace swarm::test {
namespace {

using images::test::TarEntry;
using testing::HasSubstr;

constexpr const char* kWrongTag = "127.0.0.1:1/shop:typo";
// Serves the value of MODE, unless that is "crash" or "sick".
constexpr const char* kShop = R"(#!/bin/sh
[ "$MODE" = crash ] && exit 3
[ "$MODE" = sick ] || echo "$MODE" > /tmp/mode
busybox httpd -f -h /tmp &
trap 'busybox sleep 1; exit 0' TERM
wait
)";

std::string ShopArchive() {
  const std::vector<TarEntry> files = {{"bin", "", TarEntry::kFolder},
                                       {"bin/busybox", ReadText("/bin/busybox")},
                                       {"bin/sh", "busybox", TarEntry::kSymbolicLink},
                                       {"tmp", "", TarEntry::kFolder, 01777},
                                       {"shop", kShop}};
  return images::test::DockerArchive(
      {images::test::BuildImage({.name = "shop:1",
                                 .layers = {images::test::Tar(files)},
                                 .config = R"({"Cmd": ["/shop"], "Env": ["PATH=/bin"]})"})});
}

class BadReleasesTest : public testing::Test {
 protected:
  void StartTwoNodes() {
    cluster_.MakeLan(3);
    cluster_.defaults().host = Host::kLan;
    cluster_.defaults().executor =
        R"({use: oci, default: true, cgroup_parent: swarm-test, runtime_dir: "$FOLDER/run"})";
    ASSERT_TRUE(cluster_.StartNode("n0") && cluster_.StartNode("n1", "worker"));
    ASSERT_TRUE(NodeIs(manager(), "n1", "READY"));
    teams_.Begin(manager(), {.permissions = {"mount:/no/such/folder"}});
    WriteText(manager().folder() / "shop.tar", ShopArchive());
    manager().GoodCtl({"image", "load", manager().folder() / "shop.tar"});
  }
  // Creates the service with its task on the worker.
  void CreateShop(const Words& more) {
    manager().GoodCtl({"node", "pause", "n0"});
    manager().GoodCtl(Words{"service", "create", "--name", "shop_web", "--label",
                            "com.docker.stack.namespace=shop", "--image", "shop:1", "--env",
                            "MODE=first", "--health-cmd", "busybox wget -qO- 127.0.0.1/mode",
                            "--health-interval", "1s", "--health-retries", "5", "--wait"} +
                      more);
    manager().GoodCtl({"node", "activate", "n0"});
  }
  void Visit(const Words& from, const std::string& address) {
    request_ = from + Words{"curl", "-sSf", "--noproxy", "*", "-m", "10", "http://" + address};
    ASSERT_TRUE(Eventually([this] { return Execute(request_).code == 0; }, 60s));
  }
  void ExpectNoLoss(const std::string& what, const std::function<void()>& change) {
    std::atomic<int> sent = 0;
    std::string errors;
    std::jthread visitor([&](const std::stop_token& stop) {
      for (; !stop.stop_requested(); ++sent) {
        const Finished answer = Execute(request_);
        if (answer.code != 0) errors += answer.err;
      }
    });
    change();
    const int during = sent;
    EXPECT_TRUE(Eventually([&] { return sent > during + 20; }, 60s));
    visitor = {};
    EXPECT_EQ(errors, "") << what;
    std::cout << what << ": " << sent << " requests\n";
  }
  Finished Update(const Words& flags) {
    return manager().Ctl(Words{"service", "update", "shop_web", "--wait"} + flags);
  }
  void ExpectHarmless(const Words& flags) {
    ExpectNoLoss(flags.back(), [&] {
      EXPECT_NE(Update(flags).code, 0);
      manager().GoodCtl({"service", "rollback", "shop_web", "--wait"});
    });
  }
  TestNode& manager() { return cluster_.node(0); }

  TestCluster cluster_{{.ctl_timeout = "120s"}};
  TwoTeams teams_;
  Words request_;
};

TEST_F(BadReleasesTest, StartFirstLosesNoRequest) {
  if (const auto reason = TestCluster::NoHosts()) GTEST_SKIP() << *reason;
  ASSERT_NO_FATAL_FAILURE(StartTwoNodes());
  CreateShop({"--publish", "8080:80", "--update-order", "start-first", "--rollback-order",
              "start-first", "--update-monitor", "1s", "--rollback-monitor", "1s"});
  ASSERT_NO_FATAL_FAILURE(Visit(cluster_.lan().On(2), cluster_.lan().Ip(0) + ":8080/mode"));
  ExpectHarmless({"--image", kWrongTag});
  ExpectHarmless({"--env", "MODE=crash"});
  ExpectHarmless({"--env", "MODE=sick"});
  ExpectNoLoss("drain", [this] {
    manager().GoodCtl({"node", "drain", "n1", "--wait"});
    cluster_.node(1).Kill();
  });
  ExpectNoLoss("release and rollback", [this] {
    Good(Update({"--env", "MODE=second"}));
    EXPECT_EQ(Execute(request_).out, "second\n");
    manager().GoodCtl({"service", "rollback", "shop_web", "--wait"});
    EXPECT_EQ(Execute(request_).out, "first\n");
  });
}

TEST_F(BadReleasesTest, StopFirstSurvivesAWrongImageOrMountAndADrainSaysWhyItWaits) {
  if (const auto reason = TestCluster::NoHosts()) GTEST_SKIP() << *reason;
  ASSERT_NO_FATAL_FAILURE(StartTwoNodes());
  CreateShop({"--publish", "mode=host,target=80,published=8080", "--constraint",
              "node.hostname==n1", "--update-monitor", "1s"});
  ASSERT_NO_FATAL_FAILURE(Visit(cluster_.lan().On(2), cluster_.lan().Ip(1) + ":8080/mode"));
  ExpectHarmless({"--image", kWrongTag});
  ExpectHarmless({"--mount", "type=bind,source=/no/such/folder,target=/data"});
  Good(Update({"--env", "MODE=second"}));
  EXPECT_EQ(Execute(request_).out, "second\n");

  ExpectNoLoss("drain without another node", [this] {
    const Finished drain = manager().Ctl({"node", "drain", "n1", "--wait", "--timeout", "10s"});
    EXPECT_NE(drain.code, 0);
    EXPECT_THAT(drain.err,
                HasSubstr("shop_web.1 stays until its replacement can start: no suitable"));
    EXPECT_THAT(drain.err, HasSubstr("--force --wait"));
  });
  manager().GoodCtl({"node", "drain", "n1", "--force", "--wait"});
  EXPECT_NE(Execute(request_).code, 0);
  manager().GoodCtl({"node", "activate", "n1"});
  EXPECT_TRUE(Eventually([this] { return Execute(request_).out == "second\n"; }, 60s));
}

TEST_F(BadReleasesTest, ADockerEngineKeepsItsTaskAndItsPortForAWrongTag) {
  if (const auto reason = TestCluster::NoEngines()) GTEST_SKIP() << *reason;
  TestEngine& worker = cluster_.AddEngine();
  cluster_.defaults().host = Host::kBesideEngines;
  ASSERT_TRUE(cluster_.StartNode("n0") && cluster_.Enter(worker, "worker"));
  WriteText(manager().folder() / "shop.tar", ShopArchive());
  worker.GoodDocker({"load", "-i", manager().folder() / "shop.tar"});
  CreateShop({"--publish", "mode=host,target=80,published=8080", "--constraint",
              "node.role==worker", "--update-monitor", "1s"});
  ASSERT_NO_FATAL_FAILURE(Visit(worker.OnItsHost(), "127.0.0.1:8080/mode"));
  ExpectHarmless({"--image", kWrongTag});
  Good(Update({"--env", "MODE=second", "--update-order", "start-first"}));
  EXPECT_EQ(Execute(request_).out, "second\n");
}

}  // namespace
}  // namespace swarm::test
