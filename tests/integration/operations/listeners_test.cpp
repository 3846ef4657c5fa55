// Tests a manager with a low limit of open files, against clients that hold many connections.
#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include <string>
#include <vector>

#include "support/certificates.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

// Exceeds the manager's limit of open files.
constexpr int kIdleClients = 600;

class ListenersTest : public testing::Test {
 protected:
  ~ListenersTest() override { CloseIdle(); }

  void SetUp() override {
    if (Execute({"curl", "--version"}).code != 0) GTEST_SKIP() << "there is no curl command";
    ASSERT_TRUE(MakeCertificates(manager_.folder().path(), "127.0.0.1"));
    WriteText(File("token"), "\xEF\xBB\xBF" + token_ + "\r\n");
    manager_.RunThrough({"prlimit", "--nofile=256:512"});
    ASSERT_TRUE(manager_.StartWithConfig(
        "listen: {metrics: \"" + At(metrics_port_) +
        "\"}\nplugins:\n  control:\n    - use: controlapi\n    - {use: dockerapi, listen: \"" +
        At(docker_port_) + "\", tls_certificate: " + File("server.pem") +
        ", tls_key: " + File("server-key.pem") + ", tls_ca: " + File("ca.pem") +
        "}\n    - {use: webview, listen: \"" + At(webview_port_) +
        "\", token_file: " + File("token") + "}\n"))
        << manager_.log();
    ASSERT_TRUE(Eventually(
        [this] { return Curl({"http://" + At(metrics_port_) + "/healthz"}) == "ok\n"; }));
  }

  static std::string At(int port) { return "127.0.0.1:" + std::to_string(port); }
  std::string File(const std::string& name) const { return manager_.folder() / name; }

  static std::string Curl(std::vector<std::string> words) {
    words.insert(words.begin(), {"curl", "-sS", "--noproxy", "*", "-m", "20"});
    const Finished done = Execute(words);
    return done.out + done.err;
  }
  // Makes two connections, so that the second may resume the TLS session of the first.
  std::string PingTwice(const std::string& client, const std::string& tls = "1.3") const {
    const std::string url = "https://" + At(docker_port_) + "/_ping";
    return Curl({"--cacert", File("ca.pem"), "--cert", File(client + ".pem"), "--key",
                 File(client + "-key.pem"), "--tls-max", tls, "-H", "Connection: close", url, url});
  }
  std::string AskPage(const std::string& path) const {
    return Curl(
        {"-H", "Authorization: Bearer " + token_, "http://" + At(webview_port_) + "/api" + path});
  }
  bool Logs(const std::string& text) const {
    return Eventually([&] { return manager_.log().contains(text); });
  }

  template <class Address>
  void OpenIdle(int family, const Address& to) {
    CloseIdle();
    for (int i = 0; i < kIdleClients; ++i) {
      idle_.push_back(socket(family, SOCK_STREAM | SOCK_CLOEXEC, 0));
      ASSERT_EQ(connect(idle_.back(), reinterpret_cast<const sockaddr*>(&to), sizeof to), 0);
    }
  }
  void OpenIdle(int port) {
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    to.sin_port = htons(static_cast<std::uint16_t>(port));
    OpenIdle(AF_INET, to);
  }
  void CloseIdle() {
    for (const int fd : idle_) close(fd);
    idle_.clear();
  }

  const int metrics_port_ = FreePort();
  const int docker_port_ = FreePort();
  const int webview_port_ = FreePort();
  const std::string token_ = "a-token-of-some-length";
  TestNode manager_;
  std::vector<int> idle_;
};

TEST_F(ListenersTest, IdleConnectionsLockNobodyOut) {
  const auto others_are_served = [this](const std::string& listener) {
    EXPECT_TRUE(Logs(listener)) << manager_.log();
    EXPECT_EQ(Curl({"http://" + At(metrics_port_) + "/healthz"}), "ok\n") << listener;
    EXPECT_EQ(PingTwice("client"), "OKOK") << listener;
    EXPECT_EQ(Curl({"--unix-socket", File("swarmd-docker.sock"), "http://d/_ping"}), "OK");
    EXPECT_THAT(AskPage("/overview"), HasSubstr("\"services\":0")) << listener;
    EXPECT_EQ(manager_.Ctl({"node", "ls"}).code, 0) << listener;
  };
  OpenIdle(metrics_port_);
  others_are_served("listener=listen.metrics");
  OpenIdle(webview_port_);
  others_are_served("listener=webview");
  OpenIdle(docker_port_);
  others_are_served("listener=\"Docker's API over TLS\"");
  sockaddr_un local{};
  local.sun_family = AF_UNIX;
  File("swarmd-docker.sock").copy(local.sun_path, sizeof local.sun_path - 1);
  OpenIdle(AF_UNIX, local);
  others_are_served("listener=\"Docker's API\"");
  EXPECT_THAT(manager_.log(), testing::Not(HasSubstr("cannot accept")));
}

TEST_F(ListenersTest, TlsClientsCanReconnectAndRefusedCertificatesAreLogged) {
  EXPECT_EQ(PingTwice("client", "1.2"), "OKOK");
  EXPECT_EQ(PingTwice("client", "1.3"), "OKOK");
  EXPECT_THAT(PingTwice("stranger"), testing::Not(HasSubstr("OK")));
  EXPECT_TRUE(Logs("its certificate is refused")) << manager_.log();
}

TEST_F(ListenersTest, TheWebViewRefusesABlankServiceOrNodeName) {
  for (const char* path :
       {"/tasks", "/tasks?service=&node=n", "/tasks?node=%20", "/logs?service="}) {
    EXPECT_THAT(AskPage(path), HasSubstr("name a service")) << path;
  }
  EXPECT_THAT(AskPage("/tasks?node=n"), HasSubstr("\"total\":0"));
}

TEST_F(ListenersTest, TheNodeRaisesItsLimitAndTasksKeepTheOriginalOne) {
  rlimit own{};
  ASSERT_EQ(prlimit(manager_.process().pid(), RLIMIT_NOFILE, nullptr, &own), 0);
  EXPECT_EQ(own.rlim_cur, 512U);
  WriteText(File("task"),
            "echo $(ulimit -Sn) $(ulimit -Hn) > " + File("limits") + "; exec sleep 600\n");
  const Finished created = manager_.Ctl({"service", "create", kAsProcess, "--name", "limits",
                                         "--image", "any", "--args", "sh," + File("task")});
  ASSERT_EQ(created.code, 0) << created.err;
  EXPECT_TRUE(Eventually([this] { return ReadText(File("limits")) == "256 512\n"; }))
      << ReadText(File("limits")) << manager_.log();
}

}  // namespace
}  // namespace swarm::test
