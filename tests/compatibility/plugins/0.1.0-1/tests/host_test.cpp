// The host accepts the release's templates, in a configuration as their READMEs describe it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "config/config.h"
#include "host/host.h"
#include "host/registry.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_consensus_template;
extern "C" const swarm::PluginDescriptor swarm_plugin_executor_template;
extern "C" const swarm::PluginDescriptor swarm_plugin_proxy_template;

namespace swarm {
namespace {

TEST(HostTest, AcceptsTheTemplates) {
  host::PluginRegistry registry;
  for (const PluginDescriptor* plugin :
       {&swarm_plugin_consensus_template, &swarm_plugin_executor_template,
        &swarm_plugin_proxy_template}) {
    ASSERT_EQ(registry.Add(*plugin), Status::Ok());
  }
  const auto find = [&registry](std::string_view name, const std::vector<std::string>& folders) {
    return registry.Load(name, folders);
  };
  const config::LoadResult loaded = config::Load(
      "plugins:\n"
      "  consensus: {use: consensus-template, history: 5}\n"
      "  proxy: {use: proxy-template, log_calls: false}\n"
      "  executor: [{use: template, cpus: 2, memory: 1GiB}]\n"
      "  store: {use: none}\n  dispatcher: {use: none}\n  ca: {use: none}\n"
      "  agent: {use: none}\n  control: []\n  components: []\n",
      "template.yaml", {}, find);
  ASSERT_THAT(loaded.errors, testing::IsEmpty());
  ASSERT_EQ(loaded.config.plugins.size(), 3u);
  EXPECT_THAT(host::CheckPlugins(loaded.config.plugins), testing::IsEmpty());
}

}  // namespace
}  // namespace swarm
