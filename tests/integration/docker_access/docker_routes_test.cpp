// Tests every route of Docker's API with every role, for the stack that the caller's grant
// (`swarmctl access grant`) covers and for another stack.
#include <algorithm>
#include <string>
#include <vector>

#include "base/json.h"
#include "base/strings.h"
#include "grant_rig.h"
#include "rights/route_rules.h"

namespace swarm::test {
namespace {

using access::Role;
using dockerapi::Route;
using nlohmann::json;
using testing::AnyOf;
using testing::HasSubstr;
using testing::Not;

// Returns each route once. Routes that remove something come last.
std::vector<const Route*> DistinctRoutes() {
  std::vector<const Route*> out;
  for (const Route* route : dockerapi::AllRoutes()) {
    const auto same = [route](const Route* other) {
      return other->method == route->method && other->pattern == route->pattern;
    };
    if (std::ranges::none_of(out, same)) out.push_back(route);
  }
  std::ranges::stable_sort(out, std::less(), [](const Route* route) {
    if (route->pattern == "/networks/prune") return 3;
    return route->method != "DELETE" ? 0 : route->pattern == "/services/{}" ? 2 : 1;
  });
  return out;
}

std::string CollectionOf(const Route& route) { return base::Split(route.pattern, '/').at(1); }

TEST(DockerRouteRulesTest, EveryRouteHasARuleAndViewersOnlyRead) {
  for (const Route* route : DistinctRoutes()) {
    const auto least = dockerapi::LeastRoleFor(*route);
    EXPECT_TRUE(least) << "add " << route->method << " " << route->pattern << " to route_rules.cpp";
    EXPECT_TRUE(least != Role::kViewer || route->method == "GET") << route->pattern;
  }
}

class DockerRoutesTest : public GrantRig {
 protected:
  void SetUp() override {
    ASSERT_TRUE(StartManager({.executor = "{use: sim, default: true}"}));
    for (const char* stack : {"shop", "bank"}) ASSERT_NO_FATAL_FAILURE(AddStack(stack));
    Grant("viewer", {"--role", "viewer", "--stack", "shop"});
    Grant("deployer", {"--role", "deployer", "--stack", "shop"});
    Grant("admin", {"--role", "admin"});
  }

  static json SpecOf(const std::string& collection, const std::string& stack,
                     const std::string& name) {
    json spec = {{"Name", stack + "_" + name}, {"Labels", {{"com.docker.stack.namespace", stack}}}};
    if (collection == "secrets" || collection == "configs") spec["Data"] = "aHVudGVyMg==";
    if (collection == "networks") spec["Driver"] = "overlay";
    if (collection != "services") return spec;
    spec["TaskTemplate"]["ContainerSpec"] = {{"Image", "none"}, {"Env", {"KEY=hunter2"}}};
    spec["Labels"]["swarm.executor"] = "sim";
    return spec;
  }

  void AddStack(const std::string& stack) {
    for (const std::string collection : {"services", "secrets", "configs", "networks"}) {
      const HttpAnswer made = manager().Api("POST", "/" + collection + "/create",
                                            base::WriteJson(SpecOf(collection, stack, "a")));
      ASSERT_EQ(made.status, 201) << made.body;
    }
    ASSERT_TRUE(Eventually([&] { return RunningTasks(manager(), stack + "_a") == 1; }, 60s));
    tasks_[stack] = Tasks(manager(), stack + "_a").at(0).id;
  }

  // An empty `grant` selects swarmd-viewer.sock, the socket for tasks with a viewer's rights.
  HttpAnswer Ask(const std::string& grant, const std::string& method, const std::string& target,
                 const json& body) {
    const std::string folder = FolderOf(grant);
    Words command = {"curl", "-s", "-m",           "50", "--noproxy",
                     "*",    "-w", "%{http_code}", "-X", method};
    if (method != "GET")
      command =
          command + Words{"-H", "Content-Type: application/json", "-d", base::WriteJson(body)};
    const Words where =
        grant.empty()
            ? Words{"--unix-socket", manager().folder() / "swarmd-viewer.sock", "http://d" + target}
            : Words{"--cacert",
                    folder + "/ca.pem",
                    "--cert",
                    folder + "/cert.pem",
                    "--key",
                    folder + "/key.pem",
                    "https://" + address_ + target};
    const std::string out = Execute(command + where).out;
    if (out.size() < 3) return {};
    return {std::stoi(out.substr(out.size() - 3)), out.substr(0, out.size() - 3)};
  }

  std::string ObjectOf(const std::string& grant, const std::string& collection,
                       const std::string& stack) {
    if (collection == "nodes") return "n1";
    if (collection == "distribution") return "INVALID";  // so that no registry is asked
    if (collection == "tasks") return tasks_[stack];
    if (collection == "containers") return stack + "_a.1." + tasks_[stack];
    if (collection != "exec") return stack + "_a";
    // The exec instance of the other stack belongs to another caller.
    const std::string path = "/containers/" + ObjectOf(grant, "containers", stack) + "/exec";
    const json command = {{"Cmd", {"true"}}};
    const HttpAnswer made = stack == "shop" && grant == "deployer"
                                ? Ask(grant, "POST", path, command)
                                : Ask("admin", "POST", path, command);
    return base::ParseJson(made.body).value("Id", "none");
  }

  // Sends a request that succeeds if the caller is allowed to make it.
  HttpAnswer Try(const std::string& grant, const Route& route, const std::string& stack) {
    const std::string collection = CollectionOf(route);
    std::string target(route.pattern);
    std::string query = "?stdout=1&stream=0&path=/&h=1&w=1";
    json body = json::object();
    if (const std::size_t gap = target.find("{}"); gap != std::string::npos) {
      target.replace(gap, 2, ObjectOf(grant, collection, stack));
    }
    if (collection == "events") query = "?since=1&until=2";
    if (collection == "auth")
      body = {{"serveraddress", closed_address_}, {"username", "a"}, {"password", "b"}};
    if (target.ends_with("/exec")) body = {{"Cmd", {"true"}}};
    if (target.ends_with("/create")) body = SpecOf(collection, stack, "of_" + grant);
    if (target.ends_with("/update") && collection != "containers") {
      json stored = base::ParseJson(manager().Api("GET", target.substr(0, target.rfind('/'))).body);
      body = stored["Spec"];
      query = "?version=" + base::WriteJson(stored["Version"]["Index"]);
    }
    return Ask(grant, std::string(route.method), target + query, body);
  }

  std::string Objects(const std::string& stack) {
    const std::string query =
        "?filters=%7B%22label%22:%5B%22com.docker.stack.namespace=" + stack + "%22%5D%7D";
    std::string out;
    for (const char* list : {"/services", "/secrets", "/configs", "/networks"}) {
      out += manager().Api("GET", list + query).body;
    }
    return out;
  }

  void ExpectRightsOf(const std::string& grant, Role role) {
    for (const Route* route : DistinctRoutes()) {
      const std::string collection = CollectionOf(*route);
      const bool names_object = route->pattern.contains("{}");
      const bool of_stacks = collection != "nodes" && collection != "distribution" &&
                             (names_object || route->pattern.ends_with("/create"));
      const bool allowed = dockerapi::LeastRoleFor(*route).value_or(Role::kAdmin) <= role;
      for (const std::string stack : {"bank", "shop"}) {
        if (stack == "bank" && !of_stacks) continue;
        SCOPED_TRACE(testing::Message()
                     << grant << ": " << route->method << " " << route->pattern << " of " << stack);
        const HttpAnswer answer = Try(grant, *route, stack);
        if (role == Role::kViewer) {
          EXPECT_THAT(answer.body, Not(AnyOf(HasSubstr("hunter2"), HasSubstr("aHVudGVyMg"))));
        }
        EXPECT_THAT(answer.body, Not(HasSubstr("SWMTKN")));
        if (!allowed) {
          // An image is refused with 404, because only then does `docker inspect` try other kinds
          // of objects.
          EXPECT_EQ(answer.status, route->pattern == "/images/{}/json" ? 404 : 403) << answer.body;
          EXPECT_THAT(answer.body, HasSubstr("needs the role"));
        } else if (collection == "volumes" && names_object) {
          EXPECT_EQ(answer.status, 404) << "there is no storage plugin";
        } else if (stack == "bank" && !grant.empty()) {
          EXPECT_EQ(answer.status, names_object ? 404 : 403) << answer.body;
        } else {
          EXPECT_THAT(answer.status, Not(AnyOf(0, 401, 403, 404))) << answer.body;
          EXPECT_TRUE(grant.empty() || !answer.body.contains("bank")) << answer.body;
        }
      }
    }
  }

  std::map<std::string, std::string> tasks_;  // by stack
  const std::string closed_address_ = FreeAddress();
};

TEST_F(DockerRoutesTest, EachRoleHasItsRoutesAndStacks) {
  const std::string shop = Objects("shop");
  const std::string bank = Objects("bank");
  ASSERT_THAT(bank, HasSubstr("bank_a"));
  ExpectRightsOf("viewer", Role::kViewer);
  ExpectRightsOf("", Role::kViewer);
  EXPECT_EQ(Objects("shop"), shop);
  ExpectRightsOf("deployer", Role::kDeployer);
  EXPECT_THAT(Objects("shop"), Not(HasSubstr("shop_a")));
  EXPECT_EQ(Objects("bank"), bank);
  for (const std::string grant : {"viewer", "deployer", ""}) {
    for (const char* path :
         {"/build", "/images/create", "/images/load", "/session", "/plugins/pull", "/unknown"}) {
      EXPECT_EQ(Ask(grant, "POST", path, json::object()).status, 403) << grant << path;
    }
  }
  for (const Route* route : DistinctRoutes()) {
    EXPECT_THAT(Try("admin", *route, "bank").status, Not(AnyOf(0, 401, 403)))
        << route->method << " " << route->pattern;
  }
  EXPECT_THAT(Objects("bank"), Not(HasSubstr("bank_a")));
}

}  // namespace
}  // namespace swarm::test
