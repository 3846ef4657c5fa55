#include <gtest/gtest.h>

#include <cmath>

#include "prometheus.h"

namespace swarm::autoscaler {
namespace {

TEST(AnswersTest, ReadsOneNumberForEachSeries) {
  auto answer = ReadAnswer(200, R"({"status":"success","data":{"resultType":"vector","result":[
      {"metric":{"container_label_com_docker_swarm_task_id":"t1"},"value":[1766192400.5,"0.25"]},
      {"metric":{},"value":[1766192400.5,"1e-05"]}]}})");
  ASSERT_TRUE(answer.ok()) << answer.status();
  ASSERT_EQ(answer->samples.size(), 2u);
  EXPECT_EQ(answer->samples[0].task_id, "t1");
  EXPECT_EQ(answer->samples[0].value, 0.25);
  EXPECT_EQ(answer->samples[1].value, 1e-05);
  EXPECT_EQ(answer->time, WallTime(std::chrono::milliseconds(1766192400500)));
}

TEST(AnswersTest, ReadsScalarsInfinityAndEmptyVectors) {
  auto scalar =
      ReadAnswer(200, R"({"status":"success","data":{"resultType":"scalar","result":[5,"+Inf"]}})");
  ASSERT_TRUE(scalar.ok()) << scalar.status();
  EXPECT_TRUE(std::isinf(scalar->samples.at(0).value));
  auto none = ReadAnswer(200, R"({"status":"success","data":{"resultType":"vector","result":[]}})");
  ASSERT_TRUE(none.ok());
  EXPECT_TRUE(none->samples.empty());
}

TEST(AnswersTest, PassesOnWhatIsWrongWithAQuery) {
  auto answer = ReadAnswer(
      400, R"({"status":"error","errorType":"bad_data","error":"parse error: unclosed ("})");
  EXPECT_EQ(answer.status(),
            Status(Code::kInvalidArgument,
                   "Prometheus refuses the query: bad_data: parse error: unclosed ("));
  const auto matrix =
      ReadAnswer(200, R"({"status":"success","data":{"resultType":"matrix","result":[]}})");
  EXPECT_EQ(matrix.status().message(),
            "the query's result is a matrix; it must be one number for each series");
}

TEST(AnswersTest, MalformedBodiesAndTimeoutsAreUnavailable) {
  for (const char* body :
       {"", "<html>", "[]", "null", "{}", R"({"status":"success"})",
        R"({"status":"success","data":{"resultType":"vector","result":{}}})",
        R"({"status":"success","data":{"resultType":"vector","result":[1]}})",
        R"({"status":"success","data":{"resultType":"vector","result":[{"value":[1]}]}})",
        R"({"status":"success","data":{"resultType":"vector","result":[{"value":[1,"x"]}]}})",
        R"({"status":"success","data":{"resultType":"scalar","result":[1e300,"1"]}})",
        R"({"status":"success","data":{"resultType":"scalar","result":[1e999,"1"]}})",
        R"({"status":7,"data":{"resultType":[],"result":[{"metric":3,"value":{}}]}})",
        R"({"status":"error","errorType":"timeout","error":"query timed out"})",
        R"({"status":"success","data":{"resultType":"scalar","result":[-1,"1"]}})"}) {
    EXPECT_EQ(ReadAnswer(502, body).status().code(), Code::kUnavailable) << body;
  }
}

TEST(AnswersTest, ShowsNoPassword) {
  EXPECT_EQ(UrlToShow("http://a:b@host:9090/x"), "http://host:9090/x");
  EXPECT_EQ(UrlToShow("http://a:p@ss@host"), "http://host");
  EXPECT_EQ(UrlToShow("http://host/a@b"), "http://host/a@b");
  EXPECT_TRUE(CheckUrl("https://a:b@prometheus:9090/sub").ok());
  for (const char* url :
       {"", "prometheus:9090", "http://", "ftp://x", "http://x?a=b", "http://x y"})
    EXPECT_FALSE(CheckUrl(url).ok()) << url;
}

}  // namespace
}  // namespace swarm::autoscaler
