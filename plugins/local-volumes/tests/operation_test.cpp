// Tests what an operation asks of the nodes, and what it undoes when it is interrupted.
#include "operation.h"

#include <algorithm>
#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "volume_world.h"

namespace swarm::local_volumes {
namespace {

using testing::ElementsAre;

// Requests are named like "REMOVE data@n1".
struct NodeScript {
  std::vector<std::string> asked;
  std::map<std::string, Status> errors;
  std::string unanswered;
};

// A node's side of one call. It succeeds at once, unless the script says otherwise.
class ScriptedNodeCall final : public ClientStream {
 public:
  explicit ScriptedNodeCall(NodeScript& script) : script_(script) {}
  void Send(Payload message, Function<void(bool)> done) noexcept override {
    const auto request = *message.As<api::TaskStreamRequest>();
    if (request->has_volume()) Begin(request->volume());
    if (request->end_of_input()) End({});
    done(true);
    Deliver();
  }
  void Read(Function<void(Result<std::optional<Payload>>)> done) noexcept override {
    reader_ = std::move(done);
    Deliver();
  }
  void CloseSend() noexcept override {}
  void Cancel() noexcept override {}

 private:
  void Begin(const NodeRequest& request) {
    const std::string name = NodeRequest::Action_Name(request.action()) + " " +
                             request.volume().name() + "@" + request.node_id();
    script_.asked.push_back(name);
    if (script_.errors.contains(name)) return replies_.push_back(script_.errors.at(name));
    if (name == script_.unanswered || name.starts_with("IMPORT") || name.starts_with("PATCH"))
      return;
    api::TaskStreamResponse response;
    response.set_data("files");
    NodeVolume& volume = *response.mutable_volume()->add_volumes() = request.volume();
    volume.mutable_size()->set_entries(1);
    End(std::move(response));
  }
  void End(api::TaskStreamResponse last) {
    last.set_end_of_output(true);
    replies_.emplace_back(std::optional(Payload::Of(std::move(last))));
    replies_.emplace_back(std::optional<Payload>());
  }
  void Deliver() {
    if (!reader_ || replies_.empty()) return;
    std::exchange(reader_, nullptr)(std::move(replies_.front()));
    replies_.pop_front();
  }

  NodeScript& script_;
  std::deque<Result<std::optional<Payload>>> replies_;
  Function<void(Result<std::optional<Payload>>)> reader_;
};

struct ScriptedNodes final : Channel, NodeScript {
  std::shared_ptr<PendingCall> Call(std::string_view, CallOptions, Payload,
                                    Function<void(Result<Payload>)>) noexcept override {
    return nullptr;
  }
  std::shared_ptr<ClientStream> Open(std::string_view, CallOptions) noexcept override {
    return std::make_shared<ScriptedNodeCall>(*this);
  }
};

struct LeavingCaller final : CallContext {
  const std::string& method() const noexcept override { return nothing; }
  Listener listener() const noexcept override { return Listener::kLocal; }
  const std::optional<Identity>& caller() const noexcept override { return identity; }
  const std::string& remote_address() const noexcept override { return nothing; }
  const Metadata& metadata() const noexcept override { return headers; }
  std::optional<SteadyTime> deadline() const noexcept override { return std::nullopt; }
  void OnCancel(Function<void()> fn) noexcept override { on_cancel = std::move(fn); }
  bool cancelled() const noexcept override { return gone; }

  std::string nothing;
  std::optional<Identity> identity;
  Metadata headers;
  Function<void()> on_cancel;
  bool gone = false;
};

// Sends an empty archive whenever one is wanted.
struct OperationClient final : ServerStream {
  explicit OperationClient(CallContextPtr caller) : call(std::move(caller)) {}
  const CallContextPtr& context() const noexcept override { return call; }
  void Read(Function<void(std::optional<Payload>)> done) noexcept override {
    api::ImportLocalVolumeRequest last;
    last.set_end_of_input(true);
    done(Payload::Of(std::move(last)));
  }
  void Send(Payload, Function<void(bool)> done) noexcept override { done(true); }
  void Finish(Status status) noexcept override { outcome = status.code(); }

  CallContextPtr call;
  std::optional<Code> outcome;
};

using OperationSteps = Function<Async<Status>(Operation&)>;

class OneOperation final : public ComponentLogic {
 public:
  OneOperation(ComponentContext& context, std::shared_ptr<Channel> nodes, ServerStreamPtr client,
               OperationSteps steps)
      : calls_(context, std::move(nodes)),
        steps_(std::move(steps)),
        scope_(context.shared_loop(), context.logger()),
        operation_(context, scope_, calls_, std::move(client), nullptr) {}
  ~OneOperation() override { scope_.Close(); }
  void Begin(const ViewPtr&) override {
    scope_.Spawn(operation_.Run([this] { return steps_(operation_); }), [](const Plan&) {});
  }
  void OnCommit(const Commit&) override {}

 private:
  NodeCalls calls_;
  OperationSteps steps_;
  AsyncScope scope_;
  Operation operation_;
};

class OperationTest : public LocalVolumesTest {
 protected:
  void Start(OperationSteps steps) {
    world_.Start({"operation", {Table::kNode}}, [&](ComponentContext& context) {
      return std::make_unique<OneOperation>(context, nodes_, client_, std::move(steps));
    });
    AdvanceTime();
  }
  // Moves the volume "data", which a task uses on n1.
  void StartMove(const std::string& to = "n2") {
    AddOnN1("db", {"data"});
    Report("n1", {Listed("data")});
    api::MoveLocalVolumeRequest request;
    request.set_name("data");
    request.set_target_node_id(to);
    Start([request](Operation& operation) { return operation.Move(request); });
  }
  // Restores "one" on n1 and "two" on n2.
  void StartRestore() {
    api::ImportLocalVolumeRequest request;
    for (const auto& [name, node] : {std::pair{"one", "n1"}, {"two", "n2"}}) {
      Report(node, {Listed(name)});
      *request.add_restored() = NewCopy(name, *world_.view()->Get<pb::Node>(node), Copy::PRESENT);
    }
    Start([request](Operation& operation) { return operation.Restore(request); });
  }
  void Disconnect() {
    caller_->gone = true;
    caller_->on_cancel();
    AdvanceTime();
  }
  // Returns the requests that came after the first one of this name.
  std::vector<std::string> AskedAfter(const std::string& name) {
    const auto found = std::ranges::find(nodes_->asked, name);
    if (found == nodes_->asked.end()) return {"never asked: " + name};
    return {found + 1, nodes_->asked.end()};
  }
  bool IsBlocked() { return !FindCopies(*world_.view(), Locked("")).empty(); }

  const std::shared_ptr<ScriptedNodes> nodes_ = std::make_shared<ScriptedNodes>();
  const std::shared_ptr<LeavingCaller> caller_ = std::make_shared<LeavingCaller>();
  const std::shared_ptr<OperationClient> client_ = std::make_shared<OperationClient>(caller_);
};

TEST_F(OperationTest, AMoveDeletesTheSourceLast) {
  StartMove();
  EXPECT_EQ(client_->outcome, Code::kOk);
  EXPECT_THAT(nodes_->asked,
              ElementsAre("SNAPSHOT data@n1", "EXPORT data@n1", "IMPORT data@n2", "CHANGES data@n1",
                          "PATCH data@n2", "MEASURE data@n2", "MEASURE data@n1", "REMOVE data@n1"));
  EXPECT_EQ(Place("db"), "n2");
}

class JoinerMoveTest : public OperationTest {
 protected:
  // Starts the owner s_vpn and its joiner s_app on n1, and moves the joiner's volume to n2.
  void MoveJoinersData(const std::vector<std::string>& owners_volumes, const Edit& edit = {}) {
    for (const char* id : {"n1", "n2", "n3"}) {
      world_.EditNode(id, [](pb::Node& node) {
        auto& engine = *node.mutable_description()->mutable_engine();
        engine.set_engine_version("oci");
        (*engine.mutable_labels())["swarm.agent-version"] = "0.6.0";
        (*engine.mutable_labels())["swarm.features"] = model::KnownFeatures();
      });
    }
    AddOnN1("s_vpn", owners_volumes, [&edit](pb::ServiceSpec& spec) {
      model::SetStack("s", spec.mutable_annotations()->mutable_labels());
      option::kShares.Set(spec.mutable_annotations()->mutable_labels(), "network");
      if (edit) edit(spec);
    });
    Add("s_app", 1, {"data"}, [](pb::ServiceSpec& spec) {
      model::SetStack("s", spec.mutable_annotations()->mutable_labels());
      option::kJoinNetwork.Set(spec.mutable_annotations()->mutable_labels(), "service:vpn");
    });
    std::vector<NodeVolume> listed = {Listed("data")};
    for (const std::string& name : owners_volumes) listed.push_back(Listed(name));
    Report("n1", listed);
    ASSERT_EQ(Place("s_app"), "n1");
    api::MoveLocalVolumeRequest request;
    request.set_name("data");
    request.set_target_node_id("n2");
    Start([request](Operation& operation) { return operation.Move(request); });
    EXPECT_EQ(client_->outcome, Code::kOk);
  }
};

TEST_F(JoinerMoveTest, TheOwnerMovesToo) {
  MoveJoinersData({});
  EXPECT_THAT(Places("s_vpn"), ElementsAre("n2"));
  EXPECT_THAT(Places("s_app"), ElementsAre("n2"));
}

TEST_F(JoinerMoveTest, AnOwnerWithDataOfItsOwnKeepsRunning) {
  MoveJoinersData({"keys"});
  EXPECT_THAT(Places("s_vpn"), ElementsAre("n1"));
}

TEST_F(JoinerMoveTest, AnOwnerWhoseConstraintsForbidTheNodeKeepsRunning) {
  MoveJoinersData({}, Constrain("node.id==n1"));
  EXPECT_THAT(Places("s_vpn"), ElementsAre("n1"));
}

TEST_F(OperationTest, ACancelledMoveDeletesItsTargetAndUnlocks) {
  nodes_->unanswered = "CHANGES data@n1";
  StartMove();
  Disconnect();
  EXPECT_EQ(client_->outcome, Code::kCancelled);
  EXPECT_THAT(AskedAfter("PATCH data@n2"), ElementsAre("REMOVE data@n2"));
  EXPECT_FALSE(IsBlocked());
  EXPECT_EQ(Place("db"), "n1");
}

TEST_F(OperationTest, AMoveCannotBeCancelledAfterTheSwitch) {
  nodes_->unanswered = "REMOVE data@n1";
  StartMove();
  Disconnect();
  EXPECT_FALSE(client_->outcome.has_value());
  EXPECT_THAT(AskedAfter("REMOVE data@n1"), IsEmpty());
}

TEST_F(OperationTest, NoNodeIsAskedForAClientThatHasGone) {
  caller_->gone = true;
  StartMove();
  EXPECT_EQ(client_->outcome, Code::kCancelled);
  EXPECT_THAT(nodes_->asked, IsEmpty());
  EXPECT_FALSE(IsBlocked());
}

TEST_F(OperationTest, AStalledTransferEnds) {
  nodes_->unanswered = "EXPORT data@n1";
  StartMove();
  world_.sim().RunFor(std::chrono::minutes(10));
  EXPECT_EQ(client_->outcome, Code::kAborted);
  EXPECT_FALSE(IsBlocked());
}

TEST_F(OperationTest, ALeaderThatStopsDeletesNothing) {
  nodes_->unanswered = "MEASURE data@n2";
  StartMove();
  world_.Stop();
  EXPECT_EQ(client_->outcome, Code::kAborted);
  EXPECT_THAT(AskedAfter("MEASURE data@n2"), IsEmpty());
}

TEST_F(OperationTest, AMoveTriesEachNodeThatIsFullOnce) {
  for (const char* name : {"IMPORT data@n2", "IMPORT data@n3"})
    nodes_->errors[name] = {Code::kResourceExhausted, "no space"};
  StartMove("");
  EXPECT_NE(client_->outcome.value_or(Code::kOk), Code::kOk);
  for (const auto& [name, error] : nodes_->errors)
    EXPECT_EQ(std::ranges::count(nodes_->asked, name), 1) << name;
  EXPECT_FALSE(IsBlocked());
}

TEST_F(OperationTest, ARefusedExchangeUndoesTheEarlierOnes) {
  nodes_->errors["EXCHANGE two.replaced-1@n2"] = {Code::kFailedPrecondition, "in use"};
  StartRestore();
  EXPECT_EQ(client_->outcome, Code::kFailedPrecondition);
  EXPECT_THAT(AskedAfter("EXCHANGE two.replaced-1@n2"),
              ElementsAre("EXCHANGE one.replaced-1@n1", "REMOVE two.replaced-1@n2",
                          "REMOVE one.replaced-1@n1"));
  EXPECT_FALSE(IsBlocked());
}

TEST_F(OperationTest, AnExchangeWithAnUnknownOutcomeKeepsTheStagingCopyAndTheMarks) {
  nodes_->errors["EXCHANGE two.replaced-1@n2"] = {Code::kUnavailable, "connection lost"};
  StartRestore();
  EXPECT_EQ(client_->outcome, Code::kAborted);
  EXPECT_THAT(AskedAfter("EXCHANGE two.replaced-1@n2"),
              ElementsAre("EXCHANGE one.replaced-1@n1", "REMOVE one.replaced-1@n1"));
  EXPECT_TRUE(GetCopy(*world_.view(), "two", "n2").value().partly_restored());
}

}  // namespace
}  // namespace swarm::local_volumes
