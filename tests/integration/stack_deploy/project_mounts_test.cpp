// The mounts of a Compose project in real containers: deployed on a node, from a folder that the
// node does not see, and by a client that has only the role deployer.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "../docker_socket/socket_rig.h"
#include "base/strings.h"
#include "support/two_teams.h"

namespace swarm::test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class StackMountsTest : public testing::Test {
 protected:
  void SetUp() override {
    if (const auto why = TestCluster::NoHosts()) GTEST_SKIP() << *why;
    cluster_.defaults() = ContainerNode("oci", Host::kLoopback);
    ASSERT_TRUE(cluster_.StartNode("n1"));
    LoadToolImage(manager());
    teams_.Begin(manager(), {.stack = "s"});
  }

  TestNode& manager() { return cluster_["n1"]; }
  void InProject(const std::string& script) {
    Shell({}, "cd " + project_.path() + " && " + script);
  }
  void WriteProject(const std::string& mounts, const std::string& constraint = "") {
    WriteText(project_ / "compose.yaml",
              "services:\n  app: {image: 'tool:1', command: sleep 1000, stop_grace_period: 0s, "
              "volumes: [" +
                  mounts + "], deploy: {update_config: {monitor: 1ms}, placement: {constraints: [" +
                  constraint + "]}}}");
  }
  Words Deploy(const std::string& file = "compose.yaml") const {
    return {"stack", "deploy", "s", "--wait", "--max-failures=1", "-c", project_ / file};
  }
  // Returns the command line of a swarmctl with a new grant.
  Words CtlWithNewGrant(const std::string& role) {
    manager().GoodCtl(
        {"access", "grant", role, "--role", role, "--stack=s", "--out", project_ / role});
    return {swarmctl_, "-s", "tcp://" + manager().address(), "--credentials", project_ / role};
  }
  // Uses the node's socket, but from a mount namespace in which the folder differs from the node's.
  std::string DeployFromLaptop() {
    const std::string script =
        "cd " + project_.path() +
        R"( && mkdir -p copy && mount -t tmpfs tmpfs copy && cp compose.yaml copy && exec "$@")";
    return Good(Execute(
        Words{"unshare", "--mount", "sh", "-c", script, "-", swarmctl_, "-s", manager().socket()} +
        Deploy("copy/compose.yaml")));
  }
  Finished InFolder(const Words& command) {
    return Execute(Words{"env", "-C", project_.path(), swarmctl_, "-s", manager().socket()} +
                   command);
  }
  std::string InTask(const std::string& script) {
    return manager().GoodCtl({"exec", "s_app", "--", "sh", "-c", script});
  }

  const std::string swarmctl_ = BuildDirectory() + "/bin/swarmctl";
  TemporaryFolder project_;
  TestCluster cluster_;
  TwoTeams teams_;
};

TEST_F(StackMountsTest, ADeployersFilesAreCopiedToAnotherNode) {
  ASSERT_TRUE(cluster_.StartNode("n2", "worker"));
  InProject(
      "mkdir -p conf/sub conf/none && echo hunter2 > conf/sub/key && touch conf/empty && "
      "printf '#!/bin/sh\\necho ran' > conf/run && chmod +x conf/run");
  WriteProject("./conf:/conf:ro, ./data:/conf/data", "node.role==worker");
  const Words deploy = CtlWithNewGrant("deployer") + Deploy();
  EXPECT_THAT(Good(Execute(deploy)), AllOf(HasSubstr("mount ./conf of s_app is copied"),
                                           HasSubstr("mount ./data of s_app is the volume")));
  EXPECT_EQ(InTask("cd /conf && ./run && cat empty sub/key && ls none && ! touch new && echo kept "
                   "> data/row"),
            "ran\nhunter2\n");
  const Words list = CtlWithNewGrant("viewer") + Words{"image", "ls", "--format=json"};
  EXPECT_THAT(Good(Execute(list)), Not(HasSubstr("s_files")));
  EXPECT_THAT(Good(Execute(list + Words{"--all"})),
              AllOf(HasSubstr("s_files"), Not(testing::ContainsRegex("files_digest\": *\"sha"))));
  EXPECT_THAT(Good(Execute(deploy)), HasSubstr("service s_app unchanged"));

  InProject("echo two > conf/sub/key && rm conf/run");
  Good(Execute(deploy));
  EXPECT_EQ(InTask("cd /conf && test ! -e run && cat sub/key data/row"), "two\nkept\n");
  Good(InFolder({"image", "prune", "--all"}));
  manager().GoodCtl({"stack", "rollback", "s", "--wait"});
  EXPECT_EQ(InTask("cat /conf/sub/key"), "hunter2\n");
  EXPECT_THAT(manager().Ctl({"stack", "rm", "s"}).err, HasSubstr("s_data."));
}

TEST_F(StackMountsTest, AWritableCopyGetsOnlyTheChangesThatNoTaskHasMade) {
  InProject("mkdir app && cd app && echo 1 | tee code gone mine ../db && chmod 640 code");
  WriteProject("./app:/app, ./db:/db");
  const Words deploy = CtlWithNewGrant("deployer") + Deploy();
  Good(Execute(deploy));
  EXPECT_EQ(InTask("cd /app && echo task | tee mine new /db && stat -c %a code"), "task\n640\n");
  InProject("echo 2 > app/code && rm app/gone");
  Good(Execute(deploy));
  EXPECT_EQ(InTask("cd /app && test ! -e gone && cat code mine new /db"), "2\ntask\ntask\ntask\n");
  InProject("echo 3 | tee app/code app/mine");
  EXPECT_THAT(Execute(deploy).err, HasSubstr("the project and a task have changed ./app/mine;"));
  EXPECT_EQ(InTask("cat /app/code"), "2\n");
}

TEST_F(StackMountsTest, ADeploymentFailsIfATaskChangesAFileAfterTheCheck) {
  InProject("mkdir app && echo 1 > app/code");
  const std::string project = R"(volumes: {sign: {}}
services:
  app:
    image: tool:1
    command: sh -c 'until test -e /sign/go; do sleep 0.1; done; echo task > /app/code; rm /sign/go; sleep 1000'
    stop_grace_period: 0s
    network_mode: none
    volumes: ['./app:/app', 'sign:/sign']
    deploy: {update_config: {monitor: 1ms}})";
  WriteText(project_ / "compose.yaml", project);
  const Words deploy = CtlWithNewGrant("deployer") + Deploy();
  Good(Execute(deploy));
  InProject("echo 2 > app/code");
  // The job makes the old task write after the check, and holds the delivery back until then.
  WriteText(project_ / "compose.yaml", project + R"(
    depends_on: {gate: {condition: service_completed_successfully}}
  gate:
    image: tool:1
    command: sh -c 'touch /sign/go; while test -e /sign/go; do sleep 0.1; done'
    network_mode: none
    volumes: ['sign:/sign'])");
  const Finished late = Execute(deploy);
  EXPECT_NE(late.code, 0);
  EXPECT_THAT(late.err, AllOf(HasSubstr("the stack is deployed, but"), HasSubstr("./app/code;")));
  EXPECT_EQ(InTask("cat /app/code"), "task\n");
}

TEST_F(StackMountsTest, AWritableCopyHasTheFilesOfTheRunningRelease) {
  InProject("mkdir app && echo 1 > app/code && echo true > app/step");
  WriteText(project_ / "compose.yaml", R"(services:
  app:
    image: tool:1
    command: [sh, -c, 'old=$$(cat /app/code); trap "echo $$old > /app/code; exit" TERM; sleep 1000 & wait']
    stop_signal: SIGTERM
    network_mode: none
    volumes: ['./app:/app']
    pre_start: [{command: sh /app/step}]
    deploy: {update_config: {monitor: 1ms}})");
  const Words deploy = CtlWithNewGrant("deployer") + Deploy();
  Good(Execute(deploy));
  InProject("echo 2 > app/code && echo false > app/step");
  EXPECT_NE(Execute(deploy).code, 0);
  EXPECT_TRUE(Eventually([this] { return InTask("cat /app/code") == "1\n"; }));
  // The old task saves its version when it stops.
  InProject("echo true > app/step");
  Good(Execute(deploy));
  EXPECT_EQ(InTask("cat /app/code"), "2\n");
}

TEST_F(StackMountsTest, RemovingWithVolumesDeletesOnlyTheStacksOwn) {
  // The stack has created this volume, and declares it as external now.
  manager().GoodCtl({"volume", "create", "s_external", "--label=com.docker.stack.namespace=s"});
  WriteText(project_ / "compose.yaml", R"(services:
  app:
    {image: 'tool:1', command: sleep 1000, stop_grace_period: 1s, network_mode: none,
     volumes: [own:/own, shared:/shared, s_external:/external, /anonymous]}
volumes: {own: {}, shared: {}, s_external: {external: true}})");
  manager().GoodCtl(Deploy());
  manager().GoodCtl({"service", "create", "--name=other", "--image=tool:1", "--replicas=0",
                     "--mount=type=volume,src=s_shared,dst=/shared"});
  const Words remove = {"stack", "rm", "s", "--volumes"};
  const Finished refused = manager().Ctl(remove);
  EXPECT_EQ(refused.code, 255);
  EXPECT_THAT(refused.err, HasSubstr("s_shared was not deleted"));
  manager().GoodCtl({"service", "rm", "other"});
  EXPECT_THAT(manager().Ctl(remove).err, HasSubstr("it has no services"));
  const std::string_view hint = "run `swarmctl ";
  const std::size_t begin = refused.err.find(hint) + hint.size();
  const std::string command = refused.err.substr(begin, refused.err.find('`', begin) - begin);
  manager().GoodCtl(base::Split(command, ' '));
  EXPECT_EQ(manager().GoodCtl({"volume", "ls", "--local", "-q"}), "s_external\n");
}

TEST_F(StackMountsTest, AnyDeclarationAsExternalProtectsAVolume) {
  const auto write = [this](const std::string& external) {
    std::string text = R"(name: s
services:
  app: {image: 'tool:1', command: sleep 1000, stop_grace_period: 0s, network_mode: none,
        volumes: [own:/own, released:/released, written:/written]}
volumes:
  own: {})";
    for (const char* key : {"released", "written"}) {
      text += std::string("\n  ") + key + ": {name: s_" + key +
              (key == external ? ", external: true}" : "}");
    }
    WriteText(project_ / "compose.yaml", text);
  };
  for (const char* external : {"", "released", ""}) {
    write(external);
    manager().GoodCtl(Deploy());
  }
  write("written");
  const Finished removed = InFolder({"stack", "rm", "--volumes"});
  EXPECT_EQ(removed.code, 0) << removed.err;
  EXPECT_THAT(removed.err, HasSubstr("volume s_released is not deleted"));
  EXPECT_EQ(manager().GoodCtl({"volume", "ls", "--local", "-q"}), "s_released\ns_written\n");
}

TEST_F(StackMountsTest, AProjectRunsOnTheNodeThatItsPlanNames) {
  ASSERT_TRUE(cluster_.StartNode("n2", "worker"));
  WriteText(project_ / "compose.yaml", R"(services:
  a: &quiet {image: 'tool:1', command: sleep 1000, stop_grace_period: 0s, network_mode: none}
  b: {<<: *quiet, environment: ['NODE={{.Node.Hostname}}']}
  c: {<<: *quiet, deploy: {labels: {team: x}, resources: {reservations: {memory: 8M}}}}
  tool: {<<: *quiet, profiles: [tools], environment: ['NODE={{.Node.Hostname}}']}
  spread: {<<: *quiet, scale: 2})");
  const auto place = [this](const std::string& service) {
    return manager().GoodCtl({"service", "ps", service, "--format={{.Node}}"});
  };
  const Finished deployed = Execute(CtlWithNewGrant("deployer") + Deploy());
  ASSERT_EQ(deployed.code, 0) << deployed.err;
  const std::string node = place("s_a");
  EXPECT_THAT(deployed.err, HasSubstr("Note: stack s: runs on node " + node.substr(0, 2) + ";"));
  EXPECT_EQ(place("s_b") + place("s_c"), node + node);
  EXPECT_THAT(place("s_spread"), AllOf(HasSubstr("n1"), HasSubstr("n2")));
  for (const char* service : {"b", "tool"})
    EXPECT_EQ(Good(InFolder({"run", "--stack=s", service, "sh", "-c", "echo $NODE"})), node);
}

TEST_F(StackMountsTest, CommonLinesWorkAndARepeatedDeploymentChangesNothing) {
  InProject("mkdir .git keys && echo a > init.sql && echo b > keys/k && echo 1 > .git/HEAD");
  WriteProject(".:/app:ro, /app/cache, ./init.sql:/init.d/init.sql:ro, ./keys:/run/secrets:ro");
  manager().GoodCtl(Deploy());
  EXPECT_EQ(InTask("touch /app/cache/f && cat /app/init.sql /init.d/init.sql /run/secrets/k"),
            "a\na\nb\n");
  InProject("echo 2 > .git/HEAD");
  EXPECT_THAT(manager().GoodCtl(Deploy()), HasSubstr("service s_app unchanged"));
}

TEST_F(StackMountsTest, ALiveMountShowsEditsAndADeploymentFollowsAReplacedFile) {
  InProject("echo 1 > conf");
  WriteText(project_ / "compose.yaml", R"(services:
  app: {image: 'tool:1', command: sleep 1000, stop_grace_period: 0s, network_mode: none,
        volumes: ['./conf:/conf:ro']})");
  manager().GoodCtl(Deploy());
  InProject("echo 2 > conf");
  EXPECT_THAT(manager().GoodCtl(Deploy()), HasSubstr("service s_app unchanged"));
  EXPECT_EQ(InTask("cat /conf"), "2\n");
  InProject("echo 3 > new && mv new conf");
  manager().GoodCtl(Deploy());
  EXPECT_EQ(InTask("cat /conf"), "3\n");
  EXPECT_THAT(manager().GoodCtl(Deploy()), HasSubstr("service s_app unchanged"));
}

TEST_F(StackMountsTest, DataStaysWhereTheFirstDeploymentPutIt) {
  WriteProject("./data:/data, " + project_ / "absolute:/absolute");
  EXPECT_THAT(manager().GoodCtl(Deploy()), HasSubstr(project_ / "data on node n1"));
  InTask("echo kept > /data/row");
  InProject("test -s data/row -a -d absolute");
  EXPECT_THAT(DeployFromLaptop(), HasSubstr("service s_app unchanged"));
  EXPECT_THAT(manager().Ctl({"stack", "rm", "s"}).err, HasSubstr(project_ / "data"));

  WriteProject("./data:/data, ./new:/new");
  EXPECT_THAT(DeployFromLaptop(), HasSubstr("mount ./new of s_app is the volume"));
  EXPECT_EQ(InTask("cat /data/row"), "kept\n");
}

TEST_F(StackMountsTest, TheCommandsOfAReadmeWorkInTheProjectsFolder) {
  InProject("echo file > note && echo secret > key");
  WriteText(project_ / "compose.yaml", R"(name: s
services:
  db:
    image: tool:1
    network_mode: none
    command: [sh, -c, 'echo row > /data/row; echo started; exec sleep 1000']
    stop_grace_period: 0s
    volumes: [data:/data]
  worker:
    {image: 'tool:1', network_mode: none, command: sleep 1000, stop_grace_period: 0s, depends_on: [db]}
  tool:
    image: tool:1
    profiles: [tools]
    network_mode: none
    secrets: [key]
    volumes: [data:/data, ./note:/note:ro]
volumes: {data: {}}
secrets: {key: {file: key}}
)");
  EXPECT_EQ(Good(InFolder({"run", "tool", "sh", "-c", "cat /note"})), "file\n");
  manager().GoodCtl(Deploy());
  EXPECT_EQ(manager().GoodCtl({"exec", "db", "sh", "-c", "cat /data/row"}), "row\n");
  EXPECT_EQ(manager().GoodCtl({"run", "db", "sh", "-c", "cat /data/row"}), "row\n");
  EXPECT_EQ(manager().GoodCtl({"service", "logs", "--raw", "db"}), "started\n");
  EXPECT_EQ(manager().GoodCtl({"run", "-c", project_ / "compose.yaml", "tool", "--", "sh", "-c",
                               "cat /data/row /note /run/secrets/key"}),
            "row\nfile\nsecret\n");
  for (const char* command : {"ps", "services", "logs", "history", "watch"}) {
    EXPECT_THAT(Good(InFolder({"stack", command})), Not(testing::IsEmpty())) << command;
  }
  EXPECT_THAT(InFolder({"stack", "rollback", "7"}).err, HasSubstr("stack s keeps no release 7"));
  EXPECT_THAT(Good(InFolder({"stack", "rm"})),
              testing::StartsWith("service s_worker removed\nservice s_db removed\n"));
  EXPECT_EQ(manager().GoodCtl({"secret", "ls", "-q"}), "");
}

TEST_F(StackMountsTest, HooksRunInTheTaskAndASidecarSeesItsAnonymousVolume) {
  const auto deploy = [this](const std::string& version) {
    WriteText(project_ / "compose.yaml", R"(services:
  app:
    image: tool:1
    command: [sleep, '1000']
    stop_grace_period: 0s
    network_mode: none
    volumes_from: ['db:ro']
  db:
    image: tool:1
    command: [sleep, '1000']
    stop_grace_period: 0s
    network_mode: none
    volumes: [/data]
    healthcheck: {test: 'test -e /tmp/ready', interval: 1h, start_period: 1m, start_interval: 100ms}
    post_start: [{command: [sh, -c, 'echo start $$V >> /data/log; mkdir -p /tmp; touch /tmp/ready']}]
    pre_stop: [{command: [sh, -c, 'echo stop $$V >> /data/log']}]
    environment: {V: )" + version + "}\n");
    return manager().Ctl(Deploy());
  };
  Good(deploy("1"));
  Good(deploy("2"));
  EXPECT_EQ(InTask("cat /data/log; touch /data/x 2>&- || echo read-only"),
            "start 1\nstop 1\nstart 2\nread-only\n");
}

TEST_F(StackMountsTest, PreStartStepsPrepareTheVolumeAndAFailedStepKeepsTheOldTask) {
  const auto deploy = [this](const std::string& second) {
    WriteText(project_ / "compose.yaml", R"(services:
  app:
    image: tool:1
    user: '1000'
    command: [sh, -c, 'echo main >> /data/log; exec sleep 1000']
    stop_grace_period: 0s
    volumes: [data:/data]
    deploy: {update_config: {monitor: 1ms}}
    healthcheck: {test: 'tail -1 /data/log | grep main', interval: 1h, start_period: 1m, start_interval: 100ms}
    pre_start:
      - {user: '0', command: sh -c 'echo one >> /data/log; chown 1000 /data/log'}
      - command: )" + second + "\nvolumes: {data: {}}");
    return manager().Ctl(Deploy());
  };
  Good(deploy("sh -c 'echo two >> /data/log'"));
  Good(deploy("sh -c 'echo two >> /data/log'"));
  EXPECT_EQ(InTask("cat /data/log"), "one\ntwo\nmain\n");
  EXPECT_THAT(deploy("sh -c 'exit 3'").err,
              HasSubstr("job s_app-pre-start-2 failed with exit code 3"));
  EXPECT_EQ(InTask("cat /data/log"), "one\ntwo\nmain\none\n");
}

TEST_F(StackMountsTest, TheImageFillsVolumesBeforeTheStepsAndDoesNotResetTheirOwner) {
  WriteText(project_ / "compose.yaml", R"(services:
  app:
    image: tool:1
    command: [sleep, '1000']
    stop_grace_period: 0s
    volumes: [empty:/tmp, programs:/bin]
    pre_start: [{image: 'tool:1', command: busybox chown 1000 /tmp}]
volumes: {empty: {}, programs: {}})");
  Good(manager().Ctl(Deploy()));
  EXPECT_EQ(InTask("busybox stat -c %u /tmp"), "1000\n");
}

}  // namespace
}  // namespace swarm::test
