// `swarmctl stack deploy` with services that are built, on real nodes and with a real engine.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <set>
#include <string>

#include "../docker_socket/socket_rig.h"
#include "support/docker_engine.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr const char* kDockerfile = R"(
FROM scratch AS tools
COPY root /
ENV PATH=/bin
FROM tools AS web
COPY page /page
)";

// The database is a web server, and its migration is a request that makes it write a file.
constexpr const char* kShop = R"(
services:
  db:
    build: {context: ., target: tools}
    image: tools:1
    pull_policy: build
    command: [httpd, -f, -p, "5432", -h, /db]
    stop_grace_period: 0s
    healthcheck:
      test: [CMD, wget, -qO-, "http://127.0.0.1:5432/cgi-bin/ping"]
      interval: 1s
      timeout: 30s
      start_period: 5m
  migrate:
    image: tools:1
    command: [sh, -c, "until timeout 5 wget -qO- http://db:5432/cgi-bin/migrate; do sleep 1; done"]
    depends_on: {db: {condition: service_healthy}}
  web:
    build: .
    command:
      - sh
      - -c
      - |
        until schema=$$(timeout 5 wget -qO- http://db:5432/schema); do sleep 1; done
        echo -n $$(cat /page) $$schema $$NODE > /tmp/index.html
        exec httpd -f -p 8000 -h /tmp
    environment: {NODE: "{{.Node.Hostname}}"}
    ports: [{target: 8000, published: 8080, mode: host}]
    stop_grace_period: 0s
    depends_on: {migrate: {condition: service_completed_successfully}}
    deploy:
      mode: global
      update_config: {parallelism: 0, monitor: 1ms}
      rollback_config: {parallelism: 0, monitor: 1ms}
)";

constexpr const char* kPushed = R"(
services:
  web:
    build: .
    image: 127.0.0.1:5000/web:1
    command: [sh, -c, "cat /page; exec sleep 100000"]
    stop_grace_period: 0s
    deploy: {update_config: {monitor: 1ms}}
)";

class BuildsTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
    Shell({},
          "cd " + project_.path() +
              " && mkdir -p root/bin root/tmp root/db/cgi-bin && cp /bin/busybox root/bin && "
              "for name in sh cat httpd wget sleep timeout; do ln -s busybox root/bin/$name; done");
    WriteScript(project_ / "root/db/cgi-bin/ping", "echo; echo ok");
    WriteScript(project_ / "root/db/cgi-bin/migrate", "echo migrated > /db/schema; echo; echo ok");
    WriteText(project_ / "Dockerfile", kDockerfile);
    WriteText(project_ / "page", "one\n");
  }

  static void WriteScript(const std::string& path, const std::string& text) {
    WriteText(path, "#!/bin/sh\n" + text + "\n");
    std::filesystem::permissions(path, std::filesystem::perms(0755));
  }

  // Runs `stack deploy` in the project's folder on the host of n1, whose engine is the builder.
  Finished Deploy(const Words& flags = {}, const std::string& docker_host = "") {
    TestNode& n1 = cluster_["n1"];
    return Execute(n1.OnItsHost() +
                       Words{"env", "-C", project_.path(), BuildDirectory() + "/bin/swarmctl", "-s",
                             n1.socket(), "stack", "deploy", "--wait", "shop"} +
                       flags,
                   {{"DOCKER_HOST", docker_host.empty() ? n1.engine().address() : docker_host},
                    {"DOCKER_CONFIG", home_.path()},
                    {"PATH", home_.path() + ":" + std::getenv("PATH")}});
  }

  std::set<std::string> TaskIds(const std::string& service) {
    std::set<std::string> out;
    for (const TaskRow& task : Tasks(cluster_["n1"], service)) out.insert(task.id);
    return out;
  }

  void ExpectPageOnAllNodes(const std::string& page) {
    for (int i = 0; i < cluster_.node_count(); ++i) {
      const TestNode& node = cluster_.node(i);
      const Words curl = {
          "curl", "-s", "-m", "5", "--noproxy", "*", "http://" + node.ip() + ":8080"};
      const std::string wanted = page + " migrated " + node.name();
      std::string got;
      EXPECT_TRUE(Eventually([&] { return (got = Execute(curl).out) == wanted; }, 60s))
          << node.name() << " answers \"" << got << "\"";
    }
  }

  TemporaryFolder project_;
  TemporaryFolder home_;
  TestCluster cluster_;
};

TEST_F(BuildsTest, AFolderBecomesAPageOnThreeNodesWithoutARegistry) {
  WriteText(project_ / "compose.yaml", kShop);
  cluster_.defaults() = ContainerNode("docker", Host::kOwn);
  ASSERT_TRUE(cluster_.StartNode("n1"));
  cluster_.defaults() = ContainerNode("oci", Host::kOwn);
  ASSERT_TRUE(cluster_.StartNode("n2", "worker") && cluster_.StartNode("n3", "worker"));
  TestNode& n1 = cluster_["n1"];
  for (const char* node : {"n1", "n2", "n3"}) ASSERT_TRUE(NodeIs(n1, node, "READY"));

  EXPECT_THAT(Deploy({"--builder", "docker"}, "unix://" + cluster_["n2"].docker_socket()).err,
              HasSubstr("no image builder is available: docker cannot connect to a Docker Engine"));
  EXPECT_THAT(Deploy({"--dry-run"}).err, Not(HasSubstr("building")));

  const Finished first = Deploy();
  ASSERT_EQ(first.code, 0) << first.out << first.err;
  ExpectPageOnAllNodes("one");
  const auto db = TaskIds("shop_db");
  const auto migrate = TaskIds("shop_migrate");
  const auto web = TaskIds("shop_web");

  const std::string unchanged = Good(Deploy());
  EXPECT_THAT(unchanged, HasSubstr("service shop_web unchanged"));
  EXPECT_THAT(unchanged, Not(HasSubstr("loaded")));
  EXPECT_EQ(TaskIds("shop_web"), web);

  WriteText(project_ / "page", "two\n");
  const std::string edited = Good(Deploy());
  EXPECT_THAT(edited, testing::ContainsRegex("image shop-web:build-[0-9a-f]+ loaded"));
  EXPECT_THAT(edited, Not(HasSubstr("image tools")));
  ExpectPageOnAllNodes("two");
  EXPECT_EQ(TaskIds("shop_db"), db);
  EXPECT_EQ(TaskIds("shop_migrate"), migrate);

  n1.GoodCtl({"image", "prune", "--all"});
  n1.GoodCtl({"service", "rollback", "--wait", "shop_web"});
  ExpectPageOnAllNodes("one");

  // After this, only a stored release still uses the second build.
  WriteText(project_ / "page", "three\n");
  EXPECT_THAT(Good(Deploy()), Not(HasSubstr("removed")));
  ExpectPageOnAllNodes("three");
  n1.GoodCtl({"image", "prune", "--all"});
  n1.GoodCtl({"stack", "rollback", "shop", "2", "--wait"});
  ExpectPageOnAllNodes("two");

  // Later releases displace the releases that use the first build.
  for (int i = 0; i < 10; ++i) {
    n1.GoodCtl({"service", "update", "shop_db", "--label-add", "n=" + std::to_string(i)});
  }
  EXPECT_THAT(Good(Deploy()), testing::ContainsRegex("image shop-web:build-[0-9a-f]+ removed"));

  n1.GoodCtl({"stack", "rm", "shop"});
  // The newest build of a name counts as tagged.
  n1.GoodCtl({"image", "prune"});
  EXPECT_THAT(n1.GoodCtl({"image", "ls"}), HasSubstr("build-"));
  const Words tags = {"docker", "-H", n1.engine().address(), "images", "--format={{.Tag}}"};
  EXPECT_TRUE(Eventually(
      [&] {
        n1.GoodCtl({"image", "prune", "--all"});
        return !Good(Execute(tags)).contains("sha256-");
      },
      60s));
  EXPECT_THAT(n1.GoodCtl({"image", "ls"}), Not(HasSubstr("build-")));
}

TEST_F(BuildsTest, PruneRemovesOnlyTheUnneededImagesThatTheNodeHasPutIntoItsEngine) {
  cluster_.defaults() = ContainerNode("docker", Host::kOwn);
  ASSERT_TRUE(cluster_.StartNode("n1"));
  TestNode& n1 = cluster_["n1"];
  WriteText(home_ / "registry.yaml",
            "{version: 0.1, http: {addr: '127.0.0.1:5000'}, storage: {inmemory: {}}}");
  const Process registry(
      n1.OnItsHost() + Words{"docker-registry", "serve", home_ / "registry.yaml"},
      home_ / "registry.log");
  const Words ping = n1.OnItsHost() + Words{"curl", "--noproxy", "*", "http://127.0.0.1:5000/v2/"};
  ASSERT_TRUE(Eventually([&] { return Execute(ping).code == 0; }, 60s));
  const Words docker = {"docker", "-H", n1.engine().address()};
  const auto name = [](const std::string& tag) { return "127.0.0.1:5000/app:" + tag; };
  for (const std::string tag : {"users", "pulled", "loaded", "needed"}) {
    WriteText(project_ / "root/page", tag);
    Shell({}, "tar -C " + project_ / "root" + " -cf " + home_ / "root.tar" + " .");
    Good(Execute(docker + Words{"import", home_ / "root.tar", name(tag)}));
    if (tag == "loaded") {
      Good(Execute(docker + Words{"save", "-o", home_ / "image.tar", name(tag)}));
      n1.GoodCtl({"image", "load", home_ / "image.tar"});
    } else {
      Good(Execute(docker + Words{"push", name(tag)}));
    }
    if (tag != "users") Good(Execute(docker + Words{"rmi", name(tag)}));
    n1.GoodCtl({"service", "create", "--wait", "--name", tag, "--stop-grace-period=0s", name(tag),
                "/bin/sleep", "1000"});
  }
  n1.GoodCtl({"service", "scale", "--wait", "needed=0"});
  n1.GoodCtl({"service", "rm", "--wait", "users", "pulled", "loaded"});
  ASSERT_TRUE(Eventually([&] { return Good(Execute(docker + Words{"ps", "-aq"})).empty(); }, 60s));

  EXPECT_THAT(n1.GoodCtl({"image", "prune", "-f"}), Not(HasSubstr("space: 0 B")));
  const std::string tags = Good(Execute(docker + Words{"images", "--format={{.Tag}}"}));
  EXPECT_THAT(tags,
              testing::AllOf(HasSubstr("users"), HasSubstr("needed"), Not(HasSubstr("pulled")),
                             Not(HasSubstr("loaded")), Not(HasSubstr("<none>"))));
}

TEST_F(BuildsTest, PushesToARegistryWithTheLoginOfAHelper) {
  WriteText(project_ / "compose.yaml", kPushed);
  cluster_.defaults() = ContainerNode("oci", Host::kOwn);
  cluster_.defaults().engine = true;
  ASSERT_TRUE(cluster_.StartNode("n1"));
  TestNode& n1 = cluster_["n1"];
  WriteText(home_ / "users", Good(Execute({"htpasswd", "-Bbn", "ann", "hunter2"})));
  WriteText(
      home_ / "registry.yaml",
      "{version: 0.1, http: {addr: '127.0.0.1:5000'}, storage: {filesystem: {rootdirectory: " +
          home_ / "blobs" + "}}, auth: {htpasswd: {realm: test, path: " + home_ / "users" + "}}}");
  const Process registry(
      n1.OnItsHost() + Words{"docker-registry", "serve", home_ / "registry.yaml"},
      home_ / "registry.log");
  const Words ping = n1.OnItsHost() + Words{"curl", "--noproxy", "*", "http://127.0.0.1:5000/v2/"};
  ASSERT_TRUE(Eventually([&] { return Execute(ping).code == 0; }, 60s))
      << ReadText(home_ / "registry.log");
  WriteText(home_ / "config.json", R"({"credHelpers": {"127.0.0.1:5000": "test"}})");
  WriteScript(home_ / "docker-credential-test", R"(echo '{"Username":"ann","Secret":"hunter2"}')");
  const auto prints = [&n1](const std::string& page) {
    const Words logs = {"service", "logs", "shop_web"};
    return Eventually([&] { return n1.Ctl(logs).out.contains(page); }, 60s);
  };

  WriteText(project_ / "Dockerfile", "FROM scratch\nCOPY missing /\n");
  const Finished failed = Deploy({"--push"});
  EXPECT_NE(failed.code, 0);
  EXPECT_THAT(failed.err, HasSubstr("service shop_web: building 127.0.0.1:5000/web:1 failed"));
  EXPECT_THAT(n1.GoodCtl({"network", "ls"}), Not(HasSubstr("shop")));

  WriteText(project_ / "Dockerfile", kDockerfile);
  const Finished first = Deploy({"--push", "--with-registry-auth"});
  ASSERT_EQ(first.code, 0) << first.out << first.err;
  EXPECT_THAT(first.out, HasSubstr("image 127.0.0.1:5000/web:1 pushed"));
  EXPECT_THAT(first.out + first.err, Not(HasSubstr("hunter2")));
  EXPECT_THAT(n1.GoodCtl({"service", "inspect", "shop_web"}), HasSubstr("/web:1@sha256:"));
  EXPECT_TRUE(prints("one"));
  EXPECT_THAT(Good(Deploy({"--push"})), HasSubstr("service shop_web unchanged"));

  // The node can pull this build only if the service has kept its login.
  WriteText(project_ / "page", "two\n");
  EXPECT_THAT(Good(Deploy({"--push"})), HasSubstr("service shop_web updated"));
  EXPECT_TRUE(prints("two"));
}

}  // namespace
}  // namespace swarm::test
