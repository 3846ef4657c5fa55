#include "spec_fields.h"

#include <gmock/gmock.h>

namespace swarm::test {
namespace {

using testing::HasSubstr;

TEST(SpecFieldsTest, EachFieldCanBeChangedAlone) {
  ASSERT_TRUE(AllSpecFields().contains("task.container.mounts.bind_options.propagation"));
  for (const std::string& path : AllSpecFields()) {
    docker::swarmkit::v1::ServiceSpec spec;
    ChangeField(path, &spec);
    EXPECT_EQ(FieldsSetIn(spec), FieldPaths{path});
  }
}

TEST(SpecFieldsTest, ForgottenFieldsAndNeedlessExceptionsFail) {
  FieldPaths handled = AllSpecFields();
  EXPECT_TRUE(CoversEveryField(handled, {}));
  EXPECT_THAT(CoversEveryField(handled, {{"global", "why"}}).message(), HasSubstr("not left out"));
  handled.erase("update.order");
  EXPECT_THAT(CoversEveryField(handled, {}).message(), HasSubstr("update.order: handle it"));
  EXPECT_FALSE(CoversEveryField(handled, {{"update", ""}}));
  EXPECT_TRUE(CoversEveryField(handled, {{"update", "why"}}));
}

}  // namespace
}  // namespace swarm::test
