// Which services a deployment covers, and which project a service came from.
#include "stacks/scope.h"

#include <gmock/gmock.h>

#include <ranges>

#include "stacks/project_marks.h"

namespace swarm::ctl {
namespace {

using convert::Recreation;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

convert::Stack StackToNarrow() {
  compose::Sources sources;
  sources.files = {"/c.yaml"};
  sources.name = "s";
  sources.environment = [](const std::string&) { return std::optional<std::string>(); };
  sources.read = [](const std::string& path) -> Result<std::string> {
    if (path != "/c.yaml") return Status(Code::kNotFound, "no such file");
    return std::string(R"(services:
  db: {image: db, container_name: db}
  api: {image: app, build: ., depends_on: [db]}
  web: {image: web, depends_on: [api]}
  worker: {image: app, secrets: [key], networks: [proxy]}
secrets: {key: {external: true}}
networks: {proxy: {external: true}})");
  };
  return *convert::ToStack(*compose::ReadProject(sources), sources);
}

std::vector<std::string> KeysIn(const decltype(convert::Stack::services)& services) {
  return services | std::views::keys | std::ranges::to<std::vector>();
}

TEST(DeployScopeTest, ANamedServiceBringsItsDependencies) {
  convert::Stack stack = StackToNarrow();
  ASSERT_TRUE(ApplyScope({.services = {{"web"}}, .of_named = Recreation::kAlways}, &stack).ok());
  EXPECT_THAT(KeysIn(stack.services), ElementsAre("db", "api", "web"));
  EXPECT_THAT(stack.left_out, ElementsAre("s_worker"));
  EXPECT_EQ(stack.services[1].second.recreation, Recreation::kIfChanged);
  EXPECT_EQ(stack.services[2].second.recreation, Recreation::kAlways);
}

TEST(DeployScopeTest, TheObjectsOfOtherServicesNeedNotExist) {
  for (const std::string key : {"db", "worker"}) {
    convert::Stack stack = StackToNarrow();
    ASSERT_TRUE(ApplyScope({.services = {{key}}}, &stack).ok());
    EXPECT_EQ(stack.secrets.at("key").skipped, key == "db");
    EXPECT_THAT(stack.networks, ElementsAre(testing::Key(key == "db" ? "default" : "proxy")));
  }
}

TEST(DeployScopeTest, WithoutDependenciesNothingIsAwaited) {
  convert::Stack stack = StackToNarrow();
  ASSERT_TRUE(ApplyScope({.services = {{"web"}}, .with_dependencies = false}, &stack).ok());
  ASSERT_THAT(KeysIn(stack.services), ElementsAre("web"));
  EXPECT_THAT(stack.services[0].second.needs, IsEmpty());
}

TEST(DeployScopeTest, AServiceThatIsLeftOutStillBuildsTheImageOfAnother) {
  convert::Stack stack = StackToNarrow();
  ASSERT_TRUE(ApplyScope({.services = {{"worker"}}}, &stack).ok());
  EXPECT_THAT(KeysIn(stack.services), ElementsAre("worker"));
  EXPECT_THAT(KeysIn(stack.image_lenders), ElementsAre("api"));
}

TEST(DeployScopeTest, RefusesUnknownServicesAndImpossibleReplicas) {
  const auto error = [](const DeployScope& scope) {
    convert::Stack stack = StackToNarrow();
    return ApplyScope(scope, &stack).message();
  };
  EXPECT_EQ(error({.services = {{"wbe"}}}), "no such service: wbe");
  EXPECT_EQ(error({.replicas = {{"wbe", 2}}}), "no such service: wbe");
  EXPECT_THAT(error({.replicas = {{"db", 2}}}), HasSubstr("container_name"));
}

TEST(ProjectMarksTest, ARepositoryCountsForMoreThanAFolder) {
  EXPECT_TRUE(AreOfSameProject("folder=1", "folder=1,root=2")) << "`git init` came later";
  EXPECT_TRUE(AreOfSameProject("folder=1,root=2", "folder=3,root=2,origin=4")) << "a second clone";
  EXPECT_TRUE(AreOfSameProject("folder=1,root=2,origin=4", "folder=3,root=5,origin=4"))
      << "a shallow clone";
  EXPECT_FALSE(AreOfSameProject("folder=1,root=2", "folder=1,root=5")) << "one CI machine";
  EXPECT_FALSE(AreOfSameProject("folder=1", "folder=3"));
  EXPECT_FALSE(AreOfSameProject("", ""));
}

TEST(ProjectMarksTest, AllUrlsOfARepositoryAgree) {
  for (const char* url : {"git@Example.com:team/shop.git", "https://ci:token@example.com/team/shop",
                          "ssh://git@example.com:2222/team/shop.git/"})
    EXPECT_EQ(RepositoryName(url), "example.com/team/shop") << url;
}

}  // namespace
}  // namespace swarm::ctl
