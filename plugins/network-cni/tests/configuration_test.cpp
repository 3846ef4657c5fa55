#include "configuration.h"

#include <gmock/gmock.h>

#include "fake_programs.h"
#include "runtime/production.h"

namespace swarm::network_cni {
namespace {

using testing::ElementsAre;

TEST(ConfigurationTest, ParsesAListAndASinglePlugin) {
  const auto list = ParseConfiguration(
      R"({"cniVersion": "1.0.0", "name": "a", "plugins": [{"type": "bridge"}, {"type": "tuning"}]})");
  ASSERT_TRUE(list.ok()) << list.status();
  EXPECT_EQ(list->name, "a");
  EXPECT_EQ(list->plugins.size(), 2U);
  EXPECT_TRUE(list->checks);
  const auto one = ParseConfiguration(
      R"({"cniVersion": "0.4.0", "name": "b", "type": "macvlan", "disableCheck": true})");
  ASSERT_TRUE(one.ok()) << one.status();
  EXPECT_EQ(TextOf(one->plugins.at(0), "type"), "macvlan");
  EXPECT_FALSE(one->checks);
  EXPECT_EQ(ToJson(*ParseConfiguration(ToJson(*one).dump())), ToJson(*one));
}

TEST(ConfigurationTest, ErrorsSayWhyAConfigurationIsInvalid) {
  const auto refusal = [](const std::string& text) {
    return ParseConfiguration(text).status().message();
  };
  EXPECT_EQ(refusal("{"), "it is not a JSON object");
  EXPECT_EQ(refusal(R"({"name": "../a"})"), "\"../a\" is not a name for a network");
  EXPECT_EQ(refusal(R"({"name": "a", "cniVersion": "0.2.0"})"),
            "cniVersion \"0.2.0\" is not supported, only 0.3.0 to 1.1.0");
  EXPECT_EQ(refusal(R"({"name": "a", "cniVersion": "1.0.0", "plugins": []})"),
            "it lists no plugins");
  EXPECT_EQ(refusal(R"({"name": "a", "cniVersion": "1.0.0", "type": "/bin/sh"})"),
            "\"/bin/sh\" is not the type of a plugin");
}

TEST(ConfigurationTest, ReadsAFolderAndReportsInvalidFiles) {
  const FakePrograms place;
  const auto runtime = MakeRuntime();
  const auto write = [&place](const std::string& file, const std::string& text) {
    FakePrograms::Write(place.folder() + "/" + file, text);
  };
  write("10-a.conflist", R"({"cniVersion": "1.0.0", "name": "a", "type": "first"})");
  write("20-a.conf", R"({"cniVersion": "1.0.0", "name": "a", "type": "second"})");
  write("30-b.json", "nonsense");
  write("README", "not looked at");
  const auto all = ReadConfigurations(runtime->files(), place.folder());
  ASSERT_TRUE(all.ok()) << all.status();
  ASSERT_EQ(all->networks.size(), 1U);
  EXPECT_EQ(TextOf(all->networks.at("a").plugins.at(0), "type"), "first");
  EXPECT_THAT(all->faults, ElementsAre("30-b.json: it is not a JSON object"));
  EXPECT_FALSE(ReadConfigurations(runtime->files(), place.folder() + "/none").ok());
}

}  // namespace
}  // namespace swarm::network_cni
