// Logs as they are asked for and shown.
#include "tasks/logs.h"

#include <gmock/gmock.h>

#include "fake_manager.h"
#include "objects.h"
#include "output/words.h"
#include "swarmkit/v1/watch.pb.h"
#include "tasks/log_order.h"

namespace swarm::ctl {
namespace {

class LogsTest : public CommandTest {
 protected:
  void SetUp() override {
    Answer("GetService", Make<pb::GetServiceResponse>(
                             R"(service { id: "s" spec { annotations { name: "web" } } })"));
    Answer("GetTask", Make<pb::GetTaskResponse>(R"(task { id: "t" service_id: "s" slot: 1 })"));
    Answer("GetNode",
           Make<pb::GetNodeResponse>(R"(node { id: "n" description { hostname: "vm" } })"));
    manager_->stream.push_back(Payload::Of(Make<pb::SubscribeLogsMessage>(R"(
      messages { context { service_id: "s" node_id: "n" task_id: "t" } stream: LOG_STREAM_STDOUT
                 timestamp { seconds: 1600000000 nanos: 500000000 } data: "hi\n"
                 attrs { key: "a" value: "1" } attrs { key: "b" value: "2" } }
      messages { context { service_id: "s" node_id: "n" task_id: "t" } stream: LOG_STREAM_STDERR
                 data: "oh\n" })")));
  }
};

TEST_F(LogsTest, APipeAlsoGetsTheStandardError) {
  const Outcome outcome = Run({"service", "logs", "web", "--raw"});
  EXPECT_EQ(outcome.out, "oh\nhi\n");
  EXPECT_EQ(outcome.err, "");
}

TEST_F(LogsTest, TheLetterNIsTheTailOnlyBeforeACount) {
  const auto stream = std::make_shared<FakeStream>(manager_->stream, Status::Ok());
  manager_->streams["SubscribeLogs"] = [&stream] { return stream; };
  EXPECT_THAT(Run({"service", "logs", "-n", "web"}).out, testing::HasSubstr("t@n\u276f hi\n"));
  for (const auto& flags : {Split("-n 7", ' '), Split("-n7", ' '), Split("-tn 7", ' ')}) {
    std::vector<std::string> words = {"service", "logs", "web"};
    words.insert_range(words.begin() + 2, flags);
    EXPECT_EQ(Run(words).exit_code, 0);
    EXPECT_EQ((*stream->sent.back().As<pb::SubscribeLogsRequest>())->options().tail(), -8);
  }
}

TEST_F(LogsTest, ShowsWhoWroteOnWhichStream) {
  output_columns_ = 80;
  const Outcome outcome = Run({"service", "logs", "web"});
  EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
  EXPECT_EQ(outcome.out, "web.1@vm\u276f hi\n");
  EXPECT_EQ(outcome.err, "web.1@vm\u276f oh\n");
  EXPECT_EQ(Run({"-n", "svc", "log", "web"}).out, "t@n\u276f hi\n");
  EXPECT_EQ(Run({"task", "logs", "t"}).out, "web.1@vm\u276f hi\n");
}

TEST_F(LogsTest, ShowsTimesAndDetailsOrTheTextAlone) {
  output_columns_ = 80;
  EXPECT_EQ(Run({"service", "logs", "web", "-t", "--details"}).out,
            "2020-09-13T12:26:40.5Z web.1@vm\u276f a=1,b=2 hi\n");
  EXPECT_EQ(Run({"service", "logs", "web", "--raw"}).out, "hi\n");
}

TEST_F(LogsTest, ATerminalGetsColoursButNoCommands) {
  const std::string text = "\x1b]0;title\a\x1b[2J\x1b[1;31mr\u00f6d\tx\ry\u009bz\r\n";
  pb::SubscribeLogsMessage batch;
  batch.add_messages()->set_data(text);
  manager_->stream = {Payload::Of(batch)};
  EXPECT_EQ(Run({"service", "logs", "web", "--raw"}).out, text);
  output_columns_ = 80;
  EXPECT_EQ(Run({"service", "logs", "web", "--raw"}).out,
            "\\x1b]0;title\\a\\x1b[2J\x1b[1;31mr\u00f6d\tx\\ry\\u009bz\r\n\x1b[m");
}

TEST_F(LogsTest, OnlyTheFirstPieceOfALineHasABeginning) {
  manager_->stream = {Payload::Of(Make<pb::SubscribeLogsMessage>(R"(
    messages { context { node_id: "n" task_id: "t" } data: "long" }
    messages { context { node_id: "n" task_id: "t" } data: " line" }
    messages { context { node_id: "n" task_id: "t" } data: "\nnext" })"))};
  EXPECT_EQ(Run({"service", "logs", "web"}).out, "web.1@vm\u276f long line\nnext");
  EXPECT_EQ(Run({"service", "logs", "web", "--raw"}).out, "long line\nnext");
}

TEST_F(LogsTest, SeveralTasksAreShownInOrderOfTimeAndToldApart) {
  Answer("ListTasks", Make<pb::ListTasksResponse>(R"(
    tasks { id: "anoldtaskwithalongid" service_id: "s" slot: 1 meta { created_at { seconds: 1 } } }
    tasks { id: "new" service_id: "s" slot: 1 meta { created_at { seconds: 2 } } })"));
  manager_->stream = {Payload::Of(Make<pb::SubscribeLogsMessage>(R"(
    messages { context { node_id: "n" task_id: "new" } timestamp { seconds: 5 } data: "3\n" }
    messages { context { node_id: "n" task_id: "new" } timestamp { seconds: 4 } data: "4\n" })")),
                      Payload::Of(Make<pb::SubscribeLogsMessage>(R"(
    messages { context { node_id: "n" task_id: "anoldtaskwithalongid" }
               timestamp { seconds: 1 } data: "1\n" }
    messages { context { node_id: "n" task_id: "anoldtaskwithalongid" }
               timestamp { seconds: 2 } data: "2" })"))};
  EXPECT_EQ(Run({"service", "logs", "web"}).out,
            "web.1.anoldtaskwit@vm\u276f 1\nweb.1.anoldtaskwit@vm\u276f 2\n"
            "web.1@vm\u276f 3\nweb.1@vm\u276f 4\n")
      << "a clock that was set back does not turn round what one task wrote";
}

TEST_F(LogsTest, TheTailCountsForEachReplicaAndNotForEachOfItsTasks) {
  Answer("ListTasks", Make<pb::ListTasksResponse>(R"(
    tasks { id: "old" service_id: "s" slot: 1 status { state: FAILED } }
    tasks { id: "new" service_id: "s" slot: 1 meta { created_at { seconds: 2 } } }
    tasks { id: "two" service_id: "s" slot: 2 })"));
  manager_->stream = {Payload::Of(Make<pb::SubscribeLogsMessage>(R"(
    messages { context { task_id: "new" } timestamp { seconds: 4 } data: "4\n" }
    messages { context { task_id: "old" } timestamp { seconds: 2 } data: "2\n" }
    messages { context { task_id: "old" } timestamp { seconds: 3 } data: "3\n" }
    messages { context { task_id: "two" } timestamp { seconds: 1 } data: "1\n" })"))};
  EXPECT_EQ(Run({"service", "logs", "web", "--raw", "--tail", "2"}).out, "1\n3\n4\n");
  EXPECT_EQ(Run({"-n", "service", "logs", "web", "--raw", "--tail", "2"}).out, "1\n3\n4\n");
}

TEST_F(LogsTest, ReplicasThatNoLongerExistShareOneTail) {
  output_columns_ = 80;
  Answer("ListTasks", Make<pb::ListTasksResponse>(R"(tasks { id: "t" service_id: "s" slot: 1 })"));
  pb::SubscribeLogsMessage batch;
  for (const std::string slot : {"1", "2", "3"}) {
    pb::LogMessage* message = batch.add_messages();
    message->set_data("removed " + slot + "\n");
    message->mutable_context()->set_service_id("s");
    message->mutable_context()->set_task_id(slot);
    task_output::RemovedTask removed;
    removed.set_name("web." + slot);
    task_output::Attach(removed, message->mutable_context());
  }
  manager_->stream.push_back(Payload::Of(batch));
  EXPECT_EQ(Run({"service", "logs", "web", "--raw", "--tail", "1"}).out, "removed 3\nhi\n");
}

TEST(LogOrderTest, AnOldTaskOnASlowNodeAddsNothingToAFullTail) {
  LogOrder order;
  order.KeepOnlyLastOfReplica(1);
  const auto shown = [&order](const std::string& task, bool is_old) {
    pb::LogMessage message;
    message.mutable_context()->set_task_id(task);
    message.set_data("line\n");
    order.Add(std::move(message), {"web.1", is_old});
    return !order.Take().empty();
  };
  EXPECT_TRUE(shown("new", false));
  EXPECT_FALSE(shown("old", true));
  EXPECT_TRUE(shown("new", false));
}

TEST_F(LogsTest, TasksThatComeLaterNeedNoCallsWhereTheManagerReportsThem) {
  const auto watch = std::make_shared<LiveStream>();
  manager_->watches = {watch};
  watch->Tell(pb::WatchMessage());
  watch->Tell(Make<pb::WatchMessage>(R"(
    events { action: WATCH_ACTION_CREATE object { task { id: "t2" service_id: "s" slot: 2 } } })"));
  manager_->stream = {Payload::Of(Make<pb::SubscribeLogsMessage>(
      R"(messages { context { node_id: "n" task_id: "t2" } data: "new\n" })"))};
  manager_->calls.clear();
  EXPECT_EQ(Run({"service", "logs", "web", "-f"}).out, "web.2@vm\u276f new\n");
  EXPECT_EQ(manager_->calls["GetTask"], 0);
  const auto request = *Payload::FromBytes(watch->request).As<pb::WatchRequest>();
  ASSERT_EQ(request->entries_size(), 1);
  EXPECT_EQ(request->entries(0).filters(0).service_id(), "s");
}

TEST_F(LogsTest, SaysWhyTheStreamEnded) {
  manager_->stream_end = Status(Code::kUnknown, "node gone");
  EXPECT_EQ(Run({"service", "logs", "web"}).exit_code, 255);
  EXPECT_TRUE(Run({"service", "logs", "web"})
                  .err.ends_with("Error: failed receiving stream message: node gone\n"));
  manager_->stream.clear();
  EXPECT_EQ(Run({"service", "logs", "web"}).err, "Error: failed to subscribe to logs: node gone\n");
  manager_->stream_end = Status(Code::kUnknown, "warning: incomplete log stream");
  EXPECT_EQ(Run({"service", "logs", "web"}).err, "Error: incomplete log stream\n");
  manager_->stream_end = Status::Ok();
  EXPECT_EQ(Run({"service", "logs", "web"}).exit_code, 0) << "no tasks, no output";
  EXPECT_TRUE(Run({"service", "logs"}).err.starts_with("Error: missing service IDs\n"));
}

TEST(LogOptionsTest, CountsTheTailAsTheProtocolDoes) {
  EXPECT_EQ(*ParseTail("all"), 0);
  EXPECT_EQ(*ParseTail("0"), -1);
  EXPECT_EQ(*ParseTail("10"), -11);
  EXPECT_EQ(ParseTail("x").status().message(), "--tail must be a number of lines, or all: x");
}

TEST(LogOptionsTest, ReadsTimesAndDistances) {
  const WallTime now(std::chrono::seconds(1000));
  EXPECT_EQ(ParseSince("10m", now)->seconds(), 400);
  EXPECT_EQ(ParseSince("77", now)->seconds(), 77);
  EXPECT_EQ(ParseSince("2020-09-13T12:26:40Z", now)->seconds(), 1'600'000'000);
  const WallTime noon = ToWallTime(*ParseSince("2030-03-01T12:00:00Z", now));
  for (const auto& [text, meant] :
       std::map<std::string, std::string>{{"1d", "02-28T12:00"},
                                          {"2 Days ago", "02-27T12:00"},
                                          {"1w1h", "02-22T11:00"},
                                          {"5 minutes ago", "03-01T11:55"},
                                          {"3:10 UTC", "03-01T03:10"},
                                          {"23:50Z", "02-28T23:50"},
                                          {"yesterday utc", "02-28T00:00"},
                                          {"2030-01-31 12:00 +02:00", "01-31T10:00"}}) {
    const auto time = ParseSince(text, noon);
    ASSERT_TRUE(time.ok()) << text;
    EXPECT_EQ(AbsoluteTime(*time), "2030-" + meant + ":00Z") << text;
  }
  EXPECT_EQ(ParseUntil("2030-01-31", now)->seconds(), ParseSince("2030-02-01", now)->seconds());
  for (const char* wrong : {"soon", "", "utc", "2030-02-30", "25:00", "12:61", "99999w"})
    EXPECT_FALSE(ParseSince(wrong, now).ok()) << wrong;
}

}  // namespace
}  // namespace swarm::ctl
