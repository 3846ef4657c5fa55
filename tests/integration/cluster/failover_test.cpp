// What clients notice when the leader is killed or stopped, and when a follower wrongly believes
// that the leader is gone.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <list>
#include <memory>
#include <set>
#include <stop_token>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "etcd_servers.h"
#include "rpc/network.h"
#include "support/test_cluster.h"
#include "swarm/rpc_typed.h"
#include "swarmkit/v1/control.pb.h"

namespace swarm::test {
namespace {

namespace pb = ::docker::swarmkit::v1;
using testing::AnyOf;
using testing::Each;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

constexpr char kLeaderRefusesLog[] = "The leader refuses connections";
constexpr char kHandedOverLog[] = "another manager is now the leader";
// The timeout is so long that a busy machine causes no election.
constexpr char kSlowElectionRaft[] = "consensus: {use: raft, election_timeout: 10s}";

template <class Response, class Request>
Result<std::shared_ptr<const Response>> Ask(Channel& channel, const std::string& method,
                                            Request request) {
  const auto answer = std::make_shared<std::promise<Result<std::shared_ptr<const Response>>>>();
  auto future = answer->get_future();
  CallOptions options;
  options.timeout = 60s;
  CallUnary<Response>(channel, "/docker.swarmkit.v1.Control/" + method, std::move(options),
                      std::move(request),
                      [answer](auto reply) { answer->set_value(std::move(reply)); });
  return future.get();
}

enum class Api : unsigned char { kControl, kDocker };
enum class Work : unsigned char { kReads, kWrites };

// Makes calls one after the other, without retries. Each write creates a config with a new name, so
// a write that is applied twice fails.
class Caller {
 public:
  // With `until_failure`, the caller stops at its first failure.
  Caller(Network& network, const Member& manager, Api api, Work work, std::string name,
         bool until_failure)
      : manager_(manager),
        api_(api),
        work_(work),
        name_(std::move(name)),
        until_failure_(until_failure),
        channel_(*network.Dial("unix://" + manager.socket(), {})),
        thread_([this](const std::stop_token& stop) { Run(stop); }) {}

  // Waits until a call that begins from now on has ended.
  bool AwaitCall() const {
    const int goal = calls_ + 2;
    return Eventually([&] { return calls_ >= goal; }, 120s);
  }
  void Stop() { thread_ = {}; }

  const Member& manager() const { return manager_; }
  Work work() const { return work_; }
  // Call these accessors only after Stop.
  const std::vector<std::string>& errors() const { return errors_; }
  const std::set<std::string>& acknowledged() const { return acknowledged_; }
  // The log of its manager at the time of the first failure.
  const std::string& log_at_failure() const { return log_at_failure_; }

 private:
  void Run(const std::stop_token& stop) {
    while (!stop.stop_requested() && (errors_.empty() || !until_failure_)) {
      const std::string config = name_ + "-" + std::to_string(calls_);
      const std::string error = work_ == Work::kWrites ? Write(config) : Read();
      if (!error.empty() && errors_.empty()) log_at_failure_ = manager_.log();
      if (!error.empty()) errors_.push_back(error);
      if (error.empty() && work_ == Work::kWrites) acknowledged_.insert(config);
      ++calls_;
    }
  }

  static std::string ErrorOf(const HttpAnswer& answer) {
    return answer.status / 100 == 2 ? "" : std::to_string(answer.status) + " " + answer.body;
  }

  std::string Write(const std::string& config) {
    if (api_ == Api::kDocker) {
      return ErrorOf(
          manager_.Api("POST", "/configs/create", R"({"Data":"eA==","Name":")" + config + "\"}"));
    }
    pb::CreateConfigRequest request;
    request.mutable_spec()->mutable_annotations()->set_name(config);
    request.mutable_spec()->set_data("x");
    return Ask<pb::CreateConfigResponse>(*channel_, "CreateConfig", std::move(request))
        .status()
        .message();
  }

  std::string Read() {
    if (api_ == Api::kDocker) return ErrorOf(manager_.Api("GET", "/nodes"));
    return Ask<pb::ListNodesResponse>(*channel_, "ListNodes", pb::ListNodesRequest())
        .status()
        .message();
  }

  const Member& manager_;
  const Api api_;
  const Work work_;
  const std::string name_;
  const bool until_failure_;
  const std::shared_ptr<Channel> channel_;
  std::atomic<int> calls_ = 0;
  std::vector<std::string> errors_;
  std::set<std::string> acknowledged_;
  std::string log_at_failure_;
  std::jthread thread_;
};

class FailoverTest : public testing::Test {
 protected:
  static bool Logs(const Member& member, const std::string& text) {
    return Eventually([&] { return member.log().contains(text); }, 120s);
  }

  bool StartThreeManagers(const std::string& consensus, Host host = Host::kLoopback) {
    cluster_.defaults() = {
        .host = host, .executor = "{use: sim, default: true}", .plugins = {consensus}};
    for (const char* name : {"m1", "m2", "m3"}) {
      if (!cluster_.StartNode(name)) return false;
    }
    // With Raft, also wait until all managers use the configured election timeout.
    const auto fast = [](const Member* member) { return Logs(*member, "timing=fast"); };
    return cluster_.AwaitManagers(3) &&
           (consensus != kSlowElectionRaft || std::ranges::all_of(cluster_.members(), fast));
  }

  void StartCallers(const Member& manager, bool until_failure = false) {
    for (const Api api : {Api::kControl, Api::kDocker}) {
      for (const Work work : {Work::kReads, Work::kWrites}) {
        callers_.emplace_back(*network_, manager, api, work, "c" + std::to_string(++caller_count_),
                              until_failure);
      }
    }
  }

  bool AwaitCalls(const Member* except = nullptr) {
    return std::ranges::all_of(callers_, [except](const Caller& caller) {
      return &caller.manager() == except || caller.AwaitCall();
    });
  }

  // Stops the callers. Returns the names of the configs that exist although their write was not
  // acknowledged.
  std::set<std::string> Unacknowledged(const Member& manager) {
    for (Caller& caller : callers_) {
      caller.Stop();
      acknowledged_.insert(caller.acknowledged().begin(), caller.acknowledged().end());
    }
    const auto channel = *network_->Dial("unix://" + manager.socket(), {});
    const auto listed =
        Ask<pb::ListConfigsResponse>(*channel, "ListConfigs", pb::ListConfigsRequest());
    if (!listed.ok()) return {"cannot list the configs: " + listed.status().message()};
    std::set<std::string> names;
    for (const pb::Config& config : (*listed)->configs())
      names.insert(config.spec().annotations().name());
    for (const std::string& name : acknowledged_)
      EXPECT_EQ(names.erase(name), 1U) << name << " is lost";
    return names;
  }

  Member& Other(const Member& member) {
    return *cluster_.members().at(cluster_.members().front() == &member ? 1 : 0);
  }

  // Kills the leader while clients call the other managers. Only a write that was in flight at the
  // leader may fail, because its outcome is unknown.
  void KillLeader() {
    Member* leader = cluster_.Leader();
    ASSERT_NE(leader, nullptr);
    for (const Member* member : cluster_.members()) {
      if (member != leader) StartCallers(*member);
    }
    ASSERT_TRUE(AwaitCalls());
    leader->Kill();
    ASSERT_TRUE(AwaitCalls());
    const std::set<std::string> unacknowledged = Unacknowledged(Other(*leader));
    std::size_t failed = 0;
    for (const Caller& caller : callers_) {
      EXPECT_THAT(caller.errors(), Each(HasSubstr("was lost")));
      if (caller.work() == Work::kReads) {
        EXPECT_THAT(caller.errors(), IsEmpty());
      }
      failed += caller.errors().size();
    }
    EXPECT_LE(unacknowledged.size(), failed);
  }

  // Stops the leader cleanly while clients call all managers. The leader must serve its own clients
  // until another manager leads, and may turn them away afterwards.
  void StopLeader() {
    Member* leader = cluster_.Leader();
    ASSERT_NE(leader, nullptr);
    for (const Member* member : cluster_.members()) StartCallers(*member, member == leader);
    ASSERT_TRUE(AwaitCalls());
    const std::size_t logged = leader->log().size();
    ASSERT_TRUE(leader->Stop());
    ASSERT_TRUE(AwaitCalls(leader));
    EXPECT_THAT(Unacknowledged(Other(*leader)), IsEmpty());
    for (const Caller& caller : callers_) {
      if (&caller.manager() != leader) {
        EXPECT_THAT(caller.errors(), IsEmpty()) << "through " << caller.manager().name();
      } else if (!caller.errors().empty()) {
        EXPECT_NE(caller.log_at_failure().find(kHandedOverLog, logged), std::string::npos)
            << caller.errors().front();
      }
    }
    callers_.clear();
    ASSERT_TRUE(leader->Start());
    ASSERT_TRUE(cluster_.AwaitManagers(3));
  }

  std::unique_ptr<EtcdServers> etcd_;
  TestCluster cluster_{{}, AtEnd::kKill};
  const std::unique_ptr<Network> network_ = rpc::MakeNetwork({});
  std::list<Caller> callers_;
  std::set<std::string> acknowledged_;
  int caller_count_ = 0;
};

TEST_F(FailoverTest, FollowersNoticeAKilledLeaderAndCallsWaitForTheNext) {
  ASSERT_TRUE(StartThreeManagers(kSlowElectionRaft));
  ASSERT_NO_FATAL_FAILURE(KillLeader());
  for (Member* member : cluster_.members()) {
    if (!member->running()) continue;
    EXPECT_THAT(member->log(), HasSubstr(kLeaderRefusesLog)) << member->name();
  }
}

TEST_F(FailoverTest, NoCallFailsWhenLeadersAreRestarted) {
  ASSERT_TRUE(StartThreeManagers(kSlowElectionRaft));
  for (int round = 0; round < 3; ++round) ASSERT_NO_FATAL_FAILURE(StopLeader());
}

TEST_F(FailoverTest, WithEtcdNoCallFailsAtARestartAndCallsWaitAfterAKill) {
  etcd_ = std::make_unique<EtcdServers>();
  ASSERT_TRUE(StartThreeManagers(etcd_->Consensus("lease_ttl: 5s")));
  ASSERT_NO_FATAL_FAILURE(StopLeader());
  ASSERT_NO_FATAL_FAILURE(KillLeader());
}

TEST_F(FailoverTest, AFollowerWhoseConnectionsAreRefusedDeposesNobody) {
  if (const auto why = TestCluster::NoHosts()) GTEST_SKIP() << *why;
  cluster_.MakeLan(3);
  ASSERT_TRUE(StartThreeManagers(kSlowElectionRaft, Host::kLan));
  TestNode& leader = cluster_["m1"];
  TestNode& follower = cluster_["m3"];
  follower.Kill();
  Shell(follower.OnItsHost(),
        "nft 'add table ip t; add chain ip t c { type filter hook output priority 0; }; "
        "add rule ip t c ip daddr " +
            leader.ip() + " tcp flags == syn reject with tcp reset'");
  StartCallers(cluster_["m2"]);
  auto started = std::async(std::launch::async, [&] { return follower.Start(); });
  EXPECT_TRUE(Logs(follower, kLeaderRefusesLog));
  EXPECT_TRUE(AwaitCalls());
  Shell(follower.OnItsHost(), "nft delete table ip t");
  ASSERT_TRUE(started.get());
  ASSERT_TRUE(cluster_.AwaitManagers(3));
  EXPECT_THAT(Unacknowledged(follower), IsEmpty());
  for (const Caller& caller : callers_) EXPECT_THAT(caller.errors(), IsEmpty());
  EXPECT_THAT(leader.log(), Not(HasSubstr("This manager is no longer the leader")));
}

// A Docker Engine fails its own clients' calls during an election, however short it is.
TEST_F(FailoverTest, ALeaderHandsOverInAGroupWithADockerEngine) {
  if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
  TestEngine& engine = cluster_.AddEngine();
  cluster_.defaults() = {.host = Host::kBesideEngines, .executor = "{use: sim, default: true}"};
  ASSERT_TRUE(cluster_.StartNode("m1"));
  ASSERT_TRUE(cluster_.StartNode("m2"));
  ASSERT_TRUE(cluster_.Enter(engine));
  ASSERT_TRUE(cluster_.AwaitManagers(3));
  TestNode& leader = cluster_["m1"];
  ASSERT_EQ(cluster_.Leader(), &leader);
  StartCallers(cluster_["m2"]);
  StartCallers(engine);
  ASSERT_TRUE(AwaitCalls());
  ASSERT_TRUE(leader.Stop());
  EXPECT_THAT(leader.log(), HasSubstr(kHandedOverLog));
  ASSERT_TRUE(AwaitCalls());
  EXPECT_THAT(Unacknowledged(cluster_["m2"]), IsEmpty());
  for (const Caller& caller : callers_) {
    if (&caller.manager() == &engine) {
      EXPECT_THAT(caller.errors(),
                  Each(AnyOf(HasSubstr("not have a leader"), HasSubstr("lost leader status"))));
    } else {
      EXPECT_THAT(caller.errors(), IsEmpty());
    }
  }
}

}  // namespace
}  // namespace swarm::test
