#include "messages.h"

#include <gmock/gmock.h>

#include <random>

#include "base/json.h"

namespace swarm::admission_http {
namespace {

using testing::HasSubstr;
using testing::Not;

admission::Answer AnswerTo(std::string body, int status = 200) {
  return AnswerOf("rules", "web", http::Reply{status, {}, std::move(body)});
}

TEST(AdmissionBodyTest, HasWhatRulesNeedAndNoSecretValue) {
  admission::Question question{"update", true, {"grant", "ci", "deployer"}, {}};
  question.spec.mutable_annotations()->set_name("web");
  question.spec.mutable_replicated()->set_replicas(3);
  question.spec.mutable_task()->add_networks()->set_target("id");
  question.network_names["id"] = "front";
  pb::ContainerSpec& container = *question.spec.mutable_task()->mutable_container();
  container.set_image("nginx");
  container.add_env("PASSWORD=hunter2");
  container.mutable_pull_options()->set_registry_auth("hunter2");
  (*question.spec.mutable_task()->mutable_log_driver()->mutable_options())["token"] = "hunter2";
  question.stored = question.spec;

  const std::string text = BodyOf(question).value();
  EXPECT_THAT(text, Not(HasSubstr("hunter2")));
  nlohmann::json body = base::ParseJson(text);
  EXPECT_EQ(body["current"], body["service"]);
  EXPECT_EQ(body["user"]["name"], "ci");
  EXPECT_EQ(body["service"]["image"]["tag"], "latest");
  EXPECT_EQ(body["service"]["replicas"], 3);
  EXPECT_EQ(body["service"]["networks"][0], "front");
  EXPECT_EQ(body["service"]["spec"]["task"]["container"]["env"][0], "PASSWORD=<hidden>");

  container.mutable_stop_grace_period()->set_seconds(std::int64_t{1} << 60);
  EXPECT_EQ(BodyOf(question).status().code(), Code::kInvalidArgument);
}

TEST(AdmissionAnswerTest, OnlyAClearYesAllows) {
  EXPECT_THAT(AnswerTo(R"({"allowed":true,"warnings":["a\u001b[2J\nb"]})").warnings,
              testing::ElementsAre("the admission server rules warns of service web: a [2J b"));
  EXPECT_EQ(AnswerTo(R"({"allowed":false,"reason":"no"})").verdict,
            Status(Code::kPermissionDenied, "the admission server rules refuses service web: no"));
  EXPECT_FALSE(AnswerTo(R"({"allowed":false,"reason":1,"warnings":2})").verdict.ok());
  for (const char* bad : {"", "[]", "{}", R"({"allowed":"true"})", R"({"allowed":1})",
                          R"({"allowed":true,"warnings":"a"})"}) {
    EXPECT_NE(AnswerTo(bad).failure, "") << bad;
  }
  EXPECT_EQ(AnswerTo(R"({"allowed":true})", 302).failure, "HTTP status 302");
  EXPECT_THAT(AnswerTo(R"({"allowed":true})" + std::string(65536, ' ')).failure,
              HasSubstr("64 KiB"));
}

TEST(AdmissionAnswerTest, ACorruptedApprovalIsNoRefusalAndAFailureHasNoWarnings) {
  std::mt19937 random(1);
  for (int run = 0; run < 3000; ++run) {
    std::string body = R"({"allowed":true,"reason":"a","warnings":["b",""]})";
    body[random() % body.size()] = R"({}[]":,0nt\)"[random() % 11];
    const admission::Answer answer = AnswerTo(body);
    EXPECT_TRUE(answer.verdict.ok()) << body;
    EXPECT_TRUE(answer.failure.empty() || answer.warnings.empty()) << body;
  }
}

}  // namespace
}  // namespace swarm::admission_http
