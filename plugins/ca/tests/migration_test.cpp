#include "migration.h"

#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "conditions/cluster_notes.h"
#include "fakes/memory_consensus.h"
#include "fakes/reference_store.h"
#include "founding.h"
#include "peers/previous_release.h"
#include "server_fixture.h"
#include "service/release_records.h"
#include "service/up_to_date.h"
#include "swarm/simulation.h"
#include "swarm/store_errors.h"

namespace swarm::ca {
namespace {

namespace api = ::swarmd::v1;
using LabelValues = std::map<std::string, std::string>;

constexpr const char* kTried = "swarm.image-updates.tried";

std::string LabelOf(const pb::Annotations& annotations, const std::string& key = "swarm.executor") {
  return annotations.labels().contains(key) ? annotations.labels().at(key) : "";
}

pb::ServiceSpec CommandSpec(const std::string& name, const LabelValues& labels = {}) {
  pb::ServiceSpec spec;
  spec.mutable_annotations()->set_name(name);
  spec.mutable_annotations()->mutable_labels()->insert(labels.begin(), labels.end());
  spec.mutable_replicated()->set_replicas(1);
  spec.mutable_task()->mutable_container()->set_image("app:1");
  spec.mutable_task()->mutable_container()->add_command("serve");
  return spec;
}

// Commits each step of a batch by itself, and loses the leadership after `steps` of them.
class CrashingWriter final : public Writer {
 public:
  CrashingWriter(WriterPtr real, int steps) : real_(std::move(real)), left_(steps) {}
  LeaderEpoch epoch() const noexcept override { return real_->epoch(); }
  void Update(TransactionFn fn, UpdateDone done) noexcept override {
    real_->Update(std::move(fn), std::move(done));
  }
  void Batch(BatchStep step, UpdateDone done) noexcept override {
    step_ = std::move(step);
    done_ = std::move(done);
    Next();
  }

 private:
  void Next() {
    if (left_-- == 0) return done_(store_errors::Make(store_errors::kLostLeader));
    real_->Update(
        [this](Transaction& tx) {
          more_ = step_(tx).value();
          return Status::Ok();
        },
        [this](Result<Index> outcome) { more_ ? Next() : done_(std::move(outcome)); });
  }

  const WriterPtr real_;
  int left_;
  bool more_ = true;
  BatchStep step_;
  UpdateDone done_;
};

// A store as an earlier release has left it.
class OldStore {
 public:
  explicit OldStore(const LabelValues& cluster_labels = {}) {
    simulation_.Settle();
    auto cluster = std::make_shared<pb::Cluster>();
    cluster->set_id("cluster");
    pb::Annotations& annotations = *cluster->mutable_spec()->mutable_annotations();
    annotations.set_name("default");
    annotations.mutable_labels()->insert(cluster_labels.begin(), cluster_labels.end());
    Write([&](Transaction& tx) { return tx.Create(cluster); });
  }

  void Write(TransactionFn fn) {
    std::optional<Result<Index>> done;
    store_.writer()->Update(std::move(fn), [&](Result<Index> r) { done = std::move(r); });
    simulation_.Settle();
    ASSERT_TRUE(done && done->ok()) << done->status();
  }

  // `kind` is the node's ID too: "process", "oci", "python" for an external executor that ignores
  // images, "engine" for a Docker Engine, or "silent" for a node without a description.
  void AddNode(const std::string& kind) {
    auto node = std::make_shared<pb::Node>();
    node->set_id(kind);
    if (kind != "silent") {
      pb::EngineDescription& engine = *node->mutable_description()->mutable_engine();
      engine.set_engine_version(kind);
      if (kind != "engine") (*engine.mutable_labels())["swarm.executors"] = kind + ",other";
      if (kind == "python") (*engine.mutable_labels())["swarm.images"] = "ignored";
    }
    Write([&](Transaction& tx) { return tx.Create(node); });
  }

  void AddService(const pb::ServiceSpec& spec) {
    auto service = std::make_shared<pb::Service>();
    service->set_id(spec.annotations().name());
    service->mutable_spec_version()->set_index(7);
    *service->mutable_spec() = spec;
    *service->mutable_previous_spec() = spec;
    Write([&](Transaction& tx) { return tx.Create(service); });
  }

  void AddTask(const std::string& id, const pb::ServiceSpec& spec, const std::string& node,
               pb::TaskState state) {
    pb::Task task;
    task.set_id(id);
    task.set_service_id(spec.annotations().name());
    task.set_node_id(node);
    task.set_desired_state(IsTerminal(state) ? pb::SHUTDOWN : pb::RUNNING);
    task.mutable_status()->set_state(state);
    task.mutable_spec_version()->set_index(7);
    *task.mutable_spec() = spec.task();
    *task.mutable_service_annotations() = spec.annotations();
    Write([&](Transaction& tx) {
      return tx.CreateTask(std::make_shared<Task>(TaskFromProto(task)));
    });
  }

  // Without `steps`, the leader does not crash.
  Status Run(std::optional<int> steps = std::nullopt) {
    const WriterPtr writer =
        steps ? std::make_shared<CrashingWriter>(store_.writer(), *steps) : store_.writer();
    std::optional<Status> done;
    Migrate(Read(), *writer, Logger(), [&](Status status) { done = std::move(status); });
    simulation_.Settle();
    return done.value_or(Status(Code::kInternal, "the migration has not ended"));
  }

  ViewPtr Read() const { return store_.Read(); }
  pb::Service Service(const std::string& name) const { return *Read()->Get<pb::Service>(name); }
  bool IsMarked() const { return conditions::IsMigrated(*FindCluster(*Read())); }

 private:
  Simulation simulation_{1};
  fakes::ReferenceStore store_{simulation_.AddMachine("m").runtime()};
};

struct MigrationCase {
  struct OnNode {
    std::string node;
    pb::TaskState state;
    std::string executor;  // expected
  };
  std::string what;
  std::vector<std::string> nodes;
  std::vector<OnNode> tasks;
  std::string executor;  // expected
  LabelValues cluster = {};
  LabelValues labels = {};
  std::string constraint = {};
  bool has_command = true;
};

TEST(MigrationTest, OnlyServicesThatRanAsProcessesGetTheLabel) {
  const std::vector<std::string> both = {"process", "oci"};
  const std::vector<MigrationCase> cases = {
      {"a process", both, {{"process", pb::RUNNING, "process"}}, "process"},
      {"a container", both, {{"oci", pb::RUNNING, ""}}, ""},
      {"both", both, {{"process", pb::RUNNING, "process"}, {"oci", pb::RUNNING, ""}}, ""},
      {"tasks that have not started",
       both,
       {{"process", pb::ASSIGNED, "process"}, {"", pb::PENDING, "process"}},
       "process"},
      {"a process that was a container",
       both,
       {{"oci", pb::FAILED, ""}, {"process", pb::RUNNING, "process"}},
       "process"},
      {"a container that was a process",
       both,
       {{"process", pb::FAILED, "process"}, {"oci", pb::RUNNING, ""}},
       ""},
      {"a scheduled job between runs", both, {{"process", pb::COMPLETE, "process"}}, "process"},
      {"no tasks, and only processes", {"process", "silent"}, {}, "process"},
      {"no tasks, and both kinds of nodes", both, {}, ""},
      {"no tasks, and a constraint", both, {}, "process", {}, {}, "node.id==process"},
      {"a constraint that no node meets", {"process"}, {}, "process", {}, {}, "node.id==gone"},
      {"an invalid constraint", {"process"}, {}, "process", {}, {}, "?"},
      {"a removed node", {"process"}, {{"gone", pb::ORPHANED, "process"}}, "process"},
      {"no command", {"process"}, {{"", pb::PENDING, ""}}, "", {}, {}, "", false},
      {"its own label", {"process"}, {}, "oci", {}, {{"swarm.executor", "oci"}}},
      {"an external executor", {"python", "oci"}, {{"python", pb::RUNNING, "python"}}, "python"},
      {"a swarm of Docker's", {"engine"}, {{"engine", pb::RUNNING, ""}}, ""},
      {"no nodes", {}, {}, ""},
      {"images were required", {"process"}, {{"", pb::PENDING, ""}}, "", {{"swarm.version", "2"}}},
      {"switched from 1 to 3", {"process"}, {}, "process", {{"swarm.defaults", "3"}}},
      {"an unknown version", {"process"}, {}, "process", {{"swarm.version", "x"}}},
  };
  for (const MigrationCase& one : cases) {
    SCOPED_TRACE(one.what);
    OldStore store(one.cluster);
    for (const std::string& node : one.nodes) store.AddNode(node);
    pb::ServiceSpec spec = CommandSpec("web", one.labels);
    if (!one.has_command) spec.mutable_task()->mutable_container()->clear_command();
    if (!one.constraint.empty())
      spec.mutable_task()->mutable_placement()->add_constraints(one.constraint);
    store.AddService(spec);
    for (const auto& task : one.tasks)
      store.AddTask("on-" + task.node, spec, task.node, task.state);

    ASSERT_EQ(store.Run(), Status::Ok());
    EXPECT_TRUE(store.IsMarked());
    const pb::Service service = store.Service("web");
    EXPECT_EQ(LabelOf(service.spec().annotations()), one.executor);
    EXPECT_EQ(LabelOf(service.previous_spec().annotations()), one.executor);
    EXPECT_EQ(service.spec_version().index(), 7u);
    for (const auto& expected : one.tasks) {
      const TaskPtr task = store.Read()->GetTask("on-" + expected.node);
      EXPECT_EQ(LabelOf(*task->service_annotations), expected.executor) << task->id;
      EXPECT_TRUE(services::IsUpToDate(service, *task, nullptr)) << task->id;
    }
  }
}

TEST(MigrationTest, ImageUpdatesSkipThePresentDigestOnlyWhereTheyWereIgnored) {
  for (const auto& [cluster, tried] :
       std::map<LabelValues, std::string>{{{}, "app:1"},
                                          {{{"swarm.version", "2"}}, "app:1"},
                                          {{{"swarm.version", "3"}}, ""},
                                          {{{"swarm.defaults", "3"}}, ""}}) {
    OldStore store(cluster);
    pb::ServiceSpec spec = CommandSpec("follows", {{"swarm.image-updates", "true"}});
    spec.mutable_task()->mutable_container()->set_image("app:1@sha256:" + std::string(64, 'a'));
    store.AddService(spec);
    store.AddService(CommandSpec("stays"));
    ASSERT_EQ(store.Run(), Status::Ok());
    EXPECT_EQ(LabelOf(store.Service("follows").spec().annotations(), kTried), tried);
    EXPECT_EQ(LabelOf(store.Service("stays").spec().annotations(), kTried), "");
  }
}

TEST(MigrationTest, AMarkedClusterIsLeftAlone) {
  OldStore store({{"swarm.version", "2"}, {"swarm.defaults", "3"}});
  store.AddNode("process");
  store.AddService(CommandSpec("web", {{"swarm.image-updates", "true"}}));
  const Index before = store.Read()->index();
  ASSERT_EQ(store.Run(), Status::Ok());
  EXPECT_EQ(store.Read()->index(), before);
}

pb::ServiceSpec StackSpec(const std::string& name) {
  return CommandSpec(name,
                     {{"com.docker.stack.namespace", "shop"}, {"swarm.image-updates", "true"}});
}

void AddStack(OldStore& store) {
  store.AddNode("process");
  store.AddNode("oci");
  api::Release release;
  for (const std::string node : {"process", "oci"}) {
    const pb::ServiceSpec spec = StackSpec("shop_" + node);
    store.AddService(spec);
    store.AddTask(node + "-b", spec, node, pb::FAILED);
    store.AddTask(node + "-a", spec, node, pb::RUNNING);
    *(*release.mutable_services())["shop_" + node].mutable_spec() = spec;
  }
  pb::ServiceSpec& removed = *(*release.mutable_services())["shop_removed"].mutable_spec();
  removed = StackSpec("shop_removed");
  removed.mutable_task()->mutable_placement()->add_constraints("node.id==process");
  api::ServiceVersions versions;
  *versions.add_specs() = StackSpec("shop_process");
  api::StoredRollout rollout;
  *rollout.mutable_request()->mutable_plan()->add_steps()->mutable_spec() = versions.specs(0);
  store.Write([&](Transaction& tx) {
    SWARM_RETURN_IF_ERROR(services::kReleases.Put(tx, "shop-1", release));
    SWARM_RETURN_IF_ERROR(services::kVersions.Put(tx, "shop_process", versions));
    return services::kRollouts.Put(tx, "shop", rollout);
  });
}

void ExpectMigratedStack(const OldStore& store) {
  const ViewPtr view = store.Read();
  const api::Release release = services::kReleases.Get(*view, "shop-1").value();
  const pb::Service service = store.Service("shop_process");
  for (const pb::ServiceSpec& spec :
       {service.spec(), service.previous_spec(), release.services().at("shop_process").spec(),
        release.services().at("shop_removed").spec(),
        services::kVersions.Get(*view, "shop_process").value().specs(0),
        services::kRollouts.Get(*view, "shop").value().request().plan().steps(0).spec()}) {
    EXPECT_EQ(LabelOf(spec.annotations()), "process");
    EXPECT_EQ(LabelOf(spec.annotations(), "swarm.executor.migrated"), "true");
  }
  EXPECT_EQ(LabelOf(service.spec().annotations(), kTried), "app:1");
  EXPECT_EQ(LabelOf(store.Service("shop_oci").spec().annotations()), "");
  EXPECT_EQ(LabelOf(release.services().at("shop_oci").spec().annotations()), "");
  EXPECT_EQ(LabelOf(*view->GetTask("process-a")->service_annotations), "process");
  EXPECT_EQ(LabelOf(*view->GetTask("oci-a")->service_annotations), "");
  EXPECT_LE(view->GetTask("process-b")->version, view->GetTask("process-a")->version);
  EXPECT_TRUE(store.IsMarked());
}

TEST(MigrationTest, TheNextLeaderCompletesItAfterACrashAtAnyWrite) {
  int crashes = 0;
  for (bool crashed = true; crashed; ++crashes) {
    SCOPED_TRACE(crashes);
    OldStore store;
    AddStack(store);
    crashed = !store.Run(crashes).ok();
    EXPECT_EQ(store.IsMarked(), !crashed);
    ASSERT_EQ(store.Run(), Status::Ok());
    ExpectMigratedStack(store);
  }
  EXPECT_EQ(crashes, 10);
}

TEST(MigrationTest, ItTakesMoreObjectsThanOneTransaction) {
  OldStore store;
  store.AddNode("process");
  pb::ServiceSpec spec = CommandSpec("web");
  spec.mutable_task()->mutable_container()->add_env("LARGE=" + std::string(10'000, 'x'));
  store.AddService(spec);
  for (int i = 0; i < 300; ++i) store.AddTask(std::to_string(i), spec, "process", pb::RUNNING);
  ASSERT_EQ(store.Run(), Status::Ok());
  const std::vector<TaskPtr> tasks = store.Read()->FindTasks(By::All()).value();
  for (const TaskPtr& task : tasks) ASSERT_EQ(LabelOf(*task->service_annotations), "process");
  EXPECT_TRUE(store.IsMarked());
}

TEST(MigrationTest, OddObjectsHoldUpNothing) {
  OldStore store;
  AddStack(store);
  // The labels do not fit into this record.
  api::ServiceVersions full;
  *full.add_specs() = StackSpec("shop_process");
  std::string& filler = *full.mutable_specs(0)->mutable_task()->mutable_container()->add_env();
  filler.resize((1 << 20) - full.ByteSizeLong() - 20, 'x');
  store.Write([&](Transaction& tx) { return services::kVersions.Put(tx, "full", full); });
  store.Write([&](Transaction& tx) { return services::kReleases.PutEmpty(tx, "unreadable"); });
  pb::ServiceSpec empty;
  empty.mutable_annotations()->set_name("empty");
  (*empty.mutable_annotations()->mutable_labels())["swarm.image-updates"] = "true";
  store.AddService(empty);
  store.AddTask("of-nothing", empty, "process", pb::RUNNING);
  store.AddTask("without-service", CommandSpec("gone"), "process", pb::RUNNING);
  ASSERT_EQ(store.Run(), Status::Ok());
  ExpectMigratedStack(store);
}

TEST(MigrationTest, ADeploymentKeepsTheExecutorUntilItsFilesChooseOne) {
  OldStore store;
  AddStack(store);
  ASSERT_EQ(store.Run(), Status::Ok());
  pb::ServiceSpec stored = store.Service("shop_process").spec();
  const auto deployed = [&stored](pb::ServiceSpec wanted) {
    peers::KeepMigratedExecutor(stored, &wanted);
    return LabelOf(wanted.annotations()) + "," +
           LabelOf(wanted.annotations(), "swarm.executor.migrated");
  };
  pb::ServiceSpec without_command = CommandSpec("shop_process");
  without_command.mutable_task()->mutable_container()->clear_command();
  EXPECT_EQ(deployed(CommandSpec("shop_process")), "process,true");
  EXPECT_EQ(deployed(CommandSpec("shop_process", {{"swarm.executor", "oci"}})), "oci,");
  EXPECT_EQ(deployed(without_command), ",");
  stored.mutable_annotations()->mutable_labels()->erase("swarm.executor");
  EXPECT_EQ(deployed(CommandSpec("shop_process")), ",");
}

TEST_F(ServerTest, ANewClusterIsMarkedAndAnOldOneBeforeTheStartEnds) {
  Start();
  EXPECT_TRUE(conditions::IsMigrated(*Cluster()));
  Stop();
  ChangeCluster(
      [](pb::Cluster& cluster) { cluster.mutable_spec()->mutable_annotations()->clear_labels(); });
  store_.consensus().RefuseNext({Code::kUnavailable, "etcd does not answer"});
  server_ = std::make_unique<Server>(context_);
  std::optional<Status> started;
  server_->Start([&](Status status) { started = std::move(status); });
  simulation_.RunFor(1s);
  EXPECT_FALSE(started || conditions::IsMigrated(*Cluster()));
  simulation_.RunFor(2s);
  EXPECT_EQ(started, Status::Ok());
  EXPECT_TRUE(conditions::IsMigrated(*Cluster()));
}

}  // namespace
}  // namespace swarm::ca
