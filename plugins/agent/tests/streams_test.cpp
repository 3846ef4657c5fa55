// Streams into tasks. The test plays the manager and the task.
#include <gmock/gmock.h>

#include <deque>

#include "jobs/one_off.h"
#include "rig.h"
#include "stream_listener.h"
#include "stream_stubs.h"
#include "swarmd/v1/task_streams.calls.h"

namespace swarm::agent {
namespace {

using testing::HasSubstr;

class EnterableController final : public FakeController, public TaskExec, public TaskPorts {
 public:
  using FakeController::FakeController;
  void Exec(ExecOptions, StreamOpened opened) noexcept override { Give(std::move(opened)); }
  void ConnectPort(std::uint16_t port, StreamOpened opened) noexcept override {
    if (port != 80) return opened(Status(Code::kUnavailable, "nothing listens"));
    Give(std::move(opened));
  }
  std::deque<TaskSide> sides;

 private:
  void Give(StreamOpened opened) {
    opened(std::unique_ptr<TaskStream>(std::make_unique<ScriptedStream>(sides.emplace_back())));
  }
};

class TwoManagers final : public ManagerSource {
 public:
  std::shared_ptr<Channel> Select() noexcept override { return nullptr; }
  void Report(const std::shared_ptr<Channel>&, bool) noexcept override {}
  void SetManagers(std::vector<Peer>) noexcept override {}
  std::optional<Peer> PickRemote() noexcept override {
    return Peer{"", ++picks_ % 5 == 0 ? "swarmd" : "engine"};
  }

 private:
  int picks_ = 0;
};

class StreamsTest : public testing::Test {
 protected:
  StreamsTest() {
    using Broker = swarmd::v1::TaskStreamBroker;
    for (const char* path : {Broker::kListen.path, Broker::kAttach.path})
      registrations.push_back(*rig.router.Register(path, std::shared_ptr<StreamHandler>(broker)));
  }
  ~StreamsTest() override {
    if (listener) listener->Close();
    rig.Stop();
    rig.sim.Settle();
    loop->Stop();
  }

  // Starts a listener without the rest of the agent. Its session's manager has no broker.
  void StartListener() {
    const auto engine_channel = engine.NewChannel({});
    listener = std::make_shared<StreamListener>(StreamListener::Parts{
        *loop,
        loop,
        {},
        Options::From(fakes::SettingReader::Read({kSettings, kSettingCount})),
        managers,
        [this, engine_channel](const Peer& peer) -> Result<std::shared_ptr<Channel>> {
          return peer.address == "swarmd" ? rig.source->channel : engine_channel;
        },
        [this](const std::string&) -> Result<Controller*> { return &controller; }});
    listener->Begin(engine_channel);
    rig.sim.Settle();
    ASSERT_EQ(broker->listeners.size(), 1U);
  }
  void Tell(Attached& call, const task_link::Request& request) {
    Frame frame;
    *frame.mutable_request() = request;
    call.stream->Send(Payload::Of(frame), [](bool) {});
    rig.sim.Settle();
  }
  // Orders a command or, if `port` is set, a connection.
  Attached& Order(const std::string& task = "t", std::uint32_t port = 0, bool detaches = false) {
    ::swarmd::v1::TaskStreamOrder order;
    order.set_id("order");
    broker->listeners.back()->Send(Payload::Of(order), [](bool) {});
    rig.sim.Settle();
    task_link::Request first;
    first.set_task_id(task);
    if (detaches) first.mutable_exec()->add_command(jobs::kDetachProgram);
    first.mutable_exec()->add_command("sh");
    if (port != 0) first.mutable_forward()->set_port(port);
    Tell(broker->attached.back(), first);
    return broker->attached.back();
  }

  Rig rig;
  std::shared_ptr<BrokerStub> broker = std::make_shared<BrokerStub>();
  std::vector<std::unique_ptr<Registration>> registrations;
  rpc::RouterImpl engine_router;
  rpc::Loopback engine{rig.machine.runtime(), engine_router};
  TwoManagers managers;
  FakeTask record;
  EnterableController controller{rig.other, record};
  std::shared_ptr<Loop> loop = rig.machine.runtime().NewLoop("streams", LoopKind::kShared);
  std::shared_ptr<StreamListener> listener;
};

TEST_F(StreamsTest, OnlyRunningTasksOfThisNodeAreServed) {
  rig.Start();
  rig.Assign({MakeTask("runs"), MakeTask("waits", pb::READY)});
  EXPECT_THAT(Order("foreign").outcome().error(), HasSubstr("its node does not have it"));
  EXPECT_THAT(Order("waits").outcome().error(), HasSubstr("its state is READY"));
  EXPECT_THAT(Order("runs").outcome().error(), HasSubstr("cannot run commands in it"));
}

TEST_F(StreamsTest, ACommandGetsItsInputAndOutlastsTheSession) {
  ASSERT_NO_FATAL_FAILURE(StartListener());
  Attached& call = Order();
  listener->End();
  task_link::Request input;
  input.set_data("in");
  input.mutable_resize()->set_rows(50);
  input.set_end_of_input(true);
  Tell(call, input);
  TaskSide& side = controller.sides.at(0);
  EXPECT_EQ(side.input, "in");
  EXPECT_EQ(side.size.rows, 50);
  EXPECT_TRUE(side.input_closed);
  side.Give({"", false, true, 7});
  rig.sim.Settle();
  ASSERT_EQ(call.frames.size(), 4U);
  EXPECT_TRUE(call.frames[1].response().started());
  EXPECT_EQ(call.frames[2].response().exit_code(), 7);
  EXPECT_TRUE(call.frames[3].has_outcome());
}

TEST_F(StreamsTest, OutputIsReadFromTheTaskOnlyWithFlowControlCredit) {
  ASSERT_NO_FATAL_FAILURE(StartListener());
  Attached& call = Order();
  TaskSide& side = controller.sides.at(0);
  for (int i = 0; i < 20; ++i) side.Give({std::string(task_link::kWindow / 8, 'x')});
  rig.sim.Settle();
  EXPECT_EQ(side.output.size(), 12U);
  Frame credit;
  credit.set_credit(task_link::kWindow);
  call.stream->Send(Payload::Of(credit), [](bool) {});
  rig.sim.Settle();
  EXPECT_EQ(side.output.size(), 4U);
}

TEST_F(StreamsTest, AConnectionEndsAfterBothDirections) {
  ASSERT_NO_FATAL_FAILURE(StartListener());
  EXPECT_EQ(Order("t", 81).outcome().code(), static_cast<unsigned>(Code::kAborted));
  Attached& call = Order("t", 80);
  controller.sides.at(0).Give({"", false, true});
  task_link::Request input;
  input.set_data("late");
  Tell(call, input);
  EXPECT_FALSE(call.frames.back().has_outcome());
  input.set_end_of_input(true);
  Tell(call, input);
  EXPECT_EQ(controller.sides[0].input, "latelate");
  EXPECT_TRUE(call.frames.back().has_outcome());
}

TEST_F(StreamsTest, DetachedCommandsOutliveTheirClientsAndHaveALimitOfTheirOwn) {
  ASSERT_NO_FATAL_FAILURE(StartListener());
  for (std::size_t i = 0; i < kMaxDetachedPerTask; ++i) {
    Attached& call = Order("t", 0, true);
    EXPECT_EQ(call.outcome().code(), 0U);
    call.stream->Finish({});
  }
  EXPECT_THAT(Order("t", 0, true).outcome().error(), HasSubstr("detached commands"));
  TaskSide& side = controller.sides.at(0);
  for (int i = 0; i < 20; ++i) side.Give({std::string(task_link::kWindow / 8, 'x')});
  rig.sim.Settle();
  EXPECT_TRUE(side.open && side.output.empty());
  side.Give({"", false, true});
  rig.sim.Settle();
  EXPECT_FALSE(side.open);
  EXPECT_EQ(Order("t", 0, true).outcome().code(), 0U);
}

TEST_F(StreamsTest, StreamsAreLimitedAndEndWithTheirManager) {
  ASSERT_NO_FATAL_FAILURE(StartListener());
  for (std::size_t i = 0; i < kMaxTaskStreams; ++i) Order();
  EXPECT_THAT(Order().outcome().error(), HasSubstr("which is its limit"));
  broker->attached[0].stream->Finish({});
  rig.sim.Settle();
  EXPECT_FALSE(controller.sides[0].open);
  EXPECT_TRUE(Order().frames.back().response().started());
  EXPECT_TRUE(controller.sides[1].open);
  rig.sim.RunFor(task_link::kSilenceLimit + 2 * task_link::kKeepalivePeriod);
  for (const TaskSide& side : controller.sides) EXPECT_FALSE(side.open);
}

}  // namespace
}  // namespace swarm::agent
