#include "services.h"

#include <gmock/gmock.h>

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

TEST(ServicesTest, AVirtualIpWithoutTasksRefusesUntilItsAddressIsSomebodyElses) {
  const std::map<std::string, VirtualIp> known = {{"10.0.1.5", {"10.0.1.5", {"10.0.1.7"}}}};
  const auto refusing = VirtualIpsOf({}, known);
  ASSERT_EQ(refusing.size(), 1u);
  EXPECT_THAT(refusing.at("10.0.1.5").tasks, IsEmpty());
  EXPECT_THAT(VirtualIpsOf({{"a", Task("a", "10.0.1.5", "")}}, known), IsEmpty());
}

// Its node may have died, or may only be slow.
TEST(ServicesTest, ADoubtfulTaskIsAskedOnlyIfThereIsNoOther) {
  Endpoints endpoints = {{"a", Task("a", "10.0.0.7", "10.0.0.5")},
                         {"b", Task("b", "10.0.0.8", "10.0.0.5")}};
  for (auto& [id, endpoint] : endpoints) endpoint.ports = {{"", Protocol::kTcp, 80, 8080}};
  endpoints["a"].doubtful = true;
  EXPECT_THAT(VirtualIpsOf(endpoints, {})["10.0.0.5"].tasks, ElementsAre("10.0.0.8"));
  auto tasks = PublishedBy(endpoints, {}).front().tasks;
  EXPECT_FALSE(tasks[0].ready);
  EXPECT_TRUE(tasks[1].ready);
  endpoints["b"].doubtful = true;
  EXPECT_EQ(VirtualIpsOf(endpoints, {})["10.0.0.5"].tasks.size(), 2u);
  tasks = PublishedBy(endpoints, {}).front().tasks;
  EXPECT_TRUE(tasks[0].ready && tasks[1].ready);
}

// A task whose record was replaced has two for a moment.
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

}  // namespace
}  // namespace swarm::network_overlay
