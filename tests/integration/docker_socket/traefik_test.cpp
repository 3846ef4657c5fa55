// Traefik as a service, deployed from the usual stack file with a viewer's rights.
// tools/fetch/traefik downloads the program.
#include <gtest/gtest.h>

#include <filesystem>
#include <set>
#include <string>

#include "socket_rig.h"

namespace swarm::test {
namespace {

// Traefik and its dynamic loader are mounted, because there is no registry with its image. Each
// task of `web` answers with its release and its node.
std::string StackFile(const std::string& traefik) {
  const std::string loader =
      std::filesystem::exists("/lib64") ? "/lib64/ld-linux-x86-64.so.2" : "/lib";
  return R"(version: "3.8"
services:
  traefik:
    image: tool:1
    command:
      - /traefik
      - --providers.swarm.endpoint=unix:///var/run/docker.sock
      - --providers.swarm.exposedbydefault=false
      - --providers.swarm.refreshSeconds=1
      - --entrypoints.web.address=:80
      - --global.checknewversion=false
      - --global.sendanonymoususage=false
    ports: [{target: 80, published: 80, mode: host}]
    volumes:
      - /var/run/docker.sock:/var/run/docker.sock:ro
      - )" +
         traefik + R"(/traefik:/traefik:ro
      - )" +
         loader + ":" + loader + R"(:ro
    stop_grace_period: 1s
    deploy:
      mode: global
      labels: {swarm.docker-socket: viewer}
      placement: {constraints: [node.role == manager]}
  web:
    image: tool:1
    command: [sh, -c, 'echo -n $$RELEASE $$NODE > /tmp/index.html; exec busybox httpd -f -p 8000 -h /tmp']
    environment: {RELEASE: one, NODE: "{{.Node.Hostname}}"}
    stop_grace_period: 0s
    deploy:
      mode: global
      labels:
        traefik.enable: "true"
        traefik.http.routers.web.rule: Host(`web.test`)
        traefik.http.services.web.loadbalancer.server.port: "8000"
)";
}

// Traefik uses round robin, so six requests reach all three servers.
std::set<std::string> Answers(const TestNode& entry) {
  std::set<std::string> out;
  for (int i = 0; i < 6; ++i) {
    out.insert(Execute({"curl", "-s", "-m", "5", "--noproxy", "*", "-H", "Host: web.test",
                        "http://" + entry.ip()})
                   .out);
  }
  return out;
}

void ExpectAllRouteTo(TestCluster& cluster, const std::string& release) {
  const std::set<std::string> wanted = {release + " n1", release + " n2", release + " n3"};
  for (int i = 0; i < cluster.node_count(); ++i) {
    std::set<std::string> got;
    ASSERT_TRUE(Eventually([&] { return (got = Answers(cluster.node(i))) == wanted; }, 120s))
        << cluster.node(i).name() << " answers " << testing::PrintToString(got) << "\n"
        << cluster.node(0).Ctl({"stack", "ps", "s"}).out
        << cluster.node(0).Ctl({"service", "logs", "s_traefik"}).out;
  }
}

TEST(TraefikTest, RoutesToTasksOnThreeNodesThroughRestartsAndAnUpdate) {
  if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
  const Finished where = Execute({SourceDirectory() + "/tools/fetch/traefik", "--where"});
  if (where.code != 0) GTEST_SKIP() << where.err;
  TestCluster cluster(ContainerNode("docker", Host::kOwn));
  ASSERT_TRUE(cluster.StartNode("n1"));
  cluster.defaults() = ContainerNode("oci", Host::kOwn);
  ASSERT_TRUE(cluster.StartNode("n2") && cluster.StartNode("n3") && cluster.AwaitManagers(3));
  TestNode& n1 = cluster["n1"];
  LoadToolImage(n1);
  const std::string file = n1.folder() / "stack.yaml";
  WriteText(file, StackFile(where.out.substr(0, where.out.find('\n'))));
  n1.GoodDocker({"stack", "deploy", "--resolve-image", "never", "-c", file, "s"});
  ASSERT_NO_FATAL_FAILURE(ExpectAllRouteTo(cluster, "one"));
  const auto proxies = [&n1] {
    std::set<std::string> out;
    for (const TaskRow& task : Tasks(n1, "s_traefik")) out.insert(task.id);
    return out;
  };
  const std::set<std::string> before = proxies();
  EXPECT_EQ(before.size(), 3U);

  ASSERT_TRUE(n1.Stop() && n1.Start() && cluster.AwaitManagers(3));
  cluster["n2"].Kill();
  ASSERT_TRUE(cluster["n2"].Start() && cluster.AwaitManagers(3));
  ASSERT_NO_FATAL_FAILURE(ExpectAllRouteTo(cluster, "one"));
  // The new tasks have other addresses, which each Traefik can learn only through its mount.
  n1.GoodDocker(
      {"service", "update", "--detach", "--no-resolve-image", "--env-add", "RELEASE=two", "s_web"});
  ASSERT_NO_FATAL_FAILURE(ExpectAllRouteTo(cluster, "two"));
  EXPECT_EQ(proxies(), before);
}

}  // namespace
}  // namespace swarm::test
