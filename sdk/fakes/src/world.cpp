#include "fakes/world.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "swarm/check.h"
#include "swarm/times.h"

namespace swarm::fakes {

// Plays the agents of all nodes.
class World::Runner {
 public:
  Runner(World& world, std::function<bool(const Task&)> fails, bool assigned_only)
      : world_(world),
        fails_(std::move(fails)),
        assigned_only_(assigned_only),
        loop_(world.runtime().NewLoop("runner", LoopKind::kShared)) {
    auto [view, subscription] = world.store_.ReadAndWatch({{Table::kTask, Table::kNode}}, *loop_,
                                                          [this](const CommitPtr& c) {
                                                            for (const Event& event : c->events)
                                                              OnEvent(event);
                                                          });
    subscription_ = std::move(subscription);
    loop_->Post([this, view = view] {
      (void)view->FindTasks(By::All(), [this](const TaskPtr& task) {
        Advance(task);
        return true;
      });
    });
  }
  ~Runner() {
    loop_->Stop();
    subscription_.reset();
  }

 private:
  void OnEvent(const Event& event) {
    if (event.change == Change::kRemove) return;
    if (event.task) return Advance(event.task);
    // Skip the events of other tables. A watch delivers whole commits, so such events may occur.
    if (event.table != Table::kNode) return;
    // A node that is up again continues its tasks.
    const auto& node = *event.As<pb::Node>();
    (void)world_.view()->FindTasks(By::Node(node.id()), [this](const TaskPtr& task) {
      Advance(task);
      return true;
    });
  }
  bool CanAdvance(const Reader& reader, const Task& task) const {
    if (!assigned_only_) return true;
    if (task.status.state < pb::ASSIGNED) return false;
    const auto node = reader.Get<pb::Node>(task.node_id);
    return node && node->status().state() == pb::NodeStatus::READY;
  }
  std::optional<pb::TaskState> Next(const Reader& reader, const Task& task) const {
    if (!CanAdvance(reader, task)) return std::nullopt;
    const pb::TaskState state = task.status.state;
    if (IsTerminal(state)) return std::nullopt;
    if (task.desired_state >= pb::SHUTDOWN) return pb::SHUTDOWN;
    if (task.desired_state == pb::READY && state < pb::READY) return pb::READY;
    const bool runs = task.desired_state == pb::RUNNING || task.desired_state == pb::COMPLETE;
    if (runs && state < pb::RUNNING) {
      return fails_ && fails_(task) ? pb::FAILED : pb::RUNNING;
    }
    return std::nullopt;
  }
  // Returns COMPLETE for a job's running task, because such a task ends by itself.
  std::optional<pb::TaskState> End(const Reader& reader, const Task& task) const {
    const bool ends = task.desired_state == pb::COMPLETE && task.status.state == pb::RUNNING;
    return ends && CanAdvance(reader, task) ? std::optional(pb::COMPLETE) : std::nullopt;
  }
  void Advance(const TaskPtr& task) {
    const ViewPtr view = world_.view();
    if (Next(*view, *task)) return Write(task->id, &Runner::Next);
    if (!End(*view, *task)) return;
    Later(task->id, std::chrono::seconds(1), [this](const TaskPtr& running) {
      if (End(*world_.view(), *running)) return Write(running->id, &Runner::End);
      Advance(running);
    });
  }
  // Calls `then` after the delay, unless the task already has a timer or has been removed by then.
  void Later(const std::string& task_id, Duration delay,
             std::function<void(const TaskPtr& task)> then) {
    auto& timer = timers_[task_id];
    if (timer) return;
    timer = loop_->After(delay, [this, task_id, then = std::move(then)] {
      const auto over = timers_.extract(task_id);
      if (const TaskPtr task = world_.view()->GetTask(over.key())) then(task);
    });
  }
  // Retries later, because no status can be written while there is no leader.
  void TryAgain(const std::string& task_id) {
    Later(task_id, std::chrono::milliseconds(100), [this](const TaskPtr& task) { Advance(task); });
  }
  void Write(const std::string& task_id,
             std::optional<pb::TaskState> (Runner::*step)(const Reader&, const Task&) const) {
    const auto writer = world_.store_.CurrentWriter();
    if (!writer.ok()) return TryAgain(task_id);
    (*writer)->Update(
        [this, step, id = task_id, now = world_.runtime().clock().Now()](Transaction& tx) {
          const TaskPtr task = tx.GetTask(id);
          const auto next = task ? (this->*step)(tx, *task) : std::nullopt;
          if (!next) return Status::Ok();
          auto changed = std::make_shared<Task>(*task);
          changed->status.state = *next;
          changed->status.timestamp = ToTaskTime(now);
          changed->status.applied_at = changed->status.timestamp;
          return tx.UpdateTask(std::move(changed));
        },
        [this, weak = std::weak_ptr(loop_), task_id](const Result<Index>& result) {
          const auto loop = result.ok() ? nullptr : weak.lock();
          if (loop) loop->Post([this, task_id] { TryAgain(task_id); });
        });
  }

  World& world_;
  const std::function<bool(const Task&)> fails_;
  const bool assigned_only_;
  const std::shared_ptr<Loop> loop_;
  std::map<std::string, std::unique_ptr<Timer>> timers_;  // by task
  std::unique_ptr<Subscription> subscription_;
};

World::World(std::uint64_t seed)
    : sim_(seed),
      machine_(sim_.AddMachine("manager")),
      store_(machine_.runtime()),
      context_(machine_.runtime()) {
  context_.Provide<Store>(kStoreRole, store_);
  // Write a dummy object to advance the store's index. No real cluster is at index 0, where an
  // object's version would equal an unset version.
  Write([](Transaction& tx) {
    auto first = std::make_shared<pb::Config>();
    first->set_id("first");
    return tx.Create(std::move(first));
  });
}

World::~World() {
  Stop();
  runner_.reset();
}

void World::Write(const std::function<Status(Transaction&)>& fn) {
  std::optional<Status> outcome;
  store_.writer()->Update([fn](Transaction& tx) { return fn(tx); },
                          [&outcome](const Result<Index>& result) { outcome = result.status(); });
  SWARM_CHECK(Until([&outcome] { return outcome.has_value(); }), "a write ends");
  SWARM_CHECK(outcome->ok(), outcome->message().c_str());
  if (settle_) sim_.Settle();
}

void World::Start(const PluginDescriptor& plugin, const SettingReader::Texts& settings) {
  context_.values = SettingReader::Read({plugin.settings, plugin.setting_count}, settings);
  StartInstance(plugin.units[0].create);
}

void World::Start(ComponentOptions options,
                  Function<std::unique_ptr<ComponentLogic>(ComponentContext&)> make) {
  StartInstance([&](InstanceContext& context) {
    return MakeComponent(context, std::move(options), std::move(make));
  });
}

void World::StartInstance(Function<Result<std::unique_ptr<Instance>>(InstanceContext&)> create) {
  components_.push_back(std::make_unique<Started>(Started{context_, nullptr}));
  Started& component = *components_.back();
  component.instance = create(component.context).value();
  std::optional<Status> started;
  component.instance->Start([&started](Status status) { started = std::move(status); });
  sim_.Settle();
  SWARM_CHECK(started.has_value(), "a component starts without time passing");
  SWARM_CHECK(started->ok(), started->message().c_str());
}

void World::Stop() {
  while (!components_.empty()) {
    components_.back()->instance->Stop([] {});
    components_.pop_back();
  }
}

bool World::Until(const std::function<bool()>& condition, Duration limit) {
  return sim_.RunUntil(condition, limit);
}

void World::AddCluster(std::function<void(pb::Cluster&)> edit) {
  Write([&](Transaction& tx) {
    auto cluster = std::make_shared<pb::Cluster>();
    cluster->set_id("cluster");
    cluster->mutable_spec()->mutable_annotations()->set_name("default");
    cluster->mutable_spec()->mutable_orchestration()->set_task_history_retention_limit(5);
    if (edit) edit(*cluster);
    return tx.Create(std::move(cluster));
  });
}

void World::AddNode(const std::string& id, std::function<void(pb::Node&)> edit) {
  Write([&](Transaction& tx) {
    auto node = std::make_shared<pb::Node>();
    node->set_id(id);
    node->mutable_spec()->mutable_annotations()->set_name(id);
    node->mutable_description()->set_hostname(id);
    node->mutable_status()->set_state(pb::NodeStatus::READY);
    if (edit) edit(*node);
    return tx.Create(std::move(node));
  });
}

void World::EditNode(const std::string& id, std::function<void(pb::Node&)> edit) {
  Write([&](Transaction& tx) {
    auto node = std::make_shared<pb::Node>(*tx.Get<pb::Node>(id));
    edit(*node);
    return tx.Update(std::move(node));
  });
}

void World::RemoveNode(const std::string& id) {
  Write([&](Transaction& tx) { return tx.Remove<pb::Node>(id); });
}

void World::AddService(const std::string& id, std::uint64_t replicas,
                       std::function<void(pb::Service&)> edit) {
  Write([&](Transaction& tx) {
    auto service = std::make_shared<pb::Service>();
    service->set_id(id);
    auto& spec = *service->mutable_spec();
    spec.mutable_annotations()->set_name(id);
    spec.mutable_task()->mutable_container()->set_image("image");
    spec.mutable_replicated()->set_replicas(replicas);
    service->mutable_spec_version();
    if (edit) edit(*service);
    return tx.Create(std::move(service));
  });
}

void World::UpdateService(const std::string& id, std::function<void(pb::ServiceSpec&)> edit) {
  Write([&](Transaction& tx) {
    auto service = std::make_shared<pb::Service>(*tx.Get<pb::Service>(id));
    *service->mutable_previous_spec() = service->spec();
    if (service->has_spec_version()) {
      *service->mutable_previous_spec_version() = service->spec_version();
      service->mutable_spec_version()->set_index(service->meta().version().index());
    }
    service->clear_update_status();
    edit(*service->mutable_spec());
    if (service->spec().has_replicated_job() || service->spec().has_global_job()) {
      auto& run = *service->mutable_job_status()->mutable_job_iteration();
      run.set_index(run.index() + 1);
    }
    return tx.Update(std::move(service));
  });
}

void World::RemoveService(const std::string& id) {
  Write([&](Transaction& tx) { return tx.Remove<pb::Service>(id); });
}

void World::AddTask(const std::string& id, const std::string& service_id,
                    std::function<void(Task&)> edit) {
  Write([&](Transaction& tx) {
    auto task = std::make_shared<Task>();
    task->id = id;
    task->service_id = service_id;
    pb::TaskSpec spec;
    spec.mutable_container()->set_image("image");
    pb::Annotations annotations;
    annotations.set_name(service_id);
    if (const auto service = tx.Get<pb::Service>(service_id)) {
      spec = service->spec().task();
      annotations = service->spec().annotations();
      task->has_spec_version = service->has_spec_version();
      task->spec_version = service->spec_version().index();
    }
    task->spec = std::make_shared<const pb::TaskSpec>(spec);
    task->service_annotations = std::make_shared<const pb::Annotations>(annotations);
    task->desired_state = pb::RUNNING;
    if (edit) edit(*task);
    return tx.CreateTask(std::move(task));
  });
}

void World::EditTask(const std::string& id, std::function<void(Task&)> edit) {
  Write([&](Transaction& tx) {
    auto task = std::make_shared<Task>(*tx.GetTask(id));
    edit(*task);
    return tx.UpdateTask(std::move(task));
  });
}

void World::SetState(const std::string& id, pb::TaskState state) {
  EditTask(id, [state, now = ToTaskTime(runtime().clock().Now())](Task& task) {
    task.status.state = state;
    task.status.timestamp = now;
    task.status.applied_at = task.status.timestamp;
  });
}

std::vector<TaskPtr> World::Tasks(const std::string& service_id) {
  std::vector<TaskPtr> out;
  (void)view()->FindTasks(By::Service(service_id), [&out](const TaskPtr& task) {
    out.push_back(task);
    return true;
  });
  std::stable_sort(out.begin(), out.end(),
                   [](const TaskPtr& a, const TaskPtr& b) { return a->slot < b->slot; });
  return out;
}

std::vector<TaskPtr> World::Wanted(const std::string& service_id) {
  auto out = Tasks(service_id);
  std::erase_if(out, [](const TaskPtr& task) { return task->desired_state > pb::RUNNING; });
  return out;
}

std::vector<TaskPtr> World::Running(const std::string& service_id) {
  auto out = Wanted(service_id);
  std::erase_if(out, [](const TaskPtr& task) { return task->status.state != pb::RUNNING; });
  return out;
}

void World::RunTasks(std::function<bool(const Task&)> fails) {
  runner_ = std::make_unique<Runner>(*this, std::move(fails), false);
}

void World::RunAssignedTasks(std::function<bool(const Task&)> fails) {
  runner_ = std::make_unique<Runner>(*this, std::move(fails), true);
}

}  // namespace swarm::fakes
