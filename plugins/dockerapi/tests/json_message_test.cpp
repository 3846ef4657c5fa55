#include "json_message.h"

#include <google/protobuf/util/message_differencer.h>
#include <gtest/gtest.h>

#include <limits>

#include "spec_fields.h"
#include "swarm/service_spec.h"
#include "swarm/shapes.h"
#include "wire_message.h"

namespace swarm::dockerapi {
namespace {

// A service as `docker stack deploy` sends it.
constexpr const char* kSpec = R"({
  "Name": "st_web", "Labels": {"com.docker.stack.namespace": "st"},
  "TaskTemplate": {
    "ContainerSpec": {
      "Image": "nginx:1", "Labels": {"com.docker.stack.namespace": "st"}, "Env": ["A=1"],
      "Privileges": {"CredentialSpec": null, "SELinuxContext": null, "NoNewPrivileges": false},
      "Mounts": [{"Type": "volume", "Source": "st_data", "Target": "/data",
                  "VolumeOptions": {"Labels": {"a": "b"}}},
                 {"Type": "tmpfs", "Target": "/t", "TmpfsOptions": {"SizeBytes": 5, "Options": [["exec"]]}}],
      "StopGracePeriod": 1500000000,
      "Secrets": [{"File": {"Name": "s1", "UID": "0", "GID": "0", "Mode": 292}, "SecretID": "x",
                   "SecretName": "st_s1"}],
      "Init": true, "Isolation": "default"},
    "Resources": {"Limits": {"NanoCPUs": 500000000, "MemoryBytes": 67108864},
                  "Reservations": {"GenericResources": [{"DiscreteResourceSpec": {"Kind": "gpu", "Value": 2}}]}},
    "RestartPolicy": {"Condition": "on-failure", "MaxAttempts": 3},
    "Placement": {"Constraints": ["node.role==manager"],
                  "Preferences": [{"Spread": {"SpreadDescriptor": "node.labels.a"}}]},
    "Networks": [{"Target": "front", "Aliases": ["web"]}], "ForceUpdate": 0, "Runtime": "container"},
  "Mode": {"Replicated": {"Replicas": 2}},
  "UpdateConfig": {"Parallelism": 1, "FailureAction": "rollback", "MaxFailureRatio": 0.25, "Order": "start-first"},
  "EndpointSpec": {"Mode": "vip", "Ports": [{"Protocol": "tcp", "TargetPort": 80, "PublishedPort": 8080,
                                             "PublishMode": "ingress"}]}
})";

// Removes all null values, recursively.
Json WithoutNulls(Json json) {
  if (!json.is_structured()) return json;
  Json out = json.is_array() ? Json::array() : Json::object();
  for (const auto& [key, value] : json.items()) {
    if (value.is_null()) continue;
    if (json.is_array()) {
      out.push_back(WithoutNulls(value));
    } else {
      out[key] = WithoutNulls(value);
    }
  }
  return out;
}

TEST(JsonMessageTest, AServiceSpecSurvivesARoundTrip) {
  pb::ServiceSpec spec;
  const Status read = Read(Json::parse(kSpec), kServiceSpecShape, &spec);
  ASSERT_TRUE(read.ok()) << read;
  EXPECT_EQ(spec.annotations().name(), "st_web");
  EXPECT_EQ(spec.task().container().stop_grace_period().seconds(), 1);
  EXPECT_EQ(spec.task().container().stop_grace_period().nanos(), 500'000'000);
  EXPECT_EQ(spec.task().restart().condition(), pb::RestartPolicy::ON_FAILURE);
  EXPECT_EQ(spec.task().container().mounts(1).tmpfs_options().options(), R"([["exec"]])");
  std::string json;
  Append(spec, kServiceSpecShape, json);
  EXPECT_EQ(Json::parse(json), WithoutNulls(Json::parse(kSpec)));
}

TEST(JsonMessageTest, EveryFieldOfAServiceIsWrittenAndReadOrLeftOutForAReason) {
  swarm::test::FieldPaths handled;
  for (const std::string& path : swarm::test::AllSpecFields()) {
    pb::ServiceSpec spec;
    spec.mutable_replicated()->set_replicas(2);
    swarm::test::ChangeField(path, &spec);
    if (path.ends_with("tmpfs_options.options")) {
      auto* mount = spec.mutable_task()->mutable_container()->mutable_mounts(0);
      mount->mutable_tmpfs_options()->set_options(R"([["exec"]])");
    }
    std::string json;
    Append(spec, kServiceSpecShape, json);
    const auto back = ReadServiceSpec(Json::parse(json));
    ASSERT_TRUE(back.ok()) << path << ": " << back.status();
    if (google::protobuf::util::MessageDifferencer::Equivalent(spec, *back) &&
        swarm::test::FieldsSetIn(*back).contains(path)) {
      handled.insert(path);
    }
  }
  EXPECT_TRUE(swarm::test::CoversEveryField(
      handled,
      {{"annotations.indices", "Docker's API has no custom indices"},
       {"networks", "deprecated; the field Networks of old clients is read into task.networks"},
       {"task.container.pull_options", "it comes in the header X-Registry-Auth and is never shown"},
       {"task.generic", "services of other runtimes than container are refused"},
       {"task.networks.addresses", "Docker's API has fixed addresses only for plain containers"},
       {"task.resources.limits.generic", "generic resources can only be reserved"},
       {"task.resource_references", "Docker's API has no extension resources"}}));
}

TEST(WireMessageTest, ItEndsAtTheFirstMalformedField) {
  pb::UpdateConfig config;
  config.set_parallelism(300);
  config.mutable_delay()->set_seconds(2);
  config.set_max_failure_ratio(1);
  const std::string bytes = config.SerializeAsString();
  const WireMessage whole(bytes);
  EXPECT_EQ(whole.Get(pb::UpdateConfig::kParallelismFieldNumber).value, 300U);
  EXPECT_EQ(whole.Part(pb::UpdateConfig::kDelayFieldNumber).Get(1).value, 2U);
  EXPECT_EQ(whole.Get(pb::UpdateConfig::kMaxFailureRatioFieldNumber).value, 0x3f800000U);
  for (std::size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_LT(WireMessage(std::string_view(bytes).substr(0, size)).entries().size(), 3U) << size;
  }
}

TEST(JsonMessageTest, FieldNamesIgnoreCaseAndUnknownFieldsAreIgnored) {
  pb::ServiceSpec spec;
  const Status read =
      Read(Json::parse(R"({"name": "a", "Color": "red", "tasktemplate": {"RestartPolicy": {}}})"),
           kServiceSpecShape, &spec);
  ASSERT_TRUE(read.ok()) << read;
  EXPECT_EQ(spec.annotations().name(), "a");
  EXPECT_EQ(spec.task().restart().condition(), pb::RestartPolicy::ANY) << "Docker's default";
}

TEST(JsonMessageTest, ErrorsNameTheInvalidField) {
  const auto wrong = [](const char* json) {
    pb::ServiceSpec spec;
    return Read(Json::parse(json), kServiceSpecShape, &spec).message();
  };
  EXPECT_EQ(wrong(R"({"Name": 5})"), "Name: must be text");
  EXPECT_EQ(wrong(R"({"TaskTemplate": []})"), "TaskTemplate: must be an object");
  EXPECT_EQ(wrong(R"({"TaskTemplate": {"ContainerSpec": {"Env": "A=1"}}})"),
            "TaskTemplate.ContainerSpec.Env: must be a list");
  EXPECT_EQ(wrong(R"({"Mode": {"Replicated": {"Replicas": -1}}})"),
            "Mode.Replicated.Replicas: must be a whole number, not negative");
  EXPECT_EQ(
      wrong(R"({"TaskTemplate": {"ContainerSpec": {"Mounts": [{"TmpfsOptions":
                     {"Options": [[["deep"]]]}}]}}})"),
      "TaskTemplate.ContainerSpec.Mounts.TmpfsOptions.Options: must be a list of lists of strings");
  EXPECT_EQ(wrong(R"({"UpdateConfig": {"Order": "last"}})"),
            "UpdateConfig.Order: \"last\" is not one of stop-first, start-first");
}

TEST(JsonMessageTest, AnUnsetTimeIsWrittenAsGosZeroTime) {
  std::string json;
  Append(pb::Secret(), kSecretShape, json);
  EXPECT_EQ(Json::parse(json)["CreatedAt"], "0001-01-01T00:00:00Z");
}

TEST(JsonMessageTest, InfinityAndPlainTmpfsOptionsYieldValidJson) {
  pb::ServiceSpec spec;
  spec.mutable_update()->set_max_failure_ratio(std::numeric_limits<float>::infinity());
  auto* mount = spec.mutable_task()->mutable_container()->add_mounts();
  mount->mutable_tmpfs_options()->set_options("exec,uid=1");
  std::string json;
  Append(spec, kServiceSpecShape, json);
  EXPECT_TRUE(Json::parse(json, nullptr, false).is_object()) << json;
  EXPECT_NE(json.find(R"([["exec"],["uid","1"]])"), std::string::npos) << json;
}

TEST(JsonMessageTest, SecretsAreReadAndNeverShown) {
  pb::Secret secret;
  ASSERT_TRUE(Read(Json::parse(R"({"Name":"pw","Data":"aHVudGVyMg=="})"), kSecretSpecShape,
                   secret.mutable_spec())
                  .ok());
  EXPECT_EQ(secret.spec().data(), "hunter2");
  std::string json;
  Append(secret, kSecretShape, json);
  EXPECT_EQ(json.find("Data"), std::string::npos);
}

}  // namespace
}  // namespace swarm::dockerapi
