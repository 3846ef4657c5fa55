// Runs the conformance suite of the role network/1 against the plugin.
#include <conformance/network_suite.h>
#include <fakes/instance_context.h>
#include <swarm/simulation.h>

extern "C" const swarm::PluginDescriptor swarm_plugin_network_template;

namespace swarm::conformance {
namespace {

// Time and threads are virtual; the machine's network is not.
class TemplateRig final : public NetworkRig {
 public:
  TemplateRig() : context_(simulation_.AddMachine("node").runtime()) { Begin(); }
  ~TemplateRig() override { End(); }
  TaskNetworks& networks() override { return *static_cast<TaskNetworks*>(instance_->role()); }
  void Restart() override {
    End();
    Begin();
  }
  void Work() override { simulation_.RunFor(std::chrono::milliseconds(10)); }

 private:
  void Begin() {
    instance_ = std::move(*swarm_plugin_network_template.units[0].create(context_));
    instance_->Start([](const Status& status) { EXPECT_TRUE(status.ok()) << status; });
  }
  void End() {
    instance_->Stop([] {});
    instance_.reset();
  }

  Simulation simulation_{1};
  fakes::FakeContext context_;
  std::unique_ptr<Instance> instance_;
};

INSTANTIATE_TEST_SUITE_P(Template, NetworkSuite,
                         testing::Values(NetworkFactory{
                             "template", [] { return std::make_unique<TemplateRig>(); },
                             NetworkTraits{.one_thread = true}}));

}  // namespace
}  // namespace swarm::conformance
