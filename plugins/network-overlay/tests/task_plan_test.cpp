#include "task_plan.h"

#include <gmock/gmock.h>

#include "own_names.h"

namespace swarm::network_overlay {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

void AddNetwork(pb::Task* task, const std::string& id, const std::string& subnet,
                const std::string& address) {
  pb::NetworkAttachment& attachment = *task->add_networks();
  pb::Network& network = *attachment.mutable_network();
  network.set_id(id);
  network.mutable_spec()->mutable_annotations()->set_name(id + "-name");
  network.mutable_driver_state()->set_name("overlay");
  (*network.mutable_driver_state()
        ->mutable_options())["com.docker.network.driver.overlay.vxlanid_list"] = "4097";
  pb::IPAMConfig& config = *network.mutable_ipam()->add_configs();
  config.set_subnet(subnet);
  config.set_gateway(address.substr(0, address.rfind('.')) + ".1");
  attachment.add_addresses(address);
  attachment.add_aliases("w");
}

ConnectRequest Request() {
  ConnectRequest request;
  request.task.set_id("t1");
  request.task.set_slot(1);
  request.task.set_service_id("s1");
  request.task.mutable_service_annotations()->set_name("web");
  request.task.mutable_spec()->mutable_container();
  AddNetwork(&request.task, "n1", "10.0.1.0/24", "10.0.1.7/24");
  auto* virtual_ip = request.task.mutable_endpoint()->add_virtual_ips();
  virtual_ip->set_network_id("n1");
  virtual_ip->set_addr("10.0.1.5/24");
  request.names = {"0123456789ab"};
  return request;
}

TEST(TaskPlanTest, AStandaloneContainerLeavesEgressAndOtherNamesToItsEngine) {
  ConnectRequest request;
  request.task.set_id("c1");
  request.task.mutable_annotations()->set_name("db");
  request.task.mutable_spec()->mutable_attachment()->set_container_id("c1");
  AddNetwork(&request.task, "n1", "10.0.1.0/24", "10.0.1.7/24");
  const auto plan = PlanTask(request, "nameserver 192.0.2.53\n");
  ASSERT_TRUE(plan.ok()) << plan.status();
  EXPECT_TRUE(plan->standalone);
  EXPECT_FALSE(plan->outside);
  EXPECT_THAT(plan->name_servers, ElementsAre("127.0.0.11"));
  const Endpoint& endpoint = plan->networks.at(0).endpoint;
  EXPECT_EQ(endpoint.name, "db");
  EXPECT_THAT(endpoint.task_names, ElementsAre("w"));
  EXPECT_TRUE(endpoint.aliases.empty());
}

TEST(TaskPlanTest, ThePlanIsDerivedFromTheTaskObject) {
  const auto plan = PlanTask(Request(), "nameserver 192.0.2.53\nsearch example.org\n");
  ASSERT_TRUE(plan.ok()) << plan.status();
  ASSERT_EQ(plan->networks.size(), 1u);
  const PlannedNetwork& one = plan->networks.front();
  EXPECT_EQ(one.network.subnets.front().tunnel_id, 4097u);
  EXPECT_EQ(one.network.mtu, 1450);
  EXPECT_EQ(one.endpoint.name, "web.1.t1");
  EXPECT_EQ(one.endpoint.virtual_ip, "10.0.1.5");
  EXPECT_THAT(one.endpoint.aliases, ElementsAre("w"));
  EXPECT_EQ(plan->resolv_conf, "nameserver 127.0.0.11\nsearch example.org\noptions ndots:0\n");
  EXPECT_TRUE(plan->outside);
}

TEST(TaskPlanTest, EgressUsesAnOrdinaryNetworkAndPrefersTheTasksOwnStack) {
  ConnectRequest request = Request();
  AddNetwork(&request.task, "n2", "10.0.2.0/24", "10.0.2.7/24");
  const auto way_out = [&request] { return PlanTask(request, "")->EgressNetwork(); };
  EXPECT_EQ(way_out(), std::nullopt);
  const std::string stack = "com.docker.stack.namespace";
  (*request.task.mutable_service_annotations()->mutable_labels())[stack] = "shop";
  EXPECT_EQ(way_out(), 0U);
  pb::NetworkSpec& own = *request.task.mutable_networks(1)->mutable_network()->mutable_spec();
  (*own.mutable_annotations()->mutable_labels())[stack] = "shop";
  EXPECT_EQ(way_out(), 1U);
  (*request.task.mutable_service_annotations()->mutable_labels())["swarm.project-node"] = "";
  EXPECT_EQ(way_out(), 0U);
  EXPECT_EQ(PlanTask(request, "")->networks.front().network.id, "n2");
  own.set_internal(true);
  EXPECT_EQ(PlanTask(request, "")->networks.front().network.id, "n1");
  own.set_ipv6_enabled(true);
  EXPECT_EQ(way_out(), std::nullopt);
}

TEST(TaskPlanTest, ATaskOfAProjectHasItsContainersNameUnderCompose) {
  ConnectRequest request = Request();
  const auto names = [&] { return PlanTask(request, "")->networks.front().endpoint.task_names; };
  pb::Annotations& service = *request.task.mutable_service_annotations();
  service.set_name("my_shop_web");
  (*service.mutable_labels())["com.docker.stack.namespace"] = "my_shop";
  EXPECT_THAT(names(), ElementsAre("0123456789ab"));
  (*service.mutable_labels())["swarm.project-node"] = "";
  EXPECT_THAT(names(), ElementsAre("0123456789ab", "my_shop-web-1"));
}

TEST(TaskPlanTest, TheServicesDnsSettingsOverrideTheHosts) {
  ConnectRequest request = Request();
  auto* dns = request.task.mutable_spec()->mutable_container()->mutable_dns_config();
  dns->add_nameservers("127.0.0.11");
  dns->add_nameservers("192.0.2.9");
  dns->add_search(".");
  dns->add_options("ndots:2");
  const auto plan = PlanTask(request, "search example.org\n");
  EXPECT_THAT(plan->name_servers, ElementsAre("192.0.2.9"));
  EXPECT_EQ(plan->resolv_conf, "nameserver 127.0.0.11\noptions ndots:2\n");
}

TEST(TaskPlanTest, KnowsTheStackOfTheTask) {
  ConnectRequest request = Request();
  EXPECT_EQ(PlanTask(request, "")->stack, "");
  (*request.task.mutable_service_annotations()->mutable_labels())["com.docker.stack.namespace"] =
      "shop";
  EXPECT_EQ(PlanTask(request, "")->stack, "shop");
}

TEST(TaskPlanTest, TheMachinesDomainAndOptionsAreTheDefaults) {
  EXPECT_EQ(
      PlanTask(Request(), "search a\ndomain\tb # c\noptions ndots:2\noptions rotate")->resolv_conf,
      "nameserver 127.0.0.11\nsearch b\noptions ndots:2 rotate\n");
}

TEST(TaskPlanTest, ATaskWithoutNetworksAsksTheServersThatItCanReach) {
  ConnectRequest request = Request();
  request.task.clear_networks();
  const std::string unreachable = "nameserver 127.0.0.1\nnameserver 2001:db8::53\nsearch a\n";
  auto plan = PlanTask(request, unreachable + "nameserver 192.0.2.53\n");
  EXPECT_EQ(plan->resolv_conf, "nameserver 192.0.2.53\nsearch a\n");
  EXPECT_FALSE(plan->needs_name_server);
  EXPECT_TRUE(plan->outside);
  EXPECT_TRUE(PlanTask(request, unreachable)->needs_name_server);
  request.task.mutable_spec()->mutable_container()->mutable_dns_config()->add_nameservers(
      "192.0.2.9");
  EXPECT_EQ(PlanTask(request, "nameserver 192.0.2.53\n")->resolv_conf, "nameserver 192.0.2.9\n");
}

TEST(TaskPlanTest, WithoutOverlaysOnlyThePredefinedBridgeIsAccepted) {
  ConnectRequest request;
  pb::NetworkSpec& spec = *request.task.add_networks()->mutable_network()->mutable_spec();
  spec.mutable_annotations()->set_name("bridge");
  spec.mutable_driver_config()->set_name("bridge");
  EXPECT_FALSE(PlanTask(request, "")->OnOverlay());
  spec.mutable_annotations()->set_name("lan");
  spec.mutable_driver_config()->set_name("macvlan");
  EXPECT_THAT(PlanTask(request, "").status().message(),
              HasSubstr("lan has the driver \"macvlan\""));
}

TEST(TaskPlanTest, NamesAreSoughtOnTheNetworksOfTheOwnStackFirst) {
  constexpr const char* kStack = "com.docker.stack.namespace";
  ConnectRequest request = Request();
  AddNetwork(&request.task, "n2", "10.0.2.0/24", "10.0.2.7/24");
  auto& own = *request.task.mutable_networks(1)->mutable_network()->mutable_spec();
  (*own.mutable_annotations()->mutable_labels())[kStack] = "zeta";
  EXPECT_THAT(PlanTask(request, "")->SearchOrder(), ElementsAre("n1", "n2"));
  (*request.task.mutable_service_annotations()->mutable_labels())[kStack] = "zeta";
  EXPECT_THAT(PlanTask(request, "")->SearchOrder(), ElementsAre("n2", "n1"));
}

TEST(TaskPlanTest, TheMtuDependsOnEncryptionAndTheMtuOption) {
  ConnectRequest request = Request();
  auto& options = *request.task.mutable_networks(0)
                       ->mutable_network()
                       ->mutable_driver_state()
                       ->mutable_options();
  options["encrypted"] = "";
  EXPECT_EQ(PlanTask(request, "")->networks.front().network.mtu, 1424);
  options["com.docker.network.driver.mtu"] = "9000";
  EXPECT_EQ(PlanTask(request, "")->networks.front().network.mtu, 8924);
}

TEST(TaskPlanTest, PublishedPortsNeedTheIngressNetwork) {
  ConnectRequest request = Request();
  AddNetwork(&request.task, "in", "10.0.0.0/24", "10.0.0.9/24");
  request.task.mutable_networks(1)->mutable_network()->mutable_spec()->set_ingress(true);
  for (const auto mode : {pb::PortConfig::INGRESS, pb::PortConfig::HOST}) {
    pb::PortConfig& port = *request.task.mutable_endpoint()->add_ports();
    port.set_target_port(80);
    port.set_published_port(8080 + mode);
    port.set_publish_mode(mode);
  }
  const auto plan = PlanTask(request, "");
  ASSERT_TRUE(plan.ok() && plan->ingress);
  EXPECT_EQ(plan->networks.size(), 1u);
  EXPECT_THAT(plan->ingress->endpoint.ports,
              ElementsAre(PublishedPort{"", Protocol::kTcp, 80, 8080}));
  ASSERT_EQ(plan->host_ports.size(), 1u);
  EXPECT_EQ(plan->host_ports[0].published_port(), 8081u);
}

TEST(TaskPlanTest, Ipv6AddressesFollowFromThoseOfIpv4) {
  ConnectRequest request = Request();
  pb::Network& network = *request.task.mutable_networks(0)->mutable_network();
  EXPECT_EQ(PlanTask(request, "")->networks.front().endpoint.address6, "");
  network.mutable_spec()->set_ipv6_enabled(true);
  // Nodes of all releases have to find the same subnet.
  EXPECT_EQ(PlanTask(request, "")->networks.front().endpoint.address6,
            "fdd4:58b5:77b:b308::a00:107");
  pb::IPAMConfig& own = *network.mutable_ipam()->add_configs();
  own.set_subnet("2001:db8::/64");
  EXPECT_EQ(PlanTask(request, "")->networks.front().endpoint.virtual_ip6, "2001:db8::a00:105");
  own.set_subnet("2001:db8::/112");
  EXPECT_THAT(PlanTask(request, "").status().message(), HasSubstr("/112 is too small"));
}

TEST(TaskPlanTest, PortsArePublishedOnlyWhereTheyCanAnswer) {
  ConnectRequest request = Request();
  std::string& address =
      (*request.task.mutable_service_annotations()->mutable_labels())["swarm.publish-address"];
  pb::PortConfig& port = *request.task.mutable_endpoint()->add_ports();
  port.set_published_port(8080);
  port.set_publish_mode(pb::PortConfig::HOST);
  address = "8080=127.0.0.1,8080=192.0.2.1";
  EXPECT_THAT(PlanTask(request, "")->host_addresses, ElementsAre("127.0.0.1,192.0.2.1"));
  address = "8081=127.0.0.1";
  EXPECT_THAT(PlanTask(request, "").status().message(), HasSubstr("add 8080=ADDRESS"));
  address = "0.0.0.0";
  EXPECT_THAT(PlanTask(request, "")->host_addresses, ElementsAre(""));
  address = "::1";
  EXPECT_THAT(PlanTask(request, "").status().message(), HasSubstr("publish them at 127.0.0.1"));
  address = "2001:db8::1";
  EXPECT_THAT(PlanTask(request, "").status().message(), HasSubstr("created with --ipv6"));
  request.task.mutable_networks(0)->mutable_network()->mutable_spec()->set_ipv6_enabled(true);
  EXPECT_THAT(PlanTask(request, "")->host_addresses, ElementsAre(address));
}

TEST(TaskPlanTest, ErrorsNameTheNetworkWithoutAddresses) {
  ConnectRequest request = Request();
  request.task.mutable_networks(0)->clear_addresses();
  EXPECT_THAT(PlanTask(request, "").status().message(), HasSubstr("no address on network n1-name"));
  request = Request();
  request.task.mutable_networks(0)->mutable_network()->clear_ipam();
  EXPECT_THAT(PlanTask(request, "").status().message(), HasSubstr("network n1-name"));
}

TEST(TaskPlanTest, AHostIsDistinguishedFromAProgramOrUserOfTheSameName) {
  for (const char* command : {"wget http://db", "curl db:80", "curl db:$port", "nc -z db 5432",
                              "curl db/up", "ping -h db", "psql x://me@db", "psql --host=db"}) {
    EXPECT_TRUE(NamesHost(command, "db")) << command;
  }
  for (const char* command : {"", "db", "db status", "ready -u db 2>&1", "curl localhost/db/up",
                              "curl http://db2", "curl my-db:80", "curl http://db.example.org"}) {
    EXPECT_FALSE(NamesHost(command, "db")) << command;
  }
}

TEST(TaskPlanTest, ATaskWithoutAHealthCheckGetsTheVirtualIpFromItsStart) {
  ConnectRequest request = Request();
  EXPECT_TRUE(OwnNamesOf(*PlanTask(request, ""), true).empty());
  request.task.mutable_spec()->mutable_container()->mutable_healthcheck()->add_test("NONE");
  EXPECT_TRUE(OwnNamesOf(*PlanTask(request, ""), true).empty());
}

TEST(TaskPlanTest, TheOnlyTaskOfAStacksServiceResolvesItsNameToItself) {
  TaskPlan plan = *PlanTask(Request(), "");
  plan.stack = "shop";
  Endpoint& self = plan.networks.at(0).endpoint;
  self.name = "web.1.a";
  self.ready = true;
  Names names;
  names.SetNetwork(self.network, "net");
  names.Set(self);
  const auto answer = [&] {
    return names.Find({self.network}, "w", "shop", OwnNamesOf(plan, false)).addresses;
  };
  EXPECT_EQ(answer(), std::vector{self.address});
  Endpoint second = self;
  second.id = "second";
  second.address = "10.0.1.99";
  names.Set(second);
  EXPECT_EQ(answer(), std::vector{self.virtual_ip});
}

TEST(TaskPlanTest, AReadyTaskKeepsOnlyTheOwnNamesThatItsHealthCheckCalls) {
  ConnectRequest request = Request();
  request.task.mutable_spec()->mutable_container()->mutable_healthcheck()->add_test("curl W:80");
  const auto own = [&request](bool starting) {
    std::string out;
    for (const OwnName& one : OwnNamesOf(*PlanTask(request, ""), starting)) {
      out += one.name + (one.last_resort ? "? " : " ");
    }
    return out;
  };
  EXPECT_EQ(own(true), "web web.n1-name w w.n1-name ");
  EXPECT_EQ(own(false), "w ");
  request.task.clear_endpoint();
  EXPECT_EQ(own(true), "web? web.n1-name? w w.n1-name? ");
}

}  // namespace
}  // namespace swarm::network_overlay
