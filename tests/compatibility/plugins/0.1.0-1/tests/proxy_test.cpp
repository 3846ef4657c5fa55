// The release's proxy template keeps the contract of proxy/1, which this version still admits.
#include "conformance/proxy_suite.h"
#include "fakes/instance_context.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_proxy_template;

namespace swarm::conformance {
namespace {

// The template's instance with the context that it borrows.
class Released final : public Instance {
 public:
  Released(Consensus& consensus, Runtime& runtime) : context_(runtime) {
    const PluginDescriptor& plugin = swarm_plugin_proxy_template;
    context_.values = fakes::SettingReader::Read({plugin.settings, plugin.setting_count});
    context_.Provide(kConsensusRole, consensus);
    instance_ = *plugin.units[0].create(context_);
  }
  void* role() noexcept override { return instance_->role(); }
  void Start(Function<void(Status)> done) noexcept override { instance_->Start(std::move(done)); }
  void Stop(Function<void()> done) noexcept override { instance_->Stop(std::move(done)); }

 private:
  fakes::FakeContext context_;
  std::unique_ptr<Instance> instance_;
};

INSTANTIATE_TEST_SUITE_P(Released, ProxySuite,
                         testing::Values(ProxyFactory{
                             "released", [](Consensus& consensus, Runtime& runtime) {
                               return std::make_unique<Released>(consensus, runtime);
                             }}));

}  // namespace
}  // namespace swarm::conformance
