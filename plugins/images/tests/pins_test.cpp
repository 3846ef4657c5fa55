// Tests which digest the leader gives a task, and when it lets a tag be resolved again.
#include <fakes/world.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "constraint/needs.h"
#include "kit/caller.h"
#include "model/options.h"
#include "pin_keeper.h"
#include "pin_rules.h"
#include "registry/reference.h"
#include "service/image_pins.h"
#include "service/image_renewal.h"
#include "service/release_records.h"
#include "service/released_image.h"

namespace swarm::image_sharing {
namespace {

using Origin = api::PinImageRequest::Origin;

class KeeperLogic final : public ComponentLogic {
 public:
  KeeperLogic(ComponentContext& context, PinKeeper::Parts parts)
      : keeper(context, std::move(parts)) {}
  void Begin(const ViewPtr& view) override { keeper.Begin(*view); }
  void OnCommit(const Commit& commit) override {
    for (const Event& event : commit.events) keeper.OnService(event);
  }

  PinKeeper keeper;
};

// Images are named by their contents, such as "v1". The names of managers begin with "m".
class PinsTest : public testing::Test {
 protected:
  PinsTest() {
    world_.AddCluster();
    world_.AddService("web", 1, [](pb::Service& service) {
      auto& labels = *service.mutable_spec()->mutable_annotations()->mutable_labels();
      labels[access::kStackLabel] = "shop";
    });
    Lead();
  }
  ~PinsTest() override { world_.Stop(); }

  void Lead() {
    world_.Stop();
    world_.Start({"pins", {Table::kService}}, [this](ComponentContext& context) {
      PinKeeper::Parts parts{
          [this](const std::string&) { return known_ ? &*known_ : nullptr; },
          [this](const pb::ContainerSpec& task, Function<void(std::string)> done) {
            const bool names_digest = task.image().contains('@');
            done(Digest(names_digest ? once_in_registry_ : in_registry_));
          }};
      auto logic = std::make_unique<KeeperLogic>(context, std::move(parts));
      keeper_ = &logic->keeper;
      return logic;
    });
  }
  std::string Digest(const std::string& content) {
    if (content.empty()) return "";
    contents_[registry::DigestOf(content)] = content;
    return registry::DigestOf(content);
  }
  void SetKnown(const std::string& content, bool loaded) {
    known_.emplace();
    known_->set_digest(Digest(content));
    known_->set_loaded(loaded);
  }
  void Update(const std::function<void(pb::TaskSpec&)>& edit) {
    world_.UpdateService("web", [&](pb::ServiceSpec& spec) { edit(*spec.mutable_task()); });
  }
  void SetImage(const std::string& image) {
    Update([&](pb::TaskSpec& task) { task.mutable_container()->set_image(image); });
  }
  void Force() {
    Update([](pb::TaskSpec& task) { task.set_force_update(task.force_update() + 1); });
  }
  void Renew(const std::string& service = "web",
             services::ImageOrigin origin = services::ImageOrigin::kRegistry) {
    world_.UpdateService(service, [origin](pb::ServiceSpec& spec) {
      spec.mutable_task()->set_force_update(spec.task().force_update() + 1);
      services::AskForRenewal({origin, WallTime()}, &spec);
    });
  }
  std::string AddTask(const std::string& node, const std::string& service_id = "web") {
    const fakes::ServicePtr service = world_.Service(service_id);
    std::string id = "task" + std::to_string(++tasks_);
    world_.AddTask(id, service_id, [&](Task& task) {
      task.node_id = node;
      task.spec = std::make_shared<pb::TaskSpec>(service->spec().task());
      task.service_annotations = std::make_shared<pb::Annotations>(service->spec().annotations());
      task.spec_version = service->spec_version().index();
      task.desired_state = pb::SHUTDOWN;
    });
    return id;
  }
  // Sends a Pin request. Returns the content of the image that the leader names, or "".
  std::string Ask(const std::string& task, const std::string& found = "",
                  Origin origin = api::PinImageRequest::PULLED, bool runs = false) {
    api::PinImageRequest request;
    request.set_task_id(task);
    request.set_digest(Digest(found));
    request.set_origin(found.empty() ? api::PinImageRequest::UNKNOWN : origin);
    request.set_runs(runs);
    request.set_has_other_digests(has_other_digests_);
    request.set_has_engine(!tagged_.empty());
    request.set_tagged_id(Digest(tagged_));
    const std::string node = world_.GetTask(task)->node_id;
    std::optional<std::string> digest;
    keeper_->Pin(node, node.starts_with("m"), request, [&digest](const Result<Payload>& answer) {
      digest = answer.value().As<api::PinImageResponse>().value()->digest();
    });
    EXPECT_TRUE(world_.Until([&digest] { return digest.has_value(); }));
    return contents_[digest.value_or("")];
  }
  // Returns the content that a new task runs on a node where the tag resolves to `found`.
  std::string Start(const std::string& node, const std::string& found,
                    Origin origin = api::PinImageRequest::PULLED) {
    const std::string task = AddTask(node);
    std::string pinned = Ask(task);
    if (pinned.empty()) pinned = Ask(task, found, origin);
    return pinned.empty() ? found : pinned;
  }

  fakes::World world_;
  PinKeeper* keeper_ = nullptr;
  std::optional<api::Image> known_;
  std::string in_registry_;
  std::string once_in_registry_;  // it has lost its tag
  std::string tagged_;            // in the Docker Engine of the node that asks, if it has one
  bool has_other_digests_ = false;
  std::map<std::string, std::string> contents_;  // by digest
  int tasks_ = 0;
};

TEST_F(PinsTest, TasksThatResolveTheTagAtTheSameTimeRunOneImage) {
  const std::string first = AddTask("m1");
  const std::string second = AddTask("m2");
  EXPECT_EQ(Ask(first) + Ask(second), "");
  EXPECT_EQ(Ask(first, "v1"), "");
  EXPECT_EQ(Ask(second, "v2"), "v1");
  Lead();
  EXPECT_EQ(Start("w1", "v2"), "v1");
}

TEST_F(PinsTest, OnlyAChangedImageOrARenewalResolvesTheTagAgain) {
  EXPECT_EQ(Start("m1", "v1"), "v1");
  Update([](pb::TaskSpec& task) { task.mutable_container()->add_env("A=b"); });
  EXPECT_EQ(Start("m1", "v2"), "v1");
  world_.UpdateService("web", [](pb::ServiceSpec& spec) {
    (*spec.mutable_annotations()->mutable_labels())["swarm.privileged"] = "true";
    spec.mutable_task()->set_force_update(1);
  });
  EXPECT_EQ(Start("m1", "v2"), "v1") << "an update that is forced only for a label keeps the image";
  Force();
  EXPECT_EQ(Start("m1", "v2"), "v1") << "so does a restart";
  Renew();
  EXPECT_EQ(Start("m1", "v2"), "v2");
  Force();
  EXPECT_EQ(Start("m1", "v3"), "v2");
  EXPECT_EQ(Start("m1", "v2"), "v2");
  SetImage("other");
  EXPECT_EQ(Start("m1", "x"), "x");
  SetImage("image");
  EXPECT_EQ(Start("m1", "v3"), "v3");
  world_.RemoveService("web");
  EXPECT_TRUE(services::kImagePins.Keys(*world_.view()).empty());
}

TEST_F(PinsTest, ASlotKeepsItsImageIfFailedUpdatesDidNotReachIt) {
  const std::string old = AddTask("m1");
  world_.EditTask(old, [](Task& task) { task.desired_state = pb::RUNNING; });
  Ask(old, "v1");
  for (const char* broken : {"a", "b", "c"}) {
    SetImage(broken);
    EXPECT_EQ(Start("m1", broken), broken);
  }
  EXPECT_EQ(Ask(old), "v1");
  SetImage("image");
  EXPECT_EQ(Start("m1", "v2"), "v1") << "the old slot is up to date again, and is not replaced";
}

TEST_F(PinsTest, TheRollbackOfAServiceReturnsToItsImage) {
  Start("m1", "v1");
  Renew();
  Start("m1", "v2");
  world_.Write([](Transaction& tx) {
    auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("web"));
    service->mutable_spec()->Swap(service->mutable_previous_spec());
    service->mutable_update_status()->set_state(pb::UpdateStatus::ROLLBACK_STARTED);
    return tx.Update(std::move(service));
  });
  EXPECT_EQ(Start("m1", "v3"), "v1");
}

TEST_F(PinsTest, ARollbackPastFailedVersionsGetsTheImageThatLastRan) {
  Start("m1", "v1");
  api::ServiceVersions versions;
  *versions.add_specs() = world_.Service("web")->spec();
  world_.Write([&](Transaction& tx) { return services::kVersions.Put(tx, "web", versions); });
  for (const char* broken : {"a", "b"}) {
    SetImage(broken);
    Start("m1", broken);
  }
  SetImage("image");
  EXPECT_EQ(Start("m1", "v2"), "v1");
  Renew();
  EXPECT_EQ(Start("m1", "v2"), "v2");
}

TEST_F(PinsTest, TheRollbackOfAStackGivesTheDigestOfItsTargetOnce) {
  Start("m1", "v2");
  const auto save = [this](std::uint64_t number, const api::Release& release) {
    world_.Write([&](Transaction& tx) {
      return services::kReleases.Put(tx, services::ReleaseKey("shop", number), release);
    });
  };
  api::Release target;
  *(*target.mutable_services())["web"].mutable_spec() = world_.Service("web")->spec();
  (*target.mutable_services())["web"].set_image_digest(Digest("v1"));
  save(9, target);
  api::Release rollback;
  rollback.set_origin(api::Release::ROLLBACK);
  rollback.set_target(9);
  rollback.add_to_write("web");
  save(11, rollback);
  Force();
  rollback.clear_to_write();
  *(*rollback.mutable_services())["web"].mutable_spec() = world_.Service("web")->spec();
  (*rollback.mutable_services())["web"].set_changed(true);
  save(11, rollback);
  EXPECT_EQ(Start("m1", "v3"), "v1");
  Renew();
  EXPECT_EQ(Start("m1", "v3"), "v3");

  rollback.add_to_write("web");
  save(11, rollback);
  Update([](pb::TaskSpec& task) {
    task.mutable_container()->add_mounts()->set_source("/");
    task.set_force_update(task.force_update() + 1);
  });
  EXPECT_EQ(Start("m1", "v4"), "v3") << "the old image must not get rights that it never had";
}

TEST_F(PinsTest, TheRollbackOfAStackReturnsEachEngineToItsOwnImage) {
  constexpr Origin kBuilt = api::PinImageRequest::NODE;
  const auto image = [this] {
    return services::ImageToRelease(*world_.view(), *world_.Service("web"));
  };
  Start("m1", "good", kBuilt);
  Start("w1", "also good", kBuilt);
  const std::string good = image();
  api::Release target;
  *(*target.mutable_services())["web"].mutable_spec() = world_.Service("web")->spec();
  (*target.mutable_services())["web"].set_image_digest(good);
  Renew("web", services::ImageOrigin::kNode);
  EXPECT_EQ(Start("m1", "bad", kBuilt), "bad");
  EXPECT_FALSE(services::IsSameReleasedImage(image(), good));
  api::Release rollback;
  rollback.set_origin(api::Release::ROLLBACK);
  rollback.set_target(1);
  rollback.add_to_write("web");
  world_.Write([&](Transaction& tx) {
    SWARM_RETURN_IF_ERROR(services::kReleases.Put(tx, services::ReleaseKey("shop", 1), target));
    return services::kReleases.Put(tx, services::ReleaseKey("shop", 3), rollback);
  });
  Force();
  EXPECT_EQ(Start("m1", "bad", kBuilt), "good");
  EXPECT_EQ(Start("w1", "bad", kBuilt), "also good");
  EXPECT_EQ(Ask(AddTask("m2")), "") << "no node chooses the image of another";
}

// The stack "shop", whose services all have the tag of `web`.
class StackPinsTest : public PinsTest {
 protected:
  StackPinsTest() {
    world_.UpdateService(
        "web", [](pb::ServiceSpec& spec) { spec.mutable_annotations()->set_name("shop_web"); });
  }
  void Add(const std::string& id, bool is_job, bool renews = false) {
    world_.AddService(id, 1, [&](pb::Service& service) {
      pb::ServiceSpec& spec = *service.mutable_spec();
      spec.mutable_annotations()->set_name("shop_" + id);
      (*spec.mutable_annotations()->mutable_labels())[access::kStackLabel] = "shop";
      if (renews) services::AskForRenewal({services::ImageOrigin::kRegistry, WallTime()}, &spec);
      if (is_job) spec.mutable_replicated_job();
    });
  }
  std::string PinOfNextRun(const std::string& id) {
    world_.Write([&](Transaction& tx) {
      auto job = std::make_shared<pb::Service>(*tx.Get<pb::Service>(id));
      auto& iteration = *job->mutable_job_status()->mutable_job_iteration();
      iteration.set_index(iteration.index() + 1);
      return tx.Update(std::move(job));
    });
    return contents_[CurrentPins(*world_.view(), *world_.Service(id)).pins(0).digest()];
  }
  // Stores a deployment in which `web` ran the content.
  void SaveRelease(std::uint64_t number, const pb::ServiceSpec& web, const std::string& content) {
    api::Release release;
    release.set_stack("shop");
    release.set_number(number);
    release.set_origin(api::Release::DEPLOY);
    release.add_to_write("shop_site");
    *(*release.mutable_services())["shop_web"].mutable_spec() = web;
    (*release.mutable_services())["shop_web"].set_image_digest(Digest(content));
    world_.Write([&](Transaction& tx) {
      return services::kReleases.Put(tx, services::ReleaseKey("shop", number), release);
    });
  }
};

TEST_F(StackPinsTest, EachRunOfAJobHasTheImageOfItsStackUnlessItIsRenewed) {
  Start("m1", "v1");
  Add("job", true);
  EXPECT_EQ(PinOfNextRun("job"), "v1");
  Renew();
  Start("m1", "v2");
  EXPECT_EQ(PinOfNextRun("job"), "v2");
  SetImage("image:latest@" + Digest("v3"));
  EXPECT_EQ(PinOfNextRun("job"), "v3");
  Renew("job");
  EXPECT_EQ(CurrentPins(*world_.view(), *world_.Service("job")).pins(0).digest(), "");
  EXPECT_EQ(PinOfNextRun("job"), "v3");
  SetImage("other");
  Start("m1", "x");
  EXPECT_EQ(PinOfNextRun("job"), "v3") << "without a service of that tag, it keeps its image";
  world_.UpdateService("job", [](pb::ServiceSpec& spec) {
    services::AskForRenewal({services::ImageOrigin::kRegistry, WallTime()}, &spec);
  });
  EXPECT_EQ(PinOfNextRun("job"), "");
}

TEST_F(StackPinsTest, ANewServiceTakesTheImageOfItsStackOnce) {
  Add("worker", false);
  Start("m1", "v1");
  EXPECT_EQ(Ask(AddTask("w1", "worker")), "v1");
  Add("newest", false, true);
  EXPECT_EQ(Ask(AddTask("w1", "newest")), "");
  SaveRelease(1, world_.Service("web")->spec(), "v1");
  Renew();
  EXPECT_EQ(Start("m1", "v2"), "v2");
  EXPECT_EQ(Ask(AddTask("w1", "worker")), "v1");
  Add("job", true);
  EXPECT_EQ(PinOfNextRun("job"), "v2") << "of the stack's two images, a job gets the newer image";
}

TEST_F(StackPinsTest, ARenamedServiceKeepsItsImage) {
  for (const std::uint64_t number : {1U, 2U})
    SaveRelease(number, world_.Service("web")->spec(), "v1");
  world_.RemoveService("web");
  Add("site", false);
  EXPECT_EQ(Ask(AddTask("w1", "site")), "v1");
}

TEST_F(PinsTest, AnUnconfirmedDigestIsPinnedOnlyForItsWorker) {
  EXPECT_EQ(Start("w1", "forged"), "forged");
  EXPECT_EQ(Start("w1", "v2"), "forged");
  in_registry_ = "v1";
  EXPECT_EQ(Start("w2", "also forged"), "v1");
  EXPECT_EQ(Start("w3", "v2"), "v1");
}

TEST_F(PinsTest, AWorkersImageAppliesToAllOnceAManagerHasPulledItToo) {
  Start("w1", "v1");
  SetKnown("v1", false);
  EXPECT_EQ(Start("w2", "v2"), "v1");
}

TEST_F(PinsTest, ImagesThatWereBuiltOnEachEngineStayApart) {
  in_registry_ = "a stranger's";
  for (const std::string node : {"m1", "m2"}) {
    EXPECT_EQ(Start(node, "of " + node, api::PinImageRequest::NODE), "of " + node);
    EXPECT_EQ(Start(node, "rebuilt", api::PinImageRequest::NODE), "of " + node);
  }
}

TEST_F(PinsTest, ALoadedTagIsPinnedAtOnceAndFollowsOnlyAnAddedPlatform) {
  SetKnown("v1", true);
  EXPECT_EQ(Ask(AddTask("w1")), "v1");
  const api::Image before = *known_;
  SetKnown("v1 for two platforms", true);
  EXPECT_EQ(Ask(AddTask("w1")), "v1");
  known_->set_name("docker.io/library/image:latest");
  world_.Write([&](Transaction& tx) { return FollowExtendedTag(tx, before, *known_); });
  EXPECT_EQ(Ask(AddTask("w1")), "v1 for two platforms");
}

TEST_F(PinsTest, ATaskFromBeforeAnUpgradeKeepsItsImageAlthoughTheTagHasMoved) {
  in_registry_ = "17";
  SetKnown("17", false);
  EXPECT_EQ(Ask(AddTask("w1"), "15", api::PinImageRequest::UNKNOWN, true), "");
  EXPECT_EQ(Start("w1", "17"), "15");
  EXPECT_EQ(Ask(AddTask("m1"), "15", api::PinImageRequest::UNKNOWN, true), "");
  EXPECT_EQ(Start("w2", "17"), "15") << "a manager's digest applies to all nodes";
}

TEST_F(PinsTest, TheRegistryChoosesAmongTheDigestsOfAnEnginesImage) {
  has_other_digests_ = true;
  in_registry_ = "new index";
  EXPECT_EQ(Start("m1", "old index"), "new index");
  Renew();
  in_registry_ = "";
  Start("m1", "old index");
  EXPECT_EQ(Ask(AddTask("w1")), "old index");
}

TEST_F(PinsTest, AStackBeginsWithTheImageThatTheClusterOrTheEngineHas) {
  constexpr Origin kOld = api::PinImageRequest::UNKNOWN;
  in_registry_ = "newest";
  SetKnown("cached", false);
  EXPECT_EQ(Ask(AddTask("w1")), "cached");
  Renew("web", services::ImageOrigin::kNode);
  tagged_ = "engine's";
  EXPECT_EQ(Start("m1", "engine's", kOld), "engine's");
  EXPECT_EQ(Start("w1", "other", kOld), "engine's");
  Renew("web", services::ImageOrigin::kNode);
  once_in_registry_ = "worker's";
  EXPECT_EQ(Start("w1", "worker's", kOld), "worker's");
  EXPECT_EQ(Start("w2", "newest"), "worker's") << "a move keeps the image";
  Renew();
  EXPECT_EQ(Start("m1", "cached", kOld), "newest") << "a pull reaches a node that does not pull";
}

TEST_F(PinsTest, OnlyAUsersPullMovesTheTagOfAnEngine) {
  const auto noted = [this] {
    return contents_[PinOfNextTask(*world_.view(), *world_.Service("web")).tagged_ids().at("m1")];
  };
  tagged_ = "v1";
  Start("m1", "v1");
  tagged_ = "v2";
  Force();
  Start("m1", "v2");
  EXPECT_EQ(noted(), "v1");
  world_.AddService("other", 1);
  tagged_ = "v3";
  Ask(AddTask("m1", "other"), "v3");
  EXPECT_EQ(noted(), "v3");
}

TEST_F(PinsTest, DockerEnginesIgnorePins) {
  const auto has_such_a_node = [this](const std::string& release) {
    world_.Write([&](Transaction& tx) {
      auto node = std::make_shared<pb::Node>();
      node->set_id("n" + release);
      auto& labels = *node->mutable_description()->mutable_engine()->mutable_labels();
      if (!release.empty()) labels["swarm.agent-version"] = release;
      return tx.Create(std::move(node));
    });
    const bool found = HasNodeWithoutPins(*world_.view());
    world_.Write([&](Transaction& tx) { return tx.Delete(Table::kNode, "n" + release); });
    return found;
  };
  EXPECT_TRUE(has_such_a_node(""));
  EXPECT_FALSE(has_such_a_node("0.5.0"));
}

TEST_F(PinsTest, AOneOffCommandRunsTheImageOfItsService) {
  Start("m1", "v1");
  world_.AddService("run", 0, [](pb::Service& job) {
    job.mutable_spec()->mutable_replicated_job();
    option::kRunOf.Set(job.mutable_spec()->mutable_annotations()->mutable_labels(), "web");
  });
  EXPECT_EQ(Ask(AddTask("w1", "run")), "v1");
}

}  // namespace
}  // namespace swarm::image_sharing
