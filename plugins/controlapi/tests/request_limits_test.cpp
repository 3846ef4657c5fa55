// A request beyond a limit is refused with an error that states the value and the limit.
#include <gmock/gmock.h>

#include <cmath>
#include <string>

#include "api_fixture.h"

namespace swarm::controlapi {
namespace {

class RequestLimitsTest : public ApiTest {
 protected:
  // Returns the refusal, or "" if the service was created.
  std::string Create(const pb::ServiceSpec& spec) {
    pb::CreateServiceRequest request;
    *request.mutable_spec() = spec;
    const auto created = Call<pb::CreateServiceResponse>("CreateService", request);
    if (created.ok()) last_ = created->service();
    EXPECT_TRUE(created.ok() || created.status().code() == Code::kInvalidArgument);
    return created.status().message();
  }
  std::string UpdateLast(const pb::ServiceSpec& spec) {
    pb::UpdateServiceRequest request;
    request.set_service_id(last_.id());
    *request.mutable_service_version() = Stored<pb::Service>(last_.id())->meta().version();
    *request.mutable_spec() = spec;
    return Call<pb::UpdateServiceResponse>("UpdateService", request).status().message();
  }
  static pb::ServiceSpec Large(const std::string& name, std::uint64_t replicas, std::size_t bytes) {
    pb::ServiceSpec spec = ASpec(name, replicas);
    spec.mutable_task()->mutable_container()->add_env("A=" + std::string(bytes, 'x'));
    return spec;
  }

  pb::Service last_;
};

TEST_F(RequestLimitsTest, Replicas) {
  EXPECT_EQ(Create(ASpec("web", 100'000)), "");
  const std::string refusal =
      "\"web\": the service asks for 100001 tasks, and the limit is 100000; ask for fewer replicas";
  EXPECT_EQ(UpdateLast(ASpec("web", 100'001)), refusal);
  pb::ServiceSpec job = ASpec("web");
  job.mutable_replicated_job()->set_max_concurrent(100'001);
  EXPECT_EQ(Create(job), refusal);
  EXPECT_EQ(Create(ASpec("negative", static_cast<std::uint64_t>(-1))),
            "Number of replicas must be non-negative");
}

TEST_F(RequestLimitsTest, LargeTasks) {
  EXPECT_EQ(Create(Large("a", 400, 650'000)), "");
  EXPECT_EQ(UpdateLast(Large("a", 400, 650'001)), "")
      << "the old and the new spec fit into one object";
  EXPECT_THAT(UpdateLast(Large("a", 500, 650'000)),
              testing::MatchesRegex(".*500 tasks of 650... bytes, and the limit is 412;.*"));
  EXPECT_THAT(Create(Large("b", 1, 800'000)),
              testing::MatchesRegex(".*would need 800... bytes, and the limit is 655360;.*"));
}

TEST_F(RequestLimitsTest, AFullClusterStillTakesSmallServicesAndScalesDown) {
  for (int i = 0; i < 20; ++i) ASSERT_EQ(Create(ASpec("s" + std::to_string(i), 100'000)), "");
  EXPECT_THAT(Create(ASpec("more", 1000)),
              testing::HasSubstr("would have 2001000 tasks, and the limit is 2000000"));
  EXPECT_EQ(UpdateLast(ASpec("s19", 99'999)), "");
  EXPECT_EQ(Create(ASpec("small", 10)), "");
}

TEST_F(RequestLimitsTest, TheRefusalNamesTheField) {
  pb::ServiceSpec spec = ASpec("web");
  spec.mutable_endpoint()->add_ports();
  spec.mutable_endpoint()->add_ports()->set_published_port(70'000);
  EXPECT_EQ(
      Create(spec),
      "\"web\": spec.endpoint.ports[1].published_port is 70000, and the limit is 65535; use a "
      "smaller number");
  spec = ASpec("web");
  for (int i = 0; i < 65; ++i) spec.mutable_task()->mutable_placement()->add_preferences();
  EXPECT_THAT(Create(spec), testing::HasSubstr("preferences has 65 entries, and the limit is 64"));
  spec = ASpec("web");
  spec.mutable_rollback()->mutable_delay()->set_seconds(3'600'000'001);
  EXPECT_THAT(Create(spec), testing::HasSubstr("rollback.delay is 3600000001 seconds, and the "
                                               "limit is 3600000000"));
  spec = ASpec("web");
  spec.mutable_update()->set_max_failure_ratio(std::nanf(""));
  EXPECT_THAT(Create(spec), testing::HasSubstr("update-maxfailureratio"));
}

TEST_F(RequestLimitsTest, MapsHaveTheListLimitAndInvalidUtf8IsReportedFirst) {
  pb::ServiceSpec spec = ASpec("web");
  auto& labels = *spec.mutable_annotations()->mutable_labels();
  for (int i = 0; i <= 16'384; ++i) labels[std::to_string(i)] = "";
  EXPECT_THAT(Create(spec), testing::HasSubstr("spec.annotations.labels has 16385 entries"));
  (*spec.mutable_task()->mutable_container()->mutable_labels())["a"] = "caf\xe9";
  const std::string broken = "spec.task.container.labels.value is not UTF-8 text";
  EXPECT_THAT(Create(spec), testing::StartsWith(broken));
  labels.clear();
  EXPECT_THAT(Create(spec), testing::StartsWith(broken));
}

TEST_F(RequestLimitsTest, UnknownFieldsDoNotDisableTheChecks) {
  pb::ServiceSpec spec = ASpec("web");
  pb::TaskSpec& task = *spec.mutable_task();
  auto& unknown = *task.GetReflection()->MutableUnknownFields(&task);
  unknown.AddLengthDelimited(1000, "\xff");
  unknown.AddGroup(1001)->AddVarint(1, 1);
  unknown.AddFixed64(1002, 1);
  unknown.AddVarint(pb::TaskSpec::kPlacementFieldNumber, 1);
  task.mutable_resources()->mutable_limits()->set_memory_bytes((std::int64_t{1} << 60) + 1);
  EXPECT_THAT(Create(spec), testing::HasSubstr("memory_bytes is 1152921504606846977"));
  task.clear_resources();
  spec.mutable_endpoint()->add_ports()->set_protocol(static_cast<pb::PortConfig::Protocol>(-1));
  EXPECT_THAT(Create(spec), testing::HasSubstr("ports[0].protocol is -1; use one of"));
  spec.clear_endpoint();
  EXPECT_EQ(Create(spec), "");
}

TEST_F(RequestLimitsTest, ARefusalDoesNotQuoteAllOfALongValue) {
  pb::ServiceSpec spec = ASpec("web");
  spec.mutable_task()->mutable_container()->set_image(std::string(100'000, 'X'));
  const std::string refusal = Create(spec);
  EXPECT_LT(refusal.size(), 2100U);
  EXPECT_THAT(refusal, testing::EndsWith("is not a valid repository/tag"));
}

TEST_F(RequestLimitsTest, BlankNamesAndFiltersAreRefused) {
  pb::CreateExtensionRequest extension;
  extension.mutable_annotations()->set_name(" \t");
  EXPECT_EQ(Call<pb::CreateExtensionResponse>("CreateExtension", extension).status().message(),
            "annotations.name is blank; choose a name");
  pb::ListServicesRequest list;
  list.mutable_filters()->add_runtimes("");
  EXPECT_TRUE(Call<pb::ListServicesResponse>("ListServices", list).ok())
      << "Docker Engines send a blank runtime";
  list.mutable_filters()->add_id_prefixes("");
  EXPECT_EQ(Call<pb::ListServicesResponse>("ListServices", list).status().message(),
            "the filter id_prefixes has a blank entry; give it a value, or leave it out");
}

}  // namespace
}  // namespace swarm::controlapi
