// Tests that swarmd's plugin host accepts the templates, configured as their READMEs describe.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "config/config.h"
#include "host/host.h"
#include "host/registry.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_admission_template;
extern "C" const swarm::PluginDescriptor swarm_plugin_component_template;
extern "C" const swarm::PluginDescriptor swarm_plugin_consensus_template;
extern "C" const swarm::PluginDescriptor swarm_plugin_executor_template;
extern "C" const swarm::PluginDescriptor swarm_plugin_network_template;
extern "C" const swarm::PluginDescriptor swarm_plugin_placement_template;
extern "C" const swarm::PluginDescriptor swarm_plugin_proxy_template;

namespace swarm {
namespace {

TEST(HostTest, AcceptsTheTemplates) {
  host::PluginRegistry registry;
  for (const PluginDescriptor* plugin :
       {&swarm_plugin_admission_template, &swarm_plugin_component_template,
        &swarm_plugin_consensus_template, &swarm_plugin_executor_template,
        &swarm_plugin_network_template, &swarm_plugin_placement_template,
        &swarm_plugin_proxy_template}) {
    ASSERT_EQ(registry.Add(*plugin), Status::Ok());
  }
  const auto find = [&registry](std::string_view name, const std::vector<std::string>& folders) {
    return registry.Load(name, folders);
  };
  const config::LoadResult loaded = config::Load(
      "plugins:\n"
      "  consensus: {use: consensus-template, history: 5}\n"
      "  proxy: {use: proxy-template, maintenance: tonight}\n"
      "  executor: [{use: template, cpus: 2, memory: 1GiB}]\n"
      "  network: {use: template}\n"
      "  components:\n"
      "  - {use: admission-template, replicas: 10}\n"
      "  - {use: component-template, label: brief, lifetime: 5m}\n"
      "  - {use: placement-template, label: group}\n"
      "  store: {use: none}\n  dispatcher: {use: none}\n  ca: {use: none}\n"
      "  agent: {use: none}\n  control: []\n",
      "template.yaml", {}, find);
  ASSERT_THAT(loaded.errors, testing::IsEmpty());
  ASSERT_EQ(loaded.config.plugins.size(), 7u);
  // The only complaint is the missing store, which no template provides.
  EXPECT_THAT(host::CheckPlugins(loaded.config.plugins),
              testing::ElementsAre(
                  testing::HasSubstr("component-template (scope leader) requires store/1")));
}

}  // namespace
}  // namespace swarm
