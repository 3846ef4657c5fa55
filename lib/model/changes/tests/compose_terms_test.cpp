#include "changes/compose_terms.h"

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include "swarmkit/v1/specs.pb.h"

namespace swarm::changes {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::UnorderedElementsAre;

std::vector<std::string> Lines(const std::string& before, const std::string& after) {
  docker::swarmkit::v1::ServiceSpec a;
  docker::swarmkit::v1::ServiceSpec b;
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(before, &a));
  EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(after, &b));
  return InComposeTerms(
      fields::Compare(&a, b, fields::Detail::kWholeElements),
      {.name_of = [](const std::string& id) { return id == "id1" ? "shop_back" : ""; },
       .service = "shop_web"});
}

std::string Container(const std::string& fields) { return "task { container {" + fields + "} }"; }

TEST(ComposeTermsTest, ValuesHaveTheKeysAndUnitsOfCompose) {
  EXPECT_THAT(Lines(Container("image: 'shop:1' env: ['A=1', 'OLD=1'] user: 'me'"),
                    Container("image: 'shop:2' env: ['A=2', 'NEW=1'] dir: '/w'")),
              UnorderedElementsAre("image: shop:1 → shop:2", "environment: changed A",
                                   "environment: added NEW", "environment: removed OLD",
                                   "user: removed me", "working_dir: /w"));
  EXPECT_THAT(Lines("update {} task {}",
                    "update { order: START_FIRST } task { resources { limits {"
                    "nano_cpus: 500000000 memory_bytes: 67108864 } } }"),
              UnorderedElementsAre("deploy.update_config.order: stop-first → start-first",
                                   "deploy.resources.limits.cpus: 0.5",
                                   "deploy.resources.limits.memory: 64M"));
}

TEST(ComposeTermsTest, ElementsHaveTheShortSyntax) {
  EXPECT_THAT(Lines("endpoint { ports { target_port: 53 protocol: UDP } }",
                    "endpoint { ports { target_port: 80 published_port: 8080 } } "
                    "task { networks { target: 'id1' } }"),
              UnorderedElementsAre("ports: removed 53/udp", "ports: added 8080:80",
                                   "networks: added shop_back"));
  EXPECT_THAT(Lines(Container("mounts { source: '/my data' target: '/d' readonly: true }"),
                    Container("mounts { type: VOLUME source: 'v' target: '/d' "
                              "volume_options { nocopy: true } }")),
              ElementsAre("volumes: /my data:/d:ro → v:/d (volume.nocopy=true)"));
}

TEST(ComposeTermsTest, KeysThatAreStoredInAnotherFormKeepTheirNames) {
  const std::pair<std::string, std::string> cases[] = {
      {Container("mounts { type: TMPFS target: '/dev/shm' tmpfs_options { size_bytes: 2048 } }"),
       "shm_size: 2K"},
      {Container(R"(mounts { type: TMPFS target: '/t' tmpfs_options {
                    size_bytes: 1024 mode: 0700 options: '[["noexec"],["uid","5"]]' } })"),
       "tmpfs: added /t:size=1K,mode=0700,noexec,uid=5"},
      {Container("mounts { source: '/a' target: '/b' bind_options { nonrecursive: true } }"),
       "volumes: added /a:/b (bind.recursive=disabled)"},
      {Container("hosts: '10.0.0.1 db'"), "extra_hosts: added db=10.0.0.1"},
      {Container("healthcheck { test: 'NONE' }"), "healthcheck.disable: true"},
      {Container("user: '0'"), "user: 0"},
      {Container("init {}"), "init: false"},
      {Container("isolation: ISOLATION_PROCESS"), "isolation: default → process"},
      {Container("privileges { no_new_privileges: true }"),
       "security_opt: added no-new-privileges"},
      {Container("privileges { selinux_context { type: 't' } }"),
       "security_opt: added label=type:t"},
      {Container("privileges { seccomp { mode: CUSTOM profile: 'x' } }"),
       "security_opt: added a seccomp profile"},
      {Container("labels { key: 'a' value: 'b' }"), "labels: added a=b"},
      {Container("labels { key: 'swarm.network-mode' value: 'none' }"), "network_mode: none"},
      {Container("") + "annotations { labels { key: 'a' value: 'b' } }",
       "deploy.labels: added a=b"},
      {Container("") + "annotations { labels { key: 'swarm.gpus' value: 'all' } }", "gpus: all"},
      {"task { container {} resources { memory_swappiness {} } }", "mem_swappiness: 0"},
      {"task { container {} placement { platforms { os: 'linux' architecture: 'arm64' } } }",
       "platform: added linux/arm64"},
      {"task { container {} placement { preferences { spread { spread_descriptor: 'z' } } } }",
       "deploy.placement.preferences: added spread=z"},
      {"task { container {} networks { target: 'id1' aliases: ['web', 'www'] } }",
       "networks: added shop_back (aliases=www)"}};
  for (const auto& [after, line] : cases)
    EXPECT_THAT(Lines(Container(""), after), ElementsAre(line));
  EXPECT_THAT(Lines(Container("healthcheck { test: 'NONE' }"),
                    Container("healthcheck { test: ['CMD', 'true'] }")),
              ElementsAre("healthcheck.disable: true → false", "healthcheck.test: CMD true"));
  EXPECT_THAT(Lines("update { parallelism: 1 }", "update {}"),
              ElementsAre("deploy.update_config.parallelism: 1 → 0"));
}

TEST(ComposeTermsTest, AChangedMountTargetIsShownAsOneChange) {
  const std::string field = "task.container.secrets";
  const std::string file = "secret_name=shop_a.conf.aa85013a";
  EXPECT_THAT(
      InComposeTerms({{field, file + " file.name=/a", ""}, {field, "", file + " file.name=/b"}}),
      ElementsAre("a.conf is mounted at /b instead of /a"));
  EXPECT_THAT(InComposeTerms({{field, file + " file.name=/b", ""},
                              {field, "", file + "-c31539b529 file.name=/a"}}),
              ElementsAre("a.conf changed, and is mounted at /a instead of /b"));
  EXPECT_THAT(Lines(Container("secrets { secret_name: 'x_k' file { name: 'k' } }"),
                    Container("secrets { secret_name: 'x_k' file { name: 'two' } }")),
              ElementsAre("secrets: x_k → x_k as two"));
}

// These values are from an audit log of release 0.5.0.
TEST(ComposeTermsTest, ASecretOfAProjectFileIsNamedByItsPath) {
  const std::string field = "task.container.secrets";
  const std::string name = "secret_name=shop_site-index.html.6d42fd1d";
  const std::string file = " file.name=/usr/share/nginx/html/index.html file.uid=0 file.mode=292";
  EXPECT_THAT(InComposeTerms({{field, "secret_id=a " + name + file, ""},
                              {field, "", "secret_id=b " + name + "-c31539b529" + file}}),
              ElementsAre("site/index.html changed"));
  EXPECT_THAT(InComposeTerms({{field, "", name}}), ElementsAre("site/index.html added"));
  EXPECT_THAT(InComposeTerms({{field, "", "secret_name=shop_other.6d42fd1d file.mode=256"}}),
              ElementsAre("secrets: added shop_other.6d42fd1d (mode=0400)"));
}

TEST(ComposeTermsTest, DerivedLabelsAndDefaultValuesAreExplained) {
  EXPECT_THAT(
      InComposeTerms({{"annotations.labels.swarm.publish-address", "127.0.0.1", ""},
                      {"annotations.labels.swarm.project-node", "n1", ""},
                      {"task.container.healthcheck.retries", "0", "5"},
                      {"replicated.replicas", "0", "5"},
                      {"task.container.secrets", "", "secret_name=x_k file.name=two"}}),
      ElementsAre("ports.host_ip: removed 127.0.0.1",
                  "placement: no longer tied to the project's node", "healthcheck.retries: 5",
                  "deploy.replicas: 0 → 5", "secrets: added x_k as two"));
}

TEST(ComposeTermsTest, ACopyIsNamedByItsTarget) {
  EXPECT_THAT(InComposeTerms({{"task.container.labels.swarm.copy:/www", "a@1", "b@2"},
                              {"task.container.labels.swarm.remounts", "", "1"}}),
              ElementsAre("volumes: changed the copied files at /www",
                          "volumes: a mounted file or folder was replaced on the node"));
}

TEST(ComposeTermsTest, OnlyInternalLabelsAreLeftOut) {
  EXPECT_THAT(InComposeTerms({{"annotations.labels.com.docker.stack.image", "a", "b"},
                              {"annotations.labels.swarm.mount:./site", "", "shipped"},
                              {"annotations.labels.swarm.stop-first-with-data", "", "true"},
                              {"labels.swarm.version-deployed", "1", "2"},
                              {"task.container.labels.swarm.pre-start", "1", "2"}}),
              IsEmpty());
  EXPECT_THAT(InComposeTerms({{"annotations.labels.swarm.drain", "", "true"},
                              {"availability", "ACTIVE", "DRAIN"}}),
              ElementsAre("labels: added swarm.drain=true", "availability: ACTIVE → DRAIN"));
}

}  // namespace
}  // namespace swarm::changes
