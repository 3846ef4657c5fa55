#include "services.h"

#include <gmock/gmock.h>

#include <algorithm>
#include <random>
#include <utility>

namespace swarm::network_overlay {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

Endpoint Task(const std::string& id, const std::string& address, const std::string& virtual_ip) {
  Endpoint out;
  out.id = id;
  out.address = address;
  out.virtual_ip = virtual_ip;
  return out;
}

// The tasks that get connections at the first port, in their order.
std::vector<std::string> ReadyAt(const std::vector<PublishedService>& ports) {
  std::vector<std::string> out;
  if (ports.empty()) return out;
  for (const PublishedTask& task : ports.front().tasks) {
    if (task.ready) out.push_back(task.ingress_address);
  }
  return out;
}

TEST(ServicesTest, AVirtualIpHasTheTasksThatAreReady) {
  Endpoints endpoints = {{"a", Task("a", "10.0.1.7", "10.0.1.5")},
                         {"b", Task("b", "10.0.1.8", "10.0.1.5")},
                         {"c", Task("c", "10.0.1.9", "")}};
  auto found = VirtualIpsOf(endpoints, {});
  ASSERT_EQ(found.size(), 1u);
  EXPECT_THAT(found["10.0.1.5"].tasks, ElementsAre("10.0.1.7", "10.0.1.8"));
  endpoints["a"].ready = false;
  EXPECT_THAT(VirtualIpsOf(endpoints, found)["10.0.1.5"].tasks, ElementsAre("10.0.1.8"));
}

TEST(ServicesTest, ASubstituteIsReadyAndHasTheSameServiceOrAlias) {
  Endpoint own = Task("a", "10.0.1.7", "");
  own.service_id = "blue";
  own.aliases = {"blue", "web"};
  Endpoints endpoints = {{"a", own}, {"b", own}};
  EXPECT_FALSE(HasSubstitute(endpoints, own)) << "a task may have two records";
  Endpoint& other = endpoints["b"];
  other.address = "10.0.1.8";
  other.aliases = {"green"};
  EXPECT_TRUE(HasSubstitute(endpoints, own));
  other.service_id = "green";
  EXPECT_FALSE(HasSubstitute(endpoints, own));
  other.aliases = {"green", "web"};
  EXPECT_TRUE(HasSubstitute(endpoints, own));
  other.ready = false;
  EXPECT_FALSE(HasSubstitute(endpoints, own));
}

TEST(ServicesTest, OnlyASingleReplicaUsesItsVirtualIpAsSourceAddress) {
  const auto task = [](const std::string& name, const std::string& address) {
    Endpoint out = Task(name, address, "10.0.1.5");
    out.name = name;
    out.calls_as_service = true;
    return out;
  };
  Endpoints endpoints = {{"a", task("web.1.a", "10.0.1.8")}};
  const auto callers = [&endpoints](const std::vector<const Endpoint*>& local) {
    return VirtualIpsOf(endpoints, {}, local)["10.0.1.5"].callers;
  };
  EXPECT_THAT(callers({&endpoints["a"]}), ElementsAre("10.0.1.8"));
  const Endpoint successor = task("web.1.b", "10.0.1.7");
  EXPECT_THAT(callers({&successor}), ElementsAre("10.0.1.7", "10.0.1.8"));
  const Endpoint replica = task("web.2.c", "10.0.1.9");
  EXPECT_THAT(callers({&replica}), IsEmpty());
  const Endpoint next_owner = Task("d", "10.0.1.8", "10.0.1.6");
  EXPECT_THAT(callers({&next_owner}), IsEmpty());
  endpoints["a"].calls_as_service = false;
  EXPECT_THAT(callers({&successor}), ElementsAre("10.0.1.7"));
}

TEST(ServicesTest, AVirtualIpWithoutTasksStaysUntilATaskHasItsAddress) {
  const std::map<std::string, VirtualIp> known = {{"10.0.1.5", {"10.0.1.5", {"10.0.1.7"}}}};
  const auto refusing = VirtualIpsOf({}, known);
  ASSERT_EQ(refusing.size(), 1u);
  EXPECT_THAT(refusing.at("10.0.1.5").tasks, IsEmpty());
  EXPECT_THAT(VirtualIpsOf({{"a", Task("a", "10.0.1.5", "")}}, known), IsEmpty());
}

// A task is doubtful if gossip suspects its node, which may have died or may only be slow.
TEST(ServicesTest, ADoubtfulTaskIsUsedOnlyIfThereIsNoOther) {
  Endpoints endpoints = {{"a", Task("a", "10.0.0.7", "10.0.0.5")},
                         {"b", Task("b", "10.0.0.8", "10.0.0.5")}};
  for (auto& [id, endpoint] : endpoints) endpoint.ports = {{"", Protocol::kTcp, 80, 8080}};
  endpoints["a"].doubtful = true;
  EXPECT_THAT(VirtualIpsOf(endpoints, {})["10.0.0.5"].tasks, ElementsAre("10.0.0.8"));
  EXPECT_THAT(ReadyAt(PublishedBy(endpoints, {})), ElementsAre("10.0.0.8"));
  endpoints["b"].doubtful = true;
  EXPECT_EQ(VirtualIpsOf(endpoints, {})["10.0.0.5"].tasks.size(), 2u);
  EXPECT_THAT(ReadyAt(PublishedBy(endpoints, {})), ElementsAre("10.0.0.7", "10.0.0.8"));
}

// A task is lost if gossip has declared its node dead. It may keep running if only swarmd is down.
TEST(ServicesTest, ALostTaskIsUsedOnlyIfThereIsNoOther) {
  Endpoints endpoints = {{"a", Task("a", "10.0.0.7", "10.0.0.5")},
                         {"b", Task("b", "10.0.0.8", "10.0.0.5")}};
  for (auto& [id, endpoint] : endpoints) endpoint.ports = {{"", Protocol::kTcp, 80, 8080}};
  endpoints["a"].lost = true;
  endpoints["b"].doubtful = true;
  EXPECT_THAT(VirtualIpsOf(endpoints, {})["10.0.0.5"].tasks, ElementsAre("10.0.0.8"));
  EXPECT_THAT(ReadyAt(PublishedBy(endpoints, {})), ElementsAre("10.0.0.8"));
  endpoints["b"].ready = false;
  EXPECT_THAT(VirtualIpsOf(endpoints, {})["10.0.0.5"].tasks, ElementsAre("10.0.0.7"));
  EXPECT_THAT(ReadyAt(PublishedBy(endpoints, {})), ElementsAre("10.0.0.7"));
}

TEST(ServicesTest, ALostRecordIsSupersededByALivingOneOfItsAddress) {
  Endpoints endpoints = {{"old", Task("old", "10.0.0.7", "")},
                         {"new", Task("new", "10.0.0.7", "")},
                         {"other", Task("other", "10.0.0.8", "")}};
  EXPECT_THAT(Superseded(endpoints), IsEmpty());
  endpoints["old"].lost = endpoints["other"].lost = true;
  EXPECT_THAT(Superseded(endpoints), ElementsAre("old"));
}

TEST(ServicesTest, ATaskThatComesOrGoesChangesTwoListPositionsAtMost) {
  std::mt19937 random(1);
  Endpoints endpoints;
  std::map<std::string, VirtualIp> virtual_ips;
  std::vector<PublishedService> ports;
  for (int step = 0; step < 2000; ++step) {
    const std::string id = std::to_string(random() % 100);
    const auto [entry, fresh] = endpoints.try_emplace(id, Task(id, "10.0.1." + id, "10.0.0.5"));
    entry->second.ports = {{"", Protocol::kTcp, 80, 8080}};
    if (!fresh && !std::exchange(entry->second.ready, false)) endpoints.erase(entry);
    std::vector<std::string> ready;
    for (const auto& [key, endpoint] : endpoints) {
      if (endpoint.ready) ready.push_back(endpoint.address);
    }
    const auto check = [&](const auto& before, const auto& after) {
      ASSERT_TRUE(std::ranges::is_permutation(after, ready)) << step;
      int changed = 0;
      for (std::size_t i = 0; i < std::max(before.size(), after.size()); ++i) {
        if (i >= std::min(before.size(), after.size()) || before[i] != after[i]) ++changed;
      }
      EXPECT_LE(changed, 2) << step;
    };
    auto old = std::exchange(virtual_ips, VirtualIpsOf(endpoints, virtual_ips));
    check(old["10.0.0.5"].tasks, virtual_ips["10.0.0.5"].tasks);
    const auto old_ports = std::exchange(ports, PublishedBy(endpoints, {}, ports));
    check(ReadyAt(old_ports), ReadyAt(ports));
  }
}

// A task whose record was replaced has two records for a moment.
TEST(ServicesTest, ATaskIsCountedOnce) {
  Endpoint old = Task("z", "10.0.0.7", "");
  old.ports = {{"", Protocol::kTcp, 80, 8080}, {"", Protocol::kUdp, 53, 8080}};
  old.ready = false;
  Endpoint fresh = old;
  fresh.id = "a";
  fresh.ready = true;
  for (const auto& first : {old, fresh}) {
    Endpoints endpoints = {{"1", first}, {"2", first.ready ? old : fresh}};
    const auto services = PublishedBy(endpoints, {{"10.0.0.7", "169.254.64.9"}});
    ASSERT_EQ(services.size(), 2u);
    for (const PublishedService& service : services) {
      ASSERT_EQ(service.tasks.size(), 1u);
      EXPECT_TRUE(service.tasks[0].ready);
      EXPECT_EQ(service.tasks[0].gateway_address, "169.254.64.9");
    }
  }
}

TEST(InternalPortsTest, ShareNoTasksWithAPublishedPortAndHaveNoIpv6) {
  Endpoints endpoints;
  for (const bool internal : {false, true}) {
    Endpoint& task = endpoints[internal ? "b" : "a"];
    task.address = internal ? "10.0.0.8" : "10.0.0.7";
    task.address6 = internal ? "fd00::8" : "fd00::7";
    task.ports = {{"", Protocol::kTcp, 80, 30000, internal}};
  }
  const auto services = PublishedBy(endpoints, {}, {});
  ASSERT_EQ(services.size(), 2U);
  EXPECT_TRUE(services[1].internal);
  ASSERT_EQ(services[1].tasks.size(), 1U);
  EXPECT_EQ(services[1].tasks[0].ingress_address, "10.0.0.8");
  const auto with_ipv6 = ForIpv6(services);
  ASSERT_EQ(with_ipv6.size(), 1U);
  EXPECT_FALSE(with_ipv6[0].internal);
}

}  // namespace
}  // namespace swarm::network_overlay
