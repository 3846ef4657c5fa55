// Images that the engine gets from the cluster, and the progress of pulls.
#include <string>
#include <vector>

#include "controller_fixture.h"
#include "model/service.h"
#include "registry/node_settings.h"
#include "swarm/progress.h"

namespace swarm::executor_docker {
namespace {

// Each image archive consists only of the text "TAG ID", which the fake engine accepts.
class FakeArchives final : public images::Archives {
 public:
  std::shared_ptr<void> Pin(swarmd::v1::PinImageRequest request,
                            Function<void(swarmd::v1::PinImageResponse)> done) noexcept override {
    if (!request.digest().empty()) offers.push_back(std::move(request));
    done(pin);
    return nullptr;
  }
  void Find(images::ImageRequest,
            Function<void(Result<images::KnownImage>)> done) noexcept override {
    done(known);
  }
  std::shared_ptr<void> Export(images::ImageRequest, std::string tag, Function<void(std::string)>,
                               Function<void(Result<images::Archive>)> done) noexcept override {
    std::shared_ptr<File> file = files->Open("/archive", {OpenMode::kCreate}).value();
    EXPECT_TRUE(file->Truncate(0).ok() && file->Write(0, tag + " " + known->id).ok());
    failure.ok() ? done(images::Archive{known->id, file}) : done(failure);
    return nullptr;
  }

  FileSystem* files = nullptr;
  Result<images::KnownImage> known = Status(Code::kNotFound, "none");
  Status failure;
  swarmd::v1::PinImageResponse pin;
  std::vector<swarmd::v1::PinImageRequest> offers;
};

struct FakeRegistries final : registry::NodeSettings {
  const registry::ClientOptions& options() const noexcept override { return client; }
  const std::string& authorities() const noexcept override { return pem; }
  registry::ClientOptions client;
  std::string pem;
};

class ClusterImagesTest : public ControllerFixture {
 protected:
  ClusterImagesTest() {
    archives_.files = &rig.sim().AddMachine("images").runtime().files();
    rig.archives = &archives_;
    rig.registries = &registries_;
    rig.Restart();
  }

  Controller& ControlWith(const std::string& id, const std::string& image) {
    return Control(TaskOf(id, "forever", [&](pb::Task& task) {
      task.mutable_spec()->mutable_container()->set_image(image);
    }));
  }
  Status Prepare(const std::string& id, const std::string& image = "app:1") {
    return Run(ControlWith(id, image), &Controller::Prepare).status;
  }

  FakeArchives archives_;
  FakeRegistries registries_;
};

TEST_F(ClusterImagesTest, ALoadedImageIsHandedOverOnceAndNeverPulled) {
  archives_.known = images::KnownImage{"old", true};
  const Pending first = Begin(ControlWith("t1", "app:1"), &Controller::Prepare);
  const Pending second = Begin(ControlWith("t2", "app:1"), &Controller::Prepare);
  EXPECT_EQ(Await(first).status, Status::Ok());
  EXPECT_EQ(Await(second).status, Status::Ok());
  EXPECT_EQ(Calls("POST /images/load"), 1);
  archives_.known = images::KnownImage{"new", true};
  EXPECT_EQ(Prepare("t3"), Status::Ok());
  EXPECT_EQ(engine().image_ids["app:1"], "new");
  EXPECT_EQ(Calls("POST /images/create"), 0);
}

TEST_F(ClusterImagesTest, AnImageIsLoadedOnceEvenIfTheEngineGivesItAnotherId) {
  archives_.known = images::KnownImage{"id", true};
  engine().id_prefix = "manifest-of-";
  EXPECT_EQ(Prepare("t1"), Status::Ok());
  EXPECT_EQ(Prepare("t2"), Status::Ok());
  EXPECT_EQ(Calls("POST /images/load"), 1);
}

TEST_F(ClusterImagesTest, TheClustersPulledImageServesOnlyIfRegistryAndEngineLackIt) {
  archives_.known = images::KnownImage{"id", false};
  EXPECT_EQ(Prepare("t1", "busybox"), Status::Ok());
  engine().registry.clear();
  EXPECT_EQ(Prepare("t2", "busybox"), Status::Ok());
  EXPECT_EQ(Calls("POST /images/load"), 0);
  EXPECT_EQ(Prepare("t3"), Status::Ok());
  const std::string digits(64, 'a');
  EXPECT_EQ(Prepare("t4", "app:1@sha256:" + digits), Status::Ok());
  EXPECT_EQ(engine().OfTask("t4")->body["Image"], "app:sha256-" + digits);
}

TEST_F(ClusterImagesTest, AJobThatAsksForAPullDoesNotFallBackOnTheEnginesImage) {
  engine().images.insert("app:1");
  engine().registry.clear();
  const auto prepare = [this](const std::string& id, const std::string& renewal) {
    Controller& controller = Control(TaskOf(id, "forever", [&](pb::Task& task) {
      task.mutable_spec()->mutable_container()->set_image("app:1");
      task.mutable_job_iteration();
      auto& labels = *task.mutable_service_annotations()->mutable_labels();
      option::kRunOf.Set(&labels, "web");
      option::kImageRenewal.Set(&labels, renewal);
    }));
    return Run(controller, &Controller::Prepare).status;
  };
  EXPECT_FALSE(prepare("t1", "registry 1").ok());
  EXPECT_EQ(Calls("POST /images/create"), 1);
  EXPECT_EQ(Calls("POST /containers/create"), 0);
  EXPECT_EQ(prepare("t2", "node 1"), Status::Ok());
}

TEST_F(ClusterImagesTest, APinnedTagIsNotPulledAgain) {
  const std::string first = "sha256:" + std::string(64, 'a');
  engine().images.insert("app:1");
  engine().image_ids["app:1"] = first;
  EXPECT_EQ(Prepare("t1"), Status::Ok());
  ASSERT_EQ(archives_.offers.size(), 1U);
  EXPECT_EQ(archives_.offers[0].digest(), first);
  archives_.pin.set_digest(first);
  archives_.pin.set_service("web");
  EXPECT_EQ(Prepare("t2"), Status::Ok());
  EXPECT_EQ(engine().OfTask("t2")->body["Image"], "app:1");
  EXPECT_EQ(Calls("POST /images/create"), 1);

  engine().image_ids["app:1"] = "sha256:" + std::string(64, 'b');
  EXPECT_THAT(Prepare("t3").message(), HasSubstr("`swarmctl service update --pull web`"));
  engine().images.insert(first);
  EXPECT_EQ(Prepare("t4"), Status::Ok());
  EXPECT_EQ(engine().OfTask("t4")->body["Image"], first);
}

TEST_F(ClusterImagesTest, ATagIsPulledOnlyIfTheLeaderAllowsIt) {
  engine().images.insert("app:1");
  archives_.pin.set_prefers_own(true);
  EXPECT_EQ(Prepare("t1"), Status::Ok());
  archives_.pin.set_never_pulls(true);
  EXPECT_THAT(Prepare("t2", "app:2").message(), HasSubstr("pull_policy forbids a pull"));
  EXPECT_EQ(Calls("POST /images/create"), 0);
}

TEST_F(ClusterImagesTest, AContainerGetsItsSlotsHostnameUnlessItMountsTheEnginesSocket) {
  for (const std::string source : {"/srv", "/var/run/docker.sock"}) {
    const std::string id = source == "/srv" ? "t1" : "t2";
    Controller& controller = Control(TaskOf(id, "forever", [&](pb::Task& task) {
      (*task.mutable_annotations()->mutable_labels())["swarm.hostname"] = "0123456789ab";
      pb::Mount& mount = *task.mutable_spec()->mutable_container()->add_mounts();
      mount.set_source(source);
      mount.set_target(source);
    }));
    EXPECT_EQ(Run(controller, &Controller::Prepare).status, Status::Ok());
    EXPECT_EQ(engine().OfTask(id)->body.value("Hostname", ""), id == "t1" ? "0123456789ab" : "");
  }
}

TEST_F(ClusterImagesTest, TheErrorHasBothReasonsIfPullAndClusterFail) {
  archives_.known = images::KnownImage{"id", false};
  archives_.failure = {Code::kUnavailable, "no node has it"};
  const StepResult result = Run(ControlWith("t1", "app:1"), &Controller::Prepare);
  EXPECT_FALSE(result.temporary);
  EXPECT_THAT(result.status.message(), HasSubstr("manifest unknown"));
  EXPECT_THAT(result.status.message(), HasSubstr("no node has it"));
}

TEST_F(ClusterImagesTest, AFailedPullIsRepeatedWithTheNodesLogin) {
  registries_.client.find_login = [](const std::string& host,
                                     Function<void(Result<registry::Login>)> done) {
    done(registry::Login{"node", host, "", ""});
  };
  EXPECT_THAT(Prepare("t1", "r.test/app").message(), HasSubstr("with this node's login"));
  ASSERT_EQ(engine().auths.size(), 2U);
  EXPECT_EQ(registry::ParseServiceLogin(engine().auths[1])->password, "r.test");
}

TEST_F(ClusterImagesTest, APullReportsItsProgress) {
  engine().pull_time = 3s;
  engine().pull_repeats = 100ms;
  Controller& controller = ControlWith("t1", "busybox");
  std::vector<std::string> reports;
  dynamic_cast<ProgressSource&>(controller).SetProgressHandler([&reports](std::string text) {
    reports.push_back(std::move(text));
  });
  EXPECT_EQ(Run(controller, &Controller::Prepare).status, Status::Ok());
  EXPECT_THAT(reports, testing::ElementsAre("pulling busybox: 0 of 1 layers, 0 MB"));
  Close(controller);
}

}  // namespace
}  // namespace swarm::executor_docker
