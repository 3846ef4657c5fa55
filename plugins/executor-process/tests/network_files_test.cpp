#include "supervisor/network_files.h"

#include <gtest/gtest.h>

namespace swarm::supervisor {
namespace {

TEST(NetworkFilesTest, TheHostnameDefaultsToAPrefixOfTheTaskId) {
  pb::Task task;
  task.set_id("2ahc9ra4zhhhvyx4lbc6yb3f1");
  EXPECT_EQ(HostnameOf(task), "2ahc9ra4zhhh");
  task.mutable_spec()->mutable_container()->set_hostname("web");
  EXPECT_EQ(HostnameOf(task), "web");
}

TEST(NetworkFilesTest, HostsHasOneLineForEachAddress) {
  pb::Task task;
  task.mutable_spec()->mutable_container()->set_hostname("web");
  const std::string text = HostsFile(task, {"10.0.1.7/24", "10.0.2.9"});
  EXPECT_TRUE(text.starts_with("127.0.0.1\tlocalhost\n"));
  EXPECT_TRUE(text.ends_with("10.0.1.7\tweb\n10.0.2.9\tweb\n")) << text;
}

TEST(NetworkFilesTest, HostGatewayIsAnAddressOrLeftOut) {
  pb::Task task;
  task.mutable_spec()->mutable_container()->add_hosts("host-gateway machine");
  EXPECT_TRUE(HostsFile(task, {}, "192.0.2.1").ends_with("\n192.0.2.1 machine\n"));
  EXPECT_EQ(HostsFile(task, {}), HostsFile({}, {}));
  task.add_networks()->mutable_network()->mutable_spec()->mutable_annotations()->set_name("host");
  EXPECT_TRUE(HostsFile(task, {}).ends_with("\n127.0.0.1 machine\n"));
}

TEST(NetworkFilesTest, TheNetworksNameserversOverrideTheServices) {
  pb::ContainerSpec::DNSConfig service;
  service.add_nameservers("192.0.2.1");
  service.add_search("example");
  service.add_options("ndots:2");
  const std::string networks = "nameserver 127.0.0.11\nsearch other\noptions ndots:0 edns0\n";
  EXPECT_EQ(ResolvConf(service, networks, "nameserver 192.0.2.9\n"),
            "nameserver 127.0.0.11\nsearch example\noptions edns0 ndots:2\n");
}

TEST(NetworkFilesTest, WithoutNetworksTheServiceOverridesTheMachinesNameservers) {
  pb::ContainerSpec::DNSConfig service;
  const std::string machine = "# by hand\nnameserver 192.0.2.9\ndomain here\n";
  EXPECT_EQ(ResolvConf(service, "", machine), "nameserver 192.0.2.9\nsearch here\n");
  service.add_nameservers("192.0.2.1");
  service.add_search(".");
  EXPECT_EQ(ResolvConf(service, "", machine), "nameserver 192.0.2.1\n");
}

}  // namespace
}  // namespace swarm::supervisor
