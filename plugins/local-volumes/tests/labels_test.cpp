#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "users.h"

namespace swarm::local_volumes {
namespace {

using testing::HasSubstr;

TEST(VolumeLabelsTest, RefusesUnknownValuesAndContainerLabels) {
  pb::ServiceSpec spec;
  auto& labels = *spec.mutable_annotations()->mutable_labels();
  labels["swarm.volumes"] = "cache";
  EXPECT_THAT(CheckLabels(spec).message(), HasSubstr("disposable"));
  labels["swarm.volumes"] = "disposable";
  EXPECT_TRUE(CheckLabels(spec).ok());
  *spec.mutable_task()->mutable_container()->mutable_labels() = labels;
  EXPECT_THAT(CheckLabels(spec).message(), HasSubstr("deploy.labels"));
}

}  // namespace
}  // namespace swarm::local_volumes
