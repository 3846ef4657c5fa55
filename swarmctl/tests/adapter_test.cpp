// Commands under a leader that is a Docker Engine, or that lacks a plugin.
#include <gmock/gmock.h>

#include "fake_manager.h"
#include "objects.h"
#include "swarmd/v1/problems.pb.h"

namespace swarm::ctl {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class AdapterTest : public CommandTest {
 protected:
  AdapterTest() {
    Answer("ListServices", pb::ListServicesResponse());
    Answer("ListClusters", pb::ListClustersResponse());
    Refuse("GetUsage", {Code::kUnimplemented, "unknown service swarmd.v1.Usage"});
  }
  // The first manager leads. Names that begin with "d" are Docker Engines.
  void SetManagers(const std::vector<std::string>& names) {
    pb::ListNodesResponse found;
    for (const std::string& name : names)
      *found.add_nodes() = MakeManager(name, name.starts_with('d') ? "" : "0.6.0");
    found.mutable_nodes(0)->mutable_manager_status()->set_leader(true);
    Answer("ListNodes", found);
  }
};

TEST_F(AdapterTest, ARefusalNamesItsReason) {
  SetManagers({"d1", "m1"});
  EXPECT_THAT(Run({"stats"}).err,
              AllOf(HasSubstr("no usage data is collected, because the leader is a Docker Engine "
                              "(d1)\nhint: on a Docker Engine, `docker stats`"),
                    Not(HasSubstr("plugin"))));
  SetManagers({"m1", "m2"});
  EXPECT_THAT(Run({"stats"}).err,
              HasSubstr("because this manager or the leader lacks the plugin usage"));
  SetManagers({"m1", "d1"});
  EXPECT_THAT(Run({"stats"}).err,
              HasSubstr("this manager is a Docker Engine, or it or the leader"));
}

TEST_F(AdapterTest, OtherErrorsKeepTheirText) {
  Refuse("GetUsage", {Code::kUnimplemented, "the message is compressed"});
  EXPECT_EQ(Run({"stats"}).err, "Error: the message is compressed\n");
  EXPECT_EQ(manager_->calls["ListNodes"], 0);
}

TEST_F(AdapterTest, AStreamIsRefusedLikeACall) {
  SetManagers({"d1"});
  manager_->stream_end = {Code::kUnimplemented, "unknown service swarmd.v1.LocalVolumes"};
  EXPECT_THAT(Run({"volume", "prune"}).err,
              HasSubstr("local volumes are not known, because the leader is a Docker Engine"));
}

TEST_F(AdapterTest, StatusReportsALeadingEngineAsAProblem) {
  SetManagers({"d1", "m1"});
  const Outcome outcome = Run({"status"});
  EXPECT_EQ(outcome.exit_code, 1) << outcome.err;
  EXPECT_THAT(outcome.out, AllOf(HasSubstr("The leader d1 is a Docker Engine"),
                                 HasSubstr("rules for data and access do not hold"),
                                 HasSubstr("systemctl restart swarmd   # on m1"),
                                 HasSubstr("Not checked: all nodes and services")));
  EXPECT_THAT(Run({"info"}).err, HasSubstr("the leader is a Docker Engine (d1)"));
  EXPECT_THAT(Run({"problem", "ls"}).err, HasSubstr("the leader is a Docker Engine (d1)"));
  SetManagers({"d1", "d2"});
  EXPECT_THAT(Run({"status"}).out, HasSubstr("swarmctl node promote NODE"));
}

TEST_F(AdapterTest, StatusFailsAtAnEngineThatFollows) {
  SetManagers({"m1", "d1"});
  const Outcome outcome = Run({"status"});
  EXPECT_EQ(outcome.exit_code, kFailure);
  EXPECT_THAT(outcome.err, HasSubstr("because this manager is a Docker Engine"));
}

TEST_F(AdapterTest, StatusDoesNotAskWhoLeadsUnderSwarmd) {
  Answer("ListProblems", swarmd::v1::ListProblemsResponse());
  EXPECT_EQ(Run({"status"}).out, "No problems. Services: none.\n");
  EXPECT_EQ(manager_->calls["ListNodes"], 0);
}

}  // namespace
}  // namespace swarm::ctl
