// A swarm of Docker Engines whose managers are replaced by ours one by one, and back, while a
// service on the engines keeps answering.
#include <gmock/gmock.h>

#include <atomic>
#include <iostream>
#include <thread>

#include "mixed_managers.h"
#include "support/task_containers.h"

namespace swarm::test {
namespace {

// Requests the service from every engine in a loop.
class BackgroundClient {
 public:
  explicit BackgroundClient(std::vector<std::string> addresses) : addresses_(std::move(addresses)) {
    thread_ = std::thread([this] {
      while (!end_) Round();
    });
  }
  ~BackgroundClient() {
    end_ = true;
    thread_.join();
  }
  static bool Ask(const std::string& address) {
    return Execute({"timeout", "10", "bash", "-c",
                    "exec 3<>/dev/tcp/" + address +
                        "/8080 && printf 'GET /version HTTP/1.0\\r\\n\\r\\n' >&3 && cat <&3"})
        .out.ends_with("\r\n\r\n1\n");
  }
  int asked() const { return asked_; }
  int failed() const { return failed_; }

 private:
  void Round() {
    for (const std::string& address : addresses_) {
      ++asked_;
      if (!Ask(address)) ++failed_;
    }
  }

  const std::vector<std::string> addresses_;
  std::atomic<bool> end_{false};
  std::atomic<int> asked_{0};
  std::atomic<int> failed_{0};
  std::thread thread_;
};

class MixedReplacementTest : public ::testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    for (const bool newest : {false, true, false}) engines_.push_back(&group_.AddEngine(newest));
    for (const char* name : {"m1", "m2", "m3"})
      ours_.push_back(&group_.AddNodeWith(BesideEngines(name)));
    ASSERT_TRUE(engines_[0]->CreateCluster()) << engines_[0]->log();
    // Lengthen the heartbeat period. Otherwise a leading engine would replace the tasks of a
    // demoted engine after 15 seconds.
    const Finished updated =
        engines_[0]->Docker({"swarm", "update", "--dispatcher-heartbeat", "20s"});
    ASSERT_EQ(updated.code, 0) << updated.err;
    const std::string token = JoinToken(*engines_[0], "manager");
    for (int i : {1, 2}) {
      ASSERT_TRUE(engines_[At(i)]->Join(engines_[0]->address(), token)) << engines_[At(i)]->log();
    }
    ASSERT_TRUE(group_.AwaitManagers(3));
    Serve();
  }
  static std::size_t At(int i) { return static_cast<std::size_t>(i); }

  // Runs a web server on each engine.
  void Serve() {
    for (TestEngine* engine : engines_) {
      const Finished labelled =
          engines_[0]->Docker({"node", "update", "--label-add", "serves=yes", engine->NodeId()});
      ASSERT_EQ(labelled.code, 0) << labelled.err;
    }
    const Finished created = engines_[0]->Docker({"service",
                                                  "create",
                                                  "--detach",
                                                  "--name",
                                                  "web",
                                                  "--mode",
                                                  "global",
                                                  "--constraint",
                                                  "node.labels.serves==yes",
                                                  "--publish",
                                                  "mode=host,published=8080,target=80",
                                                  "--no-resolve-image",
                                                  "busybox:latest",
                                                  "busybox",
                                                  "httpd",
                                                  "-f",
                                                  "-p",
                                                  "80",
                                                  "-h",
                                                  "/"});
    ASSERT_EQ(created.code, 0) << created.err;
    for (TestEngine* engine : engines_) {
      // A container can answer while its engine still lists it as "created".
      const auto serves = [&] {
        return RunningContainers(engine->engine(), "web").size() == 1 &&
               BackgroundClient::Ask(engine->engine().ip());
      };
      ASSERT_TRUE(Eventually(serves, 60s)) << engine->log();
    }
  }
  std::set<std::string> Containers() {
    std::set<std::string> ids;
    for (TestEngine* engine : engines_) {
      for (const auto& c : engine->engine().Containers({"com.docker.swarm.service.name=web"})) {
        ids.insert(c["Id"].get<std::string>() + " " + c["State"].get<std::string>());
      }
    }
    return ids;
  }
  // Makes one write through the current leader, and expects it to be accepted.
  void Write(const std::string& service) {
    Member* leader = group_.Leader();
    ASSERT_NE(leader, nullptr);
    Finished created;
    EXPECT_TRUE(Eventually(
        [&] {
          created = CreateIdle(*leader, service);
          return created.code == 0 || created.err.contains("conflicts");
        },
        kElection))
        << created.err;
    services_.push_back(service);
  }
  // Demotes `from`, and waits until all remaining managers see that.
  void Demote(Member& through, Member& from, std::size_t left) {
    const std::string id = from.NodeId();
    const Finished demoted = through.Ctl({"node", "demote", id});
    ASSERT_EQ(demoted.code, 0) << demoted.err;
    group_.MarkWorker(from);
    ASSERT_TRUE(group_.AwaitManagers(left)) << through.Ctl({"node", "ls"}).out;
  }

  TestCluster group_{{}, AtEnd::kKill};
  std::vector<TestEngine*> engines_;
  std::vector<TestNode*> ours_;
  std::vector<std::string> services_;
};

TEST_F(MixedReplacementTest, ManagersAreReplacedOneByOneAndBack) {
  std::vector<std::string> addresses;
  addresses.reserve(engines_.size());
  for (TestEngine* engine : engines_) addresses.push_back(engine->engine().ip());
  const std::set<std::string> containers = Containers();
  BackgroundClient visitor(addresses);

  std::vector<std::string> our_ids;
  for (int i = 0; i < 3; ++i) {
    Member& through = i < 2 ? static_cast<Member&>(*engines_[2]) : *ours_[0];
    ASSERT_TRUE(ours_[At(i)]->Join(engines_[2]->address(), JoinToken(*engines_[2], "manager")))
        << ours_[At(i)]->log();
    ASSERT_TRUE(group_.AwaitManagers(4));
    our_ids.push_back(ours_[At(i)]->NodeId());
    Demote(through, *engines_[At(i)], 3);
    Write("ours" + std::to_string(i + 1));
  }
  EXPECT_EQ(Containers(), containers) << "no container may be restarted";

  for (int i = 0; i < 3; ++i) {
    Member& through = i < 2 ? static_cast<Member&>(*ours_[2]) : *engines_[0];
    const std::string id = engines_[At(i)]->NodeId();
    const Finished promoted = ours_[2]->Ctl({"node", "promote", id});
    ASSERT_EQ(promoted.code, 0) << promoted.err;
    ASSERT_TRUE(Eventually(
        [&] { return engines_[At(i)]->Info("{{.Swarm.ControlAvailable}}") == "true"; }, kElection));
    group_.MarkManager(*engines_[At(i)]);
    ASSERT_TRUE(group_.AwaitManagers(4)) << ours_[2]->Ctl({"node", "ls"}).out;
    const Finished demoted = through.Ctl({"node", "demote", our_ids[At(i)]});
    ASSERT_EQ(demoted.code, 0) << demoted.err;
    group_.MarkWorker(*ours_[At(i)]);
    ASSERT_TRUE(group_.AwaitManagers(3)) << through.Ctl({"node", "ls"}).out;
    Write("engines" + std::to_string(i + 1));
  }
  EXPECT_EQ(Containers(), containers);
  for (TestEngine* engine : engines_) {
    for (const std::string& service : services_) EXPECT_TRUE(HasService(*engine, service));
  }
  std::cout << "the service was asked " << visitor.asked() << " times, " << visitor.failed()
            << " without an answer\n";
  EXPECT_EQ(visitor.failed(), 0);
  EXPECT_GT(visitor.asked(), 20);
}

}  // namespace
}  // namespace swarm::test
