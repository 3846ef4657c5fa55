// Runs the table of comparison_rows.cpp on a Docker Engine, and under the executor oci with each
// runtime.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "comparison_rows.h"
#include "support/docker_engine.h"
#include "support/small_disk.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using ComparisonTable = std::vector<ComparisonRow>;

std::string ImageOfRows(const ComparisonTable& rows) {
  using Entry = images::test::TarEntry;
  std::vector<Entry> programs = {{"bin", "", Entry::kFolder},
                                 {"bin/busybox", ReadText("/bin/busybox")},
                                 {"rows", "", Entry::kFolder}};
  for (const std::string name : {"sh", "sleep", "grep", "stat", "timeout"}) {
    programs.push_back({"bin/" + name, "busybox", Entry::kSymbolicLink});
  }
  for (const ComparisonRow& row : rows) {
    programs.push_back(
        {"rows/" + row.name, "#!/bin/sh\ntrap 'exit 0' USR1\n" + row.script +
                                 "\necho END; while :; do sleep 999 & wait; done\n"});
  }
  return images::test::DockerArchive({images::test::BuildImage(
      {.name = "rows:1",
       .layers = {images::test::Tar(programs), images::test::Tar(ComparisonFiles())},
       .config = R"({"Entrypoint": ["sh", "-c", "exec /rows/$ROW \"$@\"", "sh"],
                     "Cmd": ["image"], "Env": ["PATH=/bin", "A=image"], "WorkingDir": "/srv/app",
                     "Volumes": {"/anonymous": {}, "/links/declared": {}}, "StopSignal": "SIGUSR1"})"})});
}

// One node that runs the rows. `runtime` is "docker" or an OCI runtime.
class ComparedNode {
 public:
  explicit ComparedNode(const std::string& runtime) {
    NodeOptions options;
    options.engine = runtime == "docker";
    options.plugins = {"network: {use: overlay}",
                       "components: [{use: defaults}, {use: images, pull: never}]"};
    options.state = folder_ / "state";
    if (!options.engine) {
      options.executor =
          "{use: oci, default: true, cgroup_parent: swarm-test, runtime_dir: $FOLDER/run, "
          "runtime: " +
          runtime + "}";
    }
    node_ = &cluster_.AddNodeWith(options);
    environment_ = node_->DockerEnvironment();
    state_ = options.engine ? node_->engine().folder() + "/data" : options.state + "/executor-oci";
    environment_["STATE"] = state_;
    if (options.engine) {
      environment_["DOCKER_HOST"] = node_->engine().address();
    } else {
      // Make the executor's folder a shared mount, as an engine does with its folder. Under
      // systemd, every mount is shared already.
      disk_.emplace(state_, "64m");
      EXPECT_EQ(mount("", state_.c_str(), "", MS_SHARED, ""), 0);
    }
    std::filesystem::create_directory(state_ + "/folder");
  }

  void Deploy(const ComparisonTable& rows) {
    ASSERT_TRUE(cluster_.Enter(*node_));
    WriteText(folder_ / "image.tar", ImageOfRows(rows));
    node_->GoodCtl({"image", "load", folder_ / "image.tar"});
    std::string compose = ComparisonSections() + "services:\n";
    for (const ComparisonRow& row : rows) {
      WriteText(folder_ / (row.name + ".env"), "ROW=" + row.name);
      compose += "  " + row.name + ": {<<: {image: 'rows:1', hostname: box, restart: 'no', " +
                 "ulimits: {nofile: {soft: 500, hard: 600}}}, env_file: " + row.name + ".env, " +
                 row.keys + "}\n";
    }
    WriteText(folder_ / "compose.yaml", compose);
    WriteText(folder_ / ".env", "STATE=" + state_);
    const Finished deployed = node_->Ctl(
        {"stack", "deploy", "-d", "--resolve-image=never", "-c", folder_ / "compose.yaml", "rows"});
    ASSERT_EQ(deployed.code, 0) << deployed.err;
  }

  std::string ResultOf(const ComparisonRow& row) {
    const std::string service = "rows_" + row.name;
    nlohmann::json status;
    std::string out;
    const auto failed = [&] {
      return status["state"] == "FAILED" || status["state"] == "REJECTED";
    };
    const auto done = [&] {
      const nlohmann::json tasks = node_->Json({"service", "ps", service, "--all"});
      if (tasks.is_array() && !tasks.empty()) status = tasks[0]["status"];
      if (status["state"] != "RUNNING") return failed();
      out = node_->Ctl({"service", "logs", "--raw", service}).out;
      return out.ends_with("END\n") || out.ends_with("END\r\n");
    };
    // The first row waits while all containers start at once.
    if (!Eventually(done, 240s)) {
      ADD_FAILURE() << row.name << " does not finish: " << status;
      return out;
    }
    if (failed()) return status.value("err", "");
    out.resize(out.rfind("END"));
    if (row.outside.empty()) return out;
    environment_["C"] = status["container"].value("container_id", "");
    const Finished outside = Execute({"sh", "-c", row.outside}, environment_);
    return out + outside.out + outside.err;
  }

 private:
  TemporaryFolder folder_;
  std::optional<SmallDisk> disk_;
  TestCluster cluster_;
  TestNode* node_ = nullptr;
  std::string state_;
  std::map<std::string, std::string> environment_;
};

void CompareRuntimes(const Words& runtimes, const ComparisonTable& rows) {
  std::map<std::string, std::string> first_results;
  for (const std::string& runtime : runtimes) {
    ComparedNode node(runtime);
    ASSERT_NO_FATAL_FAILURE(node.Deploy(rows));
    for (const ComparisonRow& row : rows) {
      SCOPED_TRACE(row.name + " with " + runtime);
      const std::string result = node.ResultOf(row);
      if (row.expected.empty()) {
        EXPECT_THAT(result, testing::EndsWith("\n"))
            << "the result is the task's error, not its output";
        EXPECT_EQ(result, first_results.emplace(row.name, result).first->second);
      } else {
        EXPECT_THAT(result, testing::MatchesRegex(row.expected));
      }
    }
  }
}

TEST(OciComparisonTest, AContainerIsTheSameUnderDockerCrunAndRunc) {
  if (const auto why = TestCluster::NoEngines()) GTEST_SKIP() << *why;
  CompareRuntimes({"docker", "crun", "runc"}, ComparisonRows());
}

// This test runs in an emulated machine with cgroup v2. Docker and the other rows are left out,
// because they would take minutes there.
TEST(OciComparisonTest, OnControlGroupsOfVersion2) {
  ASSERT_TRUE(std::filesystem::exists("/sys/fs/cgroup/cgroup.controllers"));
  CompareRuntimes({"crun", "runc"}, ControlGroupRows());
}

}  // namespace
}  // namespace swarm::test
