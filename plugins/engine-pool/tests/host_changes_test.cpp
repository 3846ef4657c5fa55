#include "host_changes.h"

#include <gmock/gmock.h>

#include <chrono>

#include "fakes/world.h"
#include "labels.h"

namespace swarm::engine_pool {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr const char* kAddress = "tcp://10.0.0.7:2376";

class HostChangesTest : public testing::Test {
 protected:
  HostChangesTest() {
    world_.AddCluster();
    for (const char* id : {"w1", "w2"}) {
      world_.AddNode(id, [](pb::Node& node) {
        node.set_role(pb::WORKER);
        (*node.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.engine-host"] =
            "true";
      });
    }
    world_.AddNode("stranger");
  }

  // Runs a change, which may be refused.
  Status Try(const std::function<Status(Transaction&)>& change) {
    Status outcome;
    world_.Write([&](Transaction& tx) {
      outcome = change(tx);
      return Status::Ok();
    });
    return outcome;
  }
  Status Offer(const std::string& worker, const std::vector<std::string>& addresses) {
    own::OfferEnginesRequest request;
    request.mutable_addresses()->Add(addresses.begin(), addresses.end());
    request.set_complete(true);
    return Try([&](Transaction& tx) {
      return OfferEngines(
          tx, worker, request, [this] { return "id" + std::to_string(++ids_); }, &taken_);
    });
  }
  Status Claim(const std::string& worker, const std::string& claim) {
    return Try([&](Transaction& tx) { return ClaimEngine(tx, worker, kAddress, claim); });
  }
  Status FreeFrom(const std::string& worker) {
    return Try([&](Transaction& tx) { return FreeEngine(tx, worker, Record(kAddress)->id()); });
  }
  Status Admit(const std::string& worker, const std::string& engine, const std::string& new_id) {
    own::AdmitEngineRequest request;
    request.mutable_engine()->set_address(kAddress);
    request.mutable_engine()->set_claim(LabelOf(*Record(kAddress), kClaim));
    request.set_engine_id(engine);
    request.set_csr("csr of " + worker);
    return Try(
        [&](Transaction& tx) { return AdmitEngine(tx, worker, request, new_id, &node_id_); });
  }
  std::shared_ptr<const pb::Resource> Record(const std::string& address) {
    const auto all = world_.view()->Find<pb::Resource>(By::OfKind(kKind));
    for (const auto& record : *all) {
      if (record->annotations().name() == address) return record;
    }
    return nullptr;
  }

  fakes::World world_;
  std::vector<std::string> taken_;
  std::string node_id_;
  int ids_ = 0;
};

TEST_F(HostChangesTest, OffersOfWorkersCreateAndRemoveRecords) {
  EXPECT_EQ(Offer("stranger", {kAddress}).code(), Code::kPermissionDenied);
  ASSERT_EQ(Offer("w1", {kAddress, "unix:///run/docker.sock"}), Status::Ok());
  ASSERT_EQ(Offer("w2", {kAddress, "unix:///run/docker.sock"}), Status::Ok());
  EXPECT_THAT(taken_, ElementsAre("unix:///run/docker.sock"));
  EXPECT_THAT(HostsOf(*Record(kAddress)), ElementsAre("w1", "w2"));
  EXPECT_EQ(LabelOf(*Record(kAddress), kHost), "w1");

  ASSERT_EQ(Offer("w1", {"unix:///run/docker.sock"}), Status::Ok());
  EXPECT_THAT(HostsOf(*Record(kAddress)), ElementsAre("w2"));
  EXPECT_EQ(LabelOf(*Record(kAddress), kHost), "") << "the engine is free for w2 to claim";
  ASSERT_EQ(Offer("w2", {"tcp://10.0.0.8:2376"}), Status::Ok());
  EXPECT_EQ(Record(kAddress), nullptr);
  EXPECT_NE(Record("unix:///run/docker.sock"), nullptr);
}

TEST_F(HostChangesTest, OnlyTheHostMayAdmitOrFreeAnEngine) {
  ASSERT_EQ(Offer("w1", {kAddress}), Status::Ok());
  EXPECT_EQ(Claim("w2", "c").code(), Code::kFailedPrecondition);
  ASSERT_EQ(Admit("w1", "engine", "node"), Status::Ok());
  EXPECT_EQ(node_id_, "node");
  EXPECT_EQ(Admit("w2", "engine", "other").code(), Code::kFailedPrecondition);

  ASSERT_EQ(FreeFrom("w2"), Status::Ok());
  EXPECT_EQ(LabelOf(*Record(kAddress), kHost), "w1") << "w2 is not the host, so w1 stays";
  ASSERT_EQ(FreeFrom("w1"), Status::Ok());
  EXPECT_EQ(Claim("w2", "c").code(), Code::kPermissionDenied) << "only w1 has offered the engine";
  ASSERT_EQ(Offer("w2", {kAddress}), Status::Ok());
  ASSERT_EQ(Claim("w2", "c"), Status::Ok());
  EXPECT_EQ(Admit("w1", "engine", "other").code(), Code::kFailedPrecondition);
}

TEST_F(HostChangesTest, AnEngineKeepsItsNodeUnderAnotherHost) {
  ASSERT_EQ(Offer("w1", {kAddress}), Status::Ok());
  ASSERT_EQ(Offer("w2", {kAddress}), Status::Ok());
  ASSERT_EQ(Admit("w1", "engine", "first"), Status::Ok());
  ASSERT_EQ(FreeFrom("w1"), Status::Ok());
  ASSERT_EQ(Claim("w2", "c"), Status::Ok());
  ASSERT_EQ(Admit("w2", "engine", "second"), Status::Ok());
  EXPECT_EQ(node_id_, "first");
  const auto node = world_.view()->Get<pb::Node>("first");
  ASSERT_NE(node, nullptr);
  EXPECT_EQ(node->certificate().csr(), "csr of w2");
  EXPECT_EQ(node->certificate().status().state(), pb::IssuanceStatus::RENEW);

  ASSERT_EQ(Admit("w2", "another engine", "third"), Status::Ok());
  EXPECT_EQ(node_id_, "third");
  world_.RemoveNode("third");
  EXPECT_THAT(Admit("w2", "another engine", "fourth").message(), HasSubstr("was removed"));
}

}  // namespace
}  // namespace swarm::engine_pool
