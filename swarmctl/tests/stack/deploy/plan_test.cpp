// Plans for Compose files against given states of a cluster, without a manager.
#include "stacks/plan.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "stacks/data_plan.h"
#include "stacks/dependants.h"
#include "stacks/print.h"

namespace swarm::ctl {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class PlanTest : public testing::Test {
 protected:
  Plan PlanFor(const std::string& file, bool prune = false, const std::string& name = "s") {
    compose::Sources sources;
    sources.files = {"/c.yaml"};
    sources.name = name;
    sources.environment = [](const std::string&) { return std::optional<std::string>(); };
    sources.read = [&file](const std::string& path) -> Result<std::string> {
      if (path == "/c.yaml") return file;
      return Status(Code::kNotFound, "no such file");
    };
    const auto project = compose::ReadProject(sources);
    auto stack = project.ok() ? convert::ToStack(*project, sources)
                              : Result<convert::Stack>(project.status());
    EXPECT_TRUE(stack.ok()) << stack.status();
    for (std::size_t i = 0; stack.ok() && i < stack->services.size(); ++i) {
      if (renewed_.contains(stack->services[i].first))
        stack->services[i].second.renewal = services::ImageOrigin::kRegistry;
    }
    return stack.ok() ? MakePlan(*stack, state_, prune, WallTime()) : Plan();
  }
  std::string Text(const std::string& file, bool prune = false) {
    const Plan plan = PlanFor(file, prune);
    EXPECT_THAT(plan.errors, IsEmpty());
    return PlanText(plan, {});
  }

  // Adds what the file creates or updates to the state, as a manager would.
  void Store(const std::string& file, const std::string& name = "s") {
    const Plan plan = PlanFor(file, false, name);
    ASSERT_THAT(plan.errors, IsEmpty());
    ClusterState next = state_;
    for (const NetworkStep& step : plan.networks) {
      pb::Network& network = *next.networks.add_networks();
      *network.mutable_spec() = step.spec;
      network.set_id(PlaceholderId("network", NameOf(network)));
    }
    for (const auto& write : plan.configs.writes) {
      if (write.stored != nullptr) continue;
      pb::Config& config = next.configs.emplace_back();
      *config.mutable_spec() = write.spec;
      config.set_id(PlaceholderId("config", NameOf(config)));
    }
    for (const ServiceStep& step : plan.services) {
      if (step.action == Action::kNone) continue;
      auto* all = next.services.mutable_services();
      const auto found = std::ranges::find(*all, step.name(), &pb::Service::id);
      pb::Service& service = found == all->end() ? *all->Add() : *found;
      service.set_id(step.name());
      *service.mutable_previous_spec() = service.spec();
      *service.mutable_spec() = step.spec;
    }
    state_ = next;
  }

  static std::string Web(const std::string& keys) {
    return "services: {web: {image: i, " + keys + "}}\n";
  }
  static std::string WithConfig(const std::string& content) {
    return Web("configs: [c]") + "configs: {c: {content: " + content + "}}";
  }

  pb::Node& AddOciNode() {
    pb::Node& node = state_.facts.nodes.emplace_back();
    pb::EngineDescription& engine = *node.mutable_description()->mutable_engine();
    engine.set_engine_version("oci");
    (*engine.mutable_labels())["swarm.executors"] = "oci";
    (*engine.mutable_labels())["swarm.allow.by.oci"] = "";
    for (const auto& [type, name] :
         {std::pair("Network", "overlay"), std::pair("Log", "local"), std::pair("Log", "syslog")}) {
      pb::PluginDescription* plugin = engine.add_plugins();
      plugin->set_type(type);
      plugin->set_name(name);
    }
    return node;
  }

  ClusterState state_;
  std::set<std::string> renewed_;  // the keys of the services that get their tags' newest images
};

TEST_F(PlanTest, AnOptionOfABridgeThatAnOverlayLacksIsRefused) {
  const auto errors = [this](const std::string& option) {
    return PlanFor(Web("") + "networks: {default: {driver: bridge, driver_opts: " +
                   "{com.docker.network.bridge." + option + "}}}")
        .errors;
  };
  for (const char* same : {"enable_icc: 1", "enable_ip_masquerade: 'True'",
                           "gateway_mode_ipv4: nat", "inhibit_ipv4: 'false'"}) {
    EXPECT_THAT(errors(same), IsEmpty()) << same;
  }
  EXPECT_THAT(errors("enable_icc: 'false'"), ElementsAre(HasSubstr("enable_icc cannot work")));
  EXPECT_THAT(errors("name: br-shop"), ElementsAre(HasSubstr("no such interface")));
  for (const std::string option : {"bridge.name", "bridge.enable_icc", "host_ipv4"}) {
    const std::string network = "{driver_opts: {com.docker.network." + option + ": x}}";
    EXPECT_THAT(PlanFor(Web("") + "networks: {default: " + network + "}").errors,
                ElementsAre(HasSubstr(option + " cannot work")));
  }
}

TEST_F(PlanTest, ABridgeBecomesAnOverlayUnlessItExists) {
  const std::string file = Web("") + "networks: {default: {driver: bridge}}";
  EXPECT_EQ(PlanFor(file).networks.at(0).spec.driver_config().name(), "overlay");
  AddOciNode().mutable_description()->mutable_engine()->clear_plugins();
  EXPECT_THAT(PlanFor(file).warnings, ElementsAre(HasSubstr("use overlay")));
  Store(file);
  state_.facts.nodes.clear();
  EXPECT_THAT(PlanFor(file).networks, IsEmpty());
  EXPECT_FALSE(PlanFor(file).services.at(0).replaces_tasks);
}

TEST_F(PlanTest, KeysThatNoNodeSupportsAreNamedWithTheirLines) {
  AddOciNode();
  const std::pair<const char*, const char*> cases[] = {
      {"logging: {driver: gelf}", "log driver gelf"},
      {"volumes: ['v:/v']\nvolumes: {v: {driver: ebs}}", "volume driver ebs"},
      {"volumes: ['v:/v']\nvolumes: {v: {driver_opts: {size: 1g}}}", "driver_opts of volume s_v"},
      {"networks: [n]\nnetworks: {n: {driver: macvlan}}", "network driver macvlan"},
      {"logging: {options: {max-size: big}}", "max-size=big"},
      {"logging: {driver: syslog, options: {syslog-address: logs}}", "syslog-address=logs"},
      {"platform: linux/s390x", "linux/s390x"},
      {"deploy: {placement: {constraints: [node.labels.a==b]}}", "node.labels.a==b"},
      {"deploy: {resources: {reservations: {memory: 1g}}}", "1024 MiB"},
      {"deploy: {labels: {swarm.executor: docker}}", "executor docker"},
      {"gpus: all", R"(["gpus"])"},
      {"cpu_shares: 512", "a node that supports cpu_shares"},
      {"logging: {options: {max-files: 3}}", "log option max-files"},
      {"privileged: true\n  devices: [/dev/kmsg]", R"(["privileged", "device:/dev/kmsg"])"},
      {"devices: [/dev/fuse]", "device:/dev/fuse"},
      {"working_dir: app", "absolute"},
      {"stop_signal: SIGNONE", "not a signal"},
      {"cap_add: [FLY]", "CAP_FLY"},
      {"sysctls: {vm.max_map_count: 1}", "vm.max_map_count"}};
  for (const auto& [keys, reason] : cases) {
    const std::string file = std::string("services:\n web:\n  image: i\n  ") + keys;
    const auto named = ElementsAre(AllOf(HasSubstr("/c.yaml:4:"), HasSubstr(reason)));
    EXPECT_THAT(PlanFor(file).obstacles, named);
  }
}

TEST_F(PlanTest, AServiceThatMayRunLaterIsNotRefused) {
  AddOciNode();
  const std::string placed = "placement: {constraints: [node.hostname==far]}}";
  const std::string file = Web("deploy: {" + placed);
  EXPECT_THAT(PlanFor(Web("deploy: {mode: global, " + placed)).obstacles, IsEmpty());
  EXPECT_THAT(PlanFor(Web("deploy: {replicas: 0, " + placed)).obstacles, IsEmpty());
  pb::Node& far = AddOciNode();
  far.mutable_description()->set_hostname("far");
  far.mutable_spec()->set_availability(pb::NodeSpec::DRAIN);
  EXPECT_THAT(PlanFor(file).obstacles, IsEmpty());
  far.clear_description();
  EXPECT_THAT(PlanFor(file).obstacles, IsEmpty());
  state_.facts.nodes.pop_back();
  EXPECT_THAT(PlanFor(file).obstacles, Not(IsEmpty()));
  Store(file);
  EXPECT_THAT(PlanFor(file).obstacles, IsEmpty());
}

TEST_F(PlanTest, ARollbackOnlyWarnsOfAServiceThatRunsNowhere) {
  AddOciNode();
  const Plan deployment = PlanFor(Web("gpus: all"));
  ASSERT_THAT(deployment.obstacles, Not(IsEmpty()));
  const Plan rollback =
      CompleteRollbackPlan(static_cast<const rollout::ServicePlan&>(deployment), state_);
  EXPECT_THAT(rollback.obstacles, IsEmpty());
  EXPECT_THAT(rollback.warnings, testing::Contains(HasSubstr("gpus")));
}

TEST_F(PlanTest, OnePortNumberAtTwoAddressesNeedsTwoNodes) {
  AddOciNode().mutable_description()->set_hostname("n1");
  const auto file = [](const std::string& of_a, const std::string& of_b) {
    return "services: {a: {image: i, ports: ['10.0.0.1:53:53']" + of_a +
           "}, b: {image: i, ports: ['10.0.0.2:53:53']" + of_b + "}}";
  };
  const auto on = [](const std::string& node) {
    return ", deploy: {placement: {constraints: [node.hostname==" + node + "]}}";
  };
  const auto clash = testing::Contains(HasSubstr("port 53 is also published by service a"));
  EXPECT_THAT(PlanFor(file("", "")).obstacles, clash);
  EXPECT_THAT(PlanFor(file("", ", deploy: {replicas: 0}")).obstacles, IsEmpty());
  AddOciNode().mutable_description()->set_hostname("n2");
  EXPECT_THAT(PlanFor(file("", "")).obstacles, IsEmpty());
  EXPECT_THAT(PlanFor(file("", "")).warnings, clash);
  EXPECT_THAT(PlanFor(file(on("n1"), on("n2"))).obstacles, IsEmpty());
  EXPECT_THAT(PlanFor(file(on("n1"), on("n2"))).warnings, Not(clash));
  EXPECT_THAT(PlanFor(file(on("n2"), on("n2"))).obstacles, clash);
  Store(file(on("n2"), on("n2")));
  EXPECT_THAT(PlanFor(file(on("n2"), on("n2"))).obstacles, IsEmpty());
}

TEST_F(PlanTest, WarnsThatACompletedServiceDoesNotRunAgain) {
  Store(Web(""));
  state_.completed = {"s_web"};
  EXPECT_THAT(PlanFor(Web("")).warnings, ElementsAre(HasSubstr("update --force s_web")));
}

TEST_F(PlanTest, AServiceAndItsPreStartStepsGetNewTasksTogether) {
  const auto file = [](const std::string& keys, const std::string& second = "b") {
    return Web(keys + "pre_start: [{command: a}, {image: j, command: " + second + "}]");
  };
  const auto renewed = [this](const std::string& text) {
    return std::ranges::count(PlanFor(text).services, true, &ServiceStep::replaces_tasks);
  };
  Store(file(""));
  EXPECT_EQ(renewed(file("")), 0);
  EXPECT_EQ(renewed(file("scale: 3, ")), 0);
  EXPECT_EQ(renewed(file("user: u, ")), 3);
  EXPECT_EQ(renewed(file("", "c")), 3);
  // Simulate a deployment that was interrupted after the pre-start steps, before the service's
  // update.
  const pb::Service before = state_.services.services(2);
  Store(file("", "c"));
  EXPECT_EQ(renewed(file("", "c")), 0);
  *state_.services.mutable_services(2) = before;
  EXPECT_EQ(renewed(file("", "c")), 3);
}

TEST_F(PlanTest, AStepCannotUseAnAnonymousVolumeThatDoesNotExistYet) {
  const std::string file = Web("volumes: [/data], pre_start: [{command: a}]");
  EXPECT_THAT(PlanFor(file).errors, ElementsAre(HasSubstr("anonymous volume at /data")));
  EXPECT_THAT(PlanFor(Web("volumes: [/data], pre_start: [{volumes: [/data]}]")).errors, IsEmpty());
  Store(Web("volumes: [/data]"));
  EXPECT_THAT(PlanFor(file).errors, IsEmpty());
}

TEST_F(PlanTest, AStepCannotUseAVolumeOfTheImageThatDoesNotExistYet) {
  const auto errors = [this](const std::string& keys) {
    Plan plan = PlanFor(Web(keys));
    swarmd::v1::DataPlanRequest request;
    while (request.services_size() < std::ssize(plan.services))
      request.add_services()->add_image_volumes("/data/");
    CheckImageVolumesOfSteps(request, &plan);
    return plan.errors;
  };
  EXPECT_THAT(errors("pre_start: [{command: a}]"), ElementsAre(HasSubstr("VOLUME /data,")));
  EXPECT_THAT(errors("pre_start: [{volumes: [/data]}]"), IsEmpty());
  EXPECT_THAT(errors("volumes: ['/srv/d:/data'], pre_start: [{command: a}]"), IsEmpty());
  Store(Web(""));
  EXPECT_THAT(errors("pre_start: [{command: a}]"), IsEmpty());
}

TEST_F(PlanTest, AStepCannotWriteToAnonymousVolumesThatAreBeingReplaced) {
  const std::string file = Web("pre_start: [{command: a}]");
  Store(file);
  const auto errors = [&](Action action, const swarmd::v1::ListLocalVolumesResponse* volumes) {
    Plan plan = PlanFor(file);
    plan.services.back().action = action;
    swarmd::v1::DataPlanRequest request;
    while (request.services_size() < std::ssize(plan.services)) request.add_services();
    CheckStepsOfReplaced(request, volumes, &plan);
    return plan.errors;
  };
  swarmd::v1::ListLocalVolumesResponse volumes;
  EXPECT_THAT(errors(Action::kReplace, &volumes), IsEmpty());
  volumes.add_volumes()->mutable_volume()->mutable_slot()->set_service_id("s_web");
  EXPECT_THAT(errors(Action::kUpdate, &volumes), IsEmpty());
  EXPECT_THAT(errors(Action::kReplace, &volumes), ElementsAre(HasSubstr("rm -sf web")));
  EXPECT_THAT(errors(Action::kReplace, nullptr), ElementsAre(HasSubstr("rm -sf web")));
}

TEST_F(PlanTest, TheStepsOfANewServiceStageItsAnonymousVolumesOnItsNode) {
  (*AddOciNode().mutable_description()->mutable_engine()->mutable_labels())["swarm.features"] = "a";
  const std::string file = Web("volumes: [/data], pre_start: [{image: j}]");
  const Plan plan = PlanFor(file);
  EXPECT_THAT(plan.errors, IsEmpty());
  EXPECT_THAT(std::string(model::Of(plan.services.front().spec).Value(option::kPreStart)),
              testing::EndsWith(":for:s_web:/data"));
  state_.facts.nodes.push_back(state_.facts.nodes.front());
  EXPECT_THAT(PlanFor(file).errors, ElementsAre(HasSubstr("anonymous volume at /data")));
  state_.facts.nodes.pop_back();
  Store(file);
  EXPECT_EQ(std::ranges::count(PlanFor(file).services, Action::kNone, &ServiceStep::action), 3);
}

TEST_F(PlanTest, AStepWithAnotherImageMayPrepareANewVolume) {
  const std::string file = Web("volumes: ['d:/d'], pre_start: [{image: j}]") + "volumes: {d: {}}";
  EXPECT_THAT(PlanFor(file).errors, IsEmpty());
  Store(file);
  EXPECT_EQ(std::ranges::count(PlanFor(file).services, Action::kNone, &ServiceStep::action), 3);
}

TEST_F(PlanTest, NodesCheckTheVolumesOfAnImageOnlyBeforeItsFirstReplica) {
  const auto marked = [this](const std::string& keys) {
    const Plan plan = PlanFor(Web(keys + "pre_start: [{image: j}, {command: a}]"));
    return std::ranges::count_if(plan.services, [](const ServiceStep& step) {
      return model::Of(step.spec).Value(option::kPreStart).ends_with(":new");
    });
  };
  EXPECT_EQ(marked(""), 2);
  EXPECT_EQ(marked("scale: 2, "), 0);
  Store(Web(""));
  EXPECT_EQ(marked(""), 0);
}

TEST_F(PlanTest, AChangedHookIsNamedWithoutItsContent) {
  Store(Web("post_start: [{command: a one}]"));
  EXPECT_THAT(Text(Web("post_start: [{command: a hunter2}], pre_stop: [{command: b}]")),
              AllOf(HasSubstr("tasks replaced\n  post_start: changed\n  pre_stop: added\n"),
                    Not(HasSubstr("hunter2"))));
}

TEST_F(PlanTest, DependantsRestartWithTheirDependenciesIfTheyAskForIt) {
  const auto file = [](const std::string& db) {
    return "services:\n  db: {image: x, " + db + R"(}
  app: {image: x, depends_on: {db: {condition: service_started, restart: true}}}
  linked: {image: x, links: [app]}
  plain: {image: x, depends_on: [db]}
  saver: {image: x, volumes_from: [db]}
)";
  };
  const auto renewed = [this](const std::string& text) {
    std::vector<std::string> keys;
    for (const ServiceStep& step : PlanFor(text).services) {
      if (step.replaces_tasks && (step.needs.empty() || step.needs[0].waits))
        keys.push_back(step.key);
    }
    return keys;
  };
  Store(file("user: a"));
  EXPECT_THAT(renewed(file("user: a")), IsEmpty());
  EXPECT_THAT(renewed(file("user: a, deploy: {labels: {a: b}}")), IsEmpty());
  EXPECT_THAT(renewed(file("user: b")), ElementsAre("db", "app", "linked", "saver"));

  const std::vector<pb::Service> all(std::from_range, state_.services.services());
  std::vector<std::string> order;
  for (const auto& group : GroupsToRestart({all[2], all[0]}, all)) {
    ASSERT_EQ(group.size(), 1U);
    order.push_back(group[0].spec().annotations().name());
  }
  EXPECT_THAT(order, ElementsAre("s_db", "s_app", "s_linked"));
}

TEST_F(PlanTest, ANewStackIsCreatedOnce) {
  const std::string file = Web("") + "configs: {unused: {content: x}}";
  EXPECT_EQ(Text(file),
            "network s_default would be created\nconfig s_unused would be created\n"
            "service s_web would be created\n");
  Store(file);
  EXPECT_EQ(Text(file, true), "service s_web unchanged\n");
  EXPECT_THAT(PlanFor(file).warnings, IsEmpty());
}

TEST_F(PlanTest, ChangesAreShownByFieldWithoutTheValuesOfVariables) {
  Store(Web("environment: {A: first, SAME: x, OLD: first}"));
  EXPECT_EQ(Text(Web("environment: {A: second, SAME: x}, user: \"me\\e[2J\"")),
            "service s_web would be updated, and its tasks replaced\n"
            "  environment: changed A\n"
            "  environment: removed OLD\n"
            "  user: me\\x1b[2J\n");
  EXPECT_EQ(Text(Web("environment: {A: first, SAME: x, OLD: first}, scale: 0")),
            "service s_web would be updated, and keep its tasks\n"
            "  deploy.replicas: 1 → 0\n");
}

TEST_F(PlanTest, ZeroIsAChangeWhereTheDefaultIsNotZero) {
  Store(Web(""));
  EXPECT_THAT(Text(Web("deploy: {restart_policy: {condition: none}}")),
              HasSubstr("deploy.restart_policy.condition: any → none"));
  EXPECT_THAT(Text(Web("stop_grace_period: 0s")), HasSubstr("stop_grace_period: 10s → 0s"));
}

TEST_F(PlanTest, LoginsAndOptionsOfDriversAreHidden) {
  pb::ServiceSpec after;
  after.mutable_task()->mutable_container()->mutable_pull_options()->set_registry_auth("LOGIN");
  (*after.mutable_task()->mutable_log_driver()->mutable_options())["token"] = "LOGIN";
  EXPECT_THAT(ChangesText(rollout::DiffServices({}, after, {})),
              AllOf(HasSubstr("registry login: (hidden)"),
                    HasSubstr("logging.options: added token"), Not(HasSubstr("LOGIN"))));
}

TEST_F(PlanTest, AllErrorsAreFoundWithTheirLines) {
  const Plan plan = PlanFor(
      "services:\n"
      "  ab-: {image: i, networks: [far, odd], secrets: [gone]}\n"
      "  one: {image: i, networks: [odd], ports: ['80:80']}\n"
      "  two: {image: i, networks: [odd], ports: ['80:81']}\n"
      "networks:\n"
      "  far: {external: true}\n"
      "  odd: {driver: nothing}\n"
      "secrets:\n"
      "  gone: {external: true}\n"
      "configs:\n"
      "  big: {content: " +
      std::string(1'024'000, 'x') + "}\n");
  const auto error = [](const std::string& line, const std::string& text) {
    return AllOf(HasSubstr("c.yaml:" + line + ":"), HasSubstr(text));
  };
  EXPECT_THAT(plan.errors,
              ElementsAre(error("7", "plugin nothing not supported"),
                          error("6", "network far is external and does not exist"),
                          error("9", "secret gone is external and does not exist"),
                          error("11", "less than 1024000 bytes"),
                          error("2", "services.ab-: service s_ab-: name must be valid"),
                          error("4", "port 80 is also published by service one")));
}

TEST_F(PlanTest, ObjectsOfOthersAreNotTakenOver) {
  const std::string shared = "networks: {default: {name: net}}\nconfigs: {c: {name: c, content: ";
  Store("services: {b: {image: i}}\n" + shared + "x}}", "s_a");
  EXPECT_THAT(PlanFor("services: {a_b: {image: i}}").errors,
              ElementsAre(HasSubstr("service s_a_b exists and belongs to the stack s_a")));
  const Plan same = PlanFor(Web("") + shared + "x}}");
  EXPECT_THAT(same.warnings, ElementsAre(HasSubstr("network net belongs to the stack s_a"),
                                         HasSubstr("config c belongs to the stack s_a")));
  EXPECT_EQ(PlanText(same, {}), "service s_web would be created\n");
  EXPECT_THAT(PlanFor(Web("") + shared + "y}}").errors,
              ElementsAre(HasSubstr("config c exists with other content")));
}

TEST_F(PlanTest, TheOptionsOfAVolumeCannotChange) {
  Store(Web("volumes: ['v:/v']") + "volumes: {v: {driver_opts: {device: /a}}}");
  EXPECT_THAT(
      PlanFor(Web("volumes: ['v:/v']") + "volumes: {v: {driver_opts: {device: /b}}}").errors,
      ElementsAre(AllOf(HasSubstr("volume s_v"), HasSubstr("driver_opts: changed device"))));
}

TEST_F(PlanTest, ANewDriverMakesANewVersionOfAConfig) {
  Store(WithConfig("one"));
  EXPECT_THAT(Text(WithConfig("one, template_driver: golang")), HasSubstr("config s_c-"));
}

TEST_F(PlanTest, AChangedNetworkIsCreatedAgain) {
  const std::string closed = Web("") + "networks: {default: {internal: true}}";
  Store(Web(""));
  const Plan plan = PlanFor(closed);
  EXPECT_THAT(plan.notes, testing::Contains(HasSubstr("internal: false → true")));
  EXPECT_THAT(PlanText(plan, {}), HasSubstr("network s_default would be created again"));
  EXPECT_TRUE(plan.services.at(0).replaces_tasks);

  // The deployment was interrupted before it moved the service.
  const auto services = state_.services;
  Store(closed);
  state_.services = services;
  EXPECT_THAT(PlanFor(closed).networks, IsEmpty());
  EXPECT_EQ(PlanFor(closed).services.at(0).spec.task().networks(0).target(),
            state_.networks.networks(1).id());
  EXPECT_THAT(PlanFor(closed).obsolete_networks, IsEmpty());
  EXPECT_THAT(PlanFor(Web("")).obsolete_networks, ElementsAre(&state_.networks.networks(1)));

  Store(Web("") + "networks: {default: {name: s_default, external: true}}", "other");
  EXPECT_THAT(PlanFor(closed).errors, ElementsAre(HasSubstr("other_web uses it from outside")));
}

TEST_F(PlanTest, ANetworkIsCreatedAgainOnlyIfAFixedAddressIsInUse) {
  const std::string subnet = "networks: {default: {ipam: {config: [{subnet: 10.9.0.0/24}]}}}";
  const std::string fixed = Web("networks: {default: {ipv4_address: 10.9.0.3}}") + subnet;
  EXPECT_EQ(PlanFor(fixed).networks.at(0).spec.ipam().configs(0).reserved_size(), 1);
  Store(Web("") + subnet);
  const std::pair address(state_.networks.networks(0).id(), std::string("10.9.0.3"));
  state_.network_facts.holders.emplace(address, "s_web");
  EXPECT_THAT(PlanFor(fixed).networks, IsEmpty());
  state_.network_facts.holders.emplace(address, "");
  EXPECT_EQ(PlanFor(fixed).networks.size(), 1U);
}

TEST_F(PlanTest, AnEnginesNetworkIsUsedIfItIsExternalOrShared) {
  EngineNetwork& found = state_.network_facts.on_engines["proxy"].emplace_back();
  found.node_id = "n1";
  found.network.set_driver("bridge");
  const std::string own = Web("") + "networks: {default: {name: proxy}}";
  const auto driver = [this](const std::string& file) {
    return PlanFor(file).networks.at(0).spec.driver_config().name();
  };
  EXPECT_EQ(driver(Web("") + "networks: {default: {name: proxy, external: true}}"), "bridge");
  EXPECT_EQ(driver(own), "overlay");
  found.network.add_strangers("traefik");
  EXPECT_EQ(driver(own), "bridge");
  Store(own);
  state_.network_facts = {};
  EXPECT_THAT(state_.services.services(0).spec().task().placement().constraints(),
              ElementsAre("node.id==n1"));
  EXPECT_EQ(PlanFor(own).services.at(0).action, Action::kNone);
  EXPECT_THAT(PlanFor(Web("") + "networks: {default: {name: proxy, internal: true}}").errors,
              ElementsAre(HasSubstr("a network of a Docker Engine")));
}

TEST_F(PlanTest, AGatewayThatTheManagerChoseIsNoChange) {
  const std::string file =
      Web("") + "networks: {default: {ipam: {config: [{subnet: 10.9.0.0/24}]}}}";
  Store(file);
  auto* ipam = state_.networks.mutable_networks(0)->mutable_spec()->mutable_ipam();
  ipam->mutable_configs(0)->set_gateway("10.9.0.1");
  EXPECT_THAT(PlanFor(file).networks, IsEmpty());
}

TEST_F(PlanTest, OnlyConfigVersionsThatNoRollbackNeedsAreRemoved) {
  Store(WithConfig("one"));
  EXPECT_THAT(Text(WithConfig("two")), Not(HasSubstr("removed")));
  Store(WithConfig("two"));
  EXPECT_THAT(Text(WithConfig("three")), HasSubstr("config s_c would be removed"));
  EXPECT_THAT(Text(WithConfig("one")), Not(HasSubstr("removed")));
  EXPECT_THAT(Text(Web(""), true), Not(HasSubstr("be removed")));
}

TEST_F(PlanTest, AnExternalNameStandsForItsLatestVersion) {
  Store(WithConfig("one"));
  Store(WithConfig("two"));
  const Plan plan =
      PlanFor(Web("configs: [c]") + "configs: {c: {name: s_c, external: true}}", false, "other");
  EXPECT_EQ(plan.services.at(0).spec.task().container().configs(0).config_name(),
            NameOf(state_.configs.at(1)));
}

TEST_F(PlanTest, APortGoesToAnotherServiceOnlyAfterItIsFree) {
  Store("services: {a: {image: i, ports: ['1:80']}, b: {image: i, ports: ['2:80']}}");
  const std::string renamed = "services: {c: {image: i, ports: ['1:80']}}";
  EXPECT_THAT(PlanFor(renamed).errors, ElementsAre(HasSubstr("add --prune")));
  EXPECT_THAT(PlanFor(renamed, true, "other").errors,
              ElementsAre(HasSubstr("port 1 is already in use by service s_a")));
  EXPECT_THAT(PlanFor(renamed, true).services.at(0).displaces,
              ElementsAre(&state_.services.services(0)));

  const Plan moved = PlanFor("services: {a: {image: i, ports: ['2:80']}, b: {image: i}}");
  EXPECT_THAT(moved.errors, IsEmpty());
  EXPECT_EQ(moved.services.at(0).needs.at(0).step, 1U);
  EXPECT_THAT(
      PlanFor("services: {a: {image: i, ports: ['2:80']}, b: {image: i, ports: ['1:80']}}").errors,
      ElementsAre(HasSubstr("deploy once without that port")));
}

TEST_F(PlanTest, AStoppedServiceKeepsItsPort) {
  const std::string file = "services: {a: {image: i, ports: ['1:80']}}";
  Store(file);
  pb::ServiceSpec& stored = *state_.services.mutable_services(0)->mutable_spec();
  (*stored.mutable_annotations()->mutable_labels())["swarm.stopped"] = "true";
  EXPECT_THAT(PlanFor(file, false, "other").errors,
              ElementsAre(HasSubstr("stopped but keeps its ports; free them with `swarmctl "
                                    "service rm s_a`")));
}

TEST_F(PlanTest, ADomainGoesToAnotherServiceOnlyAfterItIsFree) {
  const auto on = [](const std::string& name, const std::string& domains) {
    return name + ": {image: i, deploy: {labels: {swarm.domain: '" + domains + "'}}}, ";
  };
  Store("services: {" + on("a", "a.example:80") + on("b", "b.example:80") + "}");
  const Plan moved = PlanFor("services: {" + on("a", "b.example:80") + on("b", "") + "}");
  EXPECT_THAT(moved.errors, IsEmpty());
  EXPECT_EQ(moved.services.at(0).needs.at(0).step, 1U);
  EXPECT_FALSE(moved.services.at(0).replaces_tasks);
  EXPECT_TRUE(moved.services.at(1).replaces_tasks);
  EXPECT_THAT(PlanFor("services: {" + on("c", "a.example:80") + "}", true).services.at(0).displaces,
              ElementsAre(&state_.services.services(0)));
  EXPECT_EQ(
      PlanFor("services: {c: {image: i, ports: ['80:80']}}", true).services.at(0).displaces.size(),
      2U);
  EXPECT_THAT(
      PlanFor("services: {" + on("a", "b.example:80") + on("b", "a.example:80") + "}").errors,
      ElementsAre(HasSubstr("deploy once without that domain")));
}

TEST_F(PlanTest, ItSaysWhenADomainMovesToAServiceWithLessProtection) {
  const auto file = [](const std::string& name, const std::string& rule) {
    return "services: {" + name + ": {image: i, deploy: {labels: {swarm.domain: 'a.example:80', " +
           rule + "}}}}";
  };
  const std::string allow = "swarm.domain.allow: 192.0.2.7";
  const auto warns = testing::Contains(HasSubstr("s_b: https://a.example no longer checks"));
  Store(file("a", allow));
  EXPECT_THAT(PlanFor(file("b", ""), true).warnings, warns);
  EXPECT_THAT(PlanFor(file("b", allow), true).warnings, Not(warns));
}

TEST_F(PlanTest, OnlyJobsAreReplacedForAnotherMode) {
  Store(Web(""));
  EXPECT_THAT(PlanFor(Web("deploy: {mode: global}")).errors,
              ElementsAre(HasSubstr("swarmctl service remove s_web")));
  const Plan plan = PlanFor(Web("deploy: {mode: replicated-job}"));
  EXPECT_EQ(plan.services.at(0).action, Action::kReplace);
  EXPECT_THAT(plan.warnings, ElementsAre(HasSubstr("from replicated to replicated-job")));
}

TEST_F(PlanTest, AFailedJobRunsAgainUnlessItHasASchedule) {
  const std::string file =
      "services:\n  a: {image: i, deploy: {mode: replicated-job}}\n"
      "  b: {image: i, deploy: {mode: replicated-job}}\n"
      "  c: {image: i, deploy: {mode: replicated-job, labels: {swarm.schedule: '@daily'}}}";
  Store(file);
  state_.given_up = {"s_a", "s_c"};
  EXPECT_EQ(Text(file),
            "service s_a would run again, because its last run failed\n"
            "service s_b unchanged\nservice s_c unchanged\n");
}

TEST_F(PlanTest, ReportsPortsThatCloseOrAreBrieflyUnavailable) {
  Store(Web("ports: ['81:80', '82:80']"));
  const Plan plan = PlanFor(Web("ports: ['81:80']"));
  EXPECT_THAT(plan.warnings, testing::Contains(HasSubstr("no longer answer at port 82")));
  EXPECT_THAT(plan.notes,
              ElementsAre(AllOf(HasSubstr("port 81 will not answer"), HasSubstr("start-first"))));
  EXPECT_THAT(PlanFor(Web("ports: ['81:80'], volumes: ['/d:/d']")).notes,
              ElementsAre(Not(HasSubstr("start-first"))));
  EXPECT_THAT(PlanFor(Web("ports: ['81:80'], deploy: {update_config: {order: start-first}}")).notes,
              IsEmpty());
}

TEST_F(PlanTest, ARenewalReachesMigrationsAndNewServicesAndIsNotRepeated) {
  state_.pins_tags = true;
  const auto file = [](const std::string& more) {
    return "services: {migrate: {image: i}, db: {image: i}, web: {image: i, depends_on: {migrate: "
           "{condition: service_completed_successfully}}}, " +
           more + "}";
  };
  Store(file(""));
  renewed_ = {"web"};
  const Plan plan = PlanFor(file("worker: {image: i}"));
  for (const ServiceStep& step : plan.services) {
    EXPECT_EQ(model::Of(step.spec).Has(option::kImageRenewal), step.key != "db") << step.key;
    EXPECT_EQ(step.action == Action::kNone, step.key == "db") << step.key;
  }
  Store(file(""));
  renewed_.clear();
  for (const ServiceStep& step : PlanFor(file("")).services) EXPECT_EQ(step.action, Action::kNone);
}

TEST_F(PlanTest, AMigrationRunsAgainIfItsDependantHasANewerImage) {
  const auto file = [](const std::string& keys) {
    return "services: {migrate: {image: i}, web: {image: i, depends_on: {migrate: {condition: "
           "service_completed_successfully}}, " +
           keys + "}}";
  };
  state_.pins_tags = true;
  state_.first_releases = {{"v1", 1}, {"v2", 2}};
  Store(file(""));
  state_.digests = {{"s_migrate", "v1"}, {"s_web", "v2"}};
  EXPECT_EQ(PlanFor(file("")).services.at(0).action, Action::kRepeat);
  state_.digests = {{"s_migrate", "v2"}, {"s_web", "v1"}};
  state_.moved_tags = {"s_web"};
  EXPECT_EQ(PlanFor(file("")).services.at(0).action, Action::kNone) << "web was rolled back";
  EXPECT_THAT(PlanFor(file("deploy: {labels: {swarm.image-updates: 'true'}}")).warnings,
              ElementsAre(HasSubstr("without running its migration")));
  EXPECT_THAT(PlanFor(file("")).notes, ElementsAre(HasSubstr("--pull always")));
}

TEST_F(PlanTest, AnAutoscaledServiceKeepsItsReplicasUnlessTheFileGivesThem) {
  const auto file = [](const std::string& keys) {
    return Web("deploy: {labels: {swarm.autoscale.min: '3', swarm.autoscale.max: '6'}, " + keys +
               "}");
  };
  const auto replicas = [&](const std::string& keys) {
    return PlanFor(file(keys)).services.at(0).spec.replicated().replicas();
  };
  Store(file("replicas: 5"));
  EXPECT_EQ(replicas(""), 5U);
  EXPECT_EQ(replicas("replicas: 4"), 4U);
  EXPECT_EQ(replicas("replicas: 1"), 3U);
  EXPECT_EQ(replicas("replicas: 0"), 0U);
  Store(file("replicas: 0"));
  EXPECT_EQ(replicas(""), 3U);
}

TEST_F(PlanTest, AMigrationWithFilesRunsAgainForANewDependant) {
  const auto file = [](const std::string& mounts, const std::string& image) {
    return "services: {migrate: {image: i, volumes: [" + mounts + "]}, web: {image: " + image +
           ", depends_on: {migrate: {condition: service_completed_successfully}}}}";
  };
  for (const std::string mounts : {"", "'/sql:/sql'"}) {
    Store(file(mounts, "a"));
    EXPECT_EQ(PlanFor(file(mounts, "a")).services.at(0).action, Action::kNone);
    EXPECT_EQ(PlanFor(file(mounts, "b")).services.at(0).action,
              mounts.empty() ? Action::kNone : Action::kRepeat);
  }
}

}  // namespace
}  // namespace swarm::ctl
