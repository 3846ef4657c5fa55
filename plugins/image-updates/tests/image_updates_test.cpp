// Tests the component in a small cluster, with the real orchestrator and a fake registry.
#include "image_updates.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <spdlog/logger.h>
#include <spdlog/sinks/ostream_sink.h>

#include <algorithm>
#include <functional>
#include <map>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "audit/recorder.h"
#include "base/encoding.h"
#include "fakes/world.h"
#include "swarm/admission.h"
#include "swarmd/v1/audit.pb.h"

extern "C" const swarm::PluginDescriptor swarm_plugin_image_updates;
extern "C" const swarm::PluginDescriptor swarm_plugin_orchestrator;

namespace swarm::image_updates {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;

std::string Digest(char c) { return "sha256:" + std::string(64, c); }

struct Tags {
  std::map<std::string, std::string> digests;  // by the URL's path
  std::string login;                           // the required Authorization header, if not empty
  std::map<std::string, int> statuses;         // HTTP statuses to return instead, by the URL's path
  bool down = false;
  std::vector<std::string> asked;  // URLs
};

class TagTable final : public http::Transport {
 public:
  explicit TagTable(Tags& tags) : tags_(tags) {}
  void Send(http::Request request, Function<void(Result<http::Reply>)> done) override {
    tags_.asked.push_back(request.url);
    if (tags_.down) return done(Status(Code::kUnavailable, "connection refused"));
    std::string authorization;
    for (const auto& [name, value] : request.headers) {
      if (name == "Authorization") authorization = value;
    }
    if (!tags_.login.empty() && authorization != tags_.login) {
      return done(http::Reply{401, {{"www-authenticate", "Basic realm=x"}}, ""});
    }
    const std::string path = request.url.substr(request.url.find("/v2/") + 4);
    if (tags_.statuses.contains(path)) return done(http::Reply{tags_.statuses[path], {}, ""});
    const auto found = tags_.digests.find(path);
    if (found == tags_.digests.end()) return done(http::Reply{404, {}, ""});
    done(http::Reply{200, {{"docker-content-digest", found->second}}, ""});
  }

 private:
  Tags& tags_;
};

class ImageUpdatesTest : public testing::Test {
 protected:
  void Start(Options options = {}) {
    options.interval = 5min;
    world_.context().log = Logger(std::make_shared<spdlog::logger>(
        "test", std::make_shared<spdlog::sinks::ostream_sink_st>(lines_)));
    world_.context().Provide<audit::Recorder>(audit::Recorder::kRole, recorded_);
    world_.Start({"image-updates", {Table::kService}}, [this, options](ComponentContext& context) {
      return std::make_unique<ImageUpdates>(context, world_.runtime().clock(), options,
                                            std::make_unique<TagTable>(tags_),
                                            automation::Author(world_.context(), "image-updates"));
    });
  }
  void AddService(const std::string& id, const std::string& image,
                  const std::function<void(pb::Service&)>& edit = {}) {
    world_.AddService(id, 2, [&](pb::Service& service) {
      (*service.mutable_spec()->mutable_annotations()->mutable_labels())["swarm.image-updates"] =
          "true";
      service.mutable_spec()->mutable_task()->mutable_container()->set_image(image);
      if (edit) edit(service);
    });
  }
  // Makes the service skip the present digest of h.example/app:v1.
  static void SkipDigest(pb::Service& service) {
    (*service.mutable_spec()
          ->mutable_annotations()
          ->mutable_labels())["swarm.image-updates.tried"] = "h.example/app:v1";
  }
  std::string ImageOf(const std::string& id) {
    return world_.Service(id)->spec().task().container().image();
  }
  bool UntilImage(const std::string& id, const std::string& image) {
    return world_.Until([&] { return ImageOf(id) == image; }, 20min);
  }

  struct Updates final : audit::Recorder {
    void Record(swarmd::v1::AuditRecord /*record*/) noexcept override { ADD_FAILURE(); }
    void RecordChange(audit::AutomaticChange update) noexcept override {
      all.push_back(std::move(update));
    }
    std::vector<audit::AutomaticChange> all;
  } recorded_;
  fakes::World world_;
  Tags tags_;
  std::ostringstream lines_;
};

TEST_F(ImageUpdatesTest, ANewDigestReachesTheTasks) {
  tags_.digests["app/manifests/v1"] = Digest('a');
  world_.AddCluster();
  world_.Start(swarm_plugin_orchestrator);
  world_.RunTasks();
  AddService("web", "h.example/app:v1@" + Digest('a'));
  Start();
  world_.sim().RunFor(20min);
  EXPECT_EQ(world_.Service("web")->spec_version().index(), 0U) << "nothing has changed";
  tags_.digests["app/manifests/v1"] = Digest('b');
  const std::string wanted = "h.example/app:v1@" + Digest('b');
  ASSERT_TRUE(UntilImage("web", wanted));
  EXPECT_TRUE(world_.Until(
      [&] {
        const auto running = world_.Running("web");
        return running.size() == 2 && std::all_of(running.begin(), running.end(), [&](auto& task) {
                 return task->spec->container().image() == wanted;
               });
      },
      10min));
}

TEST_F(ImageUpdatesTest, AfterASkippedDigestTheNextOneIsRolledOut) {
  tags_.digests["app/manifests/v1"] = Digest('b');
  AddService("plain", "h.example/app:v1", SkipDigest);
  AddService("behind", "h.example/app:v1@" + Digest('a'), SkipDigest);
  Start();
  world_.sim().RunFor(20min);
  world_.Stop();
  Start();
  world_.sim().RunFor(20min);
  EXPECT_EQ(ImageOf("plain"), "h.example/app:v1");
  EXPECT_EQ(ImageOf("behind"), "h.example/app:v1@" + Digest('a'));
  tags_.digests["app/manifests/v1"] = Digest('c');
  EXPECT_TRUE(UntilImage("plain", "h.example/app:v1@" + Digest('c')));
  EXPECT_TRUE(UntilImage("behind", "h.example/app:v1@" + Digest('c')));
}

TEST_F(ImageUpdatesTest, TheNextLeaderSkipsTheDigestIfTheRegistryWasDown) {
  tags_.digests["app/manifests/v1"] = tags_.digests["app/manifests/v2"] = Digest('b');
  tags_.down = true;
  AddService("web", "h.example/app:v1", SkipDigest);
  AddService("changed", "h.example/app:v1", SkipDigest);
  Start();
  world_.sim().RunFor(1s);
  world_.Stop();
  world_.UpdateService("changed", [](pb::ServiceSpec& spec) {
    spec.mutable_task()->mutable_container()->set_image("h.example/app:v2");
  });
  tags_.down = false;
  Start();
  world_.sim().RunFor(20min);
  EXPECT_EQ(ImageOf("web"), "h.example/app:v1");
  EXPECT_EQ(ImageOf("changed"), "h.example/app:v2@" + Digest('b'));
  tags_.digests["app/manifests/v1"] = Digest('c');
  EXPECT_TRUE(UntilImage("web", "h.example/app:v1@" + Digest('c')));
}

TEST_F(ImageUpdatesTest, AnUpdatingServiceAlsoSkipsTheDigest) {
  tags_.digests["app/manifests/v1"] = Digest('b');
  AddService("web", "h.example/app:v1", [](pb::Service& service) {
    service.mutable_update_status()->set_state(pb::UpdateStatus::UPDATING);
    SkipDigest(service);
  });
  Start();
  world_.sim().RunFor(20min);
  world_.Write([](Transaction& tx) {
    auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>("web"));
    service->clear_update_status();
    return tx.Update(std::move(service));
  });
  world_.sim().RunFor(20min);
  EXPECT_EQ(ImageOf("web"), "h.example/app:v1");
}

TEST_F(ImageUpdatesTest, ALoginIsShownOnlyToItsRegistry) {
  tags_.digests["app/manifests/v1"] = Digest('a');
  tags_.login = "Basic " + base::EncodeBase64("me:pw");
  const auto log_in = [](pb::Service& service) {
    auto& container = *service.mutable_spec()->mutable_task()->mutable_container();
    container.mutable_pull_options()->set_registry_auth(
        base::EncodeBase64(R"({"username":"me","password":"pw","serveraddress":"h.example"})"));
  };
  AddService("own", "h.example/app:v1", log_in);
  AddService("other", "other.example/app:v1", log_in);
  Start();
  world_.sim().RunFor(20min);
  EXPECT_EQ(ImageOf("own"), "h.example/app:v1@" + Digest('a'));
  EXPECT_EQ(ImageOf("other"), "other.example/app:v1");
}

TEST_F(ImageUpdatesTest, AnUpdateIsInTheAuditLogOnce) {
  const std::string first = "h.example/app:v1@" + Digest('a');
  const std::string second = "h.example/app:v1@" + Digest('b');
  tags_.digests["app/manifests/v1"] = Digest('b');
  AddService("web", first);
  AddService("current", second);
  Start();
  world_.sim().RunFor(1h);
  ASSERT_EQ(recorded_.all.size(), 1U);
  const audit::AutomaticChange& update = recorded_.all[0];
  EXPECT_EQ(update.action, "UpdateImage");
  EXPECT_EQ(update.reason, "the tag h.example/app:v1 has moved");
  EXPECT_EQ(update.before->spec().task().container().image(), first);
  EXPECT_EQ(update.after->spec().task().container().image(), second);
}

TEST_F(ImageUpdatesTest, ARefusedUpdateIsRecordedOnceAndMadeWhenTheRuleAllowsIt) {
  struct Rule final : Admission {
    Status Check(const ServiceRequest& /*request*/) noexcept override { return verdict; }
    Status verdict = {Code::kPermissionDenied, "it is not signed"};
  } rule;
  world_.context().Provide<Admission>(Admission::kRole, rule);
  tags_.digests["app/manifests/v1"] = Digest('b');
  AddService("web", "h.example/app:v1@" + Digest('a'));
  Start();
  world_.sim().RunFor(50min);
  EXPECT_EQ(ImageOf("web"), "h.example/app:v1@" + Digest('a'));
  ASSERT_EQ(recorded_.all.size(), 1U);
  EXPECT_EQ(recorded_.all[0].refusal, rule.verdict);
  rule.verdict = Status::Ok();
  EXPECT_TRUE(UntilImage("web", "h.example/app:v1@" + Digest('b')));
  world_.Stop();
}

// The service's own policy rolls the new image back, and the image is not tried again.
TEST_F(ImageUpdatesTest, AnImageThatFailsIsRolledOutOnce) {
  tags_.digests["app/manifests/v1"] = Digest('b');
  world_.AddCluster();
  world_.Start(swarm_plugin_orchestrator);
  world_.RunTasks(
      [](const Task& task) { return task.spec->container().image().ends_with(Digest('b')); });
  const std::string good = "h.example/app:v1@" + Digest('a');
  AddService("web", good, [](pb::Service& service) {
    auto* update = service.mutable_spec()->mutable_update();
    update->set_parallelism(1);
    update->set_failure_action(pb::UpdateConfig::ROLLBACK);
    update->mutable_monitor()->set_seconds(5);
    service.mutable_spec()->mutable_task()->mutable_restart()->mutable_delay()->set_seconds(1);
  });
  ASSERT_TRUE(world_.Until([&] { return world_.Running("web").size() == 2; }));
  Start();
  ASSERT_TRUE(world_.Until(
      [&] {
        return world_.Service("web")->update_status().state() ==
               pb::UpdateStatus::ROLLBACK_COMPLETED;
      },
      20min));
  EXPECT_EQ(ImageOf("web"), good);
  const auto version = world_.Service("web")->meta().version().index();
  world_.sim().RunFor(1h);
  EXPECT_EQ(world_.Service("web")->meta().version().index(), version);
  tags_.digests["app/manifests/v1"] = Digest('c');
  EXPECT_TRUE(UntilImage("web", "h.example/app:v1@" + Digest('c')));
}

TEST_F(ImageUpdatesTest, ARegistryThatIsDownChangesNothingAndIsLoggedOnce) {
  tags_.digests["app/manifests/v1"] = Digest('b');
  tags_.down = true;
  AddService("web", "h.example/app:v1@" + Digest('a'));
  AddService("other", "h.example/other:v1@" + Digest('a'));
  Start();
  world_.sim().RunFor(2h);
  EXPECT_EQ(ImageOf("web"), "h.example/app:v1@" + Digest('a'));
  const std::string logged = lines_.str();
  EXPECT_THAT(logged, HasSubstr("does not answer"));
  EXPECT_EQ(logged.find("does not answer"), logged.rfind("does not answer")) << logged;
  EXPECT_LE(tags_.asked.size(), 30U) << "only one image per interval probes the registry";
  tags_.down = false;
  EXPECT_TRUE(UntilImage("web", "h.example/app:v1@" + Digest('b')));
  EXPECT_THAT(lines_.str(), HasSubstr("answers again"));
}

TEST_F(ImageUpdatesTest, ImagesThatAlwaysFailHoldUpNoOther) {
  tags_.statuses = {{"a/manifests/v1", 500}, {"b/manifests/v1", 412}, {"d/manifests/v1", 502}};
  for (const std::string name : {"a", "b", "c", "d", "e"})
    AddService(name, "h.example/" + name + ":v1");
  Start();
  world_.sim().RunFor(30min);
  const std::string logged = lines_.str();
  EXPECT_THAT(logged, HasSubstr("HTTP status 412"));
  EXPECT_THAT(logged, HasSubstr("HTTP status 502"));
  world_.sim().RunFor(2h);
  EXPECT_EQ(lines_.str(), logged) << "each error is logged only once";
  for (const char version : {'1', '2', '3'}) {
    tags_.digests["c/manifests/v1"] = tags_.digests["e/manifests/v1"] = Digest(version);
    world_.sim().RunFor(6min);
    EXPECT_EQ(ImageOf("c"), "h.example/c:v1@" + Digest(version));
    EXPECT_EQ(ImageOf("e"), "h.example/e:v1@" + Digest(version));
  }
}

TEST_F(ImageUpdatesTest, AServiceThatIsTooLargeHoldsUpNoOther) {
  tags_.digests["app/manifests/v1"] = Digest('b');
  AddService("large", "h.example/app:v1", [](pb::Service& service) {
    service.mutable_spec()->mutable_task()->mutable_container()->add_env(std::string(900'000, 'x'));
  });
  AddService("small", "h.example/app:v1");
  Start();
  EXPECT_TRUE(UntilImage("small", "h.example/app:v1@" + Digest('b')));
  world_.sim().RunFor(1h);
  EXPECT_EQ(ImageOf("large"), "h.example/app:v1");
  const std::string logged = lines_.str();
  EXPECT_THAT(logged, HasSubstr("too large"));
  EXPECT_EQ(logged.find("too large"), logged.rfind("too large")) << logged;
}

TEST_F(ImageUpdatesTest, EqualImagesShareOneRequestAndRequestsAreRateLimited) {
  for (int i = 0; i < 50; ++i) {
    const std::string name = "app" + std::to_string(i % 25);
    tags_.digests[name + "/manifests/v1"] = Digest('b');
    AddService("s" + std::to_string(i), "h.example/" + name + ":v1");
  }
  Options options;
  options.pause = 2s;
  Start(options);
  world_.sim().RunFor(19s);
  EXPECT_EQ(tags_.asked.size(), 10U);
  world_.sim().RunFor(1min);
  EXPECT_EQ(tags_.asked.size(), 25U);
  for (int i = 0; i < 50; ++i) EXPECT_THAT(ImageOf("s" + std::to_string(i)), HasSubstr("@sha256:"));
}

// The login that is stored with a service may have expired.
TEST_F(ImageUpdatesTest, TheConfiguredLoginIsUsedIfTheServicesLoginIsRefused) {
  tags_.digests["app/manifests/v1"] = Digest('b');
  tags_.login = "Basic " + base::EncodeBase64("me:fresh");
  AddService("web", "h.example/app:v1@" + Digest('a'), [](pb::Service& service) {
    service.mutable_spec()
        ->mutable_task()
        ->mutable_container()
        ->mutable_pull_options()
        ->set_registry_auth(base::EncodeBase64(R"({"username":"me","password":"stale"})"));
  });
  Options options;
  options.logins["h.example"] = {"me", "fresh", "", ""};
  Start(options);
  EXPECT_TRUE(UntilImage("web", "h.example/app:v1@" + Digest('b'))) << lines_.str();
}

TEST_F(ImageUpdatesTest, TheNextLeaderGoesOn) {
  tags_.digests["app/manifests/v1"] = Digest('a');
  AddService("web", "h.example/app:v1@" + Digest('a'));
  Start();
  world_.sim().RunFor(1min);
  world_.Stop();
  tags_.digests["app/manifests/v1"] = Digest('b');
  world_.sim().RunFor(20min);
  EXPECT_EQ(ImageOf("web"), "h.example/app:v1@" + Digest('a'))
      << "nothing is updated without a leader";
  Start();
  EXPECT_TRUE(UntilImage("web", "h.example/app:v1@" + Digest('b')));
  world_.RemoveService("web");
  const std::size_t asked = tags_.asked.size();
  world_.sim().RunFor(1h);
  EXPECT_EQ(tags_.asked.size(), asked);
}

TEST(Settings, AreChecked) {
  const PluginDescriptor& plugin = swarm_plugin_image_updates;
  const auto read = [](const fakes::SettingReader::Texts& texts) {
    return OptionsFrom(fakes::SettingReader::Read({plugin.settings, plugin.setting_count}, texts));
  };
  const auto good = read({{"logins", "{h.example: 'me:pass'}"},
                          {"mirrors", "{docker.io: m.example}"},
                          {"questions_per_minute", "120"}});
  ASSERT_TRUE(good.ok()) << good.status();
  EXPECT_EQ(good->pause, 500ms);
  EXPECT_EQ(good->logins.at("h.example").password, "pass");
  EXPECT_EQ(good->client.mirrors.at("docker.io"), std::vector<std::string>{"m.example"});
  EXPECT_FALSE(read({{"logins", "{h.example: me}"}}).ok());
  EXPECT_FALSE(read({{"mirrors", "{docker.io: 'https://m.example'}"}}).ok());
}

}  // namespace
}  // namespace swarm::image_updates
