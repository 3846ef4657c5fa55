// Tests that the stock docker client's commands for containers, images and volumes pass through our
// manager to its node's engine, also over TCP with certificates.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <ctime>

#include "support/certificates.h"
#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::ContainsRegex;
using testing::HasSubstr;

class DockerEngineClientTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    ASSERT_TRUE(engine_.Start()) << engine_.log();
  }
  // `more` has further settings of dockerapi.
  void StartManager(const std::string& more = "") {
    ASSERT_TRUE(manager_.StartWithConfig(
        "plugins:\n  path: [" + BuildDirectory() +
        "/plugins]\n  executor: [{use: docker, default: true, engine: '" + engine_.address() +
        "', pull: missing}]\n  control:\n  - use: controlapi\n  - use: dockerapi\n    engine: '" +
        engine_.address() + "'\n" + more))
        << manager_.log();
    ours_ = "unix://" + manager_.docker_socket();
  }
  std::string Good(const Words& command) {
    const Finished done = engine_.DockerAt(ours_, command);
    EXPECT_EQ(done.code, 0) << testing::PrintToString(command) << done.out << done.err
                            << manager_.log();
    return done.out;
  }

  DockerEngine engine_;
  TestNode manager_;
  std::string ours_;
};

TEST_F(DockerEngineClientTest, ContainersOfTasksAreListedAndUsable) {
  StartManager();
  Good({"service", "create", "--quiet", "--name", "web", "busybox:latest", "serve"});
  const std::string id = Good({"ps", "-q"}).substr(0, 12);
  ASSERT_EQ(id.size(), 12U);
  EXPECT_THAT(Good({"ps"}), ContainsRegex("busybox:latest +\"serve\".* Up .* web\\.1\\."));
  EXPECT_THAT(Good({"inspect", "--format", "{{.State.Status}}", id}), HasSubstr("running"));
  EXPECT_THAT(Good({"top", id}), HasSubstr("serve"));
  EXPECT_THAT(Good({"images"}), HasSubstr("busybox"));
  EXPECT_THAT(Good({"stats", "--no-stream", id}), HasSubstr("MEM"));
  EXPECT_EQ(Good({"exec", id, "echo", "inside"}), "inside\n");
  // `wc` exits when its input is closed, and its output must still arrive. The input is larger than
  // the limit for a request to the manager.
  WriteText(manager_.folder() / "large", std::string(6 << 20, 'x'));
  const std::string sent =
      "docker -H " + ours_ + " exec -i " + id + " wc -c < " + (manager_.folder() / "large");
  EXPECT_EQ(Execute({"sh", "-c", sent}).out, std::to_string(6 << 20) + "\n");
  Good({"cp", manager_.folder() / "large", id + ":/large"});
  EXPECT_THAT(Good({"exec", id, "wc", "-c", "/large"}), HasSubstr(std::to_string(6 << 20)));
  EXPECT_EQ(engine_.DockerAt(ours_, {"exec", id, "sh", "-c", "exit 7"}).code, 7);
  EXPECT_THAT(engine_.DockerAt(ours_, {"inspect", "nothing"}).err, HasSubstr("No such object"));

  // The engine's events and the cluster's, in one stream.
  const std::string now = std::to_string(std::time(nullptr) + 1);
  const std::string events =
      Good({"events", "--since", "10m", "--until", now, "--format", "{{.Type}} {{.Action}}"});
  EXPECT_THAT(events, HasSubstr("service create\n"));
  EXPECT_THAT(events, HasSubstr("container start\n"));

  Good({"volume", "create", "data"});
  EXPECT_THAT(Good({"volume", "ls"}), ContainsRegex("local +data"));
  EXPECT_THAT(Good({"volume", "inspect", "data"}), HasSubstr("Mountpoint"));
  Good({"volume", "rm", "data"});
  EXPECT_THAT(engine_.DockerAt(ours_, {"volume", "inspect", "data"}).err, HasSubstr("data"));

  Good({"service", "rm", "web"});
  engine_.Stop();
  EXPECT_THAT(engine_.DockerAt(ours_, {"ps"}).err, HasSubstr("does not answer"));
  EXPECT_THAT(Good({"service", "ls"}), HasSubstr("NAME"));
}

TEST_F(DockerEngineClientTest, ClientsElsewhereNeedACertificate) {
  const TemporaryFolder keys;
  ASSERT_TRUE(MakeCertificates(keys / "", "127.0.0.1"));
  const std::string address = FreeAddress();
  StartManager("    listen: '" + address + "'\n    tls_certificate: '" + (keys / "server.pem") +
               "'\n    tls_key: '" + (keys / "server-key.pem") + "'\n    tls_ca: '" +
               (keys / "ca.pem") + "'\n");
  const auto as = [&](const std::string& who, Words command) {
    const Words how = {"docker",           "-H",
                       "tcp://" + address, "--tlsverify",
                       "--tlscacert",      keys / "ca.pem",
                       "--tlscert",        keys / (who + ".pem"),
                       "--tlskey",         keys / (who + "-key.pem")};
    command.insert(command.begin(), how.begin(), how.end());
    return Execute(command);
  };
  const Finished created =
      as("client", {"service", "create", "--quiet", "--name", "web", "busybox:latest", "serve"});
  EXPECT_EQ(created.code, 0) << created.err << manager_.log();
  EXPECT_THAT(as("client", {"service", "ls"}).out, HasSubstr("web"));
  const std::string id = as("client", {"ps", "-q"}).out.substr(0, 12);
  EXPECT_EQ(as("client", {"exec", id, "echo", "inside"}).out, "inside\n");
  EXPECT_NE(as("stranger", {"service", "ls"}).code, 0);
  EXPECT_NE(Execute({"docker", "-H", "tcp://" + address, "service", "ls"}).code, 0);
}

}  // namespace
}  // namespace swarm::test
