// swarmctl compose config.
#include <gmock/gmock.h>
#include <unistd.h>

#include <filesystem>

#include "../fake_manager.h"
#include "base/json.h"
#include "output/words.h"

namespace swarm::ctl {
namespace {

using testing::HasSubstr;
using testing::Not;

class ComposeConfigTest : public CommandTest {
 protected:
  void SetUp() override {
    files_["/shop/.env"] = "SHOP_PORT=8080\n";
    files_["/shop/web.env"] = "FROM_FILE=1\n";
    files_["/shop/compose.yaml"] = R"(
services:
  web:
    image: app:${SHOP_TAG:-1}
    command: sh -c 'echo $$HOME'
    ports: ["${SHOP_PORT:?}:80", "${SHOP_OTHER:-81}:81"]
    env_file: web.env
    links: [zone]
    mem_limit: ${SHOP_MEMORY:-64m}
    stop_grace_period: 90s
    secrets: [key]
    volumes: ["data:/data", "./site:/site"]
  zone: {image: dns}
  tool: {build: ., profiles: [debug]}
volumes: {data: , unused: }
secrets: {key: {file: absent.txt}}
)";
  }

  Outcome Config(const std::string& flags) {
    return Run(base::SplitNonEmpty("compose -f /shop/compose.yaml config " + flags, " "));
  }
  nlohmann::json Json(const std::string& flags) {
    const Outcome outcome = Config("--format json " + flags);
    EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
    return base::ParseJson(outcome.out);
  }
};

TEST_F(ComposeConfigTest, AddsWhatOtherKeysImply) {
  nlohmann::json project = Json("");
  nlohmann::json& web = project["services"]["web"];
  EXPECT_EQ(project["name"], "shop");
  EXPECT_EQ(project["volumes"], base::ParseJson(R"({"data": {"name": "shop_data"}})"));
  EXPECT_EQ(project["networks"]["default"]["name"], "shop_default");
  EXPECT_EQ(web["command"], base::ParseJson(R"(["sh", "-c", "echo $$HOME"])"));
  EXPECT_EQ(web["depends_on"]["zone"]["restart"], true);
  EXPECT_EQ(web["environment"]["FROM_FILE"], "1");
  EXPECT_EQ(web["mem_limit"], "67108864");
  EXPECT_EQ(web["stop_grace_period"], "1m30s");
  EXPECT_EQ(web["ports"][0]["published"], "8080");
  EXPECT_EQ(web["ports"][0]["target"], 80);
  EXPECT_EQ(web["secrets"][0]["target"], "/run/secrets/key");
  EXPECT_EQ(web["volumes"][1]["source"], "/shop/site");
}

TEST_F(ComposeConfigTest, ItsOutputIsAProjectThatPrintsTheSame) {
  const std::string printed = Config("").out;
  EXPECT_THAT(printed, HasSubstr("    image: app:1\n"));
  files_["/shop/compose.yaml"] = printed;
  EXPECT_EQ(Config("").out, printed);
}

TEST_F(ComposeConfigTest, WritesAFileThatOnlyItsOwnerCanRead) {
  namespace fs = std::filesystem;
  const std::string path = testing::TempDir() + "compose-config-" + std::to_string(getpid());
  ASSERT_EQ(Config("-o " + path).exit_code, 0);
  EXPECT_EQ(fs::file_size(path), Config("").out.size());
  EXPECT_EQ(fs::status(path).permissions(), fs::perms::owner_read | fs::perms::owner_write);
  fs::remove(path);
}

TEST_F(ComposeConfigTest, ListsNames) {
  EXPECT_EQ(Config("--services").out, "zone\nweb\n");
  EXPECT_EQ(Config("--volumes").out, "data\n");
  EXPECT_EQ(Config("--profiles").out, "debug\n");
  EXPECT_EQ(Config("--images web").out, "dns\napp:1\n");
  EXPECT_EQ(Config("--images tool").out, "shop-tool\n");
  EXPECT_THAT(Config("--environment").out, HasSubstr("\nSHOP_PORT=8080\n"));
  EXPECT_THAT(Config("other").err, HasSubstr("no such service: other"));
}

TEST_F(ComposeConfigTest, LeavesAsWrittenWhatItIsAskedTo) {
  EXPECT_EQ(Json("--no-path-resolution")["services"]["web"]["volumes"][1]["source"], "./site");
  EXPECT_THAT(Config("--no-env-resolution").out, Not(HasSubstr("FROM_FILE")));
  EXPECT_THAT(Config("--no-normalize").out, Not(HasSubstr("default")));
  files_.erase("/shop/.env");
  EXPECT_EQ(Config("-q").exit_code, 1);
  nlohmann::json web = Json("--no-interpolate")["services"]["web"];
  EXPECT_EQ(web["ports"], base::ParseJson(R"(["${SHOP_PORT:?}:80", "${SHOP_OTHER:-81}:81"])"));
  EXPECT_EQ(web["mem_limit"], "${SHOP_MEMORY:-64m}");
  nlohmann::json variables = Json("--variables");
  EXPECT_EQ(variables["SHOP_PORT"]["Required"], true);
  EXPECT_EQ(variables["SHOP_TAG"]["DefaultValue"], "1");
  EXPECT_FALSE(variables.contains("HOME"));
}

TEST_F(ComposeConfigTest, AHashChangesOnlyWithItsService) {
  const std::string web = Config("--hash web").out;
  const std::string zone = Config("--hash zone").out;
  EXPECT_EQ(Config("--hash *").out, web + zone);
  files_["/shop/web.env"] = "FROM_FILE=2\n";
  EXPECT_NE(Config("--hash web").out, web);
  EXPECT_EQ(Config("--hash zone").out, zone);
}

TEST_F(ComposeConfigTest, ChecksWhatServicesReferTo) {
  files_["/shop/compose.yaml"] = "services: {web: {image: app, networks: [missing]}}";
  EXPECT_THAT(Config("-q").err, HasSubstr("missing"));
  EXPECT_EQ(Config("-q --no-consistency").exit_code, 0);
}

}  // namespace
}  // namespace swarm::ctl
