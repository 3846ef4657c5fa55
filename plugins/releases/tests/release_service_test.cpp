// The component batches its writes. These tests check that no answer depends on their timing. The
// "needs" of releases are the images, secrets and configs that must be kept for a rollback.
#include <gmock/gmock.h>

#include <chrono>
#include <optional>
#include <string>

#include "fakes/router.h"
#include "fakes/world.h"
#include "records.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_releases;

namespace swarm::releases {
namespace {

// The parameter is the time between two updates, in milliseconds.
class ReleaseServiceTest : public testing::TestWithParam<int> {
 protected:
  ReleaseServiceTest() {
    world_.context().router_part = &router_;
    world_.AddCluster();
    world_.Start(swarm_plugin_releases, {{"keep", "3"}});
    for (const char* stack : {"a", "b"}) {
      world_.AddService(stack, 1, [stack](pb::Service& service) {
        auto& labels = *service.mutable_spec()->mutable_annotations()->mutable_labels();
        labels["com.docker.stack.namespace"] = stack;
      });
    }
    world_.sim().RunFor(std::chrono::seconds(1));
  }

  // Release N gets the image "N".
  void UpdateUpTo(int release) {
    for (int number = 2; number <= release; ++number) {
      world_.sim().RunFor(std::chrono::milliseconds(GetParam()));
      for (const char* service : {"a", "b"}) {
        world_.UpdateService(service, [number](pb::ServiceSpec& spec) {
          spec.mutable_task()->mutable_container()->set_image(std::to_string(number));
        });
      }
    }
  }

  template <class Response>
  Response Ask(const std::string& method, Payload request = {}) {
    std::optional<Result<Payload>> answer;
    router_.Call(std::make_shared<fakes::MemoryCall>("/swarmd.v1.Releases/" + method, Identity(),
                                                     Listener::kLocal),
                 std::move(request), [&answer](Result<Payload> got) { answer = std::move(got); });
    EXPECT_TRUE(world_.Until([&] { return answer.has_value(); }));
    return *answer.value().value().template As<Response>().value();
  }

  fakes::MemoryRouter router_;
  fakes::World world_;
};

TEST_P(ReleaseServiceTest, TheNeedsCoverEveryEarlierUpdate) {
  UpdateUpTo(7);
  const auto answer = Ask<api::ListReleaseNeedsResponse>("ListReleaseNeeds");
  ASSERT_EQ(answer.needs_size(), 2);
  for (const api::ReleaseNeeds& needs : answer.needs()) {
    EXPECT_THAT(needs.images(), testing::ElementsAre("5", "6", "7")) << needs.stack();
  }
}

TEST_P(ReleaseServiceTest, ANewReleaseIsStoredAtOnce) {
  UpdateUpTo(7);
  EXPECT_EQ(ReadReleases(*world_.view(), "a").back().number(), 7U);
}

TEST_P(ReleaseServiceTest, TheHistoryCoversEveryEarlierUpdate) {
  UpdateUpTo(7);
  api::ListReleasesRequest request;
  request.set_stack("a");
  const auto answer = Ask<api::ListReleasesResponse>("ListReleases", Payload::Of(request));
  ASSERT_EQ(answer.releases_size(), 3);
  EXPECT_EQ(answer.releases(2).number(), 7U);
}

TEST_P(ReleaseServiceTest, AReleaseThatCannotBeStoredKeepsItsNeeds) {
  // Block the second releases with other objects whose names differ only in letter case.
  world_.Write([](Transaction& tx) -> Status {
    SWARM_ASSIGN_OR_RETURN(const auto first, tx.Find<pb::Resource>(By::NamePrefix("release-")));
    for (const auto& record : first) {
      auto other = std::make_shared<pb::Resource>();
      other->set_id("other-" + record->id());
      other->set_kind(record->kind());
      *other->mutable_annotations() = record->annotations();
      other->mutable_annotations()->mutable_name()->back() = '2';
      other->mutable_annotations()->mutable_name()->front() = 'R';
      SWARM_RETURN_IF_ERROR(tx.Create(std::move(other)));
    }
    return Status::Ok();
  });
  UpdateUpTo(3);
  const auto answer = Ask<api::ListReleaseNeedsResponse>("ListReleaseNeeds");
  ASSERT_EQ(ReadReleases(*world_.view(), "a").size(), 1U);
  ASSERT_EQ(answer.needs_size(), 2);
  for (const api::ReleaseNeeds& needs : answer.needs()) {
    EXPECT_THAT(needs.images(), testing::ElementsAre("2", "3", "image")) << needs.stack();
  }
}

INSTANTIATE_TEST_SUITE_P(Pauses, ReleaseServiceTest, testing::Values(0, 90, 600));

}  // namespace
}  // namespace swarm::releases
