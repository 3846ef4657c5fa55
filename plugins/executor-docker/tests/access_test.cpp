// Commands, copies, ports and usage on a real Docker Engine, on this machine and by its address.
#include "conformance/access_suite.h"
#include "real_engine.h"
#include "support/certificates.h"

namespace swarm::executor_docker {
namespace {

using conformance::ExecSuite;
using conformance::ExecutorFactory;
using conformance::FilesSuite;
using conformance::PortsSuite;
using conformance::UsageSuite;

std::string CertificateFile(const std::string& name) { return Engine::Get().folder() + "/" + name; }

class EngineWithTls final : public Engine {
  std::vector<std::string> Arguments() override {
    EXPECT_TRUE(test::MakeCertificates(Get().folder(), Get().ip()));
    return {"--host=tcp://0.0.0.0:2376", "--tlsverify", "--tlscacert=" + CertificateFile("ca.pem"),
            "--tlscert=" + CertificateFile("server.pem"),
            "--tlskey=" + CertificateFile("server-key.pem")};
  }
};

std::unique_ptr<conformance::ExecutorRig> LocalRig() { return std::make_unique<EngineRig>(); }

std::unique_ptr<conformance::ExecutorRig> RemoteRig() {
  engine::ClientOptions client;
  client.address = *engine::ParseAddress("tcp://" + Engine::Get().ip() + ":2376");
  client.tls = {CertificateFile("ca.pem"), CertificateFile("client.pem"),
                CertificateFile("client-key.pem"), ""};
  return std::make_unique<EngineRig>(nullptr, std::move(client));
}

SWARM_INSTANTIATE_ACCESS_SUITES(RealEngine, testing::Values(ExecutorFactory{"local", &LocalRig},
                                                            ExecutorFactory{"remote", &RemoteRig}));

TEST_F(RealEngineTest, ACommandHasTheUserThatItAsksForAndUsageHasTheLimit) {
  pb::Task spec = Shell("entered", "sleep 3600");
  spec.mutable_spec()->mutable_container()->set_user("1234");
  spec.mutable_spec()->mutable_resources()->mutable_limits()->set_memory_bytes(64 << 20);
  Controller& task = Control(spec);
  ASSERT_TRUE(Run(task, &Controller::Prepare).status.ok());
  ASSERT_TRUE(Run(task, &Controller::Start).status.ok());
  conformance::AccessClient client(rig_, task);
  EXPECT_EQ(client.Shell("id -u").output, "1234\n");
  ExecOptions options;
  options.user = "77";
  EXPECT_EQ(client.Shell("id -u", options).output, "77\n");
  EXPECT_EQ(client.Usage()->memory_limit_bytes, 64U << 20);
}

}  // namespace
}  // namespace swarm::executor_docker

int main(int argc, char** argv) {
  testing::InitGoogleTest(&argc, argv);
  testing::AddGlobalTestEnvironment(new swarm::executor_docker::EngineWithTls);
  return RUN_ALL_TESTS();
}
