// The agent's usage reports, against a leader and tasks that the test plays.
#include <gtest/gtest.h>

#include <random>
#include <set>

#include "swarm/simulation.h"
#include "swarmd/v1/usage.pb.h"
#include "usage_machine.h"
#include "usage_reporter.h"

namespace swarm::agent {
namespace {

using namespace std::chrono_literals;

struct UsageLeader final : Channel, ClientStream, std::enable_shared_from_this<UsageLeader> {
  std::shared_ptr<PendingCall> Call(std::string_view, CallOptions, Payload,
                                    Function<void(Result<Payload>)>) noexcept override {
    return nullptr;
  }
  std::shared_ptr<ClientStream> Open(std::string_view, CallOptions) noexcept override {
    ++opened;
    scheduled = false;
    return shared_from_this();
  }
  void Send(Payload message, Function<void(bool)> done) noexcept override {
    reports.push_back(*message.As<::swarmd::v1::UsageReport>().value());
    if (!slow) done(true);
  }
  void Read(Function<void(Result<std::optional<Payload>>)> done) noexcept override {
    if (!collects) return done(Status(Code::kUnimplemented, "unknown service"));
    reader = std::move(done);
    if (!std::exchange(scheduled, true)) Schedule(5000);
  }
  void Schedule(std::uint32_t milliseconds) {
    ::swarmd::v1::UsageSchedule schedule;
    schedule.set_interval_milliseconds(milliseconds);
    schedule.set_idle_interval_milliseconds(6 * milliseconds);
    std::exchange(reader, nullptr)(std::optional(Payload::Of(std::move(schedule))));
  }
  void CloseSend() noexcept override {}
  void Cancel() noexcept override {}

  bool collects = true;
  bool slow = false;
  bool scheduled = false;
  int opened = 0;
  Function<void(Result<std::optional<Payload>>)> reader;
  std::vector<::swarmd::v1::UsageReport> reports;
};

// A task that keeps half a CPU busy.
struct HalfBusyTask final : UsageSource {
  explicit HalfBusyTask(Simulation& simulation) : sim(simulation), start(simulation.Now()) {}
  void Usage(Function<void(Result<TaskUsage>)> done) noexcept override {
    ++asked;
    TaskUsage usage;
    usage.cpu_nanos = static_cast<std::uint64_t>((sim.Now() - start).count()) / 2;
    usage.memory_bytes = 100;
    if (!silent) done(usage);
  }

  Simulation& sim;
  SteadyTime start;
  bool silent = false;
  int asked = 0;
};

class UsageReporterTest : public testing::Test {
 protected:
  ~UsageReporterTest() override {
    reporter_->End();
    loop_->Stop();
  }
  void RunFor(Duration time) {
    if (leader_->opened == 0) reporter_->Begin(leader_);
    sim_.RunFor(time);
  }

  Simulation sim_{1};
  Runtime& runtime_ = sim_.AddMachine("node").runtime();
  const std::shared_ptr<Loop> loop_ = runtime_.NewLoop("agent", LoopKind::kShared);
  const std::shared_ptr<UsageLeader> leader_ = std::make_shared<UsageLeader>();
  HalfBusyTask task_{sim_};
  UsageSources sources_{{"t", &task_}};
  const std::shared_ptr<UsageReporter> reporter_ = std::make_shared<UsageReporter>(
      UsageReporter::Parts{*loop_, loop_, runtime_, Logger(), false, [this] { return sources_; }});
};

TEST_F(UsageReporterTest, ARateTakesTwoSamples) {
  RunFor(6s);
  ASSERT_EQ(leader_->reports.size(), 2U);
  EXPECT_FALSE(leader_->reports[0].tasks(0).usage().has_cpus());
  EXPECT_EQ(leader_->reports[0].tasks(0).usage().memory_bytes(), 100U);
  EXPECT_NEAR(leader_->reports[1].tasks(0).usage().cpus(), 0.5, 0.01);
  EXPECT_FALSE(leader_->reports[1].has_machine());
}

TEST_F(UsageReporterTest, ALongerIntervalBeginsAtARandomTime) {
  RunFor(1s);
  std::set<Duration::rep> tenths;
  for (int node = 0; node < 50; ++node) {
    reporter_->Begin(leader_);
    sim_.RunFor(1s);
    leader_->reports.clear();
    leader_->Schedule(100'000);
    const SteadyTime told = sim_.Now();
    ASSERT_TRUE(sim_.RunUntil([this] { return !leader_->reports.empty(); }, 101s));
    tenths.insert((sim_.Now() - told) / 10s);
  }
  EXPECT_GE(tenths.size(), 8U);
}

TEST_F(UsageReporterTest, NothingIsMeasuredForALeaderThatCollectsNothing) {
  leader_->collects = false;
  RunFor(1h);
  EXPECT_EQ(task_.asked, 0);
  EXPECT_LT(leader_->opened, 20);
  leader_->collects = true;
  RunFor(11min);
  EXPECT_FALSE(leader_->reports.empty());
}

TEST_F(UsageReporterTest, AnIdleNodeReportsRarelyUntilItGetsATask) {
  const UsageSources later = std::exchange(sources_, {});
  RunFor(61s);
  EXPECT_LE(leader_->reports.size(), 3U);
  sources_ = later;
  RunFor(5s);
  EXPECT_EQ(leader_->reports.back().tasks_size(), 1);
}

TEST_F(UsageReporterTest, ASilentExecutorHidesOnlyItsOwnTask) {
  HalfBusyTask silent(sim_);
  silent.silent = true;
  sources_.emplace_back("silent", &silent);
  RunFor(1min);
  EXPECT_EQ(silent.asked, 1);
  ASSERT_GT(leader_->reports.size(), 10U);
  ASSERT_EQ(leader_->reports.back().tasks_size(), 1);
  EXPECT_EQ(leader_->reports.back().tasks(0).id(), "t");
}

TEST_F(UsageReporterTest, ReportsDoNotPileUpForASlowLeader) {
  leader_->slow = true;
  RunFor(1min);
  EXPECT_EQ(leader_->reports.size(), 1U);
}

TEST(MachineSampleTest, TheLimitOfAnEnclosingCgroupCounts) {
  Simulation simulation(1);
  FileSystem& files = simulation.AddMachine("m").runtime().files();
  for (const char* folder :
       {"/proc", "/proc/self", "/sys", "/sys/fs", "/sys/fs/cgroup", "/sys/fs/cgroup/node"})
    ASSERT_TRUE(files.CreateDirectory(folder, 0700).ok());
  const auto write = [&](const std::string& path, const std::string& text) {
    ASSERT_TRUE(WriteFileAtomically(files, path, text, 0600).ok());
  };
  const MachineSample machine{{}, 4000, 6000};
  write("/proc/self/cgroup", "0::/node/swarmd\n");
  write("/sys/fs/cgroup/node/memory.stat", "inactive_anon 900\nactive_anon 60\nactive_file 30\n");
  write("/sys/fs/cgroup/node/memory.max", "max\n");
  EXPECT_EQ(TightestMemory(files, machine).available_bytes, 6000U);
  write("/sys/fs/cgroup/node/memory.max", "1000\n");
  EXPECT_EQ(TightestMemory(files, machine).available_bytes, 40U);
  EXPECT_EQ(TightestMemory(files, {{}, 9990, 10}).available_bytes, 10U);
}

TEST(MachineSampleTest, TheLargestServiceChangesOnlyForAClearDifference) {
  EXPECT_EQ(LargestService({}, "db"), "");
  EXPECT_EQ(LargestService({{"db", 100}, {"pool", 110}}, ""), "pool");
  EXPECT_EQ(LargestService({{"db", 100}, {"pool", 110}}, "db"), "db");
  EXPECT_EQ(LargestService({{"db", 100}, {"pool", 130}}, "db"), "pool");
}

TEST(MachineSampleTest, ReadsProcAndSurvivesAnyText) {
  const std::string stat = "cpu  100 10 50 9000 70 5 35 20 0 0\ncpu0 1 1 1 1 1 1 1\n";
  const std::string memory = "MemTotal:   1000 kB\nMemFree: 1 kB\nMemAvailable:  400 kB\n";
  const MachineSample sample = ParseMachineSample(stat, memory, 100);
  EXPECT_EQ(sample.cpu_nanos, 2'000'000'000U);
  EXPECT_EQ(sample.memory_bytes, 600U * 1024);
  EXPECT_FALSE(ParseMachineSample("cpu 1 2", "MemTotal: 5 kB", 100).cpu_nanos);
  std::mt19937 random(1);
  for (int i = 0; i < 2000; ++i) {
    std::string text = (memory + stat).substr(0, 1 + random() % (memory.size() + stat.size()));
    text[random() % text.size()] = static_cast<char>(random());
    EXPECT_EQ(ParseMachineSample(text, text, 100).memory_bytes.value_or(0) % 1024, 0U);
  }
}

}  // namespace
}  // namespace swarm::agent
