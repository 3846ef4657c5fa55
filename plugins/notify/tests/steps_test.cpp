// Tests when messages are sent, by running Alerts::Step and Outbox::Step together.
#include <gmock/gmock.h>

#include <functional>
#include <random>
#include <set>
#include <string>
#include <vector>

#include "alerts.h"
#include "outbox.h"

namespace swarm::notify {
namespace {

using namespace std::chrono_literals;

Alert Failing(const std::string& id) {
  return {"service/" + id + "/fails", id, "fails", "has recovered", 15s};
}

class StepsTest : public testing::Test {
 protected:
  // Steps every 2 s for `how_long`. `find_problems` gets the elapsed time, and returns the
  // findings.
  void Run(Duration how_long, const std::function<Findings(Duration)>& find_problems) {
    for (Duration passed{}; passed < how_long; passed += 2s, now_ += 2s) {
      const auto news = outbox_.Step(alerts_.Step(find_problems(passed), now_), now_);
      if (!news) continue;
      ++attempts_;
      if (webhook_down_) {
        outbox_.Failed(retry_after_, now_);
      } else {
        outbox_.Delivered(*news, now_);
        sent_.push_back(*news);
      }
    }
  }
  void Run(Duration how_long, const Findings& findings) {
    Run(how_long, [&](Duration) { return findings; });
  }
  void ChangeLeader() {
    alerts_ = {};
    outbox_ = Outbox(outbox_.reported());
    for (const auto& one : outbox_.reported()) alerts_.Resume(one.first);
  }

  const Findings healthy_ = {};
  const Findings failing_ = {{Failing("web")}, {}};
  Alerts alerts_;
  Outbox outbox_{ReportedAlerts()};
  SteadyTime now_;
  bool webhook_down_ = false;
  Duration retry_after_ = {};
  int attempts_ = 0;
  std::vector<News> sent_;
};

TEST_F(StepsTest, AShortFailureIsNotReported) {
  Run(10s, failing_);
  Run(1h, healthy_);
  EXPECT_EQ(attempts_, 0);
}

TEST_F(StepsTest, AnUrgentAlertDoesNotWaitBehindEarlierMessages) {
  Findings findings;
  while (sent_.size() < 8) {
    findings.alerts.push_back(Failing(std::to_string(findings.alerts.size())));
    for (const std::size_t sent = sent_.size(); sent_.size() == sent;) Run(2s, findings);
  }
  findings.alerts.push_back(Failing("late"));
  Run(30s, findings);
  ASSERT_EQ(sent_.size(), 8U);
  findings.alerts.emplace_back(Failing("node")).urgent = true;
  Run(30s, findings);
  EXPECT_EQ(sent_.size(), 9U);
}

TEST_F(StepsTest, ShortFailuresAddUp) {
  Run(1h, [&](Duration at) { return at % 20s < 8s ? failing_ : healthy_; });
  EXPECT_EQ(sent_.size(), 1U);
}

TEST_F(StepsTest, NoRecoveryIsReportedWhileHealthIsUnknown) {
  Run(1min, failing_);
  Run(1h, Findings{{}, {"service/web"}});
  EXPECT_EQ(sent_.size(), 1U);
  Run(30s, healthy_);
  ASSERT_EQ(sent_.size(), 2U);
  EXPECT_TRUE(sent_[1].ended.contains("service/web/fails"));
}

TEST_F(StepsTest, FlappingSendsFewMessagesAndEndsWithTheRecovery) {
  for (const std::chrono::seconds half : {20s, 30s, 60s, 180s, 600s, 1200s}) {
    sent_.clear();
    Run(24h, [&](Duration at) { return at % (2 * half) < half ? failing_ : healthy_; });
    Run(3h, healthy_);
    EXPECT_LE(sent_.size(), 8U) << half.count();
    ASSERT_GE(sent_.size(), 2U) << half.count();
    EXPECT_EQ(sent_.back().ended.size(), 1U);
    EXPECT_TRUE(outbox_.reported().empty());
  }
}

TEST_F(StepsTest, ServicesThatFailOneAfterAnotherShareMessages) {
  Run(10min, [](Duration at) {
    Findings findings;
    for (int i = 0; i < 1000 && i * 100ms <= at; ++i) {
      findings.alerts.push_back(Failing(std::to_string(i)));
    }
    return findings;
  });
  EXPECT_LE(sent_.size(), 5U);
  EXPECT_EQ(outbox_.reported().size(), 1000U);
}

TEST_F(StepsTest, AFloodOfServiceAlertsLeavesRoomForANodeAlert) {
  Findings flood;
  for (int i = 0; i < 10'000; ++i) flood.alerts.push_back(Failing(std::to_string(i)));
  Run(20s, flood);
  flood.alerts.push_back({"node/n1/down", "n1", "is down", "is ready", {}, true});
  Run(1min, flood);
  EXPECT_TRUE(outbox_.reported().contains("node/n1/down"));
  EXPECT_TRUE(outbox_.reported().contains("cluster/alerts/too-many"));
  EXPECT_EQ(outbox_.reported().size(), kMaxAlerts / 2 + 2);
}

TEST_F(StepsTest, ADeadWebhookIsTriedSeldomAndThenGetsWhatItMissed) {
  webhook_down_ = true;
  Run(1min, failing_);
  Run(1h, healthy_);
  EXPECT_THAT(attempts_, testing::AllOf(testing::Ge(12), testing::Le(20)));
  EXPECT_EQ(outbox_.waiting(), 1U);
  webhook_down_ = false;
  outbox_.Reachable();
  Run(2s, healthy_);
  ASSERT_EQ(sent_.size(), 1U);
  EXPECT_EQ(sent_[0].begun.size(), 1U);
  EXPECT_EQ(sent_[0].ended.size(), 1U);
  EXPECT_TRUE(outbox_.reported().empty());
}

TEST_F(StepsTest, TheQueueOfADeadWebhookIsBounded) {
  webhook_down_ = true;
  int next = 0;
  std::size_t most = 0;
  Run(10min, [&](Duration) {
    most = std::max(most, outbox_.waiting());
    Findings findings;
    for (int i = 0; i < 100; ++i) findings.alerts.push_back({std::to_string(next++), "a", "b"});
    return findings;
  });
  EXPECT_GT(most, kMaxAlerts);
  EXPECT_LE(most, 2 * kMaxAlerts);
}

TEST_F(StepsTest, RetryAfterIsObeyedUpToAnHour) {
  webhook_down_ = true;
  retry_after_ = 24h;
  Run(59min, failing_);
  EXPECT_EQ(attempts_, 1);
  Run(2min, failing_);
  EXPECT_EQ(attempts_, 2);
}

TEST_F(StepsTest, RandomFaultsLoseAndDuplicateNoAlert) {
  std::mt19937 random(1);
  std::set<std::string> wrong;
  const auto find_problems = [&](Duration) {
    Findings findings;
    for (const std::string& id : wrong) findings.alerts.push_back(Failing(id));
    return findings;
  };
  std::set<std::string> known;
  std::size_t messages = 0;
  for (int round = 0; round < 20; ++round) {
    for (int step = 0; step < 50; ++step) {
      const std::string id = std::to_string(random() % 5);
      if (wrong.erase(id) == 0) wrong.insert(id);
      webhook_down_ = random() % 4 == 0;
      if (random() % 5 == 0) ChangeLeader();
      Run(std::chrono::seconds(random() % 120), find_problems);
    }
    webhook_down_ = false;
    Run(40min, find_problems);
    for (const News& news : std::exchange(sent_, {})) {
      ++messages;
      for (const AlertPtr& alert : news.begun) EXPECT_TRUE(known.insert(alert->subject).second);
      for (const auto& one : news.ended) EXPECT_EQ(known.erase(one.second.subject), 1U);
    }
    EXPECT_EQ(known, wrong);
  }
  EXPECT_GT(messages, 100U);
}

TEST(ResumedAlerts, APluginsAlertsKeepFiringIfTheLeaderMayLackThePlugin) {
  Alerts alerts;
  for (const char* key : {"lease/shop/bad", "service/web/fails"}) alerts.Resume(key);
  const auto at = [](int minutes) { return SteadyTime(std::chrono::minutes(minutes)); };
  alerts.Step({{}, {}, true}, at(1));
  EXPECT_EQ(alerts.Step({{}, {}, true}, at(2)), (Firing{{"lease/shop/bad", nullptr}}));
  EXPECT_TRUE(alerts.Step({}, at(3)).empty());
}

}  // namespace
}  // namespace swarm::notify
