// Tests the cluster setting that encrypts all traffic: which value nodes get, and which nodes are
// refused.
#include "network_report/encryption.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <string>

#include "base/foreign_texts.h"
#include "rig.h"

namespace swarm::dispatcher {
namespace {

class EncryptionSettingTest : public testing::Test {
 protected:
  EncryptionSettingTest() {
    rig_.Put(cluster_);
    rig_.Start();
  }
  // An empty `value` removes the setting.
  void Set(const std::string& value) {
    rig_.Edit<pb::Cluster>(cluster_.id(), [&value](pb::Cluster& cluster) {
      auto& labels = *cluster.mutable_spec()->mutable_annotations()->mutable_labels();
      labels.erase("swarm.encrypt");
      if (!value.empty()) labels["swarm.encrypt"] = value;
    });
    rig_.sim.RunFor(1s);
  }
  auto Join(const std::string& id, const std::map<std::string, std::string>& labels,
            bool has_overlays = true) {
    rig_.PutNode(id);
    pb::SessionRequest request;
    request.mutable_description()->set_hostname(id);
    auto& engine = *request.mutable_description()->mutable_engine();
    engine.mutable_labels()->insert(labels.begin(), labels.end());
    if (has_overlays) {
      engine.add_plugins()->set_type("Network");
      engine.mutable_plugins(0)->set_name("overlay");
    }
    auto session = rig_.Open<pb::SessionMessage>(id, "Session", request);
    rig_.sim.RunFor(1s);
    return session;
  }
  static std::optional<bool> SettingSentTo(const fakes::Received<pb::SessionMessage>& session) {
    return network_report::EncryptionSetting(
        session.messages.at(session.messages.size() - 1)->node());
  }

  Rig rig_;
  pb::Cluster cluster_ = conformance::DefaultCluster();
};

TEST_F(EncryptionSettingTest, NodesAreToldOfEachChange) {
  const auto session = Join("n1", {{"swarm.network.encryption", "off"}});
  EXPECT_EQ(SettingSentTo(*session), std::nullopt);
  Set("true");
  EXPECT_EQ(SettingSentTo(*session), true);
  Set("false");
  EXPECT_EQ(SettingSentTo(*session), false);
}

TEST_F(EncryptionSettingTest, ANodeThatEncryptsIsToldIfTheClusterHasNoSetting) {
  EXPECT_EQ(SettingSentTo(*Join("n1", {{"swarm.network.encryption", "on"}})), false);
}

TEST_F(EncryptionSettingTest, ANodeThatCannotEncryptGetsNoKeysAndIsDownWithTheReason) {
  Set("true");
  const std::map<std::string, std::map<std::string, std::string>> by_reason = {
      {"Engine", {}}, {"no-ESP", {{"swarm.network.encryption", "no-ESP"}}}};
  for (const auto& [reason, labels] : by_reason) {
    const std::string id = "n" + std::to_string(reason.size()) + reason.back();
    const auto session = Join(id, labels);
    EXPECT_THAT(session->messages, testing::IsEmpty());
    const std::string refusal = session->end.value_or(Status::Ok()).message();
    EXPECT_THAT(refusal, testing::HasSubstr(reason));
    EXPECT_TRUE(foreign::Says(refusal, foreign::Phrase::kCannotEncrypt));
    EXPECT_EQ(rig_.NodeStatus(id).state(), pb::NodeStatus::DOWN);
    EXPECT_EQ(rig_.NodeStatus(id).message(), refusal);
  }
  EXPECT_EQ(SettingSentTo(*Join("plain", {}, false)), true);
}

}  // namespace
}  // namespace swarm::dispatcher
