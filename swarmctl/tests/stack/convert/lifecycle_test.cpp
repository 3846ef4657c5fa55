// The restarts and the update order of services whose files say little about them.
#include "conditions/node_report.h"
#include "convert_test.h"
#include "model/service.h"
#include "stacks/lifecycle_defaults.h"

namespace swarm::ctl::convert {
namespace {

TEST_F(ConvertTest, AServiceWithoutSignsOfAServerRunsOnce) {
  for (const char* keys : {"", "deploy: {resources: {limits: {memory: 64M}}}",
                           "deploy: {replicas: 1, labels: {a: b}}"}) {
    const model::Restart restart = model::Of(Spec(keys)).restart();
    EXPECT_FALSE(restart.Follows(pb::COMPLETE)) << keys;
    EXPECT_FALSE(restart.Follows(pb::FAILED, true)) << keys;
    EXPECT_TRUE(restart.Follows(pb::SHUTDOWN)) << keys;
  }
  for (const char* keys :
       {"restart: always", "ports: [80]", "healthcheck: {test: x}", "scale: 2",
        "deploy: {labels: {swarm.domain: 'a.test:80'}}", "deploy: {mode: replicated}",
        "deploy: {placement: {constraints: [node.role==manager]}}",
        "deploy: {update_config: {delay: 1s}}", "deploy: {restart_policy: {delay: 1s}}"}) {
    const model::Restart restart = model::Of(Spec(keys)).restart();
    EXPECT_TRUE(restart.Follows(pb::COMPLETE) && restart.Follows(pb::FAILED, true)) << keys;
  }
  EXPECT_TRUE(model::Of(Spec("restart: on-failure")).restart().Follows(pb::FAILED, true));
}

TEST_F(ConvertTest, RestartCompletesARestartPolicy) {
  const auto restart = [this](const std::string& key, const std::string& policy) {
    return model::Of(Spec("restart: '" + key + "', deploy: {restart_policy: {" + policy + "}}"))
        .restart();
  };
  EXPECT_TRUE(restart("no", "delay: 1s").never());
  EXPECT_EQ(restart("on-failure:3", "delay: 1s").max_attempts, 3U);
  EXPECT_FALSE(restart("on-failure:3", "condition: any").limited());
}

TEST_F(ConvertTest, AScheduledJobIsRetriedOnlyIfTheFileAsks) {
  const std::string job = "deploy: {mode: replicated-job, labels: {swarm.schedule: '@daily'}}";
  EXPECT_TRUE(model::Of(Spec(job)).restart().never());
  EXPECT_TRUE(model::Of(Spec(job)).RunsOnlyOnSchedule());
  EXPECT_FALSE(model::Of(Spec("restart: on-failure, " + job)).restart().never());
}

TEST_F(ConvertTest, AScheduleMakesAJobOfAnyServiceButAServer) {
  const auto keys = [](const std::string& service, const std::string& deploy) {
    return service + "deploy: {" + deploy + "labels: {swarm.schedule: '@daily'}}";
  };
  for (const char* deploy : {"", "placement: {constraints: [node.role==manager]}, "}) {
    EXPECT_EQ(Spec(keys("", deploy)).DebugString(),
              Spec(keys("", std::string("mode: replicated-job, ") + deploy)).DebugString());
  }
  EXPECT_TRUE(model::Of(Spec(keys("restart: on-failure, ", ""))).IsScheduledJob());
  for (const std::string mode : {"replicated", "global"}) {
    EXPECT_THAT(ErrorOf(Web(keys("", "mode: " + mode + ", "))),
                testing::HasSubstr("use " + mode + "-job, or add restart: always"));
  }
  for (const char* server : {"restart: always, ", "ports: [80], ", "healthcheck: {test: x}, "}) {
    for (const char* deploy : {"", "mode: global, "})
      EXPECT_FALSE(model::Of(Spec(keys(server, deploy))).IsJob()) << server << deploy;
  }
}

TEST_F(ConvertTest, AServiceWithVisitorsAndWithoutDataStartsFirst) {
  const auto deployed = [this](const std::string& keys) {
    Stack stack = Convert(Web(keys));
    AddLifecycleDefaults({}, &stack);
    return stack.services.at(0).second.spec;
  };
  for (const char* keys : {"ports: [80]", "deploy: {labels: {swarm.domain: 'a.test:80'}}",
                           "ports: [80], volumes: ['/d:/d:ro'], tmpfs: /tmp",
                           "ports: [80], deploy: {update_config: {delay: 1s}}"}) {
    const pb::ServiceSpec spec = deployed(keys);
    for (const pb::UpdateConfig& config : {spec.update(), spec.rollback()}) {
      EXPECT_EQ(config.order(), pb::UpdateConfig::START_FIRST) << keys;
      EXPECT_EQ(config.parallelism(), 1U) << keys;
    }
    EXPECT_TRUE(model::Of(spec).Value(option::kAwaitPorts)) << keys;
  }
  for (const char* keys : {"", "ports: [80], volumes: [/d]", "ports: ['127.0.0.1:80:80']",
                           "ports: [80], devices: [/dev/ttyUSB0]",
                           "network_mode: host, deploy: {labels: {swarm.domain: 'a.test:80'}}",
                           "ports: [80], deploy: {update_config: {order: stop-first}}"}) {
    EXPECT_EQ(deployed(keys).update().order(), pb::UpdateConfig::STOP_FIRST) << keys;
  }
}

TEST_F(ConvertTest, AServiceThatMayWriteTheVolumesOfAnotherStopsFirst) {
  for (const auto& [loan, order] : {std::pair("data", pb::UpdateConfig::STOP_FIRST),
                                    std::pair("'data:ro'", pb::UpdateConfig::START_FIRST)}) {
    Stack stack = Convert(
        Web(std::string("ports: [80], volumes_from: [") + loan + "]", "  data: {image: y}\n"));
    AddLifecycleDefaults({}, &stack);
    for (const auto& [key, service] : stack.services) {
      EXPECT_EQ(service.spec.update().order(), key == "web" ? order : pb::UpdateConfig::STOP_FIRST)
          << loan;
    }
  }
}

TEST_F(ConvertTest, NoServiceStartsFirstByDefaultWhileANodeIgnoresTheVolumesOfImages) {
  pb::ListNodesResponse nodes;
  pb::Node& node = *nodes.add_nodes();
  const auto order_with = [&](conditions::NodeFact fact, std::string_view value) {
    conditions::Set(fact, value, node.mutable_description());
    Stack stack = Convert(Web("ports: [80]"));
    AddLifecycleDefaults(nodes, &stack);
    return stack.services.at(0).second.spec.update().order();
  };
  EXPECT_EQ(order_with(conditions::NodeFact::kRelease, "0.5.0"), pb::UpdateConfig::STOP_FIRST);
  EXPECT_EQ(order_with(conditions::NodeFact::kFeatures, model::KnownFeatures()),
            pb::UpdateConfig::START_FIRST);
}

}  // namespace
}  // namespace swarm::ctl::convert
