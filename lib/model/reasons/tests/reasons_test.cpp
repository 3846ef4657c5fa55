// The texts in these tests are those that released nodes send and that clusters have stored.
#include "reasons/reasons.h"

#include <gtest/gtest.h>

namespace swarm::reasons {
namespace {

TEST(ReasonsTest, OnlyTheExecutorsMarkerMeansOutOfMemory) {
  EXPECT_EQ(OutOfMemoryError(137, true), "task: non-zero exit (137): out of memory");
  EXPECT_EQ(ReasonOfError(OutOfMemoryError(137, true) + ", its limit is 8 MiB"),
            TaskReason::kOutOfMemory);
  EXPECT_EQ(ReasonOfError(OutOfMemoryError(1, false)), TaskReason::kOutOfMemory);
  EXPECT_EQ(ReasonOfError("task: non-zero exit (1)"), TaskReason::kOther);
  EXPECT_EQ(ReasonOfError("task: non-zero exit ("), TaskReason::kOther);
  EXPECT_EQ(ReasonOfError("unhealthy; the last health check said: out of memory"),
            TaskReason::kOther);
}

TEST(ReasonsTest, QuotedHealthOutputIsNotReadAsAWaitForData) {
  const std::string said = "; the last health check said: waiting for volume db";
  EXPECT_EQ(ReasonOfError(kUnhealthyPrefix + said), TaskReason::kUnhealthySinceStart);
  EXPECT_FALSE(DataWaitOf(kUnhealthyPrefix + said));
  EXPECT_EQ(ReasonOfError(DataWaitText("/srv") + ": any words"), TaskReason::kWaitsForData);
}

TEST(ReasonsTest, AWaitForDataNamesTheStateOfItsNode) {
  EXPECT_EQ(DataWaitText("db", "n1", DataObstacle::kNodeDown),
            "waiting for volume db on node n1, which is down");
  for (const DataObstacle obstacle :
       {DataObstacle::kOther, DataObstacle::kNodePaused, DataObstacle::kNodeDrained,
        DataObstacle::kNodeDown, DataObstacle::kNodeRemoved}) {
    const std::string text = DataWaitText("db", "n1", obstacle) + ": any advice";
    const std::string error = "no suitable node (1 node is down); " + text;
    const DataWait wait = DataWaitOf(error).value();
    EXPECT_EQ(wait.obstacle, obstacle);
    EXPECT_EQ(wait.text, text);
    EXPECT_EQ(wait.writer_id, "");
  }
}

TEST(ReasonsTest, AWaitForAWriterNamesThatTask) {
  const std::string brief = WriterWaitText("/srv", "t1", "db.1");
  EXPECT_EQ(brief, "waiting for folder /srv, which is written by task t1 (db.1)");
  EXPECT_EQ(DataWaitOf(brief).value().obstacle, DataObstacle::kWriter);
  EXPECT_TRUE(DataWaitOf(brief).value().is_brief);
  const std::string error = WriterWaitText("db", "t1", "db.1", true) + ": any advice";
  const DataWait wait = DataWaitOf(error).value();
  EXPECT_EQ(wait.obstacle, DataObstacle::kWriterOnSilentNode);
  EXPECT_EQ(wait.writer_id, "t1");
  EXPECT_FALSE(wait.is_brief);
}

}  // namespace
}  // namespace swarm::reasons
