// The stack commands against a manager that conflicts, fails or is slow, in virtual time.
#include <gmock/gmock.h>

#include <map>
#include <set>
#include <string>
#include <vector>

#include "../../fake_manager.h"
#include "../../objects.h"
#include "base/json.h"
#include "manager/releases.h"
#include "model/service.h"
#include "rollout/history.h"
#include "stacks/cluster_state.h"
#include "task_counts/verdict.h"
#include "validation/writes.h"

namespace swarm::ctl {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

// A service's ID is its name, and it has one task.
class StackCommandTest : public CommandTest {
 protected:
  StackCommandTest() {
    Answer("ListNetworks", Make<pb::ListNetworksResponse>(R"(networks { id: "n1" spec {
        annotations { name: "s_default" labels { key: "com.docker.stack.namespace" value: "s" } }
    } })"));
    Answer("ListNodes", pb::ListNodesResponse());
    Answer("ListSecrets", pb::ListSecretsResponse());
    Answer("ListConfigs", pb::ListConfigsResponse());
    Serve("ListServices", &StackCommandTest::ListServices);
    Serve("ListTasks", &StackCommandTest::ListTasks);
    Serve("GetService", &StackCommandTest::GetService);
    Serve("CreateService", &StackCommandTest::CreateService);
    Serve("UpdateService", &StackCommandTest::UpdateService);
  }

  Outcome Deploy(const std::string& file, std::vector<std::string> flags = {}) {
    files_["/c.yaml"] = file;
    flags.insert(flags.begin(), {"stack", "deploy", "-c", "/c.yaml", "s", "--wait=false"});
    written_.clear();
    return Run(std::move(flags));
  }

  std::map<std::string, pb::Service> services_;
  std::map<std::string, pb::TaskState> states_;  // for tasks that are not RUNNING
  std::vector<std::string> written_;
  std::string node_;             // the node of all tasks
  std::string failing_service_;  // the manager dies when this service is written
  int conflicts_ = 0;  // the number of writes before which somebody else updates the service

 private:
  template <class Request>
  void Serve(const std::string& method,
             Result<Payload> (StackCommandTest::*answer)(const Request&)) {
    manager_->answers[method] = [this, answer](const Payload& request) {
      return (this->*answer)(**request.As<Request>());
    };
  }

  Result<Payload> ListServices(const pb::ListServicesRequest& request) {
    pb::ListServicesResponse out;
    for (const std::string& id : request.filters().id_prefixes()) {
      *out.add_services() = services_.at(id);
    }
    if (!out.services().empty()) return Payload::Of(std::move(out));
    for (const auto& [id, service] : services_) *out.add_services() = service;
    return Payload::Of(std::move(out));
  }

  Result<Payload> ListTasks(const pb::ListTasksRequest& request) {
    pb::ListTasksResponse out;
    for (const std::string& id : request.filters().service_ids()) {
      pb::Task& task = *out.add_tasks();
      task.set_id(id);
      task.set_service_id(id);
      task.set_node_id(node_);
      *task.mutable_spec() = services_.at(id).spec().task();
      if (model::Of(services_.at(id)).IsJob()) task.mutable_job_iteration();
      const pb::TaskState state = states_.contains(id) ? states_.at(id) : pb::RUNNING;
      task.set_desired_state(state == pb::FAILED ? pb::SHUTDOWN : pb::RUNNING);
      task.mutable_status()->set_state(state);
      if (state == pb::FAILED) task.mutable_status()->mutable_container()->set_exit_code(3);
    }
    return Payload::Of(std::move(out));
  }

  Result<Payload> GetService(const pb::GetServiceRequest& request) {
    pb::GetServiceResponse out;
    *out.mutable_service() = services_.at(request.service_id());
    return Payload::Of(std::move(out));
  }

  template <class Response>
  Result<Payload> StoreService(const pb::ServiceSpec& spec) {
    const std::string& name = spec.annotations().name();
    if (name == failing_service_) return Status(Code::kUnavailable, "the manager is stopping");
    pb::Service& service = services_[name];
    service.set_id(name);
    *service.mutable_spec() = spec;
    written_.push_back(name);
    Response out;
    *out.mutable_service() = service;
    return Payload::Of(std::move(out));
  }

  Result<Payload> CreateService(const pb::CreateServiceRequest& request) {
    const pb::ContainerSpec& container = request.spec().task().container();
    if (container.user() == "root") return Status(Code::kPermissionDenied, "not as root");
    if (!container.secrets().empty())
      return Status(Code::kInvalidArgument, "secret not found: x", Cause::kMissingSecretOrConfig);
    return StoreService<pb::CreateServiceResponse>(request.spec());
  }

  Result<Payload> UpdateService(const pb::UpdateServiceRequest& request) {
    pb::Version& version = *services_.at(request.service_id()).mutable_meta()->mutable_version();
    if (request.service_version().index() == version.index() && conflicts_-- > 0) {
      version.set_index(version.index() + 1);
    }
    if (request.service_version().index() == version.index()) {
      return StoreService<pb::UpdateServiceResponse>(request.spec());
    }
    return Status(Code::kUnknown, "update out of sequence");
  }
};

constexpr const char* kMigration = R"(services:
  migrate: {image: i}
  web: {image: i, depends_on: {migrate: {condition: service_completed_successfully}}}
  proxy: {image: i, depends_on: [web]}
  other: {image: i}
)";

TEST_F(StackCommandTest, NoServiceIsWrittenIfALaterServiceIsRefused) {
  const std::string file = "services:\n  a: {image: i}\n  b: {image: i, user: root}\n";
  const Outcome outcome = Deploy(file);
  EXPECT_EQ(outcome.exit_code, kFailure);
  EXPECT_THAT(outcome.err, AllOf(HasSubstr("c.yaml:3:"), HasSubstr("services.b: not as root")));
  EXPECT_THAT(written_, IsEmpty());
  EXPECT_EQ(Deploy(file, {"--no-validate"}).exit_code, kFailure);
  EXPECT_THAT(written_, ElementsAre("s_a"));
}

constexpr const char* kWithNetwork = R"(services:
  a: {image: i, networks: [back]}
  b: {image: i}
networks: {back: {}}
)";

TEST_F(StackCommandTest, AllValidationErrorsNameTheirComposeKeys) {
  Answer("ValidateDeployment", Make<validation::Response>(R"(
      refusals { write: 0 code: 7 message: "no network\nhint: ask" }
      refusals { write: 2 code: 3 message: "no service" })"));
  const Outcome outcome = Deploy(kWithNetwork);
  EXPECT_EQ(outcome.exit_code, kFailure);
  EXPECT_THAT(outcome.err,
              AllOf(HasSubstr("networks.back: no network\n"), HasSubstr("services.b: no service")));
  EXPECT_EQ(manager_->calls["CreateNetwork"] + manager_->calls["CreateService"], 0);
}

TEST_F(StackCommandTest, ALeaderWithoutValidationStillGetsARightsCheck) {
  EXPECT_THAT(Deploy(kWithNetwork, {"--dry-run"}).err, HasSubstr("each service was checked alone"));
  Answer("CheckRights", Make<validation::Response>("refusals { code: 7 message: 'no network' }"));
  EXPECT_THAT(Deploy(kWithNetwork).err, HasSubstr("networks.back: no network"));
  EXPECT_EQ(manager_->calls["CreateNetwork"], 0);
}

TEST_F(StackCommandTest, AServiceIsDeployedOnceItsOwnDependenciesAreMet) {
  paused_ = [this] {
    EXPECT_THAT(written_, ElementsAre("s_migrate", "s_other"));
    states_["s_migrate"] = pb::COMPLETE;
    return true;
  };
  EXPECT_EQ(Deploy(kMigration).exit_code, 0);
  EXPECT_THAT(written_, ElementsAre("s_migrate", "s_other", "s_web", "s_proxy"));
  EXPECT_EQ(Deploy(kMigration).exit_code, 0);
  EXPECT_THAT(written_, IsEmpty());
}

TEST_F(StackCommandTest, AFailedJobKeepsItsDependantsUntouchedAndRunsAgain) {
  states_["s_migrate"] = pb::FAILED;
  const Outcome outcome = Deploy(kMigration);
  EXPECT_EQ(outcome.exit_code, kFailure);
  EXPECT_THAT(outcome.err, AllOf(HasSubstr("job s_migrate failed with exit code 3"),
                                 HasSubstr("s_migrate has written no logs"),
                                 HasSubstr("not deployed: s_web, s_proxy")));
  EXPECT_THAT(written_, ElementsAre("s_migrate", "s_other"));
  EXPECT_THAT(Deploy(kMigration).out, HasSubstr("service s_migrate runs again"));
  EXPECT_THAT(written_, ElementsAre("s_migrate"));
}

TEST_F(StackCommandTest, AJobThatIsNotRequiredMayFail) {
  states_["s_seed"] = pb::FAILED;
  const Outcome outcome = Deploy(R"(services:
  seed: {image: i}
  web: {image: i, depends_on: {seed: {condition: service_completed_successfully, required: false}}}
)");
  EXPECT_EQ(outcome.exit_code, 0);
  EXPECT_THAT(outcome.err, HasSubstr("Warning: job s_seed failed with exit code 3"));
  EXPECT_THAT(written_, ElementsAre("s_seed", "s_web"));
}

TEST_F(StackCommandTest, TheSameCommandFinishesAfterAManagerHasDied) {
  const std::string file = "services: {a: {image: i}, b: {image: i}}";
  failing_service_ = "s_b";
  EXPECT_EQ(Deploy(file).exit_code, kFailure);
  failing_service_.clear();
  EXPECT_EQ(Deploy(file).out, "service s_a unchanged\nservice s_b created\n");
}

TEST_F(StackCommandTest, ALeaderWithoutReleasesRefusesOnlyWhatNeedsThem) {
  const std::string file = "services: {a: {image: i}}";
  EXPECT_THAT(Deploy(file, {"--atomic"}).err, HasSubstr("the cluster has no release history"));
  EXPECT_THAT(written_, IsEmpty());
  EXPECT_THAT(Deploy(file).err, Not(HasSubstr("release")));
  EXPECT_THAT(written_, ElementsAre("s_a"));
}

TEST_F(StackCommandTest, AReleaseIsFollowedAcrossTheLeadershipOfADockerEngine) {
  Answer("ApplyRelease", Make<swarmd::v1::ApplyReleaseResponse>("release { number: 1 }"));
  paused_ = [this] {
    Answer("WatchRelease",
           Make<swarmd::v1::RolloutProgress>("done: true events { text: 'service s_a created' }"));
    return true;
  };
  const Outcome outcome = Deploy("services: {a: {image: i}}");
  EXPECT_EQ(outcome.out, "service s_a created\n") << outcome.err;
  EXPECT_THAT(written_, IsEmpty());
}

TEST_F(StackCommandTest, AStoredNearLabelIsKeptOnlyIfADeploymentMayHaveAddedIt) {
  const std::string file = R"(services:
  a: {image: i, volumes: ['v:/v', 'w:/w']}
  b: {image: i, volumes: ['v:/v']}
  c: {image: i}
volumes: {v: {}, w: {}})";
  Deploy(file);
  const auto keeps = [&](const std::string& service, const std::string& near) {
    auto& labels = *services_[service].mutable_spec()->mutable_annotations()->mutable_labels();
    labels["swarm.volumes.near"] = near;
    EXPECT_EQ(Deploy(file).exit_code, 0);
    return written_.empty();
  };
  EXPECT_TRUE(keeps("s_b", "s_w"));
  EXPECT_FALSE(keeps("s_b", "s_v"));
  EXPECT_FALSE(keeps("s_b", "other_data"));
  EXPECT_FALSE(keeps("s_c", "s_w"));
}

TEST_F(StackCommandTest, PortsAtDifferentAddressesAreListedWithTheirAddresses) {
  EXPECT_THAT(Deploy("services: {a: {image: i, ports: ['127.0.0.1:81:80', '10.0.0.1:82:80']}}").out,
              testing::EndsWith("only at 127.0.0.1:81, 10.0.0.1:82\n"));
}

TEST_F(StackCommandTest, AnItemThatYamlReadsAsAMappingGetsAHintAboutQuotes) {
  EXPECT_THAT(Deploy("services: {a: {image: i, command: [echo a: b]}}").err,
              HasSubstr("needs quotes"));
}

TEST_F(StackCommandTest, AnAtomicDeploymentPrunesOnlyAfterItHasConverged) {
  Deploy("services: {old: {image: i}}");
  Answer("BeginRelease", Make<swarmd::v1::BeginReleaseResponse>("number: 2 created: true"));
  Answer("ListReleases", swarmd::v1::ListReleasesResponse());
  Answer("EndRelease", swarmd::v1::EndReleaseResponse());
  Answer("RemoveService", pb::RemoveServiceResponse());
  const std::string file = "services: {job: {image: i, deploy: {mode: replicated-job}}}";
  states_["s_job"] = pb::FAILED;
  EXPECT_EQ(Deploy(file, {"--atomic", "--prune", "--timeout=1m"}).exit_code, kFailure);
  EXPECT_THAT(written_, ElementsAre("s_job"));
  EXPECT_EQ(manager_->calls["RemoveService"], 0);
  states_["s_job"] = pb::COMPLETE;
  EXPECT_EQ(Deploy(file, {"--atomic", "--prune", "--timeout=1m"}).exit_code, 0);
  EXPECT_EQ(manager_->calls["RemoveService"], 1);
}

TEST_F(StackCommandTest, ARollbackRetriesAfterALostLeaderAndKeepsMigrations) {
  Deploy("services: {a: {image: i}, b: {image: i}, seed: {image: i, restart: 'no'}}");
  auto kept = Make<swarmd::v1::ListReleasesResponse>(
      "releases { stack: 's' number: 1 state: CONVERGED } releases { number: 2 state: FAILED }");
  auto& first = *kept.mutable_releases(0)->mutable_services();
  for (const auto& [name, service] : services_) *first[name].mutable_spec() = service.spec();
  first["s_seed"].set_completed(true);
  Deploy(
      "services: {a: {image: j}, b: {image: j}, seed: {image: j, restart: 'no'}, db: {image: j}}");
  Answer("ListReleases", kept);
  Answer("BeginRelease", Make<swarmd::v1::BeginReleaseResponse>("number: 3 created: true"));
  Answer("RemoveService", pb::RemoveServiceResponse());
  written_.clear();
  manager_->calls.clear();
  failing_service_ = "s_b";
  paused_ = [this] {
    failing_service_.clear();
    return true;
  };
  const Outcome outcome = Run({"stack", "rollback", "s"});
  EXPECT_EQ(outcome.exit_code, 0) << outcome.err;
  EXPECT_THAT(outcome.out, AllOf(HasSubstr("s_db removed"),
                                 HasSubstr("s_seed stays as it is, because it runs only once")));
  EXPECT_THAT(written_, ElementsAre("s_a", "s_b"));
  EXPECT_EQ(services_["s_b"].spec().task().container().image(), "i:latest");
  EXPECT_EQ(manager_->calls["BeginRelease"], 1);
  EXPECT_EQ(manager_->calls["RemoveService"], 1);
}

TEST_F(StackCommandTest, ARollbackUndoesAServerThatRanOnlyOnceBefore) {
  Deploy("services: {job: {image: j, restart: always}, once: {image: j, restart: always}}");
  auto kept = Make<swarmd::v1::ListReleasesResponse>(
      "releases { stack: 's' number: 1 state: CONVERGED } releases { number: 2 state: CONVERGED }");
  for (auto& release : *kept.mutable_releases()) {
    for (const auto& [name, service] : services_)
      *(*release.mutable_services())[name].mutable_spec() = service.spec();
  }
  auto& first = *kept.mutable_releases(0)->mutable_services();
  first["s_job"].mutable_spec()->mutable_replicated_job();
  first["s_once"].set_completed(true);
  first["s_once"].mutable_spec()->mutable_task()->mutable_restart()->set_condition(
      pb::RestartPolicy::NONE);
  Answer("ListReleases", kept);
  const Outcome outcome = Run({"stack", "rollback", "s", "--dry-run"});
  EXPECT_THAT(outcome.out,
              AllOf(HasSubstr("s_job would be removed"), HasSubstr("s_once would be updated")))
      << outcome.err;
  EXPECT_THAT(outcome.err, HasSubstr("s_once runs once more"));
}

TEST_F(StackCommandTest, ARollbackNamesNodesAndEndsWithTheAddresses) {
  Deploy("services: {a: {image: i, deploy: {labels: {swarm.domain: 'a.test:80'}}}}");
  auto kept = Make<swarmd::v1::ListReleasesResponse>(
      "releases { stack: 's' number: 1 state: CONVERGED } releases { number: 2 state: FAILED }");
  pb::ServiceSpec& spec = *services_["s_a"].mutable_spec();
  *(*kept.mutable_releases(0)->mutable_services())["s_a"].mutable_spec() = spec;
  spec.mutable_task()->mutable_placement()->add_constraints("node.id==x1");
  Answer("ListReleases", kept);
  Answer("ListNodes",
         Make<pb::ListNodesResponse>(
             "nodes { id: 'x1' description { hostname: 'anna' } status { state: READY } }"));
  EXPECT_THAT(Run({"stack", "rollback", "s", "--dry-run"}).out,
              testing::EndsWith("removed node anna\n"));
  EXPECT_THAT(Run({"stack", "rollback", "s"}).out,
              testing::EndsWith("service s_a has the address https://a.test\n"));
}

TEST(DefaultTargetTest, IsTheLastOtherReleaseThatConverged) {
  // Each release is given as the image of its only service, and its other fields.
  const auto target = [](const std::vector<std::pair<std::string, std::string>>& history) {
    Releases releases;
    for (const auto& [image, fields] : history) {
      Release& release = *releases.Add() = Make<Release>(fields);
      release.set_number(static_cast<std::uint64_t>(releases.size()));
      auto& spec = *(*release.mutable_services())["a"].mutable_spec();
      spec.mutable_task()->mutable_container()->set_image(image);
    }
    const Release* found = rollout::DefaultTarget(releases);
    return found == nullptr ? 0 : static_cast<int>(found->number());
  };
  const std::string good = "state: CONVERGED";
  EXPECT_EQ(target({{"a", good}}), 0);
  EXPECT_EQ(target({{"a", good}, {"b", "state: FAILED"}, {"c", good}}), 1);
  EXPECT_EQ(target({{"a", good}, {"b", good}, {"b", good}}), 1);
  EXPECT_EQ(target({{"a", good}, {"b", good}, {"b", "state: INTERRUPTED"}}), 2);
  EXPECT_EQ(target({{"a", good}, {"b", good}, {"b", "origin: ROLLBACK target: 1"}}), 1);
  EXPECT_EQ(target({{"a", good},
                    {"b", "state: INTERRUPTED incomplete: true"},
                    {"b", good + " origin: UPDATE"},
                    {"c", "state: FAILED"}}),
            1);
  const auto scaled = [&good](const std::string& replicas) {
    return good + " services {key: 'a' value {spec {replicated {replicas: " + replicas + "}}}}";
  };
  EXPECT_EQ(target({{"a", scaled("1")}, {"b", scaled("1")}, {"b", scaled("3")}}), 1);
  EXPECT_EQ(target({{"b", scaled("1")}, {"b", scaled("2")}, {"b", scaled("3")}}), 2);
  const std::string stopped = scaled("0") + " origin: UPDATE";
  EXPECT_EQ(target({{"a", scaled("1")}, {"a", stopped}, {"b", scaled("1")}}), 1)
      << "a rollback must not stop the service";
  EXPECT_EQ(target({{"a", scaled("1")}, {"a", stopped}, {"a", scaled("1")}}), 0);
  EXPECT_EQ(target({{"a", scaled("1")}, {"a", stopped}, {"b", scaled("0")}}), 2);
  EXPECT_EQ(target({{"a", scaled("1")}, {"b", stopped}, {"c", scaled("1")}}), 2);
  const auto migrated = [&good](const std::string& image) {
    return good + " services {key: 'm' value {spec {replicated_job {} task {container {image: '" +
           image + "'}}}}}";
  };
  EXPECT_EQ(target({{"a", migrated("1")}, {"b", migrated("1")}, {"b", migrated("2")}}), 2);
  EXPECT_EQ(target({{"a", migrated("1")}, {"b", migrated("1")}, {"b", good}}), 1);
  EXPECT_EQ(target({{"a", migrated("1")},
                    {"b", migrated("1")},
                    {"c", "state: FAILED"},
                    {"b", migrated("2") + " origin: ROLLBACK target: 2"}}),
            1);
}

TEST_F(StackCommandTest, AVersionConflictIsRetried) {
  Deploy("services: {a: {image: i}}");
  conflicts_ = 3;
  EXPECT_EQ(Deploy("services: {a: {image: j}}").out, "service s_a updated\n");
  conflicts_ = 1000;
  EXPECT_EQ(Deploy("services: {a: {image: k}}").exit_code, kFailure);
}

TEST_F(StackCommandTest, AnEarlierRollbackOrPauseDoesNotFailAConvergedService) {
  const std::string file = "services: {a: {image: i}}";
  Deploy(file);
  for (const auto state : {pb::UpdateStatus::ROLLBACK_COMPLETED, pb::UpdateStatus::PAUSED}) {
    services_["s_a"].mutable_update_status()->set_state(state);
    EXPECT_EQ(Deploy(file, {"--wait"}).exit_code, 0) << state;
  }
  states_["s_a"] = pb::PENDING;
  EXPECT_THAT(Deploy(file, {"--wait"}).err, HasSubstr("the update is paused"));

  // The update of an earlier command is rolled back while this one waits.
  services_["s_a"].mutable_update_status()->set_state(pb::UpdateStatus::UPDATING);
  paused_ = [this] {
    services_["s_a"].mutable_update_status()->set_state(pb::UpdateStatus::ROLLBACK_COMPLETED);
    services_["s_a"].mutable_spec_version()->set_index(7);
    return true;
  };
  EXPECT_THAT(Deploy(file, {"--wait"}).err, HasSubstr("the service was rolled back"));
}

TEST_F(StackCommandTest, DetachIsTheOppositeOfWait) {
  states_["s_a"] = pb::PENDING;
  const std::string file = "services: {a: {image: i}}";
  EXPECT_EQ(Deploy(file, {"-d"}).exit_code, 0);
  EXPECT_THAT(Deploy(file, {"--detach=false", "--timeout=9s"}).err,
              HasSubstr("service s_a is not ready yet: 0/1 running, 1 pending"));
  EXPECT_THAT(Deploy(file, {"--detach", "--wait"}).err, HasSubstr("exclude each other"));
}

TEST_F(StackCommandTest, ADeploymentWaitsForTenMinutesByDefault) {
  states_["s_a"] = pb::PENDING;
  files_["/c.yaml"] = "services: {a: {image: i}}";
  const Outcome outcome = Run({"stack", "deploy", "-c", "/c.yaml", "s"});
  EXPECT_EQ(outcome.exit_code, kFailure);
  EXPECT_THAT(outcome.err, AllOf(HasSubstr("service s_a is not ready yet"),
                                 HasSubstr("give a longer one with --timeout")));
  EXPECT_EQ(std::chrono::floor<std::chrono::minutes>(steady_.time_since_epoch()).count(), 10);
}

TEST_F(StackCommandTest, ComposeNamesItsOwnFlagForARenamedService) {
  Deploy("services: {a: {image: i, ports: ['1:80']}}");
  files_["/c.yaml"] = "services: {b: {image: i, ports: ['1:80']}}";
  EXPECT_THAT(Run({"compose", "-p", "s", "-f", "/c.yaml", "up", "-d"}).err,
              HasSubstr("add --remove-orphans to remove it"));
}

TEST_F(StackCommandTest, OnlyAServiceThatWasDeletedFromItsFileIsRemoved) {
  Answer("RemoveService", pb::RemoveServiceResponse());
  files_["/debug.yaml"] = "services: {debug: {image: i}}";
  const std::string kept = "services: {web: {image: i}, tool: {image: i, profiles: [p]}";
  Deploy(kept + ", admin: {image: i}}", {"-c", "/debug.yaml", "--profile", "p"});
  EXPECT_EQ(Deploy(kept + "}", {"--dry-run"}).out,
            "service s_web unchanged\nservice s_admin would be removed\n"
            "service s_debug is not in the files, and stays without --prune\n"
            "service s_tool is not in the files, and stays without --prune\n");
  EXPECT_THAT(Deploy(kept + "}").out, HasSubstr("service s_admin removed"));
  EXPECT_EQ(manager_->calls["RemoveService"], 1);
}

TEST_F(StackCommandTest, TheFilesOfAnotherProjectRemoveNothing) {
  Deploy("services: {web: {image: shop}}");
  EXPECT_THAT(Deploy("services: {wiki: {image: wiki}}").err,
              HasSubstr("would remove s_web from stack s, but may be another project"));
  EXPECT_THAT(written_, IsEmpty());
  EXPECT_THAT(Deploy("services: {renamed: {image: shop}}", {"--dry-run"}).out,
              HasSubstr("service s_web would be removed"));
}

TEST_F(StackCommandTest, ProjectsThatSharedAStackBeforeAnUpgradeDoNotRemoveEachOther) {
  Deploy("services: {web: {image: shop}, wiki: {image: wiki}}");
  option::kDefinedIn.Erase(
      services_["s_wiki"].mutable_spec()->mutable_annotations()->mutable_labels());
  EXPECT_THAT(Deploy("services: {wiki: {image: wiki}}").err, HasSubstr("may be another project"));
  EXPECT_THAT(written_, IsEmpty());
}

TEST_F(StackCommandTest, AServiceThatHasMovedToAnotherFileIsNotRemoved) {
  Deploy("services: {a: {image: i}, b: {image: i}}");
  files_["/b.yaml"] = "services: {b: {image: i}}";
  EXPECT_EQ(Run({"stack", "deploy", "-c", "/b.yaml", "s", "--wait=false"}).exit_code, 0);
  EXPECT_THAT(Deploy("services: {a: {image: i}}", {"--dry-run"}).out,
              HasSubstr("service s_b is not in the files, and stays"));
}

TEST_F(StackCommandTest, OneImageInCommonDoesNotMakeTwoProjectsOne) {
  Deploy("services: {web: {image: shop}, db: {image: postgres}}");
  EXPECT_THAT(Deploy("services: {wiki: {image: wiki}, pg: {image: postgres}}").err,
              HasSubstr("may be another project"));
}

TEST_F(StackCommandTest, ARenamedFileChangesNoService) {
  Deploy("services: {a: {image: i}}");
  files_["/new.yaml"] = files_["/c.yaml"];
  EXPECT_EQ(Run({"stack", "deploy", "-c", "/new.yaml", "s", "-d"}).out, "service s_a unchanged\n");
}

TEST_F(StackCommandTest, ManyServicesAreWaitedForTogether) {
  std::string file = "services:\n";
  for (int i = 0; i < 500; ++i) file += "  s" + std::to_string(i) + ": {image: i}\n";
  columns_ = 80;
  const Outcome outcome = Deploy(file, {"--wait"});
  EXPECT_EQ(outcome.exit_code, 0);
  EXPECT_THAT(outcome.err, AllOf(HasSubstr("and 490 more"), HasSubstr("s_s499: converged")));
  EXPECT_LT(steady_.time_since_epoch(), std::chrono::seconds(3));
  EXPECT_LT(manager_->calls["ListTasks"], 150);
}

TEST_F(StackCommandTest, StacksAreListedInEveryFormat) {
  Deploy("services: {a: {image: i}, b: {image: i}}");
  EXPECT_EQ(Run({"stack", "ls", "--format", "{{.Name}}={{.Services}}"}).out, "s=2\n");
  EXPECT_EQ(Run({"stack", "ls", "-q"}).out, "s\n");
  EXPECT_EQ(
      base::ParseJson(Run({"stack", "ls", "--format", "json"}).out),
      base::ParseJson(R"([{"name": "s", "services": 2, "state": "running", "problem": ""}])"));
}

TEST_F(StackCommandTest, AOneOffJobIsNeitherPrunedNorCounted) {
  const std::string file = "services: {a: {image: i}}";
  Deploy(file);
  services_["s_a-run-1"] = Make<pb::Service>(R"(id: "s_a-run-1" spec { replicated_job {}
      annotations { name: "s_a-run-1" labels { key: "swarm.run-of" value: "s_a" }
                    labels { key: "com.docker.stack.namespace" value: "s" } } })");
  EXPECT_EQ(Deploy(file, {"--prune"}).out, "service s_a unchanged\n");
  EXPECT_EQ(manager_->calls["RemoveService"], 0);
  EXPECT_EQ(Run({"stack", "ls", "--format", "{{.Name}}={{.Services}}"}).out, "s=1\n");
}

// Tests the label swarm.project-node, which keeps the services of a Compose project on one node.
class ProjectLabelTest : public StackCommandTest {
 protected:
  // Without a release, the leader is a Docker Engine.
  void SetLeader(const std::string& release, const std::string& plugins = "local-volumes") {
    pb::ListNodesResponse found;
    pb::Node& leader = *found.add_nodes() = MakeManager("m1", release);
    leader.mutable_manager_status()->set_leader(true);
    pb::EngineDescription& engine = *leader.mutable_description()->mutable_engine();
    if (!release.empty()) (*engine.mutable_labels())["swarm.plugins"] = plugins + ";";
    *found.add_nodes() = Make<pb::Node>(R"(description { hostname: "w1" engine {
        labels { key: "swarm.agent-version" value: "0.6.0" }
        labels { key: "swarm.executors" value: "oci" }
        plugins { type: "Network" name: "overlay" } } })");
    Answer("ListNodes", found);
  }
  std::vector<std::string> With(const std::string& label) {
    std::vector<std::string> out;
    for (const auto& [name, service] : services_) {
      if (service.spec().annotations().labels().contains(label)) out.push_back(name);
    }
    return out;
  }
};

TEST_F(ProjectLabelTest, OnlyPlacementKeysExemptAServiceFromTheProjectNode) {
  const Outcome outcome = Deploy(R"(services:
  a: {image: i}
  b: {image: i, deploy: {labels: {x: y}, resources: {limits: {memory: 1G}}}}
  c: {image: i, scale: 1}
  d: {image: i, deploy: {replicas: 1}, ports: ["127.0.0.1:80:80"]}
  e: {image: i, deploy: {mode: replicated}}
  f: {image: i, deploy: {placement: {max_replicas_per_node: 1}}})");
  EXPECT_THAT(With("swarm.project-node"), ElementsAre("s_a", "s_b")) << outcome.err;
  EXPECT_THAT(With("swarm.machine"), ElementsAre("s_d"));
}

TEST_F(ProjectLabelTest, AnOlderStackGetsTheLabelOnlyWithTheTogetherFlag) {
  const std::string file =
      R"(services: {a: {image: i}, b: {image: i, ports: ["127.0.0.1:80:80"]}})";
  SetLeader("0.6.0", "raft");
  EXPECT_THAT(Deploy(file, {"--together"}).err, HasSubstr("lacks the plugin local-volumes"));
  SetLeader("");
  EXPECT_THAT(Deploy(file, {"--together"}).err, HasSubstr("the leader is a Docker Engine"));
  EXPECT_EQ(Deploy(file).exit_code, 0);
  EXPECT_THAT(With("swarm.project-node"), IsEmpty());
  (*services_["s_b"].mutable_spec()->mutable_annotations()->mutable_labels())["swarm.machine"] =
      "m1";
  SetLeader("0.6.0");
  Deploy(file);
  EXPECT_THAT(written_, IsEmpty());
  Deploy(file, {"--together"});
  EXPECT_THAT(With("swarm.project-node"), ElementsAre("s_a", "s_b"));
  EXPECT_THAT(With("swarm.machine"), IsEmpty());
  Deploy(file);
  EXPECT_THAT(written_, IsEmpty());
}

TEST_F(ProjectLabelTest, AnUnchangedFileChangesNothingWhileADockerEngineLeads) {
  const std::string file = "services: {a: {image: i, container_name: x, volumes: [./data:/d]}}";
  SetLeader("0.6.0");
  Deploy(file);
  ASSERT_THAT(With("swarm.project-node"), ElementsAre("s_a"));
  SetLeader("");
  EXPECT_THAT(Deploy(file).out, HasSubstr("service s_a unchanged"));
}

TEST_F(StackCommandTest, RemovalListsBindSourcesThatTheLeaderHasNoRecordOf) {
  Answer("RemoveService", pb::RemoveServiceResponse());
  Answer("RemoveNetwork", pb::RemoveNetworkResponse());
  node_ = "home";
  Deploy("services: {a: {image: i, volumes: [/data:/d, /conf:/c:ro, /run/docker.sock:/s]}}");
  EXPECT_THAT(Run({"stack", "rm", "s"}).err, testing::EndsWith(":\n  /data on home\n"));
}

TEST_F(StackCommandTest, RemovalStopsDependantsFirstAndOutlastsATaskThatHangs) {
  Deploy("services: {a: {image: i}, b: {image: i}, c: {image: i}}");
  Answer("ListReleases", Make<swarmd::v1::ListReleasesResponse>(R"(releases {
      migration_needs { key: "s_a" value { names: "s_c" } }
      migration_needs { key: "s_b" value { names: "s_a" } } }
    releases {
      migration_needs { key: "s_a" value {} }
      migration_needs { key: "s_c" value { names: "s_b" } } })"));
  Answer("RemoveService", pb::RemoveServiceResponse());
  Answer("RemoveNetwork", pb::RemoveNetworkResponse());
  node_ = "home";
  paused_ = [] { return false; };
  EXPECT_EQ(Run({"stack", "rm", "s"}).out, "service s_c removed\n");
  paused_ = [this] {
    states_["s_c"] = pb::SHUTDOWN;
    return true;
  };
  const Outcome outcome = Run({"stack", "rm", "s"});
  EXPECT_THAT(outcome.out, testing::StartsWith(
                               "service s_c removed\nservice s_b removed\nservice s_a removed\n"));
  EXPECT_THAT(outcome.err, AllOf(HasSubstr("s_b has not stopped in time"), Not(HasSubstr("s_c"))));
}

TEST_F(StackCommandTest, RemovalWithoutANameTakesOnlyTheStackOfTheFiles) {
  Deploy("services: {a: {image: i}, b: {image: i}}");
  Answer("RemoveService", pb::RemoveServiceResponse());
  Answer("RemoveNetwork", pb::RemoveNetworkResponse());
  const auto refusal = [this](const std::vector<std::string>& command = {"stack", "rm"}) {
    const Outcome outcome = Run(command);
    EXPECT_EQ(outcome.exit_code, kFailure);
    EXPECT_FALSE(manager_->requests.contains("RemoveService"));
    return outcome.err;
  };
  EXPECT_THAT(refusal(), HasSubstr("stack name missing"));
  files_["compose.yaml"] = "name: s\nservices: {a: {image: i}}";
  EXPECT_THAT(refusal(), AllOf(HasSubstr("do not define: s_b"), HasSubstr("swarmctl stack rm s`")));
  files_["compose.yaml"] =
      "name: s\nservices: {a: {image: i}, b: {image: '${TAG:?}', profiles: [p]}}";
  EXPECT_THAT(refusal(), HasSubstr("the files cannot be read"));
  EXPECT_EQ(Run({"stack", "services", "-q"}).out, "s_a\ns_b\n");
  files_[".env"] = "TAG=i";
  EXPECT_THAT(refusal({"stack", "rm", ""}), HasSubstr("is empty"));
  EXPECT_THAT(Run({"stack", "rm"}).out, HasSubstr("service s_b removed"));
}

TEST_F(StackCommandTest, AStackWithTheProjectsFormerNameIsNotDeployedAgain) {
  // This manager lists every service for every stack, so the test hides them from the new name.
  const auto deploy_unnamed = [this] {
    auto& list = manager_->answers["ListServices"];
    list = [all = list](const Payload& request) -> Result<Payload> {
      for (const auto& [key, value] :
           (*request.As<pb::ListServicesRequest>())->filters().labels()) {
        if (value == "staging") return Payload::Of(pb::ListServicesResponse());
      }
      return all(request);
    };
    return Run({"stack", "deploy", "-c", "/c.yaml", "--dry-run"}).err;
  };
  const auto hint = HasSubstr("update that stack with `swarmctl stack deploy s`");
  const std::string file = "name: s\nservices: {a: {image: i}}";
  ASSERT_EQ(Deploy(file).exit_code, 0);
  files_["/.env"] = "COMPOSE_PROJECT_NAME=staging";
  EXPECT_THAT(deploy_unnamed(), Not(hint)) << "the stack came from another checkout";
  option::kDefinedIn.Erase(
      services_["s_a"].mutable_spec()->mutable_annotations()->mutable_labels());
  EXPECT_THAT(deploy_unnamed(), hint);
  ASSERT_EQ(Deploy(file).exit_code, 0);
  EXPECT_THAT(deploy_unnamed(), hint);
}

TEST_F(StackCommandTest, TheNameVariableDoesNotSwapAVolume) {
  const auto file = [](const std::string& name) {
    return "services: {a: {image: i, volumes: ['v:/v']}}\nvolumes: {v: {name: '" + name + "_v'}}";
  };
  files_["/.env"] = "COMPOSE_PROJECT_NAME=shop";
  ASSERT_EQ(Deploy(file("shop")).exit_code, 0);
  EXPECT_THAT(Deploy(file("${COMPOSE_PROJECT_NAME}")).err, HasSubstr("s_v in place of shop_v"));
  EXPECT_THAT(written_, IsEmpty());
}

TEST_F(ProjectLabelTest, ALabelThatNamesAMachineGoesWithItsLine) {
  Deploy("services: {a: {image: i, labels: {swarm.machine: m}}}");
  ASSERT_TRUE(model::Of(services_.at("s_a")).Has(option::kMachine));
  Deploy("services: {a: {image: i}}");
  EXPECT_FALSE(model::Of(services_.at("s_a")).Has(option::kMachine));
}

TEST_F(StackCommandTest, AServiceIsFoundByItsContainerNameIfNoOtherHasIt) {
  const auto add = [this](const std::string& stack) {
    services_[stack] = Make<pb::Service>(
        R"(spec {
        annotations { name: ")" +
        stack + R"(_db" labels { key: "com.docker.stack.namespace" value: ")" + stack + R"(" } }
        task { networks { aliases: "store" } } })");
  };
  Refuse("GetService", {Code::kNotFound, "no such service"});
  Refuse("GetTask", {Code::kNotFound, "no such task"});
  Answer("ListTasks", pb::ListTasksResponse());
  manager_->answers["ListServices"] = [this](const Payload& request) {
    pb::ListServicesResponse out;
    if (!(*request.As<pb::ListServicesRequest>())->has_filters()) {
      for (const auto& [id, service] : services_) *out.add_services() = service;
    }
    return Payload::Of(std::move(out));
  };
  const auto enter = [this](const std::string& name) { return Run({"exec", name, "true"}).err; };
  add("shop");
  EXPECT_THAT(enter("store"), HasSubstr("shop_db has no running task"));
  EXPECT_THAT(enter("other"), HasSubstr("no service or task is named other"));
  files_["compose.yaml"] = "name: blog";
  EXPECT_THAT(enter("store"), HasSubstr("no service or task is named store"));
  EXPECT_THAT(enter("db"), HasSubstr("no service or task is named db"));
  add("blog");
  EXPECT_THAT(enter("db"), HasSubstr("blog_db has no running task"));
  EXPECT_THAT(enter("store"), HasSubstr("blog_db has no running task"));
  files_.erase("compose.yaml");
  EXPECT_THAT(enter("store"), HasSubstr("blog_db, shop_db"));
}

TEST_F(StackCommandTest, ADrainNamesTheServicesOfProjectsThatFindNoOtherNode) {
  Answer("GetNode",
         Make<pb::GetNodeResponse>(R"(node { id: "n" description { hostname: "n1" } })"));
  Answer("UpdateNode", pb::UpdateNodeResponse());
  const auto task = [](const std::string& service, const std::string& more) {
    return "tasks { service_id: '" + service + "' desired_state: RUNNING service_annotations { " +
           "name: '" + service + "' labels { key: 'swarm.project-node' } } " + more + " }";
  };
  const std::string old = task("s_web", "node_id: 'n'") + task("s_monitor", "node_id: 'n'");
  Answer("ListTasks", Make<pb::ListTasksResponse>(old));
  // The leader decides only after the command has polled once.
  paused_ = [&] {
    Answer("ListTasks",
           Make<pb::ListTasksResponse>(old + task("s_web", "node_id: 'other'") +
                                       task("s_monitor",
                                            "status { err: 'no suitable node' } annotations { "
                                            "labels { key: 'swarm.needs-end-of' } }")));
    return true;
  };
  EXPECT_THAT(Run({"node", "drain", "n"}).err,
              HasSubstr("cannot move from node n1, and are waiting: s_monitor;"));
}

TEST_F(StackCommandTest, RemovalSaysWhatItWaitsFor) {
  Refuse("RemoveNetwork", {Code::kFailedPrecondition, "network n1 is in use by task t"});
  EXPECT_THAT(Run({"stack", "rm", "s"}).err,
              AllOf(HasSubstr("network s_default: waiting for tasks to leave it"),
                    HasSubstr("network s_default is in use by task t")));
  Deploy("services: {a: {image: i}}");
  Answer("RemoveService", pb::RemoveServiceResponse());
  const Outcome used = Run({"stack", "rm", "s"});
  EXPECT_EQ(used.exit_code, kFailure);
  EXPECT_THAT(used.err, AllOf(HasSubstr("network s_default is in use by service s_a"),
                              Not(HasSubstr("waiting"))));
}

}  // namespace
}  // namespace swarm::ctl
