// Short names, progress, hints and completion for users who come from Compose.
#include <gmock/gmock.h>

#include "fake_manager.h"
#include "objects.h"
#include "output/meter.h"
#include "storage/local_volumes.h"
#include "swarmd/v1/gateway.pb.h"
#include "swarmd/v1/grants.pb.h"
#include "swarmd/v1/images.pb.h"
#include "swarmd/v1/releases.pb.h"

namespace swarm::ctl {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

class ProjectFolderTest : public CommandTest {
 protected:
  void SetUp() override {
    files_["compose.yaml"] =
        "{name: shop, services: {web: {image: a}, cache: {image: a}}, "
        "volumes: {data: {}, logs: {name: journal}}}";
    AddService("shop", "shop_web", "id1");
    AddService("shop", "shop_cache", "id2");
    AddService("blog", "blog_db", "cache0000");
    manager_->answers["ListServices"] = [this](const Payload& payload) {
      const auto filters = (*payload.As<pb::ListServicesRequest>())->filters();
      pb::ListServicesResponse out;
      for (const pb::Service& service : services_) {
        if (!filters.names().empty() && filters.names(0) != service.spec().annotations().name())
          continue;
        if (filters.id_prefixes().empty() || service.id().starts_with(filters.id_prefixes(0)))
          *out.add_services() = service;
      }
      return Payload::Of(std::move(out));
    };
    Answer("RemoveService", pb::RemoveServiceResponse());
    Answer("ListVolumes", pb::ListVolumesResponse());
    Answer("RemoveLocalVolume", LocalVolume());
    manager_->streams["ListLocalVolumes"] = [this] {
      return std::make_shared<FakeStream>(std::vector{Payload::Of(volumes_)}, Status::Ok());
    };
  }

  void AddService(const std::string& stack, const std::string& name, const std::string& id) {
    pb::Service& service = services_.emplace_back();
    service.set_id(id);
    pb::Annotations& annotations = *service.mutable_spec()->mutable_annotations();
    annotations.set_name(name);
    if (!stack.empty()) (*annotations.mutable_labels())["com.docker.stack.namespace"] = stack;
  }

  // These return what the command has removed, or else its error.
  std::string RemoveService(const std::string& name) {
    const Outcome outcome = Run({"service", "rm", name});
    if (outcome.exit_code != 0) return outcome.err;
    return Request<pb::RemoveServiceRequest>("RemoveService").service_id();
  }
  std::string RemoveVolume(const std::string& name) {
    const Outcome outcome = Run({"volume", "rm", name});
    if (outcome.exit_code != 0) return outcome.err;
    return Request<swarmd::v1::LocalVolumeRequest>("RemoveLocalVolume").name();
  }

  std::string Complete(std::vector<std::string> words) {
    words.insert(words.begin(), "__complete");
    return Run(std::move(words)).out;
  }

  std::vector<pb::Service> services_;
  ListLocalVolumesResponse volumes_;
};

TEST_F(ProjectFolderTest, AKeyMeansOnlyTheProjectsService) {
  EXPECT_EQ(RemoveService("web"), "id1");
  EXPECT_EQ(RemoveService("cache"), "id2") << "the prefix of an ID has won";
  EXPECT_EQ(RemoveService("blog_db"), "cache0000");
  EXPECT_THAT(RemoveService("db"), HasSubstr("service db not found"));
  EXPECT_THAT(Run({"service", "ps", "db"}).err, HasSubstr("service db not found"));
  files_["compose.yaml"] = "name: [";
  EXPECT_THAT(Run({"service", "ps", "db"}).err, HasSubstr("service db not found"));
  files_.clear();
  EXPECT_THAT(RemoveService("web"), HasSubstr("did you mean shop_web?"));
}

TEST_F(ProjectFolderTest, AChangeIsRefusedIfANameMeansTwoServices) {
  AddService("", "web", "id3");
  EXPECT_THAT(RemoveService("web"), HasSubstr("write shop_web, or the ID id3"));
  EXPECT_EQ(manager_->calls["RemoveService"], 0);
  EXPECT_THAT(Run({"service", "inspect", "web", "--format=json"}).out, HasSubstr("shop_web"));
}

TEST_F(ProjectFolderTest, TheFlagOfAPluginTakesAKey) {
  Answer("SetTrustedProxies", swarmd::v1::GatewaySettings());
  Run({"gateway", "trust", "--service", "web", "--proxy-protocol", "--service", "absent"});
  const auto sent = Request<swarmd::v1::TrustedProxies>("SetTrustedProxies");
  EXPECT_THAT(sent.services(), testing::ElementsAre("shop_web", "absent"));
  EXPECT_TRUE(sent.proxy_protocol());
}

TEST_F(ProjectFolderTest, AKeyMeansTheProjectsVolume) {
  EXPECT_EQ(RemoveVolume("data"), "shop_data");
  EXPECT_EQ(RemoveVolume("logs"), "journal");
  EXPECT_EQ(RemoveVolume("other"), "other");
  volumes_.add_volumes()->mutable_volume()->set_name("data");
  EXPECT_EQ(RemoveVolume("data"), "data");
  volumes_.add_volumes()->mutable_volume()->set_name("shop_data");
  EXPECT_THAT(RemoveVolume("data"), HasSubstr("may be this project's volume shop_data"));
}

TEST_F(ProjectFolderTest, AKeyDoesNotHideAClusterVolume) {
  Answer("ListVolumes", Make<pb::ListVolumesResponse>(
                            "volumes { id: 'v1' spec { annotations { name: 'data' } } }"));
  volumes_.add_volumes()->mutable_volume()->set_name("shop_data");
  EXPECT_THAT(RemoveVolume("data"), HasSubstr("may be this project's volume shop_data"));
}

TEST_F(ProjectFolderTest, CompletesWhatTheProjectAndTheClusterHave) {
  EXPECT_EQ(Complete({"service", "ps", "w"}), "web\tshop_web\n");
  EXPECT_EQ(Complete({"stack", "deploy", ""}), "blog\nshop\n");
  EXPECT_EQ(Complete({"stats", "--stack", "b"}), "blog\n");
  EXPECT_EQ(Complete({"--context", ""}), "default\n");
  Answer("ListReleases", Make<swarmd::v1::ListReleasesResponse>("releases { number: 7 }"));
  EXPECT_EQ(Complete({"stack", "rollback", "blog", ""}), "7\n");
  Answer("ListGrants", Make<swarmd::v1::ListGrantsResponse>("grants { name: 'ci' }"));
  EXPECT_EQ(Complete({"access", "revoke", ""}), "ci\n");
  Answer("ListImages",
         Make<swarmd::v1::ListImagesResponse>("images { name: 'docker.io/library/a:1' }"));
  EXPECT_EQ(Complete({"image", "rm", ""}), "a:1\n");
  (*services_[0].mutable_spec()->mutable_annotations()->mutable_labels())["swarm.domain"] =
      "shop.example.com:80";
  EXPECT_EQ(Complete({"gateway", "logs", ""}), "shop.example.com\tshop_web\n");
}

TEST_F(ProjectFolderTest, CompletesTheLinesOfCompose) {
  EXPECT_THAT(Complete({"compose", "-f", "other.yaml", "lo"}), HasSubstr("logs\t"));
  EXPECT_THAT(Complete({"compose", "--project-n"}), HasSubstr("--project-name\t"));
  EXPECT_EQ(Complete({"compose", "logs", "-f", ""}), "cache\nweb\n");
  files_["other.yaml"] = "{name: other, services: {mail: {image: a}}}";
  EXPECT_EQ(Complete({"compose", "-f", "other.yaml", "logs", ""}), "mail\n");
  EXPECT_EQ(Complete({"compose", "-p", "blog", "logs", ""}), "db\tblog_db\n");
}

TEST_F(ProjectFolderTest, HabitsLeadToTheRightCommand) {
  for (const std::string verb :
       {"up", "down", "stop", "start", "pull", "build", "ps", "logs", "restart"}) {
    EXPECT_THAT(Run({verb}).err, AllOf(HasSubstr("Did you mean this?\n\tcompose " + verb + "\n"),
                                       Not(HasSubstr("plugin"))));
  }
  EXPECT_THAT(Run({"login"}).err, AllOf(HasSubstr("docker login"), Not(HasSubstr("join"))));
  EXPECT_THAT(Run({"system", "prune"}).err, HasSubstr("\timage prune\n\tvolume prune\n"));
  EXPECT_THAT(Run({"stack", "deploy", "-f", "a.yaml"}).err, HasSubstr("Compose file with -c"));
  EXPECT_THAT(Run({"compose", "logs", "-f", "--wrong"}).err, Not(HasSubstr("hint")));
}

TEST_F(ProjectFolderTest, TheHelpOfAVerbShowsTheFlagsThatItHas) {
  const std::string help = Run({"compose", "restart", "--help"}).out;
  EXPECT_THAT(help, AllOf(HasSubstr("-p, --project-name"), HasSubstr("-t, --timeout"),
                          HasSubstr("--context"), Not(HasSubstr("Time limit, e.g."))));
}

class MeterTest : public testing::Test {
 protected:
  // Sends 10 MiB in `steps` steps of 100 ms, and returns what was shown.
  static std::string Send(int columns, std::uint64_t steps) {
    SteadyTime now;
    Environment environment;
    environment.now = [] { return WallTime(); };
    environment.steady = [&now] { return now; };
    environment.columns = [columns] { return columns; };
    Client client(nullptr, {});
    Invocation run(client, environment, Flags({}), {});
    {
      constexpr std::uint64_t kSize = 10 << 20;
      Meter meter(run, "a\nb");
      for (std::uint64_t step = 1; step <= steps; ++step) {
        now += std::chrono::milliseconds(100);
        meter.Bytes(kSize * step / steps, kSize);
      }
    }
    return run.err.Take();
  }
};

TEST_F(MeterTest, IsSilentForQuickWork) {
  EXPECT_EQ(Send(80, 4), "");
  EXPECT_EQ(Send(0, 19), "");
}

TEST_F(MeterTest, WritesOccasionalLinesToALog) {
  EXPECT_EQ(Send(0, 100),
            "a\\nb: 2.0 MiB of 10 MiB (20%), 1.0 MiB/s\n"
            "a\\nb: 7.0 MiB of 10 MiB (70%), 1.0 MiB/s\n");
}

TEST_F(MeterTest, RedrawsOneLineOfATerminalAndErasesIt) {
  EXPECT_EQ(Send(15, 6), "a\\nb: 8.3 MiB…\n\x1b[1A\r\x1b[Ka\\nb: 10 MiB …\n\x1b[1A\r\x1b[K");
}

}  // namespace
}  // namespace swarm::ctl
