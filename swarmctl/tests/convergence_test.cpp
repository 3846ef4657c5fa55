// When a service is as asked for, when it never will be, and what is shown meanwhile.
#include "wait/convergence.h"

#include "fake_manager.h"
#include "objects.h"
#include "output/display.h"

namespace swarm::ctl {
namespace {

// The tasks are up to date, unless they have a specification of their own.
Observation Seen(const std::string& service, const std::vector<std::string>& tasks) {
  Observation out;
  out.service = Make<pb::Service>(service);
  for (const std::string& text : tasks) {
    auto task = Make<pb::Task>(text);
    task.set_service_id("s");
    if (!task.has_spec()) *task.mutable_spec() = out.service.spec().task();
    *task.mutable_service_annotations() = out.service.spec().annotations();
    out.tasks.push_back(std::make_shared<Task>(TaskFromProto(task)));
  }
  return out;
}

std::string Outdated(const std::string& task) { return task + " spec { force_update: 7 }"; }

void SetDown(const std::string& node, Observation* seen) {
  seen->nodes[node] =
      std::make_shared<pb::Node>(Make<pb::Node>("id: '" + node + "' status { state: DOWN }"));
}

constexpr const char* kTwo = R"(id: "s" spec { annotations { name: "web" }
                                               replicated { replicas: 2 } })";
constexpr const char* kFirstRuns =
    R"(id: "1" slot: 1 node_id: "n" desired_state: RUNNING status { state: RUNNING })";
constexpr const char* kSecondRuns =
    R"(id: "2" slot: 2 node_id: "n" desired_state: RUNNING status { state: RUNNING })";
constexpr const char* kSecondStarts =
    R"(id: "2" slot: 2 node_id: "n" desired_state: RUNNING status { state: STARTING })";

// Returns the tracker after it has seen the same for this long.
Tracker After(Duration time, const Observation& seen,
              const Tracker::Options& options = {.most_failures = 5, .fresh = true}) {
  Tracker tracker(options);
  tracker.Advance(seen, SteadyTime(), WallTime());
  tracker.Advance(seen, SteadyTime() + time, WallTime());
  return tracker;
}

Progress Once(const Observation& seen) { return After({}, seen).progress(); }
bool IsReached(const Observation& seen) { return After({}, seen).stage() >= Stage::kReached; }
std::string FailureOf(const Observation& seen) {
  return After(std::chrono::seconds(2), seen).failure();
}

TEST(ConvergenceTest, CountsWhatRuns) {
  const Observation some = Seen(kTwo, {kFirstRuns, kSecondStarts});
  EXPECT_EQ(ProgressText(Once(some)), "1/2 running, 1 starting");
  EXPECT_FALSE(IsReached(some));
  EXPECT_TRUE(IsReached(Seen(kTwo, {kFirstRuns, kSecondRuns})));
  EXPECT_EQ(ProgressText(Once(Seen(kTwo, {}))), "0/2 running, 2 to be created");
}

TEST(ConvergenceTest, OutdatedAndStoppingTasksAreLeft) {
  Observation seen = Seen(kTwo, {kFirstRuns, kSecondRuns,
                                 R"(id: "old" slot: 1 node_id: "m" desired_state: SHUTDOWN
                                    status { state: RUNNING })"});
  EXPECT_EQ(ProgressText(Once(seen)), "2/2 running, 1 to be stopped");
  EXPECT_FALSE(IsReached(seen));
  SetDown("m", &seen);
  EXPECT_TRUE(IsReached(seen)) << "what a node that is down reports is old";
  SetDown("n", &seen);
  EXPECT_EQ(Once(seen).done, 0U) << "also of tasks that are kept there";
  seen = Seen(kTwo, {kFirstRuns, Outdated(kSecondRuns)});
  EXPECT_EQ(ProgressText(Once(seen)), "1/2 updated, 1 old still running") << "no outage";
  EXPECT_FALSE(IsReached(seen));
}

TEST(ConvergenceTest, ATaskIsDoneIfTheVerdictCallsItComplete) {
  const char* ended = R"(id: "2" slot: 2 desired_state: SHUTDOWN status { state: COMPLETE })";
  EXPECT_NE(FailureOf(Seen(kTwo, {kFirstRuns, ended})), "");
  for (const char* spec : {"annotations { labels { key: 'swarm.may-complete' value: 'true' } }",
                           "task { restart { condition: NONE } }"}) {
    const std::string service =
        std::string("id: 's' spec { replicated { replicas: 2 } ") + spec + "}";
    const Observation seen = Seen(service, {kFirstRuns, ended});
    EXPECT_EQ(ProgressText(Once(seen)), "2/2 running or completed") << spec;
    EXPECT_TRUE(IsReached(seen)) << spec;
    EXPECT_FALSE(IsReached(Seen(service, {kFirstRuns, Outdated(ended)}))) << spec;
  }
}

TEST(ConvergenceTest, AnUpdateDecidesItself) {
  const auto with = [](const std::string& update, Aim aim = Aim::kSpec) {
    return After(
        {},
        Seen(std::string(kTwo) + " update_status { " + update + " }", {kFirstRuns, kSecondRuns}),
        {aim});
  };
  EXPECT_EQ(with("state: UPDATING").stage(), Stage::kUnderWay);
  EXPECT_EQ(with("state: COMPLETED").stage(), Stage::kSettled);
  EXPECT_EQ(with("state: PAUSED message: \"task 2 failed\"").failure(),
            "the update is paused: task 2 failed");
  EXPECT_EQ(with("state: ROLLBACK_COMPLETED message: \"m\"").failure(),
            "the service was rolled back: m");
  EXPECT_EQ(with("state: ROLLBACK_COMPLETED message: \"m\"", Aim::kRollback).failure(), "");
  EXPECT_EQ(with("state: ROLLBACK_PAUSED", Aim::kRollback).failure(), "the rollback is paused");
}

TEST(ConvergenceTest, AnAtomicReleaseMonitorsACompletedUpdateForFiveSeconds) {
  const Observation seen =
      Seen(std::string(kTwo) + " update_status { state: COMPLETED }", {kFirstRuns, kSecondRuns});
  EXPECT_EQ(After(std::chrono::seconds(4), seen, {.monitors = true}).stage(), Stage::kReached);
  EXPECT_EQ(After(std::chrono::seconds(5), seen, {.monitors = true}).stage(), Stage::kSettled);
}

TEST(ConvergenceTest, ATaskThatKeepsFailingEndsTheHope) {
  Tracker tracker({.most_failures = 3, .fresh = true});
  for (int i = 1; i <= 3; ++i) {
    EXPECT_EQ(tracker.failure(), "");
    tracker.Advance(
        Seen(kTwo,
             {kFirstRuns, "id: \"f" + std::to_string(i) +
                              R"pb(" slot: 2 node_id: " n " desired_state: SHUTDOWN
                                   status { state: FAILED err: "task: non-zero exit (1)" })pb"}),
        {}, {});
  }
  EXPECT_EQ(tracker.failure(), "web.2 failed 3 times: task: non-zero exit (1)");
}

TEST(ConvergenceTest, SuccessorsThatKeepFailingEndTheWaitWhileTheOldTaskServes) {
  for (const bool drain : {false, true}) {
    const Observation seen = Seen(std::string(kTwo) + " update_status { state: COMPLETED }",
                                  {kFirstRuns, drain ? kSecondRuns : Outdated(kSecondRuns),
                                   R"(id: "f" slot: 2 node_id: "m" desired_state: SHUTDOWN
                                meta { created_at { seconds: 1 } }
                                status { state: REJECTED err: "no image" })"});
    EXPECT_EQ(After({}, seen, {.most_failures = 1, .fresh = true}).failure(),
              "web.2 failed once: no image")
        << drain;
  }
}

TEST(ConvergenceTest, WhatFailedBeforeAnUpdateDoesNotCount) {
  const auto seen = Seen(kTwo, {R"(id: "f" slot: 2 node_id: "n" desired_state: SHUTDOWN
                                   status { state: FAILED err: "x" })",
                                kFirstRuns, kSecondStarts});
  EXPECT_EQ(After({}, seen, {.most_failures = 1}).failure(), "");
  EXPECT_EQ(After({}, seen, {.most_failures = 1, .fresh = true}).failure(), "web.2 failed once: x");
}

TEST(ConvergenceTest, SaysWhyATaskIsNotStartedAgain) {
  const auto seen = Seen(kTwo, {kFirstRuns, R"(id: "f" slot: 2 node_id: "n" desired_state: SHUTDOWN
                                      status { state: COMPLETE message: "finished" })"});
  EXPECT_EQ(After({}, seen).failure(), "") << "its successor may come in a moment";
  EXPECT_EQ(FailureOf(seen),
            "web.2: its command exits with code 0 instead of staying up (its restart policy does "
            "not start it again)");
}

TEST(ConvergenceTest, ATaskThatWasNeverHealthyGetsTheWholeTime) {
  const auto seen = Seen(kTwo, {kFirstRuns, R"(id: "2" slot: 2 node_id: "n" desired_state: RUNNING
      status { state: STARTING err: "unhealthy since its start" })"});
  EXPECT_EQ(FailureOf(seen), "");
  EXPECT_EQ(After(std::chrono::hours(1), seen).failure(), "");
}

TEST(ConvergenceTest, ACrashLoopWhoseTasksRunNowConvergesWithANote) {
  const std::string failed = " slot: 2 desired_state: SHUTDOWN status { state: FAILED err: 'x' }";
  const Tracker tracker =
      After(std::chrono::seconds(2),
            Seen(kTwo, {kFirstRuns, kSecondRuns, "id: 'a'" + failed, "id: 'b'" + failed}));
  EXPECT_EQ(tracker.stage(), Stage::kSettled);
  EXPECT_EQ(tracker.note(),
            "its tasks are running now, but it is still marked as failing: keeps crashing: x");
}

TEST(ConvergenceTest, TellsWhatTroublesATask) {
  const auto progress =
      Once(Seen(kTwo, {kFirstRuns, R"pb(id: "p"
                                        slot: 2
                                        desired_state: RUNNING
                                        status {
                                          state: PENDING
                                          err: "no suitable node (insufficient resources on 1 node)"
                                        })pb"}));
  ASSERT_EQ(progress.troubles.size(), 1U);
  EXPECT_EQ(progress.troubles[0], "web.2: no suitable node (insufficient resources on 1 node)");
}

TEST(ConvergenceTest, TellsOneReasonOnceAndOfNewTasksToo) {
  const auto task = [](const std::string& slot, const std::string& state, const std::string& err) {
    return "id: \"" + slot + "\" slot: " + slot +
           " desired_state: RUNNING status { state: " + state + " err: \"" + err + "\" }";
  };
  const auto progress =
      Once(Seen(kTwo, {task("1", "NEW", "no address left"), task("2", "NEW", "no address left"),
                       task("3", "PENDING", "no suitable\\n  node\\n")}));
  EXPECT_EQ(progress.troubles, (std::vector<std::string>{"web.1 and 1 more: no address left",
                                                         "web.3: no suitable node"}));
}

TEST(ConvergenceTest, ARollbackNamesTheTaskThatFailed) {
  const std::string global = R"(id: "s" spec { annotations { name: "g" } global {} })";
  const char* runs = R"(id: "1" node_id: "n1" desired_state: RUNNING status { state: RUNNING })";
  Tracker tracker({.most_failures = 5});
  tracker.Advance(Seen(global, {runs}), {}, {});
  tracker.Advance(Seen(global + R"( update_status { state: ROLLBACK_COMPLETED
                                                    message: "rollback completed" })",
                       {runs, Outdated(R"(id: "2" node_id: "n1" desired_state: SHUTDOWN
                                             status { state: FAILED err: "exit code 3" })")}),
                  {}, {});
  EXPECT_EQ(tracker.failure(), "the service was rolled back: g.n1: exit code 3");
}

TEST(ConvergenceTest, APauseNamesTheFailedTaskAndNotItsId) {
  const Observation seen = Seen(
      std::string(kTwo) + R"( update_status { state: PAUSED message: "due to failure of task 2" })",
      {kFirstRuns, R"(id: "2" slot: 2 node_id: "n" desired_state: SHUTDOWN
                      status { state: FAILED err: "exit code 3" })"});
  for (const bool fresh : {false, true}) {
    EXPECT_EQ(After({}, seen, {.fresh = fresh}).failure(),
              "the update is paused: web.2: exit code 3");
  }
}

TEST(ConvergenceTest, JobsComplete) {
  const char* job = R"(id: "s" spec { annotations { name: "j" }
                       replicated_job { total_completions: 2 max_concurrent: 1 } }
                       job_status { job_iteration { index: 1 } })";
  const char* done = R"(id: "a" slot: 0 node_id: "n" job_iteration { index: 1 }
                        desired_state: COMPLETE status { state: COMPLETE })";
  const char* before = R"(id: "b" slot: 1 node_id: "n" job_iteration {}
                          desired_state: COMPLETE status { state: COMPLETE })";
  EXPECT_EQ(ProgressText(Once(Seen(job, {done, before}))), "1/2 completed, 1 to be created");
  const char* last = R"(id: "c" slot: 1 node_id: "n" job_iteration { index: 1 }
                        desired_state: COMPLETE status { state: COMPLETE })";
  EXPECT_EQ(After({}, Seen(job, {done, before, last})).stage(), Stage::kSettled) << "and stay so";
  // Waits to be started again.
  const char* held = R"(id: "d" slot: 1 desired_state: READY job_iteration { index: 1 }
                        meta { created_at { seconds: 1 } })";
  const char* failed = R"(id: "c" slot: 1 node_id: "n" job_iteration { index: 1 }
                          desired_state: SHUTDOWN status { state: FAILED err: "exit code 3" })";
  EXPECT_EQ(FailureOf(Seen(job, {done, failed, held})), "");
  EXPECT_EQ(FailureOf(Seen(job, {done, failed})),
            "j.1: exit code 3 (its restart policy does not start it again)");
}

TEST(ConvergenceTest, AJobOnEachNodeDoesNotWaitForNodesThatAreAway) {
  const char* job = R"(id: "s" spec { annotations { name: "j" } global_job {} } job_status {})";
  const char* done = R"(id: "a" node_id: "n1" job_iteration {}
                        desired_state: COMPLETE status { state: COMPLETE })";
  const char* runs = R"(id: "b" node_id: "n2" job_iteration {}
                        desired_state: COMPLETE status { state: RUNNING })";
  Observation seen = Seen(job, {done, runs});
  EXPECT_EQ(ProgressText(Once(seen)), "1/2 completed, 1 running");
  SetDown("n2", &seen);
  EXPECT_TRUE(IsReached(seen));
  const char* failed = R"(id: "c" node_id: "n3" job_iteration {}
                          desired_state: SHUTDOWN status { state: FAILED err: "exit code 3" })";
  EXPECT_FALSE(IsReached(Seen(job, {done, failed})));
  EXPECT_EQ(FailureOf(Seen(job, {done, failed})),
            "j.n3: exit code 3 (its restart policy does not start it again)");
}

TEST(ConvergenceTest, GlobalServicesWantWhatTheyHave) {
  const char* global = R"(id: "s" spec { annotations { name: "g" } global {} })";
  const char* here = R"(id: "1" node_id: "n1" desired_state: RUNNING status { state: RUNNING })";
  const char* there = R"(id: "2" node_id: "n2" desired_state: RUNNING status { state: READY })";
  EXPECT_EQ(ProgressText(Once(Seen(global, {here, there}))), "1/2 running, 1 ready");
  EXPECT_TRUE(IsReached(Seen(global, {here})));
  EXPECT_EQ(After({}, Seen(global, {here})).note(), "");
  EXPECT_NE(After({}, Seen(global, {})).note(), "") << "that no node takes it may be a mistake";
  Observation kept = Seen(global, {here, Outdated(R"(id: "2" node_id: "n2" desired_state: RUNNING
      spec_version { index: 3 } status { state: RUNNING })")});
  SetDown("n2", &kept);
  EXPECT_TRUE(IsReached(kept)) << "nobody can update the task of a node that is down";
}

TEST(DisplayTest, DrawsABlockAgainInPlace) {
  Display display("web", 60);
  EXPECT_EQ(display.Show(Once(Seen(kTwo, {kFirstRuns, kSecondStarts}))),
            "\r\x1b[Kweb: 1/2 running, 1 starting\n"
            "\r\x1b[K  running     [###############...............] 1\n"
            "\r\x1b[K  starting    [---------------...............] 1\n");
  EXPECT_EQ(display.Show(Once(Seen(kTwo, {kFirstRuns, kSecondRuns}))),
            "\x1b[3A\r\x1b[Kweb: 2/2 running\n"
            "\r\x1b[K  running     [##############################] 2\n"
            "\x1b[J");
  EXPECT_EQ(display.Show(Once(Seen(kTwo, {kFirstRuns, kSecondRuns}))), "") << "as it is shown";
}

TEST(DisplayTest, LinesFitTheTerminalAndCannotControlIt) {
  Display display("web", 20);
  EXPECT_EQ(display.Note("\x1b[2J and a line that is far too long"),
            "\r\x1b[Kweb: \\x1b[2J and a\u2026\n");
}

TEST(DisplayTest, AReasonTakesTheLinesItNeeds) {
  Display display("web", 30);
  Progress progress;
  progress.word = "running";
  progress.troubles = {"web.1: no suitable node (insufficient resources on 3 nodes)"};
  EXPECT_EQ(display.Show(progress),
            "\r\x1b[Kweb: 0/0 running\n"
            "\r\x1b[K  web.1: no suitable node\n"
            "\r\x1b[K    (insufficient resources\n"
            "\r\x1b[K    on 3 nodes)\n");
}

TEST(DisplayTest, ElsewhereEachChangeIsALine) {
  Display display("web", 0);
  const Progress progress = Once(Seen(kTwo, {kFirstRuns, kSecondStarts}));
  EXPECT_EQ(display.Show(progress), "web: 1/2 running, 1 starting\n");
  EXPECT_EQ(display.Show(progress), "");
}

// Commands with --wait against a manager whose service goes on while they look.
class WaitTest : public CommandTest {
 protected:
  void SetUp() override {
    pb::CreateServiceResponse created;
    *created.mutable_service() = Make<pb::Service>(kTwo);
    Answer("CreateService", created);
    manager_->answers["GetService"] = [this](const Payload&) -> Result<Payload> {
      if (looks_.empty()) return Status(Code::kNotFound, "service s not found");
      pb::GetServiceResponse out;
      *out.mutable_service() = looks_.front().service;
      return Payload::Of(out);
    };
    manager_->answers["ListTasks"] = [this](const Payload&) -> Result<Payload> {
      pb::ListTasksResponse out;
      for (const TaskPtr& task : looks_.front().tasks) TaskToProto(*task, out.add_tasks());
      return Payload::Of(out);
    };
    Answer("ListNodes", pb::ListNodesResponse());
    paused_ = [this] {
      if (looks_.size() > 1) looks_.pop_front();
      return true;
    };
  }
  Outcome Create(std::vector<std::string> flags) {
    flags.insert(flags.begin(), {"service", "create", "--name", "web", "--image", "i", "--wait"});
    return Run(flags);
  }
  std::deque<Observation> looks_;  // what the manager tells, one after the other
};

TEST_F(WaitTest, EndsOnceEverythingRunsAndGoesOnRunning) {
  looks_ = {Seen(kTwo, {}), Seen(kTwo, {kFirstRuns, kSecondStarts}),
            Seen(kTwo, {kFirstRuns, kSecondRuns})};
  const Outcome outcome = Create({});
  EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
  EXPECT_EQ(outcome.out, "s\n") << "scripts read the id";
  EXPECT_EQ(outcome.err,
            "web: 0/2 running, 2 to be created\nweb: 1/2 running, 1 starting\nweb: 2/2 running\n"
            "web: converged\n");
  EXPECT_GE(steady_.time_since_epoch(), std::chrono::seconds(2));
}

TEST_F(WaitTest, FailsWithTheErrorOfTheTask) {
  for (int i = 0; i < 9; ++i) {
    looks_.push_back(Seen(kTwo, {kFirstRuns,
                                 "id: \"f" + std::to_string(i) +
                                     R"(" slot: 2 node_id: "n" desired_state: SHUTDOWN
                                    status { state: REJECTED err: "No such image: i" })",
                                 R"(id: "next" slot: 2 desired_state: READY meta { created_at {
                                    seconds: 9 } } status { state: READY })"}));
  }
  const Outcome outcome = Create({"--max-failures", "4"});
  EXPECT_EQ(outcome.exit_code, 255);
  EXPECT_TRUE(outcome.err.ends_with(
      "Error: service web does not converge: web.2 failed 4 times: No such image: i\n"))
      << outcome.err;
  EXPECT_NE(outcome.err.find("(web.2: No such image: i)"), std::string::npos) << outcome.err;
}

TEST_F(WaitTest, GivesUpWhenTheTimeIsOver) {
  looks_ = {Seen(kTwo, {kFirstRuns, R"(id: "p" slot: 2 desired_state: RUNNING
                                      status { state: PENDING err: "no suitable node" })"})};
  const Outcome outcome = Create({"--timeout", "30s"});
  EXPECT_EQ(outcome.exit_code, 255);
  EXPECT_TRUE(
      outcome.err.ends_with("Error: service web is not ready yet: 1/2 running, 1 pending; "
                            "web.2: no suitable node\n"
                            "timed out after 30s (--timeout)\n"))
      << outcome.err;
  EXPECT_EQ(steady_.time_since_epoch(), std::chrono::seconds(30));
}

TEST_F(WaitTest, LeavesTheServiceAloneWhenInterrupted) {
  looks_ = {Seen(kTwo, {kFirstRuns, kSecondStarts})};
  paused_ = [] { return false; };
  EXPECT_TRUE(Create({}).err.ends_with(
      "Error: no longer waiting for service web, which continues in the background: 1/2 running, 1 "
      "starting\n"));
}

TEST_F(WaitTest, NoticesThatTheServiceIsGone) {
  looks_ = {Seen(kTwo, {})};
  paused_ = [this] {
    looks_.clear();
    return true;
  };
  EXPECT_TRUE(Create({}).err.ends_with(
      "Error: service web was removed while the command was waiting for it\n"));
}

TEST_F(WaitTest, StandsAManagerThatIsAwayForAWhile) {
  looks_ = {Seen(kTwo, {kFirstRuns, kSecondRuns})};
  const auto answer = manager_->answers["GetService"];
  int calls = 0;
  manager_->answers["GetService"] = [&calls, answer](const Payload& request) -> Result<Payload> {
    if (++calls < 5) return Status(Code::kUnavailable, "no leader");
    return answer(request);
  };
  const Outcome outcome = Create({});
  EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
  EXPECT_TRUE(outcome.err.starts_with("web: waiting for a manager to answer\nweb: 2/2 running\n"));
  manager_->answers["GetService"] = [](const Payload&) -> Result<Payload> {
    return Status(Code::kUnavailable, "no leader");
  };
  EXPECT_NE(Create({}).err.find("Error: no leader"), std::string::npos);
}

TEST_F(WaitTest, ContinuesWhileTheManagersBrieflyLackAMajority) {
  looks_ = {Seen(kTwo, {kFirstRuns, kSecondRuns})};
  const auto answer = manager_->answers["GetService"];
  int calls = 0;
  manager_->answers["GetService"] = [&calls, answer](const Payload& request) -> Result<Payload> {
    if (++calls >= 5) return answer(request);
    return Status(Code::kUnknown, "The swarm does not have a leader.", Cause::kNoLeader);
  };
  const Outcome outcome = Create({});
  EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
}

TEST_F(WaitTest, RemovalWaitsUntilNothingRuns) {
  Answer("RemoveService", pb::RemoveServiceResponse());
  looks_ = {Seen(kTwo, {kFirstRuns, kSecondRuns}), Seen(kTwo, {kFirstRuns}), Seen(kTwo, {})};
  const Outcome outcome = Run({"service", "rm", "web", "--wait"});
  EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
  EXPECT_EQ(outcome.out, "web\n");
  EXPECT_EQ(outcome.err,
            "web: 2 to be stopped\nweb: 1 to be stopped\nweb: nothing left to stop\n"
            "web: removed\n");
}

TEST(ConvergenceTest, ShowsWhatExecutorsAreDoing) {
  const Progress progress = Once(Seen(kTwo, {kSecondStarts, R"(id: "1" slot: 1 node_id: "n"
      desired_state: RUNNING status { state: PREPARING message: "pulling nginx: 40%" })"}));
  EXPECT_EQ(Display("web", 0).Show(progress),
            "web: 0/2 running, 1 starting, 1 preparing (web.1: pulling nginx: 40%)\n");
  EXPECT_NE(Display("web", 80).Show(progress).find("  web.1: pulling nginx: 40%\n"),
            std::string::npos);
}

}  // namespace
}  // namespace swarm::ctl
