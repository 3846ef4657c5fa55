// Tests the server of the plugin webview: where it listens, whom it admits, and what it answers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <signal.h>

#include <filesystem>
#include <future>
#include <nlohmann/json.hpp>

#include "kit/http.h"
#include "runtime/production.h"
#include "support/test_cluster.h"

namespace swarm::test {
namespace {

using Json = nlohmann::json;
using testing::HasSubstr;

class WebviewTest : public testing::Test {
 protected:
  WebviewTest() : address_(FreeAddress()) {
    EXPECT_TRUE(manager_.StartWithConfig(
        "node: {hostname: \"<img src=x onerror=alert(1)>\"}\n"
        "plugins:\n  executor: [{use: sim}]\n  control: [{use: controlapi}, {use: webview, listen: "
        "\"" +
        address_ + "\"}]\n"))
        << manager_.log();
    token_ = ReadText(manager_.state() + "/webview-token");
    token_.resize(token_.find('\n'));
  }

  Result<http::Reply> Ask(const std::string& method, const std::string& path,
                          const std::string& body = "",
                          std::vector<std::pair<std::string, std::string>> headers = {}) {
    headers.emplace_back("Content-Type", "application/json");
    std::promise<Result<http::Reply>> promise;
    client_->Send({method, "http://" + address_ + path, std::move(headers), body},
                  [&promise](Result<http::Reply> reply) { promise.set_value(std::move(reply)); });
    return promise.get_future().get();
  }
  Json Api(const std::string& method, const std::string& path, const std::string& body = "") {
    const auto reply = Ask(method, "/api" + path, body, {{"Authorization", "Bearer " + token_}});
    EXPECT_TRUE(reply.ok()) << reply.status();
    return reply.ok() ? Json::parse(reply->body, nullptr, false) : Json();
  }
  Json ServiceNamed(const std::string& name) {
    const Json found = Api("GET", "/services?search=" + http::Escape(name));
    return found["items"].empty() ? Json() : found["items"][0];
  }
  void Create(const std::string& name) {
    EXPECT_EQ(
        manager_.Ctl({"service", "create", "--name", name, "--image", "a", "--replicas", "2"}).code,
        0);
    EXPECT_TRUE(Eventually([&] { return ServiceNamed(name).value("running", 0) == 2; }));
  }

  // Creates a viewer's grant, and returns its token.
  std::string Grant(const std::string& name) {
    const std::string folder = manager_.folder() / name;
    manager_.GoodCtl({"access", "grant", name, "--role", "viewer", "--out", folder});
    const std::string text = ReadText(folder + "/token");
    return text.substr(0, text.find('\n'));
  }
  int StatusWith(const std::string& token) {
    return Ask("GET", "/api/overview", "", {{"Authorization", "Bearer " + token}})->status;
  }

  const std::unique_ptr<Runtime> runtime_ = MakeRuntime({.threads = 1});
  const std::unique_ptr<http::Transport> client_ = http::MakeTransport(*runtime_, {});
  const std::string address_;
  TestNode manager_;
  std::string token_;
};

TEST_F(WebviewTest, OnlyThoseWithTheTokenSeeAndChangeTheCluster) {
  EXPECT_EQ(std::filesystem::status(manager_.state() + "/webview-token").permissions(),
            std::filesystem::perms(0600));
  EXPECT_EQ(Ask("GET", "/api/services")->status, 401);
  EXPECT_EQ(Ask("GET", "/api/services", "", {{"Authorization", "Bearer " + token_ + "x"}})->status,
            401);
  EXPECT_EQ(Ask("POST", "/api/services/x/remove", "{}",
                {{"Authorization", "Bearer " + token_}, {"Origin", "http://example.org"}})
                ->status,
            403);
  EXPECT_THAT(Ask("GET", "/")->headers.at("content-security-policy"),
              HasSubstr("default-src 'none'"));

  Create("web");
  const std::string web = "/services/" + ServiceNamed("web")["id"].get<std::string>();
  EXPECT_EQ(Api("POST", web + "/scale", "{\"replicas\":4}"), Json::object());
  EXPECT_TRUE(Eventually([&] { return Api("GET", web).value("running", 0) == 4; }));
  EXPECT_THAT(Api("POST", web + "/scale", "{\"replicas\":-1}").value("error", ""),
              HasSubstr("replicas"));
  EXPECT_EQ(Api("POST", web + "/restart", "{}"), Json::object());
  const std::string node = "/nodes/" + Api("GET", "/nodes")["items"][0]["id"].get<std::string>();
  EXPECT_EQ(Api("POST", node + "/availability", "{\"availability\":\"drain\"}"), Json::object());
  EXPECT_EQ(manager_.Json({"node", "ls"}).at(0).at("spec").value("availability", ""), "DRAIN");
  EXPECT_EQ(Api("POST", web + "/remove", "{}"), Json::object());
  EXPECT_TRUE(Eventually([&] { return Api("GET", "/services")["total"] == 0; }));
}

TEST_F(WebviewTest, WrongRequestsAreRefusedWithTheReason) {
  Create("web");
  const std::string id = ServiceNamed("web")["id"];
  const auto error = [this](const char* method, const std::string& path, const char* body = "") {
    return Api(method, path, body).value("error", "");
  };
  const std::string web = "/services/" + id;
  EXPECT_THAT(error("POST", web + "/rollback", "{}"), HasSubstr("previous spec"));
  EXPECT_THAT(error("POST", web + "/rollback", R"({"specVersion":999})"), HasSubstr("meantime"));
  EXPECT_THAT(error("POST", "/tasks/x/exec", "[1"), HasSubstr("list of strings"));
  EXPECT_THAT(error("POST", "/tasks/x/exec", R"({"command":[1]})"), HasSubstr("list of strings"));
  EXPECT_THAT(error("POST", "/terminals/x", R"({"text":"a"})"), HasSubstr("no such terminal"));
  EXPECT_THAT(error("GET", "/logs?since=soon&service=" + id), HasSubstr("since"));
  EXPECT_THAT(error("GET", "/logs?until=-1&service=" + id), HasSubstr("until must be"));
  EXPECT_THAT(error("GET", "/usage"), HasSubstr("name 1 to 200"));
  EXPECT_THAT(error("GET", web + "/definition/more"), HasSubstr("no such object"));
  EXPECT_EQ(manager_.GoodCtl({"web"}), "http://" + address_ + "/#token=" + token_ + "\n");
}

TEST_F(WebviewTest, RevokingAGrantEndsItsOpenStreams) {
  Create("web");
  const std::string token = Grant("vera");
  const auto follow = [&](const std::string& path, const std::string& file) {
    return std::make_unique<Process>(
        Words{"curl", "-sN", "--noproxy", "*", "--max-time", "120", "-H",
              "Authorization: Bearer " + token, "http://" + address_ + "/api" + path},
        file);
  };
  const std::string changed = manager_.folder() / "changes";
  const std::string printed = manager_.folder() / "output";
  const auto changes = follow("/changes", changed);
  const auto output = follow("/logs?service=" + ServiceNamed("web").value("id", ""), printed);
  ASSERT_TRUE(Eventually([&] {
    return ReadText(changed).starts_with(':') && ReadText(printed).starts_with("event: begin");
  }));
  manager_.GoodCtl({"access", "revoke", "vera"});
  EXPECT_EQ(changes->Wait(), 0);
  EXPECT_EQ(output->Wait(), 0);
  EXPECT_THAT(ReadText(printed), HasSubstr("the grant vera was revoked"));
  EXPECT_EQ(StatusWith(token), 401);
}

TEST_F(WebviewTest, FailedLoginsAreRecordedWithoutTheirTokens) {
  // A newly opened page has no token yet, so a request without a token is not a failed login.
  EXPECT_EQ(Ask("GET", "/api/overview")->status, 401);
  EXPECT_EQ(StatusWith("swordfish"), 401);
  const std::string text = manager_.GoodCtl({"audit", "--refused", "--format", "json"});
  EXPECT_THAT(text, testing::AllOf(HasSubstr("Login"), HasSubstr("127.0.0.1:"),
                                   testing::Not(HasSubstr("swordfish"))));
  EXPECT_EQ(text.find("Login"), text.rfind("Login")) << text;
}

TEST(WebviewStartTest, ACertificateOpensThePageOverTls) {
  TestNode manager;
  const std::string folder = manager.folder().path();
  // Make a CA, and a certificate from it for each side. "other" is self-signed.
  const Finished made = Execute({"sh", "-ec", R"(cd "$0"
new="openssl req -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes"
$new -x509 -subj /CN=authority -addext keyUsage=keyCertSign -keyout ca.key -out ca.pem
$new -x509 -subj /CN=other -keyout other.key -out other.pem
echo subjectAltName=IP:127.0.0.1 > names
for who in server client; do
  $new -subj /CN=$who -keyout $who.key -out $who.csr
  openssl x509 -req -in $who.csr -CA ca.pem -CAkey ca.key -CAcreateserial -extfile names -out $who.pem
done)",
                                 folder});
  ASSERT_EQ(made.code, 0) << made.err;
  const std::string address = FreeAddress();
  ASSERT_TRUE(manager.StartWithConfig(
      "plugins:\n  executor: [{use: sim}]\n  control: [{use: controlapi}, {use: webview, listen: "
      "\"" +
      address + "\", tls_certificate: " + folder + "/server.pem, tls_key: " + folder +
      "/server.key, tls_ca: " + folder + "/ca.pem}]\n"))
      << manager.log();
  const auto ask = [&](const std::string& who) {
    return Execute({"python3", "-c", R"(import ssl, sys, urllib.error, urllib.request
folder, who, url = sys.argv[1:]
context = ssl.create_default_context(cafile=folder + '/ca.pem')
if who: context.load_cert_chain(folder + '/' + who + '.pem', folder + '/' + who + '.key')
try: print(urllib.request.urlopen(url, context=context).status)
except urllib.error.HTTPError as error: print(error.code)
except OSError: print('refused'))",
                    folder, who, "https://" + address + "/api/overview"})
        .out;
  };
  EXPECT_EQ(ask("client"), "200\n");
  EXPECT_EQ(ask(""), "401\n");
  EXPECT_EQ(ask("other"), "refused\n");
}

TEST(WebviewStartTest, ANonLoopbackAddressRequiresTls) {
  TestNode manager;
  EXPECT_FALSE(manager.StartWithConfig(
      "plugins: {control: [{use: controlapi}, {use: webview, listen: \"0.0.0.0:0\"}]}\n"));
  EXPECT_THAT(manager.log(), HasSubstr("set tls_certificate and tls_key"));
}

// The suite has a network namespace of its own, so the default port is free.
TEST(WebviewStartTest, OnlyAnAddressThatTheUserHasSetMustBeFree) {
  const NodeOptions options{.executor = "{use: sim}", .plugins = {"control: [{use: defaults}]"}};
  TestCluster first(options);
  ASSERT_TRUE(first.StartNode("n1"));
  EXPECT_THAT(first["n1"].GoodCtl({"web"}), testing::StartsWith("http://127.0.0.1:4246/#token="));

  TestCluster second(options);
  ASSERT_TRUE(second.StartNode("n2"));
  EXPECT_THAT(second["n2"].log(), HasSubstr("this node has no web view"));
  EXPECT_THAT(second["n2"].Ctl({"web"}).err, HasSubstr("cannot listen on 127.0.0.1:4246"));

  TestNode third;
  EXPECT_FALSE(third.StartWithConfig(
      "plugins: {control: [{use: controlapi}, {use: webview, listen: \"127.0.0.1:4246\"}]}\n"));
  EXPECT_THAT(third.log(), HasSubstr("cannot listen on 127.0.0.1:4246"));
}

}  // namespace
}  // namespace swarm::test
