// Runs the conformance tests with Debian's CNI plugins: bridge, host-local, firewall and portmap.
#include <future>

#include "cni_networks.h"
#include "conformance/network_suite.h"
#include "fake_programs.h"
#include "runtime/production.h"

namespace swarm::conformance {
namespace {

constexpr const char* kPrograms = "/usr/lib/cni";

class CniRig final : public NetworkRig {
 public:
  CniRig() {
    Write("1");
    Write("2");
    Begin();
  }
  ~CniRig() override { End(); }
  TaskNetworks& networks() override { return *networks_; }
  void Restart() override {
    End();
    Begin();
  }
  void Complete(pb::Network& network) override {
    network.mutable_spec()->mutable_driver_config()->set_name("cni");
    network.mutable_driver_state()->set_name("cni/" + network.spec().annotations().name());
  }

 private:
  void Write(const std::string& number) {
    const std::string subnet = "198.18." + number + ".";
    network_cni::FakePrograms::Write(
        scratch_.folder() + "/" + number + ".conflist", R"({"cniVersion": "1.0.0", "name": "net)" +
                                                            number +
                                                            R"(", "plugins": [
             {"type": "bridge", "bridge": "cni)" + number +
                                                            R"(", "isDefaultGateway": true,
              "ipam": {"type": "host-local", "dataDir": ")" +
                                                            scratch_.folder() + R"(/addresses",
                       "ranges": [[{"subnet": ")" + subnet +
                                                            R"(0/24"}]]}},
             {"type": "firewall", "ingressPolicy": "same-bridge"},
             {"type": "portmap", "capabilities": {"portMappings": true}}]})");
  }
  void Begin() {
    networks_ = std::make_unique<network_cni::CniNetworks>(
        *runtime_, Logger(),
        network_cni::CablingOptions{scratch_.folder(), {kPrograms}, scratch_.folder() + "/state"});
    std::promise<Status> started;
    networks_->Start([&started](Status status) { started.set_value(std::move(status)); });
    const Status status = started.get_future().get();
    EXPECT_TRUE(status.ok()) << status;
  }
  void End() {
    networks_->Stop([] {});
    networks_.reset();
  }

  // Only provides a temporary folder. The plugins are the real ones in kPrograms.
  const network_cni::FakePrograms scratch_;
  const std::unique_ptr<Runtime> runtime_ = MakeRuntime();
  std::unique_ptr<network_cni::CniNetworks> networks_;
};

std::vector<NetworkFactory> Factories() {
  return {{"cni", [] { return std::make_unique<CniRig>(); }, {.published_ports = true}}};
}

INSTANTIATE_TEST_SUITE_P(Cni, NetworkSuite, testing::ValuesIn(Factories()));

}  // namespace
}  // namespace swarm::conformance
