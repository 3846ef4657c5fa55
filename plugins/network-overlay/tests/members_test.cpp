#include "members.h"

#include <gmock/gmock.h>

#include "peers.h"

namespace swarm::network_overlay {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;

gossip::KnownMember Swarmd(const std::string& address, bool alive = true) {
  return {"at " + address, address, kSwarmdMeta, alive};
}

TEST(MembersTest, ReportsLostAndDoubtfulMembersAndTheirChanges) {
  Members members;
  gossip::KnownMember member = Swarmd("10.0.0.2");
  EXPECT_FALSE(members.Note(member));
  member.suspect = true;
  EXPECT_TRUE(members.Note(member));
  EXPECT_FALSE(members.Note(member));
  EXPECT_TRUE(members.IsDoubtful(member.name));
  EXPECT_FALSE(members.IsLost(member.name));
  EXPECT_TRUE(members.Note(Swarmd("10.0.0.2", false)));
  EXPECT_TRUE(members.IsLost(member.name));
  EXPECT_TRUE(members.Note(Swarmd("10.0.0.2")));
}

TEST(MembersTest, OnlyTheLiveSwarmdWithTheLowestAddressListsTheMembers) {
  Members members;
  EXPECT_EQ(members.MemberListLabel("10.0.0.3"), "10.0.0.3");
  members.Note({"engine", "10.0.0.1", ""});
  members.Note(Swarmd("10.0.0.4"));
  EXPECT_EQ(members.MemberListLabel("10.0.0.3"), "10.0.0.1 10.0.0.3 10.0.0.4");
  members.Note(Swarmd("10.0.0.2"));
  EXPECT_EQ(members.MemberListLabel("10.0.0.3"), std::nullopt);
  members.Note(Swarmd("10.0.0.2", false));
  EXPECT_EQ(members.MemberListLabel("10.0.0.3"), "10.0.0.1 10.0.0.3 10.0.0.4");
}

// The nodes 10.0.0.1 and 10.0.0.2 claim one address, in this order.
class PeersTest : public testing::Test {
 protected:
  static constexpr const char* kAddress = "10.0.1.7/24";
  static RemotePeer At(const std::string& node, std::uint64_t version = 0) {
    return {kAddress, "02:42:0a:00:01:07", node, version};
  }

  PeersTest() {
    peers_.Set("z", "at 10.0.0.1", At("10.0.0.1"));
    peers_.Set("a", "at 10.0.0.2", At("10.0.0.2"));
  }
  void ExpectOwner(const std::string& node) {
    EXPECT_EQ(peers_.Owner(kAddress, members_), At(node));
    EXPECT_THAT(peers_.Owners(members_), ElementsAre(At(node)));
  }

  Peers peers_;
  Members members_;
};

TEST_F(PeersTest, TheLastClaimCountsUntilItIsTakenBack) {
  ExpectOwner("10.0.0.2");
  EXPECT_EQ(peers_.Remove("a"), At("10.0.0.2"));
  ExpectOwner("10.0.0.1");
  EXPECT_EQ(peers_.Remove("a"), std::nullopt);
  peers_.Remove("z");
  EXPECT_EQ(peers_.Owner(kAddress, members_), std::nullopt);
  EXPECT_TRUE(peers_.empty());
}

TEST_F(PeersTest, ADeadNodeKeepsOnlyAddressesThatNobodyElseClaims) {
  members_.Note(Swarmd("10.0.0.2", false));
  ExpectOwner("10.0.0.1");
  peers_.Remove("z");
  ExpectOwner("10.0.0.2");
}

TEST_F(PeersTest, ReportsLiveNodesThatClaimTheSameAddress) {
  EXPECT_THAT(peers_.Disputes(members_),
              ElementsAre(Pair(kAddress, ElementsAre("10.0.0.1", "10.0.0.2"))));
  members_.Note(Swarmd("10.0.0.1", false));
  peers_.Set("again", "at 10.0.0.2", At("10.0.0.2"));
  EXPECT_THAT(peers_.Disputes(members_), IsEmpty());
  peers_.Set("own", "", At("10.0.0.9"));
  EXPECT_THAT(peers_.Disputes(members_),
              ElementsAre(Pair(kAddress, ElementsAre("10.0.0.2", "10.0.0.9"))));
}

TEST_F(PeersTest, ANodeThatReturnsDoesNotTakeTheAddressOfALaterTask) {
  peers_.Set("a", "at 10.0.0.2", At("10.0.0.2", 20));
  peers_.Set("z", "at 10.0.0.1", At("10.0.0.1", 10));
  EXPECT_EQ(peers_.Owner(kAddress, members_), At("10.0.0.2", 20));
  EXPECT_TRUE(peers_.IsOutranked("10.0.1.7", "at 10.0.0.1", members_));
  EXPECT_FALSE(peers_.IsOutranked("10.0.1.7", "at 10.0.0.2", members_));

  peers_.Set("own", "", At("10.0.0.9", 15));
  EXPECT_TRUE(peers_.IsOutranked(kAddress, "", members_));
  members_.Note(Swarmd("10.0.0.2", false));
  EXPECT_FALSE(peers_.IsOutranked(kAddress, "", members_));
  EXPECT_THAT(peers_.Owners(members_), IsEmpty());

  // A Docker Engine does not send the version.
  peers_.Set("e", "engine", At("10.0.0.3"));
  ExpectOwner("10.0.0.3");
}

}  // namespace
}  // namespace swarm::network_overlay
