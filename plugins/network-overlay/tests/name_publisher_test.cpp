// Tests NamePublisher in virtual time, with the real helper programs, in a separate network
// namespace.
#include "name_publisher.h"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sched.h>
#include <signal.h>

#include <filesystem>

#include "helper_process.h"
#include "links/links.h"
#include "name_server_fixture.h"
#include "support/process.h"
#include "swarm/simulation.h"
#include "switch_holder.h"

namespace swarm::network_overlay {
namespace {

using dns::Outcome;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::SizeIs;
using testing::UnorderedElementsAre;

class NamePublisherTest : public testing::Test {
 protected:
  void SetUp() override {
    auto space = links::NetworkNamespace::Make();
    if (!space.ok()) GTEST_SKIP() << "needs root";
    outside_.emplace(*links::NetworkNamespace::Current());
    ASSERT_EQ(setns(space->fd(), CLONE_NEWNET), 0);
    auto interfaces = links::Links::Of(*space);
    ASSERT_EQ(interfaces->Change(interfaces->Find("lo")->index, {.up = true}), Status::Ok());
    holder_.emplace(*SwitchHolder::Own(folder_.path()));
    ASSERT_EQ(holder_->Start(bin_ + "swarm-switch", *space, ""), Status::Ok());
    lock_.Reset(open((folder_ / "lock").c_str(), O_RDWR | O_CLOEXEC));
    client_.emplace("127.0.0.2", Loopback("127.0.0.1", 53), Loopback("127.0.0.1", 53));
    Restart(bin_ + "swarm-names");
    names_->Set(Remote("db", "10.0.1.1"));
    names_->Restored(false);
  }
  void TearDown() override {
    if (!outside_) return;
    names_.reset();
    if (holder_) holder_->End();
    EXPECT_EQ(Helper(), 0);
    EXPECT_EQ(setns(outside_->fd(), CLONE_NEWNET), 0);
    loop_->Stop();
  }

  // Replaces the NamePublisher, as a restart of swarmd does, and registers the task again.
  void Restart(const std::string& program) {
    names_.reset();
    names_ = std::make_unique<NamePublisher>(
        *loop_, machine_.clock(), Logger(), NamePublisher::Options{folder_.path(), program},
        [this](std::optional<std::string> text) { problem_ = std::move(text); });
    ASSERT_EQ(names_->Open("127.0.0.1"), Status::Ok());
    names_->SetNetwork("n1", "front");
    Sync();
  }
  void Sync() { names_->SetAsker("127.0.0.2", {{"n1"}, {}, false}); }
  ParsedAnswer Ask(const std::string& name) {
    if (names_) Sync();
    return client_->Ask(name);
  }
  static Endpoint Remote(const std::string& service, const std::string& address, int slot = 1) {
    Endpoint out = MakeTask("n1", service, slot, address);
    out.member = "other";
    return out;
  }
  pid_t Helper() const { return LockedBy(lock_.get(), LockPart::kNames); }

  const std::string bin_ = swarm::test::BuildDirectory() + "/bin/";
  const swarm::test::TemporaryFolder folder_;
  Simulation simulation_{1};
  Runtime& machine_ = simulation_.AddMachine("node").runtime();
  const std::unique_ptr<Loop> loop_ = machine_.NewLoop("names", LoopKind::kBlocking);
  std::optional<links::NetworkNamespace> outside_;
  std::optional<SwitchHolder> holder_;
  base::Fd lock_;
  std::optional<NameClient> client_;
  std::optional<std::string> problem_;
  std::unique_ptr<NamePublisher> names_;
};

TEST_F(NamePublisherTest, TheHelperAnswersWithoutSwarmdUntilTheSwitchEnds) {
  for (int i = 0; i < 1000; ++i) {
    names_->Set(
        Remote("web", "10.1." + std::to_string(i / 250) + "." + std::to_string(i % 250), i));
  }
  names_->Remove("n1", Remote("web", "", 7).id);
  Sync();
  names_.reset();
  EXPECT_THAT(Ask("db").data, ElementsAre("10.0.1.1"));
  EXPECT_THAT(client_->AskByTcp("tasks.web").data, SizeIs(999));
  EndHelpers(lock_.get(), LockPart::kHolder);
  EXPECT_TRUE(swarm::test::Eventually([this] { return Helper() == 0; }, seconds(60)));
}

TEST_F(NamePublisherTest, NamesOfOtherNodesStayOverRestartsUntilTheNodeHasCaughtUp) {
  names_->Set(Remote("cache", "10.0.1.2"));
  names_->Set(MakeTask("n1", "ended", 1, "10.0.1.3"));
  for (int i = 0; i < 2; ++i) {
    Restart(bin_ + "swarm-names");
    names_->Restored(true);
    simulation_.RunFor(seconds(100));
    EXPECT_THAT(Ask("db").data, ElementsAre("10.0.1.1"));
  }
  EXPECT_EQ(Ask("ended").outcome, Outcome::kNoSuchName);
  names_->ExpireStale(seconds(20));
  names_->ExpireStale(seconds(5));
  names_->Set(Remote("cache", "10.0.1.2"));
  simulation_.RunFor(seconds(4));
  names_->ExpireStale(seconds(5));
  EXPECT_THAT(Ask("db").data, ElementsAre("10.0.1.1"));
  simulation_.RunFor(seconds(2));
  EXPECT_EQ(Ask("db").outcome, Outcome::kNoSuchName);
  EXPECT_THAT(Ask("cache").data, ElementsAre("10.0.1.2"));
}

TEST_F(NamePublisherTest, WithoutEarlierNamesServfailReplacesNxdomainUntilCaughtUp) {
  EndHelpers(lock_.get(), LockPart::kNames);
  Restart(bin_ + "swarm-names");
  names_->Restored(true);
  EXPECT_EQ(Ask("db").outcome, Outcome::kFailed);
  names_->ExpireStale(seconds(1));
  simulation_.RunFor(seconds(2));
  EXPECT_EQ(Ask("db").outcome, Outcome::kNoSuchName);
}

TEST_F(NamePublisherTest, QuestionsWaitWhileAKilledHelperIsReplaced) {
  EndHelpers(lock_.get(), LockPart::kNames);
  client_->Send(MakeQuery("db"));
  names_->Set(Remote("db", "10.0.1.2", 2));
  simulation_.RunFor(seconds(2));
  EXPECT_THAT(client_->Receive().data, UnorderedElementsAre("10.0.1.1", "10.0.1.2"));
  EXPECT_EQ(problem_, std::nullopt);
}

TEST_F(NamePublisherTest, AHungHelperIsReplaced) {
  const pid_t hung = Helper();
  ASSERT_GT(hung, 0);
  ASSERT_EQ(kill(hung, SIGSTOP), 0);
  EXPECT_TRUE(swarm::test::Eventually(
      [this] {
        simulation_.RunFor(seconds(5));
        return names_->TakeHung();
      },
      seconds(60)));
  EXPECT_NE(Helper(), hung);
  EXPECT_THAT(Ask("db").data, ElementsAre("10.0.1.1"));
}

TEST_F(NamePublisherTest, AMissingProgramIsReportedAndTheEarlierHelperKeepsAnswering) {
  const pid_t earlier = Helper();
  Restart(folder_ / "swarm-names");
  names_->Restored(true);
  EXPECT_THAT(problem_.value_or(""), HasSubstr("cannot run " + folder_ / "swarm-names"));
  EXPECT_THAT(Ask("db").data, ElementsAre("10.0.1.1"));
  std::filesystem::create_symlink(bin_ + "swarm-names", folder_ / "swarm-names");
  simulation_.RunFor(seconds(2));
  EXPECT_EQ(problem_, std::nullopt);
  EXPECT_TRUE(swarm::test::Eventually([&] { return Helper() != earlier; }, seconds(60)));
  EXPECT_THAT(Ask("db").data, ElementsAre("10.0.1.1"));
}

TEST_F(NamePublisherTest, ARemovedNetworkTakesItsNamesWithIt) {
  names_->RemoveNetwork("n1");
  Restart(bin_ + "swarm-names");
  names_->Restored(true);
  EXPECT_EQ(Ask("db").outcome, Outcome::kNoSuchName);
}

}  // namespace
}  // namespace swarm::network_overlay
