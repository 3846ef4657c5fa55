// The texts in these tests are those that released nodes send and that clusters have stored.
#include <gtest/gtest.h>

#include <string>
#include <tuple>
#include <utility>

#include "conditions/node_status.h"
#include "conditions/reboot.h"
#include "conditions/task_status.h"

namespace swarm::conditions {
namespace {

TEST(TaskStatusTest, EachReasonHasItsReleasedText) {
  using enum TaskReason;
  for (const auto& [reason, text] : {std::pair(kStarted, "started"),
                                     {kClosedPort, "it accepts no connection on port "},
                                     {kRestartedLocally, "restarted "},
                                     {kExecutorMissing, "executor missing"},
                                     {kReboot, "node shut down"}}) {
    EXPECT_EQ(TextOf(reason), text);
    EXPECT_EQ(ReasonOfMessage(text), reason) << text;
  }
  for (const auto& [reason, text] : {std::pair(kClosedPort, "it accepts no connection on port "),
                                     {kUnhealthySinceStart, "unhealthy since its start"},
                                     {kStatusTooLarge, "the status is too large to be stored"},
                                     {kNoNode, "no suitable node"}}) {
    EXPECT_EQ(TextOf(reason), text);
    EXPECT_EQ(ReasonOfError(text), reason) << text;
  }
  EXPECT_EQ(ReasonOfMessage("restarted 2 times without a manager"), kRestartedLocally);
  EXPECT_EQ(ReasonOfMessage("started late"), kOther);
  EXPECT_EQ(ReasonOfError("started"), kOther);
}

TEST(TaskStatusTest, ATaskIsUnreadyOnlyInTheStateOfItsReason) {
  const std::string closed = "it accepts no connection on port 80 of its domain";
  EXPECT_TRUE(AwaitsPort(pb::RUNNING, closed));
  EXPECT_TRUE(IsUnready(pb::RUNNING, closed));
  EXPECT_FALSE(IsUnready(pb::FAILED, closed));
  EXPECT_TRUE(IsUnready(pb::STARTING, "unhealthy since its start"));
  EXPECT_FALSE(IsUnready(pb::FAILED, "unhealthy since its start"));
  EXPECT_TRUE(IsUnready(pb::RUNNING, TextOf(TaskReason::kUnhealthyButKept)));
}

TEST(TaskStatusTest, IdlePortsAreReadFromTheirMessageOnly) {
  EXPECT_EQ(TextOf(TaskReason::kIdlePorts) + PortsText({443, 80}),
            "started; nothing listens on port 80, 443");
  EXPECT_EQ(IdlePortsOf("started; nothing listens on port 80, x, , 70000, 443"), (Ports{80, 443}));
  EXPECT_EQ(IdlePortsOf("restarted 2 times"), Ports());
}

TEST(TaskStatusTest, AnExitKeepsItsCodeAndCause) {
  using enum TaskReason;
  for (const auto& [written, code, reason, text] :
       {std::tuple(ExitError(-1), -1, kOther, "task: non-zero exit (-1)"),
        {OutOfMemoryError(137, true), 137, kOutOfMemory,
         "task: non-zero exit (137): out of memory"},
        {OutOfMemoryError(1, false), 1, kOutOfMemory,
         "task: non-zero exit (1): one of its processes was killed earlier: out of memory"}}) {
    EXPECT_EQ(written, text);
    EXPECT_EQ(ExitOf(text).value().code, code);
    EXPECT_EQ(ReasonOfError(written + ", its limit is 8 MiB"), reason);
  }
  EXPECT_EQ(ExitOf("task: non-zero exit (2): no such file").value().details, "no such file");
  EXPECT_EQ(ExitOf("task: non-zero exit (2)").value().details, "");
  EXPECT_FALSE(ExitOf("task: non-zero exit ("));
}

TEST(TaskStatusTest, QuotedHealthOutputIsNoReason) {
  EXPECT_EQ(ReasonOfError("unhealthy; the last health check said: out of memory"),
            TaskReason::kOther);
  const char* error =
      "unhealthy since its start; the last health check said: waiting for volume db";
  EXPECT_EQ(ReasonOfError(error), TaskReason::kUnhealthySinceStart);
  EXPECT_FALSE(DataWaitOf(error));
}

TEST(TaskStatusTest, EveryWaitForDataIsRecognised) {
  using enum DataObstacle;
  struct Case {
    std::string written;
    DataObstacle obstacle;
    std::string text;
    std::string writer_id = {};
    bool is_brief = false;
  };
  const std::string on_node = "waiting for volume db on node n1";
  const Case cases[] = {
      {DataWaitText("/srv"), kOther, "waiting for folder /srv"},
      {DataWaitText("db", "n1"), kOther, on_node},
      {DataWaitText("db", "n1", kNodePaused), kNodePaused, on_node + ", which is paused"},
      {DataWaitText("db", "n1", kNodeDrained), kNodeDrained, on_node + ", which is drained"},
      {DataWaitText("db", "n1", kNodeDown), kNodeDown, on_node + ", which is down"},
      {DataWaitText("db", "n1", kNodeRemoved), kNodeRemoved, on_node + ", which was removed"},
      {WriterWaitText("/srv", "t1", "db.1"), kOther,
       "waiting for folder /srv, which is written by task t1 (db.1)", "t1", true},
      {WriterWaitText("db", "t1", "db.1", true), kOther,
       "waiting for volume db, which is written by task t1 (db.1) on a silent node", "t1"},
      {OperationWaitText("db", "copied"), kOther, "waiting for volume db, which is being copied"},
      {SnapshotWaitText("db"), kOther, "waiting for a snapshot of volume db", "", true},
  };
  for (const Case& one : cases) {
    SCOPED_TRACE(one.text);
    EXPECT_EQ(one.written, one.text);
    EXPECT_EQ(DataWaitOf(one.text).value().is_brief, one.is_brief);
    const std::string error = "no suitable node (1 node is down); " + one.text + ": any advice";
    const DataWait wait = DataWaitOf(error).value();
    EXPECT_EQ(wait.obstacle, one.obstacle);
    EXPECT_EQ(wait.text, one.text + ": any advice");
    EXPECT_EQ(wait.writer_id, one.writer_id);
    EXPECT_TRUE(QuotesDataWait("db.1: " + one.text));
  }
}

TEST(TaskStatusTest, AnUpdateNamesOneWaitingTask) {
  const std::string message = WithWaitingTask(WithWaitingTask("updating", "a.1"), "a.2");
  EXPECT_EQ(message, "updating; waiting for a node for a.2");
  EXPECT_EQ(WithWaitingTask(message, ""), "updating");
}

TEST(NodeStatusTest, EachReasonHasItsReleasedText) {
  using enum NodeReason;
  const std::string moved = "has not connected since the manager's address has changed";
  pb::Node node;
  for (const auto& [reason, cause, text] :
       {std::tuple<NodeReason, std::string, std::string>(kMissedMove, "", moved),
        {kSilent, moved, "; its tasks are kept until others serve"},
        {kMassLoss, "heartbeat failure",
         "; most nodes fell silent at once, so its tasks are kept until other nodes can take them"},
        {kReturned, "",
         "connected again; it takes new tasks once the other silent nodes have had time to return"},
        {kAwaitedAfterRestore, "",
         "has not connected since the restore; if it is lost, `swarmctl node drain` moves its "
         "tasks now"}}) {
    EXPECT_EQ(TextOf(reason, cause), cause + text);
    node.mutable_status()->set_message(cause + text);
    node.mutable_status()->set_state(pb::NodeStatus::DOWN);
    EXPECT_EQ(ReasonOfNode(node), reason) << text;
    EXPECT_EQ(HasMissedMove(node), reason == kMissedMove || cause == moved) << text;
    node.mutable_status()->set_state(pb::NodeStatus::UNKNOWN);
    EXPECT_EQ(ReasonOfNode(node), cause.empty() ? reason : kOther) << text;
  }
  EXPECT_EQ(RefusedCloneSession(), "refused-clone");
}

TEST(RebootTest, NodesTasksAndBootsTellOfIt) {
  pb::NodeDescription node;
  EXPECT_FALSE(IsRebooting(node));
  AnnounceReboot(&node);
  EXPECT_EQ(node.engine().labels().at("swarm.shutting-down"), "true");
  EXPECT_TRUE(IsRebooting(node));

  pb::TaskStatus status;
  AnnounceReboot(&status);
  Task task;
  task.status.message = status.message();
  EXPECT_FALSE(EndedInReboot(task));
  task.status.state = pb::SHUTDOWN;
  EXPECT_TRUE(EndedInReboot(task));

  EXPECT_FALSE(HasRebooted("a", "a"));
  EXPECT_TRUE(HasRebooted("a", "b"));
}

}  // namespace
}  // namespace swarm::conditions
