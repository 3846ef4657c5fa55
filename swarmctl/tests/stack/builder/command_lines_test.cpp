#include "builder/command_lines.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>

#include "base/strings.h"
#include "builder/build_names.h"

namespace swarm::ctl {
namespace {

using testing::ElementsAre;

std::string LineOf(const Program& program) { return base::Join(program.command, " "); }

TEST(BuildCommandTest, EachBuilderGetsFlagsForARepeatableImageId) {
  convert::Build build;
  build.context = "/src";
  build.pull = true;
  EXPECT_EQ(LineOf(BuildCommand(Builder::kDocker, build, "a:1")),
            "docker build --tag=a:1 --pull /src");
  const Program buildx = BuildCommand(Builder::kBuildx, build, "a:1");
  EXPECT_EQ(LineOf(buildx), "docker buildx build --load --tag=a:1 --pull /src");
  EXPECT_THAT(buildx.variables, ElementsAre("BUILDX_NO_DEFAULT_ATTESTATIONS=1"));
  EXPECT_EQ(LineOf(BuildCommand(Builder::kPodman, build, "a:1")),
            "podman build --layers --format=docker --tag=a:1 --pull-always /src");
  EXPECT_EQ(LineOf(BuildCommand(Builder::kBuildah, build, "a:1")),
            "buildah build --layers --format=docker --tag=a:1 --pull-always /src");
}

TEST(BuildCommandTest, EachValueIsOneArgument) {
  convert::Build build;
  build.context = "/my src";
  build.dockerfile = "/my src/Other";
  build.target = "--rm";
  build.network = "host";
  build.no_cache = true;
  build.args = {{"EMPTY", ""}, {"TEXT", "a b; $(c)"}};
  build.labels = {{"k", "v=w"}};
  build.additional_contexts = {{"lib", "/lib"}};
  build.platforms = {"linux/arm64"};
  build.ssh = {"default"};
  build.cache_from = {"a:0"};
  build.extra_hosts = {"db=10.0.0.1"};
  build.tags = {"b:2"};
  EXPECT_THAT(BuildCommand(Builder::kDocker, build, "a:1").command,
              testing::ElementsAreArray<std::string>(
                  {"docker", "build", "--tag=a:1", "--tag=b:2", "--file=/my src/Other",
                   "--target=--rm", "--network=host", "--platform=linux/arm64", "--no-cache",
                   "--build-arg=EMPTY=", "--build-arg=TEXT=a b; $(c)", "--label=k=v=w",
                   "--build-context=lib=/lib", "--cache-from=a:0", "--ssh=default",
                   "--add-host=db:10.0.0.1", "/my src"}));
}

TEST(BuildCommandTest, BuildxGetsEveryKey) {
  convert::Build build;
  build.context = "/src";
  build.cache_to = {"type=inline"};
  build.no_cache_filter = {"deps"};
  build.entitlements = {"network.host"};
  build.ulimits = {"nofile=1:2"};
  build.shm_size = 1024;
  build.provenance = "mode=max";
  build.sbom = "true";
  EXPECT_EQ(LineOf(BuildCommand(Builder::kBuildx, build, "a:1")),
            "docker buildx build --load --tag=a:1 --cache-to=type=inline --no-cache-filter=deps "
            "--allow=network.host --ulimit=nofile=1:2 --shm-size=1024 --provenance=mode=max "
            "--sbom=true /src");
}

TEST(BuildCommandTest, SecretsAreNotOnTheCommandLine) {
  setenv("BUILD_TEST_TOKEN", "hunter3", 1);
  convert::Build build;
  build.context = "/src";
  build.dockerfile_inline = "FROM scratch\n";
  build.args = {{"BUILD_TEST_TOKEN", "hunter3"}};
  build.secrets = {{"key", "/keys/a", ""}, {"pin", "", "hunter2"}};
  const Program program = BuildCommand(Builder::kBuildah, build, "a:1");
  unsetenv("BUILD_TEST_TOKEN");
  EXPECT_EQ(
      LineOf(program),
      "buildah build --layers --format=docker --tag=a:1 --file=- --build-arg=BUILD_TEST_TOKEN "
      "--secret=id=key,src=/keys/a --secret=id=pin,env=SWARMCTL_SECRET_0 /src");
  EXPECT_THAT(program.variables, ElementsAre("SWARMCTL_SECRET_0=hunter2"));
  EXPECT_EQ(program.input, "FROM scratch\n");
}

TEST(BuildCommandTest, SavesAndPushesById) {
  EXPECT_EQ(LineOf(SaveCommand(Builder::kBuildx, "ab")), "docker save sha256:ab");
  EXPECT_EQ(LineOf(SaveCommand(Builder::kPodman, "ab")), "podman save --quiet ab");
  EXPECT_EQ(LineOf(SaveCommand(Builder::kBuildah, "ab")),
            "buildah push --quiet ab docker-archive:/dev/stdout");
  const auto docker = PushCommands(Builder::kDocker, "ab", "r.test/a:1");
  ASSERT_EQ(docker.size(), 2U);
  EXPECT_EQ(LineOf(docker[0]), "docker tag sha256:ab r.test/a:1");
  EXPECT_EQ(LineOf(docker[1]), "docker push r.test/a:1");
  EXPECT_EQ(LineOf(PushCommands(Builder::kPodman, "ab", "r.test/a:1").at(0)),
            "podman push --digestfile=/dev/stdout ab docker://r.test/a:1");
  EXPECT_EQ(
      LineOf(PushCommands(Builder::kBuildah, "ab", "127.0.0.1:5000/a:1").at(0)),
      "buildah push --digestfile=/dev/stdout --tls-verify=false ab docker://127.0.0.1:5000/a:1");
}

TEST(BuildNamesTest, EachBuildHasATagOfItsOwn) {
  const std::string id = "0123456789ab" + std::string(52, 'c');
  EXPECT_EQ(BuildName("shop:latest", id), "shop:build-0123456789ab");
  EXPECT_TRUE(IsOneOffBuild(OneOffBuildName("shop:1", id)));
  EXPECT_FALSE(IsBuildOf(OneOffBuildName("shop:1", id), "shop:1"));
  EXPECT_FALSE(IsOneOffBuild(BuildName("shop:run", id)));
  EXPECT_EQ(BuildName("r.test:5000/shop:1", id), "r.test:5000/shop:1-build-0123456789ab");
  EXPECT_TRUE(IsBuildOf("docker.io/library/shop:1-build-0123456789ab@sha256:" + id, "shop:1"));
  EXPECT_FALSE(IsBuildOf("shop:1-build-0123456789ab", "shop:latest"));
  EXPECT_FALSE(IsBuildOf("shop:build-of-the-month", "shop:latest"));
  const std::string longest = "shop:" + std::string(128, 't');
  EXPECT_TRUE(IsBuildOf(BuildName(longest, id), longest));
}

TEST(BuildNamesTest, OnlyAHostNamesARegistry) {
  for (const char* name : {"r.test/a", "localhost/a", "r:5000/a", "docker.io/team/a"}) {
    EXPECT_TRUE(NamesRegistry(name)) << name;
  }
  for (const char* name : {"", "a", "a:5000", "team/a"}) EXPECT_FALSE(NamesRegistry(name)) << name;
}

}  // namespace
}  // namespace swarm::ctl
