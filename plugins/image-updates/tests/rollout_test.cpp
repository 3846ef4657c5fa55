#include "rollout.h"

#include <gtest/gtest.h>

#include <string>

namespace swarm::image_updates {
namespace {

const std::string kOld = "sha256:" + std::string(64, 'a');
const std::string kNew = "sha256:" + std::string(64, 'b');

pb::Service Following(const std::string& image) {
  pb::Service service;
  service.mutable_meta()->mutable_version()->set_index(7);
  service.mutable_spec_version()->set_index(3);
  auto* spec = service.mutable_spec();
  (*spec->mutable_annotations()->mutable_labels())["swarm.image-updates"] = "true";
  spec->mutable_replicated();
  spec->mutable_task()->mutable_container()->set_image(image);
  spec->mutable_task()->mutable_container()->mutable_pull_options()->set_registry_auth("login");
  return service;
}

TEST(Rollout, FollowsTagsOfServicesWithTheLabel) {
  pb::Service service = Following("app:v1@" + kOld);
  EXPECT_EQ(FollowedBy(service), (Image{"app:v1", "login"}));
  service.mutable_spec()->mutable_task()->mutable_container()->set_image("app@" + kOld);
  EXPECT_FALSE(FollowedBy(service)) << "it has no tag";
  service.mutable_spec()->mutable_task()->mutable_container()->set_image("no image");
  EXPECT_FALSE(FollowedBy(service));
  service = Following("app");
  service.mutable_spec()->mutable_replicated_job();
  EXPECT_FALSE(FollowedBy(service)) << "a job runs once";
  service = Following("app");
  (*service.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.image-updates"] =
      "false";
  EXPECT_FALSE(FollowedBy(service));
}

TEST(Rollout, PinsAsAClientDoes) {
  pb::Service service = Following("app:v1@" + kOld);
  service.mutable_update_status()->set_state(pb::UpdateStatus::COMPLETED);
  const Image image = *FollowedBy(service);
  EXPECT_FALSE(IsDue(service, image, kOld));
  ASSERT_TRUE(IsDue(service, image, kNew));
  Pin(kNew, &service);
  EXPECT_EQ(service.spec().task().container().image(), "app:v1@" + kNew);
  EXPECT_EQ(service.previous_spec().task().container().image(), "app:v1@" + kOld);
  EXPECT_EQ(service.spec_version().index(), 7U);
  EXPECT_EQ(service.previous_spec_version().index(), 3U);
  EXPECT_FALSE(service.has_update_status());
  EXPECT_FALSE(IsDue(service, image, kNew));
}

// Otherwise a bad image would be rolled out and back forever.
TEST(Rollout, DoesNotRetryADigestThatWasRolledBack) {
  pb::Service service = Following("app:v1@" + kOld);
  const Image image = *FollowedBy(service);
  Pin(kNew, &service);
  service.mutable_spec()->Swap(service.mutable_previous_spec());
  EXPECT_FALSE(IsDue(service, image, kNew));
  const std::string next = "sha256:" + std::string(64, 'c');
  EXPECT_TRUE(IsDue(service, image, next));
  Pin(next, &service);
  EXPECT_FALSE(service.spec().annotations().labels().contains("swarm.image-updates.tried"));
}

TEST(Rollout, WaitsForTheUpdateThatIsUnderWay) {
  pb::Service service = Following("app:v1@" + kOld);
  const Image image = *FollowedBy(service);
  for (const auto state : {pb::UpdateStatus::UPDATING, pb::UpdateStatus::ROLLBACK_STARTED,
                           pb::UpdateStatus::ROLLBACK_PAUSED}) {
    service.mutable_update_status()->set_state(state);
    EXPECT_FALSE(IsDue(service, image, kNew)) << state;
  }
  service.mutable_update_status()->set_state(pb::UpdateStatus::PAUSED);
  EXPECT_TRUE(IsDue(service, image, kNew)) << "a newer image may be the remedy";
}

}  // namespace
}  // namespace swarm::image_updates
