#include "supervision.h"

#include <gmock/gmock.h>

#include <chrono>

#include "labels.h"

namespace swarm::engine_pool {
namespace {

using std::chrono::seconds;
using testing::ElementsAre;
using testing::IsEmpty;

class SupervisionTest : public testing::Test {
 protected:
  using Event = SupervisionEvent;
  using Act = SupervisionAction;

  std::vector<Act> Step(const Event& event) {
    SupervisionStep step = NextSupervision(state_, event, now_);
    state_ = std::move(step.state);
    delay_ = step.delay;
    return step.actions;
  }
  std::vector<Act> Inspected(const std::string& id) {
    return Step({.kind = Event::kProbed, .info = EngineInfo{id, "db7", "28"}});
  }
  void ReachAdmission() {
    EXPECT_THAT(Step({Event::kProbeDue}), ElementsAre(Act::kOpenProbe));
    EXPECT_THAT(Step({Event::kProbeOpened}), ElementsAre(Act::kInspect));
    EXPECT_THAT(Inspected("e1"), ElementsAre(Act::kAdmit));
  }
  void BecomeReady() {
    ReachAdmission();
    EXPECT_THAT(Step({Event::kAdmitted}), ElementsAre(Act::kStartWorker));
    EXPECT_THAT(Step({Event::kWorkerStarted}), ElementsAre(Act::kWait));
    EXPECT_THAT(Step({.kind = Event::kWorkerReady, .node_id = "n1"}),
                ElementsAre(Act::kLogReady, Act::kReport));
  }
  std::string Label(const char* name) const { return LabelsOf(state_).at(name); }

  const Status refused_{Code::kUnavailable, "connection refused"};
  SupervisionState state_;
  SteadyTime now_;
  Duration delay_{};
};

TEST_F(SupervisionTest, AnEngineThatAnswersBecomesANode) {
  EXPECT_THAT(LabelsOf(state_), IsEmpty());
  BecomeReady();
  EXPECT_EQ(
      LabelsOf(state_),
      (EngineRegistry::Labels{{kState, kReady}, {kReason, ""}, {kEngine, "e1"}, {kNode, "n1"}}));
}

TEST_F(SupervisionTest, EveryTwentiethProbeIsAnInspection) {
  BecomeReady();
  for (int i = 1; i <= 40; ++i) {
    EXPECT_THAT(Step({Event::kProbeDue}), ElementsAre(i % 20 == 0 ? Act::kInspect : Act::kPing));
    EXPECT_THAT(Step({Event::kProbed}), ElementsAre(Act::kWait));
    EXPECT_EQ(delay_, seconds(3));
  }
}

TEST_F(SupervisionTest, ProbesBackOffWhileTheEngineNeverAnswers) {
  for (const int pause : {2, 4, 8, 15, 15}) {
    EXPECT_THAT(Step({Event::kProbeDue}), ElementsAre(Act::kOpenProbe));
    Step({Event::kProbeOpened});
    EXPECT_EQ(Step({Event::kProbed, refused_}).back(), Act::kWait);
    EXPECT_EQ(delay_, seconds(pause));
    EXPECT_EQ(Label(kState), kPending);
  }
}

TEST_F(SupervisionTest, TheWorkerOutlastsAShortOutage) {
  BecomeReady();
  EXPECT_THAT(Step({Event::kProbed, refused_}),
              ElementsAre(Act::kLogReason, Act::kReport, Act::kWait));
  now_ += seconds(3);
  EXPECT_THAT(Step({Event::kProbed, refused_}), ElementsAre(Act::kReport, Act::kWait));
  EXPECT_EQ(Label(kState), kReady);
  EXPECT_EQ(Label(kReason), "connection refused");
  EXPECT_THAT(Step({Event::kProbeDue}), ElementsAre(Act::kInspect));
  EXPECT_THAT(Inspected("e1"), ElementsAre(Act::kReport, Act::kWait));
  EXPECT_EQ(Label(kReason), "");
}

TEST_F(SupervisionTest, TheWorkerEndsAfterFourSecondsAndTheNodeIsKept) {
  BecomeReady();
  Step({Event::kProbed, refused_});
  now_ += seconds(4);
  EXPECT_THAT(Step({Event::kProbed, refused_}),
              ElementsAre(Act::kEndWorker, Act::kCloseProbe, Act::kReport, Act::kWait));
  EXPECT_EQ(Label(kState), kLost);
  EXPECT_EQ(Label(kNode), "n1");
  EXPECT_THAT(Step({Event::kWorkerGone}), IsEmpty());
  BecomeReady();
}

TEST_F(SupervisionTest, AReplacedEngineGetsAWorkerOnlyAfterTheOldWorkerHasEnded) {
  BecomeReady();
  EXPECT_THAT(Inspected("e2"), ElementsAre(Act::kLogReplaced, Act::kEndWorker, Act::kWait));
  EXPECT_THAT(Inspected("e2"), ElementsAre(Act::kWait));
  Step({Event::kWorkerGone});
  EXPECT_THAT(Inspected("e2"), ElementsAre(Act::kAdmit));
}

TEST_F(SupervisionTest, ARemovedNodeIsNotBroughtBack) {
  BecomeReady();
  EXPECT_THAT(Step({Event::kWorkerFailed, {Code::kNotFound, "node not found"}}),
              ElementsAre(Act::kCloseProbe, Act::kEndWorker, Act::kLogReason, Act::kReport));
  EXPECT_EQ(Label(kReason), kNodeRemoved);
  EXPECT_THAT(Step({Event::kWorkerGone}), IsEmpty());
}

TEST_F(SupervisionTest, AStopWithoutAWorkerFinishesAtOnce) {
  EXPECT_THAT(Step({Event::kStop}), ElementsAre(Act::kCloseProbe, Act::kFinish));
  EXPECT_THAT(Step({Event::kProbeDue}), IsEmpty());
}

TEST_F(SupervisionTest, AStopDuringTheAdmissionStartsNoWorker) {
  ReachAdmission();
  EXPECT_THAT(Step({Event::kStop}), ElementsAre(Act::kCloseProbe));
  EXPECT_THAT(Step({Event::kAdmitted}), ElementsAre(Act::kFinish));
}

TEST_F(SupervisionTest, AStopWaitsForAWorkerThatIsStarting) {
  ReachAdmission();
  Step({Event::kAdmitted});
  EXPECT_THAT(Step({Event::kStop}), ElementsAre(Act::kCloseProbe));
  EXPECT_THAT(Step({Event::kWorkerStarted}), ElementsAre(Act::kEndWorker));
  EXPECT_THAT(Step({.kind = Event::kWorkerReady, .node_id = "n1"}), IsEmpty());
  EXPECT_THAT(Step({Event::kWorkerGone}), ElementsAre(Act::kFinish));
}

}  // namespace
}  // namespace swarm::engine_pool
