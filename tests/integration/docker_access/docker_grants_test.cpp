// Tests the stock docker client with the client certificates of `swarmctl access grant`, and with
// certificates signed by dockerapi's `tls_ca`.
#include <filesystem>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "../docker_socket/socket_rig.h"
#include "grant_rig.h"
#include "support/certificates.h"

namespace swarm::test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

constexpr const char* kShopFile = R"(version: "3.8"
services:
  web:
    image: tool:1
    command: [sh, -c, 'echo release $$RELEASE; exec sleep 600']
    environment: {RELEASE: one}
    secrets: [key]
    stop_grace_period: 0s
    deploy:
      update_config: {monitor: 100ms}
      rollback_config: {monitor: 100ms}
secrets:
  key: {file: ./key}
)";

class DockerGrantsTest : public GrantRig {
 protected:
  std::string GoodDockerAsCi(const Words& arguments) { return Good(DockerAs("ci", arguments)); }
  // Waits until the service's only running container prints `output` for the script.
  bool AwaitInShop(const std::string& script, const std::string& output) {
    return Eventually(
        [&] {
          const std::string id = DockerAs("ci", {"ps", "-q", "--filter", "name=shop_web"}).out;
          return id.size() == 13 &&
                 DockerAs("ci", {"exec", id.substr(0, 12), "sh", "-c", script}).out == output;
        },
        60s);
  }
  void ExpectRefusal(const Words& arguments, const std::string& reason) {
    const Finished finished = DockerAs("ci", arguments);
    EXPECT_NE(finished.code, 0) << testing::PrintToString(arguments);
    EXPECT_THAT(finished.err, HasSubstr(reason)) << testing::PrintToString(arguments);
  }
  void ExpectNoWayToRoot();
};

void DockerGrantsTest::ExpectNoWayToRoot() {
  manager().GoodDocker({"secret", "create", "bank_key", cluster_.folder() / "key"});
  manager().GoodDocker({"network", "create", "-d", "overlay", "bank_net"});
  const Words create = {"service", "create", "--detach", "--no-resolve-image",
                        "--name",  "shop_x", "--label",  "com.docker.stack.namespace=shop"};
  const std::string volume =
      "type=volume,src=shop_v,dst=/"
      "v,volume-driver=local,volume-opt=type=none,volume-opt=o=bind,volume-opt=device=/";
  for (const auto& [flags, reason] : std::vector<std::pair<Words, std::string>>{
           {{"--mount", "type=bind,src=/,dst=/host"}, "may not have mount:/"},
           {{"--mount", volume}, "may not have mount:/"},
           {{"--mount", "type=bind,src=/var/run/docker.sock,dst=/s"}, "mount:/var/run/docker.sock"},
           {{"--cap-add", "SYS_ADMIN"}, "may not have capability:SYS_ADMIN"},
           {{"--label", "swarm.privileged=true"}, "may not have privileged"},
           {{"--label", "swarm.devices=/dev/sda"}, "may not have device:/dev/sda"},
           {{"--label", "swarm.executor=process"}, "may not have executor:process"},
           {{"--network", "host"}, "host-network"},
           {{"--secret", "bank_key"}, "secret not found: bank_key"},
           {{"--network", "bank_net"}, "network bank_net not found"}}) {
    ExpectRefusal(create + flags + Words{"tool:1", "sleep", "600"}, reason);
  }
  ExpectRefusal(
      {"service", "update", "--detach", "--mount-add", "type=bind,src=/etc,dst=/e", "shop_web"},
      "may not have mount:/etc");
  ExpectRefusal({"run", "--privileged", "tool:1"}, "is root on its machine");
  ExpectRefusal({"volume", "create", "-o", "o=bind", "-o", "device=/", "shop_v"},
                "may not have mount:/");
  ExpectRefusal({"volume", "create", "bank_v"}, "in none of the stacks");
  ExpectRefusal({"volume", "prune", "--force"}, "needs the role admin");
  ExpectRefusal({"node", "update", "--label-add", "a=b", "n1"}, "needs the role admin");
  ExpectRefusal({"swarm", "unlock-key"}, "needs the role admin");
  ExpectRefusal({"swarm", "leave", "--force"}, "needs the role admin");
  ExpectRefusal({"swarm", "join-token", "-q", "manager"}, "may read the join tokens");
}

TEST_F(DockerGrantsTest, ADeployerCanManageItsStackButCannotGainRoot) {
  if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
  ASSERT_TRUE(StartManager(ContainerNode("oci", Host::kOwn)));
  LoadToolImage(manager());
  Grant("ci", {"--role", "deployer", "--stack", "shop"});
  manager().GoodDocker({"service", "create", "--detach", "--no-resolve-image", "--name", "bank",
                        "--stop-grace-period", "0s", "tool:1", "sleep", "600"});
  const std::string file = cluster_.folder() / "shop.yaml";
  WriteText(file, kShopFile);
  const Words deploy = {"stack", "deploy", "--resolve-image", "never", "-c", file};

  for (const std::string key : {"first", "second"}) {
    WriteText(cluster_.folder() / "key", key);
    GoodDockerAsCi(deploy + Words{"shop"});
    ASSERT_TRUE(AwaitInShop("busybox cat /run/secrets/key", key))
        << GoodDockerAsCi({"stack", "ps", "--no-trunc", "shop"});
  }
  EXPECT_THAT(GoodDockerAsCi({"stack", "ps", "shop"}),
              AllOf(HasSubstr("shop_web.1"), HasSubstr("n1")));
  EXPECT_THAT(GoodDockerAsCi({"stack", "services", "shop"}), HasSubstr("1/1"));
  EXPECT_EQ(GoodDockerAsCi({"service", "ls", "--format", "{{.Name}}"}), "shop_web\n");
  EXPECT_THAT(GoodDockerAsCi({"service", "logs", "shop_web"}), HasSubstr("release one"));
  EXPECT_THAT(GoodDockerAsCi({"inspect", "shop_web"}), HasSubstr("RELEASE=one"));
  GoodDockerAsCi({"service", "update", "--detach", "--env-add", "RELEASE=two", "shop_web"});
  EXPECT_TRUE(AwaitInShop("echo $RELEASE", "two\n"));
  GoodDockerAsCi({"service", "rollback", "--detach", "shop_web"});
  EXPECT_TRUE(AwaitInShop("echo $RELEASE", "one\n"));
  GoodDockerAsCi(
      {"secret", "create", "--label", "com.docker.stack.namespace=shop", "shop_extra", file});
  GoodDockerAsCi({"secret", "rm", "shop_extra"});
  manager().GoodDocker({"volume", "create", "bank_rows"});
  GoodDockerAsCi({"volume", "create", "shop_rows"});
  EXPECT_THAT(GoodDockerAsCi({"volume", "ls"}),
              AllOf(HasSubstr("shop_rows"), Not(HasSubstr("bank_rows"))));
  ExpectRefusal({"volume", "rm", "bank_rows"}, "not found");
  GoodDockerAsCi({"volume", "rm", "shop_rows"});

  ExpectRefusal(deploy + Words{"bank"}, "would belong to none of");
  ExpectRefusal({"service", "rm", "bank"}, "not found");
  ASSERT_TRUE(Eventually([this] { return RunningTasks(manager(), "bank") == 1; }, 60s));
  ExpectRefusal({"exec", Tasks(manager(), "bank").at(0).id, "sh"}, "No such container");
  ExpectNoWayToRoot();

  GoodDockerAsCi({"stack", "rm", "shop"});
  EXPECT_EQ(manager().GoodDocker({"service", "ls", "--format", "{{.Name}}"}), "bank\n");
  EXPECT_THAT(manager().GoodCtl({"audit", "--user", "ci", "--format", "json"}),
              AllOf(HasSubstr("RemoveService"), HasSubstr("RemoveLocalVolume"),
                    HasSubstr("POST /containers/create"), HasSubstr("may not have privileged")));
}

TEST_F(DockerGrantsTest, ADeployerLoadsAndRunsImagesOfItsOwnNames) {
  if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
  ASSERT_TRUE(StartManager(ContainerNode("oci", Host::kOwn)));
  LoadToolImage(manager());
  Grant("ci", {"--role", "deployer", "--stack", "shop"});
  const auto ctl = [this](const Words& arguments) {
    return Execute(Words{BuildDirectory() + "/bin/swarmctl", "-s", "tcp://" + manager().address(),
                         "--credentials", FolderOf("ci")} +
                   arguments);
  };
  const Words load = {"image", "load", manager().folder() / "image.tar"};
  EXPECT_THAT(ctl(load).err, HasSubstr("the image tool:1 does not belong"));
  EXPECT_THAT(ctl(load + Words{"--name", "tool:1"}).err, HasSubstr("tool:1 does not belong"));
  EXPECT_EQ(Good(ctl(load + Words{"--name", "shop-web:1"})), "Loaded image: shop-web:1\n");
  EXPECT_EQ(Good(ctl({"image", "ls", "--format", "{{.Name}}"})), "shop-web:1\n");
  const Words create = {"service",
                        "create",
                        "--detach",
                        "--no-resolve-image",
                        "--stop-grace-period",
                        "0s",
                        "--label",
                        "com.docker.stack.namespace=shop"};
  GoodDockerAsCi(create + Words{"--name", "shop_web", "shop-web:1", "sleep", "600"});
  EXPECT_TRUE(AwaitInShop("echo loaded", "loaded\n"));

  manager().GoodDocker(create + Words{"--name", "shop_agent", "--replicas", "0", "--cap-add",
                                      "SYS_ADMIN", "shop-agent:1"});
  EXPECT_THAT(ctl(load + Words{"--name", "shop-agent:1"}).err,
              HasSubstr("a deployer cannot replace the image shop-agent:1"));
  EXPECT_THAT(manager().GoodCtl({"audit", "--refused"}), HasSubstr("tool:1"));
  EXPECT_THAT(ctl({"image", "rm", "tool:1"}).err, HasSubstr("does not belong"));
  Good(ctl({"image", "rm", "--force", "shop-web:1"}));
}

TEST_F(DockerGrantsTest, RevokingEndsStreamsAndCommands) {
  ASSERT_TRUE(StartManager({}));
  Grant("boss", {"--role", "admin"});
  Good(DockerAs("boss", {"service", "create", "--detach", "--no-resolve-image", "--name", "job",
                         "--label", "swarm.executor=process", "--entrypoint", "sh", "none", "-c",
                         "echo started; exec sleep 600"}));
  ASSERT_TRUE(Eventually([this] { return RunningTasks(manager(), "job") == 1; }, 60s));
  const std::string task = Tasks(manager(), "job").at(0).id;
  std::vector<std::unique_ptr<Process>> clients;
  for (const Words& command : {Words{"events", "--since", "1"}, Words{"logs", "-f", task},
                               Words{"exec", task, "sh", "-c", "echo inside; exec sleep 600"}}) {
    const std::string output = cluster_.folder() / command[0];
    clients.push_back(
        std::make_unique<Process>(Words{"docker"} + command, output, EnvironmentOf("boss")));
    ASSERT_TRUE(Eventually([&] { return !ReadText(output).empty(); }, 60s)) << command[0];
    ASSERT_TRUE(clients.back()->running()) << ReadText(output);
  }
  manager().GoodCtl({"access", "revoke", "boss"});
  for (const auto& client : clients) EXPECT_NE(client->Wait(60s), -1);
  EXPECT_THAT(DockerAs("boss", {"service", "ls"}).err,
              AllOf(HasSubstr("boss"), HasSubstr("revoked")));
}

TEST_F(DockerGrantsTest, CertificatesOfTlsCaKeepTheirRightsBesideGrants) {
  const TemporaryFolder keys;
  ASSERT_TRUE(MakeCertificates(keys / "", "127.0.0.1"));
  const NodeOptions options{
      .executor = "{use: sim, default: true}",
      .plugins = {
          R"(components: [{use: defaults}, {use: access}, {use: admission-policy, rules: ["from=socket allow=privileged"]}])"}};
  ASSERT_TRUE(StartManager(options, ", tls_certificate: '" + (keys / "server.pem") +
                                        "', tls_key: '" + (keys / "server-key.pem") +
                                        "', tls_ca: '" + (keys / "ca.pem") + "'"));
  std::filesystem::create_directory(FolderOf("old"));
  std::filesystem::copy_file(keys / "client.pem", FolderOf("old") + "/cert.pem");
  std::filesystem::copy_file(keys / "client-key.pem", FolderOf("old") + "/key.pem");
  Grant("guest", {"--role", "viewer"});
  for (const char* who : {"old", "guest"}) {
    const std::string roots = FolderOf(who) + "/ca.pem";
    WriteText(roots, ReadText(roots) + ReadText(keys / "ca.pem"));
  }
  const Words create = {"service", "create",     "--detach", "--no-resolve-image",
                        "--env",   "KEY=hunter2"};
  Good(DockerAs("old", create + Words{"--name", "web", "any"}));
  const Words privileged =
      create + Words{"--name", "vpn", "--label", "swarm.privileged=true", "any"};
  EXPECT_THAT(DockerAs("old", privileged).err, HasSubstr("may not have privileged"));
  manager().GoodDocker(privileged);
  EXPECT_THAT(Good(DockerAs("guest", {"service", "inspect", "web"})),
              AllOf(HasSubstr("KEY"), Not(HasSubstr("hunter2"))));
  EXPECT_THAT(DockerAs("guest", {"service", "rm", "web"}).err,
              HasSubstr("grant guest has the role viewer"));
  EXPECT_THAT(manager().GoodCtl({"audit", "--format", "json"}), HasSubstr("certificate"));
}

}  // namespace
}  // namespace swarm::test
