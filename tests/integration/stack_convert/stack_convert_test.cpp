// Tests the services that swarmctl makes of a Compose file: on real nodes, and in comparison with
// those that Docker's client makes.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>

#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

std::string DeployText(TestNode& node, const std::string& text) {
  WriteText(node.folder() / "compose.yaml", text);
  return node.GoodCtl({"stack", "deploy", "-c", node.folder() / "compose.yaml", "s", "--wait"});
}

bool Answers(const Words& host, const std::string& address, int port) {
  const std::string url = "http://" + address + ":" + std::to_string(port) + "/version";
  return Execute(host + Words{"curl", "-sf", "--noproxy", "*", "-m", "5", url}).code == 0;
}

// Returns a Compose service that publishes port base+1 on all addresses, base+2 on 127.0.0.1, and
// base+3 on 127.0.0.1 and the address `second`.
std::string WebService(const std::string& name, int base, const std::string& mode,
                       const std::string& second) {
  const auto port = [base](int number) { return std::to_string(base + number); };
  return "  " + name +
         ":\n    image: busybox\n    command: httpd -f -p 80 -h /\n    stop_signal: SIGKILL\n" +
         "    ports: [{target: 80, published: " + port(1) + ", mode: " + mode +
         "}, '127.0.0.1:" + port(2) + ":80', '127.0.0.1:" + port(3) + ":80', '" + second + ":" +
         port(3) + ":80']\n";
}

void ExpectAddresses(const Words& host, const std::string& ip, int base) {
  SCOPED_TRACE(base);
  EXPECT_TRUE(Eventually(
      [&] {
        return Answers({}, ip, base + 1) && Answers(host, "127.0.0.1", base + 2) &&
               Answers(host, "127.0.0.1", base + 3) && Answers({}, ip, base + 3);
      },
      60s));
  EXPECT_FALSE(Answers({}, ip, base + 2));
  EXPECT_FALSE(Answers(host, ip, base + 2));
  EXPECT_FALSE(Answers(host, "127.0.0.2", base + 3));
}

TEST(StackConvertTest, PortsHaveTheirAddressesWithBothExecutors) {
  if (const auto reason = TestCluster::NoEngines()) GTEST_SKIP() << *reason;
  TestCluster cluster(
      {.host = Host::kOwn,
       .engine = true,
       .executor =
           "{use: oci, default: true, cgroup_parent: swarm-test, runtime_dir: \"$FOLDER/run\"}, "
           "{use: docker, engine: \"$ENGINE\", pull: missing}",
       .plugins = {"network: {use: overlay}"}});
  ASSERT_TRUE(cluster.StartNode("n1"));
  TestNode& node = cluster["n1"];
  Good(node.engine().Docker({"save", "-o", node.folder() / "image.tar", "busybox:latest"}));
  node.GoodCtl({"image", "load", node.folder() / "image.tar"});
  const std::string docker =
      WebService("docker", 8010, "ingress", node.ip()) + "    labels: {swarm.executor: docker}\n";
  const std::string local = R"(
  local:
    image: busybox
    network_mode: host
    security_opt: [no-new-privileges]
    shm_size: 3m
    tmpfs: ["/t:nosuid,uid=7"]
    stop_signal: SIGKILL
    command: sh -c 'grep -h -e NoNewPrivs -e /dev/shm -e " /t " /proc/self/status /proc/mounts > /tmp/seen; exec httpd -f -p 8020'
)";
  DeployText(node, "services:\n" + WebService("oci", 8000, "ingress", node.ip()) + docker + local);
  ExpectAddresses(node.OnItsHost(), node.ip(), 8000);
  ExpectAddresses(node.OnItsHost(), node.ip(), 8010);
  std::string seen;
  EXPECT_TRUE(Eventually(
      [&] {
        seen = Execute({"curl", "-sf", "--noproxy", "*", "http://" + node.ip() + ":8020/tmp/seen"})
                   .out;
        return !seen.empty();
      },
      60s));
  EXPECT_THAT(seen, testing::AllOf(HasSubstr("NoNewPrivs:\t1"), HasSubstr("size=3072k"),
                                   HasSubstr("uid=7")));

  // Another address changes only the service's label swarm.publish-address, and must still take
  // effect.
  DeployText(node,
             "services:\n" + WebService("oci", 8000, "ingress", "127.0.0.2") + docker + local);
  EXPECT_TRUE(Eventually([&] { return Answers(node.OnItsHost(), "127.0.0.2", 8003); }, 60s));
  EXPECT_FALSE(Answers({}, node.ip(), 8003));
}

TEST(StackConvertTest, PortsHaveTheirAddressesOnAnEngineOfThePool) {
  if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
  DockerEngine engine;
  ASSERT_TRUE(engine.Start()) << engine.log();
  TestNode manager;
  ASSERT_TRUE(manager.StartWithConfig(
      "plugins:\n  executor: [{use: sim}]\n  components:\n  - use: defaults\n"
      "  - {use: engine-pool, engines: ['" +
      engine.address() + "'], docker: {pull: missing}}\n"))
      << manager.log();
  // A deployment is refused until the engine has become a node.
  ASSERT_TRUE(Eventually(
      [&] { return std::ranges::count(Nodes(manager), "READY", &NodeRow::state) == 2; }));
  DeployText(manager, "services:\n" + WebService("web", 8000, "host", engine.ip()) +
                          "    network_mode: bridge\n    deploy: {placement: {constraints: "
                          "[node.role==worker]}}\n");
  ExpectAddresses(engine.OnItsHost(), engine.ip(), 8000);
}

// This file has the keys that both swarmctl and docker apply. Its lists are deliberately unsorted,
// to show that both clients store them in the same order.
constexpr const char* kForBothClients = R"(
services:
  plain:
    image: 127.0.0.1:1/any
    healthcheck: {disable: true, interval: 1s}
    networks: [outside]
    deploy: {replicas: 1}
  full:
    image: 127.0.0.1:1/any:1
    entrypoint: a "b c"
    command: |
      d # a comment
      e
    environment: {B: 1, A: 2, A1: 3, NOT_SET_ANYWHERE: null}
    extra_hosts: {z: 10.0.0.1, a: 10.0.0.2}
    dns: 10.0.0.3
    cap_add: [sys_time, CAP_KILL]
    cap_drop: [KILL, CHOWN]
    ulimits: {nproc: 100, memlock: -1, nofile: {soft: 1, hard: 2}}
    sysctls: {net.core.somaxconn: 9}
    init: false
    stop_grace_period: 0s
    logging: {options: {max-size: 1m}}
    healthcheck: {test: "true", interval: 1s, start_period: 0s}
    secrets: [z, {source: a, mode: 0400}]
    configs: [z, a]
    networks: {second: {aliases: [z, a]}, first: null}
    ports: ["9001:91/udp", "8000-8002:80", {target: 70, published: 7000, mode: host}]
    volumes:
      - /srv:/srv:ro,cached
      - /mnt:/mnt:rslave
      - own:/own:nocopy
      - other:/other
      - /anonymous
      - {type: tmpfs, target: /t, tmpfs: {size: 4096}}
    deploy:
      restart_policy: {max_attempts: 2}
      update_config: {order: stop-first}
      placement: {constraints: [node.role==manager, node.hostname!=x]}
      resources: {limits: {pids: 9}, reservations: {memory: 8m}}
networks: {first: {}, second: {}, outside: {external: true, name: host}}
volumes: {own: {labels: {a: b}}, other: {external: true}}
secrets: {a: {file: text}, z: {file: text}}
configs: {a: {file: text, name: zz}, z: {file: text}}
)";

TEST(StackConvertTest, AnAddedPortLeavesTheAddressesOfTheOthers) {
  TestNode node;
  ASSERT_TRUE(node.StartWithConfig("plugins: {executor: [{use: sim, default: true}]}\n"))
      << node.log();
  node.GoodCtl({"service", "create", "--name", "web", "-p", "127.0.0.1:81:81", "any"});
  node.GoodCtl(
      {"service", "update", "web", "--publish-add", "10.0.0.1:82:82", "--publish-add", "80:80"});
  EXPECT_EQ(node.Json({"service", "inspect",
                       "web"})["spec"]["annotations"]["labels"]["swarm.publish-address"],
            "82=10.0.0.1,81=127.0.0.1");
}

TEST(StackConvertTest, BothClientsWriteTheSameServices) {
  if (Execute({"docker", "--version"}).code != 0) GTEST_SKIP() << "there is no docker command";
  TestNode node;
  ASSERT_TRUE(node.StartWithConfig("plugins: {executor: [{use: sim, default: true}]}\n"))
      << node.log();
  const std::string file = node.folder() / "compose.yaml";
  WriteText(node.folder() / "text", "text");
  WriteText(file, kForBothClients);
  const auto written = [&node] {
    nlohmann::json out;
    for (const char* name : {"s_plain", "s_full"}) {
      const nlohmann::json spec = node.Json({"service", "inspect", name})["spec"];
      out[name] = {spec.at("task"), spec.at("endpoint")};
    }
    // As under Compose, the short form of a bind mount creates its folder. Docker's client omits
    // that.
    for (nlohmann::json& mount : out["s_full"][0]["container"]["mounts"]) {
      const auto options = mount.value("bind_options", nlohmann::json::object());
      mount["bind_options"] = options.value("propagation", "RPRIVATE");
    }
    return out;
  };
  // The simulated node lacks the network `host`.
  const Words deploy = {"stack", "deploy", "-d", "--no-validate", "-c", file, "s"};
  node.GoodCtl(deploy);
  const nlohmann::json ours = written();
  node.GoodDocker({"stack", "deploy", "--resolve-image", "never", "-c", file, "s"});
  EXPECT_EQ(nlohmann::json::diff(ours, written()), nlohmann::json::array());
  // Docker's client has dropped the labels of swarmctl, and their return changes nothing else.
  node.GoodCtl(deploy);
  EXPECT_EQ(nlohmann::json::diff(ours, written()), nlohmann::json::array());
  EXPECT_THAT(node.GoodCtl(deploy),
              testing::AllOf(HasSubstr("s_plain unchanged"), HasSubstr("s_full unchanged")));
}

}  // namespace
}  // namespace swarm::test
