// What the other plugins of a node see of its tasks.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "local_stream.h"
#include "own_tasks_unit.h"
#include "task_io/signals.h"

namespace swarm::agent {
namespace {

using testing::ElementsAre;

class StoppedClock final : public Clock {
 public:
  WallTime Now() const noexcept override { return {}; }
  SteadyTime SteadyNow() const noexcept override { return {}; }
};

class OwnTasksTest : public testing::Test {
 protected:
  // Without a pid the task has no container yet.
  void Set(pb::TaskState state, std::optional<int> pid = {}) {
    pb::TaskStatus status;
    status.set_state(state);
    if (pid) status.mutable_container()->set_container_id("c");
    if (pid) status.mutable_container()->set_pid(*pid);
    unit_.Set("t", std::make_shared<const std::string>(), status);
  }

  std::vector<std::string_view> NewActions() {
    const own_tasks::Events read = unit_.ReadEvents(next_);
    next_ = read.next;
    std::vector<std::string_view> actions;
    actions.reserve(read.events.size());
    for (const own_tasks::Event& event : read.events) actions.push_back(event.action);
    return actions;
  }

  StoppedClock clock_;
  OwnTasksUnit unit_{clock_};
  std::uint64_t next_ = 0;
};

TEST_F(OwnTasksTest, EachRunStartsAndDiesOnce) {
  unit_.Attach({}, {});
  Set(pb::STARTING);
  EXPECT_TRUE(unit_.List("").empty());
  Set(pb::FAILED, 0);
  Set(pb::FAILED, 0);
  EXPECT_THAT(NewActions(), ElementsAre("create", "start", "die"));
  // The node restarts the task without a manager.
  Set(pb::STARTING);
  Set(pb::STARTING, 7);
  EXPECT_THAT(NewActions(), ElementsAre("start"));
  Set(pb::RUNNING, 7);
  unit_.Remove("t");
  EXPECT_THAT(NewActions(), ElementsAre("die", "destroy"));
}

TEST_F(OwnTasksTest, RestoredTasksDoNotStartAgain) {
  Set(pb::RUNNING, 7);
  unit_.Attach({}, {});
  for (const char* prefix : {"", "c", "t"}) EXPECT_EQ(unit_.List(prefix).size(), 1U) << prefix;
  EXPECT_TRUE(unit_.List("tt").empty());
  Set(pb::COMPLETE, 0);
  EXPECT_THAT(NewActions(), ElementsAre("die"));
}

TEST_F(OwnTasksTest, ASlowReaderHearsOfLostEvents) {
  unit_.Attach({}, {});
  for (std::size_t i = 0; i < OwnTasksUnit::kKeptEvents / 2; ++i) {
    Set(pb::STARTING, 7);
    Set(pb::FAILED, 0);
  }
  EXPECT_TRUE(unit_.ReadEvents(0).lost);
  EXPECT_FALSE(unit_.ReadEvents(1).lost);
}

TEST(LocalStreamTest, ASendWaitsForTheReaderAndADestroyedWriterGivesUnavailable) {
  auto [client, agent] = LocalStream::MakePair();
  bool sent = false;
  agent->Send(Payload(), [&sent](bool taken) { sent = taken; });
  agent.reset();
  EXPECT_FALSE(sent);
  std::vector<Code> codes;
  for (int i = 0; i < 2; ++i)
    client->Read([&codes](const auto& read) { codes.push_back(read.status().code()); });
  EXPECT_TRUE(sent);
  EXPECT_THAT(codes, ElementsAre(Code::kOk, Code::kUnavailable));
}

TEST(SignalNumberTest, ReadsNamesAndNumbers) {
  for (const char* text : {"SIGSEGV", "segv", "11"})
    EXPECT_EQ(task_io::SignalNumber(text), SIGSEGV);
  EXPECT_EQ(task_io::SignalNumber("SIGRTMIN+3"), SIGRTMIN + 3);
  for (const char* text : {"", "0", "-1", "65", "SIG", "RTMIN+31"})
    EXPECT_FALSE(task_io::SignalNumber(text)) << text;
}

}  // namespace
}  // namespace swarm::agent
