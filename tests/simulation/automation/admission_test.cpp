// Tests that a service with invalid labels is refused when it is written, with the message of the
// component that reads those labels.
#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "fakes/instance_context.h"
#include "swarm/admission.h"
#include "swarm/simulation.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_autoscaler;
extern "C" const swarm::PluginDescriptor swarm_plugin_rebalancer;
extern "C" const swarm::PluginDescriptor swarm_plugin_schedules;

namespace swarm::test {
namespace {

struct Case {
  const PluginDescriptor& plugin;
  const char* label;
  const char* wrong;
  const char* error;
  fakes::SettingReader::Texts settings;
};

const Case kCases[] = {
    {swarm_plugin_schedules,
     "swarm.schedule",
     "0 25 * * *",
     "service web: schedule \"0 25 * * *\": hour \"25\": use * or numbers from 0 to 23",
     {}},
    {swarm_plugin_rebalancer,
     "swarm.rebalance",
     "never",
     "label swarm.rebalance of service web is \"never\"; use true or false",
     {}},
    {swarm_plugin_autoscaler,
     "swarm.autoscale.cpu",
     "much",
     "label swarm.autoscale.cpu of service web is \"much\"; use a number of CPUs for each task, "
     "such as 0.5, or a percentage of the service's CPU limit or reservation, such as 70%",
     {{"server", "http://127.0.0.1:1"}}},
};

TEST(LabelAdmissionTest, RefusesWrongLabels) {
  Simulation simulation(1);
  Runtime& runtime = simulation.AddMachine("node").runtime();
  for (const Case& wrong : kCases) {
    const PluginDescriptor& plugin = wrong.plugin;
    fakes::FakeContext context(runtime);
    context.values =
        fakes::SettingReader::Read({plugin.settings, plugin.setting_count}, wrong.settings);
    ASSERT_GE(plugin.unit_count, 2u);
    ASSERT_EQ(plugin.units[1].role, std::string(Admission::kRole));
    auto instance = plugin.units[1].create(context);
    ASSERT_TRUE(instance.ok()) << instance.status();
    auto* admission = static_cast<Admission*>((*instance)->role());

    pb::ServiceSpec spec;
    spec.mutable_annotations()->set_name("web");
    spec.mutable_replicated()->set_replicas(1);
    EXPECT_EQ(admission->Check({spec, nullptr, nullptr}), Status::Ok());
    (*spec.mutable_annotations()->mutable_labels())[wrong.label] = wrong.wrong;
    EXPECT_EQ(admission->Check({spec, nullptr, nullptr}),
              Status(Code::kInvalidArgument, wrong.error));
  }
}

}  // namespace
}  // namespace swarm::test
