// Tests which manager a node's agent connects to.
#include "node/known_managers.h"

#include <gtest/gtest.h>

#include "swarm/simulation.h"

namespace swarm::node {
namespace {

class NamedChannel final : public Channel {
 public:
  explicit NamedChannel(std::string address) : address(std::move(address)) {}
  std::shared_ptr<PendingCall> Call(std::string_view, CallOptions, Payload,
                                    Function<void(Result<Payload>)>) noexcept override {
    return nullptr;
  }
  std::shared_ptr<ClientStream> Open(std::string_view, CallOptions) noexcept override {
    return nullptr;
  }
  const std::string address;
};

class NamingNetwork final : public Network {
 public:
  Result<std::shared_ptr<Channel>> Dial(std::string_view address, DialOptions) noexcept override {
    return std::shared_ptr<Channel>(std::make_shared<NamedChannel>(std::string(address)));
  }
};

class KnownManagersTest : public testing::Test {
 protected:
  // Simulates a session that succeeds if `good`, and returns the chosen manager's address.
  std::string Session(bool good) {
    const auto channel = managers_.Select();
    if (!channel) return "nobody";
    managers_.Report(channel, good);
    return static_cast<const NamedChannel&>(*channel).address;
  }

  Simulation simulation_{6};
  NamingNetwork network_;
  KnownManagers managers_{network_, simulation_.AddMachine("m").runtime().NewRandom(), "self",
                          [](const auto&) {}};
  const std::shared_ptr<Channel> local_ = std::make_shared<NamedChannel>("local");
};

TEST_F(KnownManagersTest, AManagerPrefersItself) {
  managers_.Begin({{"self", "10.0.0.1:1"}, {"other", "10.0.0.2:1"}});
  managers_.SetLocal(local_);
  for (int i = 0; i < 5; ++i) EXPECT_EQ(Session(true), "local");
  EXPECT_EQ(Session(false), "local");
  EXPECT_EQ(Session(true), "local") << "one failure does not cause a switch";
  EXPECT_EQ(managers_.OwnAddress(), "10.0.0.1:1");
}

// The other managers cannot reach this manager, but it can reach them, so its node can still have a
// session.
TEST_F(KnownManagersTest, AManagerTriesAnotherAfterTwoLocalFailures) {
  managers_.Begin({{"self", "10.0.0.1:1"}, {"other", "10.0.0.2:1"}});
  managers_.SetLocal(local_);
  EXPECT_EQ(Session(false), "local");
  EXPECT_EQ(Session(false), "local");
  EXPECT_EQ(Session(true), "10.0.0.2:1");
  EXPECT_EQ(Session(true), "local") << "the local manager may have a leader again";
}

TEST_F(KnownManagersTest, ASingleManagerAlwaysSelectsItself) {
  managers_.Begin({{"self", "10.0.0.1:1"}});
  managers_.SetLocal(local_);
  for (int i = 0; i < 5; ++i) EXPECT_EQ(Session(false), "local");
  managers_.SetLocal(nullptr);
  EXPECT_EQ(Session(true), "nobody");
  EXPECT_FALSE(managers_.Other(""));
}

// The manager is on several networks, and advertises an address on a network that this node is not
// on.
TEST_F(KnownManagersTest, AWorkingAddressSurvivesANewManagerList) {
  managers_.Begin({{"", "192.168.0.1:1"}});
  EXPECT_EQ(Session(true), "192.168.0.1:1");
  managers_.SetManagers({{"other", "10.0.0.2:1"}});
  EXPECT_EQ(Session(false), "10.0.0.2:1");
  bool back = false;
  for (int i = 0; i < 50 && !back; ++i) back = Session(false) == "192.168.0.1:1";
  EXPECT_TRUE(back);
}

TEST_F(KnownManagersTest, ALastResortIsTriedAfterTheOthersFail) {
  managers_.Begin({{"other", "10.0.0.2:1"}});
  managers_.AddLastResort({"", "10.0.0.9:1"});
  EXPECT_EQ(Session(false), "10.0.0.2:1");
  bool tried = false;
  for (int i = 0; i < 50; ++i) tried = tried || Session(false) == "10.0.0.9:1";
  EXPECT_TRUE(tried);
}

}  // namespace
}  // namespace swarm::node
