#include "node/node_addresses.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "node/addresses.h"
#include "swarm/simulation.h"

namespace swarm::node {
namespace {

using testing::HasSubstr;

class NodeAddressesTest : public testing::Test {
 protected:
  NodeAddressesTest() {
    config_.node.state_dir = "/state";
    config_.listen.remote = "0.0.0.0:4242";
    EXPECT_TRUE(files().CreateDirectory("/state", 0700).ok());
    EXPECT_TRUE(files().SyncDirectory("/").ok());
  }
  FileSystem& files() { return machine_.runtime().files(); }
  static swarmd::v1::InitClusterRequest ListenAt(const std::string& listen, int default_port = 0) {
    swarmd::v1::InitClusterRequest request;
    request.mutable_node()->set_listen_address(listen);
    request.mutable_node()->set_default_port(static_cast<std::uint32_t>(default_port));
    return request;
  }
  std::string Listen(const std::string& text, int default_port = 0) {
    NodeAddresses addresses(files(), config_, {});
    const Status checked = addresses.Check(ListenAt(text, default_port));
    addresses.Use(ListenAt(text, default_port));
    return checked.ok() ? addresses.listen() : checked.message();
  }

  Simulation simulation_{1};
  Machine& machine_ = simulation_.AddMachine("m");
  config::NodeConfig config_;
};

TEST_F(NodeAddressesTest, TheListenAddressDefaultsToTheConfiguredPort) {
  EXPECT_EQ(Listen(""), "0.0.0.0:4242");
  EXPECT_EQ(Listen("0.0.0.0"), "0.0.0.0:4242");
  EXPECT_EQ(Listen("::"), "[::]:4242");
  EXPECT_EQ(Listen(":5000"), "0.0.0.0:5000");
  EXPECT_EQ(Listen("lo:5000"), "127.0.0.1:5000");
  EXPECT_THAT(Listen("203.0.113.9"), HasSubstr("this machine has no such address"));
  EXPECT_THAT(Listen("nosuch0"), HasSubstr("neither an IP address nor a network interface"));
  EXPECT_THAT(Listen("lo:70000"), HasSubstr("the port"));
}

TEST_F(NodeAddressesTest, TheClientsDefaultPortAppliesOnlyWithoutAConfiguredAddress) {
  EXPECT_EQ(Listen("", 2377), "0.0.0.0:2377");
  EXPECT_EQ(Listen("lo", 2377), "127.0.0.1:2377");
  config_.listen.advertise = "192.0.2.1:4242";
  EXPECT_EQ(Listen("", 2377), "0.0.0.0:4242");
  EXPECT_THAT(Listen("0.0.0.0:5000"), HasSubstr("listen.advertise"));
  config_.listen.advertise.clear();
  config_.listen.remote = "127.0.0.1:4242";
  EXPECT_EQ(Listen("", 2377), "127.0.0.1:4242");
}

TEST_F(NodeAddressesTest, SavedAddressesApplyUntilTheConfigurationChanges) {
  auto request = ListenAt("lo:5000");
  request.set_advertise_address("203.0.113.9");
  request.mutable_node()->set_data_path_address("lo");
  NodeAddresses first(files(), config_, {});
  first.Use(request);
  ASSERT_EQ(first.Save(), Status::Ok());
  machine_.Crash();
  NodeAddresses later(files(), config_, {});
  later.Load();
  EXPECT_EQ(later.listen() + " " + later.advertise() + " " + later.data_path(),
            "127.0.0.1:5000 203.0.113.9 127.0.0.1");
  config_.listen.remote = "192.0.2.1:6000";
  later.Load();
  EXPECT_EQ(later.listen(), "192.0.2.1:6000");
}

TEST_F(NodeAddressesTest, TheDataPathIsOneIpAndDefaultsToALocalAdvertisedAddress) {
  NodeAddresses addresses(files(), config_, {});
  swarmd::v1::InitClusterRequest request;
  for (const char* bad : {"0.0.0.0", "lo:4789", "nosuch0"}) {
    request.mutable_node()->set_data_path_address(bad);
    EXPECT_THAT(addresses.Check(request).message(), HasSubstr("for the data path")) << bad;
  }
  request.clear_node();
  request.set_advertise_address("203.0.113.9");
  addresses.Use(request);
  EXPECT_EQ(addresses.data_path(), "");
  request.set_advertise_address("lo:5000");
  addresses.Use(request);
  EXPECT_EQ(addresses.data_path(), "127.0.0.1");
}

TEST_F(NodeAddressesTest, AMissingAddressIsReportedAndNotReplacedByADefault) {
  for (const std::string missing : {"nosuch0", "203.0.113.9"}) {
    NodeAddresses addresses(files(), config_, {});
    addresses.Use(ListenAt(missing));
    EXPECT_EQ(addresses.listen(), missing + ":4242");
    EXPECT_THAT(addresses.CheckPresent(true).message(), HasSubstr(missing + " of --listen-addr"));
    EXPECT_EQ(addresses.CheckPresent(false), Status::Ok()) << "a worker does not listen";
  }
  NodeAddresses addresses(files(), config_, {});
  swarmd::v1::InitClusterRequest request;
  request.set_advertise_address("203.0.113.9");
  addresses.Use(request);
  EXPECT_EQ(addresses.CheckPresent(true), Status::Ok()) << "the address may belong to a NAT";
  request.set_advertise_address("nosuch0");
  addresses.Use(request);
  EXPECT_EQ(addresses.data_path(), "nosuch0");
  EXPECT_THAT(addresses.CheckPresent(false).message(), HasSubstr("/state/advertise-address"));
  config_.listen.advertise = "203.0.113.9";
  EXPECT_EQ(addresses.CheckPresent(true), Status::Ok());
  config_.listen.remote = "203.0.113.9:4242";
  EXPECT_THAT(addresses.CheckPresent(true).message(), HasSubstr("of listen.remote"));
}

TEST_F(NodeAddressesTest, AnUnreadableFileIsNamed) {
  ASSERT_EQ(files().CreateDirectory("/state/listen-address", 0700), Status::Ok());
  NodeAddresses addresses(files(), config_, {});
  addresses.Load();
  EXPECT_THAT(addresses.CheckPresent(true).message(), HasSubstr("make /state/listen-address"));
}

TEST_F(NodeAddressesTest, EditingTheFileReplacesAMissingDataPathAddress) {
  for (const char* file : {kAddressFiles[2], kAddressFiles.back()})
    ASSERT_TRUE(
        WriteFileAtomically(files(), std::string("/state") + file, "203.0.113.9", 0600).ok());
  NodeAddresses addresses(files(), config_, {});
  addresses.Load();
  EXPECT_THAT(addresses.CheckPresent(false).message(), HasSubstr("/state/data-path-address"));
  ASSERT_TRUE(WriteFileAtomically(files(), "/state/data-path-address", "lo\n", 0600).ok());
  addresses.Load();
  EXPECT_EQ(addresses.CheckPresent(false), Status::Ok());
  EXPECT_EQ(addresses.data_path(), "127.0.0.1");
}

TEST_F(NodeAddressesTest, AChangedListenRemoteReplacesOnlyThePort) {
  NodeAddresses addresses(files(), config_, {});
  addresses.Use(ListenAt("lo"));
  ASSERT_EQ(addresses.Save(), Status::Ok());
  config_.listen.remote = "0.0.0.0:6000";
  addresses.Load();
  EXPECT_EQ(addresses.listen(), "127.0.0.1:6000");
}

TEST_F(NodeAddressesTest, AnEditedLocalAddressMustAlsoBePresent) {
  for (const char* first : {"lo", "127.0.0.1"}) {
    NodeAddresses addresses(files(), config_, {});
    const auto advertise = [&addresses](const char* address) {
      swarmd::v1::InitClusterRequest request;
      request.set_advertise_address(address);
      addresses.Use(request);
      EXPECT_EQ(addresses.Save(), Status::Ok());
    };
    advertise(first);
    ASSERT_TRUE(WriteFileAtomically(files(), "/state/advertise-address", "203.0.113.9", 0600).ok());
    addresses.Load();
    EXPECT_THAT(addresses.CheckPresent(false).message(), HasSubstr("remove /state/local-address"));
    advertise("203.0.113.10");
    addresses.Load();
    EXPECT_EQ(addresses.CheckPresent(false), Status::Ok())
        << "a newly given address may belong to a NAT";
  }
}

TEST_F(NodeAddressesTest, AManagerKeepsItsFormerAddressWhileItHasNoRouteToOtherManagers) {
  AddressHints hints{"", "10.0.0.1:4242"};
  EXPECT_EQ(ChooseAddress("0.0.0.0:4242", hints, {}).address, "127.0.0.1:4242");
  hints.towards = [] { return std::string(); };
  EXPECT_EQ(ChooseAddress("0.0.0.0:4242", hints, {}).address, "10.0.0.1:4242");
}

}  // namespace
}  // namespace swarm::node
