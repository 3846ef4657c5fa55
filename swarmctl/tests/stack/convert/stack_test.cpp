// Tests the conversion across services and objects: dependencies, builds, secrets and equivalent
// forms.
#include "convert_test.h"
#include "model/options.h"
#include "rollout/equivalence.h"

namespace swarm::ctl::convert {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

constexpr const char* kWaitsForWeb =
    "  app: {image: x, depends_on: {web: {condition: service_completed_successfully}}}\n";

TEST_F(ConvertTest, AServiceThatIsWaitedForIsAJob) {
  const auto plain = Spec("scale: 2", kWaitsForWeb);
  EXPECT_EQ(plain.replicated_job().total_completions(), 2U);
  ASSERT_TRUE(plain.task().has_restart());
  EXPECT_EQ(plain.task().restart().condition(), pb::RestartPolicy::NONE);
  EXPECT_EQ(Spec("restart: 'on-failure:3'", kWaitsForWeb).task().restart().max_attempts(), 3U);
  const auto global =
      Spec("restart: always, deploy: {mode: global, update_config: {delay: 1s}}", kWaitsForWeb);
  EXPECT_TRUE(global.has_global_job());
  EXPECT_FALSE(global.has_update());
  EXPECT_EQ(global.task().restart().condition(), pb::RestartPolicy::ON_FAILURE);
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("only if it fails"), HasSubstr("update_config")));
  EXPECT_FALSE(Spec("deploy: {mode: replicated-job}", kWaitsForWeb).task().has_restart());
}

TEST_F(ConvertTest, ServicesAreOrderedAfterTheirDependencies) {
  constexpr int kChain = 3000;
  std::string text = "services:\n";
  for (int i = 0; i < kChain; ++i) {
    text +=
        "  s" + std::to_string(i) + ": {image: x, depends_on: [s" + std::to_string(i + 1) + "]}\n";
  }
  EXPECT_THAT(ErrorOf(text), HasSubstr("depends on s3000"));
  const Stack stack = Convert(text + "  s3000: {image: x}\n");
  EXPECT_EQ(stack.services.front().first, "s3000");
  EXPECT_EQ(stack.services.back().first, "s0");
  EXPECT_THAT(ErrorOf(text + "  s3000: {image: x, depends_on: [s7]}\n"),
              HasSubstr("s7 depends on itself through s3000"));
}

TEST_F(ConvertTest, BuildSecretsAreNotStoredInTheCluster) {
  files_["/stack/.env"] = "TOKEN=t\n";
  const Stack stack = Convert(R"(
services:
  Web: {build: {context: app, args: {A: b}, secrets: [{source: token, target: npm}]}, platform: linux/arm64}
secrets: {token: {environment: TOKEN}, spare: {environment: TOKEN}, gone: {file: gone}}
)");
  const StackService& web = stack.services[0].second;
  EXPECT_EQ(web.spec.task().container().image(), "s-web:latest");
  EXPECT_EQ(web.build->context, "/stack/app");
  EXPECT_EQ(web.build->args.at("A"), "b");
  EXPECT_THAT(web.build->platforms, ElementsAre("linux/arm64"));
  EXPECT_EQ(web.build->secrets.at(0).id + "=" + web.build->secrets.at(0).value, "npm=t");
  EXPECT_TRUE(stack.secrets.at("token").skipped);
  EXPECT_FALSE(stack.secrets.at("spare").skipped);
  EXPECT_TRUE(stack.secrets.at("gone").skipped);
  EXPECT_THAT(warnings_, ElementsAre(HasSubstr("no service uses gone")));
  EXPECT_THAT(ErrorOf(Web("secrets: [gone]", "secrets: {gone: {file: gone}}")),
              HasSubstr("no such file"));
  EXPECT_THAT(ErrorOf("services: {web: {user: u}}"), HasSubstr("add image or build"));
}

TEST_F(ConvertTest, ImagesAreSpelledAsByDockersClient) {
  const std::string digest = "@sha256:" + std::string(64, 'a');
  EXPECT_EQ(rollout::FamiliarImage("docker.io/library/nginx"), "nginx:latest");
  EXPECT_EQ(rollout::FamiliarImage("host:5000/a/b:1" + digest), "host:5000/a/b:1" + digest);
  EXPECT_EQ(rollout::FamiliarImage("nginx" + digest), "nginx" + digest);
  EXPECT_EQ(rollout::FamiliarImage("No Name"), "No Name");
}

TEST_F(ConvertTest, AnEquivalentStoredSpecIsNotRewritten) {
  const std::string keys =
      "environment: {A: 1, A1: 2, UNSET}, ulimits: {nproc: 1, core: 2}, volumes: ['v:/v'], "
      "devices: ['/dev/a:/dev/a']";
  const std::string rest = "volumes: {v: {external: true}}";
  pb::ServiceSpec stored = Spec(keys, rest);
  pb::ContainerSpec& container = *stored.mutable_task()->mutable_container();
  EXPECT_THAT(container.env(), ElementsAre("A1=2", "A=1", "UNSET"));
  container.set_image("x");
  container.mutable_env()->RemoveLast();
  container.mutable_env()->SwapElements(0, 1);
  container.mutable_ulimits()->SwapElements(0, 1);
  container.mutable_mounts(0)->clear_volume_options();
  (*stored.mutable_annotations()->mutable_labels())["swarm.devices"] = "/dev/a:/dev/a";
  EXPECT_TRUE(rollout::SameMeaning(stored, Spec(keys, rest)));

  pb::ServiceSpec scaled = Spec(keys + ", scale: 2", rest);
  rollout::AlignWithStored(stored, &scaled);
  EXPECT_FALSE(rollout::SameMeaning(stored, scaled));
  EXPECT_EQ(scaled.task().DebugString(), stored.task().DebugString());
}

TEST_F(ConvertTest, AlignWithStoredKeepsMeaningfulDifferences) {
  const pb::ServiceSpec stored = Spec("command: [a, b]");
  for (const char* keys :
       {"command: [b, a]", "command: [a, b], restart: 'no'", "command: [a, b], init: false",
        "command: [a, b], stop_grace_period: 0s", "command: [a, b], platform: linux/arm64"}) {
    pb::ServiceSpec wanted = Spec(keys);
    rollout::AlignWithStored(stored, &wanted);
    EXPECT_FALSE(rollout::SameMeaning(stored, wanted)) << keys;
  }
}

TEST_F(ConvertTest, AnotherAddressReplacesTheTasks) {
  pb::ServiceSpec stored = Spec("ports: ['10.0.0.1:80:80']");
  stored.mutable_task()->set_force_update(4);
  for (const auto& [address, count] : {std::pair{"10.0.0.1", 4U}, {"127.0.0.1", 5U}}) {
    pb::ServiceSpec wanted = Spec(std::string("ports: ['") + address + ":80:80']");
    rollout::AlignWithStored(stored, &wanted);
    EXPECT_EQ(wanted.task().force_update(), count);
  }
}

// Nodes read each label that may also stand on a container, unless a plugin on the leader reads it.
TEST_F(ConvertTest, ChangingALabelForServicesOrContainersReplacesTheTasks) {
  const pb::ServiceSpec stored = Spec("command: [a]");
  std::vector<std::string> checked;
  for (const option::Declaration* label : option::All()) {
    if (label->places != (option::kService | option::kContainer) || !label->plugin.empty())
      continue;
    pb::ServiceSpec wanted = stored;
    (*wanted.mutable_annotations()->mutable_labels())[checked.emplace_back(label->key)] = "changed";
    rollout::AlignWithStored(stored, &wanted);
    EXPECT_EQ(wanted.task().force_update(), 1U) << label->key;
  }
  EXPECT_THAT(checked, testing::Contains("swarm.docker-socket"));
}

TEST_F(ConvertTest, PreStartStepsAreJobsBetweenTheDependenciesAndTheService) {
  const Stack stack = Convert(R"(services:
  web:
    image: x
    entrypoint: serve
    user: '1000'
    privileged: true
    ports: ['80:80']
    labels: {traefik.enable: 'true'}
    environment: {A: a, B: b}
    volumes: [data:/data, /cache]
    depends_on: [db]
    pre_start:
      - {command: migrate up, environment: [B=c]}
      - {image: y, user: '5', working_dir: /data}
  db: {image: z}
volumes: {data: {}}
)");
  ASSERT_EQ(stack.services.size(), 4U);
  const StackService& first = stack.services[1].second;
  const pb::ContainerSpec& container = first.spec.task().container();
  EXPECT_EQ(first.spec.annotations().name(), "s_web-pre-start-1");
  EXPECT_EQ(first.spec.replicated_job().total_completions(), 1U);
  EXPECT_EQ(first.needs.at("db").condition, Condition::kHealthy);
  EXPECT_EQ(container.image(), "x:latest");
  EXPECT_THAT(container.args(), testing::ElementsAre("migrate", "up"));
  EXPECT_THAT(container.env(), testing::UnorderedElementsAre("A=a", "B=c"));
  EXPECT_EQ(container.mounts(0).source(), "s_data");
  EXPECT_THAT(container.command(), testing::ElementsAre("serve"));
  EXPECT_EQ(container.user(), "1000");
  EXPECT_FALSE(container.labels().contains("traefik.enable"));
  EXPECT_TRUE(first.spec.annotations().labels().contains("swarm.privileged"));
  EXPECT_TRUE(first.spec.endpoint().ports().empty());
  EXPECT_TRUE(first.spec.task().networks(0).aliases().empty());
  const StackService& second = stack.services[2].second;
  EXPECT_EQ(second.spec.task().container().image(), "y:latest");
  EXPECT_EQ(second.spec.task().container().user(), "5");
  EXPECT_EQ(second.needs.at("web-pre-start-1").condition, Condition::kCompleted);
  EXPECT_EQ(stack.services[3].second.needs.at("web-pre-start-2").condition, Condition::kCompleted);
  EXPECT_THAT(first.lent_paths, testing::ElementsAre("/cache"));
  EXPECT_EQ(container.labels().at("swarm.step-of"), "s_web:fills");
}

TEST_F(ConvertTest, APreStartStepIsASecondWriterOnlyOfData) {
  for (const char* mount : {"/d:/d:ro", "/var/run/docker.sock:/s", "/dev/fuse:/f", "/tmp:/t"}) {
    const std::string keys =
        std::string("pre_start: [{command: a}], deploy: {labels: {swarm.volumes: exclusive}}, ") +
        "volumes: ['" + mount + "']";
    EXPECT_EQ(Convert(Web(keys)).services.size(), 2U) << mount;
  }
}

TEST_F(ConvertTest, PreStartStepsThatCannotWorkAreRefused) {
  const std::string step = "pre_start: [{command: a}]";
  EXPECT_THAT(ErrorOf(Web("pre_start: [{command: a, per_replica: true}]")),
              testing::HasSubstr("services.web.pre_start.per_replica is not supported"));
  EXPECT_THAT(ErrorOf(Web(step, "  web-pre-start-1: {image: x}")), testing::HasSubstr("rename"));
  EXPECT_THAT(
      ErrorOf(Web(step + ", volumes: [/d:/d], deploy: {labels: {swarm.volumes: exclusive}}")),
      testing::HasSubstr("second writer"));
  EXPECT_EQ(Convert(Web(step + ", scale: 0")).services.size(), 1U);
  EXPECT_THAT(warnings_, testing::Contains(testing::HasSubstr("pre_start does not run")));
}

}  // namespace
}  // namespace swarm::ctl::convert
