#include "allocator.h"

#include <gtest/gtest.h>

#include <map>
#include <set>

#include "fakes/world.h"
#include "mesh/ports.h"

namespace swarm::allocator {
namespace {

using fakes::World;

class AllocatorTest : public testing::Test {
 protected:
  void Start() {
    world_.Start({"allocator",
                  {Table::kCluster, Table::kNetwork, Table::kNode, Table::kService, Table::kTask}},
                 [](ComponentContext& context) { return std::make_unique<Allocator>(context); });
    world_.sim().Settle();
  }
  void AddNetwork(const std::string& id, std::function<void(pb::Network&)> edit = {}) {
    auto network = std::make_shared<pb::Network>();
    network->set_id(id);
    network->mutable_spec()->mutable_annotations()->set_name(id + "-name");
    if (edit) edit(*network);
    world_.Write(
        [network](Transaction& tx) { return tx.Create(std::make_shared<pb::Network>(*network)); });
  }
  void AddIngress() {
    AddNetwork("ingress", [](pb::Network& n) { n.mutable_spec()->set_ingress(true); });
  }
  void RemoveNetwork(const std::string& id) {
    world_.Write([id](Transaction& tx) { return tx.Remove<pb::Network>(id); });
  }
  std::shared_ptr<const pb::Network> Network(const std::string& id) {
    return world_.view()->Get<pb::Network>(id);
  }
  // A service of one network, and how it names its tasks.
  void AddOn(const std::string& id, const std::string& network,
             pb::EndpointSpec::ResolutionMode mode = pb::EndpointSpec::VIP) {
    world_.AddService(id, 1, [&](pb::Service& s) {
      s.mutable_spec()->mutable_task()->add_networks()->set_target(network);
      s.mutable_spec()->mutable_endpoint()->set_mode(mode);
    });
  }
  void AddTaskOn(const std::string& id, const std::string& service, const std::string& network) {
    world_.AddTask(id, service, [&](Task& task) {
      auto spec = std::make_shared<pb::TaskSpec>(*task.spec);
      spec->clear_networks();
      spec->add_networks()->set_target(network);
      task.spec = std::move(spec);
    });
  }
  void AddEngine(const std::string& id) {
    world_.AddNode(id, [](pb::Node& node) {
      auto* plugin = node.mutable_description()->mutable_engine()->add_plugins();
      plugin->set_type("Network");
      plugin->set_name("overlay");
    });
  }
  std::shared_ptr<const pb::Node> Node(const std::string& id) {
    return world_.view()->Get<pb::Node>(id);
  }
  // Addresses by network.
  std::map<std::string, std::string> NodeAddresses(const std::string& id) {
    std::map<std::string, std::string> out;
    const auto node = Node(id);
    for (const auto& attachment : node->attachments()) {
      EXPECT_EQ(attachment.addresses_size(), 1) << "engines crash without";
      out[attachment.network().id()] = attachment.addresses(0);
    }
    return out;
  }
  std::string TaskAddress(const std::string& id) {
    const TaskPtr task = world_.GetTask(id);
    if (!task->extras || task->extras->networks.empty()) return "";
    const auto& attachment = task->extras->networks.back();
    return attachment.addresses().empty() ? "" : attachment.addresses(0);
  }
  std::string Vip(const std::string& service) {
    const pb::Endpoint endpoint = world_.Service(service)->endpoint();
    return endpoint.virtual_ips().empty() ? "" : endpoint.virtual_ips(0).addr();
  }
  static void Publish(pb::ServiceSpec& spec, std::uint32_t port, pb::PortConfig::PublishMode mode) {
    spec.mutable_endpoint()->clear_ports();
    auto& config = *spec.mutable_endpoint()->add_ports();
    config.set_target_port(port);
    config.set_published_port(port);
    config.set_publish_mode(mode);
  }
  void SetDomains(const std::string& id, const std::string& value) {
    if (!world_.Service(id)) world_.AddService(id, 1);
    world_.UpdateService(id, [&value](pb::ServiceSpec& spec) {
      (*spec.mutable_annotations()->mutable_labels())["swarm.domain"] = value;
    });
  }
  mesh::MeshPorts MeshPorts(const std::string& id) {
    return mesh::MeshPortsOf(world_.Service(id)->endpoint());
  }
  // As another leader would.
  void StoreMeshPorts(const std::string& id, const mesh::MeshPorts& ports) {
    world_.Write([&](Transaction& tx) {
      auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>(id));
      mesh::SetMeshPorts(ports, service->mutable_endpoint());
      return tx.Update(std::move(service));
    });
  }
  World world_;
};

TEST_F(AllocatorTest, TasksWithoutNetworksGoPendingBeforeAndAfterTheStart) {
  world_.AddService("web", 2);
  world_.AddTask("before", "web");
  Start();
  world_.AddTask("after", "web");
  for (const char* id : {"before", "after"}) {
    const TaskPtr task = world_.GetTask(id);
    EXPECT_EQ(task->status.state, pb::PENDING);
    EXPECT_EQ(task->status.message, "pending task scheduling");
    EXPECT_TRUE(task->status.timestamp.present);
  }
}

TEST_F(AllocatorTest, HostPortsAreCopied) {
  Start();
  world_.AddService("web", 2,
                    [](pb::Service& s) { Publish(*s.mutable_spec(), 8080, pb::PortConfig::HOST); });
  ASSERT_EQ(world_.Service("web")->endpoint().ports_size(), 1);
  world_.AddTask("t1", "web");
  world_.AddTask("t2", "web");
  const TaskPtr task = world_.GetTask("t1");
  ASSERT_EQ(task->status.state, pb::PENDING);
  ASSERT_NE(task->endpoint, nullptr);
  EXPECT_EQ(task->endpoint->ports(0).published_port(), 8080u);
  EXPECT_EQ(task->endpoint->spec().ports_size(), 1);
  world_.UpdateService("web", [](pb::ServiceSpec& s) { Publish(s, 9090, pb::PortConfig::HOST); });
  EXPECT_EQ(world_.Service("web")->endpoint().ports(0).published_port(), 9090u);
}

TEST_F(AllocatorTest, IngressPortsNeedTheIngressNetwork) {
  Start();
  world_.AddService(
      "web", 1, [](pb::Service& s) { Publish(*s.mutable_spec(), 8080, pb::PortConfig::INGRESS); });
  world_.AddTask("t1", "web");
  EXPECT_EQ(world_.GetTask("t1")->status.state, pb::NEW);
  EXPECT_TRUE(world_.GetTask("t1")->status.err.starts_with("ingress network is missing"));
  AddIngress();
  const TaskPtr task = world_.GetTask("t1");
  EXPECT_EQ(task->status.state, pb::PENDING);
  EXPECT_EQ(task->status.err, "");
  const pb::Endpoint endpoint = world_.Service("web")->endpoint();
  ASSERT_EQ(endpoint.virtual_ips_size(), 1);
  EXPECT_EQ(endpoint.virtual_ips(0).network_id(), "ingress");
  EXPECT_EQ(endpoint.virtual_ips(0).addr(), "10.0.0.2/24");
  EXPECT_EQ(task->endpoint->SerializeAsString(), endpoint.SerializeAsString());
  ASSERT_EQ(task->extras->networks.size(), 1u);
  EXPECT_EQ(task->extras->networks[0].network().SerializeAsString(),
            Network("ingress")->SerializeAsString());
  EXPECT_EQ(TaskAddress("t1"), "10.0.0.3/24");
  // No ports, no address.
  world_.UpdateService("web", [](pb::ServiceSpec& s) { s.clear_endpoint(); });
  EXPECT_EQ(world_.Service("web")->endpoint().virtual_ips_size(), 0);
}

TEST_F(AllocatorTest, APortIsOneServicesUntilThatIsGone) {
  AddIngress();
  Start();
  for (const char* id : {"a", "b"}) {
    world_.AddService(
        id, 1, [](pb::Service& s) { Publish(*s.mutable_spec(), 8080, pb::PortConfig::INGRESS); });
  }
  world_.AddTask("t", "b");
  EXPECT_EQ(world_.GetTask("t")->status.state, pb::NEW);
  EXPECT_EQ(world_.GetTask("t")->status.err, "port 8080 is in use by another service");
  world_.RemoveService("a");
  EXPECT_EQ(world_.GetTask("t")->status.state, pb::PENDING);
}

// Pinned by SwarmKit: a task waits for a network that comes later.
TEST_F(AllocatorTest, ATaskWaitsForItsNetwork) {
  Start();
  AddOn("web", "backend");
  AddTaskOn("t1", "web", "backend");
  EXPECT_EQ(world_.GetTask("t1")->status.state, pb::NEW);
  EXPECT_EQ(world_.GetTask("t1")->status.err,
            "waiting for network backend: there is no such network");
  AddNetwork("backend");
  EXPECT_EQ(world_.GetTask("t1")->status.state, pb::PENDING);
  EXPECT_EQ(Vip("web"), "10.0.0.2/24");
  EXPECT_EQ(TaskAddress("t1"), "10.0.0.3/24");
  EXPECT_EQ(world_.GetTask("t1")->endpoint->virtual_ips(0).addr(), "10.0.0.2/24");
}

TEST_F(AllocatorTest, DnsRoundRobinHasNoVirtualIp) {
  AddNetwork("backend");
  Start();
  AddOn("web", "backend", pb::EndpointSpec::DNSRR);
  AddTaskOn("t1", "web", "backend");
  EXPECT_EQ(Vip("web"), "");
  EXPECT_EQ(TaskAddress("t1"), "10.0.0.2/24");
  world_.UpdateService(
      "web", [](pb::ServiceSpec& s) { s.mutable_endpoint()->set_mode(pb::EndpointSpec::VIP); });
  EXPECT_EQ(Vip("web"), "10.0.0.3/24");
  world_.UpdateService(
      "web", [](pb::ServiceSpec& s) { s.mutable_endpoint()->set_mode(pb::EndpointSpec::DNSRR); });
  EXPECT_EQ(Vip("web"), "");
}

// Pinned by SwarmKit: of two networks that want one VXLAN id the second waits for the first's end,
// and so do its tasks.
TEST_F(AllocatorTest, ANetworkWaitsForItsVxlanId) {
  const auto wants = [](pb::Network& n) {
    (*n.mutable_spec()
          ->mutable_driver_config()
          ->mutable_options())["com.docker.network.driver.overlay.vxlanid_list"] = "328";
  };
  Start();
  AddNetwork("a", wants);
  AddNetwork("b", wants);
  AddTaskOn("t", "", "b");
  EXPECT_TRUE(Network("a")->has_driver_state());
  EXPECT_FALSE(Network("b")->has_driver_state());
  EXPECT_EQ(world_.GetTask("t")->status.state, pb::NEW);
  RemoveNetwork("a");
  EXPECT_TRUE(Network("b")->has_driver_state());
  EXPECT_EQ(world_.GetTask("t")->status.state, pb::PENDING);
}

// Pinned by SwarmKit: nodes have an address on the ingress network and on those of their tasks.
TEST_F(AllocatorTest, EnginesHaveAnAddressOnTheNetworksOfTheirTasks) {
  using Addresses = std::map<std::string, std::string>;
  AddIngress();
  AddNetwork("backend");
  AddNetwork("unused");
  Start();
  AddEngine("e1");
  world_.AddNode("plain");
  EXPECT_EQ(NodeAddresses("e1"), (Addresses{{"ingress", "10.0.0.2/24"}}));
  EXPECT_EQ(NodeAddresses("plain"), Addresses{}) << "it cannot be on overlay networks";
  AddOn("web", "backend", pb::EndpointSpec::DNSRR);
  AddTaskOn("t1", "web", "backend");
  world_.EditTask("t1", [](Task& task) { task.node_id = "e1"; });
  const Addresses both{{"ingress", "10.0.0.2/24"}, {"backend", "10.0.1.3/24"}};
  EXPECT_EQ(NodeAddresses("e1"), both);
  EXPECT_EQ(Node("e1")->attachments(0).network().SerializeAsString(),
            Network("ingress")->SerializeAsString());
  // Another leader finds the same.
  world_.Stop();
  Start();
  EXPECT_EQ(NodeAddresses("e1"), both);
  world_.SetState("t1", pb::COMPLETE);
  EXPECT_EQ(NodeAddresses("e1"), (Addresses{{"ingress", "10.0.0.2/24"}}));
}

TEST_F(AllocatorTest, ANodeWithoutAFreeAddressHasNoAttachment) {
  AddNetwork("tiny", [](pb::Network& n) {
    n.mutable_spec()->mutable_ipam()->add_configs()->set_subnet("10.5.0.0/30");
  });
  Start();
  AddEngine("e1");
  // The gateway has one of two usable addresses, the task the other.
  AddTaskOn("t1", "", "tiny");
  world_.EditTask("t1", [](Task& task) { task.node_id = "e1"; });
  EXPECT_EQ(TaskAddress("t1"), "10.5.0.2/30");
  EXPECT_EQ(Node("e1")->attachments_size(), 0);
  AddTaskOn("t2", "", "tiny");
  EXPECT_EQ(world_.GetTask("t2")->status.err,
            "waiting for network tiny-name: its subnets have no address left");
  world_.SetState("t1", pb::FAILED);
  EXPECT_EQ(world_.GetTask("t2")->status.state, pb::PENDING);
}

// Pinned by SwarmKit: a published port taken back and published again gets another address.
TEST_F(AllocatorTest, AVirtualIpIsNotGivenAgainAtOnce) {
  AddNetwork("backend");
  Start();
  AddOn("web", "backend");
  const std::string before = Vip("web");
  world_.RemoveService("web");
  AddOn("web", "backend");
  EXPECT_NE(Vip("web"), before);
}

// Pinned by SwarmKit: a hundred leaders in a row give no address twice.
TEST_F(AllocatorTest, ManyLeadersGiveNoAddressTwice) {
  AddIngress();
  AddNetwork("backend");
  std::set<std::string> seen;
  Start();
  AddOn("web", "backend");
  seen.insert(Vip("web"));
  for (int i = 0; i < 100; ++i) {
    world_.Stop();
    Start();
    const std::string id = "t" + std::to_string(i);
    AddTaskOn(id, "web", "backend");
    EXPECT_TRUE(seen.insert(TaskAddress(id)).second) << TaskAddress(id);
    ASSERT_EQ(world_.GetTask(id)->status.state, pb::PENDING);
  }
  EXPECT_TRUE(seen.contains(Vip("web")));
}

TEST_F(AllocatorTest, AClusterChoosesItsPools) {
  world_.AddCluster([](pb::Cluster& cluster) {
    cluster.add_defaultaddresspool("172.20.0.0/16");
    cluster.set_subnetsize(26);
  });
  Start();
  AddNetwork("a");
  EXPECT_EQ(Network("a")->ipam().configs(0).subnet(), "172.20.0.0/26");
}

// Networks that every engine has.
TEST_F(AllocatorTest, PredefinedNetworksAreMadeOnce) {
  world_.AddCluster();
  Start();
  world_.Stop();
  Start();
  std::map<std::string, std::string> drivers;
  const auto networks = world_.view()->Find<pb::Network>(By::All());
  for (const auto& network : *networks) {
    EXPECT_EQ(network->spec().annotations().labels().at("com.docker.swarm.predefined"), "true");
    EXPECT_TRUE(network->ipam().has_driver());
    EXPECT_TRUE(
        drivers.emplace(network->spec().annotations().name(), network->driver_state().name())
            .second);
  }
  EXPECT_EQ(drivers, (std::map<std::string, std::string>{{"bridge", "bridge"}, {"host", "host"}}));
  // A task on one of them needs no address there.
  const auto found = world_.view()->Find<pb::Network>(By::Name("host"));
  const std::string host = found->front()->id();
  AddTaskOn("t", "", host);
  EXPECT_EQ(world_.GetTask("t")->status.state, pb::PENDING);
  EXPECT_EQ(TaskAddress("t"), "");
}

TEST_F(AllocatorTest, TasksNobodyWantsStayNew) {
  Start();
  world_.AddService("web", 1);
  world_.AddTask("t1", "web", [](Task& task) { task.desired_state = pb::REMOVE; });
  EXPECT_EQ(world_.GetTask("t1")->status.state, pb::NEW);
}

// The scheduler says that it has ended; until then it would look as if it were still to begin.
TEST_F(AllocatorTest, ATaskThatIsGivenUpWaitsForNothing) {
  Start();
  AddOn("web", "backend");
  AddTaskOn("t1", "web", "backend");
  ASSERT_EQ(world_.GetTask("t1")->status.state, pb::NEW);
  world_.EditTask("t1", [](Task& task) { task.desired_state = pb::SHUTDOWN; });
  EXPECT_EQ(world_.GetTask("t1")->status.state, pb::PENDING);
  EXPECT_EQ(TaskAddress("t1"), "");
}

// Not only the end of an object gives something back.
TEST_F(AllocatorTest, WhoeverWaitsGoesOnWhenAnUpdateGivesSomethingBack) {
  AddIngress();
  AddNetwork("tiny", [](pb::Network& n) {
    n.mutable_spec()->mutable_ipam()->add_configs()->set_subnet("10.5.0.0/30");
  });
  Start();
  const auto publish = [](pb::Service& s) {
    Publish(*s.mutable_spec(), 8080, pb::PortConfig::INGRESS);
  };
  world_.AddService("first", 1, publish);
  world_.AddService("second", 1, publish);
  world_.AddTask("port", "second");
  AddOn("holder", "tiny");
  AddOn("late", "tiny");
  AddTaskOn("address", "late", "tiny");
  EXPECT_EQ(world_.GetTask("port")->status.state, pb::NEW);
  EXPECT_EQ(world_.GetTask("address")->status.err,
            "waiting for network tiny-name: its subnets have no address left");
  world_.UpdateService("first",
                       [](pb::ServiceSpec& s) { Publish(s, 9090, pb::PortConfig::INGRESS); });
  EXPECT_EQ(world_.GetTask("port")->status.state, pb::PENDING);
  for (const char* id : {"holder", "late"}) {
    world_.UpdateService(
        id, [](pb::ServiceSpec& s) { s.mutable_endpoint()->set_mode(pb::EndpointSpec::DNSRR); });
  }
  EXPECT_EQ(world_.GetTask("address")->status.state, pb::PENDING);
}

// The last task of a network leaves a node, whose own address there is what another one needs.
TEST_F(AllocatorTest, TheAddressOfANodeIsGivenOn) {
  AddNetwork("tiny", [](pb::Network& n) {
    n.mutable_spec()->mutable_ipam()->add_configs()->set_subnet("10.5.0.0/29");
  });
  Start();
  AddEngine("e1");
  for (const char* id : {"t1", "t2", "t3"}) AddTaskOn(id, "", "tiny");
  world_.EditTask("t1", [](Task& task) { task.node_id = "e1"; });
  ASSERT_EQ(Node("e1")->attachments_size(), 1);
  AddTaskOn("t4", "", "tiny");
  AddTaskOn("t5", "", "tiny");
  AddTaskOn("t6", "", "tiny");
  ASSERT_EQ(world_.GetTask("t5")->status.state, pb::NEW);
  ASSERT_EQ(world_.GetTask("t6")->status.state, pb::NEW);
  world_.SetState("t1", pb::COMPLETE);
  EXPECT_EQ(world_.GetTask("t5")->status.state, pb::PENDING);
  EXPECT_EQ(world_.GetTask("t6")->status.state, pb::PENDING);
}

// The node's own record would else grow until its state could not be written.
TEST_F(AllocatorTest, ANodeIsLeftWithoutItsLargestNetworkWhenTheyExceedTheLimit) {
  Start();
  AddEngine("e1");
  for (std::size_t i = 0; i < 12; ++i) {
    const std::string id = "n" + std::to_string(i);
    AddNetwork(id, [&](pb::Network& n) {
      const std::size_t bytes = i == 3 ? 95'000 : 90'000;
      (*n.mutable_spec()->mutable_annotations()->mutable_labels())["a"] = std::string(bytes, 'x');
    });
    AddTaskOn("on-" + id, "", id);
    world_.EditTask("on-" + id, [](Task& task) { task.node_id = "e1"; });
  }
  EXPECT_EQ(NodeAddresses("e1").size(), 11u);
  EXPECT_FALSE(NodeAddresses("e1").contains("n3"));
  world_.SetState("on-n0", pb::COMPLETE);
  EXPECT_TRUE(NodeAddresses("e1").contains("n3"));
}

// Attachments of a node are built anew, each with a whole network in it, when this says so.
TEST(NodeUsageTest, AReportThatChangesNoNetworkMarksNoNode) {
  Task task;
  task.id = "t";
  task.node_id = "n1";
  task.status.state = pb::STARTING;
  auto extras = std::make_shared<TaskExtras>();
  extras->networks.emplace_back().mutable_network()->set_id("backend");
  task.extras = extras;
  NodeUsage usage;
  EXPECT_EQ(usage.Set(task), std::set<std::string>{"n1"});
  task.status.state = pb::RUNNING;
  EXPECT_EQ(usage.Set(task), std::set<std::string>());
  task.node_id = "n2";
  EXPECT_EQ(usage.Set(task), (std::set<std::string>{"n1", "n2"}));
  task.status.state = pb::COMPLETE;
  EXPECT_EQ(usage.Set(task), std::set<std::string>{"n2"});
  EXPECT_TRUE(usage.NetworksOf("n2").empty());
}

TEST_F(AllocatorTest, ATaskThatWouldBeTooLargeWithItsNetworkSaysSo) {
  AddNetwork("large", [](pb::Network& network) {
    (*network.mutable_spec()->mutable_annotations()->mutable_labels())["a"].assign(1'550'000, 'x');
  });
  AddNetwork("small");
  AddOn("a", "large");
  AddOn("b", "small");
  AddTaskOn("a1", "a", "large");
  AddTaskOn("b1", "b", "small");
  Start();
  EXPECT_EQ(world_.GetTask("a1")->status.state, pb::NEW);
  EXPECT_NE(world_.GetTask("a1")->status.err.find("the limit is 1540096"), std::string::npos);
  EXPECT_EQ(world_.GetTask("b1")->status.state, pb::PENDING);
}

TEST_F(AllocatorTest, TheSearchForASubnetStepsOverALargeOne) {
  const auto with = [](const std::string& subnet) {
    return [subnet](pb::Network& n) {
      n.mutable_spec()->mutable_ipam()->add_configs()->set_subnet(subnet);
    };
  };
  Start();
  AddNetwork("half", with("10.0.0.0/9"));
  AddNetwork("tiny", with("0.0.0.0/29"));
  EXPECT_EQ(Network("tiny")->ipam().configs(0).subnet(), "10.128.0.0/29");
}

TEST_F(AllocatorTest, EachTargetOfADomainGetsAPortThatIsNotPublished) {
  Start();
  SetDomains("web", "a.example:80,b.example:80,a.example:81/api");
  world_.AddTask("t", "web");
  EXPECT_EQ(world_.GetTask("t")->status.err,
            "ingress network is missing: create one, or remove swarm.domain");
  AddIngress();
  const auto ports = MeshPorts("web");
  ASSERT_EQ(ports.size(), 2U);
  EXPECT_NE(ports.at(80), ports.at(81));
  EXPECT_GE(ports.at(80), 30000);
  EXPECT_EQ(mesh::MeshPortOf(*world_.Service("web"), 81), ports.at(81));
  EXPECT_EQ(mesh::MeshPortsOf(*world_.GetTask("t")->endpoint), ports);
  EXPECT_TRUE(world_.GetTask("t")->endpoint->ports().empty());
  EXPECT_EQ(TaskAddress("t"), "10.0.0.2/24");
  world_.Stop();
  Start();
  EXPECT_EQ(MeshPorts("web"), ports);
  SetDomains("web", "c.example:81");
  EXPECT_EQ(MeshPorts("web"), (mesh::MeshPorts{{81, ports.at(81)}}));
  SetDomains("web", "c.example:82");
  EXPECT_EQ(MeshPorts("web"), (mesh::MeshPorts{{82, ports.at(81)}}));
  SetDomains("web", "other.example:83");
  EXPECT_NE(MeshPorts("web").at(83), ports.at(81));
  SetDomains("web", "no domain");
  EXPECT_TRUE(MeshPorts("web").empty());
}

TEST_F(AllocatorTest, AServiceThatProtectsMoreGetsAnotherPortForItsDomain) {
  const auto set = [this](const std::string& rule, const std::string& value) {
    world_.UpdateService("web", [&](pb::ServiceSpec& spec) {
      auto& labels = *spec.mutable_annotations()->mutable_labels();
      labels["swarm.domain." + rule] = value;
      if (value.empty()) labels.erase("swarm.domain." + rule);
    });
    return MeshPorts("web").at(80);
  };
  AddIngress();
  Start();
  SetDomains("web", "a.example:80");
  world_.AddTask("old", "web");
  const auto open = MeshPorts("web").at(80);
  const auto closed = set("allow", "192.0.2.0/24");
  EXPECT_NE(closed, open);
  EXPECT_EQ(set("allow", "192.0.2.7"), closed);
  EXPECT_EQ(set("protect", "/admin"), closed);
  EXPECT_NE(set("protect", "/admin,/metrics"), closed);
  EXPECT_EQ(set("allow", ""), open) << "a rollback need not replace the old task";

  world_.Stop();
  set("allow", "192.0.2.7");
  Start();
  EXPECT_NE(MeshPorts("web").at(80), open) << "the next leader sees what the last one has missed";

  world_.Stop();
  world_.Write([open](Transaction& tx) {
    auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("web"));
    service->clear_endpoint();
    mesh::SetMeshPorts({{80, open}}, service->mutable_endpoint());
    return tx.Update(std::move(service));
  });
  Start();
  EXPECT_EQ(MeshPorts("web").at(80), open) << "an upgrade replaces no task";
}

TEST_F(AllocatorTest, APublishedPortWaitsForTheNumberOfADomain) {
  AddIngress();
  Start();
  SetDomains("web", "a.example:80");
  const auto number = MeshPorts("web").at(80);
  world_.AddService("b", 1, [number](pb::Service& s) {
    Publish(*s.mutable_spec(), number, pb::PortConfig::INGRESS);
  });
  world_.AddTask("t", "b");
  EXPECT_EQ(world_.GetTask("t")->status.state, pb::NEW);
  SetDomains("web", "");
  EXPECT_EQ(world_.GetTask("t")->status.state, pb::PENDING);

  world_.Stop();
  SetDomains("web", "a.example:80");
  StoreMeshPorts("web", {{80, number}});
  Start();
  EXPECT_NE(MeshPorts("web").at(80), number) << "another leader has given it away";
  EXPECT_EQ(world_.Service("b")->endpoint().ports(0).published_port(), number);
}

TEST_F(AllocatorTest, ADomainAvoidsTheNumberOfAPortInModeHost) {
  Start();
  SetDomains("web", "a.example:80");
  const auto number = MeshPorts("web").at(80);
  SetDomains("web", "");
  world_.AddService("b", 1, [number](pb::Service& s) {
    Publish(*s.mutable_spec(), number, pb::PortConfig::HOST);
  });
  SetDomains("web", "a.example:80");
  EXPECT_NE(MeshPorts("web").at(80), number);
}

TEST_F(AllocatorTest, TheNumberThatATaskAnnouncesGoesOnlyToItsService) {
  AddIngress();
  Start();
  SetDomains("b", "b.example:80");
  const auto number = MeshPorts("b").at(80);
  SetDomains("b", "");
  world_.Stop();
  SetDomains("web", "a.example:80");
  StoreMeshPorts("web", {{80, number}});
  Start();
  world_.AddTask("t", "web");
  world_.Stop();
  StoreMeshPorts("web", {});
  SetDomains("b", "b.example:80");
  Start();
  EXPECT_EQ(MeshPorts("web").at(80), number);
  EXPECT_NE(MeshPorts("b").at(80), number);
}

TEST_F(AllocatorTest, ATaskOnTheHostsNetworkRunsWithoutItsDomain) {
  AddIngress();
  AddNetwork("host-id", [](pb::Network& n) {
    n.mutable_spec()->mutable_annotations()->set_name("host");
    n.mutable_spec()->mutable_driver_config()->set_name("host");
  });
  Start();
  AddOn("web", "host-id");
  SetDomains("web", "a.example:80");
  AddTaskOn("t", "web", "host-id");
  EXPECT_EQ(world_.GetTask("t")->extras->networks.size(), 1U);
}

TEST_F(AllocatorTest, AFixedAddressGoesOnlyToItsServicesTasks) {
  AddNetwork("net", [](pb::Network& network) {
    pb::IPAMConfig& config = *network.mutable_spec()->mutable_ipam()->add_configs();
    config.set_subnet("10.9.0.0/24");
    (*config.mutable_reserved())["printer"] = "10.9.0.3";
  });
  const auto fix = [](pb::TaskSpec* task) {
    task->clear_networks();
    task->add_networks()->set_target("net");
    task->mutable_networks(0)->add_addresses("10.9.0.2");
  };
  const auto add_task = [&](const std::string& id) {
    world_.AddTask(id, "dns", [&](Task& task) {
      auto spec = std::make_shared<pb::TaskSpec>(*task.spec);
      fix(spec.get());
      task.spec = std::move(spec);
    });
  };
  world_.AddService("dns", 1, [&](pb::Service& s) { fix(s.mutable_spec()->mutable_task()); });
  Start();
  EXPECT_EQ(Vip("dns"), "10.9.0.4/24");
  add_task("first");
  add_task("second");
  world_.sim().Settle();
  EXPECT_EQ(TaskAddress("first"), "10.9.0.2/24");
  EXPECT_EQ(TaskAddress("second"), "");
  world_.Write([](Transaction& tx) { return tx.Delete(Table::kTask, "first"); });
  world_.sim().Settle();
  EXPECT_EQ(TaskAddress("second"), "10.9.0.2/24");
}

TEST_F(AllocatorTest, OnlyAVersionOfANetworkMayHaveItsSubnet) {
  Start();
  for (const std::string name : {"back", "back-new", "other"}) {
    AddNetwork(name, [&name](pb::Network& network) {
      pb::Annotations& annotations = *network.mutable_spec()->mutable_annotations();
      annotations.set_name(name);
      (*annotations.mutable_labels())["com.docker.stack.namespace"] = "shop";
      (*annotations.mutable_labels())["swarm.network-of"] = "back";
      network.mutable_spec()->mutable_ipam()->add_configs()->set_subnet("10.9.0.0/24");
    });
    world_.sim().Settle();
  }
  EXPECT_EQ(Network("back-new")->ipam().configs(0).gateway(), "10.9.0.1");
  EXPECT_FALSE(IsAllocated(*Network("other")));
}

}  // namespace
}  // namespace swarm::allocator
