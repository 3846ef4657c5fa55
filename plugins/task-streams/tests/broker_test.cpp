// Tests how streams to tasks pass through two managers, in virtual time. The test plays the client
// and the node.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "broker_unit.h"
#include "call.h"
#include "kit/caller.h"
#include "support/manager_rig.h"
#include "swarm/call_filter.h"
#include "swarm/consensus.h"
#include "task_link/link.h"

namespace swarm::task_streams {
namespace {

using namespace std::chrono_literals;
using task_link::Frame;
using task_link::Request;
using task_link::Response;
using test::Received;
using testing::HasSubstr;
using Order = ::swarmd::v1::TaskStreamOrder;

constexpr std::size_t kChunk = std::size_t{64} * 1024;

// The first manager's view of the second one, and of a third that cannot be dialled.
class OtherManagers final : public Consensus, public Network {
 public:
  std::shared_ptr<Channel> second;

  std::vector<Member> Members() const noexcept override {
    return {{{}, "manager", "first", true}, {{}, "m3", "third"}, {{}, "m2", "second"}};
  }
  Result<std::shared_ptr<Channel>> Dial(std::string_view address, DialOptions) noexcept override {
    if (address == "second") return second;
    return Status(Code::kInvalidArgument, "no such address");
  }
  void Attach(ReplicatedState&) noexcept override {}
  Result<ProposalEpoch> OpenEpoch(LeaderEpoch) noexcept override { return ProposalEpoch(); }
  void Propose(ProposalEpoch, Sequence, std::string) noexcept override {}
  LeaderInfo Leader() const noexcept override { return {}; }
  Index CommitIndex() const noexcept override { return {}; }
  Status TransferLeadership() noexcept override { return {}; }
  void ReadLog(Index, Index,
               Function<void(Result<std::vector<CommittedEntry>>)>) noexcept override {}
};

// Both directions of a call.
template <class In>
struct Duplex {
  Duplex(Channel& channel, const std::string& method, bool reads = true)
      : stream(channel.Open("/swarmd.v1." + method, {})), in(stream, reads) {}
  template <class Out>
  void Send(Out message) {
    stream->Send(Payload::Of(std::move(message)), [taken = taken](bool sent) { *taken += sent; });
  }
  std::string Error() const { return in.end ? in.end->ToString() : "(still open)"; }

  std::shared_ptr<ClientStream> stream;
  Received<In> in;
  std::shared_ptr<int> taken = std::make_shared<int>(0);
};

Request ExecRequest(const std::string& task = "t1") {
  Request request;
  request.set_task_id(task);
  request.mutable_exec()->add_command("echo");
  request.mutable_exec()->add_command("it's");
  request.mutable_exec()->set_standard_input(true);
  return request;
}

Frame Output(std::string data) {
  Frame frame;
  frame.mutable_response()->set_data(std::move(data));
  return frame;
}

// The parameter says whether the node listens at the second manager.
class BrokerTest : public testing::TestWithParam<bool> {
 protected:
  BrokerTest() {
    others.second = loopback.NewChannel(
        {Listener::kRemote, Identity{"manager", "org", {"swarm-manager"}}, "10.0.0.1:1"});
    router.SetSelf({"m2", "org", {"swarm-manager"}});
    context.router_part = &router;
    context.values = rig.context.values;
    context.Provide<Store>(kStoreRole, rig.store);
    for (fakes::FakeContext* each : {&context, &rig.context}) {
      each->network_part = &others;
      each->Provide<Consensus>(kConsensusRole, others);
    }
    rig.Start();
    second.Start([](const Status& status) { EXPECT_TRUE(status.ok()) << status; });
    AddNodeWithTask("n1", "t1", "swarm.agent-version");
  }
  ~BrokerTest() override {
    rig.Stop();
    StopSecond();
    others.second.reset();
  }

  void StopSecond() {
    second.Stop([] {});
    rig.sim.Settle();
  }
  void AddNodeWithTask(const std::string& id, const std::string& task_id,
                       const std::string& label) {
    pb::Node node;
    node.set_id(id);
    node.mutable_description()->set_hostname("host-" + id);
    (*node.mutable_description()->mutable_engine()->mutable_labels())[label] = "x";
    rig.Put(node);
    Task task;
    task.id = task_id;
    task.node_id = id;
    task.status.state = pb::RUNNING;
    task.status.container =
        std::make_shared<TaskContainerStatus>(TaskContainerStatus{"0123456789abcdef"});
    rig.PutTask(task);
  }
  Channel& NodeChannel(const std::string& id, bool at_second) {
    if (!at_second) return rig.As(id, "swarm-worker");
    return *channels.emplace_back(loopback.NewChannel(
        {Listener::kRemote, Identity{id, "org", {"swarm-worker"}}, "10.0.0.9:1"}));
  }
  std::unique_ptr<Duplex<Order>> Listen(bool at_second) {
    auto call =
        std::make_unique<Duplex<Order>>(NodeChannel("n1", at_second), "TaskStreamBroker/Listen");
    call->Send(::swarmd::v1::ListenForOrdersRequest());
    rig.sim.Settle();
    return call;
  }
  std::unique_ptr<Duplex<Response>> Call(const Request& first, bool reads = true,
                                         const std::string& method = "Exec") {
    auto call =
        std::make_unique<Duplex<Response>>(rig.As("client", ""), "TaskStreams/" + method, reads);
    call->Send(first);
    rig.sim.RunFor(1ms);
    return call;
  }
  // Answers the newest order.
  std::unique_ptr<Duplex<Frame>> Attach(const Duplex<Order>& orders, bool at_second,
                                        const std::string& id = "n1") {
    auto call =
        std::make_unique<Duplex<Frame>>(NodeChannel(id, at_second), "TaskStreamBroker/Attach");
    Frame frame;
    frame.set_order_id(orders.in.messages.back()->id());
    call->Send(frame);
    rig.sim.Settle();
    return call;
  }
  void Connect(bool client_reads = true) {
    orders = Listen(GetParam());
    client = Call(ExecRequest(), client_reads);
    node = Attach(*orders, GetParam());
    ASSERT_EQ(node->in.messages.size(), 1U) << node->Error();
    EXPECT_EQ(node->in.Take()[0]->request().exec().command(0), "echo");
  }
  std::size_t CreditOfNode() const {
    std::size_t sum = 0;
    for (const auto& frame : node->in.messages) sum += frame->credit();
    return sum;
  }

  OtherManagers others;
  test::ManagerRig<BrokerUnit> rig{5, kSettings, {{"max_streams", "2"}}};
  rpc::RouterImpl router;
  rpc::Loopback loopback{rig.runtime, router};
  fakes::FakeContext context{rig.runtime};
  BrokerUnit second{context};
  std::vector<std::shared_ptr<Channel>> channels;
  std::unique_ptr<Duplex<Order>> orders;
  std::unique_ptr<Duplex<Response>> client;
  std::unique_ptr<Duplex<Frame>> node;
};

TEST_P(BrokerTest, VolumesAreAskedOnlyOfNodesThatServeThem) {
  AddNodeWithTask("n2", "t2", "swarm.local-volumes");
  const auto open = [this](const std::string& node_id) {
    Request request;
    request.mutable_volume()->set_node_id(node_id);
    request.mutable_volume()->set_action(::swarmd::v1::NodeVolumeRequest::LIST);
    auto call = std::make_unique<Duplex<Response>>(rig.As("client", ""), "NodeVolumes/Open");
    call->Send(request);
    rig.sim.RunFor(1ms);
    return call;
  };
  EXPECT_THAT(open("n1")->Error(), HasSubstr("host-n1 does not serve its volumes"));
  EXPECT_THAT(open("n9")->Error(), HasSubstr("node n9 not found"));
  orders =
      std::make_unique<Duplex<Order>>(NodeChannel("n2", GetParam()), "TaskStreamBroker/Listen");
  orders->Send(::swarmd::v1::ListenForOrdersRequest());
  rig.sim.Settle();
  client = open("n2");
  node = Attach(*orders, GetParam(), "n2");
  EXPECT_TRUE(node->in.messages.at(0)->request().has_volume());
}

INSTANTIATE_TEST_SUITE_P(Managers, BrokerTest, testing::Bool(),
                         [](const auto& info) { return info.param ? "Relayed" : "Direct"; });

TEST_P(BrokerTest, PassesInputOutputAndTheOutcome) {
  ASSERT_NO_FATAL_FAILURE(Connect());
  Request input;
  input.set_data("in");
  client->Send(input);
  client->stream->CloseSend();
  rig.sim.Settle();
  ASSERT_EQ(node->in.messages.size(), 2U);
  EXPECT_EQ(node->in.messages[0]->request().data(), "in");
  EXPECT_TRUE(node->in.messages[1]->request().end_of_input());
  node->Send(Output("out"));
  Frame last;
  last.mutable_outcome()->set_code(static_cast<int>(Code::kNotFound));
  last.mutable_outcome()->set_error("no such user");
  node->Send(last);
  rig.sim.Settle();
  ASSERT_EQ(client->in.messages.size(), 1U);
  EXPECT_EQ(client->in.messages[0]->data(), "out");
  EXPECT_EQ(client->Error(), "NotFound: no such user");
  EXPECT_TRUE(node->in.end);
}

TEST_P(BrokerTest, ACallWaitsForANodeThatListensLater) {
  client = Call(ExecRequest());
  rig.sim.RunFor(5s);
  orders = Listen(GetParam());
  node = Attach(*orders, GetParam());
  EXPECT_EQ(node->in.messages.size(), 1U) << node->Error();
  Call(ExecRequest())->in.Cancel();
  rig.sim.Settle();
  EXPECT_THAT(Attach(*orders, GetParam())->Error(), HasSubstr("no such stream request"));
}

TEST_P(BrokerTest, ANodeThatListensAtTwoManagersIsAskedOnce) {
  const auto stale = Listen(!GetParam());
  orders = Listen(GetParam());
  client = Call(ExecRequest());
  rig.sim.RunFor(2s);
  node = Attach(*orders, GetParam());
  EXPECT_EQ(node->in.messages.size(), 1U);
  EXPECT_THAT(Attach(*stale, !GetParam())->Error(), HasSubstr("no such stream request"));
}

TEST_P(BrokerTest, AnOrderIsAnsweredOnceAndOnlyByItsNode) {
  orders = Listen(GetParam());
  client = Call(ExecRequest());
  EXPECT_THAT(Attach(*orders, GetParam(), "n2")->Error(), HasSubstr("no such stream request"));
  node = Attach(*orders, GetParam());
  EXPECT_EQ(node->in.messages.size(), 1U);
  EXPECT_THAT(Attach(*orders, GetParam())->Error(), HasSubstr("no such stream request"));
  for (const char* method : {"TaskStreamBroker/Relay", "TaskStreams/Exec"}) {
    const Duplex<Frame> refused(NodeChannel("n2", GetParam()), method);
    rig.sim.Settle();
    EXPECT_THAT(refused.Error(), HasSubstr("PermissionDenied"));
  }
}

TEST_P(BrokerTest, ASlowClientHoldsTheNodeBackWithCredit) {
  ASSERT_NO_FATAL_FAILURE(Connect(false));
  const std::size_t chunks = task_link::kWindow / kChunk;
  for (std::size_t i = 0; i < chunks; ++i) node->Send(Output(std::string(kChunk, 'x')));
  rig.sim.Settle();
  EXPECT_EQ(*node->taken, static_cast<int>(chunks) + 1) << "nothing waits in the node's connection";
  EXPECT_EQ(CreditOfNode(), 0U);
  client->in.ReadAll();
  rig.sim.Settle();
  EXPECT_EQ(client->in.messages.size(), chunks);
  EXPECT_GE(CreditOfNode(), task_link::kWindow * 3 / 4);
}

TEST_P(BrokerTest, ANodeThatIgnoresItsCreditIsCutOff) {
  ASSERT_NO_FATAL_FAILURE(Connect(false));
  for (int i = 0; i < 20; ++i) node->Send(Output(std::string(kChunk, 'x')));
  rig.sim.Settle();
  EXPECT_TRUE(node->in.end);
  client->in.ReadAll();
  rig.sim.Settle();
  EXPECT_THAT(client->Error(), HasSubstr("has sent more than it may"));
}

TEST_P(BrokerTest, ASlowTaskHoldsTheClientBack) {
  ASSERT_NO_FATAL_FAILURE(Connect());
  Request input;
  input.set_data(std::string(kChunk, 'x'));
  for (int i = 0; i < 100; ++i) client->Send(input);
  rig.sim.Settle();
  EXPECT_EQ(*client->taken, 1 + 8);
  Frame credit;
  credit.set_credit(task_link::kWindow);
  node->Send(credit);
  rig.sim.Settle();
  EXPECT_EQ(*client->taken, 1 + 16);
}

TEST_P(BrokerTest, ADisconnectedClientAbortsWithoutAnEndOfInput) {
  ASSERT_NO_FATAL_FAILURE(Connect());
  client->in.Cancel();
  rig.sim.Settle();
  EXPECT_TRUE(node->in.end);
  EXPECT_TRUE(node->in.messages.empty());
}

TEST_P(BrokerTest, ALostNodeEndsTheCall) {
  ASSERT_NO_FATAL_FAILURE(Connect());
  node->in.Cancel();
  rig.sim.Settle();
  EXPECT_THAT(client->Error(), HasSubstr("Unavailable: lost the connection to node host-n1"));
}

TEST_P(BrokerTest, AnIdleStreamLastsUntilItsNodeIsSilent) {
  ASSERT_NO_FATAL_FAILURE(Connect());
  for (int i = 0; i < 100; ++i) {
    node->Send(Frame());
    rig.sim.RunFor(task_link::kKeepalivePeriod);
  }
  EXPECT_FALSE(client->in.end);
  EXPECT_GE(node->in.messages.size(), 99U);
  rig.sim.RunFor(task_link::kSilenceLimit + task_link::kKeepalivePeriod);
  EXPECT_THAT(client->Error(), HasSubstr("it has sent nothing for 30s"));
}

TEST_P(BrokerTest, AManagerThatStopsEndsAllCalls) {
  ASSERT_NO_FATAL_FAILURE(Connect());
  if (GetParam()) {
    StopSecond();
  } else {
    rig.Stop();
  }
  EXPECT_THAT(client->Error(), HasSubstr("the manager is stopping"));
  EXPECT_TRUE(node->in.end);
  EXPECT_TRUE(orders->in.end);
}

TEST_P(BrokerTest, CallsAreLimitedAndEndedCallsStopCounting) {
  ASSERT_NO_FATAL_FAILURE(Connect());
  const auto unanswered = Call(ExecRequest());
  EXPECT_THAT(Call(ExecRequest())->Error(), HasSubstr("raise max_streams"));
  rig.sim.RunFor(16s);
  EXPECT_THAT(unanswered->Error(), HasSubstr("node host-n1 does not answer"));
  EXPECT_FALSE(Call(ExecRequest())->in.end);
}

TEST_P(BrokerTest, AManagersLastStreamIsReservedForAdministrators) {
  access::Caller deployer{access::Caller::Kind::kGrant, "ci", "", "1", access::Role::kDeployer};
  CallOptions options;
  access::NameCaller(deployer, &options.metadata);
  // As if the access guard had admitted the call.
  options.metadata.erase(std::string(kRestrictedKey));
  const auto channel = loopback.NewChannel({});
  std::vector<std::shared_ptr<ClientStream>> streams;
  for (int i = 0; i < 2; ++i) {
    streams.push_back(channel->Open("/swarmd.v1.TaskStreams/Exec", options));
    streams.back()->Send(Payload::Of(ExecRequest()), [](bool) {});
    rig.sim.RunFor(1ms);
  }
  Received<Response> refused(streams.back(), true);
  Duplex<Response> admin(*channel, "TaskStreams/Exec");
  admin.Send(ExecRequest());
  rig.sim.RunFor(1ms);
  EXPECT_THAT(refused.end.value_or(Status()).message(),
              HasSubstr("for deployers; grant:ci holds 1"));
  EXPECT_FALSE(admin.in.end) << admin.Error();
}

TEST_P(BrokerTest, ANodesLastStreamsAreReservedForAdministrators) {
  orders = Listen(true);
  std::vector<std::shared_ptr<ClientStream>> relays;
  const auto relay = [&](const Metadata& metadata) {
    CallOptions options;
    options.metadata = metadata;
    relays.push_back(others.second->Open("/swarmd.v1.TaskStreamBroker/Relay", options));
    Frame frame;
    frame.set_node_id("n1");
    relays.back()->Send(Payload::Of(std::move(frame)), [](bool) {});
    rig.sim.RunFor(1ms);
  };
  for (int i = 0; i <= 224; ++i) relay({{kHolderKey, "grant:ci"}, {kLimitedKey, "true"}});
  Received<Frame> refused(relays.back(), true);
  relay({{kHolderKey, "socket"}});
  EXPECT_THAT(refused.end.value_or(Status()).message(), HasSubstr("grant:ci holds 224"));
  EXPECT_EQ(orders->in.messages.size(), 226U)
      << "the initial empty order, and one per accepted relay";
}

TEST_P(BrokerTest, ALaterRequestCannotNameAnotherTask) {
  ASSERT_NO_FATAL_FAILURE(Connect());
  client->Send(ExecRequest("t2"));
  rig.sim.Settle();
  EXPECT_THAT(client->Error(), HasSubstr("only the first request"));
  EXPECT_TRUE(node->in.messages.empty());
}

using RefusalTest = BrokerTest;

TEST_F(RefusalTest, RequestsAreChecked) {
  EXPECT_THAT(Call(ExecRequest(), true, "CopyOut")->Error(), HasSubstr("belongs to its method"));
  EXPECT_THAT(Call(ExecRequest(""))->Error(), HasSubstr("the task's ID"));
  Request request = ExecRequest();
  request.mutable_exec()->add_env("NAME");
  EXPECT_THAT(Call(request)->Error(), HasSubstr("NAME=VALUE"));
  request.mutable_exec()->set_env(0, "A=" + std::string(task_link::kMaxMessageBytes, 'x'));
  EXPECT_THAT(Call(request)->Error(), HasSubstr("256 KiB"));
  request.mutable_forward()->set_port(65536);
  EXPECT_THAT(Call(request, true, "Forward")->Error(), HasSubstr("from 1 to 65535"));
  const Duplex<Response> silent(rig.As("client", ""), "TaskStreams/Exec");
  rig.sim.RunFor(31s);
  EXPECT_THAT(silent.Error(), HasSubstr("no request was sent in time"));
}

TEST_F(RefusalTest, TheErrorSaysWhyATaskCannotBeEntered) {
  EXPECT_EQ(Call(ExecRequest("t9"))->Error(), "NotFound: task t9 not found");
  AddNodeWithTask("n3", "t3", "other");
  EXPECT_THAT(Call(ExecRequest("t3"))->Error(),
              testing::AllOf(HasSubstr("host-n3, a Docker Engine"),
                             testing::EndsWith("docker exec -i 0123456789ab echo 'it'\\''s'")));
  rig.Edit<pb::Node>("n1",
                     [](pb::Node& n) { n.mutable_status()->set_state(pb::NodeStatus::DOWN); });
  EXPECT_THAT(Call(ExecRequest())->Error(), HasSubstr("host-n1, which is down"));
  rig.EditTask("t1", [](Task& task) { task.status.state = pb::FAILED; });
  EXPECT_THAT(Call(ExecRequest())->Error(), HasSubstr("is not running: its state is FAILED"));
}

}  // namespace
}  // namespace swarm::task_streams
