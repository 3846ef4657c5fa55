#include "base/connection_limit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/ostream_sink.h>

#include <algorithm>
#include <map>
#include <sstream>
#include <vector>

namespace swarm::base {
namespace {

using ::testing::ElementsAre;

class ConnectionLimitTest : public ::testing::Test, public Clock {
 protected:
  WallTime Now() const noexcept override { return {}; }
  SteadyTime SteadyNow() const noexcept override { return now_; }

  // The first letter of the name is the host.
  void Connect(const std::string& name) {
    tickets_[name] = limit_.Add(name.substr(0, 1), [this, name] { closed_.push_back(name); });
  }
  auto Lines() const { return std::ranges::count(log_.str(), '\n'); }

  SteadyTime now_;
  std::ostringstream log_;
  ConnectionLimit limit_{"test", 3, *this,
                         Logger(std::make_shared<spdlog::logger>(
                             "test", std::make_shared<spdlog::sinks::ostream_sink_st>(log_)))};
  std::map<std::string, ConnectionLimit::Ticket> tickets_;
  std::vector<std::string> closed_;
};

TEST_F(ConnectionLimitTest, ClosesTheOldestConnectionOfTheBusiestHost) {
  for (const char* name : {"a1", "b1", "b2"}) Connect(name);
  EXPECT_TRUE(limit_.IsAtHostLimit("b"));
  EXPECT_FALSE(limit_.IsAtHostLimit("a"));
  for (const char* name : {"b3", "c1"}) Connect(name);
  EXPECT_THAT(closed_, ElementsAre("b1", "b2"));
  EXPECT_THAT(log_.str(), ::testing::HasSubstr("the limit of 3 connections is reached"));
}

TEST_F(ConnectionLimitTest, ATieClosesTheOldestConnection) {
  for (const char* name : {"b1", "c1", "a1", "d1"}) Connect(name);
  EXPECT_THAT(closed_, ElementsAre("b1"));
}

TEST_F(ConnectionLimitTest, AConnectionCountsOnlyWithItsTicket) {
  for (const char* name : {"a1", "a2", "a3"}) Connect(name);
  tickets_.erase("a1");
  EXPECT_FALSE(limit_.IsAtHostLimit("a"));
  for (const char* name : {"a4", "a5"}) Connect(name);
  tickets_.erase("a2");  // this does not free a second slot
  Connect("a6");
  EXPECT_THAT(closed_, ElementsAre("a2", "a3"));
}

TEST_F(ConnectionLimitTest, RefusalsCannotFillTheLog) {
  for (int i = 0; i < 5; ++i) limit_.LogRefusal("a", "no certificate");
  EXPECT_EQ(Lines(), 1);
  for (int i = 0; i < 100; ++i) limit_.LogRefusal(std::to_string(i), "no certificate");
  EXPECT_EQ(Lines(), 10);
  now_ += std::chrono::seconds(10);
  limit_.LogAcceptFailure("Too many open files");
  EXPECT_EQ(Lines(), 11);
  EXPECT_THAT(log_.str(), ::testing::HasSubstr("repeated=91"));
}

}  // namespace
}  // namespace swarm::base
