// A manager with a policy, and a registry whose tags move.
#include <gtest/gtest.h>

#include <string>

#include "registry/reference.h"
#include "registry_server.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

TEST(LabelsTest, APolicyPermitsAndTagsAreFollowed) {
  registry::test::RegistryServer registry;
  registry.Push("team/app:v1", "one");
  TestNode manager;
  ASSERT_TRUE(manager.StartWithConfig(
      "plugins:\n  executor: [{use: sim, default: true}]\n  components:\n    - {use: defaults}\n"
      "    - {use: admission-policy, rules: [\"service=vpn allow=privileged\"]}\n"
      "    - {use: image-updates, interval: 10s, plain_http: [\"" +
      registry.host() + "\"]}\n"))
      << manager.log();

  const auto create = [&](const std::string& name, const std::string& label) {
    return manager.Ctl({"service", "create", "--name", name, "--image",
                        registry.host() + "/team/app:v1", "--label", label});
  };
  const Finished refused = create("web", "swarm.privileged=true");
  EXPECT_NE(refused.code, 0);
  EXPECT_NE(refused.err.find("\"service=web allow=privileged\""), std::string::npos) << refused.err;
  const Finished permitted = create("vpn", "swarm.privileged=true");
  EXPECT_EQ(permitted.code, 0) << permitted.err;

  const Finished following = create("web", "swarm.image-updates=true");
  ASSERT_EQ(following.code, 0) << following.err;
  const auto has = [&](const std::string& content) {
    return Eventually([&] {
      return manager.Ctl({"service", "inspect", "web"}).out.find(registry::DigestOf(content)) !=
             std::string::npos;
    });
  };
  EXPECT_TRUE(has("one")) << manager.log();
  registry.Push("team/app:v1", "two");
  EXPECT_TRUE(has("two")) << manager.log();
}

}  // namespace
}  // namespace swarm::test
