#include "port_check.h"

#include <gmock/gmock.h>

#include "swarm/simulation.h"

namespace swarm::agent {
namespace {

class PortCheckTest : public testing::Test {
 protected:
  PortCheckTest() {
    status_.set_state(pb::RUNNING);
    status_.set_message("started");
    status_.mutable_container()->set_pid(7);
  }
  void Listen(const std::string& table, const std::string& address) {
    ASSERT_TRUE(files_.CreateDirectory("/proc/7/net", 0755).ok());
    const std::string text =
        "sl local rem st\n 0: " + address + " 0:0 0A\n 1: 0200000A:0050 1:1 01\n";
    ASSERT_TRUE(WriteFileAtomically(files_, "/proc/7/net/" + table, text, 0644).ok());
  }
  std::string ErrorAt(int second) {
    check_->Look(SteadyTime(std::chrono::seconds(second)), &status_);
    return status_.err();
  }

  Simulation sim_{1};
  FileSystem& files_ = sim_.AddMachine("node").runtime().files();
  std::optional<PortCheck> check_{std::in_place, files_, PortCheck::Wanted{.of_domains = {80}}};
  pb::TaskStatus status_;
};

TEST_F(PortCheckTest, AStartingTaskGetsMoreTimeThanOneWhosePortCloses) {
  Listen("tcp", "00000000:1F40");
  EXPECT_EQ(ErrorAt(0), "");
  EXPECT_EQ(ErrorAt(119), "");
  EXPECT_THAT(status_.message(),
              testing::HasSubstr("port 80 of its domain, but listens at 0.0.0.0:8000"));
  EXPECT_NE(ErrorAt(120), "");
  Listen("tcp6", std::string(32, '0') + ":0050");
  EXPECT_EQ(ErrorAt(121), "");
  EXPECT_EQ(status_.message(), "started");
  Listen("tcp6", std::string(32, '0') + ":0051");
  EXPECT_EQ(ErrorAt(122), "");
  EXPECT_NE(ErrorAt(132), "");
}

TEST_F(PortCheckTest, AListenerAtIpv4MappedLoopbackCountsAsAClosedPort) {
  Listen("tcp", "0B00007F:9000");
  Listen("tcp6", "0000000000000000FFFF00000100007F:0050");
  EXPECT_EQ(ErrorAt(0), "");
  EXPECT_THAT(ErrorAt(10), testing::EndsWith("listens at 127.0.0.1:80; make it listen on 0.0.0.0"));
}

TEST_F(PortCheckTest, AnUnreadableTcpTableLeavesTheStatusUnchanged) {
  EXPECT_EQ(ErrorAt(0), "");
  EXPECT_EQ(status_.message(), "started");
}

TEST_F(PortCheckTest, APublishedPortWithoutAListenerIsNotedButIsNoFault) {
  check_.emplace(files_, PortCheck::Wanted{.published = {80, 443}});
  Listen("tcp", "00000000:0050");
  EXPECT_EQ(ErrorAt(0) + ErrorAt(500), "");
  EXPECT_EQ(conditions::IdlePortsOf(status_.message()), conditions::Ports{443});
  EXPECT_FALSE(conditions::AwaitsPort(status_.state(), status_.message()));
  Listen("tcp", "00000000:01BB");
  ErrorAt(501);
  EXPECT_EQ(status_.message(), "started");
}

TEST_F(PortCheckTest, ASuccessorMayStartSlowlyAndMayGiveUpOnePort) {
  check_.emplace(files_, PortCheck::Wanted{.awaited = {80, 443}, .may_start_slowly = true});
  const auto waits_at = [this](int second) {
    ErrorAt(second);
    return conditions::AwaitsPort(status_.state(), status_.message());
  };
  EXPECT_TRUE(waits_at(0)) << "a process that has exited at once must not seem to serve";
  Listen("tcp", "00000000:1F40");
  EXPECT_TRUE(waits_at(300));
  EXPECT_EQ(conditions::ReasonOfError(status_.err()), conditions::TaskReason::kUnhealthySinceStart);
  Listen("tcp", "00000000:0050");
  EXPECT_TRUE(waits_at(301));
  EXPECT_FALSE(waits_at(311));
  EXPECT_EQ(status_.err(), "");
}

}  // namespace
}  // namespace swarm::agent
