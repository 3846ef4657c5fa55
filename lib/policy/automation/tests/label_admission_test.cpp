#include "automation/label_admission.h"

#include <gtest/gtest.h>

#include <string>

#include "model/option_check.h"

namespace swarm::automation {
namespace {

pb::ServiceSpec SpecWith(const std::string& value) {
  pb::ServiceSpec spec;
  (*spec.mutable_annotations()->mutable_labels())["swarm.rebalance"] = value;
  return spec;
}

TEST(LabelAdmissionTest, IgnoresAnErrorThatTheStoredServiceAlreadyHas) {
  LabelAdmission admission([](const pb::ServiceSpec& spec) {
    return model::OptionCheck(model::Of(spec), "rebalancer").Finish();
  });
  const auto bad = SpecWith("x");
  const auto worse = SpecWith("y");
  const auto good = SpecWith("true");
  EXPECT_EQ(admission.Check({bad, nullptr, nullptr}).code(), Code::kInvalidArgument);
  EXPECT_FALSE(admission.Check({bad, &good, nullptr}).ok());
  EXPECT_FALSE(admission.Check({worse, &bad, nullptr}).ok());
  EXPECT_TRUE(admission.Check({bad, &bad, nullptr}).ok());
  EXPECT_TRUE(admission.Check({good, &bad, nullptr}).ok());
}

}  // namespace
}  // namespace swarm::automation
