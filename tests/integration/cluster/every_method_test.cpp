// Rules that hold for every method of the RPC table, including methods that are added later.
#include <gmock/gmock.h>
#include <sys/wait.h>

#include <csignal>
#include <map>
#include <memory>
#include <mutex>

#include "rpc/method_table.h"
#include "rpc/network.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

// Makes calls with empty requests, and records each method's status code, or kOpen until it ends.
class OpenCalls : public std::enable_shared_from_this<OpenCalls> {
 public:
  void Begin(Channel& channel, const rpc::Method& method, const CallOptions& options) {
    Set(method.name, kOpen);
    if (method.unary()) {
      channel.Call(method.name, options, {},
                   [self = shared_from_this(), name = method.name](const Result<Payload>& answer) {
                     self->Set(name, CodeName(answer.status().code()));
                   });
      return;
    }
    const auto stream = channel.Open(method.name, options);
    // Handlers of client streams wait for a first message, so their streams stay open.
    if (!method.client_streaming) {
      stream->Send({}, [](bool) {});
      stream->CloseSend();
    }
    ReadToEnd(stream, method.name);
  }
  Words MethodsWithOutcome(std::string_view outcome) {
    const std::lock_guard lock(mutex_);
    Words out;
    for (const auto& [method, its] : outcomes_) {
      if (its == outcome) out.push_back(method);
    }
    return out;
  }
  void ExpectEnds() {
    EXPECT_TRUE(Eventually([this] { return MethodsWithOutcome(kOpen).empty(); }, kElection))
        << testing::PrintToString(MethodsWithOutcome(kOpen));
  }

  static constexpr char kOpen[] = "open";

 private:
  void ReadToEnd(const std::shared_ptr<ClientStream>& stream, const std::string& name) {
    stream->Read(
        [self = shared_from_this(), stream, name](const Result<std::optional<Payload>>& read) {
          read.ok() && *read ? self->ReadToEnd(stream, name)
                             : self->Set(name, CodeName(read.status().code()));
        });
  }
  void Set(const std::string& method, std::string_view outcome) {
    const std::lock_guard lock(mutex_);
    outcomes_[method] = outcome;
  }

  std::mutex mutex_;
  std::map<std::string, std::string> outcomes_;
};

class EveryMethodTest : public testing::Test {
 protected:
  void SetUp() override {
    for (const char* name : {"n1", "n2", "n3"}) ASSERT_TRUE(cluster_.StartNode(name));
    ASSERT_TRUE(cluster_.AwaitManagers(3));
  }
  // Returns the leader, or null. The other nodes are added to `followers_`.
  TestNode* Leader() {
    const Member* leader = cluster_.Leader();
    for (int i = 0; i < cluster_.node_count(); ++i) {
      if (&cluster_.node(i) != leader) followers_.push_back(&cluster_.node(i));
    }
    return leader != nullptr ? &cluster_[leader->name()] : nullptr;
  }
  std::shared_ptr<OpenCalls> CallAll(const TestNode& at, bool (*wanted)(const rpc::Method&),
                                     const CallOptions& options = {}) {
    auto& channel = channels_[at.name()];
    if (!channel) channel = network_->Dial("unix://" + at.socket(), {}).value();
    auto calls = std::make_shared<OpenCalls>();
    for (const rpc::Method& method : rpc::MethodTable::Get().methods()) {
      if (method.local == rpc::Answer::LEADER && wanted(method))
        calls->Begin(*channel, method, options);
    }
    return calls;
  }
  static bool IsRead(const rpc::Method& method) { return method.reads; }
  std::shared_ptr<OpenCalls> OpenStreams(const TestNode& at) {
    auto streams = CallAll(at, [](const rpc::Method& method) { return !method.unary(); });
    // The reads use the same connection, so once they end, the manager has received the streams.
    CallAll(at, IsRead)->ExpectEnds();
    EXPECT_THAT(streams->MethodsWithOutcome(OpenCalls::kOpen), testing::Not(testing::IsEmpty()));
    return streams;
  }

  TestCluster cluster_{{.executor = "{use: sim}"}, AtEnd::kKill};
  std::vector<TestNode*> followers_;
  const std::unique_ptr<Network> network_ = rpc::MakeNetwork({});
  std::map<std::string, std::shared_ptr<Channel>> channels_;
};

// The other tests call through the control socket. They miss the methods that the leader answers
// only for remote callers, so this test checks those methods in the table.
TEST(MethodsWithoutSocketTest, AreNoStreamsAndTheirReadsAreConfirmed) {
  for (const rpc::Method& method : rpc::MethodTable::Get().methods()) {
    if (method.remote != rpc::Answer::LEADER || method.local == rpc::Answer::LEADER) continue;
    EXPECT_TRUE(method.unary()) << method.name;
    EXPECT_TRUE(!method.reads || method.needs_confirmation) << method.name;
  }
}

TEST_F(EveryMethodTest, ALeaderThatIsCutOffAnswersNoRead) {
  TestNode* leader = Leader();
  ASSERT_NE(leader, nullptr);
  const auto before = CallAll(*leader, IsRead);
  before->ExpectEnds();
  EXPECT_GE(before->MethodsWithOutcome(CodeName(Code::kOk)).size(), 20U);
  for (TestNode* follower : followers_) kill(follower->process().pid(), SIGSTOP);
  for (TestNode* follower : followers_) {
    siginfo_t stopped{};
    ASSERT_EQ(waitid(P_PID, follower->process().pid(), &stopped, WSTOPPED), 0);
  }
  CallOptions options;
  options.timeout = std::chrono::seconds(3);
  const auto after = CallAll(*leader, IsRead, options);
  after->ExpectEnds();
  for (const Code stale : {Code::kOk, Code::kNotFound, Code::kFailedPrecondition})
    EXPECT_THAT(after->MethodsWithOutcome(CodeName(stale)), testing::IsEmpty());
}

TEST_F(EveryMethodTest, NoStreamOutlivesALeaderThatIsFrozen) {
  TestNode* leader = Leader();
  ASSERT_NE(leader, nullptr);
  const auto streams = OpenStreams(*followers_[0]);
  kill(leader->process().pid(), SIGSTOP);
  const auto reads = CallAll(*followers_[0], IsRead);
  streams->ExpectEnds();
  reads->ExpectEnds();
  EXPECT_THAT(reads->MethodsWithOutcome(CodeName(Code::kUnavailable)), testing::IsEmpty());
}

TEST_F(EveryMethodTest, NoStreamOutlivesALeaderThatIsDemoted) {
  TestNode* leader = Leader();
  ASSERT_NE(leader, nullptr);
  const auto direct = OpenStreams(*leader);
  const auto forwarded = OpenStreams(*followers_[0]);
  followers_[0]->GoodCtl({"node", "demote", leader->name()});
  CallAll(*followers_[0], IsRead)->ExpectEnds();
  direct->ExpectEnds();
  forwarded->ExpectEnds();
}

}  // namespace
}  // namespace swarm::test
