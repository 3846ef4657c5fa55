// StackImages with a registry on loopback, and with scripts in place of builders and credential
// helpers.
#include "builder/stack_images.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <future>
#include <sstream>

#include "../../fake_manager.h"
#include "builder/build_names.h"
#include "builder/build_platforms.h"
#include "builder/dockerfile.h"
#include "cli/programs.h"
#include "registry/login.h"
#include "registry/pinning.h"
#include "registry/reference.h"
#include "registry_server.h"
#include "swarmd/v1/images.pb.h"

namespace swarm::ctl {
namespace {

using registry::test::RegistryServer;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

const std::string kBuiltId(64, 'a');
const std::string kPushedDigest = "sha256:" + std::string(64, 'b');
const std::string kOtherDigest = "sha256:" + std::string(64, 'c');

class StackImagesTest : public testing::Test {
 protected:
  void SetUp() override {
    ASSERT_NE(mkdtemp(folder_.data()), nullptr);
    setenv("PATH", folder_.c_str(), 1);
    setenv("DOCKER_CONFIG", "/docker", 1);
    std::ofstream(folder_ + "/Dockerfile") << "FROM scratch\n";
    manager_->answers["ListNodes"] = [this](const Payload&) {
      return Payload::Of(pb::ListNodesResponse(nodes_));
    };
    manager_->answers["ListImages"] = [this](const Payload&) {
      return Payload::Of(swarmd::v1::ListImagesResponse(images_));
    };
  }
  void TearDown() override {
    setenv("PATH", path_.c_str(), 1);
    unsetenv("DOCKER_CONFIG");
    std::filesystem::remove_all(folder_);
  }

  // Installs a shell script as `program`. The arguments of each of its runs are added to Calls().
  void Install(const std::string& program, const std::string& script) {
    const std::string path = folder_ + "/" + program;
    std::ofstream(path) << "#!/bin/sh\necho \"$*\" >> " << folder_ << "/calls\n" << script << "\n";
    std::filesystem::permissions(path, std::filesystem::perms::owner_all);
  }
  void InstallBuilder() {
    Install("podman", "case $1 in image) echo " + kBuiltId + " linux amd64;; push) echo " +
                          kPushedDigest + ";; esac");
  }
  std::string Calls() const {
    std::ostringstream out;
    out << std::ifstream(folder_ + "/calls").rdbuf();
    return out.str();
  }

  convert::StackService& Add(const std::string& key, const std::string& image) {
    convert::StackService& service =
        file_.services.emplace_back(key, convert::StackService()).second;
    service.spec.mutable_annotations()->set_name("s_" + key);
    (*service.spec.mutable_annotations()->mutable_labels())[convert::kImageLabel] = image;
    service.spec.mutable_task()->mutable_container()->set_image(image);
    return service;
  }
  convert::Build& AddBuilt(const std::string& key, const std::string& image) {
    convert::Build& build =
        Add(key, image.empty() ? "s-" + key + ":latest" : image).build.emplace();
    build.place = "compose.yaml:3:5";
    build.context = folder_;
    build.image = image;
    return build;
  }
  void AddLoaded(const std::string& name, const std::string& digest) {
    swarmd::v1::Image* image = images_.add_images();
    image->set_name(name);
    image->set_digest(digest);
    image->set_loaded(true);
    image->add_nodes("n1");
  }
  // Makes the leader say that the service runs the digest.
  swarmd::v1::StackImageFacts::Service& SetRuns(const std::string& key, const std::string& digest) {
    images_.set_pins_tags(true);
    images_.mutable_of_stack()->set_stack("s");
    auto& service = (*images_.mutable_of_stack()->mutable_services())["s_" + key];
    service.mutable_pin()->set_digest(digest);
    return service;
  }
  // Puts an image into the test's registry, and returns its digest.
  std::string Publish(const std::string& name, const std::string& labels = "{}") {
    const std::string config =
        R"({"os":"linux","architecture":"arm64","config":{"Labels":)" + labels + "}}";
    const std::string manifest = R"({"config":{"digest":")" + registry::DigestOf(config) + "\"}}";
    server_.PushBlob(config);
    server_.PushBlob(manifest);
    server_.Push(name, manifest);
    return registry::DigestOf(manifest);
  }
  std::string Remote(const std::string& name) const { return server_.host() + "/" + name; }

  // Plans, builds and stores the services. Returns the warnings and the error.
  std::string Deploy(std::vector<std::string> arguments = {}) {
    Environment environment;
    environment.connect = [this](const std::string&) { return Connect(); };
    environment.now = [this] { return now_; };
    environment.read = [this](const std::string&) -> Result<std::string> { return config_; };
    environment.runs_programs = true;
    environment.registry_timeout = registry_timeout_;
    std::vector<FlagSpec> specs = StackImageFlags();
    specs.push_back({"socket", 's', FlagKind::kString, "", ""});
    Flags flags(std::move(specs));
    EXPECT_TRUE(flags.Parse(arguments).ok());
    Client client([this] { return Connect(); }, {});
    Invocation run(client, environment, std::move(flags), {});
    convert::Stack stack = file_;
    auto images = StackImages::Plan(run, &stack, stored_);
    const Status status = images.ok() ? images->Build() : images.status();
    if (!status.ok()) return run.err.Take() + "Error: " + status.message();
    stored_.Clear();
    renewals_.clear();
    for (const auto& [key, service] : stack.services) {
      if (service.renewal) {
        const bool pulls = service.renewal == services::ImageOrigin::kRegistry;
        renewals_.push_back(key + (pulls ? " pulls" : " takes the node's"));
      }
      *stored_.add_services()->mutable_spec() = service.spec;
    }
    return run.err.Take();
  }
  Result<std::shared_ptr<Channel>> Connect() const { return std::shared_ptr<Channel>(manager_); }

  const pb::TaskSpec& StoredTask(int index = 0) const {
    return stored_.services(index).spec().task();
  }
  std::string StoredImage(int index = 0) const { return StoredTask(index).container().image(); }
  registry::Login StoredLogin() const {
    return *registry::ParseServiceLogin(StoredTask().container().pull_options().registry_auth());
  }

  const std::string path_ = EnvironmentVariable("PATH");
  std::string folder_ = testing::TempDir() + "swarm-builder-XXXXXX";
  std::shared_ptr<FakeManager> manager_ = std::make_shared<FakeManager>();
  RegistryServer server_;
  Duration registry_timeout_ = std::chrono::minutes(1);
  std::string config_ = "{}";
  swarmd::v1::ListImagesResponse images_;
  pb::ListNodesResponse nodes_;
  convert::Stack file_;
  pb::ListServicesResponse stored_;
  WallTime now_;
  std::vector<std::string> renewals_;  // of the last deployment
};

TEST_F(StackImagesTest, ResolveImageChangedAndNeverKeepTheStoredDigest) {
  const std::string first = Publish("app:latest");
  Add("web", Remote("app"));
  EXPECT_EQ(Deploy({"--resolve-image", "changed"}), "");
  EXPECT_EQ(StoredImage(), Remote("app:latest@") + first);
  const std::string second = Publish("app:latest", R"({"new":""})");
  for (const char* mode : {"changed", "never"}) {
    EXPECT_EQ(Deploy({"--resolve-image", mode}), "");
    EXPECT_EQ(StoredImage(), Remote("app:latest@") + first);
    ASSERT_EQ(StoredTask().placement().platforms_size(), 1);
    EXPECT_EQ(StoredTask().placement().platforms(0).architecture(), "arm64");
  }
  EXPECT_EQ(Deploy(), "");
  EXPECT_EQ(StoredImage(), Remote("app:latest@") + second);
  server_.Fail(503);
  EXPECT_THAT(Deploy(), HasSubstr("the service keeps its current digest"));
  EXPECT_EQ(StoredImage(), Remote("app:latest@") + second);
  EXPECT_THAT(Deploy({"--resolve-image", "yes"}), HasSubstr("one of always, changed, never"));
}

TEST_F(StackImagesTest, ATagIsNotPinnedUnasked) {
  const std::string digest = Publish("app:1");
  Add("web", Remote("app:1"));
  Add("db", Remote("db:1"));
  AddLoaded(Remote("db:1"), kOtherDigest);
  EXPECT_EQ(Deploy(), "");
  EXPECT_EQ(Deploy({"--resolve-image", "never"}), "");
  EXPECT_EQ(Deploy(), "");
  EXPECT_THAT(server_.requests(), testing::IsEmpty());
  EXPECT_EQ(Deploy({"--resolve-image", "always"}), "");
  EXPECT_EQ(StoredImage(0), Remote("app:1@") + digest);
  EXPECT_EQ(StoredImage(1), Remote("db:1"));
}

TEST_F(StackImagesTest, ALaterDeploymentPullsForServicesWithoutData) {
  const std::string first = Publish("app:1");
  Publish("db:1");
  for (const std::string key : {"web", "db", "job"}) {
    Add(key, Remote(key == "db" ? "db:1" : "app:1"));
    SetRuns(key, first);
  }
  SetRuns("db", first).set_has_data(true);
  file_.services[2].second.spec.mutable_replicated_job();
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Deploy(), "");
  EXPECT_THAT(renewals_, IsEmpty());

  const std::string second = Publish("app:1", R"({"new":""})");
  Publish("db:1", R"({"new":""})");
  Deploy();
  EXPECT_THAT(renewals_, ElementsAre("web pulls"));
  EXPECT_EQ(StoredImage(), Remote("app:1"));
  Deploy({"--pull", "missing"});
  EXPECT_THAT(renewals_, IsEmpty());
  SetRuns("web", second);
  Deploy({"--pull", "always"});
  EXPECT_THAT(renewals_, ElementsAre("db pulls", "job pulls"));

  server_.Fail(503);
  EXPECT_THAT(Deploy({"--pull", "always"}), testing::StartsWith("Warning: "));
  EXPECT_THAT(renewals_, IsEmpty());
  SetRuns("web", first).set_registry_digest(second);
  EXPECT_EQ(Deploy(), "") << "the leader reaches the registry";
  EXPECT_THAT(renewals_, ElementsAre("web pulls"));
}

TEST_F(StackImagesTest, ASharedTagMovesForAllItsServicesOrForNone) {
  const std::string first = Publish("app:1");
  for (const char* key : {"web", "db"}) {
    Add(key, Remote("app:1"));
    SetRuns(key, first);
  }
  SetRuns("db", first).set_has_data(true);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Deploy(), "");

  Publish("app:1", R"({"new":""})");
  EXPECT_THAT(Deploy(), HasSubstr("s_db has data; to update them all, deploy with --pull always"));
  EXPECT_THAT(renewals_, IsEmpty());
  EXPECT_EQ(Deploy({"--pull", "always"}), "");
  EXPECT_THAT(renewals_, ElementsAre("web pulls", "db pulls"));
  file_.services[0].second.pull.kind = convert::PullPolicy::kAlways;
  EXPECT_EQ(Deploy(), "");
  EXPECT_THAT(renewals_, ElementsAre("web pulls", "db pulls"));

  SetRuns("db", first).set_has_data(false);
  file_.services[0].second.pull.kind = convert::PullPolicy::kMissing;
  EXPECT_THAT(Deploy(), HasSubstr("s_web has a pull_policy"));
  EXPECT_THAT(renewals_, IsEmpty());
}

TEST_F(StackImagesTest, APullIgnoresWhatAnEngineHasUnderTheTag) {
  const std::string digest = Publish("app:1");
  Add("web", Remote("app:1"));
  (*SetRuns("web", digest).mutable_pin()->mutable_tagged_ids())["n1"] = kOtherDigest;
  swarmd::v1::EngineReport& engine = *images_.mutable_of_stack()->add_engines();
  engine.set_node_id("n1");
  engine.add_tags()->set_name(Remote("app:1"));
  engine.mutable_tags(0)->set_id(kPushedDigest);
  Deploy();
  EXPECT_EQ(Deploy({"--pull", "always"}), "");
  EXPECT_THAT(renewals_, IsEmpty());
}

TEST_F(StackImagesTest, PullPolicySaysWhenToPull) {
  Publish("app:1");
  convert::PullPolicy& policy = Add("db", Remote("app:1")).pull;
  SetRuns("db", kOtherDigest).set_has_data(true);
  policy.kind = convert::PullPolicy::kNever;
  EXPECT_THAT(Deploy(), HasSubstr("no node has the image"));
  policy = {convert::PullPolicy::kRefresh, std::chrono::hours(24)};
  Deploy();
  EXPECT_THAT(renewals_, ElementsAre("db pulls"));
  now_ += std::chrono::hours(23);
  Deploy();
  EXPECT_THAT(renewals_, IsEmpty());
  now_ += std::chrono::hours(1);
  Deploy();
  EXPECT_THAT(renewals_, ElementsAre("db pulls"));
}

TEST_F(StackImagesTest, AnImageThatWasLoadedOrBuiltAgainIsDeployed) {
  Add("loaded", Remote("a:1"));
  Add("built", Remote("b:1"));
  AddLoaded(Remote("a:1"), kOtherDigest);
  SetRuns("loaded", kOtherDigest).set_has_data(true);
  swarmd::v1::ImagePin& pin = *SetRuns("built", "").mutable_pin();
  (*pin.mutable_node_digests())["n1"] = (*pin.mutable_tagged_ids())["n1"] = kOtherDigest;
  swarmd::v1::EngineReport& engine = *images_.mutable_of_stack()->add_engines();
  engine.set_node_id("n1");
  engine.add_tags()->set_name(Remote("b:1"));
  engine.mutable_tags(0)->set_id(kOtherDigest);
  for (int i = 0; i < 2; ++i) EXPECT_EQ(Deploy(), "");
  EXPECT_THAT(renewals_, IsEmpty());
  images_.mutable_images(0)->set_digest(kPushedDigest);
  engine.mutable_tags(0)->set_id(kPushedDigest);
  EXPECT_EQ(Deploy(), "");
  EXPECT_THAT(renewals_, ElementsAre("loaded takes the node's", "built takes the node's"));
  EXPECT_THAT(server_.requests(), IsEmpty());
}

TEST_F(StackImagesTest, AnUnresponsiveRegistryGivesWarnings) {
  std::promise<void> end;
  server_.Intercept([ended = end.get_future().share()](const RegistryServer::Request&) {
    ended.wait();
    return std::string();
  });
  registry_timeout_ = std::chrono::milliseconds(200);
  Add("web", Remote("app:1"));
  Add("db", Remote("db:1"));
  const std::string warnings = Deploy({"--resolve-image", "always"});
  end.set_value();
  EXPECT_THAT(warnings, HasSubstr("Warning: service s_web: " + server_.host() + " gave no digest"));
  EXPECT_THAT(warnings, HasSubstr("Warning: service s_db: "));
  EXPECT_EQ(StoredImage(), Remote("app:1"));
}

TEST_F(StackImagesTest, ACredentialHelperIsAskedOnceAndItsLoginIsKept) {
  registry_timeout_ = Duration::zero();
  config_ = R"({"credsStore": "all", "credHelpers": {"r.test": "own"}})";
  Install("docker-credential-own", R"(read -r at; echo "{\"Username\":\"u\",\"Secret\":\"$at\"}")");
  Install("docker-credential-all",
          R"(read -r at; echo "{\"Username\":\"<token>\",\"Secret\":\"$at\"}")");
  Add("web", "r.test/app");
  Add("db", "r.test/db");
  EXPECT_EQ(Deploy({"--with-registry-auth"}), "");
  EXPECT_EQ(Deploy(), "");
  EXPECT_EQ(Calls(), "get\n");
  EXPECT_EQ(StoredLogin(), (registry::Login{"u", "r.test", "", ""}));
  file_.services.clear();
  Add("web", "team/app");
  EXPECT_EQ(Deploy(), "");
  EXPECT_TRUE(StoredLogin().empty());
  EXPECT_EQ(Deploy({"--with-registry-auth"}), "");
  EXPECT_EQ(StoredLogin(), (registry::Login{"", "", "https://index.docker.io/v1/", ""}));
}

TEST_F(StackImagesTest, AHelperThatFailsIsNamed) {
  registry_timeout_ = Duration::zero();
  config_ = R"({"credsStore": "x"})";
  Add("web", "r.test/app");
  const auto deploy = [this] { return Deploy({"--with-registry-auth"}); };
  EXPECT_THAT(deploy(), HasSubstr("Error: the credential helper gave no login for r.test: "
                                  "docker-credential-x is not installed\nhint: repair the helper"));
  Install("docker-credential-x", "echo the keyring is locked; exit 3");
  EXPECT_THAT(deploy(), HasSubstr("ended with exit code 3: the keyring is locked"));
  Install("docker-credential-x", R"(echo '{"Secret": "hunter2"')");
  EXPECT_THAT(deploy(), testing::AllOf(HasSubstr("not a JSON object"), Not(HasSubstr("hunter2"))));
  config_ = R"({"credsStore": "x", "auths": {"r.test": {"auth": "dTpw"}}})";
  EXPECT_THAT(deploy(), HasSubstr("the login in /docker/config.json is used"));
  EXPECT_EQ(StoredLogin().password, "p");
  config_ = R"({"credsStore": "x"})";
  Install("docker-credential-x", "echo credentials not found in native keychain; exit 1");
  EXPECT_THAT(deploy(), HasSubstr("no login for r.test was found: docker-credential-x has none"));
  EXPECT_EQ(StoredLogin().password, "p");
  config_ = R"({"credsStore": "../x"})";
  EXPECT_THAT(deploy(), HasSubstr("is a path, but must be a name"));
}

TEST_F(StackImagesTest, AProgramThatHangsIsEnded) {
  Install("hangs", "exec /bin/sleep 600");
  Environment environment;
  environment.now = [] { return WallTime(); };
  environment.runs_programs = true;
  Client client(nullptr, {});
  Invocation run(client, environment, Flags(std::vector<FlagSpec>()), {});
  const Program program{.command = {"hangs"}, .timeout = std::chrono::milliseconds(50)};
  EXPECT_EQ(CaptureProgram(run, program).status.message(), "hangs did not finish within 50ms");
}

TEST_F(StackImagesTest, MissingPrerequisitesAreReportedBeforeTheBuild) {
  convert::Build& build = AddBuilt("web", "");
  Install("docker", "echo");
  EXPECT_EQ(Deploy(),
            "Error: compose.yaml:3:5: service s_web: no image builder is available: docker cannot "
            "connect to a Docker Engine, podman is not installed, buildah is not installed\nhint: "
            "install a builder, for example with `apt install buildah`");
  EXPECT_THAT(Deploy({"--no-build"}), HasSubstr("the cluster has no build of it"));
  Install("docker", "[ $1 = info ] && echo overlay2");
  build.ssh = {"default"};
  EXPECT_THAT(Deploy(), HasSubstr("without its plugin buildx"));
  build.dockerfile = "Other";
  EXPECT_THAT(Deploy(), HasSubstr(folder_ + "/Other does not exist"));
  build.context += "/gone";
  EXPECT_THAT(Deploy(), HasSubstr("/gone is not a folder"));
  manager_->answers["ListImages"] = [](const Payload&) -> Result<Payload> {
    return Status(Code::kUnimplemented, "unknown service");
  };
  EXPECT_THAT(Deploy(), HasSubstr("add {use: images} to plugins.components"));
  EXPECT_THAT(Calls(), Not(HasSubstr("--tag")));
}

TEST_F(StackImagesTest, OnlyTheImageOfARegistryIsDeployedWithoutABuilder) {
  AddBuilt("web", Remote("app:1"));
  EXPECT_THAT(Deploy(), testing::AllOf(testing::StartsWith("Error: "), HasSubstr("--no-build")));
  const std::string digest = Publish("app:1");
  EXPECT_THAT(Deploy(), HasSubstr("is not built, because its registry has an image"));
  EXPECT_EQ(StoredImage(), Remote("app:1"));
  SetRuns("web", digest);
  server_.Fail(503);
  EXPECT_THAT(Deploy(), Not(HasSubstr("Error: ")));
  server_.Fail(0);
  Deploy({"--resolve-image", "always"});
  EXPECT_EQ(StoredImage(), Remote("app:1@") + digest);
  EXPECT_THAT(Deploy({"--build"}), testing::StartsWith("Error: "));
}

TEST_F(StackImagesTest, NothingIsPushedUnasked) {
  InstallBuilder();
  AddLoaded(BuildName(Remote("app:1"), kBuiltId), kOtherDigest);
  AddBuilt("web", Remote("app:1"));
  Deploy();
  EXPECT_EQ(StoredImage(), BuildName(Remote("app:1"), kBuiltId) + "@" + kOtherDigest);
  images_.set_has_nodes_without_pins(true);
  EXPECT_THAT(Deploy(), HasSubstr("add --push"));
  EXPECT_THAT(Calls(), Not(HasSubstr("push")));
}

TEST_F(StackImagesTest, AKeyThatTheBuilderLacksIsRefused) {
  InstallBuilder();
  convert::Build& build = AddBuilt("web", "");
  build.sbom = "false";
  build.cache_to = {"type=gha"};
  EXPECT_THAT(Deploy(), HasSubstr("podman cannot build with cache_to"));
}

TEST_F(StackImagesTest, APushReplacesOnlyWhatWasBuiltHere) {
  InstallBuilder();
  const std::string name = Remote("app:1");
  const std::string foreign = Publish("app:1");
  AddBuilt("web", name);
  Add("worker", name);
  EXPECT_THAT(Deploy({"--resolve-image", "always"}),
              HasSubstr("is not built, because its registry has an image of that name"));
  EXPECT_EQ(StoredImage(0), name + "@" + foreign);
  EXPECT_EQ(StoredImage(1), StoredImage(0));

  Deploy({"--push"});
  EXPECT_EQ(StoredImage(0), BuildName(name, kBuiltId) + "@" + kPushedDigest);
  Deploy({"--push"});
  EXPECT_EQ(StoredImage(1), BuildName(name, kBuiltId) + "@" + kPushedDigest);
  EXPECT_THAT(Calls(), Not(HasSubstr("docker://" + name + "\n")));

  stored_.Clear();
  const std::string own = Publish("app:1", R"({"swarmd.built-as":")" + name + "\"}");
  EXPECT_THAT(Deploy({"--push"}), Not(HasSubstr("Warning")));
  EXPECT_EQ(StoredImage(), name + "@" + kPushedDigest);
  file_.services[0].second.pull.kind = convert::PullPolicy::kAlways;
  EXPECT_EQ(Deploy(), "");
  EXPECT_EQ(StoredImage(), name + "@" + own);
}

TEST_F(StackImagesTest, ABuildThatTheClusterHasIsSharedAndNotLoadedAgain) {
  InstallBuilder();
  registry_timeout_ = Duration::zero();
  AddLoaded("docker.io/library/" + BuildName("app:1", kBuiltId), kOtherDigest);
  Add("cron", "docker.io/library/app:1");
  AddBuilt("web", "app:1");
  AddBuilt("worker", "app:1");
  const std::string image = BuildName("app:1", kBuiltId) + "@" + kOtherDigest;
  EXPECT_EQ(Deploy(), "service s_web: building app:1 with podman\n");
  for (int i = 0; i < 3; ++i) EXPECT_EQ(StoredImage(i), image);
  EXPECT_THAT(Calls(), Not(HasSubstr("save")));
  stored_.Clear();
  EXPECT_EQ(Deploy({"--no-build"}), "");
  for (int i = 0; i < 3; ++i) EXPECT_EQ(StoredImage(i), image);
}

TEST_F(StackImagesTest, AServiceInAdditionalContextsIsBuiltFirst) {
  InstallBuilder();
  AddLoaded(BuildName("s-base:latest", kBuiltId), kOtherDigest);
  AddBuilt("web", "").additional_contexts = {{"base", "service:base"}};
  convert::Build& base = AddBuilt("base", "");
  EXPECT_THAT(Deploy(), testing::StartsWith("service s_base: building"));
  EXPECT_THAT(Calls(), HasSubstr("--build-context=base=docker-image://s-base:latest"));
  base.additional_contexts = {{"web", "service:web"}};
  EXPECT_THAT(Deploy(), HasSubstr("form a cycle"));
}

TEST_F(StackImagesTest, ABuildIsForThePlatformsOfItsNodes) {
  const std::string own = ArchitectureIn(ThisMachinesPlatform());
  for (const std::string& architecture : {own, std::string("s390x")}) {
    pb::Platform& platform = *nodes_.add_nodes()->mutable_description()->mutable_platform();
    platform.set_os("linux");
    platform.set_architecture(architecture);
  }
  const auto install = [&](const std::string& emulator) {
    Install("podman", "cd " + folder_ + "; case $* in build*s390x*) " + emulator + " && echo " +
                          std::string(64, 'd') + " linux s390x > last;; build*) echo " + kBuiltId +
                          " linux " + own + " > last;; image*) /bin/cat last;; *push*) echo " +
                          kPushedDigest + ";; esac");
  };
  registry_timeout_ = Duration::zero();
  AddBuilt("web", "r.test/app:1");
  install("false");
  EXPECT_THAT(Deploy({"--push"}),
              testing::AllOf(HasSubstr("qemu-user-static"), Not(HasSubstr("Error"))));
  EXPECT_EQ(StoredTask().placement().platforms_size(), 1);
  install("true");
  EXPECT_THAT(Deploy({"--push"}), Not(HasSubstr("Warning")));
  EXPECT_EQ(StoredTask().placement().platforms_size(), 2);
  EXPECT_THAT(Calls(), HasSubstr("manifest push"));
  file_.services[0].second.spec.mutable_task()->mutable_placement()->add_constraints(
      "node.platform.arch == s390x");
  Deploy({"--push"});
  ASSERT_EQ(StoredTask().placement().platforms_size(), 1);
  EXPECT_EQ(StoredTask().placement().platforms(0).architecture(), "s390x");
  file_.services[0].second.spec.mutable_task()->clear_placement();
  install("false");
  EXPECT_THAT(Deploy({"--push"}), HasSubstr("Error: "))
      << "the build failed for a platform on which the service runs";
}

TEST_F(StackImagesTest, BuildahsCacheSeesMountedFiles) {
  const convert::Build& build = AddBuilt("web", "");
  const auto adapt = [&build](const std::string& mount) {
    return AdaptToBuildah("FROM a\nrun \\\n# why\n --mount=" + mount + " make\n", build, "").text;
  };
  const std::string all = adapt("target=/s");
  const std::string one = adapt("type=bind,src=Dockerfile,target=/s");
  EXPECT_EQ(adapt("target=/s"), all);
  std::ofstream(folder_ + "/main.c") << "new";
  EXPECT_NE(adapt("target=/s"), all);
  EXPECT_EQ(adapt("type=bind,src=Dockerfile,target=/s"), one);
  EXPECT_NE(adapt("from=b,target=/s"), adapt("from=b,target=/s"));
  EXPECT_THAT(adapt("type=cache,target=/s"), Not(HasSubstr("LABEL")));
}

TEST_F(StackImagesTest, ADockerfileIsAdaptedOnlyWhereBuildahNeedsIt) {
  convert::Build build;
  const std::string script = "RUN python3 <<-'END'\nfrom a import b\nEND\n";
  const AdaptedDockerfile same = AdaptToBuildah("FROM a\n" + script, build, "");
  EXPECT_EQ(same.text, "FROM a\n" + script);
  EXPECT_THAT(same.hints, HasSubstr("line 2 of the Dockerfile has a here-document"));
  EXPECT_EQ(AdaptToBuildah("FROM a\n" + script, build, "linux/s390x").text,
            "FROM a\n\nLABEL swarmd.platform=linux/s390x\n" + script);
  const AdaptedDockerfile cross =
      AdaptToBuildah("FROM a AS b\nFROM --platform=$BUILDPLATFORM c\nFROM b", build, "linux/s390x");
  EXPECT_THAT(cross.text, HasSubstr("--platform=" + ThisMachinesPlatform()));
  EXPECT_EQ(cross.base, "a");
  build.labels["k"] = "v";
  EXPECT_EQ(AdaptToBuildah("FROM a AS b\nFROM b\nCOPY --link c /", build, "").text,
            "FROM a AS b\n\nLABEL swarmd.stage=empty\nFROM b\nCOPY  c /");
}

}  // namespace
}  // namespace swarm::ctl
