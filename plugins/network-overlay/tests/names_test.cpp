#include "names.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <set>

#include "name_server_fixture.h"
#include "swarm/simulation.h"

namespace swarm::network_overlay {
namespace {

using testing::ElementsAre;
using testing::UnorderedElementsAre;

class NamesTest : public testing::Test {
 protected:
  NamesTest() {
    names_.SetNetwork("n1", "front");
    names_.SetNetwork("n2", "back.end");
  }
  std::vector<std::string> Find(const std::string& name) const {
    const NameAnswer answer = names_.Find({"n1", "n2"}, name);
    EXPECT_EQ(answer.known, !answer.addresses.empty());
    return answer.addresses;
  }

  Names names_;
};

TEST_F(NamesTest, AServiceWithoutTasksLosesASharedAliasExceptInItsOwnStack) {
  Endpoint idle = MakeTask("n1", "blue_web", 1, "");
  idle.ready = false;
  idle.virtual_ip = "10.0.1.100";
  idle.aliases = {"web"};
  names_.Set(idle);
  EXPECT_THAT(Find("web"), ElementsAre("10.0.1.100"));
  EXPECT_THAT(Find("tasks.web"), ElementsAre());
  for (const char* network : {"n2", "n1"}) {
    Endpoint live = MakeTask(network, "green_web", 1, "10.0.2.1");
    live.virtual_ip = "10.0.2.100";
    live.aliases = {"web"};
    names_.Set(live);
    EXPECT_THAT(Find("web"), ElementsAre("10.0.2.100"));
    EXPECT_THAT(names_.Find({"n1", "n2"}, "web", "blue").addresses, ElementsAre("10.0.1.100"));
  }
}

TEST_F(NamesTest, AnOwnNameWinsUnlessItIsALastResort) {
  const auto find = [this](bool last_resort) {
    return names_.Find({"n1"}, "DB.", "", {{"db", {"10.0.1.9"}, last_resort}}).addresses;
  };
  EXPECT_THAT(find(true), ElementsAre("10.0.1.9"));
  names_.Set(MakeTask("n1", "db", 1, "10.0.1.1"));
  EXPECT_THAT(find(true), ElementsAre("10.0.1.1"));
  EXPECT_THAT(find(false), ElementsAre("10.0.1.9"));
}

TEST_F(NamesTest, AServiceResolvesToItsVirtualIpOrItsTasks) {
  for (int i = 1; i <= 2; ++i) {
    Endpoint web = MakeTask("n1", "web", i, "10.0.1." + std::to_string(i));
    web.virtual_ip = "10.0.1.100";
    web.aliases = {"shop"};
    names_.Set(web);
    Endpoint data = MakeTask("n1", "db", i, "10.0.1.1" + std::to_string(i));
    data.aliases = {"sql"};
    names_.Set(data);
  }
  for (const char* name : {"web", "shop"}) {
    EXPECT_THAT(Find(name), ElementsAre("10.0.1.100"));
    EXPECT_FALSE(names_.Find({"n1"}, name).changes_soon);
    EXPECT_THAT(Find(std::string("tasks.") + name), UnorderedElementsAre("10.0.1.1", "10.0.1.2"));
    EXPECT_TRUE(names_.Find({"n1"}, std::string("tasks.") + name).changes_soon);
  }
  for (const char* name : {"db", "sql", "tasks.db", "tasks.sql"}) {
    EXPECT_THAT(Find(name), UnorderedElementsAre("10.0.1.11", "10.0.1.12"));
    EXPECT_TRUE(names_.Find({"n1"}, name).changes_soon);
  }
}

TEST_F(NamesTest, ATaskHasSeveralNames) {
  Endpoint web = MakeTask("n1", "web", 1, "10.0.1.1");
  web.task_names = {"0123456789ab", "my-host"};
  names_.Set(web);
  for (const char* name : {"web.1.n7f0x", "0123456789ab", "my-host", "MY-Host.", "my-host.Front"}) {
    EXPECT_THAT(Find(name), ElementsAre("10.0.1.1")) << name;
  }
  EXPECT_THAT(Find("host"), ElementsAre());
  EXPECT_THAT(Find("my-host.front.front"), ElementsAre());
  EXPECT_THAT(Find(""), ElementsAre());
  EXPECT_THAT(Find("."), ElementsAre());
}

TEST_F(NamesTest, TheFirstNetworkThatKnowsTheNameAnswers) {
  names_.Set(MakeTask("n1", "web", 1, "10.0.1.1"));
  names_.Set(MakeTask("n2", "web", 1, "10.0.2.1"));
  names_.Set(MakeTask("n2", "db", 1, "10.0.2.2"));
  EXPECT_THAT(names_.Find({"n1", "n2"}, "web").addresses, ElementsAre("10.0.1.1"));
  EXPECT_THAT(names_.Find({"n2", "n1"}, "web").addresses, ElementsAre("10.0.2.1"));
  EXPECT_THAT(Find("db"), ElementsAre("10.0.2.2"));
  EXPECT_THAT(Find("web.back.end"), ElementsAre("10.0.2.1"));
  EXPECT_THAT(Find("web.1.n7f0x.back.end"), ElementsAre("10.0.2.1"));
  EXPECT_FALSE(names_.Find({"n1"}, "db").known);
  EXPECT_FALSE(names_.Find({"n1"}, "web.back.end").known);
  // A match of the whole name wins over a match as NAME.NETWORK.
  names_.Set(MakeTask("n2", "web.front", 1, "10.0.2.3"));
  EXPECT_THAT(Find("web.front"), ElementsAre("10.0.2.3"));
}

TEST_F(NamesTest, AnAddressIsNamedByTaskAndNetwork) {
  Endpoint web = MakeTask("n2", "web", 1, "10.0.2.1");
  web.virtual_ip = "10.0.2.100";
  names_.Set(web);
  EXPECT_EQ(names_.FindAddress({"n1", "n2"}, "10.0.2.1").pointer, "web.1.n7f0x.back.end");
  EXPECT_FALSE(names_.FindAddress({"n1"}, "10.0.2.1").known);
  EXPECT_FALSE(names_.FindAddress({"n2"}, "10.0.2.100").known);
  web.calls_as_service = true;
  names_.Set(web);
  EXPECT_EQ(names_.FindAddress({"n2"}, "10.0.2.100").pointer, "web.back.end");
}

TEST_F(NamesTest, TheIngressNetworkHasNoNames) {
  names_.Set(MakeTask("ingress", "web", 1, "10.0.0.3"));
  EXPECT_FALSE(names_.Find({"ingress", "n1"}, "web").known);
  EXPECT_FALSE(names_.FindAddress({"ingress"}, "10.0.0.3").known);
}

TEST_F(NamesTest, OnlyReadyTasksAreNamed) {
  Endpoint web = MakeTask("n1", "web", 1, "10.0.1.1");
  web.virtual_ip = "10.0.1.100";
  web.ready = false;
  Endpoint data = MakeTask("n1", "db", 1, "10.0.1.2");
  names_.Set(web);
  names_.Set(data);
  EXPECT_THAT(Find("db"), ElementsAre("10.0.1.2"));
  data.ready = false;
  names_.Set(data);
  for (const char* name : {"db", "tasks.db", "db.1.n7f0x", "tasks.web", "web.1.n7f0x"}) {
    EXPECT_THAT(Find(name), ElementsAre()) << name;
  }
  EXPECT_FALSE(names_.FindAddress({"n1"}, "10.0.1.1").known);
  EXPECT_THAT(Find("web"), ElementsAre("10.0.1.100"));
  names_.Remove("n1", web.id);
  EXPECT_THAT(Find("web"), ElementsAre());
}

TEST_F(NamesTest, DoubtfulAndLostTasksAreNamedOnlyWithoutBetterOnes) {
  Endpoint sure = MakeTask("n1", "db", 1, "10.0.1.3");
  Endpoint doubtful = MakeTask("n1", "db", 2, "10.0.1.2");
  Endpoint lost = MakeTask("n1", "db", 3, "10.0.1.1");
  doubtful.doubtful = lost.lost = true;
  for (const Endpoint& task : {sure, doubtful, lost}) names_.Set(task);
  EXPECT_THAT(Find("db.3.n7f0x"), ElementsAre("10.0.1.1"));
  for (Endpoint* best : {&sure, &doubtful, &lost}) {
    for (const char* name : {"db", "tasks.db"}) EXPECT_THAT(Find(name), ElementsAre(best->address));
    best->ready = false;
    names_.Set(*best);
  }
  EXPECT_THAT(Find("db"), ElementsAre());
}

TEST_F(NamesTest, AStacksOwnServiceWinsAlsoOnASharedNetwork) {
  const auto set = [this](const char* network, const char* service, const char* address) {
    Endpoint task = MakeTask(network, service, 1, address);
    task.aliases = {"db"};
    names_.Set(task);
  };
  set("n1", "alpha_db", "10.0.1.1");
  set("n1", "beta_db", "10.0.1.2");
  set("n2", "zeta_db", "10.0.2.1");
  for (const char* name : {"db", "tasks.db"}) {
    EXPECT_THAT(names_.Find({"n1", "n2"}, name, "beta").addresses, ElementsAre("10.0.1.2"));
    EXPECT_THAT(names_.Find({"n1", "n2"}, name, "zeta").addresses, ElementsAre("10.0.2.1"));
    EXPECT_THAT(names_.Find({"n1", "n2"}, name, "other").addresses,
                ElementsAre("10.0.1.1", "10.0.1.2"));
  }
}

TEST_F(NamesTest, NetworksComeAndGoWithTheirTasks) {
  names_.Set(MakeTask("n3", "web", 1, "10.0.3.1"));
  names_.SetNetwork("n3", "late");
  EXPECT_THAT(names_.Find({"n3"}, "web.late").addresses, ElementsAre("10.0.3.1"));
  names_.RemoveNetwork("n3");
  names_.SetNetwork("n3", "late");
  EXPECT_FALSE(names_.Find({"n3"}, "web").known);
  names_.Remove("n3", "unknown");
  names_.Remove("n4", "unknown");
}

// A simple reference model of the naming rules, without any index.
class Model {
 public:
  std::map<std::string, std::string> networks{{"n1", "a"}, {"n2", "b"}, {"n3", "a.b"}};
  std::map<std::string, Endpoint> endpoints;

  std::set<std::string> Find(const std::vector<std::string>& on, const std::string& name) const {
    std::vector<std::pair<std::string, std::string>> parts = {{name, ""}};
    for (std::size_t dot = name.rfind('.'); dot != name.npos; dot = name.rfind('.', dot - 1)) {
      parts.emplace_back(name.substr(0, dot), name.substr(dot + 1));
    }
    for (const auto& [task, network_name] : parts) {
      for (const std::string& network : on) {
        if (!network_name.empty() && networks.at(network) != network_name) continue;
        std::set<std::string> out;
        for (const auto& [id, endpoint] : endpoints) {
          if (endpoint.network == network) Add(endpoint, task, &out);
        }
        if (!out.empty()) return out;
      }
    }
    return {};
  }

 private:
  static void Add(const Endpoint& endpoint, const std::string& name, std::set<std::string>* out) {
    const bool is_list = name.starts_with("tasks.");
    const std::string service = is_list ? name.substr(6) : name;
    const bool of_service =
        service == endpoint.service ||
        std::count(endpoint.aliases.begin(), endpoint.aliases.end(), service) > 0;
    if (of_service && !is_list && !endpoint.virtual_ip.empty()) out->insert(endpoint.virtual_ip);
    if (!endpoint.ready) return;
    const auto& others = endpoint.task_names;
    const bool of_list = of_service && (is_list || endpoint.virtual_ip.empty());
    if (of_list || name == endpoint.name || std::count(others.begin(), others.end(), name) > 0) {
      out->insert(endpoint.address);
    }
  }
};

TEST(NamesPropertyTest, AnswersMatchTheReferenceModel) {
  Simulation simulation(3);
  Random& random = simulation.random();
  const auto pick = [&random](std::initializer_list<const char*> texts) {
    return std::string(texts.begin()[random.Below(texts.size())]);
  };
  const auto name = [&pick] { return pick({"a", "b", "a.b", "c", "b.a", "c.a.b"}); };
  Model model;
  Names names;
  for (const auto& [id, text] : model.networks) names.SetNetwork(id, text);
  int known = 0;
  for (int i = 0; i < 20'000; ++i) {
    const std::string id = std::to_string(random.Below(20));
    const auto old = model.endpoints.find(id);
    if (old != model.endpoints.end()) {
      names.Remove(old->second.network, id);
      model.endpoints.erase(old);
    }
    // Now and then set twice, as gossip does.
    for (std::uint64_t times = random.Below(3); times > 0; --times) {
      Endpoint endpoint;
      endpoint.id = id;
      endpoint.network = "n" + std::to_string(1 + id.size() % 2 + id.back() % 2);
      endpoint.name = name();
      endpoint.address = "10.0.0." + id;
      endpoint.ready = random.Below(4) != 0;
      if (random.Below(4) != 0) endpoint.service = name();
      if (random.Below(2) == 0) endpoint.virtual_ip = pick({"10.0.1.1", "10.0.1.2"});
      if (random.Below(2) == 0) endpoint.aliases = {name(), name()};
      if (random.Below(2) == 0) endpoint.task_names = {name()};
      if (endpoint.service.empty()) endpoint.aliases.clear();
      model.endpoints[id] = endpoint;
      names.Set(endpoint);
    }
    std::vector<std::string> on = {"n1", "n2", "n3"};
    std::swap(on[0], on[random.Below(3)]);
    on.resize(1 + random.Below(3));
    const std::string wanted = pick({"", "", "tasks."}) + name() + pick({"", "", ".a", ".b"});
    const NameAnswer answer = names.Find(on, wanted);
    const std::set<std::string> addresses(answer.addresses.begin(), answer.addresses.end());
    ASSERT_EQ(addresses, model.Find(on, wanted)) << wanted << " in step " << i;
    ASSERT_EQ(addresses.size(), answer.addresses.size());
    ASSERT_EQ(answer.known, !addresses.empty());
    known += answer.known ? 1 : 0;
  }
  EXPECT_GT(known, 5'000);
  EXPECT_LT(known, 19'000);
}

TEST(NamesPropertyTest, TenThousandTasksAreQuick) {
  const auto begin = std::chrono::steady_clock::now();
  Names names;
  names.SetNetwork("n1", "front");
  for (int i = 0; i < 10'000; ++i) {
    Endpoint task = MakeTask("n1", "web", i, "10.0." + std::to_string(i / 250) + ".1");
    task.virtual_ip = "10.1.0.1";
    names.Set(task);
  }
  for (int i = 0; i < 10'000; ++i) {
    ASSERT_TRUE(names.Find({"n1"}, "web." + std::to_string(i) + ".n7f0x.front").known);
    ASSERT_EQ(names.Find({"n1"}, "web").addresses.size(), 1U);
  }
  // Takes 0.05 s. Anything quadratic takes minutes.
  EXPECT_LT(std::chrono::steady_clock::now() - begin, std::chrono::seconds(10));
}

}  // namespace
}  // namespace swarm::network_overlay
