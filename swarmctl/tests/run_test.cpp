// Whole commands against a control API that is a table of answers.
#include <gmock/gmock.h>

#include <cstdlib>

#include "access/grant_text.h"
#include "cli/programs.h"
#include "fake_manager.h"
#include "objects.h"
#include "output/words.h"
#include "swarm/store_errors.h"
#include "swarmd/v1/audit.pb.h"
#include "swarmd/v1/gateway.pb.h"

namespace swarm::ctl {
namespace {

using RunTest = CommandTest;

TEST_F(RunTest, PrintsHelpForGroups) {
  for (const std::vector<std::string>& line :
       {std::vector<std::string>{"node"}, {"help", "node"}, {"node", "-h"}}) {
    const Outcome outcome = Run(line);
    EXPECT_EQ(outcome.exit_code, 0);
    EXPECT_TRUE(outcome.out.starts_with("Add, list, drain and remove nodes\n\nUsage:\n"))
        << outcome.out;
  }
}

TEST_F(RunTest, RefusesUnknownCommands) {
  const Outcome outcome = Run({"nod"});
  EXPECT_EQ(outcome.exit_code, 255);
  EXPECT_TRUE(
      outcome.err.starts_with("Error: unknown command \"nod\" for \"swarmctl\"\n\n"
                              "Did you mean this?\n\tnode\n"))
      << outcome.err;
  for (const std::vector<std::string>& line :
       {std::vector<std::string>{"service", "crate", "--name", "x"},
        {"help", "service", "crate"}}) {
    const Outcome inner = Run(line);
    EXPECT_EQ(inner.exit_code, 255);
    EXPECT_EQ(inner.err,
              "Error: unknown command \"crate\" for \"swarmctl service\"\n\n"
              "Did you mean this?\n\tcreate\n\n"
              "Usage: swarmctl service [command]\nSee also: swarmctl service --help\n");
  }
  EXPECT_EQ(Run({"help", "nothing"}).exit_code, 255);
}

TEST_F(RunTest, SuggestsTheCommandForAWordOfAnotherTool) {
  for (const auto& [line, meant] : std::vector<std::pair<std::string, std::string>>{
           {"delete", "stack remove"},
           {"upgrade", "cluster upgrade"},
           {"stack up", "deploy"},
           {"node delete", "remove"},
           {"node upgrade", "swarmctl cluster upgrade"}}) {
    EXPECT_NE(Run(Split(line, ' ')).err.find("Did you mean this?\n\t" + meant + "\n"),
              std::string::npos)
        << line;
  }
}

TEST_F(RunTest, WrapsErrorsOnATerminalButNeverACommand) {
  const std::string text =
      "the first words of a long error\nhint: run `swarmctl node rm --force m2` now\n"
      "or run this: swarmctl service rollback shop_web";
  Refuse("ListNodes", {Code::kInternal, text});
  EXPECT_EQ(Run({"node", "ls"}).err, "Error: " + text + "\n");
  columns_ = 24;
  EXPECT_EQ(Run({"node", "ls"}).err,
            "Error: the first words\n  of a long error\n"
            "hint: run\n  `swarmctl node rm --force m2`\n  now\n"
            "or run this:\n  swarmctl service rollback shop_web\n");
}

TEST_F(RunTest, FitsTheHelpToATerminal) {
  for (const int width : {60, 80}) {
    output_columns_ = width;
    for (const char* command : {"help", "service create --help", "cluster update --help"}) {
      for (const std::string& line : Split(Run(Split(command, ' ')).out, '\n')) {
        const bool breakable =
            Trim(line).find(' ') != std::string::npos && !line.starts_with("  swarmctl ");
        EXPECT_TRUE(!breakable || std::ssize(line) <= width) << line;
      }
    }
  }
}

TEST_F(RunTest, ListsNodes) {
  pb::ListNodesResponse nodes;
  auto* node = nodes.add_nodes();
  node->set_id("p59740700gshbgul5aihmvle2");
  node->mutable_description()->set_hostname("node-1");
  node->mutable_spec()->set_membership(pb::NodeSpec::ACCEPTED);
  node->mutable_status()->set_state(pb::NodeStatus::READY);
  node->mutable_manager_status()->set_leader(true);
  node->mutable_manager_status()->set_reachability(pb::RaftMemberStatus::REACHABLE);
  Answer("ListNodes", nodes);
  EXPECT_EQ(Run({"node", "ls"}).out,
            "ID                         Name    Membership  Status  Availability  Manager Status\n"
            "--                         ----    ----------  ------  ------------  --------------\n"
            "p59740700gshbgul5aihmvle2  node-1  ACCEPTED    READY   ACTIVE        REACHABLE *\n");
  EXPECT_EQ(Run({"node", "ls", "-q"}).out, "p59740700gshbgul5aihmvle2\n");
}

TEST_F(RunTest, ListsTasks) {
  pb::ListTasksResponse tasks;
  auto* task = tasks.add_tasks();
  task->set_id("463m3y9gtpbdjqona7of4mr8r");
  task->set_service_id("s");
  task->set_node_id("n");
  task->set_slot(1);
  task->set_desired_state(pb::RUNNING);
  task->mutable_status()->set_state(pb::RUNNING);
  task->mutable_status()->mutable_timestamp()->set_seconds(10'000 - 13 * 60);
  tasks.add_tasks()->set_desired_state(pb::SHUTDOWN);
  Answer("ListTasks", tasks);
  pb::GetServiceResponse service;
  service.mutable_service()->mutable_spec()->mutable_annotations()->set_name("web");
  Answer("GetService", service);
  pb::GetNodeResponse node;
  node.mutable_node()->mutable_description()->set_hostname("node-1");
  Answer("GetNode", node);
  EXPECT_EQ(
      Run({"task", "ls"}).out,
      "ID                         Service  Desired State  Last State              Node    Error\n"
      "--                         -------  -------------  ----------              ----    -----\n"
      "463m3y9gtpbdjqona7of4mr8r  web.1    RUNNING        RUNNING 13 minutes ago  node-1  \n");
  EXPECT_NE(Run({"-n", "task", "ls"}).out.find("  s.1 "), std::string::npos);
}

TEST_F(RunTest, PrintsHeadersOfEmptyLists) {
  Answer("ListServices", pb::ListServicesResponse());
  Answer("ListNodes", pb::ListNodesResponse());
  Answer("ListTasks", pb::ListTasksResponse());
  EXPECT_EQ(Run({"svc", "ls"}).out, "ID  Name  Image  Replicas\n--  ----  -----  --------\n");
}

TEST_F(RunTest, CreatesAService) {
  pb::CreateServiceResponse created;
  created.mutable_service()->set_id("id");
  Answer("CreateService", created);
  const Outcome outcome = Run({"-s", "/x.sock", "service", "create", "--name", "web", "--image",
                               "busybox", "--args", "sleep,3600", "--replicas", "3"});
  EXPECT_EQ(outcome.out, "id\n") << outcome.err;
  EXPECT_EQ(socket_, "/x.sock");
  const auto spec = Request<pb::CreateServiceRequest>("CreateService").spec();
  EXPECT_EQ(spec.annotations().name(), "web");
  EXPECT_EQ(spec.replicated().replicas(), 3U);
  EXPECT_EQ(spec.task().container().args_size(), 2);
  EXPECT_EQ(spec.task().restart().condition(), pb::RestartPolicy::ANY);
  EXPECT_FALSE(spec.has_update());
}

TEST_F(RunTest, WarnsOfAServiceThatAsksForSomethingInVain) {
  pb::CreateServiceResponse created;
  created.mutable_service()->set_id("id");
  auto& policy = *created.mutable_service()->mutable_spec()->mutable_task()->mutable_restart();
  policy.set_max_attempts(3);
  policy.mutable_window()->set_seconds(5);
  Answer("CreateService", created);
  const Outcome outcome = Run({"service", "create", "--name", "web", "--image", "busybox"});
  EXPECT_EQ(outcome.exit_code, 0);
  EXPECT_EQ(outcome.out, "id\n");
  EXPECT_TRUE(outcome.err.starts_with("Warning: the service may be restarted forever"))
      << outcome.err;
}

// A small terminal still shows the error after it.
TEST_F(RunTest, SaysWhatIsMissingWithTheUsageLineAlone) {
  EXPECT_EQ(Run({"service", "create", "--name", "web"}).err,
            "Error: image missing: name it as an argument or by --image\n"
            "Usage: swarmctl service create [image [argument...]] [flags]\n"
            "See also: swarmctl service create --help\n");
  EXPECT_EQ(Run({"service", "rm"}).err,
            "Error: service ID missing\nUsage: swarmctl service remove <service...> [flags]\n"
            "See also: swarmctl service remove --help\n");
}

TEST_F(RunTest, RefusesWhatIsNoUtf8) {
  EXPECT_TRUE(Run({"service", "create", "--name", "caf\xe9", "--image", "i"})
                  .err.starts_with(
                      "Error: \"caf\\xe9\" is not UTF-8 text; the cluster stores only UTF-8\n"));
  EXPECT_TRUE(Run({"service", "rm", "caf\xe9"}).err.starts_with("Error: \"caf\\xe9\" is not"));
  files_["/caf\xe9"] = "x";
  pb::CreateSecretResponse created;
  created.mutable_secret()->set_id("sid");
  Answer("CreateSecret", created);
  EXPECT_EQ(Run({"secret", "create", "pw", "-f", "/caf\xe9"}).out, "sid\n") << "names of files may";
}

TEST_F(RunTest, UpdateKeepsWhatNoFlagNames) {
  pb::GetServiceResponse service;
  service.mutable_service()->set_id("id");
  service.mutable_service()->mutable_meta()->mutable_version()->set_index(5);
  auto* spec = service.mutable_service()->mutable_spec();
  spec->mutable_replicated()->set_replicas(1);
  spec->mutable_task()->mutable_container()->set_image("a");
  spec->mutable_task()->mutable_log_driver()->set_name("journald");
  Answer("GetService", service);
  EXPECT_EQ(Run({"service", "update", "web"}).err, "Error: no changes detected\n");
  pb::UpdateServiceResponse updated;
  updated.mutable_service()->set_id("id");
  Answer("UpdateService", updated);
  EXPECT_EQ(Run({"service", "update", "web", "--replicas", "5"}).out, "id\n");
  const auto request = Request<pb::UpdateServiceRequest>("UpdateService");
  EXPECT_EQ(request.service_version().index(), 5U);
  EXPECT_EQ(request.spec().replicated().replicas(), 5U);
  EXPECT_EQ(request.spec().task().log_driver().name(), "journald");
  EXPECT_FALSE(request.spec().task().has_restart()) << "a new policy replaces every task";
  Run({"service", "update", "web", "--restart-delay", "1s"});
  EXPECT_EQ(Request<pb::UpdateServiceRequest>("UpdateService").spec().task().restart().condition(),
            pb::RestartPolicy::ANY);
}

TEST_F(RunTest, NamesWhatItDoesNotFind) {
  Answer("ListServices", pb::ListServicesResponse());
  const Outcome outcome = Run({"service", "remove", "nope"});
  EXPECT_EQ(outcome.exit_code, 255);
  EXPECT_EQ(outcome.err, "Error: service nope not found\n");
  pb::ListServicesResponse two;
  two.add_services();
  two.add_services();
  Answer("ListServices", two);
  EXPECT_TRUE(Run({"service", "rm", "x"})
                  .err.starts_with("Error: service x is ambiguous (2 matches found)\n"));
}

TEST_F(RunTest, SaysWhenANodeIsSoAlready) {
  pb::GetNodeResponse node;
  node.mutable_node()->mutable_spec()->set_availability(pb::NodeSpec::DRAIN);
  Answer("GetNode", node);
  EXPECT_EQ(Run({"node", "drain", "n"}).err, "Error: Node n was already drained\n");
  EXPECT_EQ(Run({"node", "demote", "n"}).err, "Error: Node n is already a worker\n");
  Answer("UpdateNode", pb::UpdateNodeResponse());
  const Outcome activated = Run({"node", "activate", "n"});
  EXPECT_EQ(activated.exit_code, 0) << activated.err;
  EXPECT_EQ(activated.out, "");
}

TEST_F(RunTest, HintsAtTheSocketWhenNobodyAnswers) {
  Refuse("ListNodes", {Code::kUnavailable, "Socket closed", Cause::kConnectionLost});
  EXPECT_EQ(Run({"node", "ls"}).err,
            "Error: the connection to /var/run/swarmd.sock was lost\nhint: check that swarmd is "
            "running; to use another socket, set --socket or SWARM_SOCKET\n");
  Refuse("ListNodes", {Code::kUnavailable, "this manager is stopping; ask another one"});
  EXPECT_EQ(Run({"node", "ls"}).err, "Error: this manager is stopping; ask another one\n");
  Refuse("ListNodes", {Code::kUnavailable, std::string(store_errors::kLostLeader)});
  EXPECT_NE(Run({"node", "ls"}).err.find("\nhint: another manager is taking over; "),
            std::string::npos);
}

TEST_F(RunTest, NamesAMissingSocketAndSaysWhatToDo) {
  Refuse("ListNodes", {Code::kUnavailable,
                       "failed to connect to all addresses: unix:/x: No such file or directory",
                       Cause::kNoSuchFile});
  const std::string err = Run({"-s", "/x", "node", "ls"}).err;
  EXPECT_TRUE(err.starts_with(
      "Error: cannot connect to /x: no such file or directory\nhint: on a laptop, "))
      << err;
  EXPECT_EQ(err.find("Usage:"), std::string::npos);
}

TEST_F(RunTest, CompletesAnAddressWithoutAScheme) {
  Refuse("ListNodes", {Code::kUnavailable, "No such file or directory", Cause::kNoSuchFile});
  const std::string expected =
      "Error: m1:4242 is not a valid manager address, because it does not begin with tcp:// or "
      "ssh://\nhint: write tcp://m1:4242 if you have a grant, or ssh://USER@m1\n";
  EXPECT_EQ(Run({"-s", "m1:4242", "node", "ls"}).err, expected);
  EXPECT_EQ(Run({"-s", "m1:4242", "--credentials", "ci", "node", "ls"}).err, expected);
  EXPECT_TRUE(Run({"-s", "me@m1", "node", "ls"}).err.ends_with("hint: write ssh://me@m1\n"));
  EXPECT_TRUE(Run({"-s", "a.sock", "node", "ls"}).err.starts_with("Error: cannot connect to "));
}

TEST(GrantVariableTest, ChildProgramsDoNotInheritIt) {
  Credentials credentials;
  credentials.key_pem = "key";
  setenv("SWARM_GRANT", GrantText(credentials).c_str(), 1);
  TakeGrantFromEnvironment();
  EXPECT_EQ(EnvironmentVariable("SWARM_GRANT"), "");
  const auto taken = GrantOfVariable();
  ASSERT_TRUE(taken.ok());
  EXPECT_EQ(taken->key_pem, "key");
  TakeGrantFromEnvironment();
  EXPECT_FALSE(GrantOfVariable().ok());
}

TEST_F(RunTest, AuditKeepsTheWholeTimeInANarrowTerminal) {
  swarmd::v1::ListRecordsResponse found;
  swarmd::v1::AuditRecord* record = found.add_records();
  record->mutable_time()->set_seconds(1'600'000'000);
  record->set_user_kind("automation");
  record->set_user("image-updates");
  record->set_method("UpdateService");
  record->set_name("a-service-with-a-long-name");
  record->set_outcome("permission denied");
  Answer("ListRecords", found);
  output_columns_ = 80;
  const std::vector<std::string> lines = Split(Run({"audit"}).out, '\n');
  ASSERT_GT(lines.size(), 2U);
  EXPECT_TRUE(lines[2].starts_with("2020-09-13T12:26:40Z  automation")) << lines[2];
}

TEST_F(RunTest, DoesNotTakeASlowHandshakeForAWrongSocket) {
  Refuse("ListNodes",
         {Code::kUnavailable, "failed to connect to unix:/x: TLS handshake: it took too long",
          Cause::kHandshakeTimedOut});
  const std::string err = Run({"-s", "/x", "node", "ls"}).err;
  EXPECT_NE(err.find("\nhint: the process that listens on /x did not answer in time"),
            std::string::npos)
      << err;
}

TEST_F(RunTest, SaysWhoMayUseASocket) {
  Refuse("ListNodes", {Code::kUnavailable,
                       "failed to connect to all addresses: unix:/dev/null: Permission denied",
                       Cause::kNoPermission});
  const std::string err = Run({"-s", "/dev/null", "node", "ls"}).err;
  EXPECT_NE(err.find("the group \"root\" of /dev/null may use it"), std::string::npos) << err;
}

TEST_F(RunTest, SendsThoseWhoAskAWorkerToAManager) {
  Refuse("ListNodes", {Code::kUnavailable, "Control is not served here: this node is not a manager",
                       Cause::kNotManager});
  EXPECT_NE(Run({"node", "ls"}).err.find("\nhint: run swarmctl on a manager"), std::string::npos);
}

TEST_F(RunTest, NamesTheNearestFlagBeforeTheUsage) {
  const Outcome outcome = Run({"service", "create", "--replica", "3"});
  EXPECT_EQ(outcome.exit_code, 255);
  EXPECT_TRUE(
      outcome.err.starts_with("Error: unknown flag: --replica\ndid you mean --replicas or "
                              "--replicas-max-per-node?\nUsage: "))
      << outcome.err;
}

TEST_F(RunTest, HelpGroupsTheFlagsOfAService) {
  const std::string help = Run({"help", "service", "create"}).out;
  std::size_t at = 0;
  for (const char* heading :
       {"\nFlags:\n", "\nContainer:\n", "\nHealth:\n", "\nResources:\n", "\nPlacement:\n",
        "\nNetwork:\n", "\nFiles:\n", "\nWaiting:\n", "\nGlobal Flags:\n"}) {
    at = help.find(heading, at);
    ASSERT_NE(at, std::string::npos) << heading << help;
  }
}

TEST_F(RunTest, AnOrderIsDueAlthoughASecondBeginsDuringTheCall) {
  manager_->answers["ListDomains"] = [this](const Payload&) {
    now_ += std::chrono::seconds(1);
    swarmd::v1::ListDomainsResponse response;
    response.add_domains()->mutable_next_order_at()->set_seconds(kNow + 1);
    return Payload::Of(std::move(response));
  };
  EXPECT_EQ(Run({"gateway", "ls", "--format", "{{.NextOrder}}"}).out, "due\n");
}

TEST_F(RunTest, RemovingACertificateNamesItsDomainsAndWhatTheyGetInstead) {
  const std::string secret =
      "{ id: 's1' spec { annotations { name: 'tls' labels { key: 'swarm.certificate' } } } }";
  Answer("GetSecret", Make<pb::GetSecretResponse>("secret " + secret));
  Answer("ListSecrets", Make<pb::ListSecretsResponse>("secrets " + secret));
  Answer("RemoveSecret", pb::RemoveSecretResponse());
  // The first answer after the removal is still unchanged.
  manager_->answers["ListDomains"] = [this](const Payload&) {
    return Payload::Of(Make<swarmd::v1::ListDomainsResponse>(
        manager_->calls["ListDomains"] <= 2
            ? "domains { host: 'a.test' secret_name: 'tls' } domains { host: 'b.test' secret_name: "
              "'tls' } "
              "domains { host: 'c.test' secret_name: 'tls' } domains { host: 'd.test' certificate: "
              "LOCAL }"
            : "domains { host: 'a.test' certificate: LOCAL } domains { host: 'b.test' certificate: "
              "LOCAL } "
              "domains { host: 'c.test' certificate: SECRET secret_name: 'old' } "
              "domains { host: 'd.test' certificate: LOCAL }"));
  };
  const Outcome removed = Run({"secret", "rm", "tls"});
  EXPECT_EQ(removed.exit_code, 0);
  EXPECT_EQ(removed.out, "s1\n");
  EXPECT_THAT(
      removed.err,
      testing::HasSubstr("of a.test, b.test. Visitors now get a certificate of the local CA"));
  EXPECT_THAT(removed.err,
              testing::HasSubstr("of c.test. Visitors now get the certificate in the secret old"));
}

TEST_F(RunTest, ASmallLimitWithoutAUnitGetsAWarning) {
  EXPECT_THAT(Run({"access", "update", "ci", "--limit", "memory=512"}).err,
              testing::HasSubstr("counts bytes; add a unit, as in memory=512MiB"));
  EXPECT_THAT(Run({"access", "update", "ci", "--limit", "memory=512MiB,tasks=512,images=0"}).err,
              testing::Not(testing::HasSubstr("counts bytes")));
}

TEST_F(RunTest, TheVersionNeedsNoManager) {
  EXPECT_TRUE(Run({"version"}).out.starts_with("swarmctl 0."));
  EXPECT_EQ(Run({"--version"}).out, Run({"version"}).out);
  EXPECT_EQ(socket_, "");
  EXPECT_TRUE(Run({"version", "x"}).err.starts_with("Error: version command takes no arguments\n"));
}

}  // namespace
}  // namespace swarm::ctl
