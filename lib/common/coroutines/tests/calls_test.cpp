#include "coroutines/calls.h"

#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "fakes/cluster.h"
#include "fakes/gateway.h"
#include "kit/served_methods.h"
#include "swarm/fingerprint.h"
#include "swarmd/v1/task_streams.calls.h"
#include "swarmkit/v1/control.calls.h"
#include "swarmkit/v1/logbroker.calls.h"

namespace swarm {
namespace {

using swarmd::v1::TaskStreamRequest;
using swarmd::v1::TaskStreamResponse;
using swarmd::v1::TaskStreams;

static_assert(std::string_view(pb::Control::kGetNode.path) ==
              "/docker.swarmkit.v1.Control/GetNode");
static_assert(pb::Control::kGetNode.name() == "GetNode");
static_assert(pb::Control::kGetNode.kKind == MethodKind::kUnary);
static_assert(pb::Logs::kSubscribeLogs.kKind == MethodKind::kServerStream);
static_assert(pb::LogBroker::kPublishLogs.kKind == MethodKind::kClientStream);
static_assert(TaskStreams::kExec.kKind == MethodKind::kBidiStream);

struct NodeGetter {
  void Get(const CallContext&, const pb::GetNodeRequest&, UnaryReply);
};
template <auto& kMethod>
concept ServedByNodeGetter = requires(kit::ServedMethods methods, NodeGetter* getter) {
  methods.Add(kMethod, getter, &NodeGetter::Get);
};
static_assert(ServedByNodeGetter<pb::Control::kGetNode>);
static_assert(!ServedByNodeGetter<pb::Control::kGetTask>);

class AwaitedCallsTest : public testing::Test {
 protected:
  template <class T>
  T Finish(Async<T> work) {
    std::optional<T> result;
    scope_.Spawn(std::move(work), [&result](T value) { result = std::move(value); });
    EXPECT_TRUE(world_.Until([&result] { return result.has_value(); }));
    return std::move(result).value();
  }
  void Serve(auto method, auto fn) { served_ = RegisterMethod(router_, method, fn).value(); }

  fakes::World world_;
  fakes::MemoryRouter router_;
  std::unique_ptr<Registration> served_;
  const std::shared_ptr<Channel> channel_ = fakes::ChannelTo(router_, {}, Listener::kLocal);
  AsyncScope scope_{world_.runtime().NewLoop("test", LoopKind::kShared), Logger()};
};

Async<Result<std::string>> IdOfNode(Channel* channel, std::string id) {
  pb::GetNodeRequest request;
  request.set_node_id(std::move(id));
  SWARM_CO_ASSIGN_OR_RETURN(const auto found,
                            co_await Call(*channel, pb::Control::kGetNode, request));
  co_return found->node().id();
}

TEST_F(AwaitedCallsTest, GivesTheResponseOrTheErrorAndDoesNotCancelAnAnsweredCall) {
  CallContextPtr last;
  Serve(pb::Control::kGetNode, [&last](CallContextPtr call, const auto& request, UnaryReply reply) {
    last = std::move(call);
    if (request->node_id() != "n1") return reply(Status(Code::kNotFound, "no such node"));
    pb::GetNodeResponse response;
    response.mutable_node()->set_id("n1");
    reply(Payload::Of(std::move(response)));
  });
  EXPECT_EQ(Finish(IdOfNode(channel_.get(), "n1")).value(), "n1");
  EXPECT_FALSE(last->cancelled());
  EXPECT_EQ(Finish(IdOfNode(channel_.get(), "n2")).status().code(), Code::kNotFound);
}

TEST_F(AwaitedCallsTest, CancelsTheCallOfADestroyedCoroutine) {
  CallContextPtr waiting;
  UnaryReply answer;
  Serve(pb::Control::kGetNode, [&](CallContextPtr call, const auto&, UnaryReply reply) {
    waiting = std::move(call);
    answer = std::move(reply);
  });
  AsyncSlot slot(scope_);
  slot.Run(IdOfNode(channel_.get(), "n1"), [](const auto&) { ADD_FAILURE() << "it was resumed"; });
  ASSERT_TRUE(world_.Until([&waiting] { return waiting != nullptr; }));
  EXPECT_FALSE(waiting->cancelled());
  slot.Cancel();
  EXPECT_TRUE(waiting->cancelled());
  answer(Payload());
}

Async<Status> AnswerEachRequest(ServerStreamPtr stream) {
  for (;;) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto request, co_await ReadNext<TaskStreamRequest>(*stream));
    if (!request) break;
    (void)co_await SendNext(*stream, TaskStreamResponse());
  }
  stream->Finish(Status::Ok());
  co_return Status::Ok();
}

Async<Result<int>> CountAnswersToTwoRequests(Channel* channel) {
  const auto stream = OpenStream(*channel, TaskStreams::kExec);
  const Future<bool> first = SendNext(stream, TaskStreamRequest());
  const Future<bool> second = SendNext(stream, TaskStreamRequest());
  stream.CloseSend();
  for (int count = 0;; ++count) {
    SWARM_CO_ASSIGN_OR_RETURN(const auto response, co_await ReadNext(stream));
    if (!response) co_return count;
  }
}

TEST_F(AwaitedCallsTest, ReadsAStreamToItsEndOnBothSides) {
  Serve(TaskStreams::kExec,
        [this](ServerStreamPtr stream) { scope_.Spawn(AnswerEachRequest(std::move(stream))); });
  EXPECT_EQ(Finish(CountAnswersToTwoRequests(channel_.get())).value(), 2);
}

class NodeRemover final : public ComponentLogic {
 public:
  explicit NodeRemover(ComponentContext& context) : context_(context) {}

  void Begin(const ViewPtr& /*view*/) override {
    methods_.Add(pb::Control::kRemoveNode, this, &NodeRemover::Serve);
  }
  void OnCommit(const Commit& commit) override {
    for (const Event& event : commit.events) {
      EXPECT_EQ(event.As<pb::Node>(), event.object.get());
      EXPECT_EQ(event.As<pb::Service>(), nullptr);
      EXPECT_EQ(event.Shared<pb::Service>(), nullptr);
    }
  }

 private:
  void Serve(const CallContext& /*call*/, const pb::RemoveNodeRequest& request, UnaryReply reply) {
    scope_.Spawn(Remove(request.node_id(), std::move(reply)));
  }
  Async<Status> Remove(std::string id, UnaryReply reply) {
    const Future<Status> removed =
        Transact(context_, [id](Transaction& tx) { return tx.Remove<pb::Node>(id); });
    const Status status = co_await removed;
    reply(status.ok() ? Result<Payload>(Payload::Of(pb::RemoveNodeResponse())) : status);
    co_return Status::Ok();
  }

  ComponentContext& context_;
  AsyncScope scope_{context_.shared_loop(), Logger()};
  kit::ServedMethods methods_{context_, context_.host().router()};
};

constexpr UnitDescriptor kNodeRemoverUnit = {
    "component/1", Scope::kLeader, "store/1", "", [](InstanceContext& host) {
      return MakeComponent(host, {"remover", {Table::kNode}}, [](ComponentContext& context) {
        return std::make_unique<NodeRemover>(context);
      });
    }};
constexpr PluginDescriptor kNodeRemover = {
    SWARM_PLUGIN_HEADER, "remover", "1", "", Maturity::kAlpha, nullptr, 0, &kNodeRemoverUnit, 1};

TEST(TransactTest, GivesTheOutcomeOfATransaction) {
  fakes::FakeCluster cluster(kNodeRemover);
  for (const char* id : {"n1", "n2", "n3"}) cluster.AddNode(id);
  cluster.StartLeader();
  pb::RemoveNodeRequest request;
  request.set_node_id("n1");
  EXPECT_TRUE(cluster.Call(pb::Control::kRemoveNode, request).ok());
  EXPECT_FALSE(cluster.Call(pb::Control::kRemoveNode, request).ok());

  std::vector<std::string> seen;
  const auto note = [&seen](const pb::Node& node) { seen.push_back(node.id()); };
  const auto note_first = [&seen](const std::shared_ptr<const pb::Node>& node) {
    seen.push_back(node->id());
    return false;
  };
  EXPECT_TRUE(cluster.view()->ForEach<pb::Node>(By::All(), note).ok());
  EXPECT_TRUE(cluster.view()->ForEach<pb::Node>(By::All(), note_first).ok());
  EXPECT_EQ(seen, (std::vector<std::string>{"n2", "n3", "n2"}));
}

}  // namespace
}  // namespace swarm
