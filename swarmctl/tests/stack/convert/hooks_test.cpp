// The keys that tie a container to commands or to other services: hooks and `volumes_from`.
#include "model/hooks.h"

#include <algorithm>

#include "convert_test.h"
#include "fields/secret_fields.h"
#include "model/service.h"
#include "template/expand.h"

namespace swarm::ctl::convert {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

const StackService& ServiceWithKey(const Stack& stack, const std::string& key) {
  return std::ranges::find(stack.services, key, [](const auto& one) { return one.first; })->second;
}

// Returns texts such as "s_data:/data:ro".
std::vector<std::string> MountTextsOf(const StackService& service) {
  std::vector<std::string> out;
  for (const model::Mount& mount : model::Of(service.spec).Mounts())
    out.push_back(mount.source() + ":" + mount.target() + (mount.writable() ? "" : ":ro"));
  std::ranges::sort(out);
  return out;
}

TEST_F(ConvertTest, HooksReachTheNodeAsWrittenAndNoViewer) {
  pb::ContainerSpec container = Container(
      "environment: {A: a}, pre_stop: [{command: [flush, '{{.ID}}', ''], privileged: true}], "
      "post_start: [{command: 'login -p hunter2', user: root, working_dir: /w, "
      "environment: {PW: swordfish}}, {command: b}]");
  pb::ContainerSpec hidden = container;
  fields::HideSecretValues(&hidden, "x");
  for (const char* secret : {"hunter2", "swordfish"})
    EXPECT_FALSE(hidden.SerializeAsString().contains(secret));
  ASSERT_TRUE(templates::ExpandContainer({}, &container).ok());
  EXPECT_THAT(*model::HooksOf(model::HookTime::kPostStart, container),
              ElementsAre(model::Hook{{"login", "-p", "hunter2"}, {"PW=swordfish"}, "root", "/w"},
                          model::Hook{{"b"}}));
  EXPECT_THAT(*model::HooksOf(model::HookTime::kPreStop, container),
              ElementsAre(model::Hook{.command = {"flush", "{{.ID}}", ""}, .privileged = true}));
  option::kPrivilegedHooks.Erase(container.mutable_labels());
  EXPECT_FALSE(model::HooksOf(model::HookTime::kPreStop, container).ok());
  model::RemoveHookVariables(&container);
  EXPECT_THAT(container.env(), ElementsAre("A=a"));
}

TEST_F(ConvertTest, HooksThatCannotRunAreRefused) {
  EXPECT_THAT(ErrorOf(Web("post_start: [{command: ''}]")), HasSubstr("command is empty"));
  EXPECT_THAT(ErrorOf(Web("pre_stop: [{command: a, working_dir: w}]")), HasSubstr("absolute"));
  EXPECT_THAT(ErrorOf(Web("environment: {swarm.pre-stop.1.user: u}")), HasSubstr("reserved"));
}

TEST_F(ConvertTest, VolumesFromPassesMountsAlongAChain) {
  const Stack stack = Convert(R"(services:
  a: {image: x, volumes: [data:/data, /srv/a:/files, /own, /srv/x:/x], tmpfs: [/t], container_name: n}
  b: {image: x, volumes_from: ['container:n:ro'], volumes: [/srv/b:/files]}
  c: {image: x, volumes_from: [b, 'd:rw']}
  d: {image: x, volumes: [/srv/d:/x]}
  e: {image: x, depends_on: {d: {condition: service_completed_successfully}}}
volumes: {data: {}}
)");
  const StackService& c = ServiceWithKey(stack, "c");
  EXPECT_THAT(MountTextsOf(c), ElementsAre("/srv/b:/files", "/srv/d:/x", "s_data:/data:ro"));
  EXPECT_EQ(model::Of(c.spec).Value(option::kVolumesFrom), "s_a:ro,s_b,s_d");
  EXPECT_THAT(c.lenders, ElementsAre("a", "b", "d"));
  EXPECT_TRUE(c.needs.at("b").lends);
  ASSERT_EQ(c.binds.size(), 2U);
  for (const Bind& bind : c.binds)
    EXPECT_EQ(c.spec.task().container().mounts(bind.mount).type(), pb::Mount::BIND);
  EXPECT_TRUE(model::Of(ServiceWithKey(stack, "d").spec).Value(option::kLendsVolumes));
}

TEST_F(ConvertTest, VolumesFromKeepsTheLimitOnDockersSocket) {
  const Stack stack = Convert(Web(
      "volumes_from: [a]",
      "  a: {image: x, use_api_socket: true, deploy: {labels: {swarm.docker-socket: viewer}}}"));
  EXPECT_EQ(model::Of(ServiceWithKey(stack, "web").spec).Value(option::kDockerSocket), "viewer");
}

TEST_F(ConvertTest, VolumesFromThatCannotWorkIsRefused) {
  const struct {
    const char* web;
    const char* lender;
    const char* error;
  } rows[] = {
      {"volumes_from: [b]", "tty: true", "service b is not in the stack"},
      {"volumes_from: ['a:z']", "tty: true", "write SERVICE"},
      {"volumes_from: ['container:a']", "tty: true", "external: true"},
      {"volumes_from: [a]", "volumes_from: [web]", "circle"},
      {"volumes_from: [a]", "scale: 0", "no replicas"},
      {"volumes_from: [a]", "deploy: {labels: {swarm.volumes: exclusive}}", "add :ro"},
      {"volumes_from: [a]", "deploy: {labels: {swarm.volumes: disposable}}", "keeps no volumes"},
      {"volumes_from: [a], deploy: {mode: global}", "tty: true", "every node"},
      {"volumes_from: [a], deploy: {placement: {constraints: [node.role==worker]}}", "tty: true",
       "give it the constraint"},
  };
  for (const auto& [web, lender, error] : rows)
    EXPECT_THAT(ErrorOf(Web(web, std::string("  a: {image: x, ") + lender + "}")),
                HasSubstr(error));
}

TEST_F(ConvertTest, OnlyTheFirstJobFillsTheVolumesAndItHasTheImageOfTheService) {
  const auto convert = [this](const std::string& mount, const std::string& steps) {
    return Convert(
        Web("command: serve, pid: host, volumes: ['" + mount + "'], pre_start: [" + steps + "]") +
        "\nvolumes: {d: {}, m: {driver_opts: {type: tmpfs, device: tmpfs}}}");
  };
  const auto jobs = [&convert](const std::string& mount, const std::string& steps) {
    std::string out;
    for (const auto& [key, service] : convert(mount, steps).services) {
      if (key == "web") continue;
      out += key.back();
      out += service.spec.task().container().mounts(0).volume_options().nocopy() ? "-" : "+";
    }
    return out;
  };
  EXPECT_EQ(jobs("d:/d", "{image: j}, {command: a}"), "0+1-2-");
  EXPECT_EQ(jobs("d:/d", "{command: a}, {image: j}"), "1+2-");
  EXPECT_EQ(jobs("d:/d", "{volumes: ['m:/d']}, {image: j}"), "0+1+2-");
  EXPECT_EQ(jobs("d:/d:nocopy", "{image: j}"), "0-1-");
  EXPECT_EQ(jobs("m:/d", "{image: j}"), "0+1+");
  const Stack stack = convert("d:/d", "{image: j}");
  const pb::ContainerSpec& filler =
      ServiceWithKey(stack, "web-pre-start-0").spec.task().container();
  EXPECT_EQ(filler.image(), ServiceWithKey(stack, "web").spec.task().container().image());
  EXPECT_TRUE(filler.init().value());
  EXPECT_THAT(filler.command(), ElementsAre("/sbin/docker-init"));
  EXPECT_THAT(filler.args(), ElementsAre("--version"));
  EXPECT_TRUE(ServiceWithKey(stack, "web-pre-start-1").needs.contains("web-pre-start-0"));
}

TEST_F(ConvertTest, AStepMergesItsKeysIntoThoseOfItsService) {
  files_["/stack/step.env"] = "A=file\nB=file\n";
  const Stack stack = Convert(Web(
      "cap_drop: [NET_RAW], read_only: true, mem_limit: 8m, environment: {A: a}, hostname: h, "
      "volumes: [/srv/a:/a, /srv/b:/b], post_start: [{command: a}], "
      "pre_start: [{cap_drop: [CHOWN], read_only: false, env_file: step.env, volumes: [/srv/c:/b], "
      "network_mode: none}]"));
  const StackService& step = ServiceWithKey(stack, "web-pre-start-1");
  const model::Service wanted = model::Of(step.spec);
  EXPECT_EQ(wanted.container().capability_drop_size(), 2);
  EXPECT_FALSE(wanted.container().read_only());
  EXPECT_EQ(wanted.task().resources().limits().memory_bytes(), 8 << 20);
  EXPECT_THAT(wanted.container().env(), ElementsAre("A=a", "B=file"));
  EXPECT_EQ(wanted.container().hostname(), "");
  EXPECT_THAT(MountTextsOf(step), ElementsAre("/srv/a:/a", "/srv/c:/b"));
  EXPECT_TRUE(wanted.HasNoNetwork());
  EXPECT_THAT(ErrorOf(Web("pre_start: [{ports: [80]}]")), HasSubstr("ports"));
}

}  // namespace
}  // namespace swarm::ctl::convert
