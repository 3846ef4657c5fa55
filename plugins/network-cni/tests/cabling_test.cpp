#include "cabling.h"

#include <gmock/gmock.h>

#include <future>

#include "cni_networks.h"
#include "fake_programs.h"
#include "runtime/production.h"
#include "support/process.h"

namespace swarm::network_cni {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class CablingTest : public testing::Test {
 protected:
  CablingTest() {
    fake_plugins_.Add("bridge", R"(echo '{"ips": [{"address": "10.1.0.2/24"}]}')");
    FakePrograms::Write(fake_plugins_.folder() + "/net.conf",
                        R"({"cniVersion": "1.0.0", "name": "net", "type": "bridge"})");
    Restart();
    request_.task.set_id("t1");
    request_.network_namespace = "/proc/self/ns/net";
    AddNetwork("net");
  }
  void Restart() {
    CablingOptions options{
        fake_plugins_.folder(), {fake_plugins_.folder()}, fake_plugins_.folder() + "/state"};
    cabling_ = std::make_unique<Cabling>(runtime_->files(), Logger(), std::move(options));
    ASSERT_TRUE(cabling_->Open().ok());
  }
  void AddNetwork(const std::string& name) {
    auto* spec = request_.task.add_networks()->mutable_network()->mutable_spec();
    spec->mutable_annotations()->set_name(name);
    spec->mutable_driver_config()->set_name("cni");
  }
  std::string Refusal() { return cabling_->Connect(request_).status().message(); }

  const FakePrograms fake_plugins_;
  const std::unique_ptr<Runtime> runtime_ = MakeRuntime();
  std::unique_ptr<Cabling> cabling_;
  ConnectRequest request_;
};

TEST_F(CablingTest, ATaskIsConnectedOnce) {
  const auto connected = cabling_->Connect(request_);
  ASSERT_TRUE(connected.ok()) << connected.status();
  EXPECT_THAT(connected->addresses, ElementsAre("10.1.0.2/24"));
  EXPECT_THAT(cabling_->Tasks(), ElementsAre("t1"));
  Restart();
  EXPECT_THAT(cabling_->Connect(request_)->addresses, ElementsAre("10.1.0.2/24"));
  EXPECT_THAT(fake_plugins_.Calls(), ElementsAre("ADD bridge t1 eth0 /proc/self/ns/net",
                                                 "CHECK bridge t1 eth0 /proc/self/ns/net"));
}

TEST_F(CablingTest, ATaskWithoutNetworksIsRefused) {
  request_.task.clear_networks();
  EXPECT_THAT(Refusal(), HasSubstr("give its service a network with the driver cni"));
  EXPECT_THAT(cabling_->Tasks(), IsEmpty());
}

TEST_F(CablingTest, ATaskKeepsItsNetworkWhateverTheCheckSays) {
  ASSERT_TRUE(cabling_->Connect(request_).ok());
  fake_plugins_.Forget();
  fake_plugins_.Add("bridge", "exit 1");
  EXPECT_THAT(cabling_->Connect(request_)->addresses, ElementsAre("10.1.0.2/24"));
  EXPECT_THAT(fake_plugins_.Calls(), ElementsAre("CHECK bridge t1 eth0 /proc/self/ns/net"));
}

// The earlier run exited in the middle of connecting the task.
TEST_F(CablingTest, AnUnfinishedConnectionIsDeletedAndAddedAgain) {
  ASSERT_TRUE(cabling_->Connect(request_).ok());
  const std::string record = fake_plugins_.folder() + "/state/t1.json";
  Json json = Json::parse(*ReadFile(runtime_->files(), record));
  json["attachments"][0]["result"] = nullptr;
  FakePrograms::Write(record, json.dump());
  fake_plugins_.Forget();
  ASSERT_TRUE(cabling_->Connect(request_).ok());
  EXPECT_THAT(fake_plugins_.Calls(), ElementsAre("DEL bridge t1 eth0 /proc/self/ns/net",
                                                 "ADD bridge t1 eth0 /proc/self/ns/net"));
}

TEST_F(CablingTest, DisconnectingNeedsNoConfigurationAndNoNamespace) {
  ASSERT_TRUE(cabling_->Connect(request_).ok());
  const std::string record = fake_plugins_.folder() + "/state/t1.json";
  std::string text = *ReadFile(runtime_->files(), record);
  // Another namespace has the path now.
  text.replace(text.find("\"space\":\"") + 9, 4, "gone");
  FakePrograms::Write(record, text);
  std::filesystem::remove(fake_plugins_.folder() + "/net.conf");
  fake_plugins_.Forget();
  EXPECT_TRUE(cabling_->Disconnect("t1").ok());
  EXPECT_TRUE(cabling_->Disconnect("t1").ok());
  EXPECT_THAT(fake_plugins_.Calls(), ElementsAre("DEL bridge t1 eth0 "));
  EXPECT_THAT(cabling_->Tasks(), IsEmpty());
}

TEST_F(CablingTest, AFailedDelKeepsTheRecordAndItsResult) {
  ASSERT_TRUE(cabling_->Connect(request_).ok());
  EXPECT_TRUE(cabling_->RepeatDisconnect("t1").ok());
  EXPECT_THAT(fake_plugins_.Calls(), ElementsAre("ADD bridge t1 eth0 /proc/self/ns/net"));
  fake_plugins_.Add("bridge", R"(echo '{"msg": "locked"}'; exit 1)");
  EXPECT_THAT(cabling_->Disconnect("t1").message(), HasSubstr("locked"));
  EXPECT_THAT(Refusal(), HasSubstr("DEL: locked"));
  EXPECT_THAT(cabling_->Tasks(), ElementsAre("t1"));
  Restart();
  fake_plugins_.Add("bridge", "true");
  EXPECT_TRUE(cabling_->RepeatDisconnect("t1").ok());
  EXPECT_TRUE(fake_plugins_.Inputs().back().contains("prevResult"));
  EXPECT_THAT(cabling_->Tasks(), IsEmpty());
}

TEST_F(CablingTest, ThePluginRepeatsFailedDelsOfThisRunAndOfEarlierOnes) {
  for (const char* id : {"earlier", "later", "running"}) {
    request_.task.set_id(id);
    ASSERT_TRUE(cabling_->Connect(request_).ok());
  }
  // The first two calls for each task fail.
  fake_plugins_.Add("bridge",
                    "[ $(grep -c \"DEL bridge $CNI_CONTAINERID\" " + fake_plugins_.folder() +
                        R"(/calls) -gt 2 ] || { echo '{"code": 11, "msg": "busy"}'; exit 1; })");
  EXPECT_FALSE(cabling_->Disconnect("earlier").ok());
  std::promise<void> started;
  CniNetworks networks(
      *runtime_, Logger(),
      {fake_plugins_.folder(), {fake_plugins_.folder()}, fake_plugins_.folder() + "/state"});
  networks.Start([&started](const Status&) { started.set_value(); });
  started.get_future().wait();
  networks.Disconnect("later", [] {});
  EXPECT_TRUE(swarm::test::Eventually([&] { return cabling_->Tasks().size() == 1; },
                                      std::chrono::minutes(1)));
  EXPECT_THAT(cabling_->Tasks(), ElementsAre("running"));
}

TEST_F(CablingTest, AFailedAddDeletesAllAttachments) {
  FakePrograms::Write(fake_plugins_.folder() + "/second.conf",
                      R"({"cniVersion": "1.0.0", "name": "second", "type": "broken"})");
  fake_plugins_.Add("broken", R"(echo '{"msg": "no device"}'; exit 1)");
  AddNetwork("second");
  EXPECT_EQ(Refusal(), "network second: CNI plugin broken, ADD: no device");
  EXPECT_THAT(
      fake_plugins_.Calls(),
      ElementsAre("ADD bridge t1 eth0 /proc/self/ns/net", "ADD broken t1 eth1 /proc/self/ns/net",
                  "DEL bridge t1 eth0 /proc/self/ns/net", "DEL broken t1 eth1 /proc/self/ns/net"));
  EXPECT_THAT(cabling_->Tasks(), IsEmpty());
}

TEST_F(CablingTest, ErrorsNameTheMissingNetworkOrNamespace) {
  AddNetwork("other");
  EXPECT_EQ(Refusal(), "no CNI network other in " + fake_plugins_.folder() + ", which has: net");
  request_.network_namespace = "/none";
  EXPECT_THAT(Refusal(), HasSubstr("no network namespace /none"));
}

TEST_F(CablingTest, PortsNeedThePortMappingsCapability) {
  auto* port = request_.task.mutable_endpoint()->add_ports();
  port->set_publish_mode(pb::PortConfig::HOST);
  port->set_target_port(80);
  (*request_.task.mutable_service_annotations()->mutable_labels())["swarm.publish-address"] =
      "127.0.0.1";
  EXPECT_THAT(Refusal(), HasSubstr("the task's networks publish no ports; add"));
  FakePrograms::Write(fake_plugins_.folder() + "/net.conf",
                      R"({"cniVersion": "1.0.0", "name": "net", "type": "bridge",
                          "capabilities": {"portMappings": true}})");
  const auto connected = cabling_->Connect(request_);
  ASSERT_TRUE(connected.ok()) << connected.status();
  ASSERT_EQ(connected->ports.ports_size(), 1);
  const unsigned published = connected->ports.ports(0).published_port();
  EXPECT_NE(published, 0U);
  const Json mapping = fake_plugins_.Inputs().back().at("runtimeConfig").at("portMappings").at(0);
  EXPECT_EQ(mapping, Json({{"hostIP", "127.0.0.1"},
                           {"hostPort", published},
                           {"containerPort", 80},
                           {"protocol", "tcp"}}));
  EXPECT_EQ(cabling_->Connect(request_)->ports.ports(0).published_port(), published);
}

TEST_F(CablingTest, APortHasAMappingForEachAddress) {
  for (const unsigned number : {80U, 81U}) {
    auto* port = request_.task.mutable_endpoint()->add_ports();
    port->set_publish_mode(pb::PortConfig::HOST);
    port->set_target_port(number);
    port->set_published_port(number);
  }
  (*request_.task.mutable_service_annotations()->mutable_labels())["swarm.publish-address"] =
      "80=127.0.0.1,80=10.0.0.1,81=0.0.0.0";
  FakePrograms::Write(fake_plugins_.folder() + "/net.conf",
                      R"({"cniVersion": "1.0.0", "name": "net", "type": "bridge",
                          "capabilities": {"portMappings": true}})");
  const auto connected = cabling_->Connect(request_);
  ASSERT_TRUE(connected.ok()) << connected.status();
  ASSERT_EQ(connected->ports.ports_size(), 2);
  EXPECT_EQ(connected->ports.ports(1).published_port(), 81U);
  const Json mappings = fake_plugins_.Inputs().back().at("runtimeConfig").at("portMappings");
  ASSERT_EQ(mappings.size(), 3U);
  EXPECT_EQ(mappings[1].at("hostIP"), "10.0.0.1");
  EXPECT_FALSE(mappings[2].contains("hostIP"));
}

}  // namespace
}  // namespace swarm::network_cni
