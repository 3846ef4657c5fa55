#include "fields/difference.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "swarmkit/v1/specs.pb.h"

namespace swarm::fields {
namespace {

std::vector<std::string> Lines(const std::string& before, const std::string& after, Detail detail) {
  ::docker::swarmkit::v1::ServiceSpec from;
  ::docker::swarmkit::v1::ServiceSpec to;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(before, &from));
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(after, &to));
  std::vector<std::string> out;
  for (const Difference& found : Compare(&from, to, detail)) {
    out.push_back(found.field + "|" + found.before + "|" + found.after);
  }
  return out;
}

TEST(Difference, BothDetailLevelsNameFieldsAlikeAndHideSecrets) {
  for (const Detail detail : {Detail::kWholeElements, Detail::kFieldsOfElements}) {
    EXPECT_THAT(
        Lines("task {container {image: 'a' env: 'K=1' env: 'SAME=1'}} replicated {}",
              "task {container {image: 'b' env: 'SAME=1' env: 'K=2'}} global {}", detail),
        testing::UnorderedElementsAre("task.container.image|a|b", "replicated|{}|", "global||{}",
                                      "task.container.env.K|(hidden)|(hidden)"));
  }
}

TEST(Difference, ElementsAreWholeOrPairedByTheirTarget) {
  const std::string before = "task {container {mounts {target: '/a'} mounts {target: '/b'}}}";
  const std::string after =
      "task {container {mounts {target: '/b' readonly: true} mounts {target: '/a'}}}";
  EXPECT_THAT(Lines(before, after, Detail::kFieldsOfElements),
              testing::ElementsAre("task.container.mounts[/b].readonly|false|true"));
  EXPECT_THAT(Lines(before, after, Detail::kWholeElements),
              testing::ElementsAre("task.container.mounts|target=/b|",
                                   "task.container.mounts||target=/b readonly=true"));
}

TEST(Difference, AnEmptyMessageOutsideAOneofIsNoDifference) {
  EXPECT_THAT(Lines("task {}", "task {resources {limits {}}}", Detail::kFieldsOfElements),
              testing::IsEmpty());
}

}  // namespace
}  // namespace swarm::fields
