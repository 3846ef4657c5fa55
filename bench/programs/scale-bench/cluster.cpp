#include "cluster.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <utility>

#include "allocator.h"
#include "orchestrator.h"
#include "rebalancer.h"
#include "scheduler.h"
#include "swarm/batch.h"
#include "swarm/times.h"

namespace swarm::bench {
namespace {

void CheckOrExit(bool good, const char* what) {
  if (good) return;
  std::fprintf(stderr, "scale-bench: %s\n", what);
  std::exit(1);
}

// The rebalancer is done if no task starts for this long, which exceeds all of its own delays.
constexpr Duration kRebalanceIdleTime = std::chrono::minutes(20);

std::string ServiceId(std::uint64_t number) { return "service" + std::to_string(number); }
std::string NodeId(std::uint64_t number) { return "node" + std::to_string(number); }

Status CreateService(Transaction& tx, const std::string& id, std::uint64_t replicas) {
  auto service = std::make_shared<pb::Service>();
  service->set_id(id);
  service->mutable_spec_version();
  auto& spec = *service->mutable_spec();
  spec.mutable_annotations()->set_name(id);
  spec.mutable_task()->mutable_container()->set_image("image:1");
  spec.mutable_task()->mutable_resources()->mutable_reservations()->set_nano_cpus(100'000'000);
  spec.mutable_replicated()->set_replicas(replicas);
  spec.mutable_update()->set_parallelism(replicas / 10 + 1);
  return tx.Create(std::move(service));
}

}  // namespace

// Plays all nodes: an assigned task reaches its desired state immediately. The states are written
// in batches, as the dispatcher writes them.
class SimulatedNodes final : public ComponentLogic {
 public:
  SimulatedNodes(ComponentContext& context, std::uint64_t& started)
      : context_(context), started_(started) {}

  void Begin(const ViewPtr&) override {}
  void OnCommit(const Commit& commit) override {
    for (const Event& event : commit.events) {
      if (event.table != Table::kTask || event.change == Change::kRemove) continue;
      if (Next(*event.task) != event.task->status.state) waiting_.push_back(event.task->id);
    }
    Write();
  }

 private:
  static pb::TaskState Next(const Task& task) {
    const pb::TaskState state = task.status.state;
    if (state < pb::ASSIGNED || IsTerminal(state)) return state;
    if (task.desired_state > pb::COMPLETE) return pb::SHUTDOWN;
    return std::max(state, std::min(task.desired_state, pb::RUNNING));
  }

  void Write() {
    if (waiting_.empty()) return;
    auto ids = std::make_shared<std::vector<std::string>>(std::exchange(waiting_, {}));
    const auto change = [this, now = ToTaskTime(context_.Now())](Transaction& tx,
                                                                 const std::string& id) {
      const TaskPtr task = tx.GetTask(id);
      if (!task || Next(*task) == task->status.state) return Status::Ok();
      auto changed = std::make_shared<Task>(*task);
      changed->status.state = Next(*task);
      changed->status.timestamp = changed->status.applied_at = now;
      changed->status.message = "started";
      if (changed->status.state == pb::RUNNING) ++started_;
      return tx.UpdateTask(std::move(changed));
    };
    context_.Batch(ForEach(std::move(ids), change), [](const Status& status) {
      CheckOrExit(status.ok(), "a state was not written");
    });
  }

  ComponentContext& context_;
  std::uint64_t& started_;
  std::vector<std::string> waiting_;
};

Cluster::Cluster(std::uint64_t nodes, std::uint64_t services, std::string strategy)
    : services_(services),
      strategy_(std::move(strategy)),
      machine_(simulation_.AddMachine("manager")),
      consensus_(machine_.runtime()),
      store_(machine_.runtime(), consensus_, Logger()),
      context_(machine_.runtime()) {
  consensus_.KeepLog(false);
  consensus_.Lead();
  simulation_.Settle();
  context_.Provide<Store>(kStoreRole, store_);
  AddNodes(nodes);
  StartLeader();
  simulation_.Settle();
}

void Cluster::StartLeader() {
  Start({"orchestrator", {Table::kCluster, Table::kNode, Table::kService, Table::kTask}},
        [](ComponentContext& context) {
          return std::make_unique<orchestrator::Orchestrator>(context);
        });
  Start({"allocator",
         {Table::kCluster, Table::kNetwork, Table::kNode, Table::kService, Table::kTask}},
        [](ComponentContext& context) { return std::make_unique<allocator::Allocator>(context); });
  Start({"scheduler", {Table::kNode, Table::kService, Table::kTask, Table::kVolume}},
        [this](ComponentContext& context) {
          scheduler::SchedulerOptions options;
          options.strategy = strategy_;
          return std::make_unique<scheduler::Scheduler>(context, options);
        });
  Start({"engines", {Table::kTask}}, [this](ComponentContext& context) {
    return std::make_unique<SimulatedNodes>(context, started_);
  });
}

void Cluster::StopComponents(std::size_t kept) {
  while (components_.size() > kept) {
    components_.back()->Stop([] {});
    components_.pop_back();
  }
}

void Cluster::ChangeLeader() {
  StopComponents();
  StartLeader();
}

Cluster::~Cluster() {
  StopComponents();
  consensus_.Stop();
  store_.Stop();
}

void Cluster::Start(ComponentOptions options,
                    Function<std::unique_ptr<ComponentLogic>(ComponentContext& context)> make) {
  components_.push_back(MakeComponent(context_, std::move(options), std::move(make)).value());
  components_.back()->Start([](const Status& status) { CheckOrExit(status.ok(), "no component"); });
}

void Cluster::Write(TransactionFn fn) {
  store_.CurrentWriter().value()->Update(std::move(fn), [](const Result<Index>& result) {
    CheckOrExit(result.ok(), "a change was not written");
  });
}

void Cluster::AddNodes(std::uint64_t count) {
  Write([first = nodes_, end = nodes_ + count](Transaction& tx) {
    for (std::uint64_t i = first; i < end; ++i) {
      auto node = std::make_shared<pb::Node>();
      node->set_id(NodeId(i));
      node->mutable_status()->set_state(pb::NodeStatus::READY);
      auto& resources = *node->mutable_description()->mutable_resources();
      resources.set_nano_cpus(1'000'000'000'000'000);
      resources.set_memory_bytes(1LL << 50);
      SWARM_RETURN_IF_ERROR(tx.Create(std::move(node)));
    }
    return Status::Ok();
  });
  nodes_ += count;
}

double Cluster::SecondsUntilStarted(std::uint64_t tasks) {
  const std::clock_t begin = std::clock();
  CheckOrExit(simulation_.RunUntil([this, all = started_ + tasks] { return started_ >= all; },
                                   std::chrono::hours(10)),
              "not all tasks run");
  simulation_.Settle();
  return static_cast<double>(std::clock() - begin) / CLOCKS_PER_SEC;
}

std::uint64_t Cluster::Create(std::uint64_t tasks) {
  tasks_ = tasks;
  Write([this](Transaction& tx) {
    for (std::uint64_t i = 0; i < services_; ++i) {
      const std::uint64_t replicas = tasks_ / services_ + (i < tasks_ % services_ ? 1 : 0);
      SWARM_RETURN_IF_ERROR(CreateService(tx, ServiceId(i), replicas));
    }
    return Status::Ok();
  });
  return tasks_;
}

std::uint64_t Cluster::AddService(const std::string& id, std::uint64_t replicas) {
  Write([id, replicas](Transaction& tx) { return CreateService(tx, id, replicas); });
  return replicas;
}

std::uint64_t Cluster::LoseNodes(std::uint64_t count) {
  std::uint64_t tasks = 0;
  for (std::uint64_t i = 0; i < count; ++i) {
    (void)store_.Read()->FindTasks(By::Node(NodeId(i)), [&tasks](const TaskPtr& task) {
      if (task->desired_state == pb::RUNNING) ++tasks;
      return true;
    });
  }
  Write([count](Transaction& tx) {
    for (std::uint64_t i = 0; i < count; ++i) {
      auto node = std::make_shared<pb::Node>(*tx.Get<pb::Node>(NodeId(i)));
      node->mutable_status()->set_state(pb::NodeStatus::DOWN);
      SWARM_RETURN_IF_ERROR(tx.Update(std::move(node)));
    }
    return Status::Ok();
  });
  return tasks;
}

std::uint64_t Cluster::Update() {
  Write([this](Transaction& tx) {
    for (std::uint64_t i = 0; i < services_; ++i) {
      auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>(ServiceId(i)));
      *service->mutable_previous_spec() = service->spec();
      *service->mutable_previous_spec_version() = service->spec_version();
      service->mutable_spec_version()->set_index(service->meta().version().index());
      service->mutable_spec()->mutable_task()->mutable_container()->set_image("image:2");
      SWARM_RETURN_IF_ERROR(tx.Update(std::move(service)));
    }
    return Status::Ok();
  });
  return tasks_;
}

Cluster::Moved Cluster::Rebalance() {
  AddNodes(nodes_);
  Start({"rebalancer", {Table::kNode, Table::kService, Table::kTask}},
        [](ComponentContext& context) {
          rebalancer::Options options;
          options.moves = 1000;
          options.pause = std::chrono::seconds(1);
          options.patience = std::chrono::minutes(10);
          return std::make_unique<rebalancer::Rebalancer>(context, options);
        });
  simulation_.Settle();
  const std::uint64_t before = started_;
  std::uint64_t last = started_;
  const std::clock_t begin = std::clock();
  while (simulation_.RunUntil([this, last] { return started_ > last; }, kRebalanceIdleTime))
    last = started_;
  return {static_cast<double>(std::clock() - begin) / CLOCKS_PER_SEC, started_ - before};
}

}  // namespace swarm::bench
