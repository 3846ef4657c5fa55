#include "attachment.h"

#include <gmock/gmock.h>

#include "fake_programs.h"

namespace swarm::network_cni {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;

constexpr const char* kResult =
    R"(echo '{"cniVersion":"1.0.0","ips":[{"address":"fd00::2/64"},{"address":"10.1.0.2/24"}],)"
    R"("dns":{"nameservers":["10.1.0.1"],"search":["here"]}}')";

class AttachmentTest : public testing::Test {
 protected:
  AttachmentTest() {
    fake_plugins_.Add("bridge", kResult);
    fake_plugins_.Add(
        "portmap",
        "printf '%s' \"$input\" | sed 's/.*\"prevResult\"://; s/,\"runtimeConfig\".*//'");
    attachment_.interface = "eth0";
    attachment_.configuration = *ParseConfiguration(
        R"({"cniVersion": "1.0.0", "name": "net", "plugins": [{"type": "bridge", "mtu": 1400},
            {"type": "portmap", "capabilities": {"portMappings": true}}]})");
    attachment_.capabilities = {{"portMappings", {{{"hostPort", 80}}}}, {"other", 1}};
  }
  Attacher MakeAttacher() const { return {programs_, "t1", "/space"}; }

  const FakePrograms fake_plugins_;
  const Programs programs_{{"/none", fake_plugins_.folder()}, 10s};
  Attachment attachment_;
};

TEST_F(AttachmentTest, AddAndCheckRunInOrderAndDelInReverse) {
  ASSERT_TRUE(MakeAttacher().Add(&attachment_).ok());
  EXPECT_TRUE(MakeAttacher().Check(attachment_).ok());
  EXPECT_TRUE(MakeAttacher().Delete(attachment_).ok());
  EXPECT_THAT(fake_plugins_.Calls(),
              ElementsAre("ADD bridge t1 eth0 /space", "ADD portmap t1 eth0 /space",
                          "CHECK bridge t1 eth0 /space", "CHECK portmap t1 eth0 /space",
                          "DEL portmap t1 eth0 /space", "DEL bridge t1 eth0 /space"));
}

TEST_F(AttachmentTest, EachPluginGetsItsOwnConfigurationAndCapabilities) {
  const Status added = MakeAttacher().Add(&attachment_);
  ASSERT_TRUE(added.ok()) << added;
  const auto inputs = fake_plugins_.Inputs();
  EXPECT_EQ(inputs.at(0), Json::parse(R"({"cniVersion": "1.0.0", "name": "net", "type": "bridge",
                                          "mtu": 1400})"));
  EXPECT_EQ(inputs.at(1).at("runtimeConfig"),
            Json::parse(R"({"portMappings": [{"hostPort": 80}]})"));
  EXPECT_FALSE(inputs.at(1).contains("capabilities"));
  EXPECT_EQ(inputs.at(1).at("prevResult").at("ips").size(), 2U);
  EXPECT_EQ(AddressOf(attachment_), "10.1.0.2/24");
  EXPECT_EQ(ResolvConfOf({attachment_}), "nameserver 10.1.0.1\nsearch here\n");
}

TEST_F(AttachmentTest, OldPluginsAreNotChecked) {
  attachment_.configuration.version = "0.3.1";
  attachment_.result = Json::object();
  EXPECT_TRUE(MakeAttacher().Check(attachment_).ok());
  EXPECT_TRUE(fake_plugins_.Calls().empty());
  EXPECT_TRUE(MakeAttacher().Delete(attachment_).ok());
  EXPECT_FALSE(fake_plugins_.Inputs().at(0).contains("prevResult"));
}

TEST_F(AttachmentTest, ErrorsCarryThePluginsMessage) {
  fake_plugins_.Add("bridge",
                    R"(echo '{"code": 7, "msg": "no subnet", "details": "it is full"}'; exit 1)");
  EXPECT_EQ(MakeAttacher().Add(&attachment_).message(),
            "CNI plugin bridge, ADD: no subnet: it is full");
  fake_plugins_.Add("bridge", R"(echo '{"code": 11, "msg": "busy"}'; exit 1)");
  EXPECT_EQ(MakeAttacher().Add(&attachment_).code(), Code::kUnavailable);
  fake_plugins_.Add("bridge", "echo broken >&2; exit 1");
  EXPECT_EQ(MakeAttacher().Add(&attachment_).message(), "CNI plugin bridge, ADD: broken");
  fake_plugins_.Add("bridge", "echo nonsense");
  EXPECT_EQ(MakeAttacher().Add(&attachment_).message(),
            "CNI plugin bridge, ADD: its answer is not a JSON object");
}

TEST_F(AttachmentTest, DeletingGoesOnAfterAnError) {
  fake_plugins_.Add("portmap", "exit 1");
  EXPECT_EQ(MakeAttacher().Delete(attachment_).message(),
            "CNI plugin portmap, DEL: it failed without an error message");
  EXPECT_EQ(fake_plugins_.Calls().size(), 2U);
}

TEST_F(AttachmentTest, APluginThatHangsTimesOut) {
  fake_plugins_.Add("bridge", "sleep 3600");
  const Programs programs({fake_plugins_.folder()}, 50ms);
  EXPECT_EQ(Attacher(programs, "t1", "/space").Add(&attachment_).code(), Code::kDeadlineExceeded);
}

TEST_F(AttachmentTest, AMissingPluginIsNamed) {
  const Programs programs({"/none"}, 10s);
  EXPECT_EQ(Attacher(programs, "t1", "/space").Add(&attachment_).message(),
            "no program bridge in /none; install it there, or name its folder in plugin_dirs");
}

}  // namespace
}  // namespace swarm::network_cni
