#include "kit/records.h"

#include <gmock/gmock.h>

#include "fakes/world.h"

namespace swarm::kit {
namespace {

using testing::ElementsAre;

class RecordsTest : public testing::TestWithParam<bool> {
 protected:
  RecordKind Kind() {
    return {
        .kind = "peer", .prefix = "peer/", .secret = GetParam(), .max_count = 2, .max_bytes = 50};
  }
  Code Put(const std::string& key, const std::string& address) {
    pb::Peer peer;
    peer.set_addr(address);
    Status status;
    world_.Write([&](Transaction& tx) {
      status = peers_.Put(tx, key, peer);
      return Status::Ok();
    });
    return status.code();
  }
  pb::Peer Get(const std::string& key) {
    return peers_.Get(*world_.view(), key).value_or(pb::Peer());
  }
  void AppendToStored(const std::string& key, const std::string& bytes) {
    const std::string id = DerivedId("peer/" + key);
    world_.Write([&](Transaction& tx) {
      if (GetParam()) {
        auto secret = std::make_shared<pb::Secret>(*tx.Get<pb::Secret>(id));
        secret->mutable_spec()->mutable_data()->append(bytes);
        return tx.Update(std::move(secret));
      }
      auto resource = std::make_shared<pb::Resource>(*tx.Get<pb::Resource>(id));
      resource->mutable_payload()->mutable_value()->append(bytes);
      return tx.Update(std::move(resource));
    });
  }

  fakes::World world_;
  const Records<pb::Peer> peers_{Kind()};
};

TEST_P(RecordsTest, KeepsRecordsWithinTheirLimits) {
  EXPECT_EQ(Put("b", "1"), Code::kOk);
  EXPECT_NE(Put("B", "other"), Code::kOk);
  EXPECT_EQ(Put("a", "2"), Code::kOk);
  EXPECT_EQ(Put("c", "3"), Code::kResourceExhausted);
  EXPECT_EQ(Put("a", std::string(50, 'x')), Code::kResourceExhausted);
  EXPECT_EQ(Put("a", "4"), Code::kOk);
  EXPECT_THAT(peers_.Keys(*world_.view()), ElementsAre("a", "b"));
  EXPECT_EQ(Get("a").addr() + Get("b").addr() + Get("B").addr(), "41");
  EXPECT_EQ(world_.view()->Count(Table::kResource), GetParam() ? 0U : 2U);
  const Index before = world_.view()->index();
  Put("a", "4");
  EXPECT_EQ(world_.view()->index(), before);
}

TEST_P(RecordsTest, FieldsOfALaterVersionStay) {
  Put("a", "1");
  const std::string field_15 = "z\x03new";
  AppendToStored("a", field_15);
  Put("a", "2");
  EXPECT_THAT(Get("a").SerializeAsString(), testing::EndsWith("2" + field_15));
}

TEST_P(RecordsTest, AnUnreadableRecordIsReportedAndKept) {
  Put("a", "1");
  Put("b", "2");
  std::vector<Problem> problems;
  CheckFn check = peers_.Unreadable();
  check(*world_.view(), {}, &problems);
  AppendToStored("a", "\xff");
  EXPECT_EQ(Put("a", "3"), Code::kDataLoss);
  EXPECT_EQ(peers_.List(*world_.view()).size(), 1U);
  check(*world_.view(), {}, &problems);
  EXPECT_THAT(problems, ElementsAre(testing::Field(&Problem::name, "peer/a")));
  world_.Write([this](Transaction& tx) { return peers_.Remove(tx, "a"); });
  EXPECT_EQ(Put("a", "3"), Code::kOk);
}

INSTANTIATE_TEST_SUITE_P(PlainAndSecret, RecordsTest, testing::Bool());

}  // namespace
}  // namespace swarm::kit
