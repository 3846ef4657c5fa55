// Tests the policy checks and the audit records of requests for pooled engines.
#include "api.h"
#include "audit/recorder.h"
#include "base/strings.h"
#include "engines_fixture.h"
#include "privileges/policy.h"
#include "swarmd/v1/audit.pb.h"

namespace swarm::dockerapi::test {
namespace {

// Permits everything to the name "trusted", and nothing to others.
class StrictPolicy final : public privileges::Policy {
 public:
  Status CheckContainer(const pb::Annotations& container, std::vector<privileges::Asked> asked,
                        const privileges::Asker& asker) const override {
    if (container.name() == "trusted" && asker.at_socket) return Status::Ok();
    std::string words;
    for (const privileges::Asked& one : asked) words += "[" + one.ToString() + "]";
    return {Code::kPermissionDenied, words};
  }
  bool PermitsGrant(const std::string&, const pb::Annotations*,
                    const privileges::Asked&) const override {
    return false;
  }
};

class ListedRecords final : public audit::Recorder {
 public:
  void Record(swarmd::v1::AuditRecord record) noexcept override {
    const std::lock_guard lock(mutex_);
    lines_.push_back(base::Join({record.user(), record.method(), record.kind(), record.name(),
                                 record.outcome(), record.message()},
                                "|"));
  }
  void RecordChange(audit::AutomaticChange) noexcept override {}
  std::vector<std::string> Take() {
    const std::lock_guard lock(mutex_);
    return std::exchange(lines_, {});
  }

 private:
  std::mutex mutex_;
  std::vector<std::string> lines_;
};

class PoolPolicyTest : public EnginesFixture {
 protected:
  PoolPolicyTest() {
    rig_.api().policy = &policy_;
    rig_.api().recorder = &records_;
    rig_.SetEngines(1);
    SetResponse(db7_, "POST /containers/create", R"({"Id":"new"})", 201);
  }
  ~PoolPolicyTest() override { rig_.Stop(); }

  std::string RefusalOf(const std::string& line, const std::string& body = "") {
    const auto response = rig_.Ask(line, body);
    EXPECT_EQ(response.status, 403) << line << " " << body << ": " << response.body;
    return base::ParseJson(response.body).value("message", "");
  }

  StrictPolicy policy_;
  ListedRecords records_;
};

TEST_F(PoolPolicyTest, EveryPrivilegedFieldIsCheckedByThePolicy) {
  for (
      const auto& [fields, asked] : std::vector<std::pair<std::string, std::string>>{
          {R"("Privileged":true)", "[privileged]"},
          {R"("pRIVILEGED":true)", "[privileged]"},
          {R"("PidMode":"host")", "[privileged]"},
          {R"("U\u017fern\u017fMode":"host")", "[privileged]"},
          {R"("Networ\u212aMode":"host")", "[host-network]"},
          {R"("NetworkMode":"db7/host")", "[host-network]"},
          {R"("CapAdd":["cap_sys_admin"])", "[capability:SYS_ADMIN]"},
          {R"("CapAdd":"NET_ADMIN")", "[capability:NET_ADMIN]"},
          {R"("SecurityOpt":["seccomp=unconfined"])", "[security-profile]"},
          {R"("MaskedPaths":[])", "[security-profile]"},
          {R"("Devices":[{"PathOnHost":"/dev/fuse"}])", "[device:/dev/fuse]"},
          {R"("Devices":[{"PathOnHost":"/dev/fuse/../sda"}])", "[device]"},
          {R"("DeviceCgroupRules":["b *:* rwm"])", "[device]"},
          {R"("DeviceRequests":[{"Count":-1}])", "[gpus]"},
          {R"("Binds":["data:/a","/etc:/b:ro"])", "[mount:/etc]"},
          {R"("Binds":["db7//etc:/b"])", "[mount]"},
          {R"("Mounts":[{"type":"bind","source":"/srv"}])", "[mount:/srv]"},
          {R"("Mounts":[{"Type":"volume","VolumeOptions":{"DriverConfig":{"Options":{"o":"bind","device":"/"}}}}])",
           "[mount:/]"},
          {R"("LogConfig":{"Type":"syslog","Config":{"syslog-address":"unix:///run/a"}})",
           "[driver:syslog]"},
          {R"("VolumesFrom":["web"])", "[mount]"}}) {
    EXPECT_EQ(RefusalOf("POST /containers/create", R"({"HostConfig":{)" + fields + "}}"), asked);
    EXPECT_EQ(RefusalOf("POST /containers/create", "{" + fields + "}"), asked) << "top-level field";
  }
  EXPECT_THAT(RequestsTo(db7_, "POST /containers/create"), IsEmpty());
}

TEST_F(PoolPolicyTest, AnEngineReadsOnlyWhatWasChecked) {
  const std::string both = R"({"HostConfig":{},"hostconfig":{"Privileged":true}})";
  EXPECT_EQ(rig_.Ask("POST /containers/create", both).status, 400);
  AskJson("POST /containers/create",
          R"({"Image":"web","HostConfig":{"Privileged":true},"HostConfig":{}})");
  ASSERT_EQ(RequestsTo(db7_, "POST /containers/create").size(), 1U);
  EXPECT_THAT(RequestsTo(db7_, "POST /containers/create")[0].body, Not(HasSubstr("Privileged")));
  AskJson("POST /containers/create?name=trusted",
          R"({"Image":"web","HostConfig":{"Privileged":true}})");
  EXPECT_EQ(LastBody(db7_, "POST /containers/create")["HostConfig"]["Privileged"], true);
}

TEST_F(PoolPolicyTest, ExecsVolumesBuildsAndOldStartsAreCheckedToo) {
  SetResponse(db7_, "POST /containers/web/exec", R"({"Id":"e"})", 201);
  EXPECT_EQ(RefusalOf("POST /containers/web/exec", R"({"privileged":true})"), "[privileged]");
  EXPECT_EQ(AskJson("POST /containers/web/exec", R"({"Cmd":["id"]})")["Id"], "e");
  EXPECT_EQ(RefusalOf("POST /volumes/create", R"({"DriverOpts":{"o":"bind","device":"/etc"}})"),
            "[mount:/etc]");
  EXPECT_EQ(RefusalOf("POST /build?networkmode=host"), "[host-network]");
  EXPECT_THAT(RefusalOf("POST /v1.23/containers/web/start"), HasSubstr("1.24"));
}

TEST_F(PoolPolicyTest, WithoutThePolicyEverythingPasses) {
  rig_.api().policy = nullptr;
  AskJson("POST /containers/create", R"({"Image":"web","HostConfig":{"Privileged":true}})");
  EXPECT_EQ(LastBody(db7_, "POST /containers/create")["HostConfig"]["Privileged"], true);
}

TEST_F(PoolPolicyTest, ChangesOfEnginesAndRefusalsAreRecordedWithoutValues) {
  SetResponse(db7_, "POST /containers/web/stop", "{}");
  SetResponse(db7_, "DELETE /containers/web", R"({"message":"KEY=hunter2"})", 409);
  AskJson("POST /containers/create?name=app", R"({"Image":"web","Env":["KEY=hunter2"]})");
  RefusalOf("POST /containers/create", R"({"Privileged":true})");
  AskJson("POST /containers/web/stop");
  EXPECT_EQ(rig_.Ask("DELETE /containers/web").status, 409);
  // Neither is recorded here: the RPC table records the first, and the second changes nothing.
  AskJson("POST /services/create", R"({"Name":"other"})");
  AskJson("GET /containers/json");
  EXPECT_THAT(records_.Take(),
              ElementsAre("socket|POST /containers/create|container|app|ok|",
                          "socket|POST /containers/create|container||refused|[privileged]",
                          "socket|POST /containers/{id}/stop|container|web|ok|",
                          "socket|DELETE /containers/{id}|container|web|failed|HTTP status 409"));
}

}  // namespace
}  // namespace swarm::dockerapi::test
