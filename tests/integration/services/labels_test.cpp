// Tests the `swarm.` labels of services, with an admission policy and a registry whose tags move.
#include <gmock/gmock.h>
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

TEST(LabelsTest, LabelsWorkWithoutSettingsAndMisspeltOnesAreRefused) {
  using testing::HasSubstr;
  registry::test::RegistryServer registry;
  TestNode manager;
  ASSERT_TRUE(manager.StartWithConfig("plugins: {executor: [{use: sim, default: true}]}\n"))
      << manager.log();
  const auto create = [&](const std::string& name, const std::string& label,
                          const std::string& tag = "v1") {
    return manager.Ctl({"service", "create", "--name", name, "--image",
                        registry.host() + "/app:" + tag, "--label", label});
  };
  EXPECT_EQ(create("even", "swarm.rebalance=true").err, "");
  const auto typo = create("typo", "swarm.shedule=@daily");
  EXPECT_NE(typo.code, 0);
  EXPECT_THAT(typo.err, HasSubstr("mean swarm.schedule?"));
  const auto foreign = create("foreign", "swarm.cronjob.enable=true");
  EXPECT_EQ(foreign.code, 0);
  EXPECT_THAT(foreign.err, HasSubstr("no loaded plugin knows"));

  const auto shows = [&](const std::string& name, const std::string& text) {
    return manager.Ctl({"service", "inspect", name, "--format", "json"}).out.find(text) !=
           std::string::npos;
  };
  EXPECT_THAT(create("refused", "swarm.schedule=61 * * * *").err, HasSubstr("minute \"61\""));
  // A tag that no service follows yet is looked up at once.
  registry.Push("app:v2", "two");
  EXPECT_EQ(create("new", "swarm.image-updates=true", "v2").err, "");
  EXPECT_TRUE(Eventually([&] { return shows("new", "app:v2@" + registry::DigestOf("two")); }));

  // The plugins declare all of these labels, so none causes a warning.
  const auto known = manager.Ctl({"service", "create",
                                  "--name",  "all",
                                  "--image", "i",
                                  "--label", "swarm.schedule=@daily",
                                  "--label", "swarm.schedule.zone=UTC",
                                  "--label", "swarm.schedule.overlap=skip",
                                  "--label", "swarm.schedule.missed=skip",
                                  "--label", "swarm.autoscale.min=1",
                                  "--label", "swarm.autoscale.max=2",
                                  "--label", "swarm.autoscale.cpu=0.5",
                                  "--label", "swarm.autoscale.memory=1GiB",
                                  "--label", "swarm.autoscale.cooldown=1m",
                                  "--label", "swarm.volumes=disposable"});
  EXPECT_EQ(known.code, 0);
  EXPECT_EQ(known.err, "");
}

}  // namespace
}  // namespace swarm::test
