// Tests what a call's audit record contains, and that it contains no secrets.
#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <random>
#include <set>
#include <sstream>

#include "access/checks.h"
#include "fakes/world.h"
#include "field_changes.h"
#include "lines.h"
#include "methods.h"
#include "rpc/method_table.h"
#include "swarmd/v1/images.pb.h"
#include "swarmd/v1/local_volumes.pb.h"
#include "swarmd/v1/task_streams.pb.h"
#include "swarmkit/v1/control.pb.h"
#include "validation/writes.h"

namespace swarm::audit {
namespace {

using testing::HasSubstr;
using testing::Not;
using testing::UnorderedElementsAre;

template <class M>
M FromText(const std::string& text) {
  M message;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(text, &message)) << text;
  return message;
}

std::string LineOf(const api::AuditRecord& record) {
  std::string line;
  AppendLine(record, &line);
  return line;
}

std::vector<std::string> ChangesOf(const api::AuditRecord& record) {
  std::vector<std::string> out;
  for (const api::FieldChange& change : record.changes()) {
    out.push_back(change.field() + " " + change.old_value() + " > " + change.new_value());
  }
  return out;
}

class RecordsTest : public testing::Test {
 protected:
  template <class Request>
  std::optional<api::AuditRecord> Of(const std::string& method, const std::string& request,
                                     Status status = {}, Payload response = {}) {
    FinishedCall call;
    call.method = method.starts_with('/') ? method : "/docker.swarmkit.v1.Control/" + method;
    call.rule = FindRule(call.method);
    call.caller = {access::Caller::Kind::kGrant, "ci", "10.0.0.7:5"};
    call.view = world_.view();
    call.request = Payload::Of(FromText<Request>(request));
    call.response = std::move(response);
    call.status = std::move(status);
    return RecordOf(call);
  }

  fakes::World world_;
};

TEST_F(RecordsTest, ChangesHaveOldAndNewValues) {
  const auto before = FromText<pb::ServiceSpec>(R"(
    annotations { labels { key: "a" value: "1" } } replicated { replicas: 3 }
    task { container { image: "x:1" args: "a" env: "SAME=1" env: "MODE=old" env: "GONE=1" } })");
  const auto after = FromText<pb::ServiceSpec>(R"(
    annotations { labels { key: "a" value: "2" } } replicated { } update { delay { seconds: 90 } }
    task { container { image: "x:2" args: "a" args: "b c" env: "MODE=new" env: "SAME=1"
                       mounts { type: VOLUME source: "v" target: "/v" } } })");
  api::AuditRecord record;
  AddChanges(&before, after, "", &record);
  EXPECT_THAT(ChangesOf(record),
              UnorderedElementsAre("annotations.labels.a 1 > 2", "replicated.replicas 3 > 0",
                                   "update.delay  > 1m30s", "task.container.image x:1 > x:2",
                                   "task.container.args a > a \"b c\"",
                                   "task.container.env.MODE (hidden) > (hidden)",
                                   "task.container.env.GONE (hidden) > ",
                                   "task.container.mounts  > type=VOLUME source=v target=/v"));
}

TEST_F(RecordsTest, NoSecretValueIsRecordedWhateverTheOutcome) {
  world_.AddService("web", 1);
  world_.AddCluster();
  const std::string cluster = world_.view()->Find<pb::Cluster>(By::All()).value().at(0)->id();
  const std::string options = R"(options { key: "o" value: "s3cret" })";
  const std::string spec =
      R"(spec { annotations { name: "web" } task { log_driver { )" + options +
      R"( } container { env: "A=s3cret" pull_options { registry_auth: "s3cret" }
                           mounts { volume_options { driver_config { )" +
      options + " } } } } } }";
  const std::string authority = "cluster_id: '" + cluster +
                                "' spec { ca_config { signing_ca_key: 's3cret' " +
                                "external_cas { url: 'https://u:s3cret@ca' " + options + " } } }";
  for (const Status& status : {Status(), Status(Code::kInvalidArgument, "bad: \"A=s3cr\\x65t\""),
                               Status(Code::kPermissionDenied, "not allowed: s3cret")}) {
    for (const auto& record : {
             Of<pb::CreateServiceRequest>("CreateService", spec, status),
             Of<pb::UpdateServiceRequest>("UpdateService", "service_id: 'web' " + spec, status),
             Of<pb::CreateSecretRequest>("CreateSecret", "spec { data: 's3cret' }", status),
             Of<pb::UpdateConfigRequest>("UpdateConfig", "spec { data: 's3cret' }", status),
             Of<pb::CreateResourceRequest>("CreateResource", "payload { value: 's3cret' }", status),
             Of<pb::UpdateClusterRequest>("UpdateCluster", authority, status),
             Of<api::TaskStreamRequest>("/swarmd.v1.TaskStreams/Exec",
                                        "exec { command: ['db', '-ps3cret'] env: 'A=s3cret' }",
                                        status),
         }) {
      ASSERT_TRUE(record);
      EXPECT_THAT(LineOf(*record), Not(HasSubstr("s3cr")));
    }
  }
}

TEST_F(RecordsTest, AFailedUpdateDoesNotRevealWhetherASecretWasGuessed) {
  const auto task = [](const std::string& value) {
    const std::string options = "options { key: 'o' value: '" + value + "' }";
    return "log_driver { " + options + " } container { env: 'PIN=" + value +
           "' mounts { volume_options { driver_config { " + options + " } } } }";
  };
  world_.AddService("db", 1, [&](pb::Service& service) {
    *service.mutable_spec()->mutable_task() = FromText<pb::TaskSpec>(task("1234"));
  });
  const auto line = [&](const std::string& guess, const Status& status) {
    return LineOf(*Of<pb::UpdateServiceRequest>(
        "UpdateService", "service_id: 'db' spec { task { " + task(guess) + " } }", status));
  };
  for (const Code code : {Code::kPermissionDenied, Code::kNotFound}) {
    EXPECT_EQ(line("0000", {code, "no"}), line("1234", {code, "no"}));
  }
  EXPECT_THAT(line("0000", {}), HasSubstr("env.PIN"));
}

TEST_F(RecordsTest, ARemovalNamesTheObjectAsItWas) {
  world_.AddService("id1", 1, [](pb::Service& service) {
    pb::Annotations& annotations = *service.mutable_spec()->mutable_annotations();
    annotations.set_name("shop_web");
    (*annotations.mutable_labels())[access::kStackLabel] = "shop";
  });
  EXPECT_THAT(LineOf(*Of<pb::RemoveServiceRequest>("RemoveService", "service_id: 'id1'")),
              HasSubstr(R"("user_kind":"grant","user":"ci","from":"10.0.0.7:5",)"
                        R"("method":"RemoveService","kind":"service","id":"id1",)"
                        R"("name":"shop_web","stack":"shop","outcome":"ok"})"));
  const auto outcome = [this](Code code) {
    return Of<pb::RemoveServiceRequest>("RemoveService", "service_id: 'id1'", {code, "no"})
        ->outcome();
  };
  EXPECT_EQ(outcome(Code::kPermissionDenied), "refused");
  EXPECT_EQ(outcome(Code::kUnavailable), "failed");
}

TEST_F(RecordsTest, ATaskIsInThePresentStackOfItsService) {
  world_.AddService("id1", 1, [](pb::Service& service) {
    (*service.mutable_spec()->mutable_annotations()->mutable_labels())[access::kStackLabel] =
        "bank";
  });
  world_.AddTask("task1", "id1", [](Task& task) {
    task.service_annotations = std::make_shared<pb::Annotations>(FromText<pb::Annotations>(
        std::string("labels { key: '") + access::kStackLabel + "' value: 'shop' }"));
  });
  EXPECT_EQ(Of<api::TaskStreamRequest>("/swarmd.v1.TaskStreams/Exec", "task_id: 'task1'")->stack(),
            "bank");
}

TEST_F(RecordsTest, ALoadThatFailsNamesItsImageAndItsReason) {
  const auto record =
      Of<api::LoadImagesRequest>("/swarmd.v1.Images/LoadImages", "name: 'shop-web:1' data: 'bytes'",
                                 {Code::kInvalidArgument, "this is no archive"});
  EXPECT_EQ(record->name(), "shop-web:1");
  EXPECT_EQ(record->message(), "this is no archive");
}

TEST_F(RecordsTest, AVolumesRecordNamesItsNodesAndHasNoData) {
  const std::string service = "/swarmd.v1.LocalVolumes/";
  const auto done = FromText<api::VolumeTransfer>(
      "data: 's3cret' volume { volume { name: 'db' } hostname: 'n2' stack: 'shop' }");
  const auto moved = Of<api::MoveLocalVolumeRequest>(
      service + "MoveLocalVolume", "name: 'db' node_id: 'n1'", {}, Payload::Of(done));
  EXPECT_THAT(LineOf(*moved), HasSubstr(R"("kind":"volume","name":"db","stack":"shop")"));
  EXPECT_EQ(moved->message(), "from node n1 to node n2");
  const auto failed = Of<api::ImportLocalVolumeRequest>(
      service + "ImportLocalVolume", "name: 'db' node_id: 'n1' replace: true data: 's3cret'",
      {Code::kResourceExhausted, "full"});
  EXPECT_EQ(failed->message(), "on node n1: full");
  EXPECT_THAT(ChangesOf(*failed), testing::Contains(HasSubstr("replace")));
  const auto created = Of<api::CreateLocalVolumeRequest>(service + "CreateLocalVolume",
                                                         "options { key: 'o' value: 's3cret' }");
  EXPECT_THAT(LineOf(*moved) + LineOf(*failed) + LineOf(*created), Not(HasSubstr("s3cr")));
  for (const char* method :
       {"/swarmd.v1.NodeVolumes/Open", "/swarmd.v1.LocalVolumes/ListLocalVolumes"}) {
    EXPECT_EQ(FindRule(method), nullptr);
  }
}

TEST_F(RecordsTest, AManagerThatLagsTakesTheOldValuesFromTheAnswer) {
  const auto answer = FromText<pb::UpdateServiceResponse>(
      "service { spec { replicated { replicas: 5 } } previous_spec { replicated { replicas: 4 } } "
      "}");
  EXPECT_THAT(ChangesOf(*Of<pb::UpdateServiceRequest>("UpdateService", "service_id: 'new'", {},
                                                      Payload::Of(answer))),
              UnorderedElementsAre("replicated.replicas 4 > 5"));
}

TEST_F(RecordsTest, DryRunsAndReadsWithoutJoinTokensAreNotRecorded) {
  const std::string check =
      "service_version { index: " + std::to_string(access::kCheckVersion) + "}";
  EXPECT_FALSE(Of<pb::UpdateServiceRequest>("UpdateService", check, {Code::kUnknown, "x"}));
  EXPECT_TRUE(Of<pb::UpdateServiceRequest>("UpdateService", check, {Code::kPermissionDenied, "x"}));
  const auto read = [this](const std::string& answer) {
    return Of<pb::ListClustersRequest>("ListClusters", "", {},
                                       Payload::Of(FromText<pb::ListClustersResponse>(answer)));
  };
  EXPECT_FALSE(read("clusters { }"));
  const auto tokens = read("clusters { root_ca { join_tokens { worker: 'SWMTKN-1' } } }");
  ASSERT_TRUE(tokens);
  EXPECT_THAT(LineOf(*tokens), Not(HasSubstr("SWMTKN")));
}

TEST_F(RecordsTest, AValidationIsRecordedOnlyIfARightIsMissing) {
  const auto validate = [this](const std::string& answer) {
    return Of<validation::Request>(
        "/swarmd.v1.Deployments/ValidateDeployment",
        "writes { load_image: 'a' } writes { create_secret { spec { annotations { name: 'pw' } "
        "data: 'VALUE' } } }",
        {}, Payload::Of(FromText<validation::Response>(answer)));
  };
  EXPECT_FALSE(validate(""));
  EXPECT_FALSE(validate("refusals { code: 3 }"));
  const auto refused = validate("refusals { code: 3 } refusals { write: 1 code: 7 message: 'no' }");
  ASSERT_TRUE(refused);
  EXPECT_EQ(refused->outcome() + " " + refused->kind() + " " + refused->name(),
            "refused secret pw");
  EXPECT_THAT(LineOf(*refused), Not(HasSubstr("VALUE")));
}

// When you add a method, decide here whether it is recorded.
TEST(MethodsTest, EveryMethodIsRecordedOrKnownNotToBe) {
  const std::set<std::string> between_nodes = {
      "AuditPeers",   "Dispatcher",  "EngineHosts",       "ImageCache", "LogBroker",
      "Managers",     "Raft",        "ResourceAllocator", "SharedLog",  "TaskStreamBroker",
      "UsageReports", "NodeVolumes", "GatewayNodes"};
  // The writes of a release have records of their own.
  const std::set<std::string> reads = {
      "ApplyRelease", "WatchRelease",          "BeginRelease", "EndRelease",
      "Check",        "NodeCertificateStatus", "StatPath",     "SubscribeLogs",
      "Watch",        "InspectCopiedVolume"};
  for (const rpc::Method& method : rpc::MethodTable::Get().methods()) {
    const std::string& name = method.short_name;
    EXPECT_TRUE(FindRule(method.name) != nullptr || name.starts_with("Get") ||
                name.starts_with("List") || reads.contains(name) ||
                between_nodes.contains(method.service.substr(method.service.rfind('.') + 1)))
        << method.name << " needs `audit` in its option (swarm.sdk.rules), or a place in this test";
  }
}

TEST(LinesTest, AnyRecordIsOneBoundedLineThatCanBeReadAndFound) {
  std::mt19937 random(1);
  const auto text = [&random] {
    static const std::string kParts[] = {"\"",   "\\",       "\n", "\x01",
                                         "\xff", "\xc3\xa4", "a",  "\"stack\":\"x"};
    std::string out = "a";
    for (auto count = random() % (random() % 2 == 0 ? 5 : 700); count > 0; --count) {
      out += kParts[random() % std::size(kParts)];
    }
    return out;
  };
  for (int i = 0; i < 100; ++i) {
    api::AuditRecord record;
    for (std::string* field : {record.mutable_user(), record.mutable_name(), record.mutable_id(),
                               record.mutable_method(), record.mutable_message()}) {
      *field = text();
    }
    for (auto count = random() % 30; count > 0; --count) {
      record.add_changes()->set_new_value(text());
    }
    std::string line = LineOf(record);
    ASSERT_LE(line.size(), kLongestLine);
    ASSERT_EQ(line.find('\n'), line.size() - 1);
    const auto parsed = ParseLine(line);
    ASSERT_TRUE(parsed) << line;
    EXPECT_EQ(parsed->changes_size() + static_cast<int>(parsed->more_changes()),
              record.changes_size());
    api::ListRecordsRequest request;
    request.set_object(record.name());
    request.set_user(record.user());
    EXPECT_TRUE(LineFilter(request).Matches(line));
    request.add_visible_stacks("*");
    EXPECT_FALSE(LineFilter(request).Matches(line))
        << "text inside a value must not match as the stack";
    line.resize(random() % (line.size() - 1));
    EXPECT_FALSE(LineFilter(request).Matches(line));
    EXPECT_FALSE(line.size() > 1 && ParseLine(line)) << line;
  }
}

TEST_F(RecordsTest, ANewServiceShowsItsPrivileges) {
  EXPECT_THAT(ChangesOf(*Of<pb::CreateServiceRequest>("CreateService", R"(spec {
    annotations { labels { key: "swarm.privileged" value: "true" } labels { key: "a" value: "b" } }
    task { networks { target: "host" } container { labels { key: "swarm.gpus" value: "all" }
           privileges { seccomp { mode: UNCONFINED } } } } })",
                                                      {Code::kPermissionDenied, "no"})),
              UnorderedElementsAre("annotations.labels.swarm.privileged  > true",
                                   "task.container.labels.swarm.gpus  > all",
                                   "task.networks  > target=host",
                                   "task.container.privileges.seccomp.mode  > UNCONFINED"));
}

TEST(LinesTest, ImagePrivilegesAndMountsAreNotCut) {
  pb::ServiceSpec spec;
  pb::ContainerSpec& container = *spec.mutable_task()->mutable_container();
  container.set_image(std::string(300, 'a') + ":2");
  (*spec.mutable_annotations()->mutable_labels())["swarm.privileged"] = "true";
  for (int i = 0; i < 200; ++i) {
    (*spec.mutable_annotations()->mutable_labels())["a" + std::to_string(i)] = "label";
    container.add_mounts()->set_source(std::string(300, '/') + std::to_string(i));
  }
  auto record = FromText<api::AuditRecord>("outcome: 'ok'");
  AddChanges(nullptr, spec, "", &record);
  std::istringstream lines(LineOf(record));
  api::AuditRecord all;
  for (std::string line; std::getline(lines, line);) {
    ASSERT_LT(line.size(), kLongestLine);
    all.MergeFrom(ParseLine(line).value_or(api::AuditRecord()));
  }
  const std::vector<std::string> kept = ChangesOf(all);
  for (const std::string& change : ChangesOf(record)) {
    if (!change.ends_with("> label")) EXPECT_THAT(kept, testing::Contains(change));
  }
  EXPECT_EQ(all.changes_size() + static_cast<int>(all.more_changes()), record.changes_size());
  record.set_outcome(kRefused);
  EXPECT_LE(LineOf(record).size(), kLongestLine);
}

TEST(LinesTest, AGrantsImageIsFoundByTheStackInItsName) {
  const LineFilter filter(FromText<api::ListRecordsRequest>("visible_stacks: 'shop'"));
  const auto found = [&filter](const std::string& fields) {
    return filter.Matches(LineOf(FromText<api::AuditRecord>("kind: 'image' " + fields)));
  };
  EXPECT_TRUE(found("user_kind: 'grant' name: 'docker.io/library/shop-web:1'"));
  EXPECT_FALSE(found("user_kind: 'grant' name: 'blog-web:1'"));
  EXPECT_FALSE(found("user_kind: 'socket' name: 'shop-web:1'"));
}

TEST(LinesTest, EachFilterConditionAcceptsAndRejectsLines) {
  const std::string line = LineOf(FromText<api::AuditRecord>(R"(time { seconds: 100 }
    user_kind: "grant" user: "ci" kind: "task" id: "abcdef" name: "shop_web.1" stack: "shop"
    outcome: "ok")"));
  for (const char* match : {"user: 'ci'", "user: 'grant:ci'", "user: 'grant'", "object: 'abcd'",
                            "object: 'shop_web'", "stack: 'shop'", "visible_stacks: ['x', 'sh*']",
                            "changes: true", "kind: 'task'", "since { seconds: 100 }"}) {
    EXPECT_TRUE(LineFilter(FromText<api::ListRecordsRequest>(match)).Matches(line)) << match;
  }
  for (const char* other :
       {"user: 'c'", "user: 'node:ci'", "object: 'abc'", "object: 'shop'", "stack: 'sho'",
        "visible_stacks: 'shop2*'", "refused: true", "kind: 'service'", "since { seconds: 101 }"}) {
    EXPECT_FALSE(LineFilter(FromText<api::ListRecordsRequest>(other)).Matches(line)) << other;
  }
}

}  // namespace
}  // namespace swarm::audit
