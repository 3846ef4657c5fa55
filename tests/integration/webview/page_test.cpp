// Tests the page of the plugin webview in Chromium, using only the keyboard.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <map>
#include <optional>

#include "base/strings.h"
#include "browser.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using testing::HasSubstr;
using testing::Not;

constexpr const char* kMarkup = "<img src=x onerror=alert(1)>";

class PageTest : public testing::Test {
 protected:
  void SetUp() override {
    if (!Browser::Installed()) GTEST_SKIP() << "this machine has no chromium";
    browser_.emplace();
  }

  TestNode& Add(const std::string& name, const std::string& role = "manager") {
    const std::string address = FreeAddress();
    urls_[name] = "http://" + address;
    TestNode& node = cluster_.AddNodeWith(
        {.name = name,
         .plugins = {"components: [{use: defaults}, {use: admission-policy, rules: "
                     "[\"from=grant:trusted allow=executor:process\"]}]",
                     "control: [{use: defaults}, {use: webview, listen: \"" + address + "\"}]"}});
    EXPECT_TRUE(cluster_.Enter(node, role));
    return node;
  }
  // The service's tasks run `script`, and exit at the latest when the test's folder is removed.
  std::string Create(const std::string& name, const std::string& script, const Words& flags = {}) {
    const std::string file = cluster_.folder() / name;
    WriteText(file, script + "\nwhile [ -e " + file + " ]; do sleep 0.2; done\n");
    return std::string(
        base::Trim(cluster_.node(0).GoodCtl(Words{"service", "create", "--name", name, "--image",
                                                  "any", "--args", "sh," + file, kAsProcess} +
                                            flags)));
  }
  void Open(const TestNode& manager) {
    browser_->Open(std::string(base::Trim(manager.GoodCtl({"web"}))));
  }
  void LogIn(const std::string& token) {
    ASSERT_TRUE(browser_->Shows("Token", "form.entrance"));
    browser_->Type(token);
    browser_->PressEnter();
  }
  std::string Grant(const std::string& name, const Words& flags) {
    const std::string folder = cluster_.folder() / name;
    cluster_.node(0).GoodCtl(Words{"access", "grant", name, "--out", folder} + flags);
    return std::string(base::Trim(ReadText(folder + "/token")));
  }
  // Sends a request directly, without the browser, and returns the HTTP status.
  std::string StatusOf(const std::string& token, const std::string& path,
                       const std::string& body = "") {
    Words curl = {"curl",
                  "-s",
                  "--noproxy",
                  "*",
                  "-o",
                  "/dev/null",
                  "-w",
                  "%{http_code}",
                  "-H",
                  "Authorization: Bearer " + token,
                  urls_["n1"] + "/api" + path};
    if (!body.empty()) curl = curl + Words{"-H", "Content-Type: application/json", "-d", body};
    return Execute(curl).out;
  }
  void Run(const std::string& line) {
    browser_->Type(line);
    browser_->PressEnter();
  }
  void ExpectNoSidewaysScrolling() {
    browser_->SetWidth(390);
    EXPECT_EQ(browser_->Evaluate("document.documentElement.scrollWidth <= 390"), true)
        << browser_->Text();
    browser_->SetWidth(1280);
  }

  TestCluster cluster_{{}, AtEnd::kKill};
  std::map<std::string, std::string> urls_;
  std::optional<Browser> browser_;
};

TEST_F(PageTest, AFailureShowsTheLastLinesAndTheNextCommand) {
  const TestNode& manager = Add("n1");
  Create("crash", std::string("seq 101 130; echo '") + kMarkup + "'; exit 3",
         {"--restart-delay", "1h"});
  Open(manager);
  Browser& page = *browser_;
  ASSERT_TRUE(page.Press("Show the service") && page.Shows(kMarkup, "main .callout"));
  EXPECT_THAT(page.Text("main .callout"),
              testing::AllOf(HasSubstr("exit (3)"), HasSubstr("The last log lines of crash.1"),
                             HasSubstr("122"), Not(HasSubstr("121")),
                             HasSubstr("swarmctl service logs crash")));
  EXPECT_EQ(page.Evaluate("document.querySelectorAll('img').length"), 0);
  ExpectNoSidewaysScrolling();
}

TEST_F(PageTest, AStackShowsItsReleasesAndRollsBack) {
  TestNode& manager = Add("n1");
  Create("web", "", {"--label", "com.docker.stack.namespace=shop", "--wait"});
  Open(manager);
  Browser& page = *browser_;
  ASSERT_TRUE(page.Press("Stacks") && page.Press("shop") && page.Shows("converged"));
  manager.GoodCtl({"service", "update", "web", "--image", "other", "--wait"});
  ASSERT_TRUE(page.Shows("any:latest → other:latest"));
  Create("db", "", {"--label", "com.docker.stack.namespace=shop", "--wait"});
  ExpectNoSidewaysScrolling();
  const std::string plan = "/rollback-plan?stack=shop&release=1";
  EXPECT_EQ(StatusOf(Grant("vera", {"--role", "viewer"}), plan), "403");
  EXPECT_EQ(StatusOf(Grant("dora", {"--role", "deployer", "--stack", "bank"}), plan), "404");
  ASSERT_TRUE(page.Press("Roll back to 1") && page.Shows("removes a service\ndb", "dialog"));
  EXPECT_EQ(page.Text("dialog .plan") + "\n",
            manager.GoodCtl({"stack", "rollback", "shop", "1", "--dry-run"}));
  ASSERT_TRUE(page.Press("Roll back") && page.Shows("rollback to 1"));
  EXPECT_TRUE(page.Shows("other:latest → any:latest"));
}

TEST_F(PageTest, ManagersWithDifferentPluginsAreABanner) {
  Open(Add("n1"));
  ASSERT_TRUE(cluster_.Enter(
      cluster_.AddNodeWith({.name = "n2",
                            .plugins = {"control: [{use: defaults}, {use: webview, listen: \"" +
                                        FreeAddress() + "\"}]"}})));
  EXPECT_TRUE(browser_->Shows("admission-policy: n2 lacks it; n1 has it", "#banner"));
}

TEST_F(PageTest, AnOperatorFindsAFaultAndUndoesIt) {
  TestNode& manager = Add(kMarkup);
  const std::string id =
      Create("web", std::string("printf '\\033[31mred\\033[0m ") + kMarkup + "\\nplain\\n'",
             {"--env", "MODE=good", "--label", "com.docker.stack.namespace=shop"});
  Browser& page = *browser_;
  page.Open(urls_[kMarkup] + "/#token=cut%2");
  ASSERT_TRUE(page.Shows("No grant has this token", "form [role=alert]"));
  EXPECT_THAT(page.Text("form [role=alert]"), Not(HasSubstr("hint:")));
  page.Open(urls_[kMarkup]);
  LogIn("wrong");
  ASSERT_TRUE(page.Shows("token", "form [role=alert]"));
  LogIn(std::string(base::Trim(ReadText(manager.state() + "/webview-token"))));
  ASSERT_TRUE(page.Shows("running", "tbody"));
  EXPECT_TRUE(page.Shows("Nodes ready\n1 of 1"));
  EXPECT_TRUE(page.Shows(kMarkup, "#manager"));
  EXPECT_EQ(page.Text("[role=alert]"), "");
  EXPECT_EQ(page.Evaluate("document.querySelector('tbody a').hash"), "#/services/" + id);

  Create("zombie", "exit 3", {"--restart-delay", "1h"});
  ASSERT_TRUE(page.Shows("failing", "tbody tr"));
  EXPECT_THAT(page.Text("tbody tr"), testing::ContainsRegex("zombie.*exit.*3"));
  EXPECT_TRUE(page.Shows("1 failing", "#summary"));
  EXPECT_TRUE(page.Shows("swarmctl service logs zombie", "#problems"));
  ExpectNoSidewaysScrolling();

  ASSERT_TRUE(page.Press("Stacks") && page.Press("shop") && page.Press("web"));
  ASSERT_TRUE(page.Shows("iB", ".chart.memory"));
  ASSERT_TRUE(page.Press("Logs") && page.Shows("plain", "#log"));
  EXPECT_THAT(page.Text("#log"),
              testing::ContainsRegex("[0-9]{2}:[0-9]{2}:[0-9]{2}.web.1.red <img"));
  EXPECT_EQ(page.Evaluate("document.querySelector('#log .text span').style.color"),
            "var(--ansi-red)");
  EXPECT_EQ(page.Evaluate("document.querySelectorAll('img').length"), 0);
  page.Evaluate("document.querySelector('input[type=search]').focus()");
  page.Type("PLAIN");
  EXPECT_THAT(page.Text("#log"), testing::AllOf(HasSubstr("plain"), Not(HasSubstr("red"))));
  ExpectNoSidewaysScrolling();
  Run("");
  EXPECT_TRUE(page.Shows("Lines found: 1", "main"));

  const auto choose = [&page](const std::string& field, const std::string& value) {
    page.Evaluate("{const e = document.querySelector('main " + field + "'); e.value = '" + value +
                  "'; e.dispatchEvent(new Event('change', {bubbles: true}))}");
  };
  page.Evaluate("document.querySelector('input[type=search]').value = ''");
  choose("select", "Last 24 hours");
  EXPECT_TRUE(page.Shows("Lines found: 2", "main"));
  choose("select", "Custom period");
  choose("label + label input", "2020-01-02T00:00");
  EXPECT_TRUE(page.Shows("The period must start before it ends", "main"));
  choose("label input", "2020-01-01T00:00");
  EXPECT_TRUE(page.Shows("Lines found: 0", "main"));
  ExpectNoSidewaysScrolling();

  ASSERT_TRUE(page.Press("Scale") && page.Shows("How many", "dialog[open]"));
  Run("3");
  ASSERT_TRUE(page.Shows("3 of 3", ".facts"));

  manager.GoodCtl({"service", "update", "web", "--env-add", "MODE=bad"});
  ASSERT_TRUE(page.Press("Definition") && page.Shows("MODE=bad", "main .definition"));
  ASSERT_TRUE(page.Press("Roll back") && page.Shows("+ MODE=good", "dialog[open]"));
  ASSERT_TRUE(page.Press("Roll back") && page.Shows("MODE=good", "main .definition"));
  ASSERT_TRUE(page.Press("History") && page.Shows("web-token", "tbody tr"));
  EXPECT_TRUE(page.Shows("127.0.0.1:", "tbody tr"));
  EXPECT_TRUE(page.Shows("1 → 3", "tbody"));

  manager.GoodCtl({"volume", "create", "rows"});
  ASSERT_TRUE(page.Press("Volumes") && page.Shows("rows", "tbody"));
  EXPECT_TRUE(page.Shows(kMarkup, "tbody"));
  EXPECT_EQ(page.Evaluate("document.querySelectorAll('img').length"), 0);
  ExpectNoSidewaysScrolling();

  ASSERT_TRUE(page.Press("Backups") && page.Shows("swarmctl backup enable", "main"));
}

TEST_F(PageTest, TheDomainsOfAGrantAreListedWithTheirCertificates) {
  TestNode& manager = Add("n1");
  manager.GoodCtl({"gateway", "nodes", "--constraint", "node.labels.edge==true"});
  for (const std::string stack : {"shop", "bank"}) {
    Create(stack + "_web", "",
           {"--label", "com.docker.stack.namespace=" + stack, "--label",
            "swarm.domain=documentation.intranet.eu-central.long-company-name." + stack +
                ".test:80/api"});
  }
  Browser& page = *browser_;
  page.Open(urls_["n1"]);
  LogIn(Grant("dora", {"--role", "deployer", "--stack", "shop"}));
  ASSERT_TRUE(page.Shows("shop.test/api"));
  EXPECT_EQ(page.Evaluate("document.documentElement.scrollWidth <= 1280"), true);
  ExpectNoSidewaysScrolling();
  ASSERT_TRUE(page.Press("Domains") && page.Shows("Domains", "h1"));
  EXPECT_TRUE(page.Shows("shop.test/api", "tbody") && page.Shows("local CA", "tbody"));
  EXPECT_TRUE(page.Shows("meets the constraints"));
  EXPECT_THAT(page.Text(), Not(HasSubstr("bank")));
  ExpectNoSidewaysScrolling();
}

TEST_F(PageTest, EachRoleSeesAndDoesWhatItMay) {
  TestNode& manager = Add("n1");
  const std::string own =
      Create("shop_web", "",
             {"--env", "PASSWORD=swordfish", "--label", "com.docker.stack.namespace=shop"});
  const std::string foreign = Create("bank_db", "", {"--label", "com.docker.stack.namespace=bank"});
  const std::string viewer = Grant("vera", {"--role", "viewer"});
  const std::string deployer = Grant("dora", {"--role", "deployer", "--stack", "shop"});
  Browser& page = *browser_;

  page.Open(urls_["n1"]);
  LogIn(viewer);
  ASSERT_TRUE(page.Shows("vera (viewer)") && page.Shows("bank_db"));
  ASSERT_TRUE(page.Press("shop_web") && page.Shows("running", "tbody"));
  EXPECT_EQ(page.Text(".heading .tools"), "");
  EXPECT_THAT(page.Text("tbody"), Not(HasSubstr("Terminal")));
  ASSERT_TRUE(page.Press("Definition") && page.Shows("PASSWORD="));
  EXPECT_THAT(page.Text(), Not(HasSubstr("swordfish")));
  const std::string task = Tasks(manager, "shop_web").at(0).id;
  EXPECT_EQ(StatusOf(viewer, "/services/" + own + "/restart", "{}"), "403");
  EXPECT_EQ(StatusOf(viewer, "/tasks/" + task + "/exec", R"({"command":["true"]})"), "403");
  ASSERT_TRUE(page.Press("Services") && page.Press("Log out"));

  LogIn(deployer);
  ASSERT_TRUE(page.Shows("dora (deployer)") && page.Shows("shop_web"));
  EXPECT_THAT(page.Text(), Not(HasSubstr("bank")));
  for (const char* part : {"", "/definition", "/history"}) {
    EXPECT_EQ(StatusOf(deployer, "/services/" + foreign + part), "404") << part;
  }
  EXPECT_EQ(StatusOf(deployer, "/logs?service=" + foreign), "404");
  EXPECT_EQ(StatusOf(deployer, "/services/" + foreign + "/remove", "{}"), "403");
  EXPECT_EQ(StatusOf(deployer, "/nodes/" + manager.NodeId() + "/availability",
                     R"({"availability":"drain"})"),
            "403");
  const std::string admin = Grant("ada", {"--role", "admin"});
  EXPECT_EQ(StatusOf(admin, "/services/" + foreign + "/remove", "{}"), "200");
  EXPECT_THAT(manager.GoodCtl({"audit"}), testing::AllOf(HasSubstr("ada"), HasSubstr("vera")));

  // A shell in a process task would be a shell on the node.
  ASSERT_TRUE(page.Press("shop_web") && page.Press("Terminal") && page.Press("Connect"));
  ASSERT_TRUE(page.Shows("a deployer cannot enter", "#terminal-status") && page.Press("Log out"));

  LogIn(admin);
  const std::string pid_file = cluster_.folder() / "pid";
  ASSERT_TRUE(page.Press("Connect") && page.Shows("Connected", "#terminal-status"));
  Run("echo $PASSWORD-$((6*7)); exit 5");
  EXPECT_TRUE(page.Shows("swordfish-42", ".xterm-accessibility-tree"));
  ASSERT_TRUE(page.Shows("exit code 5", "#terminal-status"));
  ASSERT_TRUE(page.Press("Connect") && page.Shows("Connected", "#terminal-status"));
  Run("echo $$ > " + pid_file);
  ASSERT_TRUE(Eventually([&] { return ReadText(pid_file).ends_with('\n'); }, 60s));
  const std::string shell = "/proc/" + std::string(base::Trim(ReadText(pid_file)));
  ASSERT_TRUE(std::filesystem::exists(shell));

  manager.GoodCtl({"access", "revoke", "ada"});
  EXPECT_TRUE(page.Shows("Log in", "h1"));
  EXPECT_THAT(page.Text(), Not(HasSubstr("shop_web")));
  EXPECT_TRUE(Eventually([&] { return !std::filesystem::exists(shell); }, 60s));
  EXPECT_EQ(StatusOf(admin, "/overview"), "401");
}

TEST_F(PageTest, ADeployerHasATerminalInItsOwnStackOnly) {
  TestNode& manager = Add("n1");
  Create("shop_web", "", {"--env", "WORD=own", "--label", "com.docker.stack.namespace=shop"});
  Create("bank_db", "", {"--label", "com.docker.stack.namespace=bank"});
  ASSERT_TRUE(Eventually([&] { return RunningTasks(manager, "bank_db") == 1; }, 60s));
  // The admission policy allows the grant "trusted" to use the process executor.
  const std::string token = Grant("trusted", {"--role", "deployer", "--stack", "shop"});
  Browser& page = *browser_;
  page.Open(urls_["n1"]);
  LogIn(token);
  ASSERT_TRUE(page.Press("shop_web") && page.Press("Terminal") && page.Press("Connect"));
  ASSERT_TRUE(page.Shows("Connected", "#terminal-status"));
  Run("echo $WORD-$((6*7))");
  EXPECT_TRUE(page.Shows("own-42", ".xterm-accessibility-tree"));

  const std::string foreign = "/tasks/" + Tasks(manager, "bank_db").at(0).id;
  EXPECT_EQ(StatusOf(token, foreign + "/exec", R"({"command":["true"]})"), "403");
  EXPECT_THAT(manager.GoodCtl({"audit", "--refused", "--user", "trusted"}),
              HasSubstr("is in none of the stacks"));
  page.Open(urls_["n1"] + "/#" + foreign + "/terminal");
  EXPECT_TRUE(page.Shows("Not found", "h1"));
}

TEST_F(PageTest, LogsContinueWithANewLeaderAndALostMajorityShowsABanner) {
  for (const char* name : {"n1", "n2", "n3"}) Add(name);
  cluster_.MarkWorker(Add("n4", "worker"));
  ASSERT_TRUE(cluster_.AwaitManagers(3));
  Browser& page = *browser_;
  page.Open(urls_["n4"]);
  ASSERT_TRUE(page.Shows("This node is a worker") && page.Shows("127.0.0.1", "main ul"));

  const std::string signal = cluster_.folder() / "signal";
  Create("talker",
         "echo before; echo before; while [ -e $0 ] && [ ! -e " + signal +
             " ]; do sleep 0.1; done; echo after",
         {"--constraint", "node.hostname==n4"});
  Member* leader = cluster_.Leader();
  ASSERT_NE(leader, nullptr);
  TestNode& watcher = cluster_[leader->name() == "n2" ? "n1" : "n2"];
  TestNode& third = cluster_[leader->name() == "n3" ? "n1" : "n3"];
  Open(watcher);
  ASSERT_TRUE(page.Press("Nodes") && page.Shows("leader", "tbody"));
  EXPECT_THAT(page.Text("tbody"), HasSubstr("swarmd "));
  ExpectNoSidewaysScrolling();
  ASSERT_TRUE(page.Press("Services") && page.Press("talker") && page.Press("Logs"));
  ASSERT_TRUE(page.Shows("before", "#log"));

  leader->Kill();
  WriteText(signal, "");
  ASSERT_TRUE(page.Shows("after", "#log"));
  EXPECT_EQ(
      page.Evaluate("[...document.querySelectorAll('#log .text')].map((e) => e.innerText) + ''"),
      "before,before,after");

  third.Kill();
  ASSERT_TRUE(page.Shows("The cluster has no leader", "#banner"));
  EXPECT_TRUE(page.Shows("2 of 3 managers are unreachable", "#banner"));
  ASSERT_TRUE(page.Press("Nodes") && page.Shows("unreachable", "tbody tr"));
  watcher.Kill();
  EXPECT_TRUE(page.Shows("This manager does not answer", "#banner"));
}

}  // namespace
}  // namespace swarm::test
