// Tests that all views of a service's state agree: swarmctl's lists, top and --wait, the web view
// and the metrics.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/strings.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;

struct StateCase {
  std::string name;  // of the service, and of the stack that has only this service
  Words create;
  Words update;  // if empty, the service stays as it was created
  std::string state;
  std::string tasks;
  std::string reason = {};
  int missing = 0;
};

Words FlagsToExitWith(int code) {
  return {"--container-label", "sim.run=200ms", "--container-label",
          "sim.exit=" + std::to_string(code)};
}

std::vector<StateCase> StateCases() {
  const Words job = {"--mode", "replicated-job", "--restart-condition", "none"};
  const Words loop = {"--restart-delay", "100ms", "--restart-max-attempts", "3"};
  const std::string again = "keeps crashing: ";
  const std::string exit = "task: non-zero exit (3)";
  return {
      {"quits",
       FlagsToExitWith(0) + loop,
       {},
       "failing",
       "0/1",
       again + "its command exits with code 0 instead of staying up",
       1},
      {"everywhere",
       FlagsToExitWith(3) + Words{"--mode", "global", "--restart-condition", "none"},
       {},
       "failing",
       "0/1",
       exit,
       1},
      {"mended", FlagsToExitWith(3) + loop, {"--container-label", "sim.run=1h"}, "running", "1/1"},
      {"paused",
       {"--update-order", "start-first", "--restart-condition", "none"},
       {"--container-label", "sim.start-error=no key"},
       "paused",
       "1/1",
       "the update is paused: no key"},
      {"unplaced",
       {"--constraint", "node.hostname==none"},
       {},
       "failing",
       "0/1",
       "no suitable node (1 node not available for new tasks; scheduling constraints not satisfied "
       "on 1 node); unmet: node.hostname==none",
       1},
      {"failed", FlagsToExitWith(3) + job, {}, "failing", "0/1 completed", exit},
      {"done", FlagsToExitWith(0) + job, {}, "complete", "1/1 completed"},
      {"off", {"--replicas", "0"}, {}, "stopped", "0/0"},
  };
}

class ServiceStatesTest : public testing::Test {
 protected:
  using Views = std::map<std::string, std::string>;

  static std::string Fetch(const std::string& url, const std::string& token = "") {
    return Execute({"curl", "-s", "--noproxy", "*", "-H", "Authorization: Bearer " + token, url})
        .out;
  }
  // Returns the text after `start` in the first line that begins with it.
  static std::string RestOfLine(const std::string& text, const std::string& start) {
    for (const std::string& line : base::Split(text, '\n')) {
      if (line.starts_with(start)) return line.substr(start.size());
    }
    return "absent";
  }

  Views CollectViews(const StateCase& one) {
    TestNode& manager = cluster_["n1"];
    const auto listed = [&](const char* kind, const std::string& fields) {
      return RestOfLine(manager.Ctl({kind, "ls", "--format", "{{.Name}} " + fields}).out,
                        one.name + " ");
    };
    const std::string token(base::Trim(ReadText(manager.state() + "/webview-token")));
    const auto page = nlohmann::json::parse(Fetch(
        "http://" + webview_address_ + "/api/services?search=" + one.name, token))["items"][0];
    const bool job = page["mode"] == "job";
    const std::string metrics = Fetch("http://" + metrics_address_ + "/metrics");
    const std::string label = "{service=\"" + one.name + "\"} ";
    // A row of `swarmctl top` has the replicas, then the usage, and ends with the problem.
    const std::string row = RestOfLine(manager.Ctl({"top"}).out, one.name + " ");
    const bool agrees = row.contains(" " + one.tasks + " ") &&
                        base::Trim(row).ends_with(one.reason) &&
                        (!one.reason.empty() || !row.contains(':'));
    return {{"service ls", listed("service", "{{.State}} {{.Tasks}} {{.Problem}}")},
            {"stack ls", listed("stack", "{{.State}} {{.Problem}}")},
            {"top", agrees ? "agrees" : row},
            {"page", page.value("health", "") + " " + page[job ? "completed" : "running"].dump() +
                         "/" + page["wanted"].dump() + (job ? " completed " : " ") +
                         page.value("reason", "")},
            {"failing", RestOfLine(metrics, "swarm_service_failing" + label)},
            {"missing", RestOfLine(metrics, "swarm_service_missing_tasks" + label)}};
  }
  void ExpectEverywhere(const StateCase& one) {
    const std::string all = one.state + " " + one.tasks + " " + one.reason;
    const Views expected = {
        {"service ls", all},
        {"stack ls", one.state + " " + (one.reason.empty() ? "" : one.name + ": " + one.reason)},
        {"top", "agrees"},
        {"page", all},
        {"failing", one.state == "failing" ? "1" : "0"},
        {"missing", std::to_string(one.missing)}};
    Views seen;
    (void)Eventually([&] { return (seen = CollectViews(one)) == expected; }, 60s);
    EXPECT_EQ(seen, expected) << one.name;
  }
  // Brings the service into the case's state, and returns the result of the last --wait.
  Finished BringIntoState(const StateCase& one) {
    // Only the timeout ends the wait for a task that has no node.
    const Words wait = {"--wait", "--timeout", one.name == "unplaced" ? "5s" : "50s"};
    Finished last =
        cluster_["n1"].Ctl(Words{"service", "create", "--name", one.name, "--image", "any",
                                 "--label", "com.docker.stack.namespace=" + one.name} +
                           one.create + wait);
    if (one.update.empty()) return last;
    return cluster_["n1"].Ctl(Words{"service", "update", one.name} + one.update + wait);
  }

  const std::string webview_address_ = FreeAddress();
  const std::string metrics_address_ = FreeAddress();
  TestCluster cluster_{{.executor = "{use: sim}"}, AtEnd::kKill};
};

TEST_F(ServiceStatesTest, AllViewsGiveTheSameVerdict) {
  TestNode& manager = cluster_.AddNodeWith(
      {.name = "n1",
       .executor = "{use: sim, default: true}, {use: process}",
       .plugins =
           {"components: [{use: defaults}, {use: usage, interval: 200ms, named_metrics: 20}]",
            "control: [{use: defaults}, {use: webview, listen: \"" + webview_address_ + "\"}]"},
       .yaml = {"listen: {metrics: \"" + metrics_address_ + "\"}"}});
  ASSERT_TRUE(cluster_.Enter(manager));
  manager.GoodCtl({"cluster", "update", "default", "--heartbeatperiod", "2s"});
  ASSERT_TRUE(cluster_.StartNode("n2", "worker"));
  ASSERT_TRUE(NodeIs(manager, "n2", "READY"));
  const StateCase moved = {"moved", {"--replicas", "4"}, {}, "running", "4/4"};
  EXPECT_EQ(BringIntoState(moved).code, 0);
  const StateCase waits = {
      "waits",
      {"--mount", "type=volume,source=data,target=/data", "--constraint", "node.hostname==n2"},
      {},
      "failing",
      "0/1",
      "no suitable node (1 node not available for new tasks); waiting for volume data on node n2, "
      "which is down: bring the node back. If its machine is gone for good, remove the node; this "
      "message will then explain how to continue without the node",
      1};
  EXPECT_EQ(BringIntoState(waits).code, 0);
  cluster_["n2"].Kill();
  ASSERT_TRUE(NodeIs(manager, "n2", "DOWN"));
  ExpectEverywhere(moved);
  manager.GoodCtl({"service", "update", "waits", "--constraint-rm", "node.hostname==n2"});
  ExpectEverywhere(waits);

  // The process exits at the latest when the test's folder is removed.
  const std::string mount = cluster_.folder() / "mount";
  Shell({}, "mkdir " + mount);
  const StateCase replaced = {
      "replaced",
      {kAsProcess, "--mount", "type=volume,source=rows,target=" + mount, "--args",
       "sh,-c,while [ -e " + mount + " ]; do sleep 1; done"},
      {},
      "degraded",
      "1/1",
      "volume rows on node n1 was lost and recreated: check its data, and import a backup if "
      "needed; the service's next update clears this warning"};
  EXPECT_EQ(BringIntoState(replaced).code, 0);
  manager.GoodCtl({"volume", "ls"});
  // Without its record, the node takes the folder for a new volume of that name.
  ASSERT_TRUE(manager.Stop());
  Shell({}, "rm " + manager.state() + "/executor-process/volume-records/rows.pb");
  ASSERT_TRUE(manager.Start());
  ExpectEverywhere(replaced);

  for (const StateCase& one : StateCases()) {
    const Finished waited = BringIntoState(one);
    EXPECT_EQ(waited.code == 0, one.reason.empty()) << one.name << ": " << waited.err;
    const std::size_t colon = one.reason.rfind(':');
    EXPECT_THAT(waited.err, HasSubstr(one.reason.substr(colon == std::string::npos ? 0 : colon)));
    ExpectEverywhere(one);
  }
  EXPECT_EQ(manager.GoodCtl({"info", "--format", "{{.ServicesFailing}} {{.ServicesPaused}}"}),
            "5 1\n");
  EXPECT_EQ(RestOfLine(Fetch("http://" + metrics_address_ + "/metrics"), "swarm_services_failing "),
            "5");
  EXPECT_EQ(RestOfLine(Fetch("http://" + metrics_address_ + "/metrics"), "swarm_services_paused "),
            "1");
  EXPECT_EQ(
      RestOfLine(Fetch("http://" + metrics_address_ + "/metrics"), "swarm_services_degraded "),
      "1");
}

}  // namespace
}  // namespace swarm::test
