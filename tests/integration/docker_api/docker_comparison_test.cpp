// The same commands of the stock docker client against our manager and against a Docker Engine's
// swarm: people and scripts must see the same.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <regex>

#include "support/docker_engine.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using Json = nlohmann::json;

const Words kListReplicas = {"service", "ls", "--format", "{{.Name}} {{.Replicas}}"};

// Replaces the parts that differ between any two clusters by placeholders.
std::string WithPlaceholders(std::string text) {
  static const std::vector<std::pair<std::regex, std::string>> kReplacements = {
      {std::regex("SWMTKN-1-[a-z0-9]+-[a-z0-9]+"), "TOKEN"},
      {std::regex("SWMKEY-1-[A-Za-z0-9+/]+"), "KEY"},
      {std::regex("-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----"), "CERTIFICATE"},
      // An ID may have no digit, so a short ID is recognised by its position in the first column.
      {std::regex("\\b[a-z0-9]{25}\\b"), "ID"},
      {std::regex("\n[a-z0-9]{12}(?=[ \n])"), "\nID"},
      {std::regex(
           "\\d{4}-\\d\\d-\\d\\d[T ]\\d\\d:\\d\\d:\\d\\d[.0-9]*( ?Z| \\+0000 UTC| \\+0000 utc)?"),
       "TIME"},
      {std::regex("([Ll]ess than a second|About a minute|\\d+ seconds?|\\d+ minutes?) ago"), "AGO"},
      {std::regex("\\d+\\.\\d+\\.\\d+\\.\\d+:\\d+"), "ADDRESS"},
      {std::regex("\\b10\\.0\\.0\\.\\d+/24"), "VIRTUAL IP"},
      // Docker's managers leak gRPC's error prefix, and one release capitalises "Invalid filter".
      {std::regex("rpc error: code = [A-Za-z]+ desc = "), ""},
      {std::regex("Invalid filter"), "invalid filter"},
      {std::regex(" {2,}"), "  "},
      {std::regex(" +\n"), "\n"},
  };
  for (const auto& [from, to] : kReplacements) text = std::regex_replace(text, from, to);
  return text;
}

Json WithPlaceholders(const Json& json) {
  if (json.is_string()) return WithPlaceholders(json.get<std::string>());
  if (!json.is_structured()) return json;
  Json out = json;
  if (out.is_object()) out.erase("EnableIPv4");  // newer engines only
  for (auto& [key, value] : out.items()) {
    value = key == "Index" ? Json(0) : WithPlaceholders(value);
    // The client writes the variables in any order.
    if (key == "Env") std::sort(value.begin(), value.end());
  }
  return out;
}

TEST(WithPlaceholdersTest, IdsWithoutDigitsAreIdsToo) {
  EXPECT_EQ(WithPlaceholders(std::string("network wrbynpfttjlrxzkowhlgzzdng is in use")),
            "network ID is in use");
  EXPECT_EQ(WithPlaceholders(
                std::string("exit 0\nwrbynpfttjlr\n123456789012\nwrbynpfttjl7   architecture\n")),
            "exit 0\nID\nID\nID  architecture\n");
}

class DockerComparisonTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto reason = DockerEngine::Unavailable()) GTEST_SKIP() << *reason;
    ASSERT_TRUE(engine_.Start()) << engine_.log();
    const Finished begun = engine_.Docker({"swarm", "init", "--advertise-addr", engine_.ip()});
    ASSERT_EQ(begun.code, 0) << begun.err;
    ASSERT_TRUE(manager_.StartWithConfig("plugins: {executor: [{use: sim}]}\n")) << manager_.log();
    ours_ = "unix://" + manager_.docker_socket();
    their_name_ = Line(engine_.Docker({"info", "--format", "{{.Name}}"}));
    our_name_ = Line(engine_.DockerAt(ours_, {"info", "--format", "{{.Name}}"}));
  }
  static std::string Line(const Finished& done) { return done.out.substr(0, done.out.find('\n')); }

  static std::string ComparableOutput(const Finished& done, const std::string& node) {
    const std::string text =
        "exit " + std::to_string(done.code) + "\n" + done.out + "---\n" + done.err;
    return WithPlaceholders(std::regex_replace(text, std::regex("\\b" + node + "\\b"), "NODE"));
  }

  // Expects that both clusters give the same output and exit code.
  void ExpectSame(const Words& command) {
    const Finished theirs = engine_.Docker(command);
    const Finished ours = engine_.DockerAt(ours_, command);
    const std::string right = ComparableOutput(theirs, their_name_);
    const std::string left = ComparableOutput(ours, our_name_);
    // Our errors may add further text.
    if (theirs.code != 0 && left.starts_with(right.substr(0, right.find_last_not_of('\n') + 1)))
      return;
    EXPECT_EQ(left, right) << testing::PrintToString(command);
  }
  // Expects that both clusters print the same JSON, whatever the order of its fields.
  void ExpectSameJson(const Words& command) {
    const Finished theirs = engine_.Docker(command);
    const Finished ours = engine_.DockerAt(ours_, command);
    const Json left = WithPlaceholders(Json::parse(ours.out, nullptr, false));
    const Json right = WithPlaceholders(Json::parse(theirs.out, nullptr, false));
    EXPECT_EQ(Json::diff(left, right), Json::array())
        << testing::PrintToString(command) << "\nours:   " << left << "\ntheirs: " << right
        << ours.err << theirs.err;
  }
  // Waits until the command's output contains `text` on both clusters.
  void Await(const Words& command, const std::string& text) {
    const auto both_say = [&] {
      return engine_.Docker(command).out.contains(text) &&
             engine_.DockerAt(ours_, command).out.contains(text);
    };
    // The engine's update of three tasks takes 20 seconds even on an idle machine.
    ASSERT_TRUE(Eventually(both_say, 180s))
        << testing::PrintToString(command) << engine_.Docker(command).out
        << engine_.DockerAt(ours_, command).out;
  }

  DockerEngine engine_;
  TestNode manager_;
  std::string ours_;
  std::string our_name_;
  std::string their_name_;
};

TEST_F(DockerComparisonTest, Services) {
  const Words create = {"service", "create", "--quiet", "--detach", "--no-resolve-image"};
  const auto with = [&create](Words more) {
    more.insert(more.begin(), create.begin(), create.end());
    return more;
  };
  ExpectSame(with({"--name",         "web",
                   "--replicas",     "2",
                   "--env",          "A=1",
                   "--label",        "x=y",
                   "--limit-memory", "64M",
                   "--reserve-cpu",  "0.1",
                   "--constraint",   "node.role==manager",
                   "--mount",        "type=volume,source=data,target=/data,readonly",
                   "--publish",      "8080:80",
                   "busybox:latest", "serve"}));
  ExpectSame(with({"--name", "web", "busybox:latest", "serve"}));
  ExpectSame(with({"--name", "all", "--mode", "global", "busybox:latest", "serve"}));
  ExpectSame(with({"--name", "once", "--container-label", "sim.run=50ms", "--mode",
                   "replicated-job", "--replicas", "2", "busybox:latest", "true"}));
  ExpectSame(with({"--name", "b@d", "busybox:latest"}));
  ExpectSame(with({"--name", "none", "--network", "nowhere", "busybox:latest"}));
  ExpectSame(with({"--name", "none", "--secret", "nothing", "busybox:latest"}));
  ASSERT_NO_FATAL_FAILURE(Await(kListReplicas, "web 2/2\n"));
  ASSERT_NO_FATAL_FAILURE(Await(kListReplicas, "(2/2 completed)"));
  ExpectSame({"service", "ls"});
  ExpectSame(
      {"service", "ls", "--filter", "name=w", "--format", "{{.Name}} {{.Mode}} {{.Replicas}}"});
  ExpectSame({"service", "ls", "--filter", "mode=global", "-q"});
  ExpectSame({"service", "ls", "--filter", "color=red"});
  ExpectSame({"service", "ps", "web"});
  ExpectSame({"service", "ps", "nothing"});
  for (const char* name : {"web", "all", "once"}) {
    ExpectSameJson({"service", "inspect", name});
    ExpectSame({"service", "inspect", "--pretty", name});
  }
  ExpectSame({"service", "inspect", "nothing"});
  ExpectSame({"service", "scale", "--detach", "web=3"});
  ExpectSame({"service", "scale", "--detach", "all=3"});
  ASSERT_NO_FATAL_FAILURE(Await(kListReplicas, "web 3/3\n"));
  ExpectSame(
      {"service", "update", "--quiet", "--detach", "--env-add", "B=2", "--label-rm", "x", "web"});
  ASSERT_NO_FATAL_FAILURE(
      Await({"service", "inspect", "--format", "{{.UpdateStatus.State}}", "web"}, "completed"));
  ExpectSameJson({"service", "inspect", "web"});
  ExpectSame({"service", "rollback", "--quiet", "--detach", "web"});
  ExpectSame({"service", "update", "--quiet", "--detach", "nothing"});
  ExpectSame({"service", "logs", "nothing"});
  ExpectSame({"service", "rm", "web", "all", "once", "nothing"});
  ExpectSame({"service", "ls"});
}

TEST_F(DockerComparisonTest, SecretsConfigsAndNetworks) {
  const std::string file = manager_.folder() / "data";
  WriteText(file, "hunter2");
  for (const char* kind : {"secret", "config"}) {
    ExpectSame({kind, "create", "--label", "a=b", "one", file});
    ExpectSame({kind, "create", "one", file});
    ExpectSame({kind, "create", "b@d/", file});
    ExpectSame({kind, "ls"});
    ExpectSame({kind, "ls", "--filter", "label=a=b", "--format", "{{.Name}} {{.Labels}}"});
    ExpectSameJson({kind, "inspect", "one"});
    ExpectSame({kind, "inspect", "--pretty", "one"});
    ExpectSame({kind, "inspect", "two"});
  }
  ExpectSame({"service", "create", "--quiet", "--detach", "--no-resolve-image", "--name", "web",
              "--secret", "one", "--config", "source=one,target=/etc/one,mode=0400",
              "busybox:latest", "serve"});
  ExpectSameJson({"service", "inspect", "web"});
  for (const char* kind : {"secret", "config"}) ExpectSame({kind, "rm", "one"});
  ExpectSame({"service", "rm", "web"});
  for (const char* kind : {"secret", "config"}) ExpectSame({kind, "rm", "one", "two"});

  ExpectSame({"network", "create", "--driver", "overlay", "--subnet", "10.77.0.0/24", "--label",
              "a=b", "back"});
  ExpectSame({"network", "create", "--driver", "overlay", "back"});
  ExpectSameJson({"network", "inspect", "back"});
  ExpectSame({"network", "ls", "--filter", "driver=overlay", "--filter", "name=back"});
  ExpectSame({"network", "inspect", "nothing"});
  ExpectSame({"service", "create", "--quiet", "--detach", "--no-resolve-image", "--name", "web",
              "--network", "back", "busybox:latest", "serve"});
  ASSERT_NO_FATAL_FAILURE(Await(kListReplicas, "web 1/1\n"));
  ExpectSameJson({"service", "inspect", "web"});
  ExpectSame({"network", "rm", "back"});
  ExpectSame({"service", "rm", "web"});
}

TEST_F(DockerComparisonTest, NodesAndTheCluster) {
  ExpectSame({"node", "ls", "--format",
              "{{.Hostname}} {{.Status}} {{.Availability}} {{.ManagerStatus}} {{.TLSStatus}}"});
  ExpectSame({"node", "update", "--label-add", "a=b", "--availability", "pause", "self"});
  const auto node = [this](const Words& before, const Words& after) {
    const auto line = [&](const std::string& name) {
      Words out = before;
      out.push_back(name);
      out.insert(out.end(), after.begin(), after.end());
      return out;
    };
    EXPECT_EQ(ComparableOutput(engine_.DockerAt(ours_, line(our_name_)), our_name_),
              ComparableOutput(engine_.Docker(line(their_name_)), their_name_))
        << testing::PrintToString(before);
  };
  node({"node", "update", "--label-add", "a=b", "--availability", "pause"}, {});
  node({"node", "inspect", "--format", "{{.Spec}} {{.Status.State}} {{.ManagerStatus.Leader}}"},
       {});
  node({"node", "promote"}, {});
  node({"node", "demote"}, {});
  node({"node", "rm"}, {});
  ExpectSame({"node", "ps", "self"});
  ExpectSame({"node", "inspect", "nothing"});
  ExpectSame({"swarm", "join-token", "worker"});
  ExpectSame({"swarm", "join-token", "-q", "manager"});
  ExpectSame({"swarm", "join-token", "--rotate", "-q", "worker"});
  ExpectSame({"swarm", "unlock-key"});
  ExpectSame({"swarm", "update", "--task-history-limit", "3"});
  ExpectSame({"swarm", "update", "--autolock"});
  ExpectSame({"swarm", "unlock-key", "-q"});
  ExpectSame({"swarm", "ca"});
  ExpectSame({"swarm", "init"});
  ExpectSame({"swarm", "unlock"});
  ExpectSame(
      {"info", "--format",
       "{{.Swarm.LocalNodeState}} {{.Swarm.ControlAvailable}} {{.Swarm.Nodes}} {{.Swarm.Managers}} "
       "{{json .Swarm.Cluster.Spec.Orchestration}} {{json .Swarm.Cluster.Spec.EncryptionConfig}}"});
}

TEST_F(DockerComparisonTest, StacksAndEvents) {
  const auto at = [](std::chrono::system_clock::time_point time) {
    return std::to_string(std::chrono::system_clock::to_time_t(time));
  };
  const std::string begin = at(std::chrono::system_clock::now());
  const std::string file = manager_.folder() / "compose.yaml";
  // Use one object of each kind, because the client handles several in any order.
  WriteText(file,
            "version: '3.8'\n"
            "services:\n"
            "  web:\n"
            "    image: busybox:latest\n"
            "    command: serve\n"
            "    deploy: {replicas: 2}\n"
            "    configs: [settings]\n"
            "configs: {settings: {file: " +
                file + "}}\n");
  ExpectSame({"stack", "deploy", "--resolve-image", "never", "-c", file, "shop"});
  ASSERT_NO_FATAL_FAILURE(Await(kListReplicas, "shop_web 2/2\n"));
  ExpectSame({"stack", "ls", "--format", "{{.Name}} {{.Services}}"});
  ExpectSame(
      {"stack", "services", "--format", "{{.Name}} {{.Mode}} {{.Replicas}} {{.Image}}", "shop"});
  ExpectSame({"stack", "services", "nothing"});
  ExpectSame(
      {"stack", "ps", "--format", "{{.Name}} {{.Image}} {{.DesiredState}} {{.Error}}", "shop"});
  ExpectSame({"stack", "ps", "nothing"});
  ExpectSameJson({"service", "inspect", "shop_web"});
  ExpectSame({"service", "scale", "--detach", "shop_web=3"});
  ASSERT_NO_FATAL_FAILURE(Await(kListReplicas, "shop_web 3/3\n"));
  ExpectSame({"stack", "rm", "shop"});
  ExpectSame({"stack", "rm", "nothing"});
  ExpectSame({"stack", "ls"});
  // Compare past events up to now. Leave out tasks, for which Docker's managers have no events.
  const std::string end = at(std::chrono::system_clock::now() + std::chrono::seconds(1));
  const Words events = {"events", "--since", begin, "--until", end, "--filter", "scope=swarm"};
  for (const char* type : {"service", "secret", "config"}) {
    Words command = events;
    for (const char* word :
         {"--filter", type, "--format", "{{.Type}} {{.Action}} {{json .Actor}}"}) {
      command.push_back(word == type ? "type=" + std::string(type) : word);
    }
    ExpectSame(command);
  }
  ExpectSame({"events", "--since", "yesterday"});
}

}  // namespace
}  // namespace swarm::test
