// Admission servers of real nodes.
#include <gmock/gmock.h>

#include <future>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "base/json.h"
#include "http/server.h"
#include "runtime/production.h"
#include "support/certificates.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

constexpr char kNoLatest[] = "the tag latest is not allowed";
constexpr char kNoTeam[] = "it has no label team";

std::string ErrorOf(const Finished& finished) {
  EXPECT_NE(finished.code, 0) << finished.out;
  return finished.err;
}

std::string WarningsOf(const Finished& finished) {
  EXPECT_EQ(finished.code, 0) << finished.err;
  return finished.err;
}

Words Creation(const std::string& name, const std::string& image = "app:1") {
  return {"service", "create", "--name", name, "--image", image};
}

class AdmissionClusterTest : public testing::Test {
 protected:
  // Release the held exchanges, because the server's destructor waits for them.
  void TearDown() override {
    const std::lock_guard lock(mutex_);
    ended_ = true;
    held_.clear();
  }

  // Starts the example admission server from the SDK's templates, and returns its URL. With `tls`,
  // it presents the certificate server.pem of `files_`.
  std::string StartTemplate(bool tls = false,
                            const std::string& templates = SourceDirectory() + "/sdk/templates") {
    const std::string port = std::to_string(FreePort());
    const std::string folder = templates + "/admission-python";
    const std::string with_tls = R"(import ssl, sys
sys.path.insert(0, sys.argv[1])
from server import *
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(sys.argv[3] + "/server.pem", sys.argv[3] + "/server-key.pem")
server = ThreadingHTTPServer(("127.0.0.1", int(sys.argv[2])), Handler)
server.socket = context.wrap_socket(server.socket, server_side=True)
server.serve_forever())";
    template_ = std::make_unique<Process>(
        tls ? Words{"python3", "-B", "-c", with_tls, folder, port, files_.path()}
            : Words{folder + "/server.py", "127.0.0.1", port},
        files_ / "template.log");
    std::string url = (tls ? "https" : "http") + ("://127.0.0.1:" + port);
    EXPECT_TRUE(Eventually([&] {
      return Execute({"curl", "-sk", "--noproxy", "*", url}).code == 0;
    })) << ReadText(files_ / "template.log");
    return url;
  }

  // The test's own server allows 5 replicas, and never answers about the service "slow".
  void Handle(const std::shared_ptr<http::Exchange>& exchange) {
    const nlohmann::json request = base::ParseJson(exchange->request().body);
    const std::lock_guard lock(mutex_);
    if (ended_) return;
    seen_ += exchange->request().body + "\n";
    if (request.at("service").at("name") == "slow") return held_.push_back(exchange);
    const bool allowed = request.at("service").at("replicas") <= 5;
    exchange->Reply({200, base::WriteJson({{"allowed", allowed}, {"reason", "5 at most"}})});
  }
  std::string Seen() {
    const std::lock_guard lock(mutex_);
    return seen_;
  }

  Words Deployment(const std::string& image) {
    WriteText(files_ / "compose.yaml", "services: {web: {image: '" + image + "'}}");
    return {"stack",           "deploy", "--wait=false", "-c", files_ / "compose.yaml",
            "--resolve-image", "never",  "shop"};
  }

  void ExpectRuleAt(TestNode& node) {
    EXPECT_THAT(ErrorOf(node.Ctl(Creation("bad", "app"))), HasSubstr(kNoLatest));
    EXPECT_THAT(ErrorOf(node.Ctl({"service", "update", "web", "--image", "app:latest"})),
                HasSubstr(kNoLatest));
    EXPECT_THAT(ErrorOf(node.Ctl(Deployment("app:latest") + Words{"--dry-run"})),
                HasSubstr(kNoLatest));
    EXPECT_THAT(ErrorOf(node.Docker({"service", "create", "-d", "--no-resolve-image", "app"})),
                HasSubstr(kNoLatest));
    EXPECT_THAT(WarningsOf(node.Ctl(Deployment("app:2") + Words{"--dry-run"})), HasSubstr(kNoTeam));
    EXPECT_EQ(node.Json({"service", "ls"}).size(), 1U);
  }

  TemporaryFolder files_;
  std::unique_ptr<Process> template_;
  std::unique_ptr<Runtime> runtime_ = MakeRuntime();
  std::mutex mutex_;  // guards the next three
  bool ended_ = false;
  std::string seen_;
  std::vector<std::shared_ptr<http::Exchange>> held_;
  http::Server server_{
      *runtime_, {.name = "rules", .handler = [this](const auto& exchange) { Handle(exchange); }}};
  const std::string url_ = "http://" + server_.Listen("127.0.0.1:0").value() + "/?token=hunter2";
  TestCluster cluster_{{.executor = "{use: sim}"}, AtEnd::kKill};
};

TEST_F(AdmissionClusterTest, TheTemplateRefusesLatestForAllClientsAndUnderTheNextLeader) {
  for (const char* name : {"n1", "n2", "n3"}) ASSERT_TRUE(cluster_.StartNode(name));
  ASSERT_TRUE(cluster_.AwaitManagers(3));
  Member* leader = cluster_.Leader();
  ASSERT_NE(leader, nullptr);
  TestNode& follower = cluster_[leader->name() == "n2" ? "n3" : "n2"];
  follower.GoodCtl(Creation("web", "app:latest") + Words{"--replicas", "0"});
  follower.GoodCtl({"admission", "add", "rules", StartTemplate()});
  const Words docker_update = {"service", "update", "-d", "--no-resolve-image", "--image", "app:1"};
  EXPECT_THAT(WarningsOf(follower.Docker(docker_update + Words{"web"})), HasSubstr(kNoTeam));
  EXPECT_THAT(ErrorOf(follower.Ctl({"service", "update", "--rollback", "web"})),
              HasSubstr(kNoLatest));
  ExpectRuleAt(follower);

  leader->Kill();
  ASSERT_NE(cluster_.Leader(), nullptr);
  ASSERT_TRUE(Eventually([&] { return follower.Ctl({"admission", "ls"}).code == 0; }, kElection));
  ExpectRuleAt(follower);
  EXPECT_THAT(WarningsOf(follower.Ctl(Creation("good"))), HasSubstr(kNoTeam));
  EXPECT_THAT(WarningsOf(follower.Ctl(Deployment("app:2"))), HasSubstr(kNoTeam));
  EXPECT_THAT(WarningsOf(follower.Docker({"service", "create", "-d", "--no-resolve-image", "a:1"})),
              HasSubstr(kNoTeam));
}

TEST_F(AdmissionClusterTest, TheTemplatesOfEarlierReleasesStillWork) {
  ASSERT_TRUE(cluster_.StartNode("n1"));
  TestNode& manager = cluster_["n1"];
  int services = 0;
  for (const std::string& release : ReleasesWithTemplate("admission-python")) {
    SCOPED_TRACE(release);
    const std::string templates = SourceDirectory() + "/tests/compatibility/plugins/" + release;
    manager.GoodCtl({"admission", "add", "rules", StartTemplate(false, templates)});
    EXPECT_THAT(ErrorOf(manager.Ctl(Creation("bad", "app:latest"))), HasSubstr(kNoLatest));
    const std::string service = "web" + std::to_string(++services);
    EXPECT_THAT(WarningsOf(manager.Ctl(Creation(service))), HasSubstr(kNoTeam));
    manager.GoodCtl({"admission", "rm", "rules"});
  }
}

TEST_F(AdmissionClusterTest, ASilentServerDelaysNothingElseAndCanBeRemoved) {
  ASSERT_TRUE(cluster_.StartNode("n1"));
  TestNode& manager = cluster_["n1"];
  manager.GoodCtl({"admission", "add", "rules", url_, "--answer-timeout", "30s"});
  auto slow = std::async(std::launch::async, [&] { return manager.Ctl(Creation("slow")); });
  ASSERT_TRUE(Eventually([&] { return !Seen().empty(); }));
  manager.GoodCtl(Creation("quick"));
  manager.GoodCtl({"admission", "rm", "rules"});
  EXPECT_EQ(WarningsOf(slow.get()), "");
  manager.GoodCtl({"service", "rm", "slow"});

  const Words brief = {url_, "--answer-timeout", "100ms"};
  manager.GoodCtl(Words{"admission", "add", "lenient", "--on-failure", "allow"} + brief);
  EXPECT_THAT(WarningsOf(manager.Ctl(Creation("slow"))), HasSubstr("no answer within 100ms"));
  manager.GoodCtl({"service", "rm", "slow"});
  manager.GoodCtl(Words{"admission", "add", "strict"} + brief);
  EXPECT_THAT(ErrorOf(manager.Ctl(Creation("slow"))), HasSubstr("swarmctl admission rm strict"));
  EXPECT_THAT(manager.GoodCtl({"admission", "ls"}), testing::ContainsRegex("refuse +failing"));
}

TEST_F(AdmissionClusterTest, OnlyAdminsChangeTheServersAndNobodyGetsSecrets) {
  ASSERT_TRUE(cluster_.StartNode("n1"));
  TestNode& manager = cluster_["n1"];
  manager.GoodCtl({"admission", "add", "limit", url_});
  manager.GoodCtl({"admission", "add", "rules", StartTemplate()});
  for (const Words& bad : {Words{"limit", url_}, Words{url_, "new"}, Words{"new", "ftp://a"},
                           Words{"new", url_, "--answer-timeout", "31s"},
                           Words{"new", url_, "--on-failure", "ignore"}}) {
    EXPECT_THAT(ErrorOf(manager.Ctl(Words{"admission", "add"} + bad)), Not(HasSubstr("hunter2")));
  }
  manager.GoodCtl(
      {"access", "grant", "ci", "--role", "deployer", "--stack", "shop", "--out", files_ / "ci"});
  const Words deployer = {BuildDirectory() + "/bin/swarmctl", "-s", "tcp://" + manager.address(),
                          "--credentials", files_ / "ci"};
  for (const Words& command : {Words{"add", "mine", url_}, Words{"ls"}, Words{"rm", "rules"}}) {
    EXPECT_THAT(ErrorOf(Execute(deployer + Words{"admission"} + command)), HasSubstr("role admin"));
  }
  EXPECT_THAT(ErrorOf(Execute(deployer + Deployment("app"))), HasSubstr(kNoLatest));
  EXPECT_THAT(WarningsOf(Execute(deployer + Deployment("app:1"))), HasSubstr(kNoTeam));
  EXPECT_THAT(WarningsOf(Execute(deployer + Deployment("app:2"))), HasSubstr(kNoTeam));
  manager.GoodCtl(Creation("db") + Words{"--env", "PASSWORD=hunter2"});
  EXPECT_THAT(Seen(), AllOf(HasSubstr(R"({"kind":"grant","name":"ci","role":"deployer"})"),
                            HasSubstr(R"("dry_run":true)"), HasSubstr("PASSWORD=<hidden>")));
  const std::string audit = manager.GoodCtl({"audit", "--format", "json"});
  EXPECT_THAT(audit, HasSubstr("AddAdmissionServer"));
  EXPECT_THAT(
      Seen() + audit + manager.GoodCtl({"admission", "ls", "--format", "json"}) + manager.log(),
      Not(HasSubstr("hunter2")));
}

TEST_F(AdmissionClusterTest, TrustsOnlyTheGivenCa) {
  ASSERT_TRUE(MakeCertificates(files_.path(), "127.0.0.1"));
  ASSERT_TRUE(cluster_.StartNode("n1"));
  TestNode& manager = cluster_["n1"];
  const Words add = {"admission", "add", "rules", StartTemplate(true)};
  EXPECT_THAT(ErrorOf(manager.Ctl(add + Words{"--tls-ca", files_ / "ca-key.pem"})),
              HasSubstr("private key"));
  for (const Words& trust : {Words{}, Words{"--tls-ca", files_ / "stranger.pem"}}) {
    manager.GoodCtl(add + trust);
    EXPECT_THAT(ErrorOf(manager.Ctl(Creation("web"))), HasSubstr("certificate"));
    manager.GoodCtl({"admission", "rm", "rules"});
  }
  manager.GoodCtl(add + Words{"--tls-ca", files_ / "ca.pem"});
  EXPECT_THAT(WarningsOf(manager.Ctl(Creation("web"))), HasSubstr(kNoTeam));
}

TEST_F(AdmissionClusterTest, TheAutoscalersChangesNeedAdmissionToo) {
  cluster_.defaults().plugins = {
      "components: [{use: defaults}, {use: usage, interval: 1s}, {use: autoscaler, interval: 1s}]"};
  ASSERT_TRUE(cluster_.StartNode("n1"));
  TestNode& manager = cluster_["n1"];
  manager.GoodCtl({"admission", "add", "limit", url_});
  for (const std::string least : {"20", "4"}) {
    manager.GoodCtl(Creation("web" + least) + Words{"--label", "swarm.autoscale.min=" + least,
                                                    "--label", "swarm.autoscale.max=30", "--label",
                                                    "swarm.autoscale.cpu=1"});
  }
  const auto history_has = [&](const std::string& service, const std::string& text) {
    return Eventually([&] {
      const Finished shown = manager.Ctl({"service", "history", service});
      return (shown.out + shown.err).find(text) != text.npos;
    });
  };
  ASSERT_TRUE(history_has("web4", "replicas: 1 → 4")) << manager.log();
  ASSERT_TRUE(history_has("web20", "refuses service web20: 5 at most"));
  EXPECT_EQ(manager.Json({"service", "ps", "web20"}).size(), 1U);
  EXPECT_THAT(Seen(), HasSubstr(R"("kind":"automation","name":"autoscaler")"));
}

TEST_F(AdmissionClusterTest, ALeaderWithoutThePluginRefusesAndLetsTheServerBeRemoved) {
  ASSERT_TRUE(cluster_.StartNode("n1"));
  TestNode& manager = cluster_["n1"];
  manager.GoodCtl({"admission", "add", "limit", url_});
  ASSERT_TRUE(manager.Stop());
  manager.Configure("plugins: {executor: [{use: sim}], components: [{use: orchestrator}]}");
  ASSERT_TRUE(manager.Start());
  EXPECT_THAT(ErrorOf(manager.Ctl(Creation("web"))), HasSubstr("lacks the plugin admission-http"));
  EXPECT_THAT(manager.GoodCtl({"admission", "ls"}), testing::ContainsRegex("limit .* failing"));
  manager.GoodCtl({"admission", "rm", "limit"});
  manager.GoodCtl(Creation("web"));
}

TEST_F(AdmissionClusterTest, ChangesThroughADockerEngineNeedAdmissionToo) {
  if (const auto reason = TestCluster::NoEngines()) GTEST_SKIP() << *reason;
  TestEngine& engine = cluster_.AddEngine();
  TestNode& manager =
      cluster_.AddNodeWith({.host = Host::kBesideEngines, .executor = "{use: sim}"});
  ASSERT_TRUE(cluster_.Enter(manager));
  manager.GoodCtl({"admission", "add", "strict", url_});
  ASSERT_TRUE(cluster_.Enter(engine));
  ASSERT_TRUE(cluster_.AwaitManagers(2));
  const Words too_many = {"service", "create", "-d", "--no-resolve-image", "--replicas=6", "a:1"};
  EXPECT_THAT(ErrorOf(engine.Docker(too_many)), HasSubstr("5 at most"));
}

}  // namespace
}  // namespace swarm::test
