// Tests the monitoring endpoints with the real programs and Debian's Prometheus, and checks them
// against the documentation and the dashboard.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>
#include <sys/mount.h>

#include <filesystem>
#include <fstream>
#include <future>
#include <nlohmann/json.hpp>
#include <regex>
#include <set>

#include "kit/http.h"
#include "runtime/production.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using Json = nlohmann::json;
using testing::HasSubstr;
using testing::IsSupersetOf;

constexpr const char* kConfig =
    "listen: {metrics: \"127.0.0.1:0\", debug: \"127.0.0.1:0\"}\n"
    "plugins: {executor: [{use: sim}]}\n";

class MonitoringTest : public testing::Test {
 protected:
  struct Page {
    int status = 0;  // 0 if there was no answer
    std::string body;
  };
  Page Get(const std::string& address, const std::string& path, const std::string& method = "GET",
           std::vector<std::pair<std::string, std::string>> headers = {}) {
    std::promise<Result<http::Reply>> promise;
    client_->Send({method, "http://" + address + path, std::move(headers), ""},
                  [&promise](Result<http::Reply> reply) { promise.set_value(std::move(reply)); });
    const auto reply = promise.get_future().get();
    return reply.ok() ? Page{reply->status, reply->body} : Page{0, reply.status().message()};
  }
  // Returns the address on which the endpoints of this configuration key are served.
  static std::string AddressOf(const std::string& log, const std::string& key) {
    std::smatch found;
    const std::regex line("key=" + key + " address=\"?([0-9.]+:[0-9]+)");
    return std::regex_search(log, found, line) ? found[1].str() : "";
  }
  static std::string AddressOf(const TestNode& manager, const std::string& key) {
    std::string address;
    EXPECT_TRUE(Eventually([&] { return !(address = AddressOf(manager.log(), key)).empty(); }))
        << manager.log();
    return address;
  }
  static Finished Promtool(const std::string& arguments) {
    return Execute({"sh", "-c", "promtool " + arguments});
  }

  const std::unique_ptr<Runtime> runtime_ = MakeRuntime({.threads = 1});
  const std::unique_ptr<http::Transport> client_ = http::MakeTransport(*runtime_, {});
};

TEST_F(MonitoringTest, PrometheusReadsAManagerAndTheDashboardFindsItsNumbers) {
  TestNode manager;
  ASSERT_TRUE(manager.StartWithConfig(kConfig)) << manager.log();
  const std::string address = AddressOf(manager, "listen.metrics");
  ASSERT_EQ(
      manager.Ctl({"service", "create", "--name", "web", "--image", "a", "--replicas", "5"}).code,
      0);
  std::string text;
  EXPECT_TRUE(Eventually([&] {
    text = Get(address, "/metrics").body;
    return text.find("swarm_manager_tasks_total{state=\"running\"} 5\n") != text.npos;
  })) << text;
  EXPECT_THAT(text, HasSubstr("swarm_manager_nodes{state=\"ready\"} 1\n"));
  EXPECT_THAT(text, HasSubstr("swarm_manager_services_total 1\n"));
  EXPECT_THAT(text, HasSubstr("swarm_manager_leader 1\n"));
  EXPECT_THAT(text, HasSubstr("swarm_agent_tasks 5\n"));
  WriteText(manager.folder() / "page", text);
  const Finished checked = Promtool("check metrics < " + (manager.folder() / "page"));
  EXPECT_EQ(checked.code, 0) << checked.err << checked.out;

  WriteText(manager.folder() / "prometheus.yml",
            "global: {scrape_interval: 1s}\nscrape_configs:\n- job_name: swarmd\n"
            "  static_configs: [{targets: [\"" +
                address + "\"]}]\n");
  const std::string server = FreeAddress();
  Process prometheus(
      {"prometheus", "--config.file=" + (manager.folder() / "prometheus.yml"),
       "--storage.tsdb.path=" + (manager.folder() / "data"), "--web.listen-address=" + server},
      manager.folder() / "prometheus.log");
  std::set<std::string> names;
  EXPECT_TRUE(Eventually([&] {
    const Json all = Json::parse(Get(server, "/api/v1/label/__name__/values").body, nullptr, false);
    if (!all.is_object()) return false;
    for (const Json& name : all["data"]) names.insert(name.get<std::string>());
    // Prometheus adds the metric "up" itself, after the other metrics.
    return names.contains("up");
  })) << ReadText(manager.folder() / "prometheus.log");

  std::size_t queries = 0;
  const Json dashboard =
      Json::parse(ReadText(SourceDirectory() + "/config/grafana-dashboard.json"));
  for (const Json& panel : dashboard["panels"]) {
    for (const Json& target : panel.value("targets", Json::array())) {
      ++queries;
      std::string query = target["expr"];
      const std::regex word("(swarm|grpc_server|process)_[a-z_]+");
      for (std::sregex_iterator it(query.begin(), query.end(), word), end; it != end; ++it)
        EXPECT_TRUE(names.contains(it->str())) << it->str() << " in " << panel["title"];
      query = std::regex_replace(query, std::regex("\\$__rate_interval"), "1m");
      const Page answer = Get(server, "/api/v1/query?query=" + http::Escape(query));
      EXPECT_EQ(answer.status, 200) << query << "\n" << answer.body;
    }
  }
  EXPECT_GT(queries, 10U);
  prometheus.Signal(SIGTERM);
  prometheus.Wait();
}

TEST_F(MonitoringTest, ACrashLoopShowsInTheMetricsOfTheAlertRules) {
  TestNode manager;
  ASSERT_TRUE(
      manager.StartWithConfig("listen: {metrics: \"127.0.0.1:0\"}\n"
                              "plugins: {components: [{use: defaults}, {use: usage, interval: "
                              "200ms, named_metrics: 5}]}\n"))
      << manager.log();
  const std::string address = AddressOf(manager, "listen.metrics");
  manager.GoodCtl({"service", "create", kAsProcess, "--name", "crash", "--image", "a", "--args",
                   "false", "--restart-delay", "100ms", "--restart-max-attempts", "3"});
  manager.GoodCtl(
      {"service", "create", kAsProcess, "--name", "web", "--image", "a", "--args", "sleep,3600"});
  std::string text;
  const auto expected = testing::AllOf(HasSubstr("swarm_services_failing 1\n"),
                                       HasSubstr("swarm_services_lacking_tasks 1\n"),
                                       HasSubstr("swarm_service_failing{service=\"crash\"} 1\n"),
                                       HasSubstr("swarm_service_cpus{service=\"web\"} "));
  EXPECT_TRUE(Eventually(
      [&] { return testing::Value(text = Get(address, "/metrics").body, expected); }, 60s))
      << text;
  WriteText(manager.folder() / "page", text);
  const Finished checked = Promtool("check metrics < " + (manager.folder() / "page"));
  EXPECT_EQ(checked.code, 0) << checked.err << checked.out;

  const std::string page = ReadText(SourceDirectory() + "/docs/reference/monitoring.md");
  const std::regex rule("expr: [a-z]+\\((swarm_[a-z_]+)");
  for (std::sregex_iterator it(page.begin(), page.end(), rule), end; it != end; ++it) {
    EXPECT_THAT(text, HasSubstr("# TYPE " + (*it)[1].str() + " "));
  }
}

TEST_F(MonitoringTest, AFullDiskIsShownAndKeepsTasksAwayUntilThereIsRoom) {
  const TemporaryFolder folder;
  const std::string disk = folder / "disk";
  std::filesystem::create_directory(disk);
  if (mount("tmpfs", disk.c_str(), "tmpfs", 0, "size=64k") != 0) GTEST_SKIP() << "mounts need root";
  const std::shared_ptr<void> mounted(nullptr, [&](void*) { umount2(disk.c_str(), MNT_DETACH); });
  WriteText(disk + "/filler", std::string(65536, 'x'));
  TestNode manager;
  ASSERT_TRUE(
      manager.StartWithConfig("listen: {metrics: \"127.0.0.1:0\"}\n"
                              "plugins: {agent: {use: agent, disk_folders: [\"" +
                              disk + "\"]}}\n"))
      << manager.log();
  const auto shows = [&](const Words& command, const std::string& text) {
    return Eventually([&] { return manager.Ctl(command).out.contains(text); }, 60s);
  };
  ASSERT_TRUE(shows({"node", "ls", "--format", "json"}, "swarm.condition.disk-full"));
  EXPECT_TRUE(shows({"node", "ls", "--format", "{{.DiskFree}} {{.Error}}"}, "0 B disk-full: "));
  EXPECT_THAT(Get(AddressOf(manager, "listen.metrics"), "/metrics").body,
              HasSubstr("swarm_node_condition{condition=\"disk-full\"} 1\n"));
  manager.GoodCtl(
      {"service", "create", kAsProcess, "--name", "web", "--image", "a", "--args", "sleep,3600"});
  EXPECT_TRUE(shows({"service", "ps", "web", "--format", "json"}, disk + " is full"));
  std::filesystem::remove(disk + "/filler");
  EXPECT_TRUE(shows({"service", "ls"}, "1/1"));
}

TEST_F(MonitoringTest, ReadyzShowsWhetherAWorkerHasASession) {
  TestNode manager;
  ASSERT_TRUE(manager.StartWithConfig(kConfig)) << manager.log();
  EXPECT_EQ(Get(AddressOf(manager, "listen.metrics"), "/readyz").status, 200);
  std::smatch remote;
  const std::string log = manager.log();
  const std::regex listening("msg=\"listening\" module=listener address=\"?([0-9.]+:[0-9]+)");
  ASSERT_TRUE(std::regex_search(log, remote, listening)) << log;
  const Finished cluster = manager.Ctl({"cluster", "inspect", "default"});
  std::smatch token;
  ASSERT_TRUE(std::regex_search(cluster.out, token, std::regex("Worker: *(SWMTKN-[-0-9a-z]+)")))
      << cluster.out;
  TestNode worker;
  worker.Configure(kConfig);
  ASSERT_TRUE(worker.Join(remote[1].str(), token[1].str())) << worker.log();
  const std::string address = AddressOf(worker, "listen.metrics");
  ASSERT_TRUE(Eventually([&] { return Get(address, "/readyz").status == 200; })) << worker.log();
  EXPECT_THAT(Get(address, "/metrics").body, HasSubstr("swarm_node_session 1\n"));
  manager.process().Signal(SIGTERM);
  EXPECT_TRUE(Eventually([&] { return Get(address, "/readyz").status == 503; }));
  EXPECT_THAT(Get(address, "/readyz").body, HasSubstr("no session with a manager"));
  EXPECT_EQ(Get(address, "/healthz").status, 200);
  EXPECT_TRUE(worker.Stop());
}

TEST_F(MonitoringTest, DebugPagesListLoopsAndChangeLogLevels) {
  TestNode manager;
  ASSERT_TRUE(manager.StartWithConfig(kConfig)) << manager.log();
  const std::string address = AddressOf(manager, "listen.debug");
  std::set<std::string> loops;
  for (const Json& loop : Json::parse(Get(address, "/loops").body)) loops.insert(loop["name"]);
  EXPECT_THAT(loops, IsSupersetOf({"store", "raft", "raft-disk", "agent"}));
  const Page changed = Get(address, "/log?module=raft&level=debug", "PUT");
  EXPECT_EQ(Json::parse(changed.body)["modules"]["raft"], "debug") << changed.body;
  EXPECT_EQ(Get(address, "/log?module=rafd&level=debug", "PUT").status, 404);
  EXPECT_EQ(Get(address, "/log?level=loud", "PUT").status, 400);
  EXPECT_EQ(Get(address, "/log?level=debug", "PUT", {{"Origin", "http://example.org"}}).status,
            403);
  EXPECT_EQ(Get(address, "/loops", "GET", {{"Host", "example.org"}}).status, 403);
  // The metrics address allows no changes, and does not serve /loops.
  const std::string open = AddressOf(manager, "listen.metrics");
  EXPECT_EQ(Get(open, "/log?level=debug", "PUT").status, 405);
  EXPECT_EQ(Get(open, "/loops").status, 404);
}

// Earlier releases accepted these keys unchecked, so a bad address must not prevent a start.
TEST_F(MonitoringTest, UnusableMetricsAndDebugAddressesDoNotPreventAStart) {
  TestNode first;
  ASSERT_TRUE(first.StartWithConfig(kConfig)) << first.log();
  const std::string taken = AddressOf(first, "listen.metrics");
  TestNode second;
  ASSERT_TRUE(
      second.StartWithConfig("listen: {metrics: \"" + taken + "\", debug: \"0.0.0.0:6060\"}\n"))
      << second.log();
  EXPECT_TRUE(Eventually([&] { return second.log().contains("in use"); })) << second.log();
  EXPECT_THAT(second.log(), HasSubstr("they need a loopback address"));
}

TEST_F(MonitoringTest, TheDocumentedConfigurationIsRight) {
  const std::string page = ReadText(SourceDirectory() + "/docs/reference/monitoring.md");
  const TemporaryFolder folder;
  int checked = 0;
  for (const auto& [fence, command] :
       {std::pair("```yaml\nscrape_configs:", "config"), std::pair("```yaml\ngroups:", "rules")}) {
    const std::size_t begin = page.find(fence);
    ASSERT_NE(begin, page.npos) << fence;
    const std::size_t text = page.find('\n', begin) + 1;
    const std::string file = folder / (std::string(command) + ".yml");
    WriteText(file, page.substr(text, page.find("```", text) - text));
    const Finished result = Promtool(std::string("check ") + command + " " + file);
    EXPECT_EQ(result.code, 0) << result.out << result.err;
    ++checked;
  }
  EXPECT_EQ(checked, 2);
}

}  // namespace
}  // namespace swarm::test
