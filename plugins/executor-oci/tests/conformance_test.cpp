#include "conformance/executor_suite.h"
#include "oci_rig.h"

namespace swarm::executor_oci {
namespace {

using conformance::ExecutorFactory;
using conformance::ExecutorSuite;

// Without CAP_SYS_ADMIN, no rig can be created, and the suite's cases cannot skip themselves. So
// the suite gets no parameters.
std::vector<ExecutorFactory> Factories() {
  if (!supervisor::OwnPermissions().Has(CAP_SYS_ADMIN)) return {};
  return {{"oci", [] { return std::make_unique<OciRig>(); }}};
}
INSTANTIATE_TEST_SUITE_P(Oci, ExecutorSuite, testing::ValuesIn(Factories()));
GTEST_ALLOW_UNINSTANTIATED_PARAMETERIZED_TEST(ExecutorSuite);

TEST(OciConformanceTest, TheSuiteHasARig) {
  SWARM_NEEDS(CAP_SYS_ADMIN);
  EXPECT_TRUE(OciRig().usable().ok());
}

}  // namespace
}  // namespace swarm::executor_oci
