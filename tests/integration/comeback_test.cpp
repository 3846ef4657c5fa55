// A cluster comes back: after a power cut, for good without its first manager, on other addresses,
// after longer than certificates live, and with settings left in place that were for one start.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <sstream>

#include "role_group.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

class ComebackTest : public testing::Test {
 protected:
  // m1 ..., all reachable, and a service that is to be there afterwards.
  bool Managers(int count) {
    for (int i = 1; i <= count; ++i) {
      if (!group_.Add("m" + std::to_string(i))) return false;
    }
    for (int i = 2; i <= count; ++i) {
      if (!group_.Shows("m1", "m" + std::to_string(i), "REACHABLE")) return false;
    }
    return Create("m1", "kept");
  }
  bool Create(const std::string& through, const std::string& name) {
    return Eventually(
        [&] {
          return group_
                     .Ctl(through, {"service", "create", "--name", name, "--image", "any",
                                    "--replicas", "0"})
                     .code == 0;
        },
        60s);
  }
  bool Has(const std::string& through, const std::string& service) {
    return Eventually([&] {
      return group_.Ctl(through, {"service", "ls"}).out.find(service) != std::string::npos;
    });
  }
  // Whether a node of this name is ready; there may be an old one besides.
  bool IsReady(const std::string& through, const std::string& name) {
    return Eventually(
        [&] {
          std::istringstream lines(group_.Ctl(through, {"node", "ls"}).out);
          for (std::string line; std::getline(lines, line);) {
            if (line.find(" " + name + " ") != std::string::npos &&
                line.find(" READY") != std::string::npos) {
              return true;
            }
          }
          return false;
        },
        60s);
  }
  // Files of a node's state folder.
  void Remove(const std::string& name, const std::vector<std::string>& files) {
    for (const std::string& file : files) {
      std::filesystem::remove_all(group_[name].state() + "/" + file);
    }
  }
  // From now on it lives so many days later.
  void Shift(const std::string& name, int days) {
    group_[name].RunThrough({"env", "LD_PRELOAD=" + BuildDirectory() + "/tests/libshifted_clock.so",
                             "SWARM_TEST_CLOCK_SHIFT=" + std::to_string(days * 86400)});
  }

  RoleGroup group_{"{use: sim, default: true}"};
};

TEST_F(ComebackTest, APowerCutAndTheManagerThatAllJoinedThroughIsGone) {
  ASSERT_TRUE(Managers(3)) << group_.logs();
  ASSERT_TRUE(group_.Add("w1", "worker")) << group_.logs();
  ASSERT_TRUE(IsReady("m1", "w1"));
  for (const char* name : {"m1", "m2", "m3", "w1"}) group_.Kill(name);
  ASSERT_TRUE(group_.StartAsAdded({"m2", "m3", "w1"})) << group_.logs();
  EXPECT_TRUE(Has("m2", "kept"));
  EXPECT_TRUE(IsReady("m3", "w1")) << group_.logs();
}

TEST_F(ComebackTest, ForceLeftInPlaceThrowsNobodyOutLater) {
  ASSERT_TRUE(Managers(2)) << group_.logs();
  group_.Kill("m2");
  group_.Kill("m1");
  const std::vector<std::string> force = {"--force-new-cluster"};
  ASSERT_TRUE(group_.Start("m1", force)) << group_["m1"].log();
  ASSERT_TRUE(Has("m1", "kept"));
  EXPECT_EQ(group_.ManagerStatus("m1", "m2"), "UNKNOWN") << "wanted as one, and no member";
  for (const char* name : {"m3", "m4"}) {
    ASSERT_TRUE(group_.Add(name)) << group_.logs();
    ASSERT_TRUE(group_.Shows("m1", name, "REACHABLE")) << group_.logs();
  }
  ASSERT_TRUE(group_.Stop("m1"));
  ASSERT_TRUE(Create("m3", "precious")) << group_.logs();
  ASSERT_TRUE(group_.Start("m1", force)) << group_["m1"].log();
  EXPECT_THAT(group_["m1"].log(), HasSubstr("carried out by an earlier start and is ignored"));
  EXPECT_TRUE(Has("m1", "precious"));
  EXPECT_TRUE(group_.Shows("m4", "m1", "REACHABLE")) << group_.logs();
}

TEST_F(ComebackTest, AManagerOnAnotherPortIsFoundThere) {
  ASSERT_TRUE(Managers(1)) << group_.logs();
  // Alone, and before others join.
  ASSERT_TRUE(group_.Stop("m1"));
  group_.Move("m1");
  ASSERT_TRUE(group_.Start("m1")) << group_["m1"].log();
  ASSERT_TRUE(group_.Add("m2")) << group_.logs();
  ASSERT_TRUE(group_.Add("m3")) << group_.logs();
  ASSERT_TRUE(group_.Shows("m1", "m3", "REACHABLE")) << group_.logs();
  ASSERT_TRUE(group_.Stop("m2"));
  group_.Move("m2");
  ASSERT_TRUE(group_.Start("m2")) << group_.logs();
  EXPECT_TRUE(group_.Shows("m1", "m2", "REACHABLE")) << group_.logs();
  EXPECT_TRUE(Has("m2", "kept"));
  // It counts: the group does without the one that has never moved.
  group_.Kill("m3");
  EXPECT_TRUE(Create("m2", "later")) << group_.logs();
}

TEST_F(ComebackTest, AfterAnOutageLongerThanCertificatesLive) {
  ASSERT_TRUE(Managers(3)) << group_.logs();
  ASSERT_TRUE(group_.Add("w1", "worker")) << group_.logs();
  for (const char* name : {"m1", "m2", "m3", "w1"}) {
    group_.Kill(name);
    Shift(name, 100);
  }
  ASSERT_TRUE(group_.StartAsAdded({"m1", "m2", "m3"})) << group_.logs();
  EXPECT_TRUE(Has("m1", "kept"));
  for (const char* name : {"m1", "m2", "m3"}) EXPECT_TRUE(IsReady("m1", name)) << group_.logs();
  // The worker has a token in its configuration still.
  ASSERT_TRUE(group_.StartAsAdded({"w1"})) << group_["w1"].log();
  EXPECT_TRUE(IsReady("m1", "w1")) << group_.logs();
}

// What the errors say, done to the letter.
TEST_F(ComebackTest, AStateFolderOfAnotherSwarmJoinsAsItIsToldTo) {
  ASSERT_TRUE(Managers(1)) << group_.logs();
  RoleGroup other("{use: sim, default: true}");
  ASSERT_TRUE(other.Add("stray")) << other.logs();
  const std::vector<std::string> join = {"--join-addr", group_.address("m1"), "--join-token",
                                         JoinToken(group_["m1"], "manager")};
  // With all of its own it goes on as it was, and says so.
  ASSERT_TRUE(other.Stop("stray"));
  ASSERT_TRUE(other.Start("stray", join)) << other.logs();
  EXPECT_THAT(other["stray"].log(), HasSubstr("the join address is not used to join"));
  ASSERT_TRUE(other.Stop("stray"));
  const std::string state = other["stray"].state();
  std::filesystem::remove_all(state + "/certificates");
  EXPECT_FALSE(other.Start("stray", join));
  other["stray"].process().Wait();
  EXPECT_THAT(other["stray"].log(),
              HasSubstr("remove both " + state + "/certificates and " + state + "/raft"));
  EXPECT_TRUE(Has("m1", "kept")) << "whoever cannot open its log does not get into the group";
  std::filesystem::remove_all(state + "/raft");
  ASSERT_TRUE(other.Start("stray", join)) << other.logs();
  EXPECT_TRUE(group_.Shows("m1", "stray", "REACHABLE")) << other.logs();
}

// One file less, at a lone manager: everything is there again.
TEST_F(ComebackTest, WithoutItsRootOrItsCertificate) {
  ASSERT_TRUE(Managers(1)) << group_.logs();
  for (const char* file : {"certificates/swarm-root-ca.crt", "certificates/swarm-node.crt"}) {
    ASSERT_TRUE(group_.Stop("m1"));
    Remove("m1", {file});
    ASSERT_TRUE(group_.Start("m1")) << file << group_["m1"].log();
    EXPECT_TRUE(Has("m1", "kept")) << file;
  }
}

// The list of managers that is left names nobody but itself, whom it must not ask to join.
TEST_F(ComebackTest, WithoutCertificatesAndLogItBeginsANewCluster) {
  ASSERT_TRUE(Managers(1)) << group_.logs();
  ASSERT_TRUE(group_.Stop("m1"));
  Remove("m1", {"certificates", "raft"});
  ASSERT_TRUE(std::filesystem::exists(group_["m1"].state() + "/state.json"));
  ASSERT_TRUE(group_.Start("m1")) << group_["m1"].log();
  EXPECT_TRUE(IsReady("m1", "m1")) << group_["m1"].log();
  EXPECT_THAT(group_.Ctl("m1", {"service", "ls"}).out, testing::Not(HasSubstr("kept")));
}

TEST_F(ComebackTest, ARemovedWorkerIsToldHowToJoinAgain) {
  ASSERT_TRUE(Managers(1)) << group_.logs();
  ASSERT_TRUE(group_.Add("w1", "worker")) << group_.logs();
  ASSERT_TRUE(IsReady("m1", "w1"));
  EXPECT_THAT(group_.Ctl("w1", {"node", "ls"}).err, HasSubstr("this node is not a manager"));
  ASSERT_EQ(group_.Ctl("m1", {"node", "remove", "--force", "w1"}).code, 0);
  EXPECT_TRUE(Eventually([&] {
    return group_["w1"].log().find("this node was removed from its cluster") != std::string::npos;
  })) << group_["w1"].log();
  EXPECT_THAT(group_.Ctl("w1", {"node", "ls"}).err, HasSubstr("was removed from its cluster"));
  ASSERT_TRUE(group_.Stop("w1"));
  Remove("w1", {"certificates", "raft", "state.json"});
  ASSERT_TRUE(group_.StartAsAdded({"w1"})) << group_["w1"].log();
  EXPECT_TRUE(IsReady("m1", "w1"));
}

}  // namespace
}  // namespace swarm::test
