// Tests the answers that other plugins get through the role data-catalog/1.
#include "swarm/times.h"
#include "volume_world.h"

namespace swarm::local_volumes {
namespace {

class VolumeCatalogTest : public LocalVolumesTest {
 protected:
  void SetUp() override {
    LocalVolumesTest::SetUp();
    AddOnN1("db", {"data"});
    Add("web", 1, {});
    Report("n1", {Listed("data")});
  }
  bool HasData(const std::string& service) {
    return catalog_.HasData(world_.Service(service)->spec(), *world_.view());
  }
  void EditCopy(const std::function<void(Copy&)>& edit) {
    world_.Write([&edit](Transaction& tx) {
      Copy copy = FindCopies(tx, Named("data")).at(0);
      edit(copy);
      return PutCopy(tx, copy);
    });
  }
};

TEST_F(VolumeCatalogTest, OnlyAServiceWithALocalOrAClusterVolumeHasData) {
  EXPECT_TRUE(HasData("db"));
  EXPECT_FALSE(HasData("web"));
  pb::ServiceSpec spec = world_.Service("web")->spec();
  spec.mutable_task()->mutable_container()->add_mounts()->set_type(pb::Mount::CLUSTER);
  EXPECT_TRUE(catalog_.HasData(spec, *world_.view()));
}

TEST_F(VolumeCatalogTest, ARetainedCopyDoesNotCountAsAVolume) {
  EXPECT_TRUE(catalog_.HasVolume("data", *world_.view()));
  EXPECT_FALSE(catalog_.HasVolume("other", *world_.view()));
  EditCopy([](Copy& copy) { copy.set_state(Copy::SET_ASIDE); });
  EXPECT_FALSE(catalog_.HasVolume("data", *world_.view()));
}

TEST_F(VolumeCatalogTest, FindsAnAnonymousVolumeByItsPath) {
  EXPECT_FALSE(catalog_.HasAnonymousVolume("db", "/var/lib/db", *world_.view()));
  EditCopy([](Copy& copy) { copy.mutable_volume()->mutable_slot()->set_target("/var/lib/db"); });
  EXPECT_TRUE(catalog_.HasAnonymousVolume("db", "/var/lib/db", *world_.view()));
  EXPECT_FALSE(catalog_.HasAnonymousVolume("db", "/logs", *world_.view()));
}

TEST_F(VolumeCatalogTest, KnowsWhenTheDataOfAServiceWasReplaced) {
  const WallTime restored = WallTime() + std::chrono::hours(2);
  const WallTime earlier = restored - std::chrono::hours(1);
  EXPECT_FALSE(catalog_.WasReplacedSince("db", earlier, *world_.view()));
  EditCopy([restored](Copy& copy) { SetTimestamp(restored, copy.mutable_refilled_at()); });
  EXPECT_TRUE(catalog_.WasReplacedSince("db", earlier, *world_.view()));
  EXPECT_FALSE(catalog_.WasReplacedSince("db", restored, *world_.view()));
  EXPECT_FALSE(catalog_.WasReplacedSince("web", earlier, *world_.view()));
}

}  // namespace
}  // namespace swarm::local_volumes
