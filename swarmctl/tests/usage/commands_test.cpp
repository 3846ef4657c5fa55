// stats, the usage in top, audit and service history, against a manager that answers from a table.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>

#include "fake_manager.h"
#include "swarmd/v1/audit.pb.h"
#include "swarmd/v1/usage.pb.h"

namespace swarm::ctl {
namespace {

namespace api = ::swarmd::v1;
using testing::HasSubstr;

class UsageCommandsTest : public CommandTest {
 protected:
  template <class M>
  void AnswerText(const std::string& method, const std::string& text) {
    M message;
    ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message));
    Answer(method, std::move(message));
  }
};

TEST_F(UsageCommandsTest, StatsNeverShowsUnknownAsZero) {
  AnswerText<api::GetUsageResponse>("GetUsage", R"(
    services { name: "web" running_tasks: 2 measured_tasks: 1 usage { cpus: 0.5 memory_bytes: 1024 } }
    services { name: "off" usage { cpus: 0 memory_bytes: 0 } }
    services { name: "db" running_tasks: 1 usage { } })");
  const Outcome shown = Run({"stats", "--format", "{{.Service}} {{.CPU}} {{.Memory}}"});
  EXPECT_EQ(shown.out, "db - -\noff 0.0% 0 B\nweb >=50.0% >=1.0 KiB\n");
  EXPECT_THAT(Run({"stats"}).err, HasSubstr("2 tasks are not measured"));
  EXPECT_THAT(Run({"stats", "--format", "json"}).out, HasSubstr("\"usage\": {}"));
}

TEST_F(UsageCommandsTest, NodesShowTheirConditionsWithAndWithoutFigures) {
  AnswerText<pb::ListNodesResponse>("ListNodes", R"(nodes { id: "a" status { state: READY }
    description { engine { labels { key: "swarm.condition.cloned" value: "twice" } } } })");
  const std::string format = "{{.DiskFree}}|{{.Error}}";
  EXPECT_EQ(Run({"node", "ls", "--format", format}).out, "-|cloned: twice\n");
  AnswerText<api::GetUsageResponse>("GetUsage", R"(nodes { node_id: "a"
    disk { size_bytes: 4096 free_bytes: 1024 } conditions { key: "disk-slow" value: "slow" } })");
  EXPECT_EQ(Run({"node", "ls", "--format", format}).out,
            "1.0 KiB|cloned: twice; disk-slow: slow\n");
  EXPECT_EQ(Run({"stats", "--nodes", "--format", format}).out, "1.0 KiB|disk-slow: slow\n");
}

TEST_F(UsageCommandsTest, AManagerWithoutThePluginsIsExplained) {
  Refuse("GetUsage", {Code::kUnimplemented, "unknown service"});
  Refuse("ListRecords", {Code::kUnimplemented, "unknown service"});
  EXPECT_THAT(Run({"stats"}).err, HasSubstr("no usage data is collected"));
  EXPECT_THAT(Run({"audit"}).err, HasSubstr("keeps no audit log, because it is a Docker Engine"));
  EXPECT_THAT(Run({"stats", "--nodes", "web"}).err, HasSubstr("--nodes shows whole nodes"));
  EXPECT_THAT(Run({"audit", "--limit", "0"}).err, HasSubstr("--limit must be from 1 to 10000"));
}

TEST_F(UsageCommandsTest, AuditShowsChangesAsTextAndNamesMissingManagers) {
  AnswerText<api::ListRecordsResponse>("ListRecords", R"(
    records { time { seconds: 60 nanos: 5 } node: "n1" user_kind: "grant" user: "ci" from: "10.0.0.7:5"
              method: "UpdateService" name: "we\nb" outcome: "ok" more_changes: 2
              changes { field: "image" old_value: "a" new_value: "b\x1b[2J" } }
    records { user_kind: "socket" kind: "cluster" method: "CreateBackup" outcome: "ok" }
    unread { hostname: "n2" reason: "it does not answer" })");
  const Outcome shown =
      Run({"audit", "--since", "100s", "--user", "ci", "--refused", "--limit", "7"});
  EXPECT_THAT(shown.out,
              HasSubstr("1970-01-01T00:01:00Z  n1    grant:ci  10.0.0.7:5  UpdateService"));
  EXPECT_THAT(shown.out, HasSubstr("ok\n    image: a → b\\x1b[2J\n    and 2 more changes\n1970"));
  EXPECT_THAT(shown.err, HasSubstr("the records of manager n2 are missing: it does not answer"));
  EXPECT_EQ(Request<api::ListRecordsRequest>("ListRecords").ShortDebugString(),
            "since { seconds: 9900 } user: \"ci\" refused: true limit: 8");
  EXPECT_THAT(shown.err, testing::Not(HasSubstr("left out")));
  const Outcome cut = Run({"audit", "--limit", "1"});
  EXPECT_THAT(cut.out,
              testing::AllOf(HasSubstr("CreateBackup"), testing::Not(HasSubstr("Update"))));
  EXPECT_THAT(cut.err, HasSubstr("older records are left out"));
}

}  // namespace
}  // namespace swarm::ctl
