// Compose files, from memory.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>

#include "compose/ports.h"
#include "compose/stack.h"
#include "left_out_fields.h"
#include "spec_fields.h"

namespace swarm::ctl::compose {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class ComposeTest : public testing::Test {
 protected:
  ComposeTest() {
    sources_.files = {"/stack/compose.yaml"};
    sources_.environment = [this](const std::string& name) -> std::optional<std::string> {
      const auto found = environment_.find(name);
      return found == environment_.end() ? std::nullopt : std::optional(found->second);
    };
    sources_.read = [this](const std::string& path) -> Result<std::string> {
      const auto found = files_.find(path);
      if (found == files_.end())
        return Status(Code::kInvalidArgument, "open " + path + ": no such file");
      return found->second;
    };
  }
  Result<Stack> Read(const std::string& text) {
    files_["/stack/compose.yaml"] = text;
    SWARM_ASSIGN_OR_RETURN(const Project project, ReadProject(sources_));
    return ToStack(project, "s", sources_);
  }
  std::string ErrorOf(const std::string& text) { return Read(text).status().message(); }
  static const pb::ContainerSpec& Container(const Stack& stack, const std::string& key) {
    for (const auto& [name, service] : stack.services) {
      if (name == key) return service.spec.task().container();
    }
    throw std::runtime_error("no service " + key);
  }

  std::map<std::string, std::string> files_;
  std::map<std::string, std::string> environment_;
  Sources sources_;
};

TEST_F(ComposeTest, EveryFieldOfAServiceHasAKeyOrIsLeftOut) {
  files_["/stack/file"] = "text";
  const auto stack = Read(R"(
services:
  all:
    image: i
    entrypoint: [a]
    command: [b]
    hostname: h
    environment: {A: b}
    working_dir: /d
    user: u
    group_add: [g]
    init: true
    tty: true
    stdin_open: true
    read_only: true
    stop_signal: SIGINT
    stop_grace_period: 1s
    isolation: process
    extra_hosts: ["db:10.0.0.1"]
    dns: [10.0.0.2]
    dns_search: [example]
    dns_opt: [rotate]
    sysctls: {a.b: 1}
    cap_add: [KILL]
    cap_drop: [CHOWN]
    ulimits: {nofile: {soft: 1, hard: 2}}
    pids_limit: 9
    oom_score_adj: 5
    mem_swappiness: 7
    memswap_limit: 1g
    logging: {driver: local, options: {max-size: 1m}}
    healthcheck: {test: a, interval: 1s, timeout: 1s, retries: 1, start_period: 1s, start_interval: 1s}
    secrets: [s]
    configs: [c]
    networks: {n: {driver_opts: {a: b}}}
    ports: [{name: dns, target: 53, published: 53, protocol: udp, mode: host}]
    volumes:
      - {type: bind, source: /a, target: /a, read_only: true,
         bind: {propagation: rslave, create_host_path: true}}
      - {type: volume, source: v, target: /v, volume: {nocopy: true, subpath: s}}
      - {type: tmpfs, target: /t, tmpfs: {size: 1m, mode: 493}}
    tmpfs: ["/u:noexec"]
    deploy:
      endpoint_mode: dnsrr
      update_config: &update {parallelism: 2, delay: 1s, failure_action: continue, monitor: 1s,
                              max_failure_ratio: 0.5, order: start-first}
      rollback_config: *update
      restart_policy: {condition: any, delay: 1s, max_attempts: 1, window: 1s}
      placement:
        {constraints: [node.role==manager], preferences: [{spread: node.labels.a}], max_replicas_per_node: 1}
      resources:
        limits: {cpus: "1", memory: 8m}
        reservations:
          {cpus: "1", memory: 8m, generic_resources: [{discrete_resource_spec: {kind: gpu, value: 1}}]}
  global: {image: i, deploy: {mode: global}}
  job: {image: i, deploy: {mode: replicated-job}}
  everywhere: {image: i, deploy: {mode: global-job}}
networks: {n: {}}
volumes: {v: {driver: d, driver_opts: {a: b}}}
secrets: {s: {file: file}}
configs: {c: {file: file}}
)");
  ASSERT_TRUE(stack.ok()) << stack.status().message();
  test::FieldPaths handled;
  for (const auto& [key, service] : stack->services) handled.merge(test::FieldsSetIn(service.spec));
  const char* by_deployment = "the deployment sets it";
  const char* reported = "its key is reported as being without effect";
  auto left_out = kFieldsNoClientWrites;
  left_out.insert({{"task.force_update", by_deployment},
                   {"task.container.pull_options", by_deployment},
                   {"task.container.secrets.secret_id", by_deployment},
                   {"task.container.configs.config_id", by_deployment},
                   {"task.container.configs.runtime", reported},
                   {"task.container.privileges", reported},
                   {"task.container.mounts.consistency", reported},
                   {"task.container.mounts.bind_options", reported},
                   {"task.placement.platforms", "the key platform is refused"}});
  EXPECT_TRUE(test::CoversEveryField(handled, left_out));
}

TEST_F(ComposeTest, WhatStoodInQuotesKeepsThem) {
  files_["/stack/compose.yaml"] =
      "services:\n  web:\n    image: web\n    labels:\n      a: \"3.8\"\n      b: 'yes'\n      c: "
      "x\n";
  const auto project = ReadProject(sources_);
  ASSERT_TRUE(project.ok()) << project.status();
  const std::string yaml = ToYaml(project->root);
  EXPECT_THAT(yaml, HasSubstr("a: \"3.8\"\n"));
  EXPECT_THAT(yaml, HasSubstr("b: \"yes\"\n"));
  EXPECT_THAT(yaml, HasSubstr("c: x\n"));
}

TEST_F(ComposeTest, VariablesComeFromTheEnvironmentAndFiles) {
  files_["/stack/.env"] = "# versions\nexport TAG=3 # newest\nNAME='a $b'\nBOTH=\"${TAG}\\n$$\"\n";
  environment_["TAG"] = "4";
  const auto stack = Read(
      "services:\n  web:\n    image: web:${TAG}\n    environment:\n      N: $NAME\n      B: "
      "${BOTH}\n"
      "      D: ${NONE:-x${TAG}}\n      P: ${TAG:+set}\n      E: ${NONE}\n      $$: 1\n");
  ASSERT_TRUE(stack.ok()) << stack.status();
  EXPECT_EQ(Container(*stack, "web").image(), "web:4");
  EXPECT_THAT(Container(*stack, "web").env(),
              ElementsAre("$$=1", "B=4\n$", "D=x4", "E=", "N=a $b", "P=set"));
  EXPECT_THAT(stack->warnings, ElementsAre("variable NONE is not set, and taken as empty"));
  EXPECT_EQ(ErrorOf("services:\n  web: {image: \"${NONE:?name one}\"}\n"),
            "/stack/compose.yaml:2:16: variable NONE must be set: name one");
}

TEST_F(ComposeTest, FilesAddToEachOther) {
  sources_.files.emplace_back("/stack/more.yaml");
  files_["/stack/more.yaml"] =
      "services:\n  web:\n    command: [b]\n    environment: [A=2, C=3]\n    ports: [\"81:81\"]\n";
  files_["/stack/base.yaml"] =
      "services:\n  base: {image: base:1, user: me, environment: {Z: 9}}\n";
  files_["/stack/db.yaml"] = "services:\n  db: {image: db:1}\n";
  const auto stack = Read(
      "include: [db.yaml]\nx-all: &all {labels: {a: b}}\nservices:\n  web:\n    <<: *all\n"
      "    extends: {service: base, file: base.yaml}\n    command: [a]\n    environment: {A: 1}\n"
      "    ports: [\"80:80\"]\n");
  ASSERT_TRUE(stack.ok()) << stack.status();
  const pb::ContainerSpec& web = Container(*stack, "web");
  EXPECT_EQ(web.image(), "base:1");
  EXPECT_EQ(web.user(), "me");
  EXPECT_THAT(web.args(), ElementsAre("b"));
  EXPECT_THAT(web.env(), ElementsAre("A=2", "C=3", "Z=9"));
  EXPECT_EQ(web.labels().at("a"), "b");
  EXPECT_EQ(Container(*stack, "db").image(), "db:1");
}

TEST_F(ComposeTest, ErrorsSayWhereAndWhat) {
  EXPECT_EQ(ErrorOf("services:\n  web:\n    imgae: x\n    image: y\n"),
            "/stack/compose.yaml:3:5: unknown key services.web.imgae; did you mean image?");
  EXPECT_EQ(ErrorOf("services:\n  web: {image: x, ports: [\"80:x\"]}\n"),
            "/stack/compose.yaml:2:27: \"80:x\" is no port; write it as 80, 8080:80 or "
            "127.0.0.1:8080:80/udp");
  EXPECT_THAT(ErrorOf("services:\n  web: {image: x, volumes: [\"data:/data\"]}\n"),
              HasSubstr("volume data is not defined under volumes"));
  EXPECT_THAT(ErrorOf("services:\n  web: {build: .}\n"), HasSubstr("a swarm builds none"));
  EXPECT_THAT(
      ErrorOf("services:\n  a: {image: x, depends_on: [b]}\n  b: {image: x, depends_on: [a]}\n"),
      HasSubstr("depends on itself"));
  EXPECT_THAT(ErrorOf("a: &a [x, x]\nb: &b [*a, *a, *a, *a, *a, *a, *a, *a, *a, *a]\n"
                      "c: &c [*b, *b, *b, *b, *b, *b, *b, *b, *b, *b]\n"
                      "d: &d [*c, *c, *c, *c, *c, *c, *c, *c, *c, *c]\n"
                      "e: &e [*d, *d, *d, *d, *d, *d, *d, *d, *d, *d]\n"
                      "f: &f [*e, *e, *e, *e, *e, *e, *e, *e, *e, *e]\n"),
              HasSubstr("aliases of aliases stand for too much"));
  files_["/stack/loop.yaml"] = "include: [loop.yaml]\n";
  EXPECT_THAT(ErrorOf("include: [loop.yaml]\n"), HasSubstr("include or extend each other"));
}

TEST_F(ComposeTest, PortsWithAnAddressAreOpenThereOnly) {
  const auto stack = Read(
      "services:\n  web: {image: x, ports: [\"127.0.0.1:8080:80\", "
      "\"127.0.0.1:9000-9001:90-91/udp\"]}\n");
  ASSERT_TRUE(stack.ok()) << stack.status();
  const pb::ServiceSpec& spec = stack->services[0].second.spec;
  EXPECT_EQ(spec.annotations().labels().at("swarm.publish-address"), "127.0.0.1");
  ASSERT_EQ(spec.endpoint().ports_size(), 3);
  EXPECT_EQ(spec.endpoint().ports(2).published_port(), 9001U);
  EXPECT_EQ(spec.endpoint().ports(2).publish_mode(), pb::PortConfig::HOST);
  EXPECT_THAT(ErrorOf("services:\n  web: {image: x, ports: [\"127.0.0.1:80:80\", \"81:81\"]}\n"),
              HasSubstr("on one address, or all on every one"));
}

TEST_F(ComposeTest, CommandsAreSplitAsByAShell) {
  EXPECT_THAT(*SplitCommand("sh -c 'echo \"a b\"'  \"c \\\"d\" e\\ f ''"),
              ElementsAre("sh", "-c", "echo \"a b\"", "c \"d", "e f", ""));
  EXPECT_FALSE(SplitCommand("echo 'a").ok());
}

}  // namespace
}  // namespace swarm::ctl::compose
